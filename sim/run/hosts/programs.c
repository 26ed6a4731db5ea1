/* The programs that the machines of a runbook have, and how each of them ends. */
#include "base/macros.h"
#include "base/text.h"
#include "impl.h"

#define SHOWN_BYTES 300

static void run_nothing(struct program *p)
{
    agent_exit(p->agent, 0);
}

static void run_runlevel(struct program *p)
{
    program_exec_script(p, "echo N 5");
}

static void run_container_tool(struct program *p)
{
    program_refuse(p, "%s: etcd runs as a systemd unit or a plain process here", p->name);
}

static void run_power_tool(struct program *p)
{
    program_refuse(p, "%s: only a scenario's `power-off` step restarts a machine", p->name);
}

static void run_firewall(struct program *p)
{
    program_refuse(p, "%s: only a scenario's steps change the network", p->name);
}

static void run_unsupported(struct program *p)
{
    program_refuse(p, "%s", p->name);
}

/* The real programs of these names would reach for daemons, clouds or the kernel, and fail in ways
 * for which the runbook is not to blame. */
static const struct {
    const char *names;
    void (*run)(struct program *p);
} programs[] = {
    {"ssh", run_ssh},
    {"scp", run_scp},
    {"sftp", run_sftp},
    {"sshpass", run_sshpass},
    {"ssh-keyscan", run_ssh_keyscan},
    {"ssh-add", run_ssh_add},
    {"ssh-copy-id", run_ssh_copy_id},
    {"restorecon", run_nothing},  /* as without SELinux */
    {"policy-rc.d", run_nothing}, /* as on a server, packages may start their services */
    {"runlevel", run_runlevel},
    {"sshd", run_sshd},
    {"ping", run_ping},
    {"logger", run_logger},
    {"sudo", run_sudo},
    {"su runuser", run_su},
    {"systemctl", run_systemctl},
    {"service", run_service},
    {"journalctl", run_journalctl},
    {"apt apt-get apt-mark", run_apt},
    {"dpkg", run_dpkg},
    {"docker docker-compose podman crictl ctr nerdctl kubectl kubeadm helm oc", run_container_tool},
    {"reboot shutdown poweroff halt telinit", run_power_tool},
    {"iptables nft ufw firewall-cmd", run_firewall},
    {"yum dnf snap systemd-run hostnamectl supervisorctl monit aws gcloud gsutil az terraform",
     run_unsupported},
};

void programs_install(struct host *host)
{
    for (size_t i = 0; i < COUNT(programs); i++) {
        for (struct slice rest = slice_str(programs[i].names); rest.len > 0;) {
            const char *name = journal_shared(host->journal, slice_cut(&rest, ' '));
            files_add_program(host, name, INSTALLED_AGENT, NULL);
        }
    }
}

bool programs_is_refused(const char *name)
{
    for (size_t i = 0; i < COUNT(programs); i++) {
        if (word_is_in(name, programs[i].names)) {
            return programs[i].run == run_container_tool || programs[i].run == run_firewall ||
                   programs[i].run == run_unsupported;
        }
    }
    return false;
}

void program_begin(struct host *host, struct agent *agent)
{
    const char *slash = strrchr(agent->program, '/');
    struct program p = {.host = host,
                        .agent = agent,
                        .name = slash != NULL ? slash + 1 : agent->program,
                        .args = agent->command.args + 1};
    if (slice_starts_with(slice_str(agent->program), "/etc/init.d/")) {
        p.args = (const char *[]){p.name, *p.args, NULL};
        run_service(&p);
        return;
    }
    for (size_t i = 0; i < COUNT(programs); i++) {
        if (word_is_in(p.name, programs[i].names)) {
            programs[i].run(&p);
            return;
        }
    }
    run_unsupported(&p);
}

void host_refuse(const struct host *host, const char *text)
{
    struct buf shown = {.mem = host->mem};
    buf_printf(&shown, "on %s, ",
               host->member != NULL || host->files.is_container ? host->machine->name
                                                                : "the operator's machine");
    text_printable(&shown, slice_str(text));
    machine_refuse(host->machine, buf_cstr(&shown));
}

void program_refuse(struct program *p, const char *format, ...)
{
    struct buf text = {.mem = p->host->mem};
    va_list args;
    const char *line = words_join(text.mem, p->agent->command.args + 1);
    buf_add_str(&text, "Quorate does not support ");
    va_start(args, format);
    buf_vprintf(&text, format, args);
    va_end(args);
    buf_printf(&text, "\nthe command was: %s %.*s%s", p->name, SHOWN_BYTES, line,
               strlen(line) > SHOWN_BYTES ? " ..." : "");
    if (!p->has_ended) {
        host_refuse(p->host, buf_cstr(&text));
    }
    p->has_ended = true;
}

void program_refuse_option(struct program *p)
{
    program_refuse(p, "the option %s of %s", p->option, p->name);
}

void program_fail(struct program *p, int code, const char *format, ...)
{
    struct buf text = {.mem = p->host->mem};
    va_list args;
    va_start(args, format);
    buf_vprintf(&text, format, args);
    va_end(args);
    buf_add_u8(&text, '\n');
    if (!p->has_ended) {
        agent_print(p->agent, ENV_STDERR, buf_slice(&text));
        agent_exit(p->agent, code);
    }
    p->has_ended = true;
    buf_fini(&text);
}

void program_finish(struct program *p, int code, struct buf *out)
{
    if (!p->has_ended) {
        agent_print(p->agent, ENV_STDOUT, buf_slice(out));
        agent_exit(p->agent, code);
    }
    buf_fini(out);
}

void program_exec(struct program *p, const char *const *args)
{
    struct agent_command command = p->agent->command;
    command.args = args;
    if (!p->has_ended) {
        agent_exec(p->agent, args[0], &command);
    }
}

void program_exec_script(struct program *p, const char *script)
{
    program_exec(p, (const char *[]){"/bin/sh", "-c", script, p->name, NULL});
}

const char *program_path(const struct program *p, const char *path)
{
    return *path == '/'
               ? path
               : text_printf(p->host->journal->mem, "%s/%s", p->agent->command.directory, path);
}

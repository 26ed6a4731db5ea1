/* The variables and the shell of a session that sshd, su or sudo begins, as on Debian. */
#include "base/text.h"
#include "impl.h"
#include "timeline/instances.h"

/* Programs need these to run in the simulator, so no session is without them. */
#define SIMULATOR_VARIABLES                                                                       \
    "PATH GODEBUG GLIBC_TUNABLES OPENSSL_ia32cap OPENSSL_armcap PYTHONUSERBASE PYTHONUNBUFFERED " \
    "PYTHONDONTWRITEBYTECODE ANTITHESIS_SDK_LOCAL_OUTPUT QUORATE_*"

void logins_install(struct host *host)
{
    files_add(host, "/etc/environment", INSTALLED_TEXT, "");
    files_add(host, "/etc/profile.d", INSTALLED_DIRECTORY, NULL);
    files_add(host, "/etc/profile", INSTALLED_TEXT,
              "for i in /etc/profile.d/*.sh; do\n  [ ! -r \"$i\" ] || . \"$i\"\ndone\nunset i\n");
    files_add(host, "/root/.profile", INSTALLED_TEXT,
              "[ -z \"$BASH\" ] || [ ! -f ~/.bashrc ] || . ~/.bashrc\n");
}

void login_name_account(struct mem *mem, struct words *vars, struct account account)
{
    vars_put(mem, vars, "HOME", account.home);
    vars_put(mem, vars, "USER", account.name);
    vars_put(mem, vars, "LOGNAME", account.name);
    vars_put(mem, vars, "SHELL", account.shell);
}

/* The endpoints that Quorate gives the operator stand for etcdctl's default, so they stay. */
struct words login_vars(const struct program *p, struct account account)
{
    struct host *host = p->host;
    struct words vars = {0};
    if (host->member != NULL) {
        words_add_all(host->mem, &vars, host->login_vars.items);
    } else {
        vars_copy(host->mem, &vars, p->agent->command.vars, SIMULATOR_VARIABLES);
        if (host->journal->s->runbook) {
            vars_put(host->mem, &vars, "ETCDCTL_ENDPOINTS",
                     app_endpoints(host->hosts->timeline, NULL));
        }
    }
    login_name_account(host->mem, &vars, account);
    return vars;
}

/* Unlike systemd, pam_env(8) accepts `export`, and ends a line at any `#`. */
void login_add_environment(const struct program *p, struct words *vars)
{
    struct journal *journal = p->host->journal;
    struct buf text = {.mem = journal->mem};
    (void)agent_read_file(p->agent, "/etc/environment", &text);
    for (struct slice rest = buf_slice(&text); rest.len > 0;) {
        struct slice line = text_trim(text_line(&rest));
        struct slice value = slice_cut(&line, '#');
        value = slice_starts_with(value, "export ") ? slice_from(value, strlen("export ")) : value;
        if (slice_find(value, '=') <= 0) {
            continue;
        }
        const struct slice name = slice_cut(&value, '=');
        if (slice_starts_with(value, "\"") || slice_starts_with(value, "'")) {
            value = slice_from(value, 1);
            value.len -= value.len > 0 && strchr("\"'", value.ptr[value.len - 1]) != NULL;
        }
        if (slice_find(name, ' ') < 0) {
            vars_put(journal->mem, vars, journal_shared(journal, name),
                     journal_shared(journal, value));
        }
    }
    buf_fini(&text);
}

void login_exec_shell(struct program *p, const char *shell, bool reads_profile,
                      struct agent_command command)
{
    struct words args = {0};
    words_add(p->host->mem, &args,
              text_printf(p->host->journal->mem, "%s%s", reads_profile ? "-" : "",
                          path_last_name(shell)));
    words_add_all(p->host->mem, &args, command.args);
    command.args = args.items;
    if (agent_find_file(p->agent, command.directory, false, NULL) < 0) {
        command.directory = p->agent->command.directory; /* the account lacks its home */
    }
    if (!p->has_ended) {
        agent_exec(p->agent, shell, &command);
    }
}

/* The server of logins executes this with -c and the text of run_ssh: a line with the user and the
 * client's variables, and then the command. It passes nothing if the client speaks real SSH. */
void run_sshd(struct program *p)
{
    struct mem *mem = p->host->mem;
    struct words head = {0};
    struct account account;
    if (p->args[0] == NULL) {
        host_refuse(p->host, "a library such as paramiko has connected to port 22, but the SSH "
                             "protocol is not supported; use the `ssh` command");
        return;
    }
    struct slice rest = slice_str(p->args[1] != NULL ? p->args[1] : "");
    if (strcmp(p->args[0], "-c") != 0 || p->agent->command.user != 0 ||
        !words_add_split(mem, slice_cut(&rest, '\n'), &head) || head.count == 0) {
        program_refuse(p, "sshd");
        return;
    }
    if (!users_find(p->host, p->agent, head.items[0], &account)) {
        program_refuse(
            p,
            "the user %s, who has no account on the machine\n"
            "create it with useradd, or log in once before the script changes /etc/passwd",
            head.items[0]);
        return;
    }
    struct words vars = login_vars(p, account);
    const char *const args[] = {rest.len > 0 ? "-c" : NULL, (const char *)rest.ptr, NULL};
    vars_copy(mem, &vars, head.items + 1, "LANG LC_* SSH_CLIENT SSH_CONNECTION");
    login_add_environment(p, &vars);
    login_exec_shell(
        p, account.shell, rest.len == 0,
        (struct agent_command){
            .args = args, .vars = vars.items, .directory = account.home, .user = account.id});
}

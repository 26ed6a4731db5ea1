/* ssh, the tools around its keys, and ping. Each login succeeds, by default as root. */
#include <stdlib.h>
#include <strings.h>

#include "base/duration.h"
#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"
#include "cluster/scripts.h"
#include "impl.h"
#include "systemd/values.h"

#define WITH_VALUE  "-B -b -c -D -E -e -F -I -i -J -L -l -m -O -o -p -Q -R -S -W -w"
#define SECONDS_MAX 86400
#define CLIENT_PORT "40000" /* in the variables of a session */
#define PINGS_MAX   10000

/* Returns the setting, which is a count or a time such as 1m30s. */
static int number_of(struct program *p, const struct login *login, const char *key,
                     const char *otherwise)
{
    const char *text = login_get(login, key, otherwise);
    int64_t time_ns = 0;
    if (strcmp(text, "none") != 0 &&
        (strchr(text, '.') != NULL || !systemd_time_span_read(text, &time_ns))) {
        program_fail(p, SSH_FAILED, "command-line line 0: invalid time value.");
    }
    return (int)MIN(time_ns / SEC_NS, SECONDS_MAX);
}

/* Reads [USER@]HOST or ssh://[USER@]HOST[:PORT], and returns the host. */
static const char *take_destination(struct program *p, const char *text, struct login *login)
{
    struct journal *journal = p->host->journal;
    const bool is_url = slice_starts_with(slice_str(text), "ssh://");
    const char *at = strrchr(text, '@');
    text += is_url ? strlen("ssh://") : 0;
    if (at != NULL) {
        login_set(p, login, "user", journal_shared(journal, slice_of(text, (size_t)(at - text))));
        text = at + 1;
    }
    return journal_shared(journal, slice_of(text, strcspn(text, is_url ? ":/" : "")));
}

/* Returns NULL after a refusal. A machine that the scenario lacks would look like one that is down,
 * and the run would say nothing about the runbook. */
static const struct machine *find_machine(struct program *p, const char *name, uint32_t *address)
{
    const struct host *host = p->host;
    const struct cluster *cluster = &host->hosts->timeline->cluster;
    if (host->member != NULL && word_is_in(name, "localhost 127.0.0.1")) {
        name = host->machine->address;
    }
    const size_t member = cluster_member_at(cluster, name);
    if (member == SIZE_MAX || !agent_resolve(p->agent, name, address)) {
        program_refuse(p,
                       "the host %s, which is no machine of the scenario; name it among the "
                       "members or spares",
                       name);
    }
    return p->has_ended || member == SIZE_MAX ? NULL : cluster->members[member].host;
}

static void take_options(struct program *p, struct login *login, struct agent_session *session)
{
    struct mem *mem = p->host->mem;
    while (program_next_option(p, WITH_VALUE)) {
        if (option_is(p, "-n")) {
            session->has_no_input = true;
        } else if (option_is(p, "-l")) {
            login_set(p, login, "user", p->value);
        } else if (option_is(p, "-q -y")) {
            session->is_quiet = true;
        } else if (option_is(p, "-E")) {
            session->log_path = p->value;
        } else if (option_is(p, "-t")) {
            const bool is_second = strcmp(login_get(login, "requesttty", ""), "yes") == 0;
            vars_put(mem, &login->settings, "requesttty", is_second ? "force" : "yes");
        } else if (option_is(p, "-T")) {
            vars_put(mem, &login->settings, "requesttty", "no");
        } else if (option_is(p, "-V")) {
            program_fail(p, 0, "OpenSSH_9.2p1");
        } else if (option_is(p, "-O") && word_is_in(p->value, "check exit stop")) {
            program_fail(p, SSH_FAILED, "Control socket connect: No such file or directory");
        } else if (!login_take_option(p, login) &&
                   !option_is(p, "-a -e -k -K -m -M -p -S -x -X -Y")) {
            program_refuse_option(p);
        }
    }
}

/* Gives all servers the user of the login, and returns the text for run_sshd. */
static const char *request_of(struct program *p, const struct login *login,
                              const struct machine *server)
{
    struct host *host = p->host;
    struct buf text = {.mem = host->mem};
    struct words vars = {0};
    const char *user = login_get(login, "user", users_caller(p).name);
    ARRAY_EACH (each, host->hosts->members) {
        users_add(*each, user);
    }
    text_shell_word(&text, user);
    vars_copy(host->mem, &vars, p->agent->command.vars,
              words_join(host->mem, login->sent_names.items));
    ARRAY_EACH (var, vars) {
        buf_printf(&text, " %s", strchr(*var, '\n') == NULL ? word_quoted(host->mem, *var) : "");
    }
    buf_printf(&text,
               " 'SSH_CLIENT=%s " CLIENT_PORT " 22' 'SSH_CONNECTION=%s " CLIENT_PORT " %s 22'\n%s",
               host->machine->address, host->machine->address, server->address,
               words_join(host->mem, p->args));
    return buf_cstr(&text);
}

void run_ssh(struct program *p)
{
    struct login login = {0};
    struct agent_session session = {.port = AGENT_SSH_PORT};
    take_options(p, &login, &session);
    if (*p->args == NULL) {
        program_fail(p, SSH_FAILED, "usage: ssh [options] destination [command [argument ...]]");
        return;
    }
    const char *name = take_destination(p, *p->args++, &login);
    take_options(p, &login, &session);
    if (*name == '\0') {
        program_fail(p, SSH_FAILED, "ssh: Could not resolve hostname : Name or service not known");
    }
    login_read_config(p, &login, name);
    const int64_t alive_seconds = (int64_t)number_of(p, &login, "serveraliveinterval", "0") *
                                  number_of(p, &login, "serveralivecountmax", "3");
    session.host = login_get(&login, "hostname", name);
    session.connect_seconds = number_of(p, &login, "connecttimeout", "0");
    session.retries = number_of(p, &login, "connectionattempts", "1") - 1;
    session.alive_seconds = (int)MIN(alive_seconds, SECONDS_MAX);
    session.is_quiet |= strcasecmp(login_get(&login, "loglevel", ""), "quiet") == 0;
    /* A single -t needs a terminal at this end. */
    session.has_terminal = strcasecmp(login_get(&login, "requesttty", ""), "force") == 0;
    const struct machine *server = find_machine(p, session.host, &session.address);
    if (server != NULL) {
        session.line = request_of(p, &login, server);
        agent_connect(p->agent, &session);
    }
}

/* No server asks for the password. */
void run_sshpass(struct program *p)
{
    while (program_next_option(p, "-p -f -d -P")) {
        if (option_is(p, "-e") && vars_get(p->agent->command.vars, slice_str("SSHPASS")) == NULL) {
            program_fail(p, 1, "sshpass: -e option given but SSHPASS environment variable not set");
        } else if (option_is(p, "-V")) {
            program_exec_script(p, "echo sshpass 1.09");
            return;
        } else if (!option_is(p, "-e -p -f -d -P -v")) {
            program_refuse_option(p);
        }
    }
    if (*p->args == NULL) {
        program_exec_script(p, "echo 'Usage: sshpass [-f|-d|-p|-e] [-hV] command parameters'");
    } else {
        program_exec(p, p->args);
    }
}

/* The agent always holds a key that the servers accept. */
void run_ssh_add(struct program *p)
{
    struct words files = {0};
    while (program_next_permuted(p, "-t", &files)) {
        if (!option_is(p, "-t -q -k -c -d -D -l")) {
            program_refuse_option(p);
        } else if (option_is(p, "-l")) {
            agent_print(p->agent, ENV_STDOUT,
                        slice_str(text_printf(p->host->journal->mem,
                                              "256 SHA256:%043d root (ED25519)\n", 0)));
        }
    }
    agent_exit(p->agent, 0);
}

/* The server accepts the key already, so only the login that finds that out remains. */
void run_ssh_copy_id(struct program *p)
{
    struct mem *mem = p->host->mem;
    struct login login = {0};
    struct words operands = {0};
    struct buf script = {.mem = mem};
    while (program_next_permuted(p, "-p -o -F", &operands)) {
        if (!login_take_option(p, &login) && !option_is(p, "-p -f -n -s")) {
            program_refuse_option(p);
        }
    }
    words_add(mem, &login.options, operands.count > 0 ? operands.items[operands.count - 1] : "");
    buf_add_str(&script, "/usr/bin/ssh -n");
    ARRAY_EACH (word, login.options) {
        buf_printf(&script, " %s", word_quoted(mem, *word));
    }
    buf_add_str(&script, " exit || exit 1");
    program_exec_script(p, buf_cstr(&script));
}

static bool reaches(const struct machine *own, const struct machine *other)
{
    return other != NULL && machine_link_is(own, other, LINK_IS_OPEN) &&
           machine_link_is(other, own, LINK_IS_OPEN);
}

/* The key is a placeholder, which no login checks. */
void run_ssh_keyscan(struct program *p)
{
    const struct cluster *cluster = &p->host->hosts->timeline->cluster;
    struct words hosts = {0};
    struct buf out = {.mem = p->host->mem};
    while (program_next_permuted(p, "-f -p -T -t -O", &hosts)) {
        struct buf text = {.mem = out.mem};
        if (option_is(p, "-f") &&
            agent_read_file(p->agent, program_path(p, p->value), &text) == 0) {
            (void)words_add_split(out.mem, buf_slice(&text), &hosts);
        } else if (!option_is(p, "-p -T -t -H -4 -v")) {
            program_refuse_option(p);
        }
        buf_fini(&text);
    }
    ARRAY_EACH (name, hosts) {
        const size_t member = cluster_member_at(cluster, *name);
        if (member == SIZE_MAX || reaches(p->host->machine, cluster->members[member].host)) {
            buf_printf(&out, "%s ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI%043d\n", *name, 0);
        }
    }
    program_finish(p, out.len > 0 ? 0 : 1, &out);
}

/* ping ------------------------------------------------------------------------------------------*/

struct ping {
    double count;    /* 0: up to the deadline */
    double interval; /* in seconds, like the next two */
    double deadline; /* 0: none */
    double timeout;
    bool is_quiet;
};

static void take_ping_option(struct program *p, struct ping *ping)
{
    const double number = p->value != NULL ? strtod(p->value, NULL) : 0;
    if (!option_is(p, "-c -i -w -W -4 -n -q") ||
        (p->value != NULL && !(number >= 0.002 && number <= PINGS_MAX))) {
        program_refuse_option(p);
        return;
    }
    ping->count = option_is(p, "-c") ? number : ping->count;
    ping->interval = option_is(p, "-i") ? number : ping->interval;
    ping->deadline = option_is(p, "-w") ? number : ping->deadline;
    ping->timeout = option_is(p, "-W") ? number : ping->timeout;
    ping->is_quiet |= option_is(p, "-q");
}

/* Returns the address of the host, and sets *responds. Returns NULL if the program has ended. The
 * names and addresses of pods come and go, so it is no error of the scenario if one is missing. */
static const char *find_pinged(struct program *p, const char *name, bool *responds)
{
    const struct host *host = p->host;
    const struct cluster *cluster = &host->hosts->timeline->cluster;
    uint32_t n = 0;
    if (!host->files.is_container) {
        const struct machine *other = find_machine(p, name, &n);
        *responds = reaches(host->machine, other);
        return other != NULL ? other->address : NULL;
    }
    const char *address = agent_resolve(p->agent, name, &n)
                              ? text_printf(host->journal->mem, "%u.%u.%u.%u", n >> 24,
                                            n >> 16 & 0xff, n >> 8 & 0xff, n & 0xff)
                              : NULL;
    const size_t member = cluster_member_at(cluster, address != NULL ? address : name);
    const bool is_loopback = n >> 24 == 127;
    if (member == SIZE_MAX && !is_loopback) {
        machine_note_lack(
            host->machine,
            text_printf(host->journal->mem,
                        "a container has pinged %s, but only members respond in the simulator",
                        name));
    }
    if (address == NULL) {
        program_fail(p, 2, "ping: %s: Name or service not known", name);
    }
    *responds = is_loopback ||
                (member != SIZE_MAX && reaches(host->machine, cluster->members[member].host));
    return p->has_ended ? NULL : address;
}

/* The network has no ICMP, so the state of the links at the start decides. */
void run_ping(struct program *p)
{
    struct words hosts = {0};
    struct ping ping = {.interval = 1, .timeout = 10};
    bool responds = false;
    while (program_next_permuted(p, "-c -i -w -W", &hosts)) {
        take_ping_option(p, &ping);
    }
    if (hosts.count != 1 || (ping.count < 1 && ping.deadline == 0)) {
        program_refuse(p, "ping without -c, or with several hosts");
        return;
    }
    const char *address = find_pinged(p, hosts.items[0], &responds);
    if (address == NULL) {
        return;
    }
    const bool is_complete = responds && ping.count >= 1;
    double seconds = (ping.count - 1) * ping.interval + (responds ? 0 : ping.timeout);
    int sent = (int)ping.count;
    if (ping.deadline > 0 && (!is_complete || seconds >= ping.deadline)) {
        seconds = ping.deadline;
        sent = MAX(1, (int)(seconds / ping.interval));
    }
    const int received = responds ? sent : 0;
    const char *script = text_printf(
        p->host->journal->mem,
        "echo \"PING $0 ($1) 56(84) bytes of data.\"; i=0; while [ $((i += 1)) -le %d ]; do\n"
        "echo \"64 bytes from $1: icmp_seq=$i ttl=64 time=0.500 ms\"; done; sleep %llde-3\n"
        "echo; echo \"--- $0 ping statistics ---\"\n"
        "echo %d packets transmitted, %d received, %d%% packet loss, time %lldms; exit %d",
        ping.is_quiet ? 0 : received, (long long)(seconds * 1000), sent, received,
        responds ? 0 : 100, (long long)((sent - 1) * ping.interval * 1000),
        responds && received >= ping.count ? 0 : 1);
    program_exec(p, (const char *[]){"/bin/sh", "-c", script, hosts.items[0], address, NULL});
}

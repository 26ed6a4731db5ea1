/* Private to the hosts.
 *
 *   hosts.c      machines, and the start of members   programs.c   which program does what
 *   files.c      the installed files                  arguments.c  options and lists of words
 *   ssh.c, scp.c, sudo.c, systemctl.c                 those programs, and their relatives
 *   unit_file.c  reads units and environment files    unit.c       the states of a unit
 *   unit_status.c  what systemctl and journalctl print     users.c   accounts and their homes
 *   certificates.c  the files of TLS
 */
#ifndef HOSTS_IMPL_H
#define HOSTS_IMPL_H

#include "hosts/hosts.h"
#include "journal/app_requests.h"
#include "platform/agent.h"

#define ETCD_PATH "/usr/bin/etcd"
#define ETCD_HOME "/var/lib/etcd"
#define INIT_PATH "/usr/lib/systemd/systemd"

/* A list that ends with NULL once it has a word. */
struct words {
    const char **items;
    size_t count;
    size_t cap;
};

struct unit;

struct host {
    struct hosts *hosts;
    struct mem *mem;
    struct journal *journal;
    struct member *member; /* NULL: the operator's machine, or one of containers.c */
    struct machine *machine;
    struct installed_files files;
    struct words users;                /* that logins have named */
    struct words missing_certificates; /* the paths that programs have not found */
    struct task *task;
    struct app_decoder decoder; /* of the calls that its programs send to members */
    struct agent *init;         /* the first process of `task`; NULL: the machine has not booted */
    struct words login_vars;
    ARRAY(struct unit *) units;
    ARRAY(struct unit *) spawners; /* that wait for AGENT_SPAWNED, oldest first; NULL: no unit */
    /* What has last started the member: a unit, or else this command. */
    struct unit *member_unit;
    struct agent_command member_command;
    bool is_wanted;    /* Quorate has asked for the member while the machine was booting */
    bool is_repeating; /* Quorate has spawned member_command, and it has not started etcd yet */
    bool was_signaled; /* the member's process has got a signal from this machine */
};

struct hosts {
    struct timeline *timeline;
    struct hosts_spec spec; /* with the defaults */
    ARRAY(struct host *) members;
};

/* A running program that is an agent. */
struct program {
    struct host *host;
    struct agent *agent;
    const char *name;
    const char *const *args; /* those that have not been read */
    const char *option;      /* the last one that was read, such as -o or --user */
    const char *value;       /* its value; NULL: it has none */
    const char *letters;     /* the rest of a word such as -qn */
    bool has_only_operands;  /* `--` was read */
    bool has_ended;          /* it was refused or has failed */
};

/* arguments.c */
void words_add(struct mem *mem, struct words *words, const char *word);
void words_add_all(struct mem *mem, struct words *words, const char *const *list);
/* Replaces or adds NAME=VALUE. */
void vars_set(struct mem *mem, struct words *vars, const char *assignment);
/* Returns NULL if the variable is not set. */
const char *vars_get(const char *const *vars, struct slice name);
/* Splits at blanks outside of quotes, and removes quotes and backslashes. Returns false if a quote
 * is not closed. */
bool words_add_split(struct mem *mem, struct slice text, struct words *words);
const char *words_join(struct mem *mem, const char *const *list);
/* True if the word is one of those between the blanks of the list. One there that ends in `*`
 * stands for all that begin like it. */
bool word_is_in(const char *word, const char *list);
/* Reads the next option into p->option and p->value. `with_value` lists those that take one.
 * Returns false at an operand, at the end, and once the program has ended. */
bool program_next_option(struct program *p, const char *with_value);
/* Likewise, but collects the operands between the options. */
bool program_next_permuted(struct program *p, const char *with_value, struct words *operands);

static inline bool option_is(const struct program *p, const char *list)
{
    return word_is_in(p->option, list);
}

/* observation.c */
void observation_install(struct host *host);
extern const char ansible_plugin[]; /* the text of ansible_plugin.py */

/* programs.c */
void programs_install(struct host *host);
/* True for the tools of containers, clouds and firewalls. */
bool programs_is_refused(const char *name);
void program_begin(struct host *host, struct agent *agent);
/* Ends the run as undecided. The text names what is not supported, and may say what to do. */
void host_refuse(const struct host *host, const char *text);
void program_refuse(struct program *p, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
void program_refuse_option(struct program *p);
/* Prints a line to stderr, and exits. */
void program_fail(struct program *p, int code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Prints the text to stdout, frees it, and exits. */
void program_finish(struct program *p, int code, struct buf *out);
/* Replaces the program by a command with the same variables and directory. */
void program_exec(struct program *p, const char *const *args);

/* files.c */
void files_install(struct host *host);
/* What the machines of runbooks, pods and images all have. */
void files_install_base(struct host *host);
/* Installs etcd, etcdctl and etcdutl of the tested version. */
void files_add_binaries(struct host *host);
/* The result is valid until the next file is added. */
struct installed_file *files_add(struct host *host, const char *path, enum installed_kind kind,
                                 const char *text);
/* Installs a program under this name in each directory in which scripts may look for it. */
void files_add_program(struct host *host, const char *name, enum installed_kind kind,
                       const char *real);
/* Warns if the package's etcd starts although the runbook has installed one in another place. */
struct member_launch;
void files_note_binary(struct host *host, const struct member_launch *launch);
/* Returns bash, or sh on a machine without it. */
const char *files_login_shell(struct agent *agent);

/* missing_certificates.c: for installed_files.missed. */
void certificates_note_missing(const struct installed_files *files, const char *path);

/* certificates.c */
void certificates_install(struct host *host);
/* Installs only /etc/tls, where a script can renew the files of this member, or of clients for
 * NULL. */
void certificates_install_usual(struct host *host, const struct member *m);
/* Returns the value of one of etcd's variables, with the user's path for a file of TLS. */
const char *certificates_setting(const struct host *host, const struct flag *var);

/* users.c */
struct account {
    uint32_t id;
    const char *name;
    const char *home;
};
/* Installs the accounts that a server has from the start, and sets files.data_user. */
void users_install(struct host *host);
/* Gives the machine an account and a home for a name that a login has used. */
void users_add(struct host *host, const char *name);
/* Looks for a name or an ID in /etc/passwd. Returns false if there is no such user. */
bool users_find(struct host *host, struct agent *agent, const char *name, struct account *account);

/* ssh.c */
/* What the options of ssh, scp and sftp say about a connection. */
struct login {
    struct agent_session session;
    const char *host_name; /* of -o HostName; NULL: none */
    const char *user;      /* NULL: none is named */
    int alive_interval;
    int alive_count;
    struct words settings; /* the options -o, as they were given */
};
/* Takes an option that all three have. Returns false if it is another one. */
bool login_take_option(struct program *p, struct login *login);
void run_ssh(struct program *p);
void run_sshpass(struct program *p);
void run_ssh_keyscan(struct program *p);
void run_ping(struct program *p);

/* scp.c */
void run_scp(struct program *p);
void run_sftp(struct program *p);

/* sudo.c */
void run_sudo(struct program *p);
void run_su(struct program *p);

/* systemctl.c */
void run_systemctl(struct program *p);
void run_service(struct program *p);

/* unit_status.c */
void run_journalctl(struct program *p);

#endif

/* Private to the hosts.
 *
 *   hosts.c      machines, and the start of members   programs.c   which program does what
 *   files.c      the installed files                  arguments.c  options and lists of words
 *   ssh.c, scp.c, sudo.c, systemctl.c                 those programs, and their relatives
 *   ssh_options.c  ssh_config(5)                      logins.c     the variables of a session
 *   unit*.c      systemd (unit.h)                     users.c      accounts and their homes
 *   system_log.c  the journal and its programs        lookup.c     finds files and programs
 *   file_checks.c  sees each use of a path            packages.c   apt, dpkg and their database
 *   certificates.c  the files of TLS                  groups.c     the groups of a process
 *   downloads.c  what needs the internet
 */
#ifndef HOSTS_IMPL_H
#define HOSTS_IMPL_H

#include "hosts/hosts.h"
#include "journal/app_requests.h"
#include "platform/agent.h"

#define ETCD_PATH   "/usr/bin/etcd"
#define ETCD_HOME   "/var/lib/etcd"
#define BASH_PATH   "/bin/bash"
#define SSHD_PATH   "/usr/sbin/sshd"
#define SYSTEM_PATH "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
#define SSH_FAILED  255
#define INIT_PATH   "/usr/lib/systemd/systemd"

/* A list that ends with NULL once it has a word. */
struct words {
    const char **items;
    size_t count;
    size_t cap;
};

struct unit;
struct system_log;

struct host {
    struct hosts *hosts;
    struct mem *mem;
    struct journal *journal;
    struct member *member; /* NULL: the operator's machine, or one of containers.c */
    struct machine *machine;
    struct installed_files files;
    struct words users;              /* that logins have named */
    struct words known_certificates; /* the paths that programs have missed, or etcd has read */
    struct task *task;
    struct app_decoder decoder; /* of the calls that its programs send to members */
    struct agent *init;         /* the first process of `task`; NULL: the machine has not booted */
    struct words login_vars;
    struct system_log *log; /* NULL: it is empty */
    bool has_package_database;
    bool is_package_wanted; /* a script has installed etcd's package, or enabled the unit of that */
    bool has_paused_member; /* by SIGSTOP, and not by a fault */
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
    const char *package_status; /* dpkg's first database; NULL: no program has read it yet */
    struct host *operator_host;
    size_t snapshots_seen;       /* by backups_install */
    struct words missed_hosts;   /* that programs have tried, and that are no machines */
    struct words download_hosts; /* from which programs have asked for files */
    const char *missed_package;  /* of etcd, which Ansible has asked for; NULL: none */
    bool has_run_other_etcd;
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
void vars_put(struct mem *mem, struct words *vars, const char *name, const char *value);
/* Sets those variables of `from` whose names are in the list, as for word_is_in. */
void vars_copy(struct mem *mem, struct words *vars, const char *const *from, const char *names);
/* Returns NULL if the variable is not set. */
const char *vars_get(const char *const *vars, struct slice name);
/* Splits at blanks outside of quotes, and removes quotes and backslashes. Returns false if a quote
 * is not closed. */
bool words_add_split(struct mem *mem, struct slice text, struct words *words);
const char *words_join(struct mem *mem, const char *const *list);
bool words_have(const struct words *words, const char *word);
/* Sorts the words, and removes repetitions. */
void words_sort(struct words *words);
/* Returns the word as a shell has to get it. */
const char *word_quoted(struct mem *mem, const char *word);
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
void program_exec_script(struct program *p, const char *script);
/* Returns the absolute form of a path that the program has got. */
const char *program_path(const struct program *p, const char *path);

/* given_backups.c */
void backups_install(struct hosts *hosts);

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
/* Records whether the package's etcd starts although the runbook has installed one elsewhere. */
struct member_launch;
void files_note_binary(struct host *host, size_t member, const struct member_launch *launch);
/* Returns bash, or sh on a machine without it. */
const char *files_login_shell(struct agent *agent);

/* missing_certificates.c: for installed_files.missed. */
void certificates_note_missing(const struct installed_files *files, const char *path);
/* If a file that etcd has read is missing later, the runbook is to blame. */
void certificates_note_read(struct host *host, const char *path);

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
    const char *shell;
    uint32_t group;
};
/* Installs the accounts that a server has from the start, and sets files.data_user. */
void users_install(struct host *host);
/* Gives the machine an account and a home for a name that a login has used. */
void users_add(struct host *host, const char *name);
/* Looks for a name or an ID in /etc/passwd. Returns false if there is no such user. */
bool users_find(struct host *host, struct agent *agent, const char *name, struct account *account);
/* Returns the account that runs the program. */
struct account users_caller(const struct program *p);

/* groups.c */
/* Returns the ID for a name or a number. Refuses a name that the machine lacks. */
uint32_t groups_find(struct host *host, struct agent *agent, const char *name);
void groups_add(struct host *host, struct sandbox *sandbox, uint32_t group);
/* Adds the groups that list the user in /etc/group. */
void groups_add_memberships(struct host *host, struct agent *agent, const char *user,
                            struct sandbox *sandbox);
/* Registers a sandbox. Returns 0 for one that changes nothing. */
uint32_t sandbox_number(struct host *host, const struct sandbox *sandbox);

/* downloads.c */
void downloads_install(struct host *host);

/* ssh_options.c */
/* What the options of ssh, scp and sftp say about a connection. */
struct login {
    struct words settings;   /* of ssh_config(5), as key=VALUE with the key in lower case */
    struct words sent_names; /* of SendEnv */
    const char *config_path; /* of -F; NULL: none */
    struct words options;    /* -o and -F, as they were given */
};
/* Takes an option that all three have. Returns false if it is another one. */
bool login_take_option(struct program *p, struct login *login);
/* Sets a key unless it has a value, because the first one counts. */
void login_set(struct program *p, struct login *login, const char *key, const char *value);
const char *login_get(const struct login *login, const char *key, const char *otherwise);
/* Adds what the configuration file says about this host. */
void login_read_config(struct program *p, struct login *login, const char *host);

/* logins.c */
void logins_install(struct host *host);
/* Returns the variables that a new session of the account has without those of its caller. */
struct words login_vars(const struct program *p, struct account account);
/* Sets HOME, USER, LOGNAME and SHELL. */
void login_name_account(struct mem *mem, struct words *vars, struct account account);
/* Adds the variables of /etc/environment. */
void login_add_environment(const struct program *p, struct words *vars);
/* Executes a shell with the arguments of the command, which lack its name. */
void login_exec_shell(struct program *p, const char *shell, bool reads_profile,
                      struct agent_command command);
void run_sshd(struct program *p);

/* ssh.c */
void run_ssh(struct program *p);
void run_sshpass(struct program *p);
void run_ssh_keyscan(struct program *p);
void run_ssh_add(struct program *p);
void run_ssh_copy_id(struct program *p);
void run_ping(struct program *p);

/* scp.c */
void run_scp(struct program *p);
void run_sftp(struct program *p);

/* sudo.c */
void run_sudo(struct program *p);
void run_su(struct program *p);

/* systemctl.c, systemctl_options.c */
void run_systemctl(struct program *p);
void run_service(struct program *p);

/* system_log.c */
struct log_source {
    const char *unit; /* "": none */
    const char *identifier;
    int process;
};
/* Adds output to the machine's journal. It need not end with a line. */
void system_log_add(struct host *host, struct log_source source, struct slice text);
void system_log_note_power_off(struct host *host);
void system_log_print_unit(struct host *host, const char *unit, uint64_t lines, struct buf *out);
/* Formats a time of the engine as the machine's clock shows it, with strftime(3). */
const char *system_log_date(const struct host *host, const char *format, int64_t time_ns);
void run_journalctl(struct program *p);
void run_logger(struct program *p);

/* lookup.c */
const char *path_last_name(const char *path);
bool path_is_in(const char *path, const char *directory);
/* Returns the path of an executable file, or NULL. A name without a slash is searched for. */
const char *files_find_program(struct host *host, struct agent *agent, const char *name,
                               const char *search_path);
/* These three need a machine that has booted. */
bool files_have(struct host *host, const char *path, bool keeps_link);
const char *files_resolve(struct host *host, const char *path);
/* Adds the names in a directory that the real machine does not show through, and sorts them. */
void files_list(struct host *host, const char *directory, struct words *names);

/* file_checks.c */
void file_checks_install(struct host *host);

/* packages.c */
void packages_install(struct host *host);
/* Installs a part of dpkg's database when a program first looks for it. */
void packages_note_access(struct host *host, struct file_access *access);
void run_apt(struct program *p);
void run_dpkg(struct program *p);

#endif

/* Agents: processes on simulated machines that the run controls.
 *
 * The run installs the agent's binary under names such as /usr/bin/systemctl. When a program
 * executes it, the new process reports its arguments and waits for orders. No fault affects that
 * channel. Callbacks come from platform_advance between turns, so they may start and end processes.
 * Only the simulator has agents. */
#ifndef PLATFORM_AGENT_H
#define PLATFORM_AGENT_H

#include "fault/installed_files.h"
#include "platform/platform.h"

#define AGENT_SSH_PORT 22
#define AGENT_NO_EXEC  203 /* the exit code of a spawned command that cannot be executed */

/* Both lists end with NULL. */
struct agent_command {
    const char *const *args;
    const char *const *vars; /* NAME=VALUE */
    const char *directory;
    uint32_t user; /* its ID */
};

struct agent_event {
    enum agent_event_kind {
        AGENT_READ,        /* `text` is its whole standard input */
        AGENT_SPAWNED,     /* `process` is the child that the oldest open agent_spawn has made */
        AGENT_CHILD_ENDED, /* `process` has ended; `number` is its code, or minus a signal */
        AGENT_CHILD_WROTE, /* `process` or one of its children has printed `text` */
        AGENT_GONE         /* it has exited, was killed or has executed another program */
    } kind;
    int number;
    int process;
    struct slice text;
};

/* It is freed after AGENT_GONE, but the texts of `command` live as long as the platform. */
struct agent {
    struct task *task;
    const char *program; /* the installed path, after links */
    struct agent_command command;
    int process;                                                         /* its ID */
    void (*heard)(struct agent *agent, const struct agent_event *event); /* may be NULL */
    void *data;
};

/* Gives the machine these files for processes that start later. `began` gets each new agent of the
 * machine. The files must live as long as the platform, and their list may grow. */
void machine_install(struct machine *machine, const struct installed_files *files,
                     void (*began)(struct agent *agent, void *data), void *data);

/* Ends the run with platform.trouble, because a program of the machine needs what the text names.
 */
void machine_refuse(struct machine *machine, const char *text);
/* Lets the program go on. If it fails, the run is undecided and shows the text. */
void machine_note_lack(struct machine *machine, const char *text);

/* Orders, which the agent carries out one after another. The arguments are copied. */
void agent_print(struct agent *agent, enum env_output to, struct slice text);
void agent_exit(struct agent *agent, int code);
/* Executes `path`, or without a slash the program of that name in the command's PATH. If that
 * fails, it exits as a shell would. */
void agent_exec(struct agent *agent, const char *path, const struct agent_command *command);
/* Marks the file calls of the agent and its children. As this user, they have this group. */
void agent_enter_sandbox(struct agent *agent, uint32_t sandbox, uint32_t user, uint32_t group);
void agent_read_input(struct agent *agent);
/* Starts args[0] as a child in a new session, with /dev/null as its standard files. */
void agent_spawn(struct agent *agent, const struct agent_command *command);

/* What a service manager sets for a process. */
struct agent_setup {
    uint32_t umask;
    int nice;
    uint64_t open_files[2]; /* the soft and the hard limit */
    uint32_t sandbox;       /* marks its file calls and those of its children; 0: none */
    uint32_t group;         /* with a sandbox */
    const char *cgroup;     /* such as /system.slice/etcd.service */
    /* Files for stdout and stderr, with the flags of open(2). "": AGENT_CHILD_WROTE reports the
     * output. */
    const char *outputs[2];
    int output_flags[2];
};
/* Like agent_spawn. The child exits with systemd's code for a step of the setup that fails. */
void agent_spawn_service(struct agent *agent, const struct agent_command *command,
                         const struct agent_setup *setup);
void agent_kill(struct agent *agent, int process, int signal); /* as kill(2) */

/* Accepts connections on AGENT_SSH_PORT from now on. Each runs one command, whose args are `shell`,
 * -c and the client's text, with these variables and in this directory. */
void agent_serve(struct agent *agent, const struct agent_command *shell);

struct agent_session {
    const char *host; /* as the user has named it, for messages */
    uint32_t address;
    uint16_t port;
    int connect_seconds; /* 0: as long as TCP tries */
    int alive_seconds;   /* how long the server may be unreachable; 0: as with TCP keepalive */
    int retries;         /* further attempts to connect, a second apart */
    bool has_no_input;
    bool has_terminal; /* the command runs in a pseudoterminal */
    bool is_quiet;
    const char *log_path; /* gets the messages in place of stderr; NULL: none */
    const char *line;     /* for the shell */
};
/* Runs a command on a machine that serves, and exits with its code, or with 255 like ssh. */
void agent_connect(struct agent *agent, const struct agent_session *session);

/* These look at the agent's machine, at once and without its faults. */
/* Appends a file of at most 1 MiB. Returns 0 or a negative errno. */
int agent_read_file(struct agent *agent, const char *path, struct buf *out);
/* Returns the type and permissions of a file as in st_mode, or a negative errno. Appends its path
 * after links to `resolved`, unless that is NULL. */
int agent_find_file(struct agent *agent, const char *path, bool keeps_link, struct buf *resolved);
/* Sets *address to the IPv4 address of a name in DNS or of a number; false: there is none. */
bool agent_resolve(struct agent *agent, const char *host, uint32_t *address);

#endif

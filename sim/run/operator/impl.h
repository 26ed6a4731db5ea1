/* What the files of sim/run/operator share. */
#ifndef OPERATOR_IMPL_H
#define OPERATOR_IMPL_H

#include "base/map.h"
#include "journal/runbook.h"
#include "operator/runbook.h"
#include "platform/program_watch.h"
#include "timeline/delegates.h"

#define NO_COMMAND SIZE_MAX

/* A process on any machine. It is kept after its end. */
struct process {
    const struct task *task;
    uint32_t id;
    struct process *parent; /* NULL: not known */
    /* A child inherits these five. */
    const char *text;
    const struct runbook_task *ansible_task; /* NULL: none */
    struct login *login;                     /* that has started it on this machine; NULL: none */
    struct process *tool;                    /* such as the scp of which it is a part; NULL: none */
    bool is_module;                          /* of Ansible */
    int64_t from_ns;
    size_t command; /* its last one, or NO_COMMAND */
    bool is_systemctl;
    bool is_restore;
    bool has_forked;
    bool redirects; /* its stdout is a file that this command has opened */
    bool has_ended; /* or has become etcd, which outlives its command */
};

/* The use of a member's machine by ssh or scp. */
struct login {
    struct process *client;
    struct watched_connection *connection; /* NULL: it has ended */
    size_t member;
    size_t attempt;
    int64_t from_ns;
    ARRAY(struct process *) processes;
    /* Indexes in journal.runbook.commands, or NO_COMMAND. */
    size_t last_command;
    size_t losing_command;
    size_t command_count; /* with its requests, and the commands of its own logins */
    size_t file_commands;
};

/* The process and login from which a command came. */
struct command_source {
    const struct process *client; /* has sent the request, or has logged in */
    struct login *login;          /* NULL: it is a request */
    const char *remote_text;      /* of the process that has made the change in that login */
};

/* A request that changes something if it succeeds. */
struct open_request {
    struct watched_connection *connection;
    const void *call;
    struct runbook_change change;
    struct buf snapshot; /* what it has received so far */
};

struct runbook {
    struct timeline *timeline;
    struct program_watch watch;
    struct map processes;             /* by the number of the task, and the ID */
    ARRAY(struct process *) programs; /* those of the script, in the order of their last exec */
    ARRAY(struct login *) logins;     /* those that are open */
    /* For each member: the process of a login that has last started or signaled etcd, itself or
     * through systemd. */
    struct process *controllers[SCENARIO_MEMBERS_MAX];
    ARRAY(struct open_request) requests;
    ARRAY(struct command_source) sources; /* for each command */
    struct engine_event steps_due;        /* a command has ended or was hit */
    struct engine_event look;             /* whether the timeline can end */
    int64_t busy_ns;                      /* when an attempt or a step was last in progress */
    bool retries;                         /* the script runs again when the faults have ended */
    size_t state_faults; /* how many of journal.faults have made a declared start state */
    ARRAY(struct slow_start *) slow_starts;
    const struct task *saving; /* it has begun a file for a snapshot; NULL: none has */
    uint64_t database_inodes[SCENARIO_MEMBERS_MAX]; /* of the newest that it has written */
};

/* attempts.c */
/* True if a step waits to inject this fault at the command with this index. */
bool runbook_is_due(const struct runbook *r, enum runbook_fault fault, size_t command);
void runbook_note_hit(struct runbook *r, enum runbook_fault fault, size_t command);
/* Lets the steps go on that have waited, after the present event. */
void runbook_wake_steps(struct runbook *r);

/* start_state.c */
/* Takes the present state of the cluster as the start state. */
void start_state_declare(struct runbook *r);
/* Without a declared state, keeps the members down that steps took down for good before the
 * runbook's first change. To be called at the end of the timeline. */
void start_state_keep(struct runbook *r);
/* True if a fault has begun that is no part of the start state. */
bool start_state_is_disturbed(const struct runbook *r);

/* waits.c */
void waits_note_exec(struct runbook *r, struct process *p);
/* Says what the running script repeats or is blocked in; NULL: it has started no program. */
const char *waits_describe(const struct runbook *r);
/* Adds a caveat if the script has left a program other than etcd running on a server. */
void waits_note_leftover(const struct runbook *r);

/* slow_starts.c */
/* Slows down the process that is about to start. To be called right after runbook_note_hit. */
void runbook_slow_down(struct runbook *r, size_t member);

/* commands.c */
void runbook_watch_commands(struct runbook *r);
/* Ends the commands that are still in progress, because their attempt has ended. */
void runbook_end_commands(struct runbook *r);

/* Returns the index of the new command, or NO_COMMAND if there are too many. */
size_t command_add(struct runbook *r, struct command_source source, size_t attempt,
                   int64_t from_ns);
/* Does nothing if the command has ended already, or is NO_COMMAND. */
void command_end(struct runbook *r, size_t index);
bool runbook_is_recording(const struct runbook *r);
/* Returns SIZE_MAX if the machine is not that of a member. */
size_t runbook_member_on(const struct timeline *t, const struct machine *machine);

/* processes.c */
struct process *runbook_process_of(struct runbook *r, const struct task *task, uint32_t id);
void runbook_on_process(struct program_watch *watch, const struct process_event *event);

/* logins.c */
void logins_on_begin(struct program_watch *watch, struct watched_connection *c);
void logins_on_end(struct program_watch *watch, struct watched_connection *c);
/* Returns the command to which a change by this process belongs; NO_COMMAND: none. */
size_t logins_command_of(struct runbook *r, struct process *p, enum change_kind kind);
/* Counts a new command in this login, and in those that have led to it. It may be NULL. */
void logins_count_command(struct runbook *r, struct login *login);
/* `output` is the path of its stdout. */
void logins_note_branch(struct runbook *r, struct process *p, struct slice output);
void logins_note_exec(struct runbook *r, const struct process *p);
/* Ends the scripts on servers of which this command is a part, as a closed terminal would. */
void logins_hang_up(const struct runbook *r, size_t command);

/* snapshots.c */
/* Takes each event of a call after CLIENT_QUEUED. */
void snapshot_note_event(struct runbook *r, const struct client_event *event);
/* `member` is that of the task's machine, or SIZE_MAX. */
void snapshot_note_file(struct runbook *r, const struct task *task, size_t member,
                        const char *path);
/* True for `snapshot restore` of etcd's tools. Each argument ends in NUL. */
bool snapshot_is_restore(struct slice program, struct slice arguments);
/* Takes the exit of such a process. */
void snapshot_note_restore(struct runbook *r, const struct process *p, int code);
void snapshot_note_exit(struct runbook *r, const struct task *task, int code);

/* requests.c */
/* Returns false if the request changes nothing. `event` is its CLIENT_QUEUED. */
bool request_change(struct timeline *t, const struct watched_connection *c,
                    const struct client_event *event, struct runbook_change *change);
/* Returns the error if the request certainly had no effect; else NULL. `event` is its end. */
const char *request_refusal(struct timeline *t, const struct watched_connection *c,
                            const struct client_event *event);

#endif

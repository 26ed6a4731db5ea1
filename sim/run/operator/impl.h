/* What the files of sim/run/operator share. */
#ifndef OPERATOR_IMPL_H
#define OPERATOR_IMPL_H

#include "journal/runbook.h"
#include "operator/runbook.h"
#include "platform/program_watch.h"
#include "timeline/delegates.h"

#define NO_COMMAND SIZE_MAX

/* A process of the runbook, or one that it has started on a member's machine. */
struct command_source {
    const struct task *task;
    uint32_t process;
    const char *text;
};

/* The use of a member's machine by ssh or scp. */
struct login {
    struct command_source source;
    struct watched_connection *connection; /* NULL: it has ended */
    size_t member;
    size_t attempt;
    int64_t from_ns;
    size_t command; /* index in journal.runbook.commands, or NO_COMMAND */
};

/* A request that changes something if it succeeds. */
struct open_request {
    struct watched_connection *connection;
    const void *call;
    struct runbook_change change;
};

struct runbook {
    struct timeline *timeline;
    struct program_watch watch;
    ARRAY(struct login) logins; /* those that are open, and the newest of each machine */
    ARRAY(struct open_request) requests;
    ARRAY(struct command_source) sources; /* for each command */
    struct engine_event steps_due;        /* a command has ended or was hit */
    struct engine_event look;             /* whether the timeline can end */
    int64_t busy_ns;                      /* when an attempt or a step was last in progress */
};

/* attempts.c */
/* True if a step waits to inject this fault at the command with this index. */
bool runbook_is_due(const struct runbook *r, enum runbook_fault fault, size_t command);
void runbook_note_hit(struct runbook *r, enum runbook_fault fault, size_t command);
/* Lets the steps go on that have waited, after the present event. */
void runbook_wake_steps(struct runbook *r);

/* commands.c */
void runbook_watch_commands(struct runbook *r);
/* Ends the commands that are still in progress, because their attempt has ended. */
void runbook_end_commands(struct runbook *r);

/* requests.c */
/* Returns false if the request changes nothing. `event` is its CLIENT_QUEUED. */
bool request_change(struct timeline *t, const struct watched_connection *c,
                    const struct client_event *event, struct runbook_change *change);
/* Returns the error if the request certainly had no effect; else NULL. `event` is its end. */
const char *request_refusal(struct timeline *t, const struct watched_connection *c,
                            const struct client_event *event);

#endif

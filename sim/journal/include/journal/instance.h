/* What the instances of applications, and the command after `--`, have printed and done. */
#ifndef JOURNAL_INSTANCE_H
#define JOURNAL_INSTANCE_H

#include <stddef.h>
#include <stdint.h>

#include "journal/app_recovery.h"
#include "journal/app_requests.h"

enum instance_state {
    INSTANCE_DOWN,
    INSTANCE_STARTING,
    INSTANCE_READY,
    INSTANCE_LEADING,
    INSTANCE_PAUSED
};

struct instance_view {
    const char *name;
    enum instance_state state; /* at the end of the timeline it stays as it is */
    /* The same, but for an application with `leads` it also follows the rest of the run. */
    enum instance_state present_state;
    int64_t led_since_ns; /* when its present or last term began */
    bool ever_started;
    bool ever_ready;
    bool ever_led;
    bool ever_slowed; /* by the simulator, because it never slept */
    bool connected;   /* true if it has opened a connection to a member; valid after the timeline */
    int64_t ended_ns; /* when it ended by itself, if it has not run since; else NEVER_NS */
    int64_t traffic_ns;    /* when it last exchanged bytes with a simulated member; 0: never */
    bool reached_instance; /* it has tried to talk to another simulated instance */
    bool used_localhost;   /* it has reached a member at localhost:2379 */
    struct app_requests requests;
    struct app_recovery recovery; /* valid after the timeline */
    struct canary_record *canary; /* see journal/canary.h; NULL: it has none */
    uint64_t lines;               /* how many it has printed */
    uint64_t lines_shown;         /* how many of them are rows of the kind ROW_PLAIN */
    bool clock_changed;           /* by a step */
    uint64_t calls;               /* how many lines of a history it has written */
    uint64_t asked_steps;
    bool kept_response; /* it has asked to lose one, and no call followed that could */
    uint64_t starts;
    uint64_t failed_starts; /* that ended at once, with an error that the scenario does not name */
    bool ever_stayed_up;    /* or has exited in another way */
    uint32_t restarts_during_start;
    bool wrote_assertions;
    bool may_have_lost_assertions; /* a signal ended it after it had opened their file */
    const char *thread_exception;  /* the first that has ended one of its threads; NULL: none */
    const char *thread_type;       /* of that exception, as a part of a fingerprint */
    int64_t thread_died_ns;
    uint64_t thread_start;    /* the value of `starts` at that time */
    bool closed_watcher;      /* the watcher thread of python-etcd3 has ended with its client */
    bool exited_after_thread; /* it has exited with an error after an earlier such exception */
    int background_error;     /* the last error code of a background process; 0: none */
    int child_signal;         /* of the command after `--`: the last that killed a child; 0: none */
    bool has_succeeded;       /* of the command after `--`: it has exited with 0 */
    bool left_child;          /* it has exited with 0 while a child process still ran */
    /* At the end of the run, in words. */
    const char *process;
    const char *disk;
    const char *links;
    const char *tail; /* the last lines of its newest process */
    /* Of the command after `--` if it has failed: its lines, up to COMMAND_OUTPUT_MAX. Else NULL.
     */
    const char *output;
};

/* True if it has exchanged bytes with a simulated member, or a fault has prevented that. */
static inline bool instance_tried_member(const struct instance_view *view)
{
    return view->traffic_ns != 0 || view->requests.list.count > 0;
}

#define COMMAND_OUTPUT_MAX ((size_t)1 << 20) /* bytes; the middle of more is left out */

/* So many lines of each instance are kept. Later ones are still checked. */
#define INSTANCE_LINES_KEPT 10000

/* What some run of a campaign has to reach: a pattern of `sometimes`, or an assertion. */
struct app_goal {
    const char *name; /* one line, which begins with the name of the application */
    bool reached;
};

/* A line of an instance, or a change of its state without a line. */
struct instance_event {
    int64_t time_ns;
    size_t instance;           /* index into journal.instances */
    enum instance_state state; /* from now on */
    const char *line;          /* NULL: none */
};

#endif

/* What the instances of applications, and the command after `--`, have printed and done. */
#ifndef JOURNAL_INSTANCE_H
#define JOURNAL_INSTANCE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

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
    bool ever_started;
    bool ever_ready;
    bool ever_led;
    bool ever_slowed;     /* by the simulator, because it never slept */
    bool connected;       /* true if it has opened a connection to a member; valid after the run */
    int64_t ended_ns;     /* when it ended by itself, if it has not run since; else NEVER_NS */
    uint64_t lines;       /* how many it has printed */
    uint64_t lines_shown; /* how many of them are rows of the kind ROW_PLAIN */
};

/* A line of an instance, or a change of its state without a line. */
struct instance_event {
    int64_t time_ns;
    size_t instance;           /* index into journal.instances */
    enum instance_state state; /* from now on */
    const char *line;          /* NULL: none */
};

#endif

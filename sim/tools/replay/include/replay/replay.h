/* Repeats or shows a run of a results file, for `quorate replay`. */
#ifndef REPLAY_REPLAY_H
#define REPLAY_REPLAY_H

#include "messages/messages.h"
#include "replay/saved_run.h"

struct replay {
    const char *db;
    bool trace;
    const char *only;
    const char *kinds;
    bool from_given;
    int64_t from_ns;
    /* --until: the time of the timeline at which the repetition ends; INT64_MAX: at the end of the
     * recorded run */
    int64_t until_ns;
    bool simulate; /* also if the results file has all that is asked for */
    bool verbose;
    bool calls;
    bool json;
    struct call_filter filter;
    const char *state;
    const char *files;
    const char *exec;
    const char *debug;
    const char *gdb_script;
    uint64_t break_event;
    struct mem *mem;
    struct saved_run kept;
    struct platforms platforms;

    struct messages *output;
    struct messages *messages;
    void (*at_break)(const struct run *run);
    void (*show_exec_line)(struct slice line);
    bool has_exec_failed;  /* the command of --exec has no exit code */
    struct buf exec_error; /* why */
};

/* Does what the options ask with the opened run `kept`, and returns the exit code. */
int replay_run(struct replay *r);

#endif

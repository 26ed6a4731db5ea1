/* What the parts of `quorate replay` share. */
#ifndef CMD_REPLAY_H
#define CMD_REPLAY_H

#include "saved_run.h"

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
};

/* replay_check.c */
/* Says whether the repetition was the stored run, and returns the exit code. */
int replay_compare(const struct replay *r, const struct run *run);
/* Likewise for a repetition that has stopped at --until, but it only warns of differences. */
void replay_compare_beginning(const struct replay *r, const struct run *run);

#endif

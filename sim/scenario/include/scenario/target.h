/* The server program on whose real processes a scenario runs. */
#ifndef SCENARIO_TARGET_H
#define SCENARIO_TARGET_H

#include "scenario/scenario.h"

struct target {
    const char *name;    /* as the user gave it: "etcd", "quorated", "etcd=PATH" */
    const char *path;    /* absolute */
    const char *version; /* such as "etcd 3.4.23" */
    bool etcd;
    struct flag_list flags; /* for all members, after those of the scenario; the caller sets them */
    uint32_t ignored;       /* the tuning flags that the program does not have */
    int seccomp_err;        /* negative errno if the system does not let syncs be intercepted */
};

/* Appends the options that choose this target, " --on etcd --flag …", for a shell; NULL: nothing.
 */
void target_add_options(const struct target *target, struct buf *out);
/* Appends what tells runs on this target from others in their IDs: "+etcd-3.4.23"; NULL: nothing.
 */
void target_add_id(const struct target *target, struct buf *out);

#endif

/* The server program that a run on real processes tests, and what can be done to it. */
#ifndef PROCESSES_TARGET_H
#define PROCESSES_TARGET_H

#include "scenario/scenario.h"

struct target {
    const char *name;    /* as the user gave it: "etcd", "quorated", "etcd=PATH" */
    const char *path;    /* absolute */
    const char *version; /* such as "etcd 3.4.23" */
    bool etcd;
    struct flag_list flags; /* for all members, after those of the scenario; the caller sets them */
    uint32_t ignored;       /* the tuning flags that the program does not have, see target.c */
    int seccomp_err;        /* negative errno if the system does not let syncs be intercepted */
};

/* Finds the program and asks it for its version. Returns ERR_NOT_FOUND and appends a sentence to
 * `why` if it cannot be used. The texts are allocated from why->mem. */
int target_find(const char *name, struct target *target, struct buf *why) MUST_CHECK;
/* Appends the options that choose this target, " --on etcd --flag …", for a shell; NULL: nothing.
 */
void target_add_options(const struct target *target, struct buf *out);
/* Appends what tells runs on this target from others in their IDs: "+etcd-3.4.23"; NULL: nothing.
 */
void target_add_id(const struct target *target, struct buf *out);
/* True if the flag only tunes sizes inside of quorated, and is not passed to this program. */
bool target_ignores(const struct target *target, struct slice flag);
/* Returns false and appends the reason if members cannot be started with this flag. */
bool target_accepts(const struct target *target, const struct flag *flag, struct buf *why);

/* Appends a line `PATH:LINE:COLUMN: reason` for each part of the scenario that cannot be done on
 * real processes, and returns their number. */
size_t target_refusals(const struct target *target, const struct scenario *s, struct buf *out);
/* Removes the kinds of random faults that cannot be done. Appends their names to `removed`. */
void target_limit_nemesis(const struct target *target, struct scenario *s, struct buf *removed);

#endif

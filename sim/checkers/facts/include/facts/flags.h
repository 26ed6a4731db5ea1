/* The values with which the members of a run effectively run. Checkers read flags only here, so a
 * flag that is left out, one with its default value, and one that the server lacks are the same to
 * them. Each name needs a row in flags.c. */
#ifndef FACTS_FLAGS_H
#define FACTS_FLAGS_H

#include "journal/journal.h"

#define FLAG_NO_LIMIT UINT64_MAX

struct flag_value {
    const char *text;
    /* Durations are in nanoseconds, and a switch is 0 or 1. FLAG_NO_LIMIT also stands for a value
     * that cannot be read. */
    uint64_t number;
    bool is_default;
};

/* Gives the next value that a member may have, in any of its starts and on any server of the run.
 * Returns false if there is no further one. *cursor begins at 0. */
bool flag_next(const struct journal *journal, const char *name, size_t *cursor,
               struct flag_value *value);
/* Returns the value that a member has unless a step starts it with another one. */
struct flag_value flag_of_member(const struct journal *journal, size_t member, const char *name);

uint64_t flag_lowest(const struct journal *journal, const char *name);
/* The same for the members that run this minor version; 0: for all. */
uint64_t flag_lowest_in_version(const struct journal *journal, const char *name, int minor);
uint64_t flag_highest(const struct journal *journal, const char *name);
/* Returns the value that all members have in all their starts. Its text is NULL if they differ. */
struct flag_value flag_common(const struct journal *journal, const char *name);
/* True if all members have this value in all their starts. */
bool flag_is_always(const struct journal *journal, const char *name, const char *text);
bool flag_is_default(const struct journal *journal, const char *name);
/* True if a member may have less than the default. */
bool flag_is_lowered(const struct journal *journal, const char *name);
/* Returns the default of the run's first server. */
uint64_t flag_default(const struct journal *journal, const char *name);

#endif

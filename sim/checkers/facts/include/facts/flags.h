/* The values that a flag of the members has anywhere in a scenario. */
#ifndef FACTS_FLAGS_H
#define FACTS_FLAGS_H

#include "journal/journal.h"

/* Returns the lowest number that a member may have for a flag. */
uint64_t flag_lowest(const struct journal *journal, const char *name, uint64_t otherwise);
/* Returns the highest; UINT64_MAX if a value is no number from 1 on. */
uint64_t flag_highest(const struct journal *journal, const char *name, uint64_t otherwise);
/* Returns the value that all members have in all their starts; NULL: there is no such value. */
const char *flag_common(const struct journal *journal, const char *name);
/* True if no member has another value; and if, moreover, all have the flag. */
bool flag_is_only(const struct journal *journal, const char *name, const char *value);
bool flag_is_always(const struct journal *journal, const char *name, const char *value);
/* Returns the next value that the scenario gives a flag, for a member or in a start; NULL: there is
 * no further one. *cursor begins at 0. */
const char *flag_next(const struct journal *journal, const char *name, size_t *cursor);

static inline bool flag_is_given(const struct journal *journal, const char *name)
{
    size_t cursor = 0;
    return flag_next(journal, name, &cursor) != NULL;
}

#endif

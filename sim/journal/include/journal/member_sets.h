/* Sets of members, in which bit i stands for member i. */
#ifndef JOURNAL_MEMBER_SETS_H
#define JOURNAL_MEMBER_SETS_H

#include "journal/journal.h"

/* Runs `i` through the indexes of a set of members. */
#define EACH_MEMBER(i, set) \
    for (size_t i = next_member(set, 0); i < SCENARIO_MEMBERS_MAX; i = next_member(set, i + 1))

static inline size_t next_member(uint64_t set, size_t from)
{
    while (from < SCENARIO_MEMBERS_MAX && (set & bit(from)) == 0) {
        from++;
    }
    return from;
}

#endif

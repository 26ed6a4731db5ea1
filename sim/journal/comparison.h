/* What difference.c and difference_keys.c share. */
#ifndef JOURNAL_COMPARISON_H
#define JOURNAL_COMPARISON_H

#include "journal/difference.h"

struct state_comparison {
    const struct journal *journal;
    struct mem *mem;
    const struct cluster_state *before;
    const struct cluster_state *after;
    struct difference result;
};

/* difference.c */
/* Both may be NULL. */
bool difference_are_equal(const char *a, const char *b);
/* Adds the change, or its members to an equal one. Changes come in the order of their names. */
void difference_add(struct state_comparison *c, struct state_change change);

/* difference_keys.c */
void difference_add_keys(struct state_comparison *c);

#endif

/* Compares two scenarios, as they are written. */
#ifndef SCENARIO_DIFFERENCE_H
#define SCENARIO_DIFFERENCE_H

#include "scenario/scenario.h"

/* True if they differ at most in their names, their steps, the time of `until`, the intervals of
 * expectations, and the keys `restart-during-start` and `final-outage` of applications. */
bool scenario_has_same_setup(const struct scenario *a, const struct scenario *b);
/* Returns the first index from `from` on at which they have different steps, or only one has a
 * step; SIZE_MAX: there is none. A step in another line of the file is different too. */
size_t scenario_next_different_step(const struct scenario *a, const struct scenario *b,
                                    size_t from);
/* Steps are compared by their sources. So a tool that changes a step without writing it anew has to
 * add a mark to its source. Equal marks on equal steps must mean the same change. */
void step_mark_edit(struct step *step, const char *what, const char *value, struct mem *mem);
/* Returns a hash of what unmodified members are likely to notice in the warm-up; 0 if there is no
 * warm-up, or the seed chooses how it goes. */
uint64_t scenario_warm_up_hash(const struct scenario *s);
bool points_are_equal(const struct point *a, const struct point *b);
/* True if both count from the same time or step, and fire without a condition. */
bool triggers_fire_together(const struct trigger *a, const struct trigger *b);

#endif

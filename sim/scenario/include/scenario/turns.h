/* The order in which the cases of a file take turns in a campaign (`rounds`). */
#ifndef SCENARIO_TURNS_H
#define SCENARIO_TURNS_H

#include <stddef.h>

struct scenario;

/* Returns the turn of the case that has this index in its file; both count from 0. From one turn to
 * the next, the first name of `vary` gets its next value, and as a rule so do all others. So any
 * few consecutive turns have each kind of case. */
size_t scenario_case_turn(const struct scenario *s, size_t index);

#endif

/* The checkers of what a scenario expects, and of runs that prove nothing. */
#ifndef EXPECT_EXPECT_H
#define EXPECT_EXPECT_H

#include "facts/facts.h"
#include "systems/checker.h"

/* steps.c */
void check_expected_step(struct journal *journal, size_t index);

/* end_state.c */
/* `got` is NULL if the key has the expected value. */
void check_expected_key(struct journal *journal, const struct key_expect *e, const char *got);

/* figures.c, intervals.c */
/* True if an expectation is undecided, and further time after the timeline may decide it. */
bool expected_figures_await_requests(const struct journal *journal);
bool expected_intervals_await_requests(struct journal *journal);

/* vacuous.c */
bool check_is_idle(const struct journal *journal);

#endif

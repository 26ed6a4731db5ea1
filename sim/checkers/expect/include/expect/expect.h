/* The checkers of what a scenario expects, and of runs that prove nothing. */
#ifndef EXPECT_EXPECT_H
#define EXPECT_EXPECT_H

#include "facts/facts.h"

/* steps.c */
void check_expected_step(struct journal *journal, size_t index);
void check_leftovers(const struct facts *facts);

/* end_state.c */
/* `got` is NULL if the key has the expected value. */
void check_expected_key(struct journal *journal, const struct key_expect *e, const char *got);
void check_ends(const struct facts *facts);

/* intervals.c */
void check_intervals(const struct facts *facts);

/* figures.c */
void check_expected_figures(const struct facts *facts);

/* lost_writes.c */
/* Compares the writes that each new epoch lacks with `expect: {lost: …}`. Without this expectation
 * no write may be lost. */
void check_lost_writes(const struct facts *facts);
void check_split_brain(const struct facts *facts);

/* applications.c */
void check_applications(const struct facts *facts);
void check_app_history(const struct facts *facts);

/* untested.c */
void check_untested(const struct facts *facts);

/* vacuous.c */
void check_vacuous(const struct facts *facts);
bool check_is_idle(const struct journal *journal);

#endif

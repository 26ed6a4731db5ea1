/* Moments of a run: when its steps fired, when it failed, and from when on it has other randomness.
 * All times are those of the timeline. */
#ifndef RUNNER_MOMENTS_H
#define RUNNER_MOMENTS_H

#include "runner/runner.h"

/* Returns the seed with which a run begins: with `checkpoint` the first of its group, else its own.
 */
uint64_t run_first_seed(const struct scenario *s, const struct run_options *options);
/* Ends a simulated run at this time, also if that is after the timeline. If the run gets there, its
 * summary has the time in until_ns. To be called before run_go. */
void run_cut_at(struct run *run, int64_t at_ns);
/* Ends a run when it fails with this fingerprint, unless only later events can decide which failure
 * that is. The text has to live as long as the run. */
void run_stop_at(struct run *run, const char *fingerprint);
/* Has a simulated run continue with other randomness from this time on. Until then it is the run of
 * its seed. Each variant from 1 on is another continuation. To be called before run_go. */
void run_diverge(struct run *run, int64_t from_ns, uint64_t variant);
/* Returns when a step of the run's own scenario fired last; INT64_MAX: never. */
int64_t run_step_fired(const struct run *run, size_t step);
/* Returns when a failed run failed; for a wrong answer, when the client got it. */
int64_t run_failure_time(const struct run *run);
/* Returns all that has happened. It lives as long as the run. */
const struct journal *run_journal(const struct run *run);

#endif

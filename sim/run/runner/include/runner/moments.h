/* Moments of a run: when its steps fired, when it failed, and from when on it has other randomness.
 * All times are those of the timeline. */
#ifndef RUNNER_MOMENTS_H
#define RUNNER_MOMENTS_H

#include "runner/runner.h"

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

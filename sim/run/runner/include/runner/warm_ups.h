/* Checkpoints at the end of the warm-up. Runs with the same seed and the same unmodified members
 * share one, whatever their timelines, clients and expectations are. Runs with different seeds
 * share nothing. */
#ifndef RUNNER_WARM_UPS_H
#define RUNNER_WARM_UPS_H

#include "runner/checkpoint.h"

/* Each checkpoint takes the memory of its members. */
#define WARM_UPS_MAX 8

struct warm_ups;

/* Takes `create`, `report` and `data` from the options. Processes that this one forks later may use
 * the checkpoints too. Returns NULL if there is no memory; the other functions then do nothing. */
struct warm_ups *warm_ups_new(const struct checkpoint_options *options);
void warm_ups_free(struct warm_ups *warm_ups);

/* Returns a number that is equal for scenarios whose members probably have the same warm-up with
 * the same seed and options; 0 if this one shares it with none. */
uint64_t warm_up_kind(const struct scenario *s, const struct run_options *options);
/* Opens checkpoints for such runs until there are `count`, each of which serves one at a time. It
 * does nothing in another process than that of warm_ups_new, or if checkpoints have not paid. */
void warm_ups_keep(struct warm_ups *warm_ups, const struct scenario *s,
                   const struct run_options *options, size_t count);
/* Like checkpoint_fork, for a request that creates this run. */
bool warm_ups_fork(struct warm_ups *warm_ups, const struct scenario *s,
                   const struct run_options *options, struct slice request, struct buf *response);

#endif

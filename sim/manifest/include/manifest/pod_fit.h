/* Fits a scenario to the pods that the user's options describe. */
#ifndef MANIFEST_POD_FIT_H
#define MANIFEST_POD_FIT_H

#include "scenario/scenario.h"

/* Replaces each case with one that has the names and ports of the chart, and for `members:
 * replicas` its size or that of --replicas. Returns false, and appends lines to `mistakes`, if the
 * cases cannot have that size. */
bool pod_fit(const struct pod_commands *given, struct scenario **cases,
             struct buf *mistakes) MUST_CHECK;
/* The same for a stored run, which is repeated even if its --render ignored $QUORATE_REPLICAS. */
bool pod_fit_stored(const struct pod_commands *given, struct scenario **cases,
                    struct buf *mistakes) MUST_CHECK;

#endif

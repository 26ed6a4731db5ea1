/* Reads the state of a cluster (journal/cluster_state.h) into journal.runbook->states. Reading
 * takes no simulated time and causes no event, so the run is not influenced. */
#ifndef CLUSTER_STATES_H
#define CLUSTER_STATES_H

#include "cluster/cluster.h"

/* To be called when a runbook or an upgrade begins; only the first call counts. The phases at the
 * end of the run then read the state after it. */
void cluster_read_state_before(struct cluster *cluster);

#endif

/* Reads the state of a cluster (journal/cluster_state.h) into journal.runbook->states. Reading
 * takes no simulated time and causes no event, so the run is not influenced. */
#ifndef CLUSTER_STATES_H
#define CLUSTER_STATES_H

#include "cluster/cluster.h"
#include "journal/cluster_state.h"

/* To be called before anything that may damage the cluster ahead of a runbook. If the cluster is
 * whole, this becomes the state before the runbook, unless it is whole again later. */
void cluster_keep_whole_state(struct cluster *cluster);
/* To be called when a runbook or an upgrade begins; only the first call counts. The phases at the
 * end of the run then read the state after it. */
void cluster_read_state_before(struct cluster *cluster);

/* Reads states.after or states.rebooted. `serving` are the members that have caught up. Returns
 * false if a database file lags behind its member, so that a later call would have fewer gaps. */
bool cluster_read_state_after(struct cluster *cluster, const struct machine *of_operator,
                              uint64_t serving, struct cluster_state *state);

#endif

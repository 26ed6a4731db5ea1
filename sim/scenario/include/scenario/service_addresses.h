/* The fixed addresses of the machines that a run may add beside its members. */
#ifndef SCENARIO_SERVICE_ADDRESSES_H
#define SCENARIO_SERVICE_ADDRESSES_H

#include "scenario/scenario.h"

#define DISCOVERY_ADDRESS       "10.253.0.1"
#define FOREIGN_CLUSTER_ADDRESS "10.253.0.2"
#define INSTANCE_ADDRESS_PREFIX "10.254.255." /* the index of the instance, plus 1, follows */

/* True if a step may start a member with the directory of another cluster. */
bool scenario_has_foreign_cluster(const struct scenario *s);
/* Returns the words for what the scenario has at this address; NULL: nothing. */
const char *scenario_service_at(const struct scenario *s, const char *address);

#endif

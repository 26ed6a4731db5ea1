/* Gives the pods of a scenario the number, names and ports of a chart. The names of cases do not
 * change. */
#ifndef SCENARIO_POD_NAMING_H
#define SCENARIO_POD_NAMING_H

#include "scenario/scenario.h"

#define POD_REPLICAS_USUAL 3
#define POD_REPLICAS_MAX   7 /* for `members: replicas` */

struct pod_naming {
    const char *name; /* of the StatefulSet */
    const char *domain;
    uint16_t client_port;
    uint16_t peer_port;
};

/* True if the scenario has `pods`, and its members and spares are NAME-0, NAME-1 and so on. */
bool scenario_has_ordinals(const struct scenario *s);
/* Replaces each such case. A case stays as it is if the new names would make it invalid. */
void scenario_name_pods(struct scenario **cases, const struct pod_naming *naming);
/* Replaces each case that has `members: replicas` with one for this number of pods. Returns false,
 * and appends lines as scenario_parse does, if a case is invalid at that size. */
bool scenario_size_pods(struct scenario **cases, size_t replicas, struct buf *mistakes) MUST_CHECK;

#endif

/* Gives the pods of a scenario the names and ports of a chart. The names of cases do not change. */
#ifndef SCENARIO_POD_NAMING_H
#define SCENARIO_POD_NAMING_H

#include "scenario/scenario.h"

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

#endif

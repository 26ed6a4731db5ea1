/* How a scripted member is addressed if it runs in a network of pods. */
#ifndef CLUSTER_POD_NAMES_H
#define CLUSTER_POD_NAMES_H

#include "cluster/cluster.h"

struct pod_names {
    const char *address; /* of its present pod; NULL: it has none */
    /* The other names and addresses that mean only this member, whether or not they lead to it now.
     */
    ARRAY(const char *) hosts;
};

/* To be called again whenever the names, DNS or Services have changed. `names` is borrowed. */
void member_set_pod_names(struct member *m, const struct pod_names *names);

#endif

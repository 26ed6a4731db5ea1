/* How a scripted member is addressed if it runs in a network of pods. */
#ifndef CLUSTER_POD_NAMES_H
#define CLUSTER_POD_NAMES_H

#include "base/text.h"
#include "cluster/cluster.h"

#define POD_ADDRESSES 252 /* of one node; then they are used again, as by the host-local plugin */

/* Returns the n-th address that pods of this member get. */
static inline const char *member_pod_address(const struct member *m, unsigned n)
{
    return text_printf(m->cluster->journal->mem, "10.244.%zu.%u", m->index + 1,
                       2 + n % POD_ADDRESSES);
}

struct pod_names {
    const char *address; /* of its present pod; NULL: it has none */
    /* The other names and addresses that mean only this member, whether or not they lead to it now.
     */
    ARRAY(const char *) hosts;
};

/* To be called again whenever the names, DNS or Services have changed. `names` is borrowed. */
void member_set_pod_names(struct member *m, const struct pod_names *names);

#endif

#ifndef CLUSTER_LISTED_H
#define CLUSTER_LISTED_H

#include "base/types.h"

/* The ID of a member that bootstraps its cluster, by etcd's formula, so that it is known before the
 * member runs. `peer_url` is the only peer URL of the member, `token` the value of
 * --initial-cluster-token. */
member_id_t listed_member_id(const char *peer_url, const char *token);

#endif

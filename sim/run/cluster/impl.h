/* Functions that the files of sim/run/cluster call in each other. */
#ifndef CLUSTER_IMPL_H
#define CLUSTER_IMPL_H

#include "cluster/cluster.h"

static inline int64_t cluster_now(const struct cluster *cluster)
{
    return cluster->platform->engine->now_ns;
}

/* join.c */
/* Gives a new member the settings to join the newest configuration, as an operator does who lists
 * the members before the start. Steps in a file may have added it with any URL, so without random
 * faults this only follows a failed start. */
void member_join_newest(struct member *m);

/* epochs.c: cluster epochs */
void epochs_init(struct cluster *cluster);
void epochs_fini(struct cluster *cluster);
/* Assigns the member to a cluster epoch, and creates the epoch if this event begins it. To be
 * called with each event of a member before the event is checked. */
void epoch_route(struct member *m, const struct obs_event *e);

/* observe.c: the `message` of a member's struct task_start. */
void member_message(struct observer *observer, const struct etcd_message *message, bool sent);

#endif

/* The files and the user that the containers of a pod have. */
#ifndef PODS_CONTAINER_H
#define PODS_CONTAINER_H

#include "pods/pods.h"

/* To be called before each start of a container, which keeps only the volumes. */
void container_prepare(struct pod *pod, const struct manifest_container *container);
/* Lets a command, a hook or a probe start in the container. */
void container_enter(struct pod *pod, const struct manifest_container *container,
                     struct task_start *start);
/* Returns NULL if the container has none. */
const struct app_image *container_image(const struct pod *pod,
                                        const struct manifest_container *container);

/* To be called when the pod is gone. Only its claims can stay. */
void pod_drop_volumes(struct pod *pod, bool with_claims);
/* To be called when pods->manifest has changed. The pod gets its files a minute later. */
void pod_update_volumes(struct pod *pod);
/* True if its etcd runs with data that the deletion of the pod would lose. */
bool pod_has_data_in_no_claim(const struct pod *pod);
/* Returns why the chart has made the pod lose etcd's data; NULL: it has not. */
const char *pod_data_loss(const struct pod *pod);

#endif

/* The addresses and names of pods, and their Services. Without a chart and without `pods` in the
 * scenario, a pod has the address and the names of its machine. */
#ifndef PODS_NETWORK_H
#define PODS_NETWORK_H

#include "pods/pods.h"

/* Sets pod->address of a pod that is being created, and its /etc/hosts and /etc/resolv.conf. */
void pod_assign_address(struct pod *pod);
/* Brings DNS and the endpoints of Services up to date. To be called when all pods are made, and
 * whenever one is created, changes its readiness, begins to stop or is gone, or pods->manifest
 * changes. */
void pods_publish(struct timeline *t);
/* True if anything has connected to the cluster IP of the Service. */
bool pods_have_dialed(const struct pods *pods, const char *service);
/* Passes the variables by which the kubelet tells a container of the present Services. The texts
 * live as long as the run. */
void pods_service_variables(struct pod *pod,
                            void (*set)(struct pod *pod, const char *name, const char *value));

#endif

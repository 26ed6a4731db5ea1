/* What the adapter of a store's driver and its clients agree on, beyond etcd's API. */
#ifndef WORKLOADS_DRIVER_ERROR_H
#define WORKLOADS_DRIVER_ERROR_H

/* Begins the gRPC status message of a request that certainly had no effect. Like "etcdserver: ", it
 * is a part of the protocol: clients and checkers take the outcome from it. */
#define DRIVER_FAILED "failed: "

#endif

/* Runs etcdctl, the gRPC proxy and the gateway of the etcd under test as applications. */
#ifndef ETCD_TOOLS_H
#define ETCD_TOOLS_H

#include "timeline/instances.h"

extern const struct app_tools etcd_tools;

#endif

/* Listeners of one node that share a port, as with SO_REUSEPORT. */
#ifndef NET_SHARED_PORT_H
#define NET_SHARED_PORT_H

#include "net/net.h"

/* Like net_listen, but the node may listen on one port both for all names and for single ones.
 * A connection goes to the listener for its name, if there is one. */
int net_listen_shared(struct net *net, uint32_t machine, uint32_t node, const char *name,
                      uint16_t port, bool links, const struct net_listener_events *events,
                      void *owner, struct net_listener **listener) MUST_CHECK;

#endif

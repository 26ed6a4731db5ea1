/* Listening for a node that decides by itself which of its sockets may share a port. */
#ifndef HOST_SHARED_PORT_H
#define HOST_SHARED_PORT_H

#include "env/env.h"

/* Like env_listen for the env of a node, but with the rules of net_listen_shared. */
int node_listen_shared(struct env *env, struct env_listener *listener, const char *host,
                       uint16_t port) MUST_CHECK;

#endif

/* Makes the servers of another store look like members, through its driver.
 *
 *   client --gRPC--> gateway --JSON lines--> `driver client HOST` --> `driver serve`
 *
 * Everything but the client runs on the member's host, and lives as long as its server. The gateway
 * takes the few calls of etcd's API that a driver has an operation for, so the testbed's clients,
 * commands and network faults need no change. It invents no revisions. The adapter also polls
 * `status`, and reports changes to the member's observer. It knows no particular store.
 *
 *   gateway.c   gRPC connections             calls.c    etcd's calls as requests
 *   clients.c   the driver's processes       reply.c    their responses
 *   relay.c     requests for the leader      status.c   roles and configurations */
#ifndef ADAPTER_ADAPTER_H
#define ADAPTER_ADAPTER_H

#include "native/native.h"
#include "scenario/driver.h"

/* How late a poll may show a change. */
#define ADAPTER_SLACK_NS (300 * MS_NS)

struct adapter_options {
    struct mem *mem; /* a pool */
    struct engine *engine;
    const struct driver *driver;
    struct native_program *programs; /* from native_applications_open */
    struct driver_record *record;    /* which the adapter keeps up to date */
    /* Adds a node to the host of `server`. */
    struct node *(*add_node)(void *data, struct node *server, const char *name);
    /* Ends the run, because the driver has broken the protocol. `kind` is one word. */
    void (*blame_driver)(void *data, const char *kind, const char *text);
    /* Ends the run, because the node of a driver's client has met a limit of the simulator. */
    void (*aborted)(void *data, struct node *node);
    /* `status` says that the server has stopped serving until it is restarted. No poll follows. */
    void (*halted)(void *data, struct node *server, const char *reason);
    void *data;
};

struct adapter *adapter_new(const struct adapter_options *options);
/* To be called when a server was started by this driver with these variables, and when it has
 * exited. The texts have to live as long as the run. */
void adapter_attach(struct adapter *adapter, struct node *node, const char *driver,
                    const struct env_var *vars, size_t var_count, struct observer *observer);
void adapter_detach(struct adapter *adapter, const struct node *node);

#endif

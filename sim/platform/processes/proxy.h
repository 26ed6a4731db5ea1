/* The TCP proxy through which programs without a network namespace connect to members.
 *
 * Faults apply by the direction of the bytes, not of the dial: etcd sends on connections that
 * the receiver has opened. A cut holds bytes, and also the end of a stream, and never drops a part
 * of them. A new connection reaches the server only when both directions are open. */
#ifndef PROCESSES_PROXY_H
#define PROCESSES_PROXY_H

#include <uv.h>

#include "addresses.h"
#include "base/err.h"
#include "base/list.h"
#include "links.h"

struct traffic;

struct proxy;

/* The way to servers that are behind the switch, which then applies the faults of links. */
struct proxy_uplink {
    /* Returns a socket from which the machine can dial outer ports, or a negative errno. */
    int (*open)(struct proxy *proxy, uint32_t machine);
    /* True if a fault lets no new connection from the client to this port be established. */
    bool (*is_obstructed)(struct proxy *proxy, uint32_t client, uint32_t server,
                          const struct address *address);
};

struct proxy {
    uv_loop_t *loop;
    struct mem *mem;
    struct links links;
    /* Returns the machine that has opened this connection; 0: the connection is reset. If it sets
     * *traffic, the proxy owns that, and `look` gets what the dialler sends and receives. */
    uint32_t (*dialler)(struct proxy *proxy, const struct sockaddr_in *from,
                        const struct sockaddr_in *to, struct traffic **traffic);
    void (*look)(struct proxy *proxy, struct traffic *traffic, bool answer, struct slice bytes);
    /* True if the machine can send and receive: it has power, and is not paused. */
    bool (*is_on)(struct proxy *proxy, uint32_t machine);
    const struct proxy_uplink *uplink; /* NULL: servers listen on loopback */
    int err; /* negative errno of the last lack of descriptors or ports; 0: none */
    struct list listeners;
    struct list connections;
    char scratch[65536];
};

/* The caller sets `dialler`, `look` and `is_on` afterwards. */
void proxy_init(struct proxy *proxy, uv_loop_t *loop, struct mem *mem);
/* Closes all sockets. The loop has to run once more before `mem` is freed. */
void proxy_fini(struct proxy *proxy);
/* Passes connections from the outer port of the address to its inner port. Returns 0 or a negative
 * errno. */
int proxy_listen(struct proxy *proxy, uint32_t machine, const struct address *address) MUST_CHECK;
/* Has new connections to the machine refused. */
void proxy_unlisten(struct proxy *proxy, uint32_t machine);
/* Passes on held bytes. To be called when a link may have opened. */
void proxy_resume(struct proxy *proxy);
/* Resets all connections between two machines. */
void proxy_reset(struct proxy *proxy, uint32_t a, uint32_t b);
/* Drops the bytes on all connections of a machine that has lost power. The other sides get a reset
 * when it can be reached again. */
void proxy_power_off(struct proxy *proxy, uint32_t machine);

#endif

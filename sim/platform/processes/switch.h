/* The switch passes whole packets between network namespaces, and applies the faults of links to
 * them. So the kernel's own TCP retransmits, backs off and gives up.
 *
 * Each member has a namespace, and all clients share one. Programs dial the same outer ports of
 * 127.0.0.1 as with the proxy, but in a namespace that address is not local: its packets come here.
 * The switch translates them like a NAT, so that the member gets them from 127.0.0.1 at its inner
 * port. Machines are numbered from 1, and times are those of the engine. */
#ifndef PROCESSES_SWITCH_H
#define PROCESSES_SWITCH_H

#include <sys/param.h>
#include <uv.h>

#include "addresses.h"
#include "base/list.h"
#include "fault/tcp.h"
#include "hub.h"
#include "links.h"
#include "namespaces.h"

/* A namespace that is plugged into the switch. */
struct station {
    struct netns netns;
    uint32_t machine; /* 0: that of the clients, whose source addresses name their machines */
    int diag;         /* the socket for procfs_find_socket */
};

struct packet_switch {
    /* The caller sets these before switch_open, and the others to zero. */
    uv_loop_t *loop;
    struct mem *mem;
    struct links *links;
    int64_t origin_ns; /* the time of uv_hrtime that is time 0 */
    /* True: partitions and machines without power drop packets. False: they hold them back. */
    bool tcp_backoff;
    bool (*has_power)(struct packet_switch *sw, uint32_t machine);
    struct tcp_observer *observer;
    /* Precedes each call of the observer that does not come from a function of this header. */
    void (*enter)(struct packet_switch *sw);

    int err; /* negative errno of the last lack of descriptors or ports; 0: none */
    struct namespaces namespaces;
    struct hub hub;
    ARRAY(struct station *) stations; /* the first is that of the clients */
    struct map routes;                /* by outer port */
    struct map ends;                  /* of flows, by their station, address and ports */
    struct list flows;
    uint16_t last_port;   /* that a flow has got as its source */
    struct list delaying; /* the ends that have delayed packets */
    struct list waiting;  /* the ends that have lost a packet which is not acknowledged yet */
    bool is_in_callback;
    int alarm; /* a timerfd, because libuv's timers count milliseconds */
    int64_t alarm_ns;
    int64_t swept_ns;
    bool is_open;
    uv_poll_t hub_poll;
    uv_poll_t alarm_poll;
    uv_timer_t ticker;
};

/* Returns 0 if this system allows all that the switch needs, and else a negative errno. */
int switch_check(void);
/* Returns 0 or a negative errno. switch_close follows in either case. */
int switch_open(struct packet_switch *sw) MUST_CHECK;
/* The loop has to run once more before the switch is freed. */
void switch_close(struct packet_switch *sw);

/* Returns the namespace of a member's machine, which the first call creates; NULL: see `err`. */
const struct netns *switch_plug(struct packet_switch *sw, uint32_t machine);
/* Passes connections to the outer port of the address to its inner port on a plugged machine. */
void switch_route(struct packet_switch *sw, uint32_t machine, const struct address *address);
bool switch_has_route(const struct packet_switch *sw, const struct address *address);
/* Returns a TCP socket in the namespace of a plugged machine, or with 0 in that of the clients,
 * where the caller binds it to CLIENT_SOURCES plus the number of a machine. Or a negative errno. */
int switch_socket(struct packet_switch *sw, uint32_t machine);

/* To be called when faults of links or the power of a machine have changed. */
void switch_update(struct packet_switch *sw, int64_t now_ns);
/* Resets all connections between two machines, on both sides and at once. */
void switch_reset(struct packet_switch *sw, uint32_t a, uint32_t b);
/* Has a machine forget its connections. The other sides only learn of that if they send a packet
 * when it has power again. */
void switch_power_off(struct packet_switch *sw, uint32_t machine);

#endif

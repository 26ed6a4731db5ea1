/* The TCP connections that pass through the switch. Private to its files. */
#ifndef PROCESSES_FLOW_H
#define PROCESSES_FLOW_H

#include "segment.h"
#include "switch.h"

#define NOT_ESTABLISHED_NS INT64_MAX

/* Since a loss, the sender has had no new acknowledgement. */
struct flow_wait {
    struct list link; /* in packet_switch.waiting; empty: it does not wait */
    int64_t lost_ns;
    int64_t open_ns;     /* as in struct tcp_wait; TCP_STILL_WAITS_NS: its links drop all */
    uint32_t lost_end;   /* the sequence number whose acknowledgement makes up for the losses */
    uint32_t lost_bytes; /* the size of the largest lost packet */
    bool has_fault;      /* a fault that loses packets was in force */
    bool by_cut;
    bool is_half_open; /* a firewall has reset the sender, and its peer does not know */
    bool is_reported;
    bool is_closed;
    size_t number; /* for the observer */
};

/* One socket of a connection, and the packets that it sends. */
struct flow_end {
    struct flow *flow;
    struct flow_end *peer;
    const struct station *station;
    uint32_t machine;
    uint32_t address;
    uint16_t port;
    uint16_t remote_port; /* of 127.0.0.1 */
    bool is_forgotten;    /* by a reset or a power failure, although the kernel may still have it */
    bool has_sent;
    /* The sequence numbers after the data that has got so far. */
    uint32_t sent_end;
    uint32_t delivered_end;
    uint32_t acked_end;
    uint8_t timestamp[4]; /* of its newest packet */
    struct list delayed;  /* by the time of their arrival */
    int64_t last_arrival_ns;
    struct list link; /* in packet_switch.delaying */
    struct list held;
    struct flow_wait wait;
};

struct flow {
    struct list link;
    struct flow_end dialler;
    struct flow_end server;
    uint16_t dialled_port; /* as the scenario has it */
    uint32_t first_seq;
    int64_t established_ns;
    bool was_used; /* since the last flows_sweep */
};

static inline int64_t switch_now_ns(const struct packet_switch *sw)
{
    return (int64_t)uv_hrtime() - sw->origin_ns;
}

/* Returns what faults select a packet of this flow by. */
static inline struct link_packet flow_packet(const struct flow_end *from, uint32_t ip_bytes)
{
    const bool is_dialler = from == &from->flow->dialler;
    return (struct link_packet){.from = from->machine,
                                .to = from->peer->machine,
                                .dialled_port = is_dialler ? from->flow->dialled_port : 0,
                                .established_ns = from->flow->established_ns,
                                .ip_bytes = ip_bytes};
}

/* flows.c */
void flows_add_route(struct packet_switch *sw, const struct station *station,
                     const struct address *address);
/* Returns the end that has sent the segment. A SYN begins a flow. NULL: nothing is at that port. */
struct flow_end *flows_find(struct packet_switch *sw, const struct station *station,
                            const struct segment *s);
enum socket_state {
    SOCKET_OPEN,
    SOCKET_CLOSED, /* by its program; the kernel still sends its unacknowledged data */
    SOCKET_GONE
};
/* Asks the kernel. */
enum socket_state flow_socket_state(const struct flow_end *end);
/* True if the kernel will send a packet on this socket by itself. */
bool flow_socket_has_timer(const struct flow_end *end);
/* Frees the flows that were idle since the last call, and whose sockets are gone. */
void flows_sweep(struct packet_switch *sw);

/* forwarding.c */
void forwarding_receive(struct packet_switch *sw, const struct station *station,
                        struct slice packet);
/* Delivers the delayed packets that are due. Returns when the next one is; INT64_MAX: never. */
int64_t forwarding_deliver_due(struct packet_switch *sw);
/* Passes on the packets that the links no longer hold back. */
void forwarding_resume(struct packet_switch *sw, struct flow_end *from);
/* Drops the packets of the end, and has it answer all further ones with a reset. */
void forwarding_forget(struct packet_switch *sw, struct flow_end *end);
void forwarding_reset(struct packet_switch *sw, struct flow *flow);
/* True if a partition or a lack of power drops all packets of this end. */
bool forwarding_is_cut(struct packet_switch *sw, const struct flow_end *from);

/* flow_waits.c */
/* A packet was lost without which `end` gets no acknowledgement up to `lost_end`. */
void waits_note_loss(struct packet_switch *sw, struct flow_end *end, uint32_t lost_end,
                     uint32_t ip_bytes);
/* A firewall has reset this end alone. */
void waits_note_reset(struct packet_switch *sw, struct flow_end *end);
/* To be called when end->acked_end has advanced. */
void waits_note_progress(struct packet_switch *sw, struct flow_end *end);
void waits_end(struct packet_switch *sw, struct flow_end *end);
/* Reports the waits that have begun or ended because links have changed or time has passed. */
void waits_review(struct packet_switch *sw, int64_t now_ns);

#endif

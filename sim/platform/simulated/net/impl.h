/* Internals of the network.
 *
 * A connection has two ends and two pipes. A node holds an end; a pipe carries bytes or records
 * from one end to the other over one directed link. A connection lives until both ends are closed.
 *
 * A faulty link *drops* packets, which the sender retransmits, or *holds* bytes back, as with
 * `hang`. A pipe whose bytes are held waits in the link's list and is woken when the link opens. */
#ifndef NET_IMPL_H
#define NET_IMPL_H

#include "base/array.h"
#include "net/net.h"
#include "net/translation.h"

#define NET_NAME_MAX      256
#define SEGMENT_MAX       65536
#define PACKET_BYTES      (NET_MTU_BYTES - NET_HEADER_BYTES) /* of payload */
#define INITIAL_WINDOW    10                                 /* packets (RFC 6928) */
#define WAITING_PORTS_MAX 16 /* of a machine; a further one replaces the oldest */

struct net;
struct conn;

/* A fault of all links from machine `from` to machine `to`; 0 means every other machine. Each
 * affected link has a struct fault_here with the state of the fault there. */
struct fault {
    struct list link;
    char *label;
    uint32_t from;
    uint32_t to;
    struct net_fault what;
    uint64_t established; /* net.established when the fault began */
};

/* What a fault that selects packets knows of their sender. */
struct flow {
    uint16_t port; /* of the destination; 0: an ephemeral one */
    bool is_datagram;
    uint64_t established; /* net.established after the handshake; 0: before it */
};

struct fault_here {
    const struct fault *fault;
    struct rng rng;
    uint64_t bytes;  /* bytes of streams that the link carried since the fault was added */
    int64_t free_ns; /* when the next byte can leave the machine, if the fault limits the rate */
};

struct waiter {
    /* entry in the list of waiters of a blocked link; zero if this waiter is in no list */
    struct list link;
    void (*kick)(struct waiter *waiter);
};

struct link {
    struct net *net;
    uint32_t from;
    uint32_t to;
    struct rng rng; /* stream of random numbers for latency, splits and retransmission */
    int64_t distance_low_ns;
    int64_t distance_high_ns;
    uint32_t blocked;
    uint32_t hung;
    uint32_t refusing;
    uint32_t selective;    /* number of faults with `messages` */
    uint32_t lossy;        /* number of faults that lose packets */
    uint32_t loses_all;    /* number of those that lose every packet, without a selection */
    bool has_healed_rate;  /* until rates_release_all */
    bool has_healed_delay; /* until delays_release_all */
    int64_t cut_ns;        /* when a fault has last made it drop all packets */
    struct fault_here *faults;
    size_t fault_count;
    struct list waiters;
};

/* What happens to one chunk of a stream, or to one record, on its link. */
struct fate {
    int64_t arrive_ns;
    /* when the chunk or record leaves the sender; 0: at once, because no fault limits the rate */
    int64_t departs_ns;
    int64_t leaves_ns; /* when it has passed the queues of all faults that limit the rate */
    uint32_t split;    /* random number that decides whether and where the chunk is split */
    bool lost;
    const struct net_fault *rejecter; /* the fault that has lost it and tells the sender, or NULL */
    bool reordered;
    bool duplicated;
    bool reset;
    uint64_t cut; /* the stream breaks after this many bytes; UINT64_MAX: it does not */
};

/* The two parts of the time that a chunk, record or datagram takes. */
struct passage {
    int64_t leaves_ns; /* as in struct fate */
    int64_t transit_ns;
};

enum packet_fate {
    PACKET_PASSES,
    PACKET_DROPPED,
    PACKET_REJECTED /* dropped, and the sender learns of it */
};

struct segment {
    struct list link;
    int64_t arrive_ns;
    struct passage passage;
    const void *held_by; /* see net_hold; NULL: it is not held */
    uint32_t len;
    uint32_t cap;
    uint32_t at;      /* number of bytes of the segment that were delivered */
    uint32_t draw;    /* random number that decides whether and where the segment is split */
    uint32_t missing; /* number of its packets that were lost, or wait for the congestion window */
    bool sent;
    bool fin;
    bool was_split;
    bool outlives_sender; /* see pipe_lose_power */
    bool reset;      /* true if the connection breaks at the time when the segment would arrive */
    bool then_reset; /* true if the connection breaks right after the segment has arrived */
    uint8_t bytes[];
};

struct record {
    struct list link;
    struct engine_event event;
    struct pipe *pipe;
    int64_t departs_ns;
    struct passage passage;
    bool is_reordered;
    bool reset;
    bool held; /* true while the record waits because its link hangs */
    uint32_t len;
    uint8_t bytes[];
};

enum retransmit_action {
    RETRANSMIT_TIMEOUT, /* resends the first packet, and doubles the timeout */
    RETRANSMIT_PROBE,   /* resends it once before the timeout, if several are unacknowledged */
    RETRANSMIT_REPAIR   /* sends as many missing packets as the congestion window allows */
};

/* The sender of a pipe after a loss; all zeros while everything is acknowledged. */
struct retransmit {
    bool pending;
    bool probed;
    bool has_given_up;
    uint32_t timeouts; /* since the last acknowledgement; new data waits unless this is 0 */
    size_t missing;    /* packets that the receiver lacks */
    size_t lost; /* those of them that count as in flight, until the sender learns of their loss */
    size_t lost_bytes; /* the payload of the last packet that was lost */
    bool has_backlog;  /* some of them wait for the congestion window, and new data waits behind */
    size_t unacknowledged;         /* packets that it has, and whose acknowledgements were lost */
    int64_t arrived_ns;            /* when the first of these, or its last copy, has arrived */
    int64_t since_ns;              /* the first loss after the last acknowledgement */
    int64_t due_ns;                /* of the next timeout */
    enum retransmit_action action; /* of the timer */
    struct engine_event timer;
};

/* The congestion window of a sender. All numbers count packets. */
struct congestion {
    size_t window;        /* 0: there is none, because the links drop nothing */
    size_t threshold;     /* up to which the window doubles */
    size_t repair_window; /* a further limit while a loss is repaired; 0: none is */
    size_t acknowledged;  /* in the round trip that ends at round_end_ns */
    size_t acknowledged_before;
    int64_t round_end_ns;
};

/* The state of waits.c for a pipe. That of the connecting end also covers the handshake. */
struct wait {
    struct list link; /* in net.waits while something is lost */
    int64_t lost_ns;
    int64_t open_ns;
    bool by_cut;
    bool is_reported;
    size_t number; /* that the observer has given it */
};

struct pipe {
    struct net_end *from;
    struct net_end *to;
    struct link *link;
    struct flow flow;
    struct waiter waiter;
    /* earliest time at which anything can arrive: that of the answer to the connect */
    int64_t floor_ns;
    int64_t last_ns; /* when the latest chunk or record arrives */
    struct retransmit retransmit;
    struct congestion congestion;
    /* SRTT and RTTVAR (RFC 6298, 2) of what lost acknowledgements add to the round trip */
    int64_t lateness_ns;
    int64_t lateness_variation_ns;
    struct wait wait;
    /* number of calls that dropped everything; a delivery compares it before and after the
     * program's callback */
    uint32_t clears;
    /* The following fields belong to streams. */
    /* bytes that were written: first the segments that were sent, then those that wait for the
     * window */
    struct list segments;
    struct list *unsent;         /* first segment that was not sent; NULL: all were sent */
    struct engine_event arrival; /* the event in which the first segment arrives */
    size_t queued;
    size_t in_flight;
    size_t widest_window; /* in packets; the send buffer has grown with it */
    /* bytes that were read, but still fill the window because the link back is blocked */
    size_t withheld;
    struct waiter back;
    struct list dirty;
    bool fin; /* true if the writer has ended the stream */
    bool fin_sent;
    bool high; /* the queue was above ENV_STREAM_QUEUE_HIGH, so the writer waits for `drained` */
    bool awaits_room; /* likewise after net_send_room has returned 0 */
    bool stalled;
    bool unread; /* true if the first segment has arrived but the program does not read */
    /* The following fields belong to record links. */
    struct list records;
    uint64_t burst_event; /* number of the event in which `burst` was sent */
    /* number of bytes sent in the event burst_event; they count as queued until the event ends */
    size_t burst;
};

struct net_end {
    struct conn *conn;
    uint32_t machine;
    uint32_t node;
    const struct net_events *events;
    void *owner;
    bool open; /* true if the connection is open, so that the program may write */
    bool reading;
    bool broken;         /* true if the connection has failed */
    bool is_reset_alone; /* by a fault that has rejected its packet; the peer does not know */
    bool closed;
    int status; /* result of the connect, for the callback `opened` */
    int err;    /* error for the callback `failed` */
    struct engine_event opened;
    struct engine_event drained;
    struct engine_event failed;
    struct pipe out;
    bool resets_at_close;
    bool lingers;
    bool has_ended_first;
    /* The following fields belong to timers.c. */
    struct net_timers timers;
    uint32_t unanswered; /* probes */
    struct engine_event timeout;
    int64_t heard_ns; /* when bytes or the answer to a probe have last arrived */
    struct engine_event probe;
};

struct conn {
    struct list link; /* link in the list of all connections */
    struct net *net;
    uint64_t number;
    bool is_link;
    bool answered;
    bool is_translated; /* `name` and `port` replace those that were dialled */
    int64_t broken_ns;  /* see net_broken_ns */
    uint32_t busy;      /* number of running callbacks; the connection is freed only at 0 */
    uint16_t port;
    struct engine_event syn; /* the next SYN arrives, or is lost */
    uint32_t syn_retries;
    struct engine_event syn_ack; /* the listening side repeats an answer that was lost */
    uint32_t syn_ack_retries;
    struct engine_event incoming;
    struct waiter waiter; /* for a connect that waits because its link is blocked */
    /* the listener; set until its program has been asked to accept the connection */
    struct net_listener *listener;
    struct list waiting;
    char name[NET_NAME_MAX]; /* name or address of the peer that was given to net_connect */
    char source[24];         /* see net_set_source; "": not set */
    /* the two ends: [0] is the side that connects, [1] the side that listens */
    struct net_end end[2];
};

struct net_listener {
    struct list link;
    struct net *net;
    uint32_t machine;
    uint32_t node;
    uint16_t port;
    bool links;
    char *name; /* name or address on which the program listens; "": all of the machine */
    const struct net_listener_events *events;
    void *owner;
    struct list waiting; /* connections that the program has not been asked to accept yet */
};

struct name {
    struct list link;
    uint64_t hash;
    uint32_t machine;
    char *text;
};

struct port_claim {
    uint16_t port;
    uint32_t node;
};

struct machine {
    bool up;
    const char *alias; /* NULL: none */
    struct list listeners;
    ARRAY(struct net_receiver) receivers;
    ARRAY(struct port_claim) claims;
    uint32_t ports_chosen; /* number of ephemeral ports for datagrams so far */
    size_t datagram_bytes; /* on their way to it */
    struct waiting_port {
        uint16_t port;
        int64_t until_ns;
    } waiting_ports[WAITING_PORTS_MAX];
};

struct net {
    struct engine *engine;
    struct mem *mem;
    struct net_options options;
    struct net_counts counts;
    struct machine *machines; /* the machines; the one with number n is machines[n] */
    size_t machine_count;
    /* the link between two machines is at [from * machine_cap + to]; NULL until it is used */
    struct link **links;
    size_t machine_cap;
    struct list names;
    struct list dns; /* records of the name server */
    int64_t dns_delay_ns;
    const char *dns_search; /* NULL: none */
    ARRAY(struct net_virtual_port) virtual_ports;
    uint64_t targets_picked;
    struct list faults;
    struct list conns;
    struct list datagrams;
    struct list dirty; /* pipes with bytes that were written in the running turn */
    struct list waits; /* pipes that have lost something */
    struct tcp_observer *observer;
    uint64_t conn_count;
    uint64_t established; /* number of completed handshakes */
    uint64_t fault_changes;
    /* What the faults do to each link, in the order of `links`: bits of enum link_harm. It is
     * computed when it is asked for, and forgotten when a fault begins or ends. */
    uint8_t *harms;
};

/* link.c: latency and faults of links */
struct link *link_get(struct net *net, uint32_t from, uint32_t to);
bool link_is_open(const struct link *link);
bool link_holds(const struct link *link);
/* With tcp_backoff: true during a partition, and while one of the machines has no power. */
bool link_is_silent(const struct link *link);
/* True if the link drops the packets of all connections. */
bool link_drops_all(const struct link *link);
/* Applies the faults of the link to a chunk or record of `len` bytes that is sent now, and returns
 * what happens to it. */
struct fate link_fate(struct link *link, const struct flow *flow, size_t len, bool is_record);
/* Likewise for the faults with `messages`, which link_fate leaves out. */
struct message_fate link_message_fate(struct link *link, enum message_kind kind);
/* Draws the latency of a message without payload, such as SYN or RST. */
int64_t link_latency(struct link *link);
/* Likewise with the delays of all faults. */
int64_t pipe_transit(struct pipe *pipe);
/* Returns the mean time that a chunk takes in this direction, with the delays of all faults. */
int64_t pipe_mean_delay(const struct pipe *pipe);
/* Returns by how much that time varies. */
int64_t pipe_jitter(const struct pipe *pipe);
/* Draws the time between the two pieces of a chunk that is split. */
int64_t link_split_gap(struct link *link);
/* Draws the time until a link that has opened delivers what it has held. */
int64_t link_resume_delay(struct link *link);
void link_wait(struct link *link, struct waiter *waiter);
void waiter_cancel(struct waiter *waiter);
void link_kick(struct link *link);
void links_free(struct net *net);

/* packet.c: the loss of TCP packets, which have `payload` bytes */
bool fault_hits(const struct fault *fault, const struct flow *flow, size_t payload);
/* These two ask only for faults with `loss`. */
bool pipe_is_lossy(const struct pipe *pipe);
bool pipe_loses_all(const struct pipe *pipe, size_t payload);
bool pipe_drops_all(const struct pipe *pipe, size_t payload);
/* True if packets of the pipe or their acknowledgements may be dropped. */
bool pipe_may_drop(const struct pipe *pipe);
/* Draws what happens to one packet. A fault that rejects it may reset the sender. */
enum packet_fate packet_send(struct pipe *pipe, size_t payload);
bool packet_passes(struct pipe *pipe, size_t payload);

/* rate.c */
void rate_enqueue(struct fault_here *here, int64_t now_ns, size_t len, struct fate *fate);
/* Takes what a healed fault has queued out of its queue. Returns true if it now leaves earlier. */
bool rate_release(const struct link *link, const struct flow *flow, struct passage *passage);
/* To be called when faults that limit the rate have ended. */
void rates_release_all(struct net *net);

/* delay.c: to be called when faults that delay packets have ended, after rates_release_all. */
void delays_release_all(struct net *net);

/* congestion.c */
/* Gives the sender a window, unless it has one. */
void congestion_begin(struct congestion *c, size_t packets_in_flight);
/* Returns how many packets may be sent now. `unanswered` packets will get no acknowledgement. */
size_t congestion_room(struct congestion *c, int64_t now_ns, size_t unanswered);
void congestion_note_acknowledged(struct congestion *c, int64_t now_ns, int64_t round_trip_ns,
                                  size_t count);
void congestion_note_loss(struct congestion *c, int64_t now_ns);
/* To be called when the sender knows of no loss that it has not repaired. */
void congestion_note_repair(struct congestion *c, int64_t now_ns);
void congestion_note_timeout(struct congestion *c);

/* dns.c: names in DNS */
void dns_free(struct net *net);

/* translation.c */
const char *first_address(const struct net *net, uint32_t machine);
/* Returns the machine with this alias; 0: none. */
uint32_t alias_owner(const struct net *net, const char *address);
/* Replaces the name and port of a new connection. Returns false if it has to be refused. */
bool conn_translate(struct conn *conn);

/* conn.c: connections */
struct conn *conn_hold(struct conn *conn);
void conn_drop(struct conn *conn);
/* Notifies the program at this end, after a latency, that the connection has failed. Does nothing
 * while the link to this end is blocked. */
void end_fail_later(struct net_end *end, int err);
void end_time_out(struct net_end *end);
/* Breaks the connection at this end only, when the reset for a packet that it sends now is back. */
void end_reset_alone(struct net_end *end);
/* Breaks the connection at both ends at once. */
void conn_reset(struct conn *conn);
struct net_end *end_peer(struct net_end *end);
/* True after a timeout or end_reset_alone. */
bool end_has_failed_alone(const struct net_end *end);
/* True if the machine of this end no longer knows the connection, and answers with a reset. */
bool end_is_gone(const struct net_end *end);

/* stream.c: byte streams */
void pipe_init(struct pipe *pipe, struct net_end *from, struct net_end *to);
/* Drops all bytes of a stream that wait for the window; with `sent_too` also those that were sent
 * and have not arrived. */
void pipe_clear(struct pipe *pipe, bool sent_too);
/* Drops all that the sender has written, except the rest of a packet whose first bytes the reader
 * already has. A split may cut a packet, but a power failure cannot. */
void pipe_lose_power(struct pipe *pipe);
/* Ends the stream after all bytes that were sent; with `cut` by a reset, not by an orderly end. */
void pipe_finish(struct pipe *pipe, bool cut);
void pipe_resume_reading(struct pipe *pipe);
void pipe_send(struct pipe *pipe);
bool pipe_is_held(const struct pipe *pipe);
/* Sets the event for the first segment, if it can arrive. */
void pipe_schedule(struct pipe *pipe);
/* Sends the bytes that were written to this pipe in the running turn. */
void pipe_flush(struct pipe *pipe);
bool pipe_has_unread(const struct pipe *pipe);

/* retransmit.c */
/* Decides which packets of a segment that is sent now are lost. */
void retransmit_note_sent(struct pipe *pipe, struct segment *segment);
/* To be called when the segment would arrive. Returns true if a cut has lost it on its way. */
bool retransmit_loses_on_the_way(struct pipe *pipe, struct segment *segment);
/* With tcp_backoff: true if a record that is sent now meets a cut, or the silence after one. */
bool retransmit_holds_record(struct pipe *pipe);
void retransmit_stop(struct pipe *pipe);
/* To be called when the round trip has become shorter. Brings the sender's timers forward. */
void retransmit_note_faster_link(struct pipe *pipe);
int64_t retransmit_rto_ns(const struct pipe *pipe);

/* waits.c */
/* To be called after each attempt to send that has left something unacknowledged. */
void wait_note_loss(struct pipe *pipe);
void wait_end(struct pipe *pipe);
void wait_note_close(struct net_end *end);
/* To be called when an end has failed by a reset of which its peer does not know. */
void wait_note_reset(struct net_end *end);
/* To be called when faults have begun or ended, or a machine was switched on or off. */
void waits_update(struct net *net);

/* timers.c */
/* Starts the limit for an acknowledgement, if the end waits for one in vain. */
void timers_note_wait(struct net_end *end);
void timers_note_progress(struct net_end *end);
/* Starts TIME_WAIT for the port of an end that is closed in order, if it has ended the stream
 * first. */
void timers_note_close(struct net_end *end);

/* datagram.c */
void datagrams_release(struct net *net);
void datagrams_free(struct net *net);

/* record.c: record links */
void records_clear(struct pipe *pipe);
size_t records_queued(const struct pipe *pipe);

#endif

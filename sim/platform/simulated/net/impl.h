/* Internals of the network.
 *
 * A connection has two ends and two pipes. A node holds an end; a pipe carries bytes or records
 * from one end to the other over one directed link. A pipe that finds its link blocked waits in the
 * link's list and is woken when the link opens. A connection lives until both ends are closed. */
#ifndef NET_IMPL_H
#define NET_IMPL_H

#include "net/net.h"

#define NET_NAME_MAX      256
#define SEGMENT_MAX       65536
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
    uint32_t selective;   /* number of faults with `messages` */
    int64_t cut_until_ns; /* when a fault that blocked the link has last ended */
    struct fault_here *faults;
    size_t fault_count;
    struct list waiters;
};

/* What happens to one chunk of a stream, or to one record, on its link. */
struct fate {
    int64_t arrive_ns;
    /* when the chunk or record leaves the sender; 0: at once, because no fault limits the rate */
    int64_t departs_ns;
    uint32_t split; /* random number that decides whether and where the chunk is split */
    bool lost;
    bool reordered;
    bool duplicated;
    bool reset;
    uint64_t cut; /* the stream breaks after this many bytes; UINT64_MAX: it does not */
};

struct segment {
    struct list link;
    int64_t arrive_ns;
    uint32_t len;
    uint32_t cap;
    uint32_t at;   /* number of bytes of the segment that were delivered */
    uint32_t draw; /* random number that decides whether and where the segment is split */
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
    bool reset;
    bool held; /* true while the record waits because its link hangs */
    uint32_t len;
    uint8_t bytes[];
};

struct pipe {
    struct net_end *from;
    struct net_end *to;
    struct link *link;
    struct waiter waiter;
    /* earliest time at which anything can arrive: that of the answer to the connect */
    int64_t floor_ns;
    int64_t last_ns; /* when the latest chunk or record arrives */
    int64_t lost_ns; /* with tcp_backoff: since when a cut has lost what was sent; 0: it has not */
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
    /* bytes that were read, but still fill the window because the link back is blocked */
    size_t withheld;
    struct waiter back;
    struct list dirty;
    bool fin; /* true if the writer has ended the stream */
    bool fin_sent;
    bool high; /* the queue was above ENV_STREAM_QUEUE_HIGH, so the writer waits for `drained` */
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
    bool broken; /* true if the connection has failed */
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
    uint32_t busy; /* number of running callbacks; the connection is freed only at 0 */
    uint16_t port;
    struct engine_event syn;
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

struct machine {
    bool up;
    struct list listeners;
    struct net_receiver receiver;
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
    struct list faults;
    struct list conns;
    struct list datagrams;
    struct list dirty; /* pipes with bytes that were written in the running turn */
    uint64_t conn_count;
    /* What the faults do to each link, in the order of `links`: bits of enum link_harm. It is
     * computed when it is asked for, and forgotten when a fault begins or ends. */
    uint8_t *harms;
};

/* link.c: latency and faults of links */
struct link *link_get(struct net *net, uint32_t from, uint32_t to);
bool link_is_open(const struct link *link);
/* Applies the faults of the link to a chunk or record of `len` bytes that is sent now, and returns
 * what happens to it. */
struct fate link_fate(struct link *link, size_t len, bool is_record);
/* Likewise for the faults with `messages`, which link_fate leaves out. */
struct message_fate link_message_fate(struct link *link, enum message_kind kind);
/* Draws the latency of a message without payload, such as SYN or RST. */
int64_t link_latency(struct link *link);
/* Returns the mean time that a chunk takes in this direction, with the delays of all faults. */
int64_t link_mean_delay(const struct link *link);
/* Draws the time between the two pieces of a chunk that is split. */
int64_t link_split_gap(struct link *link);
int64_t link_retransmit(struct link *link);
/* To be called when something cannot pass the pipe's link. */
void pipe_note_loss(struct pipe *pipe);
/* Returns until when the pipe stays silent after a cut that has ended; 0: it has lost nothing. */
int64_t pipe_silent_until(const struct pipe *pipe);
void link_wait(struct link *link, struct waiter *waiter);
void waiter_cancel(struct waiter *waiter);
void link_kick(struct link *link);
void links_free(struct net *net);

/* dns.c: names in DNS */
void dns_free(struct net *net);

/* conn.c: connections */
struct conn *conn_hold(struct conn *conn);
void conn_drop(struct conn *conn);
/* Notifies the program at this end, after a latency, that the connection has failed. Does nothing
 * while the link to this end is blocked. */
void end_fail_later(struct net_end *end, int err);
void end_time_out(struct net_end *end);
/* Breaks the connection at both ends at once. */
void conn_reset(struct conn *conn);
struct net_end *end_peer(struct net_end *end);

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
/* Sends the bytes that were written to this pipe in the running turn. */
void pipe_flush(struct pipe *pipe);
bool pipe_has_unread(const struct pipe *pipe);

/* timers.c */
/* Starts the limit for an acknowledgement, if the end waits for one in vain. */
void timers_note_wait(struct net_end *end);
void timers_note_progress(struct net_end *end);
/* Starts TIME_WAIT for the port of an end that is closed in order, if it has ended the stream
 * first. */
void timers_note_close(struct net_end *end);

/* datagram.c */
void datagrams_free(struct net *net);

/* record.c: record links */
void records_clear(struct pipe *pipe);
size_t records_queued(const struct pipe *pipe);

#endif

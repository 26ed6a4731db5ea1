/* Record links between members: sends and receives records, and knows which members are connected
 * and since when.
 *
 * Each member dials one link to every other member and sends on it. It receives records on the
 * links that the others dialled. While a member's own link is not up, it answers on the link of the
 * other side. A link begins with a hello that names the cluster, the sender, the receiver, the
 * sender's start (its log ID, boot number and process) and its cluster epoch. The receiver accepts
 * it and returns its own start, or refuses it with a reason. Each side may find out that the other
 * one is not the member that it claims to be, so no records are exchanged before both have
 * accepted. The dialling side sends pings. If a link is silent for an election timeout, it is down
 * and is dialled again; it gets two while the peer is heard on its own link. The accepting side
 * drops it after two.
 *
 * In a cluster of more than 7 members, most links connect two followers and are idle. Their pings
 * pause for up to PEER_PAUSE_MAX_NS, and silence counts from the end of the pause. Otherwise the
 * pings would cost more than everything else that an idle cluster does.
 *
 * This module knows members as IDs with addresses. It knows nothing about raft or the content of
 * records. The first byte of a record is its kind: values below PEER_KIND_USER belong to this
 * module, the others to its user.
 *
 *          dial                 hello accepted
 *   WAITING ----> CONNECTING/HELLO ----------> UP
 *      ^   back-off    | refused, failed, timed out  | failed, silent for an election timeout
 *      +---------------+<----------------------------+ */
#ifndef PEER_PEERS_H
#define PEER_PEERS_H

#include "base/duration.h"
#include "base/limits.h"
#include "base/list.h"
#include "base/map.h"
#include "base/metrics.h"
#include "base/url.h"
#include "env/env.h"

#define PEER_KIND_USER 16

/* Maximum pause between two pings. With an election timeout of 1 s, a broken link is noticed within
 * 5 s even if it breaks in a pause. That is the time for which links have to be up before a strict
 * membership change. */
#define PEER_PAUSE_MAX_NS (3500 * MS_NS)

/* Reasons to refuse a hello; the sender receives them. */
enum peer_refusal {
    PEER_ACCEPTED = 0,
    PEER_WRONG_CLUSTER = 1, /* the cluster IDs differ */
    PEER_WRONG_MEMBER = 2,  /* the receiver is not the member that the hello names */
    PEER_REMOVED = 3,       /* the sender was removed from the cluster */
    PEER_WRONG_VERSION = 4,
    PEER_OTHER_LOG = 5,   /* the cluster knows the sender with another log ID */
    PEER_LEFT_BEHIND = 6, /* the receiver's cluster began another epoch without the sender */
    PEER_WENT_BACK = 7,   /* the receiver knows a later start of the sender's log */
    /* As PEER_LEFT_BEHIND, unless the receiver has yet to apply the addition of the sender. */
    PEER_NOT_LISTED = 8,
};

/* One start of a member. The boot number is durable before the member sends anything, so it
 * increases with each start of a log. If another process uses the same number, or the number
 * decreases, then the disk was reset to an earlier state, or the log was copied. */
struct peer_start {
    uint32_t instance; /* log ID of the member */
    uint64_t boot;     /* boot number of the member */
    uint64_t process;  /* random number that the process draws when it starts */
};

struct peer_hello {
    uint64_t cluster;
    member_id_t from;
    member_id_t to;
    struct peer_start start;
    uint64_t epoch; /* newest cluster epoch that the sender knows */
    uint8_t level;  /* feature level of the sender */
};

struct peers;

struct peer_events {
    /* Decides whether this member accepts records from the member that has sent the hello. */
    enum peer_refusal (*judge)(struct peers *peers, const struct peer_hello *hello);
    /* Called when a peer has accepted this member's hello, with the start, the newest cluster epoch
     * and the feature level that the peer has reported. Returns true if it is the expected member
     * and may stay connected. If false, the link is dropped and dialled again. peers_recheck calls
     * it for accepted links, too. */
    bool (*trusts)(struct peers *peers, member_id_t id, const struct peer_start *start,
                   uint64_t epoch, uint8_t level);
    /* Called for each record that another member sent with peers_send. The record begins with
     * its kind byte, and is borrowed until the callback returns. */
    void (*record)(struct peers *peers, member_id_t from, struct slice record);
    /* Called when the link that this member has dialled is up, or down again. */
    void (*up)(struct peers *peers, member_id_t id);
    void (*down)(struct peers *peers, member_id_t id);
    /* Called when the peer `by` has refused the hello of this member: at each attempt to connect,
     * about ten times a second. `other` is the peer's cluster ID, `epoch` the newest cluster epoch
     * that it knows. */
    void (*refused)(struct peers *peers, member_id_t by, enum peer_refusal why, uint64_t other,
                    uint64_t epoch);
    /* Called after peers_close, when all links are closed. */
    void (*closed)(struct peers *peers);
};

struct peers {
    struct env *env;
    const struct peer_events *events;
    void *data;
    uint64_t cluster;
    member_id_t self;
    struct peer_start start;
    uint64_t epoch;
    member_id_t hub;
    uint8_t level;
    int64_t election_ns;
    /* Members that this one dials (struct peer), in the order of the first peers_set. */
    struct list dialled;
    struct map by_id;     /* the members that this one dials, by their IDs (struct peer) */
    struct list accepted; /* links that other members dialled (struct peer_accepted) */
    size_t accepted_count;
    size_t links; /* number of dialled and accepted links that are not closed yet */
    struct buf scratch;
    bool closing;
};

/* Initialises the struct. Before the first peers_set, peers_identify must set the identity of this
 * member. */
void peers_init(struct peers *peers, struct env *env, const struct peer_events *events, void *data,
                int64_t election_ns);
void peers_identify(struct peers *peers, uint64_t cluster, member_id_t self,
                    const struct peer_start *start, uint8_t level);
/* Sets the cluster epoch that hellos and their answers report from now on. */
void peers_enter_epoch(struct peers *peers, uint64_t epoch);

/* Sets the ID of the member that all others depend on (the leader), which may be this one; 0:
 * unknown. Pings pause only on links that do not lead to or from this member, and on none while
 * it is unknown. */
void peers_set_hub(struct peers *peers, member_id_t hub);

struct peer_address {
    char host[HOST_LEN_MAX + 1];
    uint16_t port;
    struct env_tls *tls; /* how the link is encrypted; NULL: it is not */
};

/* Sets the addresses of a member (1 to MEMBER_URLS_MAX) and dials it. New addresses replace the
 * old ones. Does nothing if the addresses have not changed. */
void peers_set(struct peers *peers, member_id_t id, const struct peer_address *addresses,
               size_t count);
void peers_remove(struct peers *peers, member_id_t id);
/* Calls `trusts` again for each open link, with what the peer reported when the link began, and
 * drops those that it rejects. Call it when this member has learned something that `trusts`
 * depends on. A peer that has caught up since is accepted when it dials again. */
void peers_recheck(struct peers *peers);

/* Returns the feature level that the member had at its last link with this process; -1 if there was
 * none. Known only for members that were set with peers_set and not removed since. */
int peers_level(const struct peers *peers, member_id_t id);

/* True if this process has had a link with a later start of the same log, or with another process
 * that used the same boot number. Known only for members that were set with peers_set and not
 * removed since. */
bool peers_met_later(const struct peers *peers, member_id_t id, const struct peer_start *start);

/* Sends a record whose first byte is its kind. ERR_NOT_FOUND: the member is unknown;
 * ERR_CONN_CLOSED: no link is up; ERR_LIMIT: the record is too long or the queue is full. 0 does
 * not mean that the record will arrive. */
int peers_send(struct peers *peers, member_id_t id, struct slice record) MUST_CHECK;
/* The traffic between this process and another member since peers_set was called for that
 * member. */
struct peer_traffic {
    uint64_t sent_bytes;
    uint64_t received_bytes;
    uint64_t sent_failures;       /* number of records that peers_send could not send */
    struct histogram round_trips; /* times between a ping and its answer */
};
/* Returns the traffic with a member; NULL if it was not set with peers_set. */
const struct peer_traffic *peers_traffic(const struct peers *peers, member_id_t id);
/* Returns the time at which the link that this member has dialled came up (monotonic, ns); -1 if it
 * is down. */
int64_t peers_up_since(const struct peers *peers, member_id_t id);
/* Accepts a record link that another member has dialled. The link is reset if too many are open. */
void peers_accept(struct peers *peers, struct env_incoming *incoming);

/* Closes all links. Then the callback `closed` is called, unless peers_gone returns true at
 * once. */
void peers_close(struct peers *peers);
bool peers_gone(const struct peers *peers);

#endif

/* The replication state that a leader has for one member: through which index its log is equal to
 * the leader's, and which appends are unacknowledged.
 *
 * Each member of the active configuration has a `struct peer`, including this member itself, and in
 * every role, because candidates count votes in it. */
#ifndef RAFT_PEER_H
#define RAFT_PEER_H

#include "raft/raft.h"
#include "raft/window.h"

/* First and smallest size of the window for appends. */
#define WINDOW_BYTES_MIN (UINT64_C(16) * 1024)

/* An append that was sent but not acknowledged: the index of its last entry and its size. */
struct inflight {
    index_t last;
    uint64_t bytes;
    int64_t sent_ns;
};

struct inflights {
    struct inflight *ring;
    uint32_t cap; /* a power of two; grows with the number of unacknowledged appends */
    uint32_t head;
    uint32_t count;
    uint32_t arrived; /* number of the oldest appends that no longer count in `window` */
    struct window window;
    uint64_t bytes;
};

/* Detects duplicates of forwarded proposals: a bitmap of the sequence numbers that were accepted
 * from one start of a member. Numbers that are FORWARD_WINDOW or more below the highest count as
 * accepted. (Compare thesis 6.3.) */
#define FORWARD_WINDOW 256
struct forward_window {
    uint64_t boot;
    uint64_t high;
    uint64_t bits[FORWARD_WINDOW / 64];
};

enum peer_vote {
    PEER_VOTE_NONE,
    PEER_VOTE_GRANTED,
    PEER_VOTE_REJECTED
};

struct peer {
    member_id_t id;
    bool learner;
    bool recent_active;
    enum peer_vote vote; /* the peer's answer to this member's current vote request */
    enum raft_progress_state state;
    bool probe_paused; /* in state RAFT_PROBE: one append is unanswered; no other is sent before an
                          answer to it or to a heartbeat */
    int64_t probed_ns; /* when the last append with entries was sent in state RAFT_PROBE */
    index_t match;
    uint64_t match_boot; /* boot number of the member when it acknowledged `match` */
    index_t next;
    index_t commit_sent;
    index_t pending_snapshot;
    bool after_snapshot; /* see struct raft_progress */
    bool loading;        /* likewise */
    int64_t heard_ns;
    uint64_t round_acked;  /* the last read round that the member answered */
    int64_t lease_from_ns; /* when the leader sent the last heartbeat that the member answered */
    struct inflights inflights;
    struct forward_window forwarded;
};

/* Resets the state when this member becomes leader with a log that ends at `last`: the peer's log
 * is unknown, and the first append follows `last` (thesis 3.3). */
void peer_reset(struct peer *peer, index_t last);
void peer_fini(struct peer *peer, struct mem *mem);

/* True if the member may get no append now: too many are unacknowledged or on their way, or a
 * snapshot is being sent. */
bool peer_is_paused(const struct peer *peer, const struct raft_config *config);
/* Records that entries through `last` were sent. In state RAFT_REPLICATE the next append continues
 * after them without waiting for an answer. */
void peer_sent(struct peer *peer, struct mem *mem, index_t last, uint64_t bytes, int64_t now_ns);
/* Record that appends have left the link: those with entries through `index`, which the member has
 * acknowledged, or those before a heartbeat that it has answered. */
void peer_arrived_through(struct peer *peer, const struct raft_config *config, index_t index,
                          int64_t now_ns);
void peer_arrived_before(struct peer *peer, const struct raft_config *config, int64_t sent_ns,
                         int64_t now_ns);
/* Records that the member acknowledged the entries through `index`. Returns true if match
 * increased. `base` is the last entry that the leader has compacted. */
bool peer_acked(struct peer *peer, index_t index, index_t base);
/* Records that the member refused an append after `prev`. The logs are equal at most through
 * `agree`. Returns true if the next append starts at another entry; false if the refusal is
 * outdated. */
bool peer_refused(struct peer *peer, index_t prev, index_t agree);
/* Records that a member lost entries that it had acknowledged before its restart: it now has boot
 * number `boot` and a log that is equal to the leader's at most through `agree`. */
void peer_lost_entries(struct peer *peer, uint64_t boot, index_t agree);
void peer_to_probe(struct peer *peer);
void peer_to_snapshot(struct peer *peer, index_t snapshot);
/* Removes the oldest unacknowledged append if their maximum is reached, so that one more may be
 * sent. Used when the member answers heartbeats. */
void peer_free_oldest(struct peer *peer, const struct raft_config *config);

/* Marks a forwarded proposal as accepted. Returns false if it was accepted before. */
bool forward_window_take(struct forward_window *window, uint64_t boot, uint64_t seq);

#endif

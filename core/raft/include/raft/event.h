/* The events that are the input of raft_step. The engine uses the memory that an event points to
 * only during the step. */
#ifndef RAFT_EVENT_H
#define RAFT_EVENT_H

#include "raft/message.h"

enum raft_event_type {
    /* Must be the first event, and comes only once. Its update has the bootstrap entries to
     * persist, the entries that are already committed, and the first deadline. */
    RAFT_EVENT_START,
    /* The time `deadline_ns` of the last update has come. A tick at any other time does no harm. */
    RAFT_EVENT_TICK,
    RAFT_EVENT_RECEIVE, /* a message of another member has arrived (`message`) */
    /* The persist `token` and all persists with smaller tokens are durable. `index` and `term`
     * repeat `last_index` and `last_term` of that persist. */
    RAFT_EVENT_PERSISTED,
    /* A write or a sync failed. The engine halts and sends no more messages, because it is unknown
     * which data a failed sync has written. The host must also drop the messages that wait for a
     * persist. */
    RAFT_EVENT_PERSIST_FAILED,
    /* Proposes `count` payloads from `proposals` as entries of type `entry_type`. Either all of
     * them are accepted or none. The engine copies the payloads. */
    RAFT_EVENT_PROPOSE,
    /* Proposes one membership change, encoded by raft_conf_change_encode, in `proposals`; `count`
     * is 1. */
    RAFT_EVENT_PROPOSE_CONF,
    RAFT_EVENT_APPLIED, /* all entries through `index` are applied; the range may not include an
                           unapplied conf entry */
    /* The conf entry at `index` and all entries before it are applied. `conf_type` and `member` are
     * the change that the server made, or RAFT_CONF_NONE if it refused the change. */
    RAFT_EVENT_CONF_APPLIED,
    /* Asks for the index that must be applied before a linearizable read. `context` is a unique
     * number of the caller, repeated in the result. On a follower the request to the leader or the
     * answer may be lost: then ask again with a new `context`. */
    RAFT_EVENT_READ,
    RAFT_EVENT_TRANSFER, /* transfers the leadership to the voter `member` */
    /* Ends a leadership transfer, so that proposals are accepted again; if TimeoutNow was already
     * sent, the target may still become leader. */
    RAFT_EVENT_TRANSFER_ABORT,
    /* The server has a durable snapshot at `index` with the configuration `conf`, and the engine
     * may drop log entries through `compact_to`. compact_to <= index <= raft_applied, and index <=
     * raft_durable. For a snapshot that the engine knows, `conf` is not needed. */
    RAFT_EVENT_SNAPSHOT_TAKEN,
    /* Reports whether the state of a RAFT_SNAPSHOT message has reached `member` (`ok`), once for
     * each such message. If so, `count` is how many bytes the link has delivered at once. */
    RAFT_EVENT_SNAPSHOT_SENT,
    RAFT_EVENT_UNREACHABLE, /* messages to `member` were dropped; the engine sends it one append at
                               a time until it answers */
    RAFT_EVENT_REACHABLE,   /* the link to `member` works again; the engine sends an append at once
                               instead of after the next heartbeat */
    /* Shortens the current election timeout by `elapsed_ns`. Used when a member has just started
     * and its peers are already active. */
    RAFT_EVENT_FAST_FORWARD,
    /* Begins the election timeout again, unless this member leads. Used by a removed member while
     * a remaining voter knows of the removal and can lead. */
    RAFT_EVENT_HOLD_BACK,
    /* Retransmits proposals that were forwarded in `term` with the sequence number `context`, or
     * some of them. The other fields are those of RAFT_EVENT_PROPOSE. Ignored in a later term, so
     * the proposals are appended at most once. */
    RAFT_EVENT_FORWARD_AGAIN,
    RAFT_EVENT_STOP, /* halts the engine as after a failed persist, but is no failure */
    /* Spills committed, durable entries beyond log_memory_max although they are not applied. A
     * leader ignores it, so the unapplied entries of its own term are always in memory. */
    RAFT_EVENT_SPILL,
};

struct raft_event {
    enum raft_event_type type;
    int64_t now_ns; /* monotonic clock; never smaller than in the previous event */
    const struct raft_message *message;
    const struct slice *proposals;
    size_t count;
    /* Type of the proposed entries: RAFT_ENTRY_NORMAL or RAFT_ENTRY_LATER. */
    enum raft_entry_type entry_type;
    uint64_t token;
    index_t index;
    term_t term;
    enum raft_conf_type conf_type;
    member_id_t member;
    uint64_t context;
    const struct raft_conf *conf;
    index_t compact_to;
    int64_t elapsed_ns;
    bool ok;
};

#endif

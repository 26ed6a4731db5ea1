/* The result of raft_step: what the host has to do. Its arrays are memory of the engine and valid
 * until the next step.
 *
 * The host must (1) start the persist, (2) send the messages whose after_token is 0, and keep
 * copies of the others until their persist has completed, (3) process the other fields. A crash
 * between any two of these is safe. */
#ifndef RAFT_UPDATE_H
#define RAFT_UPDATE_H

#include "raft/message.h"

enum raft_role {
    RAFT_FOLLOWER = 0, /* follows a leader or waits for one; also the role of learners */
    RAFT_PRE_CANDIDATE = 1,
    RAFT_CANDIDATE = 2,
    RAFT_LEADER = 3,
    RAFT_HALTED = 4, /* the engine was stopped by RAFT_EVENT_STOP or after a failed persist */
};

struct raft_hard_state {
    term_t term;
    member_id_t vote; /* the candidate that got this member's vote in `term`; 0: none */
    /* The commit index at the time of the write; the cluster may have committed more. It is written
     * together with each entry: after a restart, a member must know that a conf entry is committed
     * if it knew so when it appended the next one. */
    index_t commit;
};

/* One atomic write to the log. In this order: if snapshot_index is not 0, all entries are replaced
 * by that snapshot, whose state must be durable before; then entries from truncate_from on are
 * removed; then `entries` are appended. `hard` replaces the previous hard state. */
struct raft_persist {
    uint64_t token; /* increases by 1 with each persist; 0: nothing to write */
    bool sync; /* False if only `commit` has changed: the write needs no sync, because no message
                  waits for it and losing it does no harm. */
    bool hard_changed;
    struct raft_hard_state hard;
    index_t truncate_from; /* first index to remove; 0: no entry is removed */
    const struct raft_entry *entries;
    size_t entry_count;
    /* The last index of a received snapshot (message RAFT_SNAPSHOT) that must be installed, or 0.
     * The server restores its state from the data that came with the message and then reports
     * RAFT_EVENT_APPLIED with this index. */
    index_t snapshot_index;
    term_t snapshot_term;
    const struct raft_conf *snapshot_conf;
    /* Index and term of the log's last entry after this write. The host repeats them in
     * RAFT_EVENT_PERSISTED. */
    index_t last_index;
    term_t last_term;
};

struct raft_read {
    uint64_t context;
    /* The read may be served once the entry at this index is applied; valid if err is 0. */
    index_t index;
    /* Result of the read: 0, ERR_ETCD_NO_LEADER, ERR_ETCD_LEADER_CHANGED, ERR_BUSY, ERR_TIMEOUT or
     * ERR_ETCD_STOPPED. */
    int err;
};

enum raft_propose_result {
    RAFT_PROPOSE_NONE = 0,  /* the event was not a proposal */
    RAFT_PROPOSE_APPENDED,  /* the leader appended the entries; see propose_term, propose_index and
                               propose_count */
    RAFT_PROPOSE_FORWARDED, /* the entries were sent to the leader; whether it accepted them shows
                               only when they are committed */
    RAFT_PROPOSE_DROPPED,   /* the proposal was refused; see propose_err */
};

struct raft_update {
    struct raft_persist persist;

    const struct raft_message *messages;
    size_t message_count;

    /* Entries that were committed in this step: the host has to apply raft_log_entry(raft, i) for
     * each i in [commit_first, commit_last], or up to raft_spilled its own copy. 0: none. */
    index_t commit_first;
    index_t commit_last;

    const struct raft_read *reads;
    size_t read_count;

    enum raft_propose_result propose;
    int propose_err; /* Why a proposal was refused: ERR_ETCD_NO_LEADER; ERR_BUSY: too many
                        uncommitted bytes; ERR_DROPPED: leadership is being transferred, or the
                        leader is removed; ERR_AGAIN: a conf change before the leader has committed
                        an entry of its term, to be proposed again later; ERR_LIMIT: too large;
                        ERR_PROTO: malformed conf change; ERR_ETCD_STOPPED */
    /* A conf change was proposed while another was unapplied, or it would remove the only voter. An
     * empty entry was appended instead. */
    bool propose_conf_refused;
    term_t propose_term;
    index_t propose_index; /* index of the first proposed entry */
    size_t propose_count;

    /* Why a leadership transfer ended without success: ERR_ETCD_BAD_TRANSFEREE,
     * ERR_ETCD_NOT_LEADER, ERR_ETCD_TRANSFER_TIMEOUT, ERR_CANCELED or ERR_ETCD_STOPPED; otherwise
     * 0. After a successful transfer, `leader` changes. */
    int transfer_err;

    bool state_changed; /* role, term or leader has changed */
    enum raft_role role;
    term_t term;
    member_id_t leader; /* ID of the leader; 0: it is unknown */

    bool conf_changed; /* the active configuration, which raft_conf returns, has changed */

    /* Changes of the log in this step, for observers such as the simulator's checkers. */
    index_t truncated_from; /* first removed index; 0: no entry was removed */
    index_t appended_first; /* first index that was appended; 0: no entry was appended */
    index_t appended_last;

    int64_t deadline_ns; /* when the host must send RAFT_EVENT_TICK; INT64_MAX: never */
};

#endif

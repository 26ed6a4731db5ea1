/* The engine's state, and the functions that its files share. Private to core/raft.
 *
 * There is one file per received message (recv_*.c) and per kind of event. Functions for several of
 * them are in role.c (changes of role), election.c (campaigns), replicate.c (appends and commits),
 * reads.c (linearizable reads), member.c (the active configuration) and output.c (the update). */
#ifndef RAFT_RAFT_IMPL_H
#define RAFT_RAFT_IMPL_H

#include "base/assert.h"
#include "base/probe.h"
#include "log.h"
#include "peer.h"
#include "raft/raft.h"

/* A persist that has not completed: its token and the last index that will be durable then.
 * Truncating the log lowers `last`, because the entries that replace the removed ones belong to a
 * later persist. In the queue, `last` never decreases. */
struct write {
    uint64_t token;
    index_t last;
    uint64_t bytes; /* size of its entries, counted as in an append */
};

struct writes {
    struct write *ring;
    size_t cap; /* size of the array; a power of two */
    size_t head;
    size_t count;
    uint64_t bytes; /* of all writes in the queue */
};

/* A read that waits for its index. On a leader, it waits for a read round that a quorum answers;
 * `round` is 0 until the leader has committed an entry of its term. On other members, it waits for
 * the leader's answer. */
struct read_wait {
    uint64_t context;
    member_id_t from; /* the member that forwarded the read; 0: not forwarded */
    uint64_t from_boot;
    index_t index;
    uint64_t round;
    int64_t asked_ns;
};

struct read_waits {
    struct read_wait *items;
    size_t head;
    size_t count;
    size_t cap;
};

/* The results of the current step. */
struct output {
    struct raft_message *messages;
    size_t message_count;
    size_t message_cap;
    struct raft_read *reads;
    size_t read_count;
    size_t read_cap;
    struct raft_entry *forwarded; /* the entries of the proposal that this step processes */
    size_t forwarded_cap;
    index_t appended_first;
    index_t truncated_from;
    bool snapshot; /* the log was replaced by a received snapshot */
    bool conf_changed;
    enum raft_propose_result propose;
    int propose_err;
    bool propose_conf_refused;
    index_t propose_index;
    size_t propose_count;
    int transfer_err;
};

struct raft {
    struct mem *mem;
    struct raft_config config;
    struct rng rng;
    int64_t now_ns;
    bool started;

    enum raft_role role;
    term_t term;
    member_id_t vote;
    member_id_t leader;

    struct entries log;
    index_t commit;
    index_t applied;
    index_t durable;

    struct raft_conf conf;
    struct peer *peers; /* the members of `conf`, sorted by ID */
    size_t peer_count;
    size_t peer_cap;
    /* This member was a voter and has applied its own removal. The others may not know yet that the
     * removal is committed, and may still need its vote or its entries. So until the host stops it,
     * it votes, campaigns and leads as before, but counts only the votes and copies of the others
     * (thesis 4.2.2), and accepts no proposals. */
    bool removed;

    /* The latest snapshot of this member. The leader sends it to followers that need compacted
     * entries. */
    index_t snapshot_index;
    term_t snapshot_term;
    struct raft_conf snapshot_conf;
    index_t recover_to; /* last index of the entries that were lost to corruption; until the log has
                           them again, this member neither votes nor campaigns; 0: none */
    index_t installing; /* index of a received snapshot that is being restored; 0: none */
    bool install_untold; /* a former leader's snapshot was installed, and no leader knows that */

    /* Tokens of persists, and the values that were written last. */
    uint64_t token_last;
    /* The last persist with a sync. Messages that need a durable log wait for it. */
    uint64_t token_sync;
    uint64_t token_done;
    uint64_t token_vote;         /* the persist that wrote the current term and vote */
    struct raft_hard_state hard; /* hard state in the last persist */
    index_t commit_synced;       /* commit index in the last persist with a sync */
    struct writes writes;

    /* Absolute times on the monotonic clock, except for election_wait_ns. */
    int64_t election_from_ns;
    int64_t election_wait_ns; /* the current election timeout, drawn from [T, 2T) */
    int64_t leader_heard_ns;
    /* The member gives no vote before this time if reads use leases, because it may have confirmed
     * a lease before its restart. */
    int64_t vote_hold_ns;
    int64_t heartbeat_due_ns;
    int64_t quorum_due_ns;
    int64_t transfer_due_ns;
    term_t called_in_term; /* term in which a leader asked this member to campaign while a committed
                              conf entry was unapplied; it campaigns when that entry is applied */

    /* Fields that only a leader uses. */
    member_id_t transferee;
    bool lease_given_up;
    index_t term_first; /* index of the first entry of this leader's term */
    uint64_t uncommitted_bytes;

    /* Fields for linearizable reads. */
    uint64_t round;           /* number of the last started read round */
    uint64_t round_confirmed; /* the last read round that a quorum has answered */
    struct read_waits reads;

    uint64_t forward_seq;

    /* The values in the last update, to find out what has changed. */
    index_t commit_told;
    enum raft_role role_told;
    term_t term_told;
    member_id_t leader_told;

    struct output out;
};

/* One function for each kind of event, defined in start.c, applied.c, persist.c, propose.c,
 * transfer.c, tick.c, snapshot.c, reads.c and recv.c. */
void event_start(struct raft *r);
void event_tick(struct raft *r);
void event_receive(struct raft *r, const struct raft_message *m);
void event_persisted(struct raft *r, const struct raft_event *e);
void event_propose(struct raft *r, const struct raft_event *e);
void event_forward_again(struct raft *r, const struct raft_event *e);
void event_applied(struct raft *r, index_t index);
void event_conf_applied(struct raft *r, const struct raft_event *e);
void event_read(struct raft *r, uint64_t context);
void event_transfer(struct raft *r, member_id_t to);
void event_transfer_abort(struct raft *r);
void event_snapshot_taken(struct raft *r, const struct raft_event *e);
void event_snapshot_sent(struct raft *r, const struct raft_event *e);
void event_unreachable(struct raft *r, member_id_t to);
void event_reachable(struct raft *r, member_id_t to);
void event_fast_forward(struct raft *r, int64_t elapsed_ns);
void event_hold_back(struct raft *r);

/* One function for each type of received message, defined in recv_*.c, propose.c, reads.c and
 * transfer.c. recv.c has checked the term before. */
void recv_vote(struct raft *r, const struct raft_message *m);
void recv_vote_result(struct raft *r, const struct raft_message *m);
void recv_append(struct raft *r, const struct raft_message *m);
void recv_append_result(struct raft *r, const struct raft_message *m);
void recv_heartbeat(struct raft *r, const struct raft_message *m);
void recv_heartbeat_result(struct raft *r, const struct raft_message *m);
void recv_snapshot(struct raft *r, const struct raft_message *m);
/* Installs the snapshot of a former leader if the log lacks its last entry. */
void recv_earlier_snapshot(struct raft *r, const struct raft_message *m);
/* Acknowledges such a snapshot to the present leader, which would otherwise send its own although
 * its log may suffice. */
void tell_installed(struct raft *r, const struct raft_message *heartbeat);
void recv_propose(struct raft *r, const struct raft_message *m);
void recv_read_index(struct raft *r, const struct raft_message *m);
void recv_read_index_result(struct raft *r, const struct raft_message *m);
void recv_timeout_now(struct raft *r, const struct raft_message *m);
/* True if the log of the candidate that sent this vote request is at least as up to date as this
 * member's: its last entry has a later term, or the same term and at least the same index (thesis
 * 3.6.1). */
bool is_up_to_date(const struct raft *r, const struct raft_message *m);

/* Defined in role.c. */
/* Changes to follower in `term`. Keeps the vote if the term stays the same. `leader` is 0 if it is
 * unknown. */
void become_follower(struct raft *r, term_t term, member_id_t leader);
void become_pre_candidate(struct raft *r);
void become_candidate(struct raft *r);
void become_leader(struct raft *r);
/* Records a message from the leader of the current term, which restarts the election timeout. */
void hear_leader(struct raft *r, member_id_t from);
/* Starts a new random election timeout. */
void restart_election_clock(struct raft *r);

/* Defined in election.c. */
enum campaign {
    CAMPAIGN_PRE_VOTE,
    CAMPAIGN_ELECTION,
    CAMPAIGN_TRANSFER
};
/* Returns when the election timeout ends; INT64_MAX if this member may not campaign. */
int64_t election_due_ns(const struct raft *r);
/* Called after each step. If the log lost entries to corruption, allows voting and campaigning
 * again once these entries are durable and committed. */
void recover_end(struct raft *r);
/* Starts a campaign if this member may campaign now; otherwise restarts the election timeout. */
void campaign(struct raft *r, enum campaign kind);
/* True if a committed conf entry is not applied yet. Such a member never campaigns. */
bool has_unapplied_conf(const struct raft *r);
/* Counts the answer of one voter; repeated answers are ignored. Changes the role if the election is
 * won or lost. */
void count_vote(struct raft *r, member_id_t from, bool granted);

/* Defined in member.c. */
struct peer *find_peer(const struct raft *r, member_id_t id);
static inline struct peer *self_peer(const struct raft *r)
{
    return find_peer(r, r->config.id);
}
bool is_voter(const struct raft *r);
/* True if this member is the only voter. */
bool is_alone(const struct raft *r);
/* True if this member may lead: it is a voter, or was removed and there are other voters. */
bool may_lead(const struct raft *r);
/* Adds and removes peers so that they match the active configuration. */
void sync_peers(struct raft *r);
/* Returns the largest value that a quorum of voters has reached; 0 without voters. `of` returns the
 * value of one peer. */
uint64_t quorum_value(const struct raft *r,
                      uint64_t (*of)(const struct raft *, const struct peer *));

/* Defined in replicate.c. */
void append_entry(struct raft *r, enum raft_entry_type type, struct slice payload);
/* Whether to send an append without entries to a follower that needs no entries. */
enum empty_append {
    EMPTY_NEVER,
    EMPTY_TELLS, /* an empty append reports the commit index; no answer is needed */
    EMPTY_ASKS,  /* an empty append asks whether the logs are equal; the follower must answer */
};
/* Sends one append with as many entries as the limits allow, or a snapshot if the follower needs
 * compacted entries. Returns true if a message was sent. */
bool send_append(struct raft *r, struct peer *peer, enum empty_append empty);
void send_all_appends(struct raft *r, struct peer *peer, enum empty_append empty);
void broadcast_appends(struct raft *r);
void broadcast_heartbeats(struct raft *r);
/* Advances the leader's commit index as far as the entries are durable on a quorum. Returns true if
 * it changed. */
bool advance_commit(struct raft *r);
/* Sets the commit index in any role. The entry must be in the log. */
void set_commit(struct raft *r, index_t index);
bool has_committed_in_term(const struct raft *r);

/* Defined in transfer.c. */
void transfer_end(struct raft *r, int err);
/* Sends TimeoutNow if `peer` is the target of the transfer and has all entries. */
void transfer_try(struct raft *r, const struct peer *peer);
/* Called when a conf entry was applied: starts the campaign that a leader had asked for before. */
void transfer_resume(struct raft *r);
/* Called by a leader that was removed: asks the voter with the highest match index to campaign at
 * once. That voter's log contains the removal and all committed entries. Without this request the
 * remaining members would wait for an election timeout (thesis 4.2.2; etcd does the same). If that
 * voter is loading a snapshot, one that has been sent all entries is asked instead. */
void transfer_by_removed(struct raft *r);

/* Defined in reads.c. */
/* Called when a leader has committed the first entry of its term: begins a read round for the reads
 * that waited for that entry. */
void reads_release(struct raft *r);
/* Answers the reads whose round a quorum has answered. */
void reads_advance(struct raft *r);
/* Sends the regular heartbeat. It begins a new read round if reads wait for one. */
void reads_heartbeat(struct raft *r);
void reads_fail_all(struct raft *r, int err);
/* Accepts a read on the leader. It comes from the leader's own server or from a follower. */
void read_take(struct raft *r, struct read_wait wait);

/* Defined in propose.c. */
int take_proposal(struct raft *r, const struct raft_entry *entries, size_t count);

/* Defined in persist.c. */
void writes_push(struct raft *r, const struct raft_persist *p);
void writes_clamp(struct raft *r, index_t last);

/* Defined in output.c. */
/* Adds a message to `to` with the current term. The caller sets the other fields. The pointer is
 * valid until the next message is added. */
struct raft_message *send_message(struct raft *r, enum raft_message_type type, member_id_t to);
/* Adds an answer to the message `m`, with the boot number of its sender. Otherwise like
 * send_message. */
struct raft_message *send_reply(struct raft *r, enum raft_message_type type,
                                const struct raft_message *m);
/* Delays the message until the writes of this step and all earlier ones are durable. */
void hold_until_durable(struct raft_message *m);
void tell_read(struct raft *r, uint64_t context, index_t index, int err);
/* Append an entry and remove entries. All changes of the log except snapshots use these functions,
 * so that they are persisted and reported. */
void entries_write(struct raft *r, term_t term, enum raft_entry_type type, struct slice payload);
void entries_cut(struct raft *r, index_t from);
void output_begin(struct raft *r);
void output_finish(struct raft *r, struct raft_update *u);

#endif

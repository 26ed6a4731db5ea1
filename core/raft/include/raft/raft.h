/* The consensus engine: Raft as a pure state machine.
 *
 * raft_step takes one event and returns one update. The current time is a field of the event,
 * random numbers come from a stream in the configuration, and the disk and the network appear only
 * as events and updates. The engine does not know sockets, files or the meaning of payloads. It
 * allocates from `mem` but reads and writes nothing else, so the same events always give the same
 * updates, byte for byte.
 *
 * Rules: Raft (Ongaro's thesis, chapters 3, 4, 6.4, 9.6, 10.2.1), with etcd's choice where users of
 * etcd can notice the difference: a configuration becomes active when it is applied; a leader
 * checks its quorum once per election timeout; a second membership change while one is unapplied
 * becomes an empty entry.
 *
 * Invariants, which raft_check asserts: snapshot <= applied <= commit <= last and durable <= last,
 * for indexes; terms never decrease along the log; a leader has an entry of its own term; a message
 * is sent only after the votes and entries that it confirms are durable. */
#ifndef RAFT_RAFT_H
#define RAFT_RAFT_H

#include "base/mem.h"
#include "base/rng.h"
#include "raft/event.h"
#include "raft/update.h"

enum raft_read_mode {
    /* A read round (heartbeats to all members) for each batch of reads (thesis 6.4). */
    RAFT_READS_BY_INDEX = 0,
    /* The leader answers reads without a round while it has a lease: a quorum has answered a
     * heartbeat that was sent less than election_ns - lease_margin_ns ago. This needs check_quorum,
     * and clocks that drift less than the margin. After the start of a leadership transfer the
     * leader uses read rounds until its term ends. */
    RAFT_READS_BY_LEASE = 1,
};

struct raft_config {
    member_id_t id;
    uint64_t boot;  /* boot number of this start: durable, and larger than all earlier ones */
    struct rng rng; /* random stream for election timeouts */
    int64_t heartbeat_ns;
    int64_t election_ns; /* the minimum T of the election timeout, which is drawn from [T, 2T) */
    /* How much of the first election timeout counts as elapsed at the start, so that a new member
     * campaigns earlier. */
    int64_t initial_elapsed_ns;
    bool pre_vote;
    bool check_quorum;
    enum raft_read_mode read_mode;
    int64_t lease_margin_ns;
    uint32_t append_entries_max; /* maximum number of entries in one append */
    /* Maximum size of the payloads in one append; a single larger entry is allowed. */
    uint64_t append_bytes_max;
    uint32_t inflight_max; /* maximum number of unacknowledged appends to a follower */
    /* Maximum total size of the unacknowledged appends to a follower; it ignores further ones. */
    uint64_t inflight_bytes_max;
    /* Maximum size of the payloads in a leader's log that are not committed. */
    uint64_t uncommitted_bytes_max;
    uint32_t reads_max; /* maximum number of reads that wait */
    /* Maximum memory of the log, about. Beyond it, entries that are applied and durable are kept
     * only on the host's disk; see raft_message.entries. */
    uint64_t log_memory_max;
};

/* Sets etcd's defaults: heartbeats every 100 ms, an election timeout of 1 s, pre-vote,
 * check-quorum, read rounds, appends of 1 MiB, 512 unacknowledged appends. The whole log is kept in
 * memory. */
void raft_config_init(struct raft_config *config, member_id_t id, uint64_t boot);
/* Returns ERR_INVALID if the fields contradict each other. */
int raft_config_check(const struct raft_config *config) MUST_CHECK;

/* What the member has read from its disk. Borrowed during raft_new, which copies the payloads. */
struct raft_start {
    struct raft_hard_state hard;
    /* Index of the snapshot from which the state machine was restored; 0: there is none. */
    index_t snapshot_index;
    term_t snapshot_term;
    /* The configuration that was active at snapshot_index; NULL: an empty one. Applying the later
     * entries again gives the later configurations. */
    const struct raft_conf *conf;
    /* consecutive entries of the log, which may include spilled ones and some up to snapshot_index
     */
    const struct raft_entry *entries;
    size_t entry_count;
    /* If not 0, some entries up to this index were durable and are now corrupt. This member may
     * have acknowledged them. Until its log is durable and committed up to this index again, it
     * neither votes nor campaigns, and acknowledges only entries that it has. */
    index_t recover_to;
    /* For a new cluster: payloads of conf entries (raft_conf_change_encode), the same on each of
     * its first members. They become the entries 1 to n of term 1 and are committed at once. The
     * log must be empty. */
    const struct slice *bootstrap;
    size_t bootstrap_count;
    /* Number of persists that the host made before the start; they used the tokens from 1 on. */
    uint64_t tokens_used;
};

struct raft;

/* Creates an engine. Returns ERR_INVALID if the configuration is invalid, ERR_CORRUPT if the data
 * in `start` contradict each other, ERR_PROTO if a conf entry cannot be decoded. */
int raft_new(struct mem *mem, const struct raft_config *config, const struct raft_start *start,
             struct raft **raft) MUST_CHECK;
void raft_free(struct raft *raft);

/* Processes one event. Overwrites `update`, which is valid until the next step. */
void raft_step(struct raft *raft, const struct raft_event *event, struct raft_update *update);

/* Returns the last entry that is not in memory. It is after raft_applied only if the log has begun
 * with spilled entries, or after RAFT_EVENT_SPILL; the host then applies entries from its disk. */
index_t raft_spilled(const struct raft *raft);
/* Returns the entry at `index`, which must be after raft_spilled. It is borrowed until the next
 * step. */
const struct raft_entry *raft_log_entry(const struct raft *raft, index_t index);
/* Returns the size of the payload of the entry at `index`, from raft_first to raft_last. */
size_t raft_log_size(const struct raft *raft, index_t index);
/* Index of the first entry of the log; earlier ones were compacted. */
index_t raft_first(const struct raft *raft);
index_t raft_last(const struct raft *raft);
/* Returns the term of the entry at `index`, which may also be the one before raft_first; 0 if it is
 * not in the log. */
term_t raft_log_term(const struct raft *raft, index_t index);

enum raft_role raft_role(const struct raft *raft);
term_t raft_term(const struct raft *raft);
member_id_t raft_vote(const struct raft *raft);
member_id_t raft_leader(const struct raft *raft);
index_t raft_commit(const struct raft *raft);
index_t raft_applied(const struct raft *raft);
index_t raft_durable(const struct raft *raft); /* index up to which the log is durable */
index_t
/* See raft_start.recover_to; 0 once the log is complete again. */
raft_recover_to(const struct raft *raft);
const struct raft_conf *raft_conf(const struct raft *raft);
/* True if this member was a voter and has applied its own removal. Until the host stops it, it goes
 * on voting and campaigning, and leading if it was the leader: the others may not know yet that the
 * removal is committed, and need it until then. */
bool raft_removed(const struct raft *raft);
/* Returns the index of the last conf entry that is not applied; 0 if there is none. */
index_t raft_pending_conf(const struct raft *raft);
/* Member to which leadership is being transferred; 0: none. */
member_id_t raft_transferee(const struct raft *raft);
/* Sequence number of the newest message that has forwarded proposals to a leader; 0: none. */
uint64_t raft_forward_seq(const struct raft *raft);

enum raft_progress_state {
    RAFT_PROBE = 0,
    RAFT_REPLICATE = 1,
    RAFT_SENDING_SNAPSHOT = 2
};

struct raft_progress {
    member_id_t id;
    bool learner;
    /* The member has answered since the last check of the quorum; always true for this member
     * itself. */
    bool recent_active;
    bool after_snapshot; /* it has needed a snapshot, and not all later entries were sent yet */
    /* By its newest answer to a heartbeat, it is loading a snapshot, and so cannot campaign. */
    bool loading;
    /* It has not acknowledged entries that are compacted, and is not just late with that. */
    bool needs_snapshot;
    enum raft_progress_state state;
    index_t match; /* index up to which the member's log is durable, as far as the leader knows */
    index_t next;
    int64_t heard_ns; /* time of the member's last answer to this leader; 0: there was none */
};

/* Fills in what a leader knows about the member `id`. Returns false if this member is not the
 * leader, or if `id` is not in the active configuration. */
bool raft_progress(const struct raft *raft, member_id_t id, struct raft_progress *progress);

const char *raft_role_name(enum raft_role role);

/* Asserts the invariants. The cost depends on the number of members, not on the length of the
 * log. */
void raft_check(const struct raft *raft);

#endif

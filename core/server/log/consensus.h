/* Raft and the entries that it commits. Private to core/server. */
#ifndef SERVER_CONSENSUS_H
#define SERVER_CONSENSUS_H

#include "node.h"

/* Defined in consensus.c. */
void consensus_start(struct server *server);
void consensus_step(struct server *server, struct raft_event *event);
void consensus_receive(struct server *server, member_id_t from, struct slice record);
void consensus_persisted(struct server *server, uint64_t token, index_t index, term_t term);
/* Sends the held records that wait neither for the disk nor for the keys any more. */
void consensus_release_held(struct server *server);
/* Proposes the payloads to raft. Returns RAFT_PROPOSE_*; sets *err if they are dropped. */
enum raft_propose_result consensus_propose(struct server *server, enum raft_entry_type type,
                                           const struct slice *payloads, size_t count, int *err);
bool consensus_is_leader(const struct server *server);
/* Appends the message to `record` as it is sent to members. */
void consensus_encode(const struct raft_message *message, struct buf *record);
/* Sends a record to the member, unless its link is down or its queue full. */
void consensus_send(struct server *server, member_id_t to, struct slice record);
void consensus_fini(struct server *server);

/* Defined in apply.c. */
void apply_committed(struct server *server);
/* Reads the change in a conf entry; false if it is malformed. The result borrows from the entry. */
bool apply_read_change(const struct raft_conf_change *conf, struct entry_head *head,
                       struct membership_change *change);

/* Defined in replay.c. */
#define REPLAY_BATCH_BYTES (UINT64_C(1024) * 1024)
/* Returns the entry after the last applied one, which must be committed; NULL until it has been
 * read from the disk. Valid until raft is stepped or the turn ends. */
const struct raft_entry *replay_next(const struct server *server);
/* True while the next entry to apply has to come from the disk. */
bool replay_is_running(const struct server *server);
bool replay_is_reading(const struct server *server);

/* Defined in late.c. */
/* Takes the message if it is an append whose entries are only on the disk, or one that must wait
 * for such an append. */
bool late_take(struct server *server, const struct raft_message *message);
/* Called at the end of a turn: begins to read the entries of such messages. */
void late_read(struct server *server);
/* Drops all such messages to the member; 0: to any. */
void late_drop(struct server *server, member_id_t to);

/* Defined in slow.c. */
/* Called when a persist with a sync is submitted to the disk, and when it has completed. */
void slow_disk_submitted(struct server *server, uint64_t token);
void slow_disk_completed(struct server *server, uint64_t token);
/* Called when raft's timer fires: transfers leadership if this member leads and its disk has
 * stalled. */
void slow_disk_look(struct server *server);
/* Returns the voter to which this member should transfer leadership because of its disk: the one
 * with the longest log among those that respond, load no snapshot and have the entry `needed`.
 * Returns 0 if there is none, if this member does not lead, or if it has transferred leadership for
 * such a reason less than ten election timeouts ago. */
member_id_t slow_disk_heir(const struct server *server, index_t needed);
void slow_disk_hand_on(struct server *server, member_id_t heir);

#endif

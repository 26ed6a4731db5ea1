/* Snapshots of a member. Private to core/server.
 *
 *   snapshot/take.c     writes the state to a file in steps, while the member serves requests
 *   snapshot/send.c     the leader sends pieces of the file to a lagging member that asks for them
 *   snapshot/receive.c  the lagging member receives the file and replaces its state
 *   snapshot/restore.c  reads the state from a file, at a start and after a transfer
 *   snapshot/load.c     loads the keys of a large received snapshot, after freeing the old ones
 *   snapshot/replace.c  takes another snapshot when the leader's newest one is corrupt
 *
 * All work is done in chunks, one in each turn, so nothing blocks. A file counts as a snapshot only
 * when it is complete and synced (storage/snapshot.h). */
#ifndef SERVER_SNAPSHOT_H
#define SERVER_SNAPSHOT_H

#include "base/list.h"
#include "mvcc/mvcc.h"
#include "raft/message.h"
#include "snapshot/wire.h"
#include "state/state.h"
#include "storage/snapshot.h"

struct server;

/* Size of a chunk of the key space. A turn encodes one chunk, which is then written at once. */
#define SNAPSHOT_CHUNK_BYTES (256u * 1024)
/* A snapshot is taken once this many bytes of payload are applied, even before --snapshot-count
 * entries are. If the state is larger, its size is the limit: writing it more often would cost more
 * than it saves. */
#define SNAPSHOT_LOG_BYTES (UINT64_C(64) * 1024 * 1024)
/* Maximum size of the old entries that are kept for lagging members. */
#define SNAPSHOT_CATCHUP_BYTES (UINT64_C(16) * 1024 * 1024)

struct snapshots {
    index_t index;        /* index of the newest durable snapshot; 0: none */
    index_t index_before; /* index of the previous snapshot, for use if the newest is corrupt */
    bool wanted;          /* a snapshot is to be taken although the log has not grown enough */
    index_t unreadable;   /* entries up to this one are of no use to lagging members; 0: none */
    index_t tried;        /* applied index at the last attempt to take a snapshot */
    uint64_t log_bytes; /* size of the payloads applied since the last attempt to take a snapshot */
    uint64_t peak_bytes; /* largest size of the key space since then */
    struct snapshot_take *take;
    struct snapshot_receive *receive;
    struct list sends;
    bool held; /* snapshot_hold has held back a message about a snapshot */
    /* Corrupt snapshots; see replace.c. Times are 0 if nothing has happened yet. */
    index_t corrupt;     /* index of a snapshot that is being replaced; 0: none */
    index_t replacement; /* index of the last snapshot that has replaced a corrupt one */
    int64_t replaced_ns; /* time at which a corrupt snapshot was noticed and another one wanted */
    struct storage_reader *inspected; /* reads a snapshot that a receiver has refused */
    index_t inspected_index;
    int64_t inspected_ns;
    /* The state and key space of a received snapshot, while raft decides whether to install it. */
    struct state *state;
    struct mvcc *mvcc;
};

void snapshots_init(struct server *server);
/* Cancels all work on snapshots, because the member stops. */
void snapshots_stop(struct server *server);

/* Defined in take.c. */
/* Called at the end of a turn: begins to take a snapshot if the log has grown enough, or one
 * is wanted. */
void snapshot_consider(struct server *server);
/* Called when entries up to `last` cannot be read from the log: members that need them get a
 * snapshot, which is taken if there is none that covers them. */
void snapshot_replace_log(struct server *server, index_t last);
/* Cancels the snapshot that is being taken, because a received one replaces the key space. */
void snapshot_take_outrun(struct server *server);
/* Called when more of the log is durable: a finished snapshot may wait for this before it
 * counts. */
void snapshot_log_durable(struct server *server);

/* Defined in send.c. */
/* Returns the index of the snapshot that the member is being sent; 0: none. */
index_t snapshot_being_sent(struct server *server, member_id_t to);
/* True if raft's message about the snapshot at that index must not be sent, because another
 * snapshot is being taken and this one is corrupt, or older than the cluster epoch that began in
 * this log. A new member that starts from such an old snapshot could find itself the only voter in
 * it, and lead. */
bool snapshot_hold(struct server *server, index_t index);
/* Called when taking a snapshot has ended: raft tries again to send messages that snapshot_hold has
 * held back. */
void snapshot_release(struct server *server);
/* Prepares the snapshot at (index, term) for a member to which raft has sent the message about
 * it. */
void snapshot_send(struct server *server, member_id_t to, index_t index, term_t term);
void snapshot_asked(struct server *server, member_id_t from, struct slice body);
/* Stops sending snapshots, because this member is not the leader. */
void snapshot_send_end_all(struct server *server);
/* Called when the link to the member is down. raft offers the snapshot again later. */
void snapshot_send_lost(struct server *server, member_id_t to);
/* Called when a link to the member is up, before raft is notified. If the member has not asked for
 * the offered snapshot yet, the offer may be lost with an earlier link, so raft repeats it. If
 * it has, it must ask again soon. */
void snapshot_offer_again(struct server *server, member_id_t to);
/* Handles the receiver's report on how the transfer has ended. */
void snapshot_send_ended(struct server *server, member_id_t from, const struct snapshot_end *end);

/* Defined in receive.c. */
/* Handles a message RAFT_SNAPSHOT. Returns false if raft can take the message at once, because this
 * member has all entries of the snapshot. Otherwise the message is kept until the snapshot has been
 * received, or ignored, and the leader has to offer the snapshot again. */
bool snapshot_offered(struct server *server, const struct raft_message *message,
                      struct slice record);
void snapshot_piece_came(struct server *server, member_id_t from, struct slice body);
void snapshot_end_came(struct server *server, member_id_t from, struct slice body);
/* Gives up a transfer whose index the log has reached. The member takes no snapshot of its own
 * while it receives one. */
void snapshot_receive_outrun(struct server *server);
/* Cancels the transfer, because the member stops. */
void snapshot_receive_end(struct server *server);
/* Replaces the state by that of the received snapshot, which raft has just installed. */
void snapshot_installed(struct server *server, index_t index, term_t term);

/* Defined in restore.c. */
struct snapshot_restore;
enum restore_extent {
    RESTORE_ALL,
    RESTORE_WITHOUT_KEYS, /* validates the keys but does not keep them; the result is a stand-in */
};
/* Restores the state from the snapshot at `index`. Then calls `done` once: with status 0, the state
 * and the key space, or with an error and a text. `done` takes ownership of the key space; the
 * state is freed when `done` returns, unless snapshot_adopt has taken it. */
struct snapshot_restore *
snapshot_restore(struct server *server, index_t index, enum restore_extent extent,
                 void (*done)(struct server *server, int status, const struct snapshot_head *head,
                              struct state *state, struct mvcc *mvcc, const char *words));
/* Cancels the restore without calling `done`. NULL is allowed. */
void snapshot_restore_cancel(struct snapshot_restore *restore);
/* Replaces the server's state by the restored one, and takes ownership of `state` and `mvcc`.
 * Updates the list of peers. */
void snapshot_adopt(struct server *server, struct state *state, struct mvcc *mvcc);
/* Replaces only the key space, and takes ownership of `mvcc`. */
void snapshot_replace_keys(struct server *server, struct mvcc *mvcc);

/* Defined in load.c. */
/* True while server->mvcc is a stand-in: its keys and history must not be read, and no entry may be
 * applied. */
bool snapshot_is_loading(const struct server *server);
/* True if this member may be a learner, and has installed a snapshot whose keys are not loaded yet.
 * Until they are, the leader must not learn how far its log has come. */
bool snapshot_delays_acknowledgements(const struct server *server);

/* Defined in replace.c. */
/* Called when the snapshot could not be opened or read for a member that needs it, with the reason.
 * Takes another snapshot if this is the newest one. */
void snapshot_is_corrupt(struct server *server, index_t index, int err, const char *where);
/* True if the newest snapshot is corrupt and another one is to replace it, perhaps at the same
 * index. */
bool snapshot_is_replaced(const struct snapshots *snapshots);
/* Called when a receiver has refused the snapshot: reads the file, and replaces the snapshot if the
 * file is corrupt. */
void snapshot_inspect(struct server *server, index_t index);

/* Defined in retire.c. */
/* Frees the store in steps. NULL is allowed. */
void retire(struct server *server, struct mvcc *mvcc);
bool retire_is_done(const struct server *server);

#endif

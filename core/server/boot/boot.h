/* The start of a member. Private to core/server. */
#ifndef SERVER_BOOT_H
#define SERVER_BOOT_H

#include "node.h"

/* Defined in boot.c. */
void server_boot(struct server *server);
/* Creates the log and continues the start with it. Its first entries are the initial members of a
 * new cluster; there are none if the member joins an existing cluster. */
void boot_create(struct server *server, uint64_t cluster_id, member_id_t id);

/* Cancels the start because the member stops. */
void boot_cancel(struct server *server);

/* Reads the certificate files if the flags ask for TLS. If that fails, ends the program and returns
 * false. Defined in secure.c. */
bool secure_open(struct server *server);

/* Defined in repair.c. */
/* Prepares the recovery of corrupt entries, if there are any. False if they cannot be recovered;
 * the server then stops. */
bool repair_plan(struct server *server, const struct storage_boot *boot, struct raft_start *start);

/* Finds the members in DNS and sets --initial-cluster. Then calls `found` with a copy of `boot`,
 * which is freed when that returns; or server_fatal, if DNS has no record of this member. Defined
 * in srv.c. */
void srv_start(struct server *server, const struct storage_boot *boot,
               void (*found)(struct server *server, const struct storage_boot *boot));
void srv_cancel(struct server *server);

/* Defined in initial.c. */
/* Begins the first start of a member of a new cluster. Later calls boot_create, or server_fatal if
 * the flags are invalid. */
void initial_start(struct server *server);
void initial_cancel(struct server *server);
/* Encodes the first log entries of a new cluster: one for each initial member, in the order of
 * their IDs. Returns their number, at most MEMBERS_MAX. The payloads point into `bytes`. */
size_t initial_payloads(struct server *server, struct buf *bytes, struct slice *payloads);
/* Returns true if --initial-cluster has the member `id`, to which a log without entries belongs.
 * Otherwise stops the server. */
bool initial_has(struct server *server, member_id_t id);
/* Returns true and stops the server if the flags show that the log belongs to another member. */
bool initial_excludes(struct server *server, const struct storage_boot *boot);
/* Like initial_excludes, but with the member list of a restored snapshot. */
bool initial_excludes_restored(struct server *server, const struct membership *members);

/* Asks the members of an existing cluster for its member list, which has this member's ID. Then
 * calls boot_create, or server_fatal if no member gives a valid list. Defined in join.c. */
void join_start(struct server *server);
/* Begins to dial the members in the list that join_start received. Entries of the log correct the
 * list later. Also notes whether it has this member as a voter. */
void join_dial(struct server *server);
void join_free(struct server *server);

/* Defined in force.c. */
/* Copies the result of storage_open, which is needed until the snapshot is restored. Free with
 * mem_free. */
struct storage_boot *force_keep(struct server *server, const struct storage_boot *boot);
/* Plans the entries that --force-new-cluster adds to the log; server->members must be the member
 * list at boot->snapshot_index. Returns false if --force-new-cluster is ignored. If it returns
 * true, `start` describes the planned log, from which raft is created; raft must not be stepped
 * before the entries of force_write are durable. */
bool force_plan(struct server *server, const struct storage_boot *boot, struct raft_start *start);
/* Persists the planned entries in one atomic write. */
void force_write(struct server *server);
/* Frees the plan of force_plan. */
void force_free(struct server *server);

struct epoch_entry {
    index_t index;
    uint64_t epoch;
};

struct epoch_entries {
    struct epoch_entry *items;
    size_t count;
    size_t cap;
};

/* Lists the committed entries after the snapshot that begin a cluster epoch. The caller frees
 * list->items. */
void force_list_epochs(struct mem *mem, const struct raft_start *start, struct epoch_entries *list);
/* Sets server->begun to the newest cluster epoch of the restored state and these entries. */
void force_find_epoch(struct server *server, const struct epoch_entries *list);

/* Defined in publish.c. */
void publish_start(struct server *server);
/* Repeats a publication that was sent to a former leader. Call it after requests_unpark. */
void publish_leader_elected(struct server *server);
void publish_applied(struct server *server);
/* Begins to serve clients. */
void publish_serve(struct server *server);

#endif

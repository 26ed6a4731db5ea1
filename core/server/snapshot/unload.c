/* Frees the key space before a received snapshot is restored, so that only one is in memory.
 *
 *   LOADED --> SAVING --own snapshot durable--> FREEING --> UNLOADED --installed--> LOADED
 *                                                              |
 *                                              not installed   `--> RELOADING --> LOADED
 *
 * The member first takes a snapshot of its own, and applies no entries until it has keys again. If
 * the received snapshot is invalid or raft does not install it, the keys are restored from that
 * file. The rest of the state stays in memory, and raft keeps running.
 *
 * Clients are served as usual until FREEING. Then calls that need keys wait (read_await_keys), and
 * watches get no events. Other calls see the revision and size of the old keys. */
#include "base/assert.h"
#include "base/probe.h"
#include "node.h"

/* A smaller key space is not worth an additional snapshot. */
#define STORE_BYTES_MIN (UINT64_C(4) * 1024 * 1024)
/* Disk space that the additional snapshot must leave, well above that of the NOSPACE alarm. */
#define SPACE_LEFT_BYTES (UINT64_C(128) * 1024 * 1024)

enum unload_state {
    KEYS_LOADED,
    KEYS_SAVING,
    KEYS_FREEING,
    KEYS_UNLOADED,
    KEYS_RELOADING,
};

struct unload {
    enum unload_state state;
    bool has_tried; /* the member's own snapshot was begun */
    void (*done)(struct server *server);
    struct snapshot_restore *restore;
    unsigned failures; /* of attempts to restore the old keys */
};

static struct unload *state_of(const struct server *server)
{
    return server->features[FEATURE_unload];
}

bool unload_is_active(const struct server *server)
{
    return state_of(server)->state != KEYS_LOADED;
}

bool unload_lacks_keys(const struct server *server)
{
    return unload_is_active(server) && state_of(server)->state != KEYS_SAVING;
}

static bool is_worthwhile(const struct server *server, index_t index, uint64_t file_bytes)
{
    uint64_t size = mvcc_size(server->mvcc);
    /* The free space may have been queried before the transfer and before the last own snapshot. */
    bool has_space = storage_space(server->storage) >= file_bytes + 2 * size + SPACE_LEFT_BYTES;
    /* The pages of the discovery service read keys without waiting. */
    bool needs_keys = server->config.discovery_service && server->published;
    return server->phase == SERVER_RUNNING && !needs_keys && server->commit < index &&
           size >= STORE_BYTES_MIN && has_space && membership_voters(&server->members) > 0;
}

void unload_begin(struct server *server, index_t index, uint64_t file_bytes,
                  void (*done)(struct server *server))
{
    ASSERT(!unload_is_active(server));
    if (is_worthwhile(server, index, file_bytes)) {
        *state_of(server) = (struct unload){.state = KEYS_SAVING, .done = done};
    } else {
        done(server);
    }
}

void unload_end(struct server *server, bool installed)
{
    struct unload *unload = state_of(server);
    if (unload->state == KEYS_UNLOADED) {
        unload->state = installed ? KEYS_LOADED : KEYS_RELOADING;
    }
}

static void save(struct server *server)
{
    struct unload *unload = state_of(server);
    const struct snapshots *snapshots = &server->snapshots;
    if (snapshots->take != NULL || server->txn != NULL || mvcc_unfinished(server->mvcc)) {
        return;
    }
    if (snapshots->index == server->applied && !snapshot_is_replaced(snapshots)) {
        PROBE("server.keys_unloaded");
        unload->state = KEYS_FREEING;
        snapshot_replace_keys(server, mvcc_new_stand_in(server->mvcc));
        server_hurry(server);
    } else if (!unload->has_tried) {
        unload->has_tried = true;
        snapshot_take(server);
    } else {
        unload->state = KEYS_LOADED; /* the snapshot has failed, so the keys stay in memory */
        unload->done(server);
    }
}

static void reloaded(struct server *server, int status, const struct snapshot_head *head,
                     struct state *state, struct mvcc *mvcc, const char *words)
{
    (void)head;
    (void)state;
    struct unload *unload = state_of(server);
    unload->restore = NULL;
    if (status == 0) {
        snapshot_replace_keys(server, mvcc);
        unload->state = KEYS_LOADED;
    } else if (++unload->failures < SERVER_READ_ATTEMPTS) {
        LOG_REPEATED(server->env, WARN, 1, 0, "cannot read a snapshot; retrying", log_err(status),
                     log_str("where", words));
    } else {
        LOG(server->env, ERROR,
            "cannot restore the snapshot of this member's own keys; check the disk and start the "
            "member again",
            log_err(status), log_str("where", words));
        stop_now(server, 1);
    }
}

static void turn(struct server *server)
{
    struct unload *unload = state_of(server);
    if (server->phase >= SERVER_REMOVED) {
        return;
    }
    if (unload->state == KEYS_SAVING) {
        save(server);
    } else if (unload->state == KEYS_FREEING && retire_is_done(server)) {
        unload->state = KEYS_UNLOADED;
        unload->done(server);
    } else if (unload->state == KEYS_RELOADING && unload->restore == NULL &&
               retire_is_done(server)) {
        PROBE("server.keys_reloaded");
        unload->restore = snapshot_restore(server, server->applied, reloaded);
    }
}

static void stop(struct server *server)
{
    snapshot_restore_cancel(state_of(server)->restore);
    state_of(server)->restore = NULL;
}

const struct feature feature_unload = {
    .state_bytes = sizeof(struct unload), .turn = turn, .stop = stop};

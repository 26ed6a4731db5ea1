/* Restores the state from a snapshot file, one chunk in each turn. The contents are validated,
 * because checksums only show that the bytes are unchanged, not that a correct member wrote them.
 * With RESTORE_WITHOUT_KEYS the whole file is read, too, but checks that need the keys in memory
 * are left out (mvcc_load_stand_in). */
#include "auth/access.h"
#include "base/assert.h"
#include "base/fmt.h"
#include "base/probe.h"
#include "lease/leases.h"
#include "links/links.h"
#include "mvcc/lease.h"
#include "node.h"
#include "rpc/txn.h"
#include "state/conf.h"

struct snapshot_restore {
    struct server *server;
    struct storage_reader *reader;
    void (*done)(struct server *server, int status, const struct snapshot_head *head,
                 struct state *state, struct mvcc *mvcc, const char *words);
    struct snapshot_head head;
    struct state state;
    bool has_state;
    struct mvcc_loader *loader;
};

static void release(struct snapshot_restore *restore)
{
    if (restore->loader != NULL) {
        retire(restore->server, mvcc_load_abandon(restore->loader));
    }
    state_fini(&restore->state);
    if (restore->reader != NULL) {
        storage_reader_close(restore->reader);
    }
    mem_free(restore->server->env->mem, restore);
}

void snapshot_restore_cancel(struct snapshot_restore *restore)
{
    if (restore != NULL) {
        release(restore);
    }
}

static void fail(struct snapshot_restore *restore, int err, const char *words)
{
    PROBE("server.snapshot_not_restored");
    restore->done(restore->server, err, NULL, NULL, NULL, words);
    release(restore);
}

static void take_member(struct snapshot_restore *restore, struct slice bytes)
{
    const struct snapshot_head *head = &restore->head;
    struct raft_conf conf;
    int rv = state_decode(&restore->state, bytes);
    state_conf(&restore->state.members, &conf);
    if (rv != 0) {
        fail(restore, rv, "the snapshot's list of members cannot be read");
    } else if (restore->state.index != head->index || restore->state.term != head->term ||
               restore->state.members.cluster_id != head->cluster_id ||
               restore->state.members.epoch != head->epoch ||
               !raft_conf_equal(&head->conf, &conf)) {
        fail(restore, ERR_CORRUPT, "the snapshot's state does not match its header");
    } else {
        restore->has_state = true;
        storage_reader_next(restore->reader);
    }
}

/* Grants the snapshot's leases in the key space. Returns false if keys have other ones. */
static bool grant_leases(struct snapshot_restore *restore, struct mvcc *mvcc)
{
    list_each (it, &restore->state.leases.all) {
        int rv = mvcc_lease_grant(mvcc, container_of(it, struct lease, link)->id);
        ASSERT(rv == 0);
    }
    return mvcc_leases_are_whole(mvcc);
}

static void end(struct snapshot_restore *restore)
{
    struct mvcc *mvcc = NULL;
    int rv = restore->has_state ? mvcc_load_end(restore->loader, &mvcc) : ERR_CORRUPT;
    restore->loader = restore->has_state ? NULL : restore->loader;
    if (rv != 0) {
        fail(restore, rv, "the snapshot's keys are incomplete or inconsistent");
        return;
    }
    if (!mvcc_is_stand_in(mvcc) && !grant_leases(restore, mvcc)) {
        mvcc_free(mvcc);
        fail(restore, ERR_CORRUPT, "the snapshot's keys have leases that it does not contain");
        return;
    }
    restore->done(restore->server, 0, &restore->head, &restore->state, mvcc, "");
    release(restore);
}

static void chunk(void *data, int status, uint32_t type, struct slice bytes)
{
    struct snapshot_restore *restore = data;
    if (status != 0) {
        fail(restore, status, storage_reader_words(restore->reader));
    } else if (type == SNAPSHOT_TYPE_END) {
        end(restore);
    } else if (type == STATE_CHUNK_MEMBER && !restore->has_state) {
        take_member(restore, bytes);
    } else if (type == STATE_CHUNK_KEYS && restore->has_state) {
        int rv = mvcc_load_add(restore->loader, bytes);
        if (rv != 0) {
            fail(restore, rv, "the snapshot's keys cannot be read");
        } else {
            storage_reader_next(restore->reader);
        }
    } else {
        fail(restore, ERR_CORRUPT, "the snapshot has a chunk of an unexpected kind");
    }
}

static void opened(void *data, int status, const struct snapshot_head *head, uint64_t size)
{
    struct snapshot_restore *restore = data;
    (void)size;
    if (status != 0) {
        fail(restore, status, storage_reader_words(restore->reader));
        return;
    }
    restore->head = *head;
    storage_reader_next(restore->reader);
}

static void closed(void *data)
{
    (void)data; /* nothing to do: the restore was freed when the reader began to close */
}

static const struct storage_reader_events reader_events = {
    .opened = opened, .chunk = chunk, .closed = closed};

static bool has_lease(int64_t id, void *ctx)
{
    const struct snapshot_restore *restore = ctx;
    return lessor_find(&restore->state.leases, id) != NULL;
}

struct snapshot_restore *
snapshot_restore(struct server *server, index_t index, enum restore_extent extent,
                 void (*done)(struct server *server, int status, const struct snapshot_head *head,
                              struct state *state, struct mvcc *mvcc, const char *words))
{
    struct snapshot_restore *restore = mem_zalloc(server->env->mem, 1, sizeof(*restore));
    restore->server = server;
    restore->done = done;
    state_init(&restore->state, server->env->mem);
    if (extent == RESTORE_ALL) {
        restore->loader = mvcc_load_new(server->env->mem);
    } else {
        restore->loader =
            mvcc_load_stand_in(server->env->mem, mvcc_live(server->mvcc), has_lease, restore);
    }
    restore->reader = storage_open_snapshot(server->storage, index, &reader_events, restore);
    return restore;
}

void snapshot_replace_keys(struct server *server, struct mvcc *mvcc)
{
    snapshot_take_outrun(server);
    features_replacing(server);
    txn_abandon(server);
    retire(server, server->mvcc);
    server->mvcc = mvcc;
    server->applied_in_turn = true;
}

void snapshot_adopt(struct server *server, struct state *state, struct mvcc *mvcc)
{
    snapshot_replace_keys(server, mvcc);
    membership_fini(&server->members);
    server->members = state->members;
    membership_init(&state->members, server->env->mem);
    server->members_hash = membership_hash(&server->members);
    peers_enter_epoch(&server->peers, server->members.epoch);
    server->alarms = state->alarms;
    leases_adopt(server, &state->leases);
    access_adopt(server, &state->auth);
    server->commit = state->index;
    server->applied = state->index;
    server->applied_told = state->index;
    server->applied_term = state->term;
    server->bootstrap_count = 0;
    server->snapshots.index_before = server->snapshots.index;
    server->snapshots.index = state->index;
    server->snapshots.tried = state->index;
    server->snapshots.log_bytes = 0;
    server->snapshots.peak_bytes = mvcc_size(mvcc);
    level_decided(server, slice_str(state->cluster_version));
    members_sync_peers(server);
    peers_recheck(&server->peers);
}

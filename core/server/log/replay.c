/* Reads the committed entries that a restarted member applies again. The log after a snapshot can
 * be as large as the state, so a boot keeps only its newest payloads in memory (storage/spill.c).
 * The others are read from the disk, one batch at a time. Raft runs meanwhile. */
#include "base/probe.h"
#include "log/consensus.h"
#include "node.h"

struct replay {
    struct raft_entry *entries; /* the batch, followed by its payloads; NULL: there is none */
    /* The entries of the batch, or those that are being read. */
    index_t first;
    size_t count;
    bool reading;
    unsigned failures; /* of reads in a row */
};

static struct replay *state_of(const struct server *server)
{
    return server->features[FEATURE_replay];
}

static void drop_batch(struct server *server)
{
    mem_free(server->env->mem, state_of(server)->entries);
    state_of(server)->entries = NULL;
}

bool replay_is_running(const struct server *server)
{
    return server->applied < raft_spilled(server->raft);
}

bool replay_is_reading(const struct server *server)
{
    return state_of(server)->reading;
}

const struct raft_entry *replay_next(const struct server *server)
{
    const struct replay *replay = state_of(server);
    index_t index = server->applied + 1;
    if (!replay_is_running(server)) {
        return raft_log_entry(server->raft, index);
    }
    if (replay->entries == NULL || index >= replay->first + replay->count) {
        return NULL;
    }
    return &replay->entries[index - replay->first];
}

static void keep_batch(struct server *server, const struct raft_entry *entries)
{
    struct replay *replay = state_of(server);
    size_t bytes = 0;
    for (size_t i = 0; i < replay->count; i++) {
        bytes += sizeof(*entries) + entries[i].payload.len;
    }
    replay->entries = mem_alloc(server->env->mem, bytes);
    uint8_t *to = (uint8_t *)(replay->entries + replay->count);
    for (size_t i = 0; i < replay->count; i++) {
        struct slice payload = entries[i].payload;
        replay->entries[i] = entries[i];
        replay->entries[i].payload.ptr = to;
        if (payload.len > 0) {
            memcpy(to, payload.ptr, payload.len);
        }
        to += payload.len;
    }
}

static void batch_read(void *data, int status, const struct raft_entry *entries)
{
    struct server *server = data;
    struct replay *replay = state_of(server);
    replay->reading = false;
    if (server->phase >= SERVER_REMOVED || !replay_is_running(server)) {
        return; /* the member stops, or a received snapshot has replaced the log */
    }
    if (status == 0) {
        replay->failures = 0;
        keep_batch(server, entries);
    } else if (++replay->failures < SERVER_READ_ATTEMPTS) {
        LOG_REPEATED_ABOUT(server->env, WARN, ABOUT_LOG_UNREADABLE, 1, 0,
                           "cannot read entries of the log again; retrying",
                           log_u64("first", replay->first), log_err(status));
    } else {
        LOG(server->env, ERROR,
            "cannot read committed entries from the WAL; check the disk and start the member again",
            log_u64("first", replay->first), log_u64("entries", replay->count), log_err(status));
        stop_now(server, 1);
    }
    server_hurry(server);
}

static void read_batch(struct server *server)
{
    struct replay *replay = state_of(server);
    PROBE("server.replay_from_disk");
    /* Entries that the leader has sent meanwhile wait on the disk, too. */
    struct raft_event event = {.type = RAFT_EVENT_SPILL};
    consensus_step(server, &event);
    index_t last = server->applied;
    for (size_t bytes = 0; bytes < REPLAY_BATCH_BYTES && last < raft_spilled(server->raft);) {
        bytes += sizeof(struct raft_entry) + raft_log_size(server->raft, ++last);
    }
    replay->first = server->applied + 1;
    replay->count = (size_t)(last - server->applied);
    replay->reading = true;
    storage_read_entries(server->storage, replay->first, replay->count, batch_read);
}

static void turn(struct server *server)
{
    if (!replay_is_running(server)) {
        drop_batch(server);
        return;
    }
    /* Storage reads for one caller at a time; late.c is the other one. */
    if (server->halted || replay_next(server) != NULL || replay_is_reading(server) ||
        server->late_count > 0) {
        return;
    }
    drop_batch(server);
    if (mvcc_compact_pending(server->mvcc) && !mvcc_compact_held(server->mvcc)) {
        /* Entries are replayed much faster than they were written. With its usual pauses, a
         * compaction would fall behind, and the store would grow larger than it ever was. */
        (void)mvcc_compact_step(server->mvcc, server->config.compact_batch);
        server_hurry(server);
    } else {
        read_batch(server);
    }
}

const struct feature feature_replay = {
    .state_bytes = sizeof(struct replay), .turn = turn, .fini = drop_batch};

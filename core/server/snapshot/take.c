/* Takes snapshots. A snapshot shows the state at one applied index: the members are encoded at
 * once, and the key space is read by a walk, while newer revisions are written.
 *
 *   log has grown --> one chunk in each turn --> file durable --> log durable that far --> taken
 *
 * The last wait is rare. An entry may be applied because other members have it, before the copy of
 * this member is durable, and a snapshot must not count before the entries that it covers are
 * durable (raft/event.h). */
#include "auth/access.h"
#include "base/assert.h"
#include "base/macros.h"
#include "base/probe.h"
#include "lease/leases.h"
#include "log/consensus.h"
#include "node.h"
#include "observe.h"
#include "rpc/rpc.h"
#include "state/conf.h"

/* Compactions that have freed less than this cause no snapshot. */
#define SHRUNK_BYTES_MIN (UINT64_C(16) * 1024 * 1024)

struct snapshot_take {
    struct server *server;
    struct storage_sink *sink; /* writes the file; NULL once the file is durable */
    /* Reads the key space; NULL: a received snapshot has cancelled this one, and the file is being
     * aborted. */
    struct mvcc_walk *walk;
    struct snapshot_head head;
    struct buf member; /* the first chunk of the file, kept until it is written */
    bool begun;
    uint64_t state_hash;
    uint64_t state_parts;
    revision_t revision;
    int64_t start_ns;
    uint64_t bytes;
};

static void free_take(struct snapshot_take *take)
{
    struct server *server = take->server;
    server->snapshots.take = NULL;
    mvcc_walk_free(take->walk);
    buf_fini(&take->member);
    mem_free(server->env->mem, take);
}

static void more(void *data)
{
    struct snapshot_take *take = data;
    struct buf chunk;
    if (!take->begun) {
        take->begun = true;
        take->bytes += take->member.len;
        storage_sink_chunk(take->sink, STATE_CHUNK_MEMBER, buf_slice(&take->member));
        return;
    }
    buf_init(&chunk, take->server->env->mem);
    mvcc_walk_next(take->walk, SNAPSHOT_CHUNK_BYTES, &chunk);
    if (chunk.len > 0) {
        take->bytes += chunk.len;
        storage_sink_chunk(take->sink, STATE_CHUNK_KEYS, buf_slice(&chunk));
    } else {
        storage_sink_finish(take->sink);
    }
    buf_fini(&chunk);
}

/* Returns the entry after which a follower needs the log: the end of the snapshot that it is being
 * sent, or its last entry. 0 unless it is catching up from a snapshot. */
static index_t needed_after(struct server *server, member_id_t id)
{
    struct raft_progress progress;
    if (!raft_progress(server->raft, id, &progress) || !progress.after_snapshot) {
        return 0;
    }
    if (progress.state == RAFT_SENDING_SNAPSHOT) {
        return snapshot_being_sent(server, id);
    }
    if (peers_up_since(&server->peers, id) < 0) {
        return 0;
    }
    return progress.state == RAFT_PROBE ? progress.next - 1 : progress.match;
}

/* Lowers the last entry to compact, so that followers that are catching up need no further
 * snapshot. The additional entries may have twice the size of the state: then a snapshot is
 * cheaper, and a follower that is slower than the writes cannot fill the disk. */
static index_t spare_followers(struct server *server, index_t last)
{
    index_t least = last;
    uint64_t bytes = 0;
    for (; least >= raft_first(server->raft); least--) {
        bytes += raft_log_size(server->raft, least);
        if (bytes > 2 * mvcc_size(server->mvcc)) {
            break;
        }
    }
    for (size_t i = 0; i < server->members.count; i++) {
        index_t needed = needed_after(server, server->members.members[i]->id);
        if (needed != 0 && needed >= least && needed < last) {
            PROBE("server.entries_kept_for_follower");
            last = needed;
        }
    }
    return last;
}

/* Returns the last entry that a lagging member need not get from the log, because it gets a
 * snapshot. */
static index_t compact_to(struct server *server, index_t snapshot)
{
    index_t index = snapshot;
    index_t first = raft_first(server->raft);
    index_t unreadable = server->snapshots.unreadable;
    uint64_t left = server->config.catchup_entries;
    uint64_t bytes = 0;
    while (index >= first && left > 0) {
        bytes += raft_log_size(server->raft, index);
        if (bytes > SNAPSHOT_CATCHUP_BYTES) {
            break;
        }
        left--;
        index--;
    }
    index = spare_followers(server, index);
    return unreadable > index && unreadable <= snapshot ? unreadable : index;
}

void snapshot_replace_log(struct server *server, index_t last)
{
    struct snapshots *snapshots = &server->snapshots;
    if (last > snapshots->index) {
        snapshots->unreadable = last;
        snapshots->wanted = true;
        return;
    }
    struct raft_event event = {
        .type = RAFT_EVENT_SNAPSHOT_TAKEN, .index = snapshots->index, .compact_to = last};
    consensus_step(server, &event);
}

static void observe_taken(const struct snapshot_take *take, index_t compact_to)
{
    struct obs_event event;
    memset(&event, 0, sizeof(event));
    event.kind = OBS_SNAPSHOT;
    event.member = take->server->id;
    event.snapshot.index = take->head.index;
    event.snapshot.term = take->head.term;
    event.snapshot.what = OBS_SNAPSHOT_TAKEN;
    event.snapshot.state_hash = take->state_hash;
    event.snapshot.state_parts = take->state_parts;
    event.snapshot.revision = take->revision;
    event.snapshot.first = compact_to + 1;
    env_observe(take->server->env, &event);
}

/* Records that the snapshot is durable, and gives up the log before it. */
static void advance(const struct snapshot_take *take)
{
    struct server *server = take->server;
    struct snapshots *snapshots = &server->snapshots;
    struct raft_event event = {.type = RAFT_EVENT_SNAPSHOT_TAKEN,
                               .index = take->head.index,
                               .term = take->head.term,
                               .conf = &take->head.conf};
    index_t corrupt = snapshot_is_replaced(snapshots) ? snapshots->index : 0;
    ASSERT(take->head.index > snapshots->index);
    if (corrupt == 0) {
        snapshots->index_before = snapshots->index;
    }
    snapshots->index = take->head.index;
    event.compact_to = compact_to(server, take->head.index);
    /* The disk keeps the entries after the previous intact snapshot, which is used if this one
     * becomes corrupt. */
    index_t forget =
        event.compact_to < snapshots->index_before ? event.compact_to : snapshots->index_before;
    observe_taken(take, event.compact_to);
    storage_snapshot_taken(server->storage, take->head.index, take->head.term, forget);
    if (corrupt != 0) {
        storage_snapshot_corrupt(server->storage, corrupt);
    }
    consensus_step(server, &event);
}

static void finish(struct snapshot_take *take)
{
    struct server *server = take->server;
    struct snapshots *snapshots = &server->snapshots;
    bool replaces = snapshot_is_replaced(snapshots);
    LOG(server->env, INFO, "took a snapshot", log_u64("index", take->head.index),
        log_u64("bytes", take->bytes),
        log_duration("took", env_now_ns(server->env) - take->start_ns));
    if (take->head.index == snapshots->index) {
        /* Only the file was replaced; the log refers to this index already. */
        PROBE("server.snapshot_file_replaced");
        observe_taken(take, raft_first(server->raft) - 1);
    } else {
        advance(take);
    }
    snapshots->replacement = replaces ? take->head.index : snapshots->replacement;
    snapshots->corrupt = 0;
    snapshots->inspected_index = 0; /* what was read of this index may be of the earlier file */
    free_take(take);
    snapshot_release(server);
}

void snapshot_log_durable(struct server *server)
{
    struct snapshot_take *take = server->snapshots.take;
    if (take != NULL && take->sink == NULL && take->walk != NULL &&
        raft_durable(server->raft) >= take->head.index) {
        finish(take);
    }
}

static void done(void *data, int status)
{
    struct snapshot_take *take = data;
    struct server *server = take->server;
    if (take->walk == NULL) {
        /* A received snapshot has cancelled this one, so the result of the write does not
         * matter. */
        free_take(take);
        return;
    }
    if (status != 0) {
        PROBE("server.snapshot_not_taken");
        LOG_ABOUT(server->env, WARN, ABOUT_SNAPSHOT_NOT_TAKEN,
                  "could not take a snapshot; the log keeps growing",
                  log_u64("index", take->head.index), log_err(status),
                  log_str("where", storage_sink_words(take->sink)));
        defragment_failed(server, take->head.index, status);
        free_take(take);
        snapshot_release(server);
        return;
    }
    take->sink = NULL;
    if (raft_durable(server->raft) < take->head.index) {
        PROBE("server.snapshot_waits_for_log");
        return;
    }
    finish(take);
}

void snapshot_take_outrun(struct server *server)
{
    struct snapshot_take *take = server->snapshots.take;
    if (take == NULL) {
        return;
    }
    PROBE("server.snapshot_outrun");
    mvcc_walk_free(take->walk);
    take->walk = NULL;
    if (take->sink != NULL) {
        storage_sink_abort(take->sink);
    } else {
        free_take(take);
    }
}

static const struct storage_sink_events sink_events = {.more = more, .done = done};

static void begin(struct server *server)
{
    struct env *env = server->env;
    struct snapshot_take *take = mem_zalloc(env->mem, 1, sizeof(*take));
    take->server = server;
    take->head.index = server->applied;
    take->head.term = server->applied_term;
    take->head.epoch = server->members.epoch;
    state_conf(&server->members, &take->head.conf);
    take->state_hash = server_state_hash(server, &take->state_parts);
    take->revision = mvcc_revision(server->mvcc);
    take->start_ns = env_now_ns(env);
    buf_init(&take->member, env->mem);
    state_encode(server->applied, server->applied_term, server->cluster_version, &server->alarms,
                 &leases_of(server)->lessor, &access_of(server)->store, &server->members,
                 &take->member);
    take->walk = mvcc_walk_new(server->mvcc);
    server->snapshots.take = take;
    take->sink = storage_write_snapshot(server->storage, &take->head, &sink_events, take);
}

/* True if compactions have freed a fifth of the key space. Without a new snapshot, a restart would
 * load all that data again, and keep its memory. */
static bool has_shrunk(const struct server *server)
{
    uint64_t size = mvcc_size(server->mvcc);
    return server->snapshots.peak_bytes >= size + MAX(size / 4, SHRUNK_BYTES_MIN) &&
           !mvcc_compact_pending(server->mvcc);
}

static bool is_due(const struct server *server)
{
    const struct snapshots *snapshots = &server->snapshots;
    if (has_shrunk(server)) {
        /* Perhaps at the same index, if the last one was taken during the compaction. */
        return true;
    }
    if (snapshots->wanted) {
        return server->applied > snapshots->index || snapshot_is_replaced(snapshots);
    }
    if (server->applied <= snapshots->tried) {
        return false;
    }
    uint64_t state = mvcc_size(server->mvcc);
    uint64_t enough = state > SNAPSHOT_LOG_BYTES ? state : SNAPSHOT_LOG_BYTES;
    /* If a cluster epoch begins in this log, new members have to start from a state after its
     * beginning. */
    bool begins = server->begun.last != 0 && snapshots->tried < server->begun.last &&
                  server->applied >= server->begun.last;
    return begins || server->applied - snapshots->tried >= server->config.snapshot_count ||
           snapshots->log_bytes >= enough;
}

void snapshot_consider(struct server *server)
{
    struct snapshots *snapshots = &server->snapshots;
    snapshot_receive_outrun(server);
    snapshots->peak_bytes = MAX(snapshots->peak_bytes, mvcc_size(server->mvcc));
    if (server->phase != SERVER_RUNNING || snapshots->take != NULL || snapshots->receive != NULL ||
        !is_due(server) || mvcc_unfinished(server->mvcc)) {
        return;
    }
    if (membership_voters(&server->members) == 0) {
        return; /* the first entries of a cluster are still being applied */
    }
    snapshots->wanted = false;
    snapshots->tried = server->applied;
    snapshots->log_bytes = 0;
    snapshots->peak_bytes = mvcc_size(server->mvcc);
    begin(server);
}

void snapshots_init(struct server *server)
{
    list_init(&server->snapshots.sends);
}

void snapshots_stop(struct server *server)
{
    /* storage_close ends sinks and readers without their events. */
    if (server->snapshots.take != NULL) {
        free_take(server->snapshots.take);
    }
    snapshot_receive_end(server);
    snapshot_send_end_all(server);
}

/* Maintenance.Snapshot: sends the state of this member as a stream, for a backup. quoratectl gets
 * the format of backup/backup.h, which all its versions can restore. All other clients get a
 * database of etcd (backup/database.h).
 *
 * The stream shows the state that is applied when it begins, by a walk, while the store
 * changes; it needs no quorum. Each chunk is made when the previous one has been sent, so a slow
 * client delays no other request and costs the memory of one chunk. But a walk delays compaction,
 * so a client that takes nothing for a while is cancelled if a compaction waits. */
#include "auth/access.h"
#include "backup/backup.h"
#include "backup/database.h"
#include "base/assert.h"
#include "base/probe.h"
#include "lease/leases.h"
#include "node.h"
#include "rpc/rpc.h"
#include "state/conf.h"

/* Size of the parts in which the stream is sent, as in etcd. */
#define BLOB_BYTES (32u * 1024)
/* Time that a client has to take BLOBS_AT_ONCE while a compaction waits, and while memory is short.
 * Otherwise it has any time. */
#define PATIENCE_NS        (60 * SEC_NS)
#define MEMORY_PATIENCE_NS (5 * PATIENCE_NS)
#define BLOBS_AT_ONCE      2
/* Memory for a stream: a chunk that ends with a large value, and a copy of each lease. */
#define STREAM_BYTES ((size_t)2 << 20)
#define LEASE_COST   100

struct streams {
    struct list running;
    struct list waiting;
    bool changed; /* a waiting stream may be able to begin */
};

struct snapshot_stream {
    struct pending pending;
    struct list link;
    /* The walk over the key space; NULL before it begins. It cannot begin while a deletion or a
     * transaction is partly applied. */
    struct mvcc_walk *walk;
    struct backup_writer *writer;
    struct backup_database *database; /* the backup as an etcd database; with it, `walk` is NULL */
    bool wants_database;
    bool complete;          /* `bytes` has the last chunk */
    struct env_timer again; /* calls send_next again if make_next has appended no bytes yet */
    struct buf bytes;       /* encoded chunk that is being sent */
    size_t at;              /* offset of its first unsent byte */
    index_t index;
    uint64_t sent;
    int64_t sent_ns; /* time of the last blob */
};

static struct streams *state_of(const struct server *server)
{
    return server->features[FEATURE_snapshot_stream];
}

static struct snapshot_stream *stream_of(struct pending *pending)
{
    return container_of(pending, struct snapshot_stream, pending);
}

static void end_stream(struct pending *pending, int err)
{
    struct snapshot_stream *stream = stream_of(pending);
    struct server *server = pending->server;
    (void)err;
    list_remove(&stream->link);
    server_hurry(server); /* a compaction may have waited for the stream */
    mvcc_walk_free(stream->walk);
    backup_writer_free(stream->writer);
    backup_database_free(stream->database);
    env_timer_stop(server->env, &stream->again);
    buf_fini(&stream->bytes);
    mem_free(server->env->mem, stream);
}

static void send_blobs(struct snapshot_stream *stream)
{
    struct slice rest = slice_from(buf_slice(&stream->bytes), stream->at);
    struct buf message;
    buf_init(&message, stream->pending.server->env->mem);
    for (int i = 0; i < BLOBS_AT_ONCE && rest.len > 0; i++) {
        size_t len = rest.len < BLOB_BYTES ? rest.len : BLOB_BYTES;
        Newerpb__SnapshotResponse response;
        newerpb__snapshot_response__init(&response);
        if (rpc_takes_newer_fields(stream->pending.call)) {
            response.version = pb_string(RPC_STORAGE_VERSION);
        }
        response.blob = pb_bytes(slice_of(rest.ptr, len));
        buf_clear(&message);
        pb_pack(&response.base, &message);
        port_call_send(stream->pending.call, buf_slice(&message));
        rest = slice_from(rest, len);
        stream->sent += len;
        stream->at += len;
    }
    buf_fini(&message);
    if (rest.len == 0) {
        buf_fini(&stream->bytes);
        stream->at = 0;
    }
}

/* Appends the next part of the backup to stream->bytes. Returns false if it was the last one. */
static bool make_next(struct snapshot_stream *stream)
{
    struct buf chunk;
    if (stream->database != NULL) {
        return backup_database_next(stream->database, SNAPSHOT_CHUNK_BYTES, &stream->bytes);
    }
    buf_init(&chunk, stream->pending.server->env->mem);
    bool more = mvcc_walk_next(stream->walk, SNAPSHOT_CHUNK_BYTES, &chunk);
    if (more) {
        backup_chunk(stream->writer, STATE_CHUNK_KEYS, buf_slice(&chunk), &stream->bytes);
    } else {
        backup_end(stream->writer, &stream->bytes);
    }
    buf_fini(&chunk);
    return more;
}

static void send_next(struct snapshot_stream *stream)
{
    struct server *server = stream->pending.server;
    if (stream->at == 0) {
        stream->complete = !make_next(stream);
    }
    if (stream->bytes.len == 0) {
        env_timer_set(server->env, &stream->again, env_now_ns(server->env));
        return;
    }
    send_blobs(stream);
    if (!stream->complete || stream->at > 0) {
        stream->sent_ns = env_now_ns(server->env);
        pending_set_deadline(&stream->pending, stream->sent_ns + PATIENCE_NS);
        return;
    }
    LOG_REPEATED(server->env, INFO, 10, 0, "sent a snapshot to a client",
                 log_u64("index", stream->index), log_u64("bytes", stream->sent));
    port_call_ok(pending_take(&stream->pending));
}

static void on_again(struct env_timer *timer)
{
    send_next(timer->data);
}

static void drained(struct pending *pending)
{
    send_next(stream_of(pending));
}

static int stalled(struct pending *pending)
{
    const struct server *server = pending->server;
    int64_t now_ns = env_now_ns(server->env);
    bool needed = budget_is_short(&server->clients.budget) &&
                  now_ns - stream_of(pending)->sent_ns >= MEMORY_PATIENCE_NS;
    if (!needed && !mvcc_compact_pending(server->mvcc)) {
        pending_set_deadline(pending, now_ns + PATIENCE_NS);
        return 0;
    }
    PROBE("server.snapshot_stream_stalled");
    LOG_REPEATED(pending->server->env, WARN, 1, 0,
                 "cancelled a snapshot for a client, because the client has stopped reading it",
                 log_u64("sent", stream_of(pending)->sent));
    return ERR_ETCD_TIMEOUT;
}

static void granted(struct pending *pending)
{
    state_of(pending->server)->changed = true;
}

static bool has_memory(struct snapshot_stream *stream)
{
    size_t leases = leases_of(stream->pending.server)->lessor.count;
    return pending_has_memory(&stream->pending, STREAM_BYTES + leases * LEASE_COST);
}

static const struct pending_hooks stream_hooks = {
    .end = end_stream, .expired = stalled, .drained = drained, .granted = granted};

/* Starts the walk, and encodes the header and the first chunk, which holds everything but the
 * keys. */
static void begin_backup(struct snapshot_stream *stream)
{
    struct server *server = stream->pending.server;
    struct rng rng = env_random(server->env, "server.backup");
    struct snapshot_head head = {.cluster_id = server->cluster_id,
                                 .member_id = server->id,
                                 .instance = server->instance,
                                 .epoch = server->members.epoch,
                                 .index = server->applied,
                                 .term = server->applied_term};
    struct buf state;
    state_conf(&server->members, &head.conf);
    buf_init(&state, server->env->mem);
    state_encode(server->applied, server->applied_term, server->cluster_version, &server->alarms,
                 &leases_of(server)->lessor, &access_of(server)->store, &server->members, &state);
    stream->walk = mvcc_walk_new(server->mvcc);
    stream->writer = backup_begin(server->env->mem, &head, (uint32_t)rng_u64(&rng), &stream->bytes);
    backup_chunk(stream->writer, STATE_CHUNK_MEMBER, buf_slice(&state), &stream->bytes);
    buf_fini(&state);
}

static void begin(struct snapshot_stream *stream)
{
    struct server *server = stream->pending.server;
    list_remove(&stream->link);
    list_push_back(&state_of(server)->running, &stream->link);
    stream->index = server->applied;
    if (!stream->wants_database) {
        begin_backup(stream);
        return;
    }
    const struct backup_database_state state = {.index = server->applied,
                                                .cluster_version = server->cluster_version,
                                                .alarms = &server->alarms,
                                                .leases = &leases_of(server)->lessor,
                                                .auth = &access_of(server)->store,
                                                .members = &server->members};
    stream->database = backup_database_new(server->env->mem, server->mvcc, &state);
}

static bool is_quoratectl(struct grpc_call *call)
{
    struct slice agent;
    return grpc_call_metadata(call, "user-agent", &agent) && slice_eq_str(agent, "grpc-quorate");
}

void rpc_snapshot_message(struct grpc_call *call, struct slice bytes)
{
    struct server *server = rpc_server(call);
    ProtobufCMessage *message =
        rpc_unpack(call, &etcdserverpb__snapshot_request__descriptor, bytes);
    if (message == NULL) {
        return;
    }
    pb_free(server->env->mem, message);
    if (access_refused_maintenance(call)) {
        return;
    }
    if (server->phase >= SERVER_REMOVED) {
        port_call_err(call, ERR_ETCD_STOPPED);
        return;
    }
    struct snapshot_stream *stream = mem_zalloc(server->env->mem, 1, sizeof(*stream));
    stream->wants_database = !is_quoratectl(call);
    stream->again.fire = on_again;
    stream->again.data = stream;
    buf_init(&stream->bytes, server->env->mem);
    list_push_back(&state_of(server)->waiting, &stream->link);
    state_of(server)->changed = true;
    pending_begin(&stream->pending, &stream_hooks, call);
    if (!has_memory(stream)) {
        PROBE("server.too_many_snapshot_streams");
    }
}

/* Starts the streams that waited for others, or until a deletion or a transaction was completely
 * applied. */
static void turn(struct server *server)
{
    struct streams *streams = state_of(server);
    if (!streams->changed || mvcc_unfinished(server->mvcc)) {
        return;
    }
    streams->changed = false;
    list_each_safe (it, &streams->waiting) {
        struct snapshot_stream *stream = container_of(it, struct snapshot_stream, link);
        if (has_memory(stream)) {
            begin(stream);
            send_next(stream);
        }
    }
}

static void replacing(struct server *server)
{
    list_each_safe (it, &state_of(server)->running) {
        pending_fail(&container_of(it, struct snapshot_stream, link)->pending, ERR_ETCD_TIMEOUT);
    }
}

static void init(struct server *server)
{
    list_init(&state_of(server)->running);
    list_init(&state_of(server)->waiting);
}

const struct feature feature_snapshot_stream = {
    .state_bytes = sizeof(struct streams), .init = init, .turn = turn, .replacing = replacing};

/* KV.Compact. When the entry is applied, every member refuses older revisions at once. Each member
 * then removes their data in short steps with pauses, so that requests never wait for it. A
 * physical compaction is answered when this member has removed the data. */
#include "base/assert.h"
#include "base/probe.h"
#include "node.h"
#include "observe.h"
#include "rpc/rpc.h"

/* A step of 1,000 records takes about half a millisecond, so pending work uses about a tenth of a
 * core. The first step starts without a pause, because most compactions are small. */
#define STEP_PAUSE_NS (4 * MS_NS)

struct compaction {
    struct env_timer timer; /* timer that starts the next step */
    struct list physicals;
};

/* A call for a physical compaction that is applied but not done yet. */
struct physical {
    struct pending pending;
    struct list link;
    uint64_t seq; /* number of the call's request, for the observer */
    revision_t revision;
};

static struct compaction *state_of(const struct server *server)
{
    return server->features[FEATURE_compaction];
}

static void answer(struct server *server, struct grpc_call *call)
{
    Etcdserverpb__ResponseHeader header;
    Etcdserverpb__CompactionResponse response;
    rpc_header(server, &header);
    etcdserverpb__compaction_response__init(&response);
    response.header = &header;
    rpc_answer(call, &response.base);
}

static void end_physical(struct pending *pending, int err)
{
    struct physical *wait = container_of(pending, struct physical, pending);
    if (err == ERR_CANCELED) {
        PROBE("server.physical_client_gone");
    }
    observe_answer(pending->server, wait->seq, (int)err_grpc(err));
    list_remove(&wait->link);
    mem_free(pending->server->env->mem, wait);
}

static const struct pending_hooks physical_hooks = {.end = end_physical};

static void answer_done(struct server *server)
{
    list_each_safe (it, &state_of(server)->physicals) {
        struct physical *wait = container_of(it, struct physical, link);
        if (wait->revision < mvcc_compact_done(server->mvcc)) {
            answer(server, pending_take(&wait->pending));
        }
    }
}

static void on_step(struct env_timer *timer)
{
    struct server *server = timer->data;
    bool more = mvcc_compact_step(server->mvcc, server->config.compact_batch);
    if (more && !mvcc_compact_held(server->mvcc)) {
        PROBE("server.compaction_in_pieces");
        /* The initial corruption check waits for this work, and no client is served before it. */
        int64_t pause_ns = corruption_is_checked(server) ? STEP_PAUSE_NS : 1;
        env_timer_set(server->env, timer, env_now_ns(server->env) + pause_ns);
    }
    answer_done(server);
}

/* Schedules the next step of removing compacted revisions. */
static void turn(struct server *server)
{
    struct env_timer *timer = &state_of(server)->timer;
    /* If a snapshot has replaced the store, the new one may already be compacted. */
    answer_done(server);
    if (!mvcc_compact_pending(server->mvcc) || mvcc_compact_held(server->mvcc) ||
        env_timer_is_set(timer)) {
        return;
    }
    env_timer_set(server->env, timer, env_now_ns(server->env));
}

static void init(struct server *server)
{
    struct compaction *compaction = state_of(server);
    compaction->timer.fire = on_step;
    compaction->timer.data = server;
    list_init(&compaction->physicals);
}

static void stop(struct server *server)
{
    env_timer_stop(server->env, &state_of(server)->timer);
}

const struct feature feature_compaction = {
    .state_bytes = sizeof(struct compaction), .init = init, .turn = turn, .stop = stop};

/* The RPC -------------------------------------------------------------------------------------- */

void compaction_answer(struct request *request, int err, revision_t revision, bool physical)
{
    struct server *server = request->server;
    struct grpc_call *call = request->call;
    if (call == NULL) {
        return; /* the client has disconnected, so no answer is needed */
    }
    if (err != 0) {
        rpc_fail(request, err);
        return;
    }
    request->call = NULL;
    if (!physical) {
        observe_answer(server, request->head.seq, GRPC_OK);
        answer(server, call);
        return;
    }
    /* The call now waits for the removal of old revisions and no longer belongs to a request. */
    struct physical *wait = mem_zalloc(server->env->mem, 1, sizeof(*wait));
    wait->seq = request->head.seq;
    wait->revision = revision;
    list_push_back(&state_of(server)->physicals, &wait->link);
    pending_begin(&wait->pending, &physical_hooks, call);
}

void compaction_message(struct grpc_call *call, struct slice bytes)
{
    struct server *server = rpc_server(call);
    if (rpc_refused_by_learner(call)) {
        return;
    }
    ProtobufCMessage *message =
        rpc_unpack(call, &etcdserverpb__compaction_request__descriptor, bytes);
    if (message == NULL) {
        return;
    }
    pb_free(server->env->mem, message);
    /* As in etcd, whether the revision can be compacted is decided when the entry is applied. */
    struct request *request = request_new(server, ENTRY_COMPACT, call);
    buf_add_slice(&request->payload, bytes);
    request_submit(request, rpc_deadline_ns(call, server_request_timeout_ns(server)));
}

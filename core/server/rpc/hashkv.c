/* Maintenance.HashKV and Hash: hashes the key space in steps, whatever its size. One hash runs at a
 * time. It ends all waits for the same revision; those for another revision wait for the next hash.
 * A running hash delays compaction, so pending compaction work is done before a hash begins. That
 * way neither can block the other for ever. */
#include "auth/access.h"
#include "base/assert.h"
#include "base/probe.h"
#include "node.h"
#include "rpc/rpc.h"

/* Bytes hashed in one step, which takes about a quarter of a millisecond. */
#define STEP_BYTES    524288
#define STEP_PAUSE_NS (MS_NS / 2)

struct hashing {
    struct mvcc_hashkv *hash; /* the hash that is being computed; NULL: there is none */
    struct env_timer timer;   /* timer that starts the next step */
    struct list waits;
};

static struct hashing *state_of(const struct server *server)
{
    return server->features[FEATURE_hashkv];
}

/* Discards the running hash. It starts again if calls still wait for it. */
static void restart(struct server *server)
{
    struct hashing *hashing = state_of(server);
    env_timer_stop(server->env, &hashing->timer);
    mvcc_hashkv_free(hashing->hash);
    hashing->hash = NULL;
}

static bool is_awaited(const struct hashing *hashing)
{
    list_each (it, &hashing->waits) {
        if (container_of(it, struct hash_wait, link)->current) {
            return true;
        }
    }
    return false;
}

void hashkv_ask(struct server *server, struct hash_wait *wait)
{
    wait->current = false;
    list_push_back(&state_of(server)->waits, &wait->link);
}

void hashkv_cancel(struct server *server, struct hash_wait *wait)
{
    list_remove(&wait->link);
    if (state_of(server)->hash != NULL && !is_awaited(state_of(server))) {
        restart(server);
    }
}

static void end_wait(struct hash_wait *wait, int err, const struct mvcc_hashkv_result *result)
{
    list_remove(&wait->link);
    wait->done(wait, err, result);
}

/* Begins the hash that the oldest wait asks for; all waits for the same revision share it. */
static void begin(struct server *server)
{
    struct hashing *hashing = state_of(server);
    revision_t revision = container_of(hashing->waits.next, struct hash_wait, link)->revision;
    int rv = mvcc_hashkv_new(server->mvcc, revision, &hashing->hash);
    list_each_safe (it, &hashing->waits) {
        struct hash_wait *wait = container_of(it, struct hash_wait, link);
        if (wait->revision == revision && rv != 0) {
            end_wait(wait, rv, NULL);
        } else {
            wait->current = wait->revision == revision;
        }
    }
}

static void end(struct server *server)
{
    struct hashing *hashing = state_of(server);
    struct mvcc_hashkv_result result = mvcc_hashkv_result(hashing->hash);
    mvcc_hashkv_free(hashing->hash);
    hashing->hash = NULL;
    list_each_safe (it, &hashing->waits) {
        struct hash_wait *wait = container_of(it, struct hash_wait, link);
        if (wait->current) {
            end_wait(wait, 0, &result);
        }
    }
}

static void on_step(struct env_timer *timer)
{
    struct server *server = timer->data;
    struct hashing *hashing = state_of(server);
    if (hashing->hash == NULL && !list_empty(&hashing->waits) && !mvcc_unfinished(server->mvcc)) {
        begin(server);
    }
    if (hashing->hash == NULL) {
        return; /* no call waits for a hash, or `turn` starts the next one later */
    }
    if (mvcc_hashkv_step(hashing->hash, STEP_BYTES)) {
        PROBE("server.hashkv_in_pieces");
        env_timer_set(server->env, timer, env_now_ns(server->env) + STEP_PAUSE_NS);
    } else {
        end(server);
    }
}

static void turn(struct server *server)
{
    struct hashing *hashing = state_of(server);
    if (list_empty(&hashing->waits) || env_timer_is_set(&hashing->timer)) {
        return;
    }
    if (hashing->hash == NULL && mvcc_unfinished(server->mvcc)) {
        return; /* a later turn tries again, when the deletion or transaction has ended */
    }
    bool work = mvcc_compact_pending(server->mvcc) && !mvcc_compact_held(server->mvcc);
    if (work) {
        PROBE("server.hashkv_after_compaction");
        return; /* a later turn tries again, when the compaction has ended */
    }
    env_timer_set(server->env, &hashing->timer, env_now_ns(server->env));
}

static void init(struct server *server)
{
    struct hashing *hashing = state_of(server);
    hashing->timer.fire = on_step;
    hashing->timer.data = server;
    list_init(&hashing->waits);
}

const struct feature feature_hashkv = {.state_bytes = sizeof(struct hashing),
                                       .init = init,
                                       .turn = turn,
                                       .replacing = restart,
                                       .stop = restart};

/* The RPCs ------------------------------------------------------------------------------------- */

struct hash_call {
    struct pending pending;
    struct hash_wait wait;
    bool of_revision; /* the call is HashKV, not Hash */
};

static void end_call(struct pending *pending, int err)
{
    struct hash_call *call = container_of(pending, struct hash_call, pending);
    if (err != 0) {
        hashkv_cancel(pending->server, &call->wait);
    }
    mem_free(pending->server->env->mem, call);
}

static const struct pending_hooks call_hooks = {.end = end_call};

static void answer(struct hash_wait *wait, int err, const struct mvcc_hashkv_result *result)
{
    struct hash_call *waiting = container_of(wait, struct hash_call, wait);
    const struct server *server = waiting->pending.server;
    Etcdserverpb__ResponseHeader header;
    Newerpb__HashKVResponse response;
    if (err != 0) {
        pending_fail(&waiting->pending, err);
        return;
    }
    rpc_header(server, &header);
    header.revision = result->revision;
    newerpb__hash_kvresponse__init(&response);
    response.header = &header;
    response.hash = result->hash;
    /* Without these fields, the message is a HashResponse, too. */
    response.compact_revision = waiting->of_revision ? result->compacted : 0;
    if (waiting->of_revision && rpc_takes_newer_fields(waiting->pending.call)) {
        response.hash_revision = wait->revision != 0 ? wait->revision : result->revision;
    }
    rpc_answer(pending_take(&waiting->pending), &response.base);
}

static void ask(struct grpc_call *call, struct slice bytes, bool of_revision)
{
    struct server *server = rpc_server(call);
    if (rpc_refused_by_learner(call)) {
        return;
    }
    const ProtobufCMessageDescriptor *type = of_revision ? &etcdserverpb__hash_kvrequest__descriptor
                                                         : &etcdserverpb__hash_request__descriptor;
    ProtobufCMessage *message = rpc_unpack(call, type, bytes);
    if (message == NULL) {
        return;
    }
    revision_t revision =
        of_revision ? ((const Etcdserverpb__HashKVRequest *)message)->revision : 0;
    pb_free(server->env->mem, message);
    if (access_refused_maintenance(call)) {
        return;
    }
    if (server->phase >= SERVER_REMOVED) {
        port_call_err(call, ERR_ETCD_STOPPED);
        return;
    }
    struct hash_call *waiting = mem_zalloc(server->env->mem, 1, sizeof(*waiting));
    waiting->of_revision = of_revision;
    waiting->wait.revision = revision;
    waiting->wait.done = answer;
    hashkv_ask(server, &waiting->wait);
    pending_begin(&waiting->pending, &call_hooks, call);
}

void hashkv_message(struct grpc_call *call, struct slice bytes)
{
    ask(call, bytes, true);
}

void hash_message(struct grpc_call *call, struct slice bytes)
{
    ask(call, bytes, false);
}

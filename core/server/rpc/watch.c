/* The gRPC service Watch: many watches on one stream. core/watch decides what each of them
 * receives; this file reads the requests and encodes the answers. Watches change no replicated
 * state, so each member serves them alone. */
#include "watch/watch.h"
#include "auth/access.h"
#include "base/assert.h"
#include "base/probe.h"
#include "grpc/wire.h"
#include "node.h"
#include "pb/json_stream.h"
#include "rpc/kvs.h"
#include "rpc/rpc.h"

/* Number of unread bytes at which a stream gets no further events. */
#define UNREAD_MAX ((size_t)64 * 1024)
/* Interval of watch_hub_hurry: a client that has stopped reading may delay a compaction for one
 * to two intervals. */
#define PATIENCE_NS (60 * SEC_NS)
/* Interval of progress notifications if the flag is 0, as in etcd. */
#define NOTIFY_NS (600 * SEC_NS)
/* Number of election timeouts after which a stream that requires a leader ends if there is none, as
 * in etcd. */
#define LEADERLESS_ELECTIONS 3

#define EVENTS_FIELD         11

struct watches {
    struct watch_hub *hub;
    struct env_timer hurry;
    struct rng rng;
};

struct watching {
    struct pending pending;
    struct watch_stream *stream;
    struct env_timer notify; /* timer of progress notifications; set when a watch wants them */
    int64_t notify_ns;       /* interval of progress notifications */
    bool needs_leader;
    uint64_t owed;     /* bytes of events that the response being written still lacks */
    uint64_t json_len; /* of all its events, each with the comma or the bracket after it */
    /* Answers that wait for the end of the response that is being written, each after its length (4
     * bytes). */
    struct buf answers;
    size_t answered; /* size of the answers without events that may be unread */
    struct access_wait login;
};

static struct watches *state_of(const struct server *server)
{
    return server->features[FEATURE_watch];
}

static struct watching *watching_of(struct pending *pending)
{
    return container_of(pending, struct watching, pending);
}

/* Answers -------------------------------------------------------------------------------------- */

static void init_response(const struct watching *watching, Etcdserverpb__ResponseHeader *header,
                          Etcdserverpb__WatchResponse *response, int64_t id)
{
    rpc_header(watching->pending.server, header);
    etcdserverpb__watch_response__init(response);
    response->header = header;
    response->watch_id = id;
}

/* Sends an answer without events, after the response that is being written, if any. */
static void answer(struct watching *watching, const Etcdserverpb__WatchResponse *response)
{
    struct buf *answers = &watching->answers;
    size_t size = pb_packed_size(&response->base);
    watching->answered += size;
    if (watching->owed > 0) {
        PROBE("server.watch_answer_waits");
        buf_add_u32(answers, (uint32_t)size);
        pb_pack(&response->base, answers);
        return;
    }
    protobuf_c_message_pack(&response->base, port_call_reserve(watching->pending.call, size));
}

static void send_waiting_answers(struct watching *watching)
{
    struct reader r = reader_of(buf_slice(&watching->answers));
    while (r.len > 0) {
        uint32_t len = read_u32(&r);
        port_call_send(watching->pending.call, read_bytes(&r, len));
    }
    buf_fini(&watching->answers);
}

static bool has_room(const struct watching *watching)
{
    struct grpc_call *call = watching->pending.call;
    size_t unread = grpc_call_pending(call);
    return unread < BUDGET_CALL_BYTES || (unread <= UNREAD_MAX && unread < port_call_room(call));
}

static size_t room(void *stream)
{
    const struct watching *watching = stream;
    return port_call_room(watching->pending.call);
}

static void encode(struct watch_batch *batch)
{
    size_t size = 0;
    for (size_t i = 0; i < batch->count; i++) {
        size += kvs_event_measure(&batch->events[i]);
    }
    uint8_t *to = buf_reserve(&batch->encoded, size);
    for (size_t i = 0; i < batch->count; i++) {
        to = kvs_event_write(to, EVENTS_FIELD, &batch->events[i]);
    }
    batch->encoded.len += size;
}

static bool on_send(void *stream, int64_t id, revision_t revision, struct watch_batch *batch)
{
    struct watching *watching = stream;
    Etcdserverpb__ResponseHeader header;
    Etcdserverpb__WatchResponse response;
    init_response(watching, &header, &response, id);
    header.revision = revision;
    if (batch->encoded.len == 0) {
        encode(batch);
    }
    watching->pending.server->counts.events += batch->count;
    size_t head = pb_packed_size(&response.base);
    uint8_t *to = port_call_reserve(watching->pending.call, head + batch->encoded.len);
    protobuf_c_message_pack(&response.base, to);
    memcpy(to + head, batch->encoded.ptr, batch->encoded.len);
    return has_room(watching);
}

static void on_preview(void *stream, const struct mvcc_event *event, uint64_t index)
{
    struct watching *watching = stream;
    if (grpc_call_wants_json_len(watching->pending.call)) {
        watching->json_len = (index > 0 ? watching->json_len : 0) + kvs_event_json_len(event) + 1;
    }
}

/* `head` is the encoded response without its events. */
static void tell_json_len(const struct watching *watching, struct slice head)
{
    struct pb_json_stream json;
    struct buf text;
    buf_init(&text, watching->pending.server->env->mem);
    pb_json_stream_init(&json, &etcdserverpb__watch_response__descriptor, head.len, &text);
    int rv = pb_json_stream_add(&json, head);
    ASSERT(rv == 0);
    grpc_call_set_json_len(watching->pending.call,
                           text.len + strlen(",\"events\":[") + watching->json_len);
    pb_json_stream_fini(&json);
    buf_fini(&text);
}

static void on_begin(void *stream, int64_t id, revision_t revision, uint64_t bytes, bool more)
{
    struct watching *watching = stream;
    struct grpc_call *call = watching->pending.call;
    Etcdserverpb__ResponseHeader header;
    Etcdserverpb__WatchResponse response;
    PROBE("server.watch_in_pieces");
    init_response(watching, &header, &response, id);
    header.revision = revision;
    response.fragment = more;
    size_t head = pb_packed_size(&response.base);
    port_call_announce(call, head + (size_t)bytes);
    uint8_t *to = port_call_piece(call, head);
    protobuf_c_message_pack(&response.base, to);
    if (grpc_call_wants_json_len(call)) {
        tell_json_len(watching, slice_of(to, head));
    }
    watching->owed = bytes;
}

static bool on_add(void *stream, const struct mvcc_event *event, size_t *done)
{
    struct watching *watching = stream;
    size_t left = kvs_event_measure(event) - *done;
    size_t most = room(watching);
    size_t len = left < most ? left : most;
    uint8_t *to = port_call_piece(watching->pending.call, len);
    ASSERT(watching->owed >= left);
    watching->owed -= len;
    if (*done == 0 && len == left) {
        kvs_event_write(to, EVENTS_FIELD, event);
    } else {
        kvs_event_write_part(&(struct kvs_part){to, *done, len}, EVENTS_FIELD, event);
    }
    *done = len < left ? *done + len : 0;
    if (len < left) {
        return false;
    }
    watching->pending.server->counts.events++;
    if (watching->owed == 0) {
        send_waiting_answers(watching);
    }
    return has_room(watching);
}

static bool is_reading(void *stream)
{
    const struct watching *watching = stream;
    const struct server *server = watching->pending.server;
    return !alarms_any(&server->alarms, ALARM_NOSPACE) &&
           port_call_was_read_since(watching->pending.call, env_now_ns(server->env) - PATIENCE_NS);
}

/* Reports the end of a watch whose events are compacted. As in etcd, the header has no revision. */
static void on_compacted(void *stream, int64_t id, revision_t compacted)
{
    struct watching *watching = stream;
    Etcdserverpb__ResponseHeader header;
    Etcdserverpb__WatchResponse response;
    PROBE("server.watch_compacted");
    init_response(watching, &header, &response, id);
    header.revision = 0;
    response.canceled = true;
    response.compact_revision = compacted;
    answer(watching, &response);
}

static void on_progress(void *stream, int64_t id, revision_t revision)
{
    struct watching *watching = stream;
    Etcdserverpb__ResponseHeader header;
    Etcdserverpb__WatchResponse response;
    init_response(watching, &header, &response, id);
    header.revision = revision;
    answer(watching, &response);
}

static void on_broken(void *stream, int err)
{
    struct watching *watching = stream;
    PROBE("server.watch_broken");
    if (err == ERR_LIMIT) {
        rpc_fail_too_long(pending_take(&watching->pending), (uint64_t)RPC_MESSAGE_MAX + 1);
    } else {
        pending_fail(&watching->pending, err);
    }
}

static const struct watch_sink sink = {.measure = kvs_event_measure,
                                       .send = on_send,
                                       .begin = on_begin,
                                       .preview = on_preview,
                                       .add = on_add,
                                       .room = room,
                                       .is_reading = is_reading,
                                       .compacted = on_compacted,
                                       .progress = on_progress,
                                       .broken = on_broken};

/* Requests ------------------------------------------------------------------------------------- */

static void notify_later(struct watching *watching)
{
    struct env *env = watching->pending.server->env;
    env_timer_set(env, &watching->notify, env_now_ns(env) + watching->notify_ns);
}

static void on_notify(struct env_timer *timer)
{
    struct watching *watching = timer->data;
    watch_stream_notify(watching->stream);
    notify_later(watching);
}

static void create(struct watching *watching, const Etcdserverpb__WatchCreateRequest *pb)
{
    struct watch_request request = {.id = pb->watch_id,
                                    .key = pb_slice(pb->key),
                                    .range_end = pb_slice(pb->range_end),
                                    .start_revision = pb->start_revision,
                                    .prev_kv = pb->prev_kv,
                                    .progress_notify = pb->progress_notify,
                                    .fragment = pb->fragment};
    for (size_t i = 0; i < pb->n_filters; i++) {
        request.no_put |= pb->filters[i] == ETCDSERVERPB__WATCH_CREATE_REQUEST__FILTER_TYPE__NOPUT;
        request.no_delete |=
            pb->filters[i] == ETCDSERVERPB__WATCH_CREATE_REQUEST__FILTER_TYPE__NODELETE;
    }
    Etcdserverpb__ResponseHeader header;
    Etcdserverpb__WatchResponse response;
    int64_t id = -1;
    struct slice key = request.key.len > 0 ? request.key : slice_of("", 1);
    struct buf reason;
    buf_init(&reason, watching->pending.server->env->mem);
    int rv = access_read(watching->pending.call, key, request.range_end);
    if (rv != 0) {
        /* Clients compare the whole text, to decide whether to log in again. */
        PROBE("server.watch_denied");
        buf_printf(&reason, "rpc error: code = %s desc = ", grpc_status_name((int)err_grpc(rv)));
    } else {
        rv = watch_create(watching->stream, watching->pending.server->mvcc, &request, &id);
    }
    init_response(watching, &header, &response, rv == 0 ? id : -1);
    response.created = true;
    if (rv != 0) {
        response.canceled = true;
        buf_add_str(&reason, err_text(rv));
        response.cancel_reason = pb_string(buf_cstr(&reason));
    } else if (pb->progress_notify && !env_timer_is_set(&watching->notify)) {
        notify_later(watching);
    }
    answer(watching, &response);
    buf_fini(&reason);
}

static void cancel(struct watching *watching, int64_t id)
{
    Etcdserverpb__ResponseHeader header;
    Etcdserverpb__WatchResponse response;
    if (watch_cancel(watching->stream, id)) {
        init_response(watching, &header, &response, id);
        response.canceled = true;
        answer(watching, &response);
    }
}

static void on_message(struct grpc_call *call, struct slice bytes)
{
    struct watching *watching = watching_of(pending_of(call));
    struct mem *mem = watching->pending.server->env->mem;
    ProtobufCMessage *message = NULL;
    pending_set_unused(&watching->pending, false);
    int rv = rpc_unpack_bytes(watching->pending.server, &etcdserverpb__watch_request__descriptor,
                              bytes, &message);
    if (rv != 0) {
        PROBE("server.watch_malformed");
        pending_fail(&watching->pending, rv);
        return;
    }
    const Etcdserverpb__WatchRequest *request = (const Etcdserverpb__WatchRequest *)message;
    switch (request->request_union_case) {
    case ETCDSERVERPB__WATCH_REQUEST__REQUEST_UNION_CREATE_REQUEST:
        create(watching, request->create_request);
        break;
    case ETCDSERVERPB__WATCH_REQUEST__REQUEST_UNION_CANCEL_REQUEST:
        cancel(watching, request->cancel_request->watch_id);
        break;
    case ETCDSERVERPB__WATCH_REQUEST__REQUEST_UNION_PROGRESS_REQUEST:
        watch_stream_ask_progress(watching->stream);
        break;
    default: break; /* as in etcd, an empty request has no answer */
    }
    pb_free(mem, message);
    server_hurry(watching->pending.server);
}

static void login_known(struct access_wait *wait)
{
    port_call_resume(container_of(wait, struct watching, login)->pending.call);
}

/* Requests wait while the client does not read its answers, and until this member knows the
 * client's token, or knows that it is invalid. */
static bool is_ready(struct grpc_call *call)
{
    struct watching *watching = watching_of(pending_of(call));
    /* Unread events do not count, because a single one may be larger than the limit. */
    size_t unread = watching->answers.len + grpc_call_pending(call);
    watching->answered = watching->answered < unread ? watching->answered : unread;
    if (watching->answered > port_call_room(call)) {
        PROBE("server.watch_answers_unread");
        return false;
    }
    return list_empty(&watching->login.link) && !access_must_wait(call, &watching->login);
}

/* The stream ----------------------------------------------------------------------------------- */

static void end(struct pending *pending, int err)
{
    struct watching *watching = watching_of(pending);
    struct env *env = pending->server->env;
    (void)err;
    env_timer_stop(env, &watching->notify);
    watch_stream_free(watching->stream);
    server_hurry(pending->server); /* a compaction may have waited for the stream */
    buf_fini(&watching->answers);
    list_remove(&watching->login.link);
    mem_free(env->mem, watching);
}

static void drained(struct pending *pending)
{
    if (watch_stream_drained(watching_of(pending)->stream)) {
        server_hurry(pending->server);
    }
}

/* Sets the deadline of the call. It is shorter if the client requires a leader and there is
 * none. */
static void leader_changed(struct pending *pending)
{
    const struct server *server = pending->server;
    int64_t deadline_ns = grpc_call_deadline_ns(pending->call);
    if (watching_of(pending)->needs_leader && server->leader == 0) {
        int64_t patience_ns = LEADERLESS_ELECTIONS * server->config.election_ns;
        int64_t until_ns = env_now_ns(server->env) + patience_ns;
        deadline_ns = until_ns < deadline_ns ? until_ns : deadline_ns;
    }
    pending_set_deadline(pending, deadline_ns);
}

static int expired(struct pending *pending)
{
    const struct server *server = pending->server;
    bool by_client = env_now_ns(server->env) >= grpc_call_deadline_ns(pending->call);
    return by_client ? ERR_DEADLINE : ERR_ETCD_NO_LEADER;
}

static const struct pending_hooks hooks = {
    .end = end, .expired = expired, .drained = drained, .leader_changed = leader_changed};

static void on_start(struct grpc_call *call)
{
    struct server *server = rpc_server(call);
    struct slice needed;
    if (rpc_refused_by_learner(call) || rpc_refused_without_leader(call)) {
        return;
    }
    struct watches *watches = state_of(server);
    struct watching *watching = mem_zalloc(server->env->mem, 1, sizeof(*watching));
    buf_init(&watching->answers, server->env->mem);
    list_init(&watching->login.link);
    watching->login.ready = login_known;
    watching->needs_leader =
        grpc_call_metadata(call, "hasleader", &needed) && slice_eq_str(needed, "true");
    watching->stream = watch_stream_new(watches->hub, watching);
    watching->notify.fire = on_notify;
    watching->notify.data = watching;
    /* A random part makes streams that began together send their notifications at different
     * times. */
    int64_t interval_ns = server->config.watch_notify_ns;
    interval_ns = interval_ns > 0 ? interval_ns : NOTIFY_NS;
    watching->notify_ns = interval_ns + rng_range(&watches->rng, 0, interval_ns / 10);
    pending_begin(&watching->pending, &hooks, call);
    pending_set_unused(&watching->pending, true);
    leader_changed(&watching->pending);
}

static const struct grpc_method methods[] = {
    {.name = "Watch",
     .client_streams = true,
     .server_streams = true,
     .start = on_start,
     .ready = is_ready,
     .message = on_message,
     .drained = rpc_drained,
     .canceled = rpc_canceled},
};

const struct grpc_service rpc_watch = {"etcdserverpb.Watch", methods, 1};

/* The feature ---------------------------------------------------------------------------------- */

static void on_hurry(struct env_timer *timer)
{
    const struct server *server = timer->data;
    watch_hub_hurry(state_of(server)->hub, server->mvcc);
    if (alarms_any(&server->alarms, ALARM_NOSPACE)) {
        /* All writers wait for the compaction, so leave no time for progress. */
        watch_hub_hurry(state_of(server)->hub, server->mvcc);
    }
}

static void init(struct server *server)
{
    struct watches *watches = state_of(server);
    struct env *env = server->env;
    /* etcd divides responses at the size of the largest request that it accepts. */
    uint64_t fragment_bytes = (uint64_t)server->config.request_bytes_max + GRPC_MESSAGE_SLACK;
    watches->hub = watch_hub_new(env->mem, &sink, fragment_bytes);
    watch_hub_limit_steps(watches->hub, server->config.turn_keys_max);
    watches->hurry.fire = on_hurry;
    watches->hurry.data = server;
    watches->rng = env_random(env, "server.watch");
}

static void turn(struct server *server)
{
    struct watches *watches = state_of(server);
    struct env *env = server->env;
    if (snapshot_is_loading(server)) {
        return; /* the watches continue from the history of the next key space */
    }
    if (watch_hub_turn(watches->hub, server->mvcc)) {
        server_hurry(server);
    }
    if (watch_hub_stats(watches->hub).large > 0 && !env_timer_is_set(&watches->hurry)) {
        env_timer_set(env, &watches->hurry, env_now_ns(env) + PATIENCE_NS);
    }
}

static void replacing(struct server *server)
{
    /* After this error clients begin a new stream. */
    watch_hub_leave_store(state_of(server)->hub, ERR_ETCD_TIMEOUT);
}

static void stop(struct server *server)
{
    env_timer_stop(server->env, &state_of(server)->hurry);
}

static void fini(struct server *server)
{
    watch_hub_free(state_of(server)->hub);
}

const struct feature feature_watch = {.state_bytes = sizeof(struct watches),
                                      .init = init,
                                      .fini = fini,
                                      .turn = turn,
                                      .replacing = replacing,
                                      .stop = stop};

struct watch_stats watch_stats_of(const struct server *server)
{
    return watch_hub_stats(state_of(server)->hub);
}

void watches_check(const struct server *server)
{
    watch_hub_check(state_of(server)->hub);
}

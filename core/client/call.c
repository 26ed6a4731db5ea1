/* Calls: the queue, deadlines, attempts and results. */
#include "base/assert.h"
#include "base/probe.h"
#include "client/event.h"
#include "client/policy.h"
#include "private.h"

static void report(const struct client_call *call, struct client_event event)
{
    struct observer *observer = call->client->env->observer;
    if (observer != NULL && observer->call != NULL) {
        event.call = call;
        event.method = call->method;
        observer->call(observer, &event);
    }
}

static void report_queued(const struct client_call *call)
{
    report(call, (struct client_event){.kind = CLIENT_QUEUED,
                                       .bytes = buf_slice(&call->request),
                                       .repeated = call->sent,
                                       .needs_leader = call->needs_leader});
}

static void report_sent(const struct client_call *call, const struct endpoint *endpoint,
                        const struct conn *conn)
{
    const struct login *login = &call->client->login;
    report(call, (struct client_event){.kind = CLIENT_SENT,
                                       .endpoint = endpoint->name,
                                       .connection_age_ns = conn->started_ns - conn->dialled_ns,
                                       .left_ns = call->deadline_ns - conn->started_ns,
                                       .user = login->token.len > 0 ? login->user : NULL,
                                       .login = &login->call});
}

static void report_abandoned(const struct client_call *call, enum grpc_status status,
                             struct slice text)
{
    report(call, (struct client_event){.kind = CLIENT_ABANDONED, .status = status, .bytes = text});
}

static void detach(struct client_call *call)
{
    env_timer_stop(call->client->env, &call->timer);
    list_remove(&call->link);
    call->state = CALL_IDLE;
    call->rpc = NULL;
}

static void finish(struct client_call *call, enum grpc_status status)
{
    detach(call);
    call->status = status;
    buf_fini(&call->request);
    call->done(call);
}

/* Ends a call with an error of the client itself, which is in call->text. */
static void give_up(struct client_call *call, enum grpc_status status)
{
    report_abandoned(call, status, buf_slice(&call->text));
    finish(call, status);
}

/* Ends a call because its deadline has passed or the client was closed. The error texts are those
 * of Go's package context, which etcdctl prints without a prefix. */
static void finish_context(struct client_call *call, int err)
{
    buf_clear(&call->text);
    buf_add_str(&call->text, err == ERR_DEADLINE ? err_text(err) : "context canceled");
    if (err == ERR_DEADLINE && call->state == CALL_QUEUED) {
        client_explain(call->client, &call->text);
    }
    give_up(call, err_grpc(err));
}

static void finish_ok(struct client_call *call, struct slice bytes)
{
    if (call->message != NULL) {
        finish(call, GRPC_OK);
        return;
    }
    struct mem *mem = call->client->mem;
    int err = pb_unpack(mem, call->method->response, bytes, &pb_limits_response, &call->response);
    if (err == 0) {
        finish(call, GRPC_OK);
        return;
    }
    PROBE("client.bad_answer");
    buf_clear(&call->text);
    client_error_text(GRPC_INTERNAL, slice_str("grpc: failed to unmarshal the received message"),
                      &call->text);
    finish(call, GRPC_INTERNAL);
}

static void finish_too_large(struct client_call *call)
{
    PROBE("client.request_too_large");
    buf_printf(&call->text,
               "rpc error: code = ResourceExhausted desc = trying to send message larger than max "
               "(%zu vs. %zu)",
               call->request.len, CLIENT_SEND_BYTES_MAX);
    give_up(call, GRPC_RESOURCE_EXHAUSTED);
}

static void enqueue(struct client_call *call)
{
    list_remove(&call->link);
    call->state = CALL_QUEUED;
    call->rpc = NULL;
    list_push_back(&call->client->queued, &call->link);
}

static void wake(struct env_timer *timer);

static void arm(struct client_call *call, int64_t at_ns)
{
    struct env *env = call->client->env;
    if (at_ns == INT64_MAX) {
        env_timer_stop(env, &call->timer);
    } else {
        env_timer_set(env, &call->timer, at_ns);
    }
}

/* Tells the balancer that a call has failed on this connection, unless its endpoint has another
 * connection by now. */
static void blame(const struct conn *conn, enum grpc_status status)
{
    if (conn->endpoint != NULL && conn->client->balancer->failed != NULL &&
        policy_is_unhealthy(status)) {
        conn->client->balancer->failed(conn->endpoint);
    }
}

static void retry_later(struct client_call *call)
{
    struct client *client = call->client;
    int64_t wait_ns =
        policy_retry_wait_ns(call->attempts, client->endpoint_count, &client->retry_rng);
    PROBE("client.retry");
    report_queued(call);
    call->state = CALL_RETRYING;
    call->rpc = NULL;
    call->retry_ns = env_now_ns(client->env) + wait_ns;
    arm(call, call->retry_ns < call->deadline_ns ? call->retry_ns : call->deadline_ns);
}

/* Makes another attempt at once, which does not count as a retry. */
static void resend(struct client_call *call)
{
    call->attempts--;
    report_queued(call);
    enqueue(call);
    arm(call, call->deadline_ns);
    calls_send(call->client);
}

/* Handles the result of one attempt to make a call: ends the call, or plans another attempt. */
static void attempt_done(struct grpc_rpc *rpc, const struct grpc_result *result)
{
    struct client_call *call = grpc_rpc_user(rpc);
    if (call == NULL || call->rpc != rpc) {
        return; /* this attempt was abandoned: its call has ended, or has made another one */
    }
    ASSERT(call->state == CALL_OPEN);
    bool ok = result->status == GRPC_OK;
    report(call, (struct client_event){.kind = CLIENT_FINISHED,
                                       .status = result->status,
                                       .bytes = ok ? result->response : result->text,
                                       .unprocessed = result->unprocessed});
    if (ok) {
        finish_ok(call, result->response);
        return;
    }
    /* No server has acted on the request, so it is sent once more, as grpc-go does. This is not a
     * retry by the policy. */
    if (result->unprocessed && !call->resent && !call->streamed && !call->client->closing) {
        PROBE("client.resend_unprocessed");
        call->resent = true;
        resend(call);
        return;
    }
    blame(grpc_rpc_ctx(rpc), result->status);
    if (!call->client->closing && !call->streamed &&
        login_again(call, result->status, result->text)) {
        resend(call);
        return;
    }
    /* A learner has not acted on the request, so even a write may go to another endpoint, as in
     * etcd 3.4.32. */
    bool misdirected = call->client->endpoint_count > 1 &&
                       slice_eq_str(result->text, err_text(ERR_ETCD_LEARNER_RPC));
    if (!call->client->closing && !call->streamed &&
        policy_may_retry(call->method->repeatable || misdirected, result->status, call->attempts)) {
        retry_later(call);
        return;
    }
    buf_clear(&call->text);
    client_error_text(result->status, result->text, &call->text);
    finish(call, result->status);
}

static void attempt_message(struct grpc_rpc *rpc, struct slice bytes)
{
    struct client_call *call = grpc_rpc_user(rpc);
    if (call != NULL && call->rpc == rpc) {
        call->streamed = true;
        report(call, (struct client_event){.kind = CLIENT_MESSAGE_IN, .bytes = bytes});
        call->message(call, bytes);
    }
}

const struct grpc_rpc_events call_events = {.done = attempt_done};
const struct grpc_rpc_events stream_events = {.message = attempt_message, .done = attempt_done};

/* Cancels the attempt that the call has open. attempt_done ignores its result. */
static void abandon(struct client_call *call, int err)
{
    struct grpc_rpc *rpc = call->rpc;
    if (rpc == NULL) {
        return;
    }
    struct conn *conn = grpc_rpc_ctx(rpc);
    call->rpc = NULL;
    grpc_rpc_cancel(rpc, err);
    client_conn_flush(conn);
}

static void wake(struct env_timer *timer)
{
    struct client_call *call = timer->data;
    struct client *client = call->client;
    if (call->request.len > CLIENT_SEND_BYTES_MAX) {
        finish_too_large(call);
        return;
    }
    if (env_now_ns(client->env) >= call->deadline_ns) {
        PROBE("client.deadline");
        const struct conn *conn = call->rpc != NULL ? grpc_rpc_ctx(call->rpc) : NULL;
        abandon(call, ERR_DEADLINE);
        if (conn != NULL) {
            blame(conn, GRPC_DEADLINE_EXCEEDED);
        }
        finish_context(call, ERR_DEADLINE);
        return;
    }
    ASSERT(call->state == CALL_RETRYING);
    enqueue(call);
    arm(call, call->deadline_ns);
    calls_send(client);
}

void calls_send(struct client *client)
{
    while (!list_empty(&client->queued)) {
        struct client_call *call = login_first(client);
        if (call != NULL && call->state != CALL_QUEUED) {
            return; /* the call that logs in is open, or waits for its next attempt */
        }
        struct endpoint *endpoint = client->balancer->pick(client);
        if (endpoint == NULL) {
            return;
        }
        if (call == NULL) {
            call = container_of(client->queued.next, struct client_call, link);
        }
        if (!call->sent && client_is_ready(client, call->prefers)) {
            endpoint = &client->endpoints[call->prefers - 1];
        }
        struct conn *conn = endpoint->conn;
        int err = client_conn_start(conn, call);
        if (err != 0) {
            /* The session has ended, but its endpoint still counts as ready, because the loss was
             * not reported yet. */
            client_conn_close(conn);
            continue;
        }
        list_remove(&call->link);
        list_push_back(&client->others, &call->link);
        call->state = CALL_OPEN;
        call->sent = true;
        call->attempts++;
        report_sent(call, endpoint, conn);
        client_conn_flush(conn);
    }
}

void calls_refuse(struct client *client, enum grpc_status status, struct slice text)
{
    struct list refused;
    list_init(&refused);
    list_splice_back(&refused, &client->queued);
    while (!list_empty(&refused)) {
        struct client_call *call = container_of(refused.next, struct client_call, link);
        buf_clear(&call->text);
        buf_add_slice(&call->text, text);
        call->no_login = true;
        give_up(call, status);
    }
}

void calls_cancel_all(struct client *client)
{
    while (!list_empty(&client->queued) || !list_empty(&client->others)) {
        struct list *head = list_empty(&client->queued) ? &client->others : &client->queued;
        struct client_call *call = container_of(head->next, struct client_call, link);
        abandon(call, ERR_CANCELED);
        finish_context(call, ERR_CANCELED);
    }
}

void client_start(struct client *client, struct client_call *call,
                  const struct client_method *method, const ProtobufCMessage *request,
                  int64_t deadline_ns)
{
    ASSERT(!client->closing);
    ASSERT(call->state == CALL_IDLE);
    ASSERT(call->done != NULL);
    ASSERT(request->descriptor == method->request);
    client_call_fini(call);
    call->client = client;
    call->method = method;
    call->deadline_ns = deadline_ns;
    call->status = GRPC_OK;
    call->sent = false;
    call->streamed = false;
    call->resent = false;
    call->no_login = false;
    call->relogged = false;
    call->attempts = 0;
    call->rpc = NULL;
    call->timer.fire = wake;
    call->timer.data = call;
    buf_init(&call->request, client->mem);
    buf_init(&call->text, client->mem);
    pb_pack(request, &call->request);
    list_init(&call->link);
    report_queued(call);
    if (call->request.len > CLIENT_SEND_BYTES_MAX) {
        call->state = CALL_RETRYING;
        list_push_back(&client->others, &call->link);
        arm(call, env_now_ns(client->env));
        return;
    }
    enqueue(call);
    arm(call, deadline_ns);
    if (deadline_ns > env_now_ns(client->env)) {
        calls_send(client);
    }
}

bool client_send(struct client_call *call, const ProtobufCMessage *message)
{
    ASSERT(call->talks && message->descriptor == call->method->request);
    if (call->state != CALL_OPEN) {
        return false;
    }
    size_t size = pb_packed_size(message);
    uint8_t *bytes = grpc_rpc_reserve(call->rpc, size);
    protobuf_c_message_pack(message, bytes);
    report(call, (struct client_event){.kind = CLIENT_MESSAGE_OUT, .bytes = slice_of(bytes, size)});
    client_conn_flush(grpc_rpc_ctx(call->rpc));
    return true;
}

void client_pause(struct client_call *call, bool on)
{
    if (call->state == CALL_OPEN) {
        client_conn_pause(grpc_rpc_ctx(call->rpc), on);
        report(call, (struct client_event){.kind = on ? CLIENT_PAUSED : CLIENT_RESUMED});
    }
}

void client_cancel(struct client_call *call)
{
    if (call->state == CALL_IDLE) {
        return;
    }
    abandon(call, ERR_CANCELED);
    report_abandoned(call, GRPC_CANCELED, slice_str("context canceled"));
    detach(call);
    buf_fini(&call->request);
}

void client_call_fini(struct client_call *call)
{
    ASSERT(call->state == CALL_IDLE);
    if (call->client == NULL) {
        return;
    }
    /* The client may be freed already, so the allocator is taken from the text; it exists as
     * long as the env. */
    struct mem *mem = call->text.mem;
    pb_free(mem, call->response);
    call->response = NULL;
    buf_fini(&call->text);
}

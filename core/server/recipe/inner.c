#include "recipe/inner.h"

#include "auth/access.h"
#include "base/assert.h"
#include "node.h"
#include "rpc/rpc.h"

static void on_ready(struct env_timer *timer)
{
    struct inner *inner = timer->data;
    struct mem *mem = inner->env->mem;
    struct slice bytes;
    struct slice text;
    enum grpc_status status;
    ProtobufCMessage *message = NULL;
    if (inner->paused) {
        return;
    }
    if (inner->payer != NULL &&
        !pending_has_memory(inner->payer, grpc_local_next_len(inner->local))) {
        return;
    }
    if (grpc_local_next(inner->local, &bytes)) {
        int rv = pb_unpack(mem, inner->method->output, bytes, &pb_limits_response, &message);
        ASSERT(rv == 0);
        grpc_local_drop_message(inner->local);
        env_timer_set(inner->env, timer, env_now_ns(inner->env));
        if (inner->payer != NULL) {
            pending_return_memory(inner->payer);
        }
        inner->answered(inner, message);
        pb_free(mem, message);
    } else if (grpc_local_ended(inner->local, &status, &text)) {
        inner->answered(inner, NULL);
    }
}

/* Processes the answer in a later turn, because the method that has sent it is still running. */
static void on_grown(void *data)
{
    struct inner *inner = data;
    env_timer_set(inner->env, &inner->ready, env_now_ns(inner->env));
}

void inner_begin(struct inner *inner, struct grpc_call *client,
                 const ProtobufCServiceDescriptor *service, const char *method,
                 const ProtobufCMessage *request)
{
    struct inner_client from = {.server = rpc_server(client),
                                .ctx = grpc_call_ctx(client),
                                .deadline_ns = grpc_call_deadline_ns(client)};
    from.known = access_token(client, &from.token);
    inner_begin_for(inner, &from, service, method, request);
}

void inner_begin_for(struct inner *inner, const struct inner_client *client,
                     const ProtobufCServiceDescriptor *service, const char *method,
                     const ProtobufCMessage *request)
{
    struct server *server = client->server;
    struct buf bytes;
    inner_cancel(inner);
    inner->env = server->env;
    inner->ready.fire = on_ready;
    inner->ready.data = inner;
    inner->method = protobuf_c_service_descriptor_get_method_by_name(service, method);
    inner->token = (struct grpc_metadata){slice_str("token"), client->token};
    const struct grpc_local_options options = {
        .method = grpc_method_find(rpc_services, rpc_service_count, service->name, method),
        .ctx = client->ctx,
        .now_ns = env_now_ns(server->env),
        .deadline_ns = client->deadline_ns,
        .request_max = SIZE_MAX,
        .metadata = &inner->token,
        .metadata_count = client->known,
        .account = inner->payer != NULL ? port_account(client->ctx) : NULL,
        .grown = on_grown,
        .data = inner,
    };
    ASSERT(inner->method != NULL && options.method != NULL);
    buf_init(&bytes, server->env->mem);
    pb_pack(request, &bytes);
    inner->local = grpc_local_new(server->env->mem, &options);
    grpc_local_send(inner->local, buf_slice(&bytes));
    buf_fini(&bytes);
}

void inner_pause(struct inner *inner, bool paused)
{
    if (inner->paused && !paused && inner->local != NULL) {
        on_grown(inner);
    }
    inner->paused = paused;
}

void inner_continue(struct inner *inner)
{
    on_grown(inner);
}

void inner_cancel(struct inner *inner)
{
    if (inner->local != NULL) {
        struct grpc_local *local = inner->local;
        inner->local = NULL;
        grpc_local_free(local);
        env_timer_stop(inner->env, &inner->ready);
    }
}

bool inner_failed_with(const struct inner *inner, int err)
{
    struct slice text;
    enum grpc_status status;
    bool ended = grpc_local_ended(inner->local, &status, &text);
    ASSERT(ended);
    return slice_eq_str(text, err_text(err));
}

void inner_fail(struct inner *inner, struct pending *pending)
{
    struct buf copy;
    struct slice text;
    enum grpc_status status;
    bool ended = grpc_local_ended(inner->local, &status, &text);
    ASSERT(ended);
    buf_init(&copy, inner->env->mem);
    buf_add_slice(&copy, text);
    /* etcd answers Unknown, too: its client library has no status for errors of a local call. */
    port_call_finish(pending_take(pending), GRPC_UNKNOWN, buf_slice(&copy));
    buf_fini(&copy);
}

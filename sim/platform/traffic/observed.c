/* Turns the streams of a connection into the events that a client reports about its calls. */
#include "base/fmt.h"
#include "base/macros.h"
#include "base/text.h"
#include "client/event.h"
#include "client/newer.h"
#include "env/observer.h"
#include "impl.h"

/* clang-format off */
static const struct client_method *const methods[] = {
    &client_range, &client_put, &client_delete_range, &client_txn, &client_compact, &client_watch,
    &client_lease_revoke, &client_lease_grant, &client_lease_time_to_live, &client_lease_leases,
    &client_lease_keep_alive, &client_member_list, &client_status, &client_alarm,
    &client_defragment, &client_hash_kv, &client_move_leader, &client_snapshot,
    &client_auth_enable, &client_auth_disable, &client_auth_status, &client_authenticate,
    &client_user_add, &client_user_get, &client_user_list, &client_user_delete,
    &client_user_change_password, &client_user_grant_role, &client_user_revoke_role,
    &client_role_add, &client_role_get, &client_role_list, &client_role_delete,
    &client_role_grant_permission, &client_role_revoke_permission, &client_range_stream};
static const struct client_method *const only_for_listeners[] = {
    &client_member_add, &client_member_remove, &client_member_update, &client_member_promote,
    &client_hash, &client_lock, &client_unlock, &client_campaign, &client_proclaim, &client_leader,
    &client_observe, &client_resign};
/* clang-format on */

/* The methods of the Auth service, by their paths in the JSON API after "auth/". */
static const struct {
    const char *path;
    const struct client_method *method;
} auth_methods[] = {{"authenticate", &client_authenticate},
                    {"enable", &client_auth_enable},
                    {"disable", &client_auth_disable},
                    {"status", &client_auth_status},
                    {"user/add", &client_user_add},
                    {"user/get", &client_user_get},
                    {"user/list", &client_user_list},
                    {"user/delete", &client_user_delete},
                    {"user/changepw", &client_user_change_password},
                    {"user/grant", &client_user_grant_role},
                    {"user/revoke", &client_user_revoke_role},
                    {"role/add", &client_role_add},
                    {"role/get", &client_role_get},
                    {"role/list", &client_role_list},
                    {"role/delete", &client_role_delete},
                    {"role/grant", &client_role_grant_permission},
                    {"role/revoke", &client_role_revoke_permission}};

#define JSON_VALUES_MAX 100000

static bool is_of_auth(const struct client_method *method)
{
    for (size_t i = 0; i < COUNT(auth_methods); i++) {
        if (auth_methods[i].method == method) {
            return true;
        }
    }
    return false;
}

/* Returns NULL if the call is none of etcd's API. */
static const struct client_method *listened_method(const struct api_call *call)
{
    const char *json_path = strstr(call->name, "/auth/");
    for (size_t i = 0; i < COUNT(auth_methods) && call->types[0] == NULL; i++) {
        if (json_path != NULL ? strcmp(json_path + strlen("/auth/"), auth_methods[i].path) == 0
                              : strcmp(call->name, auth_methods[i].method->path) == 0) {
            return auth_methods[i].method;
        }
    }
    for (size_t i = 0; i < COUNT(methods) + COUNT(only_for_listeners); i++) {
        const struct client_method *method =
            i < COUNT(methods) ? methods[i] : only_for_listeners[i - COUNT(methods)];
        if (method->request == call->types[0] && method->response == call->types[1]) {
            return method;
        }
    }
    return NULL;
}

static bool is_stream(const struct client_method *method)
{
    return method == &client_watch || method == &client_lease_keep_alive ||
           method == &client_snapshot || method == &client_observe ||
           method == &client_range_stream;
}

void traffic_observe(struct traffic *t, struct observer *observer, const char *endpoint)
{
    t->observer = observer;
    fmt(t->endpoint, sizeof(t->endpoint), "%s", endpoint);
}

void traffic_listen(struct traffic *t, struct observer *observer, const char *endpoint)
{
    traffic_observe(t, observer, endpoint);
    t->listens = true;
}

uint64_t traffic_call_number(const void *call)
{
    return ((const struct observed_call *)call)->number;
}

/* gRPC writes some bytes of an error as %XX. */
static void add_decoded(struct buf *out, struct slice text)
{
    for (size_t i = 0; i < text.len; i++) {
        uint64_t byte = 0;
        bool is_escape = text.ptr[i] == '%' && i + 2 < text.len &&
                         slice_hex_to_u64(slice_of(text.ptr + i + 1, 2), &byte) == 0;
        buf_add_u8(out, is_escape ? (uint8_t)byte : text.ptr[i]);
        i += is_escape ? 2 : 0;
    }
}

void observed_field(const struct traffic *t, struct observed_call *call, struct slice name,
                    struct slice value)
{
    if (slice_eq_str(name, ":path") && t->listens) {
        struct api_call found;
        api_call_find(&found, value);
        call->method = listened_method(&found);
    } else if (slice_eq_str(name, ":path")) {
        for (size_t i = 0; i < COUNT(methods); i++) {
            call->method = slice_eq_str(value, methods[i]->path) ? methods[i] : call->method;
        }
    } else if (slice_eq_str(name, "hasleader")) {
        call->needs_leader = true;
    } else if (slice_eq_str(name, "token") && call->token.len == 0 && !t->listens) {
        buf_add_slice(&call->token, value);
    } else if (slice_eq_str(name, "grpc-message")) {
        buf_clear(&call->error);
        add_decoded(&call->error, value);
    } else if (slice_eq_str(name, "grpc-status")) {
        call->has_status = true;
        if (slice_to_u64(value, &call->status) != 0) {
            call->status = GRPC_UNKNOWN;
        }
    }
}

void observed_need_status(struct observed_call *call, const char *http_status)
{
    if (!call->has_status) {
        call->status = GRPC_UNKNOWN;
        buf_clear(&call->error);
        buf_printf(&call->error, "the response has HTTP status %s and no gRPC status", http_status);
    }
}

static void report(struct traffic *t, const struct observed_call *call, struct client_event event)
{
    event.call = call;
    event.method = call->method;
    event.needs_leader = call->needs_leader;
    event.endpoint = t->endpoint;
    event.connection = t;
    event.bare = event.own_endpoints = true;
    t->observer->call(t->observer, &event);
}

void observed_other(struct traffic *t, const char *path, enum grpc_status status)
{
    if (t->observer != NULL && t->listens) {
        const struct client_event note = {
            .kind = CLIENT_NOTE, .bytes = slice_str(path), .status = status};
        t->observer->call(t->observer, &note);
    }
}

void observed_open_other(struct traffic *t, struct observed_call *call)
{
    if (t->observer != NULL && t->listens && !call->is_open) {
        call->is_open = true;
        call->number = ++t->calls;
        report(t, call, (struct client_event){.kind = CLIENT_QUEUED});
    }
}

void observed_message(struct traffic *t, struct observed_call *call, bool answer,
                      struct slice bytes)
{
    if (t->observer == NULL || (answer && !call->is_open)) {
        return;
    }
    if (call->method == NULL) {
        observed_open_other(t, call);
        return;
    }
    if (t->listens && answer && is_of_auth(call->method)) {
        bytes.len = 0; /* it may have a token */
    }
    if (!call->is_open) {
        call->is_open = true;
        call->number = ++t->calls;
        report(t, call, (struct client_event){.kind = CLIENT_QUEUED, .bytes = bytes});
        const char *token = call->token.len > 0 ? buf_cstr(&call->token) : NULL;
        report(t, call, (struct client_event){.kind = CLIENT_SENT, .user = token});
    } else if (is_stream(call->method)) {
        report(t, call,
               (struct client_event){.kind = answer ? CLIENT_MESSAGE_IN : CLIENT_MESSAGE_OUT,
                                     .bytes = bytes});
    } else if (answer) {
        buf_clear(&call->response);
        buf_add_slice(&call->response, bytes);
    }
}

static struct client_event end_event(const struct observed_call *call, enum stream_end end)
{
    switch (end) {
    case STREAM_FINISHED:
        return (struct client_event){
            .kind = CLIENT_FINISHED,
            .status = call->status <= GRPC_UNAUTHENTICATED ? (enum grpc_status)call->status
                                                           : GRPC_UNKNOWN,
            .bytes = buf_slice(call->status == GRPC_OK ? &call->response : &call->error)};
    case STREAM_REFUSED:
        return (struct client_event){.kind = CLIENT_FINISHED,
                                     .status = GRPC_UNAVAILABLE,
                                     .unprocessed = true,
                                     .bytes = slice_str("the server has refused the stream")};
    case STREAM_CANCELED:
        return (struct client_event){.kind = CLIENT_ABANDONED,
                                     .status = GRPC_CANCELED,
                                     .bytes = slice_str("the client gave up")};
    default:
        return (struct client_event){.kind = CLIENT_ABANDONED,
                                     .status = GRPC_CANCELED,
                                     .bytes = slice_str("the stream or its connection was closed")};
    }
}

void observed_end(struct traffic *t, struct observed_call *call, enum stream_end end)
{
    if (t->observer != NULL && call->is_open) {
        report(t, call, end_event(call, end));
    }
    struct mem *mem = t->mem;
    buf_fini(&call->token);
    buf_fini(&call->error);
    buf_fini(&call->response);
    *call = (struct observed_call){.token.mem = mem, .error.mem = mem, .response.mem = mem};
}

/* Converting a large response costs more than the member's work on it. Unless the run is traced,
 * the listener only needs to know that it has come, unless it is about a new lease or has keys. */
static bool is_content_unneeded(const struct traffic *t, const struct observed_call *call,
                                struct slice response)
{
    return !traffic_is_traced(t) && !is_stream(call->method) &&
           call->method != &client_lease_grant && call->method != &client_range &&
           call->method != &client_txn && slice_starts_with(response, "{\"header\"");
}

size_t json_object_len(struct slice text)
{
    bool is_in_string = false;
    int64_t depth = 0;
    for (size_t i = 0; i < text.len; i++) {
        const uint8_t c = text.ptr[i];
        if (c == '"') {
            is_in_string = !is_in_string;
        } else if (is_in_string) {
            i += c == '\\';
        } else if (c == '{') {
            depth++;
        } else if (c == '}' && --depth == 0) {
            return i + 1;
        }
    }
    return 0;
}

/* Returns the first JSON object of the text, or all of it, and removes that from *rest. */
static struct slice cut_object(struct slice *rest)
{
    const size_t whole = json_object_len(*rest);
    const size_t len = whole > 0 ? whole : rest->len;
    const struct slice object = slice_of(rest->ptr, len);
    *rest = text_trim(slice_from(*rest, len));
    return object;
}

static void read_json(struct traffic *t, struct exchange *x, bool answer, bool is_error,
                      struct slice body)
{
    struct observed_call *call = &x->observed;
    struct buf bytes = {.mem = t->mem};
    call->method = t->listens ? listened_method(&x->call) : NULL;
    if (call->method == NULL && answer && (x->status[0] == '2' || x->status[0] == '4')) {
        observed_other(t, x->call.name, x->status[0] == '2' ? GRPC_OK : GRPC_INVALID_ARGUMENT);
    }
    if (t->observer == NULL || call->method == NULL) {
        observed_message(t, call, answer, body);
        return;
    }
    const bool is_skipped =
        answer && (is_of_auth(call->method) || is_content_unneeded(t, call, body));
    const bool is_message =
        !is_error &&
        (is_skipped || message_of_json(answer ? call->method->response : call->method->request,
                                       body, JSON_VALUES_MAX, &bytes));
    if (is_message || !answer) {
        observed_message(t, call, answer, is_message ? buf_slice(&bytes) : slice_str(""));
    } else {
        call->status = error_of_json(body, &call->error);
    }
    if (answer && (!is_message || !is_stream(call->method))) {
        observed_end(t, call, STREAM_FINISHED);
    }
    buf_fini(&bytes);
}

void observed_json(struct traffic *t, struct exchange *x, bool answer, bool is_error,
                   struct slice body)
{
    /* The body of a watch may have several messages, in either direction. */
    const bool is_watch = x->call.types[0] == client_watch.request && !is_error;
    while (is_watch && slice_starts_with(body, "{")) {
        read_json(t, x, answer, false, cut_object(&body));
        if (body.len == 0) {
            return;
        }
    }
    read_json(t, x, answer, is_error, body);
}

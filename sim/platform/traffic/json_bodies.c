/* Reads the bodies of a call of etcd's JSON API, as its gateway does: a message is complete with
 * its closing brace, and what follows the only request of a call is ignored.
 *
 * A request with URL-safe base64, or with a number like 1e3, is not converted. If the member
 * accepts it, the call stays unchecked. */
#include "base/macros.h"
#include "base/text.h"
#include "engine/engine.h"
#include "impl.h"

#define WHY_REQUEST  "a JSON request could not be converted"
#define WHY_RESPONSE "a JSON response is too large or malformed"

static void skip_message(struct traffic *t, struct exchange *x, bool answer, struct slice text,
                         const char *why)
{
    const size_t shown = api_method_is_of_auth(x->api) ? 0 : MIN(text.len, WORDS_BYTES);
    traffic_tell(t, answer, x, slice_of(text.ptr, shown));
    x->bodies[answer].is_ignored = true;
    observed_unreadable(t, x, answer, why);
}

static bool convert(const struct exchange *x, bool answer, struct slice text, struct buf *out)
{
    const ProtobufCMessageDescriptor *newer = x->api->newer[answer];
    return message_of_json(newer != NULL ? newer : api_method_type(x->api, answer), text, out);
}

/* Go's server of HTTP/1 discards the rest of a body before it sends the first response, while the
 * gateway still reads requests from it. */
static bool may_be_discarded(const struct traffic *t, const struct exchange *x)
{
    return t->kind == TRAFFIC_HTTP1 && x->state == REPORTED_BEGIN && t->engine->now_ns > x->sent_ns;
}

/* The versions of etcd differ in what they make of a null in a list. */
static void take_request(struct traffic *t, struct exchange *x, struct slice text)
{
    struct buf message = {.mem = t->mem};
    if (may_be_discarded(t, x)) {
        skip_message(t, x, false, text, "etcd may drop the later requests of a stream over HTTP/1");
    } else if (text.len == 0 ||
               (!x->bodies[0].scan.has_null_item && convert(x, false, text, &message))) {
        x->bodies[0].is_ignored = !x->api->streams[0];
        x->sent_ns = t->engine->now_ns;
        traffic_tell_message(t, false, x, buf_slice(&message));
        observed_message(t, x, false, buf_slice(&message));
    } else {
        skip_message(t, x, false, text, WHY_REQUEST);
    }
    buf_fini(&message);
}

/* All refusals that come from etcd itself, and not from HTTP or the gateway, name its package. */
static void take_error(struct traffic *t, struct exchange *x, struct slice text)
{
    struct buf error = {.mem = t->mem};
    struct buf words = {.mem = t->mem};
    const enum grpc_status status = error_of_json(text, &error);
    if (strcmp(x->status, "200") == 0) {
        buf_add_str(&words, "error: ");
    } else {
        buf_printf(&words, "HTTP %s ", x->status);
    }
    buf_add(&words, error.ptr, MIN(error.len, ERROR_BYTES));
    traffic_tell(t, true, x, buf_slice(&words));
    x->bodies[1].is_ignored = true;
    observed_finish(t, x, status, buf_slice(&error),
                    exchange_is_refused(x) && text_find(buf_slice(&error), "etcdserver:") < 0);
    buf_fini(&words);
    buf_fini(&error);
}

/* Each response of a stream is wrapped as {"result": …} or {"error": …}. */
static void take_response(struct traffic *t, struct exchange *x, struct slice text)
{
    const bool streams = x->api->streams[1];
    struct slice inner = text;
    if (strcmp(x->status, "200") != 0 || json_begins_with(text, "error", &inner)) {
        take_error(t, x, text);
        return;
    }
    struct buf message = {.mem = t->mem};
    const bool is_read =
        streams ? json_begins_with(text, "result", &inner) && convert(x, true, inner, &message)
                : !traffic_needs_response(t, x) || convert(x, true, text, &message);
    if (!is_read) {
        skip_message(t, x, true, text, WHY_RESPONSE);
    } else if (streams) {
        traffic_tell_message(t, true, x, buf_slice(&message));
        observed_message(t, x, true, buf_slice(&message));
    } else {
        traffic_tell_message(t, true, x, buf_slice(&message));
        x->bodies[1].is_ignored = true;
        observed_finish(t, x, GRPC_OK, buf_slice(&message), false);
    }
    buf_fini(&message);
}

void json_add_body(struct traffic *t, struct exchange *x, bool answer, struct slice bytes)
{
    struct body *body = &x->bodies[answer];
    if (body->held.len + bytes.len > MESSAGE_BYTES_MAX) {
        skip_message(t, x, answer, buf_slice(&body->held), WHY_TOO_LARGE);
        buf_fini(&body->held);
        return;
    }
    buf_add_slice(&body->held, bytes);
    struct slice rest = buf_slice(&body->held);
    for (size_t len; !body->is_ignored && (len = json_object_len(&body->scan, rest)) > 0;) {
        (answer ? take_response : take_request)(t, x, text_trim(slice_of(rest.ptr, len)));
        body->scan = (struct json_scan){0};
        rest = slice_from(rest, len);
    }
    if (rest.len < body->held.len) {
        buf_consume(&body->held, body->held.len - rest.len);
    }
}

/* `rest` is no complete object. The gateway takes an empty body or `null` for an empty message, but
 * an empty body of a stream has no message. It ignores an incomplete further message. */
static void end_request(struct traffic *t, struct exchange *x, struct slice rest)
{
    const bool is_first = x->state == REPORTED_NOTHING;
    if (!is_first && (rest.len == 0 || rest.ptr[0] == '{')) {
        return;
    }
    if (rest.len == 0 && x->api->streams[0]) {
        traffic_tell(t, false, x, rest);
        observed_unreadable(t, x, false, NULL);
    } else if (rest.len == 0 || slice_eq_str(rest, "null")) {
        take_request(t, x, rest);
    } else {
        skip_message(t, x, false, rest, WHY_REQUEST);
    }
}

void json_end_body(struct traffic *t, struct exchange *x, bool answer)
{
    const struct slice rest = text_trim(buf_slice(&x->bodies[answer].held));
    if (!answer) {
        end_request(t, x, rest);
    } else if (strcmp(x->status, "200") != 0) {
        take_error(t, x, rest);
    } else if (rest.len > 0 || !x->api->streams[1]) {
        skip_message(t, x, true, rest, WHY_RESPONSE);
    }
}

/* Splits a connection with HTTP/1 (RFC 9112) into exchanges. A client may send requests before it
 * has the responses to earlier ones, which then come in the same order. */
#include "base/text.h"
#include "http/message.h"
#include "impl.h"

/* Returns the exchange whose response comes next; NULL: none. */
static struct exchange *oldest(const struct traffic *t)
{
    return list_empty(&t->exchanges) ? NULL
                                     : container_of(t->exchanges.next, struct exchange, link);
}

const struct client_method *http1_websocket_method(const struct traffic *t)
{
    if (t->sending == NULL || !slice_eq_str(buf_slice(&t->sending->verb), "GET") ||
        !http_same_name(http_reader_field(&t->http[0], "upgrade"), slice_str("websocket"))) {
        return NULL;
    }
    const struct api_method *api = api_method_find(buf_slice(&t->sending->path), false);
    return api != NULL ? api->method : NULL;
}

static const char *begin_request(struct traffic *t)
{
    struct slice fields = text_trim(buf_slice(&t->http[0].head));
    struct slice line = slice_cut(&fields, '\n');
    const struct slice verb = text_word(&line);
    const struct slice target = text_word(&line);
    /* Go ignores chunks in HTTP/1.0, so etcd would read another body than the parser. */
    if (slice_eq_str(text_word(&line), "HTTP/1.0") && t->http[0].state == HTTP_BETWEEN_CHUNKS) {
        return WHY_NOT_HTTP;
    }
    if (t->open_count == EXCHANGES_MAX) {
        return WHY_TOO_MANY;
    }
    t->sending = exchange_open(t);
    exchange_read_head(t, t->sending, verb, target, fields);
    /* The client may send calls without having read that etcd agrees. */
    return http1_websocket_method(t) != NULL ? "it is a WebSocket" : NULL;
}

static const char *read_request_part(struct traffic *t, enum http_part part, struct slice body)
{
    if (part == HTTP_BEGIN) {
        return begin_request(t);
    }
    if (t->sending != NULL && part == HTTP_BODY) {
        exchange_add_body(t, t->sending, false, body);
        pauses_set_open_body(t, t->sending, t->sending->state == REPORTED_BEGIN);
    } else if (t->sending != NULL) {
        pauses_set_open_body(t, t->sending, false);
        exchange_end_body(t, t->sending, false);
        t->sending = NULL;
    }
    return NULL;
}

static const char *begin_response(struct traffic *t, struct exchange *x)
{
    struct http_reader *r = &t->http[1];
    struct slice head = text_trim(buf_slice(&r->head));
    if (!slice_starts_with(text_word(&head), "HTTP/")) {
        return WHY_NOT_HTTP;
    }
    const struct slice status = text_word(&head);
    if (slice_eq_str(status, "101")) {
        return "it was upgraded to another protocol";
    }
    if (r->state == HTTP_AT_END && !r->is_bodiless &&
        http_reader_field(r, "content-length").len == 0) {
        r->state = HTTP_UNTIL_CLOSE;
        r->left = UINT64_MAX;
    }
    if (x != NULL && !slice_starts_with(status, "1")) {
        exchange_set_status(t, x, status);
    }
    return NULL;
}

/* A server may respond before the head of a request is complete, to say that it is malformed. */
static const char *read_response_part(struct traffic *t, enum http_part part, struct slice body)
{
    struct exchange *x = oldest(t);
    if (part == HTTP_BEGIN) {
        return begin_response(t, x);
    }
    if (x == NULL || x->status[0] == '\0') {
        return NULL;
    }
    if (part == HTTP_BODY) {
        exchange_add_body(t, x, true, body);
    } else {
        exchange_end_body(t, x, true);
        exchange_close(t, x, EXCHANGE_FINISHED);
    }
    return NULL;
}

const char *http1_read(struct traffic *t, bool answer, struct slice bytes)
{
    struct http_reader *r = &t->http[answer];
    for (;;) {
        const struct exchange *next = answer ? oldest(t) : NULL;
        struct slice body = {0};
        r->is_for_head = next != NULL && slice_eq_str(buf_slice(&next->verb), "HEAD");
        const int part = http_reader_next(r, &bytes, &body);
        if (part == HTTP_NOTHING) {
            return NULL;
        }
        if (part < 0) {
            return part == ERR_LIMIT ? "the header fields of a message are too large"
                                     : WHY_NOT_HTTP;
        }
        const char *why =
            (answer ? read_response_part : read_request_part)(t, (enum http_part)part, body);
        if (why != NULL) {
            return why;
        }
    }
}

void http1_note_close(struct traffic *t)
{
    /* The client may have closed first, so only an error or a page counts as complete. */
    struct exchange *x = oldest(t);
    if (x != NULL && t->http[1].state == HTTP_UNTIL_CLOSE && x->status[0] != '\0' &&
        (x->api == NULL || strcmp(x->status, "200") != 0)) {
        exchange_end_body(t, x, true);
    }
    /* A client whose certificate is rejected may not get as far as the body of its request. */
    if (t->sending != NULL) {
        observed_unsent(t, t->sending);
    }
}

/* Tells the protocols apart, and reads HTTP/1.1. */
#include "base/fmt.h"
#include "base/macros.h"
#include "base/text.h"
#include "engine/engine.h"
#include "impl.h"

#define ERROR_BYTES 200 /* in a line of the trace */

struct traffic *traffic_new(struct mem *mem, struct engine *engine, uint32_t node,
                            const char *member)
{
    struct traffic *t = mem_alloc(mem, sizeof(*t));
    *t = (struct traffic){.mem = mem,
                          .engine = engine,
                          .node = node,
                          .member = member,
                          .preface_left = NGHTTP2_CLIENT_MAGIC_LEN};
    list_init(&t->streams);
    t->observed.token.mem = t->observed.error.mem = t->observed.response.mem = mem;
    for (size_t i = 0; i < 2; i++) {
        buf_init(&t->held[i], mem);
        buf_init(&t->http[i].head, mem);
        buf_init(&t->http[i].line, mem);
    }
    return t;
}

void traffic_free(struct traffic *t)
{
    frames_free(t);
    if (t->kind == TRAFFIC_HTTP1 && t->ends_by_close && t->held[1].len > 0) {
        observed_json(t, true, false, buf_slice(&t->held[1]));
    }
    observed_end(t, &t->observed, STREAM_BROKEN);
    if (t->tls != NULL) {
        tls_reader_fini(t->tls);
        mem_free(t->mem, t->tls);
    }
    for (size_t i = 0; i < 2; i++) {
        buf_fini(&t->held[i]);
        buf_fini(&t->http[i].head);
        buf_fini(&t->http[i].line);
    }
    mem_free(t->mem, t);
}

void traffic_tell(struct traffic *t, bool answer, const struct api_call *call, struct slice words)
{
    struct buf line = {.mem = t->mem};
    buf_printf(&line, "%s %s: ", answer ? "from" : "to", t->member);
    text_printable(&line, slice_str(call->name));
    buf_add_str(&line, words.len > 0 ? " " : "");
    while (words.len > 0) {
        text_printable(&line, slice_cut(&words, '\n'));
    }
    engine_trace(t->engine, t->node, answer ? "answer" : "request", "%s", buf_cstr(&line));
    buf_fini(&line);
}

/* Tells of the body so far. */
static void tell_body(struct traffic *t, bool answer)
{
    struct slice status = slice_str(t->status);
    struct slice body = text_trim(buf_slice(&t->held[answer]));
    struct buf words = {.mem = t->mem};
    if (answer && !slice_eq_str(status, "200")) {
        buf_printf(&words, "HTTP %.*s ", (int)status.len, (const char *)status.ptr);
        (void)error_of_json(body, &words);
        words.len = MIN(words.len, ERROR_BYTES);
    } else if (t->held[answer].len > MESSAGE_BYTES_MAX) {
        buf_add_str(&words, "(a long message)");
    } else if (t->call.types[answer] != NULL && engine_traced(t->engine)) {
        words_of_json(t->call.types[answer], body, &words);
    }
    traffic_tell(t, answer, &t->call, buf_slice(&words));
    observed_json(t, answer, answer && !slice_eq_str(status, "200"), body);
    buf_fini(&words);
    buf_clear(&t->held[answer]);
}

static void read_head(struct traffic *t, bool answer)
{
    struct slice head = buf_slice(&t->http[answer].head);
    (void)text_word(&head);
    struct slice word = text_word(&head);
    if (answer) {
        fmt(t->status, sizeof(t->status), "%.*s", (int)(word.len < 3 ? word.len : 3),
            word.len > 0 ? (const char *)word.ptr : "");
    } else {
        api_call_find(&t->call, word);
        observed_end(t, &t->observed, STREAM_BROKEN);
    }
}

/* A response to HTTP/1.0 has no chunks, so the body of a stream ends with its connection. */
static bool lasts_until_close(const struct traffic *t)
{
    const struct http_reader *r = &t->http[1];
    return r->state == HTTP_AT_END && t->call.types[1] != NULL && strcmp(t->status, "200") == 0 &&
           http_reader_field(r, "content-length").len == 0;
}

static bool read_http(struct traffic *t, bool answer, struct slice bytes)
{
    struct http_reader *r = &t->http[answer];
    struct buf *held = &t->held[answer];
    const size_t most = t->observer != NULL ? OBSERVED_BYTES_MAX : MESSAGE_BYTES_MAX;
    struct slice body;
    int part;
    while ((part = http_reader_next(r, &bytes, &body)) > 0) {
        if (part == HTTP_HEAD) {
            read_head(t, answer);
            if (answer && lasts_until_close(t)) {
                t->ends_by_close = true;
                r->state = HTTP_IN_BODY;
                r->left = UINT64_MAX;
            }
        } else if (part == HTTP_BODY) {
            buf_add(held, body.ptr, held->len <= most ? body.len : 0);
        }
        /* The answer to a stream has a line for each message, and may never end. */
        bool line = part == HTTP_BODY && answer && body.len > 0 && body.ptr[body.len - 1] == '\n';
        bool empty = part == HTTP_HEAD && r->state == HTTP_AT_END;
        if (line || empty || (part == HTTP_END && held->len > 0)) {
            tell_body(t, answer);
        }
        if (part == HTTP_END && answer) {
            observed_end(t, &t->observed, STREAM_FINISHED);
        }
    }
    return part == HTTP_NOTHING;
}

static bool read_plain(struct traffic *t, bool answer, struct slice bytes)
{
    if (bytes.len == 0) {
        return true;
    }
    /* Only a server of HTTP/2 sends before its client, whose first bytes are "PRI". */
    if (t->kind == TRAFFIC_NEW && !answer && !t->began && bytes.ptr[0] == 'P') {
        t->began = true;
        return read_plain(t, answer, slice_from(bytes, 1));
    }
    if (t->kind == TRAFFIC_NEW) {
        t->kind = answer || (t->began && bytes.ptr[0] == 'R') ? TRAFFIC_HTTP2 : TRAFFIC_HTTP1;
        if (!read_plain(t, false, slice_str(t->began ? "P" : ""))) {
            return false;
        }
    }
    return (t->kind == TRAFFIC_HTTP2 ? frames_read : read_http)(t, answer, bytes);
}

static bool read_encrypted(struct traffic *t, bool answer, struct slice bytes)
{
    struct buf plain = {.mem = t->mem};
    bool good =
        tls_reader_take(t->tls, answer, bytes, &plain) && read_plain(t, answer, buf_slice(&plain));
    buf_fini(&plain);
    return good;
}

bool traffic_detect_tls(struct traffic *t, struct slice first, struct rng client_bytes)
{
    if (first.len == 0 || first.ptr[0] != TLS_HANDSHAKE) {
        return false;
    }
    t->tls = mem_alloc(t->mem, sizeof(*t->tls));
    tls_reader_init(t->tls, t->mem, client_bytes);
    return true;
}

void traffic_read(struct traffic *t, bool answer, struct slice bytes)
{
    if (answer && !t->has_response && bytes.len > 0) {
        t->has_response = true;
        if (bytes.ptr[0] == TLS_HANDSHAKE) {
            observed_other(t, "", GRPC_OK);
        }
    }
    if (t->kind != TRAFFIC_UNREADABLE &&
        !(t->tls != NULL ? read_encrypted : read_plain)(t, answer, bytes)) {
        t->kind = TRAFFIC_UNREADABLE;
        engine_trace(t->engine, t->node, "request",
                     "to %s: the connection cannot be read; it may be encrypted", t->member);
    }
}

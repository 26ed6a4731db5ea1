/* A request that is not gRPC, and its response: a call of the JSON API, or a request for a page.
 * They are the same over HTTP/1.1 and over HTTP/2, which curl and Go choose with TLS. */
#include "base/fmt.h"
#include "base/macros.h"
#include "base/text.h"
#include "impl.h"

#define ERROR_BYTES 200 /* in a line of the trace */

void exchange_init(struct exchange *x, struct mem *mem)
{
    *x = (struct exchange){.bodies = {{.mem = mem}, {.mem = mem}}};
    x->observed.token.mem = x->observed.error.mem = x->observed.response.mem = mem;
}

void exchange_fini(struct traffic *t, struct exchange *x, enum stream_end end)
{
    observed_end(t, &x->observed, end);
    buf_fini(&x->bodies[0]);
    buf_fini(&x->bodies[1]);
}

void exchange_set_status(struct exchange *x, struct slice status)
{
    fmt(x->status, sizeof(x->status), "%.*s", (int)MIN(status.len, sizeof(x->status) - 1),
        status.len > 0 ? (const char *)status.ptr : "");
}

void exchange_tell_body(struct traffic *t, struct exchange *x, bool answer)
{
    const bool is_error = answer && strcmp(x->status, "200") != 0;
    struct slice body = text_trim(buf_slice(&x->bodies[answer]));
    struct buf words = {.mem = t->mem};
    if (t->reads_ahead && !answer && x->observed.is_open && body.len == 0) {
        buf_clear(&x->bodies[answer]); /* the blanks after a request that was reported */
        return;
    }
    if (is_error) {
        buf_printf(&words, "HTTP %s ", x->status);
        (void)error_of_json(body, &words);
        words.len = MIN(words.len, ERROR_BYTES);
    } else if (x->bodies[answer].len > MESSAGE_BYTES_MAX) {
        buf_add_str(&words, "(a long message)");
    } else if (x->call.types[answer] != NULL && traffic_is_traced(t)) {
        words_of_json(x->call.types[answer], body, &words);
    }
    traffic_tell(t, answer, &x->call, buf_slice(&words));
    observed_json(t, x, answer, is_error, body);
    buf_fini(&words);
    buf_clear(&x->bodies[answer]);
}

static bool ends_request_early(const struct traffic *t, const struct exchange *x,
                               struct slice added)
{
    const struct slice last = text_trim(added);
    const struct slice body = text_trim(buf_slice(&x->bodies[0]));
    return t->reads_ahead && x->call.types[0] != NULL && last.len > 0 &&
           last.ptr[last.len - 1] == '}' && json_object_len(body) == body.len;
}

void exchange_add_body(struct traffic *t, struct exchange *x, bool answer, struct slice bytes)
{
    struct buf *body = &x->bodies[answer];
    const size_t most = t->observer != NULL ? OBSERVED_BYTES_MAX : MESSAGE_BYTES_MAX;
    buf_add(body, bytes.ptr, body->len <= most ? bytes.len : 0);
    /* The response to a stream has a line for each message, and may never end. */
    const bool ends_line = answer && bytes.len > 0 && bytes.ptr[bytes.len - 1] == '\n';
    if (ends_line || (!answer && ends_request_early(t, x, bytes))) {
        exchange_tell_body(t, x, answer);
    }
}

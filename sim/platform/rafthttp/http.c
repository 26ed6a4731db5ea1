/* Splits HTTP/1.1 into heads and bodies (RFC 9112), as far as Go's net/http uses it between
 * members. The readers in core/http1 keep a whole body, and the body of a stream never ends. */
#include "impl.h"

/* Adds bytes to `text` through the next line feed. Returns 1 if there was one. */
static int take_line(struct buf *text, struct slice *in)
{
    ptrdiff_t end = slice_find(*in, '\n');
    size_t count = end >= 0 ? (size_t)end + 1 : in->len;
    if (text->len + count > HEAD_BYTES_MAX) {
        return ERR_LIMIT;
    }
    buf_add(text, in->ptr, count);
    *in = slice_from(*in, count);
    return end >= 0;
}

static bool is_name(struct slice name, const char *lower)
{
    bool same = name.len == strlen(lower);
    for (size_t i = 0; same && i < name.len; i++) {
        same = (name.ptr[i] | 0x20) == lower[i];
    }
    return same;
}

struct slice http_reader_field(const struct http_reader *r, const char *name)
{
    for (struct slice rest = buf_slice(&r->head); rest.len > 0;) {
        struct slice line = slice_cut(&rest, '\n');
        if (is_name(slice_cut(&line, ':'), name)) {
            line = slice_from(line, slice_starts_with(line, " "));
            return slice_cut(&line, '\r');
        }
    }
    return slice_str("");
}

static int read_head(struct http_reader *r, struct slice *in)
{
    int complete = take_line(&r->head, in);
    if (complete < 0 || r->head.ptr[0] < 'A' || r->head.ptr[0] > 'Z') {
        return complete < 0 ? complete : ERR_PROTO;
    }
    if (r->head.len < 4 || memcmp(r->head.ptr + r->head.len - 4, "\r\n\r\n", 4) != 0) {
        return HTTP_NOTHING;
    }
    struct slice length = http_reader_field(r, "content-length");
    r->left = 0;
    if (slice_eq_str(http_reader_field(r, "transfer-encoding"), "chunked")) {
        r->state = HTTP_IN_CHUNK_SIZE;
    } else if (length.len > 0 && slice_to_u64(length, &r->left) != 0) {
        return ERR_PROTO;
    } else {
        r->state = r->left > 0 ? HTTP_IN_BODY : HTTP_AT_END;
    }
    return HTTP_HEAD;
}

/* Reads the size of a chunk, the empty line after a chunk, or a line after the last chunk. */
static int read_line(struct http_reader *r, struct slice *in)
{
    int complete = take_line(&r->line, in);
    if (complete <= 0) {
        return complete;
    }
    struct slice rest = buf_slice(&r->line);
    struct slice text = slice_cut(&rest, '\r');
    buf_clear(&r->line);
    if (r->state == HTTP_IN_TRAILER) {
        r->state = text.len == 0 ? HTTP_AT_END : HTTP_IN_TRAILER;
    } else if (text.len > 0) {
        if (slice_hex_to_u64(text, &r->left) != 0) {
            return ERR_PROTO;
        }
        r->state = r->left > 0 ? HTTP_IN_CHUNK : HTTP_IN_TRAILER;
    }
    return HTTP_NOTHING;
}

static int read_body(struct http_reader *r, struct slice *in, struct slice *body)
{
    *body = slice_of(in->ptr, in->len < r->left ? in->len : (size_t)r->left);
    *in = slice_from(*in, body->len);
    r->left -= body->len;
    if (r->left == 0) {
        r->state = r->state == HTTP_IN_CHUNK ? HTTP_IN_CHUNK_SIZE : HTTP_AT_END;
    }
    return HTTP_BODY;
}

int http_reader_next(struct http_reader *r, struct slice *in, struct slice *body)
{
    int part = HTTP_NOTHING;
    while (part == HTTP_NOTHING && (in->len > 0 || r->state == HTTP_AT_END)) {
        switch (r->state) {
        case HTTP_IN_HEAD: part = read_head(r, in); break;
        case HTTP_IN_CHUNK_SIZE:
        case HTTP_IN_TRAILER: part = read_line(r, in); break;
        case HTTP_IN_BODY:
        case HTTP_IN_CHUNK: part = read_body(r, in, body); break;
        case HTTP_AT_END:
            buf_clear(&r->head);
            r->state = HTTP_IN_HEAD;
            part = HTTP_END;
            break;
        }
    }
    return part;
}

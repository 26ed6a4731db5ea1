/* Passes HTTP/1.1 to the parser by lines and pieces of bodies, and returns each part at once. The
 * readers in core/http1 keep a whole body, and the body of a stream never ends. */
#include "base/macros.h"
#include "base/text.h"
#include "http/message.h"
#include "http1/parser.h"
#include "impl.h"

/* Returns 1 to tell the parser that the message has no body, as one without a length has none. */
static int on_head(http_parser *parser)
{
    struct http_reader *r = parser->data;
    const unsigned status = parser->status_code; /* 0 in a request */
    r->is_bodiless = r->is_for_head || status / 100 == 1 || status == 204 || status == 304;
    const bool has_chunks = (parser->flags & F_CHUNKED) != 0 && !r->is_bodiless;
    r->left = r->is_bodiless ? 0 : parser_content_length(parser);
    r->state = has_chunks ? HTTP_BETWEEN_CHUNKS : HTTP_IN_BODY;
    return r->state == HTTP_IN_BODY && r->left == 0;
}

static int on_chunk(http_parser *parser)
{
    struct http_reader *r = parser->data;
    r->left = parser->content_length;
    r->state = r->left > 0 ? HTTP_IN_CHUNK : HTTP_IN_CHUNK_LINE;
    return 0;
}

static int on_chunk_end(http_parser *parser)
{
    ((struct http_reader *)parser->data)->state = HTTP_BETWEEN_CHUNKS;
    return 0;
}

static int on_end(http_parser *parser)
{
    ((struct http_reader *)parser->data)->state = HTTP_AT_END;
    return parser_pause(parser);
}

/* Takes `len` bytes from the front, and parses them. */
static int feed(struct http_reader *r, struct slice *in, size_t len)
{
    static const http_parser_settings callbacks = {.on_headers_complete = on_head,
                                                   .on_chunk_header = on_chunk,
                                                   .on_chunk_complete = on_chunk_end,
                                                   .on_message_complete = on_end};
    const struct slice piece = slice_of(in->ptr, len);
    *in = slice_from(*in, len);
    if (r->head.len == 0) {
        r->parser = mem_resize(r->head.mem, r->parser, sizeof(*r->parser));
        parser_init(r->parser, HTTP_BOTH, &callbacks, r);
    }
    if (r->state == HTTP_IN_HEAD) {
        if (r->head.len + len > HEAD_BYTES_MAX) {
            return ERR_LIMIT;
        }
        buf_add_slice(&r->head, piece);
    }
    return r->state == HTTP_UNTIL_CLOSE ? 0 : parser_feed(r->parser, piece, &len);
}

int http_reader_next(struct http_reader *r, struct slice *in, struct slice *body)
{
    while (r->state != HTTP_AT_END && in->len > 0) {
        if (r->state == HTTP_IN_BODY || r->state == HTTP_IN_CHUNK || r->state == HTTP_UNTIL_CLOSE) {
            *body = slice_of(in->ptr, (size_t)MIN(in->len, r->left));
            r->left -= body->len;
            r->state = r->state == HTTP_IN_CHUNK && r->left == 0 ? HTTP_IN_CHUNK_LINE : r->state;
            return feed(r, in, body->len) != 0 ? ERR_PROTO : HTTP_BODY;
        }
        const bool is_head = r->state == HTTP_IN_HEAD;
        const ptrdiff_t end = slice_find(*in, '\n');
        r->state = is_head ? HTTP_IN_HEAD : HTTP_IN_CHUNK_LINE;
        const int err = feed(r, in, end >= 0 ? (size_t)end + 1 : in->len);
        if (err != 0 || (is_head && r->state != HTTP_IN_HEAD)) {
            return err != 0 ? err : HTTP_BEGIN;
        }
    }
    if (r->state != HTTP_AT_END) {
        return HTTP_NOTHING;
    }
    buf_clear(&r->head);
    r->state = HTTP_IN_HEAD;
    return HTTP_END;
}

struct slice http_reader_field(const struct http_reader *r, const char *name)
{
    for (struct slice rest = buf_slice(&r->head); rest.len > 0;) {
        struct slice line = slice_cut(&rest, '\n');
        if (http_same_name(slice_cut(&line, ':'), slice_str(name))) {
            return text_trim(line);
        }
    }
    return slice_str("");
}

void http_reader_fini(struct http_reader *r)
{
    mem_free(r->head.mem, r->parser);
    buf_fini(&r->head);
}

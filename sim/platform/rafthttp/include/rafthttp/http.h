/* Splits the bytes that one side of an HTTP/1.1 connection sends into heads and bodies. */
#ifndef RAFTHTTP_HTTP_H
#define RAFTHTTP_HTTP_H

#include "base/slice.h"

/* The requests or the answers of a connection. Zeros at first, and `mem` of the head. */
struct http_reader {
    enum {
        HTTP_IN_HEAD,
        HTTP_IN_BODY,
        HTTP_BETWEEN_CHUNKS,
        HTTP_IN_CHUNK,
        HTTP_IN_CHUNK_LINE,
        HTTP_UNTIL_CLOSE, /* the caller sets it for a response that has a body, but no length */
        HTTP_AT_END
    } state;
    struct buf head;  /* complete from HTTP_BEGIN until HTTP_END */
    uint64_t left;    /* bytes of the body or the chunk */
    bool is_for_head; /* the caller sets it for a response to HEAD */
    bool is_bodiless; /* it is such a response, or its status allows no body (RFC 9112, 6.3) */
    struct parser *parser;
};

enum http_part {
    HTTP_NOTHING, /* more bytes are needed */
    HTTP_BEGIN,
    HTTP_BODY,
    HTTP_END
};

/* Returns the next part, or an error. For HTTP_BODY, *body is a piece of `in`. */
int http_reader_next(struct http_reader *r, struct slice *in, struct slice *body);
/* Returns the value of a field of the head, whose name is given in lower case; empty: none. */
struct slice http_reader_field(const struct http_reader *r, const char *name);
void http_reader_fini(struct http_reader *r);

#endif

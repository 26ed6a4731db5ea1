/* The layers below a connection: HTTP (http.c), frames (streams.c), protobuf (decode.c). Each
 * function that takes `struct slice *in` removes from it the bytes that it has used. */
#ifndef RAFTHTTP_IMPL_H
#define RAFTHTTP_IMPL_H

#include "rafthttp/connection.h"

#define HEAD_BYTES_MAX    ((size_t)16 << 10)
#define MESSAGE_BYTES_MAX ((uint64_t)64 << 20)

/* decode.c */
/* Reads a raftpb.Message. Returns false if it is malformed. */
bool etcd_message_decode(struct slice bytes, struct etcd_message *m);
/* Reads the index and term of a raftpb.Entry into m->index and m->log_term. */
bool etcd_entry_decode(struct slice bytes, struct etcd_message *m);
/* True if enum etcd_message_type names the type. */
bool etcd_message_is_known(const struct etcd_message *m);

/* http.c: the requests or the answers of a connection. Zeros at first, and `mem` of the buffers. */
struct http_reader {
    enum {
        HTTP_IN_HEAD,
        HTTP_IN_BODY,
        HTTP_IN_CHUNK_SIZE,
        HTTP_IN_CHUNK,
        HTTP_IN_TRAILER,
        HTTP_AT_END
    } state;
    struct buf head; /* complete from HTTP_HEAD until HTTP_END */
    struct buf line;
    uint64_t left; /* bytes of the body or the chunk */
};

enum http_part {
    HTTP_NOTHING, /* more bytes are needed */
    HTTP_HEAD,
    HTTP_BODY,
    HTTP_END
};

/* Returns the next part, or an error. For HTTP_BODY, *body is a piece of `in`. */
int http_reader_next(struct http_reader *r, struct slice *in, struct slice *body);
/* Returns the value of a field of the head, whose name is given in lower case; empty: none. */
struct slice http_reader_field(const struct http_reader *r, const char *name);

/* streams.c: the messages in a body. */
enum frame_format {
    FRAMES_NONE, /* the body has no message, or no further one */
    FRAMES_BARE, /* the body is one message */
    FRAMES_SNAPSHOT,
    FRAMES_MESSAGES,
    FRAMES_APPENDS
};

struct frame_reader {
    enum frame_format format;
    enum {
        FRAME_KIND,
        FRAME_LENGTH,
        FRAME_MESSAGE,
        FRAME_COUNT,
        FRAME_ENTRY_LENGTH,
        FRAME_ENTRY,
        FRAME_COMMIT
    } field;
    uint64_t field_bytes;
    uint64_t entries_left;
    struct buf partial;          /* the beginning of the field */
    struct etcd_message message; /* the last one, which the short form of an append continues */
};

/* Begins a body. Only FRAMES_BARE needs its length. */
void frame_reader_begin(struct frame_reader *r, enum frame_format format, uint64_t body_bytes);
/* Returns 1 if r->message is the next message, 0 if more bytes are needed, or an error. */
int frame_reader_next(struct frame_reader *r, struct slice *in);

#endif

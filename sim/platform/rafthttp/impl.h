/* The layers below a connection: HTTP (http.c), frames (streams.c), protobuf (decode.c). Each
 * function that takes `struct slice *in` removes from it the bytes that it has used. */
#ifndef RAFTHTTP_IMPL_H
#define RAFTHTTP_IMPL_H

#include "rafthttp/connection.h"
#include "rafthttp/http.h"

#define HEAD_BYTES_MAX    ((size_t)16 << 10)
#define MESSAGE_BYTES_MAX ((uint64_t)64 << 20)

/* decode.c */
/* Reads a raftpb.Message. Returns false if it is malformed. */
bool etcd_message_decode(struct slice bytes, struct etcd_message *m);
/* Reads the index and term of a raftpb.Entry into m->index and m->log_term. */
bool etcd_entry_decode(struct slice bytes, struct etcd_message *m);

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

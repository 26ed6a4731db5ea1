/* Splits a body into Raft messages. All numbers have 8 bytes in big endian.
 *
 * In a stream of appends, each frame begins with a byte:
 *
 *   0   nothing follows; the frame keeps the connection alive
 *   1   the short form: the number of entries, each entry after its length, and the commit index.
 *       Sender, receiver and term are those of the frame before, and the entries follow its entries
 *   2   a length and a whole message */
#include "impl.h"

#define NUMBER_BYTES 8

enum {
    KIND_ALIVE,
    KIND_SHORT,
    KIND_WHOLE
};

static int expect(struct frame_reader *r, int field, uint64_t bytes)
{
    r->field = field;
    r->field_bytes = bytes;
    return 0;
}

static void expect_frame(struct frame_reader *r)
{
    if (r->format == FRAMES_APPENDS) {
        expect(r, FRAME_KIND, 1);
    } else {
        expect(r, FRAME_LENGTH, NUMBER_BYTES);
    }
}

void frame_reader_begin(struct frame_reader *r, enum frame_format format, uint64_t body_bytes)
{
    r->format = format;
    r->message = (struct etcd_message){.from = 0};
    buf_clear(&r->partial);
    if (format == FRAMES_BARE) {
        expect(r, FRAME_MESSAGE, body_bytes);
    } else {
        expect_frame(r);
    }
}

static uint64_t big_endian(struct slice bytes)
{
    uint64_t value = 0;
    for (size_t i = 0; i < bytes.len; i++) {
        value = value << 8 | bytes.ptr[i];
    }
    return value;
}

static int expect_entry(struct frame_reader *r, uint64_t left)
{
    r->entries_left = left;
    return expect(r, left > 0 ? FRAME_ENTRY_LENGTH : FRAME_COMMIT, NUMBER_BYTES);
}

static int read_kind(struct frame_reader *r, uint8_t kind)
{
    if (kind == KIND_SHORT && r->message.type == ETCD_APPEND) {
        r->message.previous = r->message.index;
        r->message.previous_term = r->message.log_term;
        r->message.change = 0;
        r->message.change_before = 0;
        return expect(r, FRAME_COUNT, NUMBER_BYTES);
    }
    if (kind == KIND_WHOLE) {
        return expect(r, FRAME_LENGTH, NUMBER_BYTES);
    }
    return kind == KIND_ALIVE ? 0 : ERR_PROTO;
}

static int end_message(struct frame_reader *r)
{
    if (r->format == FRAMES_BARE || r->format == FRAMES_SNAPSHOT) {
        r->format = FRAMES_NONE;
    }
    expect_frame(r);
    return 1;
}

static int read_field(struct frame_reader *r, struct slice bytes)
{
    switch (r->field) {
    case FRAME_KIND: return read_kind(r, bytes.ptr[0]);
    case FRAME_LENGTH: return expect(r, FRAME_MESSAGE, big_endian(bytes));
    case FRAME_MESSAGE: return etcd_message_decode(bytes, &r->message) ? end_message(r) : ERR_PROTO;
    case FRAME_COUNT: return expect_entry(r, big_endian(bytes));
    case FRAME_ENTRY_LENGTH: return expect(r, FRAME_ENTRY, big_endian(bytes));
    case FRAME_ENTRY:
        return etcd_entry_decode(bytes, &r->message) ? expect_entry(r, r->entries_left - 1)
                                                     : ERR_PROTO;
    case FRAME_COMMIT: r->message.commit = big_endian(bytes); return end_message(r);
    }
    return ERR_PROTO;
}

int frame_reader_next(struct frame_reader *r, struct slice *in)
{
    int result = 0;
    while (result == 0 && in->len > 0 && r->format != FRAMES_NONE) {
        if (r->field_bytes > MESSAGE_BYTES_MAX) {
            return ERR_LIMIT;
        }
        size_t missing = (size_t)r->field_bytes - r->partial.len;
        struct slice field = slice_of(in->ptr, in->len < missing ? in->len : missing);
        *in = slice_from(*in, field.len);
        if (field.len < r->field_bytes) {
            buf_add_slice(&r->partial, field);
            field = buf_slice(&r->partial);
        }
        if (field.len == r->field_bytes) {
            buf_clear(&r->partial);
            result = read_field(r, field);
        }
    }
    return result;
}

/* Base-128 varints, as in protobuf: groups of 7 bits, the least significant one first. The high bit
 * of a byte says that another one follows. */
#ifndef BASE_VARINT_H
#define BASE_VARINT_H

#include "base/slice.h"

#define VARINT_BYTES_MAX 10

/* Returns the length of the shortest encoding. */
static inline size_t varint_size(uint64_t v)
{
    return (size_t)(63 - __builtin_clzll(v | 1)) / 7 + 1;
}

/* Writes varint_size(v) bytes, and returns the address after them. */
static inline uint8_t *varint_put(uint8_t *to, uint64_t v)
{
    for (; v >= 0x80; v >>= 7) {
        *to++ = (uint8_t)(v | 0x80);
    }
    *to++ = (uint8_t)v;
    return to;
}

static inline void buf_add_varint(struct buf *b, uint64_t v)
{
    uint8_t *to = buf_reserve(b, VARINT_BYTES_MAX);
    b->len += (size_t)(varint_put(to, v) - to);
}

/* Removes a varint from the front of `in`. It may have more bytes than it needs. Returns false, and
 * changes nothing, if it is incomplete or has more than 64 bits. */
static inline bool varint_take(struct slice *in, uint64_t *value)
{
    uint64_t v = 0;
    for (size_t i = 0; i < in->len; i++) {
        uint8_t byte = in->ptr[i];
        if (i == VARINT_BYTES_MAX - 1 && byte > 1) {
            return false;
        }
        v |= (uint64_t)(byte & 0x7F) << (7 * i);
        if (byte < 0x80) {
            *in = slice_of(in->ptr + i + 1, in->len - i - 1);
            *value = v;
            return true;
        }
    }
    return false;
}

static inline uint64_t read_varint(struct reader *r)
{
    struct slice rest = slice_of(r->ptr, r->len);
    uint64_t v = 0;
    r->failed = r->failed || !varint_take(&rest, &v);
    r->ptr = rest.ptr;
    r->len = rest.len;
    return v;
}

#endif

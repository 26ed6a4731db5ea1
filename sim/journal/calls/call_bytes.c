/* The bytes of requests and answers, compressed by run lengths.
 *
 * A `struct call_bytes` is a sequence of pieces. Each has a varint N and N literal bytes, then a
 * varint R and one byte that is repeated R times. The last piece ends after R = 0. */
#include "base/varint.h"
#include "call_memory.h"
#include "pb/newer.pb-c.h"

#define RUN_MIN         32 /* shorter runs stay literal, so that most messages are read in place */
#define BLOCK_BYTES_MIN ((size_t)64 * 1024)

void *call_log_copy(struct call_log *log, const void *ptr, size_t size, size_t align)
{
    size_t at = (log->block_used + align - 1) / align * align;
    if (at + size > log->block_size) {
        log->block_size = size > BLOCK_BYTES_MIN ? size : BLOCK_BYTES_MIN;
        uint8_t *block = mem_alloc(log->mem, log->block_size);
        *ARRAY_PUSH(log->mem, log->blocks) = block;
        at = 0;
    }
    log->block_used = at + size;
    log->copied_bytes += size;
    return memcpy(log->blocks.items[log->blocks.count - 1] + at, ptr, size);
}

uint64_t call_log_bytes(const struct call_log *log)
{
    return log->copied_bytes + log->calls.count * sizeof(struct call) +
           log->messages.count * sizeof(struct call_message);
}

/* Reads a varint that call_bytes_keep has written, so it ends before the memory does. */
static size_t take_varint(const uint8_t **at)
{
    struct reader rest = reader_of(slice_of(*at, VARINT_BYTES_MAX));
    size_t n = (size_t)read_varint(&rest);
    *at = rest.ptr;
    return n;
}

/* Returns the number of bytes at the start of s that equal the first one. */
static size_t run_length(struct slice s)
{
    uint64_t word = s.ptr[0] * UINT64_C(0x0101010101010101);
    size_t n = 1;
    while (n + 8 <= s.len && load_u64(s.ptr + n) == word) {
        n += 8;
    }
    while (n < s.len && s.ptr[n] == s.ptr[0]) {
        n++;
    }
    return n;
}

const struct call_bytes *call_bytes_keep(struct call_log *log, struct slice bytes)
{
    if (bytes.len == 0) {
        return NULL;
    }
    struct buf *out = &log->scratch;
    size_t literal = 0;
    buf_clear(out);
    for (size_t at = 0; at + RUN_MIN <= bytes.len;) {
        size_t run = run_length(slice_from(bytes, at));
        if (run < RUN_MIN) {
            at += RUN_MIN / 2; /* the beginning of a run may be missed, and stays literal */
            continue;
        }
        buf_add_varint(out, at - literal);
        buf_add(out, bytes.ptr + literal, at - literal);
        buf_add_varint(out, run);
        buf_add_u8(out, bytes.ptr[at]);
        at += run;
        literal = at;
    }
    buf_add_varint(out, bytes.len - literal);
    buf_add_slice(out, slice_from(bytes, literal));
    buf_add_varint(out, 0);
    return call_log_copy(log, out->ptr, out->len, 1);
}

struct slice call_bytes_read(const struct call_bytes *bytes, struct buf *scratch)
{
    const uint8_t *at = (const uint8_t *)bytes;
    buf_clear(scratch);
    while (at != NULL) {
        size_t len = take_varint(&at);
        struct slice literal = slice_of(at, len);
        at += len;
        size_t run = take_varint(&at);
        if (run == 0 && scratch->len == 0) {
            return literal;
        }
        buf_add_slice(scratch, literal);
        if (run == 0) {
            break;
        }
        memset(buf_reserve(scratch, run), *at++, run);
        scratch->len += run;
    }
    return buf_slice(scratch);
}

size_t call_bytes_length(const struct call_bytes *bytes)
{
    size_t sum = 0;
    for (const uint8_t *at = (const uint8_t *)bytes; at != NULL;) {
        size_t len = take_varint(&at);
        at += len;
        size_t run = take_varint(&at);
        sum += len + run;
        at = run != 0 ? at + 1 : NULL;
    }
    return sum;
}

static void *unpack(const struct call_bytes *bytes, const ProtobufCMessageDescriptor *type,
                    struct mem *mem)
{
    struct buf scratch;
    ProtobufCMessage *message = NULL;
    buf_init(&scratch, mem);
    int err = pb_unpack(mem, type, call_bytes_read(bytes, &scratch), &pb_limits_response, &message);
    buf_fini(&scratch);
    return err == 0 ? message : NULL;
}

void *call_request(const struct call *call, struct mem *mem)
{
    return unpack(call->request, call_methods[call->method]->request, mem);
}

const ProtobufCMessageDescriptor *call_response_type(enum call_method method)
{
    return call_methods[method == METHOD_RANGE_STREAM ? METHOD_RANGE : method]->response;
}

void *call_response(const struct call *call, struct mem *mem)
{
    if (call->end != CALL_END_OK) {
        return NULL;
    }
    return unpack(call->answer, call_response_type(call->method), mem);
}

/* Returns the RangeResponse within a chunk; NULL if it has none. */
static void *unpack_chunk(const struct call_bytes *bytes, struct mem *mem)
{
    Newerpb__RangeStreamResponse *chunk =
        unpack(bytes, &newerpb__range_stream_response__descriptor, mem);
    if (chunk == NULL) {
        return NULL;
    }
    Etcdserverpb__RangeResponse *part = chunk->range_response;
    chunk->range_response = NULL;
    pb_free(mem, &chunk->base);
    return part;
}

void *call_message_unpack(const struct call_log *log, const struct call_message *message,
                          struct mem *mem)
{
    const struct client_method *method = call_methods[log->calls.items[message->call].method];
    if (message->received && method == call_methods[METHOD_RANGE_STREAM]) {
        return unpack_chunk(message->bytes, mem);
    }
    return unpack(message->bytes, message->received ? method->response : method->request, mem);
}

void call_message_pack(ProtobufCMessage *message, struct buf *out)
{
    Newerpb__RangeStreamResponse chunk = NEWERPB__RANGE_STREAM_RESPONSE__INIT;
    if (message->descriptor == &etcdserverpb__range_response__descriptor) {
        chunk.range_response = (Etcdserverpb__RangeResponse *)message;
        message = &chunk.base;
    }
    pb_pack(message, out);
}

/* In protobuf, the concatenation of packed messages is their merge. */
void call_merge_chunks(const struct call_log *log, const struct call *call, struct buf *out)
{
    for (uint32_t i = call->first_message; i != CALL_NONE; i = log->messages.items[i].next) {
        const struct call_message *m = &log->messages.items[i];
        ProtobufCMessage *part = m->received ? unpack_chunk(m->bytes, out->mem) : NULL;
        if (part != NULL) {
            pb_pack(part, out);
            pb_free(out->mem, part);
        }
    }
}

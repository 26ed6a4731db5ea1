/* Random bytes as the JSON form of a transaction. A value that passes the check is read or refused.
 * A message that was read can be unpacked, and is the same after it was written as JSON and read
 * again. */
#include "base/assert.h"
#include "pb/json.h"
#include "pb/json_stream.h"
#include "pb/rpc.pb-c.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const ProtobufCMessageDescriptor *const type = &etcdserverpb__txn_request__descriptor;

/* Reads a message from JSON and writes it as JSON again. Returns false if the text is refused. */
static bool read_and_write(struct slice text, struct buf *written)
{
    struct mem *mem = written->mem;
    struct slice value;
    struct buf why;
    struct buf packed;
    ProtobufCMessage *message = NULL;
    buf_init(&why, mem);
    buf_init(&packed, mem);
    int rv = pb_json_check(text, 32768, &value, &why);
    ASSERT((why.len > 0) == (rv == ERR_PROTO || rv == ERR_LIMIT));
    if (rv == 0) {
        rv = pb_json_read(value, type, &packed, &why);
        ASSERT((why.len > 0) == (rv != 0));
    }
    /* pb_unpack refuses some messages that JSON can express, such as those with texts that are not
     * UTF-8. */
    rv = rv == 0 ? pb_unpack(mem, type, buf_slice(&packed), &pb_limits_response, &message) : rv;
    if (rv == 0) {
        struct pb_json_stream stream;
        buf_clear(&packed);
        pb_pack(message, &packed);
        pb_free(mem, message);
        pb_json_stream_init(&stream, type, packed.len, written);
        size_t half = packed.len / 2;
        rv = pb_json_stream_add(&stream, slice_of(packed.ptr, half));
        ASSERT(rv == 0);
        rv = pb_json_stream_add(&stream, slice_from(buf_slice(&packed), half));
        ASSERT(rv == 0);
        pb_json_stream_fini(&stream);
    }
    buf_fini(&why);
    buf_fini(&packed);
    return rv == 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct mem_pool *pool = mem_pool_new(256u << 20, 0xa5);
    struct mem *mem = mem_pool_mem(pool);
    struct buf once;
    struct buf twice;
    buf_init(&once, mem);
    buf_init(&twice, mem);
    if (read_and_write(slice_of(data, size), &once)) {
        bool again = read_and_write(buf_slice(&once), &twice);
        ASSERT(again && slice_eq(buf_slice(&once), buf_slice(&twice)));
    }
    buf_fini(&once);
    buf_fini(&twice);
    ASSERT(mem->bytes == 0);
    mem_pool_free(pool);
    return 0;
}

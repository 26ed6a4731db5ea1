/* Protocol Buffers: converts the messages of the client API between bytes and structs.
 *
 * protoc-c generates structs and descriptors from the .proto files of this folder
 * ("pb/rpc.pb-c.h"), and protobuf-c packs and unpacks them. protobuf-c trusts its input: it accepts
 * messages nested to any depth, may allocate a hundred bytes for two received ones, accepts strings
 * that are not UTF-8, and ends strings at a NUL byte. So pb_unpack first scans every message and
 * refuses it if it is malformed or exceeds a limit.
 *
 * Structs are initialised with `…__init(&message)`, because the generated INIT macros cast away
 * const, which clang refuses.
 *
 * Invariants: nothing is allocated for a message that the scan refuses; unpacking never uses more
 * memory than the scan predicted; pb_free frees everything that pb_unpack allocated. */
#ifndef PB_PB_H
#define PB_PB_H

#include <protobuf-c/protobuf-c.h>

#include "base/err.h"
#include "base/mem.h"
#include "base/slice.h"

/* Limits for one message. While it is unpacked, it may use at most bytes_base bytes of memory, plus
 * bytes_per_byte for each received byte. This includes the tables that protobuf-c needs. */
struct pb_limits {
    uint32_t depth_max; /* depth of nested messages; the outermost has depth 1 */
    uint32_t fields_max;
    uint32_t bytes_base;
    uint32_t bytes_per_byte;
};

/* Limits for requests, which a server receives from unknown clients. Together with the received
 * bytes and one HTTP/2 session, an unpacked request uses less than 64 KiB + 8 times the received
 * bytes. */
extern const struct pb_limits pb_limits_request;
/* Limits for answers, which a client receives from a server of its choice. They are higher, because
 * an answer with many short keys or operations needs much more memory than bytes. */
extern const struct pb_limits pb_limits_response;

struct pb_cost {
    uint64_t fields;
    uint64_t bytes_kept; /* memory that the unpacked message needs, in bytes */
    uint64_t bytes_peak; /* maximum memory that is needed while the message is unpacked, in bytes */
    uint32_t depth;
};

/* Checks one message without allocating memory. Sets *cost to the memory that unpacking would need;
 * cost may be NULL. After an error it covers only the fields before the error.
 *
 * Returns ERR_PROTO for a truncated or too long varint or field, a field number that is 0 or above
 * 2^29 - 1, a wire type that does not fit the field, a group, a string that is not UTF-8 or
 * contains NUL, and a second copy of a sub-message that is neither repeated nor in a oneof (merging
 * copies would take quadratic time, and no client sends them). Returns ERR_LIMIT if a limit is
 * exceeded. Fields that the descriptor does not have are skipped. */
int pb_scan(struct slice bytes, const ProtobufCMessageDescriptor *type,
            const struct pb_limits *limits, struct pb_cost *cost) MUST_CHECK;

/* Scans the bytes and unpacks them into memory of `mem`. The caller frees *message with pb_free and
 * the same `mem`. Returns the errors of pb_scan; then *message is NULL. */
int pb_unpack(struct mem *mem, const ProtobufCMessageDescriptor *type, struct slice bytes,
              const struct pb_limits *limits, ProtobufCMessage **message) MUST_CHECK;

/* Frees a message that pb_unpack returned. Does nothing for NULL. */
void pb_free(struct mem *mem, ProtobufCMessage *message);

/* Appends the encoded message. Fields with their default value are not written (proto3). Frees
 * nothing that the message points to. */
void pb_pack(const ProtobufCMessage *message, struct buf *out);

/* Returns the number of bytes that pb_pack would append. */
size_t pb_packed_size(const ProtobufCMessage *message);

/* Returns the number of bytes that a value of this type has in a struct or an array. */
size_t pb_value_size(ProtobufCType type);

static inline struct slice pb_slice(ProtobufCBinaryData data)
{
    return slice_of(data.data, data.len);
}

/* Returns a `bytes` field that points to the bytes of the slice. Its type in protobuf-c has no
 * const, but protobuf-c does not write to them. */
static inline ProtobufCBinaryData pb_bytes(struct slice s)
{
    union {
        const uint8_t *read;
        uint8_t *written;
    } ptr = {.read = s.ptr};
    return (ProtobufCBinaryData){s.len, ptr.written};
}

/* Returns a `string` field that points to the text, which protobuf-c does not write to. */
static inline char *pb_string(const char *s)
{
    union {
        const char *read;
        char *written;
    } ptr = {.read = s};
    return ptr.written;
}

#endif

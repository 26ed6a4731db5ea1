#include "journal/value_digests.h"

#include "base/fmt.h"
#include "base/hash.h"
#include "base/macros.h"
#include "journal/call_parts.h"

#define MARK_FORMAT "...(hash %016llx)"
#define MARK_BYTES  26

struct digesting {
    struct part_visitor visitor;
    struct value_digests *digests;
};

void value_digests_init(struct value_digests *digests, struct mem *mem)
{
    *digests = (struct value_digests){0};
    map_init(&digests->beginnings, mem);
}

static void write_mark(uint64_t hash, char mark[static MARK_BYTES + 1])
{
    fmt(mark, MARK_BYTES + 1, MARK_FORMAT, (unsigned long long)hash);
}

static void note_beginning(struct value_digests *digests, ProtobufCBinaryData value, uint64_t hash)
{
    void *own = (void *)(uintptr_t)(hash | 1);
    const void *other =
        map_put(&digests->beginnings, hash64(value.data, DIGEST_KEPT_BYTES, 0), own);
    digests->sort_differently |= other != NULL && other != own;
}

static void digest_part(struct part_visitor *visitor, const ProtobufCMessage *part)
{
    struct value_digests *digests = container_of(visitor, struct digesting, visitor)->digests;
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field_by_name(part->descriptor, "value");
    const char *base = (const char *)part;
    if (field == NULL ||
        ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0 &&
         *(const uint32_t *)(const void *)(base + field->quantifier_offset) != field->id)) {
        return;
    }
    const ProtobufCBinaryData value =
        *(const ProtobufCBinaryData *)(const void *)(base + field->offset);
    if (value.len <= DIGEST_KEPT_BYTES) {
        return;
    }
    const uint64_t hash = hash64(value.data, value.len, 0);
    note_beginning(digests, value, hash);
    if (value.len > DIGEST_KEPT_BYTES + MARK_BYTES) {
        char mark[MARK_BYTES + 1];
        write_mark(hash, mark);
        memset(value.data + DIGEST_KEPT_BYTES, '.', value.len - DIGEST_KEPT_BYTES);
        memcpy(value.data + DIGEST_KEPT_BYTES, mark, MARK_BYTES);
        digests->count++;
    }
}

bool value_digests_apply(struct value_digests *digests, ProtobufCMessage *message)
{
    const size_t before = digests->count;
    struct digesting digesting = {{digest_part}, digests};
    message_visit(message, &digesting.visitor);
    return digests->count > before;
}

bool value_has_digest(struct slice value, struct slice digest)
{
    char mark[MARK_BYTES + 1];
    if (value.len != digest.len || value.len <= DIGEST_KEPT_BYTES + MARK_BYTES) {
        return false;
    }
    write_mark(hash64(value.ptr, value.len, 0), mark);
    return memcmp(digest.ptr + DIGEST_KEPT_BYTES, mark, MARK_BYTES) == 0;
}

#include "database_records.h"

#include "base/macros.h"
#include "bolt/read.h"

#define REVISION_BYTES 17 /* a deletion has one more */

static int64_t number_in(struct slice bytes)
{
    return bytes.len >= sizeof(uint64_t) ? (int64_t)__builtin_bswap64(load_u64(bytes.ptr)) : 0;
}

static revision_t revision_in(struct slice bytes)
{
    return MAX(number_in(bytes), 0);
}

/* Returns false if the record is malformed. */
static bool take_record(struct database_visitor *v, struct slice name, struct slice value,
                        struct mem *mem)
{
    const revision_t revision = revision_in(name);
    ProtobufCMessage *message;
    if (value.len == 0) { /* `snapshot restore --bump-revision` marks the new revision like this */
        v->revision += v->bump;
        v->bump = MAX(revision - v->revision, 0);
        return true;
    }
    if (pb_unpack(mem, &mvccpb__key_value__descriptor, value, &pb_limits_response, &message) != 0) {
        return false;
    }
    v->record(v, (const void *)message, revision, name.len > REVISION_BYTES);
    v->revision = revision;
    v->bump = 0;
    pb_free(mem, message);
    return true;
}

/* A stored lease begins with the same two numbers as this request, in the other order. */
static void take_lease(struct database_visitor *v, struct slice name, struct slice value,
                       struct mem *mem)
{
    ProtobufCMessage *message = NULL;
    int64_t ttl_s = 0;
    if (pb_unpack(mem, &etcdserverpb__lease_grant_request__descriptor, value, &pb_limits_response,
                  &message) == 0) {
        ttl_s = ((const Etcdserverpb__LeaseGrantRequest *)message)->id;
        pb_free(mem, message);
    }
    v->lease(v, number_in(name), ttl_s);
}

bool database_visit(struct slice file, struct database_visitor *visitor, struct mem *mem)
{
    struct bolt_reader *reader = bolt_reader_new(mem, file.len);
    bool has_keys = false;
    bool is_valid = true;
    for (enum bolt_step step; is_valid && (step = bolt_next(reader)) != BOLT_END;) {
        if (step == BOLT_BAD) {
            is_valid = false;
        } else if (step == BOLT_READ) {
            const struct bolt_part part = bolt_wanted(reader);
            const struct slice rest = slice_from(file, MIN(part.offset, file.len));
            bolt_take(reader, slice_of(rest.ptr, MIN(part.len, rest.len)));
        } else if (slice_eq_str(bolt_name(reader), "key")) {
            has_keys = true;
            is_valid = step != BOLT_ENTRY ||
                       take_record(visitor, bolt_key(reader), bolt_value(reader), mem);
        } else if (slice_eq_str(bolt_name(reader), "lease") && visitor->lease != NULL) {
            if (step == BOLT_ENTRY) {
                take_lease(visitor, bolt_key(reader), bolt_value(reader), mem);
            }
        } else if (!slice_eq_str(bolt_name(reader), "meta")) {
            bolt_skip(reader);
        } else if (step == BOLT_ENTRY && slice_eq_str(bolt_key(reader), "scheduledCompactRev")) {
            visitor->compacted = revision_in(bolt_value(reader));
        }
    }
    is_valid = is_valid && bolt_bytes(reader) <= file.len;
    visitor->lacks_keys = is_valid && !has_keys;
    bolt_reader_free(reader);
    /* A compaction removes the newest record if that is a deletion. */
    const revision_t least = visitor->bump == 0 ? visitor->compacted : 0;
    visitor->revision = MAX(visitor->revision, least > 0 ? least : 1);
    return is_valid && has_keys;
}

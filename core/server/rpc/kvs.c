/* Encodes mvccpb.KeyValue as protobuf does: fields in ascending order, without those that are zero.
 *
 *   key 1, create_revision 2, mod_revision 3, version 4, value 5, lease 6
 *
 * and mvccpb.Event: type 1 (0: put, 1: deletion), kv 2, prev_kv 3. */
#include "rpc/kvs.h"

#include <string.h>

#include "base/varint.h"

enum wire_type {
    WIRE_VARINT = 0,
    WIRE_BYTES = 2
};

static size_t number_size(int64_t v)
{
    return v != 0 ? 1 + varint_size((uint64_t)v) : 0;
}

static size_t bytes_size(struct slice s)
{
    return s.len > 0 ? 1 + varint_size(s.len) + s.len : 0;
}

static size_t body_size(const struct mvcc_kv *kv)
{
    return bytes_size(kv->key) + number_size(kv->create_revision) + number_size(kv->mod_revision) +
           number_size(kv->version) + bytes_size(kv->value) + number_size(kv->lease);
}

size_t kvs_measure(const struct mvcc_kv *kv)
{
    size_t body = body_size(kv);
    return 1 + varint_size(body) + body;
}

static uint8_t *put_number(uint8_t *to, unsigned field, int64_t v)
{
    if (v != 0) {
        *to++ = (uint8_t)(field << 3 | WIRE_VARINT);
        to = varint_put(to, (uint64_t)v);
    }
    return to;
}

static uint8_t *put_bytes(uint8_t *to, unsigned field, struct slice s)
{
    if (s.len > 0) {
        *to++ = (uint8_t)(field << 3 | WIRE_BYTES);
        to = varint_put(to, s.len);
        memcpy(to, s.ptr, s.len);
        to += s.len;
    }
    return to;
}

uint8_t *kvs_write(uint8_t *to, unsigned field, const struct mvcc_kv *kv)
{
    *to++ = (uint8_t)(field << 3 | WIRE_BYTES);
    to = varint_put(to, body_size(kv));
    to = put_bytes(to, 1, kv->key);
    to = put_number(to, 2, kv->create_revision);
    to = put_number(to, 3, kv->mod_revision);
    to = put_number(to, 4, kv->version);
    to = put_bytes(to, 5, kv->value);
    return put_number(to, 6, kv->lease);
}

uint8_t *kvs_write_head(uint8_t *to, unsigned field, size_t len)
{
    *to++ = (uint8_t)(field << 3 | WIRE_BYTES);
    return varint_put(to, len);
}

static size_t event_body_size(const struct mvcc_event *event)
{
    return number_size(event->deletion) + kvs_measure(&event->kv) +
           (event->has_prev_kv ? kvs_measure(&event->prev_kv) : 0);
}

size_t kvs_event_measure(const struct mvcc_event *event)
{
    size_t body = event_body_size(event);
    return 1 + varint_size(body) + body;
}

uint8_t *kvs_event_write(uint8_t *to, unsigned field, const struct mvcc_event *event)
{
    *to++ = (uint8_t)(field << 3 | WIRE_BYTES);
    to = varint_put(to, event_body_size(event));
    to = put_number(to, 1, event->deletion);
    to = kvs_write(to, 2, &event->kv);
    return event->has_prev_kv ? kvs_write(to, 3, &event->prev_kv) : to;
}

/* Lengths in JSON ------------------------------------------------------------------------------ */

/* Includes the comma or the brace after the field. Empty fields are not written. */
static size_t json_field_len(const char *name, size_t value_len)
{
    return value_len > 0 ? strlen(name) + value_len + strlen("\"\":,") : 0;
}

static size_t json_number_len(const char *name, int64_t v)
{
    size_t len = v == 0 ? 0 : strlen("\"\"") + (v < 0);
    for (; v != 0; v /= 10) {
        len++;
    }
    return json_field_len(name, len);
}

static size_t json_bytes_len(const char *name, struct slice s)
{
    return json_field_len(name, s.len == 0 ? 0 : strlen("\"\"") + (s.len + 2) / 3 * 4);
}

static size_t json_kv_len(const char *name, const struct mvcc_kv *kv)
{
    size_t fields = json_bytes_len("key", kv->key) +
                    json_number_len("create_revision", kv->create_revision) +
                    json_number_len("mod_revision", kv->mod_revision) +
                    json_number_len("version", kv->version) + json_bytes_len("value", kv->value) +
                    json_number_len("lease", kv->lease);
    return json_field_len(name, strlen("{") + fields);
}

size_t kvs_event_json_len(const struct mvcc_event *event)
{
    return strlen("{") + json_field_len("type", event->deletion ? strlen("\"DELETE\"") : 0) +
           json_kv_len("kv", &event->kv) +
           (event->has_prev_kv ? json_kv_len("prev_kv", &event->prev_kv) : 0);
}

/* Parts of a field ----------------------------------------------------------------------------- */

static void part_raw(struct kvs_part *part, struct slice bytes)
{
    size_t skipped = bytes.len < part->skip ? bytes.len : part->skip;
    size_t len = bytes.len - skipped < part->len ? bytes.len - skipped : part->len;
    part->skip -= skipped;
    if (len > 0) {
        memcpy(part->to, bytes.ptr + skipped, len);
        part->to += len;
        part->len -= len;
    }
}

/* Writes a number, or the length of the bytes that follow, unless it is zero. */
static void part_head(struct kvs_part *part, unsigned field, enum wire_type type, uint64_t v)
{
    uint8_t head[16] = {(uint8_t)(field << 3 | type)};
    if (v != 0) {
        part_raw(part, slice_of(head, (size_t)(varint_put(head + 1, v) - head)));
    }
}

void kvs_write_part(struct kvs_part *part, unsigned field, const struct mvcc_kv *kv)
{
    part_head(part, field, WIRE_BYTES, body_size(kv));
    part_head(part, 1, WIRE_BYTES, kv->key.len);
    part_raw(part, kv->key);
    part_head(part, 2, WIRE_VARINT, (uint64_t)kv->create_revision);
    part_head(part, 3, WIRE_VARINT, (uint64_t)kv->mod_revision);
    part_head(part, 4, WIRE_VARINT, (uint64_t)kv->version);
    part_head(part, 5, WIRE_BYTES, kv->value.len);
    part_raw(part, kv->value);
    part_head(part, 6, WIRE_VARINT, (uint64_t)kv->lease);
}

void kvs_event_write_part(struct kvs_part *part, unsigned field, const struct mvcc_event *event)
{
    part_head(part, field, WIRE_BYTES, event_body_size(event));
    part_head(part, 1, WIRE_VARINT, event->deletion);
    kvs_write_part(part, 2, &event->kv);
    if (event->has_prev_kv) {
        kvs_write_part(part, 3, &event->prev_kv);
    }
}

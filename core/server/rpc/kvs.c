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

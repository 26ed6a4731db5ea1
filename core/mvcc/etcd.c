#include "etcd.h"

#include "base/assert.h"
#include "base/varint.h"

static void add_big_endian(struct etcd_piece *p, uint64_t v)
{
    for (int shift = 56; shift >= 0; shift -= 8) {
        p->bytes[p->len++] = (uint8_t)(v >> shift);
    }
}

static void add_field(struct etcd_piece *p, uint8_t tag, uint64_t v)
{
    if (v != 0) {
        p->bytes[p->len++] = tag;
        p->len = (size_t)(varint_put(p->bytes + p->len, v) - p->bytes);
    }
}

void mvcc_etcd_record(const struct record *record, struct etcd_record *parts)
{
    parts->head.len = 0;
    parts->middle.len = 0;
    parts->tail.len = 0;
    add_big_endian(&parts->head, (uint64_t)record->mod);
    parts->head.bytes[parts->head.len++] = '_';
    add_big_endian(&parts->head, record->sub);
    if (record_is_tombstone(record)) {
        parts->head.bytes[parts->head.len++] = 't';
    }
    parts->revision_len = parts->head.len;
    add_field(&parts->head, 1 << 3 | 2, record->key->len);
    if (!record_is_tombstone(record)) {
        add_field(&parts->middle, 2 << 3, (uint64_t)record->create);
        add_field(&parts->middle, 3 << 3, (uint64_t)record->mod);
        add_field(&parts->middle, 4 << 3, (uint64_t)record->version);
        add_field(&parts->middle, 5 << 3 | 2, record->value_len);
        add_field(&parts->tail, 6 << 3, (uint64_t)record->lease);
    }
    ASSERT(parts->middle.len <= sizeof(parts->middle.bytes));
}

/* Reading ------------------------------------------------------------------------------------- */

static uint64_t read_big_endian(const uint8_t *p)
{
    uint64_t v = 0;
    for (size_t i = 0; i < 8; i++) {
        v = v << 8 | p[i];
    }
    return v;
}

static void read_field(struct reader *r, struct mvcc_fields *f)
{
    uint64_t tag = read_varint(r);
    uint64_t number = read_varint(r);
    struct slice bytes = {NULL, 0};
    if ((tag & 7) == 2) {
        bytes = read_bytes(r, number);
    }
    switch (tag) {
    case 1 << 3 | 2: f->key = bytes; break;
    case 2 << 3: f->record.create = (revision_t)number; break;
    case 3 << 3: break; /* mod_revision; the record's key in the database contains it, too */
    case 4 << 3: f->record.version = (int64_t)number; break;
    case 5 << 3 | 2: f->value = bytes; break;
    case 6 << 3: f->record.lease = (int64_t)number; break;
    default: r->failed = true;
    }
}

int mvcc_etcd_read(struct slice key, struct slice value, struct mvcc_fields *f)
{
    struct reader r = reader_of(value);
    bool tombstone = key.len == 18 && key.ptr[17] == 't';
    *f = (struct mvcc_fields){.key = {NULL, 0}};
    if ((key.len != 17 && !tombstone) || key.ptr[8] != '_') {
        return ERR_CORRUPT;
    }
    uint64_t sub = read_big_endian(key.ptr + 9);
    while (r.len > 0 && !r.failed) {
        read_field(&r, f);
    }
    f->record.mod = (revision_t)read_big_endian(key.ptr);
    f->record.sub = (uint32_t)sub;
    f->record.value_len = (uint32_t)f->value.len;
    bool same = tombstone == (f->record.version == 0);
    return r.failed || f->key.len == 0 || sub >= UINT32_MAX || !same ? ERR_CORRUPT : 0;
}

bool mvcc_etcd_is_bump(struct slice key, struct slice value, revision_t compacted)
{
    return value.len == 0 && key.len == 17 && key.ptr[8] == '_' && compacted > 0 &&
           read_big_endian(key.ptr) <= (uint64_t)compacted;
}

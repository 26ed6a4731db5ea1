/* Reads the fields of etcd's raft.proto that tell about terms, votes and commits. */
#include "base/hash.h"
#include "base/varint.h"
#include "impl.h"
#include "rafthttp/fields.h"

enum {
    MESSAGE_TYPE = 1,
    MESSAGE_TO = 2,
    MESSAGE_FROM = 3,
    MESSAGE_TERM = 4,
    MESSAGE_LOG_TERM = 5,
    MESSAGE_INDEX = 6,
    MESSAGE_ENTRY = 7,
    MESSAGE_COMMIT = 8,
    MESSAGE_SNAPSHOT = 9,
    MESSAGE_REJECT = 10,
    MESSAGE_CONTEXT = 12
};
enum {
    SNAPSHOT_METADATA = 2
};
enum {
    METADATA_MEMBERS = 1,
    METADATA_INDEX = 2,
    METADATA_TERM = 3
};

bool etcd_fields_read(struct slice in, struct etcd_fields *out)
{
    struct reader r = reader_of(in);
    *out = (struct etcd_fields){.numbers = {0}};
    while (r.len > 0 && !r.failed) {
        uint64_t tag = read_varint(&r);
        uint64_t value = read_varint(&r);
        uint64_t field = tag >> 3 < ETCD_FIELDS ? tag >> 3 : 0;
        if ((tag & 7) == 0) {
            out->numbers[field] = value;
        } else if ((tag & 7) == 2) {
            out->bytes[field] = read_bytes(&r, value);
        } else {
            return false;
        }
    }
    return !r.failed;
}

bool etcd_entry_decode(struct slice bytes, struct etcd_message *m)
{
    struct etcd_fields entry;
    bool valid = etcd_fields_read(bytes, &entry);
    m->index = entry.numbers[ETCD_ENTRY_INDEX];
    m->log_term = entry.numbers[ETCD_ENTRY_TERM];
    if (entry.numbers[ETCD_ENTRY_TYPE] != ETCD_ENTRY_NORMAL) {
        m->change_before = m->change;
        m->change = m->index;
    }
    return valid;
}

/* `bytes` is a message that etcd_fields_read has accepted. */
static bool decode_entries(struct slice bytes, struct etcd_message *m)
{
    bool valid = true;
    for (struct reader r = reader_of(bytes); r.len > 0 && valid;) {
        uint64_t tag = read_varint(&r);
        uint64_t value = read_varint(&r);
        struct slice field = read_bytes(&r, (tag & 7) == 2 ? value : 0);
        valid = tag >> 3 != MESSAGE_ENTRY || field.len == 0 || etcd_entry_decode(field, m);
    }
    return valid;
}

static bool decode_snapshot(struct slice bytes, struct etcd_message *m)
{
    struct etcd_fields f;
    bool valid = etcd_fields_read(bytes, &f) && etcd_fields_read(f.bytes[SNAPSHOT_METADATA], &f);
    m->index = f.numbers[METADATA_INDEX];
    m->log_term = f.numbers[METADATA_TERM];
    m->members = f.bytes[METADATA_MEMBERS];
    return valid;
}

static uint64_t hash_of_context(struct slice context)
{
    return context.len > 0 ? hash64(context.ptr, context.len, 0) | 1 : 0;
}

bool etcd_message_decode(struct slice bytes, struct etcd_message *m)
{
    struct etcd_fields f;
    if (!etcd_fields_read(bytes, &f) || f.numbers[MESSAGE_TYPE] > UINT8_MAX) {
        return false;
    }
    *m = (struct etcd_message){.type = (enum etcd_message_type)f.numbers[MESSAGE_TYPE],
                               .from = f.numbers[MESSAGE_FROM],
                               .to = f.numbers[MESSAGE_TO],
                               .term = f.numbers[MESSAGE_TERM],
                               .index = f.numbers[MESSAGE_INDEX],
                               .log_term = f.numbers[MESSAGE_LOG_TERM],
                               .commit = f.numbers[MESSAGE_COMMIT],
                               .context = hash_of_context(f.bytes[MESSAGE_CONTEXT]),
                               .rejected = f.numbers[MESSAGE_REJECT] != 0};
    if (m->type == ETCD_APPEND) {
        m->previous = m->index;
        m->previous_term = m->log_term;
    }
    if (m->type == ETCD_SNAPSHOT) {
        return decode_snapshot(f.bytes[MESSAGE_SNAPSHOT], m);
    }
    if (m->type == ETCD_READ_INDEX || m->type == ETCD_READ_INDEX_RESULT) {
        bool valid = etcd_fields_read(f.bytes[MESSAGE_ENTRY], &f);
        m->context = hash_of_context(f.bytes[ETCD_ENTRY_DATA]);
        return valid;
    }
    return m->type != ETCD_APPEND || f.bytes[MESSAGE_ENTRY].len == 0 || decode_entries(bytes, m);
}

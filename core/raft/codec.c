/* Encodes and decodes a message, which is one record of a peer link.
 *
 *   version (1 byte), type (1), flags (1: pre, 2: force, 4: reject, 8: quiet), from (8, little
 * endian), to (8), then numbers as base-128 varints, least significant group first: boot, to_boot,
 * term, index, log_term, commit, hint_index, hint_term, context; then sent_ns (8 bytes, little
 * endian, because a clock reading would rarely be shorter as a varint).
 *
 * APPEND and PROPOSE continue with the entry count, then each entry: type (1 byte), term as varint,
 * payload length (4 bytes), payload. The entries of an APPEND have the indexes after `index`; those
 * of a PROPOSE have no index yet.
 *
 * SNAPSHOT continues with voter count, learner count, and their IDs (8 bytes each).
 *
 * A number that a message type does not use is 0. Bytes after the last field make a record invalid.
 * An encoded entry has at least 6 bytes; this limits the memory for decoded entries to 8 times the
 * length of the record. */
#include "raft/message.h"

#include "base/assert.h"
#include "base/varint.h"

#define VERSION         1
#define FLAG_PRE        1
#define FLAG_FORCE      2
#define FLAG_REJECT     4
#define FLAG_QUIET      8
#define ENTRY_BYTES_MIN 6

/* Reads a varint. Only the shortest encoding of a number is valid. */
static uint64_t read_number(struct reader *r)
{
    size_t before = r->len;
    uint64_t v = read_varint(r);
    r->failed = r->failed || before - r->len != varint_size(v);
    return v;
}

static bool has_entries(enum raft_message_type type)
{
    return type == RAFT_APPEND || type == RAFT_PROPOSE;
}

static void add_conf(struct buf *out, const struct raft_conf *conf)
{
    buf_add_varint(out, conf->voter_count);
    buf_add_varint(out, conf->learner_count);
    for (uint32_t i = 0; i < conf->voter_count; i++) {
        buf_add_u64(out, conf->voters[i]);
    }
    for (uint32_t i = 0; i < conf->learner_count; i++) {
        buf_add_u64(out, conf->learners[i]);
    }
}

void raft_message_encode(const struct raft_message *m, struct buf *out)
{
    int flags = (m->pre ? FLAG_PRE : 0) | (m->force ? FLAG_FORCE : 0) |
                (m->reject ? FLAG_REJECT : 0) | (m->quiet ? FLAG_QUIET : 0);
    buf_add_u8(out, VERSION);
    buf_add_u8(out, (uint8_t)m->type);
    buf_add_u8(out, (uint8_t)flags);
    buf_add_u64(out, m->from);
    buf_add_u64(out, m->to);
    buf_add_varint(out, m->boot);
    buf_add_varint(out, m->to_boot);
    buf_add_varint(out, m->term);
    buf_add_varint(out, m->index);
    buf_add_varint(out, m->log_term);
    buf_add_varint(out, m->commit);
    buf_add_varint(out, m->hint_index);
    buf_add_varint(out, m->hint_term);
    buf_add_varint(out, m->context);
    buf_add_u64(out, (uint64_t)m->sent_ns);
    if (has_entries(m->type)) {
        buf_add_varint(out, m->entry_count);
        for (size_t i = 0; i < m->entry_count; i++) {
            const struct raft_entry *entry = &m->entries[i];
            buf_add_u8(out, (uint8_t)entry->type);
            buf_add_varint(out, entry->term);
            buf_add_u32(out, (uint32_t)entry->payload.len);
            buf_add_slice(out, entry->payload);
        }
    } else if (m->type == RAFT_SNAPSHOT) {
        ASSERT(m->conf != NULL);
        add_conf(out, m->conf);
    }
}

void raft_message_space_init(struct raft_message_space *space, struct mem *mem)
{
    memset(space, 0, sizeof(*space));
    space->mem = mem;
}

void raft_message_space_fini(struct raft_message_space *space)
{
    mem_free(space->mem, space->entries);
    space->entries = NULL;
    space->entry_cap = 0;
}

static int read_entries(struct reader *r, struct raft_message_space *space, struct raft_message *m)
{
    uint64_t count = read_number(r);
    if (r->failed || count > r->len / ENTRY_BYTES_MIN || m->index > UINT64_MAX - count) {
        return ERR_PROTO;
    }
    if (space->entry_cap < count) {
        mem_free(space->mem, space->entries);
        space->entries = mem_alloc(space->mem, count * sizeof(*space->entries));
        space->entry_cap = count;
    }
    for (size_t i = 0; i < count; i++) {
        struct raft_entry *entry = &space->entries[i];
        uint8_t type = read_u8(r);
        entry->term = read_number(r);
        entry->index = m->type == RAFT_APPEND ? m->index + 1 + i : 0;
        entry->payload = read_bytes(r, read_u32(r));
        if (r->failed || type > RAFT_ENTRY_LAST) {
            return r->failed ? ERR_PROTO : ERR_FORMAT;
        }
        entry->type = (enum raft_entry_type)type;
    }
    m->entries = space->entries;
    m->entry_count = count;
    return 0;
}

static int read_conf(struct reader *r, struct raft_message_space *space, struct raft_message *m)
{
    uint64_t voters = read_number(r);
    uint64_t learners = read_number(r);
    if (r->failed || voters > MEMBERS_MAX || learners > MEMBERS_MAX) {
        return ERR_PROTO;
    }
    memset(&space->conf, 0, sizeof(space->conf));
    space->conf.voter_count = (uint32_t)voters;
    space->conf.learner_count = (uint32_t)learners;
    for (size_t i = 0; i < voters; i++) {
        space->conf.voters[i] = read_u64(r);
    }
    for (size_t i = 0; i < learners; i++) {
        space->conf.learners[i] = read_u64(r);
    }
    if (r->failed || !raft_conf_is_valid(&space->conf)) {
        return ERR_PROTO;
    }
    m->conf = &space->conf;
    return 0;
}

static void read_numbers(struct reader *r, struct raft_message *m)
{
    m->from = read_u64(r);
    m->to = read_u64(r);
    m->boot = read_number(r);
    m->to_boot = read_number(r);
    m->term = read_number(r);
    m->index = read_number(r);
    m->log_term = read_number(r);
    m->commit = read_number(r);
    m->hint_index = read_number(r);
    m->hint_term = read_number(r);
    m->context = read_number(r);
    m->sent_ns = (int64_t)read_u64(r);
}

int raft_message_decode(struct slice record, struct raft_message_space *space,
                        struct raft_message *m)
{
    if (record.len > RECORD_BYTES_MAX) {
        return ERR_LIMIT;
    }
    struct reader r = reader_of(record);
    uint8_t version = read_u8(&r);
    if (!r.failed && version != VERSION) {
        return ERR_FORMAT;
    }
    uint8_t type = read_u8(&r);
    uint8_t flags = read_u8(&r);
    if (r.failed || type < RAFT_VOTE || type > RAFT_TIMEOUT_NOW ||
        (flags & ~(FLAG_PRE | FLAG_FORCE | FLAG_REJECT | FLAG_QUIET)) != 0) {
        return ERR_PROTO;
    }
    *m = (struct raft_message){.type = (enum raft_message_type)type,
                               .pre = (flags & FLAG_PRE) != 0,
                               .force = (flags & FLAG_FORCE) != 0,
                               .reject = (flags & FLAG_REJECT) != 0,
                               .quiet = (flags & FLAG_QUIET) != 0};
    read_numbers(&r, m);
    int err = r.failed ? ERR_PROTO : 0;
    if (err == 0 && has_entries(m->type)) {
        err = read_entries(&r, space, m);
    } else if (err == 0 && m->type == RAFT_SNAPSHOT) {
        err = read_conf(&r, space, m);
    }
    return err == 0 && (r.failed || r.len != 0) ? ERR_PROTO : err;
}

/* Limits the memory of a log that is being opened. The replayed entries borrow from the bytes of
 * their segments. Once those exceed storage_options.payload_bytes, the payloads that a boot needs
 * are copied, and the segments are freed. The other entries are spilled (raft/entry.h), and
 * storage_read_entries reads them again. Before it loads any keys, a starting member thus holds one
 * segment and about 40 bytes for each entry of the log. */
#include "base/assert.h"
#include "internal.h"

/* Returns the number of entries before the newest ones, whose payloads stay in memory: all that are
 * not known to be committed, and at least storage_options.payload_bytes. */
static size_t count_old(const struct storage *s)
{
    const struct wal_replay *r = &s->replay;
    size_t old = r->entry_count;
    uint64_t bytes = 0;
    while (old > 0 && (bytes < s->spill.limit || r->entries[old - 1].index > r->hard.commit)) {
        bytes += r->entries[--old].payload.len;
    }
    return old;
}

/* An entry keeps its position in the array while segments are read, so the hashes of entries that
 * were spilled earlier stay valid. */
static void note_hashes(struct storage *s)
{
    const struct wal_replay *r = &s->replay;
    struct storage_spill *spill = &s->spill;
    spill->hashes = mem_resize(s->env->mem, spill->hashes, r->entry_count * sizeof(uint64_t));
    spill->hash_first = r->snapshot_index + 1;
    spill->hash_count = r->entry_count;
    for (size_t i = 0; i < r->entry_count; i++) {
        if (!raft_entry_is_spilled(&r->entries[i])) {
            spill->hashes[i] = raft_entry_hash(&r->entries[i]);
        }
    }
}

static void copy_payloads(struct storage *s)
{
    const struct wal_replay *r = &s->replay;
    size_t old = count_old(s);
    size_t bytes = 0;
    for (size_t i = 0; i < r->entry_count; i++) {
        struct raft_entry *entry = &r->entries[i];
        if (i < old && entry->type != RAFT_ENTRY_CONF) {
            entry->payload.ptr = NULL;
        } else if (entry->payload.ptr != NULL) {
            bytes += entry->payload.len;
        }
    }
    uint8_t *copies = mem_alloc(s->env->mem, bytes);
    uint8_t *to = copies;
    for (size_t i = 0; i < r->entry_count; i++) {
        struct slice *payload = &r->entries[i].payload;
        if (payload->ptr != NULL) {
            payload->ptr = memcpy(to, payload->ptr, payload->len);
            to += payload->len;
        }
    }
    mem_free(s->env->mem, s->spill.payloads);
    s->spill.payloads = copies;
}

void storage_spill(struct storage *s)
{
    struct storage_spill *spill = &s->spill;
    spill->segment_bytes += s->segments[s->reading].bytes.len;
    bool knows_commit = s->replay.hard_corrupt == 0;
    if (spill->limit == 0 || spill->segment_bytes <= spill->limit || !knows_commit) {
        return;
    }
    if (s->env->observer != NULL) {
        note_hashes(s);
    }
    copy_payloads(s);
    /* The last segment stays, because the boot writes its end again. */
    for (size_t i = 0; i + 1 < s->segment_count; i++) {
        buf_fini(&s->segments[i].bytes);
    }
    spill->segment_bytes = 0;
}

uint64_t storage_spilled_hash(const struct storage *s, index_t index)
{
    const struct storage_spill *spill = &s->spill;
    ASSERT(index >= spill->hash_first && index - spill->hash_first < spill->hash_count);
    return spill->hashes[index - spill->hash_first];
}

/* Sums up the keys of a database of etcd, so that backups can be known by their content. */
#include <nettle/sha2.h>
#include <stdlib.h>

#include "base/hash.h"
#include "base/macros.h"
#include "base/text.h"
#include "bolt/read.h"
#include "cluster/backup_files.h"
#include "database_records.h"

#define SECTOR_BYTES 512
#define PIECE_BYTES  65536
#define KEY_SHOWN    60

struct key_record {
    struct slice key;
    size_t order;
    bool is_deletion;
    struct stored_put put;
};

struct reading {
    struct database_visitor visitor;
    struct mem *mem; /* it is freed as a whole */
    struct database_content content;
    ARRAY(struct key_record) records;
};

static void take_record(struct database_visitor *visitor, const Mvccpb__KeyValue *kv,
                        revision_t revision, bool is_deletion)
{
    struct reading *r = container_of(visitor, struct reading, visitor);
    const char *key = kv->key.len > 0 ? (const char *)kv->key.data : "";
    const struct key_record record = {
        .key = slice_of(mem_strdup(r->mem, key, kv->key.len), kv->key.len),
        .order = r->records.count,
        .is_deletion = is_deletion,
        .put = {.hash = put_hash(pb_slice(kv->key), pb_slice(kv->value)),
                .key_hash = put_key_hash(pb_slice(kv->key)),
                .revision = revision}};
    *PUSH(r, r->records) = record;
}

/* Takes the checksum from the end of the file, if it has one. Returns false if that is wrong. */
static bool cut_checksum(struct reading *r, struct slice *file)
{
    struct sha256_ctx sha;
    uint8_t hash[SHA256_DIGEST_SIZE];
    if (file->len % SECTOR_BYTES != sizeof(hash)) {
        return file->len % SECTOR_BYTES == 0;
    }
    file->len -= sizeof(hash);
    sha256_init(&sha);
    sha256_update(&sha, file->len, file->ptr);
    sha256_digest(&sha, sizeof(hash), hash);
    r->content.file_hash = load_u64(hash) | 1;
    return memcmp(hash, file->ptr + file->len, sizeof(hash)) == 0;
}

static int by_key(const void *left, const void *right)
{
    const struct key_record *a = left;
    const struct key_record *b = right;
    const int order = slice_cmp(a->key, b->key);
    return order != 0 ? order : (a->order > b->order) - (a->order < b->order);
}

static int by_hash(const void *left, const void *right)
{
    const struct stored_put *a = left;
    const struct stored_put *b = right;
    return (a->hash > b->hash) - (a->hash < b->hash);
}

static void keep_puts(struct journal *journal, struct reading *r)
{
    struct database_content *content = &r->content;
    struct buf shown = {.mem = r->mem};
    if (r->records.count > 0) {
        qsort(r->records.items, r->records.count, sizeof(r->records.items[0]), by_key);
    }
    for (size_t i = 0; i < r->records.count; i++) {
        struct key_record *record = &r->records.items[i];
        if (record->is_deletion) {
            continue;
        }
        if (i + 1 == r->records.count || !slice_eq(record->key, record[1].key)) {
            buf_clear(&shown);
            text_printable(&shown, slice_of(record->key.ptr, MIN(record->key.len, KEY_SHOWN)));
            record->put.key = journal_shared(journal, buf_slice(&shown));
            content->key_count++;
            content->hash += hash64_mix(record->put.hash, (uint64_t)record->put.revision);
        }
        *PUSH(journal, content->puts) = record->put;
    }
    if (content->puts.count > 0) {
        qsort(content->puts.items, content->puts.count, sizeof(content->puts.items[0]), by_hash);
    }
}

struct database_content *content_of_bytes(struct journal *journal, struct slice file)
{
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    struct reading r = {.visitor.record = take_record, .mem = mem_pool_mem(pool)};
    struct database_content *content = NULL;
    if (bolt_is_database(file) && cut_checksum(&r, &file) &&
        database_visit(file, &r.visitor, r.mem)) {
        keep_puts(journal, &r);
        content = mem_alloc(journal->mem, sizeof(*content));
        *content = r.content;
        content->revision = r.visitor.revision;
        content->compacted = r.visitor.compacted;
        content->bump = r.visitor.bump;
        content->epoch = content_epoch(journal, content);
    }
    mem_pool_free(pool);
    return content;
}

void backup_copy_file(const struct machine *machine, const char *path, struct buf *out)
{
    size_t got = PIECE_BYTES;
    for (size_t offset = 0; got == PIECE_BYTES && offset < BACKUP_BYTES_MAX; offset += got) {
        got = machine_disk_read(machine, path, offset, buf_reserve(out, PIECE_BYTES), PIECE_BYTES);
        out->len += got;
    }
}

struct database_content *content_of_file(struct journal *journal, const struct machine *machine,
                                         const char *path)
{
    struct buf file = {.mem = journal->mem};
    backup_copy_file(machine, path, &file);
    struct database_content *content = content_of_bytes(journal, buf_slice(&file));
    buf_fini(&file);
    return content;
}

bool backup_lacks_keys(const struct machine *machine, const char *path)
{
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    struct reading r = {.visitor.record = take_record, .mem = mem_pool_mem(pool)};
    struct buf file = {.mem = r.mem};
    backup_copy_file(machine, path, &file);
    (void)database_visit(buf_slice(&file), &r.visitor, r.mem);
    mem_pool_free(pool);
    return r.visitor.lacks_keys;
}

bool backup_note_snapshot(struct journal *journal, struct snapshot_taken snapshot,
                          struct slice file)
{
    struct database_content *content = content_of_bytes(journal, file);
    if (content == NULL) {
        return false;
    }
    content->epoch = journal->members[snapshot.source].epoch;
    snapshot.content = content;
    snapshot.to_ns = journal_now(journal);
    *PUSH(journal, journal->runbook->backups->snapshots) = snapshot;
    return true;
}

/* Reads the data directories of etcd members from their simulated disks (journal/storage.h). */
#include "journal/storage.h"

#include <errno.h>

#include "base/hash.h"
#include "base/macros.h"
#include "base/text.h"
#include "base/varint.h"
#include "bolt/read.h"
#include "etcd/run.h"
#include "journal/incident.h"

#define LISTING_INTERVAL_NS (250 * MS_NS)
/* The file is copied into memory. bbolt grows it 16 MiB ahead of its contents. */
#define DATABASE_FILE_BYTES_MAX (UINT64_C(40) << 20)

static bool has_storage(const struct member *m)
{
    const struct journal *journal = m->cluster->journal;
    return journal_can(journal, SEES_STORAGE) && m->view->ever_started && m->data != NULL;
}

/* Files -----------------------------------------------------------------------------------------*/

struct lister {
    const struct member *m;
    struct file_listing before;
    struct file_listing now;
    index_t released; /* the snapshot up to which etcd has released the locks of segments */
    size_t covered;   /* segments that begin before it */
    size_t behind;    /* segments that begin before the newest snapshot */
};

static void count_in(struct file_series *now, const struct file_series *before, uint64_t number,
                     uint64_t order)
{
    now->count++;
    now->newest = MAX(now->newest, number);
    now->latest = MAX(now->latest, order);
    if (order > before->latest) {
        now->created++;
    }
}

/* The name does not tell whether a snapshot is new: goroutines save them in any order, and a
 * restarted member can take one again that it has just purged. */
static uint64_t snapshot_inode(const struct member *m, const char *name)
{
    char *path = text_printf(m->cluster->journal->mem, "%s/member/snap/%s", m->data, name);
    uint64_t inode = machine_disk_inode(m->host, path);
    mem_free(m->cluster->journal->mem, path);
    return inode;
}

/* The names are TERM-INDEX.snap and SEQUENCE-INDEX.wal, with hexadecimal numbers. */
static void list_file(void *data, const char *name, bool durable)
{
    struct lister *l = data;
    struct slice rest = slice_str(name);
    uint64_t first = 0;
    index_t index = 0;
    if (slice_hex_to_u64(slice_cut(&rest, '-'), &first) != 0 ||
        slice_hex_to_u64(slice_cut(&rest, '.'), &index) != 0) {
        return;
    }
    if (slice_eq_str(rest, "snap")) {
        count_in(&l->now.snapshots, &l->before.snapshots, index, snapshot_inode(l->m, name));
        if (!durable && (l->now.unsynced == 0 || index < l->now.unsynced)) {
            l->now.unsynced = index;
        }
    } else if (slice_eq_str(rest, "wal")) {
        count_in(&l->now.segments, &l->before.segments, first + 1, first + 1);
        l->covered += index < l->released;
        l->behind += index < l->before.snapshot;
    }
}

/* Since etcd 3.7 a restart needs only the WAL's record of a snapshot. */
static index_t recorded_snapshot(const struct member *m, index_t before)
{
    const struct journal *journal = m->cluster->journal;
    if (etcd_minor(incident_version(journal->incidents, m->index, journal_now(journal))) < 7) {
        return 0;
    }
    return m->view->running ? member_wal_snapshot(m) : before;
}

void etcd_list_files(const struct member *m, bool at_once)
{
    struct journal *journal = m->cluster->journal;
    if (!has_storage(m)) {
        return;
    }
    if (m->view->storage == NULL) {
        m->view->storage = mem_zalloc(journal->mem, 1, sizeof(struct member_storage));
    }
    struct member_storage *storage = m->view->storage;
    struct lister l = {.m = m,
                       .now = {.time_ns = journal_now(journal),
                               .commit = m->view->commit,
                               .applied = m->view->applied,
                               .revision = m->view->revision}};
    if (storage->listings.count > 0) {
        l.before = storage->listings.items[storage->listings.count - 1];
    }
    if (!at_once && l.now.time_ns - l.before.time_ns < LISTING_INTERVAL_NS) {
        return;
    }
    /* A crash can leave the file of a snapshot without its record in the WAL. etcd ignores it. */
    bool has_wal = m->view->running && m->followed != NULL;
    l.released = has_wal ? MIN(l.before.snapshot, member_wal_snapshot(m)) : l.before.snapshot;
    l.now.snapshots.created = l.before.snapshots.created;
    l.now.segments.created = l.before.segments.created;
    machine_disk_visit(m->host, m->data, list_file, &l);
    l.now.snapshot = MAX(l.now.snapshots.newest, recorded_snapshot(m, l.before.snapshot));
    l.now.snapshots.unlocked = l.now.snapshots.count;
    /* WAL.ReleaseLockTo keeps the lock of the segment that has the snapshot's entry. */
    l.now.segments.unlocked = l.covered > 0 ? l.covered - 1 : 0;
    l.now.held_segments = l.behind > 0 ? l.behind - 1 - l.now.segments.unlocked : 0;
    *PUSH(journal, storage->listings) = l.now;
}

/* The database ----------------------------------------------------------------------------------*/

/* Leaves out the zeros at the end of the file. */
static int copy_database(void *data, const char *path, uint64_t offset, struct slice bytes)
{
    struct buf *file = data;
    if (strcmp(path, "db") != 0 || bytes.len == 0) {
        return 0;
    }
    if (offset + bytes.len > DATABASE_FILE_BYTES_MAX) {
        return -EFBIG;
    }
    while (file->len < offset) {
        buf_add_u8(file, 0);
    }
    buf_add_slice(file, bytes);
    return 0;
}

/* etcd stores the main part of a revision in 8 big-endian bytes. */
static revision_t revision_of(struct slice bytes)
{
    return bytes.len >= sizeof(uint64_t) ? (revision_t)__builtin_bswap64(load_u64(bytes.ptr)) : 0;
}

/* `keys` has the hashes of the keys of earlier records, which are ordered by revision. */
static void read_entry(const struct bolt_reader *bolt, struct map *keys,
                       struct compaction_state *state)
{
    if (slice_eq_str(bolt_name(bolt), "key") && state->superseding == 0) {
        struct reader record = reader_of(bolt_value(bolt));
        (void)read_varint(&record); /* the tag of the first field, KeyValue.key */
        uint64_t len = read_varint(&record);
        struct slice key = read_bytes(&record, len);
        if (map_put(keys, hash64(key.ptr, key.len, 0), state) != NULL) {
            state->superseding = revision_of(bolt_key(bolt));
        }
    } else if (slice_eq_str(bolt_name(bolt), "meta")) {
        if (slice_eq_str(bolt_key(bolt), "scheduledCompactRev")) {
            state->scheduled = revision_of(bolt_value(bolt));
        } else if (slice_eq_str(bolt_key(bolt), "finishedCompactRev")) {
            state->finished = revision_of(bolt_value(bolt));
        }
    }
}

/* Returns false if the file is corrupt. bbolt copies on write, so it is consistent while in use. */
static bool read_compactions(struct buf *file, struct compaction_state *state)
{
    struct bolt_reader *bolt = bolt_reader_new(file->mem, DATABASE_FILE_BYTES_MAX);
    struct map keys;
    enum bolt_step step;
    map_init(&keys, file->mem);
    while ((step = bolt_next(bolt)) != BOLT_END && step != BOLT_BAD) {
        if (step == BOLT_READ) {
            struct bolt_part part = bolt_wanted(bolt);
            while (file->len < part.offset + part.len) {
                buf_add_u8(file, 0);
            }
            bolt_take(bolt, slice_of(file->ptr + part.offset, part.len));
        } else if (step == BOLT_ENTRY) {
            read_entry(bolt, &keys, state);
        }
    }
    map_fini(&keys);
    bolt_reader_free(bolt);
    return step == BOLT_END;
}

void etcd_read_compactions(const struct phase_host *host)
{
    struct cluster *cluster = &host->timeline->cluster;
    struct journal *journal = cluster->journal;
    for (size_t i = 0; i < cluster->member_count; i++) {
        const struct member *m = &cluster->members[i];
        if (!has_storage(m) || !m->view->running) {
            continue;
        }
        const char *directory = text_printf(journal->mem, "%s/member/snap", m->data);
        struct compaction_state state = {.time_ns = journal_now(journal)};
        struct buf file = {.mem = journal->mem};
        etcd_list_files(m, true);
        if (machine_read_files(m->host, directory, copy_database, &file) == 0 &&
            read_compactions(&file, &state)) {
            m->view->storage->compaction = state;
        }
        buf_fini(&file);
    }
}

/* What is left of a mounted disk after a power failure. Every outcome obeys these rules:
 *
 * - The journal keeps its records up to some point, and none after it.
 * - The kernel writes pages, not single writes. So each sector has the content that it had in the
 *   cache at some moment: with a write, it also has all earlier writes to it. Sectors are
 *   independent of each other, within a file and between files.
 * - A new block or a larger size needs a record, which follows the write. So a write after a lost
 *   record can only replace bytes of durable blocks. A new block appears as a whole.
 * - A file grows to where its size or a page ended. XFS records that size after it has written the
 *   page. ext4 can record it before, and the file then ends in zeros.
 * - A rename does not protect the data of its file. ext4 starts to write a file that replaces
 *   another, but with its default option dioread_nolock the commit does not wait for that.
 *
 * Only the shares of a DISK_FAULT_POWER go beyond these: they tear any block, or trash it. */
#include "base/duration.h"
#include "impl.h"

#define ALL_PPM      1000000
#define HALF_PPM     500000
#define CACHED_NS    (30 * SEC_NS) /* the default of vm.dirty_expire_centisecs */
#define NOTHING_LOST UINT64_MAX

enum fate {
    FATE_KEPT,
    FATE_DROPPED,
    FATE_TORN,
    FATE_TRASHED,
    FATE_BY_PAGE /* each page was last written at its own moment */
};

/* How a power failure picks the fates of one file's writes. */
enum pattern {
    PATTERN_NONE_KEPT,
    PATTERN_ALL_KEPT,
    PATTERN_PREFIX,   /* the writes before a torn one are kept */
    PATTERN_ONE_LOST, /* all but one are kept */
    PATTERN_PAGES,
    PATTERN_SHARES,    /* each write by itself */
    PATTERN_CACHE_LOST /* likewise, but those that only the page cache has are dropped */
};

struct failure {
    struct disk *disk;
    struct disk_options shares;
    bool has_fault; /* the shares are those of a DISK_FAULT_POWER */
    bool is_random;
    bool is_ext4;
    uint64_t lost_from; /* serial of the first lost record, or NOTHING_LOST */
};

struct file_outcome {
    const struct failure *failure;
    struct inode *file;
    uint64_t key;
    enum pattern pattern;
    uint64_t writes;      /* their number */
    uint64_t chosen;      /* index of the write that the pattern is about */
    uint64_t sized_until; /* the size of so many writes is recorded, whatever becomes of them */
    uint64_t freed_from;  /* a lost record has freed blocks from this offset on */
    uint64_t size;
    struct map last_kept; /* the last write that has reached each sector, by the sector's number */
};

static uint64_t min(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static struct rng draw_for(const struct failure *f, uint64_t key)
{
    return draw_from(key, DRAW_POWER, f->disk->counts.power_failures);
}

/* Returns the end of a trace line: the file system, and whether the other one prevents the loss. */
static const char *suffix(const struct failure *f, bool is_specific)
{
    if (f->is_ext4) {
        return is_specific ? " (possible on ext4, not on XFS)" : " (ext4)";
    }
    return is_specific ? " (possible on XFS, not on ext4)" : " (XFS)";
}

/* The journal -----------------------------------------------------------------------------------*/

/* Returns how many records a random power failure keeps. */
static uint64_t draw_kept_records(const struct failure *f)
{
    uint64_t count = 0;
    list_each (it, &f->disk->names) {
        count++;
    }
    struct rng draw = draw_for(f, f->disk->key ^ f->disk->engine->salt);
    switch (rng_below(&draw, 4)) {
    case 0: return 0;
    case 1: return count;
    default: return rng_below(&draw, count + 1);
    }
}

static uint64_t first_lost_record(const struct failure *f)
{
    uint64_t kept = f->is_random ? draw_kept_records(f) : 0;
    uint64_t index = 0;
    uint64_t first = NOTHING_LOST;
    list_each (it, &f->disk->names) {
        const struct name_change *record = container_of(it, struct name_change, link);
        struct rng draw = draw_for(f, record->key);
        bool is_resize = record->file != NULL && record->old_mode == 0;
        uint32_t drop_ppm = is_resize ? f->shares.drop_ppm : f->shares.name_drop_ppm;
        if (record->false_sync != 0 && f->disk->keep_false_syncs) {
            first = NOTHING_LOST;
        } else if (f->is_random ? index >= kept : rng_chance(&draw, drop_ppm)) {
            first = min(first, record->serial);
        }
        index++;
    }
    return first;
}

static void undo_records(const struct failure *f)
{
    struct disk *disk = f->disk;
    list_each (it, &disk->names) {
        const struct name_change *record = container_of(it, struct name_change, link);
        names_note_undone(disk, record, suffix(f, journal_is_durable_elsewhere(disk, record)));
    }
    for (struct list *it = disk->names.prev; it != &disk->names; it = it->prev) {
        const struct name_change *record = container_of(it, struct name_change, link);
        if (record->old_mode != 0) {
            record->file->attributes.mode = record->old_mode;
        }
    }
    names_revert(disk);
}

/* The writes of one file ------------------------------------------------------------------------*/

static bool is_spared(const struct file_outcome *o, const struct pending *p)
{
    return p->false_sync != 0 && o->file->disk->keep_false_syncs;
}

static enum fate fate_by_shares(const struct disk_options *shares, struct rng *draw)
{
    uint64_t share = rng_below(draw, ALL_PPM);
    if (share < shares->drop_ppm) {
        return FATE_DROPPED;
    }
    if (share < shares->drop_ppm + shares->tear_ppm) {
        return FATE_TORN;
    }
    return share < shares->drop_ppm + shares->tear_ppm + shares->trash_ppm ? FATE_TRASHED
                                                                           : FATE_KEPT;
}

static enum fate fate_of(const struct file_outcome *o, const struct pending *p, uint64_t index)
{
    const struct failure *f = o->failure;
    struct rng draw = draw_for(f, p->key);
    if (is_spared(o, p)) {
        return FATE_KEPT;
    }
    switch (o->pattern) {
    case PATTERN_NONE_KEPT: return FATE_DROPPED;
    case PATTERN_ALL_KEPT: return FATE_KEPT;
    case PATTERN_PAGES: return FATE_BY_PAGE;
    case PATTERN_PREFIX:
        if (index == o->chosen) {
            return FATE_TORN;
        }
        return index < o->chosen ? FATE_KEPT : FATE_DROPPED;
    case PATTERN_ONE_LOST:
        return index != o->chosen ? FATE_KEPT : (enum fate)ONE_OF(&draw, FATE_DROPPED, FATE_TORN);
    case PATTERN_CACHE_LOST:
        if (p->stage == STAGE_CACHED && f->disk->engine->now_ns - p->at_ns < CACHED_NS) {
            return FATE_DROPPED;
        }
        break;
    case PATTERN_SHARES: break;
    }
    return fate_by_shares(&f->shares, &draw);
}

/* True if the write with this index has reached the sector or block that begins at `at`. */
static bool reaches(const struct file_outcome *o, uint64_t index, enum fate fate, uint64_t at)
{
    if (fate == FATE_TORN) {
        return rng_hash(rng_hash(o->key, index), at) % 2 == 0;
    }
    if (fate == FATE_BY_PAGE) {
        struct rng draw = {.key = rng_hash(o->key, at / PAGE_BYTES)};
        uint64_t some = rng_below(&draw, o->writes + 1);
        return index < (uint64_t)ONE_OF(&draw, 0, (int64_t)some, (int64_t)o->writes);
    }
    return fate == FATE_KEPT;
}

/* Notes which sectors of the page at `page` a write has reached. Returns true if any. `size` is
 * that of the file after the write. */
static bool keep_in_page(struct file_outcome *o, struct pending *p, uint64_t index, enum fate fate,
                         uint64_t page, uint64_t size)
{
    const struct failure *f = o->failure;
    uint64_t page_end = page + PAGE_BYTES;
    bool has_block = platter_has(o->file, page) && page_end <= o->freed_from;
    bool is_recorded = p->serial < f->lost_from || is_spared(o, p);
    bool grows = is_recorded && min(page_end, size) > o->file->durable_size;
    bool is_whole = !f->has_fault && (!has_block || (grows && !f->is_ext4));
    uint64_t from = is_whole || p->offset < page ? page : p->offset - p->offset % DISK_SECTOR;
    uint64_t to = is_whole ? page_end : min(page_end, p->offset + p->len);
    bool any = false;
    for (uint64_t at = from; at < to && (has_block || is_recorded); at += DISK_SECTOR) {
        if (reaches(o, index, fate, is_whole ? page : at)) {
            (void)map_put(&o->last_kept, at / DISK_SECTOR, p);
            any = true;
        }
    }
    return any && grows;
}

/* Decides which sectors each write has reached, and the size of the file. */
static void pick_sectors(struct file_outcome *o)
{
    const struct failure *f = o->failure;
    uint64_t size = o->size; /* as readers saw it after each write */
    uint64_t index = 0;
    list_each (it, &o->file->pending) {
        struct pending *p = container_of(it, struct pending, link);
        if (p->change != CHANGE_WRITE) {
            o->freed_from = min(o->freed_from, p->change != CHANGE_EXTEND ? p->offset : UINT64_MAX);
            continue;
        }
        enum fate fate = fate_of(o, p, index);
        size = inode_size_after(size, p);
        for (uint64_t page = p->offset - p->offset % PAGE_BYTES;
             page < p->offset + p->len && fate != FATE_DROPPED; page += PAGE_BYTES) {
            uint64_t end = min(page + PAGE_BYTES, size);
            if (keep_in_page(o, p, index, fate, page, size) && end > o->size) {
                o->size = end;
            }
        }
        bool is_torn_with_size =
            fate == FATE_TORN && (f->is_ext4 || f->has_fault) && rng_hash(o->key, p->key) % 2 == 0;
        if (p->serial < f->lost_from &&
            (index < o->sized_until || is_torn_with_size || fate == FATE_TRASHED)) {
            o->size = size;
        }
        index++;
    }
}

/* Returns how many bytes of a write remain. With `applies`, writes them to the platter. */
static uint64_t remaining(const struct file_outcome *o, const struct pending *p, bool applies)
{
    uint64_t end = min(p->offset + p->len, o->size);
    uint64_t count = 0;
    for (uint64_t at = p->offset, next; at < end; at = next) {
        const struct pending *last = map_get(&o->last_kept, at / DISK_SECTOR);
        next = min((at / DISK_SECTOR + 1) * DISK_SECTOR, end);
        if (last != NULL && last->serial >= p->serial) {
            count += next - at;
            if (applies) {
                platter_write(o->file, at, p->bytes + (at - p->offset), (size_t)(next - at));
            }
        }
    }
    return count;
}

/* Writes what remains of a write to the platter, and counts it. */
static void settle_write(const struct file_outcome *o, const struct pending *p, uint64_t index)
{
    struct disk_counts *counts = &o->file->disk->counts;
    if (remaining(o, p, false) == p->len) {
        counts->writes_kept++;
        inode_apply(o->file, p);
        return;
    }
    counts->false_syncs_lost += p->false_sync != 0;
    o->file->was_damaged |= p->false_sync != 0;
    o->file->lost_first_write |= !o->file->has_durable_write;
    if (fate_of(o, p, index) == FATE_TRASHED) {
        struct rng draw = draw_for(o->failure, ~p->key);
        power_tear(o->file, p, &draw, true);
        (void)remaining(o, p, true);
        counts->writes_trashed++;
    } else if (remaining(o, p, true) > 0) {
        counts->writes_torn++;
    } else {
        counts->writes_dropped++;
    }
}

static struct file_outcome outcome_begin(const struct failure *f, struct inode *file)
{
    struct rng draw = draw_for(f, ~container_of(file->pending.next, struct pending, link)->key);
    struct file_outcome o = {.failure = f,
                             .file = file,
                             .key = rng_u64(&draw),
                             .pattern = f->has_fault ? PATTERN_SHARES : PATTERN_CACHE_LOST,
                             .freed_from = UINT64_MAX,
                             .size = file->durable_size};
    map_init(&o.last_kept, f->disk->mem);
    list_each (it, &file->pending) {
        o.writes += container_of(it, struct pending, link)->change == CHANGE_WRITE;
    }
    if (f->is_random && o.writes > 0) {
        o.pattern = (enum pattern)rng_below(&draw, PATTERN_SHARES + 1);
        o.chosen = rng_below(&draw, o.writes);
        if (f->is_ext4 && rng_chance(&draw, ALL_PPM / 3)) {
            o.sized_until = rng_chance(&draw, HALF_PPM) ? o.writes : 1 + rng_below(&draw, o.writes);
        }
    }
    return o;
}

static void settle_writes(const struct failure *f, struct inode *file)
{
    struct file_outcome o = outcome_begin(f, file);
    const struct disk_counts before = f->disk->counts;
    uint64_t from = UINT64_MAX;
    uint64_t index = 0;
    pick_sectors(&o);
    list_each (it, &file->pending) {
        const struct pending *p = container_of(it, struct pending, link);
        if (p->change == CHANGE_WRITE) {
            from = min(from, p->offset);
            settle_write(&o, p, index++);
        }
    }
    while (!list_empty(&file->pending)) {
        inode_drop(file, container_of(file->pending.next, struct pending, link));
    }
    map_fini(&o.last_kept);
    platter_resize(file, o.size);
    for (uint64_t page = o.freed_from / PAGE_BYTES; page < file->page_count; page++) {
        blocks_add(file, page * PAGE_BYTES, file->pages[page] != NULL ? PAGE_BYTES : 0);
    }
    power_trace_losses(file, &before, from, suffix(f, false));
}

void recovery_run(struct disk *disk)
{
    struct failure f = {.disk = disk,
                        .shares = fault_power(disk),
                        .has_fault = fault_of(disk, DISK_FAULT_POWER, "") != NULL,
                        .is_ext4 = disk->options.file_system == FILE_SYSTEM_EXT4};
    f.is_random = disk->is_power_off_random && !f.has_fault;
    journal_age(disk, true);
    f.lost_from = first_lost_record(&f);
    journal_commit(disk, min(f.lost_from - 1, disk->serial));
    list_each (it, &disk->inodes) {
        struct inode *file = container_of(it, struct inode, link);
        if (!list_empty(&file->pending)) {
            settle_writes(&f, file);
        }
        cache_lose_failed(file, suffix(&f, false));
        if (file->size > file->durable_size) {
            blocks_remove(file, (struct span){file->durable_size, UINT64_MAX});
        }
        inode_set_size(file, file->durable_size);
    }
    undo_records(&f);
    disk->has_writes_in_drive = false;
}

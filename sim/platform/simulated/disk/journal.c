/* The journal of a mounted disk. Changes of names, sizes and modes become durable in the order in
 * which they were made. A sync commits only as much as its file system has to, although a real one
 * commits whole transactions: another commit may have ended the transaction at just that place.
 * docs/reference/disk.md has the sources. */
#include "base/duration.h"
#include "impl.h"

#define AGE_STEP_NS SEC_NS
/* By then a dirty page is written: vm.dirty_expire_centisecs and vm.dirty_writeback_centisecs. The
 * next commit records its block and flushes the drive. */
#define WRITE_BACK_NS (35 * SEC_NS)

/* ext4's mount option `commit`, and fs.xfs.xfssyncd_centisecs. */
static const int64_t commit_interval_ns[] = {
    [FILE_SYSTEM_EXT4] = 5 * SEC_NS, [FILE_SYSTEM_XFS] = 30 * SEC_NS};

static enum file_system other_file_system(const struct disk *disk)
{
    return disk->options.file_system == FILE_SYSTEM_EXT4 ? FILE_SYSTEM_XFS : FILE_SYSTEM_EXT4;
}

static struct name_change *add_record(struct inode *file, uint64_t serial, uint64_t key)
{
    struct disk *disk = file->disk;
    struct name_change *record = mem_alloc(disk->mem, sizeof(*record));
    *record = (struct name_change){
        .serial = serial, .at_ns = disk->engine->now_ns, .file = file, .key = key};
    inode_hold(file);
    list_push_back(&disk->names, &record->link);
    file->touched = file->relinked = serial;
    return record;
}

void journal_add(struct inode *file, const struct pending *p)
{
    if (file->disk->is_mounted && !file->attributes.is_in_memory) {
        add_record(file, p->serial, p->key);
        file->reshaped = p->serial;
    }
}

void disk_set_mode(const struct disk_status *file, uint32_t mode)
{
    struct disk *disk = file->inode->disk;
    if (mode != file->attributes->mode && !file->attributes->is_in_memory) {
        disk->dirty_bytes += PAGE_BYTES;
        add_record(file->inode, ++disk->serial, change_key(disk))->old_mode =
            file->attributes->mode;
    }
    file->attributes->mode = mode;
}

/* Returns the serial of the last record that the writes of a sync need. A new block or size of a
 * buffered write is recorded only now, so after all other changes so far. */
static uint64_t end_for_writes(const struct disk_req *sync, const struct inode *file)
{
    const struct span pages = pages_around(sync->offset, sync->len);
    uint64_t end = 0;
    list_each (it, &file->pending) {
        const struct pending *p = container_of(it, struct pending, link);
        if (p->serial <= sync->mark && pending_is_within(p, pages) &&
            !pending_is_in_place(file, p)) {
            if (p->stage != STAGE_IN_DRIVE) {
                return sync->mark;
            }
            end = p->serial;
        }
    }
    return end;
}

/* Returns the serial of the last record that a sync needs for the metadata of its inode. */
static uint64_t end_for_inode(const struct disk_req *sync, const struct inode *synced,
                              enum file_system file_system)
{
    if (synced->is_directory) {
        return file_system == FILE_SYSTEM_EXT4 ? sync->mark : synced->touched;
    }
    if ((sync->flags & DISK_DATA_ONLY) == 0) {
        return synced->touched;
    }
    return file_system == FILE_SYSTEM_EXT4 ? synced->reshaped : synced->relinked;
}

static uint64_t end_on(const struct disk_req *sync, const struct inode *synced,
                       enum file_system file_system)
{
    uint64_t for_inode = end_for_inode(sync, synced, file_system);
    uint64_t for_writes = end_for_writes(sync, synced);
    uint64_t end = for_inode > for_writes ? for_inode : for_writes;
    return end < sync->mark ? end : sync->mark;
}

uint64_t journal_end(const struct disk_req *sync, const struct inode *synced)
{
    return sync->disk->is_mounted ? end_on(sync, synced, sync->disk->options.file_system) : 0;
}

void journal_sync(const struct disk_req *sync, const struct inode *synced)
{
    struct disk *disk = sync->disk;
    uint64_t elsewhere = end_on(sync, synced, other_file_system(disk));
    if (elsewhere > disk->committed_elsewhere) {
        disk->committed_elsewhere = elsewhere;
    }
    journal_commit(disk, journal_end(sync, synced));
}

void journal_commit(struct disk *disk, uint64_t serial)
{
    disk->committed = serial > disk->committed ? serial : disk->committed;
    names_sync(disk, NULL, serial);
}

/* Removes from the earlier writes what a truncation or a hole has removed from the file. */
static void trim_writes_before(struct inode *file, const struct pending *change)
{
    list_each_safe (it, &file->pending) {
        struct pending *p = container_of(it, struct pending, link);
        if (p == change) {
            return;
        }
        if (change->change == CHANGE_ZERO) {
            pending_overlay(change, p->offset, p->bytes, (size_t)p->len);
        } else if (p->offset >= change->offset) {
            inode_drop(file, p);
        } else if (p->offset + p->len > change->offset) {
            p->len = change->offset - p->offset;
        }
    }
}

void journal_apply(struct inode *file, uint64_t serial)
{
    list_each_safe (it, &file->pending) {
        struct pending *p = container_of(it, struct pending, link);
        if (p->serial > serial) {
            break;
        }
        if (p->change != CHANGE_WRITE) {
            if (p->change != CHANGE_EXTEND) {
                trim_writes_before(file, p);
            }
            inode_apply(file, p);
            inode_drop(file, p);
        }
    }
}

/* A stalled drive writes nothing, and one that ignores flushes keeps all in its cache. */
static bool can_write_back(const struct disk *disk)
{
    list_each (it, &disk->faults) {
        enum disk_fault_kind kind = container_of(it, struct fault, link)->what.kind;
        if (kind == DISK_FAULT_STALL || kind == DISK_FAULT_FALSE_SYNC) {
            return false;
        }
    }
    return !disk_has_false_syncs(disk);
}

void journal_age(struct disk *disk, bool now)
{
    int64_t now_ns = disk->engine->now_ns;
    if (!disk->is_mounted || (!now && now_ns - disk->aged_ns < AGE_STEP_NS)) {
        return;
    }
    disk->aged_ns = now_ns;
    if (!can_write_back(disk)) {
        return;
    }
    int64_t commit_ns = now_ns - commit_interval_ns[disk->options.file_system];
    uint64_t serial = 0;
    list_each (it, &disk->names) {
        const struct name_change *record = container_of(it, struct name_change, link);
        if (record->at_ns > commit_ns) {
            break;
        }
        serial = record->serial;
    }
    journal_commit(disk, serial);
    list_each (it, &disk->inodes) {
        struct inode *file = container_of(it, struct inode, link);
        list_each_safe (at, &file->pending) {
            struct pending *p = container_of(at, struct pending, link);
            if (p->at_ns > commit_ns - WRITE_BACK_NS) {
                break;
            }
            inode_apply(file, p);
            inode_drop(file, p);
        }
    }
}

bool journal_is_durable_elsewhere(const struct disk *disk, const struct name_change *record)
{
    return record->serial <= disk->committed_elsewhere ||
           (disk->engine->now_ns - record->at_ns >= commit_interval_ns[other_file_system(disk)] &&
            can_write_back(disk));
}

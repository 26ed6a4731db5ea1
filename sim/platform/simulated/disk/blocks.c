/* Which blocks of a file take space. A block is as large as a page. */
#include <string.h>

#include "impl.h"

/* Returns the index of the first extent that ends after this block; the count if none does. */
static size_t extent_after(const struct inode *file, uint64_t block)
{
    size_t low = 0;
    size_t high = file->extents.count;
    while (low < high) {
        size_t mid = low + (high - low) / 2;
        if (file->extents.items[mid].to <= block) {
            low = mid + 1;
        } else {
            high = mid;
        }
    }
    return low;
}

/* Replaces the extents with the indexes [first, end) by `count` others. */
static void replace(struct inode *file, size_t first, size_t end, const struct span *with,
                    size_t count)
{
    uint64_t blocks = file->blocks;
    for (size_t i = first; i < end; i++) {
        blocks -= file->extents.items[i].to - file->extents.items[i].from;
    }
    ARRAY_ROOM(file->disk->mem, file->extents.items, file->extents.count, file->extents.cap);
    struct span *items = file->extents.items;
    memmove(items + first + count, items + end, (file->extents.count - end) * sizeof(*items));
    file->extents.count = file->extents.count - (end - first) + count;
    for (size_t i = 0; i < count; i++) {
        items[first + i] = with[i];
        blocks += with[i].to - with[i].from;
    }
    if (!file->attributes.is_in_memory) {
        file->disk->blocks = file->disk->blocks - file->blocks + blocks;
    }
    file->blocks = blocks;
    if (blocks == 0) {
        mem_free(file->disk->mem, items);
        file->extents.items = NULL;
        file->extents.cap = 0;
    }
}

void blocks_add(struct inode *file, uint64_t offset, uint64_t len)
{
    if (len == 0) {
        return;
    }
    struct span added = {offset / PAGE_BYTES, (offset + len + PAGE_BYTES - 1) / PAGE_BYTES};
    size_t first = added.from > 0 ? extent_after(file, added.from - 1) : 0;
    size_t end = first;
    for (; end < file->extents.count && file->extents.items[end].from <= added.to; end++) {
        const struct span old = file->extents.items[end];
        if (old.from <= added.from && old.to >= added.to) {
            return;
        }
        added.from = old.from < added.from ? old.from : added.from;
        added.to = old.to > added.to ? old.to : added.to;
    }
    replace(file, first, end, &added, 1);
}

void blocks_remove(struct inode *file, struct span bytes)
{
    const struct span removed = {(bytes.from + PAGE_BYTES - 1) / PAGE_BYTES, bytes.to / PAGE_BYTES};
    struct span rest[2];
    size_t count = 0;
    if (removed.from >= removed.to) {
        return;
    }
    size_t first = extent_after(file, removed.from);
    size_t end = first;
    for (; end < file->extents.count && file->extents.items[end].from < removed.to; end++) {
        const struct span old = file->extents.items[end];
        if (old.from < removed.from) {
            rest[count++] = (struct span){old.from, removed.from};
        }
        if (old.to > removed.to) {
            rest[count++] = (struct span){removed.to, old.to};
        }
    }
    if (end > first) {
        replace(file, first, end, rest, count);
    }
}

/* Returns the first block from this one on that the file has, or with `hole` that it lacks. */
static uint64_t next_block(const struct inode *file, uint64_t block, bool hole)
{
    size_t i = extent_after(file, block);
    if (i == file->extents.count) {
        return hole ? block : UINT64_MAX / PAGE_BYTES;
    }
    const struct span extent = file->extents.items[i];
    if (extent.from <= block) {
        return hole ? extent.to : block;
    }
    return hole ? block : extent.from;
}

uint64_t disk_seek(const struct disk_status *file, uint64_t offset, bool hole)
{
    uint64_t found = next_block(file->inode, offset / PAGE_BYTES, hole) * PAGE_BYTES;
    found = found > offset ? found : offset;
    return found < file->size ? found : file->size;
}

uint64_t disk_used(const struct disk *disk)
{
    return disk->is_mounted ? disk->blocks * PAGE_BYTES : disk->sizes;
}

static uint64_t rest_of(const struct disk *disk, uint64_t used)
{
    uint64_t capacity = disk_capacity(disk);
    return capacity > used ? capacity - used : 0;
}

uint64_t disk_free_bytes(const struct disk *disk)
{
    uint64_t used = disk_used(disk);
    if (disk->is_mounted && !list_empty(&disk->names)) {
        list_each (it, &disk->inodes) {
            const struct inode *file = container_of(it, struct inode, link);
            if (file->links == 0 && !file->attributes.is_in_memory && !inode_is_open(file)) {
                used -= file->blocks * PAGE_BYTES;
            }
        }
    }
    return rest_of(disk, used);
}

bool disk_is_full(const struct disk *disk)
{
    /* The first test is the quick one. */
    return rest_of(disk, disk_used(disk)) < PAGE_BYTES && disk_free_bytes(disk) < PAGE_BYTES;
}

void disk_count_refusal(struct disk *disk)
{
    disk->counts.failed++;
    disk->counts.refused++;
}

static uint64_t fitting_now(const struct inode *file, uint64_t offset, uint64_t len, bool copies)
{
    uint64_t left = rest_of(file->disk, disk_used(file->disk)) / PAGE_BYTES;
    uint64_t end = (offset + len + PAGE_BYTES - 1) / PAGE_BYTES;
    for (uint64_t block = offset / PAGE_BYTES; block < end && end - block > left;) {
        uint64_t hole = copies ? block : next_block(file, block, true);
        block = copies ? end : next_block(file, hole, false);
        block = block < end ? block : end;
        if (hole < block && block - hole > left) {
            uint64_t stop = (hole + left) * PAGE_BYTES;
            return stop > offset ? stop - offset : 0;
        }
        left -= hole < block ? block - hole : 0;
    }
    return len;
}

uint64_t blocks_fitting(struct inode *file, uint64_t offset, uint64_t len, bool overwrites)
{
    struct disk *disk = file->disk;
    if (file->attributes.is_in_memory) {
        return len;
    }
    bool copies = overwrites && disk_copies(disk);
    uint64_t fitting = fitting_now(file, offset, len, copies);
    /* Linux commits its journal to get the blocks of removed files, and tries again. */
    if (fitting < len && disk_free_bytes(disk) > rest_of(disk, disk_used(disk))) {
        journal_commit(disk, disk->serial);
        fitting = fitting_now(file, offset, len, copies);
    }
    return fitting;
}

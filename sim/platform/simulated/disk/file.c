/* The bytes of one file: those on the platter, and completed changes that are not durable yet. */
#include <string.h>

#include "base/assert.h"
#include "impl.h"

#define COPY_BYTES 4096 /* block size of a file system that copies on write */

void inode_set_size(struct inode *file, uint64_t size)
{
    file->disk->sizes = file->disk->sizes - file->size + size;
    file->size = size;
}

/* The durable bytes of a file, in pages. */

/* Returns the memory for pages. They have a pool of their own, so that disk_forget can free them
 * all and return the memory to the system. */
static struct mem *platter_mem(struct disk *disk)
{
    if (disk->platter == NULL) {
        disk->platter = mem_pool_new(UINT64_MAX, -1);
    }
    return mem_pool_mem(disk->platter);
}

static void platter_pages(struct inode *file, size_t count)
{
    if (count <= file->page_count) {
        return;
    }
    size_t grown = file->page_count == 0 ? 4 : file->page_count * 2;
    grown = grown < count ? count : grown;
    file->pages = mem_resize(file->disk->mem, file->pages, grown * sizeof(uint8_t *));
    memset(file->pages + file->page_count, 0, (grown - file->page_count) * sizeof(uint8_t *));
    file->page_count = grown;
}

void platter_put(struct inode *file, uint64_t offset, const uint8_t *bytes, size_t len)
{
    if (offset + len > file->durable_size) {
        file->durable_size = offset + len;
    }
    platter_pages(file, (size_t)((offset + len + PAGE_BYTES - 1) / PAGE_BYTES));
    while (len > 0) {
        size_t page = (size_t)(offset / PAGE_BYTES);
        size_t at = (size_t)(offset % PAGE_BYTES);
        size_t part = PAGE_BYTES - at < len ? PAGE_BYTES - at : len;
        if (file->pages[page] == NULL) {
            file->pages[page] = mem_alloc(platter_mem(file->disk), PAGE_BYTES);
            memset(file->pages[page], 0, at);
            memset(file->pages[page] + at + part, 0, PAGE_BYTES - at - part);
        }
        memcpy(file->pages[page] + at, bytes, part);
        offset += part;
        bytes += part;
        len -= part;
    }
}

void platter_write(struct inode *file, uint64_t offset, const uint8_t *bytes, size_t len)
{
    damage_clear(file, offset, len);
    platter_put(file, offset, bytes, len);
}

bool platter_has(const struct inode *file, uint64_t offset)
{
    return offset / PAGE_BYTES < file->page_count && file->pages[offset / PAGE_BYTES] != NULL;
}

static void platter_zero(struct inode *file, uint64_t from, uint64_t to)
{
    damage_clear(file, from, to - from);
    while (from < to && from / PAGE_BYTES < file->page_count) {
        uint8_t **page = &file->pages[from / PAGE_BYTES];
        size_t at = (size_t)(from % PAGE_BYTES);
        size_t part = PAGE_BYTES - at < to - from ? PAGE_BYTES - at : (size_t)(to - from);
        if (part == PAGE_BYTES) {
            page_free(file->disk, *page);
            *page = NULL;
        } else if (*page != NULL) {
            memset(*page + at, 0, part);
        }
        from += part;
    }
}

void platter_resize(struct inode *file, uint64_t size)
{
    if (size < file->durable_size) {
        platter_zero(file, size, UINT64_MAX);
    }
    file->durable_size = size;
}

size_t inode_read_durable(const struct inode *file, uint64_t offset, uint8_t *into, size_t len)
{
    if (offset >= file->durable_size) {
        return 0;
    }
    if (len > file->durable_size - offset) {
        len = (size_t)(file->durable_size - offset);
    }
    for (size_t done = 0; done < len;) {
        size_t page = (size_t)((offset + done) / PAGE_BYTES);
        size_t at = (size_t)((offset + done) % PAGE_BYTES);
        size_t part = PAGE_BYTES - at < len - done ? PAGE_BYTES - at : len - done;
        if (page < file->page_count && file->pages[page] != NULL) {
            memcpy(into + done, file->pages[page] + at, part);
        } else {
            memset(into + done, 0, part);
        }
        done += part;
    }
    return len;
}

/* Changes of a file that are not durable yet. */

void inode_apply(struct inode *file, const struct pending *p)
{
    switch (p->change) {
    case CHANGE_WRITE:
        file->has_durable_write = true;
        if (p->misdirected != 0) {
            damage_misdirect(file, p);
        } else {
            platter_write(file, p->offset, p->bytes, (size_t)p->len);
        }
        break;
    case CHANGE_EXTEND:
        if (p->offset > file->durable_size) {
            file->durable_size = p->offset;
        }
        break;
    case CHANGE_CUT: platter_resize(file, p->offset); break;
    case CHANGE_ZERO: platter_zero(file, p->offset, p->offset + p->len); break;
    }
}

static uint64_t size_after(uint64_t size, enum change change, uint64_t offset, uint64_t len)
{
    uint64_t end = offset + len;
    return change == CHANGE_CUT || (end > size && change != CHANGE_ZERO) ? end : size;
}

uint64_t inode_size_after(uint64_t size, const struct pending *p)
{
    return size_after(size, p->change, p->offset, p->len);
}

/* Returns the bytes of disk space that a write needs in addition to the growth of the file: on a
 * disk that copies on write, the size of all blocks that it overwrites; otherwise 0. */
static uint64_t copied_bytes(const struct inode *file, uint64_t offset, uint64_t len)
{
    uint64_t end = offset + len < file->size ? offset + len : file->size;
    if (offset >= end || !disk_copies(file->disk)) {
        return 0;
    }
    uint64_t first = offset / COPY_BYTES;
    return ((end + COPY_BYTES - 1) / COPY_BYTES - first) * COPY_BYTES;
}

/* True if a disk that is not mounted has space for the change. It counts bytes, and has no holes.
 */
static bool fits(const struct inode *file, enum change change, uint64_t offset, uint64_t len)
{
    uint64_t capacity = disk_capacity(file->disk);
    uint64_t size = size_after(file->size, change, offset, len);
    uint64_t more = size > file->size ? size - file->size : 0;
    more += change == CHANGE_WRITE ? copied_bytes(file, offset, len) : 0;
    return more == 0 || (more <= capacity && file->disk->sizes <= capacity - more);
}

struct pending *pending_add(struct inode *file, enum change change, uint64_t offset, uint64_t len)
{
    struct disk *disk = file->disk;
    size_t bytes = change == CHANGE_WRITE ? (size_t)len : 0;
    struct pending *p = mem_alloc(disk->mem, sizeof(*p) + bytes);
    *p = (struct pending){.change = change, .offset = offset, .len = len};
    p->serial = file->touched = ++disk->serial;
    disk->dirty_bytes += bytes > PAGE_BYTES ? bytes : PAGE_BYTES;
    p->at_ns = disk->engine->now_ns;
    p->key = change_key(disk);
    list_push_back(&file->pending, &p->link);
    if (change != CHANGE_WRITE) {
        journal_add(file, p);
    }
    return p;
}

bool inode_change(struct inode *file, enum change change, uint64_t offset, uint64_t len,
                  const struct slice *bytes, size_t count)
{
    if (!file->disk->is_mounted && !fits(file, change, offset, len)) {
        return false;
    }
    if (change == CHANGE_WRITE) {
        cache_redirty(file, offset, len);
        blocks_add(file, offset, len);
    } else if (change == CHANGE_CUT && offset <= file->size) {
        blocks_remove(file, (struct span){offset, UINT64_MAX});
    }
    struct pending *p = pending_add(file, change, offset, len);
    size_t at = 0;
    for (size_t i = 0; i < count; i++) {
        if (bytes[i].len > 0) {
            memcpy(p->bytes + at, bytes[i].ptr, bytes[i].len);
        }
        at += bytes[i].len;
    }
    ASSERT(at == (change == CHANGE_WRITE ? len : 0));
    if (change != CHANGE_WRITE) {
        cache_resize(file, p);
    }
    inode_set_size(file, inode_size_after(file->size, p));
    mirrors_write(file, offset, slice_of(p->bytes, at));
    if (file->attributes.is_in_memory) {
        inode_sync(file, p->serial);
    }
    return true;
}

void inode_drop(struct inode *file, struct pending *p)
{
    list_remove(&p->link);
    mem_free(file->disk->mem, p);
}

void pending_overlay(const struct pending *p, uint64_t offset, uint8_t *into, size_t len)
{
    uint64_t end = p->change == CHANGE_CUT ? UINT64_MAX : p->offset + p->len;
    uint64_t from = p->offset > offset ? p->offset : offset;
    uint64_t to = end < offset + len ? end : offset + len;
    if (from >= to) {
        return;
    }
    if (p->change == CHANGE_WRITE) {
        memcpy(into + (from - offset), p->bytes + (from - p->offset), (size_t)(to - from));
    } else {
        memset(into + (from - offset), 0, (size_t)(to - from));
    }
}

size_t inode_read(const struct inode *file, uint64_t offset, uint8_t *into, size_t len)
{
    if (offset >= file->size) {
        return 0;
    }
    if (len > file->size - offset) {
        len = (size_t)(file->size - offset);
    }
    size_t got = inode_read_durable(file, offset, into, len);
    memset(into + got, 0, len - got);
    damage_show(file, offset, into, len, false);
    list_each (it, &file->pending) {
        pending_overlay(container_of(it, struct pending, link), offset, into, len);
    }
    cache_show(file, offset, into, len);
    return len;
}

uint64_t inode_data_end(const struct inode *file)
{
    size_t pages = file->page_count;
    while (pages > 0 && file->pages[pages - 1] == NULL) {
        pages--;
    }
    uint64_t end = (uint64_t)pages * PAGE_BYTES;
    list_each (it, &file->pending) {
        const struct pending *p = container_of(it, struct pending, link);
        end = p->change == CHANGE_WRITE && p->offset + p->len > end ? p->offset + p->len : end;
    }
    list_each (it, &file->failed) {
        uint64_t page_end = (container_of(it, struct failed_page, link)->index + 1) * PAGE_BYTES;
        end = page_end > end ? page_end : end;
    }
    list_each (it, &file->damages) {
        const struct damage *damage = container_of(it, struct damage, link);
        end = damage->offset + damage->len > end ? damage->offset + damage->len : end;
    }
    return end < file->size ? end : file->size;
}

void inode_sync(struct inode *file, uint64_t serial)
{
    list_each_safe (it, &file->pending) {
        struct pending *p = container_of(it, struct pending, link);
        if (p->serial > serial) {
            break; /* later changes have higher serials, because the list is sorted by them */
        }
        inode_apply(file, p);
        inode_drop(file, p);
    }
}

void inode_sync_falsely(struct inode *file, uint64_t serial, uint32_t fault)
{
    list_each (it, &file->pending) {
        struct pending *p = container_of(it, struct pending, link);
        if (p->serial <= serial && p->false_sync == 0) {
            p->false_sync = fault;
        }
    }
}

/* Writes the data that this fault's false syncs did not write. Changes become durable in their
 * order, so writing stops at the first change that no false sync of this fault covers. */
void inode_end_false_syncs(struct inode *file, uint32_t fault)
{
    list_each_safe (it, &file->pending) {
        struct pending *p = container_of(it, struct pending, link);
        if (p->false_sync == 0 || (fault != 0 && p->false_sync != fault)) {
            break;
        }
        inode_apply(file, p);
        inode_drop(file, p);
    }
}

void inode_end_misdirection(struct inode *file, uint32_t fault)
{
    list_each (it, &file->pending) {
        struct pending *p = container_of(it, struct pending, link);
        if (fault == 0 || p->misdirected == fault) {
            p->misdirected = 0;
        }
    }
}

void inode_clear(struct inode *file)
{
    while (!list_empty(&file->pending)) {
        inode_drop(file, container_of(file->pending.next, struct pending, link));
    }
    damage_forget(file);
    cache_evict(file, pages_around(0, 0));
    blocks_remove(file, pages_around(0, 0));
    for (size_t i = 0; i < file->page_count; i++) {
        page_free(file->disk, file->pages[i]);
    }
    mem_free(file->disk->mem, file->pages);
    file->pages = NULL;
    file->page_count = 0;
    file->durable_size = 0;
    inode_set_size(file, 0);
}

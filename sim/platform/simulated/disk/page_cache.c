/* The page cache of a mounted disk. Its dirty pages are the pending writes of each file. Clean
 * pages equal the platter and are not stored, except those of failed syncs. */
#include <string.h>

#include "impl.h"

struct span pages_around(uint64_t offset, uint64_t len)
{
    uint64_t end = (offset + len + PAGE_BYTES - 1) / PAGE_BYTES * PAGE_BYTES;
    return (struct span){offset - offset % PAGE_BYTES, len != 0 ? end : UINT64_MAX};
}

bool pending_is_within(const struct pending *p, struct span pages)
{
    return p->change == CHANGE_WRITE && p->offset >= pages.from && p->offset + p->len <= pages.to;
}

bool pending_is_in_place(const struct inode *file, const struct pending *p)
{
    for (uint64_t at = p->offset - p->offset % PAGE_BYTES; at < p->offset + p->len;
         at += PAGE_BYTES) {
        if (!platter_has(file, at)) {
            return false;
        }
    }
    return p->offset + p->len <= file->durable_size;
}

/* Makes two writes of one that has bytes on both sides of the offset. */
static void split(struct inode *file, struct pending *p, uint64_t offset)
{
    if (p->change != CHANGE_WRITE || offset <= p->offset || offset >= p->offset + p->len) {
        return;
    }
    size_t len = (size_t)(p->offset + p->len - offset);
    struct pending *tail = mem_alloc(file->disk->mem, sizeof(*tail) + len);
    *tail = *p;
    tail->offset = offset;
    tail->len = len;
    tail->key = rng_hash(p->key, offset);
    p->len -= len;
    memcpy(tail->bytes, p->bytes + p->len, len);
    list_push_back(p->link.next, &tail->link);
}

void cache_write_out(struct inode *file, struct span pages, enum stage stage)
{
    list_each (it, &file->pending) {
        struct pending *p = container_of(it, struct pending, link);
        split(file, p, pages.to);
        split(file, p, pages.from);
        if (pending_is_within(p, pages) && p->stage < stage) {
            p->stage = stage;
            file->disk->has_writes_in_drive |= stage == STAGE_IN_DRIVE;
        }
    }
}

void disk_handle_write_out(const struct disk_handle *handle, uint64_t offset, uint64_t len,
                           bool waits)
{
    disk_handle_collect(handle, offset, len != 0 ? len : handle->inode->size);
    cache_write_out(handle->inode, pages_around(offset, len),
                    waits ? STAGE_IN_DRIVE : STAGE_UNDER_WAY);
}

/* True if a pending change before `p` has bytes in common with it. */
static bool follows_overlapping(const struct inode *file, const struct pending *p)
{
    for (struct list *it = file->pending.next; it != &p->link; it = it->next) {
        const struct pending *other = container_of(it, struct pending, link);
        if (other->change != CHANGE_WRITE ||
            (other->offset < p->offset + p->len && p->offset < other->offset + other->len)) {
            return true;
        }
    }
    return false;
}

/* A flush empties the whole cache of the drive. A write that needs a new block or size also has to
 * wait for the journal. */
static void flush_drive(struct disk *disk, uint64_t mark)
{
    disk->has_writes_in_drive = false;
    list_each (it, &disk->inodes) {
        struct inode *file = container_of(it, struct inode, link);
        list_each_safe (at, &file->pending) {
            struct pending *p = container_of(at, struct pending, link);
            if (p->stage != STAGE_IN_DRIVE) {
                continue;
            }
            if (p->serial <= mark && p->false_sync == 0 &&
                (p->serial <= disk->committed || pending_is_in_place(file, p)) &&
                !follows_overlapping(file, p)) {
                inode_apply(file, p);
                inode_drop(file, p);
            } else {
                disk->has_writes_in_drive = true;
            }
        }
    }
}

void cache_sync(const struct disk_req *req)
{
    struct inode *file = req->handle->inode;
    const struct span pages = pages_around(req->offset, req->len);
    journal_sync(req, file);
    list_each_safe (it, &file->pending) {
        struct pending *p = container_of(it, struct pending, link);
        if (p->serial <= req->mark && pending_is_within(p, pages)) {
            inode_apply(file, p);
            inode_drop(file, p);
        }
    }
    if (req->disk->has_writes_in_drive) {
        flush_drive(req->disk, req->mark);
    }
}

/* Failed syncs ----------------------------------------------------------------------------------*/

static struct failed_page *failed_at(const struct inode *file, uint64_t offset)
{
    return map_get(&file->failed_by_index, offset / PAGE_BYTES);
}

static void failed_add(struct inode *file, uint64_t offset)
{
    struct failed_page *page = mem_zalloc(file->disk->mem, 1, sizeof(*page));
    page->index = offset / PAGE_BYTES;
    (void)inode_read(file, offset, page->bytes, PAGE_BYTES);
    file->disk->counts.failed_pages++;
    list_push_back(&file->failed, &page->link);
    (void)map_put(&file->failed_by_index, page->index, page);
}

static void failed_free(struct inode *file, struct failed_page *page)
{
    (void)map_remove(&file->failed_by_index, page->index);
    file->disk->counts.failed_pages--;
    list_remove(&page->link);
    mem_free(file->disk->mem, page);
    if (list_empty(&file->failed)) {
        map_fini(&file->failed_by_index);
        map_init(&file->failed_by_index, file->disk->mem);
    }
}

/* Writes that the drive already has are not affected, nor are those of an earlier false sync. */
static bool fails_with(const struct pending *p, const struct disk_req *sync)
{
    return p->serial <= sync->mark && p->stage != STAGE_IN_DRIVE && p->false_sync == 0 &&
           pending_is_within(p, pages_around(sync->offset, sync->len));
}

void cache_fail(const struct disk_req *req)
{
    struct inode *file = req->handle->inode;
    uint64_t end = 0;
    req->disk->request_key = req->key;
    list_each (it, &file->pending) {
        const struct pending *p = container_of(it, struct pending, link);
        if (!fails_with(p, req)) {
            continue;
        }
        uint64_t to = p->offset + p->len < file->size ? p->offset + p->len : file->size;
        for (uint64_t at = p->offset - p->offset % PAGE_BYTES; at < to; at += PAGE_BYTES) {
            if (failed_at(file, at) == NULL) {
                failed_add(file, at);
            }
        }
        end = to > end ? to : end;
    }
    list_each_safe (it, &file->pending) {
        struct pending *p = container_of(it, struct pending, link);
        if (fails_with(p, req)) {
            inode_drop(file, p);
        }
    }
    list_each (it, &file->pending) { /* writes during the sync have made their pages dirty again */
        const struct pending *p = container_of(it, struct pending, link);
        if (p->change == CHANGE_WRITE && p->serial > req->mark) {
            cache_redirty(file, p->offset, p->len);
        }
    }
    /* ext4 records the size when it starts to write, XFS when it has succeeded. */
    if (req->disk->options.file_system == FILE_SYSTEM_EXT4 && end > file->durable_size) {
        (void)pending_add(file, CHANGE_EXTEND, end, 0);
    }
}

void cache_redirty(struct inode *file, uint64_t offset, uint64_t len)
{
    for (uint64_t at = offset - offset % PAGE_BYTES;
         at < offset + len && !list_empty(&file->failed); at += PAGE_BYTES) {
        struct failed_page *page = failed_at(file, at);
        if (page != NULL) {
            uint64_t part = file->size - at < PAGE_BYTES ? file->size - at : PAGE_BYTES;
            memcpy(pending_add(file, CHANGE_WRITE, at, part)->bytes, page->bytes, (size_t)part);
            failed_free(file, page);
        }
    }
}

void cache_resize(struct inode *file, const struct pending *p)
{
    list_each_safe (it, &file->failed) {
        struct failed_page *page = container_of(it, struct failed_page, link);
        if (p->change == CHANGE_CUT && page->index * PAGE_BYTES >= p->offset) {
            failed_free(file, page);
        } else {
            pending_overlay(p, page->index * PAGE_BYTES, page->bytes, PAGE_BYTES);
        }
    }
}

void cache_show(const struct inode *file, uint64_t offset, uint8_t *into, size_t len)
{
    for (size_t done = 0; done < len && !list_empty(&file->failed);) {
        const struct failed_page *page = failed_at(file, offset + done);
        size_t at = (size_t)((offset + done) % PAGE_BYTES);
        size_t part = PAGE_BYTES - at < len - done ? PAGE_BYTES - at : len - done;
        if (page != NULL) {
            memcpy(into + done, page->bytes + at, part);
        }
        done += part;
    }
}

bool cache_has_failed(const struct inode *file, uint64_t offset, uint64_t len)
{
    list_each (it, &file->failed) {
        uint64_t start = container_of(it, struct failed_page, link)->index * PAGE_BYTES;
        if (start < offset + len && start + PAGE_BYTES > offset) {
            return true;
        }
    }
    return false;
}

void cache_evict(struct inode *file, struct span pages)
{
    list_each_safe (it, &file->failed) {
        struct failed_page *page = container_of(it, struct failed_page, link);
        if (page->index * PAGE_BYTES >= pages.from && page->index * PAGE_BYTES < pages.to) {
            failed_free(file, page);
        }
    }
}

void disk_handle_evict(const struct disk_handle *handle, uint64_t offset, uint64_t len)
{
    struct inode *file = handle->inode;
    if (cache_has_failed(file, offset, len != 0 ? len : file->size)) {
        disk_handle_collect(handle, 0, file->size);
        cache_evict(file, pages_around(offset, len));
        mirrors_fill(file);
    }
}

/* The pages that a failed sync has marked clean. Reads return their new bytes, which the platter
 * does not have, until they are written again, evicted, or lost with the power.
 *
 * As on Linux, each open file description gets the error once; its next sync succeeds without
 * writing these pages. POSIX_FADV_DONTNEED evicts them, a read with O_DIRECT returns the old bytes,
 * and a later write makes the whole page dirty again. */
#include <string.h>

#include "base/macros.h"
#include "impl.h"

static struct failed_page *failed_at(const struct inode *file, uint64_t offset)
{
    return map_get(&file->failed_by_index, offset / PAGE_BYTES);
}

/* Notes that these bytes, which lie within one page, have not been written. */
static void failed_add(struct inode *file, struct span bytes)
{
    struct failed_page *page = failed_at(file, bytes.from);
    if (page != NULL) {
        page->changed.from = MIN(page->changed.from, bytes.from);
        page->changed.to = MAX(page->changed.to, bytes.to);
        return;
    }
    page = mem_zalloc(file->disk->mem, 1, sizeof(*page));
    page->index = bytes.from / PAGE_BYTES;
    page->changed = bytes;
    (void)inode_read(file, page->index * PAGE_BYTES, page->bytes, PAGE_BYTES);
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
        for (uint64_t at = p->offset; at < to; at += PAGE_BYTES - at % PAGE_BYTES) {
            failed_add(file, (struct span){at, MIN(to, pages_around(at, 1).to)});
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
    bool is_xfs = req->disk->is_mounted && req->disk->options.file_system == FILE_SYSTEM_XFS;
    if (!is_xfs && end > file->durable_size) {
        (void)pending_add(file, CHANGE_EXTEND, end, 0);
    }
}

void cache_redirty(struct inode *file, uint64_t offset, uint64_t len)
{
    for (uint64_t at = offset - offset % PAGE_BYTES;
         at < offset + len && !list_empty(&file->failed); at += PAGE_BYTES) {
        struct failed_page *page = failed_at(file, at);
        if (page != NULL) {
            uint64_t from = page->changed.from;
            uint64_t part = page->changed.to - from;
            memcpy(pending_add(file, CHANGE_WRITE, from, part)->bytes, page->bytes + (from - at),
                   (size_t)part);
            failed_free(file, page);
        }
    }
}

void cache_resize(struct inode *file, const struct pending *p)
{
    list_each_safe (it, &file->failed) {
        struct failed_page *page = container_of(it, struct failed_page, link);
        if (p->change == CHANGE_CUT && page->changed.from >= p->offset) {
            failed_free(file, page);
        } else if (p->change == CHANGE_CUT) {
            page->changed.to = MIN(page->changed.to, p->offset);
        } else if (p->change == CHANGE_ZERO) {
            pending_overlay(p, page->index * PAGE_BYTES, page->bytes, PAGE_BYTES);
        }
    }
}

void cache_show(const struct inode *file, uint64_t offset, uint8_t *into, size_t len)
{
    for (size_t done = 0; done < len && !list_empty(&file->failed);) {
        const struct failed_page *page = failed_at(file, offset + done);
        uint64_t at = offset + done;
        uint64_t end = MIN(pages_around(at, 1).to, offset + len);
        if (page != NULL && page->changed.from < end && page->changed.to > at) {
            uint64_t from = MAX(at, page->changed.from);
            memcpy(into + (from - offset), page->bytes + from % PAGE_BYTES,
                   (size_t)(MIN(end, page->changed.to) - from));
        }
        done += (size_t)(end - at);
    }
}

bool cache_has_failed(const struct inode *file, uint64_t offset, uint64_t len)
{
    list_each (it, &file->failed) {
        const struct span changed = container_of(it, struct failed_page, link)->changed;
        if (changed.from < offset + len && changed.to > offset) {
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

void cache_lose_failed(struct inode *file, const char *suffix)
{
    struct disk *disk = file->disk;
    uint64_t from = UINT64_MAX;
    list_each (it, &file->failed) {
        from = MIN(from, container_of(it, struct failed_page, link)->index * PAGE_BYTES);
    }
    if (from != UINT64_MAX && engine_traced(disk->engine)) {
        engine_trace(disk->engine, disk->user, "damage",
                     "%s: %zu cached pages are lost whose fsync had failed, from offset %llu%s",
                     names_of_file(file), file->failed_by_index.count, (unsigned long long)from,
                     suffix);
    }
    disk->counts.failed_pages_lost += file->failed_by_index.count;
    cache_evict(file, pages_around(0, 0));
    file->is_error_unseen = false;
}

void disk_handle_evict(const struct disk_handle *handle, uint64_t offset, uint64_t len)
{
    struct inode *file = handle->inode;
    const struct span pages = pages_around(offset, len);
    if (cache_has_failed(file, pages.from, pages.to - pages.from)) {
        disk_handle_collect(handle, 0, file->size);
        cache_evict(file, pages);
        mirrors_fill(file);
    }
}

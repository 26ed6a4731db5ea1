/* The page cache of a mounted disk. Its dirty pages are the pending writes of each file. Clean
 * pages equal the platter and are not stored, except those in failed_sync.c. */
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

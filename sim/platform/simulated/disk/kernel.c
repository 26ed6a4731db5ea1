/* Status, locks and mirrors of open files. */
#include "disk/kernel.h"

#include <string.h>

#include "base/assert.h"
#include "base/text.h"
#include "env/env.h"
#include "impl.h"

#define COPY_STEP_BYTES 65536

struct disk_status inode_status(struct inode *inode)
{
    return (struct disk_status){.number = inode->number,
                                .size = inode->size,
                                .allocated = inode->blocks * PAGE_BYTES,
                                .is_directory = inode->is_directory,
                                .links = inode->links,
                                .attributes = &inode->attributes,
                                .origin = inode == inode->disk->root ? "" : inode->origin,
                                .inode = inode};
}

bool disk_status(const struct disk *disk, const char *path, struct disk_status *status)
{
    struct inode *inode = names_find(disk, path);
    if (inode != NULL) {
        *status = inode_status(inode);
    }
    return inode != NULL;
}

struct disk_status disk_create(struct disk *disk, struct slice content)
{
    struct inode *file = inode_new(disk, false);
    platter_put(file, 0, content.ptr, content.len);
    inode_set_size(file, content.len);
    return inode_status(file);
}

void disk_link(const struct disk_status *file, const char *path)
{
    char name[NAME_BYTES_MAX + 1];
    struct inode *dir;
    int rc = names_parent(file->inode->disk, path, &dir, name);
    ASSERT(rc == 0);
    names_bind(dir, name, file->inode);
}

uint32_t disk_count_subdirectories(const struct disk_status *dir)
{
    uint32_t count = 0;
    for (size_t i = 0; i < dir->inode->entry_count; i++) {
        const struct inode *below = dir->inode->entries[i]->now;
        count += below != NULL && below->is_directory;
    }
    return count;
}

size_t disk_read_start(const struct disk_status *file, void *into, size_t len)
{
    return inode_read(file->inode, 0, into, len);
}

uint64_t disk_write_back(struct disk *disk, uint64_t dirty_max)
{
    if (disk->dirty_bytes <= dirty_max) {
        return 0;
    }
    uint64_t bytes = disk->tally_by_path.count * (sizeof(struct tally) + sizeof(struct map_slot));
    disk->dirty_bytes = 0;
    disk_flush(disk);
    list_each (it, &disk->inodes) {
        const struct inode *inode = container_of(it, struct inode, link);
        bytes += sizeof(*inode) + inode->entry_count * NAME_BYTES_MAX;
        bytes += inode->failed_by_index.count * sizeof(struct failed_page);
        for (size_t i = 0; i < inode->page_count; i++) {
            bytes += sizeof(inode->pages[i]) + (inode->pages[i] != NULL ? PAGE_BYTES : 0);
        }
    }
    return bytes;
}

struct disk_handle *disk_handle_new(const struct disk_status *file, uint32_t node, const char *path)
{
    struct disk *disk = file->inode->disk;
    struct disk_handle *handle = mem_zalloc(disk->mem, 1, sizeof(*handle));
    inode_hold(file->inode);
    handle->inode = file->inode;
    handle->node = node;
    handle->errors_seen = file->inode->errors - file->inode->is_error_unseen;
    handle->flags = ENV_OPEN_READ | ENV_OPEN_WRITE;
    handle->path = text_copy(disk->mem, path);
    list_push_back(&disk->handles, &handle->link);
    return handle;
}

struct disk_status disk_handle_status(const struct disk_handle *handle)
{
    return inode_status(handle->inode);
}

void disk_handle_rename(struct disk_handle *handle, const char *path)
{
    struct mem *mem = handle->inode->disk->mem;
    mem_free(mem, handle->path);
    handle->path = text_copy(mem, path);
}

void disk_handle_close(struct disk_handle *handle)
{
    struct inode *file = handle->inode;
    disk_handle_mirror(handle, NULL);
    list_remove(&handle->link);
    mem_free(file->disk->mem, handle->path);
    mem_free(file->disk->mem, handle);
    inode_release(file);
}

bool inode_is_open(const struct inode *file)
{
    list_each (it, &file->disk->handles) {
        if (container_of(it, struct disk_handle, link)->inode == file) {
            return true;
        }
    }
    return false;
}

/* Locks -----------------------------------------------------------------------------------------*/

bool inode_is_locked(const struct inode *file)
{
    list_each (it, &file->disk->handles) {
        const struct disk_handle *handle = container_of(it, struct disk_handle, link);
        if (handle->inode == file && handle->lock != DISK_UNLOCKED) {
            return true;
        }
    }
    return file->locked_by != 0;
}

enum disk_lock disk_handle_conflict(const struct disk_handle *handle, enum disk_lock wanted,
                                    bool by_process)
{
    if (wanted == DISK_UNLOCKED) {
        return DISK_UNLOCKED;
    }
    list_each (it, &handle->inode->disk->handles) {
        const struct disk_handle *other = container_of(it, struct disk_handle, link);
        bool is_own = other == handle || (by_process && other->node == handle->node);
        if (other->inode == handle->inode && !is_own && other->lock != DISK_UNLOCKED &&
            (wanted == DISK_EXCLUSIVE || other->lock == DISK_EXCLUSIVE)) {
            return other->lock;
        }
    }
    return handle->inode->locked_by != 0 ? DISK_EXCLUSIVE : DISK_UNLOCKED;
}

void disk_handle_lock(struct disk_handle *handle, enum disk_lock lock)
{
    handle->lock = lock;
}

/* Mirrors ---------------------------------------------------------------------------------------*/

void mirrors_write(struct inode *file, uint64_t offset, struct slice bytes)
{
    if (file->mirrors == 0) {
        return;
    }
    list_each (it, &file->disk->handles) {
        struct disk_handle *handle = container_of(it, struct disk_handle, link);
        if (handle->inode == file && handle->mirror != NULL) {
            handle->mirror->resize(handle->mirror, file->size);
            handle->mirror->write(handle->mirror, offset, bytes);
        }
    }
}

void mirrors_zero(struct inode *file, uint64_t offset, uint64_t len)
{
    if (file->mirrors == 0) {
        return;
    }
    uint8_t *zeros = mem_zalloc(file->disk->mem, 1, COPY_STEP_BYTES);
    for (uint64_t done = 0; done < len; done += COPY_STEP_BYTES) {
        size_t part = len - done < COPY_STEP_BYTES ? (size_t)(len - done) : COPY_STEP_BYTES;
        mirrors_write(file, offset + done, slice_of(zeros, part));
    }
    mem_free(file->disk->mem, zeros);
}

static void fill(struct inode *file, struct disk_mirror *mirror)
{
    uint8_t *bytes = mem_alloc(file->disk->mem, COPY_STEP_BYTES);
    uint64_t end = inode_data_end(file);
    mirror->resize(mirror, end); /* drops what the mirror has after the data */
    mirror->resize(mirror, file->size);
    for (uint64_t at = 0; at < end; at += COPY_STEP_BYTES) {
        mirror->write(mirror, at, slice_of(bytes, inode_read(file, at, bytes, COPY_STEP_BYTES)));
    }
    damage_see(file, 0, file->size);
    mem_free(file->disk->mem, bytes);
}

void mirrors_fill(struct inode *file)
{
    if (file->mirrors == 0) {
        return;
    }
    list_each (it, &file->disk->handles) {
        struct disk_handle *handle = container_of(it, struct disk_handle, link);
        if (handle->inode == file && handle->mirror != NULL) {
            fill(file, handle->mirror);
        }
    }
}

static void collect(struct inode *file, struct disk_mirror *mirror, uint64_t at, uint64_t end)
{
    uint8_t *stored = mem_alloc(file->disk->mem, 2 * (size_t)COPY_STEP_BYTES);
    uint8_t *known = stored + COPY_STEP_BYTES;
    uint64_t before = file->touched;
    for (size_t len; at < end && (len = mirror->read(mirror, &at, stored, COPY_STEP_BYTES)) > 0;
         at += len) {
        size_t common = inode_read(file, at, known, len);
        for (size_t i = 0; i < common && at + i < end; i += PAGE_BYTES) {
            const struct slice page =
                slice_of(stored + i, common - i < PAGE_BYTES ? common - i : PAGE_BYTES);
            if (memcmp(page.ptr, known + i, page.len) != 0) {
                (void)inode_change(file, CHANGE_WRITE, at + i, page.len, &page, 1);
            }
        }
    }
    mem_free(file->disk->mem, stored);
    if (file->touched != before) {
        mirror->stored(mirror);
    }
}

void disk_collect(const struct disk_status *status, uint64_t offset, uint64_t len)
{
    struct inode *file = status->inode;
    if (file->mirrors == 0) {
        return;
    }
    list_each (it, &file->disk->handles) {
        const struct disk_handle *other = container_of(it, struct disk_handle, link);
        if (other->inode == file && other->mirror != NULL && other->mirror->read != NULL) {
            collect(file, other->mirror, offset - offset % PAGE_BYTES, offset + len);
        }
    }
}

void disk_handle_collect(const struct disk_handle *handle, uint64_t offset, uint64_t len)
{
    disk_collect(&(struct disk_status){.inode = handle->inode}, offset, len);
}

void disk_handle_mirror(struct disk_handle *handle, struct disk_mirror *mirror)
{
    if (handle->mirror != NULL) {
        disk_handle_collect(handle, 0, handle->inode->size);
        handle->inode->mirrors--;
    }
    handle->mirror = mirror;
    if (mirror != NULL) {
        handle->inode->mirrors++;
        fill(handle->inode, mirror);
    }
}

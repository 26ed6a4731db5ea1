/* Status, locks and mirrors of open files. */
#include "disk/kernel.h"

#include <string.h>

#include "impl.h"

#define COPY_STEP_BYTES 65536

static struct disk_status status_of(const struct inode *inode)
{
    return (struct disk_status){inode->number, inode->size, inode->is_directory};
}

bool disk_status(const struct disk *disk, const char *path, struct disk_status *status)
{
    const struct inode *inode = names_find(disk, path);
    if (inode != NULL) {
        *status = status_of(inode);
    }
    return inode != NULL;
}

void disk_add_directory(struct disk *disk, const char *name)
{
    if (names_entry(disk->root, name, false) == NULL) {
        struct entry *entry = names_entry(disk->root, name, true);
        entry->now = entry->durable = inode_new(disk, true);
        inode_hold(entry->now);
        inode_hold(entry->durable);
    }
}

struct disk_status disk_handle_status(const struct disk_handle *handle)
{
    return status_of(handle->inode);
}

void disk_handle_rename(struct disk_handle *handle, const char *path)
{
    struct mem *mem = handle->inode->disk->mem;
    mem_free(mem, handle->path);
    handle->path = mem_strdup(mem, path, strlen(path));
}

void disk_handle_close(struct disk_handle *handle)
{
    struct inode *file = handle->inode;
    list_remove(&handle->link);
    file->mirrors -= handle->mirror != NULL;
    mem_free(file->disk->mem, handle->path);
    mem_free(file->disk->mem, handle);
    inode_release(file);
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

void disk_handle_mirror(struct disk_handle *handle, struct disk_mirror *mirror)
{
    handle->inode->mirrors++;
    handle->mirror = mirror;
    fill(handle->inode, mirror);
}

/* Files and directories that the disk has taken over from a read-only tree below it.
 *
 * Such a name is durable from the start, and its entry stays when the name is removed. So removals
 * and renames are ordinary records of the journal, and the entry alone hides the original. */
#include <string.h>

#include "base/assert.h"
#include "base/text.h"
#include "impl.h"

void inode_set_origin(struct inode *inode, const char *origin)
{
    mem_free(inode->disk->mem, inode->origin);
    inode->origin = origin != NULL ? text_copy(inode->disk->mem, origin) : NULL;
}

const char *disk_find_nearest(const struct disk *disk, const char *path, struct disk_status *status)
{
    char name[NAME_BYTES_MAX + 1];
    struct inode *at = binds_start(disk, &path, false);
    while (at->is_directory && path[0] == '/' && path[1] != '\0') {
        size_t len = strcspn(path + 1, "/");
        if (len > NAME_BYTES_MAX) {
            return NULL;
        }
        memcpy(name, path + 1, len);
        name[len] = '\0';
        const struct entry *entry = names_entry(at, name, false);
        if (entry == NULL) {
            break;
        }
        if (entry->now == NULL) {
            return NULL;
        }
        at = entry->now;
        path += 1 + len;
    }
    *status = inode_status(at);
    return strcmp(path, "/") == 0 ? "" : path;
}

bool disk_take_over(struct disk *disk, const char *path, bool is_directory, const char *origin,
                    struct disk_status *status)
{
    char name[NAME_BYTES_MAX + 1];
    struct inode *dir;
    if (names_parent(disk, path, &dir, name) != 0) {
        return false;
    }
    struct entry *entry = names_entry(dir, name, true);
    if (entry->now != NULL || entry->durable != NULL || entry->pending > 0) {
        return false;
    }
    struct inode *inode = inode_new(disk, is_directory);
    inode->attributes.is_in_memory = dir->attributes.is_in_memory;
    inode_set_origin(inode, entry->hides_original ? NULL : origin);
    entry->hides_original = true;
    names_add_durable(dir, name, inode);
    *status = inode_status(inode);
    return true;
}

void disk_take_over_link(const struct disk_status *file, const char *path)
{
    char name[NAME_BYTES_MAX + 1];
    struct inode *dir;
    if (names_parent(file->inode->disk, path, &dir, name) == 0 &&
        names_entry(dir, name, false) == NULL) {
        names_entry(dir, name, true)->hides_original = true;
        names_add_durable(dir, name, file->inode);
    }
}

bool disk_has_room(const struct disk_status *file, uint64_t len)
{
    return blocks_fitting(file->inode, 0, len, false) == len;
}

void disk_append_original(const struct disk_status *file, struct slice bytes)
{
    struct inode *inode = file->inode;
    ASSERT(inode->origin != NULL && !inode->is_directory);
    platter_put(inode, inode->size, bytes.ptr, bytes.len);
    blocks_add(inode, inode->size, bytes.len);
    inode_set_size(inode, inode->size + bytes.len);
    inode->disk->dirty_bytes += bytes.len;
}

void disk_end_copy(struct disk_status *file)
{
    inode_set_origin(file->inode, NULL);
    *file = inode_status(file->inode);
}

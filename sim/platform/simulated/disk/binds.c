/* Bind mounts. They are no part of the tree: a lookup starts at the newest one above its path. */
#include <string.h>

#include "base/each.h"
#include "base/text.h"
#include "impl.h"

static const char *relative(const char *path)
{
    return path + strspn(path, "/");
}

/* Returns the rest of a path that is `dir` or lies below it; otherwise NULL. */
static const char *rest_after(const char *path, const char *dir)
{
    const size_t len = strlen(dir);
    const bool is_within = strncmp(path, dir, len) == 0 && (path[len] == '\0' || path[len] == '/');
    return is_within ? path + len : NULL;
}

static const struct disk_bind *find(const struct disk *disk, const char **path, bool for_parent)
{
    for (size_t i = disk->binds.count; i-- > 0;) {
        const char *rest = rest_after(relative(*path), disk->binds.items[i].path);
        if (rest != NULL && (!for_parent || *rest != '\0')) {
            *path = rest;
            return &disk->binds.items[i];
        }
    }
    return NULL;
}

struct inode *binds_start(const struct disk *disk, const char **path, bool for_parent)
{
    const struct disk_bind *bind = find(disk, path, for_parent);
    return bind != NULL ? bind->inode : disk->root;
}

const struct disk_bind *disk_bind_at(const struct disk *disk, const char *path)
{
    return find(disk, &path, false);
}

bool disk_has_bind_within(const struct disk *disk, const char *path)
{
    ARRAY_EACH (bind, disk->binds) {
        if (rest_after(bind->path, relative(path)) != NULL) {
            return true;
        }
    }
    return false;
}

bool disk_bind(struct disk *disk, const struct volume_mount *mount, const char *path)
{
    struct inode *inode = volume_find(disk, mount->volume, mount->sub_path);
    struct disk_status point;
    if (inode == NULL) {
        return false;
    }
    (void)disk_take_over(disk, path, inode->is_directory, NULL, &point);
    inode_hold(inode);
    path = relative(path);
    *ARRAY_PUSH(disk->mem, disk->binds) =
        (struct disk_bind){text_copy(disk->mem, path), mount->volume, mount->is_read_only, inode};
    return true;
}

void binds_clear(struct disk *disk)
{
    ARRAY_EACH (bind, disk->binds) {
        mem_free(disk->mem, bind->path);
        inode_release(bind->inode);
    }
    mem_free(disk->mem, disk->binds.items);
    memset(&disk->binds, 0, sizeof(disk->binds));
}

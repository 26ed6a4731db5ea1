/* What a new container finds on the disk: its volumes, and otherwise the tree below. */
#ifndef DISK_VOLUMES_H
#define DISK_VOLUMES_H

#include "disk/disk.h"
#include "fault/container_setup.h"

/* Undoes all changes to files outside of these directories, and creates those that are missing.
 * Their paths are absolute, without dots, links or extra slashes. All bind mounts end. */
void disk_keep_only(struct disk *disk, const char *const *directories, size_t count);
/* As in platform/volumes.h. */
void disk_provide_volume(struct disk *disk, const struct volume *volume);
void disk_drop_volume(struct disk *disk, const char *name);

/* A bind mount: a file or directory of a volume, which hides what the disk has at its path. */
struct disk_bind {
    char *path; /* without its first slash */
    const char *volume;
    bool is_read_only;
    struct inode *inode;
};

/* Mounts at `path`, which has no links and whose parent is on the disk. A missing sub-path becomes
 * a directory. Returns false if it cannot be one. */
bool disk_bind(struct disk *disk, const struct volume_mount *mount, const char *path);
/* Returns the mount that holds the path; NULL: none. */
const struct disk_bind *disk_bind_at(const struct disk *disk, const char *path);
/* True if a mount point is at the path, or below it. */
bool disk_has_bind_within(const struct disk *disk, const char *path);

#endif

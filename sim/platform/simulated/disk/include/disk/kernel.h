/* What a kernel does with open files without a request to the drive: status, locks and mappings.
 * These functions take no time, and no fault lets them fail. */
#ifndef DISK_KERNEL_H
#define DISK_KERNEL_H

#include "disk/disk.h"

struct disk_status {
    uint64_t number; /* differs between all files and directories that the disk ever had */
    uint64_t size;
    bool is_directory;
};

/* Returns false if there is no file or directory with this path. */
bool disk_status(const struct disk *disk, const char *path, struct disk_status *status);
/* Adds a durable directory to the root, unless that has this name already. */
void disk_add_directory(struct disk *disk, const char *name);
struct disk_status disk_handle_status(const struct disk_handle *handle);
/* Changes the path by which faults select the handle's requests, after its file was renamed. */
void disk_handle_rename(struct disk_handle *handle, const char *path);
/* Frees the handle, which must have no outstanding request. */
void disk_handle_close(struct disk_handle *handle);

/* Locks of whole files --------------------------------------------------------------------------*/

enum disk_lock {
    DISK_UNLOCKED,
    DISK_SHARED,
    DISK_EXCLUSIVE
};

/* Returns the lock that keeps the handle from getting `wanted`: one of another handle, or of a
 * DISK_LOCK request. With `by_process`, other handles of the same process do not count. */
enum disk_lock disk_handle_conflict(const struct disk_handle *handle, enum disk_lock wanted,
                                    bool by_process);
/* Sets the handle's lock, which ends with the handle. The caller has found no conflict. */
void disk_handle_lock(struct disk_handle *handle, enum disk_lock lock);

/* Mappings --------------------------------------------------------------------------------------*/

/* A copy of a file that the disk keeps equal to what reads would return. */
struct disk_mirror {
    void (*resize)(struct disk_mirror *mirror, uint64_t size); /* added bytes are zeros */
    void (*write)(struct disk_mirror *mirror, uint64_t offset, struct slice bytes);
};

/* Fills an empty mirror, and updates it until the handle is closed. Damaged bytes in a mirror count
 * as read. Faults of single reads do not affect it. */
void disk_handle_mirror(struct disk_handle *handle, struct disk_mirror *mirror);

#endif

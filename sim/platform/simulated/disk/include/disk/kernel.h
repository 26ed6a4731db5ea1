/* What a kernel does with open files without a request to the drive: status, locks and mappings.
 * These functions take no time, and no fault lets them fail. */
#ifndef DISK_KERNEL_H
#define DISK_KERNEL_H

#include "disk/disk.h"

/* What a file system keeps with a file. A change is durable at once, except by disk_set_mode. */
struct disk_attributes {
    uint32_t mode; /* as st_mode; 0: none of these was ever set */
    uint32_t user; /* the IDs of its owners, on a machine that has users */
    uint32_t group;
    int64_t access_ns;
    int64_t modify_ns;
    int64_t change_ns;
    /* It lies in memory, as on tmpfs: it takes no space and meets no fault of the disk, and a power
     * failure empties such a directory. New files inherit this from their directory. */
    bool is_in_memory;
    uint64_t original_inode; /* of the file that this one is a copy of; 0: it is none */
};

/* The pointers are valid until the next event of the engine. */
struct disk_status {
    uint64_t number; /* differs between all files and directories that the disk ever had */
    uint64_t size;
    uint64_t allocated; /* bytes of its blocks; holes have none */
    bool is_directory;
    uint32_t links; /* number of its names */
    struct disk_attributes *attributes;
    const char *origin; /* see disk_take_over; "" for the root directory; NULL: it has none */
    struct inode *inode;
};

/* Returns false if there is no file or directory with this path. */
bool disk_status(const struct disk *disk, const char *path, struct disk_status *status);
/* Returns a new file with this durable content. The caller has to open it or give it a name. */
struct disk_status disk_create(struct disk *disk, struct slice content);
/* Gives a file a further name, which has to be free in an existing directory. */
void disk_link(const struct disk_status *file, const char *path);
uint32_t disk_count_subdirectories(const struct disk_status *dir);
/* Changes the mode, which becomes durable like a change of a name. */
void disk_set_mode(const struct disk_status *file, uint32_t mode);
/* Returns the first offset from `offset` on that has a block, or with `hole` that has none. The
 * result is at most the size. */
uint64_t disk_seek(const struct disk_status *file, uint64_t offset, bool hole);
/* True if the disk has no free block. */
bool disk_is_full(const struct disk *disk);
/* Counts a store to a mapping that the full disk has refused. */
void disk_count_refusal(struct disk *disk);
/* Reads the first bytes of a file, and returns their number. */
size_t disk_read_start(const struct disk_status *file, void *into, size_t len);
/* Opens a file for reading and writing. Faults select its requests by `path`. */
struct disk_handle *disk_handle_new(const struct disk_status *file, uint32_t node,
                                    const char *path);
/* Lets a sync of a directory that has just succeeded cover each file with a name, too. Faults hit
 * each as in a sync of its own. Returns the first error. */
int disk_sync_files(const struct disk_req *req);
/* Makes all changes durable if those since the last time have more than `dirty_max` bytes, where
 * each counts for at least a page. It then returns the memory that the files take; otherwise 0. */
uint64_t disk_write_back(struct disk *disk, uint64_t dirty_max);
/* Moves durable bytes beyond `memory_max` to a temporary file of the real machine, as far as that
 * has room. Returns how many bytes are there. It makes real system calls. */
uint64_t disk_spill(struct disk *disk, uint64_t memory_max, uint64_t spilled_max);
struct disk_status disk_handle_status(const struct disk_handle *handle);
/* Changes the path by which faults select the handle's requests, after its file was renamed. */
void disk_handle_rename(struct disk_handle *handle, const char *path);
/* Hands the dirty pages of a range to the drive, which makes nothing durable. With `waits`, the
 * drive has them when this returns. `len` 0: up to the end of the file. */
void disk_handle_write_out(const struct disk_handle *handle, uint64_t offset, uint64_t len,
                           bool waits);
/* Drops the clean pages of a range from the cache, so that reads return what the drive has. */
void disk_handle_evict(const struct disk_handle *handle, uint64_t offset, uint64_t len);
/* Frees the handle, which must have no outstanding request. */
void disk_handle_close(struct disk_handle *handle);

/* A read-only tree below the disk ---------------------------------------------------------------*/

/* Finds the longest start of an absolute path that is on the disk, and returns the rest. Returns
 * NULL if the next name was removed, so that it hides the tree below. */
const char *disk_find_nearest(const struct disk *disk, const char *path,
                              struct disk_status *status);
/* Adds an empty and durable file or directory that stands for the one at `origin` of that tree.
 * From now on its name hides the original, also after a removal; a name that already does so gets
 * no origin. Returns false if the name is taken or its parent is missing. */
bool disk_take_over(struct disk *disk, const char *path, bool is_directory, const char *origin,
                    struct disk_status *status);
/* Likewise for a further name of a file that was taken over. */
void disk_take_over_link(const struct disk_status *file, const char *path);
/* These give a file with an origin its content, which is durable. At the end it loses the origin.
 */
bool disk_has_room(const struct disk_status *file, uint64_t len);
void disk_append_original(const struct disk_status *file, struct slice bytes);
void disk_end_copy(struct disk_status *file);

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
    /* For a copy to which a program stores; else NULL. Moves *offset past whole pages that were
     * never touched, reads from there, and returns the number of bytes. */
    size_t (*read)(struct disk_mirror *mirror, uint64_t *offset, uint8_t *into, size_t len);
    /* With `read`: called when stores were found. */
    void (*stored)(struct disk_mirror *mirror);
};

/* Fills an empty mirror, and updates it until the handle is closed. Damaged bytes in a mirror count
 * as read. Faults of single reads do not affect it. NULL ends the mirror of the handle. */
void disk_handle_mirror(struct disk_handle *handle, struct disk_mirror *mirror);
/* Turns the stores to a range of the file's mirrors into writes. A read does this by itself, and so
 * does the end of a mirror. */
void disk_collect(const struct disk_status *status, uint64_t offset, uint64_t len);
void disk_handle_collect(const struct disk_handle *handle, uint64_t offset, uint64_t len);

#endif

/* What a power failure leaves of a directory: each file as it was at its last sync.
 *
 * The data of a file is copied into memory at each sync. Files are known by their inode, so a copy
 * follows a rename. Not modelled: torn writes, and names that are lost because their directory was
 * not synced. The functions return 0 or a negative errno. */
#ifndef PROCESSES_DURABLE_H
#define PROCESSES_DURABLE_H

#include <sys/types.h>

#include "base/array.h"
#include "base/err.h"
#include "base/slice.h"

struct durable_file {
    int fd; /* open, so that no other file gets the inode */
    ino_t inode;
    off_t size;
    struct buf data; /* without the hole at the end */
};

/* Initialise it with zeros, `mem` and `dir`. */
struct durable {
    struct mem *mem;
    const char *dir;
    ARRAY(struct durable_file) files;
};

/* Frees all copies. The struct can be used again. */
void durable_clear(struct durable *durable);
/* Makes the present contents of a file durable. Does nothing unless it is a regular file. */
int durable_sync(struct durable *durable, const char *path) MUST_CHECK;
int durable_sync_all(struct durable *durable) MUST_CHECK;
/* Gives each file the contents of its last sync; one that was never synced becomes empty. */
int durable_restore(struct durable *durable) MUST_CHECK;

#endif

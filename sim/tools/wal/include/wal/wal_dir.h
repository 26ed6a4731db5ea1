/* Reads a member's data directory for `quorate wal`. Nothing is changed and no lock is taken. If
 * the member is running, a record that it is just writing looks like a torn tail. */
#ifndef WAL_WAL_DIR_H
#define WAL_WAL_DIR_H

#include "messages/messages.h"
#include "storage/inspect.h"
#include "storage/snap_format.h"

#define WAL_FILE_BYTES_MAX ((size_t)4 << 30)

struct wal_file {
    char *name; /* name of the file without its directory */
    struct wal_name is;
    /* true if the file is a segment of the log; false if it is a file of another kind */
    bool known;
};

struct wal_dir {
    struct mem *mem;
    struct messages *messages;
    char wal[1024]; /* folder of the log, DIR/wal */
    char snap[1024];
    struct wal_file *segments; /* the files in the folder of the log, sorted by name */
    size_t segment_count;
    char **snaps; /* names of the snapshot files, which end in .snap; sorted */
    size_t snap_count;
    size_t halves; /* number of unfinished files that the member will remove at its next start */
};

/* Lists the files of a data directory. Returns EXIT_PASS, or EXIT_INVALID after a message. */
int wal_dir_open(struct wal_dir *dir, struct mem *mem, const char *path, struct messages *messages);
/* Reads a file of the directory into `bytes`. Returns an error after a message. */
int wal_dir_read(const struct wal_dir *dir, const char *folder, const char *name,
                 struct buf *bytes) MUST_CHECK;

#endif

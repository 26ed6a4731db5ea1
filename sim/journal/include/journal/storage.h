/* What the data directory of an etcd member held during a simulated run. It is read from the
 * simulated disk, so the member does not notice. */
#ifndef JOURNAL_STORAGE_H
#define JOURNAL_STORAGE_H

#include "base/array.h"
#include "base/types.h"

/* The snapshot files or the WAL segments in a directory. */
struct file_series {
    size_t count;
    size_t created;  /* how many have been seen since the start of the run */
    size_t unlocked; /* how many of them etcd's purger may remove */
    uint64_t newest; /* the index of a snapshot, or 1 + the sequence number of a segment; 0: none */
    uint64_t latest; /* of the file created last: its inode, or for a segment as `newest` */
};

struct file_listing {
    int64_t time_ns;
    /* These three are of the last poll. Without Status, `applied` is what Raft has handed over. */
    index_t commit;
    index_t applied;
    revision_t revision;
    index_t snapshot; /* the newest, in a file or since etcd 3.7 in the WAL; 0: none */
    struct file_series snapshots;
    struct file_series segments;
    /* How many further segments would be unlocked if the WAL had a record of the newest snapshot.
     */
    size_t held_segments;
    index_t unsynced; /* the oldest snapshot that a power failure could lose; 0: none */
};

/* The compactions that a database file records. */
struct compaction_state {
    int64_t time_ns; /* 0: the file was not read */
    revision_t scheduled;
    revision_t finished;
    /* The first revision that overwrites or deletes a record which is still there; 0: none. */
    revision_t superseding;
};

struct member_storage {
    ARRAY(struct file_listing) listings;
    struct compaction_state compaction; /* after the settle phase */
};

#endif

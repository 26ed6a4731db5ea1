/* Private declarations of `struct storage`. open.c and create.c bring a log to the state READY,
 * persist.c writes to it, close.c closes it, and storage.c has the functions that all of them use.
 *
 *                     +------ storage_create ------+
 *                     v                            |
 *     NEW --open--> OPENING --no log there--> ABSENT
 *                     |  \                         |
 *                     |   `--error--> FAILED       |
 *                     v                 ^  |       |
 *                   READY --disk fails--'  |       |
 *                     `------------------- close --+--> CLOSING --> CLOSED
 *
 * storage_close is allowed in every state from OPENING to FAILED. It waits for operations that are
 * under way.
 */
#ifndef STORAGE_INTERNAL_H
#define STORAGE_INTERNAL_H

#include "directory.h"
#include "format.h"
#include "marks.h"
#include "place.h"
#include "snap.h"

enum storage_state {
    STORAGE_NEW,
    STORAGE_OPENING,
    STORAGE_ABSENT,
    STORAGE_READY,
    STORAGE_FAILED,
    STORAGE_CLOSING,
    STORAGE_CLOSED
};

struct storage_token {
    uint64_t token;
    index_t index;
    term_t term;
};

/* Records that are gathered for one write. A sync follows if a storage_persist call needs it. */
struct storage_batch {
    struct buf bytes;
    uint64_t start; /* offset of the batch's first byte in the segment */
    uint64_t mark;  /* everything before this offset is durable when the batch is written */
    bool sync;
    struct wal_name name; /* name of the segment that the batch begins */
    bool opens; /* the batch begins a segment; then its bytes start with the segment's header */
    struct storage_token *tokens; /* calls of storage_persist that the batch completes, in order */
    size_t token_count;
    size_t token_cap;
    index_t max_index; /* highest index of an entry in the batch */
    /* The state of the log when this batch is durable. */
    index_t last_index;
    term_t last_term;
    struct raft_hard_state hard;
    index_t snapshot_index; /* index of the newest snapshot that the log refers to */
    index_t base_index;     /* snapshot that was installed last; the log begins after it */
    index_t compact_to;
};

/* A segment of the log. Batches are written to the last one. */
struct storage_segment {
    struct wal_name name;
    char *path;
    index_t max_index; /* highest index of an entry in the segment */
    /* Offset after the segment's last record; in the last segment, after the last durable
     * record. */
    uint64_t end;
    struct buf bytes; /* content of the segment's file, used while opening */
};

/* The file that becomes the next segment.
 *
 *     NONE --keeper--> PREPARING --> READY --a batch opens it--> CLAIMED --renamed--> NONE
 */
enum storage_spare_state {
    SPARE_NONE,
    SPARE_PREPARING,
    SPARE_READY,
    SPARE_CLAIMED
};

/* A file that is being read into memory as a whole; see file.c. */
struct storage_whole {
    struct buf bytes;
    uint64_t bytes_max;
    char *path;
    int status;
    void (*after)(struct storage *storage, int status);
};

/* The search for entries that are to be read again; see entries.c. */
struct storage_search {
    struct env_disk_req req;
    bool busy;
    void (*next)(struct storage *storage, int status);
    struct env_file file;
    uint64_t open; /* number of the segment whose file this is */
    /* The caller's function, NULL while no entries are wanted, and the wanted entries. */
    void (*done)(void *data, int status, const struct raft_entry *entries);
    index_t first;
    size_t count;
    bool delivering;
    /* The position: in segment `sequence` at `at`, where entry `index` or records before it follow.
     * Another mark is needed before entry `until`, or at once if `placed` is false. */
    bool placed;
    uint64_t sequence;
    struct wal_tail at;
    index_t index;
    index_t until;
    struct buf bytes; /* content of the segment from the position on */
    bool fresh;       /* `bytes` were read since the entries are wanted */
    /* The entries that were found, and their payloads one after the other. */
    struct raft_entry *entries;
    size_t found;
    size_t entry_cap;
    struct buf payloads;
};

/* What remains of the segments that a boot has freed; see spill.c. */
struct storage_spill {
    uint64_t limit;         /* storage_options.payload_bytes */
    uint64_t segment_bytes; /* size of the segments that entries borrow from */
    uint8_t *payloads;
    uint64_t *hashes; /* of the entries from hash_first on; only for an observer */
    index_t hash_first;
    size_t hash_count;
};

struct storage {
    struct env *env;
    const struct storage_events *events;
    void *data;
    enum storage_state state;

    char *dir;
    char *wal_dir;
    struct storage_directory wal_syncs; /* syncs of wal_dir while the log is open */
    char *spare_path;
    uint64_t segment_bytes;
    bool wal_elsewhere; /* the log is not in the data directory */
    char *wal_dir_told; /* the log's directory as the file DIR/wal-dir names it; see place.c */
    struct storage_place place;
    struct storage_whole whole;
    struct storage_segment *segments; /* segments of the log, in ascending order */
    size_t segment_count;
    size_t segment_cap;
    const char *path;         /* path of the last segment */
    char *roll_path;          /* path that the new segment is being renamed to */
    uint64_t roll_failures;   /* wal_syncs.failures when that rename began */
    struct env_file files[2]; /* impl is NULL while the file is not open */
    struct env_file *file;    /* the file of the last segment */
    struct env_file *other;   /* the spare segment, or the previous segment until it is closed */

    /* The operation that is under way, and its continuation. */
    struct env_disk_req req;
    bool busy;
    void (*next)(struct storage *storage, int status);
    struct env_timer soon; /* timer that storage_later uses instead of a disk operation */

    /* Used while the log is being opened. */
    struct buf bytes; /* bytes of the new log, or of the BOOT record */
    size_t reading;   /* number of the segment that is being read */
    /* number of segments before a gap in the log, which are not read; 0: none is missing */
    size_t before_gap;
    uint64_t left;  /* bytes not read yet of the segment that is being read */
    uint64_t total; /* size of all segments up to the one that is being read */
    bool spare_exists;
    struct wal_replay replay;
    struct storage_spill spill;
    struct storage_meta meta;
    uint64_t boot;
    /* The member gives no votes until the log is committed up to this index; 0: no entry is
     * missing. */
    index_t recover_to;
    index_t repair_from; /* first entry that the repair of this boot cuts off; 0: none */
    uint32_t instance;
    struct rng salts;
    /* The last records of the log, which may not be durable, so that a boot writes them again. */
    struct slice boot_rest;
    uint64_t cut_bytes;
    size_t sync_len; /* length of sync_path, the path whose directory is synced next */
    char *sync_path;
    bool sync_snap; /* the data directory and those above it are synced after those of the log */
    void (*after_dirs)(struct storage *storage, int status);

    /* The snapshot directory and the files in it. */
    char *snap_dir;
    struct storage_directory snap_syncs;
    /* Snapshots in snap_dir, in ascending order of their indexes. */
    struct storage_snap *snaps;
    size_t snap_count;
    size_t snap_cap;
    /* Newest snapshot that the durable log refers to, or that the boot has started from; 0: none.
     */
    index_t snap_newest;
    /* Newest snapshot that the durable log refers to, which proves that its name was synced. */
    index_t snap_recorded;
    struct storage_sink writer;
    struct storage_sink receiver;
    struct list readers;
    struct env_disk_req purge_req;
    bool purging;
    index_t purge_index;
    /* Used while a boot looks for a snapshot. */
    bool half_writing;
    bool half_receiving;
    size_t snap_try; /* number of older snapshots that are still to be tried */
    struct storage_reader *boot_reader;
    bool boot_reader_sound;
    struct snapshot_head boot_head;
    void (*after_snaps)(struct storage *storage, int status);

    /* Used while the log is open. */
    struct wal_tail tail;
    uint64_t tail_sequence; /* number of the segment to which the tail belongs */
    struct wal_marks marks;
    struct storage_search search;
    struct storage_batch batches[2];
    struct storage_batch *gathering;
    struct storage_batch *writing;
    uint64_t token_last;
    uint64_t syncs;
    index_t compact_to; /* entries up to this index may be removed, according to the durable log */
    /* Allocation of the last segment: its size, the size that is being allocated, and the offset at
     * which to try again after a failure. */
    uint64_t allocated;
    uint64_t allocate_to;
    uint64_t allocate_retry;

    /* Background work beside the log's own operations; see keeper.c. */
    struct env_disk_req keeper_req;
    bool keeper_busy;
    void (*keeper_next)(struct storage *storage, int status);
    enum storage_spare_state spare;
    uint64_t spare_allocated;
    /* If the spare segment could not be prepared: offset of the log's tail at which to try
     * again. */
    uint64_t spare_retry;
    char *purge_path;
    bool purge_stuck;
    int64_t write_began_ns;
    struct histogram sync_times;
    uint64_t written_bytes;
    uint64_t space_free;
    /* True if the file system copies on write. Then even overwriting needs free space, so the spare
     * segment holds some that can be released; see room.c. */
    bool copies;
    struct buf filling;    /* random bytes that are being written to the spare segment */
    uint64_t space_due;    /* bytes to write before the free space is queried again */
    int64_t room_until_ns; /* deadline of waiting for space on a full disk; 0: none */
    void (*after_room)(struct storage *storage, int status);
    struct env_timer lazy;
    bool delivering; /* the callback `persisted` is running */

    /* Used while the storage is closing. */
    bool closing_sound;    /* the disk has worked until now */
    bool closing_unsynced; /* the last write was not synced */
    bool closing_rest;     /* the log is closed; other files, such as those of snapshots, follow */
    bool closing_other;    /* a file other than the last segment is being closed */

    char words[STORAGE_WORDS_MAX];
};

/* Prepares the request; `next` is called with its status. No other operation may be under way. */
struct env_disk_req *storage_begin(struct storage *s, void (*next)(struct storage *, int));
/* Calls `next` with status 0 in a later turn, after wait_ns. For steps that wait for no disk
 * operation. */
void storage_later(struct storage *s, void (*next)(struct storage *, int), int64_t wait_ns);
/* Returns "DIR/NAME", which the caller frees. */
char *storage_join(struct storage *s, const char *dir, const char *name);
/* Reads a whole file into whole.bytes. ERR_LIMIT if it is longer than bytes_max. */
void storage_read_file(struct storage *s, const char *path, uint64_t bytes_max,
                       void (*after)(struct storage *, int));
/* Sets the text of an error: "cannot DOING PATH: text". */
void storage_say(struct storage *s, const char *doing, const char *path, int err);

/* End the opening: with an error, or with a log that can be written to. */
void storage_open_failed(struct storage *s, int err);
void storage_ready(struct storage *s);
/* Syncs the log's directory and every directory above it. */
void storage_sync_dirs(struct storage *s, void (*after)(struct storage *, int));
/* Makes the log independent of names whose sync may have failed before this boot: removes a spare
 * that was a segment, and renews the name of the last segment. To be called after the BOOT record
 * is written. */
void storage_renew_name(struct storage *s, void (*after)(struct storage *, int));
/* Called with the names of the log's directory in `req`. If a segment has its temporary name, frees
 * the names, begins to rename that file back or to remove it, and returns true. */
bool storage_finish_renaming(struct storage *s, void (*after)(struct storage *, int));
/* Called after each segment was replayed: frees the segments read so far if they are too large. */
void storage_spill(struct storage *s);
void storage_drop_opening(struct storage *s);

/* Prepares the first batch, which begins at the tail of the log. */
void storage_batches_init(struct storage *s, const struct wal_replay *replay);
/* Appends a segment to the list; copies path. */
struct storage_segment *storage_push_segment(struct storage *s, const struct wal_name *name,
                                             const char *path);
static inline struct storage_segment *storage_last_segment(struct storage *s)
{
    return &s->segments[s->segment_count - 1];
}
/* Returns how many bytes stay allocated after the tail, so that a full disk is noticed while the
 * log can still be written. */
static inline uint64_t storage_reserve(const struct storage *s)
{
    return s->segment_bytes / 256;
}
/* Size of the random content of the spare segment on a file system that copies on write. Its space
 * can be released when the disk is full. */
#define STORAGE_FILLED_BYTES (4u * 1024 * 1024)
/* Releases the space of the spare segment if a write failed with ERR_NO_SPACE. Returns true if
 * `again` will be called to repeat the write; false if the write has failed for good. */
bool storage_make_room(struct storage *s, int status, void (*again)(struct storage *, int));
/* Starts the next background operation, if one is due. Called after each batch. */
void storage_keep(struct storage *s);
/* Counts written bytes. After a number of them, the free space is queried again (keeper.c). */
void storage_space_written(struct storage *s, uint64_t bytes);
void storage_search_init(struct storage *s);
void storage_search_fini(struct storage *s);
/* Writes the gathered batch, and syncs it if `sync` is set or a segment begins or ends with it. */
void storage_write_batch(struct storage *s, bool sync);

/* Takes the next step of closing after an operation has ended. Returns false if the storage is not
 * closing. */
bool storage_closing(struct storage *s, int status);

#endif

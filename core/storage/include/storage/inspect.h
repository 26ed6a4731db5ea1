/* Decodes the files of a log without opening it: for a member's start, and for tools that print or
 * check a data directory. The format is described at the top of format.c. These functions work on
 * bytes only and know no file and no disk. storage/snap_format.h does the same for snapshots. */
#ifndef STORAGE_INSPECT_H
#define STORAGE_INSPECT_H

#include "raft/update.h"
#include "storage/storage.h"

enum wal_type {
    WAL_BOOT = 1,
    WAL_HARD = 2,
    WAL_ENTRY = 3,
    WAL_CUT = 4,
    WAL_SNAPSHOT = 5,
    WAL_TAKEN = 6,
    WAL_RECOVER = 7,
    WAL_ENTRY_LATER = 8,
};

/* The position of the next record, with the checksum chain that it continues. */
struct wal_tail {
    uint32_t salt;
    uint32_t chain;
    uint64_t offset;
};

/* One record as stored in the file. */
struct wal_record {
    enum wal_type type;
    bool ends; /* the record is the last one of its unit */
    uint64_t mark;
    struct slice payload; /* payload of the record; a part of the file's bytes, not a copy */
};

/* The header of a segment. It repeats the state that older segments led to, so that they can be
 * removed. */
struct wal_header {
    uint32_t version;
    uint32_t salt;
    struct storage_meta meta;
    uint32_t instance;
    uint64_t sequence; /* number of the segment: 1, 2, ... */
    index_t first;     /* index of the next entry when the segment began */
    /* Checksum chain at the end of the previous segment; 0 if there is none. */
    uint32_t before_chain;
    uint64_t before_end;
    uint64_t boot;
    struct raft_hard_state hard;
    term_t before_term; /* term of the entry before `first` */
    index_t compact_to;
    index_t recover_to;
};

struct wal_name {
    uint64_t sequence;
    index_t first;
    bool v1; /* this is the file of format version 1 */
};

/* One segment ----------------------------------------------------------------------------------*/

/* Reads the sequence number and first index from the name of a segment. Returns false if it is not
 * the name of one. The temporary name that a crash during a boot may leave is accepted too. */
bool wal_parse_name(const char *text, struct wal_name *name);
/* True for names that a file system creates in its root directory (lost+found and hidden names),
 * because a data directory may be such a root. No version of the log or the snapshots uses these
 * names. */
bool wal_name_is_foreign(const char *text);

/* Reads a segment's header. Returns ERR_CORRUPT or ERR_FORMAT with the reason in *what and the
 * offset in the file in *where. */
int wal_read_header(struct slice file, struct wal_header *header, struct wal_tail *tail,
                    const char **what, uint64_t *where) MUST_CHECK;

enum wal_step {
    WAL_SOUND,   /* the record is intact; the tail has moved past it */
    WAL_NONE,    /* there is no complete record with a valid head */
    WAL_CORRUPT, /* the payload is corrupt, but type, flags, mark and length are valid; the tail has
                   moved past it */
};

/* Reads the record at the tail. `rest` is the content of the segment from there on, or the first
 * part of it. */
enum wal_step wal_read_record(struct slice rest, struct wal_tail *tail, struct wal_record *record);

/* Places of entries ----------------------------------------------------------------------------*/

/* A position in the log from which the next entry is the one at `index`. */
struct wal_mark {
    index_t index;
    uint64_t sequence; /* number of the segment */
    struct wal_tail at;
};

/* Where the entries of a log are, to read them again. All entries from one mark up to the next one
 * follow each other in one segment. marks.c has the functions. */
struct wal_marks {
    struct wal_mark *items;
    size_t count;
    size_t cap;
    index_t next; /* index that continues the entries after the last mark; 0: none does */
};

/* A whole log ----------------------------------------------------------------------------------*/

/* The content of a log after replaying it. Entries borrow from the bytes of the segments, which the
 * caller keeps for as long as this struct is used. */
struct wal_replay {
    struct mem *mem;
    struct storage_meta meta;
    uint32_t instance;
    uint64_t boot;
    struct raft_hard_state hard;
    index_t snapshot_index; /* the log begins after this index */
    term_t snapshot_term;   /* term of the entry at snapshot_index; 0: unknown */
    index_t install_index;  /* index of the last SNAPSHOT record; entries up to it are never cut */
    index_t taken_index;    /* index of the last TAKEN record; 0: none */
    index_t compact_to;
    index_t recover_to; /* the repair ends when the log is committed up to this index */
    /* The entries; their payloads are borrowed from the segments' bytes. */
    struct raft_entry *entries;
    size_t entry_count;
    size_t entry_cap;
    struct wal_marks marks;
    struct wal_tail unit;     /* start of the unit that is being taken, or of its current part */
    struct wal_header header; /* header of the last segment */
    size_t segments;
    index_t segment_max; /* the highest index of an entry in the last segment */
    uint64_t mark; /* every byte before this offset was durable when the last record was written */
    bool has_renewed_name; /* a boot has found a segment with only its first batch */
    struct wal_tail tail;  /* the position after the last complete unit */
    uint64_t torn; /* length of the torn tail; bytes of an earlier use of the file do not count */
    /* Corrupt records whose heads are intact, so that their types and lengths are known. */
    uint64_t *corrupt; /* offsets of these records in the last segment */
    size_t corrupt_count;
    size_t corrupt_cap;
    size_t corrupt_taken;
    size_t corrupt_all; /* number of corrupt records in all segments */
    /* Number of corrupt entries that may belong after the last entry; their indexes are unknown. */
    index_t gaps;
    uint64_t hard_corrupt; /* offset of the last hard state if it is corrupt; else 0 */
    uint64_t boot_corrupt;
    index_t lost_first; /* first entry lost to corruption; 0: none */
    index_t lost_last;
    /* The error that ended the replay: its text (NULL: no error) and its offset. */
    const char *what;
    uint64_t where;
    bool in_segment_before; /* the error is in the previous segment */
};

void wal_replay_init(struct wal_replay *replay, struct mem *mem);
/* Replays the next segment. `name` is the parsed file name; `last` is true for the last segment.
 * Returns 0 if everything after tail.offset can be ignored. Errors set `what` and `where`:
 * ERR_FORMAT: not a log, or a log of a newer format; ERR_FOREIGN: a segment of another log;
 * ERR_CORRUPT: damage that is not a torn tail. Call wal_replay_fini in every case. */
int wal_replay_segment(struct wal_replay *replay, struct slice file, const struct wal_name *name,
                       bool last) MUST_CHECK;
/* Replays a log that consists of one segment, without checking the file's name. */
int wal_replay(struct wal_replay *replay, struct mem *mem, struct slice file) MUST_CHECK;
void wal_replay_fini(struct wal_replay *replay);
index_t wal_replay_last(const struct wal_replay *replay);
/* Returns the term of the entry at `index`, or of the index after which the log begins. Returns 0
 * for an index outside of the log and for a lost entry. */
term_t wal_replay_term(const struct wal_replay *replay, index_t index);
/* True if a snapshot of this index and term agrees with the log. An unknown term agrees with
 * any. */
bool wal_replay_fits(const struct wal_replay *replay, index_t index, term_t term);
/* Removes the entries up to `index` from memory. `index` is at most that of the last entry. */
void wal_replay_forget(struct wal_replay *replay, index_t index);

#endif

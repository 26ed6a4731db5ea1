/* Encodes the records of the log; storage/inspect.h decodes them. The format is described at the
 * top of format.c. These functions work on bytes only and know no file and no disk. */
#ifndef STORAGE_FORMAT_H
#define STORAGE_FORMAT_H

#include "storage/inspect.h"

#define WAL_HEADER_BYTES    192
#define WAL_HEADER_V1_BYTES 64
#define WAL_RECORD_BYTES    24 /* length of a record without its payload */
#define WAL_ENTRY_BYTES     17 /* term, index and type of an entry, which precede its payload */
#define WAL_PAYLOAD_MAX     (16u * 1024 * 1024)
#define WAL_VERSION         2
/* Length of a segment's file name: two numbers of 16 digits, "-" and ".wal". */
#define WAL_NAME_BYTES 37
/* Appended to the name of the last segment for a moment, while a boot renews that name. */
#define WAL_RENAMING ".renaming"

/* Writes the header of a new segment and sets the tail to the position of its first record. */
void wal_write_header(struct buf *out, const struct wal_header *header, struct wal_tail *tail);

/* Appends one BOOT record and advances the tail. */
void wal_write_boot(struct buf *out, struct wal_tail *tail, uint64_t mark, uint64_t boot);
/* Appends the unit that records a finished snapshot. */
void wal_write_taken(struct buf *out, struct wal_tail *tail, uint64_t mark, index_t index,
                     term_t term, index_t compact_to);
/* Appends the unit that begins a repair: entries from `cut_from` on are removed, `hard` is the hard
 * state without them, and the member does not vote before its log is committed up to `to`. With
 * cut_from 0 only `to` changes. */
void wal_write_recover(struct buf *out, struct wal_tail *tail, uint64_t mark, index_t cut_from,
                       const struct raft_hard_state *hard, index_t to);
/* Appends the unit of one persist. `hard` is true if its hard state differs from the one written
 * before. A persist without any other record always writes its hard state. */
void wal_write_persist(struct buf *out, struct wal_tail *tail, uint64_t mark,
                       const struct raft_persist *persist, bool hard);

/* Writes "SEQUENCE-FIRST.wal" into `name`, which holds WAL_NAME_BYTES + 1 bytes. */
void wal_format_name(char *name, uint64_t sequence, index_t first);
/* True if the name ends in WAL_RENAMING. */
bool wal_name_is_temporary(const char *text);

#endif

/* Records by which a snapshot file is sent from the leader to a member that needs compacted
 * entries. The receiver asks for one piece after the other, so no piece is sent without a request.
 * Records of the peer links may be lost, repeated and reordered, so each piece names its file and
 * offset. Private to core/server and its tests.
 *
 * Fields after the kind of the record, with their sizes in bytes; numbers are little endian:
 *
 *   ask    index 8, term 8, file 8, offset 8, want 4
 *   piece  index 8, term 8, file 8, size 8, offset 8, bytes
 *   end    index 8, term 8, what 1
 *
 * (index, term) is the last entry that the snapshot covers. `file` identifies the file, because
 * members that take the same snapshot write different bytes. A receiver that has no piece yet asks
 * with file 0. */
#ifndef SERVER_SNAPSHOT_WIRE_H
#define SERVER_SNAPSHOT_WIRE_H

#include "base/err.h"
#include "base/slice.h"
#include "base/types.h"

struct snapshot_ask {
    index_t index;
    term_t term;
    uint64_t file;
    uint64_t offset;
    uint32_t want; /* number of bytes; 0: the receiver is busy, and only shows that it is alive */
};

struct snapshot_piece {
    index_t index;
    term_t term;
    uint64_t file;
    uint64_t size; /* size of the whole file */
    uint64_t offset;
    struct slice bytes; /* content of the piece; borrowed from the record */
};

enum snapshot_what {
    SNAPSHOT_RECEIVED = 1, /* the receiver has the whole snapshot */
    /* The receiver refuses the snapshot, because the file is invalid or cannot be stored. */
    SNAPSHOT_REFUSED = 2,
    SNAPSHOT_GONE = 3, /* the sender does not send this snapshot, or has stopped sending it */
};

struct snapshot_end {
    index_t index;
    term_t term;
    enum snapshot_what what;
};

/* Append the body of a record, which follows the kind. */
void snapshot_put_ask(struct buf *out, const struct snapshot_ask *ask);
void snapshot_put_piece(struct buf *out, const struct snapshot_piece *piece);
void snapshot_put_end(struct buf *out, const struct snapshot_end *end);

/* Read the body of a record. ERR_PROTO if it is malformed or inconsistent. */
int snapshot_get_ask(struct slice body, struct snapshot_ask *ask) MUST_CHECK;
int snapshot_get_piece(struct slice body, struct snapshot_piece *piece) MUST_CHECK;
int snapshot_get_end(struct slice body, struct snapshot_end *end) MUST_CHECK;

#endif

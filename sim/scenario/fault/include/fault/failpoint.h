/* Failpoints: places in an unmodified program at which a thread can be held. */
#ifndef FAULT_FAILPOINT_H
#define FAULT_FAILPOINT_H

#include "base/list.h"
#include "base/slice.h"

/* The calls that change a file or a directory. */
enum file_op {
    FILE_OP_ANY,
    FILE_OP_CREATE,
    FILE_OP_WRITE,
    FILE_OP_SYNC,
    FILE_OP_ALLOCATE,
    FILE_OP_TRUNCATE,
    FILE_OP_MKDIR,
    FILE_OP_REMOVE,
    FILE_OP_RENAME,
    FILE_OPS
};

extern const char *const file_op_names[FILE_OPS];

struct failpoint {
    const char *function; /* of a Go program; NULL: the place is before a call on a file */
    uint64_t lock;        /* before the function's n-th lock of a mutex; 0: at its entry */
    enum file_op op;
    const char *file; /* a part of the path; NULL: any */
    uint64_t nth;     /* which pass is meant, from 1 */
};

/* Appends "in mvcc.(*store).restore", "at lock 2 in ..." or "before rename of wal", and the pass.
 */
void failpoint_title(const struct failpoint *at, struct buf *out);

/* A failpoint that is armed in the processes of one task. The caller owns it, and sets the first
 * two fields. */
struct failpoint_trap {
    struct failpoint at;
    /* Called from an event of its own. The thread is held until the trap is removed. */
    void (*reached)(struct failpoint_trap *trap);
    uint64_t passes;        /* since it was armed; up to date when it is reached or removed */
    struct failpoint found; /* once it is reached: with the program's spelling, or the real call */
    struct list link;
    uint32_t counter;
};

/* How much the processes of one program have used a failpoint in a run. */
struct failpoint_use {
    struct failpoint at;
    bool can_hold; /* false: the other goroutines would be held up, too */
    bool is_own;   /* false: it lies in a library or in generated code */
    /* In a large program: so far neither its function nor another method of its type has run. */
    bool is_dormant;
    uint32_t spells; /* number of looks at a process that had passed it since the look before */
};

#endif

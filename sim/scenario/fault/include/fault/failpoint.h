/* Failpoints: places in an unmodified program at which a thread can be held. */
#ifndef FAULT_FAILPOINT_H
#define FAULT_FAILPOINT_H

#include "base/array.h"
#include "base/list.h"
#include "base/slice.h"

/* The calls on a file or a directory. */
enum file_op {
    FILE_OP_ANY, /* any that changes one */
    FILE_OP_CREATE,
    FILE_OP_WRITE,
    FILE_OP_SYNC,
    FILE_OP_ALLOCATE,
    FILE_OP_TRUNCATE,
    FILE_OP_MKDIR,
    FILE_OP_REMOVE,
    FILE_OP_RENAME,
    FILE_OP_READ, /* also an open without O_CREAT */
    FILE_OPS
};

extern const char *const file_op_names[FILE_OPS];

struct failpoint {
    const char *function; /* of a Go program; NULL: the place is before a call on a file */
    uint64_t lock;        /* before the function's n-th lock of a mutex; 0: at its entry */
    enum file_op op;
    const char *file;  /* a part of the path; NULL: any */
    uint64_t nth;      /* which pass is meant, from 1 */
    bool distinct;     /* `nth` skips the rounds of loops; see struct file_patterns */
    int64_t within_ns; /* it is disarmed after this time, which is no error; 0: never */
};

/* True if a platform without failpoints runs the scenario without this one. The cases of a sweep
 * would all be the same run there. */
static inline bool failpoint_is_optional(const struct failpoint *at)
{
    return at->within_ns != 0 && at->function == NULL && !at->distinct;
}

/* What a trap has seen of the files whose paths differ only in numbers and random parts. */
struct file_history {
    uint64_t shape;
    uint32_t ops;                       /* a set of enum file_op */
    uint32_t repeated_ops;              /* those that have come twice in a row */
    enum file_op last;                  /* FILE_OP_ANY: none since the last new line of the log */
    uint8_t passes[FILE_OPS][FILE_OPS]; /* in this phase, by the previous and the present call */
};

/* Tells the steps of a long operation from the rounds of its loops. A pattern is a file operation
 * and the previous one on that file. It counts twice in each phase, because a database writes and
 * syncs twice in one commit. A phase begins with each new kind of file operation or log line. */
struct file_patterns {
    ARRAY(struct file_history) files;
    ARRAY(uint64_t) lines;
};

/* Adds an operation. Returns true if it counts. */
bool file_patterns_add(struct file_patterns *patterns, enum file_op op, const char *path,
                       struct mem *mem);
/* Adds a line that the process has logged. */
void file_patterns_add_line(struct file_patterns *patterns, const char *line, struct mem *mem);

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
    struct file_patterns patterns; /* with at.distinct */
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

/* Internals of a history: witness.c orders the requests, model.c replays them. */
#ifndef HISTORY_INTERNAL_H
#define HISTORY_INTERNAL_H

#include "history/history.h"

struct history_start {
    uint64_t member;
    int64_t time_ns;
};

struct history {
    struct mem *mem;
    bool borrows; /* names, keys and values are not copied; they belong to the caller */
    struct history_op *ops;
    size_t count;
    size_t cap;
    struct history_start *starts;
    size_t start_count;
    size_t start_cap;
};

#define NOBODY SIZE_MAX

/* A request together with its place in the order: its revision. */
struct placed {
    revision_t revision;
    size_t op;
};

/* The state while one history is judged. */
struct judge {
    const struct history *h;
    struct mem *mem;
    struct history_verdict *verdict;
    struct slice *keys; /* every key that occurs in a request or answer, sorted, each once */
    size_t key_count;
    /* answered writes, and writes with unknown outcome that reads have shown; sorted by revision */
    struct placed *writes;
    size_t write_count;
    /* answered requests that changed nothing, sorted by revision and then by the time of their
     * call */
    struct placed *reads;
    size_t read_count;
    revision_t *holes; /* revisions that no request explains, ascending */
    size_t hole_count;
    size_t spare;     /* number of writes with unknown outcome that have no revision */
    bool *placed_ops; /* for each request: true if it has a revision */
    size_t *unknowns; /* writes with unknown outcome, in the order of their calls */
    size_t unknown_count;
    /* true if several writes with unknown outcome could have made a revision, and one of them was
     * chosen */
    bool guessed;
};

/* Fills `keys` with all keys of the history. The caller frees the array. */
void collect_keys(struct judge *j);
/* Writes the request as a line of its own, with the line break before it. */
void history_write_op(struct buf *out, const struct history_op *op);
/* Returns the index of the key in `keys`, or that of the first key after it. */
size_t key_place(const struct judge *j, struct slice key);
/* Finds the keys in the range of the request: keys[*first, *last). */
void key_range(const struct judge *j, const struct history_op *op, size_t *first, size_t *last);
bool op_covers(const struct history_op *op, struct slice key);
static inline bool op_is_write(const struct history_op *op)
{
    return op->kind == HISTORY_PUT || op->kind == HISTORY_DELETE;
}
/* Records the first violation, with up to two requests to show (NOBODY: none). If an earlier match
 * was a guess, the result is "undecided" instead. */
void blame(struct judge *j, const char *rule, size_t a, size_t b, const char *format, ...)
    __attribute__((format(printf, 5, 6)));
static inline bool is_blamed(const struct judge *j)
{
    return j->verdict->result != HISTORY_LINEARIZABLE;
}

/* serial.c checks serializable reads, once.c that no write took effect twice. Both need revisions;
 * without them they find nothing. */
bool check_serial(struct judge *j);
bool check_once(struct judge *j);

/* witness.c: assigns a revision to every write that took effect. Returns false after blame(). */
bool place_writes(struct judge *j);
bool check_real_time(struct judge *j);
/* model.c: replays the ordered requests. */
bool replay(struct judge *j);

#endif

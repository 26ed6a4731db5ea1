/* Internals of a history. */
#ifndef HISTORY_INTERNAL_H
#define HISTORY_INTERNAL_H

#include "base/array.h"
#include "history/history.h"

struct history {
    struct mem *mem;
    ARRAY(void *) copies; /* the memory to which its requests point */
    bool borrows;         /* names, keys and values are not copied; they belong to the caller */
    struct history_op *ops;
    size_t count;
    size_t cap;
    struct history_start *starts;
    size_t start_count;
    size_t start_cap;
};

#define NOBODY SIZE_MAX

/* A history with its keys. */
struct history_checker {
    const struct history *h;
    struct mem *mem;
    struct slice *keys; /* every key that occurs in a request or answer, sorted, each once */
    size_t key_count;
};

/* Fills `keys` with all keys of the history. The caller frees the array. */
void collect_keys(struct history_checker *j);
/* Returns the index of the key in `keys`, or that of the first key after it. */
size_t key_place(const struct history_checker *j, struct slice key);
/* Finds the keys in the range of the request: keys[*first, *last). */
void key_range(const struct history_checker *j, const struct history_op *op, size_t *first,
               size_t *last);
bool op_covers(const struct history_op *op, struct slice key);

#endif

/* Finds the items whose ranges of keys overlap a given range. Each operation takes logarithmic
 * time. A zeroed index is empty. Its entries are freed with the pool of their `mem`. */
#ifndef JOURNAL_SPAN_INDEX_H
#define JOURNAL_SPAN_INDEX_H

#include "journal/key_span.h"

struct span_entry {
    struct key_span span;
    void *item;

    /* Private fields. */
    uint64_t number;
    struct slice last_end; /* in its subtree; empty: some span has no end */
    struct span_entry *left;
    struct span_entry *right;
};

struct span_index {
    struct span_entry *root;
    uint64_t added;
};

/* The index borrows the keys of the span. */
void span_index_add(struct span_index *index, struct key_span span, void *item, struct mem *mem);
void span_index_remove(struct span_index *index, const struct span_entry *entry);
/* Return the next entry that overlaps the span, or has the key, in the order of their first keys;
 * NULL: there is none. `after` is NULL for the first, and may have been removed. */
const struct span_entry *span_index_next(const struct span_index *index, struct key_span span,
                                         const struct span_entry *after);
const struct span_entry *span_index_next_at(const struct span_index *index, struct slice key,
                                            const struct span_entry *after);

#define SPANS_IN(entry, index, span)            \
    for (const struct span_entry *entry = NULL; \
         ((entry) = span_index_next(&(index), span, entry)) != NULL;)
#define SPANS_AT(entry, index, key)             \
    for (const struct span_entry *entry = NULL; \
         ((entry) = span_index_next_at(&(index), key, entry)) != NULL;)

#endif

/* The changes of keys that the cluster has committed, as far as the journal shows them. */
#ifndef FIGURES_KEY_CHANGES_H
#define FIGURES_KEY_CHANGES_H

#include "journal/journal.h"
#include "journal/span_index.h"

struct key_change {
    struct key_span span; /* of its one key */
    size_t epoch;
    revision_t revision; /* after the expiry of a lease, the lowest that it can be */
    int64_t time_ns;     /* by which it was committed */
    int64_t dropped_ns;  /* when a cluster began without it, as by a restore; INT64_MAX: never */
    bool is_deletion;
};

struct key_changes {
    struct key_change *items; /* by time */
    size_t count;
    size_t cap;
};

/* Returns those of the keys in the spans, until journal_observed_ns. `mem` is a pool. */
struct key_changes key_changes_in(const struct journal *journal, const struct span_index *spans,
                                  struct mem *mem);

#endif

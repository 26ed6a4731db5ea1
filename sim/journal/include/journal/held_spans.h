/* When an instance has held each leased key and watch that `holds` declares. Charts show this; no
 * verdict depends on it. */
#ifndef JOURNAL_HELD_SPANS_H
#define JOURNAL_HELD_SPANS_H

#include "journal/journal.h"

enum held_state {
    HELD_YES,
    HELD_SKIPPED, /* from the gap on for which a mirror has failed */
    HELD_LOST     /* from the loss on for which the check has failed */
};

struct held_span {
    int64_t from_ns; /* in engine time */
    int64_t to_ns;
    enum held_state state;
};

/* One kind and prefix of one instance. */
struct held_line {
    const char *name;              /* such as "watch /config/" */
    ARRAY(struct held_span) spans; /* by time; between them, the instance did not have it */
};

struct held_lines {
    struct held_line *items;
    size_t count;
    size_t cap;
};

/* Returns none if the instance's calls could not be read. They are in the journal's memory. */
struct held_lines held_lines_of(const struct journal *journal, size_t instance);

#endif

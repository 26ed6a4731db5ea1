/* What the final reads of a store have missed, for the phase that repeats them. */
#ifndef STORE_LOST_WRITES_H
#define STORE_LOST_WRITES_H

#include "journal/journal.h"

struct key_list {
    const char **items;
    size_t count;
    size_t cap;
};

/* Returns the keys of which a final read since this time has missed an acknowledged write. */
struct key_list store_keys_missed_since(struct journal *journal, int64_t since_ns);

#endif

/* The values that a chart generates anew at each rendering, such as passwords and certificates. */
#ifndef MANIFEST_GENERATED_H
#define MANIFEST_GENERATED_H

#include "reading.h"

struct generated_value {
    uint64_t path; /* a hash of its object and its keys */
    /* With `is_partial`, a mark stands for each word that is not generated. */
    struct slice bytes;
    bool is_partial;
};

struct generated_values {
    struct generated_value *items;
    size_t count;
    size_t cap;
};

/* generated.c. Only the objects that the pods use count. */

/* Returns what differs in another rendering with the same input. */
struct generated_values generated_find(struct reading *r, struct reading *again);
/* Puts the values into the objects, and reads those again. */
void generated_restore(struct reading *r, struct generated_values values);
/* Gives an upgrade the values of its installation where it is known to keep them, and makes an
 * omission where that is unknown. `own` are those that the upgrade generates. */
void generated_keep(struct reading *r, struct reading *installed, struct generated_values values,
                    struct generated_values own);
/* Returns the names of the templates whose objects have any of the values. */
struct text_list generated_templates(struct reading *r, struct generated_values values);
/* True if two renderings differ in more than these values. */
bool generated_differ_beyond(struct reading *r, struct reading *other,
                             struct generated_values values);
/* Returns a checksum of the manifest without these values. */
uint64_t generated_checksum(struct reading *r, struct generated_values values);

/* generated_store.c */

struct generated_store {
    const char *id; /* NULL: it has no values */
    struct buf lines;
};

/* Takes the `given` lines, or else those in the cache. Returns an error text, or NULL. */
const char *generated_store_open(struct generated_store *store, const char *id, struct slice given);
/* Replaces the values that are stored for this size, and adds the others. Returns a warning, or
 * NULL. */
const char *generated_store_exchange(struct generated_store *store, size_t replicas,
                                     const struct reading *r, struct generated_values values);

#endif

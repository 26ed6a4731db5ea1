/* JSON and EDN values as trees. A file is read value by value, so only one tree exists at a time.
 */
#ifndef HISTORY_DATUM_H
#define HISTORY_DATUM_H

#include "base/slice.h"

#define DATUM_DEPTH_MAX 64
#define DATUM_NODES_MAX 4000000 /* of one tree */

enum datum_kind {
    DATUM_ATOM, /* a number, keyword, symbol, truth value, nil or null */
    DATUM_STRING,
    DATUM_LIST,
    DATUM_SET,
    DATUM_MAP /* its children are keys and values in turn */
};

struct datum {
    enum datum_kind kind;
    struct slice text; /* as written; a JSON string without its quotes */
    bool read;         /* for the reader of the tree, to find the fields that it has left out */
    size_t count;
    struct datum *first;
    struct datum *next;
};

struct datum_reader {
    struct mem *mem;
    struct slice rest;
    const char *wrong; /* the first mistake, which is at the front of `rest`; NULL: none */
    size_t nodes;
    struct slice counted; /* the text from the position of `line` on */
    size_t line;
};

struct datum_reader datum_reader_of(struct mem *mem, struct slice text);
/* Returns the number of the line in which `rest` begins. */
size_t datum_line(struct datum_reader *r);

/* These read the next value. After a mistake they return a part of it, which has to be freed too.
 */
struct datum *datum_json(struct datum_reader *r);
struct datum *datum_edn(struct datum_reader *r);
/* Skips blanks, commas, comments and discarded values. Returns the next byte, or -1 at the end. */
int datum_edn_peek(struct datum_reader *r);

/* Returns an empty atom. Notes a mistake if the tree has become too large or too deep. */
struct datum *datum_new(struct datum_reader *r, int depth);
/* Notes a mistake if the value is a map with a repeated key, or with a key that has no value. */
void datum_check_map(struct datum_reader *r, const struct datum *map);
void datum_free(struct mem *mem, struct datum *d);

/* Returns the value of a key; NULL if `map` is NULL, no map, or lacks the key. */
struct datum *datum_get(const struct datum *map, const char *key);
/* Returns a hash that does not depend on layout, or on the order in maps and sets. */
uint64_t datum_hash(const struct datum *d);

static inline bool datum_is(const struct datum *d, const char *text)
{
    return d != NULL && slice_eq_str(d->text, text);
}

#endif

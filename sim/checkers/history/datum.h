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
    struct slice text;   /* as written, without a tag or the quotes of a string */
    struct slice source; /* as written, with them */
    struct slice tag;    /* of EDN, such as #inst */
    bool json;           /* true if it was read from JSON */
    bool read;           /* for the reader of the tree, to find the fields that it has left out */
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

/* The entries of a file: values that follow each other, alone or in one array, vector or list. */
struct datum_list {
    struct datum_reader in;
    bool json;
    int close;      /* the bracket that ends the list; -1: there is none */
    size_t line;    /* of the last entry, or of the mistake */
    char cause[96]; /* memory for in.wrong */
};

struct datum_list datum_list_of(struct mem *mem, struct slice text, bool json);
/* Returns the next entry, which the caller frees; NULL at the end, or if in.wrong is set. */
struct datum *datum_list_next(struct datum_list *list);

/* Returns an empty atom. Notes a mistake if the tree has become too large or too deep. */
struct datum *datum_new(struct datum_reader *r, int depth);
/* Notes a mistake if the value is a map with a repeated key, or with a key that has no value. */
void datum_check_map(struct datum_reader *r, const struct datum *map);
void datum_free(struct mem *mem, struct datum *d);

/* Returns the value of a key; NULL if `map` is NULL, no map, or lacks the key. */
struct datum *datum_get(const struct datum *map, const char *key);

/* literals.c */
/* Returns a hash that does not depend on spelling, layout, or the order in maps and sets. */
uint64_t datum_hash(const struct datum *d);
/* True if `d` is this name: as a keyword, symbol or string. `d` may be NULL. */
bool datum_names(const struct datum *d, const char *name);
/* Reads a whole number from 0 on, also as 1.0, 1e3, 1N or "1". Returns false for anything else,
 * and for NULL. */
bool datum_natural(const struct datum *d, uint64_t *value);

static inline bool datum_is(const struct datum *d, const char *text)
{
    return d != NULL && slice_eq_str(d->text, text);
}

static inline bool datum_is_nil(const struct datum *d)
{
    return d->kind == DATUM_ATOM && datum_is(d, d->json ? "null" : "nil");
}

#endif

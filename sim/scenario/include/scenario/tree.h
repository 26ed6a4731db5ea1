/* The subset of YAML that the language allows: maps, lists and scalars, with their positions.
 *
 * An alias is replaced by the value of its anchor; all aliases of a file together may stand for at
 * most TREE_ALIASED_MAX values. Refused are: several documents, tags, merge keys, keys that are not
 * plain text, duplicate keys, nesting over SCENARIO_DEPTH_MAX, and NUL in a scalar. Every scalar is
 * text, so `no` and `1:30` keep their spelling. */
#ifndef SCENARIO_TREE_H
#define SCENARIO_TREE_H

#include "scenario/diagnostics.h"

#define TREE_ALIASED_MAX 100000

enum tree_kind {
    TREE_NULL, /* a key without a value, or an unquoted `~` or `null` */
    TREE_SCALAR,
    TREE_LIST,
    TREE_MAP
};

struct tree {
    enum tree_kind kind;
    struct position at;
    /* scalars: true if the text stands on one line, so that positions inside it are known */
    bool one_line;
    int quote;        /* scalars: 1 if the text begins after a quote, else 0 */
    const char *text; /* scalars: the text; "" for TREE_NULL */
    size_t len;
    struct tree **keys;  /* maps: the keys, which are scalars */
    struct tree **items; /* the values of a map, or the items of a list */
    size_t count;
    size_t cap;
    size_t nodes; /* number of nodes in this subtree, with aliases written out */
    int height;   /* number of levels in this subtree, at least 1 */
};

/* Reads a YAML text. Returns NULL and reports a mistake if there is no tree, because of a syntax
 * error or an empty file. After other mistakes the tree contains all that could be read. */
struct tree *tree_read(struct slice text, struct diagnostics *m, struct mem *mem);

/* Returns a scalar with a copy of the text, which does not stand in the file as it is. */
struct tree *tree_text(struct mem *mem, struct position at, const char *text);

/* Returns a map with the same keys and values, and room for one more. */
struct tree *tree_copy_map(const struct tree *map, struct mem *mem);

/* Returns the value of a key in a map; NULL: the map does not have the key. */
const struct tree *tree_get(const struct tree *map, const char *key);
/* Adds the tree to a hash, without the values of the key `skipped`. */
uint64_t tree_add_to_hash(const struct tree *t, const char *skipped, uint64_t hash);
/* Returns the position in the file of the byte `offset` of a scalar. */
struct position tree_at(const struct tree *scalar, size_t offset);
/* Returns the kind of a node in words, for messages: "a map", "a list", "text" or "nothing". */
const char *tree_kind_name(const struct tree *t);

/* Writes a text, in quotes if YAML needs them. */
void write_text(struct buf *out, const char *text);

#endif

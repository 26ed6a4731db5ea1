/* Changes maps of a scenario's tree. All cases share that tree, so only a copy or a new map may be
 * changed. `words` is a list with a blank around each word, such as " at after ". */
#ifndef SCENARIO_MAP_EDITS_H
#define SCENARIO_MAP_EDITS_H

#include "parser.h"

bool is_among_words(const char *word, const char *words);
bool map_has_any(const struct tree *map, const char *words);

/* Casts a tree that becomes a part of another one, and is not changed there. */
struct tree *tree_shared(const struct tree *t);
struct tree *tree_empty(struct parser *p, enum tree_kind kind, struct position at);
/* `key` is NULL for a list. */
void tree_append(struct parser *p, struct tree *t, const struct tree *key, const struct tree *item);
struct tree *map_of(struct parser *p, const char *key, const struct tree *value);

/* Removes the key. Returns its value; NULL: the map does not have it. */
const struct tree *map_take(struct tree *map, const char *key);
/* Adds the key, or replaces its value. */
void map_set(struct parser *p, struct tree *map, const char *key, const struct tree *value);

/* If the new place of an entry is taken, these report a mistake and drop the entry; map_rename_at
 * then returns false. */
bool map_rename_at(struct parser *p, struct tree *map, size_t index, const char *key);
void map_rename(struct parser *p, struct tree *map, const char *old, const char *key);
void map_move_at(struct parser *p, struct tree *from, size_t index, struct tree *to);
void map_move(struct parser *p, struct tree *from, const char *words, struct tree *to);

#endif

#include "map_edits.h"

bool is_among_words(const char *word, const char *words)
{
    const size_t len = strlen(word);
    for (const char *at = words; len > 0 && (at = strstr(at + 1, word)) != NULL;) {
        if (at[-1] == ' ' && at[len] == ' ') {
            return strchr(word, ' ') == NULL;
        }
    }
    return false;
}

struct tree *tree_shared(const struct tree *t)
{
    return (struct tree *)(uintptr_t)t;
}

struct tree *tree_empty(struct parser *p, enum tree_kind kind, struct position at)
{
    struct tree *t = tree_text(p->mem, at, "");
    t->kind = kind;
    return t;
}

void tree_append(struct parser *p, struct tree *t, const struct tree *key, const struct tree *item)
{
    t->cap = ++t->count;
    t->items = mem_resize(p->mem, t->items, t->cap * sizeof(struct tree *));
    t->items[t->count - 1] = tree_shared(item);
    if (key != NULL) {
        t->keys = mem_resize(p->mem, t->keys, t->cap * sizeof(struct tree *));
        t->keys[t->count - 1] = tree_shared(key);
    }
}

/* Returns the number of keys if the map does not have this one. */
static size_t index_of(const struct tree *map, const char *key)
{
    size_t i = 0;
    while (i < map->count && strcmp(map->keys[i]->text, key) != 0) {
        i++;
    }
    return i;
}

static void remove_at(struct tree *map, size_t index)
{
    map->count--;
    for (size_t i = index; i < map->count; i++) {
        map->keys[i] = map->keys[i + 1];
        map->items[i] = map->items[i + 1];
    }
}

const struct tree *map_take(struct tree *map, const char *key)
{
    const struct tree *value = tree_get(map, key);
    if (value != NULL) {
        remove_at(map, index_of(map, key));
    }
    return value;
}

void map_set(struct parser *p, struct tree *map, const char *key, const struct tree *value)
{
    const size_t i = index_of(map, key);
    if (i < map->count) {
        map->items[i] = tree_shared(value);
    } else {
        tree_append(p, map, tree_text(p->mem, value->at, key), value);
    }
}

struct tree *map_of(struct parser *p, const char *key, const struct tree *value)
{
    struct tree *map = tree_empty(p, TREE_MAP, value->at);
    map_set(p, map, key, value);
    return map;
}

bool map_rename_at(struct parser *p, struct tree *map, size_t index, const char *key)
{
    const struct tree *old = map->keys[index];
    if (tree_get(map, key) != NULL) {
        diagnostic_add(p->m, old->at, "`%s` means `%s`, which is given too; keep one", old->text,
                       key);
        remove_at(map, index);
        return false;
    }
    map->keys[index] = tree_text(p->mem, old->at, key);
    return true;
}

void map_rename(struct parser *p, struct tree *map, const char *old, const char *key)
{
    if (tree_get(map, old) != NULL) {
        (void)map_rename_at(p, map, index_of(map, old), key);
    }
}

void map_move_at(struct parser *p, struct tree *from, size_t index, struct tree *to)
{
    const struct tree *key = from->keys[index];
    if (tree_get(to, key->text) != NULL) {
        diagnostic_add(p->m, key->at, "key \"%s\" is given twice", key->text);
    } else {
        tree_append(p, to, key, from->items[index]);
    }
    remove_at(from, index);
}

void map_move(struct parser *p, struct tree *from, const char *words, struct tree *to)
{
    for (size_t i = 0; i < from->count;) {
        if (is_among_words(from->keys[i]->text, words)) {
            map_move_at(p, from, i, to);
        } else {
            i++;
        }
    }
}

bool map_has_any(const struct tree *map, const char *words)
{
    for (size_t i = 0; i < map->count; i++) {
        if (is_among_words(map->keys[i]->text, words)) {
            return true;
        }
    }
    return false;
}

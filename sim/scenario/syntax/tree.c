#include "scenario/tree.h"

#include <yaml.h>

#include "base/hash.h"
#include "base/macros.h"
#include "base/text.h"
#include "scenario/documents.h"
#include "scenario/pasted.h"

/* libyaml or this file compare each of these with the earlier ones. */
#define MAP_KEYS_MAX  4096
#define KEY_PAIRS_MAX 30000000
#define ANCHORS_MAX   1024 /* and as many %TAG directives */

#define EVENTS_MAX    500000
#define NODE_BYTES    128 /* the alias of a long scalar counts as one value for so many bytes */
/* libyaml's own loader resolves an alias of a value that contains it, so that is not free. */
#define UNKNOWN_ALIAS_NODES 1000
#define DOCUMENTS_DEPTH_MAX 100 /* the schemas of custom resources are deep */

struct anchor {
    const char *name;
    struct tree *tree;
    struct anchor *before;
};

struct reading {
    yaml_parser_t parser;
    struct slice text;
    struct diagnostics *m;
    struct mem *mem;
    bool failed;               /* true after a syntax error or an exceeded limit: reading stops */
    struct diagnostic *excess; /* gets the exceeded limit, unless it is NULL */
    struct anchor *anchors;
    size_t aliased;         /* number of tree nodes for which all aliases together stand */
    struct tree *documents; /* NULL unless it is tree_read_documents */
    int depth_max;
    size_t event_count;
    size_t anchor_count;
    size_t key_pairs; /* that were compared */
};

static struct position place(yaml_mark_t mark)
{
    return (struct position){(int)mark.line + 1, (int)mark.column + 1};
}

static void exceed(struct reading *r, struct position at, char *limit)
{
    diagnostic_add(r->m, at, "%s", limit);
    r->failed = true;
    if (r->excess != NULL) {
        *r->excess = (struct diagnostic){at, limit};
    }
}

static bool has_room_for_level(struct reading *r, struct position at, int depth)
{
    if (depth > r->depth_max) {
        exceed(r, at, text_printf(r->mem, "nested deeper than %d levels", r->depth_max));
    }
    return !r->failed;
}

static bool has_tab_in_line(struct slice text, yaml_mark_t mark)
{
    struct slice line = slice_cut(&text, '\n');
    for (size_t i = 0; i < mark.line; i++) {
        line = slice_cut(&text, '\n');
    }
    return slice_find(line, '\t') >= 0;
}

static bool next_event(struct reading *r, yaml_event_t *event)
{
    if (++r->event_count > EVENTS_MAX || r->anchor_count > ANCHORS_MAX) {
        exceed(r, place(r->parser.mark),
               text_printf(r->mem, "more than %d values or %d anchors", EVENTS_MAX, ANCHORS_MAX));
        return false;
    }
    if (yaml_parser_parse(&r->parser, event)) {
        return true;
    }
    /* In a manifest, these may be within a script or a document, so they only follow the error. */
    if (r->documents == NULL && pasted_report_syntax(r->text, r->m)) {
        r->failed = true;
        return false;
    }
    const char *problem = r->parser.problem != NULL ? r->parser.problem : "malformed";
    yaml_mark_t mark = r->parser.problem_mark;
    if (r->parser.error == YAML_READER_ERROR) {
        const unsigned char *text = r->parser.input.string.start;
        mark = (yaml_mark_t){0};
        for (size_t i = 0; i < r->parser.problem_offset; i++) {
            const bool begins_character = (text[i] & 0xC0) != 0x80;
            mark.line += text[i] == '\n';
            mark.column = text[i] == '\n' ? 0 : mark.column + begins_character;
        }
    }
    if (strstr(problem, "cannot start any token") != NULL) {
        problem = has_tab_in_line(r->text, mark)
                      ? "this character is not allowed here; indent with spaces, not with tabs"
                      : "a value that begins with this character needs quotes";
    }
    /* In {at: ${time}} the brace of the variable begins another map. */
    const char *hint = strstr(problem, "expected ',' or '}'") != NULL
                           ? "; inside {...}, a value with `${...}` or `: ` needs quotes"
                           : "";
    if (r->parser.context != NULL) {
        diagnostic_add(r->m, place(mark), "not YAML: %s (%s)%s", problem, r->parser.context, hint);
    } else {
        diagnostic_add(r->m, place(mark), "not YAML: %s", problem);
    }
    if (r->documents != NULL) {
        (void)pasted_report_syntax(r->text, r->m);
    }
    r->failed = true;
    return false;
}

static struct tree *tree_new(struct reading *r, enum tree_kind kind, yaml_mark_t mark)
{
    struct tree *t = mem_zalloc(r->mem, 1, sizeof(*t));
    t->kind = kind;
    t->at = place(mark);
    t->text = "";
    t->nodes = 1;
    t->height = 1;
    return t;
}

static void refuse_tag(struct reading *r, const yaml_char_t *tag, struct position at)
{
    static const char *const plain[] = {
        YAML_STR_TAG,  YAML_INT_TAG, YAML_FLOAT_TAG, YAML_BOOL_TAG,
        YAML_NULL_TAG, YAML_SEQ_TAG, YAML_MAP_TAG,   "tag:yaml.org,2002:merge"};
    for (size_t i = 0; i < COUNT(plain) && tag != NULL && r->documents != NULL; i++) {
        if (strcmp((const char *)tag, plain[i]) == 0) {
            return;
        }
    }
    if (tag != NULL) {
        diagnostic_add(r->m, at, "YAML tags are not supported; write the value alone");
    }
}

/* Makes a value known under its anchor (&NAME). Called when the value is complete, so that it
 * cannot contain an alias of itself. */
static struct tree *anchored(struct reading *r, const yaml_char_t *name, struct tree *t)
{
    if (name != NULL) {
        struct anchor *a = mem_zalloc(r->mem, 1, sizeof(*a));
        a->name = text_copy(r->mem, (const char *)name);
        a->tree = t;
        a->before = r->anchors;
        r->anchors = a;
        r->anchor_count++;
    }
    return t;
}

/* Returns the value for which an alias (*NAME) stands, or NULL if reading has failed. */
static struct tree *read_alias(struct reading *r, const yaml_event_t *event, int depth)
{
    const char *name = (const char *)event->data.alias.anchor;
    struct position at = place(event->start_mark);
    const struct anchor *a = r->anchors;
    while (a != NULL && strcmp(a->name, name) != 0) {
        a = a->before;
    }
    r->aliased += a != NULL ? a->tree->nodes : UNKNOWN_ALIAS_NODES;
    if (r->aliased > TREE_ALIASED_MAX) {
        exceed(r, at,
               text_printf(r->mem, "the aliases of this file stand for more than %d values",
                           TREE_ALIASED_MAX));
        return NULL;
    }
    if (a == NULL) {
        diagnostic_add(r->m, at, "no value above is marked with &%s", name);
        return tree_new(r, TREE_NULL, event->start_mark);
    }
    return has_room_for_level(r, at, depth + a->tree->height - 1) ? a->tree : NULL;
}

static struct tree *read_scalar(struct reading *r, const yaml_event_t *event)
{
    const char *value = (const char *)event->data.scalar.value;
    size_t len = event->data.scalar.length;
    bool plain = event->data.scalar.style == YAML_PLAIN_SCALAR_STYLE;
    struct tree *t = tree_new(r, TREE_SCALAR, event->start_mark);
    refuse_tag(r, event->data.scalar.tag, t->at);
    if (len > 0 && memchr(value, 0, len) != NULL) {
        diagnostic_add(r->m, t->at, "text may not hold the character NUL");
        len = 0;
    }
    if (plain && r->documents == NULL && pasted_has_quotes(slice_of(value, len))) {
        diagnostic_add(r->m, t->at, "these are typographic quotes; write \" or ' instead");
    }
    t->text = mem_strdup(r->mem, value, len);
    t->len = len;
    t->nodes += len / NODE_BYTES;
    if (event->data.scalar.tag != NULL && r->documents != NULL) {
        plain = strcmp((const char *)event->data.scalar.tag, YAML_STR_TAG) != 0;
    }
    t->quote = plain ? 0 : 1;
    t->one_line = event->start_mark.line == event->end_mark.line;
    if (plain && (len == 0 || strcmp(t->text, "~") == 0 || strcmp(t->text, "null") == 0)) {
        t->kind = TREE_NULL;
        if (r->documents != NULL) {
            t->text = "";
            t->len = 0;
        }
    }
    return t;
}

static void tree_add(struct reading *r, struct tree *t, struct tree *key, struct tree *item)
{
    if (t->count == t->cap) {
        t->cap = t->cap == 0 ? 4 : t->cap * 2;
        t->items = mem_resize(r->mem, t->items, t->cap * sizeof(void *));
        if (t->kind == TREE_MAP) {
            t->keys = mem_resize(r->mem, t->keys, t->cap * sizeof(void *));
        }
    }
    if (t->kind == TREE_MAP) {
        t->keys[t->count] = key;
    }
    t->items[t->count++] = item;
    t->nodes += item->nodes + (key != NULL ? key->nodes : 0);
    t->height = item->height >= t->height ? item->height + 1 : t->height;
}

/* The number of keys is limited, because the search for duplicates takes quadratic time. */
static bool has_room(struct reading *r, const struct tree *map, struct position at)
{
    r->key_pairs += map->count;
    if (map->count == MAP_KEYS_MAX) {
        exceed(r, at, text_printf(r->mem, "more than %d keys in one map", MAP_KEYS_MAX));
    } else if (r->key_pairs > KEY_PAIRS_MAX) {
        exceed(r, at, text_copy(r->mem, "too many maps with hundreds of keys"));
    }
    return !r->failed;
}

/* Adds the entries of a map, or of a list of maps, whose keys `t` lacks. */
static void merge(struct reading *r, struct tree *t, const struct tree *from)
{
    if (from->kind != TREE_MAP && from->kind != TREE_LIST) {
        diagnostic_add(r->m, from->at, "`<<` takes a map, or a list of maps");
    }
    for (size_t i = 0; i < from->count && !r->failed; i++) {
        if (from->kind == TREE_LIST) {
            merge(r, t, from->items[i]);
        } else if (has_room(r, t, from->at) && tree_get(t, from->keys[i]->text) == NULL) {
            tree_add(r, t, from->keys[i], from->items[i]);
        }
    }
}

static void add_entry(struct reading *r, struct tree *t, struct tree *key, struct tree *item)
{
    const bool is_merge = key->quote == 0 && strcmp(key->text, "<<") == 0;
    if (is_merge && r->documents != NULL) {
        merge(r, t, item);
    } else if (is_merge) {
        diagnostic_add(r->m, key->at, "YAML merge keys are not supported; write the keys out");
    } else if (tree_get(t, key->text) == NULL) {
        tree_add(r, t, key, item);
    } else if (r->documents == NULL) {
        diagnostic_add(r->m, key->at, "key \"%s\" is given twice", key->text);
    } else {
        size_t earlier = 0;
        while (strcmp(t->keys[earlier]->text, key->text) != 0) {
            earlier++;
        }
        tree_add(r, t, key, item);
        t->items[earlier] = t->items[--t->count];
    }
}

static struct tree *read_node(struct reading *r, const yaml_event_t *event, int depth);

/* Reads the children of a map or list, after its start event. */
static void read_children(struct reading *r, struct tree *t, int depth)
{
    struct tree *key = NULL;
    bool done = false;
    while (!done && !r->failed) {
        yaml_event_t event;
        if (!next_event(r, &event)) {
            return;
        }
        if (event.type == YAML_MAPPING_END_EVENT || event.type == YAML_SEQUENCE_END_EVENT) {
            done = true;
        } else {
            struct tree *item = read_node(r, &event, depth + 1);
            if (item == NULL) {
                done = true;
            } else if (t->kind == TREE_LIST) {
                tree_add(r, t, NULL, item);
            } else if (key == NULL) {
                key = item;
                if (has_room(r, t, key->at) && key->kind != TREE_SCALAR) {
                    diagnostic_add(r->m, key->at, "a key is a word, not %s", tree_kind_name(key));
                }
            } else {
                if (key->kind == TREE_SCALAR) {
                    add_entry(r, t, key, item);
                }
                key = NULL;
            }
        }
        yaml_event_delete(&event);
    }
}

/* Reads a node of the YAML tree with its children. Returns NULL if reading has failed. */
static struct tree *read_node(struct reading *r, const yaml_event_t *event, int depth)
{
    struct tree *t = NULL;
    if (!has_room_for_level(r, place(event->start_mark), depth)) {
        return NULL;
    }
    switch (event->type) {
    case YAML_SCALAR_EVENT: return anchored(r, event->data.scalar.anchor, read_scalar(r, event));
    case YAML_ALIAS_EVENT: return read_alias(r, event, depth);
    case YAML_SEQUENCE_START_EVENT:
        t = tree_new(r, TREE_LIST, event->start_mark);
        refuse_tag(r, event->data.sequence_start.tag, t->at);
        read_children(r, t, depth);
        return anchored(r, event->data.sequence_start.anchor, t);
    case YAML_MAPPING_START_EVENT:
        t = tree_new(r, TREE_MAP, event->start_mark);
        refuse_tag(r, event->data.mapping_start.tag, t->at);
        read_children(r, t, depth);
        return anchored(r, event->data.mapping_start.anchor, t);
    default: return NULL;
    }
}

/* The parser reads all directives of a document before it returns an event. */
static void count_directives(struct reading *r)
{
    size_t count = 0;
    ptrdiff_t at = 0;
    for (struct slice rest = r->text; (at = text_find(rest, "%TAG")) >= 0; count++) {
        rest = slice_from(rest, (size_t)at + 1);
    }
    if (count > ANCHORS_MAX) {
        exceed(r, (struct position){1, 1},
               text_printf(r->mem, "more than %d %%TAG directives", ANCHORS_MAX));
    }
}

static struct tree *read_stream(struct reading r, struct slice text)
{
    struct diagnostics *m = r.m;
    struct tree *root = NULL;
    r.text = text;
    if (!yaml_parser_initialize(&r.parser)) {
        diagnostic_add(m, (struct position){1, 1}, "no memory for the YAML parser");
        return NULL;
    }
    yaml_parser_set_encoding(&r.parser, YAML_UTF8_ENCODING);
    yaml_parser_set_input_string(&r.parser, text.ptr != NULL ? text.ptr : (const uint8_t *)"",
                                 text.len);
    count_directives(&r);
    bool done = false;
    while (!done && !r.failed) {
        yaml_event_t event;
        if (!next_event(&r, &event)) {
            break;
        }
        if (event.type == YAML_STREAM_END_EVENT) {
            done = true;
        } else if (event.type == YAML_DOCUMENT_START_EVENT && root != NULL) {
            diagnostic_add(m, place(event.start_mark), "a file can have only one YAML document");
            done = true;
        } else if (event.type != YAML_STREAM_START_EVENT &&
                   event.type != YAML_DOCUMENT_START_EVENT &&
                   event.type != YAML_DOCUMENT_END_EVENT) {
            root = read_node(&r, &event, 1);
        }
        if (r.documents != NULL && root != NULL) {
            tree_add(&r, r.documents, NULL, root);
            root = NULL;
        }
        yaml_event_delete(&event);
    }
    yaml_parser_delete(&r.parser);
    root = r.documents != NULL ? r.documents : root;
    if (root == NULL && !r.failed) {
        diagnostic_add(m, (struct position){1, 1}, "the file is empty; %s",
                       m->if_empty != NULL ? m->if_empty : "a scenario is a map of keys");
    }
    return r.failed ? NULL : root;
}

struct tree *tree_read(struct slice text, struct diagnostics *m, struct mem *mem)
{
    if (text.len > SCENARIO_BYTES_MAX) {
        diagnostic_add(m, (struct position){1, 1}, "longer than 1 MiB");
        return NULL;
    }
    return read_stream((struct reading){.m = m, .mem = mem, .depth_max = SCENARIO_DEPTH_MAX}, text);
}

struct tree *tree_read_documents(struct slice text, struct diagnostics *m, struct mem *mem)
{
    struct reading r = {.m = m, .mem = mem, .depth_max = DOCUMENTS_DEPTH_MAX};
    r.documents = tree_new(&r, TREE_LIST, (yaml_mark_t){0});
    return read_stream(r, text);
}

int tree_check_limits(const char *path, struct slice text, struct buf *why)
{
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 30, -1);
    struct diagnostics ignored = {.mem = mem_pool_mem(pool)};
    struct diagnostic excess = {0};
    struct reading r = {
        .m = &ignored, .mem = ignored.mem, .excess = &excess, .depth_max = DOCUMENTS_DEPTH_MAX};
    r.documents = tree_new(&r, TREE_LIST, (yaml_mark_t){0});
    (void)read_stream(r, text);
    if (excess.text != NULL) {
        buf_printf(why, "%s:%d:%d: %s", path, excess.at.line, excess.at.column, excess.text);
    }
    mem_pool_free(pool);
    return excess.text != NULL ? ERR_LIMIT : 0;
}

struct tree *tree_text(struct mem *mem, struct position at, const char *text)
{
    struct tree *t = mem_zalloc(mem, 1, sizeof(*t));
    t->kind = TREE_SCALAR;
    t->at = at;
    t->len = strlen(text);
    t->text = mem_strdup(mem, text, t->len);
    return t;
}

const struct tree *tree_get(const struct tree *map, const char *key)
{
    if (map == NULL || map->kind != TREE_MAP) {
        return NULL;
    }
    for (size_t i = 0; i < map->count; i++) {
        if (map->keys[i]->text[0] == key[0] && strcmp(map->keys[i]->text, key) == 0) {
            return map->items[i];
        }
    }
    return NULL;
}

struct position tree_at(const struct tree *scalar, size_t offset)
{
    struct position at = scalar->at;
    if (scalar->one_line) {
        at.column += (int)offset + scalar->quote;
    }
    return at;
}

const char *tree_kind_name(const struct tree *t)
{
    switch (t->kind) {
    case TREE_NULL: return "nothing";
    case TREE_SCALAR: return "text";
    case TREE_LIST: return "a list";
    case TREE_MAP: return "a map";
    }
    return "?";
}

uint64_t tree_add_to_hash(const struct tree *t, const char *skipped, uint64_t hash)
{
    hash = hash64(t->text, t->len, hash64_mix(hash, t->count));
    for (size_t i = 0; i < t->count; i++) {
        if (t->kind == TREE_MAP) {
            hash = tree_add_to_hash(t->keys[i], skipped, hash);
        }
        if (t->kind != TREE_MAP || strcmp(t->keys[i]->text, skipped) != 0) {
            hash = tree_add_to_hash(t->items[i], skipped, hash);
        }
    }
    return hash;
}

struct tree *tree_copy_map(const struct tree *map, struct mem *mem)
{
    struct tree *out = mem_alloc(mem, sizeof(*out));
    *out = *map;
    out->cap = map->count + 1;
    out->keys = mem_zalloc(mem, out->cap, sizeof(struct tree *));
    out->items = mem_zalloc(mem, out->cap, sizeof(struct tree *));
    for (size_t i = 0; i < map->count; i++) {
        out->keys[i] = map->keys[i];
        out->items[i] = map->items[i];
    }
    return out;
}

/* Reads the fields of Kubernetes objects by their types. */
#define _GNU_SOURCE /* for memmem */
#include <math.h>
#include <stdlib.h>

#include "base/hash.h"
#include "reading.h"

#define ITEMS_MAX      1024
#define LABEL_MAX      63
#define PATH_BYTES_MAX 1024
#define NAME_BYTES_MAX 255
#define SECONDS_MAX    100000000

static const struct tree *field_of(struct reading *r, const struct tree *map, const char *key,
                                   enum tree_kind kind)
{
    const struct tree *t = tree_get(map, key);
    if (t == NULL || t->kind == TREE_NULL || r->error != NULL) {
        return NULL;
    }
    if (t->kind != kind) {
        reading_fail(r, t, "`%s` must be %s, not %s", key,
                     tree_kind_name(&(struct tree){.kind = kind}), tree_kind_name(t));
    } else if (kind == TREE_LIST && t->count > ITEMS_MAX) {
        reading_fail(r, t, "`%s` has more than %d items", key, ITEMS_MAX);
    }
    return r->error == NULL ? t : NULL;
}

const struct tree *field_map(struct reading *r, const struct tree *map, const char *key)
{
    return field_of(r, map, key, TREE_MAP);
}

const struct tree *field_maps(struct reading *r, const struct tree *map, const char *key)
{
    const struct tree *list = field_of(r, map, key, TREE_LIST);
    TREE_EACH (item, list) {
        if (item->kind != TREE_MAP && item->kind != TREE_NULL) {
            reading_fail(r, item, "an item of `%s` must be a map, not %s", key,
                         tree_kind_name(item));
            return NULL;
        }
    }
    return list != NULL && list->count > 0 ? list : NULL;
}

struct text_list field_texts(struct reading *r, const struct tree *map, const char *key)
{
    struct text_list texts = {0};
    field_expect_text(r, field_of(r, map, key, TREE_LIST), key);
    TREE_EACH (item, field_of(r, map, key, TREE_LIST)) {
        if (item->kind == TREE_MAP || item->kind == TREE_LIST) {
            reading_fail(r, item, "an item of `%s` must be text, not %s; put it in quotes", key,
                         tree_kind_name(item));
        }
        text_list_add(&texts, item->text, r->mem);
    }
    return texts;
}

const char *field_text(struct reading *r, const struct tree *map, const char *key,
                       const char *usual)
{
    const struct tree *t = field_of(r, map, key, TREE_SCALAR);
    return t != NULL && t->len > 0 ? t->text : usual;
}

const char *field_required(struct reading *r, const struct tree *map, const char *key)
{
    const char *text = field_text(r, map, key, "");
    if (*text == '\0') {
        reading_fail(r, map, "`%s` is missing", key);
    } else if (strlen(text) > PATH_BYTES_MAX) {
        reading_fail(r, tree_get(map, key), "`%s` is longer than %d bytes", key, PATH_BYTES_MAX);
    }
    return r->error == NULL ? text : "";
}

bool text_is_label(const char *text)
{
    const size_t len = strlen(text);
    return len > 0 && len <= LABEL_MAX && strspn(text, LABEL_BYTES) == len && *text != '-' &&
           text[len - 1] != '-';
}

const char *field_label(struct reading *r, const struct tree *map, const char *key)
{
    const char *text = field_required(r, map, key);
    if (!text_is_label(text)) {
        reading_fail(
            r, tree_get(map, key),
            "`%s` must be a DNS label of at most %d lower-case letters, digits and `-`, not \"%s\"",
            key, LABEL_MAX, text);
        return "";
    }
    return text;
}

const char *field_relative_path(struct reading *r, const struct tree *at, const char *path)
{
    struct buf clean = {.mem = r->mem};
    for (struct slice rest = slice_str(path); rest.len > 0;) {
        const struct slice part = slice_cut(&rest, '/');
        if (slice_eq_str(part, "..") || part.len > NAME_BYTES_MAX || clean.len > PATH_BYTES_MAX) {
            reading_fail(r, at, "this path is too long, or contains `..`");
            return "";
        }
        if (part.len > 0 && !slice_eq_str(part, ".")) {
            buf_add_str(&clean, clean.len > 0 ? "/" : "");
            buf_add_slice(&clean, part);
        }
    }
    return buf_cstr(&clean);
}

static void refuse_quotes(struct reading *r, const struct tree *map, const char *key)
{
    const struct tree *t = tree_get(map, key);
    if (t != NULL && t->quote != 0) {
        reading_fail(r, t, "Kubernetes rejects text for `%s`; remove the quotes", key);
    }
}

/* As in YAML 1.1, a leading zero makes a number octal. */
uint32_t field_integer(struct reading *r, const struct tree *map, const char *key, uint32_t max,
                       uint32_t usual)
{
    const char *text = field_text(r, map, key, NULL);
    if (text == NULL) {
        return usual;
    }
    char *end = NULL;
    double value = (double)(strncmp(text, "0o", 2) == 0 ? strtoull(text + 2, &end, 8)
                                                        : strtoull(text, &end, 0));
    if (*end == '.' || *end == 'e') {
        value = strtod(text, &end); /* Helm prints large values as 1.00068e+09 */
    }
    if (*end != '\0' || *text == '-' || value < 0 || value > max || value > (uint32_t)value) {
        reading_fail(r, tree_get(map, key), "`%s` must be a number from 0 to %u, not \"%s\"", key,
                     max, text);
        return usual;
    }
    refuse_quotes(r, map, key);
    return (uint32_t)value;
}

int64_t field_seconds(struct reading *r, const struct tree *map, const char *key, int64_t usual_ns)
{
    const uint32_t seconds = field_integer(r, map, key, SECONDS_MAX, UINT32_MAX);
    return seconds != UINT32_MAX ? seconds * ONE_SECOND_NS : usual_ns;
}

uint64_t field_quantity(struct reading *r, const struct tree *map, const char *key)
{
    static const struct {
        const char *suffix;
        double factor;
    } units[] = {{"m", 1e-3},    {"", 1},        {"k", 1e3},     {"M", 1e6},
                 {"G", 1e9},     {"T", 1e12},    {"P", 1e15},    {"Ki", 0x1p10},
                 {"Mi", 0x1p20}, {"Gi", 0x1p30}, {"Ti", 0x1p40}, {"Pi", 0x1p50}};
    const char *text = field_text(r, map, key, "0");
    char *end = NULL;
    const double number = strtod(text, &end);
    for (size_t i = 0; i < COUNT(units) && end != text; i++) {
        const double rounded = number * units[i].factor * 1000 + 0.5;
        if (strcmp(end, units[i].suffix) == 0 && number >= 0 && rounded < 0x1p63) {
            return (uint64_t)rounded;
        }
    }
    reading_fail(r, tree_get(map, key), "`%s` must be a quantity such as 500m or 1Gi, not \"%s\"",
                 key, text);
    return 0;
}

static bool is_false(const char *text)
{
    return words_include("false False FALSE no No NO n N off Off OFF", text);
}

static bool is_boolean(const char *text)
{
    return is_false(text) || words_include("true True TRUE yes Yes YES y Y on On ON", text);
}

static bool is_number(const char *text)
{
    char *end = NULL;
    const double value = strtod(text, &end);
    return end != text && *end == '\0' && isfinite(value);
}

void field_expect_text(struct reading *r, const struct tree *t, const char *key)
{
    if (t != NULL && t->kind == TREE_SCALAR && t->quote == 0 &&
        (is_boolean(t->text) || is_number(t->text))) {
        reading_fail(r, t, "Kubernetes takes only text in `%s`; put %s in quotes", key, t->text);
    }
    TREE_EACH (item, t) {
        field_expect_text(r, item, key);
    }
}

bool field_bool(struct reading *r, const struct tree *map, const char *key, bool usual)
{
    const char *text = field_text(r, map, key, usual ? "true" : "false");
    if (!is_boolean(text)) {
        reading_fail(r, tree_get(map, key), "`%s` must be true or false, not \"%s\"", key, text);
    }
    refuse_quotes(r, map, key);
    return !is_false(text);
}

bool field_is(struct reading *r, const struct tree *map, const char *key, const char *other,
              const char *usual)
{
    const char *text = field_text(r, map, key, usual);
    if (strcmp(text, usual) != 0 && strcmp(text, other) != 0) {
        reading_fail(r, tree_get(map, key), "`%s` must be %s or %s, not \"%s\"", key, usual, other,
                     text);
    }
    return strcmp(text, other) == 0;
}

void fields_allow(struct reading *r, const struct tree *map, const char *simulated,
                  const char *harmless)
{
    TREE_EACH (value, map) {
        const struct tree *key = map->keys[value_index];
        const bool is_set = value->count > 0 || (value->len > 0 && !is_false(value->text));
        if (is_set && !words_include(simulated, key->text) && !words_include(harmless, key->text) &&
            !reading_leaves_out(r, "Field", key->text)) {
            reading_omit(
                r, key, ALWAYS,
                "the field `%s` is not simulated; to test without it, pass --leave-out Field/%s",
                key->text, key->text);
        }
    }
}

bool words_include(const char *words, const char *word)
{
    const struct slice wanted = slice_str(word);
    for (struct slice rest = slice_str(words); rest.len > 0;) {
        if (slice_eq(slice_cut(&rest, ' '), wanted)) {
            return true;
        }
    }
    return false;
}

bool text_has_any(const char *text, const char *parts)
{
    const size_t len = strlen(text);
    for (struct slice rest = slice_str(parts); rest.len > 0;) {
        const struct slice part = slice_cut(&rest, '|');
        if (memmem(text, len, part.ptr, part.len) != NULL) {
            return true;
        }
    }
    return false;
}

bool text_has_name(const char *text, const char *name)
{
    const size_t len = strlen(name);
    for (const char *at = text; len > 0 && (at = strstr(at, name)) != NULL; at += len) {
        if ((at == text || strchr(LABEL_BYTES, at[-1]) == NULL) &&
            (at[len] == '\0' || strchr(LABEL_BYTES, at[len]) == NULL)) {
            return true;
        }
    }
    return false;
}

static void add_words(const struct tree *t, struct buf *out)
{
    for (struct slice rest = text_trim(slice_str(t != NULL ? t->text : "")); rest.len > 0;) {
        const struct slice word = text_word(&rest);
        if (!slice_eq_str(word, "\\")) {
            buf_add_slice(out, word);
            buf_add_u8(out, ' ');
        }
    }
    TREE_EACH (item, t) {
        add_words(item, out);
    }
}

const char *tree_words(const struct tree *t, struct mem *mem)
{
    struct buf text = {.mem = mem};
    add_words(t, &text);
    return buf_cstr(&text);
}

uint64_t tree_hash(const struct tree *t)
{
    uint64_t hash = t != NULL ? hash64(t->text, t->len, 0) : 0;
    TREE_EACH (item, t) {
        if (item->kind != TREE_NULL) {
            const uint64_t pair[] = {
                t->kind == TREE_MAP ? tree_hash(t->keys[item_index]) : item_index, tree_hash(item)};
            hash += hash64(pair, sizeof(pair), 0);
        }
    }
    return hash;
}

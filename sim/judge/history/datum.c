#include "datum.h"

#include "base/hash.h"
#include "base/json_read.h"

#define KEYS_COMPARED 32 /* only this many keys of a map are searched for a repeated one */

struct datum_reader datum_reader_of(struct mem *mem, struct slice text)
{
    return (struct datum_reader){.mem = mem, .rest = text, .counted = text, .line = 1};
}

size_t datum_line(struct datum_reader *r)
{
    for (; r->counted.len > r->rest.len; r->counted = slice_from(r->counted, 1)) {
        uint8_t c = r->counted.ptr[0];
        r->line += c == '\n' || (c == '\r' && !slice_starts_with(r->counted, "\r\n"));
    }
    return r->line;
}

struct datum *datum_new(struct datum_reader *r, int depth)
{
    r->nodes = depth == 0 ? 1 : r->nodes + 1;
    if (r->nodes > DATUM_NODES_MAX || depth > DATUM_DEPTH_MAX) {
        r->wrong = "this value is too large, or nested too deep";
    }
    return mem_zalloc(r->mem, 1, sizeof(struct datum));
}

void datum_free(struct mem *mem, struct datum *d)
{
    while (d != NULL) {
        struct datum *next = d->next;
        datum_free(mem, d->first);
        mem_free(mem, d);
        d = next;
    }
}

struct datum *datum_get(const struct datum *map, const char *key)
{
    struct slice wanted = slice_str(key);
    const struct datum *d = map != NULL && map->kind == DATUM_MAP ? map->first : NULL;
    for (; d != NULL && d->next != NULL; d = d->next->next) {
        if (slice_eq(d->text, wanted)) {
            return d->next;
        }
    }
    return NULL;
}

void datum_check_map(struct datum_reader *r, const struct datum *map)
{
    if (r->wrong != NULL || map->kind != DATUM_MAP) {
        return;
    }
    if (map->count % 2 != 0) {
        r->wrong = "a key of this map has no value";
        return;
    }
    size_t keys = 0;
    for (const struct datum *a = map->first; a != NULL && keys++ < KEYS_COMPARED;
         a = a->next->next) {
        for (const struct datum *b = map->first; b != a; b = b->next->next) {
            r->wrong = slice_eq(a->text, b->text) ? "a key is there twice" : r->wrong;
        }
    }
}

uint64_t datum_hash(const struct datum *d)
{
    if (d->kind == DATUM_ATOM || d->kind == DATUM_STRING) {
        return hash64(d->text.ptr, d->text.len, d->kind);
    }
    uint64_t hash = d->kind;
    for (const struct datum *item = d->first; item != NULL; item = item->next) {
        uint64_t one = hash64_mix(1, datum_hash(item));
        if (d->kind == DATUM_MAP) {
            item = item->next;
            one = hash64_mix(one, datum_hash(item));
        }
        hash = d->kind == DATUM_LIST ? hash64_mix(hash, one) : hash + one;
    }
    return hash;
}

/* Reads the value that begins with the last token. */
static struct datum *read_json(struct datum_reader *r, struct json_reader *json, int depth)
{
    struct datum *d = datum_new(r, depth);
    switch (json->token) {
    case JSON_KEY:
    case JSON_STRING: *d = (struct datum){.kind = DATUM_STRING, .text = json->text}; return d;
    case JSON_NUMBER: d->text = json->text; return d;
    case JSON_TRUE: d->text = slice_str("true"); return d;
    case JSON_FALSE: d->text = slice_str("false"); return d;
    case JSON_NULL: d->text = slice_str("null"); return d;
    case JSON_OBJECT: d->kind = DATUM_MAP; break;
    case JSON_ARRAY: d->kind = DATUM_LIST; break;
    default: r->wrong = "the JSON is malformed or cut off"; return d;
    }
    struct datum **last = &d->first;
    while (r->wrong == NULL && json_next(json) != JSON_OBJECT_END &&
           json->token != JSON_ARRAY_END) {
        *last = read_json(r, json, depth + 1);
        last = &(*last)->next;
        d->count++;
    }
    datum_check_map(r, d);
    return d;
}

struct datum *datum_json(struct datum_reader *r)
{
    struct json_reader json;
    json_reader_init(&json, r->rest);
    (void)json_next(&json);
    struct datum *d = read_json(r, &json, 0);
    r->rest = json.rest;
    return d;
}

/* Reads EDN, the notation of Clojure's data. Metadata is left out. */
#include "base/text.h"
#include "datum.h"

static struct datum *read_value(struct datum_reader *r, int depth);

static bool is_one_of(int c, const char *set)
{
    return c > 0 && strchr(set, c) != NULL;
}

static int peek(struct datum_reader *r, int depth)
{
    while (r->rest.len > 0 && r->wrong == NULL) {
        uint8_t c = r->rest.ptr[0];
        if (c <= ' ' || c == ',') {
            r->rest = slice_from(r->rest, 1);
        } else if (c == ';') {
            (void)text_line(&r->rest);
        } else if (c == '#' && slice_starts_with(r->rest, "#_")) {
            r->rest = slice_from(r->rest, 2);
            datum_free(r->mem, read_value(r, depth + 1));
        } else {
            return c;
        }
    }
    return -1;
}

static void skip_atom(struct datum_reader *r)
{
    size_t len = r->rest.ptr[0] == '\\' ? 2 : 1;
    while (len < r->rest.len && r->rest.ptr[len] > ' ' &&
           !is_one_of(r->rest.ptr[len], ",;\"()[]{}")) {
        len++;
    }
    r->rest = slice_from(r->rest, len);
}

static void skip_string(struct datum_reader *r)
{
    size_t len = 1;
    while (len < r->rest.len && r->rest.ptr[len] != '"') {
        len += r->rest.ptr[len] == '\\' ? 2 : 1;
    }
    if (len >= r->rest.len) {
        r->wrong = "this string has no end";
        return;
    }
    r->rest = slice_from(r->rest, len + 1);
}

static void read_children(struct datum_reader *r, struct datum *d, int close, int depth)
{
    struct datum **last = &d->first;
    struct slice start = r->rest;
    r->rest = slice_from(r->rest, d->kind == DATUM_SET ? 2 : 1);
    for (int c = peek(r, depth); r->wrong == NULL && c != close; c = peek(r, depth)) {
        if (c < 0 || is_one_of(c, ")]}")) {
            r->wrong = "a bracket that opens here is not closed";
            r->rest = start;
            return;
        }
        *last = read_value(r, depth + 1);
        last = &(*last)->next;
        d->count++;
    }
    datum_check_map(r, d);
    r->rest = slice_from(r->rest, r->wrong == NULL ? 1 : 0);
}

static struct datum *read_value(struct datum_reader *r, int depth)
{
    struct datum *d = datum_new(r, depth);
    int c = peek(r, depth);
    d->source = r->rest;
    while (c == '^' || (c == '#' && r->rest.len > 1 && !is_one_of(r->rest.ptr[1], "{#'"))) {
        if (c == '^') {
            r->rest = slice_from(r->rest, 1);
            datum_free(r->mem, read_value(r, depth + 1));
        } else {
            d->tag = r->rest;
            skip_atom(r);
            d->tag.len -= r->rest.len;
        }
        c = peek(r, depth);
    }
    d->text = r->rest;
    if (c < 0 || is_one_of(c, ")]}")) {
        r->wrong = r->wrong != NULL ? r->wrong : "a value is missing, or a bracket is wrong";
    } else if (c == '[' || c == '(') {
        d->kind = DATUM_LIST;
        read_children(r, d, c == '[' ? ']' : ')', depth);
    } else if (c == '{' || slice_starts_with(r->rest, "#{")) {
        d->kind = c == '{' ? DATUM_MAP : DATUM_SET;
        read_children(r, d, '}', depth);
    } else if (c == '"') {
        d->kind = DATUM_STRING;
        skip_string(r);
    } else {
        skip_atom(r);
    }
    d->text.len -= r->rest.len;
    d->source.len -= r->rest.len;
    if (d->kind == DATUM_STRING && r->wrong == NULL) {
        d->text = slice_of(d->text.ptr + 1, d->text.len - 2);
    }
    return d;
}

struct datum *datum_edn(struct datum_reader *r)
{
    return read_value(r, 0);
}

int datum_edn_peek(struct datum_reader *r)
{
    return peek(r, 0);
}

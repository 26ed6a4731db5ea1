#include "fields.h"

#define NAME_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_"

/* Returns the offset after a character, or after the quoted text that it begins. */
static size_t skip(const char *text, size_t at)
{
    if (text[at] == '"') {
        for (at++; text[at] != '"'; at++) {
            at += text[at] == '\\' ? 1 : 0;
        }
    }
    return at + 1;
}

static size_t end_of_value(const char *text, size_t at)
{
    for (int depth = 0; depth > 0 || strchr(",]}", text[at]) == NULL; at = skip(text, at)) {
        depth += text[at] == '{' || text[at] == '[' ? 1 : 0;
        depth -= text[at] == '}' || text[at] == ']' ? 1 : 0;
    }
    return at;
}

bool field_next(const char *text, struct field *field)
{
    size_t at = field->value_at;
    while (text[at] != '\0' &&
           (strchr("{[,", text[at]) == NULL || text[at + 1] == '}' || text[at + 1] == ']')) {
        at = skip(text, at);
    }
    if (text[at] == '\0') {
        return false;
    }
    field->begin = at + (text[at] == ',' ? 2 : 1);
    size_t len = strspn(text + field->begin, NAME_LETTERS);
    len = text[field->begin + len] == ':' ? len : 0;
    field->name = slice_of(text + field->begin, len);
    field->value_at = field->begin + (len > 0 ? len + 2 : 0);
    field->end = end_of_value(text, field->value_at);
    field->value = slice_of(text + field->value_at, field->end - field->value_at);
    return true;
}

bool field_number(const struct field *field, int64_t *number)
{
    return slice_to_i64(field->value, number) == 0;
}

const char *field_set(struct mem *mem, const char *text, const struct field *field,
                      const char *format, ...)
{
    struct buf out = {.mem = mem};
    va_list args;
    buf_add(&out, text, field->value_at);
    va_start(args, format);
    buf_vprintf(&out, format, args);
    va_end(args);
    buf_add_str(&out, text + field->end);
    return buf_cstr(&out);
}

/* Replaces {text: a}, which is left of padded bytes, by a. */
static const char *unwrap(struct mem *mem, const char *text)
{
    for (struct field outer = {0}; field_next(text, &outer);) {
        struct field inner = outer;
        if (slice_starts_with(outer.value, "{text: ") && field_next(text, &inner) &&
            inner.end + 1 == outer.end) {
            text = field_set(mem, text, &outer, "%.*s", (int)inner.value.len,
                             (const char *)inner.value.ptr);
        }
    }
    return text;
}

const char *field_remove(struct mem *mem, const char *text, const struct field *field)
{
    struct buf out = {.mem = mem};
    bool first = text[field->begin - 1] != ' ';
    buf_add(&out, text, first ? field->begin : field->begin - 2);
    buf_add_str(&out, text + field->end + (first && text[field->end] == ',' ? 2 : 0));
    return unwrap(mem, buf_cstr(&out));
}

const char *field_unnest(struct mem *mem, const char *text, const struct field *field)
{
    struct field branch = *field;
    if (!slice_starts_with(field->value, "{request_txn: {") || !field_next(text, &branch) ||
        !field_next(text, &branch) || branch.end + strlen("}}") != field->end ||
        slice_eq_str(branch.name, "compare") || !slice_starts_with(branch.value, "[{")) {
        return NULL;
    }
    return field_set(mem, text, field, "%.*s", (int)branch.value.len - 2,
                     (const char *)branch.value.ptr + 1);
}

/* Finds and changes the fields in a request of `calls`, as scenario/calls.h has it: YAML on one
 * line, with ", " between entries and ": " after names. New texts are allocated from `mem`. */
#ifndef SHRINK_FIELDS_H
#define SHRINK_FIELDS_H

#include "base/slice.h"

/* An entry of a map or a list, at any depth, by its offsets in the text. */
struct field {
    size_t begin;
    size_t value_at;
    size_t end;
    struct slice name; /* empty in a list */
    struct slice value;
};

/* Advances to the next field, which may be inside this one. A field of zeros is before the first.
 * Returns false if there is none. */
bool field_next(const char *text, struct field *field);
/* Returns false if the value is no whole number. */
bool field_number(const struct field *field, int64_t *number);
/* Returns the text with another value. `field` stays usable for field_next. */
const char *field_set(struct mem *mem, const char *text, const struct field *field,
                      const char *format, ...) __attribute__((format(printf, 4, 5)));
const char *field_remove(struct mem *mem, const char *text, const struct field *field);
/* If the field is an operation that is a transaction with one branch and no compare: returns the
 * text with the operations of that branch in its place. Otherwise returns NULL. */
const char *field_unnest(struct mem *mem, const char *text, const struct field *field);

#endif

/* The errors, omissions, gaps and warnings of a manifest. */
#include <strings.h>

#include "reading.h"

#define OMISSIONS_MAX     32
#define WARNINGS_MAX      32
#define MESSAGE_BYTES_MAX 1000
#define VALUES_MAX        8192

/* Returns one printable line. It begins with the place unless `object` is NULL. */
__attribute__((format(printf, 4, 0))) static const char *message(struct mem *mem,
                                                                 const struct object *object,
                                                                 const struct tree *at,
                                                                 const char *format, va_list args)
{
    struct buf text = {.mem = mem};
    struct buf shown = {.mem = mem};
    if (object != NULL) {
        const struct position place = (at != NULL ? at : object->tree)->at;
        buf_printf(&text, "%s:%d:%d", object->source, place.line, place.column);
        if (object->template_name != NULL) {
            buf_printf(&text, " (%s)", object->template_name);
        }
        buf_add_str(&text, ": ");
    }
    buf_vprintf(&text, format, args);
    for (struct slice rest = slice_of(text.ptr, MIN(text.len, (size_t)MESSAGE_BYTES_MAX));
         rest.len > 0;) {
        text_printable(&shown, slice_cut(&rest, '\n'));
        buf_add_str(&shown, rest.len > 0 ? " " : "");
    }
    buf_fini(&text);
    return buf_cstr(&shown);
}

void reading_fail(struct reading *r, const struct tree *at, const char *format, ...)
{
    if (r->error == NULL) {
        va_list args;
        va_start(args, format);
        r->error = message(r->mem, r->current, at, format, args);
        r->error_source = r->current != NULL ? r->current->source : NULL;
        va_end(args);
    }
}

void reading_flaw(struct reading *r, const char *flaw)
{
    r->flaw = r->error == NULL ? flaw : r->flaw;
}

void reading_omit(struct reading *r, const struct tree *at, unsigned occasions, const char *format,
                  ...)
{
    unsigned covered = 0;
    ARRAY_EACH (omission, r->manifest->omissions) {
        covered |= omission->service == NULL ? omission->occasions : 0;
    }
    if (r->manifest->omissions.count >= OMISSIONS_MAX && (occasions & ~covered) == 0) {
        return;
    }
    va_list args;
    va_start(args, format);
    const char *text = message(r->mem, r->current, at, format, args);
    va_end(args);
    *ARRAY_PUSH(r->mem, r->manifest->omissions) =
        (struct manifest_omission){.text = text, .occasions = occasions};
}

void reading_gap(struct reading *r, const char *format, ...)
{
    if (r->manifest->gaps.count < WARNINGS_MAX) {
        va_list args;
        va_start(args, format);
        *ARRAY_PUSH(r->mem, r->manifest->gaps) = message(r->mem, NULL, NULL, format, args);
        va_end(args);
    }
}

void reading_warn(struct reading *r, const char *format, ...)
{
    if (r->warnings.count < WARNINGS_MAX) {
        va_list args;
        va_start(args, format);
        text_list_add(&r->warnings, message(r->mem, NULL, NULL, format, args), r->mem);
        va_end(args);
    }
}

bool reading_leaves_out(struct reading *r, const char *kind, const char *name)
{
    const struct text_list given = r->options->apps.member.left_out;
    const size_t len = strlen(kind);
    uint64_t matches = 0;
    for (size_t i = 0; i < given.count; i++) {
        const char *item = given.items[i];
        if (strncasecmp(item, kind, len) == 0 && item[len] == '/' &&
            strcmp(item + len + 1, name) == 0) {
            matches |= UINT64_C(1) << i;
        }
    }
    r->left_out |= matches;
    return matches != 0;
}

bool reading_has_room(struct reading *r, const struct tree *at, size_t bytes)
{
    r->value_bytes += bytes;
    if (++r->value_count > VALUES_MAX || r->value_bytes > MANIFEST_BYTES_MAX) {
        reading_fail(r, at,
                     "the pod has more than %d variables and files, or more than %d MiB in them",
                     VALUES_MAX, MANIFEST_BYTES_MAX >> 20);
    }
    return r->error == NULL;
}

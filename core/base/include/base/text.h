/* Text from users and for users: lines of their files, and words for their terminals and shells. */
#ifndef BASE_TEXT_H
#define BASE_TEXT_H

#include "base/slice.h"

/* These return a new text of exactly the size that it needs, which belongs to `mem`. base/fmt.h has
 * the supported formats. */
char *text_printf(struct mem *mem, const char *format, ...)
    __attribute__((format(printf, 2, 3), returns_nonnull));
char *text_vprintf(struct mem *mem, const char *format, va_list args)
    __attribute__((format(printf, 2, 0), returns_nonnull));
char *text_copy(struct mem *mem, const char *text) __attribute__((returns_nonnull));
char *text_copy_slice(struct mem *mem, struct slice text) __attribute__((returns_nonnull));

/* Returns the ending of a regular noun after this number: "" or "s". */
const char *text_plural(uint64_t count);
/* Returns what stands before an item of a list: ", ", or "" if `earlier` is 0. That is the number
 * of items or bytes that the list already has. */
const char *text_comma(size_t earlier);

/* Appends one or more whole lines, unless `out` has them already. Returns true if they are new. */
bool text_add_once(struct buf *out, const char *lines);

bool text_ends_with(const char *text, const char *end);
bool text_is_among(const char *text, const char *const *texts, size_t count);

/* Returns the next line without its end (LF, CR LF or CR), and removes it from *rest. */
struct slice text_line(struct slice *rest);
/* Returns the text without blanks around it: spaces, tabs, line ends and no-break spaces. */
struct slice text_trim(struct slice text);
/* Returns the next word, and removes it and the blanks around it from *rest. */
struct slice text_word(struct slice *rest);
/* Returns the position at which `part` first occurs in the text, or -1. */
ptrdiff_t text_find(struct slice text, const char *part);

/* Appends the text with `\xNN` for each byte that is not UTF-8 or belongs to a control character.
 * Line feeds are kept. */
void text_printable(struct buf *out, struct slice text);
/* Appends the text as one word for a POSIX shell, in quotes if it needs them. */
void text_shell_word(struct buf *out, const char *word);
/* Like text_shell_word, with `./` before a path that a program would take for an option. */
void text_shell_path(struct buf *out, const char *path);

/* Sets *bytes to the length of the first line if the text is wrapped at `columns` UTF-8 characters,
 * at a space if there is one. Returns the rest of the text, or NULL if all of it fits. */
const char *text_break(const char *text, size_t columns, size_t *bytes);
/* Appends the text in lines of `indent` spaces and at most `columns` characters. The caller has
 * already indented the first line. */
void text_wrap(struct buf *out, const char *text, size_t indent, size_t columns);

#endif

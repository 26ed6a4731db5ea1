/* Text from users and for users: lines of their files, and words for their terminals and shells. */
#ifndef BASE_TEXT_H
#define BASE_TEXT_H

#include "base/slice.h"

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

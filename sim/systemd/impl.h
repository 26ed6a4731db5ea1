/*   unit.c    lines, sections and problems     keys.c       what each key's value means
 *   words.c   quotes, escapes and specifiers   key_names.c  the keys whose values are not checked
 *   values.c  time spans and limits            commands.c   ExecStart and its relatives
 *   variables.c  Environment, its relatives, and environment files
 */
#ifndef SYSTEMD_IMPL_H
#define SYSTEMD_IMPL_H

#include "base/text.h"
#include "systemd/unit.h"

#define BLANKS " \t\r\n"

/* The state while one file is read. */
struct reading {
    struct systemd_unit *unit;
    const struct systemd_file *file;
    struct buf line;     /* the present line, joined with those that continue it */
    ARRAY(size_t) parts; /* where each of these lines begins in `line` */
    size_t number;       /* of the first of them */
    const char *section; /* such as "[Service]"; NULL: there was no header yet */
    const char *key;     /* of the present line; "": it has none */
    bool is_fragment;
    bool has_ended; /* systemd reads no further line of the file */
};

/* unit.c */
/* Returns the place of a byte of r->line. */
struct systemd_place systemd_place_of(const struct reading *r, const char *at);
/* Records a problem at a byte of r->line. In a drop-in, a fatal one only ends that file. */
void systemd_report(struct reading *r, enum systemd_problem_kind kind, const char *at,
                    const char *reason);
/* Returns false, and reports it, if a list with this many items is full. */
bool systemd_has_room(struct reading *r, size_t count, const char *at);
void systemd_problem_add(struct mem *mem, struct systemd_problems *problems,
                         struct systemd_problem problem);

/* keys.c: takes the value of r->key, which lies in r->line. */
void systemd_take_key(struct reading *r, const char *value);

/* key_names.c: returns the sections of a key that keys.c does not list; NULL: there is no such key.
 */
const char *systemd_other_key_sections(const char *key);

/* values.c */
/* True if the word is one of those between the blanks of the list. */
bool systemd_list_has(const char *list, const char *word);

/* words.c */
enum word_syntax {
    WORD_OF_ASSIGNMENTS, /* an unknown escape is an error */
    WORD_OF_COMMAND,     /* an unknown escape keeps its backslash */
    WORD_OF_TEMPLATE,    /* like a command's, and blanks in a placeholder do not end it */
    WORD_OF_VARIABLE     /* a backslash protects any character, and a quote may stay open */
};
/* Reads the word at *text into `word`, and skips the blanks after it. Returns why it is invalid, or
 * NULL. */
const char *systemd_word_cut(const char **text, enum word_syntax syntax, struct buf *word);
/* Returns a copy with the specifiers resolved; NULL: systemd does not know one of them. `at` is its
 * place in r->line. */
const char *systemd_resolve(struct reading *r, const char *text, const char *at);
#define UNKNOWN_SPECIFIER "it has an unknown specifier; write %% for a percent sign"

/* These take a value in r->line. An empty one resets their list. */
void systemd_take_commands(struct reading *r, const char *value);
void systemd_take_variables(struct reading *r, const char *value);
void systemd_take_unset(struct reading *r, const char *value);
/* Returns false if the line is ignored. */
bool systemd_take_variable_file(struct reading *r, const char *value);

#endif

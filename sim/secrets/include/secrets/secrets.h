/* The passwords and tokens that this process has been given.
 *
 * Code that reads an input calls a secrets_find function, which adds to one list for the whole
 * process. Code that prints or writes a report passes the text through secrets_hide, which puts
 * $NAME in the place of each value. A file that needs the values gets mode 600 instead.
 *
 * A *seen* secret is in no input. A run has met it, as in a command that a script executes. It is
 * hidden too, but a file keeps it only if it occurs there.
 *
 * A *weak* value, such as `p` or `1234`, also occurs in any output by chance. It is hidden only
 * after its marker, as in `root:p`. */
#ifndef SECRETS_SECRETS_H
#define SECRETS_SECRETS_H

#include "base/slice.h"

struct secret {
    const char *name;   /* of the shell variable that stands for it */
    const char *marker; /* what precedes it in the input, such as "DB_PASSWORD" or "root:" */
    const char *value;
    bool is_weak;
    bool is_seen;
    bool is_kept; /* results files list it: it was given, or occurs in what is saved */
    /* The letters that the value alone decides, after 0, 1 and 2 other bytes. NULL if it is weak.
     */
    const char *base64[3];
};

/* The list (list.c) -----------------------------------------------------------------------------*/

/* True for the name of a variable, flag or key such as DB_PASSWORD or api-token. */
bool secrets_name_marks_one(struct slice name);
bool secrets_value_is_weak(struct slice value);
/* Copies the texts, unless the list has them. The name is made valid and unique. */
void secrets_add(struct slice name, struct slice marker, struct slice value);
void secrets_add_seen(struct slice name, struct slice marker, struct slice value);
/* Returns NULL after the last one. */
const struct secret *secrets_at(size_t index);
/* True if secrets_keep_occurring may have an effect. */
bool secrets_have_unkept(void);
void secrets_keep_occurring(struct slice text);
/* Appends the seen secrets that occur in a text, for the process that gets this text. */
void secrets_pack(struct slice text, struct buf *out);
void secrets_unpack(struct slice packed);

/* Inputs (find.c) -------------------------------------------------------------------------------*/

enum secrets_scope {
    SECRETS_ALL,
    SECRETS_STRONG, /* for the steps of a scenario, whose weak passwords are made up for the test */
    SECRETS_SEEN    /* all, as seen ones */
};

/* Takes a variable, a flag or a key with its exact value. It is a secret if its name says so, or
 * has one in the form USER:PASSWORD of a `user` or a URL. */
void secrets_find_in_setting(struct slice name, struct slice value, enum secrets_scope scope);
/* The same for a value with placeholders such as ${NAME} or {{ name }}, which are no secrets. */
void secrets_find_in_template(struct slice name, struct slice value);
/* Takes an entry of a Kubernetes Secret. One of several lines is a file with settings. */
void secrets_find_in_entry(struct slice key, struct slice value);
/* Takes a user's name and password from a request. */
void secrets_find_in_request(const char *user, const char *password);
/* Takes the arguments and variables of a program that a run executes, each with its NUL. */
void secrets_find_in_exec(struct slice words);
/* Takes a line that a program has printed. That of a shell with `set -x` is a command, and that
 * of `env` or `export` a variable. */
void secrets_find_in_output(const char *line);
/* Takes the arguments of a program, which end with NULL. */
void secrets_find_in_words(const char *const *words, enum secrets_scope scope);
void secrets_find_in_script(const char *script, enum secrets_scope scope);
/* Takes the arguments of etcdctl, and the input from which it reads a password that they lack. */
void secrets_find_in_ctl(const char *const *words, const char *input, enum secrets_scope scope);
/* Returns the words of a `ctl` step, for that function. They end with NULL. */
const char *const *secrets_split_ctl(const char *line, struct mem *mem);
/* Appends the text with this process's variable for each $NAME that marks a secret. Returns false,
 * with only the name in `out`, if one is not set. */
bool secrets_expand(const char *text, struct buf *out);

/* Outputs (hide.c, syntax.c) --------------------------------------------------------------------*/

enum secrets_syntax {
    SECRETS_TEXT,
    SECRETS_JSON,
    SECRETS_YAML,
    SECRETS_MARKUP, /* XML, SVG or HTML */
    SECRETS_CSV,
    SECRETS_GNUPLOT,
    SECRETS_ANNOTATIONS /* GitHub's workflow commands */
};

/* These also recognize a value that is wrapped, cut, escaped for JSON, XML, a URL or a shell, or in
 * base64. That form becomes $NAME_BASE64. */
bool secrets_occur(struct slice text);
/* Leaves the keys, tags and code of that syntax as they are. */
void secrets_hide(enum secrets_syntax syntax, struct slice text, struct buf *out);
/* Like text_shell_word, with "$NAME" for each secret. `before` is the previous word, or "". */
void secrets_shell_word(struct buf *out, const char *before, const char *word);

#endif

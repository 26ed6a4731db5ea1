#ifndef SETTINGS_IMPL_H
#define SETTINGS_IMPL_H

#include "base/text.h"
#include "settings/settings.h"

#define SETTINGS_MAX 4096 /* of the items in each list */

/* For files from which another tool makes the settings. */
#define GENERATORS                                                                                 \
    "For the values of a Helm chart, give the output of `helm template`; for Kustomize, that of\n" \
    "`kubectl kustomize`; for Compose with variables, that of `docker compose config`"

/* settings.c */
/* Appends an item of the present file. A full list drops it, and settings_finish then fails. */
void settings_push(struct settings *s, struct setting_list *list, struct setting item);
/* Adds a flag that is written as NAME=VALUE or NAME, with or without dashes. */
void settings_flag(struct settings *s, const char *word, size_t line, enum setting_source source);
/* Warns of a part of the present file that was not understood. It may be secret, and is not quoted.
 */
void settings_note_ignored(struct settings *s, size_t line, const char *reason);
void settings_imply_k3s(struct settings *s);

/* command.c */
/* Splits a text as a shell does; each word is the `value` of an item. */
struct setting_list command_words(struct settings *s, const char *text, size_t line);
/* Replaces the variables that are known, also within their values. */
const char *command_expand(struct settings *s, const char *text);
/* Does the same for the value of variables.items[variable]. */
const char *command_value(struct settings *s, size_t variable);
/* Adds the variable and returns true if the word is NAME=VALUE. */
bool command_assigns(struct settings *s, const char *word, size_t line);
/* True if the word is a path or an image of etcd. */
bool command_names_etcd(const char *word);
void command_note_image(struct settings *s, const char *image);
/* Takes the flags if the words start etcd or k3s. */
void command_take(struct settings *s, const struct setting_list *words);

/* volumes.c: records the mounts among the first `count` words of `docker run`; the image follows.
 */
void volumes_read_options(struct settings *s, const struct setting_list *words, size_t count);

/* lines.c */
/* Reads a unit, a file of variables or a script. Returns what it is; NULL: none of these. */
const char *lines_read(struct settings *s, struct slice text, size_t line);

/* documents.c */
bool documents_is_key_of_k3s(const char *name);
/* Reads YAML or JSON that configures etcd through another program, and then sets `form`. Returns
 * ERR_INVALID if it is no map of YAML, and ERR_USAGE with the cause if it is refused. */
int documents_read(struct settings *s, struct slice text, struct buf *why);

#endif

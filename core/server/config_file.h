/* The configuration file of --config-file. Private to core/server.
 *
 * It is YAML with etcd's keys, in upper or lower case: the names of flags, and sections such as
 * peer-transport-security. */
#ifndef SERVER_CONFIG_FILE_H
#define SERVER_CONFIG_FILE_H

#include "env/env.h"

#define CONFIG_FILE_MAX ((size_t)1024 * 1024)

/* Reads the file in several turns, then calls `done` with 0 and the content, or with an error of
 * the disk; ERR_LIMIT: the file is longer than CONFIG_FILE_MAX. */
void config_file_load(struct env *env, const char *path,
                      void (*done)(void *data, int err, struct slice text), void *data);

struct config_entry {
    const char *name; /* the key in lower case, after the prefix of its section */
    const char *value;
    bool nested; /* the value is no text and no list of texts; `value` is empty */
    size_t line;
};

/* The entries of a file, in its order. Their names and values point into `texts`. */
struct config_entries {
    struct config_entry *at;
    size_t count;
    char *texts;
};

/* Parses the file. Keys without a value are left out. ERR_INVALID: `why` says what is wrong, and in
 * which line. The caller frees entries->at and entries->texts, after an error, too. */
int config_file_parse(struct mem *mem, struct slice text, struct config_entries *entries, char *why,
                      size_t why_size) MUST_CHECK;

#endif

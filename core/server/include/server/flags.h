/* The names of quorated's flags, for programs that build its command line. */
#ifndef SERVER_FLAGS_H
#define SERVER_FLAGS_H

#include <stddef.h>

#include "base/err.h"
#include "base/slice.h"

/* Returns the name of a flag without its dashes; NULL after the last one. The flags of etcd for
 * features that quorated lacks come last; it accepts some of their values. */
const char *server_flag_name(size_t index);
/* Returns the help text of the flag, or why its feature is absent. */
const char *server_flag_text(size_t index);

#define SERVER_FLAG_DIGITS 32
/* Returns the value as the server reads it: a number such as 0x400 or 1_024 as decimal `digits` if
 * the flag takes numbers, a boolean such as T or 0 as "true" or "false", and anything else
 * unchanged. */
const char *server_flag_canonical(const char *name, const char *value,
                                  char digits[SERVER_FLAG_DIGITS]);

/* Gets an entry of a configuration file as a flag; `value` is NULL for a map or a nested list. The
 * texts are valid during the call. */
typedef void server_flag_fn(void *data, const char *name, const char *value, size_t line);
/* Calls `take` for each entry of a file for --config-file, also for unknown keys. ERR_INVALID:
 * `why` says what is wrong with its YAML, and in which line. */
int server_file_flags(struct mem *mem, struct slice text, server_flag_fn *take, void *data,
                      char *why, size_t why_size) MUST_CHECK;

#endif

#ifndef SECRETS_IMPL_H
#define SECRETS_IMPL_H

#include "secrets/secrets.h"

struct secret_match {
    const struct secret *secret; /* NULL: there is none, and `at` is the end of the text */
    size_t at;
    size_t len;
    const char *suffix; /* of the name, for an encoding */
};

/* list.c: true for a name such as PASSWORD_FILE, which only says something about a secret. */
bool secrets_name_is_harmless(struct slice name);

/* hide.c: returns the first secret from an offset on; of several there, the longest. */
struct secret_match secrets_next_match(struct slice text, size_t from);

#endif

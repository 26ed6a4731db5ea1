#ifndef SECRETS_IMPL_H
#define SECRETS_IMPL_H

#include "secrets/secrets.h"

struct secret_match {
    const struct secret *secret; /* NULL: there is none, and `at` is the end of the text */
    size_t at;
    size_t len;
};

/* hide.c: returns the first secret from an offset on; of several there, the longest. */
struct secret_match secrets_next_match(struct slice text, size_t from);

#endif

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

/* index.c. The text is the value of a secret or an encoding of it, and has to stay valid. */
void secrets_index_add(const char *text, size_t secret, struct mem *mem);
/* Calls `found` for each secret that has a form which agrees with the text, up to the first place
 * for which `is_literal` is false. A letter or digit at the start of a form is always literal. */
void secrets_index_search(struct slice text, bool (*is_literal)(struct slice text),
                          void (*found)(const struct secret *secret, void *data), void *data);

/* hide.c: returns the first secret from an offset on; of several there, the longest. */
struct secret_match secrets_next_match(struct slice text, size_t from);

#endif

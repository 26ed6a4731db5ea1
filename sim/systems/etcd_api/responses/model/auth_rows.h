/* The sorted table of a `struct model_auth`. A change makes a new table that shares most of its
 * memory with the old one, which stays valid. */
#ifndef MODEL_AUTH_ROWS_H
#define MODEL_AUTH_ROWS_H

#include "model/auth.h"

enum row_kind {
    ROW_USER,
    ROW_ROLE,
    ROW_GRANT, /* the user has the role */
    ROW_PERMISSION
};

struct model_auth_row {
    enum row_kind kind;
    const char *user;
    const char *role;
    struct model_range range;
    /* The fields above identify the row. */
    const char *password; /* NULL: the user cannot log in with one */
    Authpb__Permission *permission;
};

#define ROW(KIND, ...) (&(struct model_auth_row){.kind = ROW_##KIND, __VA_ARGS__})

/* Returns the row with this identity; NULL: there is none. */
const struct model_auth_row *auth_row_find(const struct model_auth *auth,
                                           const struct model_auth_row *row);
/* Returns the next row after `previous`, or the first with NULL, that has the kind of `group` and
 * the names that it gives. A group with a role and no user is one of permissions. */
const struct model_auth_row *auth_row_next(const struct model_auth *auth,
                                           const struct model_auth_row *group,
                                           const struct model_auth_row *previous);
/* Adds or replaces a row, of which it keeps a copy. */
void auth_row_put(struct model_auth *auth, struct mem *mem, const struct model_auth_row *row);
/* The row must exist. */
void auth_row_remove(struct model_auth *auth, struct mem *mem, const struct model_auth_row *row);

#define EACH_ROW(row, auth, group)                \
    for (const struct model_auth_row *row = NULL; \
         (row = auth_row_next((auth), (group), row)) != NULL;)

#endif

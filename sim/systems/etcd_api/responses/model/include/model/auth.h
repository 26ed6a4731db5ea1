/* The model of users, roles and permissions. A `user` of NULL is a client that has not logged in.
 * Errors are those of base/err.h. */
#ifndef MODEL_AUTH_H
#define MODEL_AUTH_H

#include "model/kv.h"

enum model_access {
    ACCESS_READ = 1,
    ACCESS_WRITE = 2
};

/* Zeros are the state of a new cluster. Rows are never changed in place, so a copy of this struct
 * is a state of its own. They point into the requests that made them. */
struct model_auth {
    bool enabled;
    uint64_t changes; /* number of changes of users and roles */
    const struct model_auth_node *rows;
    size_t count;
    uint64_t digest; /* the sum of the hashes of the rows */
};

/* Compares the rows only by their digest, as Raft's rules compare the states of members. */
bool model_auth_equal(const struct model_auth *a, const struct model_auth *b);
/* Carries out a request of the service Auth, and fills in the initialised response, except for
 * header and token. Allocates from `mem`, and frees nothing. */
int model_auth_apply(struct model_auth *auth, struct mem *mem, const char *user,
                     const void *request, void *response);
/* Appends whether authentication is on, and the roles and permissions of the user. */
void model_auth_write(const struct model_auth *auth, const char *user, struct buf *out);
/* Appends all users and roles, after a semicolon. */
void model_auth_write_names(const struct model_auth *auth, struct buf *out);
/* Restores the state from a database of etcd. Each row counts as a change, so that no token of the
 * old cluster is valid. */
static inline void model_auth_restore(struct model_auth *auth)
{
    auth->changes += auth->count;
}

/* These return 0 if the user is permitted. */
int model_permit_root(const struct model_auth *auth, const char *user);
int model_permit(const struct model_auth *auth, struct mem *scratch, const char *user,
                 enum model_access access, struct model_range range);
/* For a transaction, checks only the compares. A put with a lease also needs ACCESS_WRITE for all
 * keys of the lease. */
int model_permit_step(const struct model_auth *auth, struct mem *scratch, const char *user,
                      const Etcdserverpb__RequestOp *op);

#endif

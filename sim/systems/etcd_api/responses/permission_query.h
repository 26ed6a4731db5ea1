/* Compares the answer of a call with one state of users and roles. */
#ifndef RESPONSES_PERMISSION_QUERY_H
#define RESPONSES_PERMISSION_QUERY_H

#include "deviation.h"
#include "model/auth.h"
#include "verifier.h"

struct permission_query {
    const struct exchange *x;
    struct unpacked u;
    struct model_range watched; /* instead of `u`, for the creation of a watch */
    int64_t renewed;            /* instead of `u`: the lease of a renewal */
    struct span span;
    int error;        /* of the answer */
    bool token_ended; /* the call must fail if authentication is enabled */
    /* The checks that older releases of etcd lack. */
    bool unguarded;         /* the one that caller_deviation names */
    bool skips_nested;      /* of the permissions of nested transactions */
    bool skips_put_options; /* of the permissions for prev_kv and the lease of a put in a
                               transaction */
    /* The results for the last state that was compared. */
    const struct model_auth *auth;
    int expected;
    const char *difference;
};

/* True for the grant of a permission without any key; in etcd also of one from the empty key. */
bool permission_query_has_invalid_range(const struct verifier *a, const struct permission_query *q);
bool permission_query_agrees(struct verifier *a, struct permission_query *q,
                             const struct model_auth *auth);
/* True if the member decides the question when the call arrives, by its own state. */
bool permission_query_is_local(const struct verifier *a, const struct permission_query *q);

/* Checks the keys of a lease: to explain a refusal, those that may be attached during the call, and
 * otherwise those that are attached all the time. */
int permission_query_permit_lease(struct verifier *a, const struct permission_query *q,
                                  const struct model_auth *auth, int64_t id,
                                  enum model_access access);

/* caller_permissions.c */

/* True for the lease and maintenance calls, which caller_permit decides. */
bool caller_is_checked(const struct permission_query *q);
/* Returns the error that a client without the role root has to get, or 0. */
int caller_permit(struct verifier *a, const struct permission_query *q,
                  const struct model_auth *auth);
/* Returns what is wrong if the call has succeeded without its check of the caller; DEVIATION_NONE:
 * it has no such check. */
enum deviation_kind caller_deviation(const struct verifier *a, const struct permission_query *q);
/* Returns the states that the member can have had during the call. It has applied at least what was
 * acknowledged before the last write or login that it has served itself. */
struct span caller_span(const struct verifier *a, const struct exchange *x);
/* True if the member had certainly applied the change of users or roles when it got the call. */
bool caller_has_applied(const struct verifier *a, const struct exchange *x,
                        const struct exchange *change);
/* The same for a later request of a stream, which was sent at `sent`. */
bool caller_had_applied(const struct verifier *a, const struct exchange *x, uint32_t sent,
                        const struct exchange *change);

/* tokens.c */

/* A call that may have added or deleted a user, or changed a password. */
struct credential {
    const struct exchange *by;
    const char *user;
    const char *password; /* NULL: the user is deleted */
};

struct credentials {
    struct credential *items;
    size_t count;
    size_t cap;
};

/* To be called with all changes of users and roles, in the order of their calls. */
void credentials_note(struct verifier *a, struct credentials *all, const struct exchange *change);
/* True if the user of the call was certainly deleted or got a password between its login and it. */
bool token_has_ended(struct verifier *a, const struct credentials *all, const struct exchange *x);

#endif

/* What permissions.c tells the known bugs about the states of users and roles. */
#ifndef RESPONSES_PERMISSIONS_H
#define RESPONSES_PERMISSIONS_H

#include "permission_query.h"

/* True if a state during the call gives its answer. */
bool permissions_allow(struct verifier *a, struct permission_query *q);
/* Returns all changes of users and roles that may have taken effect, in the order of their calls.
 */
const struct exchange *const *permissions_changes(const struct verifier *a, size_t *count);
/* Leaves the permissions unchecked from this time on. */
void permissions_give_up(struct verifier *a, uint32_t order, const char *reason);

static inline bool changes_users(const struct exchange *x)
{
    return is_auth(x) && call_may_change(x->call);
}

#endif

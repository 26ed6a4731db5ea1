/* The evidence for the hazards of a new simple token at a member that lags. The token ends with the
 * index that a member waits for before it looks the token up. Since 3.5.3, etcd takes that index
 * before it has moved on to the entry of the Authenticate. Every version reads the revision of its
 * users and roles before that wait. */
#include "base/duration.h"
#include "bug_candidates.h"
#include "permission_query.h"

#define NEW_TOKEN_NS SEC_NS /* a member without faults has applied the Authenticate by then */

static bool issued_simple_token(struct verifier *a, const struct exchange *login)
{
    const Etcdserverpb__AuthenticateResponse *response = call_response(login->call, a->scratch);
    const char *dot = response != NULL ? strchr(response->token, '.') : NULL;
    uint64_t index = 0;
    return dot != NULL && slice_to_u64(slice_str(dot + 1), &index) == 0;
}

static bool same_endpoint(const struct call *one, const struct call *other)
{
    return strcmp(one->route->endpoint, other->route->endpoint) == 0;
}

/* True if a response of the call's member has shown, before the call, that it has the token. */
static bool had_token(struct verifier *a, const struct exchange *x, const struct exchange *login)
{
    if (same_endpoint(login->call, x->call) || login->call->end_order <= caller_span(a, x).from) {
        return true;
    }
    for (uint32_t order = login->call->end_order + 1; order < x->call->sent_order; order++) {
        const struct exchange *other = exchange_at(a, a->call_at[order]);
        if (other->call->end_order == order && other->outcome == OUTCOME_OK && is_kv(other) &&
            other->call->route->login == x->call->route->login &&
            same_endpoint(other->call, x->call)) {
            return true;
        }
    }
    return false;
}

bool known_new_token(struct verifier *a, const struct exchange *x, uint32_t order,
                     enum bug_name bug)
{
    const struct exchange *login = exchange_at(a, x->call->route->login);
    return a->facts->incidents != NULL && login != NULL && issued_simple_token(a, login) &&
           time_of(a, order) - login->call->end_ns < NEW_TOKEN_NS && !had_token(a, x, login) &&
           verifier_allows(a, bug, verifier_member(a, x), time_of(a, order),
                           "another member had issued the simple token at %s, less than a second "
                           "before it was rejected",
                           verifier_seconds(a, login->call->end_ns));
}

/* Tokens end when their user is deleted or gets a password, even if the login has raced with that.
 */
#include "permission_query.h"

static const char *user_set_by(struct verifier *a, const struct exchange *x, const char **password)
{
    const Etcdserverpb__AuthUserAddRequest *add;
    const Etcdserverpb__AuthUserChangePasswordRequest *change;
    switch (x->call->method) {
    case METHOD_USER_ADD:
        add = call_request(x->call, a->mem);
        *password = add->password;
        return add->name;
    case METHOD_USER_CHANGE_PASSWORD:
        change = call_request(x->call, a->mem);
        *password = change->password;
        return change->name;
    case METHOD_USER_DELETE:
        return ((Etcdserverpb__AuthUserDeleteRequest *)call_request(x->call, a->mem))->name;
    default: return NULL;
    }
}

void credentials_note(struct verifier *a, struct credentials *all, const struct exchange *change)
{
    struct credential c = {.by = change};
    c.user = user_set_by(a, change, &c.password);
    if (c.user != NULL) {
        *ARRAY_PUSH(a->mem, *all) = c;
    }
}

/* True if the login can have succeeded after the change: it may be later, and its password may have
 * been set then or afterwards. */
static bool may_follow(struct verifier *a, const struct credentials *all,
                       const struct exchange *login, const struct credential *change)
{
    struct span span = verifier_span(a, change->by);
    if (precedes(verifier_span(a, login), span)) {
        return false;
    }
    const Etcdserverpb__AuthenticateRequest *request = call_request(login->call, a->scratch);
    ARRAY_EACH (c, *all) {
        if (c->password != NULL && strcmp(c->user, change->user) == 0 &&
            strcmp(c->password, request->password) == 0 &&
            !precedes(verifier_span(a, c->by), span)) {
            return true;
        }
    }
    return false;
}

bool token_has_ended(struct verifier *a, const struct credentials *all, const struct exchange *x)
{
    const char *user = x->call->route->user;
    const struct exchange *login = user != NULL ? exchange_at(a, x->call->route->login) : NULL;
    if (login == NULL || login->inherited || login->outcome != OUTCOME_OK) {
        return false;
    }
    for (size_t i = all->count; i-- > 0;) {
        const struct credential *c = &all->items[i];
        if (c->by->outcome != OUTCOME_OK || c->by->inherited ||
            c->by->call->method == METHOD_USER_ADD || strcmp(c->user, user) != 0) {
            continue;
        }
        if (precedes(verifier_span(a, c->by), verifier_span(a, x))) {
            return !may_follow(a, all, login, c);
        }
    }
    return false;
}

/* Finds the calls by which a waiting Lock has lost its key, and has got a newer one of that name.
 * No response shows this: that of a Lock has only the name of the key. */
#include "keys.h"
#include "pb/rpc.pb-c.h"

/* True if the call has a put (OP_PUT) or a deletion (OP_DELETE) of the key. */
static bool writes_key(struct verifier *a, const struct exchange *x, unsigned kind,
                       struct slice key)
{
    struct unpacked u;
    verifier_unpack(a, x, &u);
    for (size_t i = 0; i < u.steps.count; i++) {
        if (u.steps.items[i]->request_case == kind &&
            model_covers(model_op_range(u.steps.items[i]), key)) {
            return true;
        }
    }
    return false;
}

/* True if the call deletes the key, or grants its lease, whose end has deleted it. */
static bool removes_key(struct verifier *a, const struct exchange *x, const struct exchange *lock,
                        struct slice key, int64_t lease)
{
    if (x->call->method == METHOD_LEASE_GRANT) {
        const Etcdserverpb__LeaseGrantRequest *grant = call_request(x->call, a->scratch);
        return grant != NULL && grant->id == lease && x->call->sent_order > lock->call->sent_order;
    }
    if (is_claim(x)) { /* the member deletes the key of a client that gives up */
        return x->outcome == OUTCOME_UNKNOWN && x->call->end_order < lock->call->end_order &&
               writes_key(a, x, OP_PUT, key);
    }
    return writes_key(a, x, OP_DELETE, key);
}

/* True if the call may have taken effect between the two orders. */
static bool acts_between(const struct exchange *x, uint32_t from, uint32_t to)
{
    return may_have_effect(x) && x->call->sent_order < to && x->call->end_order > from;
}

static const struct exchange *creator_after(struct verifier *a, const struct exchange *remover,
                                            const struct exchange *lock, struct slice key)
{
    VERIFIER_EACH (x, a) {
        if (x != lock && x != remover &&
            acts_between(x, remover->call->sent_order, lock->call->end_order) &&
            writes_key(a, x, OP_PUT, key)) {
            return x;
        }
    }
    return NULL;
}

struct lost_key lost_key_of(struct verifier *a, const struct exchange *lock, struct slice key)
{
    struct lost_key lost = {0};
    struct unpacked u;
    verifier_unpack(a, lock, &u);
    const int64_t lease = u.op->request_put->lease;
    for (size_t i = 0; i < a->log->calls.count && lost.creator == NULL; i++) {
        const struct exchange *x = &a->exchanges[i];
        if (x != lock && acts_between(x, lock->call->sent_order, lock->call->end_order) &&
            removes_key(a, x, lock, key, lease)) {
            lost.remover = x;
            lost.creator = creator_after(a, x, lock, key);
            lost.is_certain |= x->call->method == METHOD_LEASE_GRANT && x->outcome == OUTCOME_OK;
        }
    }
    return lost;
}

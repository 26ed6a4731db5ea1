/* Learns from the response of a range, put or deletion which keys existed before it. */
#include "keys.h"
#include "leases.h"

/* The absent keys of a range with more keys than this are not visited if the view shows all others.
 */
#define LONG_RANGE_KEYS 32

struct view view_of(const Etcdserverpb__RequestOp *op, const void *result)
{
    if (result == NULL || op->request_case == OP_TXN) {
        return (struct view){0};
    }
    if (op->request_case == OP_RANGE) {
        const Etcdserverpb__RangeResponse *r = result;
        return (struct view){r->kvs, r->n_kvs, op->request_range->keys_only ? OPEN_VALUE : 0,
                             r->count, true};
    }
    if (op->request_case == OP_PUT) {
        const Etcdserverpb__PutResponse *r = result;
        bool found = r->prev_kv != NULL;
        return (struct view){&r->prev_kv, found, 0, found, op->request_put->prev_kv};
    }
    const Etcdserverpb__DeleteRangeResponse *r = result;
    return (struct view){r->prev_kvs, r->n_prev_kvs, 0, r->deleted, true};
}

/* The keys of a range at one revision. */
struct census {
    struct model_range range;
    int64_t revision;
    bool sparse; /* absent keys are left out */
    size_t rank; /* the view shows the keys with a higher rank */
    int64_t certain;
    int64_t doubtful;         /* number of keys that may or may not exist */
    int64_t lease;            /* not 0: all doubtful keys exist until this lease ends */
    bool vague;               /* some fields of a certain key are not known */
    struct model_key *hidden; /* a certain key that the view does not show */
};

static bool is_doubtful(const struct version *v, unsigned doubt)
{
    return doubt & (v != NULL ? MAY_BE_GONE : MAY_BE_PUT);
}

static struct model_key *first_of(struct verifier *a, const struct census *c)
{
    return c->sparse ? model_first_at(&a->model, c->range, c->revision)
                     : model_first(&a->model, c->range);
}

static struct model_key *next_of(const struct census *c, const struct model_key *key)
{
    return c->sparse ? model_next_at(key, c->range, c->revision) : model_next(key, c->range);
}

static bool is_long(struct verifier *a, struct model_range range)
{
    size_t count = 0;
    MODEL_EACH (key, &a->model, range) {
        if (++count > LONG_RANGE_KEYS) {
            return true;
        }
    }
    return false;
}

static void count_keys(struct verifier *a, struct census *c)
{
    c->certain = c->doubtful = 0;
    for (struct model_key *key = first_of(a, c); key != NULL; key = next_of(c, key)) {
        const struct version *v = version_at(key, c->revision);
        unsigned doubt = key_doubt(a, key, c->revision);
        if (is_doubtful(v, doubt)) {
            int64_t lease = v != NULL && doubt == MAY_BE_EXPIRED ? v->base.lease : 0;
            c->lease = c->doubtful++ == 0 || c->lease == lease ? lease : 0;
        } else if (v != NULL) {
            c->certain++;
            c->vague |= doubt != 0 || v->open != 0;
            c->hidden = key->rank <= c->rank ? key : c->hidden;
        }
    }
}

static void show_keys(struct verifier *a, const struct exchange *x, const struct view *view,
                      struct census *c)
{
    c->rank = a->pendings->ranks;
    a->pendings->ranks += view->kv_count;
    for (size_t i = 0; i < view->kv_count && !a->stopped; i++) {
        struct model_key *key = model_key(&a->model, pb_slice(view->kvs[i]->key));
        if (key->rank > c->rank || !model_covers(c->range, key->name)) {
            verifier_fail(a, RULE_WRONG_VALUE, x, NULL,
                          "a response shows %s twice, or outside of its range",
                          verifier_key(a, key->name));
        }
        key->rank = a->pendings->ranks - i;
        key_shown(a, x, view->kvs[i], view->open, c->revision);
    }
}

static void check_count(struct verifier *a, const struct exchange *x, const struct view *view,
                        const struct census *c, bool unbounded)
{
    int64_t most = c->certain + c->doubtful;
    verifier_held(a, RULE_WRONG_COUNT);
    if (c->certain > 0) {
        verifier_held(a, x->call->route->client->source == SOURCE_SETTLE ? RULE_NOT_DURABLE
                                                                         : RULE_LOST_WRITE);
    }
    if (view->count < c->certain && view->count == (int64_t)view->kv_count) {
        key_absent(a, x, c->hidden, c->revision);
    }
    if (view->count < c->certain || (view->count > most && !unbounded)) {
        const struct version *v = c->hidden != NULL ? version_at(c->hidden, c->revision) : NULL;
        verifier_fail(a, RULE_WRONG_COUNT, x, v != NULL ? writer_of(a, v->base.revision) : NULL,
                      "a response counts %lld keys at revision %lld, and the model expects %s%lld",
                      (long long)view->count, (long long)c->revision,
                      c->doubtful == 0     ? ""
                      : view->count > most ? "at most "
                                           : "at least ",
                      (long long)(view->count > most ? most : c->certain));
    } else if (view->count > c->certain && view->count < most && !unbounded && c->lease != 0 &&
               lease_is_unique(a, c->lease)) {
        verifier_fail(a, RULE_LEASE_KEYS, x, NULL,
                      "one key of the lease %llx was deleted before another",
                      verifier_lease(a, c->lease));
    }
}

bool view_learn(struct verifier *a, const struct exchange *x, const Etcdserverpb__RequestOp *op,
                const struct view *view)
{
    const Etcdserverpb__RangeRequest *read =
        op->request_case == OP_RANGE ? op->request_range : NULL;
    bool past = read != NULL && read->revision > 0;
    struct census c = {.range = model_op_range(op),
                       .revision = past ? read->revision : model_now(&a->model)};
    bool unbounded = pendings_hide_keys(a, c.range, c.revision);
    show_keys(a, x, view, &c);
    c.sparse = c.range.end.len > 0 && is_long(a, c.range);
    count_keys(a, &c);
    /* Only a view with more keys than the certain ones depends on absent keys that are in doubt. */
    if (c.sparse && view->count != c.certain) {
        c.sparse = false;
        count_keys(a, &c);
    }
    if (!a->stopped) {
        check_count(a, x, view, &c, unbounded);
    }
    bool none = view->count == c.certain;
    bool all = view->count == c.certain + c.doubtful && !unbounded;
    bool exact = none || all;
    for (struct model_key *key = first_of(a, &c); key != NULL; key = next_of(&c, key)) {
        struct version *v = version_at(key, c.revision);
        unsigned doubt = key_doubt(a, key, c.revision);
        if (none && is_doubtful(v, doubt)) {
            key_absent(a, x, key, c.revision);
        } else if (v == NULL || doubt & MAY_BE_PUT || (doubt != 0 && !all)) {
            exact &= !is_doubtful(v, doubt);
        } else {
            c.vague |= v->open != 0;
            v->sure_until = doubt != 0 ? (uint32_t)c.revision : v->sure_until;
            if (v->base.lease != 0 && !(v->open & OPEN_LEASE)) {
                lease_has_key(a, x, v->base.lease, c.revision,
                              past ? verifier_span_of_revision(a, c.revision)
                                   : verifier_span(a, x));
            }
        }
    }
    if (c.sparse) {
        vacancy_add(a, c.range, c.revision);
    }
    bool selects = read != NULL && !read->count_only &&
                   (view->count > (int64_t)view->kv_count || read->keys_only);
    return exact && !(c.vague && selects);
}

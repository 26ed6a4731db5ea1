/* Carries out the answered requests on the model, revision by revision, and compares the responses.
 */
#include "deviation.h"
#include "fields.h"
#include "gaps.h"
#include "keys.h"
#include "leases.h"

static void *put(struct verifier *a, const Etcdserverpb__RequestOp *op)
{
    struct model *m = &a->model;
    const Etcdserverpb__PutRequest *request = op->request_put;
    struct model_key *key = model_key(m, pb_slice(request->key));
    const struct version *old = version_at(key, model_now(m));
    unsigned kept = OPEN_ORIGIN | (request->ignore_value ? OPEN_VALUE : 0) |
                    (request->ignore_lease ? OPEN_LEASE : 0);
    unsigned doubt = key_doubt(a, key, model_now(m));
    unsigned open = doubt & MAY_BE_PUT ? kept : old != NULL ? old->open & kept : 0;
    /* A put that keeps the value or lease proves that the key was not deleted. */
    open |= doubt != 0 && kept == OPEN_ORIGIN ? OPEN_ORIGIN : 0;
    void *response = model_apply(m, op);
    version_at(key, model_now(m))->open = (uint8_t)open;
    return response;
}

/* Deletes a range of which it is not known which keys exist. */
static void *delete_in_doubt(struct verifier *a, const Etcdserverpb__RequestOp *op)
{
    struct model *m = &a->model;
    MODEL_EACH (key, m, model_op_range(op)) {
        bool doubt = key_doubt(a, key, model_now(m)) != 0;
        if (doubt || version_at(key, model_now(m)) != NULL) {
            version_of(model_change(m, key))->open = doubt ? OPEN_EVENT : 0;
        }
    }
    m->wrote = true;
    return model_apply(m, op);
}

/* Takes over the fields that depend on keys in doubt. view_learn has checked each shown key, and
 * the bounds of their number. */
static void adopt(const Etcdserverpb__RequestOp *op, void *expected, const void *result)
{
    if (op->request_case == OP_DELETE && !op->request_delete_range->prev_kv) {
        ((Etcdserverpb__DeleteRangeResponse *)expected)->deleted =
            ((const Etcdserverpb__DeleteRangeResponse *)result)->deleted;
    } else if (op->request_case == OP_RANGE) {
        const Etcdserverpb__RangeRequest *r = op->request_range;
        const Etcdserverpb__RangeResponse *got = result;
        Etcdserverpb__RangeResponse *want = expected;
        int64_t shown = (int64_t)got->n_kvs;
        int64_t most = r->limit > 0 && r->limit < got->count ? r->limit : got->count;
        bool filters = (r->min_mod_revision | r->max_mod_revision | r->min_create_revision |
                        r->max_create_revision) != 0;
        if (r->count_only) {
            want->count = got->count;
        } else if (filters ? shown <= most : shown == most) {
            want->count = got->count;
            want->kvs = got->kvs;
            want->n_kvs = got->n_kvs;
            want->more = shown == most && most < got->count && (got->more || !filters);
        }
    }
}

bool verifier_omits_leases(struct verifier *a, const struct exchange *x,
                           const Etcdserverpb__RequestOp *op, const void *result)
{
    const Etcdserverpb__RangeResponse *response = result;
    if (op->request_case != OP_RANGE || result == NULL || !op->request_range->keys_only ||
        response->n_kvs == 0) {
        return false;
    }
    for (size_t i = 0; i < response->n_kvs; i++) {
        if (response->kvs[i]->lease != 0) {
            return false;
        }
    }
    return deviation_is_claimed(a, &(struct deviation){DEVIATION_OMITTED_LEASES, .x = x});
}

void verifier_step(struct verifier *a, const struct exchange *x, const Etcdserverpb__RequestOp *op,
                   void *result)
{
    struct view view = view_of(op, result);
    if (op->request_case != OP_PUT && op->request_case != OP_DELETE && !view.counted) {
        return;
    }
    view.open |= verifier_omits_leases(a, x, op, result) ? OPEN_LEASE : 0;
    bool exact = view.counted && view_learn(a, x, op, &view);
    void *expected = op->request_case == OP_PUT                ? put(a, op)
                     : op->request_case == OP_DELETE && !exact ? delete_in_doubt(a, op)
                                                               : model_apply(&a->model, op);
    if (result == NULL || a->stopped) {
        return;
    }
    if (view.counted && !exact) {
        a->verdict->inexact++;
        adopt(op, expected, result);
    }
    if (view.open & OPEN_LEASE) {
        const Etcdserverpb__RangeResponse *range = expected;
        for (size_t i = 0; i < range->n_kvs; i++) {
            range->kvs[i]->lease = 0;
        }
    }
    if (x->call->method != METHOD_TXN) {
        *header_of(expected) = *header_of(result); /* order.c has checked it */
    }
    verifier_held(a, RULE_WRONG_VALUE);
    const char *difference = fields_difference(a->scratch, expected, result);
    if (difference != NULL) {
        verifier_fail(a, RULE_WRONG_VALUE, x, NULL, "in the response for %s, %s",
                      verifier_key(a, model_op_range(op).key), difference);
    }
}

static void check_branch(struct verifier *a, const struct exchange *x, const struct unpacked *u,
                         size_t step)
{
    const Etcdserverpb__TxnRequest *txn = u->steps.items[step]->request_txn;
    const Etcdserverpb__TxnResponse *result = is_kv(x) ? u->results.items[step] : NULL;
    bool succeeded = result == NULL || result->succeeded;
    enum model_branch possible = keys_branch(a, txn);
    a->verdict->inexact += possible == BRANCH_BOTH;
    if (possible != BRANCH_BOTH) {
        verifier_held(a, RULE_WRONG_COMPARE);
    }
    if (!(possible & (succeeded ? BRANCH_SUCCESS : BRANCH_FAILURE))) {
        const struct model_key *key =
            txn->n_compare > 0 ? model_first(&a->model, MODEL_RANGE(txn->compare[0])) : NULL;
        const struct model_version *v = key != NULL ? model_get(key, a->model.revision) : NULL;
        verifier_fail(a, RULE_WRONG_COMPARE, x, v != NULL ? writer_of(a, v->revision) : NULL,
                      "a transaction %s, although its compares %s at revision %lld",
                      succeeded ? "succeeded" : "failed", succeeded ? "do not hold" : "hold",
                      (long long)a->model.revision);
    }
    if (step > 0 && result != NULL &&
        (result->header == NULL || pb_packed_size(&result->header->base) > 0)) {
        verifier_fail(a, RULE_WRONG_HEADER, x, NULL,
                      "a nested transaction must have an empty header");
    }
}

static void replay_request(struct verifier *a, const struct exchange *x, const struct unpacked *u)
{
    int err = u->op != NULL ? model_validate(a->scratch, u->op, SIZE_MAX) : ELECTION_NO_KEY;
    /* Before 3.6, etcd does not validate the options for sorting. */
    if (err == 0 ||
        (err == ERR_ETCD_INVALID_SORT && a->facts->etcd && verifier_etcd_minor(a, x) < 6)) {
        err = verifier_check(a, x, &u->steps);
    }
    verifier_held(a, RULE_WRONG_ERROR);
    if (err != 0) {
        verifier_wrong_error(a, x, err);
    }
    /* A transaction that only reads may show the keys that it has compared. */
    bool reads = x->role != ROLE_WRITER;
    for (int pass = 0; pass < 2; pass++) {
        for (size_t i = 0; i < u->steps.count && !a->stopped; i++) {
            if (pass != reads) {
                verifier_step(a, x, u->steps.items[i], is_kv(x) ? u->results.items[i] : NULL);
            } else if (u->steps.items[i]->request_case == OP_TXN) {
                check_branch(a, x, u, i);
            }
        }
    }
}

static void replay_call(struct verifier *a, const struct exchange *x)
{
    struct unpacked u;
    verifier_unpack(a, x, &u);
    if (is_kv(x) || x->role == ROLE_WRITER) {
        replay_request(a, x, &u);
    } else if (x->role == ROLE_REMOVER) {
        gaps_check_removal(a, x, &u);
    } else if (is_claim(x)) {
        verifier_lock_granted(a, x, &u);
    }
}

void verifier_replay(struct verifier *a)
{
    struct model *m = &a->model;
    struct map clues;
    bool collected = false;
    map_init(&clues, a->mem);
    map_init(&a->pendings->unseen_deletions, a->mem);
    while (m->revision <= a->newest && !a->stopped) {
        struct revision *r = revision_at(a, m->revision);
        for (const struct exchange *x = exchange_at(a, r->readers); x != NULL && !a->stopped;
             x = exchange_at(a, x->next)) {
            replay_call(a, x);
        }
        r[1].last_gap = r->last_gap;
        r[1].gaps = r->gaps;
        if (r[1].writer != CALL_NONE) {
            replay_call(a, exchange_at(a, r[1].writer));
        } else if (verifier_last_bump(a, m->revision + 1) == m->revision + 1) {
            m->wrote = true;
        } else if (!a->stopped) {
            if (!collected && m->revision < a->newest) {
                clues_collect(a, &clues);
                collected = true;
            }
            gaps_fill(a, map_get(&clues, (uint64_t)m->revision + 1));
            m->wrote = true;
        }
        model_commit(m);
        r[1].changes = (uint32_t)m->changes.count;
    }
}

/* Ranges, puts, deletions, compares and compactions. */
#include "model/kv.h"

#include "base/sort.h"

#define SORT_BY(name) ETCDSERVERPB__RANGE_REQUEST__SORT_TARGET__##name
#define ORDER(name)   ETCDSERVERPB__RANGE_REQUEST__SORT_ORDER__##name
#define TARGET(name)  ETCDSERVERPB__COMPARE__COMPARE_TARGET__##name
#define RESULT(name)  ETCDSERVERPB__COMPARE__COMPARE_RESULT__##name
/* The operand of a compare; 0 if it has one of another kind. */
#define OPERAND(c, NAME, name) \
    ((c)->target_union_case == ETCDSERVERPB__COMPARE__TARGET_UNION_##NAME ? (c)->name : 0)

static int order_of(int64_t a, int64_t b)
{
    return (a > b) - (a < b);
}

static bool holds_for(struct model *m, const Etcdserverpb__Compare *c,
                      const struct model_version *v)
{
    int order = 0;
    switch (c->target) {
    case TARGET(VERSION): order = order_of(v->version, OPERAND(c, VERSION, version)); break;
    case TARGET(CREATE):
        order = order_of(v->create, OPERAND(c, CREATE_REVISION, create_revision));
        break;
    case TARGET(MOD): order = order_of(v->revision, OPERAND(c, MOD_REVISION, mod_revision)); break;
    case TARGET(LEASE): order = order_of(v->lease, OPERAND(c, LEASE, lease)); break;
    case TARGET(VALUE):
        order = slice_cmp(model_value(m, v),
                          slice_of(OPERAND(c, VALUE, value.data), OPERAND(c, VALUE, value.len)));
        break;
    default: break;
    }
    switch (c->result) {
    case RESULT(EQUAL): return order == 0;
    case RESULT(NOT_EQUAL): return order != 0;
    case RESULT(GREATER): return order > 0;
    case RESULT(LESS): return order < 0;
    default: return true;
    }
}

bool model_holds(struct model *m, const Etcdserverpb__Compare *compare)
{
    static const struct model_version none = {0};
    bool found = false;
    MODEL_EACH_AT (key, m, MODEL_RANGE(compare), m->revision) {
        if (!holds_for(m, compare, model_get(key, m->revision))) {
            return false;
        }
        found = true;
    }
    return found || (compare->target != TARGET(VALUE) && holds_for(m, compare, &none));
}

/* True if the key of the step with this index exists when the step is carried out. */
static bool finds_key(struct model *m, const struct model_steps *steps, size_t index)
{
    struct slice name = model_op_range(steps->items[index]).key;
    for (size_t i = 0; i < index; i++) {
        if (steps->items[i]->request_case == OP_DELETE &&
            model_covers(model_op_range(steps->items[i]), name)) {
            return false;
        }
    }
    return model_get(model_key(m, name), m->revision) != NULL;
}

int model_check(struct model *m, const struct model_steps *steps, unsigned minor)
{
    bool in_txn = steps->items[0]->request_case == OP_TXN;
    int of_ranges = 0;
    /* Before 3.6, all puts are checked before the first range. */
    for (size_t i = 0; i < steps->count && (minor < 6 || of_ranges == 0); i++) {
        const Etcdserverpb__RequestOp *op = steps->items[i];
        if (op->request_case == OP_PUT) {
            const Etcdserverpb__PutRequest *put = op->request_put;
            bool no_key = (put->ignore_value || put->ignore_lease) && !finds_key(m, steps, i);
            bool no_lease = put->lease != 0 && !model_lease(m, put->lease)->exists;
            if (no_key || no_lease) {
                bool key_first = no_key && (!no_lease || (in_txn && minor < 7));
                return key_first ? ERR_ETCD_KEY_NOT_FOUND : ERR_ETCD_LEASE_NOT_FOUND;
            }
        }
        /* A negative revision means the newest one, except in this check of a transaction. */
        int64_t revision = op->request_case == OP_RANGE ? op->request_range->revision : 0;
        if (revision > m->revision) {
            of_ranges = of_ranges != 0 ? of_ranges : ERR_ETCD_FUTURE_REV;
        } else if (revision < m->compacted && (in_txn ? revision != 0 : revision > 0)) {
            of_ranges = of_ranges != 0 ? of_ranges : ERR_ETCD_COMPACTED;
        }
    }
    return of_ranges;
}

int model_compact_check(const struct model *m, int64_t revision)
{
    return revision <= m->compacted ? ERR_ETCD_COMPACTED
           : revision > m->revision ? ERR_ETCD_FUTURE_REV
                                    : 0;
}

static Etcdserverpb__ResponseHeader *header(struct model *m)
{
    Etcdserverpb__ResponseHeader *h =
        model_message(m->scratch, &etcdserverpb__response_header__descriptor);
    h->revision = model_now(m);
    return h;
}

struct sorting {
    struct model *model;
    const Etcdserverpb__RangeRequest *request;
};

static int by_target(const void *a, const void *b, void *ctx)
{
    const struct sorting *s = ctx;
    const Mvccpb__KeyValue *x = *(Mvccpb__KeyValue *const *)a;
    const Mvccpb__KeyValue *y = *(Mvccpb__KeyValue *const *)b;
    int order;
    /* Before 3.6, etcd accepts an unknown order, and leaves the keys as they are. */
    bool sorts = (unsigned)s->request->sort_order <= ORDER(DESCEND);
    switch (sorts ? s->request->sort_target : SORT_BY(KEY)) {
    case SORT_BY(VERSION): order = order_of(x->version, y->version); break;
    case SORT_BY(CREATE): order = order_of(x->create_revision, y->create_revision); break;
    case SORT_BY(MOD): order = order_of(x->mod_revision, y->mod_revision); break;
    case SORT_BY(VALUE): order = slice_cmp(pb_slice(x->value), pb_slice(y->value)); break;
    default: order = slice_cmp(pb_slice(x->key), pb_slice(y->key)); break;
    }
    if (order == 0) {
        return order_of((int64_t)model_key(s->model, pb_slice(y->key))->rank,
                        (int64_t)model_key(s->model, pb_slice(x->key))->rank);
    }
    return s->request->sort_order == ORDER(DESCEND) ? -order : order;
}

static bool is_within(int64_t value, int64_t min, int64_t max)
{
    return (min == 0 || value >= min) && (max == 0 || value <= max);
}

static void *range(struct model *m, const Etcdserverpb__RangeRequest *r)
{
    Etcdserverpb__RangeResponse *out =
        model_message(m->scratch, &etcdserverpb__range_response__descriptor);
    ARRAY(Mvccpb__KeyValue *) kvs = {0};
    /* Without an order or filter, etcd fetches one key more than the limit, and sorts only these.
     */
    bool all = r->limit <= 0 || r->sort_order != ORDER(NONE) || r->min_mod_revision != 0 ||
               r->max_mod_revision != 0 || r->min_create_revision != 0 ||
               r->max_create_revision != 0;
    int64_t revision = r->revision > 0 ? r->revision : model_now(m);
    MODEL_EACH_AT (key, m, MODEL_RANGE(r), revision) {
        const struct model_version *v = model_get(key, revision);
        out->count++;
        if (!r->count_only && (all || (int64_t)kvs.count <= r->limit) &&
            is_within(v->revision, r->min_mod_revision, r->max_mod_revision) &&
            is_within(v->create, r->min_create_revision, r->max_create_revision)) {
            *ARRAY_PUSH(m->scratch, kvs) = model_kv(m, v);
        }
    }
    sort_stable(kvs.items, kvs.count, sizeof(void *), by_target, &(struct sorting){m, r},
                m->scratch);
    out->more = r->limit > 0 && (int64_t)kvs.count > r->limit;
    out->kvs = kvs.items;
    out->n_kvs = out->more ? (size_t)r->limit : kvs.count;
    for (size_t i = 0; r->keys_only && i < kvs.count; i++) {
        kvs.items[i]->value.len = 0;
    }
    out->header = header(m);
    return out;
}

static void *put(struct model *m, const Etcdserverpb__PutRequest *r)
{
    Etcdserverpb__PutResponse *out =
        model_message(m->scratch, &etcdserverpb__put_response__descriptor);
    struct model_key *key = model_key(m, pb_slice(r->key));
    const struct model_version *old = model_get(key, model_now(m));
    struct model_version *v = model_change(m, key);
    v->create = old != NULL ? old->create : v->revision;
    v->version = old != NULL ? old->version + 1 : 1;
    v->lease = old != NULL && r->ignore_lease ? old->lease : r->lease;
    model_set_value(m, v,
                    old != NULL && r->ignore_value ? model_value(m, old) : pb_slice(r->value));
    model_attach(m, key, v->lease);
    out->prev_kv = old != NULL && r->prev_kv ? model_kv(m, old) : NULL;
    out->header = header(m);
    return out;
}

static void *delete_range(struct model *m, const Etcdserverpb__DeleteRangeRequest *r)
{
    Etcdserverpb__DeleteRangeResponse *out =
        model_message(m->scratch, &etcdserverpb__delete_range_response__descriptor);
    ARRAY(Mvccpb__KeyValue *) kvs = {0};
    int64_t revision = model_now(m);
    MODEL_EACH_AT (key, m, MODEL_RANGE(r), revision) {
        const struct model_version *old = model_get(key, revision);
        if (r->prev_kv) {
            *ARRAY_PUSH(m->scratch, kvs) = model_kv(m, old);
        }
        (void)model_change(m, key);
        out->deleted++;
    }
    out->prev_kvs = kvs.items;
    out->n_prev_kvs = kvs.count;
    out->header = header(m);
    return out;
}

void *model_apply(struct model *m, const Etcdserverpb__RequestOp *op)
{
    return op->request_case == OP_RANGE ? range(m, op->request_range)
           : op->request_case == OP_PUT ? put(m, op->request_put)
                                        : delete_range(m, op->request_delete_range);
}

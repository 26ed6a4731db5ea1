/* The second method: history/value_search.h searches for an order in which the values alone are
 * possible. It gets each step of a request as a request of its own. Keys are left out if they can
 * change in ways that it does not know: through leases, locks, or puts that keep the value. */
#include "base/fmt.h"
#include "base/hash.h"
#include "base/sort.h"
#include "history/value_search.h"
#include "keys.h"

/* The search may take STEPS steps, or STEPS_EACH for each request if that is more. Normal histories
 * take 5 steps for each request. */
#define STEPS      4000000
#define STEPS_EACH 16

struct values {
    struct verifier *verifier;
    struct history *history;
    ARRAY(uint32_t) calls; /* for each request of the history */
};

/* Returns the hash of a value, so that large ones need no memory. */
static struct slice digest(struct verifier *a, ProtobufCBinaryData value)
{
    uint8_t *bytes = mem_alloc(a->mem, sizeof(uint64_t));
    store_u64(bytes, hash64(value.data, value.len, 0));
    return slice_of(bytes, sizeof(uint64_t));
}

static bool is_left_out(struct verifier *a, struct model_range range)
{
    MODEL_EACH (key, &a->model, range) {
        if (key_of(key)->implicit) {
            return true;
        }
    }
    for (size_t i = 0; i < a->pendings->ranges.count; i++) {
        const struct pending_set *set = a->pendings->ranges.items[i];
        if (set->puts.count > 0 &&
            (model_covers(range, set->range.key) || model_covers(set->range, range.key))) {
            return true;
        }
    }
    return false;
}

static int by_key(const void *a, const void *b, void *ctx)
{
    (void)ctx;
    return slice_cmp(((const struct history_kv *)a)->key, ((const struct history_kv *)b)->key);
}

static void set_read(struct verifier *a, struct history_op *h, const struct view *view)
{
    struct history_kv *kvs = mem_zalloc(a->scratch, view->kv_count, sizeof(*kvs));
    h->kind = HISTORY_RANGE;
    h->partial = view->count != (int64_t)view->kv_count;
    h->kvs = kvs;
    for (size_t i = 0; i < view->kv_count; i++) {
        struct slice name = model_key(&a->model, pb_slice(view->kvs[i]->key))->name;
        if (!is_left_out(a, (struct model_range){.key = name})) {
            kvs[h->count++] =
                (struct history_kv){.key = name, .value = digest(a, view->kvs[i]->value)};
        }
    }
    sort_stable(kvs, h->count, sizeof(*kvs), by_key, NULL, a->scratch);
}

/* Marks a put as a compare-and-swap if its transaction requires a value of the key, or none. */
static void set_swap(struct verifier *a, struct history_op *h, const Etcdserverpb__TxnRequest *txn)
{
    const Etcdserverpb__Compare *c = txn->compare[0];
    if (c->result != ETCDSERVERPB__COMPARE__COMPARE_RESULT__EQUAL || c->range_end.len > 0 ||
        !slice_eq(pb_slice(c->key), h->key)) {
        return;
    }
    if (c->target_union_case != ETCDSERVERPB__COMPARE__TARGET_UNION_VALUE) {
        h->swap = c->target <= ETCDSERVERPB__COMPARE__COMPARE_TARGET__MOD && c->version == 0;
    } else if (c->target == ETCDSERVERPB__COMPARE__COMPARE_TARGET__VALUE) {
        h->swap = true;
        h->expected = digest(a, c->value);
    }
}

static void add_step(struct values *v, const struct exchange *x, const struct unpacked *u,
                     size_t step)
{
    struct verifier *a = v->verifier;
    const Etcdserverpb__RequestOp *op = u->steps.items[step];
    const Etcdserverpb__TxnRequest *txn = u->op->request_txn;
    struct model_range range = model_op_range(op);
    struct view view = view_of(op, u->results.count > 0 ? u->results.items[step] : NULL);
    struct history_op h = {.client = x->call->route->client->name,
                           .outcome = x->outcome == OUTCOME_OK ? HISTORY_OK : HISTORY_UNKNOWN,
                           .call_ns = x->call->sent_order,
                           .return_ns = x->call->end_order};
    if (range.key.len == 0 || !model_covers(range, range.key) ||
        (range.end.len == 0 && is_left_out(a, range))) {
        return;
    }
    h.key = model_key(&a->model, range.key)->name;
    h.end = range.end.len > 0 ? model_key(&a->model, range.end)->name : h.end;
    if (op->request_case == OP_PUT) {
        h.kind = HISTORY_PUT;
        h.value = digest(a, op->request_put->value);
        if (step == 1 && txn->n_compare > 0 && txn->n_success > 0 && txn->success[0] == op) {
            set_swap(a, &h, txn);
        }
    } else if (op->request_case == OP_DELETE) {
        h.kind = HISTORY_DELETE;
        bool counted = view.counted && (view.count == 0 || !is_left_out(a, range));
        h.count = counted ? (size_t)view.count : HISTORY_ANY_COUNT;
        h.outcome = x->call->method == METHOD_RESIGN ? HISTORY_UNKNOWN : h.outcome;
    } else if (view.counted && (view.count == 0 || (view.open == 0 && view.kv_count > 0))) {
        h.serializable = x->role == ROLE_LOCAL || op->request_range->revision > 0;
        set_read(a, &h, &view);
    } else {
        return;
    }
    (void)history_add(v->history, &h);
    *ARRAY_PUSH(a->mem, v->calls) = (uint32_t)(x - a->exchanges);
}

/* Replaces the put of a Campaign by the deletion that it may have made instead. */
static void resign(struct verifier *a, struct unpacked *u)
{
    Etcdserverpb__DeleteRangeRequest *deletion =
        model_message(a->scratch, &etcdserverpb__delete_range_request__descriptor);
    deletion->key = u->op->request_put->key;
    u->steps.items[0] = u->op = model_op(a->scratch, deletion);
}

void verifier_values(struct verifier *a)
{
    static const char *const alone[] = {"a second check that ignores revisions finds no violation",
                                        "a second check that ignores revisions confirms it",
                                        "a second check that ignores revisions was inconclusive"};
    struct responses_verdict *verdict = a->verdict;
    struct values v = {.verifier = a};
    struct value_search_limits limits = value_search_limits_default();
    struct value_search_verdict box;
    struct unpacked u;
    if (verdict->rule != NULL &&
        !slice_eq_str(rule_parts(verdict->rule).group, "linearizability")) {
        return;
    }
    v.history = history_borrowing(a->mem);
    a->stopped = false;
    VERIFIER_EACH (x, a) {
        if (may_have_effect(x) && !is_claim(x)) {
            verifier_unpack(a, x, &u);
            for (size_t i = 0; i < u.steps.count; i++) {
                add_step(&v, x, &u, i);
            }
        } else if (may_have_resigned(x)) {
            verifier_unpack(a, x, &u);
            resign(a, &u);
            add_step(&v, x, &u, 0);
        }
    }
    limits.steps = STEPS_EACH * v.calls.count > STEPS ? STEPS_EACH * v.calls.count : STEPS;
    value_search_check(v.history, &limits, &box);
    if (verdict->rule != NULL) {
        size_t len = strlen(verdict->text);
        fmt(verdict->text + len, sizeof(verdict->text) - len, "\n%s", alone[box.result]);
    } else if (box.result == VALUE_SEARCH_UNDECIDED) {
        verdict->skipped[RESPONSES_VALUES] = "the search for an order reached its limit";
    } else if (box.result == VALUE_SEARCH_REJECTS && v.calls.count > 0) {
        verifier_fail(a, RULE_NO_ORDER, exchange_at(a, v.calls.items[box.shown[0]]),
                      box.shown_count > 1 ? exchange_at(a, v.calls.items[box.shown[1]]) : NULL,
                      "no order of the requests explains the values in this response");
    } else if (v.calls.count > 0) {
        verifier_held(a, RULE_NO_ORDER);
    }
}

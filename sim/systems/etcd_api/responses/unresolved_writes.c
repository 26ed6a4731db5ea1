/* The writes that may have taken effect at an unknown revision, by key and by range. */
#include "base/duration.h"
#include "base/hash.h"
#include "keys.h"

/* A member waits at least so long for its own proposal (etcd, ServerConfig.ReqTimeout). */
#define PROPOSAL_TIMEOUT_NS (5 * SEC_NS)

static struct pending_set *set_of(struct verifier *a, struct model_range range)
{
    struct pendings *all = a->pendings;
    if (range.end.len == 0) {
        struct key *key = key_of(model_key(&a->model, range.key));
        if (key->pending == NULL) {
            key->pending = mem_zalloc(a->mem, 1, sizeof(*key->pending));
        }
        return key->pending;
    }
    for (size_t i = 0; i < all->ranges.count; i++) {
        struct pending_set *set = all->ranges.items[i];
        if (slice_eq(set->range.key, range.key) && slice_eq(set->range.end, range.end)) {
            return set;
        }
    }
    struct pending_set *set = mem_zalloc(a->mem, 1, sizeof(*set));
    set->range.key = copy_of(a, range.key);
    set->range.end = copy_of(a, range.end);
    *ARRAY_PUSH(a->mem, all->ranges) = set;
    return set;
}

static uint32_t sent(const struct pending_write *write)
{
    return write->call->by->call->sent_order;
}

static void add_write(struct verifier *a, struct pending_list *list, struct pending_write write)
{
    struct pending_write *at = ARRAY_PUSH(a->mem, *list);
    for (; at > list->items && sent(at - 1) > sent(&write); at--) {
        at[0] = at[-1];
    }
    *at = write;
}

static struct pending_call *add_call(struct verifier *a, const struct exchange *x)
{
    struct pending_call *call = mem_zalloc(a->mem, 1, sizeof(*call));
    *call = (struct pending_call){.by = x, .last = INT64_MAX, .ended = x->outcome == OUTCOME_OK};
    if (x->outcome != OUTCOME_OK || is_claim(x)) {
        *ARRAY_PUSH(a->mem, a->pendings->causes_ns) = x->call->sent_ns;
    }
    return call;
}

struct pending_call *pendings_add(struct verifier *a, const struct exchange *x,
                                  const struct model_steps *steps)
{
    struct pending_call *call = NULL;
    for (size_t i = 0; i < steps->count; i++) {
        const Etcdserverpb__RequestOp *op = steps->items[i];
        if (op->request_case != OP_PUT && op->request_case != OP_DELETE) {
            continue;
        }
        bool first = call == NULL;
        call = first ? add_call(a, x) : call;
        call->plain = first && op->request_case == OP_PUT;
        struct pending_set *set = set_of(a, model_op_range(op));
        struct pending_write write = {.call = call, .step = i};
        if (op->request_case == OP_PUT) {
            const Etcdserverpb__PutRequest *put = op->request_put;
            write.value_hash = hash64(put->value.data, put->value.len, 0);
            write.lease = put->lease;
            write.open =
                (put->ignore_value ? OPEN_VALUE : 0) | (put->ignore_lease ? OPEN_LEASE : 0);
            set->leased |= put->lease != 0;
        }
        add_write(a, op->request_case == OP_PUT ? &set->puts : &set->deletions, write);
    }
    return call;
}

/* A Lock or Campaign puts its key, and deletes it again if it fails. Without a lease and an answer,
 * only the beginning of the key is known. */
static void index_claim(struct verifier *a, const struct exchange *x, const struct unpacked *u)
{
    struct model_range range = model_op_range(u->op);
    if (u->op->request_put->lease == 0) {
        range = model_rivals(a->scratch, slice_of(range.key.ptr, range.key.len - strlen("/0")));
        struct pending_set *set = set_of(a, range);
        set->leased = true;
        add_write(a, &set->puts,
                  (struct pending_write){.call = add_call(a, x), .open = OPEN_VALUE | OPEN_LEASE});
    } else {
        struct pending_call *put = pendings_add(a, x, &u->steps);
        if (x->outcome == OUTCOME_OK && x->call->method == METHOD_LOCK) {
            put->last = x->revision;
        }
    }
    if (x->outcome != OUTCOME_OK) {
        add_write(a, &set_of(a, range)->deletions, (struct pending_write){.call = add_call(a, x)});
    }
}

void pendings_index_resignation(struct verifier *a, const struct exchange *x,
                                const struct unpacked *u)
{
    const struct model_range range = model_op_range(u->op);
    struct pending_call *call = mem_zalloc(a->mem, 1, sizeof(*call));
    /* The member responds after the deletion, or when it has given up waiting for it. */
    const bool ended = x->call->end_ns - x->call->sent_ns < PROPOSAL_TIMEOUT_NS;
    *call = (struct pending_call){.by = x, .last = INT64_MAX, .ended = ended};
    add_write(a, &set_of(a, range)->deletions, (struct pending_write){.call = call});
    *ARRAY_PUSH(a->mem, a->pendings->resignations) =
        (struct resignation){call, model_key(&a->model, range.key)};
}

static bool may_have_deleted(struct verifier *a, const struct resignation *r)
{
    const struct call *call = r->call->by->call;
    const int64_t last = verifier_ceiling(a, call->end_order);
    for (int64_t at = verifier_floor(a, call->sent_order); at <= last && at < a->newest; at++) {
        if (version_at(r->key, at) != NULL || key_doubt(a, r->key, at) & MAY_BE_PUT) {
            return pending_fits(a, r->call, at, a->newest);
        }
    }
    return false;
}

void pendings_add_resignation_causes(struct verifier *a)
{
    ARRAY_EACH (r, a->pendings->resignations) {
        if (may_have_deleted(a, r)) {
            *ARRAY_PUSH(a->mem, a->pendings->causes_ns) = r->call->by->call->sent_ns;
        }
    }
}

void pendings_index(struct verifier *a, const struct exchange *x, const struct unpacked *u)
{
    for (size_t i = 0; i < u->steps.count; i++) {
        const Etcdserverpb__PutRequest *put = u->steps.items[i]->request_put;
        if (u->steps.items[i]->request_case == OP_PUT && (put->lease != 0 || put->ignore_value)) {
            struct key *key = key_of(model_key(&a->model, pb_slice(put->key)));
            key->implicit = true;
            key->leased |= put->lease != 0;
            model_attach(&a->model, &key->base, put->lease);
        }
    }
    if (is_claim(x)) {
        index_claim(a, x, u);
    } else if (x->outcome == OUTCOME_UNKNOWN && u->op != NULL) {
        (void)pendings_add(a, x, &u->steps);
    }
}

bool pending_fits(const struct verifier *a, const struct pending_call *call, int64_t after,
                  int64_t until)
{
    const struct exchange *x = call->by;
    int64_t last = call->last < until ? call->last : until;
    if (call->ended && revision_at(a, last)->not_before > x->call->end_order) {
        last = verifier_ceiling(a, x->call->end_order);
    }
    int64_t gap = revision_at(a, last)->last_gap;
    return !call->placed && gap > after && gap >= call->first &&
           x->call->sent_order < revision_at(a, gap)->seen;
}

const struct pending_set *pendings_of(const struct verifier *a, struct model_key *key,
                                      size_t *cursor)
{
    while (*cursor < a->pendings->ranges.count) {
        const struct pending_set *set = a->pendings->ranges.items[(*cursor)++];
        if (model_covers(set->range, key->name)) {
            return set;
        }
    }
    return (*cursor)++ == a->pendings->ranges.count ? key_of(key)->pending : NULL;
}

/* Returns a call of the list that fits the gaps and is not `except`, or NULL. */
static struct pending_call *find(const struct verifier *a, const struct pending_list *list,
                                 int64_t after, int64_t until, const struct pending_call *except)
{
    for (size_t i = 0; i < list->count && sent(&list->items[i]) < revision_at(a, until)->seen;
         i++) {
        if (list->items[i].call != except && pending_fits(a, list->items[i].call, after, until)) {
            return list->items[i].call;
        }
    }
    return NULL;
}

unsigned pendings_doubt(const struct verifier *a, struct model_key *key, int64_t after,
                        int64_t until, struct pending_call **deleter)
{
    const struct pending_set *set;
    struct pending_call *first = NULL;
    unsigned doubt = 0;
    for (size_t cursor = 0; (set = pendings_of(a, key, &cursor)) != NULL;) {
        if (find(a, &set->puts, after, until, NULL) != NULL) {
            doubt |= MAY_BE_PUT | (set->leased ? MAY_BE_DELETED : 0);
        }
        first = first != NULL ? first : find(a, &set->deletions, after, until, NULL);
        if (first != NULL && find(a, &set->deletions, after, until, first) != NULL) {
            doubt |= MAY_BE_DELETED;
        }
    }
    *deleter = doubt & MAY_BE_DELETED ? NULL : first;
    return doubt | (first != NULL ? MAY_BE_DELETED : 0);
}

bool pendings_hide_keys(const struct verifier *a, struct model_range range, int64_t revision)
{
    for (size_t i = 0; i < a->pendings->ranges.count; i++) {
        const struct pending_set *set = a->pendings->ranges.items[i];
        if (find(a, &set->puts, 0, revision, NULL) != NULL &&
            (model_covers(range, set->range.key) || model_covers(set->range, range.key))) {
            return true;
        }
    }
    return a->other_writers && revision_at(a, revision)->gaps > 0;
}

/* If only one call can have made a revision, the model carries it out. Otherwise the revision is a
 * gap, and the model gets only the changes that answers show. */
#include "gaps.h"

#include "base/assert.h"
#include "base/hash.h"
#include "base/ordered.h"
#include "keys.h"
#include "leases.h"

/* Sets whether the model's next revision is a gap. */
static void set_gap(struct verifier *a, bool gap)
{
    struct revision *r = revision_at(a, a->model.revision + 1);
    r->last_gap = gap ? (uint32_t)a->model.revision + 1 : r[-1].last_gap;
    r->gaps = r[-1].gaps + gap;
}

static void carry_out(struct verifier *a, const struct exchange *x, const struct model_steps *steps)
{
    set_gap(a, false);
    revision_at(a, a->model.revision + 1)->writer = (uint32_t)(x - a->exchanges);
    for (size_t i = 0; i < steps->count; i++) {
        verifier_step(a, x, steps->items[i], NULL);
    }
}

/* The pending puts that agree with a clue. */
struct match {
    const struct pending_write *write;
    size_t count;
    bool plain;  /* none of their calls changes another key */
    bool named;  /* all of them know their key */
    bool undone; /* a later step of one of their calls deletes the key */
};

/* etcd accepts a transaction in which one nested transaction deletes what an earlier one has put.
 */
static bool is_deleted_later(struct verifier *a, struct model_key *key,
                             const struct pending_write *put)
{
    const struct pending_set *set;
    for (size_t cursor = 0; !put->call->plain && (set = pendings_of(a, key, &cursor)) != NULL;) {
        ARRAY_EACH (deletion, set->deletions) {
            if (deletion->call == put->call && deletion->step > put->step) {
                return true;
            }
        }
    }
    return false;
}

static struct match match_of(struct verifier *a, const struct clue *clue)
{
    struct match match = {.plain = true, .named = true};
    const struct pending_set *set;
    for (size_t cursor = 0; (set = pendings_of(a, clue->key, &cursor)) != NULL;) {
        ARRAY_EACH (put, set->puts) {
            unsigned open = put->open | clue->open;
            if ((open & OPEN_VALUE || put->value_hash == clue->value_hash) &&
                (open & OPEN_LEASE || put->lease == clue->lease) &&
                pending_fits(a, put->call, a->model.revision, a->model.revision + 1)) {
                match.write = put;
                match.count++;
                match.plain &= put->call->plain;
                match.named &= set->range.end.len == 0;
                match.undone |= is_deleted_later(a, clue->key, put);
            }
        }
    }
    return match;
}

static bool puts_value(struct verifier *a, const struct exchange *x, const struct clue *clue)
{
    struct unpacked u;
    verifier_unpack(a, x, &u);
    for (size_t i = 0; i < u.steps.count; i++) {
        const Etcdserverpb__PutRequest *put = u.steps.items[i]->request_put;
        if (u.steps.items[i]->request_case == OP_PUT &&
            slice_eq(pb_slice(put->key), clue->key->name) && !(clue->open & OPEN_VALUE) &&
            hash64(put->value.data, put->value.len, 0) == clue->value_hash) {
            return true;
        }
    }
    return false;
}

static void fail_clue(struct verifier *a, const struct clue *clue)
{
    long long revision = a->model.revision + 1;
    const struct exchange *source = NULL;
    const struct exchange *late = NULL;
    VERIFIER_EACH (x, a) {
        bool early = x->call->sent_order < revision_at(a, revision)->seen;
        if ((early ? x->outcome != OUTCOME_IGNORED : x->outcome == OUTCOME_UNKNOWN) &&
            puts_value(a, x, clue)) {
            *(early ? &source : &late) = x;
        }
    }
    if (source == NULL && late != NULL) {
        verifier_fail(a, RULE_REAL_TIME, clue->by, late,
                      "a response shows %s of revision %lld, whose put was sent only after that "
                      "revision had been returned",
                      verifier_key(a, clue->key->name), revision);
        return;
    }
    bool twice = source != NULL && may_have_effect(source);
    verifier_fail(a,
                  source == NULL ? RULE_PHANTOM
                  : twice        ? RULE_TWICE
                                 : RULE_REFUSED_TOOK_EFFECT,
                  clue->by, source, "a response shows %s of revision %lld, %s",
                  verifier_key(a, clue->key->name), revision,
                  source == NULL ? "which no request wrote"
                  : twice        ? "whose put took effect at another revision too"
                                 : "whose put was refused");
}

/* The way through a pending transaction to one of its puts. */
struct way {
    struct verifier *verifier;
    const Etcdserverpb__RequestOp *put;
    bool blocked;   /* a compare leads elsewhere */
    bool ambiguous; /* a branch beside the way is not known */
};

static bool leads_to(Etcdserverpb__RequestOp *const *ops, size_t count, const void *put)
{
    for (size_t i = 0; i < count; i++) {
        const Etcdserverpb__TxnRequest *txn = ops[i]->request_txn;
        if (ops[i] == put ||
            (ops[i]->request_case == OP_TXN && (leads_to(txn->success, txn->n_success, put) ||
                                                leads_to(txn->failure, txn->n_failure, put)))) {
            return true;
        }
    }
    return false;
}

static enum model_branch follow(void *data, const Etcdserverpb__TxnRequest *txn)
{
    struct way *way = data;
    enum model_branch branch = keys_branch(way->verifier, txn);
    branch &= leads_to(txn->success, txn->n_success, way->put)   ? BRANCH_SUCCESS
              : leads_to(txn->failure, txn->n_failure, way->put) ? BRANCH_FAILURE
                                                                 : BRANCH_BOTH;
    way->blocked |= branch == 0;
    way->ambiguous |= branch == BRANCH_BOTH;
    return branch;
}

/* Carries out the only call that explains a clue. Returns false if its steps are not known. */
static bool place(struct verifier *a, const struct clue *clue, const struct pending_write *put)
{
    struct pending_call *call = put->call;
    struct model_steps steps = {0};
    struct unpacked u;
    verifier_unpack(a, call->by, &u);
    struct way way = {.verifier = a, .put = u.steps.items[put->step]};
    call->first = call->last = a->model.revision + 1;
    model_steps(a->scratch, u.op, follow, &way, &steps);
    if (way.blocked) {
        verifier_fail(
            a, RULE_WRONG_COMPARE, clue->by, call->by,
            "a transaction put %s at revision %lld, although its compares choose the other branch",
            verifier_key(a, clue->key->name), (long long)call->first);
    } else if (!way.ambiguous) {
        call->placed = true;
        carry_out(a, call->by, &steps);
    }
    return call->placed;
}

/* The keys that an Unlock, Resign or LeaseRevoke deletes at the model's revision. */
struct removal {
    struct model_lease *lease;
    ARRAY(struct model_key *) keys; /* unless they were deleted before */
    bool vague;                     /* it may delete fewer or other keys */
};

static struct removal removal_of(struct verifier *a, const struct exchange *x,
                                 const struct unpacked *u)
{
    struct model *m = &a->model;
    struct removal removal = {0};
    if (x->call->method == METHOD_LEASE_REVOKE) {
        removal.lease = model_lease(m, ((Etcdserverpb__LeaseRevokeRequest *)u->request)->id);
        removal.vague = a->other_writers || lease_of(a, removal.lease->id)->anonymous;
        for (size_t i = 0; i < removal.lease->keys.count; i++) {
            struct model_key *key = removal.lease->keys.items[i];
            const struct version *v = version_at(key, m->revision);
            unsigned doubt = key_doubt(a, key, m->revision);
            if (doubt & MAY_BE_PUT || (v != NULL && v->open & OPEN_LEASE)) {
                removal.vague = true;
            } else if (v != NULL && v->base.lease == removal.lease->id) {
                removal.vague |= doubt != 0;
                *ARRAY_PUSH(a->scratch, removal.keys) = key;
            }
        }
    } else if (u->op != NULL) {
        struct model_key *key =
            model_key(m, model_op_range(u->steps.items[u->steps.count - 1]).key);
        enum model_branch branch =
            u->op->request_case == OP_TXN ? keys_branch(a, u->op->request_txn) : BRANCH_SUCCESS;
        removal.vague = branch == BRANCH_BOTH || key_doubt(a, key, m->revision) != 0;
        if (branch == BRANCH_SUCCESS && version_at(key, m->revision) != NULL) {
            *ARRAY_PUSH(a->scratch, removal.keys) = key;
        }
    }
    return removal;
}

void gaps_check_removal(struct verifier *a, const struct exchange *x, const struct unpacked *u)
{
    struct removal removal = removal_of(a, x, u);
    for (size_t i = 0; i < removal.keys.count; i++) {
        struct model_key *key = removal.keys.items[i];
        if (key_doubt(a, key, x->revision) == 0) {
            verifier_fail(a, removal.lease != NULL ? RULE_LEASE_KEYS : RULE_WRONG_COUNT, x,
                          writer_of(a, x->revision),
                          "a request had to delete %s, but created no revision",
                          verifier_key(a, key->name));
        }
        key_absent(a, x, key, x->revision);
    }
}

/* Carries out the removal if nothing else can have deleted its keys just before it. */
static bool place_removal(struct verifier *a, const struct exchange *x)
{
    struct unpacked u;
    verifier_unpack(a, x, &u);
    struct removal removal = removal_of(a, x, &u);
    ASSERT(removal.vague || removal.keys.count > 0);
    if (removal.vague || key_doubt(a, removal.keys.items[0], x->revision) &
                             ~(removal.lease != NULL ? MAY_BE_EXPIRED : 0U)) {
        return false;
    }
    carry_out(a, x, &u.steps);
    if (removal.lease != NULL) {
        model_revoke(&a->model, removal.lease);
    }
    return true;
}

/* Returns true if an answered removal has certainly made the next revision. Otherwise those that
 * may have made it become pending. */
static bool place_removals(struct verifier *a)
{
    uint32_t revision = (uint32_t)a->model.revision + 1;
    const struct revision *r = revision_at(a, revision);
    ARRAY(const struct exchange *) found = {0};
    struct unpacked u;
    for (struct exchange *x = exchange_at(a, r->readers); x != NULL; x = exchange_at(a, x->next)) {
        if (x->role == ROLE_REMOVER && x->call->sent_order < r->seen) {
            verifier_unpack(a, x, &u);
            struct removal removal = removal_of(a, x, &u);
            if (removal.vague || removal.keys.count > 0) {
                *ARRAY_PUSH(a->mem, found) = x;
            }
        }
    }
    bool placed = found.count == 1 && place_removal(a, found.items[0]);
    for (size_t i = 0; !placed && i < found.count; i++) {
        verifier_unpack(a, found.items[i], &u);
        struct pending_call *call = pendings_add(a, found.items[i], &u.steps);
        if (call != NULL) {
            call->first = call->last = revision;
        }
    }
    if (found.count == 0 && revision <= a->newest) {
        *ARRAY_PUSH(a->mem, a->pendings->unanswered) = revision;
    }
    mem_free(a->mem, found.items);
    return placed;
}

/* True if the transaction that made a put may have deleted the key afterwards. The log may lack
 * that transaction, and then only the responses can rule this out. */
static bool may_be_undone(struct verifier *a, const struct clue *put)
{
    return a->other_writers ? !put->survives : match_of(a, put).undone;
}

void gaps_fill(struct verifier *a, const struct clue *clues)
{
    bool complete = false; /* the revision has no other change than that of the only clue */
    set_gap(a, true);
    if (place_removals(a)) {
        return;
    }
    for (const struct clue *clue = clues; clue != NULL && !a->other_writers; clue = clue->next) {
        if (clue->deletion) {
            continue;
        }
        struct match match = match_of(a, clue);
        if (match.count == 0) {
            fail_clue(a, clue);
        }
        if (a->stopped || (match.count == 1 && match.named && place(a, clue, match.write))) {
            return;
        }
        key_of(clue->key)->leased |= !match.named;
        complete = match.plain && clues->next == NULL;
    }
    for (const struct clue *clue = clues; clue != NULL; clue = clue->next) {
        if (clue->deletion && (clue->opposite == NULL || !may_be_undone(a, clue->opposite))) {
            key_deleted(a, clue->by, clue->key);
        }
    }
    for (const struct clue *clue = clues; clue != NULL; clue = clue->next) {
        if (!clue->deletion) {
            struct version *v = version_of(model_change(&a->model, clue->key));
            v->base.version = 1;
            v->base.lease = clue->lease;
            v->open = (uint8_t)(OPEN_ORIGIN | OPEN_VALUE | clue->open);
            model_attach(&a->model, clue->key, clue->lease);
            bool undone = may_be_undone(a, clue);
            if (undone && clue->opposite != NULL) {
                (void)model_change(&a->model, clue->key);
            } else if (undone) {
                v->open |= OPEN_KEPT;
            }
        }
    }
    set_gap(a, !complete);
}

ORDER_BY(by_time, int64_t, *it)

void gaps_count(struct verifier *a)
{
    struct pendings *p = a->pendings;
    lease_book_add_causes(a);
    pendings_add_resignation_causes(a);
    sort_stable(p->causes_ns.items, p->causes_ns.count, sizeof(int64_t), by_time, NULL, a->mem);
    for (size_t i = 0; i < p->unanswered.count && !a->other_writers && !a->stopped; i++) {
        uint32_t revision = p->unanswered.items[i];
        if (i < p->causes_ns.count &&
            p->causes_ns.items[i] <= time_of(a, revision_at(a, revision)->seen)) {
            continue;
        }
        verifier_fail(
            a, RULE_PHANTOM, witness_of(a, revision), NULL,
            "no request wrote revision %u: up to it, the responses leave %zu revisions "
            "unexplained, and writes without a response and lease expiry can explain only %zu",
            revision, i + 1, i);
    }
}

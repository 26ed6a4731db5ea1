/* Clients that wait for a lock or an election. Without any fault, a member answers when all older
 * keys are gone, deletes the key of a client that gives up, and tells observers of each change of
 * the leader. */
#include "keys.h"
#include "pb/election.pb-c.h"

/* All requests of locks and elections that wait begin with the name. */
static struct model_range rivals_of(struct verifier *a, const struct exchange *x)
{
    const V3electionpb__LeaderRequest *request = call_request(x->call, a->scratch);
    return model_rivals(a->scratch, pb_slice(request->name));
}

static int64_t end_within(const struct responses_calm *calm, int64_t end_ns)
{
    return end_ns < calm->to_ns ? end_ns : calm->to_ns;
}

/* Returns the create revision of a key at a revision; 0 if it is absent, and -1 if that is not
 * known. */
static int64_t created_at(struct verifier *a, struct model_key *key, int64_t revision)
{
    const struct version *v = version_at(key, revision);
    if (key_doubt(a, key, revision) & MAY_BE_PUT || (v != NULL && v->open & OPEN_ORIGIN)) {
        return -1;
    }
    return v != NULL ? v->base.create : 0;
}

/* True if the key may be older than `own` at the revision `joined`, and may exist at a later one.
 */
static bool may_block(struct verifier *a, struct model_key *key, struct model_key *own,
                      int64_t joined, int64_t revision)
{
    int64_t own_created = created_at(a, own, joined);
    int64_t created = key != own ? created_at(a, key, joined) : 0;
    return created != 0 && (own_created <= 0 || created < own_created) &&
           created_at(a, key, revision) != 0;
}

/* The keys that exist come first, because there are far fewer of them than deleted ones. */
static bool may_be_blocked(struct verifier *a, struct model_range rivals, struct model_key *own,
                           int64_t joined, int64_t revision)
{
    if (pendings_hide_keys(a, rivals, revision)) {
        return true;
    }
    MODEL_EACH_AT (key, &a->model, rivals, joined) {
        if (may_block(a, key, own, joined, revision)) {
            return true;
        }
    }
    MODEL_EACH (key, &a->model, rivals) {
        if (may_block(a, key, own, joined, revision)) {
            return true;
        }
    }
    return false;
}

static void check_claim(struct verifier *a, const struct exchange *x)
{
    const struct responses_calm *calm = verifier_calm_of(a, x, x->call->sent_ns);
    if (calm == NULL) {
        return;
    }
    if (x->outcome == OUTCOME_OK && calm->to_ns - x->call->end_ns > 2 * verifier_patience_ns(a)) {
        verifier_held(a, RULE_LOCK_NOT_GRANTED);
    }
    int64_t joined_ns = x->call->sent_ns + verifier_patience_ns(a);
    /* The member gets the deletion of the last older key, and then reads twice. */
    int64_t due_ns =
        end_within(calm, x->call->end_ns) - verifier_patience_ns(a) - 2 * a->facts->delay_ns;
    if (due_ns <= joined_ns) {
        return;
    }
    int64_t joined = verifier_ceiling(a, verifier_order_at(a, joined_ns) + 1);
    int64_t revision = verifier_floor(a, verifier_order_at(a, due_ns) + 1);
    struct unpacked u;
    verifier_unpack(a, x, &u);
    if (revision < joined || u.op == NULL || u.op->request_put->lease == 0) {
        return;
    }
    struct model_key *own = model_key(&a->model, model_op_range(u.op).key);
    if (!may_be_blocked(a, rivals_of(a, x), own, joined, revision)) {
        verifier_fail(
            a, RULE_LOCK_NOT_GRANTED, x, witness_of(a, revision),
            "no key was older than %s at revision %lld, and its client waited for over an "
            "election timeout after that without any fault",
            verifier_key(a, own->name), (long long)revision);
    }
}

/* Returns a key of the range that certainly exists between these revisions, or NULL. */
static const struct model_key *lasting_key(struct verifier *a, struct model_range range,
                                           int64_t first, int64_t last)
{
    MODEL_EACH_AT (key, &a->model, range, first) {
        if (version_at(key, first) == version_at(key, last) &&
            !(key_doubt(a, key, last) & MAY_BE_GONE)) {
            return key;
        }
    }
    return NULL;
}

/* True if no other call can have created this version of the call's key. */
static bool is_put_only_by(struct verifier *a, const struct exchange *x, struct model_key *own,
                           const struct version *v)
{
    const struct exchange *writer = writer_of(a, v->base.create);
    return (writer == NULL || writer == x) && key_of(own)->pending->puts.count <= 1;
}

/* A client that gave up behind an older key has not won. If no other call can have put its key, the
 * member has to delete it, unless it lacks the permission by now. */
static void check_withdrawal(struct verifier *a, const struct exchange *x)
{
    const struct call *call = x->call;
    const struct responses_calm *calm = verifier_calm_of(a, x, call->sent_ns);
    if (calm == NULL || call->end != CALL_END_ABANDONED || call->route->user != NULL ||
        call->end_ns - call->sent_ns < verifier_patience_ns(a) ||
        call->end_ns > calm->to_ns - verifier_patience_ns(a)) {
        return;
    }
    uint32_t due = verifier_order_at(a, call->end_ns + verifier_patience_ns(a));
    int64_t revision = verifier_ceiling(a, due + 1);
    struct unpacked u;
    verifier_unpack(a, x, &u);
    if (u.op->request_put->lease == 0) {
        return;
    }
    struct model_key *own = model_key(&a->model, model_op_range(u.op).key);
    const struct version *v = version_at(own, revision);
    if (v == NULL) {
        verifier_held(a, RULE_LOCK_NOT_WITHDRAWN);
    }
    if (v == NULL || v->open & OPEN_ORIGIN || !is_put_only_by(a, x, own, v) ||
        key_doubt(a, own, revision) & MAY_BE_GONE ||
        pendings_hide_keys(a, rivals_of(a, x), revision) ||
        verifier_may_permit(a, x, model_op_range(u.op), due, 0, true)) {
        return;
    }
    int64_t noticed =
        verifier_ceiling(a, verifier_order_at(a, call->end_ns + a->facts->delay_ns) + 1);
    if (lasting_key(a, rivals_of(a, x), v->base.create - 1, noticed) != NULL) {
        verifier_fail(a, RULE_LOCK_NOT_WITHDRAWN, x, witness_of(a, revision),
                      "%s still existed an election timeout after its client had given up waiting, "
                      "without any fault",
                      verifier_key(a, own->name));
    }
}

/* A client is told that it has lost its place only if its key was deleted during the call. */
static void check_loss(struct verifier *a, const struct exchange *x)
{
    const struct call *call = x->call;
    const char *lost =
        call->method == METHOD_LOCK ? "mutex: session is expired" : "election: not leader";
    if (call->end != CALL_END_ERROR ||
        !slice_eq_str(call_bytes_read(call->answer, &(struct buf){.mem = a->scratch}), lost)) {
        return;
    }
    /* A call that may have put its key is part of every epoch, but only one has answered it. */
    const struct responses_facts *facts = a->facts;
    if (facts->epoch_count > 1 &&
        facts->epoch_of(facts->data, 0, call->route->endpoint, call->end_ns) != a->epoch) {
        return;
    }
    struct unpacked u;
    verifier_unpack(a, x, &u);
    if (u.op->request_put->lease == 0) {
        return;
    }
    int64_t last = verifier_ceiling(a, call->end_order);
    struct model_key *own = model_key(&a->model, model_op_range(u.op).key);
    const struct version *v = version_at(own, last);
    if (v == NULL || v->open & OPEN_ORIGIN || key_doubt(a, own, last) & MAY_BE_GONE) {
        return;
    }
    if (v->base.create <= verifier_floor(a, call->sent_order) || is_put_only_by(a, x, own, v)) {
        verifier_fail(a, RULE_WRONG_ERROR, x, NULL, "%s was not deleted during the call",
                      verifier_key(a, own->name));
    }
}

/* True if the leader's key of this response was certainly put again or deleted by a revision. */
static bool is_outdated(struct verifier *a, const struct call_message *m, int64_t revision)
{
    const V3electionpb__LeaderResponse *told = call_message_unpack(a->log, m, a->scratch);
    if (told->kv == NULL || revision < told->kv->mod_revision) {
        return false;
    }
    const struct version *v = version_at(model_key(&a->model, pb_slice(told->kv->key)), revision);
    return v == NULL || (v->base.revision > told->kv->mod_revision && !(v->open & OPEN_REVISION));
}

/* Checks the time from a response, or from the request if that is NULL, until `end_ns`. */
static void check_pause(struct verifier *a, const struct exchange *x,
                        const struct call_message *last, int64_t end_ns)
{
    int64_t from_ns = last != NULL ? last->at_ns : x->call->sent_ns;
    const struct responses_calm *calm = verifier_calm_of(a, x, from_ns);
    if (calm == NULL) {
        return;
    }
    end_ns = end_within(calm, end_ns);
    /* The member gets the deletion of the leader's key, and then reads. */
    int64_t due_ns = end_ns - verifier_patience_ns(a) - a->facts->delay_ns;
    if (due_ns <= from_ns) {
        return;
    }
    int64_t first = verifier_floor(a, verifier_order_at(a, due_ns) + 1);
    arena_empty(&a->arena);
    if (last != NULL && !is_outdated(a, last, first)) {
        return;
    }
    const struct model_key *key = lasting_key(
        a, rivals_of(a, x), first, verifier_ceiling(a, verifier_order_at(a, end_ns) + 1));
    if (key != NULL) {
        verifier_fail(
            a, RULE_WATCH_SILENT, x, witness_of(a, first),
            "an observer waited for over an election timeout without any fault, and was not "
            "told the leader of revision %lld, at which %s existed",
            (long long)first, verifier_key(a, key->name));
    }
}

static void check_observer(struct verifier *a, const struct exchange *x)
{
    const struct call_message *last = NULL;
    for (const struct call_message *m; (m = verifier_message(a, x, last)) != NULL; last = m) {
        check_pause(a, x, last, m->at_ns);
    }
    check_pause(a, x, last, x->call->end_ns);
}

void verifier_waiters(struct verifier *a)
{
    VERIFIER_EACH (x, a) {
        if (x->outcome == OUTCOME_IGNORED || x->inherited || a->other_writers) {
            continue;
        }
        if (is_claim(x)) {
            check_claim(a, x);
            check_withdrawal(a, x);
            check_loss(a, x);
        } else if (x->outcome == OUTCOME_STREAM && x->call->method == METHOD_OBSERVE) {
            check_observer(a, x);
        }
    }
}

/* The chunks of RangeStream. The journal merges those of a successful call into one response, which
 * the replay checks like that of a Range.
 *
 * A *partial* stream has ended early, usually before the header that tells its revision. Its client
 * may already have used the keys, so they have to fit one of the revisions that the call may read.
 * They are compared with the finished model, which learns nothing from them.
 *
 * If a known bug claims that the chunks of a stream do not fit together, each is checked in that
 * way by itself, as a read of the keys after the last key of the chunk before it. */
#include "base/hash.h"
#include "base/macros.h"
#include "deviation.h"
#include "keys.h"

static const char *chunk_problem(const Etcdserverpb__RangeResponse *chunk, bool follows_header)
{
    if (chunk == NULL) {
        return "is malformed or empty";
    }
    if (follows_header) {
        return "follows the chunk with the header";
    }
    if (chunk->header == NULL && (chunk->count != 0 || chunk->more)) {
        return "has `count` or `more`, but no header";
    }
    return NULL;
}

static bool has_claimed_steps(struct verifier *a, const struct exchange *x)
{
    const struct call_message *m = verifier_message(a, x, NULL);
    const Etcdserverpb__RangeResponse *first =
        m != NULL ? call_message_unpack(a->log, m, a->scratch) : NULL;
    return first != NULL && (first->header == NULL || first->more) &&
           deviation_is_claimed(a, &(struct deviation){DEVIATION_STREAM_IN_STEPS, .x = x});
}

bool verifier_chunks(struct verifier *a, const struct exchange *x)
{
    bool has_header = false;
    size_t number = 0;
    for (const struct call_message *m = NULL; (m = verifier_message(a, x, m)) != NULL;) {
        if (!m->received) {
            continue;
        }
        const Etcdserverpb__RangeResponse *chunk = call_message_unpack(a->log, m, a->scratch);
        const char *problem = chunk_problem(chunk, has_header);
        number++;
        verifier_held(a, RULE_STREAM_CHUNKS);
        if (problem != NULL) {
            verifier_fail(a, RULE_STREAM_CHUNKS, x, NULL, "chunk %zu %s", number, problem);
            return false;
        }
        has_header = chunk->header != NULL;
    }
    if (x->call->end == CALL_END_OK && !has_header) {
        verifier_fail(a, RULE_STREAM_CHUNKS, x, NULL, "a stream has succeeded without a header");
        return false;
    }
    return !has_claimed_steps(a, x);
}

struct partial {
    struct verifier *verifier;
    const struct exchange *x;
    const Etcdserverpb__RangeRequest *request;
    const Etcdserverpb__RangeResponse *merged;
    unsigned open;     /* the fields that it leaves out */
    uint32_t received; /* the order of its first chunk */
};

/* True if the request asks for all keys of its range, in ascending order. */
static bool is_plain(const Etcdserverpb__RangeRequest *r)
{
    return r->sort_target == ETCDSERVERPB__RANGE_REQUEST__SORT_TARGET__KEY &&
           r->sort_order != ETCDSERVERPB__RANGE_REQUEST__SORT_ORDER__DESCEND &&
           (r->min_mod_revision | r->max_mod_revision | r->min_create_revision |
            r->max_create_revision) == 0;
}

/* Returns why the key with this index is wrong at any revision, or NULL. */
static const char *key_problem(const struct partial *p, size_t i)
{
    const Etcdserverpb__RangeRequest *r = p->request;
    Mvccpb__KeyValue *const *kvs = p->merged->kvs;
    if (r->count_only || (r->limit > 0 && (int64_t)i >= r->limit) ||
        !model_covers(MODEL_RANGE(r), pb_slice(kvs[i]->key))) {
        return "beyond its range or limit";
    }
    if (i > 0 && is_plain(r) && slice_cmp(pb_slice(kvs[i - 1]->key), pb_slice(kvs[i]->key)) >= 0) {
        return "twice, or out of order";
    }
    return r->keys_only && kvs[i]->value.len > 0 ? "with its value, despite keys_only" : NULL;
}

/* One revision after `newest` stands for all that no header has shown. */
static int64_t modelled(const struct verifier *a, int64_t revision)
{
    return MIN(revision, a->newest + 1);
}

static bool is_version(const struct partial *p, const struct version *v, const Mvccpb__KeyValue *kv)
{
    unsigned open = p->open | v->open;
    return (open & OPEN_REVISION || v->base.revision == kv->mod_revision) &&
           (open & OPEN_ORIGIN ||
            (v->base.create == kv->create_revision && v->base.version == kv->version)) &&
           (open & OPEN_LEASE || v->base.lease == kv->lease) &&
           (open & OPEN_VALUE ||
            slice_eq(model_value(&p->verifier->model, &v->base), pb_slice(kv->value)));
}

/* True if a put without a response may have written `kv`, and no known change has replaced it by
 * this revision. */
static bool is_unanswered_put(const struct partial *p, struct model_key *key,
                              const Mvccpb__KeyValue *kv, int64_t revision)
{
    struct verifier *a = p->verifier;
    int64_t gap = modelled(a, kv->mod_revision);
    if (gap < 2 || gap > revision || revision_at(a, gap)->last_gap != gap ||
        model_versions_until(key, gap - 1) != model_versions_until(key, revision) ||
        !(key_doubt(a, key, revision) & MAY_BE_PUT)) {
        return false;
    }
    uint64_t value_hash = hash64(kv->value.data, kv->value.len, 0);
    const struct pending_set *set;
    for (size_t cursor = 0; (set = pendings_of(a, key, &cursor)) != NULL;) {
        ARRAY_EACH (put, set->puts) {
            unsigned open = p->open | put->open;
            if ((open & OPEN_VALUE || put->value_hash == value_hash) &&
                (open & OPEN_LEASE || put->lease == kv->lease) &&
                pending_fits(a, put->call, gap - 1, gap)) {
                return true;
            }
        }
    }
    return a->other_writers;
}

/* Returns the first key that the chunks show wrongly or leave out, if they are of this revision;
 * NULL: they fit. */
static const struct model_key *first_misfit(const struct partial *p, int64_t revision)
{
    struct verifier *a = p->verifier;
    struct model_range range = MODEL_RANGE(p->request);
    struct model_key *next =
        is_plain(p->request) ? model_first_at(&a->model, range, revision) : NULL;
    for (size_t i = 0; i < p->merged->n_kvs; i++) {
        const Mvccpb__KeyValue *kv = p->merged->kvs[i];
        struct model_key *key = model_key(&a->model, pb_slice(kv->key));
        for (; next != NULL && slice_cmp(next->name, key->name) <= 0;
             next = model_next_at(next, range, revision)) {
            if (next != key && !(key_doubt(a, next, revision) & MAY_BE_GONE)) {
                return next;
            }
        }
        const struct version *v = version_at(key, revision);
        if ((v == NULL || !is_version(p, v, kv)) && !is_unanswered_put(p, key, kv, revision)) {
            return key;
        }
    }
    bool is_complete = p->merged->header != NULL && !p->merged->more && !p->request->count_only;
    for (; is_complete && next != NULL; next = model_next_at(next, range, revision)) {
        if (!(key_doubt(a, next, revision) & MAY_BE_GONE)) {
            return next;
        }
    }
    return NULL;
}

/* Fails unless the chunks fit one of these revisions. Names the key up to which one fits. */
static void find_revision(const struct partial *p, int64_t first, int64_t last)
{
    struct verifier *a = p->verifier;
    struct slice furthest = slice_str("");
    for (int64_t revision = last; revision >= first; revision--) {
        const struct model_key *key = first_misfit(p, revision);
        if (key == NULL) {
            return;
        }
        furthest = slice_cmp(key->name, furthest) > 0 ? key->name : furthest;
    }
    verifier_fail(a, RULE_PARTIAL_STREAM, p->x, NULL,
                  "the keys of a stream up to %s fit no revision from %lld to %lld",
                  verifier_key(a, furthest), (long long)first, (long long)last);
}

static void check_revision(const struct partial *p)
{
    struct verifier *a = p->verifier;
    struct span span = verifier_span_between(
        a, p->request->serializable ? 0 : p->x->call->sent_order, p->received);
    int64_t wanted = modelled(a, p->request->revision);
    if (wanted > span.high / 2) {
        verifier_wrong_error(a, p->x, ERR_ETCD_FUTURE_REV);
    } else if (wanted > 0 && wanted < verifier_compacted(a, span, false)) {
        verifier_wrong_error(a, p->x, ERR_ETCD_COMPACTED);
    } else if (wanted > 0) {
        find_revision(p, wanted, wanted);
    } else {
        find_revision(p, span.low / 2, span.high / 2);
    }
}

static void check_keys(struct partial *p, const Etcdserverpb__RequestOp *op)
{
    struct verifier *a = p->verifier;
    p->open = view_of(op, p->merged).open;
    p->open |= verifier_omits_leases(a, p->x, op, p->merged) ? OPEN_LEASE : 0;
    verifier_held(a, RULE_PARTIAL_STREAM);
    for (size_t i = 0; i < p->merged->n_kvs; i++) {
        const char *problem = key_problem(p, i);
        if (problem != NULL) {
            verifier_fail(a, RULE_PARTIAL_STREAM, p->x, NULL, "a stream shows %s %s",
                          verifier_key(a, pb_slice(p->merged->kvs[i]->key)), problem);
            return;
        }
    }
    check_revision(p);
}

static void check_each_chunk(const struct partial *whole, const Etcdserverpb__RequestOp *op)
{
    struct verifier *a = whole->verifier;
    const Etcdserverpb__RangeResponse *all = whole->merged;
    if (all->header != NULL && !all->more && all->count != (int64_t)all->n_kvs) {
        verifier_fail(a, RULE_STREAM_CHUNKS, whole->x, NULL, "`count` is %lld after %zu keys",
                      (long long)all->count, all->n_kvs);
    }
    Etcdserverpb__RangeRequest rest = *whole->request;
    struct partial p = *whole;
    p.request = &rest;
    for (const struct call_message *m = NULL;
         !a->stopped && (m = verifier_message(a, p.x, m)) != NULL;) {
        p.merged = call_message_unpack(a->log, m, a->scratch);
        p.received = rest.revision < 0 ? m->order : whole->received;
        check_keys(&p, op);
        if (p.merged->n_kvs > 0) {
            struct buf next = {.mem = a->scratch};
            buf_add_slice(&next, pb_slice(p.merged->kvs[p.merged->n_kvs - 1]->key));
            buf_add_u8(&next, 0);
            rest.key = pb_bytes(buf_slice(&next));
        }
    }
}

static void check_stream(struct verifier *a, const struct exchange *x)
{
    struct unpacked u;
    verifier_unpack(a, x, &u);
    bool in_steps = has_claimed_steps(a, x);
    if (!in_steps && !is_partial_stream(x)) {
        return;
    }
    struct buf bytes = {.mem = a->scratch};
    ProtobufCMessage *merged = NULL;
    call_merge_chunks(a->log, x->call, &bytes);
    if (pb_unpack(a->scratch, call_response_type(METHOD_RANGE_STREAM), buf_slice(&bytes),
                  &pb_limits_response, &merged) != 0) {
        verifier_fail(a, RULE_STREAM_CHUNKS, x, NULL, "the chunks cannot be merged");
        return;
    }
    struct partial p = {.verifier = a,
                        .x = x,
                        .request = u.request,
                        .merged = (const Etcdserverpb__RangeResponse *)merged,
                        .received = verifier_message(a, x, NULL)->order};
    if (in_steps) {
        check_each_chunk(&p, u.op);
    } else {
        check_keys(&p, u.op);
    }
    if (!a->stopped && p.merged->n_kvs > 0 &&
        !verifier_may_permit(a, x, MODEL_RANGE(p.request), p.received, 0, false)) {
        verifier_fail(a, RULE_AUTH_PERMITTED, x, NULL,
                      "a stream shows keys of a range that its client may not read");
    }
}

void verifier_partial_streams(struct verifier *a)
{
    VERIFIER_EACH (x, a) {
        if (x->call->method == METHOD_RANGE_STREAM && x->outcome != OUTCOME_IGNORED &&
            x->outcome != OUTCOME_OK) {
            check_stream(a, x);
        }
    }
}

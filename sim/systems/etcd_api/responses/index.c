/* Reads each call once, and decides what it means for the epoch that is checked. */
#include "fields.h"
#include "keys.h"
#include "leases.h"
#include "pb/election.pb-c.h"
#include "pb/lock.pb-c.h"

const struct call_message *verifier_message(const struct verifier *a, const struct exchange *x,
                                            const struct call_message *previous)
{
    uint32_t next = previous != NULL ? previous->next : x->call->first_message;
    return next != CALL_NONE ? &a->log->messages.items[next] : NULL;
}

static void pair_steps(struct verifier *a, struct unpacked *u, const Etcdserverpb__RequestOp *op,
                       void *result)
{
    *ARRAY_PUSH(a->scratch, u->steps) = op;
    *ARRAY_PUSH(a->scratch, u->results) = result;
    if (op->request_case != OP_TXN) {
        return;
    }
    const Etcdserverpb__TxnRequest *txn = op->request_txn;
    const Etcdserverpb__TxnResponse *answer = result;
    Etcdserverpb__RequestOp **ops = answer->succeeded ? txn->success : txn->failure;
    u->misshapen |= answer->n_responses != (answer->succeeded ? txn->n_success : txn->n_failure);
    for (size_t i = 0; !u->misshapen && i < answer->n_responses; i++) {
        /* The cases of both unions have the same numbers, and all members are pointers. */
        const Etcdserverpb__ResponseOp *inner = answer->responses[i];
        u->misshapen =
            (int)inner->response_case != (int)ops[i]->request_case || inner->response_case == 0;
        if (!u->misshapen) {
            pair_steps(a, u, ops[i], inner->response_range);
        }
    }
}

/* Sets the lease of a successful Lock or Campaign without one to that which the server granted. */
static void adopt_lease(const struct exchange *x, const struct unpacked *u, const void *answer)
{
    if (x->call->method == METHOD_CAMPAIGN) {
        V3electionpb__CampaignRequest *request = u->request;
        const V3electionpb__CampaignResponse *response = answer;
        if (request->lease == 0 && response->leader != NULL) {
            request->lease = response->leader->lease;
        }
        return;
    }
    V3lockpb__LockRequest *request = u->request;
    struct slice key = pb_slice(((const V3lockpb__LockResponse *)answer)->key);
    uint64_t id;
    if (request->lease == 0 && slice_hex_to_u64(slice_from(key, request->name.len + 1), &id) == 0) {
        request->lease = (int64_t)id;
    }
}

void verifier_unpack(struct verifier *a, const struct exchange *x, struct unpacked *u)
{
    arena_empty(&a->arena);
    *u = (struct unpacked){.request = call_request(x->call, a->scratch)};
    if (u->request == NULL) {
        return;
    }
    u->response = x->outcome == OUTCOME_OK ? call_response(x->call, a->scratch) : NULL;
    /* The lease is also known if a new cluster epoch may have lost the call. */
    const void *answer = is_claim(x) ? call_response(x->call, a->scratch) : NULL;
    if (answer != NULL) {
        adopt_lease(x, u, answer);
    }
    u->op = model_op(a->scratch, u->request);
    if (u->response != NULL && is_kv(x)) {
        pair_steps(a, u, u->op, u->response);
    } else if (u->op != NULL) {
        model_steps(a->scratch, u->op, NULL, NULL, &u->steps);
    }
}

static enum role role_of(const struct exchange *x, const struct unpacked *u)
{
    for (size_t i = 0; i < u->results.count; i++) {
        const Etcdserverpb__DeleteRangeResponse *deletion = u->results.items[i];
        if (u->steps.items[i]->request_case == OP_PUT ||
            (u->steps.items[i]->request_case == OP_DELETE && deletion->deleted > 0)) {
            return ROLE_WRITER;
        }
    }
    switch (x->call->method) {
    case METHOD_PROCLAIM: return ROLE_WRITER;
    case METHOD_LEASE_REVOKE:
    case METHOD_UNLOCK:
    case METHOD_RESIGN: return ROLE_REMOVER;
    case METHOD_LEASE_GRANT:
    case METHOD_LEADER: return ROLE_READER;
    case METHOD_COMPACT:
    case METHOD_LOCK:
    case METHOD_CAMPAIGN:
    case METHOD_AUTHENTICATE: return ROLE_BOUNDED;
    default:
        return is_auth(x) || (is_kv(x) && !model_is_serializable(u->op)) ? ROLE_READER : ROLE_LOCAL;
    }
}

/* Decides what an answer of the epoch `other` means here. An epoch inherits the changes of its
 * ancestors up to a revision. Changes that make no revision are in doubt at that very revision. */
static void inherit(const struct verifier *a, struct exchange *x, size_t other, int64_t revision)
{
    int64_t kept = INT64_MAX;
    size_t epoch = a->epoch;
    for (; epoch != other && epoch != 0; epoch = a->facts->epochs[epoch].parent) {
        const struct responses_epoch *e = &a->facts->epochs[epoch];
        kept = x->call->sent_ns > e->began_ns ? -1 : e->kept < kept ? e->kept : kept;
    }
    bool reads = x->role == ROLE_LOCAL || x->call->method == METHOD_LEADER ||
                 (is_kv(x) && x->role != ROLE_WRITER);
    x->inherited = true;
    if (epoch != other || kept < 0 || x->outcome != OUTCOME_OK || reads ||
        (revision > kept && x->role != ROLE_BOUNDED)) {
        x->outcome = OUTCOME_IGNORED;
    } else if (revision >= kept && x->role != ROLE_WRITER) {
        x->outcome = OUTCOME_UNKNOWN;
    }
}

static void find_epoch(struct verifier *a, struct exchange *x,
                       const Etcdserverpb__ResponseHeader *header)
{
    const struct responses_facts *facts = a->facts;
    if (facts->epoch_count == 1) {
        return;
    }
    size_t epoch = facts->epoch_of(facts->data, header != NULL ? header->member_id : 0,
                                   x->call->route->endpoint, x->call->sent_ns);
    if (epoch == SIZE_MAX) {
        a->verdict->skipped[RESPONSES_ERRORS] =
            "it is not known which cluster epoch gave a response";
        x->outcome = x->outcome == OUTCOME_OK ? OUTCOME_UNKNOWN : OUTCOME_IGNORED;
    } else if (epoch != a->epoch) {
        inherit(a, x, epoch, header != NULL ? header->revision : 0);
    }
}

static void index_stream(struct verifier *a, struct exchange *x)
{
    for (const struct call_message *m = NULL;
         !a->stopped && (m = verifier_message(a, x, m)) != NULL;) {
        if (!m->received) {
            continue;
        }
        arena_empty(&a->arena);
        void *response = call_message_unpack(a->log, m, a->scratch);
        const Etcdserverpb__ResponseHeader *header = response != NULL ? *header_of(response) : NULL;
        if (x->member == 0) {
            find_epoch(a, x, header);
        }
        if (x->outcome == OUTCOME_IGNORED) {
            return;
        }
        verifier_header(a, x, header, m->order);
        a->verdict->checked++;
    }
}

static void index_answer(struct verifier *a, struct exchange *x, const struct unpacked *u)
{
    const Etcdserverpb__ResponseHeader *header =
        u->response != NULL ? *header_of(u->response) : NULL;
    enum call_method method = x->call->method;
    /* The member list of the gRPC proxy has the proxies. */
    bool lists_proxies = method == METHOD_MEMBER_LIST && x->call->route->proxied;
    if (header == NULL && (method == METHOD_DEFRAGMENT || method == METHOD_MOVE_LEADER ||
                           method == METHOD_ALARM || lists_proxies)) {
        x->outcome = OUTCOME_IGNORED; /* etcd's answer has no header */
        return;
    }
    find_epoch(a, x, header);
    if (x->outcome != OUTCOME_OK) {
        return;
    }
    verifier_header(a, x, header, x->call->end_order);
    verifier_held(a, RULE_WRONG_FIELD);
    if (u->misshapen) {
        verifier_fail(a, RULE_WRONG_FIELD, x, NULL,
                      "the responses of a transaction are not those of the branch that it names");
    }
}

static enum outcome outcome_of(const struct call *call)
{
    if (call->method == METHOD_SNAPSHOT) {
        return OUTCOME_IGNORED; /* it has no revision; maintenance.c checks the stream */
    }
    if (call->method == METHOD_WATCH || call->method == METHOD_LEASE_KEEP_ALIVE ||
        call->method == METHOD_OBSERVE) {
        return OUTCOME_STREAM;
    }
    return call->end == CALL_END_OK            ? OUTCOME_OK
           : call->end == CALL_END_UNPROCESSED ? OUTCOME_REFUSED
                                               : OUTCOME_UNKNOWN;
}

static void index_call(struct verifier *a, struct exchange *x)
{
    struct unpacked u;
    x->outcome = outcome_of(x->call);
    verifier_unpack(a, x, &u);
    if (u.request == NULL) {
        x->outcome = OUTCOME_IGNORED; /* the server cannot read it either */
        return;
    }
    if (x->call->method == METHOD_RANGE_STREAM && !verifier_chunks(a, x)) {
        x->outcome = a->stopped ? OUTCOME_IGNORED : OUTCOME_UNKNOWN;
        find_epoch(a, x, NULL);
        return;
    }
    x->role = role_of(x, &u);
    if (x->outcome == OUTCOME_STREAM) {
        index_stream(a, x);
    } else if (x->outcome == OUTCOME_OK) {
        index_answer(a, x, &u);
    }
    if (x->outcome != OUTCOME_IGNORED && x->call->end == CALL_END_ERROR) {
        verifier_classify(a, x);
    }
    if (x->outcome == OUTCOME_FAILED || is_partial_stream(x)) {
        find_epoch(a, x, NULL);
    }
    a->verdict->checked +=
        !x->inherited && (x->outcome == OUTCOME_OK || x->outcome == OUTCOME_FAILED);
    if ((x->outcome == OUTCOME_FAILED || x->outcome == OUTCOME_REFUSED) && is_kv(x) &&
        call_may_change(x->call) && !a->other_writers) {
        verifier_held(a, RULE_REFUSED_TOOK_EFFECT);
    }
    /* An error has no revision, so a later epoch may inherit the deletion. */
    if (!a->stopped && may_have_resigned(x)) {
        pendings_index_resignation(a, x, &u);
    }
    if (a->stopped || !may_have_effect(x)) {
        return;
    }
    if (x->call->method == METHOD_COMPACT) {
        *ARRAY_PUSH(a->mem, a->compactions) =
            (struct compaction){x, ((Etcdserverpb__CompactionRequest *)u.request)->revision};
    }
    pendings_index(a, x, &u);
}

static void set_order(struct verifier *a, uint32_t order, size_t call, int64_t time_ns)
{
    if (order != CALL_NONE) {
        a->call_at[order] = (uint32_t)call;
        a->time_at[order] = time_ns;
    }
}

/* The orders of calls that were left out of the log belong to one of them, and take no time. */
static void fill_orders(struct verifier *a, size_t unsent)
{
    for (uint32_t order = 1; order < a->orders; order++) {
        if (a->call_at[order] == CALL_NONE) {
            set_order(a, order, unsent, a->time_at[order - 1]);
        }
    }
}

void verifier_index(struct verifier *a)
{
    const struct call_log *log = a->log;
    a->orders = log->order + 1;
    a->exchanges = mem_zalloc(a->mem, log->calls.count, sizeof(*a->exchanges));
    a->call_at = mem_zalloc(a->model.history, (size_t)a->orders + 1, sizeof(*a->call_at));
    a->time_at = mem_zalloc(a->model.history, (size_t)a->orders + 1, sizeof(*a->time_at));
    memset(a->call_at, 0xff, a->orders * sizeof(*a->call_at)); /* CALL_NONE */
    size_t unsent = 0;
    for (size_t i = 0; i < log->calls.count; i++) {
        const struct call *call = a->exchanges[i].call = &log->calls.items[i];
        unsent = call->sent_order == CALL_NONE ? i : unsent;
        set_order(a, call->sent_order, i, call->sent_ns);
        set_order(a, call->end_order, i, call->end_ns);
    }
    ARRAY_EACH (m, log->messages) {
        set_order(a, m->order, m->call, m->at_ns);
    }
    set_order(a, 0, CALL_NONE, INT64_MIN);
    fill_orders(a, unsent);
    set_order(a, a->orders, CALL_NONE, a->time_at[a->orders - 1]);
    VERIFIER_EACH (x, a) {
        if (x->call->sent_order != CALL_NONE) {
            index_call(a, x);
        }
    }
}

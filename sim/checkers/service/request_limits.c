/* Requests that have succeeded although a limit of their member forbids it, and answers that
 * report work which the member has not done. The model of the API has neither limits nor members.
 */
#include "base/duration.h"
#include "base/text.h"
#include "impl.h"
#include "journal/incident.h"
#include "journal/symptom.h"
#include "pb/rpc.pb-c.h"

/* What etcd's estimate adds to the key and value of a put. */
#define PUT_OVERHEAD_BYTES 256

struct enforcing {
    const struct facts *facts;
    struct journal *journal;
    /* The highest values that a member has. */
    uint64_t request_bytes;
    uint64_t txn_ops;
    uint64_t quota_bytes;
    int64_t token_ns; /* 0: not known */
    bool signs_tokens;
    size_t known_failures; /* 1 once quota-ignores-nested-txn is reported; the check continues */
};

/* What the limits count of a request. */
struct weight {
    uint64_t ops;       /* on the path of nested transactions that has the most */
    uint64_t cost;      /* of the puts of the branches that cost the most */
    uint64_t flat_cost; /* the same without nested transactions, as older etcd counts it */
    bool writes;
};

static uint64_t larger(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static struct weight weight_of_put(const Etcdserverpb__PutRequest *put)
{
    uint64_t cost = PUT_OVERHEAD_BYTES + put->key.len + put->value.len;
    return (struct weight){.cost = cost, .flat_cost = cost, .writes = true};
}

static struct weight weight_of_txn(const Etcdserverpb__TxnRequest *txn)
{
    struct weight all = {0};
    uint64_t costs[2] = {0, 0};
    uint64_t flat_costs[2] = {0, 0};
    for (size_t i = 0; i < txn->n_success + txn->n_failure; i++) {
        bool fails = i >= txn->n_success;
        const Etcdserverpb__RequestOp *op =
            fails ? txn->failure[i - txn->n_success] : txn->success[i];
        struct weight own = {0};
        switch (op->request_case) {
        case ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_PUT:
            own = weight_of_put(op->request_put);
            flat_costs[fails] += own.cost;
            break;
        case ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_TXN:
            own = weight_of_txn(op->request_txn);
            break;
        case ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_DELETE_RANGE: own.writes = true; break;
        default: break;
        }
        costs[fails] += own.cost;
        all.ops = larger(all.ops, own.ops);
        all.writes = all.writes || own.writes;
    }
    all.ops += larger(txn->n_compare, larger(txn->n_success, txn->n_failure));
    all.cost = larger(costs[0], costs[1]);
    all.flat_cost = larger(flat_costs[0], flat_costs[1]);
    return all;
}

static struct weight weight_of(struct mem *mem, const struct call *call)
{
    void *request = call_request(call, mem);
    struct weight weight = call->method == METHOD_TXN   ? weight_of_txn(request)
                           : call->method == METHOD_PUT ? weight_of_put(request)
                                                        : (struct weight){.writes = true};
    pb_free(mem, request);
    return weight;
}

static void check_quota(struct enforcing *e, const struct call *call, struct weight weight)
{
    size_t member = member_of(e->journal, call);
    if (member == SIZE_MAX || weight.cost == 0) {
        return;
    }
    uint64_t bytes =
        facts_are_polled(e->facts)
            ? facts_database_during(e->facts, member, call->sent_ns, call->end_ns).least_bytes
            : facts_key_space_during(e->facts, member, call->sent_ns, call->end_ns).least_bytes;
    if (bytes + weight.cost < e->quota_bytes) {
        return;
    }
    struct bug_match match = {0};
    bool is_nested = weight.flat_cost == 0 || bytes + weight.flat_cost < e->quota_bytes;
    if (is_nested && e->journal->system->claim != NULL) {
        const struct symptom s = {SYMPTOM_NESTED_OVER_QUOTA, .member = member, .call = call,
                                  .flat_cost = weight.flat_cost};
        match = e->journal->system->claim(e->journal, &s);
    }
    if (match.bug != NULL && e->known_failures > 0) {
        return;
    }
    const char *text = text_printf(
        e->journal->mem, "the keys had %llu bytes, the request costs %llu, and the quota is %llu",
        (unsigned long long)bytes, (unsigned long long)weight.cost,
        (unsigned long long)e->quota_bytes);
    fail_member_answer(e->journal, call, RULE_QUOTA, text)->match = match;
    if (match.bug != NULL) {
        e->known_failures++;
    }
}

static void check_write(struct enforcing *e, const struct call *call)
{
    uint64_t bytes = call_bytes_length(call->request);
    /* An operation takes at least two bytes. */
    bool may_have_many = call->method == METHOD_TXN && bytes / 2 > e->txn_ops;
    struct weight weight = {0};
    if (bytes > e->request_bytes || may_have_many || e->quota_bytes != FLAG_NO_LIMIT) {
        weight = weight_of(e->journal->mem, call);
    }
    if (weight.writes && bytes > e->request_bytes) {
        fail_member_answer(
            e->journal, call, RULE_LIMITS,
            text_printf(e->journal->mem,
                        "the request has %llu bytes, and --max-request-bytes is %llu",
                        (unsigned long long)bytes, (unsigned long long)e->request_bytes));
    } else if (weight.ops > e->txn_ops) {
        fail_member_answer(
            e->journal, call, RULE_LIMITS,
            text_printf(e->journal->mem,
                        "the transaction has %llu operations, and --max-txn-ops is %llu",
                        (unsigned long long)weight.ops, (unsigned long long)e->txn_ops));
    } else if (e->quota_bytes != FLAG_NO_LIMIT) {
        check_quota(e, call, weight);
    }
}

/* Only a request beyond a limit puts that limit to the test. */
static void count_refusal(struct enforcing *e, const struct call *call)
{
    struct slice error = error_of(e->journal, call);
    if (slice_eq_str(error, err_text(ERR_ETCD_TOO_LARGE)) ||
        slice_eq_str(error, err_text(ERR_ETCD_TOO_MANY_OPS))) {
        rule_held(e->journal, RULE_LIMITS);
    } else if (e->quota_bytes != FLAG_NO_LIMIT &&
               slice_eq_str(error, err_text(ERR_ETCD_NO_SPACE))) {
        rule_held(e->journal, RULE_QUOTA);
    }
}

static void check_compaction(struct enforcing *e, const struct call *call)
{
    size_t member = member_of(e->journal, call);
    Etcdserverpb__CompactionRequest *request = call_request(call, e->journal->mem);
    revision_t revision = request->revision;
    bool physical = request->physical;
    pb_free(e->journal->mem, &request->base);
    if (!physical || member == SIZE_MAX) {
        return;
    }
    if (facts_key_space_during(e->facts, member, call->sent_ns, call->end_ns).most_removed <=
        revision) {
        fail_member_answer(e->journal, call, RULE_COMPACTION_ENDS,
                           "a physical compaction returned before its records were removed");
    } else {
        rule_held(e->journal, RULE_COMPACTION_ENDS);
    }
}

/* Tokens ----------------------------------------------------------------------------------------*/

static void read_token_flags(struct enforcing *e)
{
    const struct journal *journal = e->journal;
    e->signs_tokens = !flag_is_default(journal, "auth-token");
    if (!e->signs_tokens) {
        uint64_t seconds = flag_highest(journal, "auth-token-ttl");
        e->token_ns = seconds <= INT32_MAX ? (int64_t)seconds * SEC_NS : 0;
        if (e->token_ns != 0) {
            e->token_ns += journal->system->token_sweep_ns;
        }
        return;
    }
    const char *kind = flag_common(journal, "auth-token").text;
    const char *ttl =
        kind != NULL && slice_starts_with(slice_str(kind), "jwt") ? strstr(kind, ",ttl=") : NULL;
    if (ttl != NULL &&
        duration_parse(slice_of(ttl + 5, strcspn(ttl + 5, ",")), &e->token_ns) == 0) {
        e->token_ns += SEC_NS; /* a member rounds the time that is left */
    }
}

/* Returns by when the member has last renewed the token of the call; NOT_YET_NS: that is not known,
 * or authentication may be disabled, so that the token is ignored. */
static int64_t token_used_ns(const struct enforcing *e, const struct call *call, size_t member)
{
    const struct call_log *log = &e->journal->calls;
    const struct call *login = &log->calls.items[call->route->login];
    int64_t used_ns = login->end_ns + e->facts->limits.state_known_ns;
    for (const struct call *other = log->calls.items;
         other < log->calls.items + log->calls.count && other->queued_ns <= call->end_ns; other++) {
        if (other->method == METHOD_AUTH_DISABLE &&
            (other->end != CALL_END_OK || other->end_ns >= login->sent_ns) &&
            other->status != GRPC_PERMISSION_DENIED) {
            return NOT_YET_NS;
        }
        if (!e->signs_tokens && other != call && other->route->user != NULL &&
            other->route->login == call->route->login && member_of(e->journal, other) == member) {
            /* A request that its client has given up may still be on its way. */
            const int64_t arrived_ns = other->end == CALL_END_ABANDONED
                                           ? facts_app_arrived_by(e->facts, other, other->end_ns)
                                           : other->end_ns;
            used_ns = MAX(used_ns, arrived_ns);
        }
    }
    return used_ns;
}

/* `last` has the latest call on each route, that is with one token at one member. */
static void check_token(struct enforcing *e, struct call *call, struct map *last)
{
    const struct facts *facts = e->facts;
    const struct call *login = &e->journal->calls.calls.items[call->route->login];
    const struct call *before = map_put(last, (uint64_t)(uintptr_t)call->route, call);
    int64_t limit_ns = limits_with_drift_ns(e->token_ns) + facts->limits.write_ns;
    before = before != NULL && !e->signs_tokens ? before : login;
    if (call->method > METHOD_TXN || call->sent_ns - before->end_ns <= limit_ns) {
        return;
    }
    if (call->end != CALL_END_OK && call->status != GRPC_UNAUTHENTICATED) {
        return;
    }
    int64_t since_ns = login->sent_ns - facts_lag_ns(facts, call->end_ns);
    size_t member = member_of(e->journal, call);
    int64_t used_ns = member != SIZE_MAX ? token_used_ns(e, call, member) : NOT_YET_NS;
    if (used_ns >= call->sent_ns - limit_ns ||
        !rule_needs(e->journal, RULE_TOKEN_EXPIRES, NEED_SOUND_CLOCKS,
                    !facts_had(facts, SHIFTS_CLOCK, call->end_ns)) ||
        !rule_needs(e->journal, RULE_TOKEN_EXPIRES, NEED_ORDINARY,
                    !facts_had(facts, SLOWS_MEMBER, call->end_ns)) ||
        !rule_needs(e->journal, RULE_TOKEN_EXPIRES, NEED_SOUND_LINKS,
                    !facts_client_fault(facts, member, since_ns, call->end_ns)) ||
        prompt_during(facts, member, login->sent_ns, call->end_ns) == NULL) {
        return;
    }
    if (call->end != CALL_END_OK) {
        rule_held(e->journal, RULE_TOKEN_EXPIRES);
        return;
    }
    fail_member_answer(e->journal, call, RULE_TOKEN_EXPIRES,
                       "the token of the request had expired");
}

static void check_tokens(struct enforcing *e)
{
    const struct call_log *log = &e->journal->calls;
    struct map last;
    map_init(&last, e->journal->mem);
    read_token_flags(e);
    size_t failures = e->journal->failures.count;
    for (size_t i = 0; i < log->calls.count && e->journal->failures.count == failures; i++) {
        struct call *call = &log->calls.items[i];
        if (call->route->login != CALL_NONE && rule_applies(e->journal, RULE_TOKEN_EXPIRES) &&
            rule_needs(e->journal, RULE_TOKEN_EXPIRES, NEED_USUAL_FLAGS, e->token_ns != 0)) {
            check_token(e, call, &last);
        }
    }
    map_fini(&last);
}

/* No run is large enough to reach the default quota. */
static uint64_t checked_quota(struct journal *journal)
{
    static const char flag[] = "quota-backend-bytes";
    if (!flag_is_lowered(journal, flag) || !rule_applies(journal, RULE_QUOTA)) {
        return FLAG_NO_LIMIT;
    }
    uint64_t bytes = flag_highest(journal, flag);
    return rule_needs(journal, RULE_QUOTA, NEED_USUAL_FLAGS, bytes < flag_default(journal, flag))
               ? bytes
               : FLAG_NO_LIMIT;
}

void check_enforced(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    bool sees_stores = journal_can(journal, SEES_EVENTS);
    struct enforcing e = {.facts = facts,
                          .journal = journal,
                          .request_bytes = flag_highest(journal, "max-request-bytes"),
                          .txn_ops = flag_highest(journal, "max-txn-ops"),
                          .quota_bytes = checked_quota(journal)};
    size_t failures = journal->failures.count;
    for (size_t i = 0;
         i < journal->calls.calls.count && journal->failures.count <= failures + e.known_failures;
         i++) {
        const struct call *call = &journal->calls.calls.items[i];
        if (!call_is_checked(call)) {
            continue;
        }
        if (call->end == CALL_END_ERROR && call->method <= METHOD_TXN) {
            count_refusal(&e, call);
        }
        if (call->end != CALL_END_OK || method_is_range(call->method)) {
            continue;
        }
        if (call->method <= METHOD_TXN) {
            check_write(&e, call);
        } else if (call->method == METHOD_COMPACT && sees_stores) {
            check_compaction(&e, call);
        }
    }
    check_tokens(&e);
}

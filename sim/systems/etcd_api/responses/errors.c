/* Errors have no revision. So the model must give the same error in one of the states that existed
 * during the call. */
#include "deviation.h"
#include "keys.h"
#include "leases.h"
#include "pb/election.pb-c.h"

/* Bytes that etcd adds to a request before it checks the size: an ID and the user. */
#define ENTRY_HEAD_BYTES 64
/* quorated limits the operations of all levels together to this multiple of --max-txn-ops. */
#define NESTED_OPS_FACTOR 16
/* The transaction of a lock or a campaign has so many operations in a branch. It has a lease, also
 * if the request has none. */
#define QUEUE_OPS   2
#define LEASE_BYTES 10

/* The lists end with 0. */
static const int model_errors[] = {ERR_ETCD_KEY_EMPTY,
                                   ERR_ETCD_KEY_NOT_FOUND,
                                   ERR_ETCD_VALUE_PROVIDED,
                                   ERR_ETCD_LEASE_PROVIDED,
                                   ERR_ETCD_TOO_LARGE,
                                   ERR_ETCD_LEASE_NOT_FOUND,
                                   ERR_ETCD_COMPACTED,
                                   ERR_ETCD_FUTURE_REV,
                                   ERR_ETCD_INVALID_SORT,
                                   ERR_ETCD_TOO_MANY_OPS,
                                   ERR_ETCD_DUPLICATE_KEY,
                                   ERR_ETCD_LEASE_EXISTS,
                                   ERR_ETCD_LEASE_TTL,
                                   ELECTION_NOT_LEADER,
                                   ELECTION_NO_LEADER,
                                   ELECTION_NO_KEY,
                                   0};
static const int auth_errors[] = {ERR_ETCD_AUTH_FAILED,
                                  ERR_ETCD_AUTH_MANAGEMENT,
                                  ERR_ETCD_AUTH_OFF,
                                  ERR_ETCD_AUTH_TOKEN,
                                  ERR_ETCD_DENIED,
                                  ERR_ETCD_USER_EMPTY,
                                  ERR_ETCD_USER_EXISTS,
                                  ERR_ETCD_USER_NOT_FOUND,
                                  ERR_ETCD_ROLE_EMPTY,
                                  ERR_ETCD_ROLE_EXISTS,
                                  ERR_ETCD_ROLE_NOT_FOUND,
                                  ERR_ETCD_ROLE_NOT_GRANTED,
                                  ERR_ETCD_PERMISSION_NOT_GRANTED,
                                  ERR_ETCD_NO_ROOT_USER,
                                  ERR_ETCD_NO_ROOT_ROLE,
                                  ERR_ETCD_NO_PASSWORD,
                                  AUTH_REVISION_OLD,
                                  0};
/* Whether a member may refuse for these reasons is a question of availability. */
static const int refusals[] = {ERR_ETCD_NO_SPACE,
                               ERR_ETCD_TOO_MANY,
                               ERR_ETCD_LEARNER_RPC,
                               ERR_ETCD_NOT_CAPABLE,
                               ERR_ETCD_CORRUPT,
                               ERR_ETCD_NOT_LEADER,
                               0};

static const char *text_of(int error)
{
    static const char *const texts[] = {"no error", "election: not leader", "election: no leader",
                                        "\"leader\" field must be provided",
                                        AUTH_REVISION_OLD_TEXT};
    return error < 0 ? err_text(error) : texts[error];
}

static int find(const int *list, struct slice text)
{
    while (*list != 0 && !slice_eq_str(text, text_of(*list))) {
        list++;
    }
    return *list;
}

bool verifier_is_auth_error(int error)
{
    return error != 0 && find(auth_errors, slice_str(text_of(error))) != 0;
}

bool responses_checks_error(struct slice text)
{
    return find(model_errors, text) != 0 || find(auth_errors, text) != 0;
}

/* The cache of the gRPC proxy refuses a compacted revision before a member can validate the range.
 */
static bool is_refused_by_cache(struct verifier *a, const struct call *call, int error)
{
    if (!call->route->proxied || call->method != METHOD_RANGE || error != ERR_ETCD_COMPACTED) {
        return false;
    }
    const Etcdserverpb__RequestOp op = {.request_case = OP_RANGE,
                                        .request_range = call_request(call, a->scratch)};
    return op.request_range->serializable && op.request_range->revision > 0 &&
           model_validate(a->scratch, &op, SIZE_MAX) != 0;
}

/* True if etcd has rejected a change of users or roles for a defect that its request really has. */
static bool is_malformed_change(struct verifier *a, const struct call *call, struct slice text)
{
    if (call->method == METHOD_ROLE_GRANT_PERMISSION) {
        const Etcdserverpb__AuthRoleGrantPermissionRequest *grant = call_request(call, a->scratch);
        return grant->perm == NULL && slice_eq_str(text, "etcdserver: permission not given");
    }
    return responses_rejects_password(call, text, a->scratch);
}

bool responses_rejects_password(const struct call *call, struct slice text, struct mem *mem)
{
    bool adds = call->method == METHOD_USER_ADD;
    if ((!adds && call->method != METHOD_USER_CHANGE_PASSWORD) ||
        !slice_eq_str(text, "bcrypt: password length exceeds 72 bytes")) {
        return false;
    }
    void *request = call_request(call, mem);
    const Etcdserverpb__AuthUserAddRequest *add = request;
    const Etcdserverpb__AuthUserChangePasswordRequest *change = request;
    bool is_long = strlen(adds ? add->password : change->password) > BCRYPT_BYTES_MAX;
    pb_free(mem, request);
    return is_long;
}

void verifier_classify(struct verifier *a, struct exchange *x)
{
    const struct call *call = x->call;
    struct slice text = call_bytes_read(call->answer, &(struct buf){.mem = a->scratch});
    int error = find(model_errors, text) + find(auth_errors, text);
    int refusal = find(refusals, text);
    /* These errors can end a stream, or a Lock or Campaign that has put its key and waits. */
    bool interrupts = error == 0 || verifier_is_auth_error(error) || error == ERR_ETCD_COMPACTED ||
                      error == ELECTION_NOT_LEADER;
    if (x->outcome == OUTCOME_STREAM && !interrupts) {
        verifier_wrong_error(a, x, 0);
    }
    if (x->outcome == OUTCOME_STREAM || (is_claim(x) && interrupts)) {
        return;
    }
    /* The client library in the gRPC proxy repeats these calls, so it may meet its own effect. */
    if (call->route->proxied &&
        (error == ERR_ETCD_LEASE_EXISTS ||
         (error == ERR_ETCD_LEASE_NOT_FOUND && call->method == METHOD_LEASE_REVOKE))) {
        return;
    }
    if (is_refused_by_cache(a, call, error)) {
        x->outcome = OUTCOME_REFUSED;
        return;
    }
    if (error == 0) {
        /* etcd carries out the write that exceeds its quota, and then returns the error. */
        if ((refusal != 0 && !(refusal == ERR_ETCD_NO_SPACE && a->facts->etcd)) ||
            is_malformed_change(a, call, text)) {
            x->outcome = OUTCOME_REFUSED;
        }
        return;
    }
    x->outcome = OUTCOME_FAILED;
    x->error = (int16_t)error;
    /* The services Lock and Election, and the gRPC proxy, pass errors on without their status. */
    enum grpc_status status = error < 0                    ? err_grpc(error)
                              : error == AUTH_REVISION_OLD ? GRPC_INVALID_ARGUMENT
                                                           : GRPC_UNKNOWN;
    bool passed_on =
        call->route->proxied || (call->method >= METHOD_LOCK && call->method <= METHOD_RESIGN);
    if (call->status != status && !(passed_on && call->status == GRPC_UNKNOWN)) {
        verifier_fail(a, RULE_WRONG_ERROR, x, NULL, "an error has the gRPC status %d instead of %d",
                      call->status, status);
    }
}

void verifier_wrong_error(struct verifier *a, const struct exchange *x, int expected)
{
    a->objection.error = expected;
    verifier_fail(a, RULE_WRONG_ERROR, x, NULL, "the model expects %s", text_of(expected));
}

/* Returns the highest revision at which a member may have compacted without a request. */
static int64_t compacted_by_itself(const struct verifier *a, struct span span)
{
    int64_t highest = span.high / 2;
    if (a->facts->kept_ns > 0 && span.to != CALL_NONE) {
        int64_t old =
            verifier_ceiling(a, verifier_order_at(a, time_of(a, span.to) - a->facts->kept_ns) + 1);
        highest = old < highest ? old : highest;
    }
    /* One revision after `newest` stands for all that no client has seen. */
    return highest <= a->newest ? highest - a->facts->kept_revisions : highest;
}

int64_t verifier_compacted(const struct verifier *a, struct span span, bool possibly)
{
    if (possibly && a->other_writers) {
        return span.high / 2;
    }
    int64_t highest = possibly && a->facts->auto_compaction ? compacted_by_itself(a, span) : -1;
    int64_t bump = verifier_last_bump(a, (possibly ? span.high : span.low) / 2);
    highest = bump > highest ? bump : highest;
    for (size_t i = a->compactions.count; i-- > 0;) {
        const struct compaction *c = &a->compactions.items[i];
        if (c->revision <= highest || c->by->call->sent_order > span.to ||
            (c->revision > span.high / 2 && span.high / 2 <= a->newest)) {
            continue;
        }
        struct span own = verifier_span(a, c->by);
        highest = (possibly ? !precedes(span, own) : precedes(own, span)) ? c->revision : highest;
    }
    return highest;
}

bool verifier_may_be_compacted_at(struct verifier *a, int64_t revision, uint32_t order)
{
    bool requested = a->facts->auto_compaction || a->other_writers ||
                     verifier_last_bump(a, revision) == revision;
    for (size_t i = 0; i < a->compactions.count; i++) {
        requested |= a->compactions.items[i].revision == revision;
    }
    return requested && revision <= verifier_compacted(a, verifier_span_between(a, 0, order), true);
}

/* Returns the put without the need for its key, if that is in doubt. */
static const Etcdserverpb__RequestOp *without_doubt(struct verifier *a,
                                                    const Etcdserverpb__RequestOp *op)
{
    const Etcdserverpb__PutRequest *put = op->request_put;
    if ((!put->ignore_value && !put->ignore_lease) ||
        key_doubt(a, model_key(&a->model, pb_slice(put->key)), a->model.revision) == 0) {
        return op;
    }
    Etcdserverpb__PutRequest *copy = memcpy(mem_alloc(a->scratch, sizeof(*put)), put, sizeof(*put));
    copy->ignore_value = copy->ignore_lease = false;
    return model_op(a->scratch, copy);
}

int verifier_check(struct verifier *a, const struct exchange *x, const struct model_steps *steps)
{
    struct model_steps checked = {0};
    struct span span = verifier_span(a, x);
    for (size_t i = 0; i < steps->count; i++) {
        const Etcdserverpb__RequestOp *op = steps->items[i];
        int64_t id = op->request_case == OP_PUT ? op->request_put->lease : 0;
        if (op->request_case == OP_RANGE && op->request_range->revision != 0) {
            a->model.compacted = verifier_compacted(a, span, x->error == ERR_ETCD_COMPACTED);
        }
        if (id != 0 && x->error == 0) {
            lease_has_key(a, x, id, a->model.revision, span);
        }
        if (id != 0) {
            lease_of(a, id)->base.exists = x->error == ERR_ETCD_LEASE_NOT_FOUND
                                               ? !lease_may_be_absent(a, id, span)
                                               : lease_may_exist(a, id, span);
        }
        op = op->request_case == OP_PUT ? without_doubt(a, op) : op;
        if (op != steps->items[i] && x->error == ERR_ETCD_KEY_NOT_FOUND) {
            return x->error;
        }
        *ARRAY_PUSH(a->scratch, checked) = op;
    }
    return model_check(&a->model, &checked, x->error != 0 ? verifier_etcd_minor(a, x) : 0);
}

/* Chooses the branches of compares in doubt by the bits of a number. */
struct guess {
    struct verifier *verifier;
    unsigned bits;
    unsigned used;
};

#define GUESSES_MAX 10

static enum model_branch guess_branch(void *data, const Etcdserverpb__TxnRequest *txn)
{
    struct guess *guess = data;
    enum model_branch branch = keys_branch(guess->verifier, txn);
    if (branch != BRANCH_BOTH) {
        return branch;
    }
    return guess->bits >> guess->used++ % GUESSES_MAX & 1 ? BRANCH_FAILURE : BRANCH_SUCCESS;
}

static int op_error(struct verifier *a, const struct exchange *x, const Etcdserverpb__RequestOp *op)
{
    int err = 0;
    for (unsigned bits = 0, used = 0; err != x->error && bits < 1U << used; bits++) {
        struct guess guess = {.verifier = a, .bits = bits};
        struct model_steps steps = {0};
        model_steps(a->scratch, op, guess_branch, &guess, &steps);
        if (guess.used > GUESSES_MAX) {
            a->verdict->skipped[RESPONSES_ERRORS] =
                "a failed transaction compares too many keys whose writes got no response";
            return x->error;
        }
        used = guess.used > used ? guess.used : used;
        err = x->call->method == METHOD_PROCLAIM && steps.count == 1 ? ELECTION_NOT_LEADER
                                                                     : verifier_check(a, x, &steps);
    }
    return err;
}

static int leader_error(struct verifier *a, const V3electionpb__LeaderRequest *request)
{
    struct model_range rivals = model_rivals(a->scratch, pb_slice(request->name));
    MODEL_EACH_AT (key, &a->model, rivals, a->model.revision) {
        if (!(key_doubt(a, key, a->model.revision) & MAY_BE_GONE)) {
            return 0;
        }
    }
    return ELECTION_NO_LEADER;
}

static int hash_error(struct verifier *a, const struct exchange *x,
                      const Etcdserverpb__HashKVRequest *request)
{
    bool refused = x->error == ERR_ETCD_COMPACTED;
    int64_t compacted = verifier_compacted(a, verifier_span(a, x), refused);
    if (request->revision <= 0) {
        return 0;
    }
    if (request->revision < compacted ||
        (request->revision == compacted && refused &&
         deviation_is_tolerated(a, DEVIATION_HASH_REFUSED, x,
                                "asked for the revision of the last compaction"))) {
        return ERR_ETCD_COMPACTED;
    }
    return request->revision > a->model.revision ? ERR_ETCD_FUTURE_REV : 0;
}

/* A RangeStream reads its revision in steps, so a compaction can overtake even the newest one. */
static int stream_error(struct verifier *a, const struct exchange *x, const struct unpacked *u)
{
    const Etcdserverpb__RangeRequest *request = u->request;
    bool is_overtaken = x->error == ERR_ETCD_COMPACTED && request->revision <= 0 &&
                        !request->count_only && request->range_end.len > 0 &&
                        a->model.revision < verifier_compacted(a, verifier_span(a, x), true);
    return is_overtaken ? ERR_ETCD_COMPACTED : op_error(a, x, u->op);
}

static int error_at(struct verifier *a, const struct exchange *x, const struct unpacked *u,
                    int64_t revision)
{
    a->model.revision = revision;
    switch (x->call->method) {
    case METHOD_RANGE_STREAM: return stream_error(a, x, u);
    case METHOD_LEADER: return leader_error(a, u->request);
    case METHOD_HASH_KV: return hash_error(a, x, u->request);
    case METHOD_COMPACT:
        a->model.compacted =
            verifier_compacted(a, verifier_span(a, x), x->error == ERR_ETCD_COMPACTED);
        return model_compact_check(&a->model,
                                   ((Etcdserverpb__CompactionRequest *)u->request)->revision);
    case METHOD_PROCLAIM:
    case METHOD_RESIGN: return u->op != NULL ? op_error(a, x, u->op) : ELECTION_NO_KEY;
    default: return u->op != NULL ? op_error(a, x, u->op) : 0;
    }
}

static bool exceeds_limit(struct verifier *a, const struct exchange *x, const struct unpacked *u)
{
    size_t ops_max = a->facts->txn_ops_max;
    bool queues = x->call->method == METHOD_LOCK || x->call->method == METHOD_CAMPAIGN;
    if (x->error == ERR_ETCD_TOO_MANY_OPS && queues) {
        return ops_max < QUEUE_OPS;
    }
    if (x->error == ERR_ETCD_TOO_LARGE) {
        size_t bytes = verifier_request_bytes(a, x) + (queues ? LEASE_BYTES : 0);
        /* A lock or election repeats its name in the transaction that it makes. */
        return (is_kv(x) ? bytes : 8 * bytes) + ENTRY_HEAD_BYTES > a->facts->request_bytes_max;
    }
    return x->error == ERR_ETCD_TOO_MANY_OPS && u->op != NULL &&
           (u->steps.count > NESTED_OPS_FACTOR * ops_max ||
            model_validate(a->scratch, u->op, ops_max) == x->error);
}

/* Before 3.6, etcd does not validate the options for sorting, and they decide no other error. */
static void drop_sort_options(struct verifier *a, const Etcdserverpb__RequestOp *op)
{
    struct model_steps all = {0};
    model_steps(a->scratch, op, NULL, NULL, &all);
    for (size_t i = 0; i < all.count; i++) {
        if (all.items[i]->request_case == OP_RANGE) {
            all.items[i]->request_range->sort_order = ETCDSERVERPB__RANGE_REQUEST__SORT_ORDER__NONE;
            all.items[i]->request_range->sort_target =
                ETCDSERVERPB__RANGE_REQUEST__SORT_TARGET__KEY;
        }
    }
}

static void check_error(struct verifier *a, const struct exchange *x)
{
    struct span span = verifier_span(a, x);
    int64_t first = span.low > 2 ? span.low / 2 : 1;
    struct unpacked u;
    verifier_unpack(a, x, &u);
    if (u.op != NULL && a->facts->etcd && x->error != ERR_ETCD_INVALID_SORT &&
        verifier_etcd_minor(a, x) < 6) {
        drop_sort_options(a, u.op);
    }
    if (exceeds_limit(a, x, &u)) {
        return;
    }
    int invalid = u.op != NULL ? model_validate(a->scratch, u.op, SIZE_MAX) : 0;
    int err = invalid != 0 ? invalid : error_at(a, x, &u, first);
    for (int64_t r = span.high / 2; invalid == 0 && err != x->error && r > first; r--) {
        err = error_at(a, x, &u, r);
    }
    if (err == x->error) {
        return;
    }
    for (size_t i = 0; x->error == ERR_ETCD_LEASE_NOT_FOUND && err == 0 && i < u.steps.count; i++) {
        if (u.steps.items[i]->request_case == OP_PUT) {
            lease_is_absent(a, x, u.steps.items[i]->request_put->lease, span);
        }
    }
    verifier_wrong_error(a, x, err);
}

void verifier_errors(struct verifier *a)
{
    VERIFIER_EACH (x, a) {
        if (x->outcome == OUTCOME_FAILED
                ? !verifier_is_auth_error(x->error) && !is_lease_call(x)
                : x->outcome == OUTCOME_OK && x->call->method == METHOD_COMPACT) {
            check_error(a, x);
        }
    }
}

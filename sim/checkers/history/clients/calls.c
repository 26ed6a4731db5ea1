#include "calls.h"

#include "base/ordered.h"
#include "pb/pb.h"
#include "pb/rpc.pb-c.h"

/* The checker needs memory for each revision from 1 on, so whole multiples of this are subtracted.
 */
#define HIDDEN_UNIT 1000000
#define ANY_MEMBER  1 /* stands for the members that a history does not name */

struct converting {
    const struct history *h;
    struct mem *mem;
    struct call_log log;
    struct observer *observer;
    int64_t now_ns;
    revision_t hidden;
    ARRAY(struct history_op) ops; /* one for each call; `member` is its ID in the log */
    ARRAY(size_t) numbers;        /* for each of these, its request in the history */
    ARRAY(uint32_t) calls;        /* for each call of the log, its index in `ops` */
    ARRAY(struct responses_start) starts;
    struct map members; /* from a member of the history to its ID in the log */
    struct buf bytes;
};

bool op_has_revisions(const struct history_op *op)
{
    bool told = op->outcome != HISTORY_OK || op->revision > 0;
    for (size_t i = 0; op->kvs != NULL && i < op->count; i++) {
        const struct history_kv *kv = &op->kvs[i];
        told = told && kv->create_revision > 0 && kv->mod_revision > 0 && kv->version > 0;
    }
    return told;
}

static void add_start(struct converting *c, uint64_t id, int64_t time_ns)
{
    *ARRAY_PUSH(c->mem, c->starts) = (struct responses_start){id, "", time_ns};
}

static uint64_t member_id(struct converting *c, uint64_t member)
{
    if (member != 0 && map_get(&c->members, member) == NULL) {
        (void)map_put(&c->members, member, (void *)(uintptr_t)(ANY_MEMBER + 1 + c->members.count));
    }
    return member != 0 ? (uintptr_t)map_get(&c->members, member) : ANY_MEMBER;
}

static void add_op(struct converting *c, struct history_op op, size_t number)
{
    *ARRAY_PUSH(c->mem, c->ops) = op;
    *ARRAY_PUSH(c->mem, c->numbers) = number;
}

static void add_request(struct converting *c, size_t number)
{
    struct history_op op = *history_at(c->h, number);
    bool complete = op_has_revisions(&op);
    op.outcome = op.outcome == HISTORY_OK && op.revision == 0 ? HISTORY_UNKNOWN : op.outcome;
    op.member = member_id(c, op.member);
    if (op.kind == HISTORY_RANGE && op.outcome != HISTORY_OK) {
        return;
    }
    if (op.serializable && op.member == ANY_MEMBER) {
        add_start(c, ANY_MEMBER, op.call_ns); /* so that no earlier answer binds this one */
    }
    if (op.kind != HISTORY_RANGE || (complete && !op.partial)) {
        add_op(c, op, number);
        return;
    }
    /* A limited get is a get of each key that it shows. The empty range keeps its revision. */
    const struct history_op whole = op;
    op.swap = false;
    op.end = op.key;
    op.count = 0;
    add_op(c, op, number);
    for (size_t i = 0; complete && i < whole.count; i++) {
        op.kvs = &whole.kvs[i];
        op.key = op.kvs->key;
        op.end = slice_str("");
        op.count = 1;
        add_op(c, op, number);
    }
}

static ProtobufCBinaryData data_of(struct slice bytes)
{
    return (ProtobufCBinaryData){bytes.len, (uint8_t *)(uintptr_t)bytes.ptr};
}

/* Packs the request, and returns its method. */
static enum call_method pack_request(const struct history_op *op, struct buf *out)
{
    Etcdserverpb__RangeRequest range = ETCDSERVERPB__RANGE_REQUEST__INIT;
    Etcdserverpb__PutRequest put = ETCDSERVERPB__PUT_REQUEST__INIT;
    Etcdserverpb__DeleteRangeRequest del = ETCDSERVERPB__DELETE_RANGE_REQUEST__INIT;
    Etcdserverpb__Compare compare = ETCDSERVERPB__COMPARE__INIT;
    Etcdserverpb__RequestOp success = ETCDSERVERPB__REQUEST_OP__INIT;
    Etcdserverpb__RequestOp failure = ETCDSERVERPB__REQUEST_OP__INIT;
    Etcdserverpb__TxnRequest txn = ETCDSERVERPB__TXN_REQUEST__INIT;
    range.key = put.key = del.key = compare.key = data_of(op->key);
    range.range_end = del.range_end = data_of(op->end);
    range.serializable = op->serializable;
    put.value = data_of(op->value);
    if (!op->swap) {
        bool puts = op->kind == HISTORY_PUT;
        pb_pack(puts ? &put.base : op->kind == HISTORY_DELETE ? &del.base : &range.base, out);
        return puts ? METHOD_PUT : op->kind == HISTORY_DELETE ? METHOD_DELETE_RANGE : METHOD_RANGE;
    }
    compare.target_union_case = ETCDSERVERPB__COMPARE__TARGET_UNION_VERSION;
    if (op->expected.len > 0) {
        compare.target = ETCDSERVERPB__COMPARE__COMPARE_TARGET__VALUE;
        compare.target_union_case = ETCDSERVERPB__COMPARE__TARGET_UNION_VALUE;
        compare.value = data_of(op->expected);
    }
    success.request_case = ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_PUT;
    success.request_put = &put;
    failure.request_case = ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_RANGE;
    failure.request_range = &range;
    txn.n_compare = txn.n_failure = 1;
    txn.n_success = !op->serializable; /* a transaction with a put is never serializable */
    txn.compare = (Etcdserverpb__Compare *[]){&compare};
    txn.success = (Etcdserverpb__RequestOp *[]){&success};
    txn.failure = (Etcdserverpb__RequestOp *[]){&failure};
    pb_pack(&txn.base, out);
    return METHOD_TXN;
}

static void pack_answer(struct converting *c, const struct history_op *op, struct buf *out)
{
    Etcdserverpb__ResponseHeader header = ETCDSERVERPB__RESPONSE_HEADER__INIT;
    Etcdserverpb__ResponseHeader inner = ETCDSERVERPB__RESPONSE_HEADER__INIT;
    Etcdserverpb__RangeResponse range = ETCDSERVERPB__RANGE_RESPONSE__INIT;
    Etcdserverpb__PutResponse put = ETCDSERVERPB__PUT_RESPONSE__INIT;
    Etcdserverpb__DeleteRangeResponse del = ETCDSERVERPB__DELETE_RANGE_RESPONSE__INIT;
    Etcdserverpb__ResponseOp step = ETCDSERVERPB__RESPONSE_OP__INIT;
    Etcdserverpb__TxnResponse txn = ETCDSERVERPB__TXN_RESPONSE__INIT;
    header.cluster_id = header.raft_term = 1;
    header.member_id = op->member;
    header.revision = inner.revision = op->revision - c->hidden;
    txn.header = &header;
    range.header = put.header = del.header = op->swap ? &inner : &header;
    range.count = del.deleted = (int64_t)op->count;
    range.n_kvs = op->kind == HISTORY_RANGE ? op->count : 0;
    range.kvs = mem_zalloc(c->mem, range.n_kvs + 1, sizeof(void *));
    Mvccpb__KeyValue *kvs = mem_zalloc(c->mem, range.n_kvs + 1, sizeof(*kvs));
    for (size_t i = 0; i < range.n_kvs; i++) {
        mvccpb__key_value__init(range.kvs[i] = &kvs[i]);
        kvs[i].key = data_of(op->kvs[i].key);
        kvs[i].value = data_of(op->kvs[i].value);
        kvs[i].create_revision = op->kvs[i].create_revision - c->hidden;
        kvs[i].mod_revision = op->kvs[i].mod_revision - c->hidden;
        kvs[i].version = op->kvs[i].version;
    }
    txn.succeeded = op->kind == HISTORY_PUT;
    if (txn.succeeded) {
        step.response_case = ETCDSERVERPB__RESPONSE_OP__RESPONSE_RESPONSE_PUT;
        step.response_put = &put;
    } else {
        step.response_case = ETCDSERVERPB__RESPONSE_OP__RESPONSE_RESPONSE_RANGE;
        step.response_range = &range;
    }
    txn.n_responses = 1;
    txn.responses = (Etcdserverpb__ResponseOp *[]){&step};
    pb_pack(op->swap                     ? &txn.base
            : op->kind == HISTORY_PUT    ? &put.base
            : op->kind == HISTORY_DELETE ? &del.base
                                         : &range.base,
            out);
    mem_free(c->mem, kvs);
    mem_free(c->mem, range.kvs);
}

/* The call or the end of a request. */
struct moment {
    int64_t time_ns;
    uint32_t op;
    bool ends;
};

/* Requests overlap if one is called at the instant at which the other ends. */
static int compare_moments(const void *a, const void *b, void *ctx)
{
    const struct moment *x = a;
    const struct moment *y = b;
    (void)ctx;
    return x->time_ns != y->time_ns ? (x->time_ns > y->time_ns ? 1 : -1) : x->ends - y->ends;
}

ORDER_BY(compare_starts, struct responses_start, it->time_ns)

static void log_moment(struct converting *c, const struct moment *m)
{
    const struct history_op *op = &c->ops.items[m->op];
    struct client_event event = {.call = op, .endpoint = ""};
    c->now_ns = m->time_ns;
    buf_clear(&c->bytes);
    if (m->ends) {
        event.kind = CLIENT_FINISHED;
        event.unprocessed = op->outcome == HISTORY_REFUSED;
        event.status = event.unprocessed ? GRPC_UNAVAILABLE : GRPC_OK;
        if (!event.unprocessed) {
            pack_answer(c, op, &c->bytes);
        }
        event.bytes = buf_slice(&c->bytes);
    } else {
        event.kind = CLIENT_QUEUED;
        event.method = call_methods[pack_request(op, &c->bytes)];
        event.bytes = buf_slice(&c->bytes);
        c->observer->call(c->observer, &event);
        *ARRAY_PUSH(c->mem, c->calls) = m->op;
        event.kind = CLIENT_SENT;
    }
    c->observer->call(c->observer, &event);
}

static int64_t now_of(void *data)
{
    return ((struct converting *)data)->now_ns;
}

static void fill_log(struct converting *c)
{
    ARRAY(struct moment) moments = {NULL, 0, 0};
    call_log_init(&c->log, c->mem, now_of, c);
    c->observer = &call_log_client(&c->log, "", SOURCE_LOAD)->observer;
    for (uint32_t i = 0; i < c->ops.count; i++) {
        const struct history_op *op = &c->ops.items[i];
        *ARRAY_PUSH(c->mem, moments) = (struct moment){op->call_ns, i, false};
        if (op->outcome != HISTORY_UNKNOWN) {
            int64_t end_ns = op->outcome == HISTORY_OK ? op->return_ns : op->call_ns;
            *ARRAY_PUSH(c->mem, moments) = (struct moment){end_ns, i, true};
        }
    }
    sort_stable(moments.items, moments.count, sizeof(struct moment), compare_moments, NULL, c->mem);
    for (size_t i = 0; i < moments.count; i++) {
        log_moment(c, &moments.items[i]);
    }
    mem_free(c->mem, moments.items);
}

static uint32_t request_of(const struct converting *c, uint32_t call)
{
    return call != CALL_NONE ? (uint32_t)c->numbers.items[c->calls.items[call]] : CALL_NONE;
}

void calls_check(const struct history *h, revision_t first, struct calls_verdict *verdict)
{
    struct mem_pool *pool = mem_pool_new(UINT64_MAX / 2, -1);
    struct converting c = {.h = h, .mem = mem_pool_mem(pool), .bytes = {.mem = mem_pool_mem(pool)}};
    c.hidden = verdict->hidden = first > 3 ? (first - 3) / HIDDEN_UNIT * HIDDEN_UNIT : 0;
    map_init(&c.members, c.mem);
    for (size_t i = 0; i < history_count(h); i++) {
        add_request(&c, i);
    }
    for (const struct history_start *s = NULL; (s = history_next_start(h, s)) != NULL;) {
        add_start(&c, member_id(&c, s->member), s->time_ns);
    }
    /* If any start is known, the checker expects one of each member. */
    for (uint64_t i = 0; c.starts.count > 0 && i <= c.members.count; i++) {
        add_start(&c, ANY_MEMBER + i, -1);
    }
    sort_stable(c.starts.items, c.starts.count, sizeof(*c.starts.items), compare_starts, NULL,
                c.mem);
    fill_log(&c);
    const struct responses_facts facts = {.other_clients = first != 2,
                                          .without_values = true,
                                          .request_bytes_max = SIZE_MAX / 2,
                                          .starts = c.starts.items,
                                          .start_count = c.starts.count};
    responses_check(&c.log, &facts, &verdict->answers);
    verdict->answers.call = request_of(&c, verdict->answers.call);
    verdict->answers.witness = request_of(&c, verdict->answers.witness);
    mem_pool_free(pool);
}

/* Converts a TxnRequest to the structs that the store takes. */
#include "rpc/txn.h"

#include "node.h"
#include "observe.h"
#include "rpc/range.h"
#include "rpc/rpc.h"

/* Counts the compares and operations of the transaction and of those nested in it. The depth of the
 * recursion is limited, because messages are checked against pb_limits before they are unpacked. */
static void count(struct txn_request *r, const Etcdserverpb__TxnRequest *pb)
{
    r->txn_count++;
    r->compare_count += pb->n_compare;
    r->op_count += pb->n_success + pb->n_failure;
    for (size_t i = 0; i < pb->n_success + pb->n_failure; i++) {
        const Etcdserverpb__RequestOp *op =
            i < pb->n_success ? pb->success[i] : pb->failure[i - pb->n_success];
        if (op->request_case == ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_TXN) {
            count(r, op->request_txn);
        }
    }
}

static struct mvcc_compare compare_of(const Etcdserverpb__Compare *pb)
{
    struct mvcc_compare c = {.key = pb_slice(pb->key),
                             .range_end = pb_slice(pb->range_end),
                             .result = (int32_t)pb->result,
                             .target = (int32_t)pb->target};
    /* If the compare has a number for another field than its target, the number counts as 0. */
    switch (pb->target_union_case) {
    case ETCDSERVERPB__COMPARE__TARGET_UNION_VERSION:
        c.number = c.target == MVCC_COMPARE_VERSION ? pb->version : 0;
        break;
    case ETCDSERVERPB__COMPARE__TARGET_UNION_CREATE_REVISION:
        c.number = c.target == MVCC_COMPARE_CREATE ? pb->create_revision : 0;
        break;
    case ETCDSERVERPB__COMPARE__TARGET_UNION_MOD_REVISION:
        c.number = c.target == MVCC_COMPARE_MOD ? pb->mod_revision : 0;
        break;
    case ETCDSERVERPB__COMPARE__TARGET_UNION_LEASE:
        c.number = c.target == MVCC_COMPARE_LEASE ? pb->lease : 0;
        break;
    case ETCDSERVERPB__COMPARE__TARGET_UNION_VALUE: c.value = pb_slice(pb->value); break;
    default: break;
    }
    return c;
}

static const struct mvcc_txn *convert(struct txn_request *r, const Etcdserverpb__TxnRequest *pb);

static struct mvcc_op op_of(struct txn_request *r, const Etcdserverpb__RequestOp *pb)
{
    struct mvcc_op op = {.type = MVCC_OP_NONE};
    bool reads = pb->request_case == ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_RANGE;
    r->only_reads = r->only_reads && reads;
    switch (pb->request_case) {
    case ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_RANGE:
        op.type = MVCC_OP_RANGE;
        op.range = kv_range(pb->request_range);
        op.shows = true;
        r->serializable = r->serializable && pb->request_range->serializable;
        break;
    case ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_PUT:
        op.type = MVCC_OP_PUT;
        op.put = kv_put(pb->request_put);
        op.shows = op.put.prev_kv;
        r->puts++;
        break;
    case ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_DELETE_RANGE:
        op.type = MVCC_OP_DELETE;
        op.deletion = kv_delete(pb->request_delete_range);
        op.shows = pb->request_delete_range->prev_kv;
        break;
    case ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_TXN:
        op.type = MVCC_OP_TXN;
        op.txn = convert(r, pb->request_txn);
        break;
    default: break;
    }
    r->lists += op.shows;
    return op;
}

static struct mvcc_ops ops_of(struct txn_request *r, Etcdserverpb__RequestOp *const *pb, size_t n)
{
    struct mvcc_op *ops = &r->ops[r->op_count];
    r->op_count += n;
    for (size_t i = 0; i < n; i++) {
        ops[i] = op_of(r, pb[i]);
    }
    return (struct mvcc_ops){ops, n};
}

static const struct mvcc_txn *convert(struct txn_request *r, const Etcdserverpb__TxnRequest *pb)
{
    struct mvcc_txn *txn = &r->txns[r->txn_count++];
    struct mvcc_compare *compares = &r->compares[r->compare_count];
    r->compare_count += pb->n_compare;
    for (size_t i = 0; i < pb->n_compare; i++) {
        compares[i] = compare_of(pb->compare[i]);
    }
    *txn = (struct mvcc_txn){.compares = compares, .compare_count = pb->n_compare};
    txn->success = ops_of(r, pb->success, pb->n_success);
    txn->failure = ops_of(r, pb->failure, pb->n_failure);
    return txn;
}

void txn_request_init(struct txn_request *r, ProtobufCMessage *message, struct mem *mem)
{
    const Etcdserverpb__TxnRequest *pb = (const Etcdserverpb__TxnRequest *)message;
    *r = (struct txn_request){.mem = mem, .message = message};
    count(r, pb);
    r->txns = mem_zalloc(mem, r->txn_count, sizeof(*r->txns));
    r->ops = mem_zalloc(mem, r->op_count + 1, sizeof(*r->ops));
    r->compares = mem_zalloc(mem, r->compare_count + 1, sizeof(*r->compares));
    r->txn_count = 0;
    r->op_count = 0;
    r->compare_count = 0;
    r->only_reads = true;
    r->serializable = true;
    (void)convert(r, pb);
}

void txn_request_fini(struct txn_request *r)
{
    mem_free(r->mem, r->txns);
    mem_free(r->mem, r->ops);
    mem_free(r->mem, r->compares);
    pb_free(r->mem, r->message);
}

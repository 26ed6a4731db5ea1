/* What can be said about a request without the state: its operations, and whether it is valid. */
#include "model/kv.h"
#include "pb/election.pb-c.h"
#include "pb/lock.pb-c.h"

struct model_range model_rivals(struct mem *scratch, struct slice name)
{
    struct buf key = {.mem = scratch};
    struct buf end = {.mem = scratch};
    buf_add_slice(&key, name);
    buf_add_u8(&key, '/');
    buf_add_slice(&end, name);
    buf_add_u8(&end, '/' + 1);
    return (struct model_range){buf_slice(&key), buf_slice(&end)};
}

static Etcdserverpb__RequestOp *put_op(struct mem *scratch, ProtobufCBinaryData key,
                                       ProtobufCBinaryData value, int64_t lease)
{
    Etcdserverpb__PutRequest *put = model_message(scratch, &etcdserverpb__put_request__descriptor);
    put->key = key;
    put->value = value;
    put->lease = lease;
    return model_op(scratch, put);
}

static Etcdserverpb__RequestOp *delete_op(struct mem *scratch, ProtobufCBinaryData key)
{
    Etcdserverpb__DeleteRangeRequest *deletion =
        model_message(scratch, &etcdserverpb__delete_range_request__descriptor);
    deletion->key = key;
    return model_op(scratch, deletion);
}

static Etcdserverpb__RequestOp *claim_op(struct mem *scratch, ProtobufCBinaryData name,
                                         ProtobufCBinaryData value, int64_t lease)
{
    struct buf key = {.mem = scratch};
    buf_add_slice(&key, pb_slice(name));
    buf_printf(&key, "/%s%llx", lease < 0 ? "-" : "",
               lease < 0 ? 0 - (unsigned long long)lease : (unsigned long long)lease);
    return put_op(scratch, pb_bytes(buf_slice(&key)), value, lease);
}

/* Returns a transaction that carries out `op` if the leader's key still exists. */
static Etcdserverpb__RequestOp *
if_leader(struct mem *scratch, const V3electionpb__LeaderKey *leader, Etcdserverpb__RequestOp *op)
{
    Etcdserverpb__TxnRequest *txn = model_message(scratch, &etcdserverpb__txn_request__descriptor);
    Etcdserverpb__Compare *compare = model_message(scratch, &etcdserverpb__compare__descriptor);
    compare->key = leader->key;
    compare->target = ETCDSERVERPB__COMPARE__COMPARE_TARGET__CREATE;
    compare->target_union_case = ETCDSERVERPB__COMPARE__TARGET_UNION_CREATE_REVISION;
    compare->create_revision = leader->rev;
    txn->compare = mem_alloc(scratch, sizeof(void *));
    txn->compare[txn->n_compare++] = compare;
    txn->success = mem_alloc(scratch, sizeof(void *));
    txn->success[txn->n_success++] = op;
    return model_op(scratch, txn);
}

static Etcdserverpb__RequestOp *recipe_op(struct mem *scratch, const void *request)
{
    const ProtobufCMessageDescriptor *type = ((const ProtobufCMessage *)request)->descriptor;
    const V3lockpb__LockRequest *lock = request;
    const V3electionpb__CampaignRequest *campaign = request;
    const V3electionpb__ProclaimRequest *proclaim = request;
    const V3electionpb__ResignRequest *resign = request;
    if (type == &v3lockpb__lock_request__descriptor) {
        return claim_op(scratch, lock->name, (ProtobufCBinaryData){0}, lock->lease);
    }
    if (type == &v3electionpb__campaign_request__descriptor) {
        return claim_op(scratch, campaign->name, campaign->value, campaign->lease);
    }
    if (type == &v3lockpb__unlock_request__descriptor) {
        return delete_op(scratch, ((const V3lockpb__UnlockRequest *)request)->key);
    }
    if (type == &v3electionpb__proclaim_request__descriptor && proclaim->leader != NULL) {
        const V3electionpb__LeaderKey *own = proclaim->leader;
        return if_leader(scratch, own, put_op(scratch, own->key, proclaim->value, own->lease));
    }
    if (type == &v3electionpb__resign_request__descriptor && resign->leader != NULL) {
        return if_leader(scratch, resign->leader, delete_op(scratch, resign->leader->key));
    }
    return NULL;
}

Etcdserverpb__RequestOp *model_op(struct mem *scratch, void *request)
{
    const ProtobufCMessageDescriptor *type = ((ProtobufCMessage *)request)->descriptor;
    Etcdserverpb__RequestOp *op = model_message(scratch, &etcdserverpb__request_op__descriptor);
    if (type == &etcdserverpb__range_request__descriptor) {
        op->request_case = OP_RANGE;
        op->request_range = request;
    } else if (type == &etcdserverpb__put_request__descriptor) {
        op->request_case = OP_PUT;
        op->request_put = request;
    } else if (type == &etcdserverpb__delete_range_request__descriptor) {
        op->request_case = OP_DELETE;
        op->request_delete_range = request;
    } else if (type == &etcdserverpb__txn_request__descriptor) {
        op->request_case = OP_TXN;
        op->request_txn = request;
    } else {
        return recipe_op(scratch, request);
    }
    return op;
}

struct model_range model_op_range(const Etcdserverpb__RequestOp *op)
{
    switch (op->request_case) {
    case OP_RANGE: return MODEL_RANGE(op->request_range);
    case OP_PUT: return (struct model_range){.key = pb_slice(op->request_put->key)};
    case OP_DELETE: return MODEL_RANGE(op->request_delete_range);
    default: return (struct model_range){0};
    }
}

/* Returns the operations of both branches, one after the other. */
static const Etcdserverpb__RequestOp *child(const Etcdserverpb__TxnRequest *txn, size_t i)
{
    return i < txn->n_success ? txn->success[i] : txn->failure[i - txn->n_success];
}

bool model_is_serializable(const Etcdserverpb__RequestOp *op)
{
    if (op->request_case != OP_TXN) {
        return op->request_case == OP_RANGE && op->request_range->serializable;
    }
    const Etcdserverpb__TxnRequest *txn = op->request_txn;
    for (size_t i = 0; i < txn->n_success + txn->n_failure; i++) {
        if (child(txn, i)->request_case != OP_RANGE || !model_is_serializable(child(txn, i))) {
            return false;
        }
    }
    return true;
}

void model_steps(struct mem *scratch, const Etcdserverpb__RequestOp *op,
                 enum model_branch (*choose)(void *data, const Etcdserverpb__TxnRequest *txn),
                 void *data, struct model_steps *steps)
{
    *ARRAY_PUSH(scratch, *steps) = op;
    if (op->request_case != OP_TXN) {
        return;
    }
    const Etcdserverpb__TxnRequest *txn = op->request_txn;
    enum model_branch branch = choose != NULL ? choose(data, txn) : BRANCH_BOTH;
    for (size_t i = 0; i < txn->n_success + txn->n_failure; i++) {
        if (branch & (i < txn->n_success ? BRANCH_SUCCESS : BRANCH_FAILURE)) {
            model_steps(scratch, child(txn, i), choose, data, steps);
        }
    }
}

static int validate_op(const Etcdserverpb__RequestOp *op, size_t ops_max);

static int validate_txn(const Etcdserverpb__TxnRequest *txn, size_t ops_max)
{
    size_t count = txn->n_success > txn->n_failure ? txn->n_success : txn->n_failure;
    count = txn->n_compare > count ? txn->n_compare : count;
    int err = count > ops_max ? ERR_ETCD_TOO_MANY_OPS : 0;
    for (size_t i = 0; err == 0 && i < txn->n_compare; i++) {
        err = txn->compare[i]->key.len == 0 ? ERR_ETCD_KEY_EMPTY : 0;
    }
    for (size_t i = 0; err == 0 && i < txn->n_success + txn->n_failure; i++) {
        err = validate_op(child(txn, i), ops_max - count);
    }
    return err;
}

static int validate_op(const Etcdserverpb__RequestOp *op, size_t ops_max)
{
    if (op->request_case == OP_TXN) {
        return validate_txn(op->request_txn, ops_max);
    }
    if (op->request_case == ETCDSERVERPB__REQUEST_OP__REQUEST__NOT_SET) {
        return ERR_ETCD_KEY_NOT_FOUND;
    }
    if (model_op_range(op).key.len == 0) {
        return ERR_ETCD_KEY_EMPTY;
    }
    if (op->request_case == OP_PUT) {
        const Etcdserverpb__PutRequest *put = op->request_put;
        return put->ignore_value && put->value.len > 0 ? ERR_ETCD_VALUE_PROVIDED
               : put->ignore_lease && put->lease != 0  ? ERR_ETCD_LEASE_PROVIDED
                                                       : 0;
    }
    const Etcdserverpb__RangeRequest *range = op->request_range;
    if (op->request_case == OP_RANGE &&
        ((unsigned)range->sort_order > ETCDSERVERPB__RANGE_REQUEST__SORT_ORDER__DESCEND ||
         (unsigned)range->sort_target > ETCDSERVERPB__RANGE_REQUEST__SORT_TARGET__VALUE)) {
        return ERR_ETCD_INVALID_SORT;
    }
    return 0;
}

/* True if one of the first `count` steps writes the key. Here etcd takes the end "\0" literally. */
static bool is_written(const struct model_steps *steps, size_t count, struct slice key)
{
    for (size_t i = 0; i < count; i++) {
        const Etcdserverpb__RequestOp *op = steps->items[i];
        struct model_range range = model_op_range(op);
        if (op->request_case != OP_RANGE && model_covers(range, key) &&
            (range.end.len == 0 || slice_cmp(key, range.end) < 0)) {
            return true;
        }
    }
    return false;
}

/* True if a branch puts a key that it also writes elsewhere. etcd looks at deletions, then nested
 * transactions, then puts, and compares each put only with what it has seen before. */
static bool has_duplicate(struct mem *scratch, Etcdserverpb__RequestOp *const *ops, size_t count)
{
    static const Etcdserverpb__RequestOp__RequestCase order[] = {OP_DELETE, OP_TXN, OP_PUT};
    struct model_steps seen = {0};
    for (size_t i = 0; i < 3 * count; i++) {
        size_t before = seen.count;
        if (ops[i % count]->request_case == order[i / count]) {
            model_steps(scratch, ops[i % count], NULL, NULL, &seen);
        }
        for (size_t k = before; k < seen.count; k++) {
            if (seen.items[k]->request_case == OP_PUT &&
                is_written(&seen, before, model_op_range(seen.items[k]).key)) {
                return true;
            }
        }
    }
    return false;
}

int model_validate(struct mem *scratch, const Etcdserverpb__RequestOp *op, size_t ops_max)
{
    struct model_steps all = {0};
    int err = validate_op(op, ops_max);
    if (err != 0 || op->request_case != OP_TXN) {
        return err;
    }
    model_steps(scratch, op, NULL, NULL, &all);
    for (size_t i = 0; i < all.count; i++) {
        const Etcdserverpb__TxnRequest *txn = all.items[i]->request_txn;
        if (all.items[i]->request_case == OP_TXN &&
            (has_duplicate(scratch, txn->success, txn->n_success) ||
             has_duplicate(scratch, txn->failure, txn->n_failure))) {
            return ERR_ETCD_DUPLICATE_KEY;
        }
    }
    return 0;
}

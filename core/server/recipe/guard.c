#include "recipe/guard.h"

#include "base/assert.h"
#include "pb/pb.h"

void guard_init(struct guard *guard, struct slice key, revision_t created)
{
    etcdserverpb__txn_request__init(&guard->txn);
    guard->txn.compare = guard->compares;
    guard->txn.success = guard->success;
    guard->txn.failure = guard->failure;
    guard->op_count = 0;
    guard_require(guard, key, created);
}

void guard_require(struct guard *guard, struct slice key, revision_t created)
{
    ASSERT(guard->txn.n_compare < 2);
    Etcdserverpb__Compare *compare = &guard->conditions[guard->txn.n_compare];
    etcdserverpb__compare__init(compare);
    compare->key = pb_bytes(key);
    compare->target = ETCDSERVERPB__COMPARE__COMPARE_TARGET__CREATE;
    compare->target_union_case = ETCDSERVERPB__COMPARE__TARGET_UNION_CREATE_REVISION;
    compare->create_revision = created;
    guard->compares[guard->txn.n_compare++] = compare;
}

static Etcdserverpb__RequestOp *add(struct guard *guard, bool success)
{
    size_t *count = success ? &guard->txn.n_success : &guard->txn.n_failure;
    Etcdserverpb__RequestOp *op = &guard->ops[guard->op_count++];
    ASSERT(*count < (success ? 2 : 3));
    (success ? guard->success : guard->failure)[(*count)++] = op;
    etcdserverpb__request_op__init(op);
    return op;
}

void guard_put(struct guard *guard, Etcdserverpb__PutRequest *put)
{
    Etcdserverpb__RequestOp *op = add(guard, true);
    op->request_case = ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_PUT;
    op->request_put = put;
}

void guard_delete(struct guard *guard, Etcdserverpb__DeleteRangeRequest *gone)
{
    Etcdserverpb__RequestOp *op = add(guard, true);
    op->request_case = ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_DELETE_RANGE;
    op->request_delete_range = gone;
}

void guard_get(struct guard *guard, bool success, Etcdserverpb__RangeRequest *get)
{
    Etcdserverpb__RequestOp *op = add(guard, success);
    op->request_case = ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_RANGE;
    op->request_range = get;
}

void rivals_init(struct rivals *rivals, struct mem *mem, struct slice name)
{
    buf_init(&rivals->from, mem);
    buf_init(&rivals->to, mem);
    buf_add_slice(&rivals->from, name);
    buf_add_u8(&rivals->from, '/');
    buf_add_slice(&rivals->to, name);
    buf_add_u8(&rivals->to, '/' + 1);
}

void rivals_fini(struct rivals *rivals)
{
    buf_fini(&rivals->from);
    buf_fini(&rivals->to);
}

static void one_of(const struct rivals *rivals, Etcdserverpb__RangeRequest *request)
{
    etcdserverpb__range_request__init(request);
    request->key = pb_bytes(buf_slice(&rivals->from));
    request->range_end = pb_bytes(buf_slice(&rivals->to));
    request->limit = 1;
    request->sort_target = ETCDSERVERPB__RANGE_REQUEST__SORT_TARGET__CREATE;
}

void rivals_oldest(const struct rivals *rivals, Etcdserverpb__RangeRequest *request)
{
    one_of(rivals, request);
    request->sort_order = ETCDSERVERPB__RANGE_REQUEST__SORT_ORDER__ASCEND;
}

void rivals_before(const struct rivals *rivals, revision_t created,
                   Etcdserverpb__RangeRequest *request)
{
    one_of(rivals, request);
    request->sort_order = ETCDSERVERPB__RANGE_REQUEST__SORT_ORDER__DESCEND;
    request->max_create_revision = created - 1;
}

/* Names the operations of a transaction which an error is about,
 * by their paths, such as "failure[1].success[0]". */
#include "base/text.h"
#include "journal/call_parts.h"
#include "pb/rpc.pb-c.h"
#include "scene.h"

#define OPERATIONS_SHOWN 3
#define KEY_BYTES        40
#define OP(NAME)         ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_##NAME

struct operation {
    const char *path;
    const Etcdserverpb__RequestOp *op;
    struct slice key;
    struct slice end;
};

struct operations {
    struct mem *mem;
    ARRAY(struct operation) all; /* without the nested transactions themselves */
};

static void flatten(struct operations *ops, const Etcdserverpb__TxnRequest *txn, const char *above)
{
    for (size_t i = 0; i < txn->n_success + txn->n_failure; i++) {
        bool succeeds = i < txn->n_success;
        size_t at = succeeds ? i : i - txn->n_success;
        const char *path = text_printf(ops->mem, "%s%s%s[%zu]", above, *above != '\0' ? "." : "",
                                       succeeds ? "success" : "failure", at);
        struct operation o = {.path = path, .op = (succeeds ? txn->success : txn->failure)[at]};
        if (o.op->request_case == OP(TXN)) {
            flatten(ops, o.op->request_txn, o.path);
        } else if (o.op->request_case == OP(PUT)) {
            o.key = pb_slice(o.op->request_put->key);
            *PUSH(ops, ops->all) = o;
        } else if (o.op->request_case == OP(RANGE)) {
            o.key = pb_slice(o.op->request_range->key);
            *PUSH(ops, ops->all) = o;
        } else if (o.op->request_case == OP(DELETE_RANGE)) {
            o.key = pb_slice(o.op->request_delete_range->key);
            o.end = pb_slice(o.op->request_delete_range->range_end);
            *PUSH(ops, ops->all) = o;
        }
    }
}

static void write_key(struct slice key, struct buf *out)
{
    buf_add_u8(out, '"');
    for (size_t i = 0; i < key.len && i < KEY_BYTES; i++) {
        buf_printf(out, key.ptr[i] >= ' ' && key.ptr[i] <= '~' ? "%c" : "\\x%02x", key.ptr[i]);
    }
    buf_add_str(out, key.len > KEY_BYTES ? "...\"" : "\"");
}

static void write_operation(const struct operation *o, struct buf *out)
{
    const Etcdserverpb__RequestOp *op = o->op;
    buf_printf(out, "%s%s %s ", out->len > 0 ? "; " : "operations: ", o->path,
               op->request_case == OP(PUT)     ? "puts"
               : op->request_case == OP(RANGE) ? "reads"
                                               : "deletes");
    write_key(o->key, out);
    if (o->end.len > 0) {
        buf_add_str(out, " to ");
        write_key(o->end, out);
    }
    if (op->request_case == OP(RANGE) && op->request_range->revision > 0) {
        buf_printf(out, " at revision %lld", (long long)op->request_range->revision);
    }
    if (op->request_case == OP(PUT) && op->request_put->lease != 0) {
        buf_printf(out, " with lease %llx", (unsigned long long)op->request_put->lease);
    }
    if (op->request_case == OP(PUT)) {
        buf_add_str(out, op->request_put->ignore_value ? " (ignore_value)" : "");
        buf_add_str(out, op->request_put->ignore_lease ? " (ignore_lease)" : "");
    }
}

/* True if etcd refuses the put for the other write. The branches of one transaction exclude each
 * other, and a nested put is not compared with the deletions of later nested transactions. */
static bool is_duplicate(const struct operation *put, const struct operation *other)
{
    size_t same = 0;
    if (put == other || put->op->request_case != OP(PUT) || other->op->request_case == OP(RANGE)) {
        return false;
    }
    while (put->path[same] == other->path[same]) {
        same++;
    }
    if (put->path[same] == 's' || put->path[same] == 'f' ||
        (other->op->request_case != OP(PUT) && other > put &&
         strchr(put->path + same, '.') != NULL && strchr(other->path + same, '.') != NULL)) {
        return false;
    }
    return other->end.len == 0
               ? slice_eq(other->key, put->key)
               : slice_cmp(other->key, put->key) <= 0 && slice_cmp(put->key, other->end) < 0;
}

static void write_duplicate(const struct operations *ops, struct buf *out)
{
    const struct operation *end = ops->all.items + ops->all.count;
    for (const struct operation *a = ops->all.items; a < end; a++) {
        for (const struct operation *b = a + 1; b < end; b++) {
            if (is_duplicate(a, b) || is_duplicate(b, a)) {
                write_operation(a, out);
                write_operation(b, out);
                return;
            }
        }
    }
}

/* The error of a call, and the one that the model expects. */
struct errors {
    const struct call *call;
    int expected;
    struct mem *mem;
};

static bool names(const struct errors *errors, int error)
{
    return errors->expected == error || call_has_error(errors->call, error, errors->mem);
}

static bool can_cause(const struct operation *o, const struct errors *errors)
{
    if (o->key.len == 0) {
        return names(errors, ERR_ETCD_KEY_EMPTY);
    }
    if (o->op->request_case == OP(RANGE)) {
        return o->op->request_range->revision > 0 &&
               (names(errors, ERR_ETCD_COMPACTED) || names(errors, ERR_ETCD_FUTURE_REV));
    }
    if (o->op->request_case != OP(PUT)) {
        return false;
    }
    const Etcdserverpb__PutRequest *put = o->op->request_put;
    return (put->lease != 0 && names(errors, ERR_ETCD_LEASE_NOT_FOUND)) ||
           ((put->ignore_value || put->ignore_lease) && names(errors, ERR_ETCD_KEY_NOT_FOUND)) ||
           (put->ignore_value && put->value.len > 0 && names(errors, ERR_ETCD_VALUE_PROVIDED)) ||
           (put->ignore_lease && put->lease != 0 && names(errors, ERR_ETCD_LEASE_PROVIDED));
}

const char *scene_operations(const struct scene *scene, uint32_t index, int expected)
{
    const struct call *call = &scene->journal->calls.calls.items[index];
    const Etcdserverpb__TxnRequest *txn =
        call->method == METHOD_TXN ? call_request(call, scene->mem) : NULL;
    struct operations ops = {.mem = scene->mem};
    const struct errors errors = {call, expected, scene->mem};
    struct buf text = {.mem = scene->mem};
    if (txn == NULL) {
        return "";
    }
    flatten(&ops, txn, "");
    if (ops.all.count > 0 && names(&errors, ERR_ETCD_DUPLICATE_KEY)) {
        write_duplicate(&ops, &text);
        return buf_cstr(&text);
    }
    for (size_t i = 0, count = 0; i < ops.all.count && count <= OPERATIONS_SHOWN; i++) {
        if (!can_cause(&ops.all.items[i], &errors)) {
            continue;
        }
        if (count++ < OPERATIONS_SHOWN) {
            write_operation(&ops.all.items[i], &text);
        } else {
            buf_add_str(&text, "; and more");
        }
    }
    return buf_cstr(&text);
}

/* A member deletes or compares a large range in many turns, and the entries behind it wait. */
#include "impl.h"

#include "pb/rpc.pb-c.h"

/* The mean of many turns is shorter than this, although a processor without a fault is busy at
 * times. */
#define TURN_NS (100 * US_NS)
/* The default of --max-turn-keys. */
#define TURN_KEYS 4000

struct work {
    uint64_t puts;
    bool has_range; /* true if a range of keys is deleted or compared */
};

static void add_txn(struct work *work, const Etcdserverpb__TxnRequest *txn)
{
    for (size_t i = 0; i < txn->n_compare; i++) {
        work->has_range = work->has_range || txn->compare[i]->range_end.len > 0;
    }
    for (size_t i = 0; i < txn->n_success + txn->n_failure; i++) {
        const Etcdserverpb__RequestOp *op =
            i < txn->n_success ? txn->success[i] : txn->failure[i - txn->n_success];
        if (op->request_case == ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_PUT) {
            work->puts++;
        } else if (op->request_case == ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_DELETE_RANGE) {
            work->has_range = work->has_range || op->request_delete_range->range_end.len > 0;
        } else if (op->request_case == ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_TXN) {
            add_txn(work, op->request_txn);
        }
    }
}

static struct work work_of(struct journal *journal, const struct call *call)
{
    struct work work = {.puts = call->method == METHOD_PUT};
    if (call->method == METHOD_TXN) {
        Etcdserverpb__TxnRequest *txn = call_request(call, journal->mem);
        add_txn(&work, txn);
        pb_free(journal->mem, &txn->base);
    } else if (call->method == METHOD_DELETE_RANGE) {
        Etcdserverpb__DeleteRangeRequest *request = call_request(call, journal->mem);
        work.has_range = request->range_end.len > 0;
        pb_free(journal->mem, &request->base);
    }
    return work;
}

int64_t long_deletion_ns(struct journal *journal, int64_t accepted_ns)
{
    uint64_t at_once = flag_lowest(journal, "max-turn-keys", TURN_KEYS);
    uint64_t keys = 0;
    int64_t longest_ns = 0;
    for (size_t i = 0; i < journal->calls.calls.count; i++) {
        const struct call *call = &journal->calls.calls.items[i];
        struct work work = work_of(journal, call);
        keys += work.puts;
        int64_t takes_ns = (int64_t)(keys / (at_once > 0 ? at_once : 1)) * TURN_NS;
        if (work.has_range && call->sent_order != CALL_NONE &&
            call->end_ns >= accepted_ns - takes_ns) {
            longest_ns = takes_ns;
        }
    }
    return longest_ns;
}

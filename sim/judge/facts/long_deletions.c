/* A member deletes or compares many keys in many turns, and the entries behind them wait. */
#include "base/hash.h"
#include "impl.h"
#include "pb/rpc.pb-c.h"

/* The mean of many turns is shorter than this, although a processor without a fault is busy at
 * times. */
#define TURN_NS (100 * US_NS)
/* The default of --max-turn-keys. */
#define TURN_KEYS 4000

static void add_put(struct long_deletions *d, const Etcdserverpb__PutRequest *put)
{
    uint64_t key = hash64(put->key.data, put->key.len, 0);
    d->key_count += map_put(&d->keys, key, d) == NULL;
    d->leased_count += put->lease != 0 && map_put(&d->leased, key, d) == NULL;
}

/* These return true if the request deletes or compares a range of keys. */
static bool add_txn(struct long_deletions *d, const Etcdserverpb__TxnRequest *txn)
{
    bool has_range = false;
    for (size_t i = 0; i < txn->n_compare; i++) {
        has_range = has_range || txn->compare[i]->range_end.len > 0;
    }
    for (size_t i = 0; i < txn->n_success + txn->n_failure; i++) {
        const Etcdserverpb__RequestOp *op =
            i < txn->n_success ? txn->success[i] : txn->failure[i - txn->n_success];
        if (op->request_case == ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_PUT) {
            add_put(d, op->request_put);
        } else if (op->request_case == ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_DELETE_RANGE) {
            has_range = has_range || op->request_delete_range->range_end.len > 0;
        } else if (op->request_case == ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_TXN) {
            has_range = add_txn(d, op->request_txn) || has_range;
        }
    }
    return has_range;
}

static bool add_call(struct long_deletions *d, const struct call *call, struct mem *mem)
{
    bool writes = call->method == METHOD_PUT || call->method == METHOD_DELETE_RANGE ||
                  call->method == METHOD_TXN;
    void *request = writes ? call_request(call, mem) : NULL;
    bool has_range = false;
    if (call->method == METHOD_PUT) {
        add_put(d, request);
    } else if (call->method == METHOD_DELETE_RANGE) {
        has_range = ((Etcdserverpb__DeleteRangeRequest *)request)->range_end.len > 0;
    } else if (call->method == METHOD_TXN) {
        has_range = add_txn(d, request);
    }
    pb_free(mem, request);
    return has_range;
}

/* Returns how long a member needs for so many turns, by what is known of its faults between the
 * times. */
static int64_t turns_ns(const struct journal *journal, size_t member, uint64_t turns,
                        int64_t from_ns, int64_t to_ns)
{
    return (int64_t)turns * TURN_NS + faults_slowness_ns(journal, member, turns, from_ns, to_ns);
}

int64_t facts_deletion_ns(const struct facts *facts, size_t member, int64_t accepted_ns,
                          int64_t until_ns)
{
    struct journal *journal = facts->journal;
    struct long_deletions *d = &facts->following->deletions;
    uint64_t at_once = flag_lowest(journal, "max-turn-keys", TURN_KEYS);
    if (d->calls_seen == 0) {
        map_init(&d->keys, journal->mem);
        map_init(&d->leased, journal->mem);
    }
    for (; d->calls_seen < journal->calls.calls.count; d->calls_seen++) {
        if (add_call(d, &journal->calls.calls.items[d->calls_seen], journal->mem)) {
            *PUSH(journal, d->ranges) = d->calls_seen;
        }
    }
    at_once = at_once > 0 ? at_once : 1;
    uint64_t turns = d->key_count / at_once;
    for (size_t i = d->ranges.count; turns > 0 && i-- > 0;) {
        const struct call *call = &journal->calls.calls.items[d->ranges.items[i]];
        /* A faster member may have answered the call. */
        if (call->sent_order != CALL_NONE &&
            (call->end_ns >= accepted_ns ||
             accepted_ns - call->end_ns <=
                 turns_ns(journal, member, turns, call->end_ns, accepted_ns))) {
            return turns_ns(journal, member, turns, accepted_ns, until_ns);
        }
    }
    /* A lease may end at any time. */
    return turns_ns(journal, member, d->leased_count / at_once, accepted_ns, until_ns);
}

/* A member deletes or compares many keys in many turns, and the entries behind them wait. It also
 * reads them in many turns. */
#include "base/hash.h"
#include "impl.h"
#include "pb/rpc.pb-c.h"

/* The mean of many turns is shorter than this, although a processor without a fault is busy at
 * times. */
#define TURN_NS (100 * US_NS)
/* The default of --max-turn-keys. */
#define TURN_KEYS 4000
/* A write visits this part of the keys that a read visits in a turn. */
#define WRITE_SHARE 4
/* The transaction by which a member puts the key of a Lock or Campaign has one compare and two
 * operations. */
#define CLAIM_STEPS 3
/* A large read first finds its keys, and then sends them. */
#define READ_PASSES 2

/* A pass over the request of one call. The first pass adds its keys and counts its steps. A second
 * one counts the keys in its ranges. */
struct pass {
    struct journal *journal;
    struct long_deletions *d;
    struct long_write *write;
    bool first;
};

static void see_put(struct pass *p, const Etcdserverpb__PutRequest *put)
{
    struct long_deletions *d = p->d;
    if (!p->first) {
        return;
    }
    uint64_t key = hash64(put->key.data, put->key.len, 0);
    if (map_put(&d->keys, key, d) == NULL) {
        d->key_count++;
        buf_add_slice(&d->names, slice_of(put->key.data, put->key.len));
        *PUSH(p->journal, d->name_ends) = d->names.len;
    }
    d->leased_count += put->lease != 0 && map_put(&d->leased, key, d) == NULL;
}

static void see_range(struct pass *p, ProtobufCBinaryData from, ProtobufCBinaryData to)
{
    if (to.len == 0) {
        return;
    }
    if (p->first) {
        p->write->ranges++;
        return;
    }
    bool endless = to.len == 1 && to.data[0] == 0;
    size_t begin = 0;
    for (size_t i = 0; i < p->d->name_ends.count; i++) {
        size_t end = p->d->name_ends.items[i];
        struct slice key = slice_of(buf_slice(&p->d->names).ptr + begin, end - begin);
        p->write->keys += slice_cmp(key, slice_of(from.data, from.len)) >= 0 &&
                          (endless || slice_cmp(key, slice_of(to.data, to.len)) < 0);
        begin = end;
    }
}

static void see_txn(struct pass *p, const Etcdserverpb__TxnRequest *txn)
{
    if (p->first) {
        p->write->steps +=
            txn->n_compare + (txn->n_success > txn->n_failure ? txn->n_success : txn->n_failure);
    }
    for (size_t i = 0; i < txn->n_compare; i++) {
        see_range(p, txn->compare[i]->key, txn->compare[i]->range_end);
    }
    for (size_t i = 0; i < txn->n_success + txn->n_failure; i++) {
        const Etcdserverpb__RequestOp *op =
            i < txn->n_success ? txn->success[i] : txn->failure[i - txn->n_success];
        if (op->request_case == ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_PUT) {
            see_put(p, op->request_put);
        } else if (op->request_case == ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_DELETE_RANGE) {
            see_range(p, op->request_delete_range->key, op->request_delete_range->range_end);
        } else if (op->request_case == ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_TXN) {
            see_txn(p, op->request_txn);
        }
    }
}

static void see_call(struct pass *p)
{
    const struct call *call = &p->journal->calls.calls.items[p->write->call];
    bool writes = call->method == METHOD_PUT || call->method == METHOD_DELETE_RANGE ||
                  call->method == METHOD_TXN;
    void *request = writes ? call_request(call, p->journal->mem) : NULL;
    if (call->method == METHOD_PUT) {
        see_put(p, request);
    } else if (call->method == METHOD_DELETE_RANGE) {
        const Etcdserverpb__DeleteRangeRequest *deletion = request;
        see_range(p, deletion->key, deletion->range_end);
    } else if (call->method == METHOD_TXN) {
        see_txn(p, request);
    } else if (p->first && (call->method == METHOD_LOCK || call->method == METHOD_CAMPAIGN)) {
        p->write->steps += CLAIM_STEPS;
    }
    pb_free(p->journal->mem, request);
}

static void add_new_calls(struct journal *journal, struct long_deletions *d)
{
    if (d->calls_seen == 0) {
        map_init(&d->keys, journal->mem);
        map_init(&d->leased, journal->mem);
        buf_init(&d->names, journal->mem);
    }
    for (; d->calls_seen < journal->calls.calls.count; d->calls_seen++) {
        struct long_write write = {.call = d->calls_seen};
        see_call(&(struct pass){.journal = journal, .d = d, .write = &write, .first = true});
        if (write.steps + write.ranges > 0) {
            *PUSH(journal, d->writes) = write;
        }
    }
}

/* Returns how long a member needs for so many turns, by what is known of its faults between the
 * times. */
static int64_t turns_ns(const struct journal *journal, size_t member, uint64_t turns,
                        int64_t from_ns, int64_t to_ns)
{
    return (int64_t)turns * TURN_NS + faults_slowness_ns(journal, member, turns, from_ns, to_ns);
}

/* Returns whether the member may still work on a call of so many turns at this time. A faster
 * member may have answered the call, and a deletion is answered before its last turn. */
static bool is_unfinished(const struct journal *journal, size_t member, const struct call *call,
                          uint64_t turns, int64_t at_ns)
{
    return call->sent_order != CALL_NONE &&
           (call->end_ns >= at_ns ||
            at_ns - call->end_ns <= turns_ns(journal, member, turns, call->end_ns, at_ns));
}

/* Returns the turns of one deletion of all keys, or else of the end of a lease, which may come at
 * any time. */
static uint64_t largest_turns(const struct journal *journal, const struct long_deletions *d,
                              size_t member, uint64_t at_once, int64_t at_ns)
{
    uint64_t turns = d->key_count / at_once;
    for (size_t i = d->writes.count; turns > 0 && i-- > 0;) {
        const struct long_write *write = &d->writes.items[i];
        if (write->ranges > 0 &&
            is_unfinished(journal, member, &journal->calls.calls.items[write->call], turns,
                          at_ns)) {
            return turns;
        }
    }
    return d->leased_count / at_once;
}

/* Returns the turns of all writes that were sent before this time and may be unfinished. A write
 * that fits into one turn counts as none. */
static uint64_t queued_turns(struct journal *journal, struct long_deletions *d, size_t member,
                             uint64_t at_once, int64_t at_ns)
{
    uint64_t sum = 0;
    for (size_t i = 0; i < d->writes.count; i++) {
        struct long_write *write = &d->writes.items[i];
        const struct call *call = &journal->calls.calls.items[write->call];
        uint64_t most = (write->steps + write->ranges * d->key_count) / at_once;
        if (most == 0 || call->sent_ns > at_ns ||
            !is_unfinished(journal, member, call, most, at_ns)) {
            continue;
        }
        if (!write->counted) {
            see_call(&(struct pass){.journal = journal, .d = d, .write = write});
            write->counted = true;
        }
        uint64_t turns = (write->steps + write->keys) / at_once;
        sum += is_unfinished(journal, member, call, turns, at_ns) ? turns : 0;
    }
    return sum;
}

int64_t facts_deletion_ns(const struct facts *facts, size_t member, int64_t accepted_ns,
                          int64_t until_ns)
{
    struct journal *journal = facts->journal;
    struct long_deletions *d = &facts->following->deletions;
    uint64_t flag = flag_lowest(journal, "max-turn-keys", TURN_KEYS);
    add_new_calls(journal, d);
    uint64_t largest = largest_turns(journal, d, member, flag > 0 ? flag : 1, accepted_ns);
    uint64_t queued =
        queued_turns(journal, d, member, flag >= WRITE_SHARE ? flag / WRITE_SHARE : 1, accepted_ns);
    return turns_ns(journal, member, largest > queued ? largest : queued, accepted_ns, until_ns);
}

/* True if the call may read a range of keys, and not only single ones. */
static bool reads_range(struct journal *journal, const struct call *call)
{
    if (call->method != METHOD_RANGE) {
        return call->method == METHOD_TXN;
    }
    Etcdserverpb__RangeRequest *request = call_request(call, journal->mem);
    bool range = request->range_end.len > 0;
    pb_free(journal->mem, &request->base);
    return range;
}

int64_t facts_slow_read_ns(const struct facts *facts, size_t member, const struct call *call)
{
    struct journal *journal = facts->journal;
    struct long_deletions *d = &facts->following->deletions;
    uint64_t flag = flag_lowest(journal, "max-turn-keys", TURN_KEYS);
    add_new_calls(journal, d);
    uint64_t each = READ_PASSES * d->key_count / (flag > 0 ? flag : 1);
    uint64_t turns = 0;
    if (each == 0 || !reads_range(journal, call)) {
        return 0;
    }
    for (size_t i = 0; i < journal->calls.calls.count; i++) {
        const struct call *other = &journal->calls.calls.items[i];
        bool shares = other->sent_order != CALL_NONE && other->sent_ns <= call->end_ns &&
                      other->end_ns >= call->sent_ns &&
                      journal_find_endpoint(journal, other->route->endpoint) == member &&
                      reads_range(journal, other);
        turns += shares ? each : 0;
    }
    return faults_slowness_ns(journal, member, turns, call->sent_ns, call->end_ns);
}

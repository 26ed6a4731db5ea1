/* A member deletes or compares many keys in many turns, and the entries behind them wait. It also
 * reads them in many turns. With a small --max-turn-keys, a backlog of small entries takes many
 * turns too. */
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
    bool short_turns;
};

/* The entries that a leader had appended and a member had not applied at some time. */
struct backlog {
    uint64_t entries;
    int64_t since_ns; /* when the oldest was appended; NOT_YET_NS: there is none */
};

static uint64_t turn_keys_of(const struct journal *journal)
{
    uint64_t flag = flag_lowest(journal, "max-turn-keys", TURN_KEYS);
    return flag > 0 ? flag : 1;
}

void backlog_init(struct facts *facts)
{
    facts->following->short_turns = turn_keys_of(facts->journal) < TURN_KEYS;
}

static void mark(struct journal *journal, struct index_marks *of, index_t index)
{
    if (of->marks.count == 0 || of->marks.items[of->marks.count - 1].index != index) {
        *PUSH(journal, of->marks) = (struct index_mark){journal_now(journal), index};
    }
}

void backlog_observed(struct facts *facts, const struct member_view *m, const struct obs_event *e)
{
    struct following *f = facts->following;
    if (!f->short_turns) {
        return;
    }
    mark(facts->journal, &f->applied[m->index], m->applied);
    if (e->kind == OBS_APPEND && m->role == OBS_LEADER) {
        mark(facts->journal, &f->appended, m->last);
    }
}

/* Returns the number of marks up to this time. */
static size_t marks_until(const struct index_marks *of, int64_t at_ns)
{
    size_t low = 0;
    size_t high = of->marks.count;
    while (low < high) {
        size_t middle = (low + high) / 2;
        if (of->marks.items[middle].time_ns <= at_ns) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static struct backlog backlog_at(const struct following *f, size_t member, int64_t at_ns)
{
    struct backlog backlog = {.since_ns = NOT_YET_NS};
    size_t known = marks_until(&f->applied[member], at_ns);
    if (known == 0) {
        return backlog;
    }
    index_t applied = f->applied[member].marks.items[known - 1].index;
    const struct index_mark *appended = f->appended.marks.items;
    size_t count = marks_until(&f->appended, at_ns);
    for (size_t i = count; i-- > 0 && appended[i].index > applied;) {
        backlog = (struct backlog){appended[count - 1].index - applied, appended[i].time_ns};
    }
    return backlog;
}

static void attach(struct pass *p, uint64_t key, int64_t lease)
{
    struct long_deletions *d = p->d;
    if (map_put(&d->attached, hash64(&lease, sizeof(lease), key), d) != NULL) {
        return;
    }
    uint64_t *keys = map_get(&d->lease_keys, (uint64_t)lease);
    if (keys == NULL) {
        keys = mem_zalloc(p->journal->mem, 1, sizeof(*keys));
        (void)map_put(&d->lease_keys, (uint64_t)lease, keys);
    }
    (*keys)++;
}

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
    if (put->lease != 0 && p->short_turns) {
        attach(p, key, put->lease);
    }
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
                  call->method == METHOD_TXN || call->method == METHOD_LEASE_REVOKE;
    void *request = writes ? call_request(call, p->journal->mem) : NULL;
    if (call->method == METHOD_PUT) {
        see_put(p, request);
    } else if (call->method == METHOD_DELETE_RANGE) {
        const Etcdserverpb__DeleteRangeRequest *deletion = request;
        see_range(p, deletion->key, deletion->range_end);
    } else if (call->method == METHOD_TXN) {
        see_txn(p, request);
    } else if (p->first && call->method == METHOD_LEASE_REVOKE) {
        const Etcdserverpb__LeaseRevokeRequest *revocation = request;
        const uint64_t *keys = map_get(&p->d->lease_keys, (uint64_t)revocation->id);
        p->write->steps += keys != NULL ? *keys : 0;
    } else if (p->first && (call->method == METHOD_LOCK || call->method == METHOD_CAMPAIGN)) {
        p->write->steps += CLAIM_STEPS;
    }
    pb_free(p->journal->mem, request);
}

static void add_new_calls(struct journal *journal, struct following *f)
{
    struct long_deletions *d = &f->deletions;
    if (d->calls_seen == 0) {
        map_init(&d->keys, journal->mem);
        map_init(&d->leased, journal->mem);
        map_init(&d->attached, journal->mem);
        map_init(&d->lease_keys, journal->mem);
        buf_init(&d->names, journal->mem);
    }
    for (; d->calls_seen < journal->calls.calls.count; d->calls_seen++) {
        struct long_write write = {.call = d->calls_seen};
        see_call(&(struct pass){.journal = journal,
                                .d = d,
                                .write = &write,
                                .first = true,
                                .short_turns = f->short_turns});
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

/* Returns the turns of all writes that were sent before this time and may be unfinished, and of the
 * other entries in the member's backlog. A write that fits into one turn counts as such an entry.
 */
static uint64_t queued_turns(struct journal *journal, struct following *f, size_t member,
                             uint64_t turn_keys, int64_t at_ns)
{
    struct long_deletions *d = &f->deletions;
    struct backlog backlog = backlog_at(f, member, at_ns);
    uint64_t at_once = turn_keys >= WRITE_SHARE ? turn_keys / WRITE_SHARE : 1;
    uint64_t sum = 0;
    uint64_t long_entries = 0;
    for (size_t i = 0; i < d->writes.count; i++) {
        struct long_write *write = &d->writes.items[i];
        const struct call *call = &journal->calls.calls.items[write->call];
        uint64_t most = (write->steps + write->ranges * d->key_count) / at_once;
        /* A call that ended before the oldest entry of the backlog was appended is not in it. */
        bool in_backlog = backlog.entries > 0 && call->sent_order != CALL_NONE &&
                          call->end_ns >= backlog.since_ns;
        if (most == 0 || call->sent_ns > at_ns ||
            !(in_backlog || is_unfinished(journal, member, call, most, at_ns))) {
            continue;
        }
        if (!write->counted) {
            see_call(&(struct pass){.journal = journal, .d = d, .write = write});
            write->counted = true;
        }
        uint64_t turns = (write->steps + write->keys) / at_once;
        sum += in_backlog || is_unfinished(journal, member, call, turns, at_ns) ? turns : 0;
        long_entries += in_backlog && turns > 0;
    }
    return sum + (backlog.entries > long_entries ? backlog.entries - long_entries : 0) / turn_keys;
}

int64_t facts_deletion_ns(const struct facts *facts, size_t member, int64_t accepted_ns,
                          int64_t until_ns)
{
    struct journal *journal = facts->journal;
    struct long_deletions *d = &facts->following->deletions;
    uint64_t turn_keys = turn_keys_of(journal);
    add_new_calls(journal, facts->following);
    uint64_t largest = largest_turns(journal, d, member, turn_keys, accepted_ns);
    uint64_t queued = queued_turns(journal, facts->following, member, turn_keys, accepted_ns);
    return turns_ns(journal, member, largest > queued ? largest : queued, accepted_ns, until_ns);
}

int64_t facts_leader_backlog_ns(const struct facts *facts, size_t leader, int64_t at_ns,
                                int64_t until_ns)
{
    struct journal *journal = facts->journal;
    struct following *f = facts->following;
    if (!f->short_turns) {
        return 0;
    }
    uint64_t turn_keys = turn_keys_of(journal);
    add_new_calls(journal, f);
    uint64_t expiry = f->deletions.leased_count / turn_keys;
    uint64_t queued = queued_turns(journal, f, leader, turn_keys, at_ns);
    return turns_ns(journal, leader, expiry > queued ? expiry : queued, at_ns, until_ns);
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
    add_new_calls(journal, facts->following);
    uint64_t each = READ_PASSES * d->key_count / turn_keys_of(journal);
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

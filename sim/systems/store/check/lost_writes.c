/* Finds the acknowledged writes that the final reads of a store have missed. */
#include "store/lost_writes.h"

#include "base/hash.h"
#include "base/text.h"
#include "journal/past_roles.h"
#include "journal/rule_results.h"
#include "store_history.h"

static uint64_t hash_of(struct slice text, uint64_t seed)
{
    return hash64(text.ptr, text.len, seed);
}

/* Returns the hash of the key, with the value that it has after the request if it has one. */
static uint64_t hash_of_state(const struct history_op *op)
{
    const uint64_t key = hash_of(op->key, 0);
    if (op->kind == HISTORY_PUT) {
        return hash_of(op->value, key);
    }
    const bool is_absent = op->kind == HISTORY_DELETE || op->count == 0;
    return is_absent ? key : hash_of(op->kvs[0].value, key);
}

/* Returns until when a write may take effect. */
static int64_t latest_effect_ns(const struct history_op *op)
{
    return op->outcome == HISTORY_OK ? op->return_ns : INT64_MAX;
}

/* Both maps have pointers to requests. */
struct writes {
    struct map newest;  /* by key: the acknowledged write that was sent last */
    struct map writers; /* by key and value: the write that may take effect last */
};

static void note_write(struct writes *writes, const struct history_op *op)
{
    uint64_t key = hash_of(op->key, 0);
    const struct history_op *newest = map_get(&writes->newest, key);
    const struct history_op *writer = map_get(&writes->writers, hash_of_state(op));
    if (op->outcome == HISTORY_OK && (newest == NULL || op->call_ns > newest->call_ns)) {
        map_put(&writes->newest, key, (void *)(uintptr_t)op);
    }
    if (writer == NULL || latest_effect_ns(op) > latest_effect_ns(writer)) {
        map_put(&writes->writers, hash_of_state(op), (void *)(uintptr_t)op);
    }
}

/* Returns the acknowledged write that the read should have seen; NULL: there is none. */
static const struct history_op *write_missed_by(const struct writes *writes,
                                                const struct history_op *read)
{
    uint64_t key = hash_of(read->key, 0);
    const struct history_op *newest = map_get(&writes->newest, key);
    if (newest == NULL || newest->return_ns >= read->call_ns) {
        return NULL;
    }
    const struct history_op *writer = map_get(&writes->writers, hash_of_state(read));
    if (writer == NULL) {
        return read->count == 0 ? newest : NULL;
    }
    return latest_effect_ns(writer) < newest->call_ns ? newest : NULL;
}

typedef void visit_final_read(struct store_history *h, size_t read, const struct history_op *missed,
                              void *data);

static void visit_final_reads(struct store_history *h, visit_final_read *visit, void *data)
{
    struct writes writes;
    map_init(&writes.newest, h->journal->mem);
    map_init(&writes.writers, h->journal->mem);
    for (size_t i = 0; i < h->calls.count; i++) {
        const struct history_op *op = history_at(h->history, i);
        if (op->kind == HISTORY_PUT ||
            (op->kind == HISTORY_DELETE && op->outcome != HISTORY_REFUSED)) {
            note_write(&writes, op);
        }
        if (is_final_read(h, i)) {
            visit(h, i, write_missed_by(&writes, op), data);
        }
    }
    map_fini(&writes.newest);
    map_fini(&writes.writers);
}

struct losses {
    struct map counted;    /* by key and result; the next leader reads each key again */
    struct map first_miss; /* by write: the first final read that has missed it */
    size_t count;
    const struct history_op *first; /* the earliest lost write */
    size_t first_read;
};

/* One read that misses a write may only be stale. The write is lost if it is still missing after
 * the recovery time. */
static void count_loss(struct store_history *h, size_t read, const struct history_op *missed,
                       void *data)
{
    struct losses *losses = data;
    const struct history_op *op = history_at(h->history, read);
    const struct history_op *earlier = map_get(&losses->first_miss, (uintptr_t)missed);
    const uint64_t hash = hash_of(op->key, missed == NULL);
    if (missed != NULL && earlier == NULL) {
        map_put(&losses->first_miss, (uintptr_t)missed, (void *)(uintptr_t)op);
        return;
    }
    if (map_get(&losses->counted, hash) != NULL ||
        (missed != NULL && op->call_ns < earlier->call_ns + h->journal->oracle.bound_ns)) {
        return;
    }
    map_put(&losses->counted, hash, h);
    if (missed == NULL) {
        rule_held(h->journal, RULE_STORE_DURABLE);
    } else if (losses->count++ == 0 || missed->call_ns < losses->first->call_ns) {
        losses->first = missed;
        losses->first_read = (size_t)(earlier - history_at(h->history, 0));
    }
}

size_t check_final_reads(struct store_history *h)
{
    struct journal *journal = h->journal;
    struct losses losses = {0};
    map_init(&losses.counted, journal->mem);
    map_init(&losses.first_miss, journal->mem);
    visit_final_reads(h, count_loss, &losses);
    const struct history_op *first = losses.first;
    const size_t first_read = losses.first_read;
    const size_t lost = losses.count;
    if (first != NULL) {
        struct buf text = {.mem = journal->mem};
        buf_printf(&text, "keys that lack an acknowledged write: %zu; the earliest:", lost);
        history_write_op(&text, first);
        history_write_op(&text, history_at(h->history, first_read));
        const struct anomaly anomaly = find_anomaly(h, first->key);
        const bool is_single = lost == 1 && anomaly.kind == ANOMALY_OF_MEMBER &&
                               anomaly.origin.to_ns >= journal->zero_ns + first->call_ns;
        store_history_fail(h, RULE_STORE_DURABLE, "an acknowledged write was lost", buf_cstr(&text),
                           (size_t)(first - history_at(h->history, 0)), first_read)
            ->origin =
            is_single ? anomaly.origin
                      : origin_of_loss(journal, h->calls.items[first - history_at(h->history, 0)],
                                       h->calls.items[first_read]->end_ns, journal->mem);
    }
    return lost;
}

struct collecting {
    int64_t since_ns;
    struct key_list *keys;
};

static void collect_key(struct store_history *h, size_t read, const struct history_op *missed,
                        void *data)
{
    const struct collecting *c = data;
    if (missed != NULL && h->calls.items[read]->sent_ns >= c->since_ns) {
        *PUSH(h->journal, *c->keys) = text_copy_slice(h->journal->mem, missed->key);
    }
}

struct key_list store_keys_missed_since(struct journal *journal, int64_t since_ns)
{
    struct key_list keys = {0};
    struct store_history h = store_history_of(journal);
    visit_final_reads(&h, collect_key, &(struct collecting){since_ns, &keys});
    history_free(h.history);
    mem_free(journal->mem, h.calls.items);
    return keys;
}

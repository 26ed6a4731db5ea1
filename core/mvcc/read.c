/* Ranges that are read in steps. The first pass selects and measures the answer, so that its size
 * is known before its first byte; the second pass returns it. Between steps only the position in
 * the range is stored, unless the answer is sorted by something other than the key: then 16 bytes
 * for each of its keys, twice that during the sort. */
#include "read.h"

#include "base/assert.h"

/* Makes the read begin again at the start of its range. A single key is read as the range from the
 * key to its smallest successor, which is the key with a zero byte added. */
static void rewind_to_start(struct mvcc_read *r)
{
    struct slice key = r->request.key;
    if (r->request.range_end.len == 0) {
        r->rest = (struct index_range){key, slice_of(key.ptr, key.len + 1), true};
    } else {
        r->rest = mvcc_range_of(key, r->request.range_end);
    }
}

/* Copies the key and the range_end of the request into `own`. A zero byte follows the key, because
 * rewind_to_start needs the successor of a single key. */
static void own_request(struct mvcc_read *r, const struct mvcc_range *request)
{
    buf_add_slice(&r->own, request->key);
    buf_add_u8(&r->own, 0);
    buf_add_slice(&r->own, request->range_end);
    r->request = *request;
    r->request.key = slice_of(r->own.ptr, request->key.len);
    r->request.range_end = slice_from(buf_slice(&r->own), request->key.len + 1);
}

int mvcc_read_new(struct mvcc *m, const struct mvcc_range *request,
                  size_t (*measure)(const struct mvcc_kv *kv), struct mvcc_read **read)
{
    int rv = mvcc_range_check(request);
    if (rv == 0) {
        rv = mvcc_may_read(m, request->revision);
    }
    if (rv != 0) {
        return rv;
    }
    struct mvcc_read *r = mem_zalloc(m->mem, 1, sizeof(*r));
    r->m = m;
    r->measure = measure;
    buf_init(&r->own, m->mem);
    buf_init(&r->edge, m->mem);
    own_request(r, request);
    r->request.revision = request->revision > 0 ? request->revision : m->revision;
    r->end = mvcc_end_of(&r->request);
    rewind_to_start(r);
    r->max = mvcc_take_max(request);
    r->sorted = request->sort_target != MVCC_TARGET_KEY && r->max > 0;
    r->counting = !mvcc_is_newest(m, r->end);
    r->result.revision = m->revision;
    if (!r->counting) {
        r->result.count = mvcc_live_in(m, &r->rest);
    }
    list_push_back(&m->reads, &r->link);
    *read = r;
    return 0;
}

void mvcc_read_shrink(struct mvcc_read *r)
{
    if (r->sorting.items == NULL) {
        return;
    }
    r->resume = r->phase == READ_GIVING ? r->given : r->resume;
    mvcc_sort_fini(&r->sorting);
    r->sorting = (struct sorting){.items = NULL};
    r->phase = READ_SELECTING;
    r->taken = 0;
    r->given = 0;
    r->result.bytes = 0;
    r->result.count = r->counting ? 0 : r->result.count;
    rewind_to_start(r);
}

void mvcc_read_free(struct mvcc_read *r)
{
    if (r != NULL) {
        list_remove(&r->link);
        mvcc_sort_fini(&r->sorting);
        buf_fini(&r->own);
        buf_fini(&r->edge);
        mem_free(r->m->mem, r);
    }
}

bool mvcc_read_in_the_way(const struct mvcc_read *r)
{
    /* A read with `subs` shows the state between two operations of the transaction that made its
     * revision. Compaction at this revision would remove records that are still visible in that
     * state. */
    return r->request.revision - (r->request.subs > 0) < r->m->compacted;
}

/* Returns the greatest number of keys that a sorted read may select. */
static size_t sorted_max(const struct mvcc_read *r)
{
    size_t most = r->counting ? r->m->index.count : (size_t)r->result.count;
    return r->max < most ? r->max : most;
}

uint64_t mvcc_read_sort_bytes(const struct mvcc_read *r)
{
    return r->sorted ? 2 * sizeof(struct sort_item) * sorted_max(r) : 0;
}

uint64_t mvcc_read_work(const struct mvcc_read *r)
{
    return r->work;
}

static struct mvcc_kv kv_of(const struct mvcc_read *r, const struct record *record)
{
    struct mvcc_kv kv = mvcc_record_kv(record);
    if (r->request.keys_only) {
        kv.value = slice_of(NULL, 0);
    }
    return kv;
}

/* The state of one step of a read. */
struct look {
    struct mvcc_read *read;
    const struct key *last;
    size_t keys; /* number of keys that the step may still visit */
    size_t bytes;
    struct mvcc_kvs *kvs;
    struct mem *mem;
};

static bool descending(const struct mvcc_read *r)
{
    return r->request.sort_order == MVCC_ORDER_DESCEND && r->request.sort_target == MVCC_TARGET_KEY;
}

/* Visits the rest of the range until `visit` returns false, and saves the position. Returns true if
 * it reached the end of the range. */
static bool look(struct look *l,
                 bool (*visit)(const struct key *key, const struct record *record, void *ctx))
{
    struct mvcc_read *r = l->read;
    if (mvcc_visit(r->m, &r->rest, r->end, descending(r), visit, l)) {
        return true;
    }
    buf_clear(&r->edge);
    buf_add_slice(&r->edge, key_slice(l->last));
    if (descending(r)) {
        r->rest.to = buf_slice(&r->edge);
        r->rest.bounded = true;
    } else {
        buf_add_u8(&r->edge, 0);
        r->rest.from = buf_slice(&r->edge);
    }
    return false;
}

static bool selected_all(const struct mvcc_read *r)
{
    return r->taken == r->max && !r->counting;
}

static bool select_key(const struct key *key, const struct record *record, void *ctx)
{
    struct look *l = ctx;
    struct mvcc_read *r = l->read;
    l->last = key;
    l->keys--;
    r->work++;
    if (record != NULL) {
        r->result.count += r->counting;
        if (r->taken < r->max && mvcc_in_bounds(&r->request, record)) {
            uint64_t limit = r->request.limit > 0 ? (uint64_t)r->request.limit : UINT64_MAX;
            if (r->sorted) {
                mvcc_sort_add(&r->sorting, record);
            } else if (r->taken < limit) {
                const struct mvcc_kv kv = kv_of(r, record);
                r->result.bytes += r->measure(&kv);
            }
            r->taken++;
        }
    }
    return l->keys > 0 && !selected_all(r);
}

/* Ends the first pass, which has selected the keys: applies the limit to their number. */
static void end_selection(struct mvcc_read *r)
{
    uint64_t limit = r->request.limit > 0 ? (uint64_t)r->request.limit : UINT64_MAX;
    r->result.more = r->taken > limit;
    r->result.kvs = r->result.more ? limit : r->taken;
    r->phase = r->sorted ? READ_SORTING : READ_GIVING;
    rewind_to_start(r);
}

static void measure_sorted(struct mvcc_read *r, size_t keys)
{
    for (; keys > 0 && r->given < r->result.kvs; keys--) {
        const struct mvcc_kv kv = kv_of(r, r->sorting.items[r->given++].record);
        r->result.bytes += r->measure(&kv);
        r->work++;
    }
    if (r->given == r->result.kvs) {
        r->given = r->resume;
        r->phase = READ_GIVING;
    }
}

/* Allocates memory for the sort. Called in the first step, so that a read that was not started yet
 * needs none. */
static void begin_sorting(struct mvcc_read *r)
{
    mvcc_sort_init(&r->sorting, &r->request, sorted_max(r), r->m->mem);
}

bool mvcc_read_step(struct mvcc_read *r, size_t keys)
{
    struct look l = {.read = r, .keys = keys};
    ASSERT(keys > 0);
    switch (r->phase) {
    case READ_SELECTING:
        if (r->sorted && r->sorting.items == NULL) {
            begin_sorting(r);
        }
        if (selected_all(r) || look(&l, select_key) || selected_all(r)) {
            end_selection(r);
        }
        break;
    case READ_SORTING:
        r->work += keys < 8 * r->taken ? keys : 8 * r->taken;
        if (!mvcc_sort_step(&r->sorting, keys)) {
            r->phase = READ_MEASURING;
        }
        break;
    case READ_MEASURING: measure_sorted(r, keys); break;
    case READ_GIVING: break;
    }
    return r->phase != READ_GIVING;
}

const struct mvcc_read_result *mvcc_read_result(const struct mvcc_read *r)
{
    ASSERT(r->phase == READ_GIVING);
    return &r->result;
}

static bool give(struct look *l, const struct record *record)
{
    struct mvcc_read *r = l->read;
    const struct mvcc_kv kv = kv_of(r, record);
    size_t bytes = r->measure(&kv);
    mvcc_kvs_add(l->kvs, &kv, l->mem);
    r->given++;
    r->work += r->sorted;
    l->bytes -= bytes < l->bytes ? bytes : l->bytes;
    return l->bytes > 0 && r->given < r->result.kvs;
}

static bool give_key(const struct key *key, const struct record *record, void *ctx)
{
    struct look *l = ctx;
    l->last = key;
    l->keys--;
    l->read->work++;
    bool in = record != NULL && mvcc_in_bounds(&l->read->request, record);
    return (!in || give(l, record)) && l->keys > 0;
}

bool mvcc_read_next(struct mvcc_read *r, size_t keys, size_t bytes, struct mem *mem,
                    struct mvcc_kvs *kvs)
{
    struct look l = {.read = r, .keys = keys, .bytes = bytes, .kvs = kvs, .mem = mem};
    ASSERT(r->phase == READ_GIVING);
    ASSERT(keys > 0 && bytes > 0);
    if (r->given == r->result.kvs) {
        return false;
    }
    if (!r->sorted) {
        bool ended = look(&l, give_key);
        ASSERT_IF(ended, r->given == r->result.kvs);
    } else {
        while (l.keys-- > 0 && give(&l, r->sorting.items[r->given].record)) {
        }
    }
    return r->given < r->result.kvs;
}

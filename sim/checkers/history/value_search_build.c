/* Converts a history for the black-box search: groups requests by the keys they share, then numbers
 * the values and requests of one group at a time, so that only the largest group needs memory. */
#include "base/assert.h"
#include "base/bisect.h"
#include "base/fmt.h"
#include "base/ordered.h"
#include "value_search.h"

/* A key with one of its values, or the key without a value (`present` is false). */

struct pair {
    size_t key;
    bool present;
    struct slice value;
};

static int compare_pairs(const void *a, const void *b, void *ctx)
{
    const struct pair *x = a;
    const struct pair *y = b;
    (void)ctx;
    if (x->key != y->key) {
        return x->key < y->key ? -1 : 1;
    }
    if (x->present != y->present) {
        return (int)x->present - (int)y->present;
    }
    return slice_cmp(x->value, y->value);
}

static void collect_pairs(struct value_search *box, const struct value_search_part *part,
                          struct pair **pairs)
{
    const struct history_op *ops = box->j.h->ops;
    size_t most = part->last_key - part->first_key;
    for (size_t i = part->from; i < part->to; i++) {
        const struct history_op *op = &ops[box->plan[i].number];
        most += 2 + (op->kvs == NULL ? 0 : op->count);
    }
    struct pair *all = mem_alloc(box->mem, (most + 1) * sizeof(*all));
    size_t count = 0;
    for (size_t k = part->first_key; k < part->last_key; k++) {
        all[count++] = (struct pair){.key = k};
    }
    for (size_t i = part->from; i < part->to; i++) {
        const struct history_op *op = &ops[box->plan[i].number];
        if (op->kind == HISTORY_PUT) {
            all[count++] = (struct pair){key_place(&box->j, op->key), true, op->value};
        }
        if (op->expected.len > 0) {
            all[count++] = (struct pair){key_place(&box->j, op->key), true, op->expected};
        }
        for (size_t k = 0; op->kvs != NULL && k < op->count; k++) {
            all[count++] =
                (struct pair){key_place(&box->j, op->kvs[k].key), true, op->kvs[k].value};
        }
    }
    sort_stable(all, count, sizeof(*all), compare_pairs, NULL, box->mem);
    box->pair_count = 0;
    for (size_t i = 0; i < count; i++) {
        if (i == 0 || compare_pairs(&all[i], &all[box->pair_count - 1], NULL) != 0) {
            all[box->pair_count++] = all[i];
        }
    }
    ASSERT(box->pair_count < PAIR_ANY);
    box->values = mem_alloc(box->mem, (box->pair_count + 1) * sizeof(*box->values));
    for (size_t i = 0; i < box->pair_count; i++) {
        box->values[i] = all[i].value;
        if (!all[i].present) {
            box->absent[all[i].key] = (uint32_t)i;
        }
    }
    *pairs = all;
}

static uint32_t pair_of(const struct value_search *box, const struct pair *pairs, size_t key,
                        struct slice value)
{
    const struct pair wanted = {key, true, value};
    size_t at;
    BISECT(at, box->pair_count, compare_pairs(&pairs[at], &wanted, NULL) < 0);
    return (uint32_t)at;
}

/* Rejects the history because of one request, and returns false. */

static bool reject(struct value_search *box, const struct history_op *op, const char *why)
{
    struct buf text;
    buf_init(&text, box->mem);
    buf_add_str(&text, why);
    history_write_op(&text, op);
    box->verdict->shown[box->verdict->shown_count++] = (size_t)(op - box->j.h->ops);
    box->verdict->result = VALUE_SEARCH_REJECTS;
    fmt(box->verdict->text, sizeof(box->verdict->text), "%s", buf_cstr(&text));
    buf_fini(&text);
    return false;
}

/* True if a read's answer has only keys of its range, in ascending order. */
static bool is_well_formed(const struct history_op *op)
{
    for (size_t k = 0; k < op->count; k++) {
        if (!op_covers(op, op->kvs[k].key) ||
            (k > 0 && slice_cmp(op->kvs[k - 1].key, op->kvs[k].key) >= 0)) {
            return false;
        }
    }
    return true;
}

/* Finds the keys that a request constrains. A read with a limit constrains only those that it
 * shows. */
static void find_range(const struct value_search *box, const struct history_op *op, size_t *first,
                       size_t *last)
{
    key_range(&box->j, op, first, last);
    if (op->kind == HISTORY_PUT) {
        *last = *first + 1;
    } else if (op->kind == HISTORY_RANGE && op->partial) {
        *first = op->count == 0 ? 0 : key_place(&box->j, op->kvs[0].key);
        *last = op->count == 0 ? 0 : key_place(&box->j, op->kvs[op->count - 1].key) + 1;
    }
}

/* Adds a request to the plan, unless it constrains nothing. Returns false if this request alone
 * already decides the verdict. */
static bool plan_op(struct value_search *box, size_t number, size_t *reach)
{
    const struct history_op *op = &box->j.h->ops[number];
    bool answered = op->outcome == HISTORY_OK;
    size_t first;
    size_t last;
    if (op->outcome == HISTORY_REFUSED || (op->kind == HISTORY_RANGE && !answered)) {
        return true;
    }
    if (op->kind == HISTORY_RANGE && !is_well_formed(op)) {
        return reject(box, op, "a read shows keys outside of its range, twice or out of order");
    }
    if (op->kind == HISTORY_RANGE && op->swap &&
        slice_eq(op->expected, op->count > 0 ? op->kvs[0].value : (struct slice){0})) {
        return reject(box, op, "a transaction was not carried out, although its compare holds");
    }
    find_range(box, op, &first, &last);
    if (op->kind == HISTORY_RANGE) {
        if (last - first > box->limits.wants - box->want_count) {
            box->verdict->result = VALUE_SEARCH_UNDECIDED;
            fmt(box->verdict->text, sizeof(box->verdict->text),
                "the reads cover more than %zu keys in total", box->limits.wants);
            return false;
        }
        box->want_count += last - first;
    }
    if (first == last) {
        return op->kind != HISTORY_DELETE || !answered || op->count == 0 ||
               op->count == HISTORY_ANY_COUNT ||
               reject(box, op, "a delete counts keys that no request wrote");
    }
    box->plan[box->plan_count++] = (struct value_search_item){(uint32_t)first, (uint32_t)number};
    reach[first] = reach[first] < last ? last : reach[first];
    return true;
}

ORDER_BY(compare_items, struct value_search_item, it->part)

/* Groups keys that occur in one request. The keys of a request are adjacent, so a group is an
 * interval; it is named by its first key. */
static void find_parts(struct value_search *box, const size_t *reach)
{
    uint32_t *part = mem_alloc(box->mem, (box->j.key_count + 1) * sizeof(*part));
    size_t end = 0;
    for (size_t k = 0; k < box->j.key_count; k++) {
        part[k] = k < end ? part[k - 1] : (uint32_t)k;
        end = reach[k] > end ? reach[k] : end;
    }
    for (size_t i = 0; i < box->plan_count; i++) {
        box->plan[i].part = part[box->plan[i].part];
    }
    mem_free(box->mem, part);
    sort_stable(box->plan, box->plan_count, sizeof(*box->plan), compare_items, NULL, box->mem);
}

bool value_search_plan(struct value_search *box)
{
    size_t count = box->j.h->count;
    ASSERT(count < UINT32_MAX);
    collect_keys(&box->j);
    size_t keys = box->j.key_count + 1;
    /* For each key, the end of the longest range of a request that begins with the key. */
    size_t *reach = mem_zalloc(box->mem, keys, sizeof(*reach));
    bool good = true;
    box->plan = mem_alloc(box->mem, (count + 1) * sizeof(*box->plan));
    for (size_t i = 0; i < count && good; i++) {
        good = plan_op(box, i, reach);
    }
    if (good) {
        find_parts(box, reach);
        box->absent = mem_zalloc(box->mem, keys, sizeof(*box->absent));
        box->state = mem_zalloc(box->mem, keys, sizeof(*box->state));
        box->writer = mem_zalloc(box->mem, keys, sizeof(*box->writer));
        box->last_unseen = mem_zalloc(box->mem, keys, sizeof(*box->last_unseen));
        box->counts = mem_zalloc(box->mem, keys, sizeof(*box->counts));
    }
    mem_free(box->mem, reach);
    return good;
}

bool value_search_next_part(const struct value_search *box, struct value_search_part *part)
{
    part->from = part->to;
    if (part->from == box->plan_count) {
        return false;
    }
    part->first_key = part->last_key = box->plan[part->from].part;
    while (part->to < box->plan_count && box->plan[part->to].part == part->first_key) {
        size_t first;
        size_t last;
        find_range(box, &box->j.h->ops[box->plan[part->to++].number], &first, &last);
        part->last_key = last > part->last_key ? last : part->last_key;
    }
    return true;
}

/* Adds the value that a read shows for each key of its range. */
static void add_wants(struct value_search *box, const struct pair *pairs,
                      const struct history_op *op, struct value_search_op *b)
{
    size_t shown = 0;
    b->wants = box->want_count;
    for (size_t k = b->first; k < b->last; k++) {
        uint32_t want = op->partial ? PAIR_ANY : box->absent[k];
        if (shown < op->count && slice_eq(op->kvs[shown].key, box->j.keys[k])) {
            want = pair_of(box, pairs, k, op->kvs[shown++].value);
        }
        box->wants[box->want_count++] = want;
    }
}

static void add_op(struct value_search *box, const struct pair *pairs, size_t number)
{
    const struct history_op *op = &box->j.h->ops[number];
    struct value_search_op *b = &box->ops[box->count++];
    *b = (struct value_search_op){.number = number,
                                  .kind = op->kind,
                                  .required = op->outcome == HISTORY_OK,
                                  .count = op->count,
                                  .call_ns = op->call_ns,
                                  .return_ns =
                                      op->outcome == HISTORY_OK ? op->return_ns : INT64_MAX};
    find_range(box, op, &b->first, &b->last);
    if (op->kind == HISTORY_PUT) {
        b->pair = pair_of(box, pairs, b->first, op->value);
        b->from = !op->swap               ? PAIR_ANY
                  : op->expected.len == 0 ? box->absent[b->first]
                                          : pair_of(box, pairs, b->first, op->expected);
    } else if (op->kind == HISTORY_RANGE) {
        add_wants(box, pairs, op, b);
        b->call_ns = op->serializable ? INT64_MIN : op->call_ns;
        b->serial = op->serializable && b->last == b->first + 1;
    }
}

ORDER_BY(compare_ops, struct value_search_op, it->call_ns)

/* Of the serializable reads that show the same pair, keeps only the one with the earliest answer:
 * where that one fits, the others fit too. */
static void merge_serial(struct value_search *box)
{
    size_t kept = 0;
    for (size_t i = 0; i < box->count; i++) {
        struct value_search_op *op = &box->ops[i];
        if (!op->serial) {
            box->ops[kept++] = *op;
            continue;
        }
        size_t *known = &box->serial_of[box->wants[op->wants]];
        if (*known == NOBODY) {
            *known = kept;
            box->ops[kept++] = *op;
        } else if (op->return_ns < box->ops[*known].return_ns) {
            box->ops[*known] = *op;
        }
    }
    box->count = kept;
}

static int compare_effects(const void *a, const void *b, void *ctx)
{
    const struct value_search_op *x = (const struct value_search_op *)ctx + *(const size_t *)a;
    const struct value_search_op *y = (const struct value_search_op *)ctx + *(const size_t *)b;
    const size_t xs[] = {x->kind, x->first, x->last, x->pair, x->from};
    const size_t ys[] = {y->kind, y->first, y->last, y->pair, y->from};
    for (size_t i = 0; i < sizeof(xs) / sizeof(xs[0]); i++) {
        if (xs[i] != ys[i]) {
            return xs[i] < ys[i] ? -1 : 1;
        }
    }
    return 0;
}

static void find_twins(struct value_search *box)
{
    size_t *unknown = mem_alloc(box->mem, (box->count + 1) * sizeof(*unknown));
    size_t count = 0;
    for (size_t i = 0; i < box->count; i++) {
        if (!box->ops[i].required) {
            unknown[count++] = i;
        }
    }
    sort_stable(unknown, count, sizeof(*unknown), compare_effects, box->ops, box->mem);
    for (size_t i = 0; i < count; i++) {
        bool is_first = i == 0 || compare_effects(&unknown[i - 1], &unknown[i], box->ops) != 0;
        box->ops[unknown[i]].twin = is_first ? unknown[i] : box->ops[unknown[i - 1]].twin;
    }
    mem_free(box->mem, unknown);
}

static size_t count_wants(const struct value_search *box, const struct value_search_part *part)
{
    size_t wants = 0;
    for (size_t i = part->from; i < part->to; i++) {
        const struct history_op *op = &box->j.h->ops[box->plan[i].number];
        size_t first;
        size_t last;
        find_range(box, op, &first, &last);
        wants += op->kind == HISTORY_RANGE ? last - first : 0;
    }
    return wants;
}

void value_search_build(struct value_search *box, const struct value_search_part *part)
{
    struct pair *pairs;
    size_t n = part->to - part->from + 1;
    collect_pairs(box, part, &pairs);
    size_t pair_room = box->pair_count + 1;
    box->wants = mem_alloc(box->mem, (count_wants(box, part) + 1) * sizeof(*box->wants));
    box->ops = mem_alloc(box->mem, n * sizeof(*box->ops));
    box->count = box->want_count = 0;
    for (size_t i = part->from; i < part->to; i++) {
        add_op(box, pairs, box->plan[i].number);
    }
    mem_free(box->mem, pairs);
    box->serial_of = mem_alloc(box->mem, pair_room * sizeof(*box->serial_of));
    for (size_t i = 0; i < pair_room; i++) {
        box->serial_of[i] = NOBODY;
    }
    sort_stable(box->ops, box->count, sizeof(*box->ops), compare_ops, NULL, box->mem);
    merge_serial(box);
    find_twins(box);
    box->need = mem_zalloc(box->mem, pair_room, sizeof(*box->need));
    box->hope = mem_zalloc(box->mem, pair_room, sizeof(*box->hope));
    box->make = mem_zalloc(box->mem, pair_room, sizeof(*box->make));
    box->is_taken = mem_zalloc(box->mem, n, sizeof(*box->is_taken));
    box->calls.prev = mem_alloc(box->mem, n * sizeof(size_t));
    box->calls.next = mem_alloc(box->mem, n * sizeof(size_t));
    box->returns.prev = mem_alloc(box->mem, n * sizeof(size_t));
    box->returns.next = mem_alloc(box->mem, n * sizeof(size_t));
    box->is_aside = mem_zalloc(box->mem, n, sizeof(*box->is_aside));
    box->behind = mem_alloc(box->mem, n * sizeof(*box->behind));
    box->last_twin = mem_alloc(box->mem, n * sizeof(*box->last_twin));
    box->trail = mem_alloc(box->mem, n * sizeof(*box->trail));
    box->trail_cap = n;
}

static void free_all(struct mem *mem, void *const *all, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        mem_free(mem, all[i]);
    }
}

void value_search_clear(struct value_search *box)
{
    void *const all[] = {box->ops,        box->wants,        box->values,       box->need,
                         box->make,       box->serial_of,    box->is_taken,     box->calls.prev,
                         box->calls.next, box->returns.prev, box->returns.next, box->trail,
                         box->undos,      box->seen,         box->hope,         box->is_aside,
                         box->behind,     box->last_twin};
    free_all(box->mem, all, sizeof(all) / sizeof(all[0]));
    box->undos = NULL;
    box->seen = NULL;
    box->undo_cap = box->seen_cap = box->seen_count = 0;
}

void value_search_free(struct value_search *box)
{
    void *const all[] = {box->j.keys, box->plan,   box->absent,     box->state,
                         box->writer, box->counts, box->last_unseen};
    free_all(box->mem, all, sizeof(all) / sizeof(all[0]));
}

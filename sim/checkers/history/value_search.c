/* Searches for an order of the requests that explains all answers (a solution). Requests that
 * cannot rule out a solution are ordered at once. Otherwise each write that could be next is tried;
 * visited states are remembered and not searched again. */
#include "value_search.h"

#include "base/array.h"
#include "base/fmt.h"
#include "base/sort.h"

struct frame {
    size_t trail; /* number of requests in the order when the search added this frame */
    size_t first; /* index in `choices` of the first write that can come next */
    size_t next;  /* index in `choices` of the next write to try */
};

struct choice {
    size_t op;
    int rank;
    int64_t return_ns;
};

struct search {
    struct value_search *box;
    ARRAY(struct frame) frames;
    ARRAY(struct choice) choices;
};

struct value_search_limits value_search_limits_default(void)
{
    return (struct value_search_limits){.steps = 20000000, .states = 1 << 20, .wants = 1 << 23};
}

/* Returns the answered request that is not in the order yet and whose answer came first. Every
 * request that was called after this answer must come later in the order. */
static size_t most_urgent(const struct value_search *box)
{
    return box->returns.next[box->count];
}

static int64_t horizon(const struct value_search *box)
{
    size_t op = most_urgent(box);
    return op == box->count ? INT64_MAX : box->ops[op].return_ns;
}

/* Returns how many requests that are not in the order yet show the key's present value, without
 * `op` (which may be NULL). A compare-and-swap shows the value that it replaces. */
static size_t need_beside(const struct value_search *box, size_t key,
                          const struct value_search_op *op)
{
    bool own = op != NULL && op->kind == HISTORY_PUT && op->required && op->from == box->state[key];
    return box->need[box->state[key]] - own;
}

/* True if an unordered request other than `op` shows the key's present value, and no unordered
 * write can produce that value again. */
static bool is_needed(const struct value_search *box, size_t key, const struct value_search_op *op)
{
    return need_beside(box, key, op) > 0 && box->make[box->state[key]] == 0;
}

/* True if an unordered read shows the pair, or an unordered swap replaces it. */
static bool is_shown(const struct value_search *box, uint32_t pair)
{
    return box->need[pair] > 0 || box->hope[pair] > 0;
}

/* True if ordering this request next cannot rule out a solution. That holds for a request that
 * changes nothing and fits the present state. It also holds for a put if no unordered request needs
 * the value that it writes or replaces, and no unordered delete counts the key. */
static bool is_free(struct value_search *box, const struct value_search_op *op)
{
    if (!op->required) {
        return false;
    }
    if (op->kind == HISTORY_PUT) {
        return value_search_fits(box, op) && !is_shown(box, op->pair) &&
               need_beside(box, op->first, op) == 0 && box->hope[box->state[op->first]] == 0 &&
               box->counts[op->first] == 0;
    }
    return (op->kind == HISTORY_RANGE || op->count == 0) && value_search_fits(box, op);
}

/* True for a put that can matter only by creating its key for a delete to count. */
static bool is_unseen(const struct value_search *box, const struct value_search_op *op)
{
    return op->kind == HISTORY_PUT && !is_shown(box, op->pair);
}

/* True if no solution from here on needs this write, whose outcome is unknown. */
static bool is_dead(const struct value_search *box, const struct value_search_op *op)
{
    if (op->kind != HISTORY_PUT) {
        return false;
    }
    bool is_swap = op->from != PAIR_ANY;
    if (is_swap && box->state[op->first] != op->from && box->make[op->from] == 0) {
        return true;
    }
    bool may_create = !is_swap || op->from == box->absent[op->first];
    return is_unseen(box, op) && (!may_create || box->counts[op->first] == 0);
}

/* A write with unknown outcome can take effect at any later time, so these pile up, and each step
 * would look at all of them. Drops the write if it can no longer matter, or parks it if an
 * equivalent one is available. Returns false if it stays. */
static bool set_aside(struct value_search *box, size_t i)
{
    const struct value_search_op *op = &box->ops[i];
    if (is_dead(box, op)) {
        value_search_drop(box, i);
        return true;
    }
    bool unseen = is_unseen(box, op);
    size_t *last = unseen ? &box->last_unseen[op->first] : &box->last_twin[op->twin];
    if (*last != NOBODY && *last != i && !box->is_taken[*last] && !box->is_aside[*last] &&
        box->ops[*last].call_ns <= horizon(box) && is_unseen(box, &box->ops[*last]) == unseen) {
        value_search_park(box, i, *last);
        return true;
    }
    *last = i;
    return false;
}

static void take_free(struct value_search *box)
{
    bool changed = true;
    while (changed && !value_search_spent(box)) {
        changed = false;
        size_t prev = box->count;
        size_t op;
        while ((op = box->calls.next[prev]) != box->count && box->ops[op].call_ns <= horizon(box)) {
            box->verdict->steps++;
            if (is_free(box, &box->ops[op])) {
                value_search_take(box, op);
                changed = true;
            } else if (!box->ops[op].required && set_aside(box, op)) {
                changed = true;
            } else {
                prev = op;
            }
        }
    }
}

/* True if the search has to try this write. If the outcome of a write is unknown, it is only tried
 * if it produces a value that an unordered read shows or an unordered swap replaces, or creates or
 * deletes a key that an unordered delete counts. */
static bool is_useful(const struct value_search *box, const struct value_search_op *op)
{
    bool useful = op->required;
    for (size_t k = op->first; k < op->last && !useful; k++) {
        uint32_t pair = op->kind == HISTORY_PUT ? op->pair : box->absent[k];
        bool changes_count = pair == box->absent[k] || box->state[k] == box->absent[k];
        useful =
            box->state[k] != pair && (is_shown(box, pair) || (changes_count && box->counts[k] > 0));
    }
    return useful;
}

static bool is_choice(struct value_search *box, const struct value_search_op *op)
{
    if (op->kind == HISTORY_RANGE || !is_useful(box, op) || !value_search_fits(box, op)) {
        return false;
    }
    for (size_t k = op->first; k < op->last; k++) {
        uint32_t pair = op->kind == HISTORY_PUT ? op->pair : box->absent[k];
        box->verdict->steps++;
        if (box->state[k] != pair && is_needed(box, k, op)) {
            return false;
        }
    }
    return true;
}

/* True if the write produces a value that the most urgent request, a read, shows. */
static bool helps(const struct value_search *box, const struct value_search_op *op,
                  const struct value_search_op *urgent)
{
    if (urgent->kind != HISTORY_RANGE) {
        return false;
    }
    size_t first = op->first > urgent->first ? op->first : urgent->first;
    size_t last = op->last < urgent->last ? op->last : urgent->last;
    for (size_t k = first; k < last; k++) {
        uint32_t want = box->wants[urgent->wants + k - urgent->first];
        uint32_t pair = op->kind == HISTORY_PUT ? op->pair : box->absent[k];
        if (want == pair && box->state[k] != pair) {
            return true;
        }
    }
    return false;
}

static int compare_choices(const void *a, const void *b, void *ctx)
{
    const struct choice *x = a;
    const struct choice *y = b;
    (void)ctx;
    if (x->rank != y->rank) {
        return x->rank - y->rank;
    }
    return (x->return_ns > y->return_ns) - (x->return_ns < y->return_ns);
}

/* Pushes a frame with every write that could be next, the most promising first. */
static size_t push_frame(struct search *s)
{
    struct value_search *box = s->box;
    const struct value_search_op *urgent = &box->ops[most_urgent(box)];
    size_t first = s->choices.count;
    size_t op = box->calls.next[box->count];
    for (; op != box->count && box->ops[op].call_ns <= urgent->return_ns;
         op = box->calls.next[op]) {
        box->verdict->steps++;
        if (!is_choice(box, &box->ops[op])) {
            continue;
        }
        *ARRAY_PUSH(box->mem, s->choices) =
            (struct choice){op, helps(box, &box->ops[op], urgent) ? 0 : 1, box->ops[op].return_ns};
    }
    if (s->choices.count > first) {
        sort_stable(s->choices.items + first, s->choices.count - first, sizeof(struct choice),
                    compare_choices, NULL, box->mem);
    }
    *ARRAY_PUSH(box->mem, s->frames) = (struct frame){box->trail_count, first, first};
    return s->choices.count - first;
}

/* Adds a state to the hash table of visited states. */

/* Returns the slot of a state in the table of visited ones, or the empty slot where it belongs. */
static struct mark *slot_of(const struct value_search *box, struct mark mark)
{
    for (size_t at = (size_t)mark.a;; at++) {
        struct mark *slot = &box->seen[at & (box->seen_cap - 1)];
        if ((slot->a == 0 && slot->b == 0) || (slot->a == mark.a && slot->b == mark.b)) {
            return slot;
        }
    }
}

static void grow_seen(struct value_search *box)
{
    struct mark *old = box->seen;
    size_t cap = box->seen_cap;
    box->seen_cap = cap == 0 ? 256 : cap * 2;
    box->seen = mem_zalloc(box->mem, box->seen_cap, sizeof(*box->seen));
    for (size_t i = 0; i < cap; i++) {
        if (old[i].a != 0 || old[i].b != 0) {
            *slot_of(box, old[i]) = old[i];
        }
    }
    mem_free(box->mem, old);
}

/* Adds the present state to the visited states. Returns false if it was visited before. */
static bool remember(struct value_search *box)
{
    struct mark mark = box->mark;
    /* a slot of the hash table is empty if it contains {0, 0} */
    mark.b += mark.a == 0 && mark.b == 0;
    if (2 * box->seen_count >= box->seen_cap) {
        grow_seen(box);
    }
    struct mark *slot = slot_of(box, mark);
    if (slot->a != 0 || slot->b != 0) {
        return false;
    }
    *slot = mark;
    box->seen_count++;
    box->verdict->states++;
    return true;
}

/* Returns the unordered read with the earliest answer that shows the key's present value; NOBODY if
 * there is none, or if an unordered write can produce the value again. */
static size_t find_reader(const struct value_search *box, size_t key)
{
    size_t op = is_needed(box, key, NULL) ? box->returns.next[box->count] : box->count;
    for (; op != box->count; op = box->returns.next[op]) {
        const struct value_search_op *o = &box->ops[op];
        if (o->kind == HISTORY_RANGE && key >= o->first && key < o->last &&
            box->wants[o->wants + key - o->first] == box->state[key]) {
            return op;
        }
    }
    return NOBODY;
}

static void note_stuck(struct value_search *box)
{
    if (box->best_stuck != NOBODY && box->trail_answered <= box->best) {
        return;
    }
    box->best = box->trail_answered;
    box->best_stuck = most_urgent(box);
    const struct value_search_op *op = &box->ops[box->best_stuck];
    box->best_key = op->first;
    for (size_t k = op->last; op->kind == HISTORY_RANGE && k > op->first; k--) {
        uint32_t want = box->wants[op->wants + k - 1 - op->first];
        if (want != PAIR_ANY && want != box->state[k - 1]) {
            box->best_key = k - 1;
        }
    }
    for (size_t k = op->last; op->kind != HISTORY_RANGE && k > op->first; k--) {
        box->best_key = is_needed(box, k - 1, op) ? k - 1 : box->best_key;
    }
    box->best_pair = box->state[box->best_key];
    box->best_writer = box->writer[box->best_key];
    box->best_reader = op->kind == HISTORY_RANGE ? NOBODY : find_reader(box, box->best_key);
}

static void write_requests(const struct value_search *box, struct buf *out, size_t a, size_t b)
{
    const size_t shown[] = {a, b};
    for (size_t i = 0; i < 2 && shown[i] != NOBODY; i++) {
        size_t number = box->ops[shown[i]].number;
        history_write_op(out, &box->j.h->ops[number]);
        box->verdict->shown[box->verdict->shown_count++] = number;
    }
    box->verdict->result = VALUE_SEARCH_REJECTS;
    fmt(box->verdict->text, sizeof(box->verdict->text), "%s", buf_cstr(out));
}

static void tell_stuck(struct value_search *box, size_t answered)
{
    struct buf text;
    struct slice key = box->j.keys[box->best_key];
    struct slice value = box->values[box->best_pair];
    buf_init(&text, box->mem);
    buf_printf(&text,
               "no order of the requests explains their responses: of %zu that depend on each "
               "other, at best %zu fit; then %.*s is ",
               answered, box->best, (int)(key.len < 64 ? key.len : 64), (const char *)key.ptr);
    if (box->best_pair == box->absent[box->best_key]) {
        buf_add_str(&text, "absent");
    } else {
        buf_printf(&text, "\"%.*s\"", (int)(value.len < 64 ? value.len : 64),
                   (const char *)value.ptr);
    }
    bool seen = box->best_reader != NOBODY;
    buf_add_str(&text, ", and the first request below cannot follow");
    buf_add_str(&text, seen ? ": the second must still read that" : "");
    write_requests(box, &text, box->best_stuck, seen ? box->best_reader : box->best_writer);
    buf_fini(&text);
}

/* Returns the number of a write of this value that is said to have had no effect; NOBODY: none. */
static size_t find_denied_write(const struct value_search *box, struct slice key,
                                struct slice value)
{
    for (size_t i = 0; i < box->j.h->count; i++) {
        const struct history_op *op = &box->j.h->ops[i];
        bool is_denied = op->kind == HISTORY_PUT ? op->outcome == HISTORY_REFUSED : op->swap;
        if (is_denied && slice_eq(op->key, key) && slice_eq(op->value, value)) {
            return i;
        }
    }
    return NOBODY;
}

static void tell_phantom(struct value_search *box, size_t reader, struct slice key,
                         struct slice value)
{
    struct value_search_verdict *verdict = box->verdict;
    const size_t denied = find_denied_write(box, key, value);
    struct buf text = {.mem = box->mem};
    buf_printf(&text, "a read shows a value of %.*s %s", (int)(key.len < 64 ? key.len : 64),
               (const char *)key.ptr,
               denied != NOBODY ? "whose put was reported as failed"
                                : "that no request can have written");
    if (denied != NOBODY) {
        history_write_op(&text, &box->j.h->ops[denied]);
        verdict->shown[verdict->shown_count++] = denied;
        verdict->shows_denied_write = true;
    }
    write_requests(box, &text, reader, NOBODY);
    buf_fini(&text);
}

/* Finds a read that shows a value which no write could have produced. */
static bool find_phantom(struct value_search *box)
{
    for (size_t i = 0; i < box->count; i++) {
        const struct value_search_op *op = &box->ops[i];
        for (size_t k = op->first; op->kind == HISTORY_RANGE && k < op->last; k++) {
            uint32_t want = box->wants[op->wants + k - op->first];
            if (want == PAIR_ANY || box->make[want] > 0 || want == box->absent[k]) {
                continue;
            }
            tell_phantom(box, i, box->j.keys[k], box->values[want]);
            return true;
        }
    }
    return false;
}

/* Searches for an order of the requests of one group. The search is depth-first: each frame has the
 * writes that could be next at its place in the order. */

static enum value_search_result search_on(struct search *s)
{
    struct value_search *box = s->box;
    for (;;) {
        take_free(box);
        if (most_urgent(box) == box->count) {
            return VALUE_SEARCH_ACCEPTS;
        }
        if (value_search_spent(box) || box->verdict->states >= box->limits.states) {
            return VALUE_SEARCH_UNDECIDED;
        }
        if (remember(box) && push_frame(s) == 0) {
            note_stuck(box);
        }
        while (s->frames.count > 0 &&
               s->frames.items[s->frames.count - 1].next == s->choices.count) {
            s->choices.count = s->frames.items[--s->frames.count].first;
        }
        if (s->frames.count == 0) {
            return VALUE_SEARCH_REJECTS;
        }
        struct frame *top = &s->frames.items[s->frames.count - 1];
        value_search_untake(box, top->trail);
        value_search_take(box, s->choices.items[top->next++].op);
    }
}

static void check_part(struct value_search *box)
{
    size_t answered = 0;
    for (size_t i = 0; i < box->count; i++) {
        answered += box->ops[i].required;
    }
    box->verdict->parts++;
    box->best_stuck = NOBODY;
    value_search_begin(box);
    if (find_phantom(box)) {
        return;
    }
    struct search s = {.box = box};
    enum value_search_result result = search_on(&s);
    mem_free(box->mem, s.frames.items);
    mem_free(box->mem, s.choices.items);
    if (result == VALUE_SEARCH_REJECTS) {
        tell_stuck(box, answered);
    } else if (result == VALUE_SEARCH_UNDECIDED && box->verdict->result == VALUE_SEARCH_ACCEPTS) {
        box->verdict->result = VALUE_SEARCH_UNDECIDED;
        fmt(box->verdict->text, sizeof(box->verdict->text),
            "the search reached its limit after %llu steps and %zu states",
            (unsigned long long)box->verdict->steps, box->verdict->states);
    }
}

void value_search_check(const struct history *h, const struct value_search_limits *limits,
                        struct value_search_verdict *verdict)
{
    *verdict = (struct value_search_verdict){.result = VALUE_SEARCH_ACCEPTS};
    struct value_search box = {
        .j = {.h = h, .mem = h->mem}, .limits = *limits, .verdict = verdict, .mem = h->mem};
    struct value_search_part part = {0};
    /* All groups share one step limit. When it is reached, the remaining groups are still checked,
     * because one rejected group decides the verdict. */
    bool more = value_search_plan(&box);
    while (more && verdict->result != VALUE_SEARCH_REJECTS && value_search_next_part(&box, &part)) {
        value_search_build(&box, &part);
        check_part(&box);
        value_search_clear(&box);
    }
    value_search_free(&box);
}

/* Appends requests to the order of the black-box search, and removes them again. */
#include "base/array.h"
#include "base/assert.h"
#include "base/ordered.h"
#include "base/rng.h"
#include "value_search.h"

/* Hash keys for the fingerprint of a search state: two 64-bit lanes each for the ordered requests
 * and for the values of the keys. */
#define LANE_OP_A    UINT64_C(0x6C62272E07BB0142)
#define LANE_OP_B    UINT64_C(0x9AE16A3B2F90404F)
#define LANE_STATE_A UINT64_C(0xC2B2AE3D27D4EB4F)
#define LANE_STATE_B UINT64_C(0x165667B19E3779F9)

static void ring_add_after(struct ring *ring, size_t prev, size_t op)
{
    ring->prev[op] = prev;
    ring->next[op] = ring->next[prev];
    ring->prev[ring->next[prev]] = op;
    ring->next[prev] = op;
}

static void ring_add_last(struct ring *ring, size_t head, size_t op)
{
    ring_add_after(ring, ring->prev[head], op);
}

static void ring_leave(struct ring *ring, size_t op)
{
    ring->next[ring->prev[op]] = ring->next[op];
    ring->prev[ring->next[op]] = ring->prev[op];
}

static void ring_return(struct ring *ring, size_t op)
{
    ring->next[ring->prev[op]] = op;
    ring->prev[ring->next[op]] = op;
}

ORDER_BY(compare_returns, size_t, ((const struct value_search_op *)ctx)[*it].return_ns)

/* Counts the request for each key with value that it read or may write: `by` is 1 when the request
 * joins the unordered ones, and -1 when it gets its place in the order. */
static void count_in(struct value_search *box, const struct value_search_op *op, size_t by)
{
    for (size_t k = op->first; k < op->last; k++) {
        if (op->kind == HISTORY_RANGE) {
            uint32_t want = box->wants[op->wants + k - op->first];
            if (want != PAIR_ANY) {
                box->need[want] += by;
            }
        } else if (op->kind == HISTORY_PUT) {
            box->make[op->pair] += by;
            if (op->from != PAIR_ANY) {
                size_t *wanted = op->required ? box->need : box->hope;
                wanted[op->from] += by;
            }
        } else {
            box->make[box->absent[k]] += by;
            box->counts[k] += op->required ? by : 0;
        }
    }
}

void value_search_begin(struct value_search *box)
{
    size_t head = box->count;
    size_t *answered = mem_alloc(box->mem, (box->count + 1) * sizeof(*answered));
    size_t count = 0;
    box->calls.prev[head] = box->calls.next[head] = head;
    box->returns.prev[head] = box->returns.next[head] = head;
    for (size_t i = 0; i < box->count; i++) {
        const struct value_search_op *op = &box->ops[i];
        for (size_t k = op->first; k < op->last; k++) {
            box->state[k] = box->absent[k];
            box->writer[k] = box->last_unseen[k] = NOBODY;
        }
        box->behind[i] = box->last_twin[i] = NOBODY;
        count_in(box, op, 1);
        if (!op->serial) {
            ring_add_last(&box->calls, head, i);
        }
        if (op->required) {
            answered[count++] = i;
        }
    }
    sort_stable(answered, count, sizeof(*answered), compare_returns, box->ops, box->mem);
    for (size_t i = 0; i < count; i++) {
        ring_add_last(&box->returns, head, answered[i]);
    }
    mem_free(box->mem, answered);
    box->trail_count = box->trail_answered = box->undo_count = 0;
    box->mark = (struct mark){0, 0};
    for (size_t i = 0; i < box->count; i++) {
        size_t k = box->ops[i].first;
        if (box->ops[i].serial && !box->is_taken[i] &&
            box->wants[box->ops[i].wants] == box->absent[k]) {
            value_search_take(box, i);
        }
    }
}

bool value_search_fits(struct value_search *box, const struct value_search_op *op)
{
    if (op->kind == HISTORY_PUT) {
        return op->from == PAIR_ANY || op->from == box->state[op->first];
    }
    if (op->kind == HISTORY_DELETE && !op->required) {
        return true;
    }
    size_t present = 0;
    for (size_t k = op->first; k < op->last; k++) {
        box->verdict->steps++;
        if (op->kind == HISTORY_DELETE) {
            present += box->state[k] != box->absent[k];
            continue;
        }
        uint32_t want = box->wants[op->wants + k - op->first];
        if (want != PAIR_ANY && want != box->state[k]) {
            return false;
        }
    }
    return op->kind == HISTORY_RANGE || op->count == HISTORY_ANY_COUNT || present == op->count;
}

static void mark_state(struct value_search *box, uint32_t from, uint32_t to)
{
    box->mark.a += rng_hash(LANE_STATE_A, to) - rng_hash(LANE_STATE_A, from);
    box->mark.b += rng_hash(LANE_STATE_B, to) - rng_hash(LANE_STATE_B, from);
}

static void set_key(struct value_search *box, size_t key, uint32_t pair, size_t writer)
{
    ARRAY_ROOM(box->mem, box->undos, box->undo_count, box->undo_cap);
    box->undos[box->undo_count++] = (struct undo){key, box->state[key], box->writer[key]};
    mark_state(box, box->state[key], pair);
    box->state[key] = pair;
    box->writer[key] = writer;
}

/* Orders a serializable read of one key as soon as the pair that it shows is present. */
static void serve_serial(struct value_search *box, size_t key)
{
    size_t op = box->serial_of[box->state[key]];
    if (op != NOBODY && !box->is_taken[op]) {
        value_search_take(box, op);
    }
}

/* Records a move, and removes its request from the ring `calls`. The first write that is parked
 * behind it takes its place, with the rest of the queue. */
static struct taken *begin_move(struct value_search *box, size_t op, enum move move)
{
    ARRAY_ROOM(box->mem, box->trail, box->trail_count, box->trail_cap);
    struct taken *taken = &box->trail[box->trail_count++];
    *taken = (struct taken){
        .op = op, .move = move, .follower = box->behind[op], .undos = box->undo_count};
    box->is_aside[op] = move != MOVE_ORDER;
    if (taken->follower != NOBODY) {
        ring_add_after(&box->calls, op, taken->follower);
        box->is_aside[taken->follower] = false;
    }
    if (!box->ops[op].serial) {
        taken->prev = box->calls.prev[op];
        ring_leave(&box->calls, op);
    }
    return taken;
}

void value_search_drop(struct value_search *box, size_t op)
{
    begin_move(box, op, MOVE_DROP);
    count_in(box, &box->ops[op], SIZE_MAX);
}

void value_search_park(struct value_search *box, size_t op, size_t ahead)
{
    begin_move(box, op, MOVE_PARK)->ahead = ahead;
    box->behind[op] = box->behind[ahead];
    box->behind[ahead] = op;
}

void value_search_take(struct value_search *box, size_t i)
{
    const struct value_search_op *op = &box->ops[i];
    ASSERT(!box->is_taken[i]);
    box->is_taken[i] = true;
    begin_move(box, i, MOVE_ORDER);
    box->trail_answered += op->required;
    box->verdict->steps += 1 + op->last - op->first;
    box->mark.a += rng_hash(LANE_OP_A, i);
    box->mark.b += rng_hash(LANE_OP_B, i);
    if (op->required) {
        ring_leave(&box->returns, i);
    }
    /* adding SIZE_MAX subtracts 1: the request no longer counts as unordered */
    count_in(box, op, SIZE_MAX);
    if (op->kind == HISTORY_RANGE) {
        return;
    }
    for (size_t k = op->first; k < op->last; k++) {
        uint32_t pair = op->kind == HISTORY_PUT ? op->pair : box->absent[k];
        if (op->kind == HISTORY_PUT || pair != box->state[k]) {
            set_key(box, k, pair, i);
        }
    }
    for (size_t k = op->first; k < op->last; k++) {
        serve_serial(box, k);
    }
}

static void unorder(struct value_search *box, const struct taken *last)
{
    const struct value_search_op *op = &box->ops[last->op];
    while (box->undo_count > last->undos) {
        const struct undo *undo = &box->undos[--box->undo_count];
        mark_state(box, box->state[undo->key], undo->pair);
        box->state[undo->key] = undo->pair;
        box->writer[undo->key] = undo->writer;
    }
    count_in(box, op, 1);
    if (op->required) {
        ring_return(&box->returns, last->op);
    }
    box->mark.a -= rng_hash(LANE_OP_A, last->op);
    box->mark.b -= rng_hash(LANE_OP_B, last->op);
    box->trail_answered -= op->required;
    box->is_taken[last->op] = false;
}

void value_search_untake(struct value_search *box, size_t count)
{
    while (box->trail_count > count) {
        const struct taken *last = &box->trail[--box->trail_count];
        switch (last->move) {
        case MOVE_ORDER: unorder(box, last); break;
        case MOVE_DROP: count_in(box, &box->ops[last->op], 1); break;
        case MOVE_PARK: box->behind[last->ahead] = box->behind[last->op]; break;
        }
        if (last->follower != NOBODY) {
            ring_leave(&box->calls, last->follower);
            box->is_aside[last->follower] = true;
        }
        if (!box->ops[last->op].serial) {
            ring_add_after(&box->calls, last->prev, last->op);
        }
        box->behind[last->op] = last->follower;
        box->is_aside[last->op] = false;
    }
}

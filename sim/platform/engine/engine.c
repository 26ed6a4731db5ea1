/* The event heap. It is 4-ary and an array of (time, sequence, event), so that comparisons do not
 * load the events. Each event knows its place in the array, so that it can be moved or cancelled in
 * logarithmic time. */
#include "engine/engine.h"

#include <string.h>

#include "base/array.h"
#include "base/assert.h"
#include "engine/places.h"

void engine_init(struct engine *engine, struct mem *mem, uint64_t seed)
{
    *engine = (struct engine){.mem = mem, .seed = seed};
    engine->hash = hash64_mix(UINT64_C(0x71756F7261746531), seed);
}

void engine_fini(struct engine *engine)
{
    for (size_t i = 0; i < engine->node_cap; i++) {
        mem_free(engine->mem, engine->nodes[i].parked);
    }
    mem_free(engine->mem, engine->nodes);
    mem_free(engine->mem, engine->slots);
    *engine = (struct engine){.mem = engine->mem};
}

struct rng engine_rng(const struct engine *engine, const char *purpose, uint64_t node)
{
    struct rng rng = rng_stream(engine->seed, purpose, node);
    rng.salt = &engine->salt;
    return rng;
}

void engine_diverge(struct engine *engine, int64_t from_ns, uint64_t variant)
{
    engine->diverge_ns = from_ns;
    engine->diverge_salt = rng_finalise(variant);
}

void engine_reseed(struct engine *engine, uint64_t seed)
{
    engine->seed = seed;
    engine->reseed_salt = rng_stream(seed, "reseed", 0).key;
}

/* True if `a` runs before `b`. In the heap, slots[i] runs before its children, slots[4i + 1] to
 * slots[4i + 4]. */

static inline bool before(const struct engine_slot *a, const struct engine_slot *b)
{
    return a->at_ns < b->at_ns || (a->at_ns == b->at_ns && a->seq < b->seq);
}

static inline void place(struct engine *engine, size_t at, struct engine_slot slot)
{
    engine->slots[at] = slot;
    slot.event->position = at + 1;
}

static void sift_up(struct engine *engine, size_t at, struct engine_slot slot)
{
    while (at > 0) {
        size_t parent = (at - 1) / 4;
        if (!before(&slot, &engine->slots[parent])) {
            break;
        }
        place(engine, at, engine->slots[parent]);
        at = parent;
    }
    place(engine, at, slot);
}

static void sift_down(struct engine *engine, size_t at, struct engine_slot slot)
{
    for (;;) {
        size_t child = at * 4 + 1;
        if (child >= engine->count) {
            break;
        }
        size_t last = child + 4 < engine->count ? child + 4 : engine->count;
        size_t least = child;
        for (size_t i = child + 1; i < last; i++) {
            if (before(&engine->slots[i], &engine->slots[least])) {
                least = i;
            }
        }
        if (!before(&engine->slots[least], &slot)) {
            break;
        }
        place(engine, at, engine->slots[least]);
        at = least;
    }
    place(engine, at, slot);
}

static void insert(struct engine *engine, struct engine_event *event)
{
    ARRAY_ROOM(engine->mem, engine->slots, engine->count, engine->cap);
    event->parked = false;
    engine->count++;
    sift_up(engine, engine->count - 1, (struct engine_slot){event->at_ns, event->seq, event});
}

static void take_out(struct engine *engine, size_t at)
{
    engine->slots[at].event->position = 0;
    engine->count--;
    if (at == engine->count) {
        return;
    }
    struct engine_slot moved = engine->slots[engine->count];
    if (at > 0 && before(&moved, &engine->slots[(at - 1) / 4])) {
        sift_up(engine, at, moved);
    } else {
        sift_down(engine, at, moved);
    }
}

struct engine_place engine_reserve(struct engine *engine, uint64_t count)
{
    const struct engine_place first = {engine->seq_next, engine->event};
    engine->seq_next += count;
    return first;
}

void engine_set_in_place(struct engine *engine, struct engine_event *event, int64_t at_ns,
                         struct engine_place place)
{
    ASSERT(event->run != NULL);
    engine_cancel(engine, event);
    event->at_ns = at_ns < engine->now_ns ? engine->now_ns : at_ns;
    event->seq = place.seq;
    event->cause = place.cause;
    insert(engine, event);
}

void engine_set(struct engine *engine, struct engine_event *event, int64_t at_ns)
{
    engine_set_in_place(engine, event, at_ns, engine_reserve(engine, 1));
}

void engine_cancel(struct engine *engine, struct engine_event *event)
{
    if (event->position == 0) {
        return;
    }
    if (event->parked) {
        struct engine_frozen *frozen = &engine->nodes[event->node];
        ASSERT(frozen->parked[event->position - 1] == event);
        frozen->parked[event->position - 1] = NULL;
        event->position = 0;
        return;
    }
    ASSERT(event->position <= engine->count);
    ASSERT(engine->slots[event->position - 1].event == event);
    take_out(engine, event->position - 1);
}

/* Returns the state of a node, and extends the array if it is too short. */

static struct engine_frozen *frozen_of(struct engine *engine, uint32_t node)
{
    if (node >= engine->node_cap) {
        size_t cap = engine->node_cap == 0 ? 16 : engine->node_cap;
        while (cap <= node) {
            cap *= 2;
        }
        engine->nodes = mem_resize(engine->mem, engine->nodes, cap * sizeof(*engine->nodes));
        memset(engine->nodes + engine->node_cap, 0,
               (cap - engine->node_cap) * sizeof(*engine->nodes));
        engine->node_cap = cap;
    }
    return &engine->nodes[node];
}

void engine_freeze(struct engine *engine, uint32_t node)
{
    ASSERT(node > 0);
    frozen_of(engine, node)->frozen = true;
}

size_t engine_thaw(struct engine *engine, uint32_t node)
{
    struct engine_frozen *frozen = frozen_of(engine, node);
    size_t waited = 0;
    frozen->frozen = false;
    for (size_t i = 0; i < frozen->count; i++) {
        struct engine_event *event = frozen->parked[i];
        if (event != NULL) {
            event->position = 0;
            event->at_ns = engine->now_ns;
            event->seq = engine->seq_next++;
            insert(engine, event);
            waited++;
        }
    }
    frozen->count = 0;
    return waited;
}

static void park(struct engine *engine, struct engine_event *event)
{
    struct engine_frozen *frozen = &engine->nodes[event->node];
    ARRAY_ROOM(engine->mem, frozen->parked, frozen->count, frozen->cap);
    frozen->parked[frozen->count++] = event;
    event->parked = true;
    event->position = frozen->count;
}

static inline void deliver(struct engine *engine, struct engine_event *event)
{
    engine->event++;
    engine->cause = event->cause;
    engine->node = event->node;
    uint64_t what = (uint64_t)event->kind << 32 | event->node;
    engine->hash = hash64_mix(engine->hash ^ (uint64_t)engine->now_ns, what);
    event->run(event);
    if (engine->watch != NULL) {
        engine->watch->after(engine->watch);
    }
}

enum engine_end engine_run(struct engine *engine, int64_t until_ns, uint64_t count)
{
    uint64_t crowd = engine->instant_max != 0 ? engine->instant_max : ENGINE_INSTANT_MAX;
    uint64_t last = count > UINT64_MAX - engine->event ? UINT64_MAX : engine->event + count;
    engine->stopping = false;
    while (engine->count > 0) {
        struct engine_slot top = engine->slots[0];
        if (top.at_ns > until_ns) {
            engine->now_ns = until_ns > engine->now_ns ? until_ns : engine->now_ns;
            return ENGINE_UNTIL;
        }
        if (engine->event >= last) {
            return ENGINE_COUNTED;
        }
        if (top.at_ns > engine->now_ns) {
            engine->now_ns = top.at_ns;
            engine->instant_events = 0;
        }
        if (++engine->instant_events > crowd) {
            return ENGINE_CROWDED;
        }
        engine->salt = engine->now_ns >= engine->diverge_ns ? engine->diverge_salt : 0;
        engine->salt ^= engine->reseed_salt;
        take_out(engine, 0);
        struct engine_event *event = top.event;
        if (event->node < engine->node_cap && engine->nodes[event->node].frozen) {
            park(engine, event);
            continue;
        }
        deliver(engine, event);
        if (engine->stopping) {
            return ENGINE_STOPPED;
        }
    }
    if (until_ns != INT64_MAX && until_ns > engine->now_ns) {
        engine->now_ns = until_ns;
    }
    return ENGINE_RAN_DRY;
}

void engine_stop(struct engine *engine)
{
    engine->stopping = true;
}

void engine_move_clock(struct engine *engine, int64_t now_ns)
{
    if (now_ns > engine->now_ns) {
        engine->now_ns = now_ns;
        engine->instant_events = 0;
    }
}

int64_t engine_next_ns(const struct engine *engine)
{
    return engine->count > 0 ? engine->slots[0].at_ns : INT64_MAX;
}

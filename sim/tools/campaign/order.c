/* The order of the runs. They are numbered round by round. Weights and a share of the time change
 * only that order: a campaign that finishes has run every scenario with every seed. */
#include "base/macros.h"
#include "base/sort.h"
#include "impl.h"

#define GOLDEN_RATIO UINT32_C(2654435769) /* the fraction 0.618..., in units of 2^-32 */

/* Returns the place of a slot in its round, as a fraction. The slots of a scenario are evenly
 * spaced, and neighbouring scenarios lie far apart, so each stretch of a round is a fair sample.
 * A round begins with the scenarios that have a weight. */
static uint64_t place_of(const struct round_slot *slot)
{
    uint32_t phase = slot->count > 1 ? 0 : (uint32_t)slot->part * GOLDEN_RATIO;
    return ((slot->index << 32) + phase) / slot->count;
}

static int compare_places(const void *a, const void *b, void *ctx)
{
    (void)ctx;
    const struct round_slot *one = a;
    const struct round_slot *two = b;
    if (place_of(one) != place_of(two)) {
        return place_of(one) < place_of(two) ? -1 : 1;
    }
    return (one->count < two->count) - (one->count > two->count);
}

void order_make_round(struct campaign *c)
{
    for (size_t part = 0; part < c->parts.count; part++) {
        uint64_t count = c->options.is_weighted ? c->parts.items[part].weight : 1;
        for (uint64_t index = 0; index < count; index++) {
            *ARRAY_PUSH(c->mem, c->round) = (struct round_slot){part, index, count};
        }
    }
    if (c->options.is_weighted) {
        sort_stable(c->round.items, c->round.count, sizeof(c->round.items[0]), compare_places, NULL,
                    c->mem);
    }
}

/* True if the run belongs to this shard. Runs are given to the shards in turn, with each seed
 * beginning at the next shard, so that each shard has runs of every scenario. A scenario with a
 * weight has no runs in the rounds after its last seed. */
static bool is_ours(const struct campaign *c, uint64_t number)
{
    uint64_t seed_index = number_seed(c, number) - c->options.seed_first;
    uint64_t place = seed_index + number_part(c, number);
    return seed_index < c->seeds && place % c->options.shards == c->options.shard - 1 &&
           !repeats_are_planned(
               c, (struct run_key){number_part(c, number), number_seed(c, number), true});
}

uint64_t order_count_runs(const struct campaign *c)
{
    uint64_t shards = c->options.shards;
    uint64_t total = 0;
    for (size_t i = 0; i < c->parts.count; i++) {
        uint64_t first = (c->options.shard - 1 + shards - i % shards) % shards;
        total += c->seeds > first ? (c->seeds - 1 - first) / shards + 1 : 0;
    }
    return total;
}

static bool goes_first(const struct campaign *c, size_t part)
{
    return c->options.is_weighted && c->parts.items[part].goes_first;
}

/* Returns the next run of the scenarios that go first, or of the others; UINT64_MAX: none is left.
 */
static uint64_t find_next(struct campaign *c, bool first)
{
    uint64_t *next = first ? &c->next_first : &c->next;
    uint64_t end = c->seeds * c->round.count;
    bool has_parts = false;
    for (size_t i = 0; i < c->parts.count && !has_parts; i++) {
        has_parts = goes_first(c, i) == first;
    }
    while (has_parts && *next < end &&
           !(is_ours(c, *next) && goes_first(c, number_part(c, *next)) == first)) {
        (*next)++;
    }
    return has_parts && *next < end ? *next : UINT64_MAX;
}

uint64_t order_first_left(struct campaign *c)
{
    uint64_t first = find_next(c, true);
    uint64_t other = find_next(c, false);
    return MIN(first, other);
}

uint64_t order_take(struct campaign *c, int64_t elapsed_ns)
{
    bool has_first = find_next(c, true) != UINT64_MAX;
    bool has_other = find_next(c, false) != UINT64_MAX;
    bool is_early = elapsed_ns < c->options.time_ns / 100 * (int64_t)c->first_per_cent;
    if (has_first && (is_early || !has_other)) {
        return c->next_first++;
    }
    return has_other ? c->next++ : UINT64_MAX;
}

/* The order of the runs. They are numbered round by round. Weights, tables whose cases take turns,
 * and a share of the time change only that order: a campaign that finishes has run every scenario
 * with every seed. */
#include "base/assert.h"
#include "base/hash.h"
#include "base/macros.h"
#include "base/sort.h"
#include "impl.h"

#define GOLDEN_RATIO UINT32_C(2654435769) /* the fraction 0.618..., in units of 2^-32 */

/* The first round begins every scenario within the first of so many parts. */
#define FIRST_ROUND_PARTS 3

enum pick {
    PICK_TURN,
    PICK_ROUND,
    PICK_PHASE
};

/* Returns a number with which nights of different first seeds begin differently; 0 for seed 1. A
 * hash keeps the distance between their seeds, whatever it is, from leading to the same few cases.
 */
static uint64_t pick(const struct campaign *c, enum pick what, size_t part)
{
    const uint64_t seed = c->options.seed_first;
    return seed == 1 ? 0 : hash64(&seed, sizeof(seed), (uint64_t)what << 32 | part);
}

struct placing {
    bool is_first_round;
    uint32_t shift; /* of all phases */
};

/* Returns the place of a slot in its round, as a fraction. The slots of a scenario are evenly
 * spaced, and neighbouring scenarios lie far apart, so each stretch of a round is a fair sample.
 * A round begins with the scenarios that have a weight, and tables are spread like the others. */
static uint64_t place_of(const struct round_slot *slot, const struct placing *how)
{
    bool has_weight = slot->count > 1 && slot->cases == 1;
    uint32_t phase = has_weight ? 0 : (uint32_t)slot->part * GOLDEN_RATIO + how->shift;
    uint64_t place = ((slot->index << 32) + phase) / slot->count;
    return how->is_first_round && slot->index == 0 ? place / FIRST_ROUND_PARTS : place;
}

static int compare_places(const void *a, const void *b, void *how)
{
    const struct round_slot *one = a;
    const struct round_slot *two = b;
    uint64_t first = place_of(one, how);
    uint64_t second = place_of(two, how);
    if (first != second) {
        return first < second ? -1 : 1;
    }
    return (one->count < two->count) - (one->count > two->count);
}

/* Returns the first slot of a part, or of the table that begins with it. */
static struct round_slot first_slot(const struct campaign *c, size_t part)
{
    const struct part *p = &c->parts.items[part];
    struct round_slot slot = {.part = part, .cases = 1, .count = 1};
    if (c->options.is_weighted) {
        slot.count = p->weight;
    }
    if (c->options.is_weighted && table_size(c, part) > 0) {
        slot.cases = table_size(c, part);
        slot.count *= p->s->rounds.cases;
        slot.idle = p->s->rounds.from - 1 - pick(c, PICK_ROUND, part) % p->s->rounds.from;
    }
    return slot;
}

static int compare_turns(const void *a, const void *b, void *parts)
{
    const size_t one = ((const struct part *)parts)[*(const size_t *)a].turn;
    const size_t two = ((const struct part *)parts)[*(const size_t *)b].turn;
    return (one > two) - (one < two);
}

static void order_cases(struct campaign *c, const struct round_slot *slot)
{
    const size_t first_turn = pick(c, PICK_TURN, slot->part) % slot->cases;
    size_t *sorted = mem_zalloc(c->mem, slot->cases, sizeof(*sorted));
    for (size_t i = 0; i < slot->cases; i++) {
        sorted[i] = slot->part + i;
    }
    sort_stable(sorted, slot->cases, sizeof(*sorted), compare_turns, c->parts.items, c->mem);
    for (size_t i = 0; i < slot->cases; i++) {
        c->turns[slot->part + i] = sorted[(first_turn + i) % slot->cases];
    }
    mem_free(c->mem, sorted);
}

void order_make_round(struct campaign *c)
{
    c->turns = mem_zalloc(c->mem, c->parts.count, sizeof(*c->turns));
    for (size_t part = 0; part < c->parts.count;) {
        struct round_slot slot = first_slot(c, part);
        ASSERT(slot.count > 0);
        order_cases(c, &slot);
        for (; slot.index < slot.count; slot.index++) {
            *ARRAY_PUSH(c->mem, c->round) = slot;
        }
        c->rounds =
            MAX(c->rounds, slot.idle + (c->seeds * slot.cases + slot.count - 1) / slot.count);
        part += slot.cases;
    }
    const size_t size = sizeof(c->round.items[0]);
    c->first_round =
        memcpy(mem_alloc(c->mem, c->round.count * size), c->round.items, c->round.count * size);
    if (c->options.is_weighted) {
        struct placing how = {true, (uint32_t)pick(c, PICK_PHASE, 0)};
        sort_stable(c->first_round, c->round.count, size, compare_places, &how, c->mem);
        how.is_first_round = false;
        sort_stable(c->round.items, c->round.count, size, compare_places, &how, c->mem);
    }
}

/* In the rounds in which its slot is idle, a run has a seed beyond the last one. */
static struct run_key key_of(const struct campaign *c, uint64_t number)
{
    if (number >= REPEAT_NUMBER) {
        return c->repeats.items[number - REPEAT_NUMBER];
    }
    uint64_t round = number / c->round.count;
    const struct round_slot *slot =
        &(round == 0 ? c->first_round : c->round.items)[number % c->round.count];
    if (round < slot->idle) {
        return (struct run_key){slot->part, c->options.seed_first + c->seeds, true};
    }
    uint64_t turn = (round - slot->idle) * slot->count + slot->index;
    return (struct run_key){c->turns[slot->part + turn % slot->cases],
                            c->options.seed_first + turn / slot->cases, true};
}

size_t number_part(const struct campaign *c, uint64_t number)
{
    return key_of(c, number).part;
}

uint64_t number_seed(const struct campaign *c, uint64_t number)
{
    return key_of(c, number).seed;
}

uint64_t order_seeds_before(const struct campaign *c, uint64_t number)
{
    uint64_t rounds = MIN(number / c->round.count, c->rounds);
    uint64_t seeds = MIN(rounds, c->seeds);
    for (size_t i = 0; i < c->round.count; i++) {
        const struct round_slot *slot = &c->round.items[i];
        seeds = MIN(seeds, (rounds - MIN(rounds, slot->idle)) * slot->count / slot->cases);
    }
    return seeds;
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
    uint64_t end = c->rounds * c->round.count;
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

bool campaign_list_next(struct campaign *c, struct buf *out)
{
    if (c->round.count == 0 && c->parts.count > 0) {
        order_make_round(c);
    }
    uint64_t number = c->parts.count > 0 ? order_take(c, 0) : UINT64_MAX;
    if (number == UINT64_MAX) {
        return false;
    }
    const struct failed_run run = {.part = number_part(c, number), .seed = number_seed(c, number)};
    tell_command(c, &run, "", out);
    return true;
}

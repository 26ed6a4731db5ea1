/* Makes a long failing run small in a few large steps.
 *
 * Each removed part changes the times of all later messages and elections, so a rare failure seldom
 * happens again in the changed run, and removing one part after the other would take thousands of
 * long runs. But most failures need only a few faults that follow each other, and the members and
 * the leader that the cluster had then. So random parts are tried, each with another seed:
 *
 *   - the last part of the run, with a random choice of its steps and requests
 *   - some successive steps with short waits between them, from any time of the run
 *
 * Most of the CPU time goes to the second kind. The lengths of the last part share the rest
 * equally, so that short runs are tried more often than long ones.
 *
 * An expectation of the scenario may need any of its steps at its time, so runs that fail because
 * of one keep their whole length and their times. */
#include <string.h>

#include "base/duration.h"
#include "impl.h"

#define SHORTEST_NS (SEC_NS / 2)
#define PACKED_MOST 16 /* number of packed steps */
#define VOTERS_MOST 3
/* The search ends when the last RUNS runs of the present length did not fail, and at latest after
 * EVENTS_MAX events. */
#define RUNS       600
#define EVENTS_MAX 45000000
#define TRY_EVENTS 500 /* number of events that take as long as making a changed file */
/* ways to choose a part: the last parts, the whole length, and packed steps */
#define WHOLE        RECENT_PARTS
#define PACKED       (RECENT_PARTS + 1)
#define WAYS         (RECENT_PARTS + 2)
#define BATCH        16
#define PACKED_SHARE 8 /* how much more CPU time packed steps get than each other way */

struct leaps {
    uint64_t done;         /* number of tries in earlier batches */
    size_t ways[BATCH];    /* of the tries of this batch */
    uint64_t tries[WAYS];  /* in earlier batches */
    uint64_t events[WAYS]; /* that these tries have taken */
};

void past_note(struct shrinking *sh, const struct run *run)
{
    size_t steps = sh->best.s->step_count;
    int64_t length_ns = SHORTEST_NS;
    int64_t end_ns = run_summary(run).timeline_ns;
    for (size_t i = 0; i < RECENT_PARTS; i++, length_ns *= 2) {
        sh->best.recent[i] = run_past(run, end_ns - length_ns);
    }
    for (size_t i = 0; i < steps; i++) {
        sh->best.pasts[i] = run_past(run, sh->best.fired_ns[i]);
    }
}

/* Gives each try of the next batch the way whose tries will then have taken the fewest events. */
static void choose_ways(const struct shrinking *sh, struct leaps *leaps)
{
    uint64_t events[WAYS];
    memcpy(events, leaps->events, sizeof(events));
    for (size_t k = 0; k < BATCH; k++) {
        size_t next = WHOLE;
        for (size_t i = 0; i < WAYS && sh->shrink->verdict != VERDICT_UNMET; i++) {
            bool possible = i < WHOLE ? sh->best.recent[i].time_ns > 0 : sh->best.s->step_count > 1;
            next = possible && events[i] < events[next] ? i : next;
        }
        leaps->ways[k] = next;
        events[next] += leaps->tries[next] > 0 ? leaps->events[next] / leaps->tries[next]
                                               : sh->best.events / (next == WHOLE ? 1 : 8);
    }
}

/* Keeps some successive steps, with short waits between them. The run begins with the voters that
 * the cluster had then, or with some more, because many failures need three. */
static void pack(struct shrinking *sh, struct draft *d, struct rng *rng)
{
    size_t from = rng_below(rng, d->s.step_count);
    size_t count = 1 + rng_below(rng, PACKED_MOST);
    size_t voters = rng_below(rng, VOTERS_MOST + 1);
    struct run_past past = sh->best.pasts[from];
    for (size_t i = 0; i < d->s.member_count; i++) {
        bool enough = (size_t)__builtin_popcountll(past.voters) >= voters;
        past.voters |= enough ? 0 : bit(i);
    }
    if (past.time_ns < INT64_MAX) {
        draft_begin_at(d, &past);
    }
    draft_pack(d, rng, from, from + count);
    d->s.settle = d->s.settle && rng_below(rng, 2) == 0;
}

/* Makes the draft a random part of the run. Returns the seed with which it is tried. */
static uint64_t draw_part(struct shrinking *sh, const struct leaps *leaps, size_t index,
                          struct draft *d)
{
    struct rng rng = rng_stream(sh->first_seed, "leap", leaps->done + index);
    size_t way = leaps->ways[index];
    draft_init(d, &sh->best);
    if (way == PACKED) {
        pack(sh, d, &rng);
    } else if (way != WHOLE) {
        draft_end_at(d, sh->best.recent[0].time_ns + 2 * SHORTEST_NS);
        draft_begin_at(d, &sh->best.recent[way]);
    }
    /* One in 1, 2, 4 or 8 steps is kept, and one in 1, 8, 64 or 512 requests. A wrong answer may
     * need many requests of few kinds instead: then half of the groups and 3 of 4 kinds are kept.
     */
    uint64_t steps = UINT64_C(1) << rng_below(&rng, way == PACKED ? 2 : 4);
    bool by_kind = rng_below(&rng, 3) == 0;
    if (by_kind) {
        uint64_t groups = rng_u64(&rng);
        uint64_t kinds = rng_u64(&rng);
        draft_keep_kinds(d, groups, kinds | rng_u64(&rng));
    }
    draft_thin_out(d, &rng, steps, by_kind ? 1 : UINT64_C(1) << 3 * rng_below(&rng, 4));
    return SEARCH_SEEDS + leaps->done + index;
}

static void try_part(struct shrinking *sh, void *data, size_t index, struct tally *tally)
{
    struct draft d;
    uint64_t seed = draw_part(sh, data, index, &d);
    struct scenario *s = draft_is_smaller(&d, sh->best.s) ? draft_read(&d, sh->shrink->mem) : NULL;
    tally->events = TRY_EVENTS;
    tally->ends_batch = s != NULL && attempt_play(sh, s, seed, tally);
    scenario_free(s);
    draft_fini(&d);
}

/* Tries a batch of random parts. Returns true if one fails in the same way. */
static bool leap(struct shrinking *sh, struct leaps *leaps)
{
    struct tally tallies[BATCH];
    bool smaller = false;
    choose_ways(sh, leaps);
    size_t count = workers_try(sh, try_part, leaps, BATCH, tallies);
    for (size_t i = 0; i < count; i++) {
        size_t way = leaps->ways[i];
        leaps->tries[way]++;
        leaps->events[way] += tallies[i].events / (way == PACKED ? PACKED_SHARE : 1);
    }
    if (count > 0 && tallies[count - 1].ends_batch) {
        struct draft d;
        uint64_t seed = draw_part(sh, leaps, count - 1, &d);
        smaller = attempt_once(sh, &d, seed);
        draft_fini(&d);
    }
    leaps->done += count;
    return smaller;
}

void random_slices_shrink(struct shrinking *sh)
{
    struct leaps leaps = {0};
    uint64_t since = sh->events;
    while (!is_over(sh) && sh->best.s->step_count + draft_requests(sh->best.s) > 1 &&
           sh->events - since < EVENTS_MAX && sh->events - since < RUNS * sh->best.events) {
        if (leap(sh, &leaps)) {
            since = sh->events;
        }
    }
}

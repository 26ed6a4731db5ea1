/* Has a small file fail with most seeds. A file that fails by chance passes with the next version
 * of the program, although the bug is still there.
 *
 * This is a hill climb. Random variations of the best file run with fresh seeds for as long as they
 * fail often enough to beat it, so most cost one or two runs. The winner of a batch runs with
 * further seeds before it is taken, because the best of many is usually one that had luck. */
#include "base/assert.h"
#include "base/macros.h"
#include "impl.h"

#define BATCH 16
/* A higher share of failing seeds is not worth a larger file. */
#define RATE_ENOUGH  0.85
#define RATE_LEAST   0.04 /* lower rates take too many runs to tell apart */
#define GAIN_LEAST   1.04 /* by which factor a variation has to be better */
#define FAILS_ENOUGH 6    /* so many failures end the trial of a variation */
#define FIRST_RUNS   3    /* a variation that fails with none of so many seeds is given up */
#define MORE_RUNS    16   /* that confirm a rate */
/* The search ends after so many batches without a gain; after the first if the rate is enough. */
#define IDLE_BATCHES_GOOD 6
#define IDLE_BATCHES      150
/* What a file costs without any step, and what its parts cost, in steps. */
#define FILE_COST    6.0
#define REQUEST_COST 0.1
#define GROUP_COST   0.5
#define DETAIL_COST  0.3 /* a member, a flag or a kind of request */

struct climb {
    /* The last one is the best file. It refers to the memory of those before it. */
    ARRAY(struct draft) drafts;
    struct tally tally; /* of the best file */
    uint64_t tries;     /* number of variations in earlier batches */
    uint64_t seed;      /* the next seed that no run has had */
};

static size_t requests_of(const struct draft *d)
{
    size_t requests = draft_requests(&d->s);
    for (size_t i = 0; i < d->s.step_count; i++) {
        requests += d->fired_ns[i] != REMOVED ? requests_in(&d->s.steps[i]) : 0;
    }
    return requests;
}

static double size_of_draft(const struct draft *d)
{
    const struct scenario *s = &d->s;
    size_t details = s->listed_count + s->flags.count + (s->probe.put_ns != 0 ? 1 : 0);
    for (size_t i = 0; i < s->load_count; i++) {
        for (size_t op = 0; op < LOAD_OPS && !s->loads[i].recorded; op++) {
            details += s->loads[i].mix[op] > 0 ? 1 : 0;
        }
    }
    return FILE_COST + (double)draft_steps(d) + REQUEST_COST * (double)requests_of(d) +
           GROUP_COST * (double)s->load_count + DETAIL_COST * (double)details;
}

/* Returns the fourth root of a number of at least 1, by Newton's method. */
static double fourth_root(double x)
{
    double root = 32;
    for (int i = 0; i < 32; i++) {
        root = (3 * root + x / (root * root * root)) / 4;
    }
    return root;
}

/* Returns the price of a file. A run that takes twice as long has to fail a fifth more often. */
static double cost_of(const struct draft *d, const struct tally *tally)
{
    return size_of_draft(d) * fourth_root(1 + (double)tally->events / (double)tally->runs);
}

static double rate_of(const struct tally *tally)
{
    double rate = (double)tally->fails / ((double)tally->runs + 1);
    return rate < RATE_ENOUGH ? rate : RATE_ENOUGH;
}

static double worth_of(const struct draft *d, const struct tally *tally)
{
    return tally->runs > 0 && tally->useless == 0 ? rate_of(tally) / cost_of(d, tally) : 0;
}

static const struct draft *best_of(const struct climb *c)
{
    return &c->drafts.items[c->drafts.count - 1];
}

static void draw_variation(const struct shrinking *sh, const struct climb *c, size_t index,
                           struct draft *d)
{
    struct rng rng = rng_stream(sh->first_seed, "vary", c->tries + index);
    draft_copy(d, best_of(c));
    vary(sh, d, &rng);
}

/* True if further runs of a variation can show that it beats the best file. */
static bool is_promising(const struct climb *c, const struct draft *d, const struct tally *tally)
{
    double needed = GAIN_LEAST * worth_of(best_of(c), &c->tally) * cost_of(d, tally);
    needed = needed > RATE_LEAST ? needed : RATE_LEAST;
    return tally->useless == 0 && needed <= RATE_ENOUGH && tally->fails < FAILS_ENOUGH &&
           (tally->fails > 0 || tally->runs < FIRST_RUNS) &&
           needed * (double)tally->runs < (double)tally->fails + 0.5;
}

static void try_variation(struct shrinking *sh, void *data, size_t index, struct tally *tally)
{
    const struct climb *c = data;
    struct draft d;
    draw_variation(sh, c, index, &d);
    struct scenario *s = draft_read(&d, sh->shrink->mem);
    while (s != NULL && (tally->runs == 0 || is_promising(c, &d, tally)) && !is_over(sh)) {
        attempt_trial(sh, s, c->seed + tally->runs, false, tally);
    }
    /* A variation that is far better is taken at once, because the later ones would only vary a
     * file that is outdated. */
    tally->ends_batch =
        tally->fails >= FAILS_ENOUGH && worth_of(&d, tally) > 1.5 * worth_of(best_of(c), &c->tally);
    scenario_free(s);
    draft_fini(&d);
}

static void measure(struct shrinking *sh, struct climb *c, const struct draft *d, uint64_t runs,
                    struct tally *tally)
{
    struct scenario *s = draft_read(d, sh->shrink->mem);
    if (s != NULL) {
        rate_measure(sh, s, (struct sample){.first = c->seed, .count = runs}, tally);
    }
    c->seed += runs;
    scenario_free(s);
}

/* Writes the best file as it is, with the requests that it draws and its `repeat`, and offers it.
 * Returns its scenario, which the caller frees. */
static struct scenario *write_best(const struct shrinking *sh, struct climb *c, struct buf *text,
                                   struct shrink_size *size)
{
    const char *path = sh->shrink->path != NULL ? sh->shrink->path : "shrunk";
    struct draft *d = &c->drafts.items[c->drafts.count - 1];
    struct draft seeded = *d;
    struct scenario *s = NULL;
    struct buf mistakes = {.mem = d->mem};
    size_t wrong = 0;
    seeded.s.from.seed = c->tally.seed;
    draft_write(&seeded, text);
    int err = scenario_parse(buf_slice(text), path, &s, &mistakes, &wrong);
    ASSERT(err == 0);
    *size = size_of(s);
    size->steps = draft_steps(d);
    size->requests = requests_of(d);
    size->rounds = size->steps > 0 ? d->rounds : 1;
    shrinking_offer(sh, (struct shrink_file){buf_slice(text), *size, c->tally.seed});
    return s;
}

/* Takes the variation as the best file if it is still better after further runs. */
static bool confirm(struct shrinking *sh, struct climb *c, size_t index, struct tally tally)
{
    struct draft d;
    double needed = GAIN_LEAST * worth_of(best_of(c), &c->tally);
    draw_variation(sh, c, index, &d);
    for (int i = 0; i < 2 && worth_of(&d, &tally) > needed; i++) {
        measure(sh, c, &d, MORE_RUNS / 2, &tally);
    }
    if (worth_of(&d, &tally) <= needed || is_over(sh)) {
        draft_fini(&d);
        return false;
    }
    *ARRAY_PUSH(sh->shrink->mem, c->drafts) = d;
    c->tally = tally;
    scenario_free(write_best(sh, c, &(struct buf){.mem = d.mem}, &sh->shrink->now));
    sh->shrink->fresh = tally.runs;
    sh->shrink->failing = tally.fails;
    return true;
}

/* All variations of a batch begin with the same seeds, and most have the same members. */
static void expect_variations(const struct shrinking *sh, const struct climb *c)
{
    struct scenario *s = draft_read(best_of(c), sh->shrink->mem);
    for (uint64_t i = 0; s != NULL && i < FIRST_RUNS; i++) {
        forks_expect(sh, s, c->seed + i, MIN(sh->shrink->jobs, 2));
    }
    scenario_free(s);
}

/* Tries a batch of variations. Returns true if one has become the best file. */
static bool climb(struct shrinking *sh, struct climb *c)
{
    struct tally tallies[BATCH];
    expect_variations(sh, c);
    size_t count = workers_try(sh, try_variation, c, BATCH, tallies);
    size_t winner = SIZE_MAX;
    double most = GAIN_LEAST * worth_of(best_of(c), &c->tally);
    c->seed += (uint64_t)(FAILS_ENOUGH / RATE_LEAST);
    for (size_t i = 0; i < count; i++) {
        struct draft d;
        draw_variation(sh, c, i, &d);
        double worth = tallies[i].fails > 1 ? worth_of(&d, &tallies[i]) : 0;
        winner = worth > most ? i : winner;
        most = worth > most ? worth : most;
        draft_fini(&d);
    }
    bool better = winner != SIZE_MAX && confirm(sh, c, winner, tallies[winner]);
    if (!better && c->tally.fails > 0) {
        /* If the best file had luck, its rate falls with time. */
        measure(sh, c, best_of(c), 2, &c->tally);
    }
    c->tries += count;
    return better;
}

/* Makes the best file the result. */
static void publish(struct shrinking *sh, struct climb *c)
{
    struct shrink *shrink = sh->shrink;
    buf_clear(&shrink->text);
    struct scenario *s = write_best(sh, c, &shrink->text, &shrink->now);
    shrink->seed = c->tally.seed;
    scenario_free(sh->best.s);
    sh->best.s = s;
    sh->varied = true;
}

bool strengthen(struct shrinking *sh)
{
    struct climb c = {.seed = SEARCH_SEEDS};
    size_t idle = 0;
    draft_init(ARRAY_PUSH(sh->shrink->mem, c.drafts), &sh->best);
    measure(sh, &c, best_of(&c), MORE_RUNS, &c.tally);
    sh->best.events = sh->best.events > VARIED_EVENTS ? sh->best.events : VARIED_EVENTS;
    /* Each batch starts the applications about a hundred times. */
    bool is_enough = sh->best.s->app_count > 0 && rate_of(&c.tally) >= RATE_ENOUGH;
    while (!is_enough && !is_over(sh) &&
           idle < (rate_of(&c.tally) > 0.7 ? IDLE_BATCHES_GOOD : IDLE_BATCHES)) {
        idle = climb(sh, &c) ? 0 : idle + 1;
    }
    if (c.drafts.count > 1) {
        publish(sh, &c);
    }
    for (size_t i = 0; i < c.drafts.count; i++) {
        draft_fini(&c.drafts.items[i]);
    }
    mem_free(sh->shrink->mem, c.drafts.items);
    return !is_over(sh);
}

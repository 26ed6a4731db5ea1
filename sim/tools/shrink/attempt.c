/* Runs a changed scenario. If it still fails in the same way, it becomes the smallest failing
 * run. */
#include <string.h>
#include <sys/types.h>
#include <unistd.h>

#include "base/hash.h"
#include "base/macros.h"
#include "impl.h"
#include "runner/moments.h"
#include "runner/warm_ups.h"

#define EVENTS_SPARE 100000
/* number of events that the runs of one change may have, even if this means more seeds than
 * demanded; about 0.2 s of CPU time */
#define ATTEMPT_EVENTS 100000
#define FEW_RUNS       25
#define SEEDS_FACTOR   8
/* A scenario is steady if so many seeds fail, among them the first, before two have passed. */
#define STEADY_FAILS            5
#define UNMODIFIED_STEADY_FAILS 2
#define STEADY_SEEDS            1000000 /* the first of those seeds */

bool is_over(const struct shrinking *sh)
{
    int64_t limit_ns = sh->shrink->limit_ns;
    int64_t closing_ns = MIN((int64_t)sh->closing_runs * sh->best.run_ns, limit_ns / 2);
    return workers_clock_ns(sh) >= MIN(sh->end_ns, limit_ns - closing_ns);
}

bool is_short_of_time(const struct shrinking *sh)
{
    return sh->best.run_ns > sh->shrink->limit_ns / FEW_RUNS;
}

bool is_past_limit(const struct shrinking *sh)
{
    return workers_clock_ns(sh) >= sh->shrink->limit_ns;
}

struct run_failure failure_like(const struct run_summary *sum, const char *fingerprint)
{
    const struct run_failure worst = run_worst_failure(sum);
    if (run_fails_alike(fingerprint, worst.fingerprint)) {
        return worst;
    }
    for (size_t i = 0; i < sum->further_count + sum->secondary_count; i++) {
        if (run_fails_alike(fingerprint, sum->further[i].fingerprint)) {
            return sum->further[i];
        }
    }
    return (struct run_failure){0};
}

bool fails_the_same(const struct shrink *shrink, const struct run_summary *sum)
{
    const struct run_failure failure = failure_like(sum, shrink->fails);
    return failure.fingerprint != NULL && failure.match.bug == shrink->bug &&
           (shrink->has_unfinished_step || !sum->has_unfinished_step) &&
           (sum->verdict == shrink->verdict || sum->match.bug != NULL);
}

struct shrink_size size_of(const struct scenario *s)
{
    struct shrink_size size = {.steps = s->step_count,
                               .rounds = 1,
                               .requests = draft_requests(s),
                               .members = s->listed_count,
                               .length_ns = s->until_ns};
    for (size_t i = 0; i < s->load_count; i++) {
        size.clients += s->loads[i].clients;
        size.rate += s->loads[i].recorded ? 0 : s->loads[i].rate;
    }
    for (size_t i = 0; i < s->step_count; i++) {
        size.requests += requests_in(&s->steps[i]);
    }
    return size;
}

struct run_options attempt_options(const struct shrinking *sh, uint64_t seed)
{
    struct run_options options = run_options_default(seed);
    options.target = sh->shrink->target;
    options.apps = sh->shrink->apps;
    options.recorded_files = sh->recorded_files;
    options.needs_only_first_failure = true;
    options.events_limit = 2 * sh->best.events + EVENTS_SPARE;
    return options;
}

struct run *attempt_new(const struct shrinking *sh, const struct scenario *s, uint64_t seed)
{
    const struct run_options options = attempt_options(sh, seed);
    struct run *run = run_new(s, &options);
    if (sh->stops_early) {
        run_stop_at(run, sh->shrink->fails);
    }
    return run;
}

bool attempt_count(const struct shrinking *sh, const struct run *run, struct tally *tally)
{
    const struct shrink *shrink = sh->shrink;
    struct run_summary sum = run_summary(run);
    bool same = fails_the_same(shrink, &sum);
    /* The file of a run without an acknowledged request would fail as idle once the bug is fixed.
     */
    bool idle = !sh->idle && run_is_idle(run);
    bool is_hollow = idle || (same && !outage_is_observed(sh, run));
    tally->runs++;
    tally->events += sum.events;
    tally->fails += same ? 1 : 0;
    tally->others += !same && sum.verdict != VERDICT_PASS ? 1 : 0;
    tally->useless +=
        is_hollow || (!same && sum.verdict != VERDICT_PASS && sum.verdict < VERDICT_STALLED);
    return same && !is_hollow;
}

bool attempt_go(const struct shrinking *sh, struct run *run, struct tally *tally)
{
    run_go(run);
    return attempt_count(sh, run, tally);
}

bool attempt_play(const struct shrinking *sh, const struct scenario *s, uint64_t seed,
                  struct tally *tally)
{
    struct run *run = attempt_new(sh, s, seed);
    bool same = attempt_go(sh, run, tally);
    tally->seed = same ? seed : tally->seed;
    run_free(run);
    return same;
}

bool attempt_trial(struct shrinking *sh, const struct scenario *s, uint64_t seed, bool takes,
                   struct tally *tally)
{
    bool same = false;
    if (!forks_try(sh, s, seed, takes, tally, &same)) {
        struct run *run = attempt_new(sh, s, seed);
        same = attempt_go(sh, run, tally);
        if (same && takes) {
            best_take(sh, run);
        }
        run_free(run);
    }
    tally->seed = same ? seed : tally->seed;
    return same;
}

/* Runs a changed file, and takes it if it fails in the same way. */
static bool take_if_alike(struct shrinking *sh, const struct scenario *s, uint64_t seed,
                          struct tally *tally)
{
    return !is_past_limit(sh) && attempt_trial(sh, s, seed, true, tally);
}

uint64_t attempt_seeds(const struct shrinking *sh, uint64_t seeds)
{
    uint64_t cheap = ATTEMPT_EVENTS / (sh->best.events + 1);
    cheap = cheap < SEEDS_FACTOR * seeds ? cheap : SEEDS_FACTOR * seeds;
    return cheap > seeds && !sh->shrink->unmodified ? cheap : seeds;
}

bool attempt_once(struct shrinking *sh, const struct draft *d, uint64_t seed)
{
    struct tally tally = {0};
    struct scenario *s = draft_read(d, sh->shrink->mem);
    bool same = s != NULL && take_if_alike(sh, s, seed, &tally);
    scenario_free(s);
    return same;
}

struct attempt {
    const struct scenario *s;
    uint64_t done; /* number of seeds in earlier batches */
    pid_t caller;
    bool is_taken;
};

/* The seed with which the smallest run fails comes first. */
static uint64_t seed_of(const struct shrinking *sh, const struct attempt *a, size_t index)
{
    return a->done + index == 0 ? sh->shrink->seed : SEARCH_SEEDS + a->done + index;
}

/* A single worker takes a failing run at once: a run on real processes cannot be repeated. So does
 * the caller with the first trial of a batch, which no other can precede. */
static void try_seed(struct shrinking *sh, void *data, size_t index, struct tally *tally)
{
    struct attempt *a = data;
    const uint64_t seed = seed_of(sh, a, index);
    bool takes = sh->shrink->jobs == 1 || (index == 0 && getpid() == a->caller);
    forks_expect(sh, a->s, seed, 1);
    tally->ends_batch =
        takes ? take_if_alike(sh, a->s, seed, tally) : attempt_trial(sh, a->s, seed, false, tally);
    a->is_taken = takes && tally->ends_batch;
}

static void try_until_pass(struct shrinking *sh, void *data, size_t index, struct tally *tally)
{
    const struct attempt *a = data;
    tally->ends_batch = !attempt_play(sh, a->s, STEADY_SEEDS + a->done + index, tally);
}

bool attempt_is_steady(struct shrinking *sh, const struct scenario *s, uint64_t *seed)
{
    struct tally tallies[STEADY_FAILS];
    size_t needed = sh->shrink->target != NULL ? UNMODIFIED_STEADY_FAILS : STEADY_FAILS;
    size_t fails = 0;
    /* The first seed runs alone, because most changes end with it. */
    for (size_t passes = 0; fails < needed && passes <= (fails > 0 ? 1 : 0) && !is_over(sh);) {
        struct attempt a = {.s = s, .done = sh->steady_seeds};
        size_t count = workers_try(sh, try_until_pass, &a, fails > 0 ? needed - fails : 1, tallies);
        sh->steady_seeds += count;
        for (size_t i = 0; i < count; i++) {
            *seed = tallies[i].seed != 0 ? tallies[i].seed : *seed;
            fails += tallies[i].seed != 0 ? 1 : 0;
            passes += tallies[i].seed != 0 ? 0 : 1;
        }
    }
    return fails == needed;
}

static bool attempt_steadily(struct shrinking *sh, const struct draft *d)
{
    struct tally tally = {0};
    uint64_t seed = 0;
    struct scenario *s = draft_read(d, sh->shrink->mem);
    bool same = s != NULL && attempt_is_steady(sh, s, &seed) && take_if_alike(sh, s, seed, &tally);
    scenario_free(s);
    return same;
}

/* Returns the entry for the file of a draft, which is valid until the next call; NULL if runs are
 * cheap or do not repeat. */
static struct tried *tried_before(struct shrinking *sh, const struct draft *d)
{
    struct shrink *shrink = sh->shrink;
    struct buf text = {.mem = shrink->mem};
    if (!shrink->unmodified || !target_can(shrink->target, HAS_VIRTUAL_TIME)) {
        return NULL;
    }
    draft_write(d, &text);
    uint64_t hash = hash64(text.ptr, text.len, shrink->seed);
    buf_fini(&text);
    for (size_t i = 0; i < sh->tried.count; i++) {
        if (sh->tried.items[i].hash == hash) {
            return &sh->tried.items[i];
        }
    }
    struct tried *added = ARRAY_PUSH(shrink->mem, sh->tried);
    *added = (struct tried){hash, 0};
    return added;
}

bool attempt(struct shrinking *sh, const struct draft *d, uint64_t seeds)
{
    if (sh->steady) {
        return attempt_steadily(sh, d);
    }
    struct scenario *s = draft_read(d, sh->shrink->mem);
    struct tried *tried = tried_before(sh, d);
    struct attempt a = {.s = s, .done = tried != NULL ? tried->seeds : 0, .caller = getpid()};
    struct tally tallies[TRIALS_MAX];
    struct tally last = {0};
    seeds = attempt_seeds(sh, seeds);
    while (s != NULL && a.done < seeds && !last.ends_batch && !is_over(sh)) {
        size_t count = seeds - a.done < TRIALS_MAX ? seeds - a.done : TRIALS_MAX;
        for (size_t i = 0; i < MIN(MIN(count, sh->shrink->jobs), WARM_UPS_MAX); i++) {
            forks_expect(sh, s, seed_of(sh, &a, i), 1);
        }
        count = workers_try(sh, try_seed, &a, count, tallies);
        last = count > 0 ? tallies[count - 1] : last;
        a.done += count;
    }
    bool same = last.ends_batch && (a.is_taken || take_if_alike(sh, s, last.seed, &last));
    if (tried != NULL && !same) {
        tried->seeds = a.done;
    }
    scenario_free(s);
    return same;
}

bool without(struct shrinking *sh, remover remove, size_t from, size_t to, uint64_t seeds)
{
    struct draft d;
    draft_init(&d, &sh->best);
    bool smaller = remove(&d, from, to) && attempt(sh, &d, seeds);
    draft_fini(&d);
    return smaller;
}

bool thin_out(struct shrinking *sh, remover remove, size_t (*count)(const struct scenario *),
              size_t parts)
{
    bool any = false;
    size_t all = count(sh->best.s);
    for (size_t size = all; size > 0 && size >= all / parts; size /= 2) {
        for (size_t from = 0; from < count(sh->best.s) && !is_over(sh);) {
            if (without(sh, remove, from, from + size, sh->shrink->seeds)) {
                any = true;
            } else {
                from += size;
            }
        }
    }
    return any;
}

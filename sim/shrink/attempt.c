/* Runs a changed scenario. If it still fails in the same way, it becomes the smallest failing
 * run. */
#define _DEFAULT_SOURCE
#include <string.h>
#include <time.h>

#include "base/duration.h"
#include "impl.h"

#define EVENTS_SPARE 100000
/* number of events that the runs of one change may have, even if this means more seeds than
 * demanded; about 0.2 s of CPU time */
#define ATTEMPT_EVENTS 100000
#define SEEDS_FACTOR   8

int64_t shrink_clock_ns(const struct shrink *shrink)
{
    struct timespec now;
    clock_gettime(shrink->target != NULL ? CLOCK_MONOTONIC : CLOCK_PROCESS_CPUTIME_ID, &now);
    return now.tv_sec * SEC_NS + now.tv_nsec;
}

bool is_over(const struct shrinking *sh)
{
    return shrink_clock_ns(sh->shrink) >= sh->end_ns || sh->events >= sh->events_max;
}

struct shrink_size size_of(const struct scenario *s)
{
    struct shrink_size size = {.steps = s->step_count,
                               .requests = draft_requests(s),
                               .members = s->listed_count,
                               .length_ns = s->until_ns};
    for (size_t i = 0; i < s->load_count; i++) {
        size.clients += s->loads[i].clients;
    }
    return size;
}

void attempt_take(struct shrinking *sh, const struct run *run)
{
    struct shrink *shrink = sh->shrink;
    struct buf mistakes;
    size_t wrong = 0;
    struct scenario *s = NULL;
    buf_init(&mistakes, shrink->mem);
    buf_clear(&shrink->text);
    run_write(run, shrink->build, &shrink->text);
    const char *path = shrink->path != NULL ? shrink->path : "shrunk";
    int err = scenario_parse(buf_slice(&shrink->text), path, &s, &mistakes, &wrong);
    buf_fini(&mistakes);
    if (err != 0) {
        return; /* the file has mistakes, so the smallest run so far is kept */
    }
    scenario_free(sh->best.s);
    mem_free(shrink->mem, sh->best.fired_ns);
    sh->best.s = s;
    sh->best.fired_ns = mem_zalloc(shrink->mem, s->step_count + 1, sizeof(int64_t));
    run_fired(run, sh->best.fired_ns, s->step_count);
    past_note(sh, run);
    struct run_summary sum = run_summary(run);
    sh->best.events = sum.events;
    shrink->seed = s->from.seed;
    shrink->trace_hash = sum.trace_hash;
    shrink->now = size_of(s);
}

struct run *attempt_play(struct shrinking *sh, const struct scenario *s, uint64_t seed, bool *same)
{
    struct shrink *shrink = sh->shrink;
    struct run_options options = run_options_default(seed);
    options.target = shrink->target;
    options.events_limit = 2 * sh->best.events + EVENTS_SPARE;
    struct run *run = run_new(s, &options);
    run_go(run);
    struct run_summary sum = run_summary(run);
    sh->events += sum.events;
    *same = sum.verdict == shrink->verdict && run_fails_alike(shrink->fails, sum.fingerprint);
    return run;
}

struct scenario *draft_read(const struct draft *d, struct mem *mem)
{
    struct scenario *s = NULL;
    struct buf text;
    struct buf mistakes;
    size_t wrong = 0;
    buf_init(&text, mem);
    buf_init(&mistakes, mem);
    scenario_write(&d->s, d->fired_ns, &text);
    int err = scenario_parse(buf_slice(&text), "shrunk", &s, &mistakes, &wrong);
    buf_fini(&text);
    buf_fini(&mistakes);
    return err == 0 ? s : NULL;
}

/* Runs a changed file, and takes it if it fails in the same way. A run without an acknowledged
 * request is not taken: its file would fail as idle once the bug is fixed. */
static bool fails_alike(struct shrinking *sh, const struct scenario *s, uint64_t seed)
{
    struct shrink *shrink = sh->shrink;
    int64_t before = shrink_clock_ns(sh->shrink);
    bool same = false;
    struct run *run = attempt_play(sh, s, seed, &same);
    same = same && (sh->idle || !run_is_idle(run));
    if (same) {
        attempt_take(sh, run);
    }
    run_free(run);
    int64_t took = shrink_clock_ns(sh->shrink) - before;
    shrink->runs++;
    shrink->cpu_ns += took;
    if (shrink->progress != NULL) {
        shrink->progress(shrink);
    }
    return same;
}

uint64_t attempt_seeds(const struct shrinking *sh, uint64_t seeds)
{
    uint64_t cheap = ATTEMPT_EVENTS / (sh->best.events + 1);
    cheap = cheap < SEEDS_FACTOR * seeds ? cheap : SEEDS_FACTOR * seeds;
    return cheap > seeds && sh->shrink->target == NULL ? cheap : seeds;
}

bool attempt_once(struct shrinking *sh, const struct draft *d, uint64_t seed)
{
    struct scenario *s = draft_read(d, sh->shrink->mem);
    bool same = s != NULL && fails_alike(sh, s, seed);
    scenario_free(s);
    return same;
}

bool attempt(struct shrinking *sh, const struct draft *d, uint64_t seeds)
{
    struct scenario *s = draft_read(d, sh->shrink->mem);
    uint64_t first = sh->shrink->seed;
    bool same = false;
    seeds = attempt_seeds(sh, seeds);
    for (uint64_t i = 0; i < seeds && s != NULL && !same && !is_over(sh); i++) {
        /* The seed with which the smallest run fails comes first, then 1, 2, 3, ... */
        same = fails_alike(sh, s, i == 0 ? first : i < first ? i : i + 1);
    }
    scenario_free(s);
    return same;
}

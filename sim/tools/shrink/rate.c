/* How often a scenario fails. */
#include "impl.h"
#include "runner/moments.h"

#define MISS_CHANCE 0.01

struct measuring {
    const struct scenario *s;
    struct sample left;
};

struct continuation {
    int64_t from_ns;
    uint64_t variant;
};

static void adapt(struct run *run, struct slice request, void *data)
{
    struct continuation continuation;
    const struct shrinking *sh = data;
    memcpy(&continuation, request.ptr, sizeof(continuation));
    if (sh->stops_early) {
        run_stop_at(run, sh->shrink->fails);
    }
    run_diverge(run, continuation.from_ns, continuation.variant);
}

static void report(struct run *run, struct slice request, void *data, struct buf *response)
{
    struct tally tally = {0};
    (void)request;
    attempt_count(data, run, &tally);
    buf_add(response, &tally, sizeof(tally));
}

/* Returns false if the run has to start from the beginning. Without unmodified programs it does,
 * because the time limit then counts the CPU time of this process. */
static bool fork_continuation(struct shrinking *sh, const struct scenario *s,
                              struct continuation continuation, struct tally *tally)
{
    struct buf response = {.mem = sh->shrink->mem};
    bool shares_nothing = s->cold && continuation.from_ns == 0;
    if (!sh->shrink->unmodified || shares_nothing) {
        return false;
    }
    if (!sh->checkpoint.is_open) {
        const struct checkpoint_options options = {
            s, attempt_options(sh, sh->first_seed), continuation.from_ns, adapt, report, sh};
        checkpoint_open(&sh->checkpoint, &options);
    }
    bool is_forked =
        checkpoint_fork(&sh->checkpoint, slice_of(&continuation, sizeof(continuation)), &response);
    if (is_forked) {
        memcpy(tally, response.ptr, sizeof(*tally));
    }
    buf_fini(&response);
    return is_forked;
}

static void try_run(struct shrinking *sh, void *data, size_t index, struct tally *tally)
{
    const struct measuring *m = data;
    if (!m->left.continued) {
        attempt_play(sh, m->s, m->left.first + index, tally);
        return;
    }
    const struct continuation continuation = {m->left.from_ns, m->left.first + index};
    if (fork_continuation(sh, m->s, continuation, tally) || is_past_limit(sh)) {
        return;
    }
    struct run *run = attempt_new(sh, m->s, sh->first_seed);
    run_diverge(run, continuation.from_ns, continuation.variant);
    attempt_go(sh, run, tally);
    run_free(run);
}

void rate_measure(struct shrinking *sh, const struct scenario *s, struct sample sample,
                  struct tally *tally)
{
    struct measuring m = {s, sample};
    struct tally tallies[TRIALS_MAX];
    while (m.left.count > 0 && !is_over(sh)) {
        size_t count = m.left.count < TRIALS_MAX ? m.left.count : TRIALS_MAX;
        count = workers_try(sh, try_run, &m, count, tallies);
        for (size_t i = 0; i < count; i++) {
            tally->runs += tallies[i].runs;
            tally->fails += tallies[i].fails;
            tally->others += tallies[i].others;
            tally->useless += tallies[i].useless;
            tally->events += tallies[i].events;
            tally->seed = tallies[i].seed != 0 ? tallies[i].seed : tally->seed;
        }
        m.left.first += count;
        m.left.count -= count;
    }
}

/* The true rate is not known, so each further seed passes with the chance that Laplace's rule of
 * succession gives after the passes so far. */
uint64_t rate_seeds_needed(uint64_t fails, uint64_t runs)
{
    uint64_t seeds = 0;
    double all_pass = 1;
    for (; all_pass > MISS_CHANCE; seeds++) {
        all_pass *= (double)(runs - fails + seeds + 1) / (double)(runs + seeds + 2);
    }
    return seeds;
}

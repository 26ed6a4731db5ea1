#include "runner/moments.h"

#include "journal/halt.h"
#include "run.h"

void run_pause_at(struct run *run, int64_t at_ns, void (*reached)(struct run *run, void *data),
                  void *data)
{
    struct run_pause **link = &run->pauses;
    while (*link != NULL && (*link)->at_ns < at_ns) {
        link = &(*link)->next;
    }
    struct run_pause *pause = mem_alloc(run->mem, sizeof(*pause));
    *pause = (struct run_pause){at_ns, reached, data, *link};
    *link = pause;
}

static bool has_groups(const struct scenario *s, const struct run_options *options)
{
    return s->checkpoint.seeds > 1 && target_can(options->target, HAS_VIRTUAL_TIME);
}

uint64_t run_first_seed(const struct scenario *s, const struct run_options *options)
{
    if (!has_groups(s, options) || options->seed == 0) {
        return options->seed;
    }
    return options->seed - (options->seed - 1) % s->checkpoint.seeds;
}

/* The first seed of a group is the same run as without a checkpoint. */
static void reseed(struct run *run, void *data)
{
    (void)data;
    if (run->journal->options.seed != run->engine->seed) {
        engine_reseed(run->engine, run->journal->options.seed);
    }
}

void run_set_own_seed(struct run *run, uint64_t seed)
{
    run->journal->options.seed = seed;
    if (has_groups(run->s, &run->journal->options)) {
        /* Steps at the time of the checkpoint already differ between the seeds. */
        run_pause_at(run, run->s->checkpoint.at_ns - 1, reseed, NULL);
    }
}

static void cut(struct run *run, void *data)
{
    struct journal *journal = run->journal;
    (void)data;
    run->is_cut = journal->cut_short = true;
    journal->options.until_ns = journal_time(journal, journal_now(journal));
}

void run_cut_at(struct run *run, int64_t at_ns)
{
    run_pause_at(run, at_ns, cut, NULL);
}

void run_stop_at(struct run *run, const char *fingerprint)
{
    run->stops_at = fingerprint;
}

void run_stop_if_failed(struct run *run)
{
    struct journal *journal = run->journal;
    for (; run->failures_seen < journal->failures.count; run->failures_seen++) {
        const struct failure *f = &journal->failures.items[run->failures_seen];
        /* The evidence for a known bug can follow an exit or a stall of a member. */
        bool is_final =
            f->violation != NULL || f->instance != NULL || journal->system->recognise == NULL;
        if (is_final && run_fails_alike(run->stops_at, f->checker)) {
            journal_halt(journal);
        }
    }
}

void run_diverge(struct run *run, int64_t from_ns, uint64_t variant)
{
    run->diverge_ns = from_ns;
    run->diverge_variant = variant;
    engine_diverge(run->engine, run->journal->zero_ns + from_ns, variant);
}

int64_t run_step_fired(const struct run *run, size_t step)
{
    int64_t fired_ns = run->journal->steps[step].fired_ns;
    return fired_ns != NEVER_NS ? journal_time(run->journal, fired_ns) : INT64_MAX;
}

int64_t run_failure_time(const struct run *run)
{
    return journal_time(run->journal, journal_worst_failure(run->journal)->time_ns);
}

const struct journal *run_journal(const struct run *run)
{
    return run->journal;
}

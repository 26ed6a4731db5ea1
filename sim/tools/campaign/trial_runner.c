/* Runs the jobs of trials in worker processes, and finds the failure of a trial in their runs. */
#include "base/each.h"
#include "base/hash.h"
#include "base/macros.h"
#include "journal/journal.h"
#include "rules/table.h"
#include "runner/moments.h"
#include "trial.h"

#define WAIT_MS 100

/* A worker sends this for each failure of a run, and then two lines with identifiers. It is a fork
 * of the campaign, so the pointers are valid in both. */
struct seen_failure {
    const struct rule *rule;
    const struct bug *bug;
    bool is_known;   /* --known accepts it */
    bool is_warning; /* `known-stalls: warn` does */
};

/* The seeds of one checkpoint group have the same start, so each number has another group. */
uint64_t trial_seed(const struct campaign *c, const struct reproducer *r, uint64_t number)
{
    const uint64_t group = number * c->options.shards + c->options.shard;
    return c->options.seed_last + group * MAX(reproducer_scenario(c, r)->checkpoint.seeds, 1);
}

struct run *trial_finished_run(const struct trial_runner *runner, const struct scenario *s,
                               uint64_t seed, enum side side, int64_t cut_ns)
{
    struct run_options options = job_options(runner->c, seed);
    options.target = runner->targets[side];
    struct run *run = run_new(s, &options);
    if (cut_ns != INT64_MAX) {
        run_cut_at(run, cut_ns);
    }
    run_go(run);
    return run;
}

/* Writes a byte that tells whether the run ended early, and its failures, each under its name and
 * its former name. */
void trial_write_failures(const struct trial_runner *runner, const struct trial_job *job,
                          const struct run *run, struct buf *out)
{
    const struct campaign *c = runner->c;
    const struct reproducer *r = job_reproducer(job);
    const struct journal *journal = run_journal(run);
    bool is_early = journal->halted;
    ARRAY_EACH (f, journal->failures) {
        is_early |= f->row == rule_at(RULE_MACHINE_WORKS) ||
                    f->row == rule_at(RULE_SIMULATOR_ABLE) || f->row == rule_at(RULE_DRIVER);
    }
    buf_add_u8(out, is_early);
    ARRAY_EACH (f, journal->failures) {
        const struct run_failure listed = {f->row,   f->checker, f->text,
                                           f->match, f->layout,  f->cause};
        struct seen_failure seen;
        memset(&seen, 0, sizeof(seen)); /* the padding is sent too */
        seen.rule = f->row;
        seen.bug = f->match.bug != NULL ? f->match.bug : f->match.resembles;
        seen.is_known = known_has(c->options.known, c->parts.items[r->from.part].s, &listed);
        seen.is_warning = f->acceptance == ACCEPTED_AS_WARNING;
        buf_add(out, &seen, sizeof(seen));
        run_identifier(f->checker, &f->cause, out);
        buf_add_u8(out, '\n');
        run_former_identifier(&f->cause.former, out);
        buf_add_u8(out, '\n');
    }
}

static void work_seed(void *ctx, const struct pool_job *given, struct buf *out)
{
    const struct trial_runner *runner = ctx;
    const struct trial_job *job = &runner->jobs.items[given->tag];
    const struct reproducer *r = job_reproducer(job);
    struct run *run = trial_finished_run(runner, reproducer_scenario(runner->c, r), job->seed,
                                         job->side, r->cut_ns);
    trial_write_failures(runner, job, run, out);
    run_free(run);
}

/* True if a failure with another identifier is the same as `k`: the same bug, or else a stall under
 * the same rule, because the stuck goroutine varies from seed to seed. If only one of two such
 * stalls is a known bug, the baseline must have had the identifier of `k` in the manner of the
 * other. */
static bool is_other_form(const struct campaign *c, const struct kind *k, struct seen_failure seen)
{
    const char *bug = seen.bug != NULL ? seen.bug->name : "";
    const bool is_such_stall =
        k->verdict == VERDICT_STALLED && !kind_is_at_step(k) && seen.rule == k->rule;
    if (strcmp(bug, kind_bug_name(k)) == 0) {
        return *bug != '\0' || is_such_stall;
    }
    return is_such_stall && (*bug == '\0' || *kind_bug_name(k) == '\0') &&
           comparison_was_shown(&c->comparison, k->exact_name, bug);
}

void trial_read_failures(const struct trial_runner *runner, struct trial_job *job,
                         struct slice failures)
{
    const struct kind *k = job->trial->kind;
    struct seen_failure seen;
    bool has_failed = false;
    if (failures.len == 0) {
        job->end = k->rule == rule_at(RULE_WORKER_SURVIVES) ? END_WITH : END_EARLY;
        job->has_other_failure = job->end != END_WITH;
        return;
    }
    job->end = failures.ptr[0] != 0 ? END_EARLY : END_WITHOUT;
    for (struct slice rest = slice_from(failures, 1); rest.len > sizeof(seen);) {
        memcpy(&seen, rest.ptr, sizeof(seen));
        rest = slice_from(rest, sizeof(seen));
        const char *identifier = job_reproducer(job)->identifier;
        const struct slice name = slice_cut(&rest, '\n');
        const bool has_name = slice_eq_str(name, identifier);
        const bool had_name = slice_eq_str(slice_cut(&rest, '\n'), identifier);
        /* An accepted failure counts only beside a baseline. */
        const bool counts = !seen.is_known || runner->c->baseline != NULL;
        if (had_name && seen.is_known && !k->known && job->trial->is_retested) {
            job->end = job->end == END_WITH ? END_WITH : END_ACCEPTED;
        } else if (counts && (has_name || had_name || is_other_form(runner->c, k, seen))) {
            job->end = END_WITH;
        }
        if (!has_failed && !seen.is_known && !seen.is_warning) {
            has_failed = true;
            job->other_failure = hash64(name.ptr, name.len, 0);
        }
    }
    job->has_other_failure = has_failed && job->end != END_WITH;
}

static void take_end(struct trial_runner *runner, struct trial_job *job,
                     const struct pool_result *result)
{
    trial_read_failures(runner, job, result->crashed ? slice_str("") : result->answer);
}

bool trial_time_is_over(const struct trial_runner *runner)
{
    int64_t limit_ns = runner->c->options.time_ns;
    return limit_ns > 0 && campaign_clock_ns() - runner->started_ns >= limit_ns;
}

/* True if the job has not run yet, and its trial or that of a twin needs it. */
static bool is_due(const struct trial_runner *runner, const struct trial_job *job)
{
    if (job->is_twin || job->end != END_MISSING) {
        return false;
    }
    while (job->trial->is_baseline_only && job->next_twin != 0) {
        job = &runner->jobs.items[job->next_twin];
    }
    return !job->trial->is_baseline_only;
}

static int run_jobs(struct trial_runner *runner, enum side side, bool is_timed, pool_work *work,
                    trial_take_fn *take)
{
    struct campaign_sink *sink = runner->c->options.sink;
    struct pool *pool = NULL;
    size_t next = 0;
    int err = pool_new(runner->c->mem, runner->c->options.jobs, work, runner, &pool);
    while (err == 0) {
        struct pool_result result;
        while (err == 0 && next < runner->jobs.count && pool_has_room(pool) &&
               !(is_timed && trial_time_is_over(runner))) {
            const struct trial_job *job = &runner->jobs.items[next];
            if (is_due(runner, job) && (side == SIDES || job->side == side)) {
                err = pool_give(pool, &(struct pool_job){.tag = next});
                runner->spent++;
            }
            next++;
        }
        if (err != 0 || pool_busy(pool) == 0) {
            break;
        }
        enum pool_event event = pool_wait(pool, WAIT_MS, &result);
        err = event == POOL_SIGNAL ? ERR_CANCELED : 0;
        if (event == POOL_RESULT) {
            size_t index = result.job.tag;
            do {
                take(runner, &runner->jobs.items[index], &result);
                runner->progress.done++;
                index = runner->jobs.items[index].next_twin;
            } while (index != 0);
        }
        runner->progress.wall_ns = campaign_clock_ns() - runner->started_ns;
        if (sink != NULL) {
            sink->progress(sink, &runner->progress);
        }
    }
    pool_free(pool);
    return err;
}

int trial_run_all(struct trial_runner *runner, pool_work *work, trial_take_fn *take)
{
    return run_jobs(runner, SIDES, false, work, take);
}

int trial_run_timed(struct trial_runner *runner, enum side side, pool_work *work,
                    trial_take_fn *take)
{
    return run_jobs(runner, side, true, work, take);
}

int trial_run_seeds(struct trial_runner *runner, enum side side)
{
    return trial_run_timed(runner, side, work_seed, take_end);
}

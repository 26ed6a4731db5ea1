/* The work of a worker process: one run.
 *
 * The record of a run's events explains a failure, and lets the worker store the run. It costs time
 * in every run, so a worker whose runs seldom fail repeats those few with a record instead. */
#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "base/assert.h"
#include "runner/command_output.h"
#include "storage/storing.h"
#include "totals/totals_impl.h"
#include "workers_impl.h"

#define FILL 0xA7
/* A repetition takes about as long as so many records. */
#define RECORDS_PER_RUN 12

/* Repeats a run and stores it with all events in the database. */
static void work_whole(const struct campaign *c, const struct job *job, struct buf *out)
{
    struct run_options options = job_options(c, job->seed);
    const bool differs = job->what == JOB_WHOLE_DIFFERS;
    struct run *run = NULL;
    struct buf path;
    struct buf why;
    struct buf suffix = {.mem = out->mem};
    storing_id_suffix(c, job->rerun, &suffix);
    buf_init(&path, out->mem);
    buf_init(&why, out->mem);
    job_whole_path(c, job->part, job->seed, &path);
    if (c->options.db == NULL && mkdir(CAMPAIGN_FAILURES, 0777) != 0 && errno != EEXIST) {
        buf_printf(out, CAMPAIGN_FAILURES ": %s", strerror(errno));
        return;
    }
    int err = run_into(
        job_scenario(c, job->part, job->rerun), &options, c->options.build, buf_cstr(&suffix),
        buf_cstr(&path),
        differs ? "in a campaign; `quorate run --twice` finds the first event" : NULL, &run, &why);
    if (err != 0) {
        buf_add_slice(out, buf_slice(&why));
    } else {
        buf_printf(out, JOB_STORED "%s", run_saved_id(run));
    }
    if (run != NULL) {
        run_free(run);
    }
}

/* True if the failure counts, or is one of the first of its kind, which are stored. */
static bool needs_record(const struct campaign *c, size_t part, const struct run_summary *sum)
{
    return verdict_fails(sum->verdict) &&
           (!known_covers(c, part, sum, true) || job_wants_stored(c, part, sum));
}

/* Appends the answer, and sets options->record to whether the run had one. */
static void run_once(struct campaign *c, const struct job *job, struct run_options *options,
                     struct buf *out)
{
    options->keeps_trace = options->record;
    /* A second run starts from the beginning, and so checks the fork too. */
    bool is_forked = job->what != JOB_AGAIN && forks_run(c, job, options, out);
    if (!is_forked) {
        struct run *run = run_new(c->parts.items[job->part].s, options);
        run_go(run);
        job_report(c, job, run, out);
        case_forks_learn(c, job, run);
        run_free(run);
    }
    buf_add_u8(out, is_forked);
}

/* Replaces the answer from `start` on. If the repetition differs from the first run, adds its hash
 * and its number of events instead, for which job_read reports nondeterminism. */
static void repeat_with_record(struct campaign *c, const struct job *job,
                               const struct run_result *first, size_t start, struct buf *out)
{
    struct run_options options = job_options(c, job->seed);
    options.record = options.keeps_trace = true;
    struct run *run = run_new(c->parts.items[job->part].s, &options);
    run_go(run);
    const struct run_summary sum = run_summary(run);
    if (sum.trace_hash == first->sum.trace_hash) {
        out->len = start;
        job_report(c, job, run, out);
        case_forks_learn(c, job, run);
        buf_add_u8(out, first->is_forked);
    } else {
        buf_add_u64(out, sum.trace_hash);
        buf_add_u64(out, sum.events);
    }
    run_free(run);
}

/* Until a worker has done enough runs, one failure already makes it record the next ones. In a
 * table it then records all, because each change costs it its checkpoints. */
static void run_and_record_failure(struct campaign *c, const struct job *job, struct buf *out)
{
    struct run_options options = job_options(c, job->seed);
    struct run_result result = {0};
    const size_t start = out->len;
    options.record = has_case_forks(c) ? c->recorded_here > 0
                                       : c->recorded_here * RECORDS_PER_RUN >= c->runs_here;
    run_once(c, job, &options, out);
    int err = job_read(out->mem, slice_from(buf_slice(out), start), &result);
    ASSERT(err == 0);
    const bool is_needed = result_is_stored(&result) || needs_record(c, job->part, &result.sum);
    c->runs_here++;
    c->recorded_here += is_needed;
    if (is_needed && !options.record) {
        repeat_with_record(c, job, &result, start, out);
    }
    result_drop(out->mem, &result);
}

void worker_work(void *ctx, const struct pool_job *given, struct buf *out)
{
    struct campaign *c = ctx;
    const struct job job = job_unpack(c, given);
    run_watch_commands(pool_post_status);
    if (job.what == JOB_WHOLE || job.what == JOB_WHOLE_DIFFERS) {
        work_whole(c, &job, out);
        return;
    }
    const struct scenario *s = c->parts.items[job.part].s;
    struct run_options options = job_options(c, job.seed);
    options.memory_fill = job.what == JOB_AGAIN ? FILL : -1;
    options.record = run_has_processes(s, &options) &&
                     target_can(options.target, HAS_VIRTUAL_TIME) && job.what != JOB_AGAIN &&
                     !c->options.only_summaries;
    /* Beside a store, or an application that each run starts, the record is a small part of the
     * cost. */
    const bool has_store = options.target != NULL && options.target->driver != NULL;
    const bool has_only_members = s->app_count == 0 && options.target != NULL;
    if (options.record && options.apps.beside == NULL && !has_store &&
        (has_only_members || has_case_forks(c))) {
        run_and_record_failure(c, &job, out);
    } else {
        run_once(c, &job, &options, out);
    }
}

/* Runs the retests of open failures on the tested build. A retest that fails in another way is no
 * pass: it becomes a failed run of the campaign, with its own fingerprint and its own trial. */
#include "base/each.h"
#include "base/hash.h"
#include "journal/journal.h"
#include "trial.h"

/* In a worker -----------------------------------------------------------------------------------*/

/* Repeats a retest without its cut, as the command in the summary will. The first ones are stored
 * with all events. */
static struct run *run_whole(const struct trial_runner *runner, const struct trial_job *job,
                             struct mem *mem)
{
    const struct campaign *c = runner->c;
    const struct scenario *s = reproducer_scenario(c, job_reproducer(job));
    const struct run_options options = job_options(c, job->seed);
    struct buf why = {.mem = mem};
    struct run *run = NULL;
    if (runner->failed_retests < CAMPAIGN_WHOLE_MAX &&
        run_into(s, &options, c->options.build, c->options.db, NULL, &run, &why) != 0) {
        buf_clear(&why); /* the summary then has no command to replay it */
    }
    buf_fini(&why);
    return run != NULL ? run : trial_finished_run(runner, s, job->seed, TESTED, INT64_MAX);
}

/* Fills `failures` as trial_write_failures does, and returns the job's has_other_failure. */
static bool fails_otherwise(const struct trial_runner *runner, struct trial_job job,
                            const struct run *run, struct buf *failures)
{
    buf_clear(failures);
    trial_write_failures(runner, &job, run, failures);
    trial_read_failures(runner, &job, buf_slice(failures));
    return job.has_other_failure;
}

/* Responds with the failures of the run, and if it has another one, as job_work does. */
static void work_retest(void *ctx, const struct pool_job *given, struct buf *out)
{
    const struct trial_runner *runner = ctx;
    struct campaign *c = runner->c;
    const struct trial_job *job = &runner->jobs.items[given->tag];
    const struct reproducer *r = job_reproducer(job);
    struct buf failures = {.mem = out->mem};
    struct run *run =
        trial_finished_run(runner, reproducer_scenario(c, r), job->seed, TESTED, r->cut_ns);
    bool has_failed = fails_otherwise(runner, *job, run, &failures);
    if (has_failed && target_can(c->options.target, HAS_VIRTUAL_TIME)) {
        run_free(run);
        run = run_whole(runner, job, out->mem);
        has_failed = fails_otherwise(runner, *job, run, &failures);
    }
    buf_add_u64(out, failures.len);
    buf_add_slice(out, buf_slice(&failures));
    if (has_failed) {
        job_report(c, &(struct job){.what = JOB_AHEAD}, run, out);
        buf_add_u8(out, false); /* it is not forked */
    }
    buf_fini(&failures);
    run_free(run);
}

/* In the campaign -------------------------------------------------------------------------------*/

static void take_retest(struct trial_runner *runner, struct trial_job *job,
                        const struct pool_result *result)
{
    struct campaign *c = runner->c;
    struct reader answer = reader_of(result->crashed ? slice_str("") : result->answer);
    trial_read_failures(runner, job, read_bytes(&answer, read_u64(&answer)));
    if (!job->has_other_failure) {
        return;
    }
    job->failed = mem_zalloc(c->mem, 1, sizeof(*job->failed));
    if (result->crashed || job_read(c->mem, read_bytes(&answer, answer.len), job->failed) != 0) {
        job_crashed(c->mem, reproducer_scenario(c, job_reproducer(job)), result, job->failed);
    }
}

static void count_failed(struct campaign *c, const struct trial_job *job)
{
    struct reproducer *r = job_reproducer(job);
    const uint64_t number = REPEAT_NUMBER + c->repeats.count;
    *ARRAY_PUSH(c->mem, c->repeats) = (struct run_key){r->from.part, job->seed, false};
    c->total++;
    tally_add(c, number, job->failed, job->failed->hits == NULL);
    if (r->recording != NULL && r->path == NULL) {
        r->path = reproducer_save(c, r);
    }
    POINTER_EACH (k, c->kinds) {
        struct failed_run *run = &k->runs.items[k->runs.count - 1];
        if (run->number == number) {
            run->retest_of = job->trial->kind;
            run->recording = r->recording;
            run->recording_path = r->path;
            comparison_link(&c->comparison, c->parts.items[run->part].hash, k->exact_name,
                            k->compared_as);
        }
    }
}

/* In the order of the jobs, so that the result does not depend on the number of workers. */
static void count_all_failed(struct trial_runner *runner)
{
    struct campaign *c = runner->c;
    ARRAY_EACH (job, runner->jobs) {
        if (job->failed != NULL) {
            count_failed(c, job);
            runner->failed_retests++;
            result_drop(c->mem, job->failed);
            mem_free(c->mem, job->failed);
        }
    }
}

int failed_retests_run(struct trial_runner *runner)
{
    const int err = trial_run_timed(runner, TESTED, work_retest, take_retest);
    count_all_failed(runner);
    return err;
}

/* The rounds of a comparison --------------------------------------------------------------------*/

static bool is_noted(const struct trial_runner *runner, uint64_t failure)
{
    bool is_noted = false;
    POINTER_EACH (k, runner->c->kinds) {
        is_noted |= !k->known && hash64(k->identifier, strlen(k->identifier), 0) == failure;
    }
    ARRAY_EACH (job, runner->failed_rounds) {
        is_noted |= job->other_failure == failure;
    }
    return is_noted;
}

void failed_rounds_note(struct trial_runner *runner)
{
    ARRAY_EACH (job, runner->jobs) {
        if (job->side == TESTED && job->has_other_failure && job->trial->kept != NULL &&
            !is_noted(runner, job->other_failure)) {
            *ARRAY_PUSH(runner->c->mem, runner->failed_rounds) =
                (struct trial_job){.trial = job->trial,
                                   .reproducer = job->reproducer,
                                   .seed = job->seed,
                                   .side = TESTED,
                                   .other_failure = job->other_failure};
        }
    }
}

int failed_rounds_run(struct trial_runner *runner)
{
    struct campaign *c = runner->c;

    runner->jobs.count = 0;
    ARRAY_EACH (job, runner->failed_rounds) {
        *ARRAY_PUSH(c->mem, runner->jobs) = *job;
    }
    runner->progress.total = runner->progress.done + runner->jobs.count;
    const int err = trial_run_all(runner, work_retest, take_retest);
    count_all_failed(runner);
    runner->jobs.count = 0;
    return err;
}

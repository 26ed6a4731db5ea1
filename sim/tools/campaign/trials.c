/* Runs the reproducers of each failure with fresh seeds on the tested build and on the baseline,
 * until a sequential test decides.
 *
 * A recording has the faults and requests of a failed run, so it fails far more often than the
 * scenario that drew them. The runs of the campaign do not count in the test, because they have
 * selected the failure. Rounds are planned in batches and counted in their order, so the result
 * does not depend on the number of workers. */
#define _DEFAULT_SOURCE
#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/each.h"
#include "base/macros.h"
#include "impl.h"
#include "journal/journal.h"
#include "rules/table.h"
#include "runner/moments.h"
#include "scenario/stable_labels.h"

#define RECORDINGS_MAX 4
#define BATCH_MIN      4 /* rounds; a batch also has a quarter of the rounds before it */
#define WAIT_MS        100

enum run_end {
    END_MISSING, /* the time was over */
    END_WITHOUT,
    END_WITH, /* the failure */
    END_EARLY /* something else has ended the run, so its round does not count */
};

struct trial_job {
    struct trial *trial;
    size_t reproducer;
    uint64_t round;
    enum side side;
    enum run_end end;
};

struct trial_runner {
    struct campaign *c;
    const struct target *targets[SIDES];
    ARRAY(struct trial_job) jobs; /* of this batch; workers get them by their fork */
    struct campaign_progress progress;
    int64_t started_ns;
};

bool kinds_are_alike(const struct campaign *c, const struct kind *k, const struct campaign *other,
                     const struct kind *of_other)
{
    return strcmp(k->identifier, of_other->identifier) == 0 &&
           (strstr(k->fingerprint, SCENARIO_PLACE_MARK) == NULL ||
            strcmp(c->parts.items[k->runs.items[0].part].s->path,
                   other->parts.items[of_other->runs.items[0].part].s->path) == 0);
}

size_t runs_with_kind(const struct campaign *c, const struct campaign *owner, const struct kind *k)
{
    size_t runs = 0;
    ARRAY_EACH (one, c->kinds) {
        runs += kinds_are_alike(c, one, owner, k) ? one->runs.count : 0;
    }
    return runs;
}

static const struct scenario *scenario_of(const struct campaign *c, const struct reproducer *r)
{
    return r->recording != NULL ? r->recording : c->parts.items[r->from.part].s;
}

/* The seeds of one checkpoint group have the same start, so each round uses another group. */
static uint64_t trial_seed(const struct campaign *c, const struct reproducer *r, uint64_t round)
{
    return c->options.seed_last + (round + 1) * MAX(scenario_of(c, r)->checkpoint.seeds, 1);
}

/* In a worker -----------------------------------------------------------------------------------*/

static struct run *finished_run(const struct trial_runner *runner, const struct scenario *s,
                                uint64_t seed, enum side side)
{
    struct run_options options = job_options(runner->c, seed);
    options.target = runner->targets[side];
    struct run *run = run_new(s, &options);
    run_go(run);
    return run;
}

static void work_round(void *ctx, const struct pool_job *given, struct buf *out)
{
    const struct trial_runner *runner = ctx;
    const struct trial_job *job = &runner->jobs.items[given->tag];
    const struct reproducer *r = &job->trial->reproducers.items[job->reproducer];
    struct run *run = finished_run(runner, scenario_of(runner->c, r),
                                   trial_seed(runner->c, r, job->round), job->side);
    const struct journal *journal = run_journal(run);
    struct buf identifier = {.mem = out->mem};
    bool has_failure = false;
    bool is_early = journal->halted;
    ARRAY_EACH (f, journal->failures) {
        buf_clear(&identifier);
        run_identifier(f->checker, &f->cause, &identifier);
        has_failure |= strcmp(buf_cstr(&identifier), r->identifier) == 0;
        is_early |= f->row == rule_at(RULE_MACHINE_WORKS) ||
                    f->row == rule_at(RULE_SIMULATOR_ABLE) || f->row == rule_at(RULE_DRIVER);
    }
    buf_add_u8(out, (uint8_t)(has_failure ? END_WITH : is_early ? END_EARLY : END_WITHOUT));
    buf_fini(&identifier);
    run_free(run);
}

/* Appends the identifier that a failure at a step has in the recording. */
static void find_identifier(const struct trial_runner *runner, const struct kind *k,
                            struct slice text, struct run_key from, struct buf *out)
{
    struct scenario *s = NULL;
    struct buf mistakes = {.mem = out->mem};
    size_t count = 0;
    if (scenario_parse(text, runner->c->parts.items[from.part].s->path, &s, &mistakes, &count) ==
        0) {
        struct run *run = finished_run(runner, s, from.seed, TESTED);
        ARRAY_EACH (f, run_journal(run)->failures) {
            if (run_fails_alike(k->fingerprint, f->checker)) {
                run_identifier(f->checker, &f->cause, out);
                break;
            }
        }
        run_free(run);
        scenario_free(s);
    }
    buf_fini(&mistakes);
}

/* Responds with a line that has the identifier, and the recording. */
static void work_record(void *ctx, const struct pool_job *given, struct buf *out)
{
    const struct trial_runner *runner = ctx;
    const struct campaign *c = runner->c;
    const struct trial_job *job = &runner->jobs.items[given->tag];
    const struct kind *k = &c->kinds.items[job->trial->kind];
    const struct run_key from = job->trial->reproducers.items[job->reproducer].from;
    struct buf text = {.mem = out->mem};
    struct run *run = finished_run(runner, c->parts.items[from.part].s, from.seed, TESTED);
    run_write(run, c->options.build, &text);
    run_free(run);
    if (strstr(k->fingerprint, SCENARIO_PLACE_MARK) != NULL) {
        find_identifier(runner, k, buf_slice(&text), from, out);
    } else {
        buf_add_str(out, k->identifier);
    }
    buf_add_u8(out, '\n');
    buf_add_slice(out, buf_slice(&text));
    buf_fini(&text);
}

/* Batches ---------------------------------------------------------------------------------------*/

typedef void take_fn(struct trial_runner *runner, struct trial_job *job,
                     const struct pool_result *result);

static bool is_time_over(const struct trial_runner *runner)
{
    int64_t limit_ns = runner->c->options.time_ns;
    return limit_ns > 0 && campaign_clock_ns() - runner->started_ns >= limit_ns;
}

static int run_batch(struct trial_runner *runner, pool_work *work, take_fn *take)
{
    struct campaign_sink *sink = runner->c->options.sink;
    struct pool *pool = NULL;
    size_t next = 0;
    int err = pool_new(runner->c->mem, runner->c->options.jobs, work, runner, &pool);
    while (err == 0) {
        struct pool_result result;
        while (err == 0 && next < runner->jobs.count && pool_has_room(pool) &&
               !is_time_over(runner)) {
            err = pool_give(pool, &(struct pool_job){.tag = next++});
        }
        if (err != 0 || pool_busy(pool) == 0) {
            break;
        }
        enum pool_event event = pool_wait(pool, WAIT_MS, &result);
        err = event == POOL_SIGNAL ? ERR_CANCELED : 0;
        if (event == POOL_RESULT) {
            take(runner, &runner->jobs.items[result.job.tag], &result);
            runner->progress.done++;
        }
        runner->progress.wall_ns = campaign_clock_ns() - runner->started_ns;
        if (sink != NULL) {
            sink->progress(sink, &runner->progress);
        }
    }
    pool_free(pool);
    return err;
}

/* Reproducers -----------------------------------------------------------------------------------*/

static bool baseline_accepts(const struct trial_runner *runner, const struct scenario *s)
{
    struct buf reasons = {.mem = runner->c->mem};
    bool accepts = target_refusals(runner->targets[BASELINE], s, &reasons).count == 0 &&
                   (runner->targets[BASELINE] != NULL || run_check_warm_up(s, &reasons) == 0);
    buf_fini(&reasons);
    return accepts;
}

/* A reproducer whose run cannot be recorded for both builds stays the scenario itself. */
static void take_recording(struct trial_runner *runner, struct trial_job *job,
                           const struct pool_result *result)
{
    struct campaign *c = runner->c;
    struct reproducer *r = &job->trial->reproducers.items[job->reproducer];
    struct slice text = result->crashed ? slice_str("") : result->answer;
    struct slice identifier = slice_cut(&text, '\n');
    struct buf mistakes = {.mem = c->mem};
    struct scenario *s = NULL;
    size_t count = 0;
    if (identifier.len > 0 &&
        scenario_parse(text, scenario_of(c, r)->path, &s, &mistakes, &count) == 0 &&
        baseline_accepts(runner, s)) {
        r->recording = s;
        mem_free(c->mem, r->identifier);
        r->identifier = mem_strdup(c->mem, (const char *)identifier.ptr, identifier.len);
    } else {
        scenario_free(s);
    }
    buf_fini(&mistakes);
}

static void add_reproducer(struct trial_runner *runner, struct trial *trial,
                           const struct failed_run *run, bool is_recorded)
{
    struct campaign *c = runner->c;
    const char *identifier = c->kinds.items[trial->kind].identifier;
    if (is_recorded) {
        *ARRAY_PUSH(c->mem, runner->jobs) =
            (struct trial_job){.trial = trial, .reproducer = trial->reproducers.count};
    }
    *ARRAY_PUSH(c->mem, trial->reproducers) =
        (struct reproducer){.from = {run->part, run->seed},
                            .failing_seed = run->seed,
                            .identifier = mem_strdup(c->mem, identifier, strlen(identifier))};
}

/* Several recordings take turns, because one of them may have a cause that both builds share. For
 * the same reason, a scenario that has failed more often than it is recorded takes part itself. */
static void choose_reproducers(struct trial_runner *runner, struct trial *trial)
{
    struct campaign *c = runner->c;
    const struct kind *first = &c->kinds.items[trial->kind];
    ARRAY_EACH (k, c->kinds) {
        for (size_t i = 0; i < k->runs.count && !k->known && kinds_are_alike(c, k, c, first); i++) {
            const struct failed_run *run = &k->runs.items[i];
            const struct scenario *s = c->parts.items[run->part].s;
            if (trial->reproducers.count <= RECORDINGS_MAX && baseline_accepts(runner, s)) {
                add_reproducer(runner, trial, run,
                               trial->reproducers.count < RECORDINGS_MAX && !run->crashed &&
                                   (scenario_draws_faults(s) || s->load_count > 0) &&
                                   target_can(c->options.target, HAS_VIRTUAL_TIME));
            }
        }
    }
}

const struct reproducer *trial_best(const struct trial *trial)
{
    const struct reproducer *best = NULL;
    ARRAY_EACH (r, trial->reproducers) {
        best = best == NULL || r->failures > best->failures ? r : best;
    }
    return best;
}

static void save_recording(struct campaign *c, struct trial *trial)
{
    const struct reproducer *r = trial_best(trial);
    if (r == NULL || r->recording == NULL || trial->result == TEST_INHERITED ||
        (mkdir(CAMPAIGN_FAILURES, 0777) != 0 && errno != EEXIST)) {
        return;
    }
    struct buf path = {.mem = c->mem};
    buf_printf(&path, CAMPAIGN_FAILURES "/%s-%llu.yaml", c->parts.items[r->from.part].s->name,
               (unsigned long long)r->from.seed);
    FILE *file = fopen(buf_cstr(&path), "wb");
    if (file != NULL) {
        bool is_written = fwrite(r->recording->text.ptr, 1, r->recording->text.len, file) ==
                          r->recording->text.len;
        trial->saved =
            fclose(file) == 0 && is_written ? mem_strdup(c->mem, buf_cstr(&path), path.len) : NULL;
    }
    buf_fini(&path);
}

/* Rounds ----------------------------------------------------------------------------------------*/

static void take_end(struct trial_runner *runner, struct trial_job *job,
                     const struct pool_result *result)
{
    const struct kind *k = &runner->c->kinds.items[job->trial->kind];
    if (result->crashed || result->answer.len != 1) {
        job->end = k->rule == rule_at(RULE_WORKER_SURVIVES) ? END_WITH : END_EARLY;
    } else {
        job->end = (enum run_end)result->answer.ptr[0];
    }
}

/* A failure may be too rare for the test. After each TEST_ROUNDS rounds it is inherited if the
 * baseline has had it at least as often, not counting the run that revealed it. */
static bool is_as_frequent(const struct campaign *c, const struct trial *trial)
{
    const struct kind *k = &c->kinds.items[trial->kind];
    uint64_t on_baseline = trial->test.baseline_failures + runs_with_kind(c->baseline, c, k);
    uint64_t on_tested = trial->test.tested_failures + runs_with_kind(c, c, k) - 1;
    return trial->test.rounds % TEST_ROUNDS == 0 && on_baseline > 0 && on_baseline >= on_tested;
}

static void count_round(const struct campaign *c, const struct trial_job jobs[SIDES])
{
    struct trial *trial = jobs->trial;
    for (enum side side = TESTED; side < SIDES; side++) {
        if (trial->result != TEST_UNDECIDED ||
            (jobs[side].end != END_WITH && jobs[side].end != END_WITHOUT)) {
            return;
        }
    }
    struct reproducer *r = &trial->reproducers.items[jobs->reproducer];
    if (jobs[TESTED].end == END_WITH && jobs[BASELINE].end == END_WITHOUT) {
        r->failures++;
        r->failing_seed = trial_seed(c, r, jobs->round);
    }
    trial->result = sequential_test_add(&trial->test, jobs[TESTED].end == END_WITH,
                                        jobs[BASELINE].end == END_WITH);
    if (trial->result == TEST_UNDECIDED && is_as_frequent(c, trial)) {
        trial->result = TEST_INHERITED;
    }
}

/* Plans the rounds from `first` to before `end` of each undecided trial, round by round. */
static void plan_batch(struct trial_runner *runner, uint64_t first, uint64_t end)
{
    struct campaign *c = runner->c;
    runner->jobs.count = 0;
    for (uint64_t round = first; round < end; round++) {
        for (struct trial *trial = c->trials.items; trial < c->trials.items + c->trials.count;
             trial++) {
            for (enum side side = TESTED;
                 side < SIDES && trial->result == TEST_UNDECIDED && trial->reproducers.count > 0;
                 side++) {
                *ARRAY_PUSH(c->mem, runner->jobs) = (struct trial_job){
                    trial, round % trial->reproducers.count, round, side, END_MISSING};
            }
        }
    }
    runner->progress.kinds = runner->jobs.count / SIDES / (end - first);
    runner->progress.total =
        runner->progress.done + runner->progress.kinds * SIDES * (MAX(end, TEST_ROUNDS) - first);
}

/* The first regression decides the exit code, so the other trials get only as many rounds again. */
static int run_rounds(struct trial_runner *runner)
{
    struct campaign *c = runner->c;
    uint64_t limit = c->options.time_ns > 0 ? UINT64_MAX : TEST_ROUNDS;
    int err = 0;
    for (uint64_t first = 0, end = 0; first < limit && err == 0 && !is_time_over(runner);
         first = end) {
        end = MIN(first + MAX(BATCH_MIN, first / 4), limit);
        plan_batch(runner, first, end);
        if (runner->jobs.count == 0) {
            break;
        }
        err = run_batch(runner, work_round, take_end);
        for (size_t i = 0; i < runner->jobs.count; i += SIDES) {
            count_round(c, &runner->jobs.items[i]);
        }
        ARRAY_EACH (trial, c->trials) {
            limit = trial->result == TEST_REGRESSION ? MIN(limit, 2 * end) : limit;
        }
    }
    return err;
}

const struct trial *trial_of(const struct campaign *c, const struct kind *k)
{
    for (size_t i = 0; i < c->trials.count; i++) {
        if (kinds_are_alike(c, &c->kinds.items[c->trials.items[i].kind], c, k)) {
            return &c->trials.items[i];
        }
    }
    return NULL;
}

/* A run that has tested nothing is no failure of a build, and one run cannot show nondeterminism.
 */
static bool is_comparable(const struct kind *k)
{
    return !k->known && k->verdict > VERDICT_UNDECIDED && k->verdict != VERDICT_NONDETERMINISTIC;
}

static int decide(struct campaign *c, const struct target *baseline)
{
    struct trial_runner runner = {.c = c,
                                  .targets = {c->options.target, baseline},
                                  .progress = {.comparing = true,
                                               .limit_ns = c->options.time_ns,
                                               .kinds = c->trials.count,
                                               .total = c->trials.count * SIDES * TEST_ROUNDS},
                                  .started_ns = campaign_clock_ns()};
    for (size_t i = 0; i < c->trials.count; i++) {
        c->trials.items[i].test = sequential_test_new(c->trials.count * c->options.shards);
        choose_reproducers(&runner, &c->trials.items[i]);
    }
    int err = run_batch(&runner, work_record, take_recording);
    err = err == 0 ? run_rounds(&runner) : err;
    mem_free(c->mem, runner.jobs.items);
    return err;
}

int trials_run(struct campaign *c, const struct target *baseline)
{
    for (size_t i = 0; i < c->kinds.count; i++) {
        if (is_comparable(&c->kinds.items[i]) && trial_of(c, &c->kinds.items[i]) == NULL) {
            *ARRAY_PUSH(c->mem, c->trials) = (struct trial){
                .kind = i, .result = c->baseline == c ? TEST_INHERITED : TEST_UNDECIDED};
        }
    }
    int err = c->baseline != c && c->trials.count > 0 ? decide(c, baseline) : 0;
    for (size_t i = 0; i < c->trials.count; i++) {
        save_recording(c, &c->trials.items[i]);
    }
    for (struct kind *k = c->kinds.items; k < c->kinds.items + c->kinds.count; k++) {
        k->against_baseline = is_comparable(k) ? trial_of(c, k)->result : TEST_UNDECIDED;
    }
    return err;
}

void trials_fini(struct campaign *c)
{
    ARRAY_EACH (trial, c->trials) {
        ARRAY_EACH (r, trial->reproducers) {
            scenario_free(r->recording);
            mem_free(c->mem, r->identifier);
        }
        mem_free(c->mem, trial->reproducers.items);
        mem_free(c->mem, trial->saved);
    }
    mem_free(c->mem, c->trials.items);
}

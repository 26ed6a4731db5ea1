/* The checkpoints of a worker. It keeps one for the present group of seeds of each scenario, and
 * one for the present cases of a sweep or of a runbook; case_forks.c has those of other tables.
 * Which worker gets a run, and whether it forks, changes no result.
 */
#include "base/macros.h"
#include "plan/plan_impl.h"
#include "runner/checkpoint.h"
#include "runner/moments.h"
#include "workers_impl.h"

/* Each takes the memory of a run. Further scenarios start from the beginning. */
#define CHECKPOINTS_MAX 4
/* Another seed than that of the count may arm a sweep's failpoint earlier, by up to this part. */
#define ARMED_EARLY_PARTS 8
/* A checkpoint that fails has wasted the run up to it, and the next one may fail as well. */
#define RUNBOOK_OPENINGS_MAX 3

struct slot {
    const struct scenario *s; /* NULL: the slot is free */
    uint64_t first_seed;
    bool has_record;
    struct checkpoint checkpoint;
};

struct forks {
    struct slot slots[CHECKPOINTS_MAX];
    struct slot sweep; /* or runbook */
    size_t runbook_openings;
};

/* A fork has to know and to update which failures its worker has stored. */
static void write_stored(const struct campaign *c, struct buf *out)
{
    buf_add_u64(out, c->stored_here.count);
    for (size_t i = 0; i < c->stored_here.count; i++) {
        buf_add_u64(out, c->stored_here.items[i]);
    }
}

static void read_stored(struct campaign *c, struct reader *r)
{
    c->stored_here.count = 0;
    for (uint64_t count = read_u64(r); count > 0; count--) {
        *ARRAY_PUSH(c->mem, c->stored_here) = read_u64(r);
    }
}

static struct job read_job(struct reader *r)
{
    struct job job = {.what = read_u32(r)};
    job.part = read_u64(r);
    job.seed = read_u64(r);
    job.shared_ns = (int64_t)read_u64(r);
    return job;
}

struct job forks_requested_job(struct slice request)
{
    struct reader r = reader_of(request);
    return read_job(&r);
}

static void adopt_case(struct run *run, struct slice request, void *data)
{
    const struct campaign *c = data;
    run_adopt_case(run, c->parts.items[forks_requested_job(request).part].s);
}

static void adopt_runbook_case(struct run *run, struct slice request, void *data)
{
    const struct campaign *c = data;
    run_adopt_runbook_case(run, c->parts.items[forks_requested_job(request).part].s);
}

static void adopt_seed(struct run *run, struct slice request, void *data)
{
    (void)data;
    run_adopt_seed(run, forks_requested_job(request).seed);
}

void forks_report(struct run *run, struct slice request, void *data, struct buf *response)
{
    struct campaign *c = data;
    struct reader r = reader_of(request);
    struct buf result = {.mem = response->mem};
    const struct job job = read_job(&r);
    read_stored(c, &r);
    job_report(c, &job, run, &result);
    write_stored(c, response);
    buf_add_slice(response, buf_slice(&result));
}

bool forks_ask(const struct campaign *c, struct checkpoint *checkpoint, const struct job *job,
               struct buf *response)
{
    struct buf request = {.mem = response->mem};
    buf_add_u32(&request, job->what);
    buf_add_u64(&request, job->part);
    buf_add_u64(&request, job->seed);
    buf_add_u64(&request, (uint64_t)job->shared_ns);
    write_stored(c, &request);
    return checkpoint_fork(checkpoint, buf_slice(&request), response);
}

void forks_take(struct campaign *c, struct reader *response, struct buf *out)
{
    read_stored(c, response);
    buf_add_slice(out, read_bytes(response, response->len));
}

/* Returns NULL if all slots belong to other scenarios. */
static struct slot *slot_of(struct campaign *c, const struct scenario *s)
{
    for (struct slot *slot = c->forks->slots; slot < c->forks->slots + CHECKPOINTS_MAX; slot++) {
        if (slot->s == NULL || slot->s == s) {
            slot->s = s;
            return slot;
        }
    }
    return NULL;
}

static bool differ_only_in_point(const struct campaign *c, const struct scenario *one,
                                 const struct scenario *two)
{
    return c->options.is_sweep || (one->sweep.point != 0 && two->sweep.point != 0 &&
                                   one->sweep.series == two->sweep.series);
}

/* True if the next runs of the campaign give each worker such a case with the same seed. */
static bool has_followers(const struct campaign *c, uint64_t number)
{
    const struct scenario *s = c->parts.items[number_part(c, number)].s;
    size_t followers = 0;
    for (uint64_t next = number + 1;
         followers < c->options.jobs && next < order_end(c) &&
         number_seed(c, next) == number_seed(c, number) &&
         differ_only_in_point(c, s, c->parts.items[number_part(c, next)].s);
         next++) {
        followers += order_has(c, next);
    }
    return followers == c->options.jobs;
}

static bool is_runbook_table(const struct campaign *c)
{
    return c->options.sink != NULL && c->options.sink->shared_ns != NULL;
}

bool has_case_forks(const struct campaign *c)
{
    return c->tabled.count > 0;
}

int64_t forks_shared_ns(const struct campaign *c, uint64_t number)
{
    const struct scenario *s = c->parts.items[number_part(c, number)].s;
    if (number < REPEAT_NUMBER && is_runbook_table(c)) {
        return c->options.sink->shared_ns(c->options.sink, s);
    }
    if (number >= REPEAT_NUMBER || !has_followers(c, number)) {
        return -1;
    }
    if (c->options.is_sweep) {
        return s->steps[scenario_swept_step(s)].trigger.point.offset_ns;
    }
    const int64_t armed_ns = sweeps_find(c, s)->armed_ns;
    if (armed_ns == INT64_MAX || s->checkpoint.seeds > 1 || (s->cold && armed_ns <= 0)) {
        return -1;
    }
    return armed_ns - armed_ns / ARMED_EARLY_PARTS;
}

static void open_slot(struct slot *slot, const struct checkpoint_options *options)
{
    slot->has_record = options->run.record;
    checkpoint_open(&slot->checkpoint, options);
}

/* Returns the slot with the start of the job's sweep; NULL: there is none. */
static struct slot *sweep_slot(struct campaign *c, const struct job *job,
                               const struct run_options *options)
{
    const struct scenario *s = c->parts.items[job->part].s;
    struct slot *slot = &c->forks->sweep;
    if (slot->checkpoint.is_open &&
        (slot->first_seed != job->seed || !differ_only_in_point(c, slot->s, s))) {
        checkpoint_close(&slot->checkpoint);
    }
    if (!slot->checkpoint.is_open && job->shared_ns >= 0) {
        slot->s = s;
        slot->first_seed = job->seed;
        open_slot(slot, &(struct checkpoint_options){.s = s,
                                                     .run = *options,
                                                     .at_ns = job->shared_ns,
                                                     .adapt = adopt_case,
                                                     .report = forks_report,
                                                     .data = c});
    }
    return slot->checkpoint.is_open ? slot : NULL;
}

/* Likewise for a runbook. Its cases come row by row, so one checkpoint advances through them. */
static struct slot *runbook_slot(struct campaign *c, const struct job *job,
                                 const struct run_options *options)
{
    struct slot *slot = &c->forks->sweep;
    if (job->shared_ns <= 0 || job->shared_ns < slot->checkpoint.at_ns) {
        return NULL;
    }
    if (slot->checkpoint.pid == 0 && job->shared_ns > slot->checkpoint.at_ns &&
        c->forks->runbook_openings++ < RUNBOOK_OPENINGS_MAX) {
        open_slot(slot, &(struct checkpoint_options){.s = c->parts.items[job->part].s,
                                                     .run = *options,
                                                     .at_ns = job->shared_ns,
                                                     .adapt = adopt_runbook_case,
                                                     .report = forks_report,
                                                     .data = c});
    }
    slot->checkpoint.at_ns = job->shared_ns;
    return slot;
}

/* Likewise for the job's group of seeds, if this worker can expect a later one of them. */
static struct slot *group_slot(struct campaign *c, const struct job *job,
                               const struct run_options *options)
{
    const struct scenario *s = c->parts.items[job->part].s;
    struct slot *slot = s->checkpoint.seeds > 1 && !c->options.is_sweep ? slot_of(c, s) : NULL;
    if (slot == NULL) {
        return NULL;
    }
    if (slot->first_seed != run_first_seed(s, options)) {
        slot->first_seed = run_first_seed(s, options);
        checkpoint_close(&slot->checkpoint);
    }
    uint64_t left_in_group = s->checkpoint.seeds - 1 - (job->seed - slot->first_seed);
    uint64_t later_runs = MIN(left_in_group, c->options.seed_last - job->seed);
    if (!slot->checkpoint.is_open && later_runs >= c->options.jobs * c->options.shards) {
        open_slot(slot, &(struct checkpoint_options){.s = s,
                                                     .run = *options,
                                                     .at_ns = s->checkpoint.at_ns,
                                                     .adapt = adopt_seed,
                                                     .report = forks_report,
                                                     .data = c});
    }
    return slot;
}

bool forks_run(struct campaign *c, const struct job *job, struct run_options *options,
               struct buf *out)
{
    if (has_case_forks(c)) {
        return case_forks_run(c, job, options, out);
    }
    if (c->forks == NULL) {
        c->forks = mem_zalloc(c->mem, 1, sizeof(*c->forks));
    }
    struct slot *slot =
        is_runbook_table(c) ? runbook_slot(c, job, options) : sweep_slot(c, job, options);
    slot = slot != NULL ? slot : group_slot(c, job, options);
    if (slot == NULL) {
        return false;
    }
    struct buf response = {.mem = out->mem};
    if (!forks_ask(c, &slot->checkpoint, job, &response)) {
        return false;
    }
    struct reader r = reader_of(buf_slice(&response));
    forks_take(c, &r, out);
    options->record = slot->has_record;
    return true;
}

void forks_close(void *campaign)
{
    struct campaign *c = campaign;
    case_forks_close(c);
    if (c->forks == NULL) {
        return;
    }
    for (size_t i = 0; i < CHECKPOINTS_MAX; i++) {
        checkpoint_close(&c->forks->slots[i].checkpoint);
    }
    checkpoint_close(&c->forks->sweep.checkpoint);
}

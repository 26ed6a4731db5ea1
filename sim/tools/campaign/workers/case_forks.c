/* The checkpoints of a worker for the cases of a file. Each finished run shows until when the next
 * cases are the same run. After a run alone, the worker opens a checkpoint at that time; after a
 * fork, its checkpoint advances to it. A checkpoint refuses a case that it cannot become, so a
 * wrong guess only costs time. */
#include "base/macros.h"
#include "runner/checkpoint.h"
#include "workers_impl.h"

/* Cases that differ from their start may alternate, and each kind needs its own. */
#define CHECKPOINTS_MAX 3
/* For each worker of each shard, it looks at so many of the next cases, and needs so many that
 * share their start. */
#define FOLLOWERS_SEEN   24
#define FOLLOWERS_NEEDED 2
#define FOLLOWERS_MAX    256

struct case_forks {
    struct checkpoint checkpoints[CHECKPOINTS_MAX]; /* the most recently used one first */
    const char *path;
    uint64_t seed;
    bool has_record;
    int64_t failed_ns; /* the latest time at which a checkpoint has failed, or has not paid */
    int64_t next_ns;   /* for a checkpoint of the last run, which was alone; 0: none */
    size_t last_part;
};

/* Returns the latest time that all next cases share with the run, of those that share at least
 * `least_ns`; 0: they are too few. */
static int64_t next_checkpoint_ns(const struct campaign *c, size_t part, const struct run *run,
                                  int64_t least_ns)
{
    const uint64_t workers = c->options.jobs * c->options.shards;
    const size_t end = MIN(c->parts.count, part + 1 + MIN(FOLLOWERS_SEEN * workers, FOLLOWERS_MAX));
    int64_t next_ns = INT64_MAX;
    uint64_t followers = 0;
    for (size_t i = part + 1; i < end; i++) {
        const int64_t shared_ns = run_shared_ns(run, c->parts.items[i].s);
        if (shared_ns >= least_ns) {
            next_ns = MIN(next_ns, shared_ns);
            followers++;
        }
    }
    return followers >= FOLLOWERS_NEEDED * workers ? next_ns : 0;
}

static const struct scenario *scenario_of(struct slice request, const struct campaign *c)
{
    return c->parts.items[forks_requested_job(request).part].s;
}

static bool accepts(const struct run *run, struct slice request, void *data)
{
    return run_can_adopt(run, scenario_of(request, data));
}

static void adopt(struct run *run, struct slice request, void *data)
{
    run_adopt(run, scenario_of(request, data));
}

static void report(struct run *run, struct slice request, void *data, struct buf *response)
{
    const struct job job = forks_requested_job(request);
    buf_add_u64(response, (uint64_t)next_checkpoint_ns(data, job.part, run, job.shared_ns));
    forks_report(run, request, data, response);
}

/* Moves a checkpoint to the front, and returns it. */
static struct checkpoint *use(struct case_forks *f, size_t index)
{
    const struct checkpoint used = f->checkpoints[index];
    memmove(f->checkpoints + 1, f->checkpoints, index * sizeof(used));
    f->checkpoints[0] = used;
    return f->checkpoints;
}

static void open_checkpoint(struct campaign *c, const struct run_options *options)
{
    struct case_forks *f = c->case_forks;
    size_t index = 0;
    while (index < CHECKPOINTS_MAX - 1 && f->checkpoints[index].is_open) {
        index++;
    }
    checkpoint_close(&f->checkpoints[index]);
    checkpoint_open(use(f, index), &(struct checkpoint_options){.s = c->parts.items[f->last_part].s,
                                                                .run = *options,
                                                                .at_ns = f->next_ns,
                                                                .adapt = adopt,
                                                                .report = report,
                                                                .data = c,
                                                                .accepts = accepts,
                                                                .has_to_pay = true});
}

/* Returns false if it has refused the job, or has failed. */
static bool fork_from(struct campaign *c, size_t index, struct job job, struct buf *out)
{
    struct case_forks *f = c->case_forks;
    struct checkpoint *checkpoint = &f->checkpoints[index];
    struct buf response = {.mem = out->mem};
    job.shared_ns = checkpoint->at_ns;
    if (!forks_ask(c, checkpoint, &job, &response)) {
        if (checkpoint->pid == 0) {
            f->failed_ns = MAX(f->failed_ns, checkpoint->at_ns);
            checkpoint_close(checkpoint);
        }
        return false;
    }
    struct reader r = reader_of(buf_slice(&response));
    const int64_t next_ns = (int64_t)read_u64(&r);
    checkpoint->at_ns = MAX(checkpoint->at_ns, next_ns);
    forks_take(c, &r, out);
    use(f, index);
    return true;
}

bool case_forks_run(struct campaign *c, const struct job *job, const struct run_options *options,
                    struct buf *out)
{
    const char *path = c->parts.items[job->part].s->path;
    if (c->case_forks == NULL) {
        c->case_forks = mem_zalloc(c->mem, 1, sizeof(*c->case_forks));
    }
    struct case_forks *f = c->case_forks;
    if (f->path == NULL || strcmp(f->path, path) != 0) {
        case_forks_close(c);
        *f = (struct case_forks){.path = path, .seed = job->seed};
    } else if (f->seed != job->seed) {
        case_forks_close(c);
        f->seed = job->seed;
        f->next_ns = 0;
    }
    if (f->has_record != options->record) {
        case_forks_close(c);
        f->has_record = options->record;
    }
    /* Each attempt costs a part of a run, so the next one has to share much more. */
    if (f->next_ns > 2 * f->failed_ns) {
        open_checkpoint(c, options);
    }
    f->next_ns = 0;
    for (size_t i = 0; i < CHECKPOINTS_MAX; i++) {
        if (f->checkpoints[i].is_open && fork_from(c, i, *job, out)) {
            return true;
        }
    }
    return false;
}

void case_forks_learn(struct campaign *c, const struct job *job, const struct run *run)
{
    struct case_forks *f = c->case_forks;
    if (f != NULL && job->what != JOB_AGAIN) {
        f->next_ns = next_checkpoint_ns(c, job->part, run, 1);
        f->last_part = job->part;
    }
}

void case_forks_close(struct campaign *c)
{
    for (size_t i = 0; i < CHECKPOINTS_MAX && c->case_forks != NULL; i++) {
        checkpoint_close(&c->case_forks->checkpoints[i]);
    }
}

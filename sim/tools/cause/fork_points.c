/* Experiments with one seed are the same run until the first fault in which they differ, so they
 * are forked from a checkpoint before it. Experiments with different seeds share nothing, unless
 * they are meant to repeat the failed run until a time. */
#include "base/macros.h"
#include "impl.h"
#include "runner/checkpoint.h"

/* Each takes the memory of a run. */
#define FORKS_MAX 10
/* Finding out what each suspect shares takes time for each pair of steps. */
#define STEPS_MAX 256
/* Each set of faults is tried with the seeds up to this one, so their checkpoints are used again.
 */
#define USUAL_SEEDS (REDUCING_SEEDS + 4)
/* Later experiments often examine a fault that is a little earlier. */
#define MARGIN_NS SEC_NS
/* A checkpoint that is so much later than the best one is worth its own run. */
#define LATER_NS (5 * SEC_NS)

struct fork_point {
    struct checkpoint checkpoint;
    struct experiment experiment; /* whose run it is */
    bool is_busy;
    uint64_t last_use;
};

struct forks {
    struct fork_point points[FORKS_MAX];
    uint64_t uses;
    int64_t wanted_ns;   /* the time for a new checkpoint; 0: none is wanted */
    int64_t failed_ns;   /* the latest time at which one has failed, or has not paid */
    struct trial *trial; /* in a checkpoint: the one that was last asked for */
};

void fork_points_begin(struct search *search, const struct run *failed)
{
    if (!search->is_costly || search->s->step_count > STEPS_MAX ||
        !target_can(search->subject->options.target, HAS_VIRTUAL_TIME)) {
        return;
    }
    bool *kept = set_copy(search, NULL);
    for (size_t i = 0; i < search->suspects.count; i++) {
        for (size_t k = 0; k < search->suspects.count; k++) {
            kept[k] = k != i;
        }
        const struct scenario without = variant_of(search, kept);
        search->suspects.items[i].shared_ns = run_shared_ns(failed, &without);
        mem_free(search->mem, without.steps);
    }
    search->forks = mem_zalloc(search->mem, 1, sizeof(*search->forks));
}

void fork_points_end(struct search *search)
{
    for (size_t i = 0; search->forks != NULL && i < FORKS_MAX; i++) {
        checkpoint_close(&search->forks->points[i].checkpoint);
    }
}

void fork_points_expect(struct search *search, const bool *set, struct outcome incident)
{
    int64_t first_ns = incident.from_ns;
    for (size_t i = 0; (i = set_next(search, set, i)) != NONE; i++) {
        first_ns = MIN(first_ns, search->suspects.items[i].shared_ns);
    }
    if (search->forks != NULL) {
        search->forks->wanted_ns = first_ns > 0 ? MAX(first_ns - MARGIN_NS, 1) : 0;
    }
}

/* In the checkpoint, and in its forks -----------------------------------------------------------*/

/* A request is the experiment, and then its faults. */
static bool accepts(const struct run *run, struct slice request, void *data)
{
    const struct search *search = data;
    struct experiment e;
    memcpy(&e, request.ptr, sizeof(e));
    e.faults = set_copy(search, (const bool *)(request.ptr + sizeof(e)));
    search->forks->trial = trial_new(search, &e);
    return run_can_adopt(run, &search->forks->trial->s);
}

static void adapt(struct run *run, struct slice request, void *data)
{
    const struct search *search = data;
    (void)request;
    run_adopt(run, &search->forks->trial->s);
    trial_prepare(search->forks->trial, run);
}

static void report(struct run *run, struct slice request, void *data, struct buf *response)
{
    const struct search *search = data;
    const struct outcome outcome = trial_conclude(search, search->forks->trial, run);
    (void)request;
    buf_add(response, &outcome, sizeof(outcome));
}

/* In the search ---------------------------------------------------------------------------------*/

/* Returns the latest time at which a checkpoint can serve the experiment, whatever its faults. */
static int64_t latest_ns(const struct search *search, const struct experiment *e)
{
    return MIN(failed_run_cut_ns(search),
               e->diverges_ns != UNDIVERGED ? e->diverges_ns : INT64_MAX);
}

static bool serves(const struct search *search, const struct fork_point *point,
                   const struct experiment *e)
{
    const struct experiment *own = &point->experiment;
    const int64_t at_ns = point->checkpoint.at_ns;
    bool is_same = point->checkpoint.pid != 0 && own->leader == e->leader &&
                   own->seed == experiment_first_seed(e) && at_ns <= latest_ns(search, e);
    for (size_t i = 0; i < search->suspects.count && is_same; i++) {
        is_same = own->faults[i] == e->faults[i] || at_ns <= search->suspects.items[i].shared_ns;
    }
    return is_same;
}

/* Free points are taken first, and then those of unusual seeds. */
static uint64_t worth_of(const struct forks *f, const struct fork_point *point)
{
    if (point->checkpoint.pid == 0) {
        return 0;
    }
    return point->last_use + (point->experiment.seed <= USUAL_SEEDS ? f->uses : 0);
}

/* Returns NULL if all checkpoints are busy. */
static struct fork_point *open_point(struct search *search, const struct experiment *e)
{
    struct forks *f = search->forks;
    struct fork_point *oldest = NULL;
    for (struct fork_point *point = f->points; point < f->points + FORKS_MAX; point++) {
        if (!point->is_busy && (oldest == NULL || worth_of(f, point) < worth_of(f, oldest))) {
            oldest = point;
        }
    }
    if (oldest == NULL) {
        return NULL;
    }
    checkpoint_close(&oldest->checkpoint);
    oldest->experiment =
        (struct experiment){e->faults, NONE, e->leader, experiment_first_seed(e), UNDIVERGED};
    const struct trial *trial = trial_new(search, &oldest->experiment);
    checkpoint_open(&oldest->checkpoint, &(struct checkpoint_options){.s = &trial->s,
                                                                      .run = trial->options,
                                                                      .at_ns = f->wanted_ns,
                                                                      .adapt = adapt,
                                                                      .report = report,
                                                                      .data = search,
                                                                      .accepts = accepts,
                                                                      .has_to_pay = true});
    mem_free(search->mem, trial->s.steps);
    return oldest;
}

static struct fork_point *best_point(const struct search *search, const struct experiment *e)
{
    struct fork_point *best = NULL;
    for (size_t i = 0; search->forks != NULL && i < FORKS_MAX; i++) {
        struct fork_point *point = &search->forks->points[i];
        if (serves(search, point, e) &&
            (best == NULL || point->checkpoint.at_ns > best->checkpoint.at_ns)) {
            best = point;
        }
    }
    return best;
}

bool fork_points_are_busy(const struct search *search, const struct experiment *e)
{
    const struct fork_point *best = best_point(search, e);
    return best != NULL && best->is_busy;
}

struct fork_point *fork_points_start(struct search *search, const struct experiment *e,
                                     bool has_followers, int *fd)
{
    struct forks *f = search->forks;
    if (f == NULL) {
        return NULL;
    }
    struct fork_point *point = best_point(search, e);
    const bool is_reused = has_followers || experiment_first_seed(e) <= USUAL_SEEDS;
    /* Each attempt costs a part of a run, so after a failure the next has to share much more. */
    if (is_reused && f->wanted_ns > 2 * f->failed_ns && f->wanted_ns <= latest_ns(search, e) &&
        (point == NULL || f->wanted_ns > point->checkpoint.at_ns + LATER_NS)) {
        point = open_point(search, e);
    }
    if (point == NULL || point->is_busy) {
        return NULL;
    }
    struct buf request = {.mem = search->mem};
    buf_add(&request, e, sizeof(*e));
    buf_add(&request, e->faults, search->suspects.count * sizeof(e->faults[0]));
    point->is_busy = checkpoint_send(&point->checkpoint, buf_slice(&request));
    point->last_use = ++f->uses;
    buf_fini(&request);
    *fd = point->checkpoint.fd;
    return point->is_busy ? point : NULL;
}

bool fork_points_finish(struct search *search, struct fork_point *point, struct outcome *outcome)
{
    struct buf response = {.mem = search->mem};
    const bool is_done = checkpoint_receive(&point->checkpoint, &response);
    if (is_done) {
        memcpy(outcome, response.ptr, sizeof(*outcome));
    } else if (point->checkpoint.pid == 0) {
        search->forks->failed_ns = MAX(search->forks->failed_ns, point->checkpoint.at_ns);
    }
    point->is_busy = false;
    buf_fini(&response);
    return is_done;
}

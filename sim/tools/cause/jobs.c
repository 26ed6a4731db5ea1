/* Makes experiments on all cores. Idle cores work ahead on those that the search expects to need.
 * The search sees an outcome only when it asks for it, so its answer does not depend on the number
 * of cores. */
#define _GNU_SOURCE /* for clock_gettime */
#include <errno.h>
#include <poll.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/each.h"
#include "child/cpu_time.h"
#include "child/fork.h"
#include "impl.h"
#include "runner/checkpoint.h"

int64_t search_cpu_ns(void)
{
    return cpu_time_ns() + checkpoints_cpu_ns();
}

int64_t wall_now_ns(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * SEC_NS + now.tv_nsec;
}

int64_t search_spent_ns(const struct search *search)
{
    return target_can(search->subject->options.target, HAS_VIRTUAL_TIME)
               ? search_cpu_ns()
               : wall_now_ns() - search->began_ns;
}

static struct experiment experiment_of(const struct search *search, const struct job *job)
{
    struct experiment e = search->series.items[job->series].experiment;
    e.seed = job->seed;
    return e;
}

static struct job *find(const struct search *search, size_t series, uint64_t seed)
{
    for (size_t i = 0; i < search->jobs.count; i++) {
        struct job *job = &search->jobs.items[i];
        if (job->series == series && job->seed == seed) {
            return job;
        }
    }
    return NULL;
}

static void drop(struct search *search, struct job *job)
{
    const struct job *last = &search->jobs.items[--search->jobs.count];
    memmove(job, job + 1, (size_t)(last - job) * sizeof(*job));
}

static size_t count_running(const struct search *search)
{
    size_t count = 0;
    ARRAY_EACH (job, search->jobs) {
        count += job->state == JOB_RUNNING ? 1 : 0;
    }
    return count;
}

static bool is_seed_awaited(const struct search *search, uint64_t seed)
{
    ARRAY_EACH (job, search->jobs) {
        if (job->state == JOB_WAITING && job->seed == seed) {
            return true;
        }
    }
    return false;
}

static void start(struct search *search, struct job *job)
{
    const struct experiment e = experiment_of(search, job);
    int ends[2];
    job->state = JOB_RUNNING;
    job->point = job->was_refused
                     ? NULL
                     : fork_points_start(search, &e, is_seed_awaited(search, job->seed), &job->fd);
    if (job->point != NULL) {
        return;
    }
    if (pipe(ends) != 0) {
        job->state = JOB_DONE;
        return;
    }
    job->pid = fork_bound();
    if (job->pid == 0) {
        struct trial *trial = trial_new(search, &e);
        const struct outcome outcome = trial_conclude(search, trial, trial_run(trial));
        _exit(write(ends[1], &outcome, sizeof(outcome)) == sizeof(outcome) ? 0 : 1);
    }
    close(ends[1]);
    job->fd = ends[0];
}

/* To be called when the job's descriptor is readable. */
static void finish(struct search *search, struct job *job)
{
    const int64_t before_ns = search->counted_ns;
    struct outcome outcome;
    int status = -1;
    if (job->point != NULL) {
        job->was_refused = !fork_points_finish(search, job->point, &job->outcome);
        job->state = job->was_refused ? JOB_WAITING : JOB_DONE;
    } else {
        while (job->pid > 0 && waitpid(job->pid, &status, 0) < 0 && errno == EINTR) {
        }
        if (status == 0 && read(job->fd, &outcome, sizeof(outcome)) == sizeof(outcome)) {
            job->outcome = outcome;
        }
        close(job->fd);
        job->state = JOB_DONE;
    }
    search->counted_ns = search_spent_ns(search);
    if (job->state == JOB_DONE) {
        search->run_ns = (search->counted_ns - before_ns) / job->outcome.runs;
    }
}

/* Waits until at least one running job has ended. */
static void await_jobs(struct search *search)
{
    struct pollfd ends[CAUSE_JOBS_MAX];
    struct job *running[CAUSE_JOBS_MAX];
    size_t count = 0;
    for (size_t i = 0; i < search->jobs.count; i++) {
        if (search->jobs.items[i].state == JOB_RUNNING) {
            running[count] = &search->jobs.items[i];
            ends[count++] = (struct pollfd){.fd = search->jobs.items[i].fd, .events = POLLIN};
        }
    }
    while (count > 0 && poll(ends, count, -1) < 0 && errno == EINTR) {
    }
    for (size_t i = 0; i < count; i++) {
        if (ends[i].revents != 0) {
            finish(search, running[i]);
        }
    }
}

/* Returns the job to start next: the needed one or else the oldest, and one that has to wait for
 * its checkpoint only if all have to. NULL: none waits. */
static struct job *next_job(const struct search *search, struct job *needed)
{
    struct job *blocked = NULL;
    for (size_t i = 0; i <= search->jobs.count; i++) {
        struct job *job = i == 0 ? needed : &search->jobs.items[i - 1];
        if (job->state != JOB_WAITING) {
            continue;
        }
        const struct experiment e = experiment_of(search, job);
        if (job->was_refused || !fork_points_are_busy(search, &e)) {
            return job;
        }
        blocked = blocked != NULL ? blocked : job;
    }
    return blocked;
}

/* Starts jobs while there are idle cores, and the budget has room for them. */
static void start_jobs(struct search *search, struct job *needed)
{
    size_t running = count_running(search);
    if (running == 0) {
        search->counted_ns = search_spent_ns(search);
    }
    for (; running < search->cores && needed->state != JOB_DONE; running++) {
        const int64_t left_ns = search->budget_ns - search_spent_ns(search);
        const int64_t planned_ns = (int64_t)(running + 1) * search->run_ns;
        /* Work ahead must not use up the time of the needed job. */
        const bool is_short = needed->state == JOB_WAITING && left_ns < planned_ns + search->run_ns;
        struct job *job = is_short ? needed : next_job(search, needed);
        if (job == NULL || left_ns < planned_ns) {
            return;
        }
        start(search, job);
    }
}

void jobs_expect(struct search *search, size_t series, uint64_t seed)
{
    if (find(search, series, seed) == NULL) {
        *ARRAY_PUSH(search->mem, search->jobs) = (struct job){
            .series = series, .seed = seed, .outcome = {.kind = OUTCOME_OPEN, .runs = 1}};
    }
}

void jobs_forget_expected(struct search *search)
{
    for (size_t i = search->jobs.count; i-- > 0;) {
        if (search->jobs.items[i].state == JOB_WAITING) {
            drop(search, &search->jobs.items[i]);
        }
    }
}

bool jobs_make(struct search *search, size_t series, uint64_t seed, struct outcome *outcome)
{
    jobs_expect(search, series, seed);
    struct job *job = find(search, series, seed);
    while (job->state != JOB_DONE) {
        start_jobs(search, job);
        if (job->state == JOB_WAITING && count_running(search) == 0) {
            return false;
        }
        await_jobs(search);
    }
    *outcome = job->outcome;
    search->cause.forked += job->point != NULL ? 1 : 0;
    drop(search, job);
    return true;
}

void jobs_end(struct search *search)
{
    while (count_running(search) > 0) {
        await_jobs(search);
    }
    fork_points_end(search);
}

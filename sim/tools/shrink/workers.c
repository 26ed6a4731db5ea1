/* Does a batch of trials on several cores. The other workers are forked for each batch, so they
 * know all that the caller knows; only the tallies come back, through shared memory. The tallies
 * do not depend on the number of workers. */
#define _DEFAULT_SOURCE
#include <errno.h>
#include <stdatomic.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/duration.h"
#include "base/macros.h"
#include "child/cpu_time.h"
#include "child/fork.h"
#include "impl.h"
#include "runner/checkpoint.h"

struct batch {
    atomic_size_t next;           /* the first trial that no worker has taken */
    atomic_size_t end;            /* the trials from this one on are not needed */
    int64_t spent_ns[TRIALS_MAX]; /* by each worker */
    struct tally tallies[TRIALS_MAX];
};

static int64_t own_clock_ns(const struct shrinking *sh)
{
    struct timespec now;
    if (!sh->shrink->counts_wall_time && sh->shrink->unmodified) {
        return cpu_time_ns() + checkpoints_cpu_ns();
    }
    clock_gettime(sh->shrink->counts_wall_time ? CLOCK_MONOTONIC : CLOCK_PROCESS_CPUTIME_ID, &now);
    return now.tv_sec * SEC_NS + now.tv_nsec;
}

int64_t workers_clock_ns(const struct shrinking *sh)
{
    return own_clock_ns(sh) + sh->clock_offset_ns;
}

static void work(struct shrinking *sh, struct batch *batch, trial_fn *trial, void *data)
{
    while (!is_over(sh)) {
        size_t i = atomic_fetch_add(&batch->next, 1);
        size_t end = atomic_load(&batch->end);
        struct tally tally = {0};
        if (i >= end) {
            break;
        }
        /* This stays if the run crashes the worker. */
        batch->tallies[i] = (struct tally){.runs = 1, .others = 1};
        trial(sh, data, i, &tally);
        batch->tallies[i] = tally;
        while (tally.ends_batch && i < end &&
               !atomic_compare_exchange_weak(&batch->end, &end, i + 1)) {
        }
    }
}

/* Works on the batch together with `helpers` new processes, or as many as the system gives. */
static void work_together(struct shrinking *sh, struct batch *batch, size_t helpers,
                          trial_fn *trial, void *data)
{
    pid_t pids[TRIALS_MAX];
    int64_t begin_ns = workers_clock_ns(sh);
    for (size_t i = 0; i < helpers; i++) {
        pids[i] = fork_bound();
        if (pids[i] == 0) {
            sh->clock_offset_ns = begin_ns - own_clock_ns(sh);
            work(sh, batch, trial, data);
            batch->spent_ns[i] = workers_clock_ns(sh) - begin_ns;
            _exit(0);
        }
    }
    work(sh, batch, trial, data);
    int64_t most_ns = workers_clock_ns(sh) - begin_ns;
    int64_t all_ns = most_ns;
    for (size_t i = 0; i < helpers; i++) {
        while (pids[i] > 0 && waitpid(pids[i], NULL, 0) < 0 && errno == EINTR) {
        }
        most_ns = MAX(most_ns, batch->spent_ns[i]);
        all_ns += batch->spent_ns[i];
    }
    if (!sh->shrink->counts_wall_time) {
        sh->clock_offset_ns = begin_ns + most_ns - own_clock_ns(sh);
        sh->helpers_ns += all_ns - most_ns;
    }
}

size_t workers_try(struct shrinking *sh, trial_fn *trial, void *data, size_t count,
                   struct tally *tallies)
{
    struct shrink *shrink = sh->shrink;
    ASSERT(count <= TRIALS_MAX);
    struct batch own = {0};
    struct batch *batch = MAP_FAILED;
    size_t workers = shrink->jobs < count ? shrink->jobs : count;
    if (workers > 1) {
        batch =
            mmap(NULL, sizeof(*batch), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    }
    batch = batch != MAP_FAILED ? batch : &own;
    atomic_store(&batch->end, count);
    work_together(sh, batch, batch != &own ? workers - 1 : 0, trial, data);
    size_t done = atomic_load(&batch->end);
    done = atomic_load(&batch->next) < done ? atomic_load(&batch->next) : done;
    for (size_t i = 0; i < done; i++) {
        tallies[i] = batch->tallies[i];
        sh->events += tallies[i].events;
        shrink->runs += tallies[i].runs;
        shrink->forked += tallies[i].forked;
    }
    if (batch != &own) {
        munmap(batch, sizeof(*batch));
    }
    shrink->cpu_ns = workers_clock_ns(sh) + sh->helpers_ns;
    if (shrink->progress != NULL) {
        shrink->progress(shrink);
    }
    return done;
}

/* Makes a failing run small.
 *
 * The run is written as a scenario file without random draws (run_write). Then parts of the file
 * are removed or shortened, one after the other. A change is kept if the run still fails in the
 * same way: same checker, rule and place. A smaller run has other delays of messages, so each
 * change is tried with several seeds, and the file keeps the seed that fails. At last the small
 * file is varied until it fails with most seeds: faults become stronger, recur or wait for events.
 *
 *   shrink.c  the order of the changes          attempt.c     runs a changed file
 *   draft.c   a file that can be changed        workers.c     runs on several cores
 *   edit.c    changes that make it smaller      rate.c        counts failing seeds
 *   times.c   changes of times                  strengthen.c  has it fail with more seeds
 *   best.c    the smallest failing run          forks.c       lets runs share their warm-up
 *   vary.c, repeat_steps.c   the changes that strengthen.c tries
 *   random_slices.c    small random parts of a long run
 *   step_search.c      fewer steps with few costly runs, first in groups (step_groups.c)
 *   large_cuts.c       what the diagnosis does not point to
 *
 * The requests of random clients are seeds, which say nothing to a reader. So their calls are
 * written down as `calls` steps (transcript.c, call_steps.c), and calls.c removes single calls,
 * fields and pauses (call_edit.c, fields.c) with the help of what they did in the last run
 * (call_notes.c).
 *
 * For a failure of an application, the files of anchors.h take the place of strengthen.c.
 *
 * This module knows the runner and the scenario language, and prints nothing. */
#ifndef SHRINK_SHRINK_H
#define SHRINK_SHRINK_H

#include "base/array.h"
#include "runner/runner.h"
#include "shrink/durability.h"

#define SHRINK_FRESH_SEEDS 50
#define SHRINK_JOBS_MAX    64
#define SHRINK_REAL_RUNS   5 /* by which the rate of failure on real processes is measured */

/* The size of a scenario. */
struct shrink_size {
    size_t steps;
    size_t rounds; /* how often `repeat` plays the steps; 1: there is no `repeat` */
    size_t clients;
    size_t requests; /* of `load` and `calls`, each as often as its `times` */
    uint64_t rate;   /* requests per second that clients draw beside those */
    size_t members;
    int64_t length_ns;
};

/* A scenario file that has failed. */
struct shrink_file {
    struct slice text;
    struct shrink_size size;
    uint64_t seed;
};

/* The kinds of changes, for the progress shown on a terminal. */
enum shrink_stage {
    SHRINK_DELAYS,
    SHRINK_REQUESTS,
    SHRINK_CALLS,
    SHRINK_STEPS,
    SHRINK_MEMBERS,
    SHRINK_TIMES,
    SHRINK_RATE,
    SHRINK_ANCHORS,
    SHRINK_STAGES
};

const char *shrink_stage_name(enum shrink_stage stage);

struct shrink {
    struct mem *mem;
    const char *build;
    const char *path; /* of the file for the small run, as messages name it; NULL: "shrunk" */
    uint64_t seeds;   /* number of seeds with which each change is tried */
    size_t jobs;      /* number of processes that try changes; 0 means 1 */
    int64_t limit_ns; /* time after which no further run starts */
    /* The limit is for the CPU time of each worker even if runs have processes of their own. */
    bool limits_cpu;
    /* Called after each batch of runs; may be NULL. */
    void (*progress)(const struct shrink *shrink);
    /* Called with each file that would be the result if the search ended now; may be NULL. */
    void (*improved)(const struct shrink *shrink, const struct shrink_file *file);
    void *data;
    /* The following fields are the result. */
    const char *fails;     /* fingerprint of the failure */
    const struct bug *bug; /* the known bug of etcd that it is, or NULL */
    enum verdict verdict;
    bool has_unfinished_step; /* as in struct run_summary */
    /* The server of a run on real processes, or NULL. With it, times are wall times, only steps and
     * requests are removed, and `fresh` is SHRINK_REAL_RUNS runs. */
    const struct target *target;
    struct app_commands apps; /* those of the options */
    /* True if runs have processes of a server or of applications: they are slow. */
    bool unmodified;
    bool counts_wall_time; /* false: times are CPU times */
    struct shrink_size first;
    struct shrink_size now;
    enum shrink_stage stage;
    uint64_t runs;
    uint64_t forked; /* of those, from a checkpoint */
    int64_t cpu_ns;
    bool complete; /* false: the limit of CPU time was reached */
    uint64_t seed;
    /* The file fails with `failing` of the seeds 1 to `fresh`, which the search has not used. These
     * are SHRINK_FRESH_SEEDS, or fewer if its runs are long. */
    uint64_t fresh;
    uint64_t failing;
    /* Of so many seeds, at least one fails with a chance of 99 %, unless an application changes. */
    uint64_t ci_seeds;
    struct needs needs; /* of the file */
    struct shrink_durability durability;
    int verified; /* how often the file was run at the end: twice, unless the time was over */
    uint64_t trace_hash;
    struct buf text;    /* the smallest failing run as a scenario file */
    struct buf why_not; /* why the run is not smaller */
    struct buf story;   /* the evidence and the conclusion of the smallest run */
};

/* Shrinks the run of a scenario. Returns 0; ERR_NOT_FOUND if the run does not fail, or ERR_INVALID
 * if it fails in another way when it is repeated, with a message in `why`. */
int shrink_run(struct shrink *shrink, const struct scenario *s, const struct run_options *options,
               struct buf *why) MUST_CHECK;

#endif

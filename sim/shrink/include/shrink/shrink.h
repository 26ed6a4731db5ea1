/* Makes a failing run small, and finds the faults that it needs.
 *
 * The run is written as a scenario file without random draws (run_write). Then parts of the file
 * are removed or shortened, one after the other. A change is kept if the run still fails in the
 * same way: same checker, rule and place. A smaller run has other delays of messages, so each
 * change is tried with several seeds, and the file keeps the seed that fails.
 *
 *   shrink.c  the order of the changes    attempt.c  runs a changed file
 *   edit.c    changes of a file           blame.c    repeats the run without one fault
 *   times.c   changes of times            firm.c     has the small run fail with more seeds
 *   leap.c    tries small random parts of a long run
 *
 * This module knows the runner and the scenario language, and prints nothing. */
#ifndef SHRINK_SHRINK_H
#define SHRINK_SHRINK_H

#include "base/array.h"
#include "runner/runner.h"

#define SHRINK_FRESH_SEEDS 20
#define SHRINK_REAL_RUNS   5 /* by which the rate of failure on real processes is measured */

/* The size of a scenario. */
struct shrink_size {
    size_t steps;
    size_t clients;
    size_t requests;
    size_t members;
    int64_t length_ns;
};

/* The kinds of changes, for the progress shown on a terminal. */
enum shrink_stage {
    SHRINK_DELAYS,
    SHRINK_REQUESTS,
    SHRINK_STEPS,
    SHRINK_MEMBERS,
    SHRINK_TIMES,
    SHRINK_STAGES
};

const char *shrink_stage_name(enum shrink_stage stage);

struct shrink {
    struct mem *mem;
    const char *build;
    const char *path; /* of the file for the small run, as messages name it; NULL: "shrunk" */
    uint64_t seeds;   /* number of seeds with which each change is tried */
    int64_t limit_ns; /* CPU time after which no further change is tried */
    /* Called after each run; may be NULL. */
    void (*progress)(const struct shrink *shrink);
    void *data;
    /* The following fields are the result. */
    const char *fails; /* fingerprint of the failure */
    enum verdict verdict;
    /* The server of a run on real processes, or NULL. With it, times are wall times, only steps and
     * requests are removed, and `failing` counts SHRINK_REAL_RUNS runs. */
    const struct target *target;
    struct shrink_size first;
    struct shrink_size now;
    enum shrink_stage stage;
    uint64_t runs;
    int64_t cpu_ns;
    bool complete; /* false: the limit of CPU time was reached */
    uint64_t seed;
    uint64_t failing; /* with how many of the seeds 1 to SHRINK_FRESH_SEEDS the small run fails */
    uint64_t trace_hash;
    struct buf text;    /* the smallest failing run as a scenario file */
    struct buf why_not; /* why the run is not smaller */
    struct buf story;   /* what happens in the run, in ten lines at most */
};

/* Shrinks the run of a scenario. Returns 0; ERR_NOT_FOUND if the run does not fail, or ERR_INVALID
 * if it fails in another way when it is repeated, with a message in `why`. */
int shrink_run(struct shrink *shrink, const struct scenario *s, const struct run_options *options,
               struct buf *why) MUST_CHECK;

#endif

/* What the files of the search share. The search runs in its own process, whose
 * memory is never freed. */
#ifndef CAUSE_IMPL_H
#define CAUSE_IMPL_H

#include "base/array.h"
#include "cause/cause.h"
#include "journal/journal.h"

#define NONE       SIZE_MAX
#define UNDIVERGED INT64_MIN
/* Failures that are further apart in time are different incidents. */
#define NEAR_NS (3 * SEC_NS)
/* So many seeds only reduce a set. The later ones confirm it, so that its choice cannot bias them.
 */
#define REDUCING_SEEDS 4
/* If the budget allows no more, so many seeds suffice that all fail with a fault and pass without.
 * For an irrelevant fault, the probability of that is at most 1/64. */
#define UNANIMOUS_SEEDS 3

/* A step that experiments can leave out. A set of suspects is an array with a bool for each. */
struct suspect {
    size_t step;
    int64_t ended_ns; /* INT64_MAX: it may have acted until the end */
    /* Until then, the failed run is the same without it; 0 or less: that is not known. */
    int64_t shared_ns;
    struct cause_fault shown;
};

struct outcome {
    enum outcome_kind kind;
    /* when the failure happened */
    int64_t from_ns;
    int64_t to_ns;
    uint32_t runs; /* 0: the experiment was not made */
};

/* What tells the failure from others. */
struct signature {
    const char *fingerprint;
    const char *cause;
    const struct bug *bug;
    struct position at;
    bool has_command_error;
    const char *value; /* of a metric that has to be equal to a number; else "" */
};

struct experiment {
    const bool *faults; /* they take place beside search.operations */
    size_t without;     /* a suspect that is left out in any case, or NONE */
    size_t leader;      /* the first one; NONE: as in the failed run */
    uint64_t seed;      /* counts the other seeds from 1; 0: that of the failed run */
    /* Unless UNDIVERGED, the run has the failed run's seed until this time. */
    int64_t diverges_ns;
};

/* Returns the seed with which the run begins, counted like e->seed. */
static inline uint64_t experiment_first_seed(const struct experiment *e)
{
    return e->diverges_ns == UNDIVERGED ? e->seed : 0;
}

/* An experiment as a run. */
struct trial {
    struct experiment experiment;
    struct scenario s;
    struct run_options options;
    int64_t cut_ns; /* when the run ends early; INT64_MAX: it does not */
};

/* An experiment that the search needs or expects to need, and whose outcome it has not seen. */
struct job {
    size_t series;
    uint64_t seed;
    enum job_state {
        JOB_WAITING,
        JOB_RUNNING,
        JOB_DONE
    } state;
    struct fork_point *point; /* from which it is forked; NULL: it has the process `pid` */
    int pid;
    int fd;           /* becomes readable at its end */
    bool was_refused; /* by a checkpoint */
    struct outcome outcome;
};

/* The experiments that differ only in their seed. */
struct series {
    struct experiment experiment;   /* `faults` has all suspects that take place */
    ARRAY(struct outcome) outcomes; /* by seed */
};

struct search {
    struct mem *mem;
    const struct cause_subject *subject;
    int64_t budget_ns;
    int64_t began_ns;          /* wall-clock time */
    struct cause_study *study; /* may be NULL */
    void (*publish)(const struct search *search);
    struct cause cause;
    bool is_costly;     /* runs have processes */
    bool is_over;       /* the budget does not allow another run */
    int64_t run_ns;     /* what the latest run has cost */
    int64_t counted_ns; /* search_spent_ns when that had ended */
    size_t cores;
    ARRAY(struct job) jobs;
    struct forks *forks; /* NULL: each experiment starts from the beginning */
    /* The failed run. Its times are those of the timeline. */
    const struct scenario *s; /* with random faults, its recording */
    struct step_record *steps;
    struct signature failure;
    struct outcome failed;
    ARRAY(const char *) fingerprints; /* of all its failures */
    uint64_t events;
    size_t failed_step;  /* the command whose only check has failed, or NONE */
    size_t first_leader; /* NONE: unknown */
    bool has_requested_faults;
    ARRAY(struct suspect) suspects; /* by time */
    bool *operations; /* the suspects that take place unless an experiment is about one of them */
    ARRAY(struct series) series;
};

static inline bool step_recurs(const struct step *step)
{
    return step->trigger.kind == TRIGGER_EVERY || step->trigger.each;
}

/* failed_run.c: repeats the failed run, and sets the fields about it. Returns false if it does not
 * fail again. */
bool failed_run_repeat(struct search *search);
/* Tells what has become of the failure in a finished run. */
struct outcome failed_run_compare(const struct search *search, const struct run *run);

/* True if both have failed at about the same time. A limit can be missed in several incidents. */
bool outcome_has_incident(struct outcome o, struct outcome incident);
/* Returns a time soon after the failed command, at which experiments can end; INT64_MAX: none. */
int64_t failed_run_cut_ns(const struct search *search);

/* variant.c: adds the suspects among the steps of the finished run. */
void suspects_list(struct search *search, const struct journal *journal, const struct failure *f);
/* False if no run of the scenario can have any. */
bool suspects_are_possible(const struct scenario *s);
/* Returns the scenario in which only these suspects take place. */
struct scenario variant_of(const struct search *search, const bool *kept);
/* Gives a time to the steps whose condition has come true in the failed run, but not in this one.
 * Returns false if there are none. */
bool variant_time_missed_steps(const struct search *search, const struct journal *journal,
                               struct scenario *s);

/* experiment.c: runs the experiment, unless it has been made before. */
struct outcome experiment_make(struct search *search, struct experiment e);
/* Lets an idle core make the experiment in advance. */
void experiment_expect(struct search *search, struct experiment e);
/* Returns the index in search.series. The first series is that of the failed run. */
size_t experiment_series(struct search *search, struct experiment e);

/* trial.c: the `faults` of the experiment are all suspects that take place. */
struct trial *trial_new(const struct search *search, const struct experiment *e);
/* Tells a run of the trial's scenario when it diverges, and when it ends. */
void trial_prepare(const struct trial *trial, struct run *run);
/* Creates, prepares and executes the run. */
struct run *trial_run(const struct trial *trial);
/* Frees the finished run. If that has missed a step, repeats the trial with a time for it. */
struct outcome trial_conclude(const struct search *search, struct trial *trial, struct run *run);
/* True if experiments can begin with this member as the leader. */
bool experiment_can_lead(const struct search *search, size_t member);

/* fork_points.c: to be called once the failed run has its suspects. */
void fork_points_begin(struct search *search, const struct run *failed);
void fork_points_end(struct search *search);
/* Says that the next experiments differ in the suspects of this set, or in later ones. */
void fork_points_expect(struct search *search, const bool *set, struct outcome incident);
/* True if the best checkpoint for the experiment is making another. */
bool fork_points_are_busy(const struct search *search, const struct experiment *e);
/* Starts the experiment, and sets *fd as in struct job. Returns NULL if no checkpoint can. It
 * has followers if others with its seed are expected. */
struct fork_point *fork_points_start(struct search *search, const struct experiment *e,
                                     bool has_followers, int *fd);
/* Returns false if the experiment has not been made after all. */
bool fork_points_finish(struct search *search, struct fork_point *point, struct outcome *outcome);

/* jobs.c: waits for the experiment. Returns false if the budget does not allow it. */
bool jobs_make(struct search *search, size_t series, uint64_t seed, struct outcome *outcome);
void jobs_expect(struct search *search, size_t series, uint64_t seed);
/* Drops the expected experiments that have not started. */
void jobs_forget_expected(struct search *search);
/* Waits for all processes of the search. */
void jobs_end(struct search *search);
/* Returns the CPU time of this process and of the experiments that have ended. */
int64_t search_cpu_ns(void);
int64_t wall_now_ns(void);
/* Returns the time that counts for the budget: wall-clock time on real processes, else CPU time. */
int64_t search_spent_ns(const struct search *search);

/* table.c: brings the counts of the answer and the study's table up to date, and publishes both. */
void search_publish(struct search *search);

/* answer.c */
void fault_write(const struct cause_fault *fault, struct buf *out);
/* Appends " WORD 2.5s". */
void time_write(const char *word, int64_t ns, struct buf *out);
const char *sentence_of(const struct cause *cause, const struct cause_subject *subject,
                        struct mem *mem);

/* confirmation.c: tests with other seeds that the failure needs each of the suspects, and removes
 * those that it does not need. Calls `report` whenever *set has changed. It has only the confirmed
 * ones. Returns why the others are not confirmed. */
enum cause_obstacle confirm(struct search *search, bool *suspects, size_t leader,
                            struct outcome incident, struct cause_set *set,
                            void (*report)(void *ctx), void *ctx);

/* search.c: publishes the answer so far at each step, and the final one at the end. */
void search_go(struct search *search);
bool *set_copy(const struct search *search, const bool *set);
size_t set_size(const struct search *search, const bool *set);
/* Returns the first suspect of the set from this one on, or NONE. */
size_t set_next(const struct search *search, const bool *set, size_t from);

#endif

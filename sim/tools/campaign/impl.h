/* A campaign's state, and the functions that its files share. Private to sim/tools/campaign.
 *
 *   campaign.c   the loop: gives runs to workers and counts them in order
 *   pool.c       worker processes
 *   job.c        the format of a job and of its answer
 *   worker.c     runs a job, and repeats it with a record of its events if it fails
 *   forks.c      forks runs that share their start
 *   files.c      scenario files and folders
 *   includes.c   the scenarios that a directory includes, and their weights
 *   gaps.h       what the campaign was asked to test, and has not
 *   misses.h     the gaps of each case, over all of its runs
 *   further_seeds.c  more runs of the cases that have a gap when the time is over
 *   order.c      the order of the runs
 *   first_pass.c the order of the first seed, with `order: cheapest-first`
 *   cost.c       estimates the CPU time of a run
 *   tables.c     how many cases of each file with `rounds` have run
 *   sweeps.c     counts the points of sweeps on the binary, and leaves out the cases beyond them
 *   list.c       the runs as commands, for --list
 *   reach.c      how many scripted cases have reached their situation
 *   situations.c which hard situations were reached
 *   tally.c      sums by scenario and by fingerprint
 *   known.c      which entries of --known are valid, and which were used
 *   stalls.c     known stalls of etcd that are only warnings, and the expectations beside them
 *   probes.c     how often rare branches were reached
 *   command_cases.c     the test cases in the command's JUnit files
 *   stopped_commands.c  the last lines of commands that are slow or were stopped
 *   goals.c      what applications have to reach in some run
 *   functions.c  which functions of etcd never ran
 *   repeats.c    runs that come before the others: open failures, and all runs of a baseline
 *   baseline.c   runs a baseline, and starts the comparison
 *   reference.c  which runs the baseline needs, and what the results file keeps of them
 *   comparison.c the failures of both builds, counted
 *   counts.c     decides from those counts whether a failure is a regression
 *   trial.h      runs the recordings of failures with fresh seeds, and keeps the open ones
 *   sequential_test.c  decides from those runs whether a failure is a regression
 *   closing_test.c     decides from them whether an open failure is fixed
 *   responses.c  the responses of a run, without what must differ between two programs
 *   differences.c  how the responses of two programs differ
 *   focus_statistics.c      what the runs of each focus cost and reached
 *   resume.c     the runs of an interrupted campaign
 *   storing.h    writes runs and their failures to the results file
 *   states.h     whether a failure is new, still open or resolved
 *   shards.c     records how a shard has ended
 *   shard_findings.h  the failures of shards, for `merge`
 *   merged.c     the verdict of merged shards
 *   merged_junit.c  their JUnit report
 *   result.c     what each failure means, and the exit code; the files below only show that
 *   digest.c     the summary for a terminal or --brief
 *   summary.c    the summary for a pipe or --verbose
 *   failure_text.c   the lines about a failure
 *   baseline_text.c  the lines about the comparison with a baseline
 *   json.c       the summary as JSON
 *   junit.c      JUnit's XML for CI
 *   annotate.c   failures beside the scenario's line, for CI
 *   project_place.c  finds that line in the user's project
 *   headline.c   what went wrong, in a sentence
 */
#ifndef CAMPAIGN_IMPL_H
#define CAMPAIGN_IMPL_H

#include "base/array.h"
#include "campaign/campaign.h"
#include "campaign/clock.h"
#include "failures.h"
#include "gaps.h"
#include "journal/goal_sums.h"
#include "journal/known.h"
#include "journal/not_done.h"
#include "misses.h"
#include "pool.h"
#include "responses.h"
#include "result.h"
#include "rules/sums.h"
#include "runner/runner.h"
#include "states.h"

/* Sets `it` to each element of an ARRAY of pointers in turn. The array must not grow meanwhile. */
#define POINTER_EACH(it, array)                                                                 \
    for (__typeof__(**(array).items) *it, **it##_at = (array).items;                            \
         (array).count > 0 && it##_at < (array).items + (array).count && (it = *it##_at, true); \
         it##_at++)

/* The result of one run. Free it with result_drop. */
struct run_result {
    bool is_forked; /* from a checkpoint */
    struct run_summary
        sum; /* its texts are `fingerprint` and `reason`; it owns those of `further` */
    char *fingerprint;
    char *reason;
    ARRAY(struct origin_texts) origins; /* of the worst failure, and then of sum.further */
    char *drawn;                        /* the texts of sum.drawn */
    char *drawn_flags;
    char *not_done;
    bool has_disarmed_failpoint;
    char *other_not_done;   /* the lines of `not_done` without such failpoints */
    char *notes;            /* of output_campaign_notes; may be NULL */
    size_t most_concurrent; /* as in driver_record */
    bool has_pauses;        /* likewise */
    char *functions;        /* see run_functions */
    /* run_checksums and run_describe_cpu of a failed run whose summary is stored; else NULL or ""
     */
    char *files;
    char *cpu;
    char *stored_id; /* under which the worker has stored the run; NULL or "": it has not */
    /* how often each of the probe_count() probes was reached; NULL: unknown, because the run
     * crashed */
    uint64_t *hits;
    char *goals;            /* as goals_pack writes them; NULL: unknown */
    char *holdings;         /* likewise for holdings_pack */
    char *difference;       /* likewise for difference_pack */
    char *misses;           /* likewise for gaps_pack */
    bool has_missed;        /* see run_has_missed */
    char *last_lines;       /* see stopped_commands_pack */
    struct buf cases;       /* see cases_pack */
    struct buf description; /* see campaign_run */
    struct buf responses;   /* see responses_pack */
    struct buf answer;      /* of the worker, for resume_keep; empty: the run cannot be resumed */
    struct figures figures;
    struct run_outcome outcome;
    int64_t all_serve_ns; /* see figures/all_serve.h */
    struct figures part;  /* those of the part of the timeline that the options ask for, if any */
};

static inline bool result_is_stored(const struct run_result *o)
{
    return o->stored_id != NULL && o->stored_id[0] != '\0';
}

enum job_what {
    JOB_RUN,
    JOB_AHEAD,        /* a run that may not count; it is not stored yet if it can be repeated */
    JOB_AGAIN,        /* repeats a run, with other bytes in fresh memory */
    JOB_WHOLE,        /* repeats a run and stores it with all events in a database */
    JOB_WHOLE_DIFFERS /* like JOB_WHOLE, for a run whose repetition had another result */
};

/* A worker's copy of the campaign has an outdated order, so a job names its run. */
struct job {
    enum job_what what;
    size_t part;
    uint64_t seed;
    int64_t shared_ns; /* see forks_shared_ns */
    struct rerun rerun;
};

/* The answer to JOB_WHOLE is this mark and the ID of the stored run, or an error message. */
#define JOB_STORED "\x01"

/* A run that was begun but not counted yet. */
struct pending {
    uint64_t number;
    bool done;
    bool twice; /* true if the run is done a second time, to compare the results */
    bool again_given;
    bool again_done;
    bool is_resumed; /* the results file has it already */
    struct run_result result;
};

/* Sums over the runs of one scenario, or of one of its cases. */
struct part {
    struct scenario *s;
    uint64_t hash;        /* see reference_scenario; set by campaign_go */
    uint64_t weight;      /* see CAMPAIGN_INCLUDE */
    bool goes_first;      /* likewise */
    bool is_reproducer;   /* likewise */
    bool is_random;       /* it is repeated during the first pass; set by first_pass_make */
    bool is_beyond_sweep; /* the binary has too few points for this case */
    size_t turn;          /* see scenario_case_turn */
    uint64_t runs;
    uint64_t reruns; /* those of them that have tested open failures */
    uint64_t verdicts[VERDICT_COUNT];
    int64_t wall_ns;
    int64_t slowest_ns;
    struct outcome_sums outcomes;
    uint64_t steps_fired; /* bit i is set if some run reached step i */
    struct not_done_sums not_done;
    struct gap_sums misses;
    uint64_t further_seeds; /* how many further_seeds.c has added */
    struct {
        char *packed; /* NULL: no run has one */
        uint64_t seed;
        bool varies;           /* other seeds have changed other things */
    } difference;              /* see cluster_differences.h */
    uint64_t reaches[REACHES]; /* runs with each result */
    uint64_t not_reached;      /* in a table: runs whose failpoint was not reached in its time */
};

static inline bool part_is_left_out(const struct part *part)
{
    return part->is_beyond_sweep && part->runs == 0;
}

/* The cases of a sweep that are the same run up to their failpoint. */
struct sweep_count {
    char *name; /* of the file's scenario */
    uint64_t setup;
    size_t last_part; /* while it is counted: the case with the highest point */
    uint64_t listed;  /* that point */
    uint64_t points;  /* of the binary, at most `listed`; 0: not known */
    int64_t armed_ns; /* when the count's run has armed the failpoint */
};

/* One run of each round. */
struct round_slot {
    size_t part;
    size_t cases;    /* so many parts from that one on take turns in it */
    uint64_t index;  /* among the slots of these parts */
    uint64_t count;  /* of these slots */
    uint64_t idle;   /* number of rounds before their first */
    uint64_t period; /* they run in one of so many rounds */
};

/* The runs of a lane begin in the order of their numbers, and order_take picks the lane. */
enum lane {
    LANE_MAIN,   /* the first pass, and the scenarios without another lane */
    LANE_SHARE,  /* the scenarios that go first */
    LANE_RANDOM, /* further seeds of the random scenarios, if there is a first pass */
    LANES
};

/* How LANE_RANDOM alternates with the first pass. */
struct alternation {
    uint64_t from;   /* number of the first run after each file has run once */
    uint64_t owed;   /* runs of the first pass since then, minus those of the lane */
    uint64_t series; /* of the sweep of the last such run; 0: it was no sweep */
    uint64_t lead;   /* how far the lane has advanced into the rounds meanwhile */
};

/* Sums over the runs with one kind of focus. */
struct focus_sums {
    uint64_t runs;
    uint64_t failed;
    uint64_t ops;
    int64_t cpu_ns;
    uint64_t *hits; /* of each probe; NULL: there was no run */
};

/* A scenario that the campaign leaves out. */
struct not_run {
    char *name;
    char *path;
    char *reason;
    uint64_t line;  /* the line of the file that the reason is about */
    bool is_gap;    /* it is reported as that */
    bool is_misfit; /* see not_run.c; the reason has no place */
};

/* The runs of one scenario in which `known-stalls: warn` has accepted one bug. */
struct stall_warning {
    const struct bug *bug;
    uint64_t runs;
    struct failed_run first; /* only its part and seed are set */
};

struct stopped_command {
    size_t part;
    uint64_t seed;
    bool by_signal; /* or else by a limit of the run */
    char *lines;
};

struct campaign {
    struct mem *mem;
    struct campaign_options options;
    const struct campaign
        *baseline;                 /* NULL: none; this campaign itself: the builds are identical */
    ARRAY(struct run_key) counted; /* with options.has_baseline: all runs */
    struct comparison comparison;
    uint64_t stored_runs; /* samples of the baseline that the results file had */
    ARRAY(struct resultdb_observation) observations; /* of the baseline, which that file lacks */
    ARRAY(struct trial *) trials;                    /* those of kept failures first */
    ARRAY(struct run_key) repeats;                   /* see REPEAT_NUMBER */
    ARRAY(struct rerun) reruns;                      /* of the last ones of `repeats` */
    ARRAY(struct failed_seed) failed_seeds;
    size_t repeats_begun;
    int64_t further_until_ns; /* the time on the clock after which it adds none; 0: not set yet */
    size_t further_seeds;     /* how many of `repeats` further_seeds.c has added */
    size_t open_failures;     /* how many of `repeats` come from the results file */
    struct map planned;       /* has these, and the runs that are resumed; see repeats.c */
    uint64_t resumed;         /* runs that an interrupted campaign had done */
    int64_t resumed_ns;       /* the time that they took */
    char identity[17];        /* see shard_identify */
    int64_t attempt;          /* see resultdb/attempts.h; 0: none */
    struct responses responses;
    ARRAY(struct part) parts;
    ARRAY(struct scenario *) tabled; /* see campaign_become_table */
    ARRAY(struct sweep_count) sweeps;
    ARRAY(struct round_slot) round; /* set by campaign_go, as are the next three */
    struct round_slot *first_round; /* the same slots in another order */
    size_t *turns; /* the indexes of the parts; within a table, in the order in which they run */
    uint64_t rounds;
    bool is_cheapest_first;              /* see CAMPAIGN_INCLUDE */
    ARRAY(struct round_slot) first_pass; /* then: the runs of the first seed, before all rounds */
    struct alternation alternation;
    ARRAY(char *) include_files;
    uint64_t first_per_cent; /* of the time, for the scenarios that go first */
    ARRAY(struct kind *) kinds;
    struct goal_sums goals;        /* their names begin with "SCENARIO: " */
    struct holding_sums *holdings; /* see holdings.h; may be NULL */
    struct case_sums *cases;       /* see command_cases.c; NULL: no run had a JUnit file */
    ARRAY(struct stopped_command) stopped_commands;
    ARRAY(struct not_run) not_run;
    struct gaps gaps;
    struct buf lacking_failpoints;
    bool has_tried_snapshot_files;
    bool lacks_snapshot_files;
    uint64_t total; /* number of runs that this shard of the campaign does */
    uint64_t seeds;
    /* The following fields describe the runs that are in progress, and what ended the campaign. */
    struct pool *pool;
    struct resultdb
        *store; /* the results file; NULL: none is wanted, or writing to it has failed */
    struct text_list *listed_files; /* unless NULL, files are added to it and not read */
    bool has_output_error;
    struct buf not_stored; /* why results are no longer stored; empty: storing has not failed */
    /* runs that were begun, sorted by number; the first `settled` ones are counted */
    ARRAY(struct pending) pending;
    size_t settled;
    uint64_t next[LANES]; /* number of the next run in each lane */
    uint64_t begun;
    int64_t started_ns;
    int64_t told_ns;
    bool by_time;
    bool by_failures;
    bool by_signal;
    bool lacks_trials; /* an error has kept it from testing or comparing some failure */
    bool ended;        /* true once no further run will be counted */
    /* The following fields are sums over all runs that are counted. */
    uint64_t done;
    uint64_t first_missing; /* number of the first run that was not done when the campaign ended */
    uint64_t failing;
    uint64_t with_known_bugs; /* runs that have met a known bug of etcd */
    uint64_t expected;        /* runs of reproducers with only expected failures */
    ARRAY(struct stall_warning) warnings;
    uint64_t beside_stalls[EXPECTATIONS_COUNT]; /* runs with a known stall, by their expectations */
    uint64_t events;
    uint64_t ops;
    int64_t sim_ns;
    int64_t must_ns;
    int64_t cannot_ns;
    int64_t electing_ns;
    int64_t may_ns;
    uint64_t disagreements;
    uint64_t idle;
    struct not_done_sums notes;
    size_t most_concurrent;
    uint64_t runs_with_pauses; /* of a store; see driver_record.has_pauses */
    struct {
        uint64_t runs; /* whose metrics have these counts */
        uint64_t served;
        uint64_t failed;
        uint64_t rejected;
    } app_calls;
    uint64_t caveats[CAVEAT_COUNT]; /* number of runs with each kind */
    struct rule_sums rules;
    struct outcome_sums outcomes;
    uint64_t settles[3];
    uint64_t twice;
    uint64_t differing;
    uint64_t whole;
    uint64_t forked;
    struct forks *forks; /* in a worker: its checkpoints; NULL: none yet */
    ARRAY(uint64_t)
    stored_here;            /* in a worker: hashes of the fingerprints of runs that it stored */
    uint64_t runs_here;     /* in a worker: its runs that can do without a record if they pass */
    uint64_t recorded_here; /* those of them that have needed one */
    int64_t wall_ns;
    uint64_t *hits;
    struct focus_sums focuses[FOCUS_KINDS];
    struct {
        uint64_t runs;
        uint64_t times;
    } situations[SITUATIONS];
    char *functions; /* as of run_functions, for all runs; NULL: none has drawn failpoints */
    enum verdict worst;
    struct campaign_result result;
};

/* The number of a run in `repeats` is its index plus this. */
#define REPEAT_NUMBER (UINT64_C(1) << 63)

/* The scenario and the seed of a run follow from its number. All runs of a campaign are numbered,
 * also those of other shards: the first pass, and then round by round. */
size_t number_part(const struct campaign *c, uint64_t number);
uint64_t number_seed(const struct campaign *c, uint64_t number);

static inline bool number_is_sample(const struct campaign *c, uint64_t number)
{
    return number < REPEAT_NUMBER || c->repeats.items[number - REPEAT_NUMBER].is_sample;
}

static inline struct rerun number_rerun(const struct campaign *c, uint64_t number)
{
    const uint64_t index = number - (REPEAT_NUMBER + c->repeats.count - c->reruns.count);
    return index < c->reruns.count ? c->reruns.items[index] : (struct rerun){0};
}

/* campaign.c */
/* Stores a complete run, adds it to the sums, and frees its result. */
void campaign_count(struct campaign *c, struct pending *p);
void campaign_tell_progress(struct campaign *c, bool keeping, bool now);

/* files.c */
int files_read(const char *path, struct buf *into) MUST_CHECK;
/* What a line of CAMPAIGN_INCLUDE says of its scenarios. */
struct inclusion {
    uint64_t weight; /* 0: the user has given the path */
    bool goes_first;
    bool is_reproducer;
    bool is_named; /* the user has given this very file, and not its directory */
};
/* Like campaign_add, for such a line. */
int files_include(struct campaign *c, const char *path, struct inclusion how,
                  struct buf *mistakes) MUST_CHECK;

/* includes.c */
/* Remembers the directory's CAMPAIGN_INCLUDE, if it has one. */
void includes_note(struct campaign *c, const char *directory);
void includes_fini(struct campaign *c);

/* So many cases of a sweep follow each other, so that they can share their start. */
#define SWEEP_GROUP 4

enum pick {
    PICK_TURN,
    PICK_ROUND,
    PICK_PHASE,
    PICK_DISCOUNT
};

/* order.c */
/* Returns a number with which nights of different first seeds begin differently; 0 for seed 1. A
 * hash keeps the distance between their seeds, whatever it is, from leading to the same few cases.
 */
uint64_t order_pick(const struct campaign *c, enum pick what, size_t part);
/* Returns the first slot of a part, or of the table that begins with it. */
struct round_slot order_first_slot(const struct campaign *c, size_t part);
void order_make_round(struct campaign *c);
/* Returns the number after that of the last run. */
uint64_t order_end(const struct campaign *c);
/* Returns how many runs this shard has. */
uint64_t order_count_runs(const struct campaign *c);
bool order_is_in_shard(const struct campaign *c, struct run_key run);
uint64_t order_count_runs_of(const struct campaign *c, size_t part);
/* Returns the lowest number of a run that has not begun; UINT64_MAX: there is none. */
uint64_t order_first_left(struct campaign *c);
/* Returns the number of the run that begins now; UINT64_MAX: none is left, or a signal has come.
 * If the run is the first of a sweep, its points are counted now. */
uint64_t order_take(struct campaign *c, int64_t elapsed_ns);
/* Counts the points of the sweep to which the part belongs, unless that is done, and takes the
 * cases beyond them out of the order and the total. */
void order_settle_sweep(struct campaign *c, size_t part);
/* True if the run with this number belongs to this shard, and is not done in another way. */
bool order_has(const struct campaign *c, uint64_t number);
/* Returns how many seeds every scenario has among the runs before this number. */
uint64_t order_seeds_before(const struct campaign *c, uint64_t number);

/* first_pass.c */
void first_pass_make(struct campaign *c);

/* cost.c: the estimate depends only on the scenario, and serves only to compare scenarios. */
uint64_t cost_estimate_us(const struct scenario *s, struct mem *mem);

/* tables.c */
/* Returns the number of parts that are not left out. */
size_t tables_count_parts(const struct campaign *c);
/* Returns how many parts from this one on are the cases of a file with `rounds`; 0: it has none. */
size_t table_size(const struct campaign *c, size_t part);
/* Counts what a run has not done. A failpoint that it has not reached is normal in a sweep, so that
 * goes into the table's sum. */
void tables_add_not_done(struct campaign *c, struct part *part, const struct run_result *result);
void tables_tell(const struct campaign *c, struct buf *out);
void tables_tell_briefly(const struct campaign *c, struct buf *out);
void tables_json(const struct campaign *c, struct json *j);

/* sweeps.c */
/* Returns the count for a case of a sweep; NULL: there is none yet. */
const struct sweep_count *sweeps_find(const struct campaign *c, const struct scenario *s);
/* Counts the points for the cases in this range of parts, and sets their is_beyond_sweep. A signal
 * sets c->by_signal. */
void sweeps_count(struct campaign *c, size_t first, size_t end);
/* Appends a warning for each sweep whose points are not known, or may be more than its cases. */
void sweeps_warn(const struct campaign *c, struct buf *out);
void sweeps_json(const struct campaign *c, struct json *j);
void sweeps_fini(struct campaign *c);

/* reach.c */
/* Appends the share that was reached, and the cases that were not: a few, or with `lists_all` all.
 */
void reach_tell(const struct campaign *c, bool lists_all, struct buf *out);
void reach_json(const struct campaign *c, struct json *j);

/* situations.c */
void situations_add(struct campaign *c, const struct situations *reached);
void situations_tell(const struct campaign *c, bool verbose, struct buf *out);
void situations_tell_missed(const struct campaign *c, struct buf *out);
void situations_json(const struct campaign *c, struct json *j);

/* forks.c */
/* Returns until when the run has the same start as a later case of its sweep that the same worker
 * can expect; -1: there is no such case. */
int64_t forks_shared_ns(const struct campaign *c, uint64_t number);
/* In a worker: forks the run from a checkpoint, and calls job_report there. Sets options->record to
 * that of the checkpoint. False: it has not been run. */
bool forks_run(struct campaign *c, const struct job *job, struct run_options *options,
               struct buf *out);
void forks_close(void *campaign);

/* resume.c: these need the open results file. */
/* Counts the runs of the interrupted campaign if the options ask for that, or else deletes them. */
int resume_begin(struct campaign *c);
int resume_keep(struct campaign *c, uint64_t number, const struct run_result *o);
int resume_end(struct campaign *c);
void resume_tell(const struct campaign *c, struct buf *out);

/* shards.c */
/* Sets c->identity to a hash that is the same in all shards of a campaign. */
void shard_identify(struct campaign *c);
/* Returns a hash that is not 0. It leaves out the libraries, which may differ between machines. A
 * store is known only by the files of its driver. */
uint64_t shard_hash_binaries(const struct target *target, uint64_t files_checksum);
/* True if its runs are done, and the comparison with its baseline if it has one. */
bool shard_is_finished(const struct campaign *c);
/* Writes the present state of this shard to the open results file. */
int shard_record(const struct campaign *c);

/* worker.c: the pool_work of a campaign. */
void worker_work(void *ctx, const struct pool_job *given, struct buf *out);

/* job.c */
struct pool_job job_pack(const struct campaign *c, uint64_t number, enum job_what what);
struct job job_unpack(const struct campaign *c, const struct pool_job *job);
const struct scenario *job_scenario(const struct campaign *c, size_t part, struct rerun rerun);
struct run_options job_options(const struct campaign *c, uint64_t seed);
/* True if this worker has not stored enough runs with the same failure yet. */
bool job_wants_stored(const struct campaign *c, size_t part, const struct run_summary *sum);
/* Appends the result of a finished run for job_read, and stores the run if it has to. */
void job_report(struct campaign *c, const struct job *job, struct run *run, struct buf *out);
/* Reads the result of a run from a worker's answer. Returns ERR_PROTO if the answer is invalid. */
int job_read(struct mem *mem, struct slice answer, struct run_result *out) MUST_CHECK;
/* Likewise, but if the run has crashed its process, makes a result from the exit status and from
 * what the process printed. */
void job_take(const struct campaign *c, const struct scenario *s, const struct pool_result *result,
              struct run_result *out);
void job_differs(struct mem *mem, struct run_result *out, const struct run_result *again);
void result_drop(struct mem *mem, struct run_result *o);
void origin_texts_fini(struct mem *mem, struct origin_texts *origin);
/* Appends the path of the database in which this failed run is stored with all events. */
void job_whole_path(const struct campaign *c, size_t part, uint64_t seed, struct buf *out);

/* tally.c: sums over runs */
void tally_add(struct campaign *c, uint64_t number, const struct run_result *o);
/* Adds a rerun, which is no evidence of what the scenarios cover. `open_as` is the identifier under
 * which it has its open failure; NULL: it has not. */
void tally_add_rerun(struct campaign *c, uint64_t number, const struct run_result *o,
                     const char *open_as);
bool verdict_fails(enum verdict verdict);
void kind_fini(struct mem *mem, const struct kind *k);
/* True if `a` has less simulated time than `b`, or else fewer events. Such a run is easier to
 * understand. */
bool run_is_shorter(const struct failed_run *a, const struct failed_run *b);

/* summary.c: the summary */
/* Appends "1 run" or "8 400 runs". */
void campaign_plural(uint64_t n, const char *what, struct buf *out);
/* Appends the quotient value / unit with one decimal, such as "12.3". */
void tell_tenths(int64_t value, int64_t unit, struct buf *out);
/* Appends a line if a whole family of checks was off. */
void unchecked_family_tell(const struct campaign *c, struct buf *out);
/* Appends the last line: the exit code, `result`, and the number of runs with each verdict. */
void tell_exit(const struct campaign *c, const char *result, struct buf *out);
/* Appends "stopped by --time 1m" or the like, without an end of line. */
void tell_limit(const struct campaign *c, struct buf *out);
/* Appends a line that says what has ended the campaign early, and how many runs were not done. */
void tell_stopped(const struct campaign *c, struct buf *out);
/* Appends "; only 1 of 9 scenarios ran" if a campaign passes although it stopped before others,
 * and says so if it could not write an output. */
void tell_qualifications(const struct campaign *c, struct buf *out);
/* Appends a line with the sums of the applications' calls, if they are known. */
void tell_app_calls(const struct campaign *c, size_t indent, const char *label, struct buf *out);

/* digest.c */
/* Returns the word that begins a failure, such as "NEW"; "" if it does not count. */
const char *digest_label(enum standing standing);
/* These append indented lines: what has failed, and how to accept and repeat it. */
void digest_tell_description(const struct finding *f, struct buf *out);
void digest_tell_next_steps(const struct campaign *c, const struct finding *f, struct buf *out);

/* failure_text.c */
/* Appends a label, and a text that is wrapped beside it. */
void tell_labelled(size_t indent, const char *label, const char *text, struct buf *out);
/* Appends the sentences that state a failure, and its rule. The page about the run has the rest. */
void tell_reason(const char *reason, const struct reason_layout *parts, const struct rule *rule,
                 size_t indent, struct buf *out);
/* Appends the command that repeats a run, for a shell. */
void tell_command(const struct campaign *c, const struct failed_run *run, const char *option,
                  struct buf *out);
/* Appends the flags that the seed of the run drew, if there are any. */
void tell_flags(const struct failed_run *run, size_t indent, struct buf *out);
/* Appends the lines `when:`, `culprit:` and `network:` of the run, if it has them, and whose retest
 * it is. */
void tell_origin(const struct failed_run *run, size_t indent, struct buf *out);

/* Appends the line `clients:`, if runs of the finding have broken an invariant of Raft. */
void tell_client_damage(const struct campaign *c, const struct finding *f, size_t indent,
                        struct buf *out);

/* Appends each finding in full, known bugs of etcd first. */
void failures_tell(const struct campaign *c, bool verbose, struct buf *out);
/* On etcd, appends the new failures with their numbers in that list, and the share of known bugs.
 */
void failures_tell_overview(const struct campaign *c, struct buf *out);

/* known.c */
/* True if the part is a reproducer, and the failure a bug that this version is known to have. */
bool known_is_expected(const struct campaign *c, size_t part, const struct run_failure *failure);
/* True if that holds for each failure of the run, or with `or_listed` if --known accepts it. */
bool known_covers(const struct campaign *c, size_t part, const struct run_summary *sum,
                  bool or_listed);
/* True if the part is a reproducer, and this version is known to have its bug. */
bool known_awaits_bug(const struct campaign *c, size_t part);
/* Appends the entries of --known that matched no failure, or that name a line of a scenario, and
 * the number of expected failures. */
void known_tell(const struct campaign *c, struct buf *out);

/* stalls.c */
void stalls_add(struct campaign *c, uint64_t number, const struct run_summary *sum);
void stalls_describe(const struct campaign *c, const struct stall_warning *warning,
                     struct buf *out);
/* Appends the warnings, and whether the expectations held in the runs with a known stall. */
void stalls_tell(const struct campaign *c, struct buf *out);
void stalls_json(const struct campaign *c, struct json *j);

/* repeats.c */
/* Adds the open failures of the results file to `repeats` and to the total. */
void repeats_add_open(struct campaign *c);
/* Under `quorate test`, lets the recording of a failure also run with the seed that failed. */
void repeats_add_recorded(struct campaign *c);
/* True if the run is an open failure or is resumed, so that the usual order leaves it out. */
bool repeats_are_planned(const struct campaign *c, struct run_key run);
/* Why the campaign has a run. */
enum run_purpose {
    PURPOSE_USUAL, /* one of its seeds, the seed of a recording, or a rerun */
    PURPOSE_OPEN_FAILURE,
    PURPOSE_FURTHER_SEED
};
enum run_purpose repeats_purpose(const struct campaign *c, struct run_key run);
void repeats_add_further_seed(struct campaign *c, struct run_key run);
/* Notes a resumed run, which had this number. Returns its new number. */
uint64_t repeats_resume(struct campaign *c, uint64_t number, struct run_key run,
                        enum run_purpose purpose);
void repeats_note_pass(struct campaign *c, uint64_t number);
/* Appends what the campaign has begun with, and how many reruns it has added. */
void repeats_tell(const struct campaign *c, struct buf *out);

/* further_seeds.c */
/* To be called when --time is over and no run is open. Adds runs to `repeats`; false: none. */
bool further_seeds_add(struct campaign *c);

/* reference.c */
/* Returns a hash that changes with the scenario. */
uint64_t reference_scenario(const struct scenario *s);
/* Sets k->exact_name and k->compared_as, for a failure of this part. */
void reference_name_failure(const struct campaign *c, struct kind *k, size_t part);
/* Returns a hash of all that runs on this server depend on, beside their scenarios and seeds. */
uint64_t reference_hash_setup(const struct campaign *c, const struct target *target,
                              uint64_t files_checksum);
/* Fills in the `repeats` of the baseline. */
void reference_plan(const struct campaign *tested, struct campaign *baseline);
/* These add to c->comparison. The texts have to last until reference_save. */
void reference_observe(struct campaign *c, struct resultdb_observation row);
void reference_add_runs(struct campaign *c, const struct campaign *baseline);
/* Writes those, and the result of a finished comparison, to the open results file. */
int reference_save(struct campaign *c);

/* trials.c */
/* True if the baseline has had the failure: its bug, or else its rule with its cause. */
bool kind_was_shown(const struct campaign *c, const struct kind *k);
/* True if the counts alone cannot show that the failure is inherited. */
bool kind_needs_trial(const struct campaign *c, const struct kind *k);
/* Tests the open failures of the results file again. Records the campaign's own failures, and
 * compares them with the baseline if there is one. Returns ERR_CANCELED after a signal. */
int trials_run(struct campaign *c, struct buf *why);
void trials_fini(struct campaign *c);

/* reproducers.c: returns the reproducer with the most failures; NULL: the baseline can run none. */
const struct reproducer *trial_best(const struct trial *trial);

/* open_failures.c */
/* False if the campaign leaves its failures only to repeats.c. Without a baseline it does on real
 * processes, where runs take long and a seed fixes no schedule. */
bool open_failures_are_kept(const struct campaign *c);
/* Writes the state of each trial to the open results file. */
int open_failures_save(struct campaign *c);

/* baseline.c */
/* False if the comparison has not begun, or was interrupted. */
bool baseline_is_finished(const struct campaign *c);

/* baseline_text.c: all but the first need c->baseline. */
/* Appends a line with the counts. */
void baseline_tell_counts(const struct failure_counts *counts, struct buf *out);
void baseline_tell(const struct campaign *c, struct buf *out);
/* Appends what the baseline is, and how many runs it has had. */
void baseline_tell_runs(const struct campaign *c, struct buf *out);
/* Appends indented lines that say how often both builds have had a failure. */
void baseline_tell_evidence(const struct campaign *c, const struct kind *k, struct buf *out);
/* Appends the status of the failure, those lines, and a command. */
void baseline_tell_failure(const struct campaign *c, const struct kind *k, struct buf *out);
void baseline_json(const struct campaign *c, struct json *j);

/* goals.c */
void goals_add(struct campaign *c, size_t part, const struct run_result *result);
/* True if no run has reached some goal. Shards leave that to `merge`. */
bool goals_fail(const struct campaign *c);
void goals_tell(const struct campaign *c, bool verbose, struct buf *out);
void goals_json(const struct campaign *c, struct json *j);

/* command_cases.c */
struct junit_suite;
/* In a worker: appends the cases and the warnings of a finished run, for cases_add. */
void cases_pack(const struct run *run, struct buf *out);
void cases_add(struct campaign *c, uint64_t number, const struct run_result *o);
/* Appends the failed cases, and the warnings. */
void cases_tell(const struct campaign *c, struct buf *out);
void cases_junit(const struct campaign *c, struct junit_suite *s);
void cases_json(const struct campaign *c, struct json *j);
void cases_free(struct campaign *c);

/* stopped_commands.c */
/* Sets progress->oldest. */
void stopped_commands_find_oldest(struct campaign *c, struct campaign_progress *progress);
/* Keeps the lines of the runs that a signal has left unfinished, while their workers exist. */
void stopped_commands_add_running(struct campaign *c);
/* In a worker: appends the lines if a limit has ended the run, for stopped_commands_add. */
void stopped_commands_pack(const struct run *run, const struct run_summary *sum, struct buf *out);
void stopped_commands_add(struct campaign *c, uint64_t number, const struct run_result *o);
/* Appends those that a limit has stopped in this scenario. */
void stopped_commands_tell_part(const struct campaign *c, size_t part, struct buf *out);
void stopped_commands_fini(struct campaign *c);

/* focus_statistics.c: sums by kind of focus */
void focus_add(struct campaign *c, const struct run_result *o);
void focus_tell(const struct campaign *c, struct buf *out);
void focus_json(const struct campaign *c, struct json *j);

/* functions.c */
void functions_add(struct campaign *c, const char *lines);
void functions_tell(const struct campaign *c, bool verbose, struct buf *out);
void functions_json(const struct campaign *c, struct json *j);

/* probes.c: counts of reached probes */
/* Returns how many probes have a count in `hits`. Sets *alone to the number of those that no other
 * run of the campaign has reached. */
size_t probes_reached(const struct campaign *c, const uint64_t *hits, size_t *alone);
/* True if a completed campaign never reached a probe that is not on the list of unreached
 * probes. */
bool probes_fail(const struct campaign *c);
/* False for a shard or a campaign that ended early: the missing runs might reach the probes. */
bool probes_checked(const struct campaign *c);
void probes_tell(const struct campaign *c, struct buf *out);
/* Appends the names of the probes that should have been reached, each after a space. */
void probes_add_missing(const struct campaign *c, struct buf *out);

/* snapshot_files.c: returns true if a step names .snap files, and the tested etcd has given them
 * up. It then sets `at` and appends the reason. The first such scenario may cost a short run. */
bool snapshot_files_are_missing(struct campaign *c, const struct scenario *s, struct position *at,
                                struct buf *why);

/* Keeps the first line of `reasons`, whose position is `at`; line 0: it has none. */
void not_run_add(struct campaign *c, const struct scenario *s, struct position at,
                 const char *reasons, bool is_named);
void not_run_add_misfit(struct campaign *c, const struct scenario *s, struct position at,
                        const char *reason);
/* Counts the shipped ones. */
size_t not_run_count_misfits(const struct campaign *c);
/* Writes the scenarios to the open results file. */
int not_run_save(const struct campaign *c);
void not_run_fini(struct campaign *c);

#endif

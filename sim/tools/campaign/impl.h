/* A campaign's state. campaign.c has the loop that gives runs to workers and counts them in order.
 * Each subdirectory has one subject, and a header with the functions that it offers to the others.
 * Private to sim/tools/campaign. */
#ifndef CAMPAIGN_IMPL_H
#define CAMPAIGN_IMPL_H

#include "base/array.h"
#include "baseline/responses.h"
#include "campaign/campaign.h"
#include "campaign/clock.h"
#include "coverage/gaps.h"
#include "coverage/misses.h"
#include "journal/goal_sums.h"
#include "journal/known.h"
#include "journal/not_done.h"
#include "rules/sums.h"
#include "runner/runner.h"
#include "storage/states.h"
#include "totals/failures.h"
#include "totals/result.h"
#include "workers/pool.h"

/* Sets `it` to each element of an ARRAY of pointers in turn. The array must not grow meanwhile. */
#define POINTER_EACH(it, array)                                                                 \
    for (typeof(**(array).items) *it, **it##_at = (array).items;                                \
         (array).count > 0 && it##_at < (array).items + (array).count && (it = *it##_at, true); \
         it##_at++)

/* The result of one run. Free it with result_drop. */
struct run_result {
    bool is_forked; /* from a checkpoint */
    struct run_summary
        sum; /* its texts are `fingerprint` and `reason`; it owns those of `further` */
    char *fingerprint;
    char *reason;
    ARRAY(struct failure_texts) texts; /* of the worst failure, and then of sum.further */
    char *drawn;                       /* the texts of sum.drawn */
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

struct unstored_run {
    uint64_t number;
    struct run_result result;
};

/* Index 0 is the worst failure of the run, and sum.further follows. */
static inline struct run_failure result_failure(const struct run_result *o, size_t index)
{
    return index == 0 ? run_worst_failure(&o->sum) : o->sum.further[index - 1];
}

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

/* See cluster_differences.h. */
struct cluster_difference {
    const char *scenario;
    char *packed; /* NULL: no run has one */
    uint64_t seed;
    bool varies; /* other seeds have changed other things */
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
    struct cluster_difference difference;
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
    struct failed_run first; /* only its number, part and seed are set */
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
    struct shared_runs *shared_runs; /* see shared_runs.h; may be NULL */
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
    ARRAY(struct unstored_run) unstored; /* counted runs that wait for the next commit */
    int64_t stored_ns;                   /* when the last one was made */
    struct text_list *listed_files;      /* unless NULL, files are added to it and not read */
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
    bool lacks_trials; /* some failure has not been tested again or compared */
    bool ended;        /* true once no further run will be counted */
    /* The following fields are sums over all runs that are counted. */
    uint64_t done;
    uint64_t first_missing; /* number of the first run that was not done when the campaign ended */
    uint64_t failing;       /* runs that keep the campaign from passing */
    uint64_t failed;        /* those of them that are neither undecided nor unfinished */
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
    struct forks *forks;           /* in a worker: its checkpoints; NULL: none yet */
    struct case_forks *case_forks; /* likewise */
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

#endif

/* Finds the faults that a failure needs, by repeating its run with some faults left out. README.md
 * describes the experiments.
 *
 * The search runs in a child process, so neither its crash nor a signal harms the caller. */
#ifndef CAUSE_CAUSE_H
#define CAUSE_CAUSE_H

#include "base/duration.h"
#include "runner/runner.h"

#define CAUSE_BUDGET_NS  (60 * SEC_NS) /* the default */
#define CAUSE_FAULTS_MAX 8             /* in one set */
#define CAUSE_SETS_MAX   3
#define CAUSE_ROWS_MAX   40
#define CAUSE_JOBS_MAX   64

struct conclusion;
struct json;
struct resultdb_finding_key;

/* A failed run. */
struct cause_subject {
    const struct scenario *s;
    struct run_options options;
    /* of its failure, as by run_identifier; NULL: the one that the file records, or the worst */
    const char *identifier;
    /* A results file, and the ID of the run in it, for `replay`; NULL: it is not stored. */
    const char *db;
    const char *run_id;
    bool suggests_blame; /* the output names that command if a longer search may tell more */
};

enum cause_answer {
    CAUSE_UNKNOWN,
    CAUSE_NO_FAULT,
    CAUSE_FOUND
};

/* Why the answer is CAUSE_UNKNOWN. */
enum cause_obstacle {
    OBSTACLE_BUDGET,
    OBSTACLE_TIME_LIMIT,
    OBSTACLE_INTERRUPTED,
    OBSTACLE_CRASHED,
    OBSTACLE_REAL_PROCESSES,
    OBSTACLE_SIDE_EFFECTS,
    OBSTACLE_NOT_REPRODUCIBLE,
    OBSTACLE_RARE,
    OBSTACLE_OTHER_FAILURE,
    OBSTACLE_MANY_FAULTS,
    OBSTACLE_REQUESTED_FAULTS,
    OBSTACLES
};

enum outcome_kind {
    OUTCOME_FAILS, /* in the same way as the failed run */
    OUTCOME_HOLDS, /* the check that had failed was made, and has held */
    OUTCOME_OPEN   /* something else went wrong, or the budget is used up */
};

/* The runs of one variant of the scenario with other seeds than that of the failed run. */
struct cause_tally {
    size_t series; /* identifies the variant in the search */
    uint32_t runs; /* without the open ones */
    uint32_t fails;
    uint32_t open;
};

struct cause_fault {
    char step[200];
    char host[64]; /* the member or instance to debug; "": none */
    int64_t time_ns;
    int64_t length_ns; /* 0: it has none, or no end */
    int line;          /* in the scenario file; 0: the seed has picked it */
    uint32_t round;    /* of a step that is repeated; 0: it is not */
    bool recurs;
    bool is_operation;          /* such as a membership change */
    struct cause_tally without; /* with the rest of its set */
};

/* Faults of which the failure needs each. */
struct cause_set {
    struct cause_fault faults[CAUSE_FAULTS_MAX]; /* by time */
    size_t count;
    size_t undecided; /* number of further faults that it may need */
    char leader[64];  /* the member that has to lead; "": no other fault has made it the leader */
    struct cause_tally with; /* and no other faults */
};

/* It has no pointers, so that it can be passed between processes. */
struct cause {
    enum cause_answer answer;
    enum cause_obstacle obstacle;
    bool has_faults;     /* the failed run has some */
    char operation[200]; /* the first one of the failed run; "": it has none */
    /* For CAUSE_NO_FAULT. Without failing runs, the failed run's own seed has shown that. */
    struct cause_tally without_faults;
    struct cause_set sets[CAUSE_SETS_MAX]; /* each suffices */
    size_t set_count;
    bool has_more; /* other faults than those of the sets may suffice, too */
    uint64_t runs;
    uint64_t forked; /* of those */
    int64_t cpu_ns;
    int64_t budget_ns; /* of the whole command */
};

/* The runs of one variant of the scenario. */
struct cause_row {
    bool names_absent; /* `steps` are those that were left out, and not those that took place */
    char steps[2048];  /* faults and operations; "": none */
    char leader[64];   /* the first one; "": as in the failed run */
    int64_t from_ns;   /* until then, other seeds repeat the failed run; negative: they do not */
    bool has_own_seed;
    enum outcome_kind own_seed;
    struct cause_tally others;
};

/* The experiments from which a cause comes. It has no pointers either. */
struct cause_table {
    bool passes;           /* the run has no failure to examine */
    char fingerprint[512]; /* of the failure */
    char identifier[512];
    char headline[1024];
    int64_t failure_ns;
    struct cause_row rows[CAUSE_ROWS_MAX];
    size_t count;
    uint64_t unlisted_runs; /* they have only narrowed down many faults */
};

/* What `quorate blame` adds to the search. It also repeats runs on real processes. */
struct cause_study {
    uint64_t seeds;           /* least number of other seeds for each comparison */
    struct cause_table table; /* the result */
};

/* The CPU time for all searches of a command. */
struct cause_budget {
    int64_t total_ns; /* 0: there are no searches */
    size_t jobs;      /* simultaneous experiments in the simulator, from 1 to CAUSE_JOBS_MAX */
    bool is_given;    /* by the user, who thereby allows commands with side effects */
    struct cause_study *study; /* may be NULL */
    int64_t spent_ns;
    bool is_interrupted;
    int signal; /* that has ended a search; 0: none */
    /* Called several times a second, and with NULL at the end of a search; may be NULL. */
    void (*progress)(const struct cause_budget *budget, const struct cause_subject *subject,
                     const struct cause *so_far);
};

/* Sets the budget from a time, `on` or `off`. Returns false if the text is none of these. */
bool cause_budget_parse(const char *text, struct cause_budget *budget);

/* Returns the identifier of the worst failure of a finished run that is no known bug, or NULL. */
const char *cause_new_failure(const struct run *run, struct mem *mem);
/* Searches with a part of the budget that leaves some for `later` further searches, and for at most
 * wall_ns. SIGINT and SIGTERM end this search and all later ones. No run may be in progress. */
struct cause cause_find(struct cause_budget *budget, const struct cause_subject *subject,
                        size_t later, int64_t wall_ns);
/* Between these calls, SIGINT and SIGTERM end only searches. If there is none, they take effect at
 * the release. */
void cause_hold_signals(void);
void cause_release_signals(void);

/* Sets LINE_EXPERIMENT if the experiments have named faults, or have ruled out those of the run.
 * Otherwise it sets LINE_NO_CAUSE. */
void cause_conclude(const struct cause *cause, const struct cause_subject *subject,
                    struct conclusion *c);
/* Appends the lines `logs` and `debug`, with commands that begin at the cause. There are none
 * unless a fault was named and the run is stored. */
void cause_write_commands(const struct cause *cause, const struct cause_subject *subject,
                          size_t indent, struct buf *out);
/* Appends the table of `quorate blame`, and the sentence. */
void cause_write_table(const struct cause *cause, const struct cause_subject *subject,
                       const struct cause_table *table, struct buf *out);
/* Writes an array. */
void cause_json_rows(const struct cause_table *table, struct json *j);
/* Writes an object. */
void cause_json(const struct cause *cause, const struct cause_subject *subject, struct json *j);
/* Adds the answer to a results file that has the run. `finding` is NULL outside of a
 * campaign. Returns an error with a message in `why`. */
int cause_store(const struct cause *cause, const struct cause_subject *subject,
                const struct resultdb_finding_key *finding, struct buf *why) MUST_CHECK;

#endif

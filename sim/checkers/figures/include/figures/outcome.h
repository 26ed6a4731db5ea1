/* The outcome of a run: what has happened to the users of the cluster. The verdict says whether a
 * rule was broken; a cluster can keep every rule and still be lost.
 *
 * The outcome is a function of the journal, and changes no verdict or exit code. Every output takes
 * its words from here. */
#ifndef FIGURES_OUTCOME_H
#define FIGURES_OUTCOME_H

#include "figures/figures.h"

/* From best to worst. */
enum grade {
    GRADE_GOOD,
    GRADE_UNKNOWN,
    GRADE_DEGRADED,
    GRADE_BAD,
    GRADES
};

/* X(NAME, name for programs, grade, words), the worst first. In the words, # stands for the amount
 * as a number, @ for it as a duration, % for it as a share, and ~ for the "s" of a plural. */
#define HARMS(X)                                                                              \
    X(DOWN, "down", BAD, "the cluster did not come back")                                     \
    X(DOWN_AT_FAILURE, "down_at_failure", BAD, "the cluster was down when the run failed")    \
    X(LOST_WRITES, "lost_writes", BAD, "# acknowledged write~ lost")                          \
    X(LOST_CHANGES, "lost_changes", BAD, "# change~ of leases, users or roles lost")          \
    X(UNSAFE, "unsafe", BAD, "a safety rule was broken")                                      \
    X(SPLIT_BRAIN, "split_brain", BAD, "two clusters served at the same time")                \
    X(NO_SPACE, "no_space", BAD, "the database is still out of space")                        \
    X(MISSED_EVENTS, "missed_events", BAD, "# event~ missed")                                 \
    X(SEVERAL_LEADERS, "several_leaders_ns", BAD, "an application had several leaders for @") \
    X(APPLICATION, "application", BAD, "an application failed")                               \
    X(DOWN_AT_END, "down_at_end", DEGRADED, "no writes at the end of the timeline")           \
    X(EXITS, "exits", DEGRADED, "# member~ exited with an error")                             \
    X(LOST_LOCKS, "lost_locks", DEGRADED, "# lock~ lost")                                     \
    X(LOST_LEADERSHIPS, "lost_leaderships", DEGRADED, "a client lost its leadership # time~") \
    X(LOST_LEASES, "lost_leases", DEGRADED, "# lease~ lost")                                  \
    X(CANCELED_WATCHES, "canceled_watches", DEGRADED, "# watcher~ canceled")                  \
    X(WAS_FULL, "no_space_ns", DEGRADED, "the database was out of space for @")               \
    X(OUTAGE, "outage_ns", DEGRADED, "an outage of @")                                        \
    X(APP_UNSERVED, "app_unserved_ns", DEGRADED, "an application was not served for @")       \
    X(APP_WATCH_LAG, "app_watch_lag_ns", DEGRADED, "an application's watch was stale for @")  \
    X(APP_FAILED_CALLS, "app_failed_calls", DEGRADED, "# call~ of an application failed")     \
    X(FAILED_REQUESTS, "failed_ppm", DEGRADED, "% of a group's requests failed")              \
    X(STALE_WATCH, "stale_watch_ns", DEGRADED, "a watcher was @ behind")                      \
    X(MAYBE_UNSERVED, "maybe_unserved_ns", UNKNOWN, "a client may have been unserved for @")  \
    X(NOT_DONE, "not_done", UNKNOWN, "# flag~ or step~ not carried out")                      \
    X(FAILED_CHECK, "failed_check", UNKNOWN, "a check failed")                                \
    X(UNCHECKED, "unchecked", UNKNOWN, "not checked to the end")

enum harm {
#define X(NAME, ...) HARM_##NAME,
    HARMS(X)
#undef X
    HARM_KINDS
};

/* Whether the cluster came back. */
enum recovery {
    RECOVERY_UNKNOWN,      /* the run has ended before its timeline began */
    RECOVERY_NO_CLUSTER,   /* the scenario has no members */
    RECOVERY_SERVES,       /* it took writes at the end of the timeline */
    RECOVERY_AFTER_REPAIR, /* only after the settle phase had ended faults and started members */
    RECOVERY_NOT_TRIED,    /* it took none at the end, and no settle phase has tried a repair */
    RECOVERY_NO_SPACE,     /* it works, but refuses puts because of the alarm NOSPACE */
    RECOVERY_NO_QUORUM,    /* too few voters can be started */
    RECOVERY_NO_PROGRESS   /* the settle phase has tried in vain */
};

#define NOT_MEASURED      (-1)
#define OUTCOME_EXITS_MAX 5

/* A member whose process has ended although no step had ended it. */
struct outcome_exit {
    char member[64];
    int64_t time_ns; /* of the timeline; like `code` and `reason`, of its first end with an error */
    int code;
    char reason[160];
    size_t times;
};

/* It has no pointers, so it can be copied from one process to another. */
struct run_outcome {
    int64_t harms[HARM_KINDS]; /* the amount of each; 0: it has not happened */
    enum recovery recovery;
    size_t voters; /* at the end of the timeline */
    size_t voters_up;
    /* Each of these may be NOT_MEASURED, for instance if no client holds a lease. */
    int64_t outage_ns;    /* the figure longest-write-outage */
    int64_t lost_writes;  /* acknowledged to the clients of the scenario */
    int64_t lost_changes; /* other acknowledged changes, which the final audit has missed */
    int64_t lost_leases;
    int64_t lost_locks;
    int64_t lost_leaderships; /* of clients */
    int64_t missed_events;
    int64_t wait_ns; /* the longest time for which one group of clients was not served */
    char waiting_group[64];
    bool has_other_clients;  /* applications, which count in no metric of requests */
    bool has_unseen_clients; /* such as a console, whose writes are not known */
    int64_t lost_app_writes; /* those of `lost_writes` that applications had made */
    bool lacks_roles;        /* the run does not show who leads */
    bool losses_are_least;   /* more may be lost or missed than was counted */
    int64_t leaderless_ns;   /* the longest time without a leader */
    int64_t requests;        /* of all groups of clients */
    int64_t failed_requests;
    size_t exit_count; /* may be more than `exits` has */
    struct outcome_exit exits[OUTCOME_EXITS_MAX];
};

/* outcome.c */
/* Returns the outcome of a finished run. `figures` are those of its whole timeline. */
struct run_outcome outcome_of_run(const struct journal *journal, const struct figures *figures);
/* Returns the outcome of a run that has left no journal. */
struct run_outcome outcome_unknown(void);

/* outcome_text.c */
enum grade outcome_grade(const struct run_outcome *o);
const char *grade_name(enum grade grade);
const char *harm_name(enum harm harm);
const char *recovery_name(enum recovery recovery);
void harm_write(enum harm harm, int64_t amount, struct buf *out);
/* Appends the worst harms, as many as fit into `columns`: "1 lock lost; an outage of 7.94s". */
void outcome_write_summary(const struct run_outcome *o, size_t columns, struct buf *out);
/* Appends what clients have noticed: the harms, the outage, and whether the cluster recovered. */
void outcome_write_impact(const struct run_outcome *o, struct buf *out);
/* Appends a line "TITLE\tTEXT" for the service, the outage and the losses. */
void outcome_write_lines(const struct run_outcome *o, struct buf *out);
/* The same for each exit, except a single one of the member `omitted`, which may be NULL. */
void outcome_write_exits(const struct run_outcome *o, const char *omitted, struct buf *out);
/* Each of these writes one object. */
void outcome_json(const struct run_outcome *o, struct json *j);
void outcome_harms_json(const struct run_outcome *o, struct json *j);

/* outcome_sums.c: the outcomes of many runs. */
struct harm_sum {
    uint64_t runs;
    int64_t amount; /* in the worst run */
    const char *scenario;
    uint64_t seed;
    bool is_by_recovery; /* that run lost data without breaking a rule */
};

struct outcome_sums {
    uint64_t grades[GRADES];
    struct harm_sum harms[HARM_KINDS];
};

/* `scenario` has to live as long as the sums; NULL if all runs are of the same one. */
void outcome_sums_add(struct outcome_sums *sums, const struct run_outcome *o, const char *scenario,
                      uint64_t seed);
/* Returns the worst grade. */
enum grade outcome_sums_grade(const struct outcome_sums *sums);
/* Appends "7 good, 3 bad". */
void outcome_sums_write_grades(const struct outcome_sums *sums, struct buf *out);
/* Appends a line for each harm, with its number of runs and the worst of them. */
void outcome_sums_write_harms(const struct outcome_sums *sums, int indent, struct buf *out);
/* Writes one object. */
void outcome_sums_json(const struct outcome_sums *sums, struct json *j);

#endif

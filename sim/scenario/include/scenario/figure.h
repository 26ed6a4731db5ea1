/* The names and units of the figures of a run, and the groups of clients to which they belong.
 * figures/figures.h defines and computes them. */
#ifndef SCENARIO_FIGURE_H
#define SCENARIO_FIGURE_H

#include <stddef.h>
#include <stdint.h>

#include "base/slice.h"

enum figure_unit {
    UNIT_COUNT,
    UNIT_SHARE, /* in millionths, rounded down */
    UNIT_DURATION
};

#define SHARE_WHOLE 1000000

/* What a figure is computed for. */
enum figure_scope {
    OF_CLUSTER = 1,
    OF_GROUP = 2,
    OF_APP = 4,  /* one with `leads` */
    OF_CALLS = 8 /* any application, and the command after `--` */
};

/* X(NAME, name, unit, scopes, worse), in the order of the output. `worse` is 1 if a higher value is
 * worse, and -1 if a lower one is. */
#define FIGURE_KINDS(X)                                                              \
    X(WRITE_OUTAGE, "longest-write-outage", UNIT_DURATION, OF_CLUSTER | OF_GROUP, 1) \
    X(ELECTIONS, "elections", UNIT_COUNT, OF_CLUSTER, 1)                             \
    X(WITHOUT_LEADER, "time-without-leader", UNIT_DURATION, OF_CLUSTER, 1)           \
    X(DATABASE, "database-bytes", UNIT_COUNT, OF_CLUSTER, 1)                         \
    X(DATABASE_USED, "database-used-bytes", UNIT_COUNT, OF_CLUSTER, 1)               \
    X(FAILED_PROPOSALS, "failed-proposals", UNIT_COUNT, OF_CLUSTER, 1)               \
    X(PENDING_PROPOSALS, "pending-proposals", UNIT_COUNT, OF_CLUSTER, 1)             \
    X(WAL_SYNC, "wal-sync-p99", UNIT_DURATION, OF_CLUSTER, 1)                        \
    X(BACKEND_COMMIT, "backend-commit-p99", UNIT_DURATION, OF_CLUSTER, 1)            \
    X(SLOW_REQUESTS, "slow-requests", UNIT_COUNT, OF_CLUSTER, 1)                     \
    X(SLOW_SYNCS, "slow-syncs", UNIT_COUNT, OF_CLUSTER, 1)                           \
    X(LATE_HEARTBEATS, "late-heartbeats", UNIT_COUNT, OF_CLUSTER, 1)                 \
    X(REQUESTS, "requests", UNIT_COUNT, OF_GROUP, -1)                                \
    X(SERVED, "served", UNIT_SHARE, OF_GROUP, -1)                                    \
    X(LATENCY_P50, "latency-p50", UNIT_DURATION, OF_GROUP, 1)                        \
    X(LATENCY_P99, "latency-p99", UNIT_DURATION, OF_GROUP, 1)                        \
    X(LATENCY_MAX, "latency-max", UNIT_DURATION, OF_GROUP, 1)                        \
    X(WATCH_DELAY_P99, "watch-delay-p99", UNIT_DURATION, OF_GROUP, 1)                \
    X(WATCH_DELAY_MAX, "watch-delay-max", UNIT_DURATION, OF_GROUP, 1)                \
    X(WATCH_STALENESS, "watch-staleness", UNIT_DURATION, OF_GROUP, 1)                \
    X(MISSED_EVENTS, "missed-events", UNIT_COUNT, OF_GROUP, 1)                       \
    X(HOLD_LOSSES, "losses", UNIT_COUNT, OF_GROUP, 1)                                \
    X(MOST_LEADERS, "most-leaders", UNIT_COUNT, OF_APP, 1)                           \
    X(SEVERAL_LEADERS, "time-with-several-leaders", UNIT_DURATION, OF_APP, 1)        \
    X(LEADER_CHANGES, "leader-changes", UNIT_COUNT, OF_APP, 1)                       \
    X(WITHOUT_HOLDER, "time-without-holder", UNIT_DURATION, OF_GROUP | OF_APP, 1)    \
    X(HOLDER_GAP, "longest-without-holder", UNIT_DURATION, OF_GROUP | OF_APP, 1)     \
    X(CALLS_SERVED, "calls-served", UNIT_COUNT, OF_CALLS, -1)                        \
    X(CALLS_FAILED, "calls-failed", UNIT_COUNT, OF_CALLS, 1)                         \
    X(CALLS_REJECTED, "calls-rejected", UNIT_COUNT, OF_CALLS, 1)                     \
    X(CALLS_IN_FAULTS, "calls-in-faults", UNIT_COUNT, OF_CALLS, 1)                   \
    X(LOST_LEASES, "lost-leases", UNIT_COUNT, OF_CALLS, 1)                           \
    X(CANCELED_WATCHES, "canceled-watches", UNIT_COUNT, OF_CALLS, 1)                 \
    X(UNSERVED, "longest-unserved", UNIT_DURATION, OF_CALLS, 1)                      \
    X(OPEN_CONNECTIONS, "open-connections", UNIT_COUNT, OF_CALLS, 1)                 \
    X(WATCH_LAG, "watch-lag", UNIT_DURATION, OF_CALLS, 1)

enum figure_kind {
#define X(NAME, name, unit, scopes, worse) FIGURE_##NAME,
    FIGURE_KINDS(X)
#undef X
    FIGURE_KIND_COUNT
};

struct figure_type {
    const char *name;
    enum figure_unit unit;
    unsigned scopes;
    int worse;
};

extern const struct figure_type figure_types[FIGURE_KIND_COUNT];

/* Groups of clients have numbers: first those of `load` in the order of the file, then the three
 * clients of `probe`, then the applications. These values are none of those. */
#define GROUP_CLUSTER SIZE_MAX
#define GROUP_EACH    (SIZE_MAX - 1) /* in an expectation: each group that has the figure */
#define GROUP_COMMAND (SIZE_MAX - 2) /* the command after `--` */

struct app_spec;
struct scenario;

size_t scenario_group_count(const struct scenario *s);
/* Returns the name of a group, such as "load-1" or "probe-put"; "" for GROUP_CLUSTER. */
const char *scenario_group_name(const struct scenario *s, size_t group);
/* Returns the application that the group is; NULL: it is none. */
const struct app_spec *scenario_group_app(const struct scenario *s, size_t group);
/* True if `expect` limits how many instances lead at once, or for how long. */
bool app_limits_leader_count(const struct scenario *s, const struct app_spec *app);
/* True if `expect` limits any metric of the application's leaders, or the time without one. */
bool app_has_leader_expectation(const struct scenario *s, const struct app_spec *app);
bool app_limits_leaderless_time(const struct scenario *s, const struct app_spec *app);

#endif

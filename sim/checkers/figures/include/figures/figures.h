/* The figures of a run: what its clients and its operator would have measured. They are a function
 * of the journal alone, so they mean the same on every platform.
 *
 * All are computed for an interval of the timeline. Warm-up and settle phase do not count, except
 * as figure_covers_rest_of_run says.
 *
 * Each has a lower and an upper bound, which whatever was not observed widens; see enum unseen.
 * Only the bounds decide whether a limit is met. A request of the timeline has a result if it has
 * ended by journal_observed_ns; otherwise it is *open*. If an interval reaches the end of the
 * timeline, the upper bound of an outage, or of a time without a leader, a holder or service,
 * includes the rest of it.
 *
 * requests     Requests that a group has sent within the interval. The value leaves out an open
 *              one, unless it has waited longer than every served request of the group in the
 *              interval; then it counts as not served. The upper bound has all.
 * served       The share of these that were acknowledged.
 * latency      The time from the call of a read or write until its answer or the client's timeout.
 *              Refused requests are left out, because a quick error would improve the figure; so
 *              are watches, locks and other requests that wait on purpose. A percentile is the
 *              lowest value that this share of the requests does not exceed (nearest rank).
 *              For a limit, a request that has timed out took longer than it waited, by any amount.
 * longest-write-outage
 *              The longest time in which clients tried to write and no write was acknowledged. It
 *              begins at the last acknowledgement if a write was waiting then, or else at the next
 *              call of a write. It ends at the next acknowledgement; if there is none, when the
 *              last write has failed or the timeline ends. A pause between attempts ends it, too,
 *              unless it is as short as outages.c says. Only the part within the interval
 *              counts. That of the cluster includes all groups and the commands of steps.
 *              A client that waits for a read cannot try its next write. So for groups that write,
 *              a time in which neither their writes nor their linearizable reads were acknowledged
 *              is an outage, too. So is a period of figures/no_space.h, from the first refusal on.
 * elections    How often a member became leader, also by a transfer.
 * time-without-leader
 *              The time in which no leader ran, unpaused, with links in both directions to a quorum
 *              of the newest configuration's voters that run and know no later term.
 * database-bytes
 *              The size in the last metrics, or else in etcd's last answer to a call of Status.
 * database-used-bytes, failed-proposals, pending-proposals, wal-sync-p99, backend-commit-p99
 *              From the metrics of the worst member: the last value, the growth, the highest value,
 *              and the upper bounds of buckets.
 * slow-requests, slow-syncs, late-heartbeats
 *              On etcd: how many such warnings all members have logged.
 * watch-delay  For a group with `watch` and no random kinds: the time from the answer to one of its
 *              puts until a client first has the event; 0 if the event came first. If the client
 *              began to watch after the answer, it counts from then. An event that has not come
 *              counts for the value if it is later than all that came.
 * watch-staleness
 *              For a group with `hold: watch`: the longest time from the answer to a put on the
 *              keys of any group until a client had that put or a later write of its key, by an
 *              event or by reading all keys again; only the upper bound goes beyond the timeline.
 * missed-events
 *              The puts that the watch of the group's worst client has skipped: it is past their
 *              revision without their event, and has not read all keys again instead.
 * losses       How often a client of a group with `hold` lost its lease, lock or leadership, as the
 *              client sees it. Missing if nobody held it during the interval.
 * time-without-holder, longest-without-holder
 *              The sum and the longest of the times from such a loss until any client held it
 *              again. With leases, those of the group's worst client. The time before it is first
 *              held only counts if a fault began or a request failed in it, or if it never is.
 *              Of an application with `leads`, they are the times in which no instance led.
 * most-leaders, time-with-several-leaders
 *              The most instances of an application that led at once, and the time in which more
 *              than one did. On real processes less than 20 ms do not count. After the timeline,
 *              only the times with several leaders count.
 * leader-changes
 *              How often an instance began to lead that was not the last one to do so.
 * calls-served, calls-failed, calls-rejected, calls-in-faults, lost-leases, canceled-watches
 *              Of all instances of an application, as journal/app_requests.h defines them. The
 *              value is the lower bound. A call that waits for another client widens no bound.
 * longest-unserved
 *              The longest outage of one instance's requests and attempts to connect, as for
 *              writes, within a time in which some leader had a quorum. A request that is
 *              refused for its credentials is not served. app_unserved.c explains the upper bound.
 * open-connections
 *              The most connections to members that one instance had at once. A connection counts
 *              from when it is established until the program closes it or exits.
 * watch-lag    The longest time for which one instance lacked a committed change under a prefix
 *              that `holds` declares as a watch or mirror; see app_watch_lag.c.
 *
 * A figure without data, such as the latency of a group that sent nothing, is missing, not 0. */
#ifndef FIGURES_FIGURES_H
#define FIGURES_FIGURES_H

#include "base/array.h"
#include "scenario/figure.h"

struct failure_origin;
struct journal;
struct op;
struct figure_expect;
struct json;

#define FIGURE_UNBOUNDED INT64_MAX

/* What was not observed. */
enum unseen {
    UNSEEN_RESPONSE = 1 << 0, /* to an open request */
    UNSEEN_EVENT = 1 << 1,    /* that a watcher still lacks */
    UNSEEN_RENEWAL = 1 << 2,  /* of a lease whose TTL has run out */
    UNSEEN_RETRY = 1 << 3,    /* after the last failed attempt of an instance */
    UNSEEN_END = 1 << 4,      /* of an outage that outlasts the timeline */
    /* Instead of the others, if all that is missing was begun just now, as in any run with load. */
    UNSEEN_IN_FLIGHT = 1 << 5,
    /* The ones above may still be seen if the run goes on. */
    UNSEEN_SO_FAR = (1 << 6) - 1,
    UNSEEN_BACKOFF = 1 << 6,  /* whether an instance has waited between two attempts */
    UNSEEN_CALLS = 1 << 7,    /* that an instance could not send */
    UNSEEN_TRAFFIC = 1 << 8,  /* on a connection that could not be read */
    UNSEEN_BUCKET = 1 << 9,   /* values beyond the last bucket of a histogram */
    UNSEEN_TERM = 1 << 10,    /* who has led a term that began and ended between two polls */
    UNSEEN_POLL = 1 << 11,    /* when a role changed between two polls */
    UNSEEN_TIMEOUT = 1 << 12, /* how long a request that has timed out would have taken */
    UNSEEN_CANARY = 1 << 13,  /* what happened between two tries, or before the first success */
    UNSEEN_CHANGE = 1 << 14,  /* how a watch would have followed one; the interval has none */
    UNSEEN_WRITES = 1 << 15   /* of a client whose calls are not recorded */
};

struct bounds {
    int64_t lower;
    int64_t upper;   /* may be FIGURE_UNBOUNDED */
    unsigned unseen; /* UNSEEN_…: why they differ; 0 if they do not */
};

struct figure {
    enum figure_kind kind;
    size_t group;  /* see scenario/figure.h */
    int64_t value; /* within the bounds; comparisons of runs use it */
    struct bounds bounds;
    /* Of a latency that timeouts have shortened: its bounds if the requests had been awaited.
     * Otherwise all fields are 0. */
    struct bounds awaited;
};

enum limit_result {
    LIMIT_MET,
    LIMIT_MISSED,
    LIMIT_UNDECIDED
};

/* What one instance adds to a figure of its application, which is that of the worst instance. */
struct instance_figure {
    struct figure figure;
    size_t instance; /* index in journal.instances */
    const char *name;
};

/* Those of the cluster come first, then those of each group. */
struct figures {
    struct mem *mem;
    ARRAY(struct figure) list;
    ARRAY(struct instance_figure) of_instances; /* by group */
};

/* figures.c */
/* Computes the figures for the engine times from `from_ns` to before `to_ns`. The timeline must
 * have ended. Free the result with figures_fini. */
struct figures figures_during(const struct journal *journal, int64_t from_ns, int64_t to_ns);
/* Like figures_during for a run that was cut short, in which the interval would have gone on for at
 * most `rest_ns` (INT64_MAX: no limit). The bounds allow for all that could still happen. */
struct figures figures_so_far(const struct journal *journal, int64_t from_ns, int64_t to_ns,
                              int64_t rest_ns);
/* True if a read or write that was sent before this time is open. */
bool figures_have_open_request(const struct journal *journal, int64_t before_ns);
/* Like figures_during for the whole timeline. There are none if the run ended in the warm-up. */
struct figures figures_of_run(const struct journal *journal);
void figures_fini(struct figures *figures);
/* Returns NULL if the figure is missing. */
const struct figure *figures_find(const struct figures *figures, enum figure_kind kind,
                                  size_t group);
/* True if the clients of the group send what the figure is made of. */
bool figure_fits_group(const struct scenario *s, enum figure_kind kind, size_t group);
/* Returns the group of a request's client; GROUP_CLUSTER for a command. */
size_t request_group(const struct journal *journal, const struct op *op);
/* True if the figure of an interval that ends at `to_ns` also covers the phases after the timeline,
 * because it is about safety. */
bool figure_covers_rest_of_run(const struct journal *journal, enum figure_kind kind, int64_t to_ns);
/* Returns the index of a percentile among `count` sorted values, by nearest rank. */
size_t figures_rank(size_t count, size_t percent);

/* bounds.c */
/* Returns the figure with the bounds that count for this limit. */
struct figure figure_for_limit(const struct figure *figure, const struct figure_expect *limit);
/* A limit is met if each value within the bounds meets it, and missed if none does. */
enum limit_result figure_against(const struct figure *figure, const struct figure_expect *limit);
/* Appends why the bounds differ, as clauses. Returns how to narrow them, or NULL. */
const char *figure_explain_bounds(const struct figure *figure, struct buf *out);

/* causes.c */
/* Appends a line with the parts of a long outage during which the cluster was healthy; one for each
 * group of which many requests have failed, with the most frequent cause; and one if no write was
 * tried while there was no leader. `figures` are those of the whole run. */
void figures_explain(const struct journal *journal, const struct figures *figures, struct buf *out);

/* outage_parts.c */
/* For a write outage between these engine times, appends how long each cause lasted. Otherwise
 * appends nothing. */
const char *figures_explain_outage(const struct journal *journal, const struct figure *figure,
                                   int64_t from_ns, int64_t to_ns, struct buf *out);
/* The same for the requests that were not served, or for the slowest one. */
const char *figures_explain_requests(const struct journal *journal, const struct figure *figure,
                                     int64_t from_ns, int64_t to_ns, struct buf *out);
/* The same for what a request has waited for during most of its time. All three return advice, or
 * NULL. */
const char *figures_explain_request(const struct journal *journal, const char *client,
                                    const struct op *op, struct buf *out);

/* leaders.c */
/* For a figure of an application, appends which instances led in the longest time that counts for
 * it between these engine times. Otherwise appends nothing. */
void figures_explain_leaders(const struct journal *journal, const struct figure *figure,
                             int64_t from_ns, int64_t to_ns, struct buf *out);

/* origin.c */
/* Returns when, between these engine times, the figure got a value that an expectation rejects. */
struct failure_origin figures_origin(const struct journal *journal, const struct figure *figure,
                                     bool is_too_high, int64_t from_ns, int64_t to_ns);

/* app_evidence.c */
/* For a figure of an application's calls that is too high, appends the calls in the origin's
 * interval with their members and errors, and involves these in the origin. */
void figures_explain_calls(const struct journal *journal, const struct figure *figure,
                           struct failure_origin *origin, struct buf *out);

/* text.c */
/* Appends a value for people, with three or four digits: "1.20s", "84.3ms", "99.98%". A share is
 * rounded down, so that "100%" means all. */
void figure_write(enum figure_kind kind, int64_t value, struct buf *out);
/* Appends the bounds, once if they read the same: "98.50% to 100%", "1.20s or more", "3". */
void figure_write_bounds(const struct figure *figure, struct buf *out);
/* The same for a summary of the run, but only the value for UNSEEN_IN_FLIGHT. */
void figure_write_summary(const struct figure *figure, struct buf *out);
/* Appends the name of a figure for programs, with its unit: "latency_p99_ns", "served_ppm". */
void figure_write_key(enum figure_kind kind, struct buf *out);
/* Writes one object: the figures of the cluster, and "groups" with an object for each group. Beside
 * the values of each, "bounds" has their "lower" and "upper" bounds; null: there is none. The
 * "instances" of an application have the same form. */
void figures_json(const struct scenario *s, const struct figures *figures, struct json *j);

#endif

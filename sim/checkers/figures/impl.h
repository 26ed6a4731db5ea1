/* What the files of sim/checkers/figures share. Times are engine times. */
#ifndef FIGURES_IMPL_H
#define FIGURES_IMPL_H

#include "facts/periods.h"
#include "figures/no_space.h"
#include "figures/outcome.h"
#include "journal/journal.h"

/* The figures of an interval while they are computed. The interval lies within the timeline. */
struct measuring {
    const struct journal *journal;
    int64_t from_ns;
    int64_t to_ns;
    struct figures figures;
    bool is_provisional; /* see figures_so_far, also for rest_ns */
    int64_t rest_ns;
};

/* A pause of this length belongs to an outage if a client that keeps sending requests fails again
 * after it. */
#define REPETITION_NS (5 * SEC_NS)
/* More than a run can send, and still small enough to be multiplied by SHARE_WHOLE. */
#define REQUESTS_UNBOUNDED (INT64_C(1) << 40)

/* provisional.c */
/* Returns how many requests a group of `load` or `probe` can send at most in m->rest_ns. */
int64_t later_requests(const struct measuring *m, size_t group);
void widen_for_rest_of_run(const struct measuring *m, struct figure *f);

/* leadership.c: returns how late the journal may learn of a change of roles. */
int64_t roles_delay_ns(const struct journal *journal);

/* figures.c */
/* Adds a figure that is known exactly. */
void figure_add(struct measuring *m, enum figure_kind kind, size_t group, int64_t value);
/* Widens the bounds to the value if necessary. */
void figure_add_bounded(struct measuring *m, enum figure_kind kind, size_t group, int64_t value,
                        struct bounds bounds);
/* Adds an instance's own figure, and raises that of its application to it. */
void figure_add_instance(struct measuring *m, enum figure_kind kind, size_t group, size_t instance,
                         struct bounds bounds);
/* Adds the figures of a group, or of GROUP_CLUSTER, except those that each instance has. */
void measure_group(struct measuring *m, size_t group);
/* Returns how much of the time from `from_ns` to `to_ns` lies within the interval. */
int64_t figure_overlap_ns(const struct measuring *m, int64_t from_ns, int64_t to_ns);
/* True if the wait for the first holder counts in any case: the interval leaves out the start of
 * the timeline, or ends within that wait. */
bool figure_has_first_wait(const struct measuring *m, int64_t held_ns);

/* requests.c */
struct times {
    int64_t *items;
    size_t count;
    size_t cap;
};

void times_sort(struct times *times, struct mem *mem);

/* Durations of which figures are percentiles. Both lists are sorted. */
struct durations {
    struct times ended;
    struct times open;  /* how long each has lasted so far */
    enum unseen unseen; /* what the open ones wait for */
    size_t later;       /* so many more may begin if the run was cut short */
};

/* percentiles.c: adds the figure unless no duration counts for its value. An open one does if it is
 * longer than `patience_ns`. */
void figure_add_percentile(struct measuring *m, enum figure_kind kind, size_t group,
                           const struct durations *d, int64_t patience_ns);
/* The bounds of that figure. At least one duration has to count. */
struct bounds percentile_bounds(const struct measuring *m, enum figure_kind kind,
                                const struct durations *d);
/* requests.c */
/* False if the request is open. */
bool request_ended(const struct journal *journal, const struct op *op);
/* Returns when the request has ended, at the latest journal_observed_ns. */
int64_t request_end_ns(const struct journal *journal, const struct op *op);
bool request_is_served(const struct journal *journal, const struct op *op);
/* Returns how long the slowest served request of the group in the interval took. */
int64_t request_patience_ns(const struct measuring *m, size_t group);
/* True if the request is one of the group's `requests`. */
bool request_counts(const struct measuring *m, const struct op *op, size_t group,
                    int64_t patience_ns);
/* False for a failed command to chosen members, such as a write to an isolated leader, if clients
 * whose requests are not in the journal may have been served by the others. */
bool request_shows_cluster(const struct journal *journal, const struct op *op);
void measure_requests(struct measuring *m, size_t group);
void measure_write_outage(struct measuring *m, size_t group);

/* outages.c */
/* A time in which a client has waited for a response. */
struct attempt {
    int64_t from_ns;
    int64_t to_ns;
    bool served;
    bool repeats; /* its client sends requests all the time, unlike the command of a step */
};

struct attempt_list {
    struct attempt *items;
    size_t count;
    size_t cap;
};

/* A time in which attempts were made and none was served. */
struct outage {
    int64_t from_ns;
    int64_t to_ns;
    size_t group; /* or GROUP_CLUSTER; the group after the last one is the commands of steps */
    bool is_of_writes;
};

static inline int64_t outage_ns(const struct outage *outage)
{
    return outage->to_ns - outage->from_ns;
}

/* Returns the times of the longest outage within the interval. Frees the list. */
struct outage longest_outage(const struct measuring *m, struct attempt_list *attempts);
/* If an outage goes on at the end of the timeline, raises the upper bound to its whole length. The
 * attempts reach until journal_observed_ns. Frees the list. */
void add_last_outage(const struct measuring *m, struct attempt_list *attempts, struct bounds *b);
/* requests.c: like longest_outage for writes, without the times in which the database was out of
 * space. */
struct outage longest_write_outage(const struct measuring *m, size_t group);

/* no_space.c: like no_space_of, as if the timeline had ended at this time. */
struct no_space no_space_until(const struct journal *journal, int64_t until_ns);

/* waiting.c */
/* True if clients send random requests, some of which are invalid on purpose or make those of other
 * clients invalid: they compact, revoke leases and switch authentication on. */
bool requests_are_random(const struct journal *journal);
/* True for a request of such a run that a working cluster has rejected for what it asked. */
bool request_was_invalid(const struct op *op);
/* Returns the longest time in which no call of one group was served; GROUP_CLUSTER: there were no
 * calls. */
struct outage longest_group_outage(const struct journal *journal);
const char *waiting_group_name(const struct journal *journal, size_t group);
/* Sets the longest time for which a group of clients has waited in vain, and that group. */
void find_longest_wait(const struct journal *journal, const struct figures *figures,
                       struct run_outcome *o);

/* server.c */
void measure_server(struct measuring *m);

/* watch_delay.c */
void measure_watch_delay(struct measuring *m, size_t group);

/* watch_staleness.c */
void measure_watch_staleness(struct measuring *m, size_t group);

/* lost_writes.c: sets o->lost_writes if it can be told. HARM_UNSAFE has to be known. */
void count_lost_writes(const struct journal *journal, struct run_outcome *o);

/* command_losses.c: adds to the losses of the clients. */
void count_command_losses(const struct journal *journal, struct run_outcome *o);

/* command_watches.c: returns the longest time for which the watch of a step has lacked a put. */
int64_t command_watch_delay_ns(const struct journal *journal);

/* holding.c */
void measure_holding(struct measuring *m, size_t group);

/* leaders.c: the group has to be an application. */
void measure_leaders(struct measuring *m, size_t group);
/* Returns the time that figures_explain_leaders names, with its instances; zeros: there is none. */
struct failure_origin leaders_origin(const struct measuring *m, const struct figure *figure);

/* app_unserved.c */
struct intervals {
    struct measuring *items;
    size_t count;
    size_t cap;
};

/* Returns the parts of the interval in which a leader had a quorum. The caller frees the items. */
struct intervals serving_periods(const struct measuring *m);
/* The same as periods. */
struct periods serving_times(const struct measuring *m, struct mem *mem);
/* Returns the longest time within a serving period in which one instance was not served. */
struct bounds app_unserved(const struct measuring *period, const struct app_requests *requests);
/* Like add_last_outage for one instance, if the serving period reaches the end of the timeline. */
void app_add_last_unserved(const struct measuring *period, const struct app_requests *requests,
                           struct bounds *b);
/* True if the instance may have had calls within the interval that it had no connection for. */
bool app_may_have_unsent_calls(const struct measuring *m, const struct app_requests *requests);

/* bounds.c */
/* Returns UNSEEN_IN_FLIGHT if the longest open wait is so short, and otherwise `unseen`. */
unsigned unseen_after(int64_t waited_ns, enum unseen unseen);
/* For a period that goes on at the end of the timeline and is over at `over_ns` (INT64_MAX: never).
 * `counted_ns` is what the figure has with the part of it within the interval. Raises the upper
 * bound to that plus the rest, if the interval reaches the end. */
void add_rest_of_period(const struct measuring *m, int64_t counted_ns, int64_t over_ns,
                        struct bounds *b);
/* Returns the longest time for which a client may have been unserved by the less
 * favourable bounds, in a run whose outcome is otherwise good. */
int64_t worst_case_unserved_ns(const struct journal *journal, const struct figures *figures);

/* app_watch_lag.c and app_connections.c. An explanation names the instance with the figure's value,
 * and returns when it got that. */
void measure_watch_lag(struct measuring *m, size_t group);
/* Returns the lag for the outcome, in which a move does not cost more than staying would have. */
int64_t app_rated_watch_lag_ns(const struct journal *journal, size_t group, int64_t harmless_ns);
struct failure_origin explain_watch_lag(const struct measuring *m, const struct figure *figure,
                                        struct buf *out);
void measure_app_connections(struct measuring *m, size_t group);
struct failure_origin explain_app_connections(const struct measuring *m,
                                              const struct figure *figure, struct buf *out);

/* app_moves.c */
/* True if a member has canceled or refused the request's watch at `time_ns`, for want of a leader
 * or as compacted, and the instance has replaced it by `due_ns`. */
bool app_watch_has_moved(const struct app_requests *all, size_t request, const char *error,
                         int64_t time_ns, int64_t due_ns);
/* Returns how many canceled watches of the group were not replaced in time. */
int64_t app_harmful_cancellations(const struct journal *journal, size_t group, int64_t harmless_ns);
/* Returns `serving` without the grace period of each moved watch. That period begins when the old
 * member has a leader again, and applies only if the instance creates its new watch within it. */
struct periods app_times_outside_moves(const struct journal *journal,
                                       const struct app_requests *all,
                                       const struct periods *serving, int64_t harmless_ns,
                                       struct mem *mem);

/* app_calls.c: the group has to be an application or GROUP_COMMAND. */
struct instances {
    const struct instance_view *items;
    size_t count;
};

struct instances all_instances_of(const struct journal *journal, size_t group);
/* Returns none if their calls are not known. */
struct instances known_instances_of(const struct journal *journal, size_t group);
void measure_app_calls(struct measuring *m, size_t group);
/* Returns the upper bound of its longest-unserved, without what follows the timeline. */
int64_t app_most_unserved_ns(const struct journal *journal, size_t group);
/* Returns how many of its calls were rejected for their credentials. */
int64_t app_denied_calls(const struct journal *journal, size_t group);
/* True if its calls failed or were denied again and again, for longer than this, while a leader had
 * a quorum. */
bool app_calls_keep_failing(const struct journal *journal, size_t group, int64_t harmless_ns);

/* Returns the instances whose calls make up the figure: for longest-unserved, those that waited so
 * long. */
uint64_t app_instances_behind(const struct measuring *m, const struct figure *figure);
/* For `outcome: applications`: drops the harms to members and other clients. Returns false, and
 * keeps them, if a safety rule was broken or no call of an application is known to be served. */
bool keep_harms_of_applications(const struct figures *figures, struct run_outcome *o);

/* canary_outages.c */
bool group_has_canary(const struct journal *journal, size_t group);
/* Raises the bounds of the group's longest-unserved to those of its canary, if it has one. With
 * `has_rest`, the upper bound includes the rest of an outage that outlasts the timeline. */
void canary_add_unserved(const struct measuring *m, size_t group, bool has_rest, struct bounds *b);
/* Appends the failure of the canary, if that has given the figure its value. */
void canary_explain(const struct measuring *m, const struct figure *figure,
                    struct failure_origin *origin, struct buf *out);

/* leadership.c */
/* From `time_ns` on, this member leads a quorum; SIZE_MAX: none does. */
struct reign {
    int64_t time_ns;
    size_t leader;
};

struct reigns {
    struct reign *items; /* in the order of time; the first begins before the run */
    size_t count;
    size_t cap;
};

/* The caller frees `items` with the journal's `mem`. */
struct reigns reigns_of(const struct journal *journal);
/* True if both members have links to each other in this sample. */
bool sample_connects(const struct oracle_sample *sample, size_t a, size_t b);
void measure_leadership(struct measuring *m);

/* wait_causes.c */
enum cause {
    CAUSE_NO_QUORUM,
    CAUSE_NO_LEADER,
    /* With the following ones, the cluster as a whole may be healthy. */
    CAUSE_VOTES_RETRANSMIT,
    CAUSE_PEERS_RETRANSMIT,
    CAUSE_CLIENT_RETRANSMITS,
    CAUSE_UNREACHABLE,
    CAUSE_BACKOFF,
    CAUSE_NO_CONNECTION,
    CAUSE_PAUSED,
    CAUSE_DOWN,
    CAUSE_CUT_OFF,
    CAUSE_DISK,
    CAUSE_CLIENT_LINK,
    CAUSE_DEFRAGMENTS,
    /* The following ones do not explain why a request has failed. */
    CAUSE_OLD_REQUEST,
    CAUSE_ERROR, /* requests end with an error instead of waiting */
    CAUSE_NO_REQUEST,
    CAUSE_NO_WRITE,
    CAUSE_UNKNOWN
};

struct wait_cause {
    enum cause kind;
    uint64_t members; /* that its words name */
};

/* What wait_cause_at looks up. */
struct wait_causes {
    const struct journal *journal;
    struct reigns reigns;
    ARRAY(size_t) logins;     /* indexes of the calls of Authenticate that were sent */
    ARRAY(size_t) defrags;    /* likewise, of Defragment */
    struct periods *silences; /* for each pair; see retransmissions.c */
};

/* How long each kind of cause has lasted, in the order in which they first came. */
struct wait_parts {
    struct wait_part {
        struct wait_cause cause;
        int64_t ns;
        const struct call *failed; /* of CAUSE_ERROR, which has a part for each error */
    } * items;
    size_t count;
    size_t cap;
};

void wait_causes_init(struct wait_causes *causes, const struct journal *journal);
void wait_causes_fini(struct wait_causes *causes);
/* Returns why the call was not served at this time; with NULL, why nothing was. Lowers *until_ns to
 * the first later time at which the cause may change. */
struct wait_cause wait_cause_at(const struct wait_causes *causes, const struct call *call,
                                int64_t time_ns, int64_t *until_ns);
/* Returns NULL if there is none, or if it needs more than the cause. */
const char *wait_cause_advice(const struct journal *journal, struct wait_cause cause);
void wait_parts_add(struct wait_parts *parts, struct mem *mem, struct wait_cause cause, int64_t ns);
/* Appends words that follow "the failed requests", or else a duration. */
void wait_cause_write(const struct journal *journal, struct wait_cause cause, bool of_requests,
                      struct buf *out);

/* retransmissions.c */
void retransmissions_init(struct wait_causes *causes);
void retransmissions_fini(struct wait_causes *causes);
/* Returns those of `others` with which the member has a connection that waits for a retransmission.
 * TCP_NO_MEMBER stands for all clients. Lowers *until_ns to the next change. */
uint64_t retransmissions_at(const struct wait_causes *causes, size_t member, uint64_t others,
                            int64_t time_ns, int64_t *until_ns);

/* outage_parts.c */
/* Appends a line with the parts of the outage, unless the lack of a quorum or leader explains it.
 */
void outage_summarize(const struct wait_causes *causes, const struct outage *outage,
                      struct buf *out);

#endif

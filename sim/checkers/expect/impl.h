/* What the files of sim/checkers/expect share. */
#ifndef EXPECT_IMPL_H
#define EXPECT_IMPL_H

#include "expect/expect.h"
#include "facts/failure_details.h"
#include "facts/queries.h"
#include "facts/requests.h"
#include "journal/rule_results.h"

#define ATTEMPTS_MIN    3
#define REQUEST_CHANCES 5            /* in one run */
#define RETRY_NS        (5 * SEC_NS) /* after a fault, in which it may still explain a failure */

/* cut_run.c */
/* The part of an interval that the run has covered. A time that is not known is NEVER_NS. */
struct span {
    int64_t from_ns;
    int64_t to_ns;
    int64_t rest_ns; /* at most so much more belongs to it in the whole run; INT64_MAX: no limit */
};

/* True if the timeline would have gone on. A run may also be cut short after its timeline. */
bool timeline_is_cut(const struct journal *journal);
struct span span_of_timeline(const struct journal *journal);
/* Returns when the interval begins. One that begins with a step includes the work of that step. */
int64_t interval_from_ns(const struct journal *journal, const struct interval_expect *e);
struct span span_of_interval(const struct journal *journal, const struct interval_expect *e);
/* True if the whole run has no further request or response for this span. */
bool span_is_final(const struct journal *journal, const struct span *span);
/* True if neither the count nor any higher one meets the limit. */
bool is_exceeded_for_good(const struct compare *limit, int64_t count);

/* downtime.c */
struct figure;

/* A time without service that the requests do not show, and that may exceed a limit. */
struct downtime_result {
    bool is_found;
    bool is_proven; /* it does exceed the limit */
    const char *got;
    struct explanation explained;
    struct failure_origin origin;
};

/* Finds nothing unless the figure is an outage or a share, or if it misses the limit by itself. */
struct downtime_result downtime_against_limit(struct journal *journal,
                                              const struct figure_expect *e, const struct figure *f,
                                              int64_t from_ns, int64_t to_ns);
/* True if the cluster is still unable to serve, and the limit is met if it recovers soon. */
bool downtime_awaits_end(const struct journal *journal, const struct figure_expect *e,
                         const struct figure *f, int64_t from_ns, int64_t to_ns);
/* For `must`, by which each request has to be served within `limit_ns`. */
struct downtime_result downtime_against_demand(struct journal *journal, enum service service,
                                               int64_t limit_ns, int64_t from_ns, int64_t to_ns);
/* For `cannot`: finds a time in which the cluster was healthy, and no client tried. */
struct downtime_result uptime_against_demand(struct journal *journal, enum service service,
                                             int64_t from_ns, int64_t to_ns);

/* evidence.c */
/* Leaves it to the campaign to require that some run has seen `what`. */
void add_evidence(struct journal *journal, const char *what, bool is_seen, size_t chances);
/* Follows "no request succeeded" if only requests that prepare others did. */
#define EXCEPT_PREPARATIONS " apart from authentication or /version"
/* Makes the run undecided, because no request of this kind has succeeded. */
void fail_unserved(struct journal *journal, const char *kind, struct position at, const char *what,
                   const char *error);

/* unserved_suite.c: for a command after `--` that has exited with 0. */
void check_suite(struct journal *journal, const struct instance_view *suite);
/* Returns a clause for a program that has never connected, if `localhost` has no effect; or "". */
const char *localhost_hint(const struct journal *journal);

/* unserved_loads.c */
void check_load_groups(struct journal *journal);

/* app_holdings.c */
void check_application_holdings(struct journal *journal);
/* True if that check has failed because the instance lacks a watch, or unless `is_of_watch` a
 * leased key. */
bool holds_has_reported_loss(struct journal *journal, size_t instance, bool is_of_watch);

/* app_canaries.c */
void check_application_canaries(struct journal *journal);

/* app_leaders.c */
/* Fails the run if two instances have led at once, and no expectation is about that. */
void check_single_leaders(struct journal *journal);
void check_application_leaders(struct journal *journal, const struct app_spec *app);

/* app_evidence.c */
/* True if a fault lasts at this time, or has ended at most `margin_ns` before. */
bool is_near_fault(const struct journal *journal, int64_t time_ns, int64_t margin_ns);
/* Makes a run undecided, because its faults cannot have had an effect. */
void fail_unmet(struct journal *journal, const char *text, const char *advice);
void check_application_evidence(struct journal *journal);
/* True for a recorded run, whose steps may have been drawn, unless it has failed under this rule.
 */
bool recording_is_exempt(const struct journal *journal, enum rule_name rule);
/* True if the seed has chosen faults, so that only a campaign can require them to meet something.
 */
bool faults_are_drawn(const struct journal *journal);

/* intervals.c */
void fail_open_interval(struct journal *journal, const struct interval_expect *e);

/* relays.c: adds each relay that has tested nothing to the steps that were not done. */
void note_untested_relays(const struct facts *facts);

/* absent_keys.c */
void check_absent_keys(struct journal *journal);

/* steps.c */
/* Returns the last call of the step's command; NULL: it has made none. */
const struct call *step_last_call(const struct journal *journal, const struct step_record *st);
/* Explains why a request of this client has failed or was late. */
struct explanation explain_unserved(struct journal *journal, const char *client,
                                    const struct op *op);
/* Returns by how much a client may overstate the duration of its request. */
int64_t client_slack_ns(const struct journal *journal);

/* end_state.c: checks `lost` of the expectations `at: end`, when the run is over. */
void check_expected_losses(struct journal *journal);

#endif

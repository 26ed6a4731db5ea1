/* Names the known bugs of etcd among the failures of a run. */
#ifndef ETCD_BUGS_RECOGNISE_H
#define ETCD_BUGS_RECOGNISE_H

#include "facts/failure_details.h"
#include "facts/flags.h"
#include "facts/queries.h"
#include "facts/requests.h"
#include "journal/incident.h"
#include "journal/member_state.h"
#include "journal/rule_results.h"
#include "responses/responses.h"
#include "rules/bugs.h"

/* etcd_bugs.c */
/* Adds the incidents that follow from the faults and roles in the journal. */
void etcd_add_incidents(const struct facts *facts);
/* Gives the failures from this index on, other than those of answers, their known bugs. */
void etcd_name_failures(struct journal *journal, size_t first);
/* True if the run has the bug progress-before-events, and the client of the request has got a
 * notification of that kind between the revision that it has missed and the next one that it got.
 */
bool etcd_explains_gap(struct journal *journal, const struct op *op, revision_t missed,
                       revision_t next);

/* etcd_signatures.c */
struct responses_finding;
/* True if etcd_name_failures will give the failure of this finding a known bug. */
bool etcd_has_sign(struct journal *journal, const struct responses_finding *finding);

/* etcd_divergences.c */
/* Returns the known bug that has made members differ; NULL: they do not, or for another reason. */
const struct responses_split *etcd_split(const struct facts *facts);

/* etcd_calls.c */
/* Returns the bug by which a healthy member has failed a health check between the times. */
struct bug_match etcd_match_failed_health(struct journal *journal, size_t member, int64_t from_ns,
                                          int64_t to_ns);

/* etcd_audit.c */
struct bug_match etcd_match_difference(struct journal *journal, const struct state_difference *d);

#endif

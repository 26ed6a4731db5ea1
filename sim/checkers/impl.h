/* The checkers of this folder, which give the calls of a run to the checker of answers. */
#ifndef CHECKERS_IMPL_H
#define CHECKERS_IMPL_H

#include "facts/failure_details.h"
#include "facts/flags.h"
#include "facts/queries.h"
#include "facts/requests.h"
#include "journal/incident.h"
#include "journal/rule_results.h"
#include "responses/responses.h"
#include "rules/bugs.h"

/* responses_input.c */
void check_histories(const struct facts *known);
/* Fails the run if check_histories could not order the answers. */
void check_undecided(const struct facts *known);

/* backups.c */
void check_backups(const struct facts *facts);
/* Calls epochs_correct, and reads the backups of those epochs whose first revision stays in doubt.
 */
void check_find_epoch_starts(struct journal *journal);

/* checkers.c */
void checkers_after_timeline(const struct facts *facts);
void checkers_after_run(const struct facts *facts);

/* client_checks.c */
void check_client_checks(const struct facts *facts);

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

/* final_losses.c */
void check_final_losses(const struct facts *facts);

/* final_state.c */
void check_final_state(const struct facts *facts);

/* http_responses.c */
void check_http_responses(const struct facts *facts);

/* retried_calls.c */
void check_repeats(const struct facts *facts);

/* resumed_watches.c */
void check_resumed_watches(const struct facts *facts);

/* etcdctl.c */
void check_etcdctl(const struct facts *facts);

/* proxy_cache.c */
void check_proxy_cache(const struct facts *facts);

#endif

/* The phases that runs on all systems have. sim/systems/phases.c has their order. */
#ifndef PHASES_PHASES_H
#define PHASES_PHASES_H

#include "systems/phase.h"
#include "timeline/timeline.h"

/* settle.c */
/* Reads the keys for which the scenario has expectations at the end of the timeline. */
void phase_read_expected_keys(const struct phase_host *host);
/* Ends the faults, and requires the cluster to make progress. */
void phase_settle(const struct phase_host *host);
/* Ends the recovery without a quorum if a runbook's settings rule out any leader. The rules about
 * runbooks then fail, and none about etcd's progress. */
void settle_drop_if_misconfigured(struct timeline *t);
/* Returns how long the settle phase may take. The default grows for members that are far apart. */
int64_t settle_limit_ns(const struct timeline *t);
/* Lets time pass until the run is told to stop, or that limit is over. It counts from `began_ns`,
 * or from the end of the last wait for a TCP retransmission. */
void phase_await_recovery(const struct phase_host *host, int64_t began_ns);

/* pods.c */
/* Ends the faults, and requires each pod to serve. */
void phase_await_pods(const struct phase_host *host);
void phase_count_clusters(const struct phase_host *host);

/* applications.c */
/* Finds the instances that have not recovered, so that the settle phase keeps them running. */
void phase_find_cut_off_instances(const struct phase_host *host);
/* Waits for `finally`, for the command after `--`, for those instances, for takeovers and for the
 * instances to exit. */
void phase_finish_applications(const struct phase_host *host);

/* backups.c */
/* Records the backups that a runbook has left, and the keys of the members of a new cluster. */
void phase_survey_backups(const struct phase_host *host);

/* survey.c */
/* Waits until the members of a run with a runbook serve, and records those that do. */
void phase_survey_members(const struct phase_host *host);
/* Returns why the member's peers refuse it, by its log; NULL: that shows no refusal. */
const char *survey_hindrance(const struct member *m);
/* `committed` is the index up to which a member has to have caught up. */
struct member_survey survey_of(const struct journal *journal, index_t committed);

/* states.c */
struct cluster_state;
/* Records the state after a runbook or an upgrade, if there is one from before it. */
void phase_read_state_after(const struct phase_host *host);
/* Waits for a moment if a database file lags behind its member. */
void phase_read_state(const struct phase_host *host, struct cluster_state *state, uint64_t serving);

/* runbook_trial.c */
/* Sends a put to each voter that a runbook has left, and after a success reboots the members. */
void phase_try_runbook_result(const struct phase_host *host);

#endif

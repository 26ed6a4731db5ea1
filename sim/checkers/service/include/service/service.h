/* The checkers of being served: calls, refusals, elections, leaders and members. They ask `facts`
 * who was troubled when. */
#ifndef SERVICE_SERVICE_H
#define SERVICE_SERVICE_H

#include "facts/facts.h"

/* service.c; the state of the checkers that follow a run, and stop it at their first failure */
struct service_checkers;

struct service_checkers *service_new(struct facts *facts);
/* To be called after facts_observed. */
void service_observed(struct service_checkers *checkers, const struct member_view *m,
                      const struct obs_event *e);
/* Calls facts_look, and checks what is due before and after it. */
void service_look(struct service_checkers *checkers, bool faults);

/* step_down.c */
/* To be called when processes, links or configurations have changed; when a member's role has; and
 * at the end of the timeline. */
void step_down_update(struct service_checkers *checkers);
void step_down_end(struct service_checkers *checkers, const struct member_view *m);
void check_step_downs(struct service_checkers *checkers);

/* data_dirs.c: to be called when the state of polled members has changed. */
void check_polled_forces(struct service_checkers *checkers);

/* promotions.c */
/* To be called after facts_finish. */
void check_promotions(const struct service_checkers *checkers);

/* upkeep.c: to be called with each event of the built-in server, and after all other checkers. */
void upkeep_observed(struct service_checkers *checkers, const struct member_view *m,
                     const struct obs_event *e);
void check_upkeep(const struct service_checkers *checkers);

/* epoch_isolation.c: to be called when the role or the leader of a member has changed. */
void check_epochs_apart(struct journal *journal, const struct member_view *m);

/* flag_effects.c */
void check_flag_effects(const struct facts *facts);

/* exits.c; `expected` is true if a step expects this end. */
void check_exit(struct journal *journal, const struct member_view *m, bool expected);
void check_races(const struct facts *facts);

/* The checkers of a whole timeline or run. Each has a file of its own. */
void check_admission(const struct facts *facts);
void check_alarm_members(const struct facts *facts);
void check_broken_calls(const struct facts *facts);
void check_enforced(const struct facts *facts);
void check_etcd_storage(const struct facts *facts);
void check_member_answers(const struct facts *facts);
void check_open_calls(const struct facts *facts);
/* Checks the requests from this index on, up to one that fails. Returns the index after that. */
size_t check_predictions(const struct facts *facts, size_t first);
void check_reconnects(const struct facts *facts);
void check_refusals(const struct facts *facts);
void check_stable_leaders(const struct facts *facts);
void check_strict_check(const struct facts *facts);
void check_transfers(const struct facts *facts);
void check_unanswered(const struct facts *facts);
void check_warnings(const struct facts *facts);
void check_written_files(const struct facts *facts); /* upkeep.c */

#endif

/* The checkers of being served: calls, refusals, elections, leaders and members. They ask `facts`
 * who was troubled when. */
#ifndef SERVICE_SERVICE_H
#define SERVICE_SERVICE_H

#include "facts/facts.h"
#include "systems/checker.h"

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

/* exits.c; `expected` is true if a step expects this end. */
void check_exit(struct journal *journal, const struct member_view *m, bool expected);

/* availability.c */
/* Checks the requests from this index on, up to one that fails. Returns the index after that. */
size_t check_predictions(const struct facts *facts, size_t first);

#endif

/* When steps fire, which members they mean, and what they do. */
#ifndef TIMELINE_STEPS_IMPL_H
#define TIMELINE_STEPS_IMPL_H

#include "base/duration.h"
#include "timeline/delegates.h"
#include "timeline/endpoints.h"
#include "timeline/timeline.h"

/* The default of `within` for what a `start` expects, unless the timeline ends earlier. */
#define START_WATCH_NS (5 * SEC_NS)

/* random_start.c */
/* True if the `start` step still makes sense: the member was added and does not run, and may lose
 * its data if the step replaces it. */
bool drawn_start_prepare(struct timeline *t, size_t index);
/* False if the records would lead to the new address of a member that has not moved there. */
bool drawn_records_fit(const struct timeline *t, const struct dns_list *dns);

/* step.c */
void steps_make(struct timeline *t, size_t room);
void steps_begin(struct timeline *t);
/* Sets the trigger of a step that has a time of its own, as the beginning of the timeline does. */
void step_schedule(struct timeline *t, size_t index);
/* To be called when a fault that the step began for a limited time has ended. */
void step_undone(struct timeline *t, size_t index);
/* Leaves out a step of a recorded run that makes no sense any more, and says so in the output. */
void step_skip(struct timeline *t, size_t index);
/* Lets the steps go on that wait for one whose fault has not happened. */
void step_pass_over(struct timeline *t, size_t index);
/* Restarts the time for which a timeline without `until` waits for its next step. */
void steps_limit_standstill(struct timeline *t);
/* Limits the time for which a timeline without `until` waits for the members that a step stops. */
void step_limit_stop(struct timeline *t, size_t index);
/* Records the final result of the command, process or condition of a step, to be checked. */
void step_conclude(struct timeline *t, size_t index);
/* To be called when the step has started the member. With `expect`, the step is concluded when the
 * member ends or the time limit is over. */
void step_watch_start(struct timeline *t, size_t index, const struct member *m);
/* Ends a timeline without `until` in which a step has failed without finishing, and all remaining
 * steps wait for that one. */
void steps_stop_if_blocked(struct timeline *t);

/* not_done.c */
/* Lists a step of the file, or a literal one, as not done; `why` follows its title. Does nothing
 * for a step that the run has added by itself, and then returns NULL instead of the entry. */
struct not_done *step_not_done(struct timeline *t, size_t index, enum not_done_kind kind,
                               const char *why);
/* Tells whoever has asked for a literal step why it was not carried out. */
void step_refuse(struct timeline *t, size_t index, const char *why);
/* To be called when a member has crashed at the place that a step has named. */
void steps_note_trapped(struct timeline *t, const struct member *m);

/* backup.c */
void backup_step_begin(struct timeline *t, size_t index);

/* action.c */
void action_do(struct timeline *t, size_t index);
void action_undo(struct timeline *t, size_t index);
/* Ends what the step has begun, as `heal` does. It starts and resumes no member. */
void action_end(struct timeline *t, size_t index);
/* Stops, crashes or pauses these members for the step. action_members_ended follows when their
 * processes have ended. */
void action_end_members(struct timeline *t, size_t index, uint64_t set);
void action_members_ended(struct timeline *t, size_t index);

/* member_sets.c */
/* Returns the members that run, or whose pod is starting them. */
uint64_t members_up(const struct timeline *t);
/* Returns the members that run or belong to the cluster. One that was added counts once it has run;
 * with `unstarted`, at once. */
uint64_t members_present(const struct timeline *t, bool unstarted);
/* Return the members that a scenario means by words such as `leader` or `majority`; bit i is member
 * i. */
uint64_t who_resolve(const struct timeline *t, const struct who *who);
uint64_t whos_resolve(const struct timeline *t, const struct who_list *list);
/* Returns the names of the members in a set, such as "n1, n2". */
const char *members_named(struct timeline *t, uint64_t set);

/* restart.c */
void restart_begin(struct timeline *t, size_t index);
/* To be called when the members that the step has taken down have ended. */
void restart_ended(struct timeline *t, size_t index);
/* Goes on with a rolling restart whose member has joined. */
void restart_look(struct timeline *t, size_t index);

/* step_results.c */
/* Replaces the step's placeholders for results of other steps in the texts. Returns false, with the
 * reason in the step's record, if a value is not known. */
bool results_fill(struct timeline *t, size_t index, const char **texts, size_t count);
/* Gives the step's record its expectations for this server, with the present values of their
 * placeholders. */
void expect_fill(struct timeline *t, size_t index);

/* condition.c */
/* Evaluates a condition. Events and lines count from `since_ns` on. */
bool predicate_holds(struct timeline *t, const struct predicate *p, int64_t since_ns);
/* True if the condition of some step depends on the number of disk requests. */
bool predicates_ask_disks(const struct timeline *t);

#endif

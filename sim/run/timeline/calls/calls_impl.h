/* The steps and conditions that concern single calls of applications. */
#ifndef TIMELINE_CALLS_IMPL_H
#define TIMELINE_CALLS_IMPL_H

#include "timeline/delegates.h"
#include "timeline/endpoints.h"
#include "timeline/timeline.h"

/* call_steps.c */
void call_steps_make(struct timeline *t);
void call_step_begin(struct timeline *t, size_t index);
/* To be called when the timer `late` of an armed step fires. */
void call_step_late(struct timeline *t, size_t index);
void call_step_end(struct timeline *t, size_t index);
/* Returns a time before which a step with this action, armed at `armed_ns`, has had no effect. Some
 * step must have been armed all the while. */
int64_t call_step_idle_ns(const struct timeline *t, const struct call_action *a, int64_t armed_ns);
/* To be called when another step at a call has replaced one that has had no effect yet. */
void call_step_renew(struct timeline *t, size_t index);

/* call_conditions.c */
/* Begins to note the calls that the condition names. `p` may be NULL. */
void call_conditions_add(struct timeline *t, const struct predicate *p);
void call_conditions_remove(struct timeline *t, const struct predicate *p);
/* To be called before the process starts. */
void call_conditions_follow(struct app_process *process);
bool call_came_since(const struct timeline *t, const struct predicate *p, int64_t since_ns);

#endif

/* The commands that steps run, and their results. */
#ifndef TIMELINE_COMMANDS_IMPL_H
#define TIMELINE_COMMANDS_IMPL_H

#include "timeline/delegates.h"
#include "timeline/endpoints.h"
#include "timeline/timeline.h"

/* command.c */
void ctl_do(struct timeline *t, size_t index);
void ctl_hosts_make(struct timeline *t);
/* Returns the members that a command asks without `via`: all that run, except learners; if there is
 * none, those that are listed or were started before. */
uint64_t ctl_default_members(const struct timeline *t);
/* Returns the text with the present values of placeholders such as ${n1.id}. */
const char *members_fill(struct timeline *t, const char *text);

/* command_routes.c: the steps `ctl-via` */
/* Returns the members that the command of the step may ask now. */
uint64_t command_members(const struct timeline *t, size_t index);
/* If the step is a command that has to wait, sets its trigger again and returns true. */
bool command_defer(struct timeline *t, size_t index);
/* If the step waits for a condition while a command above it waits, gives it its time again after
 * that command, and returns true. */
bool command_extends_wait(struct timeline *t, size_t index);

/* command_result.c */
/* Records what the command of a step has done. `result` is what it printed. */
void command_ended(struct timeline *t, const struct step_state *st, const char *result);
enum load_outcome command_call_outcome(struct timeline *t, const struct call *call);

/* command_gaps.c */
/* Lists a written command that has sent no request, or has had no effect. `error` is NULL unless it
 * has failed. */
void command_note_gap(struct timeline *t, const struct step_state *st, const char *error);

/* offline_tools.c: the tools of an unmodified server */
/* Returns which command of a tool the step is. Its `line` must have been read. */
enum tool_command tool_of_step(const struct timeline *t, size_t index);
/* Returns why the tool must not start; NULL: it may. */
const char *tool_obstacle(struct timeline *t, size_t index, enum tool_command tool,
                          const struct task_start *start);
/* Like cluster_start_command, on the node of the step. */
bool tool_launch(struct timeline *t, size_t index, enum tool_command tool, uint64_t via,
                 struct task_start start);

#endif

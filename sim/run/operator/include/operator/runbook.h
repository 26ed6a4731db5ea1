/* The command after `--` as a runbook: a script that operates the cluster. This module records its
 * commands in journal.runbook, and injects faults at them. */
#ifndef OPERATOR_RUNBOOK_H
#define OPERATOR_RUNBOOK_H

#include "timeline/timeline.h"

/* attempts.c */
void runbook_attach(struct timeline *t);
/* Kills a runbook that still runs. To be called at the end of any timeline. */
void runbook_end(struct timeline *t);

/* adoption.c */
/* Replaces the fault with which the timeline ends by that of `other`, which is otherwise the same
 * scenario as `own`, that of the run. Such a fault is a step that waits for a command, and at most
 * one step after it. Returns false if a run of `other` could have differed by now. */
bool runbook_adopt_fault(struct timeline *t, struct scenario *own, const struct scenario *other);

/* slow_starts.c */
/* To be called after each event. */
void runbook_look(struct timeline *t);

/* commands.c. These do nothing in a run without a runbook. */
/* To be called right before a start that a command asks for. Returns false if a fault makes it
 * fail: the caller then acts as if etcd had exited with 1 at once. */
bool runbook_note_start(struct timeline *t, size_t member);
/* To be called right before a command's signal ends a running member. */
void runbook_note_stop(struct timeline *t, size_t member);

/* processes.c */
/* To be called when a process asks systemd to start, stop or signal a unit. What systemd then does
 * belongs to the command of that process. */
void runbook_note_order(struct timeline *t, const struct task *task, int process);

#endif

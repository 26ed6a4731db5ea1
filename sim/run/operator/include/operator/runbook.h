/* The command after `--` as a runbook: a script that operates the cluster. This module records its
 * commands in journal.runbook, and injects faults at them. */
#ifndef OPERATOR_RUNBOOK_H
#define OPERATOR_RUNBOOK_H

#include "timeline/timeline.h"

/* attempts.c */
void runbook_attach(struct timeline *t);
/* Kills a runbook that still runs. To be called at the end of any timeline. */
void runbook_end(struct timeline *t);

/* commands.c. These do nothing in a run without a runbook. */
/* To be called right before a start that a command asks for. Returns false if a fault makes it
 * fail: the caller then acts as if etcd had exited with 1 at once. */
bool runbook_note_start(struct timeline *t, size_t member);
/* To be called right before a command's signal ends a running member. */
void runbook_note_stop(struct timeline *t, size_t member);

#endif

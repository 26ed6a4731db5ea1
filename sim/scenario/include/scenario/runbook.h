/* The steps that inject faults at the commands of a runbook. */
#ifndef SCENARIO_RUNBOOK_H
#define SCENARIO_RUNBOOK_H

#include <stddef.h>
#include <stdint.h>

#define RUNBOOK_COMMANDS_MAX 1000 /* the highest number that a step can name */

enum runbook_fault {
    RUNBOOK_NO_FAULT, /* the step only waits until the command has ended */
    RUNBOOK_INTERRUPT,
    RUNBOOK_LOSE_RESPONSE,
    RUNBOOK_FAIL_START,
    RUNBOOK_SLOW_START,
    RUNBOOK_BEGIN, /* no fault: the steps before it have made the start state */
    RUNBOOK_FAULTS
};

/* The keys of these steps. */
extern const char *const runbook_fault_keys[RUNBOOK_FAULTS];

struct runbook_action {
    enum runbook_fault fault;
    uint64_t command; /* counts the commands that change something, from 1; 0: the beginning */
};

struct scenario;
/* Returns the index of the step `runbook: begin`; SIZE_MAX: the runbook begins at 0s. */
size_t runbook_begin_step(const struct scenario *s);

#endif

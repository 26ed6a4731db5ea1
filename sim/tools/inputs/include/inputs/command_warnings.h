/* Finds the `ctl` steps of a scenario that can never succeed. */
#ifndef INPUTS_COMMAND_WARNINGS_H
#define INPUTS_COMMAND_WARNINGS_H

#include "scenario/scenario.h"

/* Appends a line for each such step of all cases, unless the step expects an error. */
void command_warnings(const struct scenario *cases, struct buf *out);

#endif

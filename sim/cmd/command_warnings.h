/* Finds the `ctl` steps of a scenario that can never succeed. */
#ifndef CMD_COMMAND_WARNINGS_H
#define CMD_COMMAND_WARNINGS_H

#include "scenario/scenario.h"

/* Appends a line for each such step of all cases, unless the step expects an error. */
void command_warnings(const struct scenario *cases, struct buf *out);

#endif

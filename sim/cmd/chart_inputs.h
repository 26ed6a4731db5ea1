/* The options --manifest and --render, and those that go with them. */
#ifndef CMD_CHART_INPUTS_H
#define CMD_CHART_INPUTS_H

#include "platforms.h"

/* Returns false after a message if the options conflict. Without a command after `--`, an image
 * without a name becomes that of etcd's container. */
bool chart_inputs_check(struct app_commands *apps);
/* Sets the chart of the given options, if they name one. Returns 0, or ERR_USAGE after a message.
 */
int chart_inputs_open(struct platforms *platforms, struct mem *mem) MUST_CHECK;

#endif

/* The options --manifest and --render, and those that go with them. */
#ifndef INPUTS_CHART_INPUTS_H
#define INPUTS_CHART_INPUTS_H

#include "inputs/platforms.h"
#include "messages/messages.h"

/* Returns the first of the options that make the members pods. */
const char *chart_inputs_pod_option(const struct pod_commands *given);
/* Returns false after a message if the options conflict. Without a command after `--`, an image
 * without a name becomes that of etcd's container. */
bool chart_inputs_check(struct app_commands *apps, struct messages *messages);
/* Sets the chart of the given options, if they name one. Returns 0, or ERR_USAGE after a message.
 * The chart keeps `messages` for its later warnings.
 */
int chart_inputs_open(struct platforms *platforms, struct mem *mem,
                      struct messages *messages) MUST_CHECK;

#endif

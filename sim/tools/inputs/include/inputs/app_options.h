/* Checks the options --app, --image and `-- COMMAND`. Nothing else may choose a program of the
 * user. */
#ifndef INPUTS_APP_OPTIONS_H
#define INPUTS_APP_OPTIONS_H

#include "inputs/input_options.h"
#include "messages/messages.h"
#include "scenario/scenario.h"

#define REPLICAS_ADVICE "no scenario has `members: replicas`, as chart-basics does"

/* Returns false after a message if these options conflict, or lack a program. */
bool app_options_check(struct run_inputs *inputs, struct mem *mem, struct messages *messages);
/* Returns the set of the options --app, --image and --replicas that the scenario needs, as bits. */
uint64_t app_options_used(const struct app_commands *apps, const struct scenario *s);
/* Warns of those that are not in the set. */
void app_options_warn(const struct app_commands *apps, uint64_t used, struct messages *messages);
/* True if one of those has this name. */
bool app_options_is_unused(const struct app_commands *apps, uint64_t used, struct slice name);
/* True if --replicas is given, and not in the set. */
bool app_options_ignores_replicas(const struct app_commands *apps, uint64_t used);
/* True for the path of an executable file, or its name in PATH. */
bool app_options_is_program(struct slice word);

#endif

/* Checks the options --app, --image and `-- COMMAND`. Nothing else may choose a program of the
 * user. */
#ifndef INPUTS_APP_OPTIONS_H
#define INPUTS_APP_OPTIONS_H

#include "inputs/input_options.h"
#include "messages/messages.h"
#include "scenario/scenario.h"

/* Returns false after a message if these options conflict, or lack a program. */
bool app_options_check(struct run_inputs *inputs, struct mem *mem, struct messages *messages);
/* Returns the set of the options --app and --image that the scenario needs, as bits. */
uint32_t app_options_used(const struct app_commands *apps, const struct scenario *s);
/* Warns of those that are not in the set. */
void app_options_warn(const struct app_commands *apps, uint32_t used, struct messages *messages);
/* True if one of those has this name. */
bool app_options_is_unused(const struct app_commands *apps, uint32_t used, struct slice name);
/* True for the path of an executable file, or its name in PATH. */
bool app_options_is_program(struct slice word);

#endif

/* The options --app, --image and `-- COMMAND`. Nothing else may choose a program of the user. */
#ifndef CMD_APP_OPTIONS_H
#define CMD_APP_OPTIONS_H

#include "app_images.h"
#include "command.h"
#include "host_inputs.h"
#include "input_options.h"
#include "scenario/scenario.h"

/* Like command_parse, and takes a command after `--` into `apps`, which is part of a struct
 * run_inputs. */
int app_options_parse(const struct command *command, void *into, struct app_commands *apps,
                      int count, char **words) MUST_CHECK;
/* Returns the set of the options --app and --image that the scenario needs, as bits. */
uint32_t app_options_used(const struct app_commands *apps, const struct scenario *s);
/* Warns of those that are not in the set. */
void app_options_warn(const struct app_commands *apps, uint32_t used);
/* True if one of those has this name. */
bool app_options_is_unused(const struct app_commands *apps, uint32_t used, struct slice name);
/* True for the path of an executable file, or its name in PATH. */
bool app_options_is_program(struct slice word);

/* `field` is a struct run_inputs. */
#define APP_OPTIONS(type, field) INPUT_OPTIONS(type, field, RUN_INPUTS_APPS)

/* `field` is a const char *. */
#define FILES_OPTION(type, field)                                                                  \
    {                                                                                              \
        .name = "--files", .value = "DIR", .at = offsetof(type, field),                            \
        .text = "at the end, copy the QUORATE_DIR of each instance to DIR/INSTANCE, what it has\n" \
                "written elsewhere in the simulator to DIR/INSTANCE.cwd and .root, the data\n"     \
                "directory of each simulated member to DIR/MEMBER, and the calls of\n"             \
                "QUORATE_HISTORY to DIR/history.json"                                              \
    }

#endif

/* The rows of the table of inputs (scenario/inputs.h) as options of commands. */
#ifndef CMD_INPUT_OPTIONS_H
#define CMD_INPUT_OPTIONS_H

#include "command.h"
#include "scenario/inputs.h"

/* Returns the options, with one for each row in place of each INPUT_OPTIONS. */
const struct option *input_options_expand(const struct option *declared, struct mem *mem);
/* Checks an argument of the row's option, and adds its values. Returns 0, or ERR_USAGE after a
 * message on stderr. */
int input_options_take(const struct run_input *row, struct run_inputs *inputs, const char *argument,
                       struct mem *mem) MUST_CHECK;
/* Returns false after a message if an option lacks the one that it needs. */
bool input_options_are_complete(const struct run_inputs *inputs, struct mem *mem);

/* Stands for the rows of these groups in a command's options. `field` is a struct run_inputs. */
#define INPUT_OPTIONS(type, field, groups)                                \
    {                                                                     \
        .name = "", .input_groups = (groups), .at = offsetof(type, field) \
    }

#endif

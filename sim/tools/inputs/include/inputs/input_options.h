/* The rows of the table of inputs (scenario/inputs.h) as options of commands. */
#ifndef INPUTS_INPUT_OPTIONS_H
#define INPUTS_INPUT_OPTIONS_H

#include "inputs/options.h"
#include "messages/messages.h"
#include "scenario/inputs.h"

/* Returns the options, with one for each row in place of each INPUT_OPTIONS. */
const struct option *input_options_expand(const struct option *declared, struct mem *mem);
/* Checks an argument of the row's option, and adds its values. Returns 0, or ERR_USAGE after a
 * message. */
int input_options_take(const struct run_input *row, struct run_inputs *inputs, const char *argument,
                       struct mem *mem, struct messages *messages) MUST_CHECK;
/* Likewise for exactly one value. */
int input_options_add(const struct run_input *row, struct run_inputs *inputs, const char *value,
                      struct mem *mem, struct messages *messages) MUST_CHECK;
/* Returns false after a message if an option lacks the one that it needs. */
bool input_options_are_complete(const struct run_inputs *inputs, struct mem *mem,
                                struct messages *messages);

#endif

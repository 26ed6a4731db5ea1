/* Whether a scenario depends on how the commands of its runbook are numbered. */
#ifndef SCENARIO_COMMAND_NUMBERS_H
#define SCENARIO_COMMAND_NUMBERS_H

#include "scenario/scenario.h"

bool runbook_steps_name_commands(const struct scenario *s);

#endif

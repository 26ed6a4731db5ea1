/* The key `optional` of a step: a run may skip the step, and a test does not need its effect. */
#ifndef SCENARIO_OPTIONAL_STEP_H
#define SCENARIO_OPTIONAL_STEP_H

#include "scenario/scenario.h"

bool step_is_optional(const struct step *step);
bool step_survives_heal(const struct step *step);
/* For a step that was read from a file. It gets a copy of its source in `mem`. */
void step_set_optional(struct step *step, bool is_optional, struct mem *mem);

#endif

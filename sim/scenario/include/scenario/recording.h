/* Tells the files that `record` and `shrink` have written from each other. */
#ifndef SCENARIO_RECORDING_H
#define SCENARIO_RECORDING_H

#include <string.h>

#include "scenario/scenario.h"

/* True for a recording that `shrink` has not reduced, and so has not renamed. It also has the
 * faults that had no effect in the recorded run, or that a fixed build skips. */
static inline bool scenario_is_whole_recording(const struct scenario *s)
{
    return s->from.scenario != NULL &&
           (s->from.fails == NULL || strcmp(s->name, s->from.scenario) == 0);
}

static inline bool scenario_is_shrunk(const struct scenario *s)
{
    return s->from.fails != NULL && !scenario_is_whole_recording(s);
}

#endif

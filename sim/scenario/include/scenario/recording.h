/* Tells the files that `record` and `shrink` have written from each other. */
#ifndef SCENARIO_RECORDING_H
#define SCENARIO_RECORDING_H

#include <string.h>

#include "rules/table.h"
#include "scenario/scenario.h"

/* True for the recording of a run that has not failed, but was undecided because of a gap. */
static inline bool scenario_records_gap(const struct scenario *s)
{
    return s->from.fails != NULL && strcmp(s->from.fails, rule_at(RULE_NO_GAP)->id) == 0;
}

/* True unless the file is about a failure. Only a failure makes up for what the scenario has asked
 * for under `needs` and `reaches`, and its run has lacked. */
static inline bool scenario_keeps_demands(const struct scenario *s)
{
    return s->from.fails == NULL || scenario_records_gap(s);
}

/* True for a recording that `shrink` has not reduced, and so has not renamed. It also has the
 * faults that had no effect in the recorded run, or that a fixed build skips. That of a gap does
 * not count, because such a fault may be the gap. */
static inline bool scenario_is_whole_recording(const struct scenario *s)
{
    return s->from.scenario != NULL && !scenario_records_gap(s) &&
           (s->from.fails == NULL || strcmp(s->name, s->from.scenario) == 0);
}

#endif

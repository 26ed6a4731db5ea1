/* The key `needs`: the platform and the kinds of programs without which a scenario would run, but
 * not test what it was written for. It names no program. The applications under `apps`, and the
 * binaries that steps select, are needed anyway. */
#ifndef SCENARIO_NEEDS_H
#define SCENARIO_NEEDS_H

#include "scenario/target.h"

enum needed_input {
    NEEDED_COMMAND,
    NEEDED_START_COMMAND,
    NEEDED_TLS,
    NEEDED_HOLDS,
    NEEDED_CANARY,
    NEEDED_INPUTS
};

/* Returns what the recording of a run with these inputs needs. `s` has the run's failure in `from`,
 * and still has the needs of the scenario that ran. */
struct needs needs_of_recording(const struct scenario *s, const struct target *target,
                                const struct app_commands *apps);
/* Returns false if these inputs lack something that the scenario needs, and then appends what
 * that is, without a place or line feed. */
bool needs_are_met(const struct scenario *s, const struct target *target,
                   const struct app_commands *apps, struct buf *why);

#endif

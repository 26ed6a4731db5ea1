/* For programs that write scenario files with many cases. */
#ifndef SCENARIO_CASES_H
#define SCENARIO_CASES_H

#include "scenario/scenario.h"

#define SCENARIO_CASES_MAX 2048 /* of one file */

/* Like scenario_write, with further items at the end of the timeline. `steps` has whole lines.
 * A fault of theirs may prevent an event, so `reaches` applies only where the variable `case` is
 * `plain_case`. */
void scenario_write_extended(const struct scenario *s, struct slice steps, const char *plain_case,
                             struct buf *out);

#endif

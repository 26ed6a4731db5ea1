/* For programs that write scenario files with many cases. */
#ifndef SCENARIO_CASES_H
#define SCENARIO_CASES_H

#include "scenario/scenario.h"

#define SCENARIO_CASES_MAX 1024 /* of one file */

/* Like scenario_write, with further items at the end of the timeline. `steps` has whole lines. */
void scenario_write_extended(const struct scenario *s, struct slice steps, struct buf *out);

#endif

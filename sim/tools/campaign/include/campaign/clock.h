/* The clock by which a campaign measures --time and the shares of its scenarios.
 *
 * Tests replace the real clock with QUORATE_TEST_RUN_TIME=DURATION. The clock then stands still,
 * and advances by that duration whenever a worker finishes a run. With one worker, what a campaign
 * does within its time limit then does not depend on the load of the machine. */
#ifndef CAMPAIGN_CLOCK_H
#define CAMPAIGN_CLOCK_H

#include <stdint.h>

int64_t campaign_clock_ns(void);
/* Tells the clock that a worker has finished a run. */
void campaign_clock_count_run(void);

#endif

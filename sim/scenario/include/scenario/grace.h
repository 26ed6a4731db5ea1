/* After its timeline, a run waits for the requests on which an expectation depends. */
#ifndef SCENARIO_GRACE_H
#define SCENARIO_GRACE_H

#include "base/duration.h"

#define GRACE_MAX_NS (150 * SEC_NS) /* more than the longest back-off of gRPC */

#endif

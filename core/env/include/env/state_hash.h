/* What an observer may know about the `state_hash` of events (observer.h). */
#ifndef ENV_STATE_HASH_H
#define ENV_STATE_HASH_H

#include <stdint.h>

/* The bits that stand for the alarms, which a restore drops. They are 0 without any alarm. */
#define OBS_ALARM_BITS UINT64_C(0xFFFF)

#endif

/* What an observer may know about the `state_hash` of events (observer.h). */
#ifndef ENV_STATE_HASH_H
#define ENV_STATE_HASH_H

#include <stdint.h>

/* The bits that stand for the alarms, which a restore drops. They are 0 without any alarm. */
#define OBS_ALARM_BITS UINT64_C(0xFFFF)

/* `state_parts` has 16 bits of the hash of each of these, in this order from its lowest bits. They
 * tell in what two states differ. */
enum obs_state_part {
    OBS_PART_KEYS,
    OBS_PART_MEMBERS,
    OBS_PART_LEASES,
    OBS_PART_USERS,
    OBS_PART_COUNT
};
#define OBS_PART_BITS 16

#endif

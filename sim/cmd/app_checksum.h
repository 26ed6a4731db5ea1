#ifndef CMD_APP_CHECKSUM_H
#define CMD_APP_CHECKSUM_H

#include "scenario/target.h"

/* Returns a checksum that changes with each build of the user's applications, and of the store if
 * the target is one. Returns 0 if there is neither. */
uint64_t app_checksum(const struct app_commands *apps, const struct target *target,
                      struct mem *mem);

#endif

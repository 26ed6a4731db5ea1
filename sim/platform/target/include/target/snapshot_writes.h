/* What a server states about its snapshots. */
#ifndef TARGET_SNAPSHOT_WRITES_H
#define TARGET_SNAPSHOT_WRITES_H

#include <stdint.h>

#include "scenario/predicate.h"

struct target;

/* Returns after how many missed writes a member needs a snapshot; 0: the server's flags decide
 * that. `target` may be NULL. */
uint64_t target_snapshot_writes(const struct target *target);
/* Returns the text by which a store's log shows such a snapshot, or NULL. `target` may be NULL. */
const char *target_snapshot_text(const struct target *target, enum snapshot_origin origin);

#endif

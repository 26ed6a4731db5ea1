/* How long after the faults every member serves writes again. `compare` checks the simulator by it.
 */
#ifndef FIGURES_ALL_SERVE_H
#define FIGURES_ALL_SERVE_H

#include <stdint.h>

#define ALL_SERVE_UNKNOWN (-1)
#define ALL_SERVE_NEVER   INT64_MAX /* a member's last gap lasts until the end of the timeline */

struct journal;

/* Returns the time from the end of the last fault until the end of the last gap of more than a
 * second between the acknowledged writes of one member; 0 if no gap ends later. A fault that
 * outlasts the timeline counts with its beginning.
 *
 * Only clients that have no other endpoint show whether a member serves. Returns ALL_SERVE_UNKNOWN
 * unless such a client of `load` has tried to write to each listed member, and the timeline has run
 * to its end. */
int64_t time_until_all_serve_ns(const struct journal *journal);

#endif

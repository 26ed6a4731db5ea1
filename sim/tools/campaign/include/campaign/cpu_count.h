/* The number of CPUs for the workers of a campaign or a search. */
#ifndef CAMPAIGN_CPU_COUNT_H
#define CAMPAIGN_CPU_COUNT_H

#include <stddef.h>

/* Returns how many processors this process may use, by its CPU affinity and the CPU limit of its
 * container; at least 1 and at most `max`. */
size_t cpu_count_usable(size_t max);

#endif

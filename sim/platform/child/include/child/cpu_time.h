#ifndef CHILD_CPU_TIME_H
#define CHILD_CPU_TIME_H

#include <stdint.h>

/* Returns the CPU time of this process, and of the descendants that have been waited for. */
int64_t cpu_time_ns(void);

#endif

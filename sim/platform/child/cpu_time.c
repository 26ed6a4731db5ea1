#define _DEFAULT_SOURCE /* for clock_gettime */
#include "child/cpu_time.h"

#include <sys/resource.h>
#include <time.h>

#include "base/duration.h"

int64_t cpu_time_ns(void)
{
    struct timespec own = {0};
    struct rusage children = {0};
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &own);
    getrusage(RUSAGE_CHILDREN, &children);
    return (own.tv_sec + children.ru_utime.tv_sec + children.ru_stime.tv_sec) * SEC_NS +
           own.tv_nsec + (children.ru_utime.tv_usec + children.ru_stime.tv_usec) * US_NS;
}

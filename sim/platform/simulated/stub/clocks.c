/* The system calls that read clocks and sleep. */
#include <sys/time.h>

#include "thread.h"

#define SLACK_NS (50 * US_NS) /* by which Linux lengthens a sleep */

/* Go has timers of its own. Of its threads, only the monitor sleeps for this long. */
#define MONITOR_MIN_NS (20 * US_NS)

int64_t clock_ns_of(const struct timespec *time)
{
    if (time->tv_sec < 0 || time->tv_nsec < 0 || time->tv_nsec >= SEC_NS) {
        return -1;
    }
    return time->tv_sec >= STUB_NEVER / SEC_NS ? STUB_NEVER : time->tv_sec * SEC_NS + time->tv_nsec;
}

int64_t clock_now_ns(long clock)
{
    switch ((int)clock) {
    case CLOCK_REALTIME:
    case CLOCK_REALTIME_COARSE:
    case CLOCK_TAI: return SHARED->clock_ns + SHARED->wall_offset_ns;
    case CLOCK_MONOTONIC:
    case CLOCK_MONOTONIC_RAW:
    case CLOCK_MONOTONIC_COARSE:
    case CLOCK_BOOTTIME: return SHARED->clock_ns;
    default: return SHARED->clock_ns - SHARED->start.clock_ns; /* the clocks of CPU time */
    }
}

static long put_time(struct timespec *time, int64_t ns)
{
    if (time != NULL) {
        *time = (struct timespec){ns / SEC_NS, ns % SEC_NS};
    }
    return 0;
}

static long get_time_of_day(struct timeval *time)
{
    int64_t ns = clock_now_ns(CLOCK_REALTIME);
    if (time != NULL) {
        *time = (struct timeval){ns / SEC_NS, ns % SEC_NS / US_NS};
    }
    return 0;
}

static long get_seconds(time_t *out)
{
    time_t seconds = clock_now_ns(CLOCK_REALTIME) / SEC_NS;
    if (out != NULL) {
        *out = seconds;
    }
    return seconds;
}

/* `time` is relative to `base_ns`. */
static long sleep_until(const struct timespec *time, int64_t base_ns, struct timespec *rest)
{
    if (!current->again) {
        if (clock_ns_of(time) < 0) {
            return -EINVAL;
        }
        wait_limit(MAX(0, clock_ns_of(time) - base_ns) + SLACK_NS);
    }
    if (signal_next() != 0) {
        put_time(rest, MAX(0, current->deadline_ns - SHARED->clock_ns));
    }
    bool is_monitor = space->program.is_go && clock_ns_of(time) >= MONITOR_MIN_NS && base_ns == 0;
    return is_monitor ? wait_as_monitor(0) : wait_until_limit(0);
}

long clocks_call(long number, const long *args)
{
    switch (number) {
    case SYS_nanosleep: return sleep_until((void *)args[0], 0, (void *)args[1]);
    case SYS_clock_nanosleep:
        return (args[1] & TIMER_ABSTIME) != 0
                   ? sleep_until((void *)args[2], clock_now_ns(args[0]), NULL)
                   : sleep_until((void *)args[2], 0, (void *)args[3]);
    case SYS_clock_gettime: return put_time((void *)args[1], clock_now_ns(args[0]));
    case SYS_clock_getres: return put_time((void *)args[1], 1);
    case SYS_gettimeofday: return get_time_of_day((void *)args[0]);
    case SYS_time: return get_seconds((void *)args[0]);
    default: return CALL_UNKNOWN;
    }
}

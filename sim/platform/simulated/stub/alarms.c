/* The timer of a process that sends SIGALRM. */
#include <sys/time.h>

#include "thread.h"

int64_t alarms_fire(void)
{
    int64_t next_ns = STUB_NEVER;
    for (struct process *process = processes; process < processes_end; process++) {
        if (process->alarm_ns != 0 && process->alarm_ns <= SHARED->clock_ns) {
            int64_t interval_ns = process->alarm_interval_ns;
            process->alarm_ns = interval_ns != 0 ? SHARED->clock_ns + interval_ns : 0;
            signal_send_process(process, SIGALRM, (struct origin){.code = SI_KERNEL});
        }
        next_ns = process->alarm_ns != 0 ? MIN(next_ns, process->alarm_ns) : next_ns;
    }
    return next_ns;
}

static struct timeval time_of(int64_t ns)
{
    return (struct timeval){ns / SEC_NS, ns % SEC_NS / US_NS};
}

/* Returns -1 if the time is malformed. */
static int64_t ns_of(struct timeval time)
{
    bool is_valid = time.tv_usec >= 0 && time.tv_usec < SEC_NS / US_NS;
    return is_valid ? clock_ns_of(&(struct timespec){time.tv_sec, time.tv_usec * US_NS}) : -1;
}

static long exchange(const struct itimerval *new, struct itimerval *old)
{
    struct process *process = current->process;
    int64_t first_ns = new != NULL ? ns_of(new->it_value) : 0;
    int64_t interval_ns = new != NULL ? ns_of(new->it_interval) : 0;
    if (first_ns < 0 || interval_ns < 0) {
        return -EINVAL;
    }
    if (old != NULL) {
        int64_t left_ns = MAX(US_NS, process->alarm_ns - SHARED->clock_ns);
        old->it_value = time_of(process->alarm_ns != 0 ? left_ns : 0);
        old->it_interval = time_of(process->alarm_interval_ns);
    }
    if (new != NULL) {
        process->alarm_ns = first_ns != 0 ? SHARED->clock_ns + first_ns : 0;
        process->alarm_interval_ns = interval_ns;
    }
    return 0;
}

static long set_seconds(uint32_t seconds)
{
    struct itimerval old = {0};
    exchange(&(struct itimerval){.it_value.tv_sec = seconds}, &old);
    return old.it_value.tv_sec + (old.it_value.tv_usec > 0);
}

long alarms_call(long number, const long *args)
{
    if ((number == SYS_setitimer || number == SYS_getitimer) && args[0] != ITIMER_REAL) {
        call_missing("for CPU time");
    }
    switch (number) {
    case SYS_alarm: return set_seconds((uint32_t)args[0]);
    case SYS_setitimer: return exchange((void *)args[1], (void *)args[2]);
    case SYS_getitimer: return exchange(NULL, (void *)args[1]);
    default: return CALL_UNKNOWN;
    }
}

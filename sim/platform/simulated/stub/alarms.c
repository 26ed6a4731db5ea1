/* The timers of a process that send it signals. The first is that of alarm and setitimer; the
 * others come from timer_create. */
#include <sys/time.h>

#include "thread.h"

int64_t alarms_fire(void)
{
    int64_t next_ns = STUB_NEVER;
    for (struct process *process = processes; process < processes_end; process++) {
        for (size_t i = 0; i < process->alarms_end && process->state == PROCESS_RUNS; i++) {
            struct alarm *alarm = &process->alarms[i];
            if (alarm->due_ns != 0 && alarm->due_ns <= SHARED->clock_ns) {
                alarm->due_ns = alarm->interval_ns != 0 ? SHARED->clock_ns + alarm->interval_ns : 0;
                signal_send_process(process, i > 0 ? alarm->signal : SIGALRM,
                                    (struct origin){i > 0 ? SI_TIMER : SI_KERNEL, 0, alarm->value});
            }
            next_ns = alarm->due_ns != 0 ? MIN(next_ns, alarm->due_ns) : next_ns;
        }
    }
    return next_ns;
}

/* Both kinds of timers take two times, the interval and then the first one. Each is a number of
 * seconds and a fraction, here in units of `unit_ns`. Returns -1 if the time is malformed. */
static int64_t ns_of(const int64_t *time, int64_t unit_ns)
{
    bool is_valid = time[1] >= 0 && time[1] < SEC_NS / unit_ns;
    return is_valid ? clock_ns_of(&(struct timespec){time[0], time[1] * unit_ns}) : -1;
}

static void put_time(int64_t *time, int64_t ns, int64_t unit_ns)
{
    time[0] = ns / SEC_NS;
    time[1] = ns % SEC_NS / unit_ns;
}

/* The first time of `new` is relative to `base_ns`. */
static long exchange(struct alarm *alarm, const int64_t *new, int64_t *old, int64_t unit_ns,
                     int64_t base_ns)
{
    struct process *process = current->process;
    int64_t interval_ns = new != NULL ? ns_of(new, unit_ns) : 0;
    int64_t first_ns = new != NULL ? ns_of(new + 2, unit_ns) : 0;
    if (first_ns < 0 || interval_ns < 0) {
        return -EINVAL;
    }
    if (old != NULL) {
        int64_t left_ns = MAX(unit_ns, alarm->due_ns - SHARED->clock_ns);
        put_time(old, alarm->interval_ns, unit_ns);
        put_time(old + 2, alarm->due_ns != 0 ? left_ns : 0, unit_ns);
    }
    if (new != NULL) {
        alarm->due_ns = first_ns != 0 ? SHARED->clock_ns + MAX(1, first_ns - base_ns) : 0;
        alarm->interval_ns = interval_ns;
        process->alarms_end = MAX(process->alarms_end, (size_t)(alarm - process->alarms) + 1);
    }
    return 0;
}

static long set_seconds(uint32_t seconds)
{
    const int64_t new[4] = {0, 0, seconds, 0};
    int64_t old[4] = {0};
    exchange(current->process->alarms, new, old, 1, 0);
    return old[2] + (old[3] > 0);
}

static long create(int clock, const struct sigevent *event, int *id)
{
    struct alarm *alarms = current->process->alarms;
    int signal = event != NULL ? event->sigev_signo : SIGALRM;
    int i = 1;
    while (i < ALARMS_MAX && alarms[i].signal != 0) {
        i++;
    }
    if (i == ALARMS_MAX || (event != NULL && event->sigev_notify != SIGEV_SIGNAL)) {
        call_missing("for many timers, or one that sends no signal to its process");
    }
    if (signal < 1 || signal > SIGNALS) {
        return -EINVAL;
    }
    *id = i;
    alarms[i] = (struct alarm){.signal = signal,
                               .clock = clock,
                               .value = event != NULL ? (int64_t)event->sigev_value.sival_ptr : i};
    return 0;
}

static long call_on_timer(long number, const long *args)
{
    uint32_t id = (uint32_t)args[0];
    struct alarm *alarm = id < ALARMS_MAX ? &current->process->alarms[id] : NULL;
    if (alarm == NULL || alarm->signal == 0) {
        return -EINVAL;
    }
    switch (number) {
    case SYS_timer_settime:
        return exchange(alarm, (void *)args[2], (void *)args[3], 1,
                        (args[1] & TIMER_ABSTIME) != 0 ? clock_now_ns(alarm->clock) : 0);
    case SYS_timer_gettime: return exchange(alarm, NULL, (void *)args[1], 1, 0);
    default: *alarm = (struct alarm){0}; return 0;
    }
}

long alarms_call(long number, const long *args)
{
    struct alarm *first = current->process->alarms;
    if ((number == SYS_setitimer || number == SYS_getitimer) && args[0] != ITIMER_REAL) {
        call_missing("for CPU time");
    }
    switch (number) {
    case SYS_alarm: return set_seconds((uint32_t)args[0]);
    case SYS_setitimer: return exchange(first, (void *)args[1], (void *)args[2], US_NS, 0);
    case SYS_getitimer: return exchange(first, NULL, (void *)args[1], US_NS, 0);
    case SYS_timer_create: return create((int)args[0], (void *)args[1], (void *)args[2]);
    case SYS_timer_settime:
    case SYS_timer_gettime:
    case SYS_timer_delete: return call_on_timer(number, args);
    default: return CALL_UNKNOWN;
    }
}

/* Creates and ends threads. */
#include <asm/prctl.h>
#include <linux/futex.h>
#include <sched.h>

#include "thread.h"

#define PROCESSORS 2 /* with one, Go would hardly ever change the order of its goroutines */

struct thread threads[THREADS_MAX];
struct thread *threads_end = threads;
struct thread *current;
static uint32_t next_id = PID;

uint32_t thread_next_id(void)
{
    return next_id;
}

struct thread *thread_new(struct process *process)
{
    struct thread *thread = threads;
    while (thread < threads_end && thread->state != THREAD_FREE) {
        thread++;
    }
    if (thread == threads + THREADS_MAX) {
        stub_fail("the program has more than 1024 threads", 0);
    }
    threads_end = MAX(threads_end, thread + 1);
    memset(thread, 0, sizeof(*thread));
    thread->state = THREAD_READY;
    thread->id = next_id++;
    thread->process = process;
    return thread;
}

struct thread *thread_copy(struct process *process, long stack)
{
    struct thread *thread = thread_new(process);
    memcpy(thread->registers, current->registers, sizeof(thread->registers));
    memcpy(thread->vectors, current->vectors, sizeof(thread->vectors));
    thread->registers[REG_RAX] = 0;
    thread->registers[REG_RSP] = stack != 0 ? stack : current->registers[REG_RSP];
    thread->blocked = current->blocked;
    thread->fs = current->fs;
    return thread;
}

static void thread_free(struct thread *thread)
{
    thread->state = THREAD_FREE;
    thread->futex = NULL;
    while (threads_end > threads && threads_end[-1].state == THREAD_FREE) {
        threads_end--;
    }
}

void threads_end_others(const struct process *process, const struct thread *kept)
{
    for (struct thread *thread = threads; thread < threads_end; thread++) {
        if (thread->process == process && thread != kept) {
            thread_free(thread);
        }
    }
}

void threads_wake(const struct process *process)
{
    for (struct thread *thread = threads; thread < threads_end; thread++) {
        if (thread->process == process && thread->state == THREAD_WAITS && thread->in_call) {
            thread->state = THREAD_READY;
        }
    }
}

struct thread *thread_find(long id)
{
    for (struct thread *thread = threads; thread < threads_end; thread++) {
        if (thread->state != THREAD_FREE && thread->id == id) {
            return thread;
        }
    }
    return NULL;
}

static long clone_thread(long flags, long stack, uint32_t *parent_id, uint32_t *child_id, long tls)
{
    if ((flags & CLONE_THREAD) == 0) {
        return process_clone(flags, stack, parent_id, child_id);
    }
    struct thread *thread = thread_copy(current->process, stack);
    thread->fs = (flags & CLONE_SETTLS) != 0 ? (uint64_t)tls : current->fs;
    thread->clear_id = (flags & CLONE_CHILD_CLEARTID) != 0 ? child_id : NULL;
    if ((flags & CLONE_PARENT_SETTID) != 0) {
        *parent_id = thread->id;
    }
    if ((flags & CLONE_CHILD_SETTID) != 0) {
        *child_id = thread->id;
    }
    return thread->id;
}

static long exit_thread(long status)
{
    if (current->clear_id != NULL) {
        *current->clear_id = 0;
        futex_wake(current->clear_id, THREADS_MAX, FUTEX_BITSET_MATCH_ANY);
    }
    thread_free(current);
    for (const struct thread *other = threads; other < threads_end; other++) {
        if (other->state != THREAD_FREE && other->process == current->process) {
            return 0;
        }
    }
    process_end(current->process, (int)(status & 0xff));
    return 0;
}

/* Sleeps, longer each time, so that the thread for which this one waits gets its turn. */
static long yield(void)
{
    wait_limit(US_NS << MIN(current->yields, 8));
    current->yields += !current->again;
    return wait_until_limit(0);
}

static long set_segment(long which, long address)
{
    if (which == ARCH_GET_FS) {
        *(uint64_t *)address = current->fs;
        return 0;
    }
    if (which != ARCH_SET_FS) {
        return -EINVAL;
    }
    if ((uint64_t)address >= OWN_AT) {
        return -EPERM;
    }
    current->fs = (uint64_t)address;
    return 0;
}

static long get_processors(size_t len, uint64_t *set)
{
    if (len < sizeof(*set)) {
        return -EINVAL;
    }
    *set = (1 << PROCESSORS) - 1;
    return sizeof(*set);
}

static long get_core(uint32_t *core, uint32_t *node)
{
    if (core != NULL) {
        *core = 0;
    }
    if (node != NULL) {
        *node = 0;
    }
    return 0;
}

long threads_call(long number, const long *args)
{
    switch (number) {
    case SYS_clone:
        return clone_thread(args[0], args[1], (uint32_t *)args[2], (uint32_t *)args[3], args[4]);
    case SYS_exit: return exit_thread(args[0]);
    case SYS_gettid: return current->id;
    case SYS_set_tid_address: current->clear_id = (uint32_t *)args[0]; return current->id;
    case SYS_arch_prctl: return set_segment(args[0], args[1]);
    case SYS_sched_yield: return yield();
    case SYS_sched_getaffinity: return get_processors((uint32_t)args[1], (uint64_t *)args[2]);
    case SYS_getcpu: return get_core((uint32_t *)args[0], (uint32_t *)args[1]);
    case SYS_sched_getparam: *(int *)args[1] = 0; return 0;
    case SYS_sched_getscheduler: return SCHED_OTHER;
    case SYS_sched_get_priority_min:
    case SYS_sched_get_priority_max:
    case SYS_sched_setaffinity:
    case SYS_set_robust_list: return 0;
    default: return CALL_UNKNOWN;
    }
}

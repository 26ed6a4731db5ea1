/* Keeps the supervisor and its stubs on one processor. Only one of them runs at a time, and handing
 * a turn to another processor costs several times as much as a switch on the same one.
 *
 * Now and then the supervisor is let loose for one turn. If the kernel then wakes it on another
 * processor, because that is idle, the stubs follow. So runs side by side spread out. */
#define _GNU_SOURCE /* for sched_getcpu and sched_setaffinity */
#include <sched.h>
#include <unistd.h>

#include "impl.h"

#define BOUND_TURNS 4096

static cpu_set_t allowed; /* before the supervisor was bound */
static int bound = -1;    /* its processor; -1: it is loose */
static uint32_t turns;

/* Failures are ignored: they only cost time. */
static void bind_to(pid_t pid, int core)
{
    cpu_set_t set;
    CPU_ZERO(&set);
    CPU_SET(core, &set);
    sched_setaffinity(pid, sizeof(set), &set);
}

static void bind_all(const struct child *child)
{
    for (size_t i = 0; i <= STUB_PROCESSES_MAX; i++) {
        pid_t pid = child->shared->real_ids[i];
        if (pid > 0 && getpgid(pid) == child->pid) { /* the program can overwrite the list */
            bind_to(pid, bound);
        }
    }
}

void core_release(void)
{
    if (bound >= 0) {
        sched_setaffinity(0, sizeof(allowed), &allowed);
        bound = -1;
    }
}

void core_share(struct child *child)
{
    if (bound < 0) {
        if (sched_getaffinity(0, sizeof(allowed), &allowed) != 0 || (bound = sched_getcpu()) < 0) {
            return;
        }
        bind_to(0, bound);
    }
    if (child->core != bound && child->pid != 0) {
        bind_all(child);
    }
    child->core = bound; /* a new process inherits it */
    if (child->pid != 0 && ++turns % BOUND_TURNS == 0) {
        core_release();
    }
}

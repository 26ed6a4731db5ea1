/* Failpoints in the unmodified programs of a platform. Scenarios that have them must be refused on
 * a platform whose driver has none. */
#ifndef PLATFORM_FAILPOINTS_H
#define PLATFORM_FAILPOINTS_H

#include "fault/failpoint.h"
#include "platform/platform.h"

/* Gives programs failpoints at calls on files, in etcd's own functions, and in this function unless
 * it is NULL. To be called before any process starts. */
void platform_use_failpoints(struct platform *platform, const char *function);
/* The trap counts the passes of the task's present and later processes. */
void task_add_trap(struct task *task, struct failpoint_trap *trap);
/* Also lets the thread go on that the trap holds. A trap may be removed more than once. */
void task_remove_trap(struct task *task, struct failpoint_trap *trap);
/* Looks at the task's process. Sets *uses to the failpoints of its newest program, or of the first
 * server if it has not run yet or is NULL, and returns their number. They live as long as the
 * platform. */
size_t platform_failpoints(struct platform *platform, struct task *task,
                           const struct failpoint_use **uses);
/* Returns the path of one of the binaries that processes have run since platform_use_failpoints;
 * NULL if there are no more than `index`. */
const char *platform_failpoint_program(const struct platform *platform, size_t index);

struct failpoint_ops {
    void (*use)(struct platform *platform, const char *function);
    void (*add)(struct task *task, struct failpoint_trap *trap);
    void (*remove)(struct task *task, struct failpoint_trap *trap);
    size_t (*look)(struct platform *platform, struct task *task, const struct failpoint_use **uses);
    const char *(*program)(const struct platform *platform, size_t index);
};

#endif

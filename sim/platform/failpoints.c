#include "platform/failpoints.h"

#include "platform/ops.h"

void platform_use_failpoints(struct platform *platform, const char *function)
{
    platform->driver->failpoints->use(platform, function);
}

void task_add_trap(struct task *task, struct failpoint_trap *trap)
{
    task->machine->platform->driver->failpoints->add(task, trap);
}

void task_remove_trap(struct task *task, struct failpoint_trap *trap)
{
    task->machine->platform->driver->failpoints->remove(task, trap);
}

size_t platform_failpoints(struct platform *platform, struct task *task,
                           const struct failpoint_use **uses)
{
    return platform->driver->failpoints->look(platform, task, uses);
}

const char *platform_failpoint_program(const struct platform *platform, size_t index)
{
    return platform->driver->failpoints->program(platform, index);
}

/* Passes the platform's failpoints to the supervisor. */
#include "native/failpoints.h"
#include "impl.h"
#include "platform/failpoints.h"
#include "target/target.h"

static void use(struct platform *platform, const char *function)
{
    failpoints_use(((struct simulated *)platform)->failpoints, function);
}

static void add_trap(struct task *task, struct failpoint_trap *trap)
{
    failpoints_add(simulated_of(task)->failpoints, simulated_node(task), trap);
}

static void remove_trap(struct task *task, struct failpoint_trap *trap)
{
    failpoints_remove(simulated_of(task)->failpoints, simulated_node(task), trap);
}

static size_t look(struct platform *platform, struct task *task, const struct failpoint_use **uses)
{
    const struct simulated *sim = (struct simulated *)platform;
    bool is_server =
        sim->target != NULL && sim->target->driver == NULL && (task == NULL || !task->external);
    return failpoints_look(sim->failpoints, task != NULL ? simulated_node(task) : NULL,
                           is_server ? sim->target->path : NULL, uses);
}

static const char *program(const struct platform *platform, size_t index)
{
    return failpoints_program(((const struct simulated *)platform)->failpoints, index);
}

const struct failpoint_ops simulated_failpoints = {use, add_trap, remove_trap, look, program};

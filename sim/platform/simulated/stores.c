/* Members that a driver starts. They run as applications do, with the adapter beside them. */
#include "adapter/adapter.h"
#include "base/duration.h"
#include "base/macros.h"
#include "base/text.h"
#include "impl.h"

#define WHY_MAX      512
#define EXIT_WAIT_NS (20 * MS_NS) /* for a script that exits after its child */
#define GO_PANIC     2

static struct simulated_task *task_of(const struct simulated *sim, const struct node *node)
{
    return (struct simulated_task *)sim->platform.tasks.items[node_number(node) - 1];
}

static struct node *add_node(void *data, struct node *server, const char *name)
{
    struct simulated *sim = data;
    const struct task *member = &task_of(sim, server)->task;
    const char *text = text_printf(sim->platform.mem, "%s.%s", member->name, name);
    return simulated_node(task_new(member->machine, text));
}

static void blame_driver(void *data, const char *kind, const char *text)
{
    struct simulated *sim = data;
    sim->platform.is_driver_trouble |= sim->platform.trouble == NULL;
    unmodified_end_run(sim, kind, text);
}

static void on_aborted(void *data, struct node *node)
{
    struct simulated *sim = data;
    unmodified_give_up(task_of(sim, node), sim->store);
}

static void on_crash_due(struct engine_event *event)
{
    node_crash(container_of(event, struct simulated_task, crash_due)->node);
}

/* The crash of any process of a server ends the member, with the code of that process. */
static void note_crash(struct simulated *sim, struct node *node, int code, struct slice reason)
{
    struct simulated_task *t = task_of(sim, node);
    if (t->is_store && t->crash_code == 0) {
        t->crash_code = code;
        t->task.exit_reason = reason.len > 0 ? text_copy_slice(sim->platform.mem, reason) : NULL;
        t->crash_due.run = on_crash_due;
        engine_set(sim->platform.engine, &t->crash_due,
                   sim->platform.engine->now_ns + EXIT_WAIT_NS);
    }
}

static void on_crashed(struct node *node, int signal, struct slice place, void *data)
{
    note_crash(data, node, -signal, slice_cut(&place, '\n'));
}

static void on_halted(void *data, struct node *node, const char *reason)
{
    note_crash(data, node, DRIVER_HALTED, slice_str(reason));
}

static void on_failed(struct node *node, bool in_background, bool printed_traceback, int code,
                      void *data)
{
    (void)printed_traceback;
    if (in_background ||
        (code == GO_PANIC && text_find(node_output(node, ENV_STDOUT), "\ngoroutine ") >= 0)) {
        note_crash(data, node, code, slice_str(""));
    }
}

void stores_open(struct simulated *sim)
{
    struct platform *platform = &sim->platform;
    const struct native_options native = {.failpoints = sim->failpoints,
                                          .recorded_files = sim->recorded_files,
                                          .host_files = sim->host_files,
                                          .refusals = &platform->refusals,
                                          .shares_sockets = true,
                                          .crashed = on_crashed,
                                          .failed = on_failed,
                                          .data = sim};
    char why[WHY_MAX];
    platform->slack_ns = ADAPTER_SLACK_NS;
    platform->driver_record = mem_zalloc(platform->mem, 1, sizeof(*platform->driver_record));
    sim->store = native_applications_open(platform->mem, &native, why, sizeof(why));
    if (sim->store == NULL) {
        unmodified_refuse(sim, sim->target->path, why);
        return;
    }
    sim->adapter = adapter_new(&(struct adapter_options){.mem = platform->mem,
                                                         .engine = platform->engine,
                                                         .driver = sim->target->driver,
                                                         .programs = sim->store,
                                                         .record = platform->driver_record,
                                                         .add_node = add_node,
                                                         .blame_driver = blame_driver,
                                                         .aborted = on_aborted,
                                                         .halted = on_halted,
                                                         .data = sim});
}

static void on_ended(struct node *node, void *data)
{
    struct simulated_task *t = data;
    struct simulated *sim = simulated_of(&t->task);
    engine_cancel(sim->platform.engine, &t->crash_due);
    adapter_detach(sim->adapter, node);
    if (sim->detached) {
        return;
    }
    if (node_state(node) == NODE_ABORTED) {
        on_aborted(sim, node);
    } else if (t->crash_code != 0) {
        task_ended(&t->task, TASK_EXITED, t->crash_code);
    } else {
        simulated_report_end(t, node_exit_code(node));
    }
}

bool stores_start(struct simulated_task *t, const struct target *server,
                  const struct node_start *member)
{
    struct simulated *sim = simulated_of(&t->task);
    const char *const args[] = {server->driver->command, "serve"};
    const struct node_start start = {.args = args,
                                     .arg_count = COUNT(args),
                                     .vars = member->vars,
                                     .var_count = member->var_count,
                                     .log_level = LOG_ERROR,
                                     .ended = on_ended,
                                     .data = t};
    if (sim->store == NULL || native_start(t->node, sim->store, &start) != 0) {
        return false;
    }
    t->is_store = true;
    t->crash_code = 0;
    t->task.exit_reason = NULL;
    adapter_attach(sim->adapter, t->node, server->driver->command, member->vars, member->var_count,
                   member->observer);
    return true;
}

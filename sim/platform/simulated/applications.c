/* The user's programs, beside members of either kind. */
#include <signal.h>

#include "base/text.h"
#include "impl.h"
#include "platform/stand_in.h"
#include "scenario/target.h"
#include "secrets/secrets.h"

#define WHY_MAX 512

static void on_ended(struct node *node, void *data)
{
    struct simulated_task *t = data;
    struct simulated *sim = simulated_of(&t->task);
    if (sim->detached) {
        return;
    }
    if (t->stand_in != NULL) {
        t->stand_in->ended(t->stand_in);
    }
    if (node_state(node) == NODE_ABORTED) {
        unmodified_give_up(t, sim->applications);
    } else {
        simulated_report_end(t, node_exit_code(node));
    }
}

static void on_slowed(struct node *node, void *data)
{
    struct simulated *sim = data;
    struct task *task = sim->platform.tasks.items[node_number(node) - 1];
    if (!sim->detached && task->slowed != NULL) {
        task->slowed(task, task->data);
    }
}

static void report(struct simulated *sim, const struct node *node, struct task_report what)
{
    struct task *task = sim->platform.tasks.items[node_number(node) - 1];
    if (!sim->detached && task->reported != NULL) {
        task->reported(task, &what, task->data);
    }
}

static void on_reported(struct node *node, bool is_history, int writer, struct slice bytes,
                        void *data)
{
    report(data, node,
           (struct task_report){.kind = is_history ? REPORT_HISTORY : REPORT_ASSERTIONS,
                                .number = writer,
                                .text = bytes});
}

static void on_crashed(struct node *node, int signal, struct slice place, void *data)
{
    report(data, node, (struct task_report){.kind = REPORT_CRASH, .number = signal, .text = place});
}

static void on_failed(struct node *node, bool in_background, bool printed_traceback, int code,
                      void *data)
{
    enum task_report_kind kind = in_background ? REPORT_BACKGROUND_FAILED : REPORT_CHILD_FAILED;
    report(data, node,
           (struct task_report){.kind = code != 0 ? kind : REPORT_CHILD_LEFT,
                                .number = code,
                                .printed_traceback = printed_traceback});
}

static void on_detached(struct node *node, int code, void *data)
{
    report(data, node, (struct task_report){.kind = REPORT_CHILD_LEFT, .number = code});
}

static void on_missed_input(struct slice host, void *data)
{
    struct platform *platform = &((struct simulated *)data)->platform;
    if (platform->host_of_missed_input == NULL) {
        platform->host_of_missed_input = text_copy_slice(platform->mem, host);
    }
}

static void on_stopped(struct node *node, int role, int code, void *data)
{
    report(data, node, (struct task_report){.kind = REPORT_STOPPED + role, .number = code});
}

static int on_asked(struct node *node, struct slice text, size_t *ticket, struct buf *response,
                    void *data)
{
    struct task_question question = {.text = text, .ticket = *ticket, .response = response};
    report(data, node, (struct task_report){.kind = REPORT_QUESTION, .question = &question});
    *ticket = question.ticket;
    return question.status;
}

static struct stand_in *stand_in_of(const struct simulated *sim, const struct node *node)
{
    return ((struct simulated_task *)sim->platform.tasks.items[node_number(node) - 1])->stand_in;
}

static void on_server_executed(struct node *node, const struct native_server_exec *exec, void *data)
{
    struct stand_in *stand_in = stand_in_of(data, node);
    secrets_find_in_exec(exec->text);
    stand_in->executed(stand_in, &(struct server_exec){exec->process, exec->user, exec->text,
                                                       exec->arg_count, exec->directory, exec->path,
                                                       exec->other_binary, exec->wants_log});
}

static void on_server_signaled(struct node *node, uint32_t process, int signal, void *data)
{
    struct stand_in *stand_in = stand_in_of(data, node);
    switch (signal) {
    case SIGTERM: stand_in->signaled(stand_in, process, SIGNAL_STOP); break;
    case SIGSTOP: stand_in->signaled(stand_in, process, SIGNAL_PAUSE); break;
    case SIGCONT: stand_in->signaled(stand_in, process, SIGNAL_RESUME); break;
    default: stand_in->signaled(stand_in, process, SIGNAL_KILL); break;
    }
}

void applications_expect_server(struct simulated_task *t, struct stand_in *stand_in)
{
    t->stand_in = stand_in;
    stand_in->task = &t->task;
    native_expect_server(t->node, simulated_of(&t->task)->target->path);
}

void applications_stand_in_log(struct task *task, uint32_t process, struct slice text)
{
    if (node_attached(simulated_node(task)) != NULL) {
        native_stand_in_log(simulated_node(task), process, text);
    }
}

void applications_stand_in_exit(struct task *task, uint32_t process, int code)
{
    if (node_attached(simulated_node(task)) != NULL) {
        native_stand_in_exit(simulated_node(task), process, code);
    }
}

/* A member's task has the name of its machine. */
bool machine_has_member(const struct machine *machine)
{
    for (size_t i = 0; i < machine->platform->tasks.count; i++) {
        const struct simulated_task *t = (const void *)machine->platform->tasks.items[i];
        if (t->task.machine == machine && !t->is_application &&
            strcmp(t->task.name, machine->name) == 0) {
            return true;
        }
    }
    return false;
}

void applications_give_file(struct simulated *sim, const char *name, struct slice bytes,
                            bool is_update)
{
    *ARRAY_PUSH(sim->platform.mem, sim->client_files) =
        (struct given_file){.name = name, .bytes = bytes};
    for (size_t i = 0; i < sim->platform.tasks.count; i++) {
        const struct simulated_task *t = (const void *)sim->platform.tasks.items[i];
        if (t->is_application && !machine_has_member(t->task.machine)) {
            host_give_file(simulated_host(t->task.machine), name, bytes, is_update);
        }
    }
}

bool applications_start(struct simulated_task *t, struct node_start *node)
{
    struct simulated *sim = simulated_of(&t->task);
    const struct native_options options = {.tap = app_requests_tap(sim),
                                           .failpoints = sim->failpoints,
                                           .recorded_files = sim->recorded_files,
                                           .host_files = sim->host_files,
                                           .refusals = &sim->platform.refusals,
                                           .slowed = on_slowed,
                                           .reported = on_reported,
                                           .crashed = on_crashed,
                                           .failed = on_failed,
                                           .detached = on_detached,
                                           .missed_input = on_missed_input,
                                           .stopped = on_stopped,
                                           .asked = on_asked,
                                           .server_executed = on_server_executed,
                                           .server_signaled = on_server_signaled,
                                           .data = sim};
    char why[WHY_MAX];
    if (sim->applications == NULL) {
        sim->applications = native_applications_open(sim->platform.mem, &options, why, sizeof(why));
    }
    if (sim->applications == NULL) {
        sim->platform.is_application_trouble = true;
        unmodified_refuse(sim, node->args[0], why);
        return false;
    }
    node->ended = on_ended;
    t->stand_in = NULL;
    t->dialers.count = 0;
    t->observer = node->observer;
    node->observer = NULL;
    node->log_to_stderr = false;
    for (size_t i = 0; i < sim->client_files.count && !machine_has_member(t->task.machine); i++) {
        const struct given_file *file = &sim->client_files.items[i];
        host_give_file(simulated_host(t->task.machine), file->name, file->bytes, false);
    }
    return native_start(t->node, sim->applications, node) == 0;
}

void applications_end_line(struct simulated_task *t)
{
    for (enum env_output to = ENV_STDOUT; to <= ENV_STDERR; to++) {
        struct slice line = native_unfinished_line(t->node, to);
        if (line.len > 0 && t->task.printed != NULL) {
            engine_trace(simulated_of(&t->task)->platform.engine, t->task.number, "log", "%.*s",
                         (int)line.len, (const char *)line.ptr);
            t->task.printed(&t->task, line, t->task.data);
        }
    }
}

void applications_checksums(const struct platform *platform, struct buf *out)
{
    const struct simulated *sim = (const struct simulated *)platform;
    if (sim->store != NULL) {
        native_applications_checksums(sim->store, out);
    }
    if (sim->applications != NULL) {
        native_applications_checksums(sim->applications, out);
    }
}

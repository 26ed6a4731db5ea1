/* Carries out what a hook or a probe asks for: a command, a request or a sleep. */
#include "impl.h"
#include "pods/net_probe.h"
#include "timeline/instances.h"

void pod_handler_cancel(struct pod_handler *handler)
{
    if (!handler->is_busy) {
        return;
    }
    handler->is_busy = false;
    engine_cancel(handler->command.pod->t->engine, &handler->due);
    pod_command_signal(&handler->command, SIGNAL_KILL);
    if (handler->net != NULL) {
        net_probe_cancel(handler->net);
    }
}

static void on_due(struct engine_event *event)
{
    struct pod_handler *handler = container_of(event, struct pod_handler, due);
    if (handler->command.pod->t->journal->phase != RUN_OVER) {
        pod_handler_cancel(handler);
        handler->done(handler, handler->failure);
    }
}

/* Replaces the result that is due, such as a timeout. */
static void report(struct pod_handler *handler, const char *failure, int64_t wait_ns)
{
    handler->failure = failure;
    pods_schedule(handler->command.pod->t, &handler->due, wait_ns, on_due);
}

static void on_response(void *data, const char *failure)
{
    struct pod_handler *handler = data;
    struct journal *journal = handler->command.pod->t->journal;
    report(handler, failure != NULL ? journal_text(journal, "fails: %s", failure) : NULL, 0);
}

static const char *exit_failure(const struct pod_command *command)
{
    struct timeline *t = command->pod->t;
    if (command->last_line.len == 0) {
        return journal_text(t->journal, "exits %s", pod_command_exit(command));
    }
    return journal_text(t->journal, "exits %s: %s", pod_command_exit(command),
                        app_shown(t, buf_slice(&command->last_line)));
}

static void on_command_ended(struct task *task, void *data)
{
    struct pod_command *command = data;
    struct pod_handler *handler = container_of(command, struct pod_handler, command);
    if (command->pod->t->journal->phase == RUN_OVER) {
        return;
    }
    app_decoder_end(&command->decoder);
    if (handler->is_busy) {
        report(handler, task->exit_code != 0 ? exit_failure(command) : NULL, 0);
    }
}

void pod_handler_start(struct pod_handler *handler, const struct manifest_handler *spec,
                       int64_t timeout_ns)
{
    struct pod *pod = handler->command.pod;
    handler->is_busy = true;
    if (timeout_ns > 0) {
        report(handler, "times out", timeout_ns);
    }
    switch (spec->kind) {
    case HANDLER_NONE: report(handler, NULL, 0); break;
    case HANDLER_SLEEP: report(handler, NULL, spec->sleep_ns); break;
    case HANDLER_EXEC:
        if (!pod_command_run(&handler->command, spec->command,
                             (struct task_start){.ended = on_command_ended})) {
            report(handler, "cannot start", 0);
        }
        break;
    default:
        if (handler->net == NULL) {
            handler->net = net_probe_new(pod, handler->command.role);
        }
        net_probe_start(handler->net, spec, on_response, handler);
        break;
    }
}

/* Passes the events of processes on to the tap. */
#include "child/process_events.h"
#include "base/turn.h"
#include "impl.h"
#include "secrets/secrets.h"

/* The stub tells whether the output is redirected, and to which open file. */
static bool is_captured(struct native *native, const struct stub_message *message)
{
    const int64_t file = message->args[3];
    return message->args[2] != 0 &&
           (file == 0 ||
            strcmp(filesystem_path(native_filesystem(native), file), "/dev/null") != 0);
}

void process_events_receive(struct native *native, const struct stub_message *message)
{
    struct native_tap *tap = native->program->options.tap;
    struct slice text = slice_of(message->payload, message->len);
    int kind = (int)message->args[0];
    if (!native->child.shared->start.reports_processes || tap == NULL ||
        tap->process_event == NULL) {
        return;
    }
    if (message->kind != STUB_PROCESS_EVENT) {
        kind = message->kind == STUB_SERVER_EXEC ? PROCESS_BECOMES_ETCD : PROCESS_SIGNALS_ETCD;
    } else if (kind == PROCESS_BRANCHES && message->args[1] != 0) {
        text = slice_str(filesystem_path(native_filesystem(native), message->args[1]));
    }
    const struct installed_files *files = native->installation->files;
    struct turn *turn = turn_enter(NULL);
    if (kind == PROCESS_EXECUTED) {
        secrets_find_in_exec(text);
        files->executed(files->check_data, text, is_captured(native, message));
    } else if (kind == PROCESS_DESCRIBES_TASK) {
        files->described_task(files->check_data, text);
    }
    turn_leave(turn);
    tap->process_event(tap, native->node, message->process, kind, (uint64_t)message->args[1], text);
}

void native_hang_up(struct node *node, uint32_t process)
{
    struct native *native = node_attached(node);
    native_post(native, STUB_HANG_UP, 0)->args[0] = process;
    node_fire(node, &native->timer);
}

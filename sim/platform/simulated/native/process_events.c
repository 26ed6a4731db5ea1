/* Passes the events of processes on to the tap. */
#include "child/process_events.h"
#include "impl.h"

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
    tap->process_event(tap, native->node, message->process, kind, (uint64_t)message->args[1], text);
}

void native_hang_up(struct node *node, uint32_t process)
{
    struct native *native = node_attached(node);
    native_post(native, STUB_HANG_UP, 0)->args[0] = process;
    node_fire(node, &native->timer);
}

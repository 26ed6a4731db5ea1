/* Reports how many connections applications have to members, and how each ends, also if the program
 * does not notice. */
#include "app_connection.h"

static void report_end(struct simulated *sim, struct native_connection *c, bool is_closing)
{
    struct task *task = &app_task_of(sim, c)->task;
    struct app_connection *own = app_connection_of(sim, c);
    if (own->traffic == NULL || own->has_reported_end || task->reported == NULL) {
        return;
    }
    int64_t broken_ns = native_connection_broken_ns(c);
    /* Only the end of an established connection makes an idle gRPC client connect again. */
    const bool was_grpc = own->may_be_grpc && !own->awaits_settings;
    const struct task_connection_end end = {.connection = own->traffic,
                                            .broken_ns = broken_ns,
                                            .is_impaired = native_connection_is_impaired(c),
                                            .may_be_grpc = was_grpc};
    if (is_closing || end.broken_ns != 0) {
        const struct task_report report = {
            .kind = REPORT_CONNECTION_END, .text = slice_str(c->remote_address), .end = &end};
        own->has_reported_end = true;
        task->reported(task, &report, task->data);
    }
}

static void report_count(struct simulated *sim, struct native_connection *c, int change)
{
    struct task *task = &app_task_of(sim, c)->task;
    if (task->reported != NULL) {
        task->reported(task, &(struct task_report){.kind = REPORT_CONNECTIONS, .number = change},
                       task->data);
    }
}

void connection_ends_note_open(struct simulated *sim, struct native_connection *c)
{
    app_connection_of(sim, c)->has_reported_open = true;
    report_count(sim, c, 1);
}

void connection_ends_note_close(struct simulated *sim, struct native_connection *c)
{
    if (app_connection_of(sim, c)->has_reported_open) {
        report_count(sim, c, -1);
    }
    report_end(sim, c, true);
}

static void report_if_broken(void *data, struct native_connection *c)
{
    if (app_member_of(data, c) != NULL) {
        report_end(data, c, false);
    }
}

void connection_ends_report_broken(struct task *task)
{
    const struct simulated_task *t = (const void *)task;
    native_visit_connections(t->node, report_if_broken, simulated_of(task));
}

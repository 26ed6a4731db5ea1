/* Follows the connections that applications open to members, so that the trace and the
 * checkers have their requests.
 */
#include "base/fmt.h"
#include "impl.h"
#include "traffic/traffic.h"

/* What `data` of a connection points to if its bytes are not read. */
static char unread;

/* Returns the member that a connection leads to; NULL: none. */
static const struct machine *member_of(const struct simulated *sim,
                                       const struct native_connection *c)
{
    const struct machine *machine =
        c->accepted ? NULL : machine_find(&sim->platform, c->remote_address);
    for (size_t i = 0; i < sim->platform.tasks.count && machine != NULL; i++) {
        const struct simulated_task *t = (const void *)sim->platform.tasks.items[i];
        if (t->task.machine == machine && t->is_application) {
            return NULL;
        }
    }
    return machine;
}

/* Returns what `data` of the connection points to. An observed program is also followed to proxies.
 */
static void *begin_reading(struct simulated *sim, const struct native_connection *c,
                           struct slice first)
{
    struct platform *platform = &sim->platform;
    struct simulated_task *t = (void *)platform->tasks.items[node_number(c->node) - 1];
    const struct machine *server =
        t->observer != NULL ? machine_find(platform, c->remote_address) : member_of(sim, c);
    char endpoint[64];
    t->task.connections += server != NULL;
    t->member_connections += member_of(sim, c) != NULL;
    if (server == NULL ||
        (t->observer == NULL && t->listener == NULL && !engine_traced(platform->engine))) {
        return &unread;
    }
    struct traffic *traffic =
        traffic_new(platform->mem, platform->engine, node_number(c->node), server->name);
    bool is_secure =
        t->observer != NULL && traffic_detect_tls(traffic, first, native_random_bytes(c->node));
    fmt(endpoint, sizeof(endpoint), "%s://%s:%d", is_secure ? "https" : "http", c->remote_address,
        c->remote_port);
    if (t->observer != NULL) {
        traffic_observe(traffic, t->observer, endpoint);
    } else {
        traffic_listen(traffic, t->listener, endpoint);
        traffic_allow_loss(traffic, &t->task.loses_response);
    }
    return traffic;
}

static void note_other_host(struct simulated *sim, const struct node *node, const char *address)
{
    struct task *task = sim->platform.tasks.items[node_number(node) - 1];
    const struct machine *other = machine_find(&sim->platform, address);
    task->reached_other_host |= other != NULL && other != task->machine;
}

static void note_traffic(struct simulated *sim, const struct native_connection *c, bool answer)
{
    struct task *task = sim->platform.tasks.items[node_number(c->node) - 1];
    if (member_of(sim, c) == NULL) {
        note_other_host(sim, c->node, c->remote_address);
        return;
    }
    task->traffic_ns = sim->platform.engine->now_ns;
    if (!answer && task->reported != NULL) {
        task->reported(
            task,
            &(struct task_report){.kind = REPORT_REQUEST, .text = slice_str(c->remote_address)},
            task->data);
    }
}

static void note_loss(struct simulated *sim, struct native_connection *c)
{
    struct task *task = sim->platform.tasks.items[node_number(c->node) - 1];
    enum traffic_loss loss = traffic_loss(c->data);
    c->is_withheld = loss == TRAFFIC_WITHHOLDS;
    if (loss == TRAFFIC_LOST && !c->is_lost) {
        const struct task_report lost = {.kind = REPORT_RESPONSE_LOST,
                                         .text = slice_str(member_of(sim, c)->name)};
        c->is_lost = true;
        task->reported(task, &lost, task->data);
    }
}

static void look(struct native_tap *tap, struct native_connection *c, bool answer,
                 struct slice bytes)
{
    struct simulated *sim = container_of(tap, struct simulated, applications_tap);
    if (!sim->detached) {
        note_traffic(sim, c, answer);
    }
    if (c->data == NULL && !sim->detached) {
        c->data = begin_reading(sim, c, bytes);
    }
    if (c->data != &unread && !sim->detached) {
        traffic_read(c->data, answer, bytes);
        note_loss(sim, c);
    }
}

static void on_wrote(struct native_tap *tap, struct native_connection *c, struct slice bytes)
{
    look(tap, c, false, bytes);
}

static void on_read(struct native_tap *tap, struct native_connection *c, struct slice bytes)
{
    look(tap, c, true, bytes);
}

static void on_sent_datagram(struct native_tap *tap, struct node *node, const char *address)
{
    struct simulated *sim = container_of(tap, struct simulated, applications_tap);
    if (!sim->detached) {
        note_other_host(sim, node, address);
    }
}

static void note_end(struct simulated *sim, const struct native_connection *c)
{
    struct simulated_task *t = (void *)sim->platform.tasks.items[node_number(c->node) - 1];
    const struct task_report unreached = {
        .kind = REPORT_UNREACHED, .text = slice_str(c->remote_address), .since_ns = c->dialed_ns};
    if (member_of(sim, c) == NULL) {
        note_other_host(sim, c->node, c->remote_address);
    } else if (c->data != NULL) {
        t->member_connections -= t->member_connections > 0;
    } else if (c->number != 0) {
        t->task.connections++;
    } else if (t->member_connections == 0 && t->task.reported != NULL) {
        t->task.reported(&t->task, &unreached, t->task.data);
    }
}

static void on_ended(struct native_tap *tap, struct native_connection *c)
{
    struct simulated *sim = container_of(tap, struct simulated, applications_tap);
    if (!sim->detached) {
        note_end(sim, c);
    }
    if (c->data != NULL && c->data != &unread) {
        if (sim->detached) {
            traffic_observe(c->data, NULL, "");
        }
        traffic_free(c->data);
    }
}

struct native_tap *app_requests_tap(struct simulated *sim)
{
    sim->applications_tap = (struct native_tap){
        .wrote = on_wrote, .read = on_read, .ended = on_ended, .sent_datagram = on_sent_datagram};
    return &sim->applications_tap;
}

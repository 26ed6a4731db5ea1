/* Follows the connections that applications open to members, so that the trace has their requests.
 */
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

static void look(struct native_tap *tap, struct native_connection *c, bool answer,
                 struct slice bytes)
{
    struct simulated *sim = container_of(tap, struct simulated, applications_tap);
    struct platform *platform = &sim->platform;
    if (c->data == NULL && !sim->detached) {
        const struct machine *member = member_of(sim, c);
        platform->tasks.items[node_number(c->node) - 1]->connections += member != NULL;
        c->data = member != NULL && engine_traced(platform->engine)
                      ? (void *)traffic_new(platform->mem, platform->engine, node_number(c->node),
                                            member->name)
                      : &unread;
    }
    if (c->data != &unread && !sim->detached) {
        traffic_read(c->data, answer, bytes);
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

static void on_ended(struct native_tap *tap, struct native_connection *c)
{
    (void)tap;
    if (c->data != NULL && c->data != &unread) {
        traffic_free(c->data);
    }
}

struct native_tap *app_requests_tap(struct simulated *sim)
{
    sim->applications_tap = (struct native_tap){on_wrote, on_read, on_ended};
    return &sim->applications_tap;
}

/* Shows the calls of applications to platform.call_filter and platform.watch while they are on
 * their way, and carries out the faults that these choose.
 *
 * app_requests.c reads what a program has written and read. The reader here sees each response when
 * it arrives instead. So the journal has a late response at its late time, and no lost one. */
#include "app_connection.h"
#include "client/event.h"
#include "env/observer.h"
#include "platform/program_watch.h"
#include "traffic/traffic.h"

struct wire {
    struct simulated *sim;
    struct native_connection *native;
    struct traffic *traffic; /* NULL: the connection has ended */
    struct observer listener;
    struct passing_call call;
    enum native_passage passage;
    /* The traffic_call_number of the last call whose response should pass as a whole, and of the
     * last one that has got a response. */
    uint64_t awaited;
    uint64_t responded;
    bool is_over; /* it was reset, or the program has closed it */
};

static struct wire *wire_of(const struct passing_call *call)
{
    return container_of((struct passing_call *)(uintptr_t)call, struct wire, call);
}

/* Of a snapshot only the last byte is lost, because etcd's client asks again if it has got none. */
static void lose(const struct passing_call *call)
{
    struct wire *w = wire_of(call);
    w->is_over = true;
    w->call.can_be_hit = false;
    native_connection_reset(w->native,
                            w->passage != NATIVE_LEAVES && call->event->method == &client_snapshot);
}

static void hold(const struct passing_call *call, const void *holder)
{
    native_connection_hold(wire_of(call)->native, holder);
}

/* A client of HTTP/1.1 may act on the status alone. One of gRPC waits for the trailers, and its
 * other calls must not wait for this one. */
static void await_response(const struct passing_call *call)
{
    struct wire *w = wire_of(call);
    w->native->is_undecided =
        traffic_request(w->traffic).verb.len > 0 && call->event->method != &client_snapshot;
    w->awaited = w->native->is_undecided ? traffic_call_number(call->event->call) : w->awaited;
}

static void on_call(struct observer *observer, const struct client_event *event)
{
    struct wire *w = container_of(observer, struct wire, listener);
    struct call_filter *filter = w->sim->platform.call_filter;
    const bool is_request = event->kind == CLIENT_QUEUED || event->kind == CLIENT_MESSAGE_OUT;
    const bool is_response = event->kind == CLIENT_MESSAGE_IN || event->kind == CLIENT_FINISHED;
    const bool is_here =
        is_request ? w->passage == NATIVE_LEAVES : is_response && w->passage >= NATIVE_ARRIVES;
    if (w->sim->detached || event->kind == CLIENT_NOTE || event->kind == CLIENT_SENT) {
        return;
    }
    if (!is_request) {
        w->native->is_undecided = false;
        w->responded = traffic_call_number(event->call);
    }
    w->call.event = event;
    w->call.can_be_hit = is_here && !w->is_over;
    if (filter != NULL && w->call.member != NULL && event->method != NULL) {
        filter->look(filter, &w->call);
    }
    watch_filter_call(w->sim, w->native, &w->call, w->traffic);
}

static bool has_calls(const struct simulated *sim, const struct native_connection *c)
{
    const bool is_filtered = sim->platform.call_filter != NULL && app_member_of(sim, c) != NULL;
    return app_task_of(sim, c)->observer == NULL &&
           (is_filtered || (watch_server_of(sim, c) != NULL && c->remote_port != LOGIN_PORT));
}

bool call_faults_intercepts(struct native_tap *tap, const struct native_connection *c)
{
    const struct simulated *sim = container_of(tap, struct simulated, applications_tap);
    return !sim->detached && (has_calls(sim, c) || watch_server_of(sim, c) != NULL);
}

static struct wire *wire_new(struct simulated *sim, struct native_connection *c)
{
    struct platform *platform = &sim->platform;
    struct wire *w = mem_alloc(platform->mem, sizeof(*w));
    *w = (struct wire){.sim = sim,
                       .native = c,
                       .listener.call = on_call,
                       .call = {.task = &app_task_of(sim, c)->task,
                                .member = app_member_of(sim, c),
                                .lose = lose,
                                .hold = hold,
                                .await_response = await_response}};
    if (has_calls(sim, c)) {
        w->traffic = traffic_new(platform->mem, platform->engine, node_number(c->node), "");
        traffic_read_ahead(w->traffic);
        traffic_listen(w->traffic, &w->listener, "");
    }
    return w;
}

/* That also ends a response of HTTP/1.0. */
static void stop_reading(struct wire *w)
{
    if (w->traffic != NULL) {
        traffic_free(w->traffic);
        w->traffic = NULL;
    }
}

void call_faults_intercept(struct native_tap *tap, struct native_connection *c,
                           enum native_passage passage, struct slice bytes)
{
    struct simulated *sim = container_of(tap, struct simulated, applications_tap);
    struct app_connection *own = app_connection_of(sim, c);
    if (sim->detached) {
        return;
    }
    if (own->wire == NULL) {
        own->wire = wire_new(sim, c);
    }
    struct wire *w = own->wire;
    w->passage = passage;
    /* With pipelining, the response to an earlier call has ended the wait. */
    c->is_undecided |= passage == NATIVE_ARRIVES && w->awaited > w->responded;
    if (passage == NATIVE_ENDS) {
        stop_reading(w);
        watch_filter_end(sim, c);
    } else if (w->traffic != NULL && !traffic_read(w->traffic, passage == NATIVE_ARRIVES, bytes)) {
        c->is_undecided = false;
    }
}

void call_faults_note_end(struct simulated *sim, struct native_connection *c)
{
    struct wire *w = app_connection_of(sim, c)->wire;
    if (w != NULL) {
        w->is_over = true;
        stop_reading(w);
        mem_free(sim->platform.mem, w);
    }
}

void call_faults_release(struct platform *platform, const void *holder)
{
    struct simulated *sim = container_of(platform, struct simulated, platform);
    net_release(world_net(sim->world), holder);
    for (size_t i = 0; i < platform->tasks.count; i++) {
        const struct simulated_task *t = (const void *)platform->tasks.items[i];
        if (t->is_application && t->task.state == TASK_RUNNING) {
            native_release(t->node, holder);
        }
    }
}

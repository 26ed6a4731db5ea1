/* Writes the Raft messages of etcd into the trace and the platform's log, and finds the fate of
 * each. Heartbeats look alike, so a received message is searched among those that were sent on its
 * connection. Does nothing while no trace is written. */
#include "base/duration.h"
#include "impl.h"
#include "rafthttp/message_log.h"

/* One direction of a connection. */
struct message_route {
    ARRAY(uint64_t) waiting; /* numbers of the messages that are on their way, the oldest first */
    size_t first;            /* index of the oldest in `waiting` */
};

static uint64_t key_of(const struct native_connection *c, bool outgoing)
{
    const bool from_dialler = outgoing != c->accepted;
    return 2 * c->number + (from_dialler ? 1 : 0);
}

/* Returns NULL if the log has forgotten the message. */
static struct logged_message *message_at(const struct simulated *sim, uint64_t number)
{
    const struct message_log *log = &sim->platform.messages;
    return number > log->forgotten ? &log->messages.items[number - log->forgotten - 1] : NULL;
}

static void trace(struct simulated *sim, const struct native_connection *c, uint64_t number,
                  const char *fate)
{
    const struct logged_message *m = message_at(sim, number);
    struct buf fields = {.mem = sim->platform.mem};
    etcd_message_write_fields(&m->message, &fields);
    engine_trace(sim->platform.engine, node_number(c->node), "raft", "#%llu %s -> %s %s: %s; %s",
                 (unsigned long long)number, m->sender, m->receiver, etcd_message_name(&m->message),
                 buf_cstr(&fields), fate);
    buf_fini(&fields);
}

static void make_room(struct message_log *log)
{
    if (log->messages.count == MESSAGE_LOG_MAX) {
        log->messages.count /= 2;
        log->forgotten += log->messages.count;
        memcpy(log->messages.items, log->messages.items + log->messages.count,
               log->messages.count * sizeof(log->messages.items[0]));
    }
}

void message_trace_sent(struct simulated *sim, const struct native_connection *c,
                        const struct etcd_message *message)
{
    struct platform *platform = &sim->platform;
    struct message_log *log = &sim->platform.messages;
    const struct machine *receiver = machine_find(platform, c->remote_address);
    if (!engine_traced(platform->engine) || receiver == NULL) {
        return;
    }
    make_room(log);
    struct logged_message *m = ARRAY_PUSH(platform->mem, log->messages);
    *m = (struct logged_message){*message, platform->tasks.items[node_number(c->node) - 1]->name,
                                 receiver->name, platform->engine->now_ns, INT64_MAX};
    m->message.members = (struct slice){NULL, 0};
    const uint64_t number = log->forgotten + log->messages.count;
    struct message_route *route = map_get(&sim->message_routes, key_of(c, true));
    if (route == NULL) {
        route = mem_zalloc(platform->mem, 1, sizeof(*route));
        map_put(&sim->message_routes, key_of(c, true), route);
    }
    *ARRAY_PUSH(platform->mem, route->waiting) = number;
    trace(sim, c, number, "sent");
}

static bool is_same(const struct etcd_message *a, const struct etcd_message *b)
{
    return a->type == b->type && a->term == b->term && a->index == b->index &&
           a->previous == b->previous && a->commit == b->commit && a->context == b->context &&
           a->rejected == b->rejected;
}

/* Removes the oldest such message from those that are on their way to this end. Returns its number;
 * 0: there is none. */
static uint64_t take(struct simulated *sim, const struct native_connection *c,
                     const struct etcd_message *message)
{
    struct message_route *route = map_get(&sim->message_routes, key_of(c, false));
    if (route == NULL) {
        return 0;
    }
    uint64_t *waiting = route->waiting.items;
    for (size_t i = route->first; i < route->waiting.count; i++) {
        const uint64_t number = waiting[i];
        const struct logged_message *m = message_at(sim, number);
        if (m == NULL || !is_same(&m->message, message)) {
            continue;
        }
        memmove(&waiting[route->first + 1], &waiting[route->first],
                (i - route->first) * sizeof(waiting[0]));
        if (++route->first == route->waiting.count) {
            route->first = route->waiting.count = 0;
        }
        return number;
    }
    return 0;
}

void message_trace_received(struct simulated *sim, const struct native_connection *c,
                            const struct etcd_message *message)
{
    const uint64_t number = engine_traced(sim->platform.engine) ? take(sim, c, message) : 0;
    if (number != 0) {
        struct logged_message *m = message_at(sim, number);
        char fate[64] = "received after ";
        m->received_ns = sim->platform.engine->now_ns;
        duration_format(fate + strlen(fate), sizeof(fate) - strlen(fate),
                        (m->received_ns - m->sent_ns) / US_NS * US_NS);
        trace(sim, c, number, fate);
    }
}

void message_trace_dropped(struct simulated *sim, const struct native_connection *c,
                           const struct etcd_message *message)
{
    const uint64_t number = engine_traced(sim->platform.engine) ? take(sim, c, message) : 0;
    if (number != 0) {
        trace(sim, c, number, "dropped by a fault");
    }
}

void message_trace_closed(struct simulated *sim, const struct native_connection *c)
{
    struct message_route *route = engine_traced(sim->platform.engine)
                                      ? map_remove(&sim->message_routes, key_of(c, false))
                                      : NULL;
    if (route == NULL) {
        return;
    }
    for (size_t i = route->first; i < route->waiting.count; i++) {
        if (message_at(sim, route->waiting.items[i]) != NULL) {
            trace(sim, c, route->waiting.items[i], "lost with its connection");
        }
    }
    mem_free(sim->platform.mem, route->waiting.items);
    mem_free(sim->platform.mem, route);
}

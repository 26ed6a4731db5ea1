/* Reads the Raft messages on the connections of stock etcd, for the views of members and for the
 * rules about elections. */
#include "impl.h"
#include "rafthttp/connection.h"

/* One end of a connection that may have such messages. */
struct tapped {
    struct simulated_task *member;
    const struct native_connection *connection;
    enum rafthttp_side side;
    struct rafthttp_connection *reader;
    member_id_t stream_to; /* as last reported */
};

static void on_message(void *data, enum rafthttp_side sender, const struct etcd_message *m)
{
    const struct tapped *end = data;
    struct simulated_task *t = end->member;
    bool sent = sender == end->side;
    if (sent) {
        message_trace_sent(simulated_of(&t->task), end->connection, m);
    } else {
        message_trace_received(simulated_of(&t->task), end->connection, m);
    }
    if (t->message != NULL) {
        t->message(t->polled.view.observer, m, sent);
    }
    if (etcd_message_is_for_client(m)) {
        return;
    }
    view_message(&t->polled.view, m, sent);
    if (!sent) {
        quiet_note_message(t, m);
    }
}

static struct simulated_task *member_of(const struct simulated *sim,
                                        const struct native_connection *c)
{
    return (void *)sim->platform.tasks.items[node_number(c->node) - 1];
}

/* Returns the member whose machine has this address; NULL: none. */
static const struct simulated_task *member_at(const struct simulated *sim, const char *address)
{
    for (size_t i = 0; i < sim->platform.tasks.count; i++) {
        const struct simulated_task *t = (const void *)sim->platform.tasks.items[i];
        if (t->poller != NULL && strcmp(t->task.machine->address, address) == 0) {
            return t;
        }
    }
    return NULL;
}

/* False for a connection of a client, also of the member's own JSON gateway. A connection to an
 * unknown port counts, because messages that are missed would look like violations of Raft. */
static bool is_of_peers(struct native_tap *tap, const struct native_connection *c)
{
    const struct simulated *sim = container_of(tap, struct simulated, tap);
    const struct simulated_task *t = member_of(sim, c);
    if (c->accepted) {
        return port_list_has(&t->peer_ports, c->local_port);
    }
    const struct simulated_task *found = member_at(sim, c->remote_address);
    const struct simulated_task *server = found != NULL ? found : t; /* pods have the same ports */
    return port_list_has(&server->peer_ports, c->remote_port) ||
           (found != t && !port_list_has(&server->client_ports, c->remote_port));
}

/* Returns NULL if the connection is not between peers. */
static struct tapped *tapped_of(struct simulated *sim, struct native_connection *c)
{
    struct simulated_task *t = member_of(sim, c);
    if (c->data == NULL && t->polled.poller != NULL && is_of_peers(&sim->tap, c)) {
        struct tapped *end = c->data = mem_alloc(sim->platform.mem, sizeof(*end));
        *end = (struct tapped){t, c, c->accepted ? RAFTHTTP_LISTENER : RAFTHTTP_DIALLER,
                               rafthttp_connection_new(sim->platform.mem, on_message, end), 0};
    }
    return c->data;
}

static void report_stream(struct tapped *end, member_id_t to)
{
    struct simulated_task *t = end->member;
    if (to != end->stream_to && t->stream != NULL && !simulated_of(&t->task)->detached) {
        t->stream(t->polled.view.observer, to != 0 ? to : end->stream_to, to != 0);
    }
    end->stream_to = to;
}

static void read_bytes_of(struct native_tap *tap, struct native_connection *c, bool written,
                          struct slice bytes)
{
    struct simulated *sim = container_of(tap, struct simulated, tap);
    struct tapped *end = sim->platform.reads_messages ? tapped_of(sim, c) : NULL;
    if (end == NULL || sim->detached) {
        return;
    }
    enum rafthttp_side sender = written == c->accepted ? RAFTHTTP_LISTENER : RAFTHTTP_DIALLER;
    int err =
        c->tls_problem != NULL ? ERR_PROTO : rafthttp_connection_read(end->reader, sender, bytes);
    if (c->accepted) {
        report_stream(end, rafthttp_connection_stream_to(end->reader));
    }
    /* Anybody may connect to a peer port. If that is a member, its own end has the same error. */
    if (err != 0 && !c->accepted) {
        sim->platform.reads_messages = false;
        unread_note(sim, c,
                    c->tls_problem != NULL ? c->tls_problem
                                           : "it lacks the format of etcd's peers");
    }
}

static void on_wrote(struct native_tap *tap, struct native_connection *c, struct slice bytes)
{
    read_bytes_of(tap, c, true, bytes);
}

static void on_read(struct native_tap *tap, struct native_connection *c, struct slice bytes)
{
    read_bytes_of(tap, c, false, bytes);
}

static void on_ended(struct native_tap *tap, struct native_connection *c)
{
    struct simulated *sim = container_of(tap, struct simulated, tap);
    struct tapped *end = c->data;
    if (end != NULL) {
        report_stream(end, 0);
        if (!sim->detached) {
            message_trace_closed(sim, c);
        }
        rafthttp_connection_free(end->reader);
        mem_free(sim->platform.mem, end);
    }
}

static void on_synced(struct native_tap *tap, struct node *node)
{
    struct simulated *sim = container_of(tap, struct simulated, tap);
    struct simulated_task *t = (void *)sim->platform.tasks.items[node_number(node) - 1];
    if (t->synced != NULL && t->polled.poller != NULL && !sim->detached) {
        t->synced(t->polled.view.observer);
    }
}

static void on_dropped(struct native_tap *tap, struct native_connection *c,
                       const struct etcd_message *message)
{
    struct simulated *sim = container_of(tap, struct simulated, tap);
    if (!sim->detached) {
        message_trace_dropped(sim, c, message);
    }
}

void messages_tap(struct simulated *sim)
{
    sim->platform.reads_messages = true;
    map_init(&sim->message_routes, sim->platform.mem);
    sim->tap = (struct native_tap){.keyring = sim->keyring,
                                   .decrypts = is_of_peers,
                                   .wrote = on_wrote,
                                   .read = on_read,
                                   .ended = on_ended,
                                   .synced = on_synced,
                                   .dropped = on_dropped};
}

/* Connections: listening, connecting, closing, breaking.
 *
 *     connect ----SYN----> listener found --> `incoming` for its program: accepted or reset
 *        ^                      |
 *        +------answer----------+
 *
 * As with a real kernel, the machine answers the connect, not the listening program: `opened` may
 * be called before the program accepts the connection, and also if it never does. The connecting
 * side repeats a SYN that gets no answer, and the listening side repeats its answer. */
#include <string.h>

#include "base/assert.h"
#include "base/fmt.h"
#include "base/text.h"
#include "impl.h"
#include "net/shared_port.h"

#define SYN_ACK_RETRIES 5 /* net.ipv4.tcp_synack_retries */

/* Lifetime of connections: references, and freeing. */

struct conn *conn_hold(struct conn *conn)
{
    conn->busy++;
    return conn;
}

static void end_fini(struct net_end *end)
{
    struct engine *engine = end->conn->net->engine;
    engine_cancel(engine, &end->opened);
    engine_cancel(engine, &end->drained);
    engine_cancel(engine, &end->failed);
    engine_cancel(engine, &end->probe);
    engine_cancel(engine, &end->timeout);
    pipe_clear(&end->out, true);
}

void conn_drop(struct conn *conn)
{
    ASSERT(conn->busy > 0);
    conn->busy--;
    if (conn->busy > 0 || !conn->end[0].closed || !conn->end[1].closed) {
        return;
    }
    struct net *net = conn->net;
    engine_cancel(net->engine, &conn->syn);
    engine_cancel(net->engine, &conn->syn_ack);
    engine_cancel(net->engine, &conn->incoming);
    waiter_cancel(&conn->waiter);
    list_remove(&conn->waiting);
    end_fini(&conn->end[0]);
    end_fini(&conn->end[1]);
    list_remove(&conn->link);
    mem_free(net->mem, conn);
}

struct net_end *end_peer(struct net_end *end)
{
    return end == &end->conn->end[0] ? &end->conn->end[1] : &end->conn->end[0];
}

/* True if the peer knows nothing of the failure of this end, so that it sends on. */
static bool fails_alone(const struct net_end *end)
{
    return end->err == ERR_TIMEOUT || end->is_reset_alone;
}

bool end_has_failed_alone(const struct net_end *end)
{
    return end->broken && fails_alone(end);
}

bool end_is_gone(const struct net_end *end)
{
    return end->closed || end_has_failed_alone(end);
}

/* Breaking connections. */

/* An end that closes after its peer has ended the stream only does what the peer has asked for. */
static void note_broken(struct net_end *end)
{
    if (end->conn->broken_ns == 0 && !end_peer(end)->out.fin) {
        end->conn->broken_ns = end->conn->net->engine->now_ns;
    }
}

int64_t net_broken_ns(const struct net_end *end)
{
    return end->conn->broken_ns;
}

bool net_is_impaired(const struct net_end *end)
{
    const struct conn *conn = end->conn;
    const struct net_end *ends = conn->end;
    return !net_is_plain(conn->net, ends[0].machine, ends[1].machine) ||
           !net_is_plain(conn->net, ends[1].machine, ends[0].machine) ||
           ends[0].out.retransmit.pending || ends[1].out.retransmit.pending ||
           pipe_is_held(&ends[0].out) || pipe_is_held(&ends[1].out);
}

static void fail_event(struct engine_event *event)
{
    struct net_end *end = container_of(event, struct net_end, failed);
    struct conn *conn = conn_hold(end->conn);
    note_broken(end);
    end->broken = true;
    end->open = false;
    pipe_clear(&end->out, true);
    if (!fails_alone(end)) {
        pipe_clear(&end_peer(end)->out, true);
    } else if (end->is_reset_alone) {
        wait_note_reset(end);
    }
    engine_cancel(conn->net->engine, &end->drained);
    engine_digest(conn->net->engine, (uint64_t)(uint32_t)end->err);
    engine_trace_connection(conn->net->engine, end->node,
                            (struct engine_connection){.number = conn->number, .err = end->err});
    if (engine_is_set(&end->opened)) {
        engine_cancel(conn->net->engine, &end->opened);
        end->events->opened(end->owner, ERR_CONN_RESET);
    } else {
        end->events->failed(end->owner, end->err);
    }
    conn_drop(conn);
}

static void fail_at(struct net_end *end, int err, int64_t at_ns)
{
    if (end->closed || end->broken || engine_is_set(&end->failed)) {
        return;
    }
    end->err = err;
    /* the program has not accepted the connection yet; net_accept will report the error */
    if (end->events == NULL) {
        end->broken = true;
        return;
    }
    end->failed.run = fail_event;
    end->failed.kind = ENGINE_FAILED;
    end->failed.node = end->node;
    if (engine_is_set(&end->opened) && end->opened.at_ns > at_ns) {
        at_ns = end->opened.at_ns; /* the program must get the callback `opened` before `failed` */
    }
    engine_set(end->conn->net->engine, &end->failed, at_ns);
}

void end_fail_later(struct net_end *end, int err)
{
    const struct pipe *pipe = &end_peer(end)->out;
    struct link *link = pipe->link;
    if (link != NULL && link_is_open(link) && !pipe_drops_all(pipe, 0)) {
        fail_at(end, err, end->conn->net->engine->now_ns + link_latency(link));
    }
}

void end_time_out(struct net_end *end)
{
    fail_at(end, ERR_TIMEOUT, end->conn->net->engine->now_ns);
}

void end_reset_alone(struct net_end *end)
{
    if (end->broken || engine_is_set(&end->failed)) {
        return;
    }
    int64_t round_trip_ns = link_latency(end->out.link) + link_latency(end_peer(end)->out.link);
    end->is_reset_alone = true;
    fail_at(end, ERR_CONN_RESET, end->conn->net->engine->now_ns + round_trip_ns);
}

void conn_reset(struct conn *conn)
{
    conn->net->counts.resets++;
    for (int i = 0; i < 2; i++) {
        pipe_clear(&conn->end[i].out, true);
        fail_at(&conn->end[i], ERR_CONN_RESET, conn->net->engine->now_ns);
    }
}

void net_reset_connection(struct net_end *end)
{
    if (end->conn->broken_ns == 0) {
        end->conn->broken_ns = end->conn->net->engine->now_ns;
    }
    conn_reset(end->conn);
}

void net_reset(struct net *net, uint32_t a, uint32_t b)
{
    list_each (it, &net->conns) {
        struct conn *conn = container_of(it, struct conn, link);
        uint32_t from = conn->end[0].machine;
        uint32_t to = conn->end[1].machine;
        if (conn->answered && ((from == a && to == b) || (from == b && to == a))) {
            conn_reset(conn);
        }
    }
}

/* Closing connections. */

static void forget_end(struct net_end *end)
{
    struct engine *engine = end->conn->net->engine;
    note_broken(end);
    end->closed = true;
    end->open = false;
    wait_note_close(end);
    if (end->conn->is_link) {
        retransmit_stop(&end->out);
    }
    engine_cancel(engine, &end->opened);
    engine_cancel(engine, &end->drained);
    engine_cancel(engine, &end->failed);
    engine_cancel(engine, &end->probe);
    engine_cancel(engine, &end->timeout);
}

void net_set_closing(struct net_end *end, bool resets)
{
    end->resets_at_close = resets;
    end->lingers = !resets;
}

void net_close(struct net_end *end)
{
    ASSERT(!end->closed);
    struct conn *conn = conn_hold(end->conn);
    struct net_end *peer = end_peer(end);
    bool whole = !end->broken && (end->open || (end == &conn->end[0] && conn->answered));
    forget_end(end);
    if (whole && !peer->closed && !peer->broken) {
        if (conn->is_link) {
            end_fail_later(peer, ERR_CONN_CLOSED);
        } else if (pipe_has_unread(&peer->out)) {
            pipe_clear(&end->out, true);
            if (packet_passes(&end->out, 0)) {
                end_fail_later(peer, ERR_CONN_RESET);
            } else {
                pipe_resume_reading(&peer->out); /* so that its packets get further resets */
            }
        } else if (end->lingers) {
            pipe_flush(&end->out);
            if (!end->out.fin) {
                pipe_finish(&end->out, false);
            }
        } else {
            /* Bytes written in this turn count as sent. If some still wait because the window is
             * full, they are lost, so the peer gets a reset instead of an orderly end. */
            pipe_flush(&end->out);
            bool cut = end->out.queued > 0 || end->resets_at_close;
            pipe_clear(&end->out, false);
            pipe_finish(&end->out, cut);
        }
    }
    if (whole && end->lingers) {
        timers_note_close(end);
    }
    conn_drop(conn);
}

void net_vanish(struct net_end *end)
{
    ASSERT(!end->closed);
    struct conn *conn = conn_hold(end->conn);
    forget_end(end);
    pipe_lose_power(&end->out);
    conn_drop(conn);
}

/* Listening for connections from other machines. */

static bool listens(const struct net_listener *listener, const char *name, uint16_t port)
{
    return listener->port == port &&
           (listener->name[0] == '\0' || name[0] == '\0' || strcmp(listener->name, name) == 0);
}

static int add_listener(struct net *net, uint32_t machine, uint32_t node, const char *name,
                        uint16_t port, bool links, const struct net_listener_events *events,
                        void *owner, bool shares, struct net_listener **result)
{
    if (name[0] != '\0' && net_resolve(net, name) != machine) {
        return ERR_ADDR_INVALID;
    }
    name = net_without_alias(net, name);
    struct list *listeners = &net->machines[machine].listeners;
    list_each (it, listeners) {
        const struct net_listener *other = container_of(it, struct net_listener, link);
        bool may_overlap = shares && other->node == node && strcmp(other->name, name) != 0;
        if (listens(other, name, port) && !may_overlap) {
            return ERR_ADDR_IN_USE;
        }
    }
    struct net_listener *listener = mem_zalloc(net->mem, 1, sizeof(*listener));
    listener->net = net;
    listener->machine = machine;
    listener->node = node;
    listener->port = port;
    listener->links = links;
    listener->name = text_copy(net->mem, name);
    listener->events = events;
    listener->owner = owner;
    list_init(&listener->waiting);
    list_push_back(listeners, &listener->link);
    *result = listener;
    return 0;
}

int net_listen(struct net *net, uint32_t machine, uint32_t node, const char *name, uint16_t port,
               bool links, const struct net_listener_events *events, void *owner,
               struct net_listener **result)
{
    return add_listener(net, machine, node, name, port, links, events, owner, false, result);
}

int net_listen_shared(struct net *net, uint32_t machine, uint32_t node, const char *name,
                      uint16_t port, bool links, const struct net_listener_events *events,
                      void *owner, struct net_listener **result)
{
    return add_listener(net, machine, node, name, port, links, events, owner, true, result);
}

/* Resets a connection that the listening program has not accepted. */
static void turn_away(struct conn *conn)
{
    struct net_end *end = &conn->end[1];
    engine_cancel(conn->net->engine, &conn->incoming);
    list_remove(&conn->waiting);
    conn->listener = NULL;
    end->closed = true;
    end->open = false;
    pipe_clear(&conn->end[0].out, true);
    end_fail_later(&conn->end[0], ERR_CONN_RESET);
}

void net_listener_close(struct net_listener *listener)
{
    struct net *net = listener->net;
    while (!list_empty(&listener->waiting)) {
        struct conn *conn = conn_hold(container_of(listener->waiting.next, struct conn, waiting));
        turn_away(conn);
        conn_drop(conn);
    }
    list_remove(&listener->link);
    mem_free(net->mem, listener->name);
    mem_free(net->mem, listener);
}

/* Connecting to a listener. */

static void opened_event(struct engine_event *event)
{
    struct net_end *end = container_of(event, struct net_end, opened);
    struct conn *conn = conn_hold(end->conn);
    end->open = end->status == 0;
    end->broken = end->status != 0;
    engine_digest(conn->net->engine, (uint64_t)(uint32_t)end->status);
    engine_trace_connection(
        conn->net->engine, end->node,
        (struct engine_connection){conn->number, conn->name, (int)conn->port, end->status});
    end->events->opened(end->owner, end->status);
    conn_drop(conn);
}

static void open_later(struct net_end *end, int status, int64_t at_ns)
{
    end->status = status;
    end->opened.run = opened_event;
    end->opened.kind = ENGINE_OPENED;
    end->opened.node = end->node;
    engine_set(end->conn->net->engine, &end->opened, at_ns);
}

static void answer(struct conn *conn);

static void answer_kick(struct waiter *waiter)
{
    answer(container_of(waiter, struct conn, waiter));
}

/* Sends the answer, opened or refused, to the side that connects. Waits while the link back is
 * blocked. */
static void answer(struct conn *conn)
{
    struct net_end *end = &conn->end[0];
    struct link *back = link_get(conn->net, conn->end[1].machine, end->machine);
    if (end->closed) {
        return;
    }
    if (link_holds(back)) {
        conn->waiter.kick = answer_kick;
        link_wait(back, &conn->waiter);
        return;
    }
    int64_t at_ns = conn->net->engine->now_ns + link_latency(back);
    conn->end[1].out.floor_ns = at_ns;
    open_later(end, end->status, at_ns);
}

static void incoming_event(struct engine_event *event)
{
    struct conn *conn = conn_hold(container_of(event, struct conn, incoming));
    struct net_listener *listener = conn->listener;
    struct net_end *end = &conn->end[1];
    list_remove(&conn->waiting);
    conn->listener = NULL;
    engine_digest(conn->net->engine, conn->port);
    engine_trace(conn->net->engine, end->node, "net", "connection %llu comes in on port %d",
                 (unsigned long long)conn->number, (int)conn->port);
    listener->events->incoming(listener->owner, end, conn->is_link);
    /* If the listener was closed meanwhile, the connection may already be reset; then end->closed
     * is true. */
    if (end->events == NULL && !end->closed) {
        turn_away(conn);
    }
    conn_drop(conn);
}

size_t net_listener_count(struct net *net, uint32_t machine, uint32_t node)
{
    size_t count = 0;
    list_each (it, &net->machines[machine].listeners) {
        count += container_of(it, struct net_listener, link)->node == node;
    }
    return count;
}

/* Prefers the listener for the connection's name to the one for all names, as Linux does. */
static struct net_listener *find_listener(struct net *net, const struct conn *conn)
{
    struct net_listener *wildcard = NULL;
    list_each (it, &net->machines[conn->end[1].machine].listeners) {
        struct net_listener *listener = container_of(it, struct net_listener, link);
        if (listens(listener, conn->name, conn->port) && (listener->links || !conn->is_link)) {
            if (listener->name[0] != '\0') {
                return listener;
            }
            wildcard = listener;
        }
    }
    return wildcard;
}

static void syn_later(struct conn *conn, int64_t at_ns);

static void syn_kick(struct waiter *waiter)
{
    struct conn *conn = container_of(waiter, struct conn, waiter);
    struct link *link = conn->end[0].out.link;
    int64_t wait_ns = link_resume_delay(link);
    syn_later(conn, conn->net->engine->now_ns + wait_ns + link_latency(link));
}

/* Ends a handshake whose answer passes. A NULL listener refuses the connection. */
static void complete_handshake(struct conn *conn, struct net_listener *listener)
{
    struct net *net = conn->net;
    engine_cancel(net->engine, &conn->syn);
    engine_cancel(net->engine, &conn->syn_ack);
    waiter_cancel(&conn->waiter);
    wait_end(&conn->end[0].out);
    if (listener == NULL) {
        conn->end[0].status = ERR_CONN_REFUSED;
        answer(conn);
        return;
    }
    struct net_end *end = &conn->end[1];
    end->node = listener->node;
    end->open = true;
    end->reading = true;
    end->closed = false;
    conn->answered = true;
    conn->end[0].out.flow.established = end->out.flow.established = ++net->established;
    conn->end[0].out.arrival.node = listener->node;
    conn->listener = listener;
    list_push_back(&listener->waiting, &conn->waiting);
    conn->incoming.run = incoming_event;
    conn->incoming.kind = ENGINE_CONNECT;
    conn->incoming.node = listener->node;
    engine_set(net->engine, &conn->incoming, net->engine->now_ns);
    answer(conn);
}

static void syn_ack_event(struct engine_event *event);

static void repeat_answer_later(struct conn *conn)
{
    struct engine *engine = conn->net->engine;
    if (!engine_is_set(&conn->syn_ack) && conn->syn_ack_retries < SYN_ACK_RETRIES) {
        conn->syn_ack.run = syn_ack_event;
        conn->syn_ack.kind = ENGINE_STEP;
        engine_set(engine, &conn->syn_ack,
                   tcp_syn_ack_retry_ns(engine->now_ns, conn->syn_ack_retries++));
    }
}

/* Sends the answer to a SYN, and returns true if it passes. A NULL listener refuses the connection.
 * The listening side forgets a connection whose answer is rejected. */
static bool try_answer(struct conn *conn, struct net_listener *listener)
{
    enum packet_fate fate = packet_send(&conn->end[1].out, 0);
    if (fate == PACKET_PASSES) {
        complete_handshake(conn, listener);
    } else if (fate == PACKET_DROPPED && listener != NULL) {
        repeat_answer_later(conn);
    }
    return fate == PACKET_PASSES;
}

/* Ends a handshake whose SYN a fault has rejected. No fault of the link back hits that answer. */
static void refuse_syn(struct conn *conn)
{
    struct engine *engine = conn->net->engine;
    engine_cancel(engine, &conn->syn_ack);
    wait_end(&conn->end[0].out);
    if (!conn->end[0].closed) {
        open_later(&conn->end[0], ERR_CONN_REFUSED,
                   engine->now_ns + link_latency(conn->end[1].out.link));
    }
}

static void syn_ack_event(struct engine_event *event)
{
    struct conn *conn = container_of(event, struct conn, syn_ack);
    struct net_listener *listener = find_listener(conn->net, conn);
    if (listener != NULL) {
        (void)try_answer(conn, listener);
    }
}

static void syn_event(struct engine_event *event)
{
    struct conn *conn = container_of(event, struct conn, syn);
    struct pipe *pipe = &conn->end[0].out;
    if (link_holds(pipe->link)) {
        conn->waiter.kick = syn_kick;
        link_wait(pipe->link, &conn->waiter);
        return;
    }
    enum packet_fate fate = packet_send(pipe, 0);
    if (fate == PACKET_REJECTED) {
        refuse_syn(conn);
        return;
    }
    if (fate == PACKET_PASSES &&
        try_answer(conn, pipe->link->refusing > 0 ? NULL : find_listener(conn->net, conn))) {
        return;
    }
    wait_note_loss(pipe);
    syn_later(conn, tcp_syn_retry_ns(conn->net->engine->now_ns, conn->syn_retries++));
}

static void syn_later(struct conn *conn, int64_t at_ns)
{
    conn->syn.run = syn_event;
    conn->syn.kind = ENGINE_STEP;
    engine_set(conn->net->engine, &conn->syn, at_ns);
}

static bool is_numeric(const char *name)
{
    bool colon = strchr(name, ':') != NULL;
    for (const char *p = name; *p != '\0'; p++) {
        bool digit = (*p >= '0' && *p <= '9') || *p == '.';
        bool hex = colon && (*p == ':' || (*p >= 'a' && *p <= 'f') || (*p >= 'A' && *p <= 'F'));
        if (!digit && !hex) {
            return false;
        }
    }
    return true;
}

struct net_end *net_connect(struct net *net, uint32_t machine, uint32_t node, const char *name,
                            uint16_t port, bool is_link, const struct net_events *events,
                            void *owner)
{
    struct conn *conn = mem_zalloc(net->mem, 1, sizeof(*conn));
    conn->net = net;
    conn->number = ++net->conn_count;
    conn->is_link = is_link;
    conn->port = port;
    const char *address = net_dns_address(net, name);
    int64_t known_ns = net->engine->now_ns + net_dns_wait(net, name);
    fmt(conn->name, sizeof(conn->name), "%s", address != NULL ? address : name);
    list_init(&conn->waiting);
    list_push_back(&net->conns, &conn->link);
    net->counts.connects++;
    const bool is_refused = !conn_translate(conn);
    uint32_t to = address != NULL ? net_resolve(net, conn->name) : 0;
    struct net_end *end = &conn->end[0];
    end->conn = conn;
    end->machine = machine;
    end->node = node;
    end->events = events;
    end->owner = owner;
    end->reading = true;
    conn->end[1].conn = conn;
    conn->end[1].machine = to;
    conn->end[1].closed = true; /* the listening side counts as closed until a listener is found */
    pipe_init(&end->out, end, &conn->end[1]);
    pipe_init(&conn->end[1].out, &conn->end[1], end);
    end->out.flow.port = conn->port;
    if (to != 0) {
        struct link *link = end->out.link;
        syn_later(conn, known_ns + link_latency(link));
    } else if (is_refused) {
        open_later(end, ERR_CONN_REFUSED, known_ns + net->options.loopback_ns);
    } else if (address == NULL || !is_numeric(address)) {
        open_later(end, ERR_NOT_FOUND, known_ns);
    }
    /* If no machine has the numeric address, the connect never gets an answer. */
    return end;
}

void net_accept(struct net_end *end, const struct net_events *events, void *owner)
{
    ASSERT(end->events == NULL && !end->closed);
    end->events = events;
    end->owner = owner;
    if (end->broken) {
        end->broken = false;
        fail_at(end, end->err, end->conn->net->engine->now_ns);
    } else {
        /* Bytes can come before the accept if a busy program wakes at the time of their arrival. */
        pipe_resume_reading(&end_peer(end)->out);
    }
}

void net_set_source(struct net_end *end, const char *address, uint16_t port)
{
    fmt(end->conn->source, sizeof(end->conn->source), "%s:%d", address, (int)port);
}

void net_remote(const struct net_end *end, char *out, size_t size)
{
    const struct conn *conn = end->conn;
    const struct net *net = conn->net;
    if (end == &conn->end[0]) {
        fmt(out, size, "%s:%d", conn->name, (int)conn->port);
        return;
    }
    if (conn->source[0] != '\0') {
        fmt(out, size, "%s", conn->source);
        return;
    }
    const char *alias = net_alias(net, conn->end[0].machine);
    const char *name = alias != NULL ? alias : first_address(net, conn->end[0].machine);
    fmt(out, size, "%s:%d", name, (int)(32768 + conn->number % 28000));
}

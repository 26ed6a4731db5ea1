/* Tells the observer when a connection waits for a retransmission although its links pass packets
 * (struct tcp_wait). */
#include "base/macros.h"
#include "impl.h"

static struct net *net_of(const struct pipe *pipe)
{
    return pipe->from->conn->net;
}

static bool is_handshake(const struct pipe *pipe)
{
    return !pipe->from->conn->answered;
}

static void report_end(struct pipe *pipe)
{
    struct tcp_observer *observer = net_of(pipe)->observer;
    if (pipe->wait.is_reported && observer != NULL) {
        observer->ended(observer, pipe->wait.number);
    }
    pipe->wait.is_reported = false;
}

static void report_beginning(struct pipe *pipe)
{
    struct wait *wait = &pipe->wait;
    struct tcp_observer *observer = net_of(pipe)->observer;
    const struct net_end *dialer = &pipe->from->conn->end[0];
    if (wait->is_reported || observer == NULL) {
        return;
    }
    const struct tcp_wait record = {
        .from = pipe->link->from - 1,
        .to = pipe->link->to - 1,
        .lost_ns = wait->lost_ns,
        .open_ns = wait->open_ns,
        .until_ns = TCP_STILL_WAITS_NS,
        .closed_ns = dialer->closed ? wait->open_ns : TCP_STILL_WAITS_NS,
        .handshake = is_handshake(pipe),
        .by_cut = wait->by_cut,
    };
    wait->is_reported = true;
    wait->number = observer->began(observer, &record);
}

static void update(struct pipe *pipe)
{
    struct wait *wait = &pipe->wait;
    const struct pipe *back = &pipe->to->out;
    size_t payload = pipe->retransmit.missing > 0 ? pipe->retransmit.lost_bytes : 0;
    int64_t now_ns = net_of(pipe)->engine->now_ns;
    if (pipe_drops_all(pipe, payload) || pipe_drops_all(back, 0)) {
        wait->by_cut |= !pipe_loses_all(pipe, payload) && !pipe_loses_all(back, 0);
        wait->open_ns = TCP_STILL_WAITS_NS;
        report_end(pipe);
        return;
    }
    wait->open_ns = MIN(wait->open_ns, now_ns);
    bool keeps_data = pipe->retransmit.missing > 0 || pipe->from->conn->is_link;
    bool is_overdue = is_handshake(pipe) ||
                      (keeps_data && pipe->retransmit.due_ns - wait->lost_ns > TCP_SHORT_WAIT_NS);
    if (is_overdue || !pipe_may_drop(pipe)) {
        report_beginning(pipe);
    }
}

void wait_note_loss(struct pipe *pipe)
{
    struct wait *wait = &pipe->wait;
    if (list_empty(&wait->link)) {
        wait->lost_ns = wait->open_ns = net_of(pipe)->engine->now_ns;
        wait->by_cut = false;
        list_push_back(&net_of(pipe)->waits, &wait->link);
    }
    update(pipe);
}

/* The connecting side waits for the data of a peer that is gone, until its keep-alive probe gets a
 * reset. Without keep-alive, nothing in TCP ends that. */
void wait_note_reset(struct net_end *end)
{
    const struct net_end *dialer = &end->conn->end[0];
    if (end != dialer && dialer->open && dialer->timers.idle_ns > 0) {
        wait_note_loss(&end->out);
    }
}

void wait_end(struct pipe *pipe)
{
    report_end(pipe);
    list_remove(&pipe->wait.link);
}

void wait_note_close(struct net_end *end)
{
    struct conn *conn = end->conn;
    struct tcp_observer *observer = conn->net->observer;
    for (int i = 0; i < 2 && end == &conn->end[0] && observer != NULL; i++) {
        if (conn->end[i].out.wait.is_reported) {
            observer->closed(observer, conn->end[i].out.wait.number);
        }
    }
}

void waits_update(struct net *net)
{
    list_each (it, &net->waits) {
        update(container_of(it, struct pipe, wait.link));
    }
}

/* True if the listening side has forgotten the connection, and the other side will only learn of
 * that by a keep-alive probe. One that takes longer than any retransmission is not awaited. */
static bool awaits_probe(const struct conn *conn)
{
    const struct net_end *dialer = &conn->end[0];
    return dialer->open && end_is_gone(&conn->end[1]) && !conn->end[1].out.fin_sent &&
           !engine_is_set(&dialer->failed) && dialer->timers.idle_ns > 0 &&
           dialer->timers.idle_ns <= TCP_RTO_MAX_NS;
}

static bool is_recovering(const struct conn *conn)
{
    const struct pipe *there = &conn->end[0].out;
    const struct pipe *back = &conn->end[1].out;
    if (end_is_gone(&conn->end[0]) || !link_is_open(there->link) || !link_is_open(back->link) ||
        pipe_may_drop(there) || pipe_may_drop(back)) {
        return false;
    }
    if (!conn->answered) {
        return conn->syn_retries > 0 && engine_is_set(&conn->syn);
    }
    return engine_is_set(&there->retransmit.timer) ||
           (engine_is_set(&back->retransmit.timer) && !back->retransmit.has_given_up) ||
           awaits_probe(conn);
}

bool net_is_recovering(const struct net *net, uint32_t from, uint32_t to)
{
    list_each (it, &net->conns) {
        const struct conn *conn = container_of(it, struct conn, link);
        if (conn->end[0].machine == from && conn->end[1].machine == to && is_recovering(conn)) {
            return true;
        }
    }
    return false;
}

void net_observe(struct net *net, struct tcp_observer *observer)
{
    net->observer = observer;
}

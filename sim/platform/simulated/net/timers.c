/* The timers by which TCP ends a stream: keep-alive (RFC 1122 4.2.3.6), and the limit for
 * unacknowledged bytes (RFC 5482). Without keep-alive, an end that only reads never learns that its
 * peer has lost the connection in a power failure. */
#include "base/duration.h"
#include "impl.h"

#define TIME_WAIT_NS (60 * SEC_NS)

/* As in Linux, probes decide nothing while bytes wait for their acknowledgement. */
static bool has_probed_enough(const struct net_end *end)
{
    const struct net_timers *timers = &end->timers;
    if (end->unanswered == 0 || engine_is_set(&end->timeout) || end->out.retransmit.pending) {
        return false;
    }
    return timers->user_ns != 0 ? end->conn->net->engine->now_ns - end->heard_ns >= timers->user_ns
                                : timers->probes != 0 && end->unanswered >= timers->probes;
}

/* Draws whether a probe and its answer pass. Linux sends none while it retransmits. */
static bool is_answered(struct net_end *end)
{
    struct pipe *there = &end->out;
    struct pipe *back = &end_peer(end)->out;
    return !there->retransmit.pending && link_is_open(there->link) && link_is_open(back->link) &&
           packet_passes(there, 0) && packet_passes(back, 0);
}

static void probe_event(struct engine_event *event)
{
    struct net_end *end = container_of(event, struct net_end, probe);
    struct engine *engine = end->conn->net->engine;
    const struct net_end *peer = end_peer(end);
    if (end->broken) {
        return;
    }
    bool is_due = engine->now_ns >= end->heard_ns + end->timers.idle_ns;
    if (is_due && has_probed_enough(end)) {
        end_time_out(end);
        return;
    }
    end->unanswered += is_due;
    if (is_due && end->open && is_answered(end)) {
        end->heard_ns = engine->now_ns;
        end->unanswered = 0;
        if ((peer->closed || peer->broken) &&
            (list_empty(&peer->out.segments) || peer->out.retransmit.has_given_up)) {
            end_fail_later(end, ERR_CONN_RESET);
        }
    }
    int64_t due_ns = end->heard_ns + end->timers.idle_ns;
    engine_set(engine, event,
               due_ns > engine->now_ns ? due_ns : engine->now_ns + end->timers.interval_ns);
}

static void timeout_event(struct engine_event *event)
{
    end_time_out(container_of(event, struct net_end, timeout));
}

void timers_note_wait(struct net_end *end)
{
    const struct pipe *out = &end->out;
    int64_t limit_ns = end->timers.user_ns != 0 ? end->timers.user_ns : end->timers.retransmit_ns;
    if (limit_ns == 0 || !end->open || engine_is_set(&end->timeout)) {
        return;
    }
    if ((out->stalled && !list_empty(&out->segments)) || out->withheld > 0 ||
        (end->timers.user_ns != 0 && out->unsent != NULL)) {
        struct engine *engine = end->conn->net->engine;
        end->timeout.run = timeout_event;
        end->timeout.kind = ENGINE_STEP;
        engine_set(engine, &end->timeout, engine->now_ns + limit_ns);
    }
}

void timers_note_progress(struct net_end *end)
{
    if (engine_is_set(&end->timeout)) {
        engine_cancel(end->conn->net->engine, &end->timeout);
        timers_note_wait(end);
    }
}

void net_set_timers(struct net_end *end, const struct net_timers *timers)
{
    struct engine *engine = end->conn->net->engine;
    engine_cancel(engine, &end->probe);
    if (timers->user_ns != end->timers.user_ns) {
        engine_cancel(engine, &end->timeout);
    }
    end->timers = *timers;
    end->heard_ns = engine->now_ns;
    end->unanswered = 0;
    timers_note_wait(end);
    if (timers->idle_ns > 0) {
        end->probe.run = probe_event;
        end->probe.kind = ENGINE_STEP;
        engine_set(engine, &end->probe, engine->now_ns + timers->idle_ns);
    }
}

void timers_note_close(struct net_end *end)
{
    const struct conn *conn = end->conn;
    struct waiting_port *all = conn->net->machines[end->machine].waiting_ports;
    struct waiting_port *chosen = all;
    if (end != &conn->end[1] || !end->has_ended_first) {
        return;
    }
    for (struct waiting_port *one = all;
         one < all + WAITING_PORTS_MAX && chosen->port != conn->port; one++) {
        chosen = one->port == conn->port || one->until_ns < chosen->until_ns ? one : chosen;
    }
    *chosen = (struct waiting_port){conn->port, conn->net->engine->now_ns + TIME_WAIT_NS};
}

bool net_port_waits(const struct net *net, uint32_t machine, uint16_t port)
{
    const struct waiting_port *all = net->machines[machine].waiting_ports;
    for (const struct waiting_port *one = all; one < all + WAITING_PORTS_MAX; one++) {
        if (one->port == port) {
            return one->until_ns > net->engine->now_ns;
        }
    }
    return false;
}

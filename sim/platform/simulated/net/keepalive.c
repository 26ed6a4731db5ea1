/* TCP keep-alive (RFC 1122 4.2.3.6). Without it, an end that only reads never learns that its peer
 * has lost the connection in a power failure. An end whose probes get no answer does not give up.
 */
#include "impl.h"

static void probe_event(struct engine_event *event)
{
    struct net_end *end = container_of(event, struct net_end, probe);
    struct engine *engine = end->conn->net->engine;
    const struct net_end *peer = end_peer(end);
    if (end->broken) {
        return;
    }
    bool is_due = engine->now_ns >= end->heard_ns + end->idle_ns;
    if (is_due && end->open && link_is_open(end->out.link) && link_is_open(peer->out.link)) {
        end->heard_ns = engine->now_ns;
        if ((peer->closed || peer->broken) && list_empty(&peer->out.segments)) {
            end_fail_later(end, ERR_CONN_RESET);
        }
    }
    int64_t due_ns = end->heard_ns + end->idle_ns;
    engine_set(engine, event, due_ns > engine->now_ns ? due_ns : engine->now_ns + end->interval_ns);
}

void net_keep_alive(struct net_end *end, int64_t idle_ns, int64_t interval_ns)
{
    struct engine *engine = end->conn->net->engine;
    engine_cancel(engine, &end->probe);
    end->idle_ns = idle_ns;
    end->interval_ns = interval_ns;
    end->heard_ns = engine->now_ns;
    if (idle_ns > 0) {
        end->probe.run = probe_event;
        end->probe.kind = ENGINE_STEP;
        engine_set(engine, &end->probe, engine->now_ns + idle_ns);
    }
}

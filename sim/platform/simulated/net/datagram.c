/* Datagrams between machines. */
#include <string.h>

#include "impl.h"

#define PENDING_BYTES_MAX \
    (4 << 20) /* for one machine, whose receiver may be paused; more are lost */

struct flight {
    struct list in_net;
    struct engine_event event;
    struct link *link;
    struct passage passage;
    struct net_datagram datagram;
    uint8_t bytes[];
};

static struct machine *goal_of(const struct link *link)
{
    return &link->net->machines[link->to];
}

static struct flow flow_of(const struct net_datagram *datagram)
{
    return (struct flow){.port = datagram->is_refusal ? 0 : datagram->to_port, .is_datagram = true};
}

static struct net_datagram refusal_of(const struct net_datagram *sent)
{
    return (struct net_datagram){
        sent->to_address, sent->from_address, sent->to_port, sent->from_port, true, slice_str("")};
}

static void flight_free(struct flight *flight)
{
    struct net *net = flight->link->net;
    goal_of(flight->link)->datagram_bytes -= sizeof(*flight) + flight->datagram.bytes.len;
    engine_cancel(net->engine, &flight->event);
    list_remove(&flight->in_net);
    mem_free(net->mem, flight);
}

static void deliver(struct engine_event *event)
{
    struct flight *flight = container_of(event, struct flight, event);
    const struct net_receiver receiver = goal_of(flight->link)->receiver;
    const struct net_datagram *datagram = &flight->datagram;
    struct engine *engine = flight->link->net->engine;
    list_remove(&flight->in_net); /* the receiver may end */
    engine_digest_bytes(engine, datagram->bytes.ptr, datagram->bytes.len);
    engine_trace(engine, receiver.node, "net", "%s of %zu bytes for port %d",
                 datagram->is_refusal ? "refusal" : "datagram", datagram->bytes.len,
                 (int)datagram->to_port);
    receiver.receive(receiver.owner, datagram);
    flight_free(flight);
}

static void arrive(struct engine_event *event)
{
    struct flight *flight = container_of(event, struct flight, event);
    const struct link *link = flight->link;
    const struct net_datagram *sent = &flight->datagram;
    if (link_is_open(link) && goal_of(link)->receiver.node != 0) {
        *event = (struct engine_event){
            .run = deliver, .node = goal_of(link)->receiver.node, .kind = ENGINE_DATA};
        engine_set(link->net->engine, event, link->net->engine->now_ns);
        return;
    }
    if (link_is_open(link) && !sent->is_refusal) {
        const struct net_datagram refusal = refusal_of(sent);
        net_send_datagram(link->net, link->to, link->from, &refusal);
    }
    flight_free(flight);
}

static void launch(struct link *link, const struct net_datagram *datagram, int64_t leaves_ns,
                   int64_t arrive_ns)
{
    size_t size = sizeof(struct flight) + datagram->bytes.len;
    if (goal_of(link)->datagram_bytes + size > PENDING_BYTES_MAX) {
        return;
    }
    struct flight *flight = mem_alloc(link->net->mem, size);
    *flight = (struct flight){.event = {.run = arrive, .kind = ENGINE_STEP},
                              .link = link,
                              .passage = {leaves_ns, arrive_ns - leaves_ns},
                              .datagram = *datagram};
    flight->datagram.bytes.ptr = memcpy(flight->bytes, datagram->bytes.ptr, datagram->bytes.len);
    goal_of(link)->datagram_bytes += size;
    list_push_back(&link->net->datagrams, &flight->in_net);
    engine_set(link->net->engine, &flight->event, arrive_ns);
}

void net_send_datagram(struct net *net, uint32_t from, uint32_t to,
                       const struct net_datagram *datagram)
{
    struct link *link = to != 0 ? link_get(net, from, to) : NULL;
    if (link == NULL || !link_is_open(link)) {
        return;
    }
    const struct flow flow = flow_of(datagram);
    const struct fate fate = link_fate(link, &flow, datagram->bytes.len, true);
    if (fate.rejecter != NULL && !datagram->is_refusal) {
        const struct net_datagram refusal = refusal_of(datagram);
        struct link *back = link_get(net, to, from);
        launch(back, &refusal, net->engine->now_ns, net->engine->now_ns + link_latency(back));
    }
    if (fate.lost) {
        return;
    }
    launch(link, datagram, fate.leaves_ns, fate.arrive_ns);
    if (fate.duplicated) {
        launch(link, datagram, fate.leaves_ns, fate.arrive_ns + link_latency(link));
    }
}

void net_receiver_add(struct net *net, uint32_t machine, const struct net_receiver *receiver)
{
    if (net->machines[machine].receiver.node == 0) {
        net->machines[machine].receiver = *receiver;
    }
}

void net_receiver_remove(struct net *net, uint32_t machine, uint32_t node)
{
    if (net->machines[machine].receiver.node != node) {
        return;
    }
    net->machines[machine].receiver.node = 0;
    list_each_safe (it, &net->datagrams) {
        struct flight *flight = container_of(it, struct flight, in_net);
        if (flight->event.node == node) {
            flight_free(flight);
        }
    }
}

void datagrams_release(struct net *net)
{
    list_each (it, &net->datagrams) {
        struct flight *flight = container_of(it, struct flight, in_net);
        const struct flow flow = flow_of(&flight->datagram);
        if (rate_release(flight->link, &flow, &flight->passage)) {
            engine_set(net->engine, &flight->event,
                       flight->passage.leaves_ns + flight->passage.transit_ns);
        }
    }
}

void datagrams_free(struct net *net)
{
    list_each_safe (it, &net->datagrams) {
        flight_free(container_of(it, struct flight, in_net));
    }
}

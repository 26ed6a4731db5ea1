/* Datagrams between machines. */
#include <string.h>

#include "impl.h"

#define PENDING_BYTES_MAX \
    (4 << 20) /* for one machine, whose receiver may be paused; more are lost */
#define FIRST_EPHEMERAL 32768
#define EPHEMERAL_PORTS 28000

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

/* Returns the index of a node among the receivers; their number if it is none. */
static size_t receiver_index(const struct machine *machine, uint32_t node)
{
    size_t i = 0;
    while (i < machine->receivers.count && machine->receivers.items[i].node != node) {
        i++;
    }
    return i;
}

/* Returns the node that has claimed the port; 0: none has. */
static uint32_t claimant_of(const struct machine *machine, uint16_t port)
{
    for (size_t i = 0; i < machine->claims.count; i++) {
        if (machine->claims.items[i].port == port) {
            return machine->claims.items[i].node;
        }
    }
    return 0;
}

/* Returns the node that gets the datagrams for a port; 0: none does. */
static uint32_t node_for(const struct machine *machine, uint16_t port)
{
    struct net_receiver best = {0};
    for (size_t i = 0; i < machine->receivers.count; i++) {
        if (machine->receivers.items[i].priority > best.priority) {
            best = machine->receivers.items[i];
        }
    }
    uint32_t claimant = claimant_of(machine, port);
    return claimant != 0 ? claimant : best.node;
}

/* A datagram for port 0 is an echo request, whose source port is the number of its node. The
 * machine itself returns it. */
static uint32_t receiver_of(const struct machine *machine, const struct net_datagram *datagram)
{
    const uint16_t to = datagram->to_port;
    if (datagram->from_port == 0) {
        return receiver_index(machine, to) < machine->receivers.count ? to : 0;
    }
    return to != 0 ? node_for(machine, to) : 0;
}

static void deliver(struct engine_event *event)
{
    struct flight *flight = container_of(event, struct flight, event);
    const struct machine *goal = goal_of(flight->link);
    const struct net_receiver receiver = goal->receivers.items[receiver_index(goal, event->node)];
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
    const bool is_reply = sent->from_port == 0;
    const uint32_t node = receiver_of(goal_of(link), sent);
    if (link_is_open(link) && node != 0) {
        *event = (struct engine_event){.run = deliver, .node = node, .kind = ENGINE_DATA};
        engine_set(link->net->engine, event, link->net->engine->now_ns);
        return;
    }
    if (link_is_open(link) && !sent->is_refusal && !is_reply) {
        struct net_datagram back = refusal_of(sent);
        if (sent->to_port == 0) {
            back.is_refusal = false;
            back.bytes = sent->bytes;
        }
        net_send_datagram(link->net, link->to, link->from, &back);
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
    *ARRAY_PUSH(net->mem, net->machines[machine].receivers) = *receiver;
}

void net_receiver_remove(struct net *net, uint32_t machine, uint32_t node)
{
    struct machine *own = &net->machines[machine];
    size_t at = receiver_index(own, node);
    if (at == own->receivers.count) {
        return;
    }
    memmove(own->receivers.items + at, own->receivers.items + at + 1,
            (--own->receivers.count - at) * sizeof(own->receivers.items[0]));
    for (size_t i = own->claims.count; i-- > 0;) {
        if (own->claims.items[i].node == node) {
            own->claims.items[i] = own->claims.items[--own->claims.count];
        }
    }
    list_each_safe (it, &net->datagrams) {
        struct flight *flight = container_of(it, struct flight, in_net);
        if (flight->event.node == node) {
            flight_free(flight);
        }
    }
}

uint16_t net_port_claim(struct net *net, uint32_t machine, uint32_t node, uint16_t port)
{
    struct machine *own = &net->machines[machine];
    for (int tries = 0; port == 0 && tries < EPHEMERAL_PORTS; tries++) {
        uint16_t next = (uint16_t)(FIRST_EPHEMERAL + own->ports_chosen++ % EPHEMERAL_PORTS);
        port = claimant_of(own, next) == 0 ? next : 0;
    }
    uint32_t claimant = claimant_of(own, port);
    if (port == 0 || (claimant != 0 && claimant != node)) {
        return 0;
    }
    *ARRAY_PUSH(net->mem, own->claims) = (struct port_claim){port, node};
    return port;
}

void net_port_release(struct net *net, uint32_t machine, uint32_t node, uint16_t port)
{
    struct machine *own = &net->machines[machine];
    for (size_t i = 0; i < own->claims.count; i++) {
        if (own->claims.items[i].port == port && own->claims.items[i].node == node) {
            own->claims.items[i] = own->claims.items[--own->claims.count];
            return;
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
    for (size_t i = 1; i <= net->machine_count; i++) {
        mem_free(net->mem, net->machines[i].receivers.items);
        mem_free(net->mem, net->machines[i].claims.items);
    }
}

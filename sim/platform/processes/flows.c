/* The switch's table of connections, with the translation of their ports. */
#include <errno.h>

#include "child/procfs.h"
#include "flow.h"

#define FIRST_PORT 1024

struct route {
    const struct station *station;
    uint16_t inner_port;
    uint16_t dialled_port;
};

void flows_add_route(struct packet_switch *sw, const struct station *station,
                     const struct address *address)
{
    struct route *route = mem_alloc(sw->mem, sizeof(*route));
    *route = (struct route){station, address->ports[SIDE_INNER], address->named_port};
    mem_free(sw->mem, map_put(&sw->routes, address->ports[SIDE_OUTER], route));
}

static uint64_t key_of(const struct station *station, uint32_t address, uint16_t port,
                       uint16_t remote_port)
{
    return (uint64_t)station->netns.number << 48 | (uint64_t)(address & UINT16_MAX) << 32 |
           (uint64_t)port << 16 | remote_port;
}

static uint64_t key_of_end(const struct flow_end *end)
{
    return key_of(end->station, end->address, end->port, end->remote_port);
}

/* Returns the port from which the server sees a new connection come; 0: all are in use. */
static uint16_t free_port(struct packet_switch *sw, const struct route *route)
{
    for (int tries = 0; tries < UINT16_MAX; tries++) {
        uint16_t port = ++sw->last_port;
        if (port >= FIRST_PORT && map_get(&sw->routes, port) == NULL &&
            map_get(&sw->ends, key_of(route->station, MEMBER_ADDRESS, route->inner_port, port)) ==
                NULL) {
            return port;
        }
    }
    sw->err = -EADDRNOTAVAIL;
    return 0;
}

static void add_end(struct packet_switch *sw, struct flow *flow, struct flow_end *end,
                    struct flow_end *peer)
{
    end->flow = flow;
    end->peer = peer;
    list_init(&end->delayed);
    list_init(&end->link);
    list_init(&end->held);
    list_init(&end->wait.link);
    (void)map_put(&sw->ends, key_of_end(end), end);
}

static struct flow_end *add_flow(struct packet_switch *sw, const struct station *station,
                                 const struct segment *syn)
{
    const struct route *route = map_get(&sw->routes, syn->to_port);
    const uint16_t port = route != NULL ? free_port(sw, route) : 0;
    if (port == 0) {
        return NULL;
    }
    struct flow *flow = mem_alloc(sw->mem, sizeof(*flow));
    *flow = (struct flow){.dialler = {.station = station,
                                      .machine = station->machine != 0
                                                     ? station->machine
                                                     : syn->from_address - CLIENT_SOURCES,
                                      .address = syn->from_address,
                                      .port = syn->from_port,
                                      .remote_port = syn->to_port},
                          .server = {.station = route->station,
                                     .machine = route->station->machine,
                                     .address = MEMBER_ADDRESS,
                                     .port = route->inner_port,
                                     .remote_port = port},
                          .dialled_port = route->dialled_port,
                          .first_seq = syn->seq,
                          .established_ns = NOT_ESTABLISHED_NS};
    add_end(sw, flow, &flow->dialler, &flow->server);
    add_end(sw, flow, &flow->server, &flow->dialler);
    list_push_back(&sw->flows, &flow->link);
    return &flow->dialler;
}

static void remove_flow(struct packet_switch *sw, struct flow *flow)
{
    forwarding_forget(sw, &flow->dialler);
    forwarding_forget(sw, &flow->server);
    (void)map_remove(&sw->ends, key_of_end(&flow->dialler));
    (void)map_remove(&sw->ends, key_of_end(&flow->server));
    list_remove(&flow->link);
    mem_free(sw->mem, flow);
}

struct flow_end *flows_find(struct packet_switch *sw, const struct station *station,
                            const struct segment *s)
{
    struct flow_end *end =
        map_get(&sw->ends, key_of(station, s->from_address, s->from_port, s->to_port));
    bool dials = segment_has(s, TH_SYN) && !segment_has(s, TH_ACK);
    if (!dials || (end != NULL && end->flow->first_seq == s->seq)) {
        return end;
    }
    if (end != NULL) { /* the kernel has given the port to a new socket */
        remove_flow(sw, end->flow);
    }
    return add_flow(sw, station, s);
}

static struct procfs_socket find_socket(const struct flow_end *end)
{
    const struct sockaddr_in local = {
        .sin_family = AF_INET, .sin_port = htons(end->port), .sin_addr = {htonl(end->address)}};
    const struct sockaddr_in remote = loopback_address(end->remote_port);
    return end->is_forgotten ? (struct procfs_socket){0}
                             : procfs_find_socket(end->station->diag, &local, &remote);
}

bool flow_socket_has_timer(const struct flow_end *end)
{
    return find_socket(end).has_timer;
}

enum socket_state flow_socket_state(const struct flow_end *end)
{
    switch (find_socket(end).state) {
    case TCP_SYN_SENT:
    case TCP_SYN_RECV:
    case TCP_ESTABLISHED:
    case TCP_CLOSE_WAIT: return SOCKET_OPEN;
    case TCP_FIN_WAIT1:
    case TCP_FIN_WAIT2:
    case TCP_CLOSING:
    case TCP_LAST_ACK: return SOCKET_CLOSED;
    default: return SOCKET_GONE;
    }
}

static bool is_over(const struct flow_end *end)
{
    return list_empty(&end->delayed) && list_empty(&end->held) &&
           flow_socket_state(end) == SOCKET_GONE;
}

void flows_sweep(struct packet_switch *sw)
{
    list_each_safe (it, &sw->flows) {
        struct flow *flow = container_of(it, struct flow, link);
        if (!flow->was_used && is_over(&flow->dialler) && is_over(&flow->server)) {
            remove_flow(sw, flow);
        } else {
            flow->was_used = false;
        }
    }
}

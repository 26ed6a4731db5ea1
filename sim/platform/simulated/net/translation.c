#include "base/each.h"
#include "base/fmt.h"
#include "base/turn.h"
#include "impl.h"

const char *first_address(const struct net *net, uint32_t machine)
{
    list_each (it, &net->names) {
        const struct name *known = container_of(it, struct name, link);
        if (known->machine == machine) {
            return known->text;
        }
    }
    return "?";
}

/* Aliases ---------------------------------------------------------------------------------------*/

void net_set_alias(struct net *net, uint32_t machine, const char *address)
{
    net->machines[machine].alias = address;
    list_each (it, &net->conns) {
        struct conn *conn = container_of(it, struct conn, link);
        if (conn->is_translated && !conn->answered && conn->end[1].machine == machine) {
            engine_cancel(net->engine, &conn->syn);
            engine_cancel(net->engine, &conn->syn_ack);
            waiter_cancel(&conn->waiter);
            wait_end(&conn->end[0].out);
        }
    }
}

const char *net_alias(const struct net *net, uint32_t machine)
{
    return net->machines[machine].alias;
}

uint32_t alias_owner(const struct net *net, const char *address)
{
    for (uint32_t i = 1; i <= net->machine_count; i++) {
        if (net->machines[i].alias != NULL && strcmp(net->machines[i].alias, address) == 0) {
            return i;
        }
    }
    return 0;
}

const char *net_without_alias(const struct net *net, const char *address)
{
    const uint32_t machine = alias_owner(net, address);
    return machine != 0 ? first_address(net, machine) : address;
}

/* Virtual ports ---------------------------------------------------------------------------------*/

void net_clear_virtual_ports(struct net *net)
{
    net->virtual_ports.count = 0;
}

void net_add_virtual_port(struct net *net, const struct net_virtual_port *port)
{
    *ARRAY_PUSH(net->mem, net->virtual_ports) = *port;
}

static const struct net_virtual_port *find_port(const struct net *net, const char *address,
                                                uint16_t port)
{
    ARRAY_EACH (one, net->virtual_ports) {
        if (one->port == port && strcmp(one->address, address) == 0) {
            return one;
        }
    }
    return NULL;
}

uint16_t net_port_behind(const struct net *net, uint32_t machine, const char *name, uint16_t port)
{
    const char *address = net_dns_first_address(net, name);
    const struct net_virtual_port *shared = address != NULL ? find_port(net, address, port) : NULL;
    if (shared != NULL) {
        return (shared->targets >> (machine - 1) & 1) != 0 ? shared->target_port : 0;
    }
    return address != NULL && net_resolve(net, address) == machine ? port : 0;
}

/* Connections -----------------------------------------------------------------------------------*/

static uint32_t pick_target(struct net *net, uint64_t targets)
{
    struct rng rng = engine_rng(net->engine, "net.target", net->targets_picked++);
    for (uint64_t n = rng_below(&rng, (uint64_t)__builtin_popcountll(targets)); n > 0; n--) {
        targets &= targets - 1;
    }
    return (uint32_t)__builtin_ctzll(targets) + 1;
}

bool conn_translate(struct conn *conn)
{
    struct net *net = conn->net;
    const struct net_virtual_port *shared = find_port(net, conn->name, conn->port);
    uint32_t machine = alias_owner(net, conn->name);
    if (shared != NULL && shared->dialed != NULL) {
        struct turn *turn = turn_enter(NULL);
        shared->dialed(shared->data);
        turn_leave(turn);
    }
    if (shared != NULL && shared->targets == 0) {
        return false;
    }
    if (shared != NULL) {
        machine = pick_target(net, shared->targets);
        conn->port = shared->target_port;
    }
    if (machine != 0) {
        conn->is_translated = true;
        fmt(conn->name, sizeof(conn->name), "%s", first_address(net, machine));
    }
    return true;
}

const char *net_translated_peer(const struct net_end *end, uint16_t *port)
{
    if (!end->conn->is_translated) {
        return NULL;
    }
    *port = end->conn->port;
    return end->conn->name;
}

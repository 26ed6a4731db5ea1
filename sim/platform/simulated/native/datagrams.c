/* Carries UDP between the stub, the network and the name server. */
#include <errno.h>

#include "impl.h"

/* A question for the name server, until its answer is due. */
struct query {
    struct env_timer timer;
    struct native *native;
    struct net_datagram datagram;
    uint8_t bytes[];
};

struct arrival {
    struct native *native;
    const struct net_datagram *datagram;
};

static struct net *net_of(const struct native *native)
{
    return world_net(host_world(node_host(native->node)));
}

static uint32_t machine_of(const struct native *native)
{
    return host_machine(node_host(native->node));
}

static void post(void *data)
{
    const struct arrival *arrival = data;
    const struct net_datagram *datagram = arrival->datagram;
    struct stub_message *message = native_post(arrival->native, STUB_DATAGRAM, datagram->bytes.len);
    message->args[0] = datagram->from_address;
    message->args[1] = datagram->from_port;
    message->args[2] = datagram->to_address;
    message->args[3] = datagram->to_port;
    message->args[4] = datagram->is_refusal;
    memcpy(message->payload, datagram->bytes.ptr, datagram->bytes.len);
}

static void receive(void *owner, const struct net_datagram *datagram)
{
    struct arrival arrival = {owner, datagram};
    node_disk_done(arrival.native->node, NULL, post, &arrival);
}

/* Nodes that share their sockets claim each port. An application gets the datagrams for all other
 * ports, also while a tool such as etcdctl runs on its host. */
static int priority_of(const struct native *native)
{
    if (native->program->options.shares_sockets) {
        return 0;
    }
    return native_is_application(native) ? 2 : 1;
}

void datagrams_start(struct native *native)
{
    const struct net_receiver receiver = {node_number(native->node), receive, native,
                                          priority_of(native)};
    net_receiver_add(net_of(native), machine_of(native), &receiver);
}

void datagrams_change_port(struct native *native, const struct stub_message *message)
{
    const uint32_t node = node_number(native->node);
    uint16_t port = (uint16_t)message->args[0];
    if (message->kind == STUB_UDP_RELEASE) {
        net_port_release(net_of(native), machine_of(native), node, port);
        return;
    }
    port = net_port_claim(net_of(native), machine_of(native), node, port);
    native_answer(native, message->thread, port != 0 ? port : -EADDRINUSE, 0);
}

void datagrams_drop(struct native *native)
{
    net_receiver_remove(net_of(native), machine_of(native), node_number(native->node));
}

static void answer_query(struct env_timer *timer)
{
    struct query *query = timer->data;
    const struct net_datagram *asked = &query->datagram;
    struct mem *mem = query->native->env->mem;
    struct buf bytes = {.mem = mem};
    name_server_answer(query->native, asked->bytes, &bytes);
    const struct net_datagram answer = {
        asked->to_address, asked->from_address, asked->to_port, asked->from_port, false,
        buf_slice(&bytes)};
    post(&(struct arrival){query->native, &answer});
    buf_fini(&bytes);
    mem_free(mem, query);
}

static void ask_name_server(struct native *native, const struct net_datagram *datagram)
{
    struct env *env = native->env;
    struct query *query = mem_alloc(env->mem, sizeof(*query) + datagram->bytes.len);
    *query = (struct query){
        .timer = {.fire = answer_query, .data = query}, .native = native, .datagram = *datagram};
    query->datagram.bytes.ptr = memcpy(query->bytes, datagram->bytes.ptr, datagram->bytes.len);
    env_timer_set(env, &query->timer,
                  env_now_ns(env) + name_server_delay_ns(native, datagram->bytes));
}

void datagrams_send(struct native *native, const struct stub_message *message)
{
    const int64_t *args = message->args;
    const bool is_echo = args[3] == 0;
    const struct net_datagram datagram = {(uint32_t)args[0],
                                          (uint32_t)args[2],
                                          (uint16_t)(is_echo ? node_number(native->node) : args[1]),
                                          (uint16_t)args[3],
                                          args[4] != 0,
                                          slice_of(message->payload, message->len)};
    char name[ENV_ADDRESS_MAX];
    if (is_echo || datagram.to_address != STUB_NAME_SERVER) {
        struct native_tap *tap = native->program->options.tap;
        address_name(native, datagram.to_address, name);
        if (tap != NULL && tap->sent_datagram != NULL) {
            tap->sent_datagram(tap, native->node, name);
        }
        net_send_datagram(net_of(native), machine_of(native), net_resolve(net_of(native), name),
                          &datagram);
    } else if (!datagram.is_refusal) {
        ask_name_server(native, &datagram);
    }
}

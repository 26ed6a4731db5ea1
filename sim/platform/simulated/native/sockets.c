/* Carries out the stub's messages about sockets, and holds the program's listeners. */
#include <errno.h>

#include "base/duration.h"
#include "base/fmt.h"
#include "base/macros.h"
#include "base/turn.h"
#include "host/shared_port.h"
#include "net/translation.h"
#include "socket.h"

#define BACKLOG_MAX 4096 /* connections that wait for accept; further ones are reset */

struct listener {
    struct native *native;
    int64_t id;
    uint32_t address;
    uint16_t port;
    struct env_listener handle;
    struct list waiting;
    size_t waiting_count;
    int64_t serial; /* of its last connection */
};

static void set_remote(struct connection *connection, uint32_t address, uint16_t port)
{
    struct native_connection *tapped = &connection->tapped;
    address_text(address, tapped->remote_address, sizeof(tapped->remote_address));
    tapped->remote_port = port;
}

static void on_incoming(struct env_listener *handle, struct env_incoming *incoming)
{
    struct listener *listener = handle->data;
    struct native *native = listener->native;
    char *colon = strrchr(incoming->remote, ':');
    uint64_t port = 0;
    if (listener->waiting_count == BACKLOG_MAX || slice_to_u64(slice_str(colon + 1), &port) != 0) {
        return;
    }
    *colon = '\0';
    uint32_t address = address_number(native, incoming->remote);
    struct connection *connection = connection_new(native);
    connection->tapped.accepted = true;
    connection->tapped.local_port = listener->port;
    const struct net *net = world_net(host_world(node_host(native->node)));
    set_remote(connection, address_number(native, net_without_alias(net, incoming->remote)),
               (uint16_t)port);
    env_stream_accept(native->env, incoming, &connection->stream);
    connection->tapped.number = net_connection_number(node_stream_end(&connection->stream));
    list_push_back(&listener->waiting, &connection->link);
    listener->waiting_count++;
    struct stub_message *message = native_post(native, STUB_INCOMING, 0);
    message->args[0] = listener->id;
    message->args[1] = address;
    message->args[2] = (int64_t)port;
    message->args[3] = connection->serial = ++listener->serial;
}

static void on_listener_closed(struct env_listener *handle)
{
    struct listener *listener = handle->data;
    mem_free(listener->native->env->mem, listener);
}

/* Returns 0 or a negative errno. The stub has checked that the program's other sockets allow the
 * port, because only it knows their options. */
static int open_listener(struct native *native, int64_t id, uint32_t address, uint16_t port)
{
    char name[ENV_ADDRESS_MAX];
    struct listener *listener = mem_zalloc(native->env->mem, 1, sizeof(*listener));
    *listener = (struct listener){
        .native = native,
        .id = id,
        .address = address,
        .port = port,
        .handle = {.incoming = on_incoming, .closed = on_listener_closed, .data = listener}};
    list_init(&listener->waiting);
    address_name(native, address, name);
    int rc = node_listen_shared(native->env, &listener->handle, name, port);
    if (rc != 0) {
        on_listener_closed(&listener->handle);
        return rc == ERR_ADDR_IN_USE ? -EADDRINUSE : -EADDRNOTAVAIL;
    }
    map_put(&native->listeners, (uint64_t)id, listener);
    address_note_listener(native, address, port);
    stand_in_note_port(native, address, port, true);
    return 0;
}

/* `args` are those of STUB_ACCEPT. */
static void accept_waiting(struct listener *listener, const int64_t *args)
{
    list_each (it, &listener->waiting) {
        struct connection *connection = container_of(it, struct connection, link);
        if (connection->serial != args[2]) {
            continue;
        }
        listener->waiting_count--;
        if (args[0] != 0) {
            connection_adopt(connection, args[0]);
        } else {
            connection_close(connection);
        }
        return;
    }
}

static void close_listener(struct listener *listener)
{
    list_each_safe (it, &listener->waiting) {
        connection_close(container_of(it, struct connection, link));
    }
    stand_in_note_port(listener->native, listener->address, listener->port, false);
    env_listener_close(listener->native->env, &listener->handle);
}

static void connect_to(struct native *native, const struct stub_message *message)
{
    int64_t args[COUNT(message->args)];
    memcpy(args, message->args, sizeof(args));
    address_forward(native, args);
    struct connection *connection = connection_new(native);
    connection->tapped.process = message->process;
    connection->tapped.dialed_ns = world_engine(host_world(node_host(native->node)))->now_ns;
    connection->tapped.local_port = (uint16_t)args[3];
    set_remote(connection, (uint32_t)args[1], (uint16_t)args[2]);
    const char *address = connection->tapped.remote_address;
    if (native->installation != NULL &&
        net_resolve(world_net(host_world(node_host(native->node))), address) == 0) {
        channel_note_missed_host(native, address, connection->tapped.remote_port);
    }
    connection_adopt(connection, args[0]);
    connection_open(connection, args);
    uint16_t port = 0;
    address = connection->is_local
                  ? NULL
                  : net_translated_peer(node_stream_end(&connection->stream), &port);
    if (address != NULL) {
        set_remote(connection, address_number(native, address), port);
    }
}

static void use_connection(struct connection *connection, const struct stub_message *message)
{
    switch (message->kind) {
    case STUB_WRITE: connection_write(connection, slice_of(message->payload, message->len)); break;
    case STUB_READ:
        if (connection->tapped.accepted) {
            connection->tapped.process = message->process;
        }
        connection_read(connection, (size_t)message->args[1]);
        break;
    case STUB_SHUTDOWN: connection_shut(connection); break;
    case STUB_TCP_OPTIONS: connection_set_options(connection, message->args); break;
    case STUB_CLOSE: connection_close(connection); break;
    default: break;
    }
}

void sockets_note_faults(struct native *native)
{
    uint64_t changes = net_fault_changes(world_net(host_world(node_host(native->node))));
    if (changes != native->fault_changes) {
        native->fault_changes = changes;
        list_each (it, &native->connections) {
            connection_limit_writes(container_of(it, struct connection, link));
        }
    }
}

void sockets_note_ended_clients(struct native *native)
{
    struct stub_shared *shared = native->child.shared;
    struct native_tap *tap = native->program->options.tap;
    if (shared->ended_client_count == 0 || shared->outbox_len > 0) {
        return;
    }
    if (tap != NULL && tap->client_ended != NULL) {
        struct turn *turn = turn_enter(NULL);
        for (size_t i = 0; i < shared->ended_client_count && i < STUB_PROCESSES_MAX; i++) {
            tap->client_ended(tap, native->node, shared->ended_clients[i],
                              shared->ended_client_codes[i]);
        }
        turn_leave(turn);
    }
    shared->ended_client_count = 0;
}

void sockets_receive(struct native *native, const struct stub_message *message)
{
    const int64_t *args = message->args;
    struct connection *connection = map_get(&native->sockets, (uint64_t)args[0]);
    if (message->kind == STUB_DATAGRAM) {
        datagrams_send(native, message);
    } else if (message->kind == STUB_UDP_CLAIM || message->kind == STUB_UDP_RELEASE) {
        datagrams_change_port(native, message);
    } else if (message->kind == STUB_SECRET) {
        contents_take_secret(native, message);
    } else if (message->kind == STUB_UNACKNOWLEDGED) {
        bool is_open = connection != NULL && connection->error == 0 && !connection->is_local;
        native_answer(
            native, message->thread,
            is_open ? (int64_t)net_unacknowledged(node_stream_end(&connection->stream)) : 0, 0);
    } else if (connection != NULL) {
        use_connection(connection, message);
    } else if (message->kind == STUB_CONNECT) {
        connect_to(native, message);
    } else if (message->kind == STUB_BIND) {
        const struct host *host = node_host(native->node);
        bool waits =
            net_port_waits(world_net(host_world(host)), host_machine(host), (uint16_t)args[1]);
        native_answer(native, message->thread, waits ? -EADDRINUSE : 0, 0);
    } else if (message->kind == STUB_LISTEN) {
        int error = open_listener(native, args[0], (uint32_t)args[1], (uint16_t)args[2]);
        native_answer(native, message->thread, error, 0)->args[1] = args[0];
    } else if (message->kind == STUB_ACCEPT) {
        struct listener *listener = map_get(&native->listeners, (uint64_t)args[1]);
        if (listener != NULL) {
            accept_waiting(listener, args);
        }
    } else if (message->kind == STUB_CLOSE) {
        struct listener *listener = map_remove(&native->listeners, (uint64_t)args[0]);
        if (listener != NULL) {
            close_listener(listener);
        }
    }
}

void native_visit_connections(struct node *node,
                              void (*visit)(void *data, struct native_connection *connection),
                              void *data)
{
    struct native *native = node_attached(node);
    if (native == NULL) {
        return;
    }
    list_each (it, &native->connections) {
        struct connection *connection = container_of(it, struct connection, link);
        if (!connection->is_local) {
            visit(data, &connection->tapped);
        }
    }
}

void sockets_drop(struct native *native)
{
    list_each (it, &native->connections) {
        contents_end(container_of(it, struct connection, link));
    }
}

/* Passes bytes between an agent and the run. */
#include <errno.h>

#include "base/fmt.h"
#include "base/macros.h"
#include "base/turn.h"
#include "net/translation.h"
#include "socket.h"

void native_install(struct node *node, struct native_installation *installation)
{
    ((struct native *)node_attached(node))->installation = installation;
}

void native_set_resolver(struct node *node, const char *hosts_text, const char *resolver_text)
{
    struct native *native = node_attached(node);
    native->hosts_text = hosts_text;
    native->resolver_text = resolver_text;
}

static void deliver(struct env_timer *timer)
{
    struct connection *connection = timer->data;
    connection->native->installation->take(&connection->tapped, &connection->received);
    connection_pass_on(connection);
}

void channel_open(struct connection *connection)
{
    connection->is_channel = true;
    connection->timer.fire = deliver;
}

void channel_write(struct connection *connection, struct slice bytes)
{
    struct turn *turn = turn_enter(NULL);
    const struct native_installation *installation = connection->native->installation;
    installation->wrote(installation->data, &connection->tapped, bytes);
    turn_leave(turn);
}

void channel_end(struct connection *connection)
{
    struct turn *turn = turn_enter(NULL);
    connection->native->installation->ended(&connection->tapped);
    turn_leave(turn);
}

void channel_note_missed_host(struct native *native, const char *name, uint16_t port)
{
    const struct installed_files *files =
        native->installation != NULL ? native->installation->files : NULL;
    if (files != NULL && files->missed_host != NULL && native_is_application(native)) {
        struct turn *turn = turn_enter(NULL);
        files->missed_host(files->check_data, name, port);
        turn_leave(turn);
    }
}

void native_channel_wake(struct native_connection *channel)
{
    node_fire(channel->node, &container_of(channel, struct connection, tapped)->timer);
}

int native_read_file(struct node *node, const char *path, struct buf *out)
{
    const struct native *native = node_attached(node);
    return native != NULL && native->files != NULL
               ? filesystem_read_now(native_filesystem(native), path, out)
               : -ESRCH;
}

int native_find_file(struct node *node, const char *path, bool keeps_link, struct buf *resolved)
{
    return filesystem_find_now(native_filesystem(node_attached(node)), path, keeps_link, resolved);
}

/* Looks the name up in the /etc/hosts of a pod. */
static bool find_listed(const char *hosts_text, const char *name, uint32_t *address)
{
    char text[ENV_ADDRESS_MAX];
    for (struct slice rest = slice_str(hosts_text); rest.len > 0;) {
        struct slice line = slice_cut(&rest, '\n');
        const struct slice first = slice_cut(&line, '\t');
        while (line.len > 0) {
            if (slice_eq_str(slice_cut(&line, '\t'), name)) {
                fmt(text, sizeof(text), "%.*s", (int)first.len, (const char *)first.ptr);
                return address_parse(text, address);
            }
        }
    }
    return false;
}

bool native_resolve(struct node *node, const char *host, uint32_t *address)
{
    struct native *native = node_attached(node);
    const struct net *net = world_net(host_world(node_host(node)));
    if (native->hosts_text != NULL && find_listed(native->hosts_text, host, address)) {
        return true;
    }
    const char *found = net_dns_first_address(net, host);
    if (found != NULL && (found != host || net_resolve(net, host) != 0)) {
        *address = address_number(native, found);
        return true;
    }
    return address_parse(host, address);
}

/* The simulator's side of platform/pod_network.h. */
#include "platform/pod_network.h"

#include "impl.h"
#include "net/translation.h"

static struct net *net_of(const struct platform *platform)
{
    return world_net(simulated_world(platform));
}

static void set_interface(struct machine *machine, const struct pod_interface *interface)
{
    struct simulated_machine *own = (struct simulated_machine *)machine;
    own->hosts_text = interface->hosts;
    own->resolver_text = interface->resolver;
    net_set_alias(net_of(machine->platform), host_machine(own->host), interface->address);
}

static void set_search(struct platform *platform, const char *domains)
{
    net_dns_search(net_of(platform), domains);
}

static void set_service_ports(struct platform *platform, const struct service_port *ports,
                              size_t count)
{
    net_clear_virtual_ports(net_of(platform));
    for (size_t i = 0; i < count; i++) {
        const struct service_port *p = &ports[i];
        net_add_virtual_port(net_of(platform),
                             &(struct net_virtual_port){p->address, p->port, p->target_port,
                                                        p->machines, p->dialed, p->data});
    }
}

static uint16_t port_behind(const struct machine *machine, const char *host, uint16_t port)
{
    return net_port_behind(net_of(machine->platform), host_machine(simulated_host(machine)), host,
                           port);
}

/* Streams ---------------------------------------------------------------------------------------*/

static void on_failed(void *owner, int err)
{
    struct run_stream *stream = owner;
    stream->ended(stream, err);
}

static void on_opened(void *owner, int status)
{
    struct run_stream *stream = owner;
    if (status != 0) {
        on_failed(stream, status);
    } else {
        stream->opened(stream);
    }
}

static void on_data(void *owner, struct slice bytes)
{
    struct run_stream *stream = owner;
    stream->received(stream, bytes);
}

static void on_eof(void *owner)
{
    on_failed(owner, ERR_EOF);
}

static void on_drained(void *owner)
{
    (void)owner;
}

static void connect_stream(struct run_stream *stream, const char *host, uint16_t port)
{
    static const struct net_events events = {on_opened,  on_data,   on_eof,
                                             on_drained, on_failed, NULL};
    const struct machine *machine = stream->task->machine;
    stream->impl = net_connect(net_of(machine->platform), host_machine(simulated_host(machine)),
                               stream->task->number, host, port, false, &events, stream);
}

static void write_stream(struct run_stream *stream, struct slice bytes)
{
    net_write(stream->impl, bytes);
    net_flush(net_of(stream->task->machine->platform));
}

static void close_stream(struct run_stream *stream)
{
    if (stream->impl != NULL && !simulated_of(stream->task)->is_finished) {
        net_close(stream->impl);
    }
    stream->impl = NULL;
}

const struct pod_network_ops simulated_pod_network = {
    set_interface,  set_search,   set_service_ports, port_behind,
    connect_stream, write_stream, close_stream};

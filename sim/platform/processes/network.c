/* The links of the platform. Their faults are applied by the switch if the run passes whole
 * packets, and else by the proxy. Beside the switch, the proxy only leads into the clients'
 * namespace. */
#include <errno.h>
#include <unistd.h>

#include "base/each.h"
#include "impl.h"

static const struct real_machine *machine_at(const struct processes *p, uint32_t number)
{
    return (struct real_machine *)p->platform.machines.items[number - 1];
}

static struct processes *of_switch(struct packet_switch *sw)
{
    return container_of(sw, struct processes, packets);
}

static struct processes *of_proxy(struct proxy *proxy)
{
    return container_of(proxy, struct processes, proxy);
}

static struct links *links_of(struct processes *p)
{
    return p->options.passes_packets ? &p->packet_links : &p->proxy.links;
}

static bool has_power(struct packet_switch *sw, uint32_t number)
{
    const struct processes *p = of_switch(sw);
    return number - 1 < p->platform.machines.count && !machine_at(p, number)->off;
}

static void enter(struct packet_switch *sw)
{
    loop_enter(of_switch(sw));
}

static bool is_on(struct proxy *proxy, uint32_t number)
{
    const struct processes *p = of_proxy(proxy);
    return !machine_at(p, number)->paused &&
           (p->options.passes_packets || !machine_at(p, number)->off);
}

static int open_uplink(struct proxy *proxy, uint32_t machine)
{
    const struct sockaddr_in source = {.sin_family = AF_INET,
                                       .sin_addr = {htonl(CLIENT_SOURCES + machine)}};
    int fd = switch_socket(&of_proxy(proxy)->packets, 0);
    if (fd >= 0 && bind(fd, (const struct sockaddr *)&source, sizeof(source)) != 0) {
        int err = -errno;
        (void)close(fd);
        return err;
    }
    return fd;
}

static bool is_obstructed(struct proxy *proxy, uint32_t client, uint32_t server,
                          const struct address *address)
{
    struct processes *p = of_proxy(proxy);
    const struct link_packet there = {.from = client,
                                      .to = server,
                                      .dialled_port = address->named_port,
                                      .established_ns = INT64_MAX,
                                      .ip_bytes = NET_HEADER_BYTES};
    const struct link_packet back = {
        .from = server, .to = client, .established_ns = INT64_MAX, .ip_bytes = NET_HEADER_BYTES};
    const struct links *links = &p->packet_links;
    return machine_at(p, server)->off || !links_open(links, client, server) ||
           !links_open(links, server, client) || links_loss(links, &there) == LINK_LOSES_ALL ||
           links_loss(links, &back) == LINK_LOSES_ALL;
}

void network_init(struct processes *p)
{
    static const struct proxy_uplink uplink = {open_uplink, is_obstructed};
    proxy_init(&p->proxy, p->loop, p->platform.mem);
    p->proxy.dialler = program_dialler;
    p->proxy.look = external_look;
    p->proxy.is_on = is_on;
    if (!p->options.passes_packets) {
        return;
    }
    p->proxy.uplink = &uplink;
    p->addresses.inner_host = MEMBER_HOST;
    p->packet_links.mem = p->platform.mem;
    p->packets = (struct packet_switch){.loop = p->loop,
                                        .mem = p->platform.mem,
                                        .links = &p->packet_links,
                                        .origin_ns = p->origin_ns,
                                        .tcp_backoff = p->options.tcp_backoff,
                                        .has_power = has_power,
                                        .observer = p->options.tcp_observer,
                                        .enter = enter};
    loop_check(p, switch_open(&p->packets), "create network namespaces");
}

void network_fini(struct processes *p)
{
    proxy_fini(&p->proxy);
    switch_close(&p->packets);
    p->platform.overload_drops = p->packets.hub.drops;
}

bool network_admit(struct real_machine *m, struct child_options *options)
{
    struct processes *p = processes_of(&m->machine);
    if (!p->packets.is_open) {
        return !p->options.passes_packets;
    }
    const struct netns *netns = switch_plug(&p->packets, machine_number(&m->machine));
    if (netns == NULL) {
        return loop_check(p, p->packets.err, "create a network namespace");
    }
    options->user_namespace = p->packets.namespaces.user;
    options->network_namespace = netns->fd;
    return true;
}

void network_listen(struct real_machine *m, const struct address *address)
{
    struct processes *p = processes_of(&m->machine);
    loop_check(p, proxy_listen(&p->proxy, machine_number(&m->machine), address),
               "listen on " LOOPBACK);
    if (p->packets.is_open) {
        switch_route(&p->packets, machine_number(&m->machine), address);
    }
}

static void update_switch(struct processes *p)
{
    if (p->packets.is_open) {
        switch_update(&p->packets, p->engine.now_ns);
    }
}

void network_power(struct real_machine *m)
{
    struct processes *p = processes_of(&m->machine);
    const uint32_t number = machine_number(&m->machine);
    if (!p->options.passes_packets) {
        proxy_power_off(&p->proxy, number); /* at power-on, those that were opened meanwhile */
    } else if (m->off && p->packets.is_open) {
        switch_power_off(&p->packets, number);
    }
    if (!m->off) {
        proxy_unlisten(&p->proxy, number);
    }
    update_switch(p);
}

void network_distance(struct machine *from, struct machine *to, int64_t low_ns, int64_t high_ns)
{
    links_distance(links_of(processes_of(from)), machine_number(from), machine_number(to), low_ns,
                   high_ns);
}

void network_fault(struct machine *from, struct machine *to, const char *label,
                   const struct net_fault *fault)
{
    struct processes *p = processes_of(from);
    if (!p->options.passes_packets && target_fault_needs_packets(fault)) {
        loop_check(p, -EOPNOTSUPP, "apply a fault of packets without network namespaces");
    }
    links_add(links_of(p), label, machine_number(from), machine_number(to), fault,
              processes_now(p));
    update_switch(p);
}

bool network_heal_links(struct platform *platform, const char *label)
{
    struct processes *p = (struct processes *)platform;
    bool found = links_heal(links_of(p), label);
    proxy_resume(&p->proxy);
    update_switch(p);
    return found;
}

void network_reset(struct machine *a, struct machine *b)
{
    struct processes *p = processes_of(a);
    if (p->packets.is_open) {
        switch_reset(&p->packets, machine_number(a), machine_number(b));
    }
    proxy_reset(&p->proxy, machine_number(a), machine_number(b));
}

bool network_is(const struct machine *from, const struct machine *to, enum link_quality quality)
{
    const struct links *links = links_of(processes_of(from));
    if (quality == LINK_IS_RECOVERING) {
        return false;
    }
    if (quality == LINK_IS_PLAIN) {
        return links_plain(links, machine_number(from), machine_number(to));
    }
    return !((const struct real_machine *)from)->off && !((const struct real_machine *)to)->off &&
           links_open(links, machine_number(from), machine_number(to));
}

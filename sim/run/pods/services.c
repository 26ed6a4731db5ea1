/* Services with a cluster IP: their addresses, their endpoints and their variables. */
#include <ctype.h>

#include "base/each.h"
#include "network_state.h"
#include "platform/agent.h"

#define API_SERVER_PORT    443
#define ADDRESSES_OF_BLOCK 250

struct cluster_ip {
    const char *service;
    const char *address;
};

struct service_use {
    const char *service;
    bool was_dialed;
};

/* Addresses -------------------------------------------------------------------------------------*/

const char *service_address(struct pod_network *network, const struct manifest_service *service)
{
    const char *address;
    ARRAY_EACH (ip, network->cluster_ips) {
        if (strcmp(ip->service, service->name) == 0) {
            return ip->address;
        }
    }
    do {
        const unsigned n = network->cluster_ips_used++;
        address = network_text(network, "10.96.%u.%u", 1 + n / ADDRESSES_OF_BLOCK % UINT8_MAX,
                               1 + n % ADDRESSES_OF_BLOCK);
    } while (machine_find(network->t->platform, address) != NULL);
    *PUSH(network->t, network->cluster_ips) = (struct cluster_ip){service->name, address};
    return address;
}

static bool has_cluster_ip(const struct manifest *manifest, const char *name)
{
    ARRAY_EACH (service, manifest->services) {
        if (strcmp(service->name, name) == 0) {
            return !service->is_headless;
        }
    }
    return false;
}

/* A Service that is created again gets another address. */
static void release_addresses(struct pod_network *network)
{
    size_t kept = 0;
    ARRAY_EACH (ip, network->cluster_ips) {
        if (has_cluster_ip(network->t->pods->manifest, ip->service)) {
            network->cluster_ips.items[kept++] = *ip;
        }
    }
    network->cluster_ips.count = kept;
}

/* Endpoints -------------------------------------------------------------------------------------*/

static bool selects(const struct manifest_service *service, const struct pod *pod)
{
    if (pod->state == POD_ABSENT || pod->hides_address) {
        return false;
    }
    const struct pods *pods = pod->t->pods;
    const uint64_t template_hash = pod->manifest->template_hash;
    const bool is_as_installed = template_hash != pods->manifest->template_hash &&
                                 template_hash == pods->installed->template_hash;
    const uint64_t ordinals = is_as_installed ? service->installed_ordinals : service->ordinals;
    return (ordinals & bit(pod->ordinal)) != 0;
}

bool service_has_endpoint(const struct manifest_service *service, const struct pod *pod)
{
    return selects(service, pod) && (service->publishes_not_ready || pod->is_ready);
}

/* Without a ready endpoint, kube-proxy uses the terminating ones that still serve. */
static uint64_t machines_behind(const struct timeline *t, const struct manifest_service *service)
{
    uint64_t ready = 0;
    uint64_t serving = 0;
    for (const struct pod *pod = t->pods->all; pod < t->pods->all + t->member_count; pod++) {
        ready |= service_has_endpoint(service, pod) ? bit(pod->m->host->index) : 0;
        const bool drains = pod->state == POD_STOPS && pod->was_ready;
        serving |= selects(service, pod) && drains ? bit(pod->m->host->index) : 0;
    }
    return ready != 0 ? ready : serving;
}

static void on_api_server_dialed(void *data)
{
    const struct timeline *t = data;
    machine_note_lack(
        t->platform->machines.items[0],
        "a pod has connected to the Kubernetes API server, which Quorate does not "
        "simulate\nconfigure the pods to do without it, or test them in a real cluster");
}

static struct service_use *use_of(struct pod_network *network, const char *service)
{
    for (size_t i = 0; i < network->uses.count; i++) {
        if (strcmp(network->uses.items[i]->service, service) == 0) {
            return network->uses.items[i];
        }
    }
    struct service_use *use = mem_zalloc(network->t->mem, 1, sizeof(*use));
    use->service = service;
    *PUSH(network->t, network->uses) = use;
    return use;
}

static void on_service_dialed(void *data)
{
    struct service_use *use = data;
    use->was_dialed = true;
}

bool pods_have_dialed(const struct pods *pods, const char *service)
{
    return pods->network != NULL && use_of(pods->network, service)->was_dialed;
}

void services_publish(struct pod_network *network)
{
    struct timeline *t = network->t;
    ARRAY(struct service_port) ports = {0};
    *PUSH(t, ports) = (struct service_port){.address = API_SERVER_ADDRESS,
                                            .port = API_SERVER_PORT,
                                            .dialed = on_api_server_dialed,
                                            .data = t};
    release_addresses(network);
    ARRAY_EACH (service, t->pods->manifest->services) {
        for (size_t i = 0; i < service->ports.count && !service->is_headless; i++) {
            const struct manifest_port *port = &service->ports.items[i];
            *PUSH(t, ports) = (struct service_port){.address = service_address(network, service),
                                                    .port = port->port,
                                                    .target_port = port->target,
                                                    .machines = machines_behind(t, service),
                                                    .dialed = on_service_dialed,
                                                    .data = use_of(network, service->name)};
        }
    }
    network->ops->set_service_ports(t->platform, ports.items, ports.count);
    mem_free(t->mem, ports.items);
}

/* Variables -------------------------------------------------------------------------------------*/

struct links {
    struct pod_network *network;
    struct pod *pod;
    void (*set)(struct pod *pod, const char *name, const char *value);
};

static void set_link(const struct links *links, const char *prefix, const char *suffix,
                     const char *value)
{
    struct buf name = {.mem = links->pod->t->mem};
    buf_printf(&name, "%s_%s", prefix, suffix);
    for (size_t i = 0; i < name.len; i++) {
        name.ptr[i] = name.ptr[i] == '-' ? '_' : (uint8_t)toupper(name.ptr[i]);
    }
    links->set(links->pod, journal_shared(links->pod->t->journal, buf_slice(&name)), value);
    buf_fini(&name);
}

static void link_service(const struct links *links, const char *name, const char *address,
                         const struct manifest_port *ports, size_t count)
{
    struct pod_network *network = links->network;
    set_link(links, name, "SERVICE_HOST", address);
    for (size_t i = 0; i < count; i++) {
        const char *port = network_text(network, "%d", ports[i].port);
        const char *url = network_text(network, "tcp://%s:%s", address, port);
        const char *prefix = network_text(network, "%s_PORT_%s", name, port);
        if (i == 0) {
            set_link(links, name, "SERVICE_PORT", port);
            set_link(links, name, "PORT", url);
        }
        if (ports[i].name != NULL) {
            set_link(links, name, network_text(network, "SERVICE_PORT_%s", ports[i].name), port);
        }
        set_link(links, prefix, "TCP", url);
        set_link(links, prefix, "TCP_PROTO", "tcp");
        set_link(links, prefix, "TCP_PORT", port);
        set_link(links, prefix, "TCP_ADDR", address);
    }
}

void pods_service_variables(struct pod *pod,
                            void (*set)(struct pod *pod, const char *name, const char *value))
{
    static const struct manifest_port https = {.name = "https", .port = API_SERVER_PORT};
    const struct links links = {pod->t->pods->network, pod, set};
    if (links.network == NULL || !links.network->has_chart) {
        return;
    }
    link_service(&links, "kubernetes", API_SERVER_ADDRESS, &https, 1);
    ARRAY_EACH (service, pod->t->pods->manifest->services) {
        if (pod->manifest->has_service_links && !service->is_headless) {
            link_service(&links, service->name, service_address(links.network, service),
                         service->ports.items, service->ports.count);
        }
    }
}

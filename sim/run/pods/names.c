/* The records of pods and Services in DNS. Each change publishes all of them anew. */
#include "base/each.h"
#include "base/fmt.h"
#include "network_state.h"

/* The pods or the address behind a name. */
struct servers {
    struct dns_server all[SCENARIO_MEMBERS_MAX];
    size_t count;
};

static void publish(struct pod_network *network, const struct dns_record *record)
{
    *PUSH(network->t, network->records) = record->name;
    platform_set_dns(network->t->platform, record);
}

static void set_address(struct pod_network *network, const char *name, const char *address)
{
    publish(network, &(struct dns_record){.name = name, .address = address});
}

static void set_servers(struct pod_network *network, const char *name, struct servers *servers)
{
    publish(network, &(struct dns_record){
                         .name = name, .servers = servers->all, .server_count = servers->count});
}

/* Also lets the address point to the name: 10.0.0.1 by the record 1.0.0.10.in-addr.arpa. */
static void set_host(struct pod_network *network, const char *name, const char *address)
{
    const char *reverse = "in-addr.arpa";
    for (struct slice rest = slice_str(address); rest.len > 0;) {
        const struct slice part = slice_cut(&rest, '.');
        reverse = network_text(network, "%.*s.%s", (int)part.len, (const char *)part.ptr, reverse);
    }
    set_address(network, name, address);
    set_servers(network, reverse, &(struct servers){{{.host = name}}, 1});
}

/* Returns 10-244-1-2.DOMAIN for a pod at 10.244.1.2. */
static const char *name_by_address(struct pod_network *network, const struct pod *pod,
                                   const char *domain)
{
    char label[sizeof("255-255-255-255")];
    fmt(label, sizeof(label), "%s", pod->address);
    for (char *dot = label; (dot = strchr(dot, '.')) != NULL;) {
        *dot = '-';
    }
    return network_text(network, "%s.%s", label, domain);
}

/* The Services of a chart -----------------------------------------------------------------------*/

static bool governs(const struct manifest *manifest, const struct manifest_service *service)
{
    return manifest->service_name != NULL && strcmp(service->name, manifest->service_name) == 0;
}

/* CoreDNS has the names of endpoints also if the Service is not headless. */
static struct servers publish_endpoints(struct pod_network *network,
                                        const struct manifest_service *service, const char *domain)
{
    const struct timeline *t = network->t;
    struct servers servers = {.count = 0};
    for (const struct pod *pod = t->pods->all; pod < t->pods->all + t->member_count; pod++) {
        if (service_has_endpoint(service, pod)) {
            const char *name = governs(t->pods->manifest, service)
                                   ? network_pod_name(network, pod)
                                   : name_by_address(network, pod, domain);
            set_host(network, name, pod->address);
            servers.all[servers.count++] = (struct dns_server){
                name, service->ports.count > 0 ? service->ports.items[0].target : 0};
        }
    }
    return servers;
}

static void publish_service(struct pod_network *network, const struct manifest_service *service)
{
    const char *domain = network_service_domain(network, service->name);
    struct servers servers = publish_endpoints(network, service, domain);
    if (service->is_headless) {
        set_servers(network, domain, &servers);
    } else {
        set_host(network, domain, service_address(network, service));
        servers = (struct servers){{{.host = domain}}, 1};
    }
    ARRAY_EACH (port, service->ports) {
        for (size_t i = 0; i < servers.count; i++) {
            servers.all[i].port = service->is_headless ? port->target : port->port;
        }
        if (port->name != NULL) {
            set_servers(network, network_text(network, "_%s._tcp.%s", port->name, domain),
                        &servers);
        }
    }
}

/* The governing Service comes last, so that the address of a pod points to its own name. */
static void publish_services(struct pod_network *network)
{
    const struct manifest *manifest = network->t->pods->manifest;
    const struct manifest_service *governing = NULL;
    ARRAY_EACH (service, manifest->services) {
        if (governs(manifest, service)) {
            governing = service;
        } else {
            publish_service(network, service);
        }
    }
    if (governing != NULL) {
        publish_service(network, governing);
    }
}

/* The domain of a scenario ----------------------------------------------------------------------*/

/* It lists all pods that exist, whose bare names also resolve. */
static void publish_domain(struct pod_network *network)
{
    const struct timeline *t = network->t;
    const char *service = t->s->tls != TLS_NOWHERE ? "_etcd-server-ssl" : "_etcd-server";
    struct servers peers = {.count = 0};
    for (const struct pod *pod = t->pods->all; pod < t->pods->all + t->member_count; pod++) {
        if (pod->state != POD_ABSENT) {
            const struct member_spec *spec = pod->m->spec;
            set_host(network, spec->dns_name, pod->address);
            set_address(network, spec->name, pod->address);
            peers.all[peers.count++] = (struct dns_server){spec->dns_name, spec->peer_port};
        }
    }
    set_servers(network, t->s->pod_domain, &peers);
    set_servers(network, network_text(network, "%s._tcp.%s", service, t->s->pod_domain), &peers);
}

/* All records -----------------------------------------------------------------------------------*/

static void publish_cluster(struct pod_network *network)
{
    const struct timeline *t = network->t;
    const char *domain = network->cluster_domain;
    const char *pods = network_text(network, "%s.pod.%s", network->namespace_name, domain);
    set_host(network, network_text(network, "kubernetes.default.svc.%s", domain),
             API_SERVER_ADDRESS);
    for (const struct pod *pod = t->pods->all; pod < t->pods->all + t->member_count; pod++) {
        if (pod->state != POD_ABSENT) {
            set_address(network, name_by_address(network, pod, pods), pod->address);
        }
    }
}

/* At first, DNS has the names of the members' machines. */
static void note_machine_names(struct pod_network *network)
{
    struct timeline *t = network->t;
    for (size_t i = 0; i < t->member_count; i++) {
        const struct member_spec *spec = t->members[i].spec;
        *PUSH(t, network->records) = spec->name;
        if (spec->dns_name != NULL) {
            *PUSH(t, network->records) = spec->dns_name;
        }
    }
}

void names_publish(struct pod_network *network)
{
    if (network->records.count == 0) {
        note_machine_names(network);
    }
    ARRAY_EACH (name, network->records) {
        platform_set_dns(network->t->platform, &(struct dns_record){.name = *name});
    }
    network->records.count = 0;
    if (network->cluster_domain != NULL) {
        publish_cluster(network);
    }
    if (network->has_chart) {
        publish_services(network);
    } else {
        publish_domain(network);
    }
}

/* The address of each pod, its resolver, and the names by which URLs mean it. */
#include "base/each.h"
#include "base/text.h"
#include "network_state.h"

const char *network_text(struct pod_network *network, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    char *text = text_vprintf(network->t->mem, format, args);
    va_end(args);
    const char *shared = journal_shared(network->t->journal, slice_str(text));
    mem_free(network->t->mem, text);
    return shared;
}

const char *network_service_domain(struct pod_network *network, const char *name)
{
    return network_text(network, "%s.%s.svc.%s", name, network->namespace_name,
                        network->cluster_domain);
}

const char *network_pod_name(struct pod_network *network, const struct pod *pod)
{
    const struct member_spec *spec = pod->m->spec;
    const char *service = network->t->pods->manifest->service_name;
    if (!network->has_chart) {
        return spec->dns_name;
    }
    if (service == NULL || *service == '\0') {
        return spec->name;
    }
    return network_text(network, "%s.%s", spec->name, network_service_domain(network, service));
}

static void read_domain(struct pod_network *network, struct slice rest)
{
    struct journal *journal = network->t->journal;
    (void)slice_cut(&rest, '.');
    const struct slice namespace_name = slice_cut(&rest, '.');
    if (slice_eq_str(slice_cut(&rest, '.'), "svc") && rest.len > 0) {
        network->namespace_name = journal_shared(journal, namespace_name);
        network->cluster_domain = journal_shared(journal, rest);
    }
}

/* Returns NULL if pods have the addresses of their machines. */
static struct pod_network *network_of(struct timeline *t)
{
    const bool has_chart = t->journal->options.apps.member.chart != NULL;
    if (t->pods->network != NULL || (!has_chart && t->s->pod_domain == NULL)) {
        return t->pods->network;
    }
    struct pod_network *network = t->pods->network = mem_zalloc(t->mem, 1, sizeof(*network));
    network->t = t;
    network->ops = pod_network_of(t->platform);
    network->has_chart = has_chart;
    if (has_chart) {
        network->namespace_name = t->pods->manifest->namespace_name;
        network->cluster_domain = t->pods->manifest->cluster_domain;
    } else {
        read_domain(network, slice_str(t->s->pod_domain));
    }
    const char *domain = network->cluster_domain;
    if (domain != NULL) {
        network->search = network_text(network, "%s.svc.%s svc.%s %s", network->namespace_name,
                                       domain, domain, domain);
        network->ops->set_search(t->platform, network->search);
    }
    return network;
}

/* Addresses -------------------------------------------------------------------------------------*/

void pod_assign_address(struct pod *pod)
{
    struct pod_network *network = network_of(pod->t);
    const size_t index = pod->m->index;
    if (network == NULL) {
        pod->address = pod->m->spec->host;
        return;
    }
    do {
        pod->address = member_pod_address(pod->m, network->addresses_used[index]++);
    } while (machine_find(pod->t->platform, pod->address) != NULL);
    struct pod_interface interface = {
        .address = pod->address,
        .hosts = network_text(
            network, "# Kubernetes-managed hosts file.\n127.0.0.1\tlocalhost\n%s\t%s\t%s\n",
            pod->address, network_pod_name(network, pod), pod->m->spec->name)};
    if (network->search != NULL) {
        interface.resolver = network_text(
            network, "search %s\nnameserver 127.0.0.53\noptions ndots:5 use-vc\n", network->search);
    }
    network->ops->set_interface(pod->m->host, &interface);
    network->names[index].address = pod->address;
    network->is_published[index] = false;
}

static void release_address_if_gone(struct pod_network *network, const struct pod *pod)
{
    const size_t index = pod->m->index;
    if (pod->state == POD_ABSENT && network->is_published[index]) {
        network->ops->set_interface(pod->m->host, &(struct pod_interface){0});
        network->names[index].address = NULL;
    }
    network->is_published[index] = pod->state != POD_ABSENT;
}

/* The names that mean a pod ---------------------------------------------------------------------*/

/* Adds the name in each form that a resolver accepts. */
static void add_forms(struct pod_network *network, struct pod_names *names, const char *name)
{
    const struct slice whole = slice_str(name);
    *PUSH(network->t, names->hosts) = name;
    *PUSH(network->t, names->hosts) = network_text(network, "%s.", name);
    for (struct slice rest = slice_str(network->search != NULL ? network->search : "");
         rest.len > 0;) {
        const struct slice domain = slice_cut(&rest, ' ');
        const size_t dot = whole.len - domain.len - 1;
        if (whole.len > domain.len && name[dot] == '.' &&
            slice_eq(slice_from(whole, dot + 1), domain)) {
            *PUSH(network->t, names->hosts) = network_text(network, "%.*s", (int)dot, name);
        }
    }
}

static void list_names(struct pod_network *network, const struct pod *pod)
{
    struct pod_names *names = &network->names[pod->m->index];
    names->hosts.count = 0;
    *PUSH(network->t, names->hosts) = pod->m->spec->name;
    add_forms(network, names, network_pod_name(network, pod));
    ARRAY_EACH (service, network->t->pods->manifest->services) {
        if (network->has_chart && service->ordinals == bit(pod->ordinal)) {
            add_forms(network, names, network_service_domain(network, service->name));
            if (!service->is_headless) {
                *PUSH(network->t, names->hosts) = service_address(network, service);
            }
        }
    }
    member_set_pod_names(pod->m, names);
}

void pods_publish(struct timeline *t)
{
    struct pod_network *network = network_of(t);
    if (network == NULL) {
        return;
    }
    services_publish(network);
    names_publish(network);
    for (const struct pod *pod = t->pods->all; pod < t->pods->all + t->member_count; pod++) {
        if (pod->t != NULL) {
            release_address_if_gone(network, pod);
            list_names(network, pod);
        }
    }
}

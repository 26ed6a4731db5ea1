/* Finds Services that lead nowhere. Quorate's clients connect to the pods, so no run would show
 * that. */
#include "base/text.h"
#include "reading.h"

/* True if the selector matches the pods of any workload in the namespace of the Service. */
static bool selects_pods(struct reading *r, const struct object *service,
                         const struct tree *selector)
{
    ARRAY_EACH (o, r->objects) {
        const struct tree *pod =
            strcmp(o->kind, "Pod") == 0 ? o->tree : tree_get(tree_get(o->tree, "spec"), "template");
        const struct tree *labels = tree_get(tree_get(pod, "metadata"), "labels");
        bool matches =
            labels != NULL && object_is_in_namespace(r, o) == object_is_in_namespace(r, service);
        for (size_t i = 0; i < selector->count && matches; i++) {
            const struct tree *own = tree_get(labels, selector->keys[i]->text);
            matches = own != NULL && strcmp(own->text, selector->items[i]->text) == 0;
        }
        if (matches) {
            return true;
        }
    }
    return false;
}

static const char *target_key(struct reading *r, const struct tree *port)
{
    return strcmp(field_text(r, port, "targetPort", "0"), "0") != 0 ? "targetPort" : "port";
}

static bool is_client_port(struct reading *r, const struct tree *port, const char *key)
{
    return container_spec_port(r, port, key) == r->manifest->client_port;
}

/* A listener of the pod has its port in a command, a variable or a file, or is a sidecar's. */
static bool may_have_listener(struct reading *r, const struct tree *port)
{
    const char *key = target_key(r, port);
    const uint16_t target = container_spec_port(r, port, key);
    for (size_t i = 0; i < COUNT(container_lists); i++) {
        TREE_EACH (t, field_maps(r, r->pod_spec, container_lists[i])) {
            if (t != r->container && words_include(tree_words(tree_get(t, "ports"), r->mem),
                                                   field_text(r, port, key, ""))) {
                return true;
            }
        }
    }
    if (target == r->manifest->peer_port) {
        return !is_client_port(r, port, "port");
    }
    return target == r->manifest->client_port ||
           (target != 0 && text_has_name(r->pod_text, text_printf(r->mem, "%d", target)));
}

static bool is_tcp(struct reading *r, const struct tree *port)
{
    return strcmp(field_text(r, port, "protocol", "TCP"), "TCP") == 0;
}

/* True if the port is declared as etcd's client port, by one of its numbers or by its name. */
static bool is_for_clients(struct reading *r, const struct tree *port)
{
    const char *name = field_text(r, port, "name", "");
    return is_client_port(r, port, target_key(r, port)) ||
           (strstr(name, "metrics") == NULL &&
            (is_client_port(r, port, "port") || strstr(name, "client") != NULL));
}

static bool has_client_port(struct reading *r, const struct tree *ports)
{
    TREE_EACH (port, ports) {
        if (is_tcp(r, port) && is_client_port(r, port, target_key(r, port))) {
            return true;
        }
    }
    return false;
}

static bool leads_to_metrics(struct reading *r, const struct tree *port, const char *metrics_ports)
{
    const uint16_t target = container_spec_port(r, port, target_key(r, port));
    return target != r->manifest->client_port &&
           words_include(metrics_ports, text_printf(r->mem, "%d", target));
}

/* True if a cluster IP leads to the client port of all pods. */
static bool serves_all_pods(const struct manifest *m, const struct manifest_service *service)
{
    const bool selects_all =
        ~service->ordinals == 0 || (size_t)__builtin_ctzll(~service->ordinals) >= m->replicas;
    ARRAY_EACH (port, service->ports) {
        if (!service->is_headless && selects_all && port->target == m->client_port) {
            return true;
        }
    }
    return false;
}

/* It is only a gap if clients have another Service, or if the port is a further one of theirs. */
static void report(struct reading *r, const struct tree *at, bool is_further, const char *defect)
{
    const char *name = r->current->name;
    ARRAY_EACH (service, r->manifest->services) {
        if ((is_further || strcmp(service->name, name) != 0) &&
            serves_all_pods(r->manifest, service)) {
            reading_gap(r, "the Service %s %s; correct it, or pass --leave-out Service/%s", name,
                        defect, name);
            return;
        }
    }
    reading_omit(r, at, ALWAYS,
                 "the Service %s %s, so its clients would not reach etcd; correct it, or pass "
                 "--leave-out Service/%s",
                 name, defect, name);
}

static void check_service(struct reading *r, const struct object *o, const struct tree *spec,
                          const char *metrics_ports)
{
    const struct tree *selector = field_map(r, spec, "selector");
    if (selector == NULL || selector->count == 0 ||
        field_text(r, spec, "externalName", NULL) != NULL) {
        return;
    }
    const uint64_t ordinals = o->is_used ? labels_match(r, selector) : 0;
    const bool is_own = ordinals != 0;
    const bool is_empty = is_own ? r->manifest->replicas > 0 &&
                                       (size_t)__builtin_ctzll(ordinals) >= r->manifest->replicas
                                 : !o->is_used && !selects_pods(r, o, selector);
    const bool serves_clients = has_client_port(r, field_maps(r, spec, "ports"));
    const bool forwards = is_own && !service_is_headless(r, spec);
    TREE_EACH (port, field_maps(r, spec, "ports")) {
        if (is_empty &&
            (is_client_port(r, port, "port") || is_client_port(r, port, target_key(r, port)))) {
            report(r, selector, false, "selects no pod");
            return;
        }
        if (forwards && !is_tcp(r, port) && !serves_clients && is_for_clients(r, port)) {
            report(r, port, false, "does not forward TCP to the client port");
            return;
        }
        if (forwards && is_for_clients(r, port) && leads_to_metrics(r, port, metrics_ports) &&
            (!serves_clients || is_client_port(r, port, "port"))) {
            report(r, port, false, "leads from its client port to the listener for metrics");
            return;
        }
        if (!forwards || may_have_listener(r, port)) {
            continue;
        }
        const char *defect = text_printf(
            r->mem, "leads to the port `%s`, at which nothing is set to listen for clients",
            field_text(r, port, target_key(r, port), ""));
        report(r, port, !is_client_port(r, port, "port"), defect);
    }
}

void client_services_check(struct reading *r)
{
    const char *metrics_ports = text_list_join(addresses_metrics_ports(r), " ", r->mem);
    ARRAY_EACH (o, r->objects) {
        if (strcmp(o->kind, "Service") == 0) {
            r->current = o;
            check_service(r, o, field_map(r, o->tree, "spec"), metrics_ports);
        }
    }
}

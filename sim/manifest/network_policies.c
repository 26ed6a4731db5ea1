/* NetworkPolicies are not simulated. They are harmless if together they allow what the pods use. */
#include "reading.h"

#define DNS_PORT 53

struct direction {
    const char *type;
    const char *rules;
    const char *peers;
};

static const struct direction ingress = {"Ingress", "ingress", "from"};
static const struct direction egress = {"Egress", "egress", "to"};

static bool allows_port(struct reading *r, const struct tree *ports, uint16_t port)
{
    TREE_EACH (t, ports) {
        const uint16_t first = container_spec_port(r, t, "port");
        const bool is_within =
            field_text(r, t, "port", NULL) == NULL ||
            (port >= first && port <= field_integer(r, t, "endPort", UINT16_MAX, first));
        if (is_within &&
            strcmp(field_text(r, t, "protocol", "TCP"), port == DNS_PORT ? "UDP" : "TCP") == 0) {
            return true;
        }
    }
    return ports == NULL;
}

/* True if the selector matches everything that has this one label. */
static bool selects_label(struct reading *r, const struct tree *selector, const char *key,
                          const char *value)
{
    const struct tree *labels = field_map(r, selector, "matchLabels");
    return field_maps(r, selector, "matchExpressions") == NULL &&
           (labels == NULL || labels->count == 0 ||
            (labels->count == 1 && strcmp(field_text(r, labels, key, ""), value) == 0));
}

static bool allows_peer(struct reading *r, const struct tree *peer, bool is_dns)
{
    const struct tree *block = field_map(r, peer, "ipBlock");
    const struct tree *namespaces = field_map(r, peer, "namespaceSelector");
    const struct tree *pods = field_map(r, peer, "podSelector");
    if (block != NULL) {
        return strcmp(field_text(r, block, "cidr", ""), "0.0.0.0/0") == 0 &&
               field_texts(r, block, "except").count == 0;
    }
    if (!selects_label(r, namespaces, "kubernetes.io/metadata.name",
                       is_dns ? "kube-system" : r->manifest->namespace_name)) {
        return false;
    }
    return is_dns ? namespaces != NULL && selects_label(r, pods, "k8s-app", "kube-dns")
                  : labels_select(r, pods) == UINT64_MAX;
}

static bool allows(struct reading *r, const struct tree *spec, const struct direction *direction,
                   uint16_t port)
{
    TREE_EACH (rule, field_maps(r, spec, direction->rules)) {
        const struct tree *peers = field_maps(r, rule, direction->peers);
        bool has_peer = peers == NULL;
        TREE_EACH (peer, peers) {
            has_peer |= allows_peer(r, peer, port == DNS_PORT);
        }
        if (has_peer && allows_port(r, field_maps(r, rule, "ports"), port)) {
            return true;
        }
    }
    return false;
}

static bool isolates(struct reading *r, const struct tree *spec, const struct direction *direction)
{
    const struct text_list types = field_texts(r, spec, "policyTypes");
    if (types.count == 0) {
        return direction == &ingress || field_maps(r, spec, "egress") != NULL;
    }
    return words_include(text_list_join(types, " ", r->mem), direction->type);
}

bool network_policy_is_standard(const struct object *object)
{
    const struct tree *version = tree_get(object->tree, "apiVersion");
    return strcmp(object->kind, "NetworkPolicy") == 0 &&
           (version == NULL ||
            words_include("networking.k8s.io/v1 extensions/v1beta1", version->text));
}

/* Returns false after an omission. */
static bool check(struct reading *r, const struct direction *direction, uint16_t port)
{
    const struct object *blocking = NULL;
    uint64_t isolated = 0;
    uint64_t allowed = 0;
    ARRAY_EACH (o, r->objects) {
        if (!network_policy_is_standard(o) || !object_is_in_namespace(r, o)) {
            continue;
        }
        r->current = o;
        const struct tree *spec = field_map(r, o->tree, "spec");
        const uint64_t pods =
            isolates(r, spec, direction) ? labels_select(r, field_map(r, spec, "podSelector")) : 0;
        isolated |= pods;
        if (allows(r, spec, direction, port)) {
            allowed |= pods;
        } else if (pods != 0) {
            blocking = o;
        }
    }
    if (blocking == NULL || isolated == allowed) {
        return true;
    }
    r->current = blocking;
    reading_omit(r, NULL, ALWAYS,
                 "the NetworkPolicy %s is not simulated, and may block the pods' %s on port %d; to "
                 "test without it, pass --leave-out NetworkPolicy/%s",
                 blocking->name, direction->rules, port, blocking->name);
    return false;
}

void network_policies_check(struct reading *r)
{
    const struct manifest *m = r->manifest;
    const bool may_be_client = m->container.image_name != NULL ||
                               text_has_any(r->pod_text, "etcdctl|curl|wget|nc |/dev/tcp");
    if (check(r, &ingress, m->peer_port) && check(r, &egress, m->peer_port) &&
        check(r, &egress, DNS_PORT) && may_be_client && check(r, &ingress, m->client_port)) {
        (void)check(r, &egress, m->client_port);
    }
}

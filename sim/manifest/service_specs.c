/* Reads the Services that select the pods, and matches labels. */
#include "base/fmt.h"
#include "reading.h"

#define SERVICES_MAX    256
#define PORTS_MAX       1024 /* of all Services of the pods; each gives a container up to 5 variables */
#define POD_NAME_LABEL  "statefulset.kubernetes.io/pod-name"
#define POD_INDEX_LABEL "apps.kubernetes.io/pod-index"

/* Returns a bit for each pod whose label has the value. NULL stands for any value. */
static uint64_t pods_with(const struct reading *r, const char *key, const char *value)
{
    const bool is_name = strcmp(key, POD_NAME_LABEL) == 0;
    if (!is_name && strcmp(key, POD_INDEX_LABEL) != 0) {
        const struct tree *own = tree_get(tree_get(r->pod_metadata, "labels"), key);
        return own != NULL && (value == NULL || strcmp(own->text, value) == 0) ? UINT64_MAX : 0;
    }
    if (value == NULL) {
        return UINT64_MAX;
    }
    char prefix[80] = "";
    uint64_t ordinal = 0;
    if (is_name) {
        fmt(prefix, sizeof(prefix), "%s-", r->manifest->name);
    }
    const bool is_pod = slice_starts_with(slice_str(value), prefix) &&
                        slice_to_u64(slice_str(value + strlen(prefix)), &ordinal) == 0 &&
                        ordinal < SCENARIO_MEMBERS_MAX;
    return is_pod ? UINT64_C(1) << ordinal : 0;
}

uint64_t labels_match(struct reading *r, const struct tree *labels)
{
    uint64_t pods = UINT64_MAX;
    TREE_EACH (value, labels) {
        pods &= pods_with(r, labels->keys[value_index]->text, value->text);
    }
    return pods;
}

uint64_t labels_select(struct reading *r, const struct tree *selector)
{
    uint64_t pods = labels_match(r, field_map(r, selector, "matchLabels"));
    TREE_EACH (term, field_maps(r, selector, "matchExpressions")) {
        const char *key = field_required(r, term, "key");
        const char *relation = field_required(r, term, "operator");
        const struct text_list values = field_texts(r, term, "values");
        uint64_t found = values.count == 0 ? pods_with(r, key, NULL) : 0;
        for (size_t i = 0; i < values.count; i++) {
            found |= pods_with(r, key, values.items[i]);
        }
        if (!words_include("In NotIn Exists DoesNotExist", relation)) {
            reading_fail(r, term, "`operator` must be In, NotIn, Exists or DoesNotExist");
        }
        pods &= words_include("In Exists", relation) ? found : ~found;
    }
    return pods;
}

bool service_is_headless(struct reading *r, const struct tree *spec)
{
    return strcmp(field_text(r, spec, "clusterIP", ""), "None") == 0;
}

static void read_ports(struct reading *r, const struct tree *spec, struct manifest_service *service)
{
    TREE_EACH (t, field_maps(r, spec, "ports")) {
        struct manifest_port port = {.name = field_text(r, t, "name", NULL)};
        fields_allow(r, t, "name port targetPort protocol", "nodePort appProtocol");
        port.port = (uint16_t)field_integer(r, t, "port", UINT16_MAX, 0);
        if (port.port == 0) {
            reading_fail(r, t, "`port` is missing");
        }
        port.target = strcmp(field_text(r, t, "targetPort", "0"), "0") != 0
                          ? container_spec_port(r, t, "targetPort")
                          : port.port;
        /* A name that the container lacks gives the port no endpoints. */
        if (port.target != 0 && strcmp(field_text(r, t, "protocol", "TCP"), "TCP") == 0) {
            *ARRAY_PUSH(r->mem, service->ports) = port;
        }
    }
}

/* The omission counts only after a connection to the Service. */
static void omit_routing(struct reading *r, const struct tree *spec, const char *key,
                         unsigned occasions)
{
    const size_t index = r->manifest->omissions.count;
    if (!reading_leaves_out(r, "Field", key)) {
        reading_omit(r, tree_get(spec, key), occasions,
                     "`%s` is not simulated; to let the Service %s pick any ready pod, pass "
                     "--leave-out Field/%s",
                     key, r->current->name, key);
    }
    if (index < r->manifest->omissions.count) {
        r->manifest->omissions.items[index].service = r->current->name;
    }
}

static void check_routing(struct reading *r, const struct tree *spec,
                          const struct manifest_service *service)
{
    static const char *const addresses[] = {"clusterIP", "loadBalancerIP"};
    if (strcmp(tree_words(tree_get(spec, "ipFamilies"), r->mem), "IPv6 ") == 0) {
        reading_omit(r, tree_get(spec, "ipFamilies"), MANIFEST_ON_FAILURE,
                     "IPv6 is not simulated for the Service %s", service->name);
    }
    if (service->is_headless) {
        return;
    }
    for (size_t i = 0; i < COUNT(addresses); i++) {
        const char *address = field_text(r, spec, addresses[i], NULL);
        if (address != NULL && text_has_name(r->pod_text, address)) {
            reading_omit(r, tree_get(spec, addresses[i]), ALWAYS,
                         "the Service %s does not get the fixed address %s, which the pods use",
                         service->name, address);
        }
    }
    if (field_is(r, spec, "sessionAffinity", "ClientIP", "None")) {
        omit_routing(r, spec, "sessionAffinity", MANIFEST_ON_FAILURE);
    }
    if (field_is(r, spec, "internalTrafficPolicy", "Local", "Cluster")) {
        /* Without it a pod reaches more, so a pass is in doubt too. */
        omit_routing(r, spec, "internalTrafficPolicy", ALWAYS);
    }
}

/* The token of a cluster is no address, and charts often take the release's name for it. */
static bool pods_name(const struct reading *r, const char *service)
{
    static const char flag[] = "--initial-cluster-token=";
    const size_t len = strlen(service);
    for (const char *at = r->pod_text; len > 0 && (at = strstr(at, service)) != NULL; at += len) {
        const size_t before = (size_t)(at - r->pod_text);
        if ((before == 0 || strchr(LABEL_BYTES, at[-1]) == NULL) &&
            (at[len] == '\0' || strchr(LABEL_BYTES, at[len]) == NULL) &&
            (before < strlen(flag) || strncmp(at - strlen(flag), flag, strlen(flag)) != 0)) {
            return true;
        }
    }
    return false;
}

static void read_service(struct reading *r, struct object *o)
{
    const struct tree *metadata = tree_get(o->tree, "metadata");
    const struct tree *spec = field_map(r, o->tree, "spec");
    const struct tree *selector = field_map(r, spec, "selector");
    const bool selects = selector != NULL && selector->count > 0 && object_is_in_namespace(r, o) &&
                         field_text(r, spec, "externalName", NULL) == NULL;
    const bool governs = strcmp(o->name, r->manifest->service_name) == 0;
    struct manifest_service service = {.ordinals = selects ? labels_match(r, selector) : 0};
    if (service.ordinals == 0 && !(selects && governs)) {
        if (pods_name(r, o->name)) {
            reading_omit(r, NULL, MANIFEST_ON_FAILURE,
                         "the pods name the Service %s, whose endpoints are not simulated; to test "
                         "without it, pass --leave-out Service/%s",
                         o->name, o->name);
        }
        return;
    }
    o->is_used = true;
    fields_allow(r, spec, "type selector ports clusterIP clusterIPs publishNotReadyAddresses",
                 "sessionAffinity sessionAffinityConfig internalTrafficPolicy "
                 "externalTrafficPolicy trafficDistribution ipFamilies ipFamilyPolicy externalIPs "
                 "loadBalancerIP loadBalancerClass loadBalancerSourceRanges "
                 "allocateLoadBalancerNodePorts healthCheckNodePort");
    service.name = field_label(r, metadata, "name");
    service.is_headless = service_is_headless(r, spec);
    service.publishes_not_ready = field_bool(r, spec, "publishNotReadyAddresses", false);
    if (!service.publishes_not_ready &&
        tree_get(tree_get(metadata, "annotations"),
                 "service.alpha.kubernetes.io/tolerate-unready-endpoints") != NULL) {
        reading_warn(r,
                     "the Service %s lists only ready pods: current Kubernetes ignores its "
                     "annotation tolerate-unready-endpoints; set publishNotReadyAddresses",
                     o->name);
    }
    read_ports(r, spec, &service);
    const struct tree *ports = field_maps(r, spec, "ports");
    r->port_count += ports != NULL ? ports->count : 0;
    if (r->port_count > PORTS_MAX) {
        reading_fail(r, ports, "the Services of the pods have more than %d ports", PORTS_MAX);
    }
    check_routing(r, spec, &service);
    *ARRAY_PUSH(r->mem, r->manifest->services) = service;
}

void service_specs_read(struct reading *r)
{
    size_t count = 0;
    r->port_count = 0;
    const struct tree *governing = tree_get(tree_get(r->set->tree, "spec"), "serviceName");
    if (governing != NULL && governing->len > 0 &&
        object_find(r, "Service", r->manifest->service_name) == NULL) {
        reading_omit(r, governing, MANIFEST_ON_FAILURE,
                     "the Service %s, which gives the pods their names, %s",
                     r->manifest->service_name,
                     object_absence(r, "Service", r->manifest->service_name));
    }
    for (size_t i = 0; i < r->objects.count && r->error == NULL; i++) {
        r->current = &r->objects.items[i];
        if (strcmp(r->current->kind, "Service") != 0) {
            continue;
        }
        if (++count > SERVICES_MAX) {
            reading_fail(r, NULL, "more than %d Services; render only the chart of etcd",
                         SERVICES_MAX);
        }
        read_service(r, &r->objects.items[i]);
    }
}

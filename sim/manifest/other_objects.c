/* Decides on which occasions the objects that are not simulated could change a result. */
#include "reading.h"

#define SERVERS   "Deployment StatefulSet DaemonSet ReplicaSet ReplicationController"
#define NAMED_MAX 3

/* Objects that create Secrets are harmless in themselves: a missing Secret is an omission. */
static const char harmless_kinds[] =
    "ConfigMap Secret Service Endpoints EndpointSlice Namespace ServiceAccount Role RoleBinding "
    "ClusterRole ClusterRoleBinding "
    "PodDisruptionBudget PriorityClass RuntimeClass PodSecurityPolicy SecurityContextConstraints "
    "StorageClass PersistentVolume PersistentVolumeClaim "
    "CustomResourceDefinition APIService Ingress IngressClass Route Gateway HTTPRoute GRPCRoute "
    "TCPRoute TLSRoute "
    "ServiceMonitor PodMonitor PodMonitoring PrometheusRule Probe ScrapeConfig VMServiceScrape "
    "VMPodScrape VMRule GrafanaDashboard "
    "Certificate Issuer ClusterIssuer ExternalSecret SecretStore ClusterSecretStore SealedSecret";

/* What the text of an object contains. */
enum trait {
    EXAMINED = 1,
    NAMES_ETCD = 2,
    ADMINISTERS = 4, /* a command that changes members, authentication or pods */
    MAINTAINS = 8    /* a backup or a defragmentation */
};

static unsigned own_traits(struct reading *r, struct object *o)
{
    if (o->traits != 0) {
        return o->traits;
    }
    const char *text = tree_words(o->tree, r->mem);
    o->traits = EXAMINED;
    if (text_has_any(text, "etcd|ETCD") || strstr(text, r->manifest->name) != NULL ||
        strstr(text, r->manifest->service_name) != NULL) {
        o->traits |= NAMES_ETCD;
    }
    if (text_has_any(
            text,
            "member add|member remove|member update|member promote|move-leader|snapshot "
            "restore|auth enable|/v2/members|/cluster/member/|kubectl |etcd-operator|etcd-druid")) {
        o->traits |= ADMINISTERS;
    }
    if (text_has_any(text, "snapshot save|defrag")) {
        o->traits |= MAINTAINS;
    }
    return o->traits;
}

/* Returns the traits of the ConfigMaps and Secrets that a part of a pod's spec refers to. */
static unsigned referred_traits(struct reading *r, const struct tree *t)
{
    unsigned traits = 0;
    TREE_EACH (item, t) {
        const char *key = t->kind == TREE_MAP ? t->keys[item_index]->text : "";
        const bool is_secret = words_include("secret secretRef secretKeyRef", key);
        const struct tree *name =
            tree_get(item, tree_get(item, "name") != NULL ? "name" : "secretName");
        if (name != NULL &&
            (is_secret || words_include("configMap configMapRef configMapKeyRef", key))) {
            struct object *data = object_find(r, is_secret ? "Secret" : "ConfigMap", name->text);
            traits |= data != NULL ? own_traits(r, data) : 0;
        }
        traits |= referred_traits(r, item);
    }
    return traits;
}

/* A hook before the installation meets no pod, so it can only have prepared something. */
static unsigned occasions_of_hooks(const char *hooks, struct mem *mem)
{
    unsigned occasions = 0;
    for (struct slice rest = slice_str(hooks); rest.len > 0;) {
        struct buf word = {.mem = mem};
        buf_add_slice(&word, text_trim(slice_cut(&rest, ',')));
        const char *hook = buf_cstr(&word);
        if (strcmp(hook, "pre-install") == 0) {
            occasions |= MANIFEST_ON_FAILURE;
        } else if (words_include("pre-upgrade post-upgrade", hook)) {
            occasions |= MANIFEST_ON_UPGRADE;
        } else if (!words_include(
                       "test test-success test-failure pre-delete post-delete pre-rollback "
                       "post-rollback",
                       hook)) {
            occasions |= MANIFEST_ON_INSTALL;
        }
        buf_fini(&word);
    }
    return occasions;
}

static const char *hooks_of(const struct object *o)
{
    const struct tree *t =
        tree_get(tree_get(tree_get(o->tree, "metadata"), "annotations"), "helm.sh/hook");
    return t != NULL && t->len > 0 ? t->text : NULL;
}

static bool mounts_claim(struct reading *r, const struct object *o)
{
    TREE_EACH (volume, field_maps(r, object_pod_spec(o), "volumes")) {
        if (tree_get(volume, "persistentVolumeClaim") != NULL ||
            tree_get(volume, "hostPath") != NULL) {
            return true;
        }
    }
    return false;
}

static unsigned occasions_of_job(struct reading *r, const struct object *o)
{
    const unsigned occasions =
        hooks_of(o) != NULL ? occasions_of_hooks(hooks_of(o), r->mem) : ALWAYS;
    return (occasions & MANIFEST_ON_FAILURE) != 0 && mounts_claim(r, o)
               ? occasions | MANIFEST_ON_INSTALL
               : occasions;
}

/* In a chart with other servers, what does not name etcd belongs to those. */
static unsigned occasions_of(struct reading *r, const struct object *o, unsigned traits,
                             bool has_other_servers)
{
    if (words_include("ResourceQuota LimitRange", o->kind)) {
        return MANIFEST_ON_UPGRADE;
    }
    if (words_include("HorizontalPodAutoscaler ScaledObject VerticalPodAutoscaler", o->kind)) {
        const char *spec = tree_words(tree_get(o->tree, "spec"), r->mem);
        return words_include(spec, r->manifest->name) && !words_include(spec, "Off") ? ALWAYS : 0;
    }
    if (strstr(o->kind, "WebhookConfiguration") != NULL) {
        return text_has_any(tree_words(o->tree, r->mem), " pods | statefulsets ") ? ALWAYS : 0;
    }
    if (has_other_servers && (traits & NAMES_ETCD) == 0 &&
        strstr(o->kind, "NetworkPolicy") == NULL) {
        return 0;
    }
    if (words_include("Job Pod", o->kind)) {
        return occasions_of_job(r, o);
    }
    if (strcmp(o->kind, "CronJob") == 0) {
        if (field_bool(r, field_map(r, o->tree, "spec"), "suspend", false)) {
            return 0;
        }
        return (traits & (ADMINISTERS | MAINTAINS)) == MAINTAINS ? 0 : ALWAYS;
    }
    return words_include(SERVERS, o->kind) && (traits & ADMINISTERS) == 0 ? 0 : ALWAYS;
}

void other_objects_check(struct reading *r)
{
    struct buf clients = {.mem = r->mem};
    size_t count = 0;
    bool has_other_servers = false;
    ARRAY_EACH (o, r->objects) {
        has_other_servers |= o != r->set && words_include(SERVERS, o->kind);
    }
    for (size_t i = 0; i < r->objects.count; i++) {
        struct object *o = &r->objects.items[i];
        if (o == r->set || words_include(harmless_kinds, o->kind) ||
            network_policy_is_standard(o)) {
            continue;
        }
        r->current = o;
        const unsigned traits = own_traits(r, o) | referred_traits(r, object_pod_spec(o));
        const unsigned occasions = occasions_of(r, o, traits, has_other_servers);
        const char *hooks = hooks_of(o);
        if (occasions != 0) {
            reading_omit(
                r, NULL, occasions,
                "the %s%s%s %s is not simulated; to test without it, pass --leave-out %s/%s",
                hooks != NULL ? hooks : "", hooks != NULL ? " hook " : "", o->kind, o->name,
                o->kind, o->name);
        } else if (hooks == NULL && object_pod_spec(o) != NULL && ++count <= NAMED_MAX) {
            buf_printf(&clients, "%s%s/%s", count > 1 ? ", " : "", o->kind, o->name);
        }
    }
    if (count > NAMED_MAX) {
        buf_printf(&clients, " and %zu more", count - NAMED_MAX);
    }
    if (count > 0) {
        reading_warn(r,
                     "only the StatefulSet %s runs; these are taken to be at most its clients: %s",
                     r->manifest->name, buf_cstr(&clients));
    }
}

/* Decides on which occasions the objects that are not simulated could change a result. */
#include "base/text.h"
#include "reading.h"

#define WORKLOADS \
    "Deployment StatefulSet DaemonSet ReplicaSet ReplicationController Job CronJob Pod"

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

/* A hook before the installation meets no pod, so it can only have prepared something. */
static unsigned occasions_of_job(struct reading *r, const struct object *o)
{
    unsigned occasions = hook_events(o) == NULL ? ALWAYS : 0;
    if (hook_runs_at(o, "pre-install")) {
        occasions |= workload_mounts_claim(r, o) ? MANIFEST_ON_INSTALL : MANIFEST_ON_FAILURE;
    }
    if (hook_runs_at(o, "post-install")) {
        occasions |= MANIFEST_ON_INSTALL;
    }
    if (hook_runs_at(o, "pre-upgrade|post-upgrade")) {
        occasions |= MANIFEST_ON_UPGRADE;
    }
    return occasions;
}

static bool intercepts_pods(struct reading *r, const struct object *o)
{
    TREE_EACH (webhook, field_maps(r, o->tree, "webhooks")) {
        TREE_EACH (rule, field_maps(r, webhook, "rules")) {
            const char *resources = tree_words(tree_get(rule, "resources"), r->mem);
            TREE_EACH (group, tree_get(rule, "apiGroups")) {
                if ((group->len == 0 || words_include("apps *", group->text)) &&
                    text_has_any(resources, "pods |statefulsets|*")) {
                    return true;
                }
            }
        }
    }
    return false;
}

/* A StatefulSet that names no namespace can be installed in any. */
static bool may_be_own_namespace(const struct reading *r, const char *name)
{
    return name == NULL || r->set->namespace_name == NULL ||
           strcmp(name, r->set->namespace_name) == 0;
}

static void check_namespace(struct reading *r, const struct tree *metadata)
{
    static const char key[] = "pod-security.kubernetes.io/enforce";
    const struct tree *labels = field_map(r, metadata, "labels");
    const char *level = field_text(r, labels, key, "privileged");
    injections_check(r, metadata);
    if (strcmp(level, "privileged") != 0 && !reading_leaves_out(r, "Field", key)) {
        reading_omit(r, tree_get(labels, key), ALWAYS,
                     "the Pod Security Standard `%s` is not simulated, and may reject the pods; to "
                     "test without it, pass --leave-out Field/%s",
                     level, key);
    }
}

static unsigned occasions_of(struct reading *r, const struct object *o)
{
    if (words_include("Job Pod", o->kind)) {
        return occasions_of_job(r, o);
    }
    if (hook_events(o) != NULL && occasions_of_job(r, o) == 0) {
        return 0;
    }
    if (words_include("ResourceQuota LimitRange", o->kind)) {
        return may_be_own_namespace(r, o->namespace_name) ? ALWAYS : 0;
    }
    if (words_include("HorizontalPodAutoscaler ScaledObject VerticalPodAutoscaler", o->kind)) {
        const struct tree *spec = field_map(r, o->tree, "spec");
        const struct tree *target =
            tree_get(spec, tree_get(spec, "targetRef") != NULL ? "targetRef" : "scaleTargetRef");
        const char *mode = field_text(r, tree_get(spec, "updatePolicy"), "updateMode", "");
        return strcmp(field_text(r, target, "name", ""), r->manifest->name) == 0 &&
                       strcmp(mode, "Off") != 0
                   ? ALWAYS
                   : 0;
    }
    if (words_include("MutatingWebhookConfiguration ValidatingWebhookConfiguration", o->kind)) {
        return intercepts_pods(r, o) ? ALWAYS : 0;
    }
    return ALWAYS;
}

void other_objects_check(struct reading *r)
{
    const bool runs_alone = reading_leaves_out(r, "Workloads", "all");
    size_t blocking = 0;
    ARRAY_EACH (o, r->objects) {
        r->current = o;
        if (strcmp(o->kind, "Namespace") == 0 && may_be_own_namespace(r, o->name)) {
            check_namespace(r, field_map(r, o->tree, "metadata"));
        }
        if (o == r->set || words_include(harmless_kinds, o->kind) ||
            network_policy_is_standard(o) || r->error != NULL) {
            continue;
        }
        const unsigned occasions = occasions_of(r, o);
        const bool is_workload = words_include(WORKLOADS, o->kind);
        const char *reach = is_workload ? workload_reach(r, o) : "may act on the pods";
        const char *hooks = hook_events(o);
        if (occasions == 0 || reach == NULL || (is_workload && runs_alone)) {
            continue;
        }
        const char *part = text_printf(r->mem, "%s/%s", o->kind, o->name);
        reading_omit(
            r, NULL, occasions,
            "the %s%s%s %s is not simulated, and %s; to test without it, pass --leave-out %s",
            hooks != NULL ? hooks : "", hooks != NULL ? " hook " : "", o->kind, o->name, reach,
            part);
        if (is_workload && (occasions & MANIFEST_ON_INSTALL) != 0 && ++blocking == 2) {
            reading_warn(r, "to test the StatefulSet %s alone, pass --leave-out Workloads/all",
                         r->manifest->name);
        }
    }
}

/* On which occasions each part of a manifest that is not simulated matters. */
#include "read.h"

#define HOOK(events) OBJECT("Job", "j, annotations: {helm.sh/hook: '" events "'}", PODS("image: a"))
#define CRON(fields) \
    OBJECT("CronJob", "defrag", "spec: {jobTemplate: {" PODS("args: [defrag]") "}, " fields "}")
#define POLICY(name, spec) \
    OBJECT("NetworkPolicy", name, "apiVersion: networking.k8s.io/v1, spec: {" spec "}")
#define CLIENT    OBJECT("Deployment", "d", PODS("args: [etcd], envFrom: [{configMapRef: {name: c}}]"))
#define OTHER_JOB OBJECT("Job", "etcd", PODS("args: [web]")) OBJECT("Service", "web", "")
#define RIGHTS(resource)                                        \
    OBJECT("Role", "r", "rules: [{resources: [" resource "]}]") \
    OBJECT("RoleBinding", "b", "subjects: [{name: default}], roleRef: {kind: Role, name: r}")
#define HOOKED(annotations)                           \
    .container = "envFrom: [{secretRef: {name: s}}]", \
    .objects = OBJECT("Secret", "s, annotations: {helm.sh/hook: " annotations "}", "")
#define CERTIFIED(flag)                               \
    .container = MOUNT ", args: [" flag "=/v/a.crt]", \
    .pod = "volumes: [{name: v, secret: {secretName: s}}]", .has_tls = true
#define NON_ROOT(image, user)                                                                    \
    .pod = "securityContext: {runAsNonRoot: true}, initContainers: [{name: i, command: [etcd], " \
           "image: " image ", securityContext: {" user "}}]",                                    \
    .container = "securityContext: {runAsUser: 7}"
#define SCRIPT(image, text)                                   \
    .container = "image: " image ", command: [/v/a], " MOUNT, \
    .pod = "volumes: [{name: v, configMap: {name: c}}]",      \
    .objects = OBJECT("ConfigMap", "c", "data: {a: '" text "'}")
#define NAMESPACE(metadata) .objects = OBJECT("Namespace", "prod, " metadata, "")
#define HOST_PORT           .container = "ports: [{containerPort: 2379, hostPort: 2379}]"
#define ONE_NODE            "nodeSelector: {kubernetes.io/hostname: a}"
#define AFFINITY(kind, rule) \
    "affinity: {" kind ": {requiredDuringSchedulingIgnoredDuringExecution: " rule "}}"
#define NODES(names)                                                           \
    AFFINITY("nodeAffinity", "{nodeSelectorTerms: [{matchExpressions: [{key: " \
                             "kubernetes.io/hostname, operator: In, values: [" names "]}]}]}")
#define OWN_PODS "[{labelSelector: {matchLabels: {app: db}}, topologyKey: kubernetes.io/hostname}]"
#define METRICS(port)                                                   \
    .container = "args: ['--listen-metrics-urls=http://0.0.0.0:2381']", \
    .objects = FRONT("ports: [{targetPort: 2381, " port "}]")
#define ONE_POD(name) \
    FRONT("ports: [{port: 2379}], selector: {statefulset.kubernetes.io/pod-name: " name "}")
#define CLIENTS(selector) \
    OBJECT("Service", "clients", "spec: {selector: {" selector "}, ports: [{port: 2379}]}")
#define EPHEMERAL ", resources: {limits: {ephemeral-storage: 10Mi}}"
#define BESIDE_CLAIM(flag)                                                                \
    .container = "args: [--data-dir=/v/d, " flag                                          \
                 "], volumeMounts: [{name: v, mountPath: /v}, {name: w, mountPath: /w}]", \
    .set = CLAIM("1Gi", ""), .pod = "volumes: [{name: w, emptyDir: {sizeLimit: 10Mi}}]"

static const struct app_image release = {
    .name = {.ptr = (const uint8_t *)POD_IMAGE_NAME, .len = sizeof(POD_IMAGE_NAME) - 1},
    .args = (const char *const[]){"/usr/local/bin/etcd", NULL}};

static const struct {
    struct parts parts;
    unsigned occasions;
} rows[] = {
    {{.pod = "hostNetwork: false, hostAliases: [], nodeSelector: {a: b}"}, 0},
    {{.pod = "hostNetwork: true"}, ALWAYS},
    {{.pod = "hostNetwork: true", .left_out = "Field/hostNetwork"}, 0},
    {{.container = "livenesProbe: {exec: {}}"}, ALWAYS},
    {{.pod = "containers: [*c, {name: side, image: a}]"}, ALWAYS},
    {{.pod = "containers: [*c, {name: side, image: a}]", .left_out = "container/side"}, 0},
    {{.pod = "initContainers: [{name: side, image: busybox, restartPolicy: Always}]"}, ALWAYS},
    {{.set = "serviceName: missing"}, MANIFEST_ON_FAILURE},
    {{.set = "serviceName: ''"}, 0},
    {{.container = "envFrom: [{secretRef: {name: s}}]"}, ALWAYS},
    {{.container = "envFrom: [{secretRef: {name: s, optional: true}}]"}, 0},
    {{.container = "envFrom: [{secretRef: {name: s, optional: true}}]",
      .objects = OBJECT("Certificate", "c", "spec: {secretName: s}")},
     ALWAYS},
    {{.container = MOUNT, .pod = "volumes: [{name: v, nfs: {path: /}}]"}, ALWAYS},
    {{.container = MOUNT, .pod = "volumes: [{name: v, persistentVolumeClaim: {claimName: c}}]"},
     ALWAYS},
    {{.container = "image: bitnami/etcd"}, ALWAYS},
    {{.container = "image: bitnami/etcd, command: [/opt/run.sh]"}, ALWAYS | MANIFEST_ON_FAILURE},
    {{.container = "image: own/etcd, command: [sh, -c, etcd]"}, MANIFEST_ON_FAILURE},
    {{.container = "image: own/etcd, command: [etcd]"}, 0},
    {{.container = "image: 'registry.k8s.io/etcd@sha256:a', command: [sh]"}, MANIFEST_ON_FAILURE},
    {{.container = "image: 'registry.k8s.io/etcd:3.5.21-0', command: [sh]"}, 0},
    {{.container = "image: 'registry.k8s.io/etcd:3.5.22-0', command: [sh]"}, MANIFEST_ON_FAILURE},
    {{.container = "image: 'registry.k8s.io/etcd:3.5.24-0', command: [sh]"}, ALWAYS},
    {{.container = "image: 'registry.k8s.io/etcd:v3.5.21', command: [sh]"}, ALWAYS},
    {{.container = "image: 'registry.k8s.io/etcd:3.6.4-0', command: [sh]"}, 0},
    {{.container = "image: 'registry.k8s.io/etcd:3.6.5-0', command: [sh]"}, ALWAYS},
    {{.container = "image: 'registry.k8s.io/etcd:3.6.6-0'"}, 0},
    {{.container = "image: 'registry.k8s.io/etcd:3.9.0-0', command: [etcd]"}, 0},
    {{.container = "image: 'quay.io/coreos/etcd@sha256:a', command: [sh]"}, MANIFEST_ON_FAILURE},
    {{.container = "image: 'quay.io/coreos/etcd:v3.5', command: [sh]"}, ALWAYS},
    {{.container = "image: 'quay.io/coreos/etcd:v3.9.0', command: [sh]"}, ALWAYS},
    {{.container = "image: 'registry.k8s.io/etcd:3.4.23-0@sha256:a', command: [sh]"}, 0},
    {{.container = "image: quay.io/coreos/etcd, command: [sh]"}, MANIFEST_ON_FAILURE},
    {{.container = "image: 'quay.io/coreos/etcd:v3.5.6', command: [sh]"}, 0},
    {{.container = "image: 'quay.io/coreos/etcd:v3.5.7', command: [sh]"}, ALWAYS},
    {{.container = "image: quay.io/coreos/etcd, args: [--name=a]"}, ALWAYS},
    {{.container = "image: quay.io/coreos/etcd, securityContext: {runAsNonRoot: true}"}, ALWAYS},
    {{.container = "image: 'etcd:3.6.0', command: [etcd, --feature-gates=a]"}, MANIFEST_ON_FAILURE},
    {{.container = "image: 'etcd:3.6.0', livenessProbe: {httpGet: {port: 1, path: /livez}}"},
     ALWAYS},
    {{.objects = OBJECT("Role", "r", "") OBJECT("ServiceMonitor", "m", "")}, 0},
    {{.objects = OBJECT("Unknown", "u", "")}, ALWAYS},
    {{.objects = OBJECT("Job", "j", PODS("image: a"))}, ALWAYS},
    {{.objects = HOOK("test, pre-delete")}, 0},
    {{.objects = HOOK("pre-install")}, MANIFEST_ON_FAILURE},
    {{.objects = HOOK("post-install")}, MANIFEST_ON_INSTALL},
    {{.objects = HOOK("post-install") CLIENT OBJECT("ConfigMap", "c", "")}, MANIFEST_ON_INSTALL},
    {{.objects = HOOK("pre-upgrade")}, MANIFEST_ON_UPGRADE},
    {{.objects = CRON("schedule: 0 0 29 2 *")}, ALWAYS},
    {{.objects = CRON("schedule: 0 0 30 2 *")}, 0},
    {{.objects = CRON("suspend: true")}, 0},
    {{.objects = CLIENT}, ALWAYS},
    {{.objects = CLIENT, .left_out = "Workloads/all"}, 0},
    {{.objects = CLIENT OBJECT("ConfigMap", "c", "data: {a: db-0.peers}")}, ALWAYS},
    {{.objects = OTHER_JOB RIGHTS("leases")}, 0},
    {{.objects = OTHER_JOB RIGHTS("pods")}, ALWAYS},
    {{HOOKED("pre-install")}, 0},
    {{HOOKED("test")}, ALWAYS},
    {{HOOKED("pre-install, helm.sh/hook-delete-policy: hook-succeeded")}, ALWAYS},
    {{CERTIFIED("--cert-file")}, 0},
    {{CERTIFIED("--peer-cert-file")}, MANIFEST_ON_FAILURE},
    {{.objects = FRONT("ports: [{port: 80, targetPort: 2379}]")}, 0},
    {{.objects = FRONT("ports: [{name: a, port: 2379}, {name: b, port: 9}]")}, 0},
    {{.objects = FRONT("ports: [{port: 2379, targetPort: 2397}]")}, ALWAYS},
    {{.objects = FRONT("ports: [{port: 80, targetPort: typo}]")}, ALWAYS},
    {{.objects = FRONT("ports: [{port: 2379}], selector: {app: typo}")}, ALWAYS},
    {{.container = "args: [a.$(SET).prod.svc]"}, ALWAYS},
    {{.container = "args: [a.peers.prod.svc]", .namespace_name = "prod"}, 0},
    {{.container = "args: [tracing.other.svc]"}, 0},
    {{.container = "args: [a.peers.default.svc.cluster.locl]"}, ALWAYS},
    {{.container = "args: ['--listen-client-urls=http://0.0.0.0:$((B+1))']"}, MANIFEST_ON_FAILURE},
    {{.pod = "securityContext: {supplementalGroups: [7]}"}, MANIFEST_ON_FAILURE},
    {{.pod = "securityContext: {supplementalGroups: [7], fsGroup: 7}"}, 0},
    {{.container = MOUNT, .set = CLAIM("1Mi", "")}, ALWAYS},
    {{.container = MOUNT, .pod = "volumes: [{name: v, emptyDir: {sizeLimit: 10Mi}}]"}, ALWAYS},
    {{.objects = POLICY("a", "podSelector: {}")}, ALWAYS},
    {{.objects = POLICY("a", "podSelector: {matchLabels: {app: x}}")}, 0},
    {{.objects = POLICY("a", "") POLICY("b", "ingress: [{ports: [{port: 2380}]}]")}, 0},
    {{.objects = POLICY("a", "ingress: [{ports: [{port: 2379}]}]")}, ALWAYS},
    {{.objects = POLICY("a", "ingress: [{}], egress: [{to: [{podSelector: {}}]}]")}, ALWAYS},
    {{NON_ROOT("busybox", "")}, ALWAYS},
    {{NON_ROOT("registry.k8s.io/etcd", "")}, ALWAYS},
    {{NON_ROOT("own/etcd", "")}, ALWAYS},
    {{NON_ROOT("own/etcd", ""), .left_out = "Image/i"}, 0},
    {{NON_ROOT("busybox", "runAsUser: 7")}, 0},
    {{NON_ROOT("busybox", "runAsNonRoot: false")}, 0},
    {{.container = "image: registry.k8s.io/etcd"}, ALWAYS},
    {{.container = "image: registry.k8s.io/etcd, args: [--name=a]"}, ALWAYS},
    {{.container = "image: registry.k8s.io/etcd, args: [etcd, --name=a]"}, 0},
    {{.container = "image: quay.io/coreos/etcd"}, 0},
    {{.container = "image: quay.io/coreos/etcd, args: [--name=a]", .image = &release}, ALWAYS},
    {{SCRIPT("alpine", "#!/bin/sh source b")}, 0},
    {{.objects = OBJECT("ResourceQuota", "q", "")}, ALWAYS},
    {{.objects = OBJECT("LimitRange", "l", "")}, ALWAYS},
    {{.objects = OBJECT("LimitRange", "l, namespace: other", ""), .namespace_name = "prod"}, 0},
    {{NAMESPACE("labels: {istio-injection: enabled}")}, ALWAYS},
    {{NAMESPACE("labels: {istio-injection: enabled}"), .namespace_name = "other"}, 0},
    {{NAMESPACE("labels: {istio-injection: enabled}"),
      .set = "template: {metadata: {labels: {app: db, sidecar.istio.io/inject: 'false'}}, spec: "
             "{containers: [*c]}}"},
     0},
    {{NAMESPACE("annotations: {linkerd.io/inject: enabled}")}, ALWAYS},
    {{NAMESPACE("labels: {pod-security.kubernetes.io/enforce: restricted}")}, ALWAYS},
    {{NAMESPACE("labels: {pod-security.kubernetes.io/enforce: privileged}")}, 0},
    {{NAMESPACE("labels: {pod-security.kubernetes.io/warn: restricted}")}, 0},
    {{.pod = "terminationGracePeriodSeconds: 0"}, MANIFEST_ON_DELETION},
    {{.pod = "terminationGracePeriodSeconds: 1"}, 0},
    {{.pod = "nodeName: a"}, 0},
    {{HOST_PORT, .pod = "nodeName: a"}, ALWAYS | MANIFEST_ON_FAILURE},
    {{HOST_PORT, .pod = ONE_NODE}, ALWAYS | MANIFEST_ON_FAILURE},
    {{HOST_PORT, .pod = NODES("a, b")}, ALWAYS | MANIFEST_ON_FAILURE},
    {{HOST_PORT, .pod = NODES("a, b, c")}, MANIFEST_ON_FAILURE},
    {{HOST_PORT, .pod = AFFINITY("podAffinity", OWN_PODS)}, ALWAYS | MANIFEST_ON_FAILURE},
    {{.pod = AFFINITY("podAntiAffinity", OWN_PODS)}, 0},
    {{.pod = AFFINITY("podAntiAffinity", OWN_PODS) ", " ONE_NODE}, ALWAYS},
    {{.objects = FRONT("ports: [{port: 2379, protocol: UDP}]")}, ALWAYS},
    {{.objects = FRONT("ports: [{name: a, port: 2379, protocol: UDP}, {name: b, port: 2379}]")}, 0},
    {{METRICS("port: 2379")}, ALWAYS},
    {{METRICS("port: 80, name: client")}, ALWAYS},
    {{METRICS("port: 2379") CLIENTS("app: db")}, 0},
    {{METRICS("port: 2379") CLIENTS("statefulset.kubernetes.io/pod-name: db-0")}, ALWAYS},
    {{METRICS("port: 2381")}, 0},
    {{METRICS("port: 2379, name: metrics")}, 0},
    {{.objects = ONE_POD("db-2")}, 0},
    {{.objects = ONE_POD("db-3")}, ALWAYS},
    {{BESIDE_CLAIM("--wal-dir=/w/wal")}, ALWAYS},
    {{BESIDE_CLAIM("--wal-dir=$UNKNOWN")}, ALWAYS},
    {{BESIDE_CLAIM("--wal-dir=/v/wal")}, 0},
    {{.container = MOUNT EPHEMERAL, .pod = "volumes: [{name: v, emptyDir: {}}]"}, ALWAYS},
    {{.container = MOUNT EPHEMERAL, .set = CLAIM("1Gi", "")}, 0},
    {{.container = MOUNT EPHEMERAL ", args: [--data-dir=/d]", .set = CLAIM("1Gi", "")}, ALWAYS},
    {{.container = MOUNT ", resources: {limits: {memory: 64Mi}}",
      .pod = "volumes: [{name: v, emptyDir: {medium: Memory}}]"},
     ALWAYS},
};

static void test_each_part_has_its_occasions(void **state)
{
    for (size_t i = 0; i < COUNT(rows); i++) {
        const struct manifest *manifest = read_parts(state, rows[i].parts);
        unsigned occasions = 0;
        ARRAY_EACH (omission, manifest->omissions) {
            assert_memory_equal(omission->text, "m:", 2);
            occasions |= omission->occasions;
        }
        if (occasions != rows[i].occasions) {
            fail_msg("row %zu has the occasions %u", i, occasions);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_each_part_has_its_occasions)};
    return cmocka_run_group_tests(tests, make_pool, free_pool);
}

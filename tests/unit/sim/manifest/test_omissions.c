/* On which occasions each part of a manifest that is not simulated matters. */
#include "read.h"

#define HOOK(events)       OBJECT("Job", "j, annotations: {helm.sh/hook: '" events "'}", PODS("image: a"))
#define CRON(args)         OBJECT("CronJob", "c", "spec: {jobTemplate: {" PODS("args: [" args "]") "}}")
#define POLICY(name, spec) OBJECT("NetworkPolicy", name, "spec: {" spec "}")
#define CLIENT             OBJECT("Deployment", "d", PODS("args: [etcd], envFrom: [{configMapRef: {name: c}}]"))
#define MOUNT              "volumeMounts: [{name: v, mountPath: /v}]"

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
    {{.container = "image: 'quay.io/coreos/etcd:v3.5.6', command: [sh]"}, 0},
    {{.container = "image: 'quay.io/coreos/etcd:v3.5.7', command: [sh]"}, ALWAYS},
    {{.container = "image: quay.io/coreos/etcd, args: [--name=a]"}, ALWAYS},
    {{.container = "image: quay.io/coreos/etcd, securityContext: {runAsNonRoot: true}"}, ALWAYS},
    {{.container = "image: 'etcd:3.6.0', command: [etcd, --feature-gates=a]"}, MANIFEST_ON_FAILURE},
    {{.container = "image: 'etcd:3.6.0', livenessProbe: {httpGet: {port: 1, path: /livez}}"},
     ALWAYS},
    {{.container = "image: registry.k8s.io/etcd, " MOUNT,
      .pod = "volumes: [{name: v, configMap: {name: c}}]",
      .objects = OBJECT("ConfigMap", "c", "data: {a.sh: source b}")},
     ALWAYS},
    {{.objects = OBJECT("Role", "r", "") OBJECT("ServiceMonitor", "m", "")}, 0},
    {{.objects = OBJECT("Unknown", "u", "")}, ALWAYS},
    {{.objects = OBJECT("Job", "j", PODS("image: a"))}, ALWAYS},
    {{.objects = HOOK("test, pre-delete")}, 0},
    {{.objects = HOOK("pre-install")}, MANIFEST_ON_FAILURE},
    {{.objects = HOOK("post-install")}, MANIFEST_ON_INSTALL},
    {{.objects = HOOK("post-install") CLIENT}, 0},
    {{.objects = HOOK("pre-upgrade")}, MANIFEST_ON_UPGRADE},
    {{.objects = CRON("etcdctl, defrag")}, 0},
    {{.objects = CRON("etcdctl, member, remove")}, ALWAYS},
    {{.objects = CLIENT OBJECT("ConfigMap", "c", "data: {a: etcdctl member add}")}, ALWAYS},
    {{.objects = POLICY("a", "podSelector: {}")}, ALWAYS},
    {{.objects = POLICY("a", "podSelector: {matchLabels: {app: x}}")}, 0},
    {{.objects = POLICY("a", "") POLICY("b", "ingress: [{ports: [{port: 2380}]}]")}, 0},
    {{.objects = POLICY("a", "ingress: [{ports: [{port: 2379}]}]")}, ALWAYS},
    {{.objects = POLICY("a", "ingress: [{}], egress: [{to: [{podSelector: {}}]}]")}, ALWAYS},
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

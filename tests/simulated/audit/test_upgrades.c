/* The rules about the members that the upgrade of a chart leaves. */
#define _DEFAULT_SOURCE
#include "base/text.h"
#include "manifest/chart.h"
#include "on_etcd.h"
#include "runner/moments.h"
#include "target/flag_trials.h"

#define PODS    HEAD "pods: {}\nmembers: [etcd-0, etcd-1, etcd-2]\nboot: quick\n"
#define UPGRADE "timeline: [{at: 200ms, upgrade: chart}"
#define PEER(n) "etcd-" #n "=http://etcd-" #n ".etcd:2380"
#define ETCD                                                                           \
    "exec etcd --name=$HOSTNAME --data-dir=/data/etcd --heartbeat-interval=30 "        \
    "--election-timeout=150 --strict-reconfig-check=false "                            \
    "--listen-peer-urls=http://0.0.0.0:2380 --listen-client-urls=http://0.0.0.0:2379 " \
    "--initial-advertise-peer-urls=http://$HOSTNAME.etcd:2380 "                        \
    "--advertise-client-urls=http://$HOSTNAME.etcd:2379 "                              \
    "--initial-cluster=" PEER(0) "," PEER(1) "," PEER(2)
/* Only etcd-2 replaces its member. */
#define CTL         "etcdctl --endpoints=etcd-0.etcd:2379 --command-timeout=1s member "
#define RETRY(line) "until " line "; do sleep 0.3; done; "
#define LEAVE       RETRY(CTL "remove $(" CTL "list | grep etcd-2 | cut -d, -f1)")
#define JOIN                                                                               \
    "rm -rf /data/etcd; " RETRY(CTL "add etcd-2 --peer-urls=http://etcd-2.etcd:2380") ETCD \
        " --initial-cluster-state=existing"
#define AS_LAST(lines) "if [ $HOSTNAME = etcd-2 ]; then " lines "; fi; "

static const char *manifest_with(const char *script, const char *pre_stop, struct mem *mem)
{
    return text_printf(
        mem,
        "{apiVersion: v1, kind: Service, metadata: {name: etcd}, spec: {clusterIP: None,\n"
        "  publishNotReadyAddresses: true, selector: {app: etcd}}}\n"
        "---\n"
        "{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: etcd}, spec: {replicas: 3,\n"
        "  serviceName: etcd, podManagementPolicy: Parallel, selector: {matchLabels: {app: "
        "etcd}},\n"
        "  volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce],\n"
        "    resources: {requests: {storage: 1Gi}}}}],\n"
        "  template: {metadata: {labels: {app: etcd}}, spec: {containers: [{name: etcd,\n"
        "    image: etcd, command: [sh, -c, '%s'], volumeMounts: [{name: data, mountPath: "
        "/data}],\n"
        "    readinessProbe: {httpGet: {path: /health, port: 2379}, periodSeconds: 1},\n"
        "    lifecycle: {preStop: {exec: {command: [sh, -c, '%s']}}}}]}}}}\n",
        script, pre_stop);
}

/* The installed pods run plain etcd and have this hook. `failure` is NULL for a pass. */
static void upgrade(const char *scenario, const char *pre_stop, const char *new_script,
                    const char *failure, const char *words)
{
    struct fixture f;
    struct run_options options = run_options_default(1);
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    struct mem *mem = mem_pool_mem(pool);
    struct manifest_source file = {"m.yaml", slice_str(manifest_with(new_script, "exit", mem))};
    struct chart_error error;
    setup(&f, scenario, false);
    options.target = find_target(&f, "sim:etcd");
    options.apps.member.manifests = (struct text_list){&file.name, 1};
    options.apps.member.upgrade_from =
        text_printf(mem, "cat <<'END'\n%sEND", manifest_with(ETCD, pre_stop, mem));
    const struct chart_options given = {.apps = options.apps,
                                        .target = options.target,
                                        .has_flag = flag_is_defined,
                                        .files = {.items = &file, .count = 1}};
    options.apps.member.chart = chart_open(&given, mem, &error);
    assert_non_null(options.apps.member.chart);
    chart_prepare(options.apps.member.chart, f.s);
    run_free(f.run);
    f.run = run_new(f.s, &options);
    go(&f);
    if (failure != NULL) {
        assert_failure(&f, failure, words);
    } else {
        const struct failure *worst = journal_worst_failure(run_journal(f.run));
        assert_string_equal(worst != NULL ? worst->text : "", "");
    }
    teardown(&f);
    mem_pool_free(pool);
}

static void test_only_the_old_pod_or_a_lost_volume_may_cause_a_new_member(void **state)
{
    (void)state;
    upgrade(PODS UPGRADE "]", AS_LAST(LEAVE ":"), AS_LAST(JOIN) ETCD, NULL, NULL);
    EXEMPTED(EXEMPTION_MEMBER_GOES_WITH_POD);
    upgrade(PODS UPGRADE ", {after: 1s, power-off: etcd-2}, {start: {member: etcd-2, dir: empty}}]",
            "exit", "[ -d /data/etcd ] && " ETCD "; " LEAVE JOIN, NULL, NULL);
    EXEMPTED(EXEMPTION_VOLUME_LOST_BY_SCENARIO);
    upgrade(PODS UPGRADE "]", "exit", AS_LAST(LEAVE JOIN) ETCD, "pod/upgrade/replaced",
            "has replaced etcd-2 by a new member");
    BROKEN(RULE_POD_UPGRADE);
    BEYOND(EXEMPTION_MEMBER_GOES_WITH_POD);
    BEYOND(EXEMPTION_VOLUME_LOST_BY_SCENARIO);
}

static void test_an_upgrade_is_undecided_if_no_member_serves_in_the_end(void **state)
{
    (void)state;
    upgrade(PODS "probe: {put: 500ms}\nsettle: none\n" UPGRADE ", {crash: all}]", "exit", ETCD,
            "pod/upgrade-seen", "it is unknown whether the keys and members have survived");
    BROKEN(RULE_POD_UPGRADE_SEEN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_the_old_pod_or_a_lost_volume_may_cause_a_new_member),
        cmocka_unit_test(test_an_upgrade_is_undecided_if_no_member_serves_in_the_end)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}

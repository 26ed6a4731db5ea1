/* The rules about members that the user's command starts, on broken commands. */
#define _DEFAULT_SOURCE
#include "on_etcd.h"
#include "runner/moments.h"

#define ONE_POD     HEAD "members: [n1]\nboot: quick\nprobe: {put: 200ms}\n"
#define PODS(names) HEAD "pods: {}\nmembers: [" names "]\nboot: quick\nprobe: {put: 200ms}\n"
#define RESTART     "timeline: [{at: 500ms, restart: {member: n1, by: stop, down: 100ms}}]\n"
#define ADD_LEARNER "member add x --learner --peer-urls=http://10.0.0.9:2380"
#define ETCD                                                                                \
    "exec etcd --logger zap --data-dir /data/etcd --listen-peer-urls http://0.0.0.0:2380 "  \
    "--listen-client-urls http://0.0.0.0:2379 --advertise-client-urls $QUORATE_CLIENT_URL " \
    "--heartbeat-interval 30 --election-timeout 150 --name $QUORATE_NAME "                  \
    "--initial-advertise-peer-urls $QUORATE_PEER_URL --initial-cluster $QUORATE_PEERS"

static void run_pods(struct fixture *f, const char *scenario, const char *command)
{
    struct run_options options = run_options_default(1);
    setup(f, scenario, false);
    options.apps.member.start = command;
    options.target = find_target(f, "sim:etcd");
    run_free(f->run);
    f->run = run_new(f->s, &options);
    go(f);
}

static void test_a_command_that_works_only_once_is_a_crash_loop(void **state)
{
    struct fixture f;
    (void)state;
    run_pods(&f, ONE_POD RESTART, "mkdir /data/lock || exit 3; " ETCD);
    assert_failure(&f, "pod/serves/crash-loop", "its command has exited with code 3");
    BROKEN(RULE_POD_SERVES);
    teardown(&f);
}

static void test_a_command_that_removes_the_data_starts_a_second_cluster(void **state)
{
    struct fixture f;
    (void)state;
    run_pods(&f, ONE_POD RESTART, "rm -rf /data/etcd; " ETCD);
    assert_failure(&f, "pod/one-cluster", "n1 has started a second cluster");
    BROKEN(RULE_POD_ONE_CLUSTER);
    teardown(&f);
}

static void test_a_pod_may_lack_a_certificate_once_but_not_have_a_corrupt_database(void **state)
{
    struct fixture f;
    (void)state;
    run_pods(&f, ONE_POD RESTART,
             "test -d /data/etcd && mkdir /data/once && export ETCD_CERT_FILE=/no.crt "
             "ETCD_KEY_FILE=/no.key "
             "&& tls=--listen-client-urls=https://0.0.0.0:2379; " ETCD " $tls");
    assert_null(journal_worst_failure(run_journal(f.run)));
    teardown(&f);
    EXEMPTED(EXEMPTION_GIVEN_BY_POD);
    run_pods(&f, ONE_POD RESTART, "yes | head -c 32768 >/data/etcd/member/snap/db; " ETCD);
    BEYOND(EXEMPTION_GIVEN_BY_POD);
    teardown(&f);
}

static void passes(const char *scenario)
{
    struct fixture f;
    run_pods(&f, scenario, ETCD);
    assert_null(journal_worst_failure(run_journal(f.run)));
    teardown(&f);
}

static void test_a_member_without_a_pod_fails_unless_a_fault_has_hit_the_scale_down(void **state)
{
    struct fixture f;
    (void)state;
    passes(PODS("n1, n2, n3") "timeline: [{at: 100ms, partition: n3 <-> other-members, for: 1s}, "
                              "{at: 200ms, stop: n3}]");
    EXEMPTED(EXEMPTION_FAULT_IN_SCALE_DOWN);
    run_pods(&f, PODS("n1, n2, n3") "timeline: [{at: 200ms, stop: n3}]", ETCD);
    assert_failure(&f, "pod/complete/not-removed", "the voter n3 has no pod");
    BROKEN(RULE_POD_COMPLETE);
    BEYOND(EXEMPTION_FAULT_IN_SCALE_DOWN);
    teardown(&f);
}

static void test_only_the_restart_of_one_of_three_pods_has_to_keep_the_quorum(void **state)
{
    struct fixture f;
    (void)state;
    passes(PODS("n1, n2") RESTART);
    EXEMPTED(EXEMPTION_FEW_PODS);
    passes(PODS("n1, n2, n3") "timeline: [{at: 500ms, restart: {member: [n1, n2], by: stop, down: "
                              "100ms}}]");
    EXEMPTED(EXEMPTION_PODS_TOGETHER);
    run_pods(&f,
             PODS("n1, n2, n3, n4") "timeline: [{at: 200ms, stop: n4}, {restart: {member: n3, by: "
                                    "stop, down: 100ms}}]",
             ETCD);
    assert_failure(&f, "pod/quorum/not-removed", "n4 does not run, because of the scale-down");
    BROKEN(RULE_POD_QUORUM);
    BEYOND(EXEMPTION_FEW_PODS);
    BEYOND(EXEMPTION_PODS_TOGETHER);
    teardown(&f);
}

static void test_only_the_scenario_may_add_a_member_without_a_pod(void **state)
{
    struct fixture f;
    (void)state;
    passes(PODS("n1") "timeline: [{at: 200ms, ctl: '" ADD_LEARNER "'}]");
    EXEMPTED(EXEMPTION_ADDED_BY_SCENARIO);
    run_pods(&f, PODS("n1") "until: 2s", "(sleep 1; etcdctl " ADD_LEARNER ") & " ETCD);
    assert_failure(&f, "pod/complete/absent", "a member has a peer URL");
    BEYOND(EXEMPTION_ADDED_BY_SCENARIO);
    teardown(&f);
}

#define SLOW_STOP "trap 'kill $!; sleep 2' TERM; (" ETCD ") & wait"

static void test_a_deletion_may_outlast_the_timeline_but_not_a_rolling_restart(void **state)
{
    struct fixture f;
    (void)state;
    run_pods(&f, ONE_POD RESTART "until: 1s", SLOW_STOP);
    assert_null(journal_worst_failure(run_journal(f.run)));
    teardown(&f);
    EXEMPTED(EXEMPTION_PENDING_DELETION);
    run_pods(&f,
             ONE_POD "timeline: [{at: 500ms, rolling-restart: {member: n1, by: stop}}]\nuntil: 1s",
             SLOW_STOP);
    BEYOND(EXEMPTION_PENDING_DELETION);
    teardown(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_pod_may_lack_a_certificate_once_but_not_have_a_corrupt_database),
        cmocka_unit_test(test_a_command_that_works_only_once_is_a_crash_loop),
        cmocka_unit_test(test_a_command_that_removes_the_data_starts_a_second_cluster),
        cmocka_unit_test(test_a_member_without_a_pod_fails_unless_a_fault_has_hit_the_scale_down),
        cmocka_unit_test(test_only_the_restart_of_one_of_three_pods_has_to_keep_the_quorum),
        cmocka_unit_test(test_only_the_scenario_may_add_a_member_without_a_pod),
        cmocka_unit_test(test_a_deletion_may_outlast_the_timeline_but_not_a_rolling_restart),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Each test breaks one function of etcd, and expects the failure that fits. */
#define _DEFAULT_SOURCE
#include "on_etcd.h"

#include "base/fmt.h"
#include "base/macros.h"
#include "base/text.h"
#include "support/broken_etcd.h"

#define IDLE HEAD "members: [n1]\naudit: full\ntimeline: [{ctl: get a}]\n"

static void expect(const char *function, enum breakage how, const char *fingerprint,
                   const char *words)
{
    struct fixture f;
    run_broken(&f, IDLE, function, how);
    assert_failure(&f, fingerprint, words);
    teardown(&f);
}

static void test_ordinary_names_the_rpc_whose_handler_hangs(void **state)
{
    static const char *const handlers[] = {
        "v3rpc.(*ClusterServer).MemberRemove", "v3rpc.(*maintenanceServer).Snapshot",
        "v3rpc.(*AuthServer).RoleRevokePermission", "v3election.(*electionServer).Resign"};
    char text[4096] = "";
    FILE *file = fopen("scenarios/ordinary.yaml", "r");
    (void)state;
    assert_non_null(file);
    assert_in_range(fread(text, 1, sizeof(text) - 1, file), 1, sizeof(text) - 2);
    assert_int_equal(fclose(file), 0);
    for (size_t i = 0; i < COUNT(handlers); i++) {
        struct fixture f;
        const char *rpc = strrchr(handlers[i], '.') + 1;
        run_broken(&f, text, handlers[i], FUNCTION_HANGS);
        BROKEN(RULE_AUDIT_RESPONDS);
        const char *goroutine =
            text_printf(f.run->journal->mem, "receiving from a channel in the RPC %s: ", rpc);
        assert_failure(&f, text_printf(f.run->journal->mem, "audit/responds/%s", rpc), goroutine);
        assert_told(&f, "goroutines of n1 at ");
        teardown(&f);
    }
}

static void test_a_stalled_settle_phase_names_the_call_and_the_goroutine(void **state)
{
    struct fixture f;
    (void)state;
    run_broken(&f, IDLE, "mvcc.(*storeTxnWrite).put", FUNCTION_HANGS);
    assert_failure(&f, "settle/no-progress", "n1 did not complete the Put sent at ");
    assert_told(&f, "1 receiving from a channel: mvcc.(*storeTxnWrite).Put");
    teardown(&f);
}

static void test_dead_background_loops_are_found(void **state)
{
    (void)state;
    expect("mvcc.(*watchableStore).syncWatchers", FUNCTION_DOES_NOTHING, "audit/responds/Watch",
           "history");
    expect("mvcc.(*watchableStore).moveVictims", FUNCTION_DOES_NOTHING, "audit/responds/Watch",
           "many watchers");
    expect("lease.(*lessor).revokeExpiredLeases", FUNCTION_DOES_NOTHING, "audit/responds/Watch",
           "expired");
}

static void test_a_lease_that_is_not_stored_is_found(void **state)
{
    struct fixture f;
    (void)state;
    run_broken(&f, IDLE, "lease.(*Lease).persistTo", FUNCTION_DOES_NOTHING);
    BROKEN(RULE_AUDIT_DATABASE);
    assert_failure(&f, "audit/database/lease", "database: missing");
    BROKEN(RULE_AUDIT_RESTART);
    assert_failure(&f, "audit/restart/lease", "after: missing");
    teardown(&f);
}

static void test_what_a_closed_stream_leaves_behind_is_found(void **state)
{
    struct fixture f;
    (void)state;
    run_broken(&f, IDLE, "mvcc.(*watchStream).Close", FUNCTION_HANGS);
    BROKEN(RULE_AUDIT_GOROUTINES);
    assert_failure(&f, "audit/goroutine/v3rpc.(*serverWatchStream).close", "in the RPC Watch");
    BROKEN(RULE_AUDIT_GAUGES);
    assert_failure(&f, "audit/gauge/etcd_debugging_mvcc_watcher_total", "n1 still reports");
    teardown(&f);
}

static void test_a_hanging_shutdown_names_its_goroutine(void **state)
{
    (void)state;
    expect("wal.(*WAL).Close", FUNCTION_HANGS, "audit/shutdown/hangs", "(*raftNode).onStop");
    BROKEN(RULE_AUDIT_STOPS);
}

/* The backup takes the place of a file that a defragmentation has left. The second backup fails,
 * and then tries to remove its partial file. */
static void run_with_stray_file(struct fixture *f, const char *failure)
{
    static char text[512];
    fmt(text, sizeof(text),
        HEAD "members: [n1]\naudit: full\ntimeline:\n"
             "  - {ctl: snapshot save data/member/snap/db.tmp.42, host: n1, expect: ok}\n"
             "  - {disk: {member: n1, fail: {op: rename, file: backup}}, for: 1s}\n"
             "  - {disk: {member: n1, fail: {%s}}, for: 1s}\n"
             "  - {ctl: snapshot save backup, host: n1}\n",
        failure);
    setup(f, text, false);
    go_on(f, "sim:etcd");
}

static void test_a_file_may_stay_only_if_a_removal_has_failed(void **state)
{
    static const char *const others[] = {"op: any, file: backup", "op: remove, file: unused"};
    struct fixture f;
    (void)state;
    for (size_t i = 0; i < COUNT(others); i++) {
        run_with_stray_file(&f, others[i]);
        BROKEN(RULE_AUDIT_FILES);
        BEYOND(EXEMPTION_FAILED_REMOVAL);
        assert_failure(&f, "audit/temporary-file/db.tmp",
                       "n1 still has the temporary file db.tmp.42");
        teardown(&f);
    }
    run_with_stray_file(&f, "op: remove, file: backup");
    EXEMPTED(EXEMPTION_FAILED_REMOVAL);
    teardown(&f);
}

static void test_a_corruption_check_that_raises_no_alarm_is_found(void **state)
{
    char text[4096] = "";
    struct fixture f;
    FILE *file = fopen("scenarios/hunt/hunt-corruption.yaml", "r");
    (void)state;
    assert_non_null(file);
    assert_in_range(fread(text, 1, sizeof(text) - 1, file), 1, sizeof(text) - 2);
    assert_int_equal(fclose(file), 0);
    run_broken(&f, text, "etcdserver.(*EtcdServer).monitorKVHash", FUNCTION_DOES_NOTHING);
    assert_failure(&f, "step/", "alarm list");
    teardown(&f);
}

/* The restarted leader has dropped the entries that the learner lacks. */
static void test_a_learner_that_gets_no_snapshot_is_found_after_the_timeline(void **state)
{
    struct fixture f;
    (void)state;
    run_broken(&f,
               HEAD "members: [n1]\nlearners: [n2]\nboot: quick\ntimeline:\n"
                    "  - {link: n1 -> n2, messages: append, loss: 100%, as: cut}\n"
                    "  - {calls: {Put: {key: a}, times: 20}, via: n1}\n"
                    "  - {after: 120ms, restart: n1}\n  - {heal: cut}\n"
                    "flags: {heartbeat-interval: 100, election-timeout: 500, snapshot-count: 8}\n",
               "rafthttp.(*snapshotSender).send", FUNCTION_HANGS);
    assert_failure(&f, "audit/responds/catch-up", "has stayed behind its leader");
    teardown(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_ordinary_names_the_rpc_whose_handler_hangs),
        cmocka_unit_test(test_a_stalled_settle_phase_names_the_call_and_the_goroutine),
        cmocka_unit_test(test_dead_background_loops_are_found),
        cmocka_unit_test(test_a_lease_that_is_not_stored_is_found),
        cmocka_unit_test(test_what_a_closed_stream_leaves_behind_is_found),
        cmocka_unit_test(test_a_hanging_shutdown_names_its_goroutine),
        cmocka_unit_test(test_a_file_may_stay_only_if_a_removal_has_failed),
        cmocka_unit_test(test_a_corruption_check_that_raises_no_alarm_is_found),
        cmocka_unit_test(test_a_learner_that_gets_no_snapshot_is_found_after_the_timeline),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

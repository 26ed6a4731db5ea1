/* The rules about runbooks, on scripts that break them and on scripts that just keep them. */
#define _DEFAULT_SOURCE
#include "base/each.h"
#include "journal/runbook.h"
#include "on_etcd.h"

#define FAST                                    \
    "leader: n1\nboot: quick\nuntil: 1m\n"      \
    "probe: {put: 500ms}\nknown-stalls: warn\n" \
    "flags: {heartbeat-interval: 50, election-timeout: 500}\n"
#define ONE                 HEAD "members: [n1]\nspares: [n2]\nhosts: {provisioned: true}\n" FAST
#define THREE_WITH(runbook) HEAD "members: [n1, n2, n3]\nrunbook: " runbook "\n" FAST
#define THREE               THREE_WITH("true")

#define ADD_N2(options)                                                             \
    "added=$(etcdctl member add n2 --peer-urls=http://10.0.0.2:2380 " options "); " \
    "echo \"$added\" | grep ^ETCD_ | ssh n2 'cat >/etc/default/etcd; systemctl start etcd'"

static void run_script(struct fixture *f, const char *text, const char *script)
{
    static const char *words[] = {"sh", "-c", NULL, NULL};
    struct run_options options = run_options_default(1);
    size_t errors = 0;
    *f = (struct fixture){.pool = mem_pool_new(1 << 24, -1)};
    buf_init(&f->told, mem_pool_mem(f->pool));
    assert_int_equal(scenario_parse(slice_str(text), "t.yaml", &f->s, &f->told, &errors), 0);
    words[2] = script;
    options.apps.beside = words;
    options.target = find_target(f, "sim:etcd");
    f->run = run_new(f->s, &options);
    go(f);
}

/* `culprit` is the number of the command at fault, or 0. */
static void fails(const char *text, const char *script, const char *fingerprint, size_t culprit,
                  const char *words)
{
    struct fixture f;
    run_script(&f, text, script);
    assert_failure(&f, fingerprint, words);
    assert_int_equal(f.run->journal->runbook->culprit, culprit);
    teardown(&f);
}

/* `warning` is the beginning of one of the warnings; "": there is none. */
static void passes(const char *text, const char *script, const char *warning)
{
    struct fixture f;
    run_script(&f, text, script);
    const struct journal *journal = f.run->journal;
    assert_string_equal(journal->failures.count > 0 ? journal->failures.items[0].text : "", "");
    size_t count = 0;
    bool is_found = false;
    ARRAY_EACH (caveat, journal->caveats) {
        if (caveat_is_finding(caveat->kind)) {
            count++;
            is_found |= slice_starts_with(slice_str(caveat->text), warning);
        }
    }
    assert_true(*warning != '\0' ? is_found : count == 0);
    teardown(&f);
}

static void test_a_second_voter_takes_the_quorum_away_even_if_it_starts_at_once(void **state)
{
    (void)state;
    fails(ONE "runbook: true\n", ADD_N2(""), "runbook/quorum/add", 1, "2 voters, quorum 2, up: n1");
    BROKEN(RULE_RUNBOOK_QUORUM);
    fails(ONE "runbook: true\n", ADD_N2("--learner"), "flaw/membership", 0, "--effect learner=n2");
    BROKEN(RULE_NO_FLAW);
    passes(HEAD "members: [n1]\nspares: [n2]\nhosts: {provisioned: true}\nrunbook: {effect: "
                "{learner: n2}}\n",
           ADD_N2("--learner"), "");
}

static void test_a_removed_member_may_be_stopped_at_once(void **state)
{
    (void)state;
    /* The time lies between two polls. */
    passes(HEAD "members: [n1, n2]\nrunbook: true\n" FAST,
           "sleep 6.013; id=$(etcdctl member list | grep n2 | cut -d, -f1); "
           "ssh n2 \"ETCDCTL_ENDPOINTS=10.0.0.1:2379 etcdctl member remove $id; "
           "systemctl kill -s KILL etcd\"",
           "");
    EXEMPTED(EXEMPTION_SEEN_LATE);
}

static void test_a_member_that_is_still_starting_does_not_count(void **state)
{
    (void)state;
    fails(THREE,
          "ssh n2 'systemctl stop etcd; systemctl start --no-block etcd'; "
          "ssh n3 systemctl kill -s KILL etcd",
          "runbook/quorum/stop", 2, "n2 does not serve yet, after command 1");
    BEYOND(EXEMPTION_SEEN_LATE);
}

static void test_a_quorum_that_is_gone_for_good_cannot_be_taken_away(void **state)
{
    (void)state;
    passes(HEAD "members: [n1, n2]\nrunbook: {voters: 1}\n" FAST
                "timeline: [{at: 1s, crash: n2}]\n",
           "sleep 2; ssh n1 'echo ETCD_FORCE_NEW_CLUSTER=true >>/etc/default/etcd; "
           "systemctl restart etcd; sed -i /FORCE/d /etc/default/etcd'",
           "");
}

static void test_fewer_voters_in_a_new_cluster_have_to_be_stated(void **state)
{
    (void)state;
    fails(HEAD "members: [n1, n2]\nrunbook: true\n" FAST "timeline: [{at: 1s, crash: n2}]\n",
          "sleep 2; ssh n1 'echo ETCD_FORCE_NEW_CLUSTER=true >>/etc/default/etcd; "
          "systemctl restart etcd; sed -i /FORCE/d /etc/default/etcd'",
          "flaw/membership", 0, "the new cluster has only 1 of 2 voters");
}

static void test_each_kind_of_outage_is_reported(void **state)
{
    struct fixture f;
    (void)state;
    run_script(&f, ONE "runbook: true\n", "ssh n1 systemctl restart etcd; " ADD_N2(""));
    assert_failure(&f, "runbook/quorum/stop", "with fewer than three voters");
    assert_failure(&f, "runbook/quorum/add", "adds n2 as a voter");
    teardown(&f);
}

static void test_an_exit_that_the_runbook_has_caused_is_no_crash(void **state)
{
    (void)state;
    fails(THREE,
          "ssh n3 'echo ETCD_LISTEN_PEER_URLS=http://10.0.0.9:2380 >>/etc/default/etcd; "
          "systemctl restart etcd'; true",
          "runbook/complete", 1, "the voter n3 does not run");
    fails(THREE,
          "ssh n3 'systemctl stop etcd; rm -r /var/lib/etcd/default/member; "
          "echo ETCD_INITIAL_CLUSTER_STATE=existing >>/etc/default/etcd; systemctl start etcd; "
          "systemctl stop etcd'; true",
          "runbook/complete", 1, "the voter n3 does not run");
}

static void test_an_outage_belongs_to_the_command_or_fault_that_came_last(void **state)
{
    (void)state;
    /* Some versions of etcd take a second to stop. */
    passes(THREE "timeline: [{at: 2s, crash: n3, for: 4s}]\n",
           "ssh n2 systemctl stop etcd; sleep 3; ssh n2 systemctl start etcd", "");
    EXEMPTED(EXEMPTION_FAULT_OUTAGE);
    fails(THREE "timeline: [{at: 2s, crash: n3, for: 4s}]\n",
          "sleep 3; ssh n2 systemctl restart etcd", "runbook/quorum/stop", 1,
          "n3 does not run, after a fault");
    BEYOND(EXEMPTION_FAULT_OUTAGE);
    BEYOND(EXEMPTION_FAULT_IN_COMMAND);
    passes(THREE "timeline: [{at: 2s, crash: n3, for: 4s}]\n",
           "ssh n2 'sleep 3; systemctl restart etcd'", "");
    EXEMPTED(EXEMPTION_FAULT_IN_COMMAND);
}

static void test_an_outage_by_a_fault_does_not_hide_one_by_the_runbook(void **state)
{
    (void)state;
    fails(THREE "timeline: [{at: 1s, crash: n3, for: 2s}]\n",
          "ssh n2 systemctl stop etcd; sleep 2; ssh n1 systemctl stop etcd; exit 1",
          "runbook/quorum/stop", 2, "n2 does not run, after command 1");
    BROKEN(RULE_RUNBOOK_SERVES);
}

static void test_a_stopped_member_is_a_failure_only_if_success_is_reported(void **state)
{
    (void)state;
    passes(THREE "timeline: [{lose-response: 1}]\n", "ssh n3 systemctl stop etcd; exit 3",
           "the runbook stopped safely with exit code 3: the voter n3 does not run");
    EXEMPTED(EXEMPTION_STOPPED_SAFELY);
    fails(THREE, "ssh n3 systemctl stop etcd", "runbook/complete", 1, "the voter n3 does not run");
    BROKEN(RULE_RUNBOOK_COMPLETE);
    BEYOND(EXEMPTION_STOPPED_SAFELY);
}

static void test_an_error_needs_a_fault(void **state)
{
    (void)state;
    fails(ONE "runbook: true\n", "etcdctl put a 1; exit 3", "runbook/succeeds", 0, "code 3");
    BROKEN(RULE_RUNBOOK_SUCCEEDS);
    fails(ONE "runbook: true\n", "etcdctl put a 1; no-such-tool", "simulator/lacks", 0,
          "no-such-tool");
    BROKEN(RULE_SIMULATOR_LACKS);
}

#define WITHOUT_N3 THREE "timeline: [{crash: n3}"

static void test_a_lost_member_is_a_failure_only_in_a_declared_state(void **state)
{
    (void)state;
    passes(WITHOUT_N3 "]\n", "ssh n1 touch /etc/a", "the runbook leaves n3 down, as it found it");
    EXEMPTED(EXEMPTION_DOWN_BEFORE);
    fails(WITHOUT_N3 ", {runbook: begin}]\n", "ssh n1 touch /etc/a", "runbook/complete", 0,
          "the voter n3 does not run");
    BEYOND(EXEMPTION_DOWN_BEFORE);
}

#define SET_COUNT(value) "ssh n1 'echo ETCD_SNAPSHOT_COUNT=" value " >>/etc/default/etcd'"

static void test_a_setting_that_waits_for_a_reboot_breaks_one_rule(void **state)
{
    (void)state;
    fails(ONE "runbook: {effect: {snapshot-count: 77}}\n", SET_COUNT("77"),
          "runbook/effect/snapshot-count", 1, "instead of 77");
    EXEMPTED(EXEMPTION_NOT_RESTARTED);
    fails(ONE "runbook: true\n", SET_COUNT("77"), "runbook/reboot/not-loaded", 0,
          "the reboot has loaded snapshot-count=77");
    fails(ONE "runbook: true\n", SET_COUNT("many"), "runbook/reboot/down", 0, "many");
    BROKEN(RULE_RUNBOOK_REBOOT);
    BEYOND(EXEMPTION_NOT_RESTARTED);
}

#define STOPPED "version: 2\nscenario: t\nmembers: 1\nboot: cold\nrunbook: true\n"

static void test_only_a_member_without_a_unit_is_spared_the_reboot(void **state)
{
    (void)state;
    passes(STOPPED, "ssh n1 'set -a; . /etc/default/etcd; nohup etcd >/dev/null 2>&1 &'",
           "no unit has started n1, so a reboot may leave it down");
    EXEMPTED(EXEMPTION_NO_UNIT);
    fails(STOPPED, "ssh n1 'systemctl disable etcd; systemctl start etcd'",
          "runbook/reboot/not-enabled", 0, "etcd.service");
    BEYOND(EXEMPTION_NO_UNIT);
}

static void test_success_needs_the_stated_number_of_voters(void **state)
{
    (void)state;
    fails(ONE "runbook: {voters: 2}\n", ADD_N2("--learner"), "runbook/complete", 0,
          "has 1 voter instead of 2; n2 is still a learner");
}

static void test_a_machine_that_founds_its_own_cluster_is_found(void **state)
{
    (void)state;
    fails(ONE "runbook: true\n", "ssh n2 systemctl start etcd; exit 1", "runbook/one-cluster", 1,
          "n1 in one, n2 in another");
    BROKEN(RULE_RUNBOOK_ONE_CLUSTER);
}

#define SAVE(host) "sleep 1; ssh " host " etcdctl snapshot save /var/backups/b.db; "
#define STOP(host) "ssh " host " 'systemctl stop etcd; rm -r /var/lib/etcd/default'; "
#define RESTORE(number, directory, others)                                                       \
    "ssh n" number " '$(command -v etcdutl || echo etcdctl) snapshot restore /var/backups/b.db " \
    "--name n" number " --data-dir /var/lib/etcd/" directory                                     \
    " --initial-advertise-peer-urls http://10.0.0." number ":2380"                               \
    " --initial-cluster n1=http://10.0.0.1:2380" others                                          \
    "; chown -R etcd: /var/lib/etcd; systemctl start --no-block etcd'; "
#define AND_N2 ",n2=http://10.0.0.2:2380"

static void test_only_a_real_restore_may_stop_the_cluster_and_drop_writes(void **state)
{
    struct fixture f;
    (void)state;
    passes(ONE "runbook: true\n", SAVE("n1") "sleep 1; " STOP("n1") RESTORE("1", "default", ""),
           "");
    EXEMPTED(EXEMPTION_RESTORE_OUTAGE);
    EXEMPTED(EXEMPTION_AFTER_BACKUP);
    run_script(&f, ONE "runbook: true\n", SAVE("n1") STOP("n1") RESTORE("1", "other", ""));
    teardown(&f);
    BROKEN(RULE_RUNBOOK_RESTORE);
    BEYOND(EXEMPTION_RESTORE_OUTAGE);
    BEYOND(EXEMPTION_AFTER_BACKUP);
}

#define WITH_BACKUP                                                                               \
    ONE "runbook: true\ntimeline: [{ctl: put a 1}, {backup: /var/backups/b.db}, {ctl: put b 1}, " \
        "{runbook: begin}]\n"

static void test_only_a_restore_may_drop_keys(void **state)
{
    (void)state;
    passes(WITH_BACKUP, STOP("n1") RESTORE("1", "default", ""), "");
    EXEMPTED(EXEMPTION_DROPPED_BY_RESTORE);
    fails(WITH_BACKUP, "etcdctl del b", "runbook/keys", 1, "--effect keys=b");
    BROKEN(RULE_RUNBOOK_KEYS);
    BEYOND(EXEMPTION_DROPPED_BY_RESTORE);
}

#define PAUSE "timeline: [{at: 100ms, pause: n1, for: 100ms}]\n"

static void test_a_runbook_may_decline_only_if_the_scenario_says_so(void **state)
{
    (void)state;
    passes(ONE "runbook: {may-decline: true}\n" PAUSE, "sleep 1; exit 3", "the runbook declined");
    EXEMPTED(EXEMPTION_DECLINED);
    fails(ONE "runbook: true\n" PAUSE, "sleep 1; exit 3", "runbook/changes", 0, "may-decline");
    fails(ONE "runbook: {may-decline: true}\n", "exit 3", "runbook/changes", 0, "changed nothing");
    BEYOND(EXEMPTION_DECLINED);
}

#define RESTART_N1 "sleep 1; ssh n1 systemctl restart etcd; "
#define EMPTY \
    HEAD "members: [n1]\nboot: cold\nhosts: {unconfigured: true}\nrunbook: true\nuntil: 1m\n"
#define START_AT(host)                                                                \
    "ssh n1 'printf \"ETCD_%s_CLIENT_URLS=http://" host ":2379\n\" LISTEN ADVERTISE " \
    ">/etc/default/etcd; systemctl start etcd'; sleep 1; "

static void test_the_only_voter_of_a_new_cluster_may_be_restarted_once(void **state)
{
    (void)state;
    passes(ONE "runbook: true\n",
           SAVE("n1") STOP("n1") RESTORE("1", "default", "") "sleep 2; " RESTART_N1, "from ");
    EXEMPTED(EXEMPTION_LONE_FOUNDER);
    fails(ONE "runbook: true\n", RESTART_N1, "runbook/quorum/stop", 1, "stops n1");
    BEYOND(EXEMPTION_LONE_FOUNDER);
}

static void test_only_an_etcd_on_localhost_may_be_thrown_away(void **state)
{
    struct fixture f;
    (void)state;
    run_script(&f, EMPTY, START_AT("127.0.0.1") STOP("n1") START_AT("0.0.0.0"));
    assert_int_equal(f.run->journal->failures.count, 0);
    teardown(&f);
    EXEMPTED(EXEMPTION_ONLY_LOCALHOST);
    run_script(&f, EMPTY, START_AT("0.0.0.0") STOP("n1") START_AT("0.0.0.0"));
    assert_true(f.run->journal->tally.rules[RULE_RUNBOOK_QUORUM].broken > 0);
    teardown(&f);
    BEYOND(EXEMPTION_ONLY_LOCALHOST);
}

static void test_members_have_to_be_restored_from_one_file(void **state)
{
    struct fixture f;
    (void)state;
    run_script(&f, HEAD "members: [n1, n2]\nrunbook: true\n" FAST,
               SAVE("n1") SAVE("n2") STOP("n1") STOP("n2") RESTORE("1", "default", AND_N2)
                   RESTORE("2", "default", AND_N2));
    assert_failure(&f, "runbook/same-backup", "snapshot restore");
    teardown(&f);
    BROKEN(RULE_RUNBOOK_SAME_BACKUP);
}

static void test_a_backup_script_has_to_leave_a_usable_file(void **state)
{
    (void)state;
    passes(
        ONE "runbook: true\n", "etcdctl snapshot save b.db; etcdctl put a 1; rm b.db",
        "the runbook leaves no verified backup: no machine has a file with its snapshot any more");
    EXEMPTED(EXEMPTION_PRECAUTION);
    fails(ONE "runbook: true\n", "etcdctl snapshot save b.db; rm b.db", "runbook/backup", 1,
          "no usable backup");
    BROKEN(RULE_RUNBOOK_BACKUP);
    BEYOND(EXEMPTION_PRECAUTION);
    fails(ONE "runbook: true\n", "ssh n1 cp /var/lib/etcd/default/member/snap/db /var/backups",
          "runbook/verifiable", 0, "has no checksum");
    BROKEN(RULE_RUNBOOK_VERIFIABLE);
}

static void test_a_stated_effect_has_to_be_true_and_observed(void **state)
{
    (void)state;
    fails(ONE "runbook: {effect: {voters: 2}}\n", "true", "runbook/effect/voters", 0,
          "1 voter instead of 2");
    BROKEN(RULE_RUNBOOK_EFFECT);
    fails(THREE_WITH("{effect: {version: 3.9}}"), "ssh n3 systemctl stop etcd", "runbook/observed",
          1, "cannot be checked");
    BROKEN(RULE_RUNBOOK_OBSERVED);
}

static void test_a_runbook_has_to_change_something_and_to_end(void **state)
{
    (void)state;
    fails(ONE "runbook: true\n", "etcdctl member list; ssh n1 systemctl start etcd",
          "runbook/changes", 0, "changed nothing, and exited with code 0");
    BROKEN(RULE_RUNBOOK_CHANGES);
    fails(ONE "runbook: true\n", "etcdctl put a 1; sleep 1000", "runbook/ends", 0,
          "had not exited");
    BROKEN(RULE_RUNBOOK_ENDS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_second_voter_takes_the_quorum_away_even_if_it_starts_at_once),
        cmocka_unit_test(test_a_removed_member_may_be_stopped_at_once),
        cmocka_unit_test(test_a_member_that_is_still_starting_does_not_count),
        cmocka_unit_test(test_a_quorum_that_is_gone_for_good_cannot_be_taken_away),
        cmocka_unit_test(test_fewer_voters_in_a_new_cluster_have_to_be_stated),
        cmocka_unit_test(test_only_a_restore_may_drop_keys),
        cmocka_unit_test(test_a_runbook_may_decline_only_if_the_scenario_says_so),
        cmocka_unit_test(test_each_kind_of_outage_is_reported),
        cmocka_unit_test(test_an_exit_that_the_runbook_has_caused_is_no_crash),
        cmocka_unit_test(test_an_outage_belongs_to_the_command_or_fault_that_came_last),
        cmocka_unit_test(test_an_outage_by_a_fault_does_not_hide_one_by_the_runbook),
        cmocka_unit_test(test_a_stopped_member_is_a_failure_only_if_success_is_reported),
        cmocka_unit_test(test_an_error_needs_a_fault),
        cmocka_unit_test(test_a_lost_member_is_a_failure_only_in_a_declared_state),
        cmocka_unit_test(test_a_setting_that_waits_for_a_reboot_breaks_one_rule),
        cmocka_unit_test(test_only_a_member_without_a_unit_is_spared_the_reboot),
        cmocka_unit_test(test_success_needs_the_stated_number_of_voters),
        cmocka_unit_test(test_a_machine_that_founds_its_own_cluster_is_found),
        cmocka_unit_test(test_only_a_real_restore_may_stop_the_cluster_and_drop_writes),
        cmocka_unit_test(test_the_only_voter_of_a_new_cluster_may_be_restarted_once),
        cmocka_unit_test(test_only_an_etcd_on_localhost_may_be_thrown_away),
        cmocka_unit_test(test_members_have_to_be_restored_from_one_file),
        cmocka_unit_test(test_a_backup_script_has_to_leave_a_usable_file),
        cmocka_unit_test(test_a_stated_effect_has_to_be_true_and_observed),
        cmocka_unit_test(test_a_runbook_has_to_change_something_and_to_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* When the settle phase demands progress. In each run the cluster cannot make any. */
#include "support/changed.h"

#include "journal/incident.h"

#define HEAD  "version: 2\nscenario: t\nmembers: [n1, n2, n3]\nleader: n1\nuntil: 2s\n"
#define PUT   "{at: 0s, ctl: put a 1}"
#define WRONG "settle/no-progress"

/* Makes the members hang for good, without the knowledge of the checkers. */
static void hang(struct engine_event *event)
{
    struct run *run = run_of(event);
    for (size_t i = 0; i < 3; i++) {
        if (run->journal->members[i].running) {
            node_pause(simulated_node(run->timeline->members[i].node));
        }
    }
    engine_set(run->engine, event, journal_now(run->journal) + MS_NS);
}

static void play_hanging(const char *text, const char *fingerprint)
{
    play_changed(text, 1999 * MS_NS, hang, fingerprint);
}

static void test_a_stall_names_the_command_that_has_failed(void **state)
{
    struct fixture f;
    (void)state;
    setup(&f, HEAD "timeline: [" PUT "]\n", false);
    f.event.run = hang;
    engine_set(f.run->engine, &f.event, f.run->journal->zero_ns + 1999 * MS_NS);
    go(&f);
    assert_told(&f, "the last command of the recovery phase, a write, failed with: Error: context");
    teardown(&f);
}

static void test_progress_is_demanded_unless_the_scenario_says_otherwise(void **state)
{
    (void)state;
    play_hanging(HEAD "timeline: [" PUT "]\n", WRONG);
    BROKEN(RULE_SETTLE);
    BEYOND(EXEMPTION_NO_SETTLE);
    play_hanging(HEAD "timeline: [" PUT "]\nsettle: none\n", "");
    EXEMPTED(EXEMPTION_NO_SETTLE);
}

static void test_an_unfinished_move_is_completed_but_progress_is_still_demanded(void **state)
{
    (void)state;
#define UNFINISHED_MOVE                                                               \
    HEAD "timeline: [" PUT                                                            \
         ", {at: 500ms, pause: n2, for: 1ms}, {at: 1s, ctl: 'member update ${n3.id} " \
         "--peer-urls=http://10.251.0.3:2380', via: n1}]\n"
    play_plain(UNFINISHED_MOVE, "");
    EXEMPTED(EXEMPTION_UNFINISHED_MOVE);
    UNCHECKED(RULE_EXAMINED_READ, NEEDS_ADDRESSES);
    play_hanging(UNFINISHED_MOVE, WRONG);
    BEYOND(EXEMPTION_UNFINISHED_MOVE);
}

/* Makes it seem that n1 runs etcd 3.4, and n2 a newer version. */
static void mix_versions(struct engine_event *event)
{
    struct journal *journal = run_of(event)->journal;
    *PUSH(journal, *journal->incidents) =
        (struct incident){INCIDENT_PROCESS, 0, "n1", 0, INT64_MAX, "etcd 3.4.23", 0};
    *PUSH(journal, *journal->incidents) =
        (struct incident){INCIDENT_PROCESS, 1, "n2", 0, INT64_MAX, "etcd 3.5.30", 0};
}

static void mix_versions_and_hang(struct engine_event *event)
{
    mix_versions(event);
    event->run = hang;
    hang(event);
}

static void test_progress_is_still_demanded_beside_etcd_3_4(void **state)
{
    (void)state;
    play_changed(HEAD "timeline: [" PUT "]\n", 1999 * MS_NS, mix_versions, "");
    EXEMPTED(EXEMPTION_BESIDE_3_4);
    play_changed(HEAD "timeline: [" PUT "]\n", 1999 * MS_NS, mix_versions_and_hang, WRONG);
    BEYOND(EXEMPTION_BESIDE_3_4);
}

static void test_without_a_budget_only_damage_beyond_it_excuses(void **state)
{
    (void)state;
#define CORRUPT(members)                                                      \
    HEAD "budget: none\ntimeline: [" PUT ", {at: 1s, disk: {member: " members \
         ", rot: {file: wal}}}]\n"
    play_hanging(CORRUPT("[n1, n2, n3]"), "");
    EXEMPTED(EXEMPTION_BEYOND_BUDGET);
    play_hanging(CORRUPT("n3"), WRONG);
    BEYOND(EXEMPTION_BEYOND_BUDGET);
}

static void test_lost_members_excuse_only_if_no_quorum_is_left(void **state)
{
    (void)state;
#define WIPED(members) \
    HEAD "timeline: [" PUT ", {at: 1s, disk: {member: " members ", wipe: true}}]\n"
    play_hanging(WIPED("[n2, n3]"), "");
    EXEMPTED(EXEMPTION_QUORUM_DESTROYED);
    play_hanging(WIPED("n3"), WRONG);
    BEYOND(EXEMPTION_QUORUM_DESTROYED);
}

static void assert_fingerprint_alone(const char *text, const char *fingerprint)
{
    struct fixture f;
    setup(&f, text, false);
    stand_alone(&f);
    go(&f);
    assert_string_equal(run_summary(f.run).fingerprint, fingerprint);
    teardown(&f);
}

static void test_a_destroyed_quorum_is_a_gap_unless_the_scenario_expects_it(void **state)
{
    (void)state;
    assert_fingerprint_alone(WIPED("[n2, n3]"), "run/gap");
    assert_fingerprint_alone(
        WIPED("[n2, n3]") "probe: {put: 100ms}\n"
                          "expect: [{during: 1100ms .. end, writes: cannot}]\n",
        "");
    EXEMPTED(EXEMPTION_STALL_EXPECTED);
    play_hanging(WIPED("n3") "budget: none\n", WRONG);
    BEYOND(EXEMPTION_STALL_EXPECTED);
}

static void test_random_faults_may_leave_no_quorum(void **state)
{
    (void)state;
#define RANDOM_FAULTS "nemesis: {power-off: {mean-every: 300ms, for: 10ms}}\n"
    assert_fingerprint_alone(WIPED("[n2, n3]") "nemesis: {cpu: {mean-every: 100ms, slow: 1ms}}\n",
                             "run/gap");
    assert_fingerprint_alone(WIPED("[n2, n3]") RANDOM_FAULTS, "");
    EXEMPTED(EXEMPTION_NO_QUORUM_LEFT);
    play_hanging(WIPED("n3") RANDOM_FAULTS, WRONG);
    BEYOND(EXEMPTION_NO_QUORUM_LEFT);
}

static enum call_source raiser;

/* Ends the timeline as soon as the load has raised CORRUPT, so that the alarm is left. */
static void leave_alarm(struct engine_event *event)
{
    struct run *run = run_of(event);
    const struct call *call = last_call(run->journal, METHOD_ALARM);
    if (call == NULL || !call_raises_corrupt(call, run->mem) || call->end != CALL_END_OK) {
        engine_set(run->engine, event, journal_now(run->journal) + 10 * US_NS);
        return;
    }
    for (size_t i = 0; i < run->journal->calls.calls.count; i++) {
        const struct call *other = &run->journal->calls.calls.items[i];
        if (other->method == METHOD_ALARM) {
            ((struct call_client *)(uintptr_t)other->route->client)->source = raiser;
        }
    }
    run->journal->stopping = true;
}

static void test_only_an_alarm_of_the_load_is_disarmed(void **state)
{
    (void)state;
#define ALARMS                                                           \
    "version: 2\nscenario: t\nmembers: [n1]\nuntil: 6s\ntimeline: [" PUT \
    "]\nload: {clients: 1, mix: {random-alarm: 1}, rate: 10/s}\n"
    raiser = SOURCE_LOAD;
    play_changed(ALARMS, SEC_NS, leave_alarm, "");
    EXEMPTED(EXEMPTION_DISARMED);
    raiser = SOURCE_COMMAND;
    play_changed(ALARMS, SEC_NS, leave_alarm, WRONG);
    BEYOND(EXEMPTION_DISARMED);
    play_changed(ALARMS "from: {seed: 1}\n", SEC_NS, leave_alarm, "");
}

#define RESTORED                                                                            \
    "version: 2\nscenario: t\nmembers: 1\nuntil: 2s\ntimeline:\n"                           \
    "  - {at: 0s, ctl: snapshot save b, host: vault}\n  - {crash: n1}\n"                    \
    "  - {host: vault, ctl: 'snapshot restore b --name n1 --initial-cluster n1=${n1.peer} " \
    "--initial-advertise-peer-urls ${n1.peer}'}\n"                                          \
    "  - {at: 1s, start: {member: n1, dir: vault, data: n1.etcd}}\n"

static void hang_after_the_boot(struct engine_event *event)
{
    struct run *run = run_of(event);
    if (run->timeline->members[0].booting) {
        engine_set(run->engine, event, journal_now(run->journal) + 10 * US_NS);
    } else {
        node_pause(simulated_node(run->timeline->members[0].node));
    }
}

static void test_a_restored_cluster_has_to_serve(void **state)
{
    (void)state;
    play_plain(RESTORED, "");
    play_changed(RESTORED, SEC_NS + 1, hang_after_the_boot, WRONG);
}

static void pretend_a_bump(struct engine_event *event)
{
    run_of(event)->timeline->cluster.backups.items[1].bump = 1000;
}

static void test_a_restored_cluster_begins_at_the_asked_revision(void **state)
{
    (void)state;
    play_changed(RESTORED, SEC_NS - 1, pretend_a_bump, "epoch/restore");
    BROKEN(RULE_RESTORE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_restored_cluster_has_to_serve),
        cmocka_unit_test(test_a_restored_cluster_begins_at_the_asked_revision),
        cmocka_unit_test(test_a_stall_names_the_command_that_has_failed),
        cmocka_unit_test(test_progress_is_demanded_unless_the_scenario_says_otherwise),
        cmocka_unit_test(test_an_unfinished_move_is_completed_but_progress_is_still_demanded),
        cmocka_unit_test(test_progress_is_still_demanded_beside_etcd_3_4),
        cmocka_unit_test(test_without_a_budget_only_damage_beyond_it_excuses),
        cmocka_unit_test(test_lost_members_excuse_only_if_no_quorum_is_left),
        cmocka_unit_test(test_a_destroyed_quorum_is_a_gap_unless_the_scenario_expects_it),
        cmocka_unit_test(test_random_faults_may_leave_no_quorum),
        cmocka_unit_test(test_only_an_alarm_of_the_load_is_disarmed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

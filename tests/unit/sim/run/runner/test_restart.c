/* `restart` and `rolling-restart`. */
#include "support/played.h"

#define CLUSTER HEAD "members: 3\nleader: n1\n"

static void assert_targets(const struct journal *journal, const char *const *names, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        assert_string_equal(journal->faults.items[i].target, names[i]);
    }
}

static void test_rolling_restart_takes_the_leader_last_and_waits_for_each_member(void **state)
{
    struct fixture f;
    (void)state;
    play(&f, CLUSTER "timeline: [{at: 1s, rolling-restart: {member: all, down: 2s, pause: 1s}}]\n"
                     "expect: [{at: end, elections: 1}]\n");
    const struct fault *faults = f.run->journal->faults.items;
    assert_targets(f.run->journal, (const char *[]){"n2", "n3", "n1"}, 3);
    for (size_t i = 0; i < 3; i++) {
        assert_in_range(faults[i].to_ns - faults[i].from_ns, 2 * SEC_NS, 2200 * MS_NS);
    }
    assert_in_range(faults[1].from_ns - faults[0].to_ns, SEC_NS + MS_NS, 1200 * MS_NS);
    teardown(&f);
}

static void test_rolling_restart_keeps_the_order_of_a_list(void **state)
{
    struct fixture f;
    (void)state;
    play(&f, CLUSTER "timeline: [{at: 1s, rolling-restart: {member: [n1, n3], by: crash}}]\n"
                     "expect: [{at: end, time-without-leader: \"> 100ms\"}]\n");
    assert_targets(f.run->journal, (const char *[]){"n1", "n3"}, 2);
    teardown(&f);
}

static void test_rolling_restart_stops_at_a_member_that_does_not_join(void **state)
{
    (void)state;
    assert_ends(CLUSTER "timeline:\n"
                        "  - {at: 1s, partition: {isolate: n2}}\n"
                        "  - {at: 2s, rolling-restart: all}\n",
                VERDICT_UNMET, "n2 had not joined again");
}

static void test_restart_applies_its_flags(void **state)
{
    (void)state;
    assert_passes(CLUSTER
                  "timeline:\n"
                  "  - {at: 1s, restart: {member: follower, flags: {max-request-bytes: 100}}}\n"
                  "  - {when: joined(n2), within: 1s}\n"
                  "  - {ctl: put a, stdin: &long "
                  "0123456789012345678901234567890123456789"
                  "0123456789012345678901234567890123456789012345678901234567890123456789,"
                  " via: n2, expect: {error: too large}}\n"
                  "  - {ctl: put a, stdin: *long, via: n3, expect: ok}\n");
}

static void test_leadership_goes_to_a_follower(void **state)
{
    (void)state;
    assert_passes(CLUSTER
                  "timeline:\n  - {at: 1s, crash: follower}\n  - {transfer: follower, expect: ok}\n"
                  "expect: [{at: end, leader: n3}]\n");
}

static void test_bound_of_the_oracle_covers_the_timeouts_of_restarts(void **state)
{
    (void)state;
    assert_passes(CLUSTER
                  "probe: {put: 500ms}\ntimeline:\n"
                  "  - {at: 1s, rolling-restart: {member: all, flags: {election-timeout: 12000}}}\n"
                  "  - {at: 10s, crash: leader}\nuntil: 40s\n"
                  "expect: [{at: end, time-without-leader: \"> 10s\"}]\n");
}

static void test_heal_cancels_a_crash_that_waits_for_its_place(void **state)
{
    (void)state;
#define TRAP                                             \
    CLUSTER "probe: {put: 50ms}\nuntil: 5s\ntimeline:\n" \
            "  - {at: 1s, crash: {member: n1, call: 1000}, as: trap}\n"
    assert_passes(TRAP "  - {when: not running(n1), within: 3s}\n");
    assert_passes(TRAP "  - {at: 1001ms, heal: trap}\nexpect: [{at: end, leader: n1}]\n");
}

static void test_timeline_without_until_does_not_wait_for_a_stop_for_ever(void **state)
{
    (void)state;
    assert_ends(CLUSTER "timeline: [{at: 1s, pause: n2}, {stop: n2}]\n", VERDICT_UNMET,
                "the process still runs");
    assert_passes(CLUSTER "timeline: [{at: 1s, pause: n2, for: 6m}, {stop: n2}]\n");
}

static void test_timeline_without_until_does_not_wait_for_any_step_for_ever(void **state)
{
    (void)state;
    assert_ends(HEAD "members: 1\ntimeline: [{at: 1s, ctl: lock a}, {ctl: put a b}]\n",
                VERDICT_UNMET, "after an hour without a step");
    assert_passes(
        HEAD "members: 1\ntimeline: [{at: 1s, crash: n1, for: 61m}, {at: 62m, ctl: put a b}]\n");
#define SLOW \
    HEAD "members: 1\nflags: {heartbeat-interval: 1000, election-timeout: 5000}\ntimeline: "
    assert_passes(SLOW "[{at: 1s, restart: {member: n1, down: 9h}}, {after: 20s, ctl: put a b}]\n");
    assert_passes(SLOW "[{at: 1s, calls: [{Put: {key: a}}, 5h, {Put: {key: a}}], expect: ok}]\n");
    assert_passes(SLOW "[{at: 1s, calls: [{LeaseGrant: {ID: 7, TTL: 18000}}, {Lock: {name: a, "
                       "lease: 7}}]}, {ctl: lock --ttl 600 a true}]\n");
}

static void test_timeline_without_until_ends_at_a_missed_deadline_after_a_stop(void **state)
{
    struct fixture f;
    (void)state;
    play_to(&f,
            CLUSTER
            "timeline: [{at: 0s, stop: n3, for: 1s}, {at: 3s, when: leader == none, within: 1s}]\n",
            VERDICT_UNMET);
    assert_int_equal(f.run->journal->end_ns - f.run->journal->zero_ns, 4 * SEC_NS);
    teardown(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_rolling_restart_takes_the_leader_last_and_waits_for_each_member),
        cmocka_unit_test(test_rolling_restart_keeps_the_order_of_a_list),
        cmocka_unit_test(test_rolling_restart_stops_at_a_member_that_does_not_join),
        cmocka_unit_test(test_restart_applies_its_flags),
        cmocka_unit_test(test_leadership_goes_to_a_follower),
        cmocka_unit_test(test_bound_of_the_oracle_covers_the_timeouts_of_restarts),
        cmocka_unit_test(test_heal_cancels_a_crash_that_waits_for_its_place),
        cmocka_unit_test(test_timeline_without_until_ends_at_a_missed_deadline_after_a_stop),
        cmocka_unit_test(test_timeline_without_until_does_not_wait_for_a_stop_for_ever),
        cmocka_unit_test(test_timeline_without_until_does_not_wait_for_any_step_for_ever),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

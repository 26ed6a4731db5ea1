/* Clients of `load` with timeouts, retries and slow rates, and those that hold something. */
#include "support/played.h"

#include "base/fmt.h"

#define CLUSTER HEAD "members: 3\nleader: n1\n"

static size_t count_calls(const struct journal *journal, enum call_method method)
{
    size_t count = 0;
    for (size_t i = 0; i < journal->calls.calls.count; i++) {
        const struct call *call = &journal->calls.calls.items[i];
        count += call->method == method && call->route->client->source == SOURCE_LOAD;
    }
    return count;
}

static void test_client_gives_up_at_its_timeout(void **state)
{
    (void)state;
    assert_passes(CLUSTER
                  "load: {rate: 10/s open, timeout: 300ms}\n"
                  "timeline: [{at: 1s, pause: all, for: 2s}]\nuntil: 5s\n"
                  "expect: [{during: 1s .. 2s, served: 0%, latency: {max: \"== 300ms\"}}]\n");
}

static void test_a_refusal_is_an_outage_only_if_the_cluster_causes_it(void **state)
{
    (void)state;
    assert_passes(CLUSTER "timeline: [{at: 1s, ctl: put a 1 --lease=12}, {at: 9s, ctl: put a 1}]\n"
                          "expect: [{at: end, longest-write-outage: \"< 1s\"}]\n");
    assert_passes(
        CLUSTER "flags: {quota-backend-bytes: 1}\n"
                "timeline: [{at: 0s, ctl: get a}, {at: 2s, ctl: put a 1}, {at: 9s, ctl: put a 1}]\n"
                "expect: [{at: end, longest-write-outage: \"> 6s\"}]\n");
}

/* The answers are late, so each attempt of the one request takes effect. */
static void test_retried_write_is_one_request_and_may_take_effect_again(void **state)
{
    struct fixture f;
    (void)state;
    play(&f,
         CLUSTER "load: {endpoints: n1, timeout: 300ms, retries: {times: 5, pause: 200ms},\n"
                 "       requests: [{at: 1s, put: 1}]}\n"
                 "timeline:\n"
                 "  - {at: 500ms, link: n1 -> n1, clients: true, delay: 200ms, for: 1.3s}\n"
                 "  - {at: 3s, ctl: get load-1/1 -w json, expect: {contains: '\"version\":3'}}\n"
                 "expect: [{at: end, served: 100%, latency: {max: \"> 1s\"}}]\n");
    assert_int_equal(count_calls(f.run->journal, METHOD_PUT), 3);
    teardown(&f);
}

static void test_retries_end(void **state)
{
    struct fixture f;
    (void)state;
    play(&f,
         CLUSTER "load: {timeout: 100ms, retries: 2, requests: [{at: 2s, put: 1}]}\n"
                 "timeline: [{at: 500ms, ctl: put a b}, {at: 1s, pause: all, for: 3s}]\nuntil: 5s\n"
                 "expect: [{at: end, served: 0%, latency: {max: \"== 500ms\"}}]\n");
    assert_int_equal(count_calls(f.run->journal, METHOD_PUT), 3);
    teardown(&f);
}

static void test_rate_below_one_request_a_second(void **state)
{
    struct fixture f;
    (void)state;
    play(&f, CLUSTER
         "load: [{rate: 0.2/s, mix: {put: 1}}, {rate: 6/min, mix: {delete: 1}}]\nuntil: 30s\n");
    assert_int_equal(count_calls(f.run->journal, METHOD_PUT), 6);
    assert_int_equal(count_calls(f.run->journal, METHOD_DELETE_RANGE), 3);
    teardown(&f);
}

static void test_lease_is_lost_only_if_the_outage_is_longer_than_its_time_to_live(void **state)
{
    (void)state;
    assert_passes(
        CLUSTER "load: [{name: short, hold: lease, ttl: 3s}, {name: long, hold: lease, ttl: 15s}]\n"
                "timeline: [{at: 5500ms, pause: all, for: 6s}]\nuntil: 25s\nexpect:\n"
                "  - {at: end, losses: {short: 1, long: 0}, time-without-holder: {long: 0s}}\n"
                "  - {at: end, longest-without-holder: {short: \">= 3.5s\"}}\n"
                "  - {at: end, time-without-holder: {short: \"< 8s\"}}\n"
                "  - {during: 0s .. 7s, losses: 0}\n");
}

static void test_other_site_takes_over_when_the_holder_is_cut_off(void **state)
{
    static const char *const kinds[] = {"lock", "leadership"};
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        char text[1024];
        struct fixture f;
        fmt(text, sizeof(text),
            CLUSTER
            "sites: {a: [n1, n2, n3], near: , far: }\n"
            "round-trip: {a <-> near: 1ms, a <-> far: 50ms, near <-> far: 50ms}\n"
            "load: [{name: first, site: near, hold: %s, ttl: 4s}, {name: second, site: far, hold: "
            "%s}]\n"
            "timeline: [{at: 3s, partition: {isolate: near}}]\nuntil: 12s\n"
            "expect: [{at: end, losses: {first: 1, second: 0}, time-without-holder: \"< 1s\"}]\n",
            kinds[i], kinds[i]);
        play(&f, text);
        const struct hold_change *changes = f.run->journal->holds.items;
        assert_int_equal(f.run->journal->holds.count, 3);
        assert_true(changes[0].held && !changes[1].held && changes[2].held);
        assert_true(changes[0].group == 0 && changes[1].group == 0 && changes[2].group == 1);
        teardown(&f);
    }
}

static void test_what_was_never_held_counts_as_without_holder(void **state)
{
    (void)state;
    assert_ends(CLUSTER "load: {hold: lock}\nprobe: {get-serializable: 1s}\n"
                        "timeline: [{at: 0s, crash: [n2, n3]}]\nuntil: 5s\n"
                        "expect: [{at: end, losses: 0, time-without-holder: \"< 5s\"}]\n",
                VERDICT_UNMET, "time-without-holder of load-1");
}

/* n1 and n2 answer a put at once, and n3 learns of it 200 ms later. */
static void test_watch_delay_lasts_from_the_answer_to_the_event(void **state)
{
    (void)state;
    assert_passes(CLUSTER
                  "load: {clients: 6, rate: 30/s, mix: {put: 20, watch: 1}}\n"
                  "timeline: [{at: 10s, link: n1 -> n3, delay: 200ms}]\n"
                  "until: 20s\nexpect:\n"
                  "  - {during: 0s .. 9s, watch-delay-max: \"< 20ms\"}\n"
                  "  - {at: end, watch-delay-p99: \"> 180ms\", watch-delay-max: \"< 220ms\"}\n");
}

/* Both watches begin at the first revision, so each gets the event of the put. */
static void test_time_before_a_watch_and_repeated_events_are_no_delay(void **state)
{
    (void)state;
    assert_passes(CLUSTER
                  "load: {requests: [{at: 1s, put: 1}, {at: 2s, watch: 1}, {at: 3s, watch: 1}]}\n"
                  "until: 6s\nexpect: [{at: end, watch-delay-max: \"< 200ms\"}]\n");
}

static void test_a_watch_succeeds_only_if_a_member_has_created_it(void **state)
{
    (void)state;
#define ONE_WATCH CLUSTER "load: {endpoints: [n3], requests: [{at: 1s, watch: 1}]}\nuntil: 14s\n"
    assert_passes(ONE_WATCH "expect: [{at: end, ops-ok: 1}]\n");
    assert_passes(ONE_WATCH "timeline: [{at: 0s, crash: n3}]\nexpect: [{at: end, ops-ok: 0}]\n");
}

/* Its member is paused, and the other two go on. */
static void test_stream_of_renewals_stays_with_a_member_that_does_not_answer(void **state)
{
    (void)state;
    assert_passes(CLUSTER "load:\n"
                          "  - {name: go, clients: 6, hold: lease, ttl: 6s, renew-by: stream}\n"
                          "  - {name: calls, clients: 6, hold: lease, ttl: 6s, timeout: 500ms}\n"
                          "timeline: [{at: 3s, pause: n2, for: 10s}]\nuntil: 20s\nexpect:\n"
                          "  - {at: end, losses: {go: \">= 1\", calls: 0}}\n"
                          "  - {at: end, losses: {go: \"< 12\"}}\n");
}

static void test_stream_of_renewals_is_one_call_until_its_member_ends(void **state)
{
    struct fixture f;
    (void)state;
    play(&f, CLUSTER "load: {hold: lock, ttl: 6s, renew-by: stream, endpoints: n2}\n"
                     "timeline: [{at: 9s, crash: n2, for: 100ms}]\nuntil: 30s\n"
                     "expect: [{at: end, losses: 0}]\n");
    assert_int_equal(count_calls(f.run->journal, METHOD_LEASE_KEEP_ALIVE), 2);
    teardown(&f);
}

/* Renewals of a lease need no disk. */
static void test_renewals_by_writes_need_the_disks_of_a_quorum(void **state)
{
    (void)state;
    assert_passes(CLUSTER "load:\n"
                          "  - {name: kube, hold: lease, ttl: 3s, renew-by: write}\n"
                          "  - {name: go, hold: lease, ttl: 3s, renew-by: stream}\n"
                          "timeline: [{at: 3s, disk: {member: followers, stall: true}, for: 5s}]\n"
                          "flags: {election-timeout: 10s, heartbeat-interval: 1s}\n"
                          "until: 20s\nexpect: [{at: end, losses: {kube: 1}}]\n");
}

static void test_record_is_taken_over_after_its_time_to_live(void **state)
{
    struct fixture f;
    (void)state;
    play(&f, CLUSTER "sites: {a: [n1, n2, n3], near: , far: }\n"
                     "round-trip: {a <-> near: 1ms, a <-> far: 50ms, near <-> far: 50ms}\n"
                     "load: [{name: first, site: near, hold: leadership, renew-by: write},\n"
                     "       {name: second, site: far, hold: leadership, renew-by: write}]\n"
                     "timeline: [{at: 5s, partition: {isolate: near}}]\nuntil: 40s\nexpect:\n"
                     "  - {at: end, losses: {first: 1, second: 0}}\n"
                     "  - {during: 0s .. 16s, losses: {first: 0}}\n"
                     "  - {at: end, longest-without-holder: \">= 3s\"}\n"
                     "  - {at: end, longest-without-holder: \"< 12s\"}\n");
    assert_int_equal(count_calls(f.run->journal, METHOD_LEASE_GRANT), 0);
    teardown(&f);
}

static void
test_watch_on_a_member_that_is_cut_off_is_stale_unless_it_requires_a_leader(void **state)
{
    (void)state;
    assert_passes(
        CLUSTER "load:\n"
                "  - {name: app, mix: {put: 1}, rate: 10/s, endpoints: n1}\n"
                "  - {name: plain, hold: watch, clients: 24}\n"
                "  - {name: careful, hold: watch, clients: 9, require-leader: true, timeout: 1s}\n"
                "timeline: [{at: 5s, partition: {isolate: n3}, keep: clients, for: 20s}]\n"
                "until: 30s\nexpect:\n"
                "  - {during: 1s .. 4s, watch-staleness: \"< 20ms\"}\n"
                "  - {at: end, watch-staleness: {plain: \"> 19s\", careful: \"< 12s\"}}\n"
                "  - {at: end, watch-staleness: {plain: \"< 23s\"}, missed-events: 0}\n");
}

#define RESTORE(flags)                                                                    \
    HEAD "members: 1\nload: {hold: watch}\ntimeline:\n"                                   \
         "  - {at: 1s, ctl: snapshot save b.db, host: vault, expect: ok}\n"               \
         "  - {calls: [{Put: {key: load-a, value: x}, times: 3}]}\n"                      \
         "  - {at: 2s, power-off: n1}\n"                                                  \
         "  - {host: vault, ctl: \"snapshot restore b.db --name n1 --data-dir d " flags   \
         " --initial-advertise-peer-urls ${n1.peer} --initial-cluster n1=${n1.peer}\"}\n" \
         "  - {start: {member: n1, dir: vault, data: d}, expect: {lost: 3}}\n"            \
         "  - {at: 10s, calls: [{Put: {key: load-b, value: x}, times: 3}]}\n"             \
         "  - {at: 14s, ctl: put load-b y}\nuntil: 20s\n"

static void test_watch_misses_the_revisions_that_a_restored_cluster_uses_again(void **state)
{
    (void)state;
    assert_passes(RESTORE("") "expect: [{at: end, missed-events: 3, watch-staleness: \"> 3.9s\"},\n"
                              "         {at: end, watch-staleness: \"< 4.1s\"}]\n");
    /* The client finds the restored member when its back-off is over. */
    assert_passes(RESTORE("--bump-revision 1000 --mark-compacted") //
                  "expect: [{at: end, missed-events: 0, watch-staleness: \"< 3s\"}]\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_client_gives_up_at_its_timeout),
        cmocka_unit_test(test_a_refusal_is_an_outage_only_if_the_cluster_causes_it),
        cmocka_unit_test(test_retried_write_is_one_request_and_may_take_effect_again),
        cmocka_unit_test(test_retries_end),
        cmocka_unit_test(test_rate_below_one_request_a_second),
        cmocka_unit_test(test_lease_is_lost_only_if_the_outage_is_longer_than_its_time_to_live),
        cmocka_unit_test(test_other_site_takes_over_when_the_holder_is_cut_off),
        cmocka_unit_test(test_what_was_never_held_counts_as_without_holder),
        cmocka_unit_test(test_watch_delay_lasts_from_the_answer_to_the_event),
        cmocka_unit_test(test_time_before_a_watch_and_repeated_events_are_no_delay),
        cmocka_unit_test(test_a_watch_succeeds_only_if_a_member_has_created_it),
        cmocka_unit_test(test_stream_of_renewals_stays_with_a_member_that_does_not_answer),
        cmocka_unit_test(test_stream_of_renewals_is_one_call_until_its_member_ends),
        cmocka_unit_test(test_renewals_by_writes_need_the_disks_of_a_quorum),
        cmocka_unit_test(test_record_is_taken_over_after_its_time_to_live),
        cmocka_unit_test(
            test_watch_on_a_member_that_is_cut_off_is_stale_unless_it_requires_a_leader),
        cmocka_unit_test(test_watch_misses_the_revisions_that_a_restored_cluster_uses_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Limits on outages and shares, when no client tries while the cluster cannot serve. */
#include "program.h"

#include "base/fmt.h"

#define PASS       0
#define UNDECIDED  6
#define UNMET      7

#define AROUND     "{at: 1s, ctl: put a 1}, {at: 22s, ctl: put a 2}, "
#define NO_QUORUM  "{at: 2s, crash: [n2, n3], for: 15s}"
#define AT_MOST_2S "at: end, longest-write-outage: <= 2s"
#define ONE_PUT    "requests: [{at: 100ms, client: 1, put: 1}]"

static void write_scenario(const char *keys, const char *steps, const char *expectation)
{
    char text[1024];
    fmt(text, sizeof(text),
        "version: 2\nscenario: t\nmembers: [n1, n2, n3]\nleader: n1\nuntil: 24s\n%s\n"
        "timeline: [%s]\nexpect: [{%s}]\n",
        keys, steps, expectation);
    write_file("t.yaml", text);
}

static void assert_run(const char *keys, const char *steps, const char *expectation, int code,
                       const char *words)
{
    write_scenario(keys, steps, expectation);
    if (quorate("run t.yaml --blame off") != code) {
        fail_msg("expected exit code %d for %s:\n%s", code, steps, output);
    }
    assert_says(words);
}

static void test_a_proven_outage_misses_the_limit(void **state)
{
    (void)state;
    assert_run("", AROUND NO_QUORUM, AT_MOST_2S, UNMET,
               "from 2.000s in which writes were impossible (no quorum)");
    assert_int_equal(quorate("run t.yaml --blame off --verbose"), UNMET);
    assert_says("no quorum at 2.000s");
    assert_run("", "{at: 0s, pause: all, for: 9s}, {at: 22s, ctl: put a 2}", AT_MOST_2S, UNMET,
               "from 0.000s");
    assert_run("", "{at: 1s, ctl: put a 1}, {at: 9s, crash: [n2, n3]}", AT_MOST_2S, UNMET,
               "got 15.0s from 9.000s");
    assert_run("flags: {election-timeout: 5s}", AROUND "{at: 2s, crash: n1}", AT_MOST_2S, UNMET,
               "(no leader)");
}

static void test_few_writes_pass_without_a_long_outage(void **state)
{
    (void)state;
    assert_run("", AROUND, AT_MOST_2S, PASS, "");
    assert_run("", AROUND "{at: 2s, crash: n3, for: 15s}", AT_MOST_2S, PASS, "");
    assert_run("", AROUND NO_QUORUM, "at: end, longest-write-outage: <= 20s", PASS, "");
    assert_run("", AROUND "{at: 2s, crash: [n2, n3], for: 4s}, {at: 12s, crash: [n2, n3], for: 4s}",
               "at: end, longest-write-outage: <= 7500ms", PASS, "");
}

static void test_an_interval_counts_only_its_part(void **state)
{
    (void)state;
    assert_run("", AROUND NO_QUORUM, "during: 0s .. 3s, longest-write-outage: <= 2s", PASS, "");
    assert_run("", AROUND NO_QUORUM, "during: 0s .. 5s, longest-write-outage: <= 2s", UNMET,
               "got 3.00s from");
    assert_run("", AROUND NO_QUORUM, "during: 5s .. 9s, longest-write-outage: <= 2s", UNMET,
               "got 4.00s from");
}

static void test_the_run_waits_for_an_outage_that_outlasts_the_timeline(void **state)
{
    (void)state;
    assert_run("", AROUND "{at: 23900ms, crash: n1}", "at: end, longest-write-outage: <= 9s", PASS,
               "");
    assert_run("", AROUND "{at: 23s, crash: [n2, n3]}", AT_MOST_2S, UNDECIDED,
               "until after the timeline");
}

static void test_a_full_disk_is_undecided_unless_a_write_succeeds(void **state)
{
#define FULL "{at: 2s, disk: {member: all, full: 1KB}, for: 15s}"
    (void)state;
    assert_run("", AROUND FULL, AT_MOST_2S, UNDECIDED, "(a full or failed disk)");
    assert_run("", AROUND "{at: 2s, disk: {member: n3, full: 1KB}, for: 15s, optional: true}",
               AT_MOST_2S, PASS, "");
    assert_run("",
               AROUND "{at: 2s, disk: {member: all, full: 1GiB}, for: 15s, optional: true}, "
                      "{at: 3s, ctl: put b 1}",
               AT_MOST_2S, PASS, "");
}

static void test_an_alarm_that_another_client_meets_is_undecided(void **state)
{
    (void)state;
    assert_run("flags: {quota-backend-bytes: 200000}\n"
               "load: [{name: rare, " ONE_PUT "}, "
               "{name: fill, rate: 20/s, values: 10KiB}]",
               "{at: 1s, ctl: get a}", "at: end, longest-write-outage: {rare: <= 2s}", UNDECIDED,
               "(an alarm)");
}

static void test_an_alarm_that_refuses_an_application_is_an_outage(void **state)
{
    (void)state;
    write_file("fill.sh",
               "sleep 2; for i in 1 2 3 4; do seq 20000 | etcdctl put k$i; done; sleep 99");
    write_scenario("flags: {quota-backend-bytes: 200000}\napps: {fill: {}}",
                   "{at: 1s, ctl: put a 1}, {at: 20s, ctl: alarm disarm}", AT_MOST_2S);
    assert_int_equal(quorate("run t.yaml --app 'fill=sh fill.sh'"), UNMET);
    assert_says("the database was out of space for 18.0s");
}

#define UNKNOWN    "(during a fault)"
#define NO_APPENDS "{at: 2s, link: all <-> all, loss: 100%, messages: append, for: 15s}"
#define SLOW_DISKS "{at: 0s, disk: {member: all, slow: 5ms}}"

static void test_any_fault_of_the_quorum_is_undecided_without_requests(void **state)
{
    (void)state;
    assert_run("", AROUND NO_APPENDS, AT_MOST_2S, UNDECIDED, UNKNOWN);
    assert_run("", AROUND "{at: 2s, disk: {member: all, slow: 4s}, for: 15s}", AT_MOST_2S,
               UNDECIDED, UNKNOWN);
    assert_run("", AROUND "{at: 2s, link: clients <-> all, loss: 100%, for: 15s}", AT_MOST_2S,
               UNDECIDED, UNKNOWN);
    assert_run("probe: {get: 100ms}", AROUND NO_APPENDS, AT_MOST_2S, UNDECIDED, UNKNOWN);
    assert_run("", AROUND NO_APPENDS, "at: end, longest-write-outage: <= 20s", PASS, "");
    assert_run("", AROUND "{at: 2s, disk: {member: n3, stall: true}, for: 15s}", AT_MOST_2S, PASS,
               "");
}

static void test_a_served_request_counts_until_the_faults_change(void **state)
{
    (void)state;
    assert_run("", AROUND SLOW_DISKS, AT_MOST_2S, PASS, "");
    assert_run("", AROUND SLOW_DISKS ", " NO_APPENDS, AT_MOST_2S, UNDECIDED,
               "from 2.000s in which writes may have been impossible " UNKNOWN);
    assert_run("probe: {put: 500ms}", "{at: 1100ms, disk: {member: all, slow: 5ms}, for: 9s}",
               "at: end, longest-write-outage: <= 200ms", PASS, "");
}

static void test_a_group_depends_on_its_own_endpoints(void **state)
{
#define PINNED       "load: {name: app, endpoints: n3, " ONE_PUT "}"
#define LIMIT_OF_APP "at: end, longest-write-outage: {app: <= 2s}"
    (void)state;
    assert_run(PINNED, "{at: 2s, crash: n3, for: 15s}", LIMIT_OF_APP, UNMET, "endpoint was down");
    assert_run(PINNED, "{at: 2s, partition: {isolate: n3}, keep: clients, for: 15s}", LIMIT_OF_APP,
               UNDECIDED, "cut off");
    assert_run(PINNED, "{at: 2s, disk: {member: n3, stall: true}, for: 15s}", LIMIT_OF_APP,
               UNDECIDED, UNKNOWN);
    assert_run(PINNED, "{at: 2s, link: n1 -> n3, loss: 100%, messages: append, for: 15s}",
               LIMIT_OF_APP, UNDECIDED, UNKNOWN);
    assert_run(PINNED, "{at: 2s, disk: {member: n2, stall: true}, for: 15s}", LIMIT_OF_APP, PASS,
               "");
    assert_run(PINNED, "{at: 2s, crash: n2, for: 15s}", LIMIT_OF_APP, PASS, "");
}

static void test_a_share_is_undecided_if_the_group_was_silent(void **state)
{
#define RARE \
    "load: {name: app, requests: [{at: 100ms, client: 1, put: 1}, {at: 23s, client: 1, put: 1}]}"
    (void)state;
    assert_run(RARE, NO_QUORUM, "at: end, served: \">= 99%\"", UNDECIDED, "let app send");
    assert_run(RARE, NO_QUORUM, "at: end, served: \">= 20%\"", PASS, "");
    assert_run(RARE, "{at: 2s, crash: n3, for: 15s}", "at: end, served: 100%", PASS, "");
}

static void test_must_covers_the_time_between_requests(void **state)
{
#define THRICE(command) \
    "{at: 1s, ctl: " command "}, {at: 22s, ctl: " command "}, {at: 23s, ctl: " command "}, "
    (void)state;
    assert_run("", THRICE("put a 1") NO_QUORUM, "during: 0s .. end, writes: must", UNMET,
               "writes were impossible");
    assert_run("", THRICE("get a") NO_QUORUM, "during: 0s .. end, linearizable-reads: must", UNMET,
               "linearizable reads were impossible");
    assert_int_equal(quorate("run t.yaml --blame off --verbose"), UNMET);
    assert_says("as soon as a quorum (2 of 3) is up");
    assert_run("", THRICE("get a --consistency=s") NO_QUORUM,
               "during: 0s .. end, serializable-reads: must", PASS, "");
    assert_run("", THRICE("put a 1") NO_APPENDS, "during: 0s .. end, writes: must", UNDECIDED,
               UNKNOWN);
    assert_run(
        "", THRICE("get a --consistency=s") "{at: 2s, link: clients <-> all, loss: 100%, for: 15s}",
        "during: 0s .. end, serializable-reads: must", UNDECIDED, UNKNOWN);
    assert_run("", THRICE("put a 1") NO_QUORUM, "during: 0s .. end, writes: {must: 20s}", PASS, "");
}

static void test_shrink_keeps_the_fault_of_a_proven_outage(void **state)
{
    (void)state;
    write_scenario("", AROUND NO_QUORUM ", {at: 20s, pause: n3, for: 1s}", AT_MOST_2S);
    assert_int_equal(quorate("shrink t.yaml --jobs 1 -o small.yaml"), 0);
    assert_int_equal(shell("grep -q crash small.yaml && ! grep -q pause small.yaml"), 0);
    assert_int_equal(quorate("run small.yaml"), UNMET);
    assert_says("writes were impossible");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_proven_outage_misses_the_limit),
        cmocka_unit_test(test_few_writes_pass_without_a_long_outage),
        cmocka_unit_test(test_an_interval_counts_only_its_part),
        cmocka_unit_test(test_the_run_waits_for_an_outage_that_outlasts_the_timeline),
        cmocka_unit_test(test_a_full_disk_is_undecided_unless_a_write_succeeds),
        cmocka_unit_test(test_an_alarm_that_another_client_meets_is_undecided),
        cmocka_unit_test(test_an_alarm_that_refuses_an_application_is_an_outage),
        cmocka_unit_test(test_any_fault_of_the_quorum_is_undecided_without_requests),
        cmocka_unit_test(test_a_served_request_counts_until_the_faults_change),
        cmocka_unit_test(test_a_group_depends_on_its_own_endpoints),
        cmocka_unit_test(test_a_share_is_undecided_if_the_group_was_silent),
        cmocka_unit_test(test_must_covers_the_time_between_requests),
        cmocka_unit_test(test_shrink_keeps_the_fault_of_a_proven_outage),
    };
    return cmocka_run_group_tests(tests, enter_folder, leave_folder);
}

/* Expectations about timeouts, lost writes, starts and single groups hold only if they are true. */
#include "support/evidence.h"
#include "support/played.h"

#define THREE HEAD "members: [n1, n2, n3]\nleader: n1\n"

static void test_request_that_timed_out_meets_no_latency_limit(void **state)
{
    (void)state;
#define PAUSED(limit)                                                 \
    THREE "load: {name: app, rate: 10/s open, timeout: 300ms}\n"      \
          "timeline: [{at: 1s, pause: all, for: 500ms}]\nuntil: 3s\n" \
          "expect: [{at: end, latency: {" limit "}}]\n"
    assert_ends(PAUSED("max: <= 300ms"), VERDICT_UNMET, "more than 300ms");
    assert_ends(PAUSED("p99: <= 1s"), VERDICT_UNDECIDED, "requests timed out");
    assert_details(PAUSED("p50: <= 100ms, max: '> 300ms'"), VERDICT_PASS, "app: ");
}

static void test_lost_at_the_end_counts_what_a_new_epoch_may_lose(void **state)
{
    (void)state;
#define FORCED(lost)                                                                           \
    THREE "timeline: [{ctl: put a 1}, {at: 1s, crash: n3}, {at: 2s, ctl: put a 2, via: n1},\n" \
          "  {at: 3s, crash: [n1, n2]},\n"                                                     \
          "  {start: {member: n3, flags: {force-new-cluster: true}}, expect: {lost: 1}}]\n"    \
          "until: 7s\nexpect: [{at: end, lost: " lost "}]\n"
    assert_ends(FORCED("0"), VERDICT_UNMET, "lost at the end");
    assert_ends(FORCED("1"), VERDICT_PASS, "lost");
    assert_ends(THREE "timeline: [{ctl: put a 1}]\nsettle: none\nexpect: {lost: 0}\n",
                VERDICT_UNDECIDED, "cannot be checked");
}

static void test_start_and_restart_expect_an_exit_or_none(void **state)
{
    (void)state;
#define STEPS(steps) THREE "timeline: [{ctl: put a 1}, " steps "]\nuntil: 3s\nsettle: none\n"
#define WIPED(expect) \
    STEPS("{at: 1s, crash: n3}, {start: {member: n3, dir: empty}, expect: " expect "}")
#define BAD_FLAG(expect) STEPS("{restart: n3, flags: {election-timeout: 1}, expect: " expect "}")
    assert_ends(BAD_FLAG("error"), VERDICT_PASS, "exits by itself");
    assert_ends(BAD_FLAG("{error: election}"), VERDICT_PASS, "exits by itself");
    assert_ends(BAD_FLAG("{log: election, exit: 1}"), VERDICT_PASS, "exits by itself");
    assert_ends(BAD_FLAG("{log: election}"), VERDICT_ABORTED, "n3 exited by itself");
    assert_ends(BAD_FLAG("{error: checksum}"), VERDICT_UNMET, "checksum");
    assert_ends(WIPED("ok"), VERDICT_UNMET, "not as expected");
    assert_details(STEPS("{restart: n3, expect: ok}"), VERDICT_PASS, ": as expected");
    assert_ends(STEPS("{restart: n3, expect: error}"), VERDICT_UNMET, "still runs");
    assert_ends(STEPS("{crash: n3}, {start: n3, expect: error}, {at: 2s, crash: n3}"),
                VERDICT_UNMET, "another step ended it");
}

static void test_error_may_stand_above_the_last_line(void **state)
{
    (void)state;
#define WATCH(error)                                                          \
    THREE "timeline: [{ctl: put a 1}, {ctl: put a 2}, {ctl: compaction 3},\n" \
          "  {ctl: watch a --rev=2, expect: {error: " error "}}]\nuntil: 1s\n"
    assert_details(WATCH("compacted"), VERDICT_PASS, "s: exit ");
    assert_ends(WATCH("no leader"), VERDICT_UNMET, "no leader");
}

static void test_group_sends_only_in_its_period(void **state)
{
    (void)state;
#define PERIOD(rate, during)                                  \
    THREE "load: {" rate "from: 1s, for: 200ms}\nuntil: 2s\n" \
          "expect: [{during: " during ", served: 100%}]\n"
    assert_details(PERIOD("rate: 50/s, ", "1s .. 1200ms"), VERDICT_PASS, "served of 10,");
    assert_details(PERIOD("", "1s .. 1200ms"), VERDICT_PASS, "100% served");
    assert_ends(PERIOD("", "0s .. 1s"), VERDICT_UNDECIDED, "no request");
    assert_ends(PERIOD("", "1200ms .. end"), VERDICT_UNDECIDED, "no request");
}

static void test_network_fault_hits_only_the_named_group(void **state)
{
    (void)state;
#define CUT(fault)                                                                           \
    THREE "load: [{name: a, rate: 10/s open, timeout: 200ms}, {name: b, rate: 10/s open}]\n" \
          "timeline: [{at: 500ms, " fault ", for: 1s}]\nuntil: 2s\n"                         \
          "expect: [{during: 500ms .. 1200ms, served: {a: 0%, b: 100%}}]\n"
    assert_details(CUT("isolate: a"), VERDICT_PASS, "b: 100% served");
    assert_details(CUT("link: a <-> all, loss: 100%"), VERDICT_PASS, "b: 100% served");
    assert_details(CUT("partition: [[a], [n1, n2, n3]]"), VERDICT_PASS, "b: 100% served");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_request_that_timed_out_meets_no_latency_limit),
        cmocka_unit_test(test_lost_at_the_end_counts_what_a_new_epoch_may_lose),
        cmocka_unit_test(test_start_and_restart_expect_an_exit_or_none),
        cmocka_unit_test(test_error_may_stand_above_the_last_line),
        cmocka_unit_test(test_group_sends_only_in_its_period),
        cmocka_unit_test(test_network_fault_hits_only_the_named_group),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Each kind of expectation fails a run that does not meet it, by its own rule. */
#include "support/changed.h"

#define HEAD   "version: 2\nscenario: t\nmembers: [n1]\nuntil: 3s\n"
#define PROBED HEAD "probe: {put: 200ms}\n"

static void test_expectations_for_the_end(void **state)
{
    (void)state;
    play_plain(PROBED "expect: [{at: end, voters: 2}]\n", "expect/voters/");
    BROKEN(RULE_EXPECT_END);
    play_plain(PROBED "expect: [{at: end, oracle-may: '>= 50%'}]\n", "expect/oracle-may/");
    BROKEN(RULE_EXPECT_MAY);
    play_plain(PROBED "expect: [{at: end, keys: {a: b}}]\n", "expect/key a/");
    BROKEN(RULE_EXPECT_KEY);
    play_plain(PROBED "expect: [{at: end, elections: '>= 1'}]\n", "expect/elections/");
    BROKEN(RULE_EXPECT_FIGURE);
    play_plain(PROBED "expect: [{at: end, voters: 1, oracle-may: '<= 50%', elections: 0}]\n", "");
}

static void test_an_interval_needs_its_ends_and_three_requests(void **state)
{
    (void)state;
#define DURING(from, to) "expect: [{during: " from " .. " to ", writes: must}]\n"
    play_plain(PROBED DURING("1s", "1300ms"), "expect/attempts/");
    BROKEN(RULE_EXPECT_ATTEMPTS);
    play_plain(PROBED DURING("1s", "1700ms"), "");
#define LINK(time) \
    "timeline: [{at: 1s, link: n1 <-> n1, clients: true, delay: 1ms, for: " time ", as: a}]\n"
    play_plain(PROBED LINK("5s") DURING("0s", "a.end"), "expect/interval/");
    BROKEN(RULE_EXPECT_INTERVAL);
    play_plain(PROBED LINK("1s") DURING("0s", "a.end"), "");
}

static void test_the_log_of_a_step_is_a_rule_of_its_own(void **state)
{
    (void)state;
#define JOINS(expect)                                                         \
    PROBED "settle: none\ntimeline: [{at: 0s, ctl: 'member add n2 --learner " \
           "--peer-urls=${n2.peer}'}, "                                       \
           "{start: {member: n2, peer: '10.0.0.9:2380'}, expect: {" expect ", within: 2s}}]\n"
    play_plain(JOINS("exit: 1, log: error validating peerURLs"), "");
    play_plain(JOINS("exit: 1, log: nothing like this"), "step/start/");
    BROKEN(RULE_STEP_LOG);
    play_plain(JOINS("exit: 2, log: error validating peerURLs"), "step/start/");
    BROKEN(RULE_STEP);
}

static void test_a_fault_may_miss_its_member_but_not_its_place(void **state)
{
    (void)state;
#define ROT(member)                                                                   \
    PROBED "timeline: [{at: 1s, disk: {member: " member ", rot: {file: wal, offset: " \
           "900000000}}}]\n"
    play_plain(ROT("follower"), "");
    play_plain(ROT("leader"), "step/disk/");
}

static void test_only_random_faults_excuse_a_run_without_a_success(void **state)
{
    (void)state;
#define FAILING HEAD "timeline: [{at: 1s, ctl: compaction 9}]\n"
    play_plain(FAILING "nemesis: {pause: {mean-every: 300ms}}\n", "");
    EXEMPTED(EXEMPTION_RANDOM_FAULTS);
    play_plain(FAILING "nemesis: {pause: {mean-every: 1h}}\n", "run/idle");
    BROKEN(RULE_SOME_SUCCESS);
    BEYOND(EXEMPTION_RANDOM_FAULTS);
}

static void test_a_run_without_requests_needs_some_check(void **state)
{
    (void)state;
    play_plain(HEAD "settle: none\n", "run/idle");
    BROKEN(RULE_SOME_CHECK);
    play_plain(HEAD "settle: none\nexpect: [{at: end, voters: 1}]\n", "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_expectations_for_the_end),
        cmocka_unit_test(test_an_interval_needs_its_ends_and_three_requests),
        cmocka_unit_test(test_the_log_of_a_step_is_a_rule_of_its_own),
        cmocka_unit_test(test_a_fault_may_miss_its_member_but_not_its_place),
        cmocka_unit_test(test_only_random_faults_excuse_a_run_without_a_success),
        cmocka_unit_test(test_a_run_without_requests_needs_some_check),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

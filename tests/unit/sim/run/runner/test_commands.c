/* What a command has done follows from its calls, however its line is spelled. */
#include "support/told.h"

#define HEAD                                                                                       \
    "version: 2\nscenario: t\nmembers: [n1, n2, n3]\nleader: n1\nuntil: 8s\nflags: {bcrypt-cost: " \
    "4}\n"                                                                                         \
    "timeline:\n  - {at: 1s, ctl: put k first}\n"

static void expect(const char *text, enum verdict verdict)
{
    struct fixture f;
    setup(&f, text, false);
    go(&f);
    if (run_summary(f.run).verdict != verdict) {
        fail_msg("%s", buf_cstr(&f.told));
    }
    teardown(&f);
}

static void test_help_and_local_reads_need_no_quorum(void **state)
{
    (void)state;
    expect(HEAD "  - {crash: [n2, n3]}\n"
                "  - {at: 4s, ctl: lock --help, expect: ok}\n"
                "  - {ctl: put --help, expect: ok}\n"
                "  - {ctl: help member add, expect: ok}\n"
                "  - {ctl: member li, expect: ok}\n"
                "  - {ctl: get --consistency s k, expect: ok}\n"
                "  - {every: 5s, ctl: get --consistency s k --user a:b --dial-timeout 20s}\n",
           VERDICT_PASS);
}

static void test_a_member_is_added_in_any_output_format(void **state)
{
    (void)state;
    expect(HEAD "  - {ctl: '-w json mem ad --auto-promote n4 --peer-urls ${n4.peer}', expect: ok}\n"
                "  - {start: n4}\n"
                "  - {when: voters == 4, within: 5s}\n",
           VERDICT_PASS);
}

static void test_the_testbed_logs_in_with_the_password_of_the_scenario(void **state)
{
    (void)state;
    expect(HEAD "  - {ctl: user add root --interactive=false, stdin: hunter2, expect: ok}\n"
                "  - {ctl: auth --hex enable, expect: ok}\n"
                "  - {compact: newest, expect: ok}\n"
                "expect: [{at: end, keys: {k: first}}]\n",
           VERDICT_PASS);
}

static void test_a_short_timeout_is_no_stall(void **state)
{
    (void)state;
    expect(HEAD "  - {ctl: put k 2 --command-timeout=1ms, expect: {outcome: unknown}}\n",
           VERDICT_PASS);
}

static void test_a_watch_is_judged_by_what_it_has_printed(void **state)
{
    (void)state;
    expect(HEAD "  - {ctl: watch k --rev=1, expect: {contains: first}}\n", VERDICT_PASS);
    expect(HEAD "  - {ctl: watch k --rev=1, expect: {contains: second}}\n", VERDICT_UNMET);
    expect(HEAD "  - {ctl: watch k --rev=1, expect: ok}\n", VERDICT_UNMET);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_help_and_local_reads_need_no_quorum),
        cmocka_unit_test(test_a_member_is_added_in_any_output_format),
        cmocka_unit_test(test_the_testbed_logs_in_with_the_password_of_the_scenario),
        cmocka_unit_test(test_a_short_timeout_is_no_stall),
        cmocka_unit_test(test_a_watch_is_judged_by_what_it_has_printed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

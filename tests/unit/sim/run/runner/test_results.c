/* Steps that use what an earlier step has returned. */
#include "support/played.h"

#define STEPS HEAD "members: 1\ntimeline:\n"

static void test_lease_of_a_command_works_in_commands_and_calls(void **state)
{
    (void)state;
    assert_passes(STEPS "  - {ctl: lease grant 60, as: grant}\n"
                        "  - {ctl: \"put a 1 --lease=${grant.lease}\", expect: ok}\n"
                        "  - {calls: {Txn: {success: {request_put: {key: b, lease: "
                        "\"${grant.lease}\"}}}}, expect: ok}\n"
                        "  - {ctl: put c 1}\n"
                        "  - {ctl: [lease, revoke, \"${grant.lease}\"], expect: ok}\n"
                        "  - {ctl: get a z --keys-only, expect: {stdout: \"c\\n\\n\"}}\n");
}

static void test_revision_value_and_output(void **state)
{
    (void)state;
    assert_passes(STEPS "  - {ctl: put a old, as: first}\n"
                        "  - {ctl: put a new, as: second}\n"
                        "  - {ctl: \"get a --rev=${first.revision}\", as: read}\n"
                        "  - {ctl: txn, stdin: \"mod(\\\"a\\\") = "
                        "\\\"${second.revision}\\\"\\n\\nput b ${read.value}\\n\\n\\n\"}\n"
                        "  - {ctl: \"put c ${first.output}\"}\n"
                        "expect: [{at: end, keys: {b: old, c: OK}}]\n");
}

static void test_each_round_uses_its_own_result(void **state)
{
    (void)state;
    assert_passes(STEPS "  - repeat:\n      times: 3\n      steps:\n"
                        "        - {calls: {LeaseGrant: {TTL: 60}}, as: grant}\n"
                        "        - {ctl: \"lease revoke ${grant.lease}\", expect: ok}\n");
}

static void test_missing_result_fails_the_step(void **state)
{
    (void)state;
    assert_ends(STEPS "  - {ctl: put a 1, as: put}\n  - {ctl: \"lease revoke ${put.lease}\"}\n",
                VERDICT_UNMET, "${put.lease} is not known: that step returned no such value");
    assert_ends(
        STEPS
        "  - {at: 2s, ctl: put a 1, as: put}\n  - {at: 1s, ctl: \"compaction ${put.revision}\"}\n",
        VERDICT_UNMET, "that step has not finished");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_lease_of_a_command_works_in_commands_and_calls),
        cmocka_unit_test(test_revision_value_and_output),
        cmocka_unit_test(test_each_round_uses_its_own_result),
        cmocka_unit_test(test_missing_result_fails_the_step),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

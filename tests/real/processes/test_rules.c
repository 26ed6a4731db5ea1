/* Which rules a run on real processes checks. */
#include "unit/sim/cmd/program.h"

#include "support/evidence.h"

static void test_real_processes_list_each_rule_that_polling_cannot_judge(void **state)
{
    (void)state;
    write_file(
        "real.yaml",
        "version: 2\nscenario: t\nmembers: 1\ntimeline: [{ctl: put a 1 --command-timeout=60s}]\n");
    assert_int_equal(quorate("run real.yaml --on quorated --json"), 0);
    assert_says("{\"rule\":\"election/one-leader\",\"lacks\":[\"elections\"]}");
    assert_says("{\"rule\":\"upkeep/log\",\"lacks\":[\"member-events\"]}");
    assert_says("{\"rule\":\"upkeep/compaction\",\"lacks\":[\"storage\"]}");
    assert_says("{\"rule\":\"member/strict-check\",");
    assert_null(strstr(output, "lease/early"));
    assert_null(strstr(output, "expect/oracle-may"));
    assert_int_equal(quorate("campaign real.yaml --on quorated --verbose"), 0);
    assert_says("(`quorate explain member-events`)");
}

static void test_an_application_must_end_in_time_and_with_code_0(void **state)
{
    (void)state;
    write_file("app.yaml",
               "version: 2\nscenario: t\nmembers: 1\nuntil: 500ms\nprobe: {put: 100ms}\n");
    assert_int_equal(quorate("run app.yaml --on quorated --verbose -- false"), 7);
    evidence_note_output(output);
    BROKEN(RULE_APPLICATION_EXIT);
    assert_int_equal(quorate("run app.yaml --on quorated --wait 1s --verbose -- sleep 100"), 8);
    evidence_note_output(output);
    BROKEN(RULE_APPLICATION_ENDS);
}

/* With sanitizers, this shows whether the recording replaces the stored scenario everywhere. */
static void test_a_stored_run_is_recorded_without_its_seed(void **state)
{
    (void)state;
    write_file("kept.yaml", "version: 2\nscenario: t\nmembers: 1\ntimeline:\n"
                            "  - {ctl: put a 1 --command-timeout=60s, expect: {exit: 1}}\n");
    assert_int_equal(quorate("run kept.yaml --on quorated --blame off --db kept.db"), 7);
    assert_int_equal(quorate("record --db kept.db -o recorded.yaml"), 0);
    assert_says("the file reproduces the run");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_real_processes_list_each_rule_that_polling_cannot_judge),
        cmocka_unit_test(test_an_application_must_end_in_time_and_with_code_0),
        cmocka_unit_test(test_a_stored_run_is_recorded_without_its_seed),
    };
    return cmocka_run_group_tests(tests, enter_folder, leave_folder);
}

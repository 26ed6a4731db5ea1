/* `record`, `shrink` and `blame` as a user calls them. */
#include "program.h"

/* The run fails because n1 is down at the end. */
static const char text[] = "version: 2\nscenario: t\nmembers: [n1, n2, n3]\nleader: n1\nuntil: 5s\n"
                           "load: {clients: 2, rate: 10/s open}\n"
                           "timeline:\n"
                           "  - {at: 1s, pause: n3, for: 200ms}\n"
                           "  - {at: 2s, crash: n1}\n"
                           "expect:\n  - {at: end, leader: n1}\n";

static void test_a_recorded_run_plays_the_same(void **state)
{
    (void)state;
    write_file("t.yaml", text);
    assert_int_equal(quorate("record t.yaml --seed 5 -o run.yaml"), 0);
    assert_says("2 steps");
    assert_says("the file reproduces the run");
    assert_int_equal(quorate("record t.yaml --seed 5 -o run.yaml --json"), 0);
    assert_says("\"verdict\":\"unmet\"");
    assert_says("\"same\":true");
    /* The recorded file names its seed, so --seed is not needed. */
    assert_int_equal(quorate("run run.yaml --json"), 7);
    assert_says("\"seed\":5");
}

static void test_a_failing_run_becomes_small(void **state)
{
    (void)state;
    write_file("t.yaml", text);
    assert_int_equal(quorate("shrink t.yaml -o small.yaml"), 0);
    assert_says("  steps           2 -> 1\n");
    assert_says("  clients         2 -> 0\n");
    assert_says("the file shrinks no further: without any one of these steps, none of ");
    assert_says("50 of 50 fresh seeds fail");
    assert_says("quorate campaign small.yaml --seeds 1..2 ");
    assert_says("verified twice");
    assert_says("the minimized run");
    assert_says("small.yaml:"); /* the place of the expectation in the new file */
    assert_null(strstr(output, "t.yaml:"));
    assert_int_equal(quorate("run small.yaml"), 7);
    assert_says("crash leader");
    assert_int_equal(quorate("blame small.yaml --seeds 2"), 0);
    assert_says(" fail         without crash leader (n");
    assert_says("cause:   crash leader (n");
}

static void test_a_search_that_is_cut_short_says_so(void **state)
{
    (void)state;
    write_file("t.yaml", text);
    assert_int_equal(quorate("shrink t.yaml --cpu-time 1ms -o small.yaml"), 0);
    assert_says("; timeline at the time limit:\n");
    assert_says("may shrink further: a stage used up its CPU time (--cpu-time allows more)\n");
    assert_says("; no time was left for fresh seeds\n");
}

static void test_a_run_without_steps_cannot_lose_any(void **state)
{
    (void)state;
    write_file("none.yaml", "version: 2\nscenario: none\nmembers: [n1]\nprobe: {put: 500ms}\n"
                            "until: 3s\nexpect:\n  - {at: end, voters: 2}\n");
    assert_int_equal(quorate("shrink none.yaml -o least.yaml"), 0);
    assert_says("  steps           0 -> 0\n");
    assert_null(strstr(output, "without any one"));
    assert_int_equal(shell("cat least.yaml"), 0);
    assert_says("about: voters at the end was not as expected\n");
}

static void test_a_run_in_a_results_file_can_be_recorded(void **state)
{
    (void)state;
    write_file("t.yaml", text);
    assert_int_equal(quorate("run t.yaml --seed 3 --db t.db"), 7);
    assert_int_equal(quorate("record --db t.db t/3 -o run.yaml"), 0);
    assert_says("the file reproduces the run");
    assert_int_equal(quorate("record --db t.db t/3 --seed 4"), 2);
    assert_says("has its own seed");
}

static void test_mistakes_are_reported(void **state)
{
    (void)state;
    write_file("good.yaml", "version: 2\nscenario: t\nmembers: [n1]\nuntil: 1s\n");
    assert_int_equal(quorate("shrink good.yaml"), 6);
    assert_says("the run does not fail: pass");
    assert_int_equal(quorate("blame good.yaml"), 6);
    assert_int_equal(quorate("shrink"), 2);
    assert_says("give a scenario, or a results file with --db");
    assert_int_equal(quorate("shrink good.yaml --seeds 0"), 2);
    assert_says("--seeds must be a number from 1 to 100");
    assert_int_equal(quorate("record good.yaml --json"), 2);
    assert_int_equal(quorate("record good.yaml -o /no/such/folder/x.yaml"), 2);
    assert_says("/no/such/folder/x.yaml");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_recorded_run_plays_the_same),
        cmocka_unit_test(test_a_failing_run_becomes_small),
        cmocka_unit_test(test_a_search_that_is_cut_short_says_so),
        cmocka_unit_test(test_a_run_without_steps_cannot_lose_any),
        cmocka_unit_test(test_a_run_in_a_results_file_can_be_recorded),
        cmocka_unit_test(test_mistakes_are_reported),
    };
    return cmocka_run_group_tests(tests, enter_folder, leave_folder);
}

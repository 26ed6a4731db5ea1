/* Threads that make no system calls: each kind of loop either ends repeatably or is reported. */
#include <stdlib.h>

#include "base/fmt.h"
#include "native_fixture.h"

static const struct setup first = {.seed = 1};

/* Returns the output, after checking that real time has no part in the run. */
static struct outcome run_twice(const char *command)
{
    struct outcome outcome = run_alone(first, command);
    assert_string_equal(outcome.fault_text, "");
    assert_int_equal(outcome.exit_code, 0);
    assert_int_equal(run_alone(first, command).hash, outcome.hash);
    return outcome;
}

static void test_computation_ends_and_takes_no_time(void **state)
{
    uint64_t x = 1;
    char expected[64];
    (void)state;
    for (int i = 0; i < 100000000; i++) {
        x = x * 6364136223846793005 + 1;
    }
    fmt(expected, sizeof(expected), "%llx\n0 ms\n", (unsigned long long)x);
    assert_string_equal(run_twice("compute").output, expected);
}

static void test_loop_that_changes_only_memory_is_no_cycle(void **state)
{
    (void)state;
    assert_string_equal(run_twice("count-in-memory").output, "0 ms\n");
}

static void test_loop_on_the_clock_lets_others_run(void **state)
{
    (void)state;
    assert_in_range(strtol(run_twice("wait clock").output, NULL, 10), 5, 6);
}

static void test_loop_that_yields_lets_others_run(void **state)
{
    (void)state;
    assert_in_range(strtol(run_twice("wait yield").output, NULL, 10), 5, 6);
}

static void test_busy_threads_get_equal_shares(void **state)
{
    (void)state;
    assert_passes("share");
}

static void test_cycle_is_suspended_until_its_memory_changes(void **state)
{
    (void)state;
    assert_in_range(strtol(run_twice("wait memory").output, NULL, 10), 5, 10);
}

static void test_cycle_that_nothing_ends_is_stuck(void **state)
{
    (void)state;
    struct outcome outcome = run_alone(first, "wait-alone");
    assert_int_equal(outcome.fault, NODE_STUCK);
    assert_string_equal(outcome.fault_text,
                        "a thread has waited for a minute in a loop without a system call, in "
                        "wait_alone");
}

static void test_loop_that_only_counts_is_stuck(void **state)
{
    (void)state;
    const int64_t stuck_ns = 2 * short_stuck_ns();
    char expected[128];
    fmt(expected, sizeof(expected),
        "a thread has computed for %lld ms without a system call or a clock, in count_until_flag",
        (long long)(stuck_ns / MS_NS));
    struct outcome outcome = run_alone((struct setup){.options.stuck_ns = stuck_ns}, "count");
    assert_int_equal(outcome.fault, NODE_STUCK);
    assert_string_equal(outcome.fault_text, expected);
}

static void assert_points_vary_the_order(struct setup setup, const char *command)
{
    struct outcome outcomes[8];
    size_t orders = 0;
    for (size_t i = 0; i < 8; i++) {
        setup.seed = i;
        outcomes[i] = run_alone(setup, command);
        assert_int_equal(outcomes[i].exit_code, 0);
        size_t k = 0;
        while (strcmp(outcomes[k].output, outcomes[i].output) != 0) {
            k++;
        }
        orders += k == i;
    }
    assert_in_range(orders, 6, 8);
    setup.seed = 0;
    assert_int_equal(run_alone(setup, command).hash, outcomes[0].hash);
}

static void test_points_end_loops_and_vary_the_order_of_threads(void **state)
{
    (void)state;
    assert_points_vary_the_order((struct setup){.path = GO_GUEST}, "go");
}

static void test_points_work_in_a_binary_on_the_simulated_disk(void **state)
{
    (void)state;
    assert_points_vary_the_order((struct setup){.is_application = true},
                                 "cd; cp " GO_GUEST " x; ./x go");
}

static void test_points_work_in_a_binary_of_200_megabytes(void **state)
{
    (void)state;
    assert_points_vary_the_order((struct setup){.path = LARGE_GO_GUEST}, "go");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_computation_ends_and_takes_no_time),
        cmocka_unit_test(test_loop_that_changes_only_memory_is_no_cycle),
        cmocka_unit_test(test_loop_on_the_clock_lets_others_run),
        cmocka_unit_test(test_loop_that_yields_lets_others_run),
        cmocka_unit_test(test_busy_threads_get_equal_shares),
        cmocka_unit_test(test_cycle_is_suspended_until_its_memory_changes),
        cmocka_unit_test(test_cycle_that_nothing_ends_is_stuck),
        cmocka_unit_test(test_loop_that_only_counts_is_stuck),
        cmocka_unit_test(test_points_end_loops_and_vary_the_order_of_threads),
        cmocka_unit_test(test_points_work_in_a_binary_on_the_simulated_disk),
        cmocka_unit_test(test_points_work_in_a_binary_of_200_megabytes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

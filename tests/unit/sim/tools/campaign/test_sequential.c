/* The error rates of the sequential test, on seeded random rounds. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/hash.h"
#include "sequential_test.h"

#define TRIES 4000

/* Returns how many of TRIES tests end with this result. The rates are in per cent. */
static int count_results(uint64_t tested, uint64_t baseline, uint64_t tests, int rounds,
                         enum test_result wanted)
{
    uint64_t draws = 0;
    int count = 0;
    for (int i = 0; i < TRIES; i++) {
        struct sequential_test test = sequential_test_new(tests);
        enum test_result result = TEST_UNDECIDED;
        for (int round = 0; round < rounds && result == TEST_UNDECIDED; round++) {
            draws++;
            result = sequential_test_add(&test, hash64(&draws, sizeof(draws), 1) % 100 < tested,
                                         hash64(&draws, sizeof(draws), 2) % 100 < baseline);
        }
        count += result == wanted;
    }
    return count;
}

static void test_equal_rates_stay_within_the_error_budget(void **state)
{
    (void)state;
    for (uint64_t rate = 2; rate < 100; rate += 24) {
        assert_in_range(count_results(rate, rate, 1, 1000, TEST_REGRESSION), 0, TRIES / 100);
        assert_in_range(count_results(rate, rate, 10, 1000, TEST_REGRESSION), 0, TRIES / 1000);
    }
}

static void test_a_fourfold_rate_is_seldom_inherited(void **state)
{
    (void)state;
    for (uint64_t rate = 1; rate <= 25; rate += 6) {
        assert_in_range(count_results(4 * rate, rate, 1, 1000, TEST_INHERITED), 0, TRIES / 100);
    }
    assert_int_equal(count_results(5, 0, 1, 1000, TEST_INHERITED), 0);
}

static void test_frequent_failures_are_decided_within_the_default_rounds(void **state)
{
    (void)state;
    assert_in_range(count_results(20, 0, 5, TEST_ROUNDS, TEST_REGRESSION), TRIES * 98 / 100, TRIES);
    assert_in_range(count_results(100, 50, 5, TEST_ROUNDS, TEST_REGRESSION), TRIES * 98 / 100,
                    TRIES);
    assert_in_range(count_results(40, 40, 5, TEST_ROUNDS, TEST_INHERITED), TRIES * 95 / 100, TRIES);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_equal_rates_stay_within_the_error_budget),
        cmocka_unit_test(test_a_fourfold_rate_is_seldom_inherited),
        cmocka_unit_test(test_frequent_failures_are_decided_within_the_default_rounds),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

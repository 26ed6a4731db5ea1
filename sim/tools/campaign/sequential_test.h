/* Decides whether a failure is more frequent on the tested build than on the baseline.
 *
 * In each round both builds run the same scenario with the same fresh seed. The evidence for each
 * answer is a weighted sum of products, with one factor for each round. Its expected value cannot
 * grow while that answer is wrong, even if the two builds tend to fail with the same seeds. By
 * Ville's inequality, it then ever reaches N with a probability of at most 1/N, however often it is
 * looked at. */
#ifndef CAMPAIGN_SEQUENTIAL_TEST_H
#define CAMPAIGN_SEQUENTIAL_TEST_H

#include <stdbool.h>
#include <stdint.h>

#define TEST_ROUNDS       100 /* without a time limit */
#define TEST_ALTERNATIVES 3
/* No failure is inherited earlier. A baseline that has it in half of its runs fails this many in a
 * row with a probability below 1 %. */
#define TEST_ROUNDS_MIN 7

enum test_result {
    TEST_UNDECIDED,
    TEST_REGRESSION,
    TEST_INHERITED
};

struct sequential_test {
    uint64_t rounds;
    uint64_t tested_failures;
    uint64_t baseline_failures;
    double for_regression[TEST_ALTERNATIVES];
    double for_inherited[TEST_ALTERNATIVES];
    double regression_bound;
};

/* If no failure is more frequent on the tested build, all `tests` together report a regression with
 * a probability of at most 1 %. */
struct sequential_test sequential_test_new(uint64_t tests);
enum test_result sequential_test_add(struct sequential_test *test, bool tested_fails,
                                     bool baseline_fails);
/* For a failure that is too rare for the test. After each TEST_ROUNDS rounds, returns true if the
 * baseline has had it at least as often, with these numbers of failures outside of the test. A
 * fourfold rate gets through this in up to one of eight tests. */
bool sequential_test_is_as_frequent(const struct sequential_test *test, uint64_t other_tested,
                                    uint64_t other_baseline);

#endif

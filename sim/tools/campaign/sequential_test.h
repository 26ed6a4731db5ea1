/* Decides whether a failure is more frequent on the tested build than on the baseline.
 *
 * In each round both builds run the same scenario with the same fresh seed. The evidence for each
 * answer is a product of likelihood ratios, whose expected value cannot grow while that answer is
 * wrong. By Ville's inequality, it then ever reaches N with a probability of at most 1/N, however
 * often it is looked at. */
#ifndef CAMPAIGN_SEQUENTIAL_TEST_H
#define CAMPAIGN_SEQUENTIAL_TEST_H

#include <stdbool.h>
#include <stdint.h>

#define TEST_ROUNDS       100 /* without a time limit */
#define TEST_ALTERNATIVES 3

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
    double for_inherited;
    double regression_bound;
};

/* If no failure is more frequent on the tested build, all `tests` together report a regression with
 * a probability of at most 1 %. */
struct sequential_test sequential_test_new(uint64_t tests);
enum test_result sequential_test_add(struct sequential_test *test, bool tested_fails,
                                     bool baseline_fails);

#endif

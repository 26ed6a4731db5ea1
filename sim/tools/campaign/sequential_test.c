#include "sequential_test.h"

#define ERROR_IN 100.0
/* A failure that is this many times as frequent on the tested build passes as inherited in at most
 * one of ERROR_IN tests. */
#define MISSED_RATIO 4.0

/* If only one build fails in a round, that is the tested one in half of the cases for equal rates,
 * and in this share under each alternative. Most regressions never occur on the baseline. */
static const struct {
    double share;
    double weight;
} alternatives[TEST_ALTERNATIVES] = {{1.0, 0.5}, {0.9, 0.3}, {0.7, 0.2}};

/* The factor for "inherited" is 1 + stake * (MISSED_RATIO * baseline_fails - tested_fails). The
 * first stake is best for equal rates that are low, and the last for rates near 1. */
static const struct {
    double stake;
    double weight;
} stakes[TEST_ALTERNATIVES] = {{0.375, 0.7}, {0.6, 0.2}, {0.85, 0.1}};

struct sequential_test sequential_test_new(uint64_t tests)
{
    struct sequential_test test = {.regression_bound = ERROR_IN * (double)tests};
    for (int i = 0; i < TEST_ALTERNATIVES; i++) {
        test.for_regression[i] = alternatives[i].weight;
        test.for_inherited[i] = stakes[i].weight;
    }
    return test;
}

enum test_result sequential_test_add(struct sequential_test *test, bool tested_fails,
                                     bool baseline_fails)
{
    const double surplus = (baseline_fails ? MISSED_RATIO : 0) - (tested_fails ? 1 : 0);
    double for_inherited = 0;
    double for_regression = 0;
    test->rounds++;
    test->tested_failures += tested_fails;
    test->baseline_failures += baseline_fails;
    for (int i = 0; i < TEST_ALTERNATIVES; i++) {
        if (tested_fails != baseline_fails) {
            test->for_regression[i] *=
                2 * (tested_fails ? alternatives[i].share : 1 - alternatives[i].share);
        }
        for_regression += test->for_regression[i];
        test->for_inherited[i] *= 1 + stakes[i].stake * surplus;
        for_inherited += test->for_inherited[i];
    }
    if (for_regression >= test->regression_bound) {
        return TEST_REGRESSION;
    }
    /* The last condition keeps the test going while it points to a smaller regression. */
    return test->rounds >= TEST_ROUNDS_MIN && for_inherited >= ERROR_IN && for_regression <= 1
               ? TEST_INHERITED
               : TEST_UNDECIDED;
}

bool sequential_test_is_as_frequent(const struct sequential_test *test, uint64_t other_tested,
                                    uint64_t other_baseline)
{
    uint64_t on_baseline = test->baseline_failures + other_baseline;
    return test->rounds % TEST_ROUNDS == 0 && on_baseline > 0 &&
           on_baseline >= test->tested_failures + other_tested;
}

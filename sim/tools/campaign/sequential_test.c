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

struct sequential_test sequential_test_new(uint64_t tests)
{
    struct sequential_test test = {.for_inherited = 1,
                                   .regression_bound = ERROR_IN * (double)tests};
    for (int i = 0; i < TEST_ALTERNATIVES; i++) {
        test.for_regression[i] = alternatives[i].weight;
    }
    return test;
}

enum test_result sequential_test_add(struct sequential_test *test, bool tested_fails,
                                     bool baseline_fails)
{
    const double missed_share = MISSED_RATIO / (MISSED_RATIO + 1);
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
    }
    test->for_inherited *= tested_fails ? 0.5 / missed_share : 1;
    test->for_inherited *= baseline_fails ? 0.5 / (1 - missed_share) : 1;
    if (for_regression >= test->regression_bound) {
        return TEST_REGRESSION;
    }
    /* The second condition keeps the test going while it points to a smaller regression. */
    return test->for_inherited >= ERROR_IN && for_regression <= 1 ? TEST_INHERITED : TEST_UNDECIDED;
}

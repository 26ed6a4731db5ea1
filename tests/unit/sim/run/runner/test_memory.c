/* The memory that the simulator needs for each request of a long run, without the memory of the
 * members. */
#include "support/told.h"

/* The run has 15,000 requests. A day with 20 requests a second has 1.7 million, which must fit into
 * 1.2 GB together with the members. */
#define SCENARIO                                                   \
    "version: 2\nscenario: t\nmembers: [n1, n2, n3]\nuntil: 60s\n" \
    "load: {clients: 5, mix: {put: 1, get: 1}, keys: {count: 10}, values: 10B, rate: 250/s}\n"
#define BYTES_EACH 740

static void test_each_request_of_a_run_needs_little_memory(void **state)
{
    struct fixture f;
    (void)state;
    setup(&f, SCENARIO, false);
    go(&f);
    struct run_summary sum = run_summary(f.run);
    assert_int_equal(sum.verdict, VERDICT_PASS);
    assert_true(sum.ops > 14000);
    assert_in_range(f.run->mem->bytes_peak / sum.ops, 1, BYTES_EACH);
    teardown(&f);
}

static void test_members_need_no_memory_once_they_are_judged(void **state)
{
    struct fixture f;
    (void)state;
    setup(&f, SCENARIO, false);
    go(&f);
    for (size_t i = 0; i < f.run->journal->member_count; i++) {
        assert_true(f.run->timeline->members[i].view->running);
        assert_int_equal(node_memory_peak(simulated_node(f.run->timeline->members[i].node)), 0);
    }
    teardown(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_request_of_a_run_needs_little_memory),
        cmocka_unit_test(test_members_need_no_memory_once_they_are_judged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

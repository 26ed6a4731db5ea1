/* What the journal knows of the links when the settle phase heals them. */
#include "support/told.h"

static uint64_t open_while_settling;

static void note_links(struct engine_event *event)
{
    const struct journal *journal = container_of(event, struct fixture, event)->run->journal;
    assert_int_equal(journal->phase, RUN_SETTLING);
    open_while_settling = journal->members[0].open_to;
}

static void test_a_partition_that_the_settle_phase_has_healed_counts_as_healed(void **state)
{
    struct fixture f;
    (void)state;
    setup(&f,
          "version: 2\nscenario: t\nmembers: [n1, n2, n3]\nleader: n1\nuntil: 2s\naudit: none\n"
          "timeline: [{at: 0s, ctl: put a 1}, {at: 1s, partition: {isolate: n3}}]\n",
          false);
    f.event.run = note_links;
    engine_set(f.run->engine, &f.event, f.run->journal->zero_ns + 2 * SEC_NS + MS_NS);
    run_go(f.run);
    assert_int_equal(open_while_settling & bit(2), bit(2));
    teardown(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_partition_that_the_settle_phase_has_healed_counts_as_healed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Runs whose members are to be an unmodified program in the simulator. */
#include "support/told.h"

static void test_a_program_that_cannot_be_simulated_is_undecided(void **state)
{
    const struct target target = {.name = "sim:etcd=README.md",
                                  .path = "README.md",
                                  .version = "etcd 3.4.0",
                                  .title = "simulated etcd 3.4.0",
                                  .etcd = true,
                                  .simulated = true};
    struct run_options options = run_options_default(1);
    struct fixture f;
    (void)state;
    setup(&f, "version: 2\nscenario: t\nmembers: [n1]\nuntil: 1s\nprobe: {put: 500ms}\n", false);
    run_free(f.run);
    options.target = &target;
    f.run = run_new(f.s, &options);
    go(&f);
    BROKEN(RULE_SIMULATOR_ABLE);
    assert_int_equal(run_summary(f.run).verdict, VERDICT_UNDECIDED);
    assert_string_equal(run_summary(f.run).fingerprint, "simulator/unsupported");
    teardown(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_program_that_cannot_be_simulated_is_undecided),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

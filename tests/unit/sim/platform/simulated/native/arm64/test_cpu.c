/* What a program learns about an arm64 CPU, and the single steps that the stub makes without one.
 */
#include <signal.h>
#include <stdio.h>
#include <sys/auxv.h>

#include "native_fixture.h"

static const struct setup first = {.seed = 1};

static void test_member_sees_a_fixed_cpu_also_without_traps_of_the_kernel(void **state)
{
    static const char shown[] = "1fb 0 f0000 211120 0 2000000000\n400\n";
    (void)state;
    assert_string_equal(run_alone(first, "processor").output, shown);
    assert_string_equal(run_alone((struct setup){.options.real_cpuid = true}, "processor").output,
                        shown);
}

static void test_addresses_are_not_signed(void **state)
{
    (void)state;
    assert_passes("sign");
}

static void test_sve_is_refused_or_illegal(void **state)
{
    (void)state;
    struct outcome outcome = run_alone(first, "sve");
    if ((getauxval(AT_HWCAP) & HWCAP_SVE) != 0) {
        assert_int_equal(outcome.fault, NODE_UNSUPPORTED);
        assert_non_null(strstr(outcome.fault_text, "uses SVE"));
    } else {
        assert_int_equal(outcome.exit_code, -SIGILL);
    }
}

static void test_single_steps_do_not_change_a_result(void **state)
{
    char on_linux[64] = "";
    (void)state;
    FILE *pipe = popen(GUEST " mix", "r"); // NOLINT(cert-env33-c): the line is fixed
    assert_non_null(fgets(on_linux, sizeof(on_linux), pipe));
    assert_int_equal(pclose(pipe), 0);
    assert_string_equal(run_alone(first, "mix").output, on_linux);
}

static void test_cycle_with_every_kind_of_branch_is_found(void **state)
{
    (void)state;
    assert_passes("wait-in-mix");
}

static void test_generated_code_stays_writable_after_single_steps(void **state)
{
    (void)state;
    assert_passes("wait-in-generated");
}

static void test_first_argument_is_not_taken_for_a_restart(void **state)
{
    (void)state;
    assert_passes("restart-codes");
}

static void test_no_argument_lies_at_an_address_that_is_taken_for_a_restart(void **state)
{
    char command[4200];
    (void)state;
    for (int len = 3200; len < 4100; len += 100) {
        (void)snprintf(command, sizeof(command), "string-addresses %0*d", len, 0);
        assert_passes(command);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_member_sees_a_fixed_cpu_also_without_traps_of_the_kernel),
        cmocka_unit_test(test_addresses_are_not_signed),
        cmocka_unit_test(test_sve_is_refused_or_illegal),
        cmocka_unit_test(test_single_steps_do_not_change_a_result),
        cmocka_unit_test(test_cycle_with_every_kind_of_branch_is_found),
        cmocka_unit_test(test_generated_code_stays_writable_after_single_steps),
        cmocka_unit_test(test_first_argument_is_not_taken_for_a_restart),
        cmocka_unit_test(test_no_argument_lies_at_an_address_that_is_taken_for_a_restart),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

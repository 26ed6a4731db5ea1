/* What a program learns about an x86-64 CPU. */
#include <asm/prctl.h>
#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "native_fixture.h"

static const struct setup first = {.seed = 1};

static void test_processor_is_hidden_where_cpuid_can_be_trapped(void **state)
{
    (void)state;
    bool can_trap = syscall(SYS_arch_prctl, ARCH_SET_CPUID, 1) == 0;
    struct outcome outcome = run_alone(first, "processor");
    assert_int_equal(strcmp(outcome.output, "100f00 800 plain\n") == 0, can_trap);
}

static void test_32_bit_calls_do_not_reach_the_kernel(void **state)
{
    (void)state;
    /* A kernel without 32-bit calls sends SIGSEGV instead. */
    struct outcome outcome = run_alone(first, "call-32");
    assert_string_equal(outcome.output, "");
    assert_true(outcome.fault == NODE_UNSUPPORTED || outcome.exit_code == -SIGSEGV);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_processor_is_hidden_where_cpuid_can_be_trapped),
        cmocka_unit_test(test_32_bit_calls_do_not_reach_the_kernel),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* `quorate self-check`, on a sound machine and with each kind of problem. */
#include "program.h"

static size_t occurrences(const char *text)
{
    size_t count = 0;
    for (const char *at = output; (at = strstr(at, text)) != NULL; at++) {
        count++;
    }
    return count;
}

static void test_all_checks_repeat_and_leave_no_file(void **state)
{
    (void)state;
    assert_int_equal(quorate("self-check --seeds 1 --json"), 0);
    assert_says("{\"verdict\":\"pass\"");
    assert_int_equal(occurrences("\"result\":\"repeats\""), 7);
    assert_int_equal(shell("ls -A"), 0);
    assert_string_equal(output, "");
}

static void test_nothing_is_claimed_without_etcd(void **state)
{
    (void)state;
    assert_int_equal(shell("PATH=/none %s self-check --seeds 2", QUORATE_BIN), 6);
    assert_says("there is no etcd in PATH");
    assert_says("built-in     repeats");
    assert_int_equal(occurrences("not run\n"), 6);
    assert_says("it is unknown whether runs repeat");
    assert_int_equal(quorate("self-check --on etcd"), 2);
}

/* This etcd has no etcdctl beside it, and the name of each function with a preemption point is
 * changed. */
static void test_missing_parts_are_named(void **state)
{
    (void)state;
    assert_int_equal(
        shell("LC_ALL=C sed -E 's/runtime[.](selectgo|chansend|chanrecv)/Runtime.\\1/g' "
              "<\"$(command -v etcd)\" >etcd && chmod +x etcd"),
        0);
    assert_int_equal(
        shell("QUORATE_NO_FORK=1 %s self-check --seeds 1 --on sim:etcd=etcd", QUORATE_BIN), 6);
    assert_says("preemption   failed\n");
    assert_says("application  not run\n    there is no etcdctl");
    assert_says("forks        failed\n    with seed 1, the run is not forked");
    assert_says("Report it");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_all_checks_repeat_and_leave_no_file),
        cmocka_unit_test(test_nothing_is_claimed_without_etcd),
        cmocka_unit_test(test_missing_parts_are_named),
    };
    return cmocka_run_group_tests(tests, enter_folder, leave_folder);
}

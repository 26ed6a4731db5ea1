/* The line that shows how far a run has come. */
#define _DEFAULT_SOURCE /* for fileno */
#include "progress.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/duration.h"
#include "base/mem.h"
#include "secrets/secrets.h"

static void assert_line(int64_t time_ns, int64_t total_ns, int64_t wall_ns, const char *wanted)
{
    struct mem_pool *pool = mem_pool_new(1 << 20, -1);
    struct buf line;
    buf_init(&line, mem_pool_mem(pool));
    run_meter_add(time_ns, total_ns, wall_ns, &line);
    assert_string_equal(buf_cstr(&line), wanted);
    buf_fini(&line);
    mem_pool_free(pool);
}

static void test_line_has_the_simulated_time_and_the_time_left(void **state)
{
    (void)state;
    assert_line(45 * MIN_NS + 1, 180 * MIN_NS, 10 * SEC_NS,
                " 25% |#####               | 45m0s of 3h0m0s simulated  31s left");
}

static void test_warm_up_and_settle_phase_are_outside_of_the_timeline(void **state)
{
    (void)state;
    assert_line(-5 * SEC_NS, MIN_NS, 2 * SEC_NS,
                "  0% |                    | 0s of 1m0s simulated  ");
    assert_line(MIN_NS + SEC_NS, MIN_NS, 2 * SEC_NS,
                "100% |####################| 1m0s of 1m0s simulated  ");
}

static void test_line_without_a_known_end_has_only_the_simulated_time(void **state)
{
    (void)state;
    assert_line(90 * SEC_NS, INT64_MAX, 2 * SEC_NS, "1m30s simulated");
}

static void assert_part(uint64_t done, int64_t wall_ns, int64_t limit_ns, uint64_t percent)
{
    struct progress_part part =
        progress_limited((struct progress_part){done, 1000}, wall_ns, limit_ns);
    assert_int_equal(part.done * 100 / part.total, percent);
}

static void test_time_limit_counts_if_it_comes_before_the_last_run(void **state)
{
    (void)state;
    assert_part(10, 15 * SEC_NS, 0, 1);
    assert_part(10, 15 * SEC_NS, MIN_NS, 25);
    assert_part(500, 15 * SEC_NS, MIN_NS, 50);
    assert_part(10, 2 * MIN_NS, MIN_NS, 100);
}

static void test_lines_have_no_secrets(void **state)
{
    (void)state;
    char shown[256] = "";
    FILE *file = tmpfile();
    const int saved = dup(STDERR_FILENO);
    secrets_add(slice_str("API_TOKEN"), slice_str("API_TOKEN"), slice_str("Zq7x-token"));
    dup2(fileno(file), STDERR_FILENO);
    progress_write("line Zq7x-token");
    progress_write_below(slice_str("first\nbelow Zq7x-token\n"));
    dup2(saved, STDERR_FILENO);
    close(saved);
    assert_true(pread(fileno(file), shown, sizeof(shown) - 1, 0) > 0);
    assert_int_equal(fclose(file), 0);
    assert_non_null(strstr(shown, "line $API_TOKEN"));
    assert_non_null(strstr(shown, "below $API_TOKEN"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_line_has_the_simulated_time_and_the_time_left),
        cmocka_unit_test(test_warm_up_and_settle_phase_are_outside_of_the_timeline),
        cmocka_unit_test(test_line_without_a_known_end_has_only_the_simulated_time),
        cmocka_unit_test(test_time_limit_counts_if_it_comes_before_the_last_run),
        cmocka_unit_test(test_lines_have_no_secrets),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Which file operations a failpoint with `distinct` counts. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/mem.h"
#include "fault/failpoint.h"

#define COMMIT "wwwsws" /* of bbolt: pages, and then the meta page */

static struct mem_pool *pool;
static struct file_patterns patterns;

static int set_up(void **state)
{
    (void)state;
    pool = mem_pool_new(1 << 20, -1);
    patterns = (struct file_patterns){0};
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    mem_pool_free(pool);
    return 0;
}

/* Returns how many of these writes and syncs count. */
static size_t count(const char *path, const char *ops)
{
    size_t counted = 0;
    for (; *ops != '\0'; ops++) {
        counted += file_patterns_add(&patterns, *ops == 'w' ? FILE_OP_WRITE : FILE_OP_SYNC, path,
                                     mem_pool_mem(pool));
    }
    return counted;
}

static void logs(const char *line)
{
    file_patterns_add_line(&patterns, line, mem_pool_mem(pool));
}

static void test_a_loop_stops_counting_even_if_its_file_has_a_new_number(void **state)
{
    (void)state;
    assert_int_equal(count("wal/0001.wal", "wswsws"), 5);
    assert_int_equal(count("wal/0002.wal", "wswsws"), 0);
}

static void test_a_new_kind_of_line_begins_a_phase(void **state)
{
    (void)state;
    assert_int_equal(count("db", COMMIT), 5);
    logs("compact revision 12 took 3ms");
    assert_int_equal(count("db", COMMIT), 4);
    logs("compact revision 14 took 10ms");
    assert_int_equal(count("db", COMMIT COMMIT), 1);
    logs("finished revision 14");
    assert_int_equal(count("db", COMMIT), 4);
}

static void test_a_new_kind_of_operation_begins_a_phase(void **state)
{
    (void)state;
    (void)count("db", COMMIT COMMIT);
    assert_int_equal(count("db", COMMIT), 0);
    assert_int_equal(count("snapshot", "ws"), 2);
    assert_int_equal(count("db", COMMIT), 4);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(
            test_a_loop_stops_counting_even_if_its_file_has_a_new_number, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_new_kind_of_line_begins_a_phase, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_new_kind_of_operation_begins_a_phase, set_up,
                                        tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

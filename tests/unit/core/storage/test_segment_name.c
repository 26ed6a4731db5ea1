/* A boot that renews the name of the last segment without a copy. */
#include "segmented.h"

#define RENAMING "data/wal/0000000000000001-0000000000000001.wal.renaming"

/* Begins a boot whose last segment has only its first batch, and runs it until the first operation
 * of this kind for the copy has failed on a full disk. */
static void start_without_space_for_a_copy(enum flat_op op)
{
    again(1);
    boot_fresh();
    stop_cleanly();
    start();
    while (m.disk.waiting == 0 || strcmp(m.disk.requests[0].path, SPARE) != 0) {
        assert_true(flat_step(&m.disk));
    }
    m.disk.fail_op = (int)op;
    m.disk.fail_err = ERR_NO_SPACE;
    while (!m.disk.failed) {
        assert_true(flat_step(&m.disk));
    }
}

static void assert_writes_survive_a_power_failure(void)
{
    assert_int_equal(m.status, 0);
    assert_null(flat_find(&m.disk, RENAMING));
    append(2);
    flat_power_off(&m.disk, FLAT_DROP, false);
    boot_again();
    assert_int_equal(m.last, 2);
    stop_cleanly();
}

static void test_a_boot_without_space_for_a_copy_renames_the_segment(void **state)
{
    const enum flat_op ops[] = {FLAT_OPEN, FLAT_WRITE, FLAT_RENAME};
    (void)state;
    for (size_t i = 0; i < sizeof(ops) / sizeof(ops[0]); i++) {
        start_without_space_for_a_copy(ops[i]);
        uint64_t renames = m.disk.counts[FLAT_RENAME];
        flat_settle(&m.disk);
        assert_int_equal(m.disk.counts[FLAT_RENAME], renames + 2);
        assert_null(flat_find(&m.disk, SPARE));
        assert_writes_survive_a_power_failure();
    }
}

static void test_a_crash_or_error_at_any_step_of_the_renaming_keeps_the_segment(void **state)
{
    enum {
        CRASH,
        POWER_KEEPS,
        POWER_DROPS,
        DISK_ERROR,
        END_COUNT
    };
    int temporary_names = 0;
    bool finished = false;
    (void)state;
    for (int steps = 0; !finished; steps++) {
        for (int end = 0; end < END_COUNT; end++) {
            start_without_space_for_a_copy(FLAT_WRITE);
            for (int i = 0; i < steps; i++) {
                assert_true(flat_step(&m.disk));
            }
            finished = m.status == 0;
            if (end == DISK_ERROR) {
                m.disk.fail_at = m.disk.performed + 1;
                m.disk.fail_err = ERR_IO;
                flat_settle(&m.disk);
                m.disk.fail_at = 0;
                stop_cleanly();
            } else if (end == CRASH) {
                flat_kill(&m.disk);
            } else {
                flat_power_off(&m.disk, end == POWER_KEEPS ? FLAT_KEEP : FLAT_DROP, false);
            }
            temporary_names += flat_find(&m.disk, RENAMING) != NULL;
            boot_again();
            assert_int_equal(m.boot, 3);
            assert_writes_survive_a_power_failure();
        }
    }
    assert_int_equal(temporary_names, 3);
}

static void test_a_temporary_name_does_not_replace_the_segment(void **state)
{
    (void)state;
    boot_fresh();
    stop_cleanly();
    flat_put(&m.disk, RENAMING, slice_str("outdated"));
    boot_again();
    assert_writes_survive_a_power_failure();
}

static void test_a_boot_renames_the_segment_if_the_spare_cannot_be_removed(void **state)
{
    (void)state;
    boot_fresh();
    stop_cleanly();
    boot_again();
    stop_cleanly();
    flat_put(&m.disk, SPARE, slice_str("kept"));
    uint64_t renames = m.disk.counts[FLAT_RENAME];
    m.disk.fail_op = FLAT_REMOVE;
    m.disk.fail_err = ERR_IO;
    boot_again();
    assert_int_equal(m.disk.counts[FLAT_RENAME], renames + 2);
    assert_int_equal(flat_find(&m.disk, SPARE)->now.len, 4);
    assert_writes_survive_a_power_failure();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        unit(test_a_boot_without_space_for_a_copy_renames_the_segment),
        unit(test_a_crash_or_error_at_any_step_of_the_renaming_keeps_the_segment),
        unit(test_a_temporary_name_does_not_replace_the_segment),
        unit(test_a_boot_renames_the_segment_if_the_spare_cannot_be_removed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* What an unmodified program sees of each fault of its disk, in reads and in a mapped file. */
#include <signal.h>

#include "guest.h"

#define SYNCED "create file, write 0123456789, sync"

static void lose_all_unsynced(struct guest *guest)
{
    (void)guest_fault(guest, (struct disk_fault){.kind = DISK_FAULT_POWER,
                                                 .drop_ppm = 1000000,
                                                 .name_drop_ppm = 1000000});
    guest_power_cycle(guest);
}

enum {
    KEPT = 1,
    DROPPED = 2,
    TORN = 4
};

/* Returns what a power failure after `wait_ns` does to a write to a mapped file, with any of 12
 * seeds. The fault begins after the write, and the `last` step a second later. */
static unsigned fates(const char *last, int64_t wait_ns, const struct disk_fault *fault)
{
    unsigned seen = 0;
    for (uint64_t seed = 1; seed <= 12; seed++) {
        struct guest guest = guest_new(GUEST_STEPS, seed);
        struct buf steps = {.mem = world_mem(guest.world)};
        buf_printf(&steps, "create file, fill a, sync, map, seek 0, fill b, sectors, sleep 1, %s",
                   last);
        guest_start(&guest, buf_cstr(&steps));
        assert_string_equal(guest_wait(&guest, SEC_NS / 2), "bbbbbbbbbbbbbbbb\n");
        if (fault != NULL) {
            (void)guest_fault(&guest, *fault);
        }
        (void)guest_wait(&guest, wait_ns);
        guest_power_cycle(&guest);
        disk_heal(guest.disk);
        const char *sectors = guest_run(&guest, "open file, map, sectors");
        assert_int_equal(strspn(sectors, "ab"), 16);
        seen |= strchr(sectors, 'a') == NULL ? KEPT : strchr(sectors, 'b') == NULL ? DROPPED : TORN;
        guest_free(&guest);
    }
    return seen;
}

static void test_a_power_failure_keeps_drops_or_tears_writes_to_a_mapped_file(void **state)
{
    const struct disk_fault stall = {.kind = DISK_FAULT_STALL};
    (void)state;
    assert_int_equal(fates("sync", SEC_NS, &stall), KEPT | DROPPED | TORN);
    assert_int_equal(fates("sleep 99", 31 * SEC_NS, NULL), KEPT | DROPPED | TORN);
}

static void test_a_power_failure_drops_cached_writes_unless_a_fault_has_shares(void **state)
{
    const struct disk_fault tear = {.kind = DISK_FAULT_POWER, .tear_ppm = 1000000};
    (void)state;
    assert_int_equal(fates("sleep 99", 29 * SEC_NS, NULL), DROPPED);
    assert_int_equal(fates("sleep 99", SEC_NS, &tear), TORN);
}

static void test_a_crash_keeps_unsynced_writes(void **state)
{
    struct guest *guest = *state;
    guest_start(guest, "create file, write unsynced, sleep 9");
    (void)guest_wait(guest, SEC_NS);
    node_crash(guest->node);
    assert_string_equal(guest_run(guest, "open file, read 99"), "unsynced\n");
}

static void test_a_sync_makes_the_names_on_the_path_durable_but_no_later_ones(void **state)
{
    (void)guest_run(*state,
                    "mkdir a, mkdir a/b, create a/b/log, write text, sync, mkdir later, sync");
    lose_all_unsynced(*state);
    assert_string_equal(guest_run(*state, "open a/b/log, read 99, list /"), "text\n. .. a \n");
}

static void test_a_rename_needs_a_sync(void **state)
{
    (void)guest_run(*state, SYNCED ", rename lost");
    lose_all_unsynced(*state);
    assert_string_equal(guest_run(*state, "list /, rename kept, open /, sync"), ". .. file \n");
    lose_all_unsynced(*state);
    assert_string_equal(guest_run(*state, "list /"), ". .. kept \n");
}

static void test_a_power_failure_keeps_changes_of_names_in_their_order(void **state)
{
    unsigned lengths = 0;
    (void)state;
    for (uint64_t seed = 1; seed <= 10; seed++) {
        struct guest guest = guest_new(GUEST_STEPS, seed);
        (void)guest_run(&guest, "mkdir a, mkdir b, mkdir c, mkdir d");
        guest_power_cycle(&guest);
        const char *names = guest_run(&guest, "list /");
        assert_memory_equal(names, ". .. a b c d ", strlen(names) - 1);
        lengths |= 1U << strlen(names);
        guest_free(&guest);
    }
    assert_true(__builtin_popcount(lengths) > 1);
}

static void test_the_process_crashes_at_the_nth_sync_of_a_renamed_file(void **state)
{
    struct guest *guest = *state;
    guest_start(guest, SYNCED ", rename db, sync, read 1, sync, read 2");
    node_crash_at_sync(guest->node, "db", 2);
    assert_string_equal(guest_wait(guest, SEC_NS), "0\n");
    assert_int_equal(node_state(guest->node), NODE_CRASHED);
}

static void test_a_failed_sync_leaves_the_write_in_the_mapping_until_a_power_failure(void **state)
{
    struct guest *guest = *state;
    (void)guest_run(guest, SYNCED);
    disk_fail(guest->disk, DISK_SYNC, 1, ERR_IO, NULL);
    assert_string_equal(guest_run(guest, "create file, map, write new, peek 4, sync, peek 4, sync"),
                        "new3\nsync: Input/output error\nnew3\n");
    assert_string_equal(guest_run(guest, "open file, sync, read 4"), "new3\n");
    guest_power_cycle(guest);
    assert_string_equal(guest_run(guest, "open file, read 4"), "0123\n");
}

static void test_each_operation_can_fail(void **state)
{
    static const struct {
        enum disk_op op;
        const char *step;
    } failures[] = {{DISK_OPEN, "open file"},      {DISK_WRITE, "write x"},
                    {DISK_READ, "read 1"},         {DISK_ALLOCATE, "allocate 99"},
                    {DISK_RENAME, "rename other"}, {DISK_REMOVE, "unlink file"},
                    {DISK_MAKE_DIR, "mkdir dir"},  {DISK_SYNC_DIR, "open /, sync"},
                    {DISK_STAT, "stat file"}};
    struct guest *guest = *state;
    for (size_t i = 0; i < sizeof(failures) / sizeof(failures[0]); i++) {
        struct buf steps = {.mem = world_mem(guest->world)};
        buf_printf(&steps, "create file, sleep 1, %s", failures[i].step);
        guest_start(guest, buf_cstr(&steps));
        (void)guest_wait(guest, SEC_NS / 2);
        disk_fail(guest->disk, failures[i].op, 1, ERR_IO, NULL);
        assert_non_null(strstr(guest_wait(guest, SEC_NS), ": Input/output error\n"));
    }
}

static void test_allocated_space_counts_on_a_full_disk(void **state)
{
    (void)guest_fault(*state, (struct disk_fault){.kind = DISK_FAULT_FULL, .bytes = 64000000});
    assert_string_equal(
        guest_run(*state, "create log, allocate 64000000, fill a, create other, write x"),
        "write: No space left on device\n");
    (void)guest_fault(*state, (struct disk_fault){.kind = DISK_FAULT_COPY});
    assert_string_equal(guest_run(*state, "create log, write x, unlink log"),
                        "write: No space left on device\n");
    assert_string_equal(guest_run(*state, "open /, sync, create other, write x"), "");
}

static void test_allocated_space_costs_no_memory_also_in_an_image(void **state)
{
    struct guest *guest = *state;
    (void)guest_run(guest, SYNCED ", allocate 640000000, map, sync");
    (void)guest_fault(guest, (struct disk_fault){.kind = DISK_FAULT_STALE});
    struct disk_image *image = disk_save(guest->disk);
    disk_heal(guest->disk);
    disk_load(guest->disk, image);
    disk_image_free(image);
    assert_true(world_mem(guest->world)->bytes_peak < 4 << 20);
    guest_power_cycle(guest);
    assert_string_equal(guest_run(guest, "open file, read 12"), "0123456789__\n");
}

static void test_a_slow_disk_delays_syncs_but_not_buffered_writes(void **state)
{
    (void)guest_fault(*state, (struct disk_fault){.kind = DISK_FAULT_SLOW,
                                                  .low_ns = 300 * MS_NS,
                                                  .high_ns = 300 * MS_NS});
    assert_string_equal(guest_run(*state, "time, create file, fill a, time, sync, time"),
                        "000ms\n300ms\n");
    (void)guest_fault(*state, (struct disk_fault){.kind = DISK_FAULT_RATE, .bytes = 8192});
    assert_string_equal(guest_run(*state, "create file, time, fill a, time"), "1000ms\n");
}

static void test_a_small_write_takes_microseconds(void **state)
{
    struct guest *guest = *state;
    guest_start(guest, "create file, sleep 1, append 1000");
    (void)guest_wait(guest, SEC_NS + 100 * MS_NS);
    assert_int_equal(disk_counts(guest->disk)->requests[DISK_WRITE], 1000);
}

static void test_a_stalled_disk_holds_calls_until_the_fault_ends(void **state)
{
    struct guest *guest = *state;
    disk_stall(guest->disk, true);
    guest_start(guest, SYNCED ", read 3");
    assert_string_equal(guest_wait(guest, 30 * SEC_NS), "");
    disk_stall(guest->disk, false);
    assert_string_equal(guest_wait(guest, SEC_NS), "012\n");
}

static void test_corruption_shows_in_the_mapping_and_spares_allocated_space(void **state)
{
    struct guest *guest = *state;
    guest_start(guest, SYNCED ", allocate 64000000, sync, map, sleep 2, peek 10, read 10");
    (void)guest_wait(guest, SEC_NS);
    (void)guest_fault(guest, (struct disk_fault){.kind = DISK_FAULT_CORRUPT,
                                                 .bytes = 1,
                                                 .offset = DISK_ANYWHERE,
                                                 .below = DISK_ANYWHERE});
    const char *lines = guest_wait(guest, 9 * SEC_NS);
    assert_memory_not_equal(lines, "0123456789\n", 11);
    assert_memory_equal(lines, lines + 11, 11);
    disk_heal(guest->disk);
    assert_string_equal(guest_run(guest, "open file, map, peek 10"), "0123456789\n");
}

static void test_reads_are_short_flipped_or_old(void **state)
{
    struct guest *guest = *state;
    (void)guest_run(guest, SYNCED);
    (void)guest_fault(guest, (struct disk_fault){.kind = DISK_FAULT_FLIP, .bytes = 1, .count = 1});
    assert_string_not_equal(guest_run(guest, "open file, read 10"), "0123456789\n");
    (void)guest_fault(guest, (struct disk_fault){.kind = DISK_FAULT_STALE, .count = 1});
    assert_string_equal(guest_run(guest, "create file, write new, read 4, read 4"), "0123\nnew3\n");
    (void)guest_fault(guest, (struct disk_fault){.kind = DISK_FAULT_SHORT});
    assert_in_range(strlen(guest_run(guest, "create file, fill a, read 8192")), 2, 8192);
}

static void test_a_false_sync_loses_the_write_and_the_name(void **state)
{
    (void)guest_fault(*state, (struct disk_fault){.kind = DISK_FAULT_FALSE_SYNC});
    (void)guest_run(*state, SYNCED);
    lose_all_unsynced(*state);
    assert_string_equal(guest_run(*state, "list /, " SYNCED), ". .. \n");
    disk_heal(((struct guest *)*state)->disk);
    lose_all_unsynced(*state);
    assert_string_equal(guest_run(*state, "open file, read 3"), "012\n");
}

static void test_a_misdirected_write_is_missing_for_the_next_process(void **state)
{
    (void)guest_run(*state, SYNCED);
    (void)guest_fault(*state, (struct disk_fault){.kind = DISK_FAULT_MISDIRECT, .count = 1});
    assert_string_equal(guest_run(*state, "create file, map, seek 6, write new, sync, peek 10"),
                        "012345new9\n");
    assert_string_equal(guest_run(*state, "open file, map, peek 10") + 3, "3456789\n");
}

static void test_an_access_beyond_a_mapped_file_is_a_bus_error(void **state)
{
    struct guest *guest = *state;
    guest_start(guest, SYNCED ", map, sectors");
    (void)guest_wait(guest, SEC_NS);
    assert_int_equal(node_exit_code(guest->node), -SIGBUS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_power_failure_keeps_drops_or_tears_writes_to_a_mapped_file),
        cmocka_unit_test(test_a_power_failure_drops_cached_writes_unless_a_fault_has_shares),
        CASE(test_a_crash_keeps_unsynced_writes),
        CASE(test_a_sync_makes_the_names_on_the_path_durable_but_no_later_ones),
        CASE(test_a_rename_needs_a_sync),
        cmocka_unit_test(test_a_power_failure_keeps_changes_of_names_in_their_order),
        CASE(test_the_process_crashes_at_the_nth_sync_of_a_renamed_file),
        CASE(test_a_failed_sync_leaves_the_write_in_the_mapping_until_a_power_failure),
        CASE(test_each_operation_can_fail),
        CASE(test_allocated_space_counts_on_a_full_disk),
        CASE(test_allocated_space_costs_no_memory_also_in_an_image),
        CASE(test_a_slow_disk_delays_syncs_but_not_buffered_writes),
        CASE(test_a_small_write_takes_microseconds),
        CASE(test_a_stalled_disk_holds_calls_until_the_fault_ends),
        CASE(test_corruption_shows_in_the_mapping_and_spares_allocated_space),
        CASE(test_reads_are_short_flipped_or_old),
        CASE(test_a_false_sync_loses_the_write_and_the_name),
        CASE(test_a_misdirected_write_is_missing_for_the_next_process),
        CASE(test_an_access_beyond_a_mapped_file_is_a_bus_error),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

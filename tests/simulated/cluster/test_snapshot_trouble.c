/* Disk errors while a snapshot is written or read. No acknowledged write is lost, the member keeps
 * running, and a slow follower catches up as soon as an intact snapshot exists. */
/* clang-format off */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>
/* clang-format on */

#include "base/duration.h"
#include "base/fmt.h"
#include "disk/fault.h"
#include "snapshots.h"
#include "support/passed.h"

#define SEEDS 5

/* A snapshot that cannot be written only costs space, because the log keeps growing. After a power
 * failure the member still has the whole log. */
static void test_failed_snapshot_is_retried(void **state)
{
    static const enum disk_op ops[] = {DISK_OPEN, DISK_WRITE, DISK_SYNC, DISK_CLOSE, DISK_RENAME};
    (void)state;
    for (size_t i = 0; i < sizeof(ops) / sizeof(ops[0]); i++) {
        struct snapshots s;
        struct passed passed;
        snapshots_setup(&s, i + 1);
        size_t leader = s.cluster.leader;
        struct disk *disk = host_disk(s.cluster.members[leader].host);
        passed_begin(&passed, s.cluster.world, "server.snapshot_not_taken");
        disk_fail(disk, ops[i], DISK_FOR_EVER, ERR_IO, "writing.tmp");
        snapshots_put(&s);
        assert_true(passed.count > 0);
        assert_int_equal(s.taken[leader], 0);
        host_power_off(s.cluster.members[leader].host);
        sim_member_start(&s.cluster, leader);
        snapshots_agree(&s);
        assert_int_equal(s.restored[leader], 0);
        snapshots_expect_all(&s, i + 1);
        disk_heal(disk);
        snapshots_put(&s);
        assert_true(s.taken[leader] > 0);
        snapshots_agree(&s);
        snapshots_expect_all(&s, i + 1);
        snapshots_teardown(&s);
    }
}

/* The leader cannot open its snapshot for a while. Meanwhile it takes another one, and sends that
 * as soon as it can. */
static void test_a_snapshot_that_cannot_be_opened_is_replaced(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct snapshots s;
        struct passed passed;
        snapshots_setup(&s, seed);
        size_t i = snapshots_leave_behind(&s);
        passed_begin(&passed, s.cluster.world, "server.snapshot_not_sent");
        disk_fail(host_disk(s.cluster.members[s.cluster.leader].host), DISK_OPEN, 3, ERR_IO,
                  ".snap");
        sim_member_start(&s.cluster, i);
        snapshots_agree(&s);
        assert_in_range(passed.count, 1, 3);
        assert_int_equal(s.installed[i], 1);
        snapshots_expect_all(&s, seed);
        snapshots_teardown(&s);
    }
}

/* Corrupts eight bytes of the leader's newest snapshot. */
static void corrupt_newest(struct snapshots *s, uint64_t offset)
{
    char name[32];
    size_t leader = s->cluster.leader;
    fmt(name, sizeof(name), "%016llx.snap", (unsigned long long)s->newest[leader]);
    const struct disk_fault rot = {.kind = DISK_FAULT_CORRUPT,
                                   .file = name,
                                   .count = 1,
                                   .bytes = 8,
                                   .offset = offset,
                                   .below = DISK_ANYWHERE};
    assert_int_not_equal(disk_fault_add(host_disk(s->cluster.members[leader].host), &rot), 0);
}

/* The newest snapshot of the leader is corrupt: at its beginning, where the leader notices it, or
 * in the middle, where the receiver does. The leader takes another one at once, also if nothing was
 * written since, and the follower gets that. Afterwards the leader can restart. */
static void test_corrupt_snapshot_is_replaced_at_once(void **state)
{
    static const struct {
        uint64_t offset;
        const char *probe;
    } places[] = {{16, "server.snapshot_not_sent"}, {200000, "server.snapshot_not_received"}};
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct snapshots s;
        struct passed passed;
        snapshots_setup(&s, seed);
        size_t i = snapshots_leave_behind(&s);
        size_t leader = s.cluster.leader;
        unsigned taken = s.taken[leader];
        corrupt_newest(&s, places[seed % 2].offset);
        passed_begin(&passed, s.cluster.world, places[seed % 2].probe);
        sim_member_start(&s.cluster, i);
        sim_run_until(&s.cluster, sim_now_ns(&s.cluster) + 3 * SEC_NS);
        assert_int_equal(passed.count, 1);
        assert_int_equal(s.taken[leader], taken + 1);
        assert_int_equal(s.installed[i], 1);
        assert_int_equal(s.cluster.leader, leader);
        host_power_off(s.cluster.members[leader].host);
        sim_member_start(&s.cluster, leader);
        snapshots_agree(&s);
        snapshots_expect_all(&s, seed);
        snapshots_teardown(&s);
    }
}

/* The leader's newest snapshot is corrupt, and its disk is full. The leader tries to take another
 * one every ten seconds, and the follower gets it when there is space again. */
static void test_corrupt_snapshot_is_replaced_when_there_is_space(void **state)
{
    struct snapshots s;
    struct passed passed;
    (void)state;
    snapshots_setup(&s, 1);
    size_t i = snapshots_leave_behind(&s);
    struct disk *disk = host_disk(s.cluster.members[s.cluster.leader].host);
    corrupt_newest(&s, 16);
    disk_fail(disk, DISK_WRITE, 3, ERR_NO_SPACE, "writing.tmp");
    passed_begin(&passed, s.cluster.world, "server.snapshot_not_taken");
    sim_member_start(&s.cluster, i);
    sim_run_until(&s.cluster, sim_now_ns(&s.cluster) + 25 * SEC_NS);
    assert_int_equal(passed.count, 3);
    assert_int_equal(s.installed[i], 0);
    snapshots_agree(&s);
    assert_int_equal(s.installed[i], 1);
    snapshots_expect_all(&s, 1);
    snapshots_teardown(&s);
}

/* One read of the snapshot file fails while the leader sends it. The transfer is slow, so that the
 * failure can hit any read. */
static void test_a_snapshot_that_cannot_be_read_is_offered_again(void **state)
{
    static const struct disk_fault slow = {.kind = DISK_FAULT_SLOW,
                                           .file = ".snap",
                                           .count = DISK_FOR_EVER,
                                           .low_ns = 20 * MS_NS,
                                           .high_ns = 20 * MS_NS};
    unsigned failed = 0;
    (void)state;
    for (int64_t at_ns = 0; at_ns < 250 * MS_NS; at_ns += 10 * MS_NS) {
        struct snapshots s;
        struct passed passed;
        snapshots_setup(&s, 1);
        size_t i = snapshots_leave_behind(&s);
        struct disk *disk = host_disk(s.cluster.members[s.cluster.leader].host);
        passed_begin(&passed, s.cluster.world, "server.snapshot_not_read");
        disk_fault_add(disk, &slow);
        sim_member_start(&s.cluster, i);
        sim_run_until(&s.cluster, sim_now_ns(&s.cluster) + at_ns);
        disk_fail(disk, DISK_READ, 1, ERR_IO, ".snap");
        snapshots_agree(&s);
        assert_int_equal(s.installed[i], 1);
        failed += passed.count;
        snapshots_expect_all(&s, 1);
        snapshots_teardown(&s);
    }
    assert_true(failed > 0);
}

/* A member that is slowly writing its own snapshot receives a newer one. It discards its own, keeps
 * the newer one, and takes its next snapshot as usual. */
static void test_received_snapshot_replaces_an_unfinished_one(void **state)
{
    static const struct disk_fault slow = {.kind = DISK_FAULT_SLOW,
                                           .file = "writing.tmp",
                                           .count = DISK_FOR_EVER,
                                           .low_ns = 6 * SEC_NS,
                                           .high_ns = 9 * SEC_NS};
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct snapshots s;
        struct passed passed;
        snapshots_setup(&s, seed);
        size_t i = snapshots_follower(&s);
        struct disk *disk = host_disk(s.cluster.members[i].host);
        disk_fault_add(disk, &slow);
        snapshots_put(&s);
        assert_int_equal(s.taken[i], 0);
        snapshots_isolate(&s, i, true);
        snapshots_put(&s);
        snapshots_isolate(&s, i, false);
        passed_begin(&passed, s.cluster.world, "server.snapshot_outrun");
        snapshots_agree(&s);
        assert_int_equal(s.installed[i], 1);
        assert_int_equal(passed.count, 1);
        /* The file of the discarded snapshot is removed eventually. */
        sim_run_until(&s.cluster, sim_now_ns(&s.cluster) + 40 * SEC_NS);
        assert_int_equal(s.taken[i], 0);
        disk_heal(disk);
        snapshots_put(&s);
        assert_true(s.taken[i] > 0);
        host_power_off(s.cluster.members[i].host);
        sim_member_start(&s.cluster, i);
        snapshots_agree(&s);
        assert_int_equal(s.restored[i], 1);
        snapshots_expect_all(&s, seed);
        snapshots_teardown(&s);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_failed_snapshot_is_retried),
        cmocka_unit_test(test_a_snapshot_that_cannot_be_opened_is_replaced),
        cmocka_unit_test(test_corrupt_snapshot_is_replaced_at_once),
        cmocka_unit_test(test_corrupt_snapshot_is_replaced_when_there_is_space),
        cmocka_unit_test(test_a_snapshot_that_cannot_be_read_is_offered_again),
        cmocka_unit_test(test_received_snapshot_replaces_an_unfinished_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

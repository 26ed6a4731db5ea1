/* Disk faults in a run: which ones the disk budget skips, their messages, and when they end. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/duration.h"
#include "host/host.h"
#include "run.h"
#include "simulated/simulated.h"

struct fixture {
    struct mem_pool *pool;
    struct scenario *s;
    struct run *run;
    struct buf told;
};

#define HEAD                                                                            \
    "version: 2\nscenario: t\nmembers: [n1, n2, n3]\nleader: n1\nprobe: {put: 100ms}\n" \
    "until: 10s\n"

static void play(struct fixture *f, const char *text)
{
    size_t count = 0;
    struct run_options options = run_options_default(1);
    *f = (struct fixture){.pool = mem_pool_new(1 << 24, -1)};
    buf_init(&f->told, mem_pool_mem(f->pool));
    int rv = scenario_parse(slice_str(text), "t.yaml", &f->s, &f->told, &count);
    if (rv != 0) {
        print_error("%s", buf_cstr(&f->told));
    }
    assert_int_equal(rv, 0);
    f->run = run_new(f->s, &options);
    run_go(f->run);
    run_tell(f->run, "test", true, &f->told);
}

static void teardown(struct fixture *f)
{
    run_free(f->run);
    scenario_free(f->s);
    mem_pool_free(f->pool);
}

static bool was_told(struct fixture *f, const char *words)
{
    return strstr(buf_cstr(&f->told), words) != NULL;
}

static void expect_verdict(struct fixture *f, enum verdict verdict)
{
    if (run_summary(f->run).verdict != verdict) {
        print_error("%s\n", buf_cstr(&f->told));
    }
    assert_int_equal(run_summary(f->run).verdict, verdict);
}

static void test_recurring_damage_beyond_the_budget_is_skipped(void **state)
{
    struct fixture f;
    (void)state;
    play(&f, HEAD "settle: none\ntimeline:\n"
                  "  - {every: 2s, disk: {member: [n1, n2, n3], rot: {file: wal}}}\n");
    expect_verdict(&f, VERDICT_PASS);
    assert_true(was_told(&f, "charged: n2, n3 still hold every committed entry"));
    assert_true(was_told(&f, "skipped: n3 still holds every committed entry without n2"));
    assert_false(was_told(&f, "beyond the disk budget"));
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(disk_is_sound(host_disk(simulated_host(f.run->timeline->members[i].host))),
                         i > 0);
    }
    teardown(&f);
}

/* The leader reads the corrupt entries for a follower that was away, and then writes to the same
 * file. So the end of the fault does not repair them, and the leader rightly refuses to start. */
static void test_damage_that_a_running_member_has_read_explains_its_end(void **state)
{
    struct fixture f;
    (void)state;
    play(&f, HEAD
         "flags: {log-memory-bytes: 1}\nsettle: none\ntimeline:\n"
         "  - {at: 1s, power-off: n3, for: 2s}\n"
         "  - {at: 2s, disk: {member: n1, rot: {file: wal, offset: 600, bytes: 200}}, for: 3s}\n"
         "  - {at: 6s, crash: n1, for: 1s}\n");
    expect_verdict(&f, VERDICT_PASS);
    assert_true(was_told(&f, "data is corrupt"));
    teardown(&f);
}

/* The forced member has all committed entries of its own epoch, but not those of n2 and n3. */
static void test_recurring_damage_skips_members_of_another_epoch(void **state)
{
    struct fixture f;
    (void)state;
    play(&f,
         HEAD "timeline:\n  - {at: 1s, partition: {isolate: n1}, keep: clients}\n  - {stop: n1}\n"
              "  - {start: {member: n1, flags: {force-new-cluster: true}}, "
              "expect: {lost: '>= 0'}}\n"
              "  - {every: 5s, disk: {member: [n2, n3], lie: true, drop: 100%}}\n"
              "  - {at: 7s, power-off: [n2, n3], for: 500ms}\n");
    expect_verdict(&f, VERDICT_PASS);
    assert_true(was_told(&f, "skipped: it belongs to another cluster epoch"));
    teardown(&f);
}

static void test_without_a_budget_nothing_is_skipped(void **state)
{
    struct fixture f;
    (void)state;
    play(&f, HEAD "budget: none\nsettle: none\ntimeline:\n"
                  "  - {every: 2s, disk: {member: [n1, n2, n3], rot: {file: wal}}}\n");
    expect_verdict(&f, VERDICT_PASS); /* the members never read the corrupt bytes */
    assert_false(was_told(&f, "skipped"));
    assert_true(was_told(&f, "beyond the disk budget: n3 still holds every"));
    assert_true(f.run->timeline->beyond_budget);
    for (size_t i = 0; i < 3; i++) {
        assert_false(disk_is_sound(host_disk(simulated_host(f.run->timeline->members[i].host))));
    }
    teardown(&f);
}

static void test_single_damage_beyond_the_budget_is_not_skipped(void **state)
{
    struct fixture f;
    (void)state;
    play(&f, HEAD "settle: none\ntimeline:\n"
                  "  - {at: 1s, disk: {member: n1, rot: {file: wal}}, for: 8s}\n"
                  "  - {at: 2s, disk: {member: n2, rot: {file: wal}}, for: 2s}\n");
    expect_verdict(&f, VERDICT_PASS);
    assert_true(was_told(&f, "charged: n2, n3 still hold every committed"));
    assert_true(was_told(&f, "beyond the disk budget: n3 still holds every"));
    for (size_t i = 0; i < 3; i++) {
        assert_true(disk_is_well(host_disk(simulated_host(
            f.run->timeline->members[i].host)))); /* the fault has ended after the time in `for` */
    }
    teardown(&f);
}

static void test_false_syncs_keep_data_that_no_quorum_has(void **state)
{
    struct fixture f;
    (void)state;
    play(&f, HEAD "timeline:\n"
                  "  - {at: 1s, disk: {member: n1, lie: true, drop: 100%}}\n"
                  "  - {at: 3s, power-off: n3}\n"
                  "  - {at: 6s, power-off: n1, for: 500ms}\n"
                  "  - {at: 7s, start: n3}\n");
    expect_verdict(&f, VERDICT_PASS);
    assert_true(was_told(&f, "data loss skipped to stay within the disk budget: n2"));
    assert_int_equal(
        disk_counts(host_disk(simulated_host(f.run->timeline->members[0].host)))->false_syncs_lost,
        0);
    assert_true(
        disk_counts(host_disk(simulated_host(f.run->timeline->members[0].host)))->false_syncs > 10);
    teardown(&f);
}

static void test_false_syncs_lose_data_that_the_others_have(void **state)
{
    struct fixture f;
    (void)state;
    play(&f, HEAD "timeline:\n"
                  "  - {at: 1s, disk: {member: n3, lie: true, drop: 100%}}\n"
                  "  - {at: 6s, power-off: n3, for: 500ms}\n");
    expect_verdict(&f, VERDICT_PASS);
    assert_true(
        disk_counts(host_disk(simulated_host(f.run->timeline->members[2].host)))->false_syncs_lost >
        0);
    assert_true(f.run->timeline->members[2].view->lacks_writes);
    teardown(&f);
}

static void test_corruption_without_a_matching_file_is_unmet(void **state)
{
    struct fixture f;
    (void)state;
    play(&f, HEAD "timeline:\n  - {at: 1s, disk: {member: n1, rot: {file: nothing-like-it}}}\n");
    expect_verdict(&f, VERDICT_UNMET);
    assert_true(was_told(&f, "t.yaml:8:38: step 1 found no bytes to corrupt: n1 has no 1 durable"));
    teardown(&f);
}

static void test_reads_may_succeed_while_disks_are_stalled(void **state)
{
    struct fixture f;
    (void)state;
    play(&f, "version: 2\nscenario: t\nmembers: [n1, n2, n3]\nleader: n1\n"
             "probe: {put: 200ms, get: 100ms}\nuntil: 8s\ntimeline:\n"
             "  - {at: 2s, disk: {member: [n2, n3], stall: true}, for: 600ms}\n"
             "expect:\n  - {during: 2.1s .. 2.6s, linearizable-reads: must, writes: cannot}\n");
    assert_false(was_told(&f, "acknowledged although the cluster had no quorum or no leader"));
    assert_true(was_told(&f, "oracle   writes cannot succeed"));
    teardown(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_recurring_damage_beyond_the_budget_is_skipped),
        cmocka_unit_test(test_damage_that_a_running_member_has_read_explains_its_end),
        cmocka_unit_test(test_recurring_damage_skips_members_of_another_epoch),
        cmocka_unit_test(test_without_a_budget_nothing_is_skipped),
        cmocka_unit_test(test_single_damage_beyond_the_budget_is_not_skipped),
        cmocka_unit_test(test_false_syncs_keep_data_that_no_quorum_has),
        cmocka_unit_test(test_false_syncs_lose_data_that_the_others_have),
        cmocka_unit_test(test_corruption_without_a_matching_file_is_unmet),
        cmocka_unit_test(test_reads_may_succeed_while_disks_are_stalled),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Measures faults from outside, and compares their sizes with what the scenario says. */
#include "support/told.h"

#include "base/fmt.h"
#include "disk/disk.h"

#define HEAD                                                                        \
    "version: 2\nscenario: t\nmembers: [n1, n2]\nleader: n1\nsettle: none\nflags: " \
    "{election-timeout: 5000}\n"
/* The network and the disks need less than this for a put without faults. */
#define USUAL_MS 20

/* Returns how long a put to the leader takes if it is sent 1 s after the fault has begun. It needs
 * one round trip to the follower, and there one write and one sync. No wait for a
 * retransmission adds to the length of the fault. */
static int64_t put_ms(const char *fault, const char *bytes)
{
    struct fixture f;
    char text[512];
    fmt(text, sizeof(text),
        HEAD "load: {clients: 1, endpoints: [n1], requests: [{at: 0s, client: 1, put: 1}, {at: 2s, "
             "client: 1, put: 1, bytes: %s}]}\ntimeline: [{at: 1s, %s}]\nuntil: 6s\n"
             "machines: {tcp-backoff: false}\n",
        bytes, fault);
    setup(&f, text, false);
    go(&f);
    const struct op *put = &f.run->journal->ops.items[1];
    assert_int_equal(put->outcome, LOAD_OK);
    int64_t ms = (put->return_ns - put->call_ns) / MS_NS;
    teardown(&f);
    return ms;
}

static void assert_put_takes(const char *fault, const char *bytes, int64_t least_ms,
                             int64_t most_ms)
{
    int64_t ms = put_ms(fault, bytes);
    if (ms < least_ms || ms > most_ms + USUAL_MS) {
        fail_msg("with `%s`, a put takes %lld ms", fault, (long long)ms);
    }
}

static void test_a_delay_counts_once_in_each_direction(void **state)
{
    (void)state;
    assert_put_takes("link: n1 -> n2, delay: 100ms", "20", 100, 100);
    assert_put_takes("link: n2 -> n1, delay: 100ms", "20", 100, 100);
    assert_put_takes("link: n1 <-> n2, delay: 100ms", "20", 200, 200);
    assert_put_takes("link: all -> all, delay: 100ms", "20", 200, 200);
    assert_put_takes("link: all <-> all, delay: 100ms", "20", 200, 200);
    assert_put_takes("link: n1 <-> all, delay: 100ms", "20", 200, 200);
    assert_put_takes("link: all <-> n2, delay: 100ms", "20", 200, 200);
    assert_put_takes("link: all <-> all, clients: true, delay: 100ms", "20", 200, 200);
}

static void test_rates_limit_the_bytes_per_second(void **state)
{
    (void)state;
    assert_put_takes("link: n1 -> n2, rate: 100KiB/s", "51200", 500, 500);
    assert_put_takes("link: all <-> all, rate: 100KiB/s", "51200", 500, 500);
    assert_put_takes("disk: {member: n2, rate: 100KiB/s}", "51200", 500, 540);
}

static void test_slow_disks_and_processors_add_their_time(void **state)
{
    (void)state;
    assert_put_takes("disk: {member: n2, slow: 100ms}", "20", 200, 200);
    /* The follower needs three turns, and may be busy before each. */
    assert_put_takes("cpu: {member: n2, slow: 200ms}", "20", USUAL_MS, 600);
}

static void test_faults_last_as_long_as_their_steps_say(void **state)
{
    (void)state;
    assert_put_takes("pause: n2, for: 1500ms", "20", 500, 500);
    assert_put_takes("disk: {member: n2, stall: true}, for: 1500ms", "20", 500, 500);
    /* After these, the leader has to dial again or to send its next heartbeat. */
    assert_put_takes("link: n1 -> n2, hang: true, for: 1500ms", "20", 500, 900);
    assert_put_takes("partition: {isolate: n2}, for: 1500ms", "20", 500, 900);
    assert_put_takes("crash: n2, for: 1500ms", "20", 500, 900);
    assert_put_takes("power-off: n2, for: 1500ms", "20", 500, 900);
}

/* Returns what the network has counted in a run with many messages under this fault. */
static struct net_counts counts_with(const char *fault)
{
    struct fixture f;
    char text[256];
    fmt(text, sizeof(text), HEAD "timeline: [{at: 0s, link: all <-> all, %s}]\nuntil: 30m\n",
        fault);
    setup(&f, text, false);
    go(&f);
    struct net_counts counts = *net_counts(world_net(simulated_world(f.run->platform)));
    teardown(&f);
    return counts;
}

static void test_shares_of_messages_are_lost_and_duplicated(void **state)
{
    (void)state;
    struct net_counts counts = counts_with("loss: 10%");
    assert_in_range(counts.records_lost * 1000 / counts.records_sent, 90, 110);
    counts = counts_with("duplicate: 10%");
    assert_in_range(counts.records_duplicated * 1000 / counts.records_sent, 90, 110);
}

static void test_shares_of_messages_are_reordered_and_break_their_connection(void **state)
{
    (void)state;
    struct net_counts counts = counts_with("reorder: 10%");
    assert_in_range(counts.records_reordered * 1000 / counts.records_sent, 90, 110);
    counts = counts_with("reset: 2%");
    assert_in_range(counts.resets * 1000 / counts.records_sent, 16, 24);
}

/* Plays the steps beside a client that writes values of this size, and returns the disk of n2. */
static struct disk *disk_after(struct fixture *f, const char *steps, const char *bytes)
{
    char text[512];
    fmt(text, sizeof(text),
        "version: 2\nscenario: t\nmembers: [n1, n2]\nleader: n1\nsettle: none\nbudget: none\n"
        "flags: {wal-segment-bytes: 1048576}\nload: {mix: {put: 1}, values: %s, rate: 100/s}\n"
        "timeline: [%s]\nuntil: 6s\n",
        bytes, steps);
    setup(f, text, false);
    go(f);
    return host_disk(simulated_host(f->run->timeline->members[1].host));
}

static void test_corruption_changes_as_many_bytes_as_its_step_says(void **state)
{
    static uint8_t read[2][8192];
    struct fixture f;
    size_t differ = 0;
    size_t len;
    (void)state;
    struct disk *disk = disk_after(
        &f, "{at: 5s, disk: {member: n2, rot: {file: wal, offset: 4096, bytes: 7}}}", "10B");
    const char *file = f.run->timeline->members[1].logs[0].file;
    assert_true(disk_read_durable(disk, file, 0, read[0], sizeof(read[0]), &len) == 0);
    assert_true(disk_read_intact(disk, file, 0, read[1], sizeof(read[1]), &len) == 0);
    for (size_t i = 0; i < sizeof(read[0]); i++) {
        differ += read[0][i] != read[1][i];
        assert_true(read[0][i] == read[1][i] || (i >= 4096 && i < 4096 + 7));
    }
    assert_int_equal(differ, 7);
    teardown(&f);
}

static void test_disk_faults_hit_as_many_requests_as_their_steps_say(void **state)
{
    struct fixture f;
    (void)state;
    struct disk *disk =
        disk_after(&f, "{at: 1s, disk: {member: n2, misdirect: {count: 3}}}", "10B");
    assert_int_equal(disk_counts(disk)->misdirected, 3);
    teardown(&f);
    disk = disk_after(&f,
                      "{at: 0s, disk: {member: n2, lie: true, tear: 10%, drop: 50%, trash: 20%}}, "
                      "{at: 5s, power-off: n2}",
                      "1KiB");
    const struct disk_counts *c = disk_counts(disk);
    uint64_t writes = c->writes_kept + c->writes_dropped + c->writes_torn + c->writes_trashed;
    assert_in_range(c->writes_torn * 100 / writes, 5, 15);
    assert_in_range(c->writes_dropped * 100 / writes, 43, 57);
    assert_in_range(c->writes_trashed * 100 / writes, 14, 26);
    teardown(&f);
}

/* Returns how many KiB were acknowledged before the disk of this size was full. */
static uint64_t kib_that_fit(int mib)
{
    struct fixture f;
    char step[64];
    fmt(step, sizeof(step), "{at: 0s, disk: {member: n2, full: %dMiB}}", mib);
    (void)disk_after(&f, step, "64KiB");
    uint64_t kib = run_summary(f.run).ops_ok * 64;
    teardown(&f);
    return kib;
}

static void test_a_full_disk_holds_as_much_as_its_step_says(void **state)
{
    (void)state;
    assert_in_range(kib_that_fit(80) - kib_that_fit(72), 7 * 1024, 9 * 1024);
}

/* Asserts how far the clocks of n2 are ahead of those of n1, 10 s after the step. */
static void assert_clocks_ahead(const char *step, int64_t wall_ms, int64_t monotonic_ms)
{
    struct fixture f;
    char text[256];
    fmt(text, sizeof(text), HEAD "timeline: [{at: 0s, %s}]\nuntil: 10s\n", step);
    setup(&f, text, false);
    const struct host *n1 = simulated_host(f.run->timeline->members[0].host);
    const struct host *n2 = simulated_host(f.run->timeline->members[1].host);
    int64_t before_ns = host_now_ns(n2) - host_now_ns(n1);
    go(&f);
    assert_int_equal(host_wall_ns(n2) - host_wall_ns(n1), wall_ms * MS_NS);
    assert_int_equal(host_now_ns(n2) - host_now_ns(n1) - before_ns, monotonic_ms * MS_NS);
    teardown(&f);
}

static void test_clocks_move_as_far_as_their_steps_say(void **state)
{
    (void)state;
    assert_clocks_ahead("clock: {member: n2, offset: 3s}", 3000, 0);
    assert_clocks_ahead("clock: {member: n2, offset: 3s}, for: 1s", 0, 0);
    assert_clocks_ahead("clock: {member: n2, jump: -2s}", -2000, 0);
    assert_clocks_ahead("clock: {member: n2, forward: 2s}", 2000, 2000);
    assert_clocks_ahead("clock: {member: n2, drift: 500ppm}", 5, 5);
    assert_clocks_ahead("clock: {member: n2, drift: 500ppm}, for: 4s", 2, 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_delay_counts_once_in_each_direction),
        cmocka_unit_test(test_rates_limit_the_bytes_per_second),
        cmocka_unit_test(test_slow_disks_and_processors_add_their_time),
        cmocka_unit_test(test_faults_last_as_long_as_their_steps_say),
        cmocka_unit_test(test_shares_of_messages_are_lost_and_duplicated),
        cmocka_unit_test(test_clocks_move_as_far_as_their_steps_say),
        cmocka_unit_test(test_shares_of_messages_are_reordered_and_break_their_connection),
        cmocka_unit_test(test_corruption_changes_as_many_bytes_as_its_step_says),
        cmocka_unit_test(test_disk_faults_hit_as_many_requests_as_their_steps_say),
        cmocka_unit_test(test_a_full_disk_holds_as_much_as_its_step_says),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

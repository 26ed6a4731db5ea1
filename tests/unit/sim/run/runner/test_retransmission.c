/* What a run does when a fault of the network ends, and what it allows for retransmissions. */
#include "support/told.h"

#include "base/fmt.h"

#define CUT(time)      "timeline: [{at: 1s, partition: {isolate: n1}, for: " time "}]\n"
#define BACKOFF(value) "machines: {tcp-backoff: " value "}\n"
#define DELAY          "timeline: [{at: 1s, link: n1 -> n1, clients: true, delay: 3s, for: 1s}]\n"

/* The client keeps its connection to the only member. */
static void play(struct fixture *f, int version, const char *rest)
{
    char text[512];
    fmt(text, sizeof(text),
        "version: %d\nscenario: t\nmembers: [n1]\nuntil: 9s\n"
        "load: {mix: {put: 1}, rate: 10/s, timeout: 30s}\n%s",
        version, rest);
    setup(f, text, false);
    go(f);
    assert_int_equal(run_summary(f->run).verdict, VERDICT_PASS);
}

static bool has_waits(const char *rest)
{
    struct fixture f;
    play(&f, 2, rest);
    const bool waits = f.run->journal->tcp.waits.count > 0;
    teardown(&f);
    return waits;
}

static void test_connections_back_off_unless_the_file_turns_it_off(void **state)
{
    (void)state;
    assert_true(has_waits(CUT("4s")));
    assert_false(has_waits(CUT("4s") BACKOFF("false")));
}

static uint64_t trace_hash(int version, const char *rest)
{
    struct fixture f;
    play(&f, version, rest);
    const uint64_t hash = run_summary(f.run).trace_hash;
    teardown(&f);
    return hash;
}

static void test_both_versions_give_the_same_run(void **state)
{
    static const char *const faults[] = {CUT("4s"), CUT("4s") BACKOFF("false"), DELAY,
                                         "timeline: [{at: 1s, power-off: n1, for: 2s}]\n"};
    (void)state;
    for (size_t i = 0; i < sizeof(faults) / sizeof(faults[0]); i++) {
        assert_int_equal(trace_hash(1, faults[i]), trace_hash(2, faults[i]));
    }
    assert_int_not_equal(trace_hash(1, faults[0]), trace_hash(1, faults[1]));
}

static int64_t slowest_request_ns(void)
{
    struct fixture f;
    int64_t slowest_ns = 0;
    play(&f, 2, DELAY);
    for (size_t i = 0; i < f.run->journal->ops.count; i++) {
        const struct op *op = &f.run->journal->ops.items[i];
        if (op->outcome == LOAD_OK && op->return_ns - op->call_ns > slowest_ns) {
            slowest_ns = op->return_ns - op->call_ns;
        }
    }
    teardown(&f);
    return slowest_ns;
}

static void test_a_delay_does_not_outlast_its_end(void **state)
{
    (void)state;
    assert_in_range(slowest_request_ns(), 800 * MS_NS, 1100 * MS_NS);
}

static int64_t tolerated_lag_ns(const char *more)
{
    struct fixture f;
    char text[256];
    fmt(text, sizeof(text),
        "version: 2\nscenario: t\nmembers: 3\nuntil: 3s\n"
        "timeline: [{at: 1s, link: n1 -> n2, delay: 5s, for: 1s%s}]\n",
        more);
    setup(&f, text, false);
    go(&f);
    assert_int_equal(run_summary(f.run).verdict, VERDICT_PASS);
    const int64_t lag_ns = f.run->journal->faults.items[0].lag_ns;
    teardown(&f);
    return lag_ns;
}

static void test_checkers_tolerate_a_delay_only_for_as_long_as_it_can_hold_a_message(void **state)
{
    (void)state;
    assert_int_equal(tolerated_lag_ns(""), SEC_NS);
    assert_int_equal(tolerated_lag_ns(", messages: append"), 5 * SEC_NS);
}

static void test_waiting_client_leaves_the_prediction_alone(void **state)
{
    struct fixture f;
    (void)state;
    play(&f, 2, CUT("4s"));
    const struct journal *journal = f.run->journal;
    int64_t healed_ns = journal->zero_ns + 5 * SEC_NS;
    assert_int_equal(
        oracle_track_during(&journal->oracle.predicted, healed_ns + SEC_NS, healed_ns + 2 * SEC_NS),
        ORACLE_MUST);
    teardown(&f);
}

static void test_written_run_has_the_newest_version_and_keeps_its_setting(void **state)
{
    struct fixture f;
    (void)state;
    play(&f, 1, CUT("4s") BACKOFF("false"));
    buf_clear(&f.told);
    run_write(f.run, "test", &f.told);
    assert_told(&f, "version: 2\n");
    assert_told(&f, "machines: {tcp-backoff: false}\n");
    teardown(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_connections_back_off_unless_the_file_turns_it_off),
        cmocka_unit_test(test_both_versions_give_the_same_run),
        cmocka_unit_test(test_a_delay_does_not_outlast_its_end),
        cmocka_unit_test(test_checkers_tolerate_a_delay_only_for_as_long_as_it_can_hold_a_message),
        cmocka_unit_test(test_waiting_client_leaves_the_prediction_alone),
        cmocka_unit_test(test_written_run_has_the_newest_version_and_keeps_its_setting),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

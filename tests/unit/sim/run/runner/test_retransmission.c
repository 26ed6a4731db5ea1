/* What the version of a file changes in a run, and what the run allows for retransmissions. */
#include "support/told.h"

#include "base/fmt.h"

#define CUT(time)      "timeline: [{at: 1s, partition: {isolate: n1}, for: " time "}]\n"
#define BACKOFF(value) "machines: {tcp-backoff: " value "}\n"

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

static void expect(int version, const char *rest, bool waits, bool has_caveat)
{
    struct fixture f;
    play(&f, version, rest);
    assert_int_equal(f.run->journal->tcp.waits.count > 0, waits);
    assert_int_equal((run_summary(f.run).caveats >> CAVEAT_INSTANT_HEAL) & 1, has_caveat);
    teardown(&f);
}

static void test_version_2_has_backoff_unless_the_file_turns_it_off(void **state)
{
    (void)state;
    expect(2, CUT("4s"), true, false);
    expect(2, CUT("4s") BACKOFF("false"), false, false);
    expect(1, CUT("4s") BACKOFF("true"), true, false);
}

static void test_version_1_has_a_caveat_only_where_linux_would_stay_silent(void **state)
{
    struct fixture f;
    (void)state;
    expect(1, CUT("4s"), false, true);
    expect(1, CUT("3s"), false, false); /* the retransmission would follow 0.4 s later */
    expect(1, CUT("4s") BACKOFF("false"), false, false);
    play(&f, 1, CUT("4s"));
    assert_told(&f, "would have stayed silent");
    assert_told(&f, "tcp-backoff");
    assert_told(&f, "shipped");
    teardown(&f);
}

static int64_t slowest_request_ns(int version)
{
    struct fixture f;
    int64_t slowest_ns = 0;
    play(&f, version, "timeline: [{at: 1s, link: n1 -> n1, clients: true, delay: 3s, for: 1s}]\n");
    for (size_t i = 0; i < f.run->journal->ops.count; i++) {
        const struct op *op = &f.run->journal->ops.items[i];
        if (op->outcome == LOAD_OK && op->return_ns - op->call_ns > slowest_ns) {
            slowest_ns = op->return_ns - op->call_ns;
        }
    }
    teardown(&f);
    return slowest_ns;
}

static void test_a_delay_outlasts_its_end_only_in_version_1(void **state)
{
    (void)state;
    assert_in_range(slowest_request_ns(1), 3 * SEC_NS, 3100 * MS_NS);
    assert_in_range(slowest_request_ns(2), 800 * MS_NS, 1100 * MS_NS);
}

static int64_t tolerated_lag_ns(int version, const char *more)
{
    struct fixture f;
    char text[256];
    fmt(text, sizeof(text),
        "version: %d\nscenario: t\nmembers: 3\nuntil: 3s\n"
        "timeline: [{at: 1s, link: n1 -> n2, delay: 5s, for: 1s%s}]\n",
        version, more);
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
    assert_int_equal(tolerated_lag_ns(2, ""), SEC_NS);
    assert_int_equal(tolerated_lag_ns(2, ", messages: append"), 5 * SEC_NS);
    assert_int_equal(tolerated_lag_ns(1, ""), 5 * SEC_NS);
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

static void test_written_run_keeps_its_version_and_setting(void **state)
{
    struct fixture f;
    (void)state;
    play(&f, 2, CUT("4s") BACKOFF("false"));
    buf_clear(&f.told);
    run_write(f.run, "test", &f.told);
    assert_told(&f, "version: 2\n");
    assert_told(&f, "machines: {tcp-backoff: false}\n");
    teardown(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_version_2_has_backoff_unless_the_file_turns_it_off),
        cmocka_unit_test(test_version_1_has_a_caveat_only_where_linux_would_stay_silent),
        cmocka_unit_test(test_a_delay_outlasts_its_end_only_in_version_1),
        cmocka_unit_test(test_checkers_tolerate_a_delay_only_for_as_long_as_it_can_hold_a_message),
        cmocka_unit_test(test_waiting_client_leaves_the_prediction_alone),
        cmocka_unit_test(test_written_run_keeps_its_version_and_setting),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

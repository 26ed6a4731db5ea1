/* Runs that tested nothing do not pass. */
#include "support/told.h"

#define HEAD "version: 2\nscenario: t\nmembers: [n1, n2, n3]\nleader: n1\nuntil: 10s\n"

static void expect(const char *text, enum verdict verdict, const char *fingerprint)
{
    struct fixture f;
    setup(&f, text, false);
    go(&f);
    if (run_summary(f.run).verdict != verdict) {
        print_error("%s\n", buf_cstr(&f.told));
    }
    assert_int_equal(run_summary(f.run).verdict, verdict);
    assert_string_equal(run_summary(f.run).fingerprint, fingerprint);
    teardown(&f);
}

static void test_settle_phase_write_does_not_count_for_idle_clients(void **state)
{
    (void)state;
    expect(HEAD "load: {clients: 4, rate: 50/s, endpoints: [n3]}\n"
                "timeline: [{at: 0s, crash: n3, for: 10s}]\n",
           VERDICT_STALLED, "oracle/idle");
    BROKEN(RULE_ACKNOWLEDGED_SOME);
}

static void test_cluster_expectation_does_not_excuse_idle_clients(void **state)
{
    (void)state;
    expect(HEAD "load: {clients: 4, rate: 50/s, endpoints: [n3]}\n"
                "timeline: [{at: 0s, crash: n3, for: 10s}]\n"
                "expect: [{at: end, voters: 3}, {during: 1s .. 9s, writes: may}]\n",
           VERDICT_STALLED, "oracle/idle");
}

static void test_run_whose_commands_all_fail_unexpectedly_is_undecided(void **state)
{
    (void)state;
    expect(HEAD "timeline: [{at: 1s, ctl: member promote 1}, {at: 2s, ctl: compaction 9}]\n",
           VERDICT_UNDECIDED, "run/idle");
    expect(HEAD "timeline: [{at: 1s, ctl: put, expect: {error: needs 1 argument}}]\n", VERDICT_PASS,
           "");
}

static void test_recurring_step_after_the_end_of_the_run_is_undecided(void **state)
{
    (void)state;
    expect(HEAD "probe: {put: 1s}\ntimeline: [{every: 20s, ctl: get x, expect: ok, as: late}]\n",
           VERDICT_UNDECIDED, "run/never-fired/@late");
    BROKEN(RULE_EVERY_FIRES);
}

static void test_run_without_clients_passes_by_its_settle_phase(void **state)
{
    (void)state;
    expect(HEAD, VERDICT_PASS, "");
}

/* The client begins the life of a lease: a grant, and then a write. It does not get to its end. */
static void test_an_unfinished_request_counts_only_after_an_acknowledged_write(void **state)
{
    (void)state;
#define LEASE_AT(at)                                                                     \
    "version: 2\nscenario: t\nmembers: [n1]\nmachines: {sync: 100ms}\nuntil: 2s\nload: " \
    "{requests: [{at: " at ", client: 1, lease: }]}\n"
    expect(LEASE_AT("1500ms"), VERDICT_PASS, "");
    expect(LEASE_AT("1999ms"), VERDICT_UNDECIDED, "run/idle");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_settle_phase_write_does_not_count_for_idle_clients),
        cmocka_unit_test(test_cluster_expectation_does_not_excuse_idle_clients),
        cmocka_unit_test(test_run_whose_commands_all_fail_unexpectedly_is_undecided),
        cmocka_unit_test(test_recurring_step_after_the_end_of_the_run_is_undecided),
        cmocka_unit_test(test_run_without_clients_passes_by_its_settle_phase),
        cmocka_unit_test(test_an_unfinished_request_counts_only_after_an_acknowledged_write),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

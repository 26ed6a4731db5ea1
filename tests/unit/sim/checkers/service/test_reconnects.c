/* Clients that keep their connections after an outage. Each test lets one call of a correct run
 * seem to have waited for a connection. */
#include "support/told.h"

#include "base/duration.h"
#include "base/fmt.h"

static int64_t waited_ns;

/* The last call was queued at 9 s. */
static void forge(struct engine_event *event)
{
    struct call_log *log = &container_of(event, struct fixture, event)->run->journal->calls;
    struct call *call = &log->calls.items[log->calls.count - 1];
    call->sent_ns = INT64_MAX;
    call->sent_order = CALL_NONE;
    call->end = CALL_END_ABANDONED;
    call->status = GRPC_DEADLINE_EXCEEDED;
    call->end_ns = call->queued_ns + waited_ns;
}

static void expect(const char *steps, const char *balancer, int64_t wait_ns,
                   const char *fingerprint)
{
    struct fixture f;
    char text[512];
    fmt(text, sizeof(text),
        "version: 2\nscenario: t\nmembers: [n1]\nuntil: 40s\ntimeline: [%s]\n"
        "load: {balancer: %s, requests: [{at: 0s, put: 1}, {at: 9s, get: 1}]}\n",
        steps, balancer);
    setup(&f, text, false);
    waited_ns = wait_ns;
    f.event.run = forge;
    engine_set(f.run->engine, &f.event, f.run->journal->zero_ns + 39 * SEC_NS);
    go(&f);
    assert_string_equal(run_summary(f.run).fingerprint, fingerprint);
    teardown(&f);
}

#define LATE "client/reconnects"

static void test_a_call_waits_only_for_a_new_connection_without_an_outage(void **state)
{
    (void)state;
    expect("", "round-robin", 100 * MS_NS, "");
    expect("", "round-robin", 200 * MS_NS, LATE);
    BROKEN(RULE_RECONNECTS);
    expect("", "single", 3100 * MS_NS, "");
    expect("", "single", 3200 * MS_NS, LATE);
}

static void test_the_back_off_grows_with_the_outage(void **state)
{
    (void)state;
    expect("{at: 5s, crash: n1, for: 4s}", "round-robin", 4800 * MS_NS, "");
    expect("{at: 5s, crash: n1, for: 4s}", "round-robin", 5200 * MS_NS, LATE);
}

static void test_an_attempt_may_hang_after_a_power_failure(void **state)
{
    (void)state;
    expect("{at: 5s, power-off: n1, for: 1s}", "round-robin", 21 * SEC_NS, "");
    expect("{at: 5s, power-off: n1, for: 1s}", "round-robin", 22 * SEC_NS, LATE);
}

static void test_a_member_whose_disk_fails_may_close_its_port_long_before_it_exits(void **state)
{
    (void)state;
    expect("{at: 8900ms, disk: {member: n1, slow: 300ms}, for: 1s}", "round-robin", 500 * MS_NS,
           "");
    expect("{at: 5s, disk: {member: n1, slow: 300ms}, for: 1s}", "round-robin", 500 * MS_NS, LATE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_call_waits_only_for_a_new_connection_without_an_outage),
        cmocka_unit_test(test_the_back_off_grows_with_the_outage),
        cmocka_unit_test(test_an_attempt_may_hang_after_a_power_failure),
        cmocka_unit_test(test_a_member_whose_disk_fails_may_close_its_port_long_before_it_exits),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Requests that may fail although the oracle says *must*, and wrong runs just beside them. */
#include "support/told.h"

#include "base/duration.h"
#include "base/fmt.h"

/* With equal heartbeat intervals, flag/ignored would notice the hanging leader in every case. */
#define HEAD                                                                                  \
    "version: 2\nscenario: t\nmembers: {n1: , n2: , n3: {flags: {heartbeat-interval: 50}}}\n" \
    "leader: n1\nsettle: none\nuntil: 12s\n"                                                  \
    "timeline:\n  - {at: 1s, ctl: put a 1}\n"
#define WRITES "oracle/must/writes"

/* Makes all members hang without the knowledge of the oracle. */
static void hang(struct engine_event *event)
{
    struct fixture *f = container_of(event, struct fixture, event);
    for (size_t i = 0; i < 3; i++) {
        node_pause(simulated_node(f->run->timeline->members[i].node));
    }
}

/* Runs a scenario whose members hang from 3s on. */
static void expect(const char *text, enum verdict verdict, const char *words)
{
    struct fixture f;
    setup(&f, text, false);
    f.event.run = hang;
    engine_set(f.run->engine, &f.event, f.run->journal->zero_ns + 3 * SEC_NS);
    go(&f);
    assert_verbose(&f, words);
    assert_int_equal(run_summary(f.run).verdict, verdict);
    teardown(&f);
}

static void test_timeout_excuses_a_command_only_below_the_bound(void **state)
{
    (void)state;
    expect(HEAD "  - {at: 4s, ctl: put a 2 --command-timeout=4s}\n", VERDICT_PASS,
           "a client timed out before its response was due\n");
    EXEMPTED(EXEMPTION_SHORT_TIMEOUT);
    expect(HEAD "  - {at: 4s, ctl: put a 2 --command-timeout=4200ms}\n", VERDICT_STALLED, WRITES);
    BEYOND(EXEMPTION_SHORT_TIMEOUT);
    BROKEN(RULE_SERVED);
    expect(HEAD "  - {at: 4s, ctl: get a --consistency=s --command-timeout=1s}\n", VERDICT_STALLED,
           "oracle/must/serializable-reads");
}

static void test_timeout_does_not_excuse_a_shorter_limit_of_the_scenario(void **state)
{
    (void)state;
    expect(HEAD "  - {at: 4s, ctl: put a 2 --command-timeout=1s}\n"
                "expect: [{during: 0s .. 12s, writes: {must: 900ms}}]\n",
           VERDICT_UNMET, "acknowledged within 900ms");
    BROKEN(RULE_EXPECT_DURING);
}

static void test_transfer_excuses_a_write_that_its_login_has_delayed(void **state)
{
    (void)state;
    for (int begin_ms = 2470; begin_ms < 2510; begin_ms++) {
        char text[1024];
        fmt(text, sizeof(text),
            HEAD "  - {ctl: user add root:pw}\n  - {ctl: user grant-role root root}\n"
                 "  - {ctl: auth enable}\n  - {at: 1500ms, crash: n3}\n"
                 "  - {at: 2480ms, transfer: n3}\n"
                 "  - {at: %dms, ctl: put a 2 --user=root:pw}\n",
            begin_ms);
        expect(text, VERDICT_PASS, "");
    }
}

static void test_transfer_excuses_only_writes_within_an_election_timeout(void **state)
{
    (void)state;
#define TRANSFER HEAD "  - {at: 1s, crash: n3}\n  - {at: 2500ms, transfer: n3}\n"
    expect(TRANSFER "  - {at: 3400ms, ctl: put a 2}\n", VERDICT_PASS,
           "a write failed during a leadership transfer\n");
    EXEMPTED(EXEMPTION_TRANSFER);
    expect(TRANSFER "  - {at: 3600ms, ctl: put a 2}\n", VERDICT_STALLED, WRITES);
    BEYOND(EXEMPTION_TRANSFER);
    /* This transfer has succeeded before the write. */
    expect(HEAD "  - {at: 2500ms, transfer: n2}\n  - {at: 3100ms, ctl: put a 2}\n", VERDICT_STALLED,
           WRITES);
    expect(TRANSFER "  - {at: 3400ms, ctl: get a}\n", VERDICT_STALLED,
           "oracle/must/linearizable-reads");
}

static void test_membership_change_is_excused_only_beside_another_one(void **state)
{
    (void)state;
#define REMOVAL "  - {at: 4s, ctl: member remove 1234}\n"
    expect(HEAD REMOVAL REMOVAL, VERDICT_PASS,
           "failed while another one was in progress (2 times)");
    EXEMPTED(EXEMPTION_OTHER_CHANGE);
    expect(HEAD REMOVAL, VERDICT_STALLED, "oracle/must/member-changes");
    BEYOND(EXEMPTION_OTHER_CHANGE);
}

static void test_bound_applies_unless_a_command_chooses_its_endpoints(void **state)
{
    (void)state;
    expect(HEAD "  - {at: 4s, ctl: 'put a 2 --endpoints=${n1.client}'}\n", VERDICT_PASS,
           "a command with its own endpoints failed although the cluster was available");
    EXEMPTED(EXEMPTION_OWN_ENDPOINTS);
    expect(HEAD "  - {at: 4s, ctl: put a -- --endpoints=value}\n", VERDICT_STALLED, WRITES);
    BEYOND(EXEMPTION_OWN_ENDPOINTS);
}

static void test_login_lifts_the_bound_only_for_serializable_reads(void **state)
{
    (void)state;
    expect(HEAD "  - {at: 4s, ctl: 'get a --consistency=s --user=u:p'}\n", VERDICT_PASS,
           "1 unknown");
    expect(HEAD "  - {at: 4s, ctl: 'get a --user=u:p --dial-timeout=5s'}\n", VERDICT_STALLED,
           "oracle/must/linearizable-reads");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_timeout_excuses_a_command_only_below_the_bound),
        cmocka_unit_test(test_timeout_does_not_excuse_a_shorter_limit_of_the_scenario),
        cmocka_unit_test(test_transfer_excuses_a_write_that_its_login_has_delayed),
        cmocka_unit_test(test_transfer_excuses_only_writes_within_an_election_timeout),
        cmocka_unit_test(test_membership_change_is_excused_only_beside_another_one),
        cmocka_unit_test(test_bound_applies_unless_a_command_chooses_its_endpoints),
        cmocka_unit_test(test_login_lifts_the_bound_only_for_serializable_reads),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

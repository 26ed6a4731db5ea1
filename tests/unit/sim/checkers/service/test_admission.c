/* Which calls a member takes in its role. Each test changes one call of a correct run. */
#include "support/told.h"

#include "base/duration.h"
#include "base/fmt.h"

#define WRONG "answer/member"
#define LEARNER \
    "{at: 0s, ctl: 'member add n4 --peer-urls=${n4.peer} --learner'}, {at: 1s, start: n4},"
/* n2 is alone from 3 s on, and knows no leader after one or two election timeouts. */
#define ALONE(time) "{at: 3s, crash: n1, for: " time "}, {at: 3s, crash: n3, for: " time "},"

struct forgery {
    enum call_method method; /* the last call of this method is changed */
    bool to_learner;
    bool needs_leader;
    int error; /* 0: the answer stays */
};

static struct forgery forgery;

static void forge(struct engine_event *event)
{
    static struct call_route route;
    struct journal *journal = container_of(event, struct fixture, event)->run->journal;
    struct call *call = &journal->calls.calls.items[journal->calls.calls.count - 1];
    while (call->method != forgery.method || call->sent_order == CALL_NONE) {
        call--;
    }
    if (forgery.to_learner) {
        route = *call->route;
        route.endpoint = journal->members[3].spec->client_url;
        call->route = &route;
    }
    call->needs_leader = forgery.needs_leader;
    if (forgery.method == METHOD_WATCH) {
        call->end_ns = journal_now(journal); /* the client would have left after 2 s */
    }
    if (forgery.error != 0) {
        call->end = CALL_END_ERROR;
        call->status = (uint8_t)err_grpc(forgery.error);
        call->answer = call_bytes_keep(&journal->calls, slice_str(err_text(forgery.error)));
    }
}

/* Returns true if the run fails with this mistake, and false if it passes. */
static bool fails(const char *rest, struct forgery how, const char *mistake)
{
    struct fixture f;
    char text[1024];
    fmt(text, sizeof(text),
        "version: 2\nscenario: t\nmembers: [n1, n2, n3]\nleader: n1\nuntil: 14s\n%s", rest);
    setup(&f, text, false);
    forgery = how;
    f.event.run = forge;
    engine_set(f.run->engine, &f.event, f.run->journal->zero_ns + 13 * SEC_NS);
    go(&f);
    bool failed = run_summary(f.run).verdict != VERDICT_PASS;
    if (failed) {
        assert_told(&f, mistake);
        assert_string_equal(run_summary(f.run).fingerprint, WRONG);
    }
    teardown(&f);
    return failed;
}

#define AT_6S(steps, command) \
    "timeline: [{at: 0s, ctl: put a 1}, " steps " {at: 6s, ctl: '" command "', via: n2}]\n"
#define OLD_READ "get a --consistency=s"

static void test_a_learner_serves_only_serializable_reads_and_its_status(void **state)
{
    (void)state;
    struct forgery read = {.method = METHOD_RANGE, .to_learner = true};
    assert_true(fails(AT_6S(LEARNER, "get a"), read, "a learner has served"));
    BROKEN(RULE_LEARNER_SERVES);
    assert_false(fails(AT_6S(LEARNER, OLD_READ), read, ""));
    assert_false(
        fails(AT_6S(LEARNER "{at: 4s, ctl: 'member promote ${n4.id}'},", "get a"), read, ""));
}

static void test_only_a_learner_refuses_as_one(void **state)
{
    (void)state;
    struct forgery refusal = {.method = METHOD_RANGE, .error = ERR_ETCD_LEARNER_RPC};
    assert_true(fails(AT_6S(LEARNER ALONE("5s"), OLD_READ), refusal, "but was not a learner"));
    BROKEN(RULE_ROLE_SERVES);
    refusal.to_learner = true;
    assert_false(fails(AT_6S(LEARNER ALONE("5s"), OLD_READ), refusal, ""));
}

static void test_a_call_that_needs_a_leader_is_served_only_with_one(void **state)
{
    (void)state;
    struct forgery read = {.method = METHOD_RANGE, .needs_leader = true};
    assert_true(fails(AT_6S(ALONE("5s"), OLD_READ), read, "a member that had none"));
    assert_false(fails(AT_6S("", OLD_READ), read, ""));
}

static void test_only_a_member_without_a_leader_refuses_for_that(void **state)
{
    (void)state;
#define LOSSY "{at: 5s, link: n1 <-> n2, delay: 0s..1ms, duplicate: 1%, for: 3s},"
    struct forgery refusal = {METHOD_RANGE, false, true, ERR_ETCD_NO_LEADER};
    assert_true(fails(AT_6S(LOSSY, OLD_READ), refusal, "but the member knew one"));
    assert_false(fails(AT_6S(ALONE("5s"), OLD_READ), refusal, ""));
}

static void test_a_watch_that_needs_a_leader_ends_without_one(void **state)
{
    (void)state;
#define WATCHED(steps)                                                                      \
    "load: {endpoints: [n2], requests: [{at: 0s, put: 1}, {at: 2s, watch: 1}]}\ntimeline: " \
    "[" steps "]\n"
    struct forgery watch = {.method = METHOD_WATCH, .needs_leader = true};
    assert_true(fails(WATCHED(ALONE("7s")), watch, "stayed open"));
    BROKEN(RULE_LEADERLESS);
    assert_false(fails(WATCHED(ALONE("3s")), watch, ""));
    assert_false(fails(WATCHED(ALONE("7s") "{at: 7s, pause: n2, for: 2s}"), watch, ""));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_learner_serves_only_serializable_reads_and_its_status),
        cmocka_unit_test(test_only_a_learner_refuses_as_one),
        cmocka_unit_test(test_a_call_that_needs_a_leader_is_served_only_with_one),
        cmocka_unit_test(test_only_a_member_without_a_leader_refuses_for_that),
        cmocka_unit_test(test_a_watch_that_needs_a_leader_ends_without_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

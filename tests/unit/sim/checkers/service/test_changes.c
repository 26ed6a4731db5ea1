/* Answers to membership changes in both directions. A wrong refusal is forged. For a wrong success
 * the members run with another flag than the one that the checker reads. */
#include "support/told.h"

#include "base/duration.h"
#include "base/fmt.h"
#include "pb/rpc.pb-c.h"

#define WRONG         "answer/member"
#define STRICT        "strict-reconfig-check: true"
#define LAX           "strict-reconfig-check: false"
#define ADD(n)        "member add " n " --peer-urls=${" n ".peer}"
#define LEARNER(n)    ADD(n) " --learner"
#define ADDED(at, it) "{at: " at ", ctl: '" it "', via: n1},"

static int forged_error;
static const char *forged_flag;
static const char *forged_url; /* of an addition, because quoratectl sends no malformed one */

static void keep_request(struct journal *journal, struct call *call,
                         const ProtobufCMessage *request)
{
    struct buf bytes = {.mem = journal->mem};
    pb_pack(request, &bytes);
    call->request = call_bytes_keep(&journal->calls, buf_slice(&bytes));
}

/* Without a flag and an error, the addition seems to have asked for automatic promotion. */
static void forge(struct engine_event *event)
{
    struct fixture *f = container_of(event, struct fixture, event);
    struct call_log *log = &f->run->journal->calls;
    struct call *call = &log->calls.items[log->calls.count - 1];
    while (call->route->client->source != SOURCE_COMMAND) {
        call--;
    }
    if (forged_flag == NULL && forged_error == 0) {
        Etcdserverpb__MemberAddRequest *add = call_request(call, f->run->journal->mem);
        add->autopromote = true;
        keep_request(f->run->journal, call, &add->base);
        return;
    }
    if (forged_flag != NULL) {
        assert_int_equal(call->end, CALL_END_OK);
        f->s->flags.items[0].value = forged_flag;
        return;
    }
    assert_int_equal(call->end, CALL_END_ERROR);
    if (forged_url != NULL) {
        Etcdserverpb__MemberAddRequest *add = call_request(call, f->run->journal->mem);
        add->peerurls[0] = pb_string(forged_url);
        keep_request(f->run->journal, call, &add->base);
    }
    call->status = (uint8_t)err_grpc(forged_error);
    call->answer = call_bytes_keep(log, slice_str(err_text(forged_error)));
}

static void expect(const char *flag, const char *steps, const char *command,
                   const char *fingerprint)
{
    struct fixture f;
    char text[1024];
    fmt(text, sizeof(text),
        "version: 2\nscenario: t\nmembers: [n1, n2, n3]\nleader: n1\nuntil: 22s\nsettle: none\n"
        "probe: {put: 100ms}\nflags: {%s}\ntimeline: [{at: 0s, ctl: put a 1}, %s {at: 20s, ctl: "
        "'%s', via: n1}]\n",
        flag, steps, command);
    setup(&f, text, false);
    f.event.run = forge;
    engine_set(f.run->engine, &f.event, f.run->journal->zero_ns + 21 * SEC_NS);
    go(&f);
    assert_string_equal(run_summary(f.run).fingerprint, fingerprint);
    teardown(&f);
}

/* The command fails, and gets another error. */
static void refused(const char *flag, const char *steps, const char *command, int error,
                    const char *fingerprint)
{
    forged_flag = NULL;
    forged_error = error;
    expect(flag, steps, command, fingerprint);
}

/* The command succeeds, although the flag seems to have had another value. */
static void passed(const char *flag, const char *value, const char *steps, const char *command,
                   const char *fingerprint)
{
    forged_flag = value;
    expect(flag, steps, command, fingerprint);
}

#define DOWN "{at: 1s, crash: n3},"

static void test_only_the_last_voter_is_kept_without_the_strict_check(void **state)
{
    (void)state;
    refused(LAX, DOWN, ADD("n2"), ERR_ETCD_UNHEALTHY, WRONG);
    BROKEN(RULE_STRICT_CHECK);
    refused(STRICT, DOWN, ADD("n2"), ERR_ETCD_UNHEALTHY, "");
#define REMOVED(at, n) ADDED(at, "member remove ${" n ".id}")
    refused(LAX, REMOVED("1s", "n3") REMOVED("2s", "n2"), "member remove ${n1.id}",
            ERR_ETCD_NOT_ENOUGH_STARTED, "");
    refused(LAX, REMOVED("1s", "n3") REMOVED("2s", "n2"), "member remove ${n2.id}",
            ERR_ETCD_NOT_ENOUGH_STARTED, WRONG);
}

static void test_too_few_started_members_need_a_voter_that_has_not_started(void **state)
{
    (void)state;
#define UNSTARTED "{at: 1s, ctl: 'member remove ${n3.id}', via: n1}," ADDED("2s", ADD("n4"))
    refused(STRICT, DOWN, ADD("n5"), ERR_ETCD_NOT_ENOUGH_STARTED, WRONG);
    refused(STRICT, UNSTARTED, ADD("n5"), ERR_ETCD_NOT_ENOUGH_STARTED, "");
    refused(STRICT, UNSTARTED, ADD("n5"), ERR_ETCD_UNHEALTHY, WRONG);
    refused(STRICT, UNSTARTED, LEARNER("n5"), ERR_ETCD_NOT_ENOUGH_STARTED, WRONG);
}

static void test_an_absent_learner_does_not_make_a_cluster_unhealthy(void **state)
{
    (void)state;
    refused(STRICT, ADDED("1s", LEARNER("n4")), ADD("n2"), ERR_ETCD_UNHEALTHY, WRONG);
    refused(STRICT, ADDED("1s", ADD("n4")), ADD("n2"), ERR_ETCD_UNHEALTHY, "");
}

static void test_an_addition_needs_old_links_to_all_voters(void **state)
{
    (void)state;
    passed(LAX, "true", ADDED("1s", ADD("n4")), LEARNER("n5"), WRONG);
    passed(LAX, "true", "{at: 15s, crash: n3, for: 1s},", LEARNER("n5"), WRONG);
    passed(LAX, "true", "{at: 13s, crash: n3, for: 1s},", LEARNER("n5"), "");
}

static void test_add_with_quorum_needs_links_only_to_a_quorum(void **state)
{
    (void)state;
#define WITH_QUORUM "add-with-quorum: true"
    passed(WITH_QUORUM, "true", ADDED("1s", ADD("n4")), LEARNER("n5"), "");
    passed(WITH_QUORUM, "false", ADDED("1s", ADD("n4")), LEARNER("n5"), WRONG);
    refused(WITH_QUORUM, ADDED("1s", ADD("n4")), ADD("n2"), ERR_ETCD_UNHEALTHY, WRONG);
}

static void test_a_removal_leaves_a_started_and_connected_quorum(void **state)
{
    (void)state;
#define RESTARTED "{at: 15s, crash: n3, for: 1s},"
    passed(LAX, "true", UNSTARTED, "member remove ${n2.id}", WRONG);
    passed(LAX, "true", UNSTARTED, "member remove ${n4.id}", "");
    passed(LAX, "true", RESTARTED, "member remove ${n2.id}", WRONG);
    passed(LAX, "true", DOWN, "member remove ${n3.id}", "");
}

static void test_a_voter_is_not_connected_once_its_absence_was_noticed(void **state)
{
    (void)state;
    passed(LAX, "true", "{at: 19900ms, crash: n3},", LEARNER("n5"), WRONG);
    passed(LAX, "true", "{at: 19s, power-off: n3},", LEARNER("n5"), "");
    passed(LAX, "true", "{at: 18s, power-off: n3},", LEARNER("n5"), WRONG);
    passed(LAX, "true", "{at: 16s, pause: n3, for: 1s},", LEARNER("n5"), "");
    passed(LAX, "true", "{at: 16s, pause: n3, for: 2s},", LEARNER("n5"), WRONG);
    passed(LAX, "true", "{at: 10s, partition: {isolate: n3}, for: 4s},", LEARNER("n5"), "");
    passed(LAX, "true", "{at: 10s, partition: {isolate: n3}, for: 6s},", LEARNER("n5"), WRONG);
    passed(LAX, "true", DOWN, "member remove ${n2.id}", WRONG);
}

static void test_a_wrong_address_explains_a_refusal_only_until_it_is_corrected(void **state)
{
    (void)state;
#define UPDATED(at, host) ADDED(at, "member update ${n3.id} --peer-urls=http://" host ":2380")
#define MOVED             "{at: 2s, stop: n3}, {at: 3s, start: {member: n3, address: 10.0.1.3}},"
#define ABSENT            ADDED("500ms", LEARNER("n4"))
    refused(STRICT, ABSENT UPDATED("1s", "10.0.1.3"), ADD("n2"), ERR_ETCD_UNHEALTHY, "");
    refused(STRICT, ABSENT MOVED, ADD("n2"), ERR_ETCD_UNHEALTHY, "");
    refused(STRICT, ABSENT UPDATED("1s", "10.0.1.3") MOVED, ADD("n2"), ERR_ETCD_UNHEALTHY, WRONG);
    refused(STRICT, ABSENT MOVED UPDATED("4s", "10.0.1.3"), ADD("n2"), ERR_ETCD_UNHEALTHY, WRONG);
    refused(STRICT, ABSENT UPDATED("1s", "10.0.1.3") UPDATED("4s", "10.0.0.3"), ADD("n2"),
            ERR_ETCD_UNHEALTHY, WRONG);
    refused(STRICT, ABSENT UPDATED("1s", "10.0.1.3") UPDATED("16s", "10.0.0.3"), ADD("n2"),
            ERR_ETCD_UNHEALTHY, "");
}

static void test_the_number_of_learners_is_limited_exactly(void **state)
{
    (void)state;
    const char *one = ADDED("1s", LEARNER("n4"));
    passed("max-learners: 2", "1", one, LEARNER("n5"), WRONG);
    passed("max-learners: 3", "2", one, LEARNER("n5"), "");
    refused("max-learners: 2", one, LEARNER("n2"), ERR_ETCD_TOO_MANY_LEARNERS, WRONG);
    refused("max-learners: 1", one, LEARNER("n5"), ERR_ETCD_TOO_MANY_LEARNERS, "");
}

static void test_a_peer_url_exists_only_if_another_member_has_it(void **state)
{
    (void)state;
    const char *one = ADDED("1s", LEARNER("n4"));
    refused(STRICT, one, LEARNER("n5"), ERR_ETCD_PEER_URL_EXISTS, WRONG);
    refused(STRICT, one, LEARNER("n2"), ERR_ETCD_PEER_URL_EXISTS, "");
}

static void test_the_peer_url_of_a_machine_is_valid(void **state)
{
    (void)state;
    refused(STRICT, "", LEARNER("n2"), ERR_ETCD_BAD_URLS, WRONG);
    refused(STRICT, "{at: 15s, crash: n3},", "member add n5 --peer-urls=http://elsewhere:2380",
            ERR_ETCD_BAD_URLS, "");
}

static void test_a_malformed_peer_url_is_refused_before_the_learners_are_counted(void **state)
{
    (void)state;
    const char *one = ADDED("1s", LEARNER("n4"));
    forged_url = "http://elsewhere";
    refused(STRICT, one, LEARNER("n5"), ERR_ETCD_TOO_MANY_LEARNERS, WRONG);
    forged_url = "http://elsewhere:2380";
    refused(STRICT, one, LEARNER("n5"), ERR_ETCD_TOO_MANY_LEARNERS, "");
    forged_url = NULL;
}

static void test_a_new_learner_is_listed_with_the_requested_auto_promotion(void **state)
{
    (void)state;
    forged_flag = NULL;
    forged_error = 0;
    expect(STRICT, "", LEARNER("n4"), WRONG);
    expect(STRICT, "", ADD("n4") " --auto-promote", "");
}

static void test_a_member_that_has_caught_up_is_ready(void **state)
{
    (void)state;
    refused(STRICT, "", "member promote ${n3.id}", ERR_ETCD_LEARNER_NOT_READY, WRONG);
    refused(STRICT, DOWN, "member promote ${n3.id}", ERR_ETCD_LEARNER_NOT_READY, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_the_last_voter_is_kept_without_the_strict_check),
        cmocka_unit_test(test_too_few_started_members_need_a_voter_that_has_not_started),
        cmocka_unit_test(test_an_absent_learner_does_not_make_a_cluster_unhealthy),
        cmocka_unit_test(test_an_addition_needs_old_links_to_all_voters),
        cmocka_unit_test(test_add_with_quorum_needs_links_only_to_a_quorum),
        cmocka_unit_test(test_a_removal_leaves_a_started_and_connected_quorum),
        cmocka_unit_test(test_a_voter_is_not_connected_once_its_absence_was_noticed),
        cmocka_unit_test(test_a_wrong_address_explains_a_refusal_only_until_it_is_corrected),
        cmocka_unit_test(test_the_number_of_learners_is_limited_exactly),
        cmocka_unit_test(test_a_peer_url_exists_only_if_another_member_has_it),
        cmocka_unit_test(test_the_peer_url_of_a_machine_is_valid),
        cmocka_unit_test(test_a_malformed_peer_url_is_refused_before_the_learners_are_counted),
        cmocka_unit_test(test_a_member_that_has_caught_up_is_ready),
        cmocka_unit_test(test_a_new_learner_is_listed_with_the_requested_auto_promotion),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

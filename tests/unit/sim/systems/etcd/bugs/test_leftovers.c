/* The known bugs among the findings of the final audit. */
#include "journals.h"

static void audit_finds(enum rule_name rule, const char *place)
{
    at(S(10));
    journal->audit.began_ns = now;
    fails_with(rule, (struct breach){.place = place, .members = bit(0)});
}

ISOLATED(receive_loop_is_blocked, "watch-leaks-goroutine", "3.5.16")
{
    audit_finds(RULE_AUDIT_GOROUTINES, wrong ? "v3rpc.(*serverWatchStream).recvLoop/lock"
                                             : "v3rpc.(*serverWatchStream).recvLoop/send");
}

ISOLATED(filtered_events_stay_pending, "filtered-events-stay-pending", "3.5.30")
{
    ok(METHOD_WATCH,
       wrong ? "'create_request':{" A "}" : "'create_request':{" A ",'filters':['NOPUT']}", 1,
       "'created':true");
    audit_finds(RULE_AUDIT_GAUGES, "etcd_debugging_mvcc_pending_events_total");
}

ISOLATED(canceled_watcher_is_counted_twice, "watcher-gauge-negative", "3.5.16")
{
    ok(METHOD_WATCH, "'create_request':{" A "}", 1, "'created':true");
    send_request(wrong ? "'progress_request':{}" : "'cancel_request':{}");
    audit_finds(RULE_AUDIT_GAUGES, "etcd_debugging_mvcc_watcher_total/negative");
}

ISOLATED(abandoned_lock_leaves_its_watcher, "canceled-lock-leaks-watcher", "3.5.30")
{
    ask(METHOD_LOCK, "'name':'aaaa'");
    if (wrong) {
        answer(METHOD_LOCK, 2, LOCK_1);
    }
    audit_finds(RULE_AUDIT_GAUGES, "etcd_debugging_mvcc_watcher_total/in-process");
}

ISOLATED(snapshot_interrupts_a_compaction, "compact-never-returns", "3.5.30")
{
    ask(METHOD_COMPACT, "'revision':1,'physical':true");
    at(S(1));
    logs(wrong ? 1 : 0, "applying snapshot", "");
    audit_finds(RULE_AUDIT_GOROUTINES, "etcdserver.(*EtcdServer).Compact/receive");
}

static const char *urls_of_n2[] = {"http://n2"};
static const struct listed_member learner_n2 = {.is_learner = true, .peer_urls = {urls_of_n2, 1}};
static const struct listed_member voter_n2 = {.peer_urls = {urls_of_n2, 1}};
static const struct state_difference stored_as_learner = {.between = DIFFERS_ON_DISK,
                                                          .kind = STATE_MEMBER,
                                                          .name = {(const uint8_t *)"b", 1},
                                                          .found = "a learner at http://n2",
                                                          .expected = "a voter at http://n2",
                                                          .found_member = &learner_n2,
                                                          .expected_member = &voter_n2};

static void test_only_a_promotion_explains_a_voter_that_is_stored_as_a_learner(void **state)
{
    (void)state;
    begin("etcd 3.5.16");
    ok(METHOD_MEMBER_PROMOTE, "'ID':12", 0, "");
    assert_null(etcd_match_difference(journal, &stored_as_learner).bug);
    ok(METHOD_MEMBER_PROMOTE, "'ID':11", 0, "");
    assert_ptr_equal(etcd_match_difference(journal, &stored_as_learner).bug,
                     bug_named("member-change-not-stored"));
    mem_pool_free(pool);
}

static void test_the_promotion_by_an_application_has_to_be_of_that_member(void **state)
{
    struct app_request promotion = {.method = METHOD_MEMBER_PROMOTE, .target = 12};
    struct instance_view instance = {.requests.list = {.items = &promotion, .count = 1}};
    (void)state;
    begin("etcd 3.5.16");
    journal->options.apps.member.start = "./start";
    journal->instances = &instance;
    journal->instance_count = 1;
    assert_null(etcd_match_difference(journal, &stored_as_learner).bug);
    promotion.target = 11;
    assert_ptr_equal(etcd_match_difference(journal, &stored_as_learner).bug,
                     bug_named("member-change-not-stored"));
    mem_pool_free(pool);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_receive_loop_is_blocked),
        cmocka_unit_test(test_filtered_events_stay_pending),
        cmocka_unit_test(test_canceled_watcher_is_counted_twice),
        cmocka_unit_test(test_abandoned_lock_leaves_its_watcher),
        cmocka_unit_test(test_snapshot_interrupts_a_compaction),
        cmocka_unit_test(test_only_a_promotion_explains_a_voter_that_is_stored_as_a_learner),
        cmocka_unit_test(test_the_promotion_by_an_application_has_to_be_of_that_member),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

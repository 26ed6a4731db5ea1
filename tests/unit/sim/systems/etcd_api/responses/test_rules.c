/* Histories for the rules and exemptions of answers that the tests of limits do not show. */
#include "limit.h"
#include "pb/newer.pb-c.h"

#define VALUE(key, create, mod, version, value)                                               \
    ONLY("{" key ",'create_revision':" #create ",'mod_revision':" #mod ",'version':" #version \
         ",'value':'" value "'}")

SHOWN(a_later_write_takes_a_later_revision, "linearizability: real-time", BROKEN(RULE_REAL_TIME))
{
    if (!wrong) {
        ask(METHOD_DELETE_RANGE, A);
    }
    ok(METHOD_PUT, A, 2, "");
    ok(METHOD_PUT, B, 4, "");
    if (wrong) {
        ask(METHOD_DELETE_RANGE, A);
    }
    answer(METHOD_DELETE_RANGE, 3, "'deleted':1");
}

SHOWN(two_writes_have_two_revisions, "linearizability: same-revision", BROKEN(RULE_SAME_REVISION))
{
    ok(METHOD_PUT, A, 2, "");
    ask(METHOD_DELETE_RANGE, A);
    ok(METHOD_PUT, B, 3, "");
    answer(METHOD_DELETE_RANGE, wrong ? 3 : 4, "'deleted':1");
}

SHOWN(only_an_unanswered_put_of_the_key_leaves_its_count_open, "linearizability: wrong-count",
      BROKEN(RULE_WRONG_COUNT);
      EXEMPTED(EXEMPTION_UNANSWERED_WRITE); BEYOND(EXEMPTION_UNANSWERED_WRITE))
{
    ask(METHOD_PUT, wrong ? B : A);
    ok(METHOD_RANGE, A ",'count_only':true", 2, "'count':1");
}

SHOWN(a_transaction_follows_its_compare, "linearizability: wrong-compare",
      BROKEN(RULE_WRONG_COMPARE))
{
    ok(METHOD_PUT, A, 2, "");
    ok(METHOD_TXN, "'compare':[{" A ",'version':1}]", 2, wrong ? "" : "'succeeded':true");
}

/* The revisions leave open which branch the transaction took, but no request has put 'yyyy'. */
static void swap_without_an_answer(void)
{
    ask(METHOD_PUT, A ",'value':'xxxx'");
    ask(METHOD_TXN, "'compare':[{" A ",'target':'VALUE','value':'yyyy'}],"
                    "'success':[{'request_put':{" A ",'value':'zzzz'}}]");
    ok(METHOD_RANGE, A, 3, VALUE(A, 2, 3, 2, "zzzz"));
}

SHOWN(values_need_an_order_unless_others_write, "linearizability: no-order", BROKEN(RULE_NO_ORDER);
      EXEMPTED(EXEMPTION_VALUES_UNDECIDED); BEYOND(EXEMPTION_VALUES_UNDECIDED))
{
    facts.other_clients = !wrong;
    swap_without_an_answer();
}

LIMIT(the_key_of_a_campaign_without_a_lease_is_checked_by_values, "linearizability: no-order")
{
    refuse(METHOD_CAMPAIGN, "'name':'bA==','lease':1", ERR_ETCD_LEASE_NOT_FOUND);
    ask(METHOD_PUT, wrong ? LOCK_1 ",'value':'xxxx'" : LOCK_1 ",'value':'yyyy'");
    ask(METHOD_TXN, "'compare':[{" LOCK_1 ",'target':'VALUE','value':'yyyy'}],"
                    "'success':[{'request_put':{" LOCK_1 ",'value':'zzzz'}}]");
    ok(METHOD_RANGE, LOCK_1, 3, VALUE(LOCK_1, 2, 3, 2, "zzzz"));
}

SHOWN(only_an_application_explains_countless_revisions, "linearizability: phantom",
      EXEMPTED(EXEMPTION_ORDER_UNDECIDED);
      BEYOND(EXEMPTION_ORDER_UNDECIDED))
{
    facts.other_clients = !wrong;
    ok(METHOD_PUT, A, 40000000, "");
}

SHOWN(only_etcd_may_write_during_an_alarm, "linearizability: wrong-error",
      EXEMPTED(EXEMPTION_ERROR_UNDECIDED);
      BEYOND(EXEMPTION_ERROR_UNDECIDED))
{
#define ALARM "'memberID':7,'alarm':'NOSPACE'"
    facts.etcd = !wrong;
    ok(METHOD_ALARM, "'action':'ACTIVATE'," ALARM, 1, "'alarms':[{" ALARM "}]");
    ok(METHOD_PUT, A, 2, "");
}

SHOWN(a_serializable_read_does_not_see_a_later_write, "serializable-reads: future-read",
      BROKEN(RULE_FUTURE_READ))
{
    if (!wrong) {
        ask(METHOD_PUT, A);
    }
    ok(METHOD_RANGE, A ",'serializable':true", 2, ONLY(KV(A, 2, 2, 1)));
    if (wrong) {
        ask(METHOD_PUT, A);
    }
    answer(METHOD_PUT, 2, "");
}

SHOWN(the_term_of_a_member_does_not_go_back, "answer: header", BROKEN(RULE_WRONG_HEADER))
{
    term = 3;
    ok(METHOD_PUT, A, 2, "");
    term = wrong ? 2 : 3;
    ok(METHOD_PUT, A, 3, "");
}

static void cancel_compacted_watch(void)
{
    for (int revision = 2; revision <= 4; revision++) {
        ok(METHOD_PUT, A, revision, "");
    }
    ok(METHOD_COMPACT, "'revision':4", 4, "");
    ok(METHOD_WATCH, "'create_request':{" A ",'start_revision':2}", 4, "'created':true");
    answer(METHOD_WATCH, 0, "'canceled':true,'compact_revision':4");
    send_request("'cancel_request':{}");
}

LIMIT(a_compaction_cancels_a_watch_once, "watch: response")
{
    cancel_compacted_watch();
    answer(METHOD_WATCH, 4, wrong ? "'canceled':true,'compact_revision':4" : "'canceled':true");
}

LIMIT(a_cancellation_is_confirmed_once, "watch: response")
{
    cancel_compacted_watch();
    answer(METHOD_WATCH, 4, "'canceled':true");
    send_request("'cancel_request':{}");
    if (wrong) {
        answer(METHOD_WATCH, 4, "'canceled':true");
    }
}

SHOWN(a_watch_begins_at_its_revision, "watch: early", BROKEN(RULE_WATCH_EARLY))
{
    ok(METHOD_PUT, A, 2, "");
    ok(METHOD_WATCH,
       wrong ? "'create_request':{" A "}" : "'create_request':{" A ",'start_revision':2}", 2,
       "'created':true");
    answer(METHOD_WATCH, 2, "'events':[{'kv':" KV(A, 2, 2, 1) "}]");
}

SHOWN(an_event_has_the_version_of_its_put, "watch: differ", BROKEN(RULE_WATCH_DIFFER))
{
    ok(METHOD_WATCH, "'create_request':{" A "}", 1, "'created':true");
    ok(METHOD_PUT, A, 2, "");
    answer(METHOD_WATCH, 2,
           wrong ? "'events':[{'kv':" KV(A, 2, 2, 2) "}]" : "'events':[{'kv':" KV(A, 2, 2, 1) "}]");
}

SHOWN(a_lock_is_not_won_after_its_key_was_deleted, "lock: no key", BROKEN(RULE_LOCK_WITHOUT_KEY))
{
    ok(METHOD_LEASE_GRANT, "'TTL':5", 1, "'ID':1,'TTL':5");
    ok(METHOD_LEASE_GRANT, "'TTL':5", 1, "'ID':2,'TTL':5");
    ok(METHOD_LOCK, "'name':'bA==','lease':1", 2, LOCK_1);
    ask(METHOD_LOCK, "'name':'bA==','lease':2");
    ok(METHOD_DELETE_RANGE, LOCK_1, 4, "'deleted':1");
    if (wrong) {
        ok(METHOD_DELETE_RANGE, LOCK_2, 5, "'deleted':1");
    }
    answer(METHOD_LOCK, wrong ? 5 : 4, LOCK_2);
}

SHOWN(only_an_application_can_end_a_lease_early, "lease: early",
      EXEMPTED(EXEMPTION_LEASE_TIMES_UNKNOWN);
      BEYOND(EXEMPTION_LEASE_TIMES_UNKNOWN))
{
    facts.other_clients = !wrong;
    ok(METHOD_LEASE_GRANT, "'TTL':5", 1, "'ID':1,'TTL':5");
    ok(METHOD_LEASE_TIME_TO_LIVE, "'ID':1", 1, "'ID':1,'TTL':-1");
}

SHOWN(only_an_application_can_disable_authentication_unseen, "auth: permitted",
      EXEMPTED(EXEMPTION_PERMISSIONS_UNDECIDED);
      BEYOND(EXEMPTION_PERMISSIONS_UNDECIDED))
{
    facts.other_clients = !wrong;
    ok(METHOD_USER_ADD, "'name':'root'", 1, "");
    ok(METHOD_USER_GRANT_ROLE, "'user':'root','role':'root'", 1, "");
    ok(METHOD_AUTH_ENABLE, "", 1, "");
    ok(METHOD_PUT, A, 2, "");
}

SHOWN(the_list_of_roles_has_those_that_were_added, "auth: differ", BROKEN(RULE_AUTH_DIFFER))
{
    ok(METHOD_ROLE_ADD, "'name':'r'", 1, "");
    ok(METHOD_ROLE_LIST, "", 1, wrong ? "'roles':['s']" : "'roles':['r']");
}

LIMIT(only_a_limit_of_one_operation_refuses_a_lock, "linearizability: wrong-error")
{
    facts.txn_ops_max = wrong ? 2 : 1;
    refuse(METHOD_LOCK, "'name':'bA=='", ERR_ETCD_TOO_MANY_OPS);
}

/* The request has 3 bytes and its lease 10. Eight times that and the head of an entry are 168. */
LIMIT(a_lock_is_too_large_only_by_the_size_of_its_transaction, "linearizability: wrong-error")
{
    facts.request_bytes_max = wrong ? 168 : 167;
    refuse(METHOD_LOCK, "'name':'bA=='", ERR_ETCD_TOO_LARGE);
}

LIMIT(a_hash_names_the_requested_revision, "answer: field")
{
    const char *fields = wrong ? "'compact_revision':-1,'hash_revision':2"
                               : "'compact_revision':-1,'hash_revision':1";
    ok(METHOD_PUT, A, 2, "");
    ask(METHOD_HASH_KV, "'revision':1");
    report(METHOD_HASH_KV, CLIENT_FINISHED,
           encode(&newerpb__hash_kvresponse__descriptor, 2, fields), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_later_write_takes_a_later_revision),
        cmocka_unit_test(test_two_writes_have_two_revisions),
        cmocka_unit_test(test_only_an_unanswered_put_of_the_key_leaves_its_count_open),
        cmocka_unit_test(test_a_transaction_follows_its_compare),
        cmocka_unit_test(test_values_need_an_order_unless_others_write),
        cmocka_unit_test(test_the_key_of_a_campaign_without_a_lease_is_checked_by_values),
        cmocka_unit_test(test_only_an_application_explains_countless_revisions),
        cmocka_unit_test(test_only_etcd_may_write_during_an_alarm),
        cmocka_unit_test(test_a_serializable_read_does_not_see_a_later_write),
        cmocka_unit_test(test_the_term_of_a_member_does_not_go_back),
        cmocka_unit_test(test_a_watch_begins_at_its_revision),
        cmocka_unit_test(test_a_compaction_cancels_a_watch_once),
        cmocka_unit_test(test_a_cancellation_is_confirmed_once),
        cmocka_unit_test(test_an_event_has_the_version_of_its_put),
        cmocka_unit_test(test_a_lock_is_not_won_after_its_key_was_deleted),
        cmocka_unit_test(test_only_an_application_can_end_a_lease_early),
        cmocka_unit_test(test_only_an_application_can_disable_authentication_unseen),
        cmocka_unit_test(test_the_list_of_roles_has_those_that_were_added),
        cmocka_unit_test(test_only_a_limit_of_one_operation_refuses_a_lock),
        cmocka_unit_test(test_a_lock_is_too_large_only_by_the_size_of_its_transaction),
        cmocka_unit_test(test_a_hash_names_the_requested_revision),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* The limits of what the checker tolerates for keys, leases, locks and watches. */
#include "limit.h"

SHOWN(a_deletion_excuses_only_its_own_keys, "durability: acknowledged", BROKEN(RULE_NOT_DURABLE))
{
    client->source = SOURCE_SETTLE;
    ok(METHOD_PUT, A, 2, "");
    ok(METHOD_PUT, B, 3, "");
    ask(METHOD_DELETE_RANGE, A);
    ok(METHOD_RANGE, ALL, 4, wrong ? "" : ONLY(KV(B, 3, 3, 1)));
}

SHOWN(an_unanswered_deletion_needs_a_revision, "linearizability: lost-write",
      BROKEN(RULE_LOST_WRITE))
{
    ok(METHOD_PUT, A, 2, "");
    ask(METHOD_DELETE_RANGE, A);
    ok(METHOD_RANGE, A, wrong ? 2 : 3, "");
}

#define CAMPAIGN_1 "'name':'bA==','lease':1,'value':'bbbb'" /* its key is LOCK_1 */

LIMIT(a_campaign_without_a_lease_deletes_its_key_only_before_it_fails,
      "linearizability: lost-write")
{
    ok(METHOD_PUT, LOCK_1, 2, "");
    refuse(METHOD_CAMPAIGN, CAMPAIGN_1, ERR_ETCD_LEASE_NOT_FOUND);
    if (wrong) {
        ok(METHOD_RANGE, B, 2, "");
    }
    ok(METHOD_RANGE, LOCK_1, 3, "");
}

LIMIT(a_campaign_deletes_its_key_later_only_if_its_proposal_may_have_timed_out,
      "linearizability: lost-write")
{
    ok(METHOD_PUT, LOCK_1, 2, "");
    ask(METHOD_CAMPAIGN, CAMPAIGN_1);
    now += wrong ? 4900 * MS_NS : 5 * SEC_NS;
    report(METHOD_CAMPAIGN, CLIENT_FINISHED, slice_str(err_text(ERR_ETCD_LEASE_NOT_FOUND)),
           ERR_ETCD_LEASE_NOT_FOUND);
    ok(METHOD_RANGE, B, 2, "");
    ok(METHOD_RANGE, LOCK_1, 3, "");
}

LIMIT(a_campaign_without_a_lease_makes_a_revision_only_if_its_key_exists,
      "linearizability: phantom")
{
    ok(METHOD_PUT, wrong ? LOCK_2 : LOCK_1, 2, "");
    refuse(METHOD_CAMPAIGN, CAMPAIGN_1, ERR_ETCD_LEASE_NOT_FOUND);
    ok(METHOD_RANGE, B, 3, "");
}

LIMIT(an_unanswered_deletion_deletes_once, "linearizability: lost-write")
{
    ok(METHOD_PUT, A, 2, "");
    ask(METHOD_DELETE_RANGE, A);
    ask(METHOD_PUT, B);
    ok(METHOD_RANGE, A, 3, "");
    ok(METHOD_PUT, A, 4, "");
    ok(METHOD_RANGE, A, 5, wrong ? "" : ONLY(KV(A, 4, 4, 1)));
}

SHOWN(an_unanswered_put_takes_effect_once, "client: twice", BROKEN(RULE_TWICE))
{
    ask(METHOD_PUT, A);
    ask(METHOD_PUT, B);
    ok(METHOD_RANGE, A, 2, ONLY(KV(A, 2, 2, 1)));
    ok(METHOD_RANGE, A, 3, wrong ? ONLY(KV(A, 2, 3, 2)) : ONLY(KV(A, 2, 2, 1)));
}

SHOWN(an_unseen_put_adds_one_version, "linearizability: wrong-value", BROKEN(RULE_WRONG_VALUE))
{
    ok(METHOD_PUT, A, 2, "");
    ask(METHOD_PUT, A);
    ok(METHOD_PUT, A, 4, "");
    ok(METHOD_RANGE, A, 4, wrong ? ONLY(KV(A, 2, 4, 4)) : ONLY(KV(A, 2, 4, 3)));
}

SHOWN(each_revision_needs_a_cause, "linearizability: phantom", BROKEN(RULE_PHANTOM))
{
    ask(METHOD_PUT, A);
    ok(METHOD_PUT, B, wrong ? 4 : 3, "");
}

SHOWN(only_etcd_writes_beyond_its_quota, "linearizability: refused-took-effect",
      BROKEN(RULE_REFUSED_TOOK_EFFECT))
{
    facts.etcd = !wrong;
    refuse(METHOD_PUT, A, ERR_ETCD_NO_SPACE);
    ok(METHOD_RANGE, A, 2, ONLY(KV(A, 2, 2, 1)));
}

SHOWN(only_a_timeout_leaves_the_effect_of_a_write_open, "linearizability: refused-took-effect",
      BROKEN(RULE_REFUSED_TOOK_EFFECT))
{
    refuse(METHOD_PUT, A, wrong ? ERR_ETCD_NOT_LEADER : ERR_ETCD_TIMEOUT);
    ok(METHOD_RANGE, A, 2, ONLY(KV(A, 2, 2, 1)));
}

LIMIT(an_application_changes_keys_only_at_its_own_revisions, "linearizability: lost-write")
{
    facts.other_clients = true;
    ok(METHOD_PUT, A, 90, "");
    ok(METHOD_RANGE, ALL, wrong ? 90 : 91, ONLY(KV(B, 5, 70, 9)));
}

SHOWN(a_member_goes_back_only_after_a_start, "serializable-reads: backwards",
      BROKEN(RULE_BACKWARDS))
{
    static const struct responses_start starts[] = {{1, "n1", 0}, {1, "n1", SEC_NS}};
    facts.starts = starts;
    facts.start_count = 2;
    ok(METHOD_PUT, A, 2, "");
    now = wrong ? SEC_NS - 10 : SEC_NS;
    ok(METHOD_RANGE, A ",'serializable':true", 1, "");
}

SHOWN(a_compaction_excuses_only_older_revisions, "linearizability: wrong-error",
      BROKEN(RULE_WRONG_ERROR))
{
    ok(METHOD_PUT, A, 2, "");
    ask(METHOD_COMPACT, "'revision':2");
    refuse(METHOD_RANGE, wrong ? A ",'revision':2" : A ",'revision':1", ERR_ETCD_COMPACTED);
}

static void grant(void)
{
    ok(METHOD_LEASE_GRANT, "'TTL':5", 1, "'ID':1,'TTL':5");
}

static int64_t one_second(const void *data, int64_t from_ns, int64_t to_ns)
{
    (void)data;
    return from_ns < to_ns ? SEC_NS : 0;
}

LIMIT(a_list_of_leases_lacks_only_those_that_can_have_ended, "lease: early")
{
    ok(METHOD_LEASE_LEASES, "", 1, "");
    grant();
    ok(METHOD_LEASE_GRANT, "'ID':2,'TTL':600", 1, "'ID':2,'TTL':600");
    ok(METHOD_LEASE_GRANT, "'ID':3,'TTL':600", 1, "'ID':3,'TTL':600");
    ok(METHOD_LEASE_REVOKE, "'ID':2", 1, "");
    ok(METHOD_LEASE_REVOKE, "'ID':3", 1, "");
    ok(METHOD_LEASE_LEASES, "", 1, "'leases':[{'ID':1}]");
    ok(METHOD_LEASE_REVOKE, "'ID':1", 1, "");
    ok(METHOD_LEASE_GRANT, "'ID':2,'TTL':600", 1, "'ID':2,'TTL':600");
    ok(METHOD_LEASE_LEASES, "", 1, "'leases':[{'ID':2}]");
    ok(METHOD_PUT, A, 2, ""); /* shows that the member has applied the grant */
    ok(METHOD_LEASE_LEASES, "", 2, wrong ? "" : "'leases':[{'ID':2}]");
}

SHOWN(a_lease_ends_early_only_by_the_faults_of_clocks, "lease: early", BROKEN(RULE_LEASE_EARLY))
{
    facts.early_ns = one_second;
    grant();
    ok(METHOD_PUT, A ",'lease':1", 2, "");
    now = 3 * SEC_NS;
    ok(METHOD_LEASE_KEEP_ALIVE, "'ID':1", 2, "'ID':1,'TTL':5");
    now = 7 * SEC_NS - (wrong ? MS_NS : 0);
    ok(METHOD_RANGE, A, 3, "");
}

SHOWN(remaining_time_shrinks_only_by_the_faults_of_clocks, "answer: field",
      BROKEN(RULE_WRONG_FIELD))
{
    facts.early_ns = one_second;
    facts.grace_ns = SEC_NS;
    grant();
    now = 2 * SEC_NS + (wrong ? -MS_NS : MS_NS);
    ok(METHOD_LEASE_TIME_TO_LIVE, "'ID':1", 1, "'ID':1,'TTL':1,'grantedTTL':5");
}

LIMIT(remaining_time_stands_still_only_for_two_election_timeouts, "answer: field")
{
    begin_calm();
    ok(METHOD_LEASE_GRANT, "'TTL':60", 1, "'ID':1,'TTL':60");
    now += wrong ? 2100 * MS_NS : 1900 * MS_NS;
    ok(METHOD_LEASE_TIME_TO_LIVE, "'ID':1", 1, "'ID':1,'TTL':60,'grantedTTL':60");
}

/* An unanswered transaction puts A at revision 3, and then deletes a key under a condition whose
 * result the checker cannot know. */
#define PUT_AND_DELETE(key)                                             \
    "'success':[{'request_txn':{'success':[{'request_put':{" A "}}]}}," \
    "{'request_txn':{'compare':[{" B "}],'failure':[{'request_delete_range':{" key "}}]}}]"
#define PUT_EVENT "{'kv':" KV(A, 3, 3, 1) "}"

LIMIT(an_unanswered_transaction_may_delete_only_the_puts_that_it_names,
      "linearizability: lost-write")
{
    ok(METHOD_WATCH, "'create_request':{" A ",'filters':['NODELETE']}", 1, "'created':true");
    ask(METHOD_PUT, B);
    ask(METHOD_TXN, wrong ? PUT_AND_DELETE(B) : PUT_AND_DELETE(A));
    answer(METHOD_WATCH, 3, "'events':[" PUT_EVENT "]");
    ok(METHOD_RANGE, A, 3, "");
}

SHOWN(a_put_is_gone_once_its_transaction_was_seen_to_delete_it, "linearizability: stale-read",
      BROKEN(RULE_STALE_READ))
{
    ok(METHOD_WATCH, "'create_request':{" A "}", 1, "'created':true");
    ask(METHOD_PUT, B);
    ask(METHOD_TXN, PUT_AND_DELETE(A));
    answer(METHOD_WATCH, 3,
           "'events':[" PUT_EVENT ",{'type':'DELETE','kv':{" A ",'mod_revision':3}}]");
    ok(METHOD_RANGE, A, 3, wrong ? ONLY(KV(A, 3, 3, 1)) : "");
}

LIMIT(an_unread_transaction_may_delete_its_own_put, "linearizability: lost-write")
{
    facts.other_clients = !wrong;
    ok(METHOD_WATCH, "'create_request':{" A ",'filters':['NODELETE']}", 1, "'created':true");
    ask(METHOD_PUT, B);
    ask(METHOD_PUT, A);
    answer(METHOD_WATCH, 3, "'events':[" PUT_EVENT "]");
    ok(METHOD_RANGE, A, 3, "");
}

#define DELETE_EVENT "{'type':'DELETE','kv':{" A ",'mod_revision':3}}"

LIMIT(the_events_of_an_unread_transaction_show_whether_its_put_is_left,
      "linearizability: lost-write")
{
    facts.other_clients = true;
    ok(METHOD_WATCH, "'create_request':{" A ",'start_revision':3}", 2, "'created':true");
    answer(METHOD_WATCH, 3,
           wrong ? "'events':[" DELETE_EVENT "," PUT_EVENT "]"
                 : "'events':[" PUT_EVENT "," DELETE_EVENT "]");
    ok(METHOD_RANGE, A, 3, "");
}

LIMIT(an_unread_transaction_may_delete_a_key_and_create_it_again, "linearizability: wrong-value")
{
    facts.other_clients = true;
    ok(METHOD_PUT, A, 2, "");
    ok(METHOD_WATCH, "'create_request':{" A ",'filters':['NOPUT']}", 2, "'created':true");
    answer(METHOD_WATCH, 3, "'events':[" DELETE_EVENT "]");
    ok(METHOD_RANGE, A, 3, wrong ? ONLY(KV(A, 2, 3, 2)) : ONLY(KV(A, 3, 3, 1)));
}

SHOWN(a_lease_deletes_all_its_keys, "lease: keys", BROKEN(RULE_LEASE_KEYS))
{
    grant();
    ok(METHOD_PUT, A ",'lease':1", 2, "");
    ok(METHOD_PUT, B ",'lease':1", 3, "");
    now = 6 * SEC_NS;
    ok(METHOD_RANGE, ALL ",'count_only':true", 4, wrong ? "'count':1" : "");
}

LIMIT(a_lease_must_expire_under_a_stable_leader, "lease: late")
{
    static const struct responses_calm calm = {.from_ns = SEC_NS, .to_ns = 20 * SEC_NS};
    facts.calms = &calm;
    facts.calm_count = 1;
    grant();
    ok(METHOD_PUT, A ",'lease':1", 2, "");
    now = 9 * SEC_NS - (wrong ? 0 : MS_NS);
    ok(METHOD_RANGE, A ",'count_only':true", 2, "'count':1");
}

SHOWN(a_revoked_lease_is_not_renewed, "lease: ended", BROKEN(RULE_LEASE_ENDED))
{
    grant();
    ask(METHOD_LEASE_REVOKE, "'ID':1");
    if (wrong) {
        answer(METHOD_LEASE_REVOKE, 1, "");
    }
    ok(METHOD_LEASE_KEEP_ALIVE, "'ID':1", 1, "'ID':1,'TTL':5");
}

static size_t by_time(const void *data, uint64_t member, const char *endpoint, int64_t time_ns)
{
    (void)data;
    (void)member;
    (void)endpoint;
    return time_ns >= SEC_NS;
}

static void begin_epoch(int64_t kept)
{
    static struct responses_epoch epochs[2];
    epochs[1] = (struct responses_epoch){.kept = kept, .began_ns = now = SEC_NS};
    facts = (struct responses_facts){.epochs = epochs, .epoch_count = 2, .epoch_of = by_time};
}

LIMIT(an_epoch_loses_only_later_writes, "linearizability: lost-write")
{
    ok(METHOD_PUT, A, 2, "");
    ok(METHOD_PUT, B, 3, "");
    begin_epoch(2);
    ok(METHOD_RANGE, wrong ? A : B, 2, "");
}

LIMIT(a_later_epoch_inherits_the_deletion_of_a_campaign, "linearizability: lost-write")
{
    ok(METHOD_PUT, LOCK_1, 2, "");
    ok(METHOD_PUT, LOCK_2, 3, "");
    refuse(METHOD_CAMPAIGN, CAMPAIGN_1, ERR_ETCD_LEASE_NOT_FOUND);
    begin_epoch(4);
    ok(METHOD_RANGE, wrong ? LOCK_2 : LOCK_1, 4, "");
}

SHOWN(locks_are_judged_in_a_later_epoch, "lock: two holders", BROKEN(RULE_TWO_HOLDERS))
{
    grant();
    ok(METHOD_LOCK, "'name':'bA==','lease':1", 2, LOCK_1);
    ok(METHOD_PUT, A, 3, "");
    begin_epoch(wrong ? 3 : 1);
    ok(METHOD_LEASE_GRANT, "'TTL':5", wrong ? 3 : 1, "'ID':2,'TTL':5");
    ok(METHOD_LOCK, "'name':'bA==','lease':2", wrong ? 4 : 2, LOCK_2);
}

LIMIT(a_lock_at_the_end_of_an_epoch_keeps_the_lease_that_the_server_chose,
      "linearizability: phantom")
{
    ok(METHOD_LOCK, "'name':'bA=='", 2, LOCK_1);
    begin_epoch(2);
#define HELD(key, lease) \
    ONLY("{" key ",'create_revision':2,'mod_revision':2,'version':1,'lease':" #lease "}")
    ok(METHOD_RANGE, wrong ? LOCK_2 : LOCK_1, 2, wrong ? HELD(LOCK_2, 2) : HELD(LOCK_1, 1));
}

LIMIT(a_refused_lock_leaves_a_lease_only_if_it_had_none, "linearizability: phantom")
{
    refuse(METHOD_LOCK, wrong ? "'name':'bA==','lease':1" : "'name':'bA=='", ERR_ETCD_NO_SPACE);
    ok(METHOD_LEASE_LEASES, "", 1, "'leases':[{'ID':7}]");
}

SHOWN(watches_are_judged_in_a_later_epoch, "watch: missing", BROKEN(RULE_WATCH_MISSING))
{
    ok(METHOD_PUT, A, 2, "");
    begin_epoch(2);
    ok(METHOD_PUT, A, 3, "");
    ok(METHOD_WATCH,
       wrong ? "'create_request':{" A ",'start_revision':2}"
             : "'create_request':{" A ",'start_revision':3}",
       3, "'created':true");
    answer(METHOD_WATCH, 3, "'events':[{'kv':" KV(A, 2, 3, 2) "}]");
}

SHOWN(progress_is_not_below_the_start_of_a_watch, "watch: progress", BROKEN(RULE_WATCH_PROGRESS))
{
    facts.etcd = true;
    ask(METHOD_PUT, B);
    ok(METHOD_WATCH, "'create_request':{" A ",'start_revision':3,'progress_notify':true}", 1,
       "'created':true");
    answer(METHOD_WATCH, wrong ? 1 : 2, "");
}

LIMIT(members_have_different_peer_urls, "answer: field")
{
#define MEMBERS(url) \
    "'members':[{'ID':2,'peerURLs':['http://a:1']},{'ID':3,'peerURLs':['" url "']}]"
    ok(METHOD_MEMBER_LIST, "", 0, wrong ? MEMBERS("http://a:1") : MEMBERS("http://a:2"));
}

LIMIT(etcd_remembers_hashes_only_of_compactions, "answer: field")
{
    facts.etcd = true;
    for (int revision = 2; revision <= 5; revision++) {
        ok(METHOD_PUT, A, revision, "");
    }
    ok(METHOD_COMPACT, "'revision':3", 5, "");
    ok(METHOD_COMPACT, "'revision':5", 5, "");
    ok(METHOD_PUT, A, 6, "");
    ok(METHOD_HASH_KV, wrong ? "'revision':4" : "'revision':3", 6, "'compact_revision':-1");
}

SHOWN(only_fragments_divide_a_revision, "watch: whole", BROKEN(RULE_WATCH_WHOLE))
{
    ok(METHOD_PUT, A, 2, "");
    ok(METHOD_PUT, B, 3, "");
    ok(METHOD_WATCH, "'create_request':{" ALL ",'fragment':true}", 3, "'created':true");
    ok(METHOD_DELETE_RANGE, ALL, 4, "'deleted':2");
#define DELETION "'events':[{'type':'DELETE','kv':" KV(A, 0, 4, 0) "}]"
    answer(METHOD_WATCH, 4, wrong ? DELETION : DELETION ",'fragment':true");
}

SHOWN(an_unanswered_auth_enable_stays_in_force_once_seen, "auth: permitted",
      BROKEN(RULE_AUTH_PERMITTED))
{
    begin_epoch(1);
    ok(METHOD_USER_ADD, "'name':'root'", 1, "");
    ok(METHOD_USER_GRANT_ROLE, "'user':'root','role':'root'", 1, "");
    ask(METHOD_AUTH_ENABLE, "");
    ok(METHOD_PUT, A, 2, "");
    refuse(METHOD_PUT, A, ERR_ETCD_USER_EMPTY);
    ok(METHOD_RANGE, wrong ? B : B ",'serializable':true", 2, "");
}

SHOWN(only_etcd_refuses_a_permission_from_the_empty_key, "auth: refused", BROKEN(RULE_AUTH_REFUSED))
{
    facts.etcd = !wrong;
    ok(METHOD_ROLE_ADD, "'name':'r'", 1, "");
    refuse(METHOD_ROLE_GRANT_PERMISSION, "'name':'r','perm':{'range_end':'AA=='}",
           ERR_ETCD_AUTH_MANAGEMENT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_deletion_excuses_only_its_own_keys),
        cmocka_unit_test(test_an_unanswered_deletion_needs_a_revision),
        cmocka_unit_test(test_a_campaign_without_a_lease_deletes_its_key_only_before_it_fails),
        cmocka_unit_test(
            test_a_campaign_deletes_its_key_later_only_if_its_proposal_may_have_timed_out),
        cmocka_unit_test(test_a_campaign_without_a_lease_makes_a_revision_only_if_its_key_exists),
        cmocka_unit_test(test_an_unanswered_deletion_deletes_once),
        cmocka_unit_test(test_an_unanswered_put_takes_effect_once),
        cmocka_unit_test(test_an_unseen_put_adds_one_version),
        cmocka_unit_test(test_each_revision_needs_a_cause),
        cmocka_unit_test(test_only_etcd_writes_beyond_its_quota),
        cmocka_unit_test(test_only_a_timeout_leaves_the_effect_of_a_write_open),
        cmocka_unit_test(test_an_application_changes_keys_only_at_its_own_revisions),
        cmocka_unit_test(test_a_member_goes_back_only_after_a_start),
        cmocka_unit_test(test_a_compaction_excuses_only_older_revisions),
        cmocka_unit_test(test_a_list_of_leases_lacks_only_those_that_can_have_ended),
        cmocka_unit_test(test_a_lease_ends_early_only_by_the_faults_of_clocks),
        cmocka_unit_test(test_remaining_time_shrinks_only_by_the_faults_of_clocks),
        cmocka_unit_test(test_an_unanswered_transaction_may_delete_only_the_puts_that_it_names),
        cmocka_unit_test(test_a_put_is_gone_once_its_transaction_was_seen_to_delete_it),
        cmocka_unit_test(test_an_unread_transaction_may_delete_its_own_put),
        cmocka_unit_test(test_the_events_of_an_unread_transaction_show_whether_its_put_is_left),
        cmocka_unit_test(test_an_unread_transaction_may_delete_a_key_and_create_it_again),
        cmocka_unit_test(test_a_lease_deletes_all_its_keys),
        cmocka_unit_test(test_a_lease_must_expire_under_a_stable_leader),
        cmocka_unit_test(test_a_revoked_lease_is_not_renewed),
        cmocka_unit_test(test_an_epoch_loses_only_later_writes),
        cmocka_unit_test(test_a_later_epoch_inherits_the_deletion_of_a_campaign),
        cmocka_unit_test(test_locks_are_judged_in_a_later_epoch),
        cmocka_unit_test(test_watches_are_judged_in_a_later_epoch),
        cmocka_unit_test(test_progress_is_not_below_the_start_of_a_watch),
        cmocka_unit_test(test_members_have_different_peer_urls),
        cmocka_unit_test(test_etcd_remembers_hashes_only_of_compactions),
        cmocka_unit_test(test_only_fragments_divide_a_revision),
        cmocka_unit_test(test_an_unanswered_auth_enable_stays_in_force_once_seen),
        cmocka_unit_test(test_only_etcd_refuses_a_permission_from_the_empty_key),
        cmocka_unit_test(test_a_lock_at_the_end_of_an_epoch_keeps_the_lease_that_the_server_chose),
        cmocka_unit_test(test_a_refused_lock_leaves_a_lease_only_if_it_had_none),
        cmocka_unit_test(test_remaining_time_stands_still_only_for_two_election_timeouts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

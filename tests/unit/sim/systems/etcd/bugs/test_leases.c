/* The known bugs of etcd in leases, locks and elections. */
#include "histories.h"

#define NAME "'name':'bA=='"

/* The first member leads, has this trouble from 1s to 9s, and is replaced at 3s unless `wrong`. */
static void leader_has(enum incident_kind trouble)
{
    happens(INCIDENT_LEADER, 0, 0, wrong ? INT64_MAX : 9 * SEC_NS);
    happens(trouble, 0, SEC_NS, 9 * SEC_NS);
    if (!wrong) {
        happens(INCIDENT_LEADER, 1, 3 * SEC_NS, INT64_MAX);
    }
    ok(METHOD_LEASE_GRANT, "'ID':1,'TTL':5", 1, "'ID':1,'TTL':5");
    now = 8 * SEC_NS;
}

static void renewed_lease_ends(enum incident_kind trouble)
{
    leader_has(trouble);
    ok(METHOD_LEASE_KEEP_ALIVE, "'ID':1", 1, "'ID':1,'TTL':5");
    now = 10 * SEC_NS;
    refuse(METHOD_LEASE_REVOKE, "'ID':1", ERR_ETCD_LEASE_NOT_FOUND);
}

static void revoked_lease_is_renewed(void)
{
    ok(METHOD_LEASE_REVOKE, "'ID':1", 1, "");
    ok(METHOD_LEASE_KEEP_ALIVE, "'ID':1", 1, "'ID':1,'TTL':5");
}

KNOWN(stalled_leader_ends_a_renewed_lease, "renewed-lease-ends", "3.4.23", "lease/early")
{
    renewed_lease_ends(INCIDENT_DISK_FAULT);
}

KNOWN(held_leader_ends_a_renewed_lease, "renewed-lease-ends", "3.4.23", "lease/early")
{
    renewed_lease_ends(INCIDENT_LEASES_HELD);
}

KNOWN(paused_leader_ends_a_renewed_lease, "lease-ends-after-pause", "3.5.30", "lease/early")
{
    renewed_lease_ends(INCIDENT_PAUSE);
}

KNOWN(stalled_leader_renews_a_revoked_lease, "stalled-leader-renews-lease", "3.4.23", "lease/ended")
{
    leader_has(INCIDENT_DISK_FAULT);
    revoked_lease_is_renewed();
}

KNOWN(paused_leader_renews_a_revoked_lease, "paused-leader-renews-lease", "3.5.30", "lease/ended")
{
    leader_has(INCIDENT_PAUSE);
    revoked_lease_is_renewed();
}

KNOWN(leader_renews_before_it_applies_a_revocation, "renewal-after-revocation", "3.7.1",
      "lease/ended")
{
    happens(INCIDENT_LEADER, wrong ? 0 : 1, 0, INT64_MAX);
    ok(METHOD_LEASE_GRANT, "'ID':1,'TTL':5", 1, "'ID':1,'TTL':5");
    revoked_lease_is_renewed();
}

/* The second member leads. A put shows the end of the lease before the revocation returns. */
KNOWN(any_response_of_a_follower_can_show_the_revocation, "renewal-after-revocation", "3.7.1",
      "lease/ended")
{
    runs(1, incidents.items[0].version, 0);
    happens(INCIDENT_LEADER, 1, 0, INT64_MAX);
    ok(METHOD_LEASE_GRANT, "'ID':1,'TTL':5", 1, "'ID':1,'TTL':5");
    ask(METHOD_LEASE_REVOKE, "'ID':1");
    refuse(METHOD_PUT, A ",'lease':1", ERR_ETCD_LEASE_NOT_FOUND);
    if (wrong) {
        ok(METHOD_LEASE_TIME_TO_LIVE, "'ID':1", 1, "'ID':1,'TTL':-1");
    }
    ok(METHOD_LEASE_KEEP_ALIVE, "'ID':1", 1, "'ID':1,'TTL':5");
}

KNOWN(leader_applies_a_revocation_after_defragmenting, "renewal-after-revocation", "3.7.1",
      "lease/ended")
{
    runs(1, incidents.items[0].version, 0);
    happens(INCIDENT_LEADER, 1, 0, INT64_MAX);
    happens(INCIDENT_DEFRAGMENTING, 1, 0, (wrong ? 1 : 4) * SEC_NS);
    ok(METHOD_LEASE_GRANT, "'ID':1,'TTL':5", 1, "'ID':1,'TTL':5");
    ok(METHOD_LEASE_REVOKE, "'ID':1", 1, "");
    now = 3 * SEC_NS;
    ok(METHOD_LEASE_KEEP_ALIVE, "'ID':1", 1, "'ID':1,'TTL':5");
}

static void use_member(int number)
{
    called = number == 1 ? "n1" : "n2";
    responder = number;
}

/* The first member leads, and the lease 1 has the key of revision 2. */
static void leader_has_a_lease_with_a_key(void)
{
    facts.member_at = member_by_name;
    runs(1, incidents.items[0].version, 0);
    happens(INCIDENT_LEADER, 0, 0, INT64_MAX);
    ok(METHOD_LEASE_GRANT, "'ID':1,'TTL':60", 1, "'ID':1,'TTL':60");
    ok(METHOD_PUT, A ",'lease':1", 2, "");
}

/* The put at a follower shows the revision after that of the revocation. */
KNOWN(leader_renews_while_it_has_the_revocation, "renewal-after-revocation", "3.7.1", "lease/ended")
{
    leader_has_a_lease_with_a_key();
    ask(METHOD_LEASE_REVOKE, "'ID':1");
    use_member(2);
    ok(METHOD_PUT, B, 4, "");
    use_member(1);
    now = 3 * SEC_NS;
    ok(METHOD_LEASE_KEEP_ALIVE, "'ID':1", wrong ? 4 : 2, "'ID':1,'TTL':60");
    answer(METHOD_LEASE_REVOKE, 3, "");
}

KNOWN(leader_that_has_shown_a_later_revision_has_applied_the_revocation, "renewal-after-revocation",
      "3.7.1", "lease/ended")
{
    leader_has_a_lease_with_a_key();
    use_member(2);
    ok(METHOD_LEASE_REVOKE, "'ID':1", 3, "");
    use_member(wrong ? 1 : 2);
    ok(METHOD_PUT, B, 4, "");
    use_member(2);
    ok(METHOD_LEASE_KEEP_ALIVE, "'ID':1", 4, "'ID':1,'TTL':60");
}

KNOWN(late_renewal_needs_a_leader_that_is_behind, "renewal-after-revocation", "3.7.1",
      "lease/ended")
{
    leader_has_a_lease_with_a_key();
    use_member(2);
    ok(METHOD_LEASE_REVOKE, "'ID':1", 3, "");
    use_member(1);
    now = 3 * SEC_NS;
    ok(METHOD_LEASE_KEEP_ALIVE, "'ID':1", wrong ? 3 : 2, "'ID':1,'TTL':60");
}

/* The first member leads, and a follower has revoked a lease without keys at the time 0. */
static void follower_has_revoked_a_lease(void)
{
    facts.member_at = member_by_name;
    runs(1, incidents.items[0].version, 0);
    happens(INCIDENT_LEADER, 0, 0, INT64_MAX);
    ok(METHOD_LEASE_GRANT, "'ID':1,'TTL':60", 1, "'ID':1,'TTL':60");
    use_member(2);
    ok(METHOD_LEASE_REVOKE, "'ID':1", 1, "");
}

static void leader_renews_it_late(void)
{
    use_member(1);
    now = 9 * SEC_NS;
    ok(METHOD_LEASE_KEEP_ALIVE, "'ID':1", 1, "'ID':1,'TTL':60");
}

KNOWN(later_fault_explains_no_renewal, "renewal-after-revocation", "3.7.1", "lease/ended")
{
    follower_has_revoked_a_lease();
    happens(INCIDENT_DISK_FAULT, 0, 0, (wrong ? 4 : 6) * SEC_NS);
    happens(INCIDENT_LEASES_HELD, 0, 5 * SEC_NS, 10 * SEC_NS);
    leader_renews_it_late();
}

KNOWN(later_write_explains_no_renewal, "renewal-after-revocation", "3.7.1", "lease/ended")
{
    follower_has_revoked_a_lease();
    now = wrong ? 9 * SEC_NS : 0;
    ok(METHOD_PUT, B, 2, "");
    leader_renews_it_late();
}

KNOWN(later_revocation_explains_no_renewal, "renewal-after-revocation", "3.7.1", "lease/ended")
{
    follower_has_revoked_a_lease();
    if (!wrong) {
        happens(INCIDENT_DISK_FAULT, 0, 0, INT64_MAX);
    }
    use_member(1);
    now = 9 * SEC_NS;
    ask(METHOD_LEASE_REVOKE, "'ID':1");
    leader_renews_it_late();
    report(METHOD_LEASE_REVOKE, CLIENT_FINISHED, slice_str(err_text(ERR_ETCD_TIMEOUT)),
           ERR_ETCD_TIMEOUT);
}

KNOWN(expiry_ends_a_new_lease, "expiry-ends-new-lease", "3.5.30", "lease/early")
{
    ok(METHOD_LEASE_GRANT, "'ID':1,'TTL':5", 1, "'ID':1,'TTL':5");
    now = (wrong ? 4 : 6) * SEC_NS;
    ok(METHOD_LEASE_REVOKE, "'ID':1", 1, "");
    ok(METHOD_LEASE_GRANT, "'ID':1,'TTL':60", 1, "'ID':1,'TTL':60");
    now += SEC_NS;
    refuse(METHOD_PUT, A ",'lease':1", ERR_ETCD_LEASE_NOT_FOUND);
}

/* The lease 1 expires at 12s, and is seen at `seen_ns`. Its leader resigns at `leads_until_ns`. */
static void expiry_is_dropped(uint64_t id, int64_t leads_until_ns, int64_t seen_ns)
{
    begin_calm();
    happens(INCIDENT_LEADER, 0, 0, leads_until_ns);
    ok(METHOD_LEASE_GRANT, "'ID':1,'TTL':2", 1, "'ID':1,'TTL':2");
    happens(INCIDENT_DROPS_EXPIRY, 0, 12 * SEC_NS, 12 * SEC_NS);
    incidents.items[incidents.count - 1].number = id;
    now = seen_ns;
    ok(METHOD_PUT, A ",'lease':1", 2, "");
}

KNOWN(dropped_expiry_of_the_same_lease, "dropped-expiry-waits", "3.7.1", "lease/late")
{
    expiry_is_dropped(wrong ? 2 : 1, INT64_MAX, 19 * SEC_NS);
}

KNOWN(dropped_expiry_until_the_next_attempt, "dropped-expiry-waits", "3.7.1", "lease/late")
{
    expiry_is_dropped(1, INT64_MAX, (wrong ? 22 : 20) * SEC_NS);
}

KNOWN(dropped_expiry_under_the_same_leader, "dropped-expiry-waits", "3.7.1", "lease/late")
{
    expiry_is_dropped(1, wrong ? 13 * SEC_NS : INT64_MAX, 19 * SEC_NS);
}

/* The second client loses its key. The first one leaves too, unless `wrong`. */
static void wait_and_lose_key(enum call_method method, const char *first, const char *second)
{
    ok(METHOD_LEASE_GRANT, "'ID':1,'TTL':60", 1, "'ID':1,'TTL':60");
    ok(METHOD_LEASE_GRANT, "'ID':2,'TTL':60", 1, "'ID':2,'TTL':60");
    ok(method, NAME ",'lease':1", 2, first);
    ask(method, NAME ",'lease':2");
    ok(METHOD_DELETE_RANGE, LOCK_2, 4, "'deleted':1");
    ok(wrong ? METHOD_PUT : METHOD_DELETE_RANGE, wrong ? A : LOCK_1, 5, wrong ? "" : "'deleted':1");
    answer(method, method == METHOD_LOCK ? 5 : 3, second);
    ok(METHOD_PUT, B, 6, "");
}

KNOWN(lock_without_its_key, "lock-without-lease", "3.4.23", "lock/no key")
{
    wait_and_lose_key(METHOD_LOCK, LOCK_1, LOCK_2);
}

/* Unanswered calls hide which revision has created the key, and which has deleted it. */
KNOWN(lock_without_its_lease, "lock-without-lease", "3.4.23", "lock/no key")
{
    ok(METHOD_LEASE_GRANT, "'ID':1,'TTL':60", 1, "'ID':1,'TTL':60");
    ok(METHOD_LEASE_GRANT, "'ID':2,'TTL':60", 1, "'ID':2,'TTL':60");
    ok(METHOD_LOCK, NAME ",'lease':1", 2, LOCK_1);
    ask(METHOD_LOCK, NAME ",'lease':2");
    for (int i = 0; i < 4; i++) {
        ask(METHOD_PUT, B);
        report(METHOD_PUT, CLIENT_ABANDONED, slice_str(""), 0);
    }
    ok(METHOD_LEASE_REVOKE, "'ID':2", 5, "");
    ok(METHOD_PUT, A, 6, "");
    ok(wrong ? METHOD_PUT : METHOD_DELETE_RANGE, wrong ? A : LOCK_1, 8, wrong ? "" : "'deleted':1");
    answer(METHOD_LOCK, 8, LOCK_2);
    ok(METHOD_RANGE, LOCK_2, 9, "");
}

KNOWN(lock_waits_with_the_key_of_an_abandoned_call, "lock-without-lease", "3.4.23",
      "lock/two holders")
{
    ok(METHOD_LEASE_GRANT, "'ID':1,'TTL':60", 1, "'ID':1,'TTL':60");
    ok(METHOD_LEASE_GRANT, "'ID':2,'TTL':60", 1, "'ID':2,'TTL':60");
    ask(METHOD_LOCK, NAME ",'lease':2");
    report(METHOD_LOCK, CLIENT_ABANDONED, slice_str(""), 0);
    now += wrong ? 2 * SEC_NS : 0;
    ok(METHOD_LOCK, NAME ",'lease':1", 4, LOCK_1);
    ok(METHOD_LOCK, NAME ",'lease':2", 4, LOCK_2);
}

#define LOCK_3 "'key':'bC8z'" /* l/3 */

/* These tell the Lock calls apart that are open at the same time. */
static const char second[1], third[1], repeated[1];

static void report_lock(const char *call, enum client_event_kind kind, struct slice bytes)
{
    const struct client_event event = {.kind = kind,
                                       .call = call,
                                       .method = call_methods[METHOD_LOCK],
                                       .bytes = bytes,
                                       .endpoint = called};
    client->observer.call(&client->observer, &event);
}

static void waits_for_lock(const char *call, const char *request)
{
    report_lock(call, CLIENT_QUEUED, encode(call_methods[METHOD_LOCK]->request, 0, request));
    report_lock(call, CLIENT_SENT, slice_str(""));
}

static void wins_lock(const char *call, int revision, const char *key)
{
    report_lock(call, CLIENT_FINISHED, encode(call_methods[METHOD_LOCK]->response, revision, key));
}

/* The client with lease 2 waits behind the one with lease 1. */
static void second_client_waits(void)
{
    ok(METHOD_LEASE_GRANT, "'ID':1,'TTL':60", 1, "'ID':1,'TTL':60");
    ok(METHOD_LEASE_GRANT, "'ID':2,'TTL':60", 1, "'ID':2,'TTL':60");
    ok(METHOD_LEASE_GRANT, "'ID':3,'TTL':60", 1, "'ID':3,'TTL':60");
    ok(METHOD_LOCK, NAME ",'lease':1", 2, LOCK_1);
    waits_for_lock(second, NAME ",'lease':2");
}

/* Unless `is_revoked`, the key of the second client is deleted directly, or with `wrong` kept. */
static void key_is_created_again(bool is_revoked)
{
    second_client_waits();
    if (is_revoked) {
        ok(METHOD_LEASE_REVOKE, "'ID':2", 4, "");
        ok(METHOD_LEASE_GRANT, "'ID':2,'TTL':60", 4, "'ID':2,'TTL':60");
    } else if (!wrong) {
        ok(METHOD_UNLOCK, LOCK_2, 4, "");
    }
    waits_for_lock(third, NAME ",'lease':3");
    waits_for_lock(repeated, NAME ",'lease':2");
    const int revision = is_revoked || !wrong ? 7 : 5;
    ok(METHOD_UNLOCK, LOCK_1, revision, "");
    wins_lock(second, revision, LOCK_2);
    wins_lock(third, revision, LOCK_3);
}

KNOWN(lock_is_won_with_a_newer_key, "lock-won-with-newer-key", "3.7.1", "lock/two holders")
{
    key_is_created_again(false);
}

KNOWN(lock_is_won_after_its_lease_was_granted_again, "lock-won-with-newer-key", "3.5.30",
      "lock/two holders")
{
    key_is_created_again(!wrong);
}

/* With `wrong`, the call wins although the first holder has not left. */
KNOWN(newer_key_excuses_no_victory_over_an_earlier_holder, "lock-won-with-newer-key", "3.7.1",
      "lock/two holders")
{
    if (!wrong) {
        key_is_created_again(true);
        return;
    }
    second_client_waits();
    ok(METHOD_UNLOCK, LOCK_2, 4, "");
    waits_for_lock(repeated, NAME ",'lease':2");
    wins_lock(second, 5, LOCK_2);
}

/* No second call puts the key, so only etcd 3.4 lets this one win. A grant without a response does
 * not show that the lease had ended. */
KNOWN(lock_without_its_key_after_a_new_grant, "lock-without-lease", "3.4.23", "lock/two holders")
{
    second_client_waits();
    if (wrong) {
        ask(METHOD_LEASE_GRANT, "'ID':2,'TTL':60");
        report(METHOD_LEASE_GRANT, CLIENT_ABANDONED, slice_str(""), 0);
    } else {
        ok(METHOD_LEASE_REVOKE, "'ID':2", 4, "");
        ok(METHOD_LEASE_GRANT, "'ID':2,'TTL':60", 4, "'ID':2,'TTL':60");
    }
    waits_for_lock(third, NAME ",'lease':3");
    ok(METHOD_UNLOCK, LOCK_1, wrong ? 5 : 6, "");
    wins_lock(third, wrong ? 5 : 6, LOCK_3);
    wins_lock(second, wrong ? 5 : 6, LOCK_2);
}

KNOWN(election_without_its_key, "election-without-lease", "3.5.30", "lock/no key")
{
    wait_and_lose_key(METHOD_CAMPAIGN, "'leader':{" NAME "," LOCK_1 ",'rev':2,'lease':1}",
                      "'leader':{" NAME "," LOCK_2 ",'rev':3,'lease':2}");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_stalled_leader_ends_a_renewed_lease),
        cmocka_unit_test(test_held_leader_ends_a_renewed_lease),
        cmocka_unit_test(test_paused_leader_ends_a_renewed_lease),
        cmocka_unit_test(test_stalled_leader_renews_a_revoked_lease),
        cmocka_unit_test(test_paused_leader_renews_a_revoked_lease),
        cmocka_unit_test(test_leader_renews_before_it_applies_a_revocation),
        cmocka_unit_test(test_any_response_of_a_follower_can_show_the_revocation),
        cmocka_unit_test(test_leader_applies_a_revocation_after_defragmenting),
        cmocka_unit_test(test_leader_renews_while_it_has_the_revocation),
        cmocka_unit_test(test_leader_that_has_shown_a_later_revision_has_applied_the_revocation),
        cmocka_unit_test(test_late_renewal_needs_a_leader_that_is_behind),
        cmocka_unit_test(test_later_fault_explains_no_renewal),
        cmocka_unit_test(test_later_write_explains_no_renewal),
        cmocka_unit_test(test_later_revocation_explains_no_renewal),
        cmocka_unit_test(test_expiry_ends_a_new_lease),
        cmocka_unit_test(test_dropped_expiry_of_the_same_lease),
        cmocka_unit_test(test_dropped_expiry_until_the_next_attempt),
        cmocka_unit_test(test_dropped_expiry_under_the_same_leader),
        cmocka_unit_test(test_lock_without_its_key),
        cmocka_unit_test(test_lock_without_its_lease),
        cmocka_unit_test(test_lock_waits_with_the_key_of_an_abandoned_call),
        cmocka_unit_test(test_lock_is_won_with_a_newer_key),
        cmocka_unit_test(test_lock_is_won_after_its_lease_was_granted_again),
        cmocka_unit_test(test_newer_key_excuses_no_victory_over_an_earlier_holder),
        cmocka_unit_test(test_lock_without_its_key_after_a_new_grant),
        cmocka_unit_test(test_election_without_its_key),
    };
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    mem_pool_free(pool);
    return failed;
}

/* Histories with a known bug of etcd, each in two forms: with its cause, and (`wrong`) with the
 * same fingerprint but without that cause. All calls count as those of the first member. */
#include "answers/stored.h"
#include "journal/incident.h"
#include "limit.h"
#include "rules/bugs.h"

#define PUT(revision, version) "'events':[{'kv':" KV(A, 2, revision, version) "}]"
#define PROGRESS               "'watch_id':-1"
#define NAME                   "'name':'bA=='"

static struct incidents incidents;
static struct answers_findings found;

static size_t first_member(const void *data, const char *endpoint)
{
    (void)data;
    (void)endpoint;
    return 0;
}

static void happens(enum incident_kind kind, size_t member, int64_t from_ns, int64_t to_ns)
{
    *ARRAY_PUSH(mem, incidents) = (struct incident){kind, member, "n", from_ns, to_ns, NULL, 0};
}

static void runs(size_t member, const char *version, int64_t from_ns)
{
    happens(INCIDENT_PROCESS, member, from_ns, INT64_MAX);
    incidents.items[incidents.count - 1].version = version;
}

/* Judges the history as `replay` does, from its stored text. */
static void judge(void (*history)(void), const char *version, bool other_cause)
{
    if (pool != NULL) {
        mem_pool_free(pool);
    }
    pool = mem_pool_new(1 << 26, -1);
    mem = mem_pool_mem(pool);
    struct buf text = {.mem = mem};
    incidents = (struct incidents){0};
    facts = (struct answers_facts){
        .etcd = true, .election_ns = SEC_NS, .incidents = &incidents, .member_at = first_member};
    now = 0;
    term = 2;
    user = NULL;
    called = "n1";
    wrong = other_cause;
    call_log_init(&calls, mem, now_ns, NULL);
    client = call_log_client(&calls, "c", SOURCE_COMMAND);
    runs(0, version, 0);
    history();
    answers_store(&calls, &facts, &text);
    assert_int_equal(answers_judge_stored(buf_slice(&text), NULL, mem, &found), 0);
}

static void assert_finding(size_t index, const char *rule, const char *bug)
{
    assert_true(index < found.list.count);
    const struct answers_finding *f = &found.list.items[index];
    assert_string_equal(f->rule->id, rule);
    assert_string_equal(f->match.bug != NULL ? f->match.bug->name : "", bug);
}

static void check_bug(void (*history)(void), enum bug_name name, const char *version,
                      const char *rule)
{
    const struct bug *bug = bug_at(name);
    judge(history, version, false);
    assert_finding(0, rule, bug->name);
    assert_int_equal(found.list.count, 1);
    judge(history, version, true);
    assert_finding(0, rule, "");
    assert_null(found.list.items->match.resembles);
    const char *other = bug->fixed[0] != NULL   ? bug->fixed[0]
                        : bug->since[0] != NULL ? "3.4.0"
                                                : NULL;
    if (other != NULL) {
        judge(history, other, false);
        assert_finding(0, rule, "");
        assert_ptr_equal(found.list.items->match.resembles, bug);
    }
}

#define KNOWN(name, bug, version, rule)              \
    static void name(void);                          \
    static void test_##name(void **state)            \
    {                                                \
        (void)state;                                 \
        check_bug(name, bug, "etcd " version, rule); \
    }                                                \
    static void name(void)

static void put_until(int first, int last)
{
    for (int revision = first; revision <= last; revision++) {
        ok(METHOD_PUT, A, revision, "");
    }
}

KNOWN(stale_read_of_a_former_leader, BUG_STALE_READ, "3.5.16", "linearizability/stale-read")
{
    put_until(2, 2);
    ask(METHOD_RANGE, B);
    now += wrong ? 0 : SEC_NS;
    answer(METHOD_RANGE, 2, "");
    term = 3;
    put_until(3, 3);
    term = 2;
    /* The forged member has to restart, because its terms and revisions may not go back. */
    static struct answers_start starts[2] = {{1, "n1", 0}, {1, "n1", 0}};
    starts[1].time_ns = ++now;
    facts.starts = starts;
    facts.start_count = 2;
    ok(METHOD_RANGE, A, 2, ONLY(KV(A, 2, 2, 1)));
}

KNOWN(keys_only_without_leases, BUG_KEYS_ONLY, "3.7.1", "lease/keys")
{
    ok(METHOD_LEASE_GRANT, "'ID':1,'TTL':60", 1, "'ID':1,'TTL':60");
    ok(METHOD_PUT, A ",'lease':1", 2, "");
    ok(METHOD_RANGE, wrong ? A : A ",'keys_only':true", 2, ONLY(KV(A, 2, 2, 1)));
}

KNOWN(progress_before_events, BUG_PROGRESS_BEFORE_EVENTS, "3.4.23", "watch/missing")
{
    put_until(2, 2);
    ok(METHOD_WATCH, "'create_request':{" A ",'start_revision':2,'progress_notify':true}", 2,
       "'created':true");
    send_request("'progress_request':{}");
    answer(METHOD_WATCH, 2, wrong ? "" : PROGRESS);
    answer(METHOD_WATCH, 2, PUT(2, 1));
}

KNOWN(progress_overtaken_by_an_event, BUG_PROGRESS_BEFORE_EVENTS, "3.4.23", "watch/progress")
{
    ok(METHOD_WATCH, "'create_request':{" A "}", 1, "'created':true");
    for (int i = 0; i < 2; i++) {
        if (i == wrong) {
            send_request("'progress_request':{}");
        } else {
            put_until(2, 2);
            answer(METHOD_WATCH, 2, PUT(2, 1));
        }
    }
    answer(METHOD_WATCH, 1, PROGRESS);
}

KNOWN(progress_below_the_start, BUG_PROGRESS_BELOW_START, "3.5.16", "watch/progress")
{
    put_until(2, 3);
    ok(METHOD_WATCH, "'create_request':{" A ",'start_revision':9,'progress_notify':true}", 3,
       "'created':true");
    answer(METHOD_WATCH, wrong ? 2 : 3, "");
}

static void gets_snapshot(void)
{
    now += 2;
    happens(INCIDENT_SNAPSHOT, wrong ? 1 : 0, now - 1, now - 1);
}

KNOWN(watch_from_the_future_after_a_snapshot, BUG_WATCH_FROM_FUTURE, "3.5.16", "watch/early")
{
    ok(METHOD_WATCH, "'create_request':{" A ",'start_revision':9}", 1, "'created':true");
    gets_snapshot();
    put_until(2, 2);
    answer(METHOD_WATCH, 2, PUT(2, 1));
}

KNOWN(watch_goes_back_after_a_snapshot, BUG_WATCH_GOES_BACK, "3.4.23", "watch/order")
{
    ok(METHOD_WATCH, "'create_request':{" A "}", 1, "'created':true");
    put_until(2, 3);
    answer(METHOD_WATCH, 2, PUT(2, 1));
    gets_snapshot();
    answer(METHOD_WATCH, 3, PUT(2, 1));
    answer(METHOD_WATCH, 3, PUT(3, 2));
}

KNOWN(watch_from_now_gets_a_concurrent_write, BUG_WATCH_FROM_NOW, "3.5.30", "watch/early")
{
    put_until(2, wrong ? 2 : 1);
    ask(METHOD_WATCH, "'create_request':{" A "}");
    put_until(2, wrong ? 1 : 2);
    answer(METHOD_WATCH, 2, "'created':true");
    answer(METHOD_WATCH, 2, PUT(2, 1));
}

KNOWN(watch_misses_a_compacted_deletion, BUG_WATCH_MISSES_DELETE, "3.4.23", "watch/missing")
{
    put_until(2, 2);
    ok(METHOD_DELETE_RANGE, A, 3, "'deleted':1");
    put_until(4, 4);
    ok(METHOD_COMPACT, wrong ? "'revision':2" : "'revision':3", 4, "");
    ok(METHOD_WATCH, "'create_request':{" A ",'start_revision':3}", 4, "'created':true");
    answer(METHOD_WATCH, 4, "'events':[{'kv':" KV(A, 4, 4, 1) "}]");
}

static void skips_history(const char *other_watch, int64_t delay_ns)
{
    put_until(2, 2);
    ok(METHOD_WATCH, other_watch, 2, "'created':true");
    now += delay_ns;
    ok(METHOD_WATCH, "'create_request':{" A ",'start_revision':2}", 2, "'created':true");
    put_until(3, 3);
    answer(METHOD_WATCH, 3, PUT(3, 2));
}

#define FROM(revision) "'create_request':{" B ",'start_revision':" #revision "}"

KNOWN(negative_watch_drops_events_of_another, BUG_NEGATIVE_WATCH, "3.5.16", "watch/missing")
{
    skips_history(wrong ? FROM(1) : FROM(-1), 0);
}

KNOWN(negative_watch_harms_only_while_it_is_behind, BUG_NEGATIVE_WATCH, "3.4.23", "watch/missing")
{
    skips_history(FROM(-1), wrong ? SEC_NS : SEC_NS / 10);
}

KNOWN(slow_watch_skips_compacted_events, BUG_SLOW_WATCH, "3.4.23", "watch/missing")
{
    ok(METHOD_WATCH, "'create_request':{" A "}", 1, "'created':true");
    send_request("'create_request':{" B ",'progress_notify':true}");
    answer(METHOD_WATCH, 1, "'created':true,'watch_id':1");
    put_until(2, 4);
    ok(METHOD_COMPACT, "'revision':4", 4, "");
    for (int i = wrong; i < 128; i++) {
        answer(METHOD_WATCH, 1, "'watch_id':1");
    }
    answer(METHOD_WATCH, 4, PUT(4, 3));
}

KNOWN(watch_gets_events_of_its_predecessor, BUG_WATCH_ID_USED_AGAIN, "3.5.30", "watch/early")
{
    ok(METHOD_WATCH,
       wrong ? "'create_request':{" B ",'watch_id':7}" : "'create_request':{" A ",'watch_id':7}", 1,
       "'created':true,'watch_id':7");
    put_until(2, 2);
    send_request("'cancel_request':{'watch_id':7}");
    send_request("'create_request':{" B ",'watch_id':7}");
    answer(METHOD_WATCH, 2, "'canceled':true,'watch_id':7");
    answer(METHOD_WATCH, 2, "'created':true,'watch_id':7");
    answer(METHOD_WATCH, 2, "'watch_id':7," PUT(2, 1));
}

KNOWN(canceled_watch_lacks_prev_kv, BUG_CANCELED_WATCH, "3.5.16", "watch/differ")
{
    put_until(2, 2);
    ok(METHOD_WATCH, "'create_request':{" A ",'prev_kv':true}", 2, "'created':true");
    put_until(3, 3);
    if (!wrong) {
        send_request("'cancel_request':{}");
    }
    answer(METHOD_WATCH, 3, PUT(3, 2));
}

KNOWN(event_without_prev_kv_overtakes_a_creation, BUG_CANCELED_WATCH, "3.5.16", "watch/differ")
{
    put_until(2, 2);
    ok(METHOD_WATCH, "'create_request':{" A ",'prev_kv':true}", 2, "'created':true");
    put_until(3, 3);
    send_request("'create_request':{" B "}");
    send_request(wrong ? "'cancel_request':{'watch_id':1}" : "'cancel_request':{}");
    answer(METHOD_WATCH, 3, PUT(3, 2));
}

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

KNOWN(stalled_leader_ends_a_renewed_lease, BUG_RENEWED_LEASE_ENDS, "3.4.23", "lease/early")
{
    renewed_lease_ends(INCIDENT_DISK_FAULT);
}

KNOWN(held_leader_ends_a_renewed_lease, BUG_RENEWED_LEASE_ENDS, "3.4.23", "lease/early")
{
    renewed_lease_ends(INCIDENT_LEASES_HELD);
}

KNOWN(paused_leader_ends_a_renewed_lease, BUG_LEASE_ENDS_AFTER_PAUSE, "3.5.30", "lease/early")
{
    renewed_lease_ends(INCIDENT_PAUSE);
}

KNOWN(stalled_leader_renews_a_revoked_lease, BUG_STALLED_LEADER_RENEWS, "3.4.23", "lease/ended")
{
    leader_has(INCIDENT_DISK_FAULT);
    revoked_lease_is_renewed();
}

KNOWN(paused_leader_renews_a_revoked_lease, BUG_PAUSED_LEADER_RENEWS, "3.5.30", "lease/ended")
{
    leader_has(INCIDENT_PAUSE);
    revoked_lease_is_renewed();
}

KNOWN(leader_renews_before_it_applies_a_revocation, BUG_RENEWAL_AFTER_REVOCATION, "3.7.1",
      "lease/ended")
{
    happens(INCIDENT_LEADER, wrong ? 0 : 1, 0, INT64_MAX);
    ok(METHOD_LEASE_GRANT, "'ID':1,'TTL':5", 1, "'ID':1,'TTL':5");
    revoked_lease_is_renewed();
}

KNOWN(expiry_ends_a_new_lease, BUG_EXPIRY_ENDS_NEW_LEASE, "3.5.30", "lease/early")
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

KNOWN(dropped_expiry_of_the_same_lease, BUG_DROPPED_EXPIRY, "3.7.1", "lease/late")
{
    expiry_is_dropped(wrong ? 2 : 1, INT64_MAX, 19 * SEC_NS);
}

KNOWN(dropped_expiry_until_the_next_attempt, BUG_DROPPED_EXPIRY, "3.7.1", "lease/late")
{
    expiry_is_dropped(1, INT64_MAX, (wrong ? 22 : 20) * SEC_NS);
}

KNOWN(dropped_expiry_under_the_same_leader, BUG_DROPPED_EXPIRY, "3.7.1", "lease/late")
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

KNOWN(lock_without_its_key, BUG_LOCK_WITHOUT_LEASE, "3.4.23", "lock/no key")
{
    wait_and_lose_key(METHOD_LOCK, LOCK_1, LOCK_2);
}

KNOWN(lock_waits_with_the_key_of_an_abandoned_call, BUG_LOCK_WITHOUT_LEASE, "3.4.23",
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

KNOWN(election_without_its_key, BUG_ELECTION_WITHOUT_LEASE, "3.5.30", "lock/no key")
{
    wait_and_lose_key(METHOD_CAMPAIGN, "'leader':{" NAME "," LOCK_1 ",'rev':2,'lease':1}",
                      "'leader':{" NAME "," LOCK_2 ",'rev':3,'lease':2}");
}

static void enable_auth(void)
{
    ok(METHOD_USER_ADD, "'name':'root','password':'old'", 1, "");
    ok(METHOD_USER_GRANT_ROLE, "'user':'root','role':'root'", 1, "");
    ok(METHOD_AUTH_ENABLE, "", 1, "");
}

KNOWN(write_without_a_user_during_an_alarm, BUG_ALARM_SKIPS_PERMISSIONS, "3.5.30", "auth/permitted")
{
    enable_auth();
    happens(INCIDENT_ALARM, 0, 0, wrong ? now : INT64_MAX);
    ok(METHOD_DELETE_RANGE, A, 1, "");
}

KNOWN(unanswered_change_during_an_alarm, BUG_ALARM_SKIPS_PERMISSIONS, "3.5.30", "auth/permitted")
{
    enable_auth();
    happens(INCIDENT_ALARM, 0, 0, now + !wrong * SEC_NS);
    ask(METHOD_AUTH_DISABLE, "");
    now += 2 * SEC_NS;
    ok(METHOD_RANGE, A, 1, "");
}

KNOWN(token_rejected_after_disable, BUG_TOKEN_AFTER_DISABLE, "3.4.23", "auth/refused")
{
    enable_auth();
    ok(METHOD_AUTHENTICATE, "'name':'root','password':'old'", 1, "'token':'t'");
    user = "root";
    ok(METHOD_AUTH_DISABLE, "", 1, "");
    now += 2 * SEC_NS;
    refuse(METHOD_RANGE, A, wrong ? ERR_ETCD_DENIED : ERR_ETCD_AUTH_TOKEN);
}

KNOWN(watch_denied_after_disable, BUG_TOKEN_AFTER_DISABLE, "3.4.23", "watch/response")
{
    enable_auth();
    ok(METHOD_AUTHENTICATE, "'name':'root','password':'old'", 1, "'token':'t'");
    user = "root";
    ok(METHOD_AUTH_DISABLE, "", 1, "");
#define REFUSED "'watch_id':-1,'created':true,'canceled':true,'cancel_reason':"
    ok(METHOD_WATCH, "'create_request':{" A "}", 1,
       wrong ? REFUSED "'busy'" : REFUSED "'etcdserver: permission denied'");
}

KNOWN(only_a_restarted_member_refuses_a_change, BUG_ALARM_SKIPS_PERMISSIONS, "3.5.30",
      "auth/permitted")
{
    enable_auth();
    runs(1, incidents.items[0].version, 0);
    happens(INCIDENT_ALARM, 1, 1, INT64_MAX);
    runs(0, incidents.items[0].version, wrong ? 0 : now);
    refuse(METHOD_ROLE_ADD, "'name':'r'", ERR_ETCD_USER_EMPTY);
    ok(METHOD_AUTHENTICATE, "'name':'root','password':'old'", 1, "'token':'t'");
    user = "root";
    ok(METHOD_ROLE_GET, "'role':'r'", 1, "");
}

KNOWN(old_password_works, BUG_OLD_PASSWORD, "3.5.30", "auth/permitted")
{
    enable_auth();
    ok(METHOD_AUTHENTICATE, "'name':'root','password':'old'", 1, "'token':'t'");
    user = "root";
    ok(METHOD_USER_CHANGE_PASSWORD, "'name':'root','password':'new'", 1, "");
    now += wrong ? 2 * SEC_NS : 0;
    ok(METHOD_RANGE, A, 1, "");
    now += SEC_NS / 10;
    ok(METHOD_AUTHENTICATE, "'name':'root','password':'old'", 1, "'token':'t'");
}

KNOWN(deleted_user_still_has_no_password, BUG_OLD_PASSWORD, "3.5.30", "auth/refused")
{
    ok(METHOD_USER_ADD, "'name':'u','options':{'no_password':true}", 1, "");
    enable_auth();
    ok(METHOD_AUTHENTICATE, "'name':'root','password':'old'", 1, "'token':'t'");
    user = "root";
    ok(METHOD_USER_DELETE, "'name':'u'", 1, "");
    now += wrong ? 2 * SEC_NS : 0;
    ok(METHOD_RANGE, A, 1, "");
    now += SEC_NS / 10;
    refuse(METHOD_AUTHENTICATE, "'name':'u','password':'any'", ERR_ETCD_NO_PASSWORD);
}

/* Without the deletion, only the disabled authentication contradicts the response. */
KNOWN(deleted_user_is_found_beside_an_open_disable, BUG_OLD_PASSWORD, "3.5.30", "auth/refused")
{
    ok(METHOD_USER_ADD, "'name':'u','options':{'no_password':true}", 1, "");
    enable_auth();
    ok(METHOD_AUTHENTICATE, "'name':'root','password':'old'", 1, "'token':'t'");
    user = "root";
    if (wrong) {
        ok(METHOD_AUTH_DISABLE, "", 1, "");
    } else {
        ok(METHOD_USER_DELETE, "'name':'u'", 1, "");
        ask(METHOD_AUTH_DISABLE, "");
    }
    refuse(METHOD_AUTHENTICATE, "'name':'u','password':'any'", ERR_ETCD_NO_PASSWORD);
}

KNOWN(root_lacks_its_new_role, BUG_OLD_PASSWORD, "3.5.30", "auth/refused")
{
    enable_auth();
    now += wrong ? 2 * SEC_NS : 0;
    ok(METHOD_AUTHENTICATE, "'name':'root','password':'old'", 1, "'token':'t'");
    user = "root";
    refuse(METHOD_ROLE_ADD, "'name':'r'", ERR_ETCD_DENIED);
}

/* n1 issues the token, and the following calls go to another endpoint. */
static void issue(const char *response)
{
    facts.token_ttl_ns = 300 * SEC_NS;
    enable_auth();
    begin_calm();
    ok(METHOD_AUTHENTICATE, "'name':'root','password':'old'", 1, response);
    user = "root";
    called = "n2";
}

KNOWN(token_is_rejected_only_while_it_is_new, BUG_NEW_TOKEN, "3.5.30", "auth/refused")
{
    issue("'token':'t.9'");
    now += wrong ? SEC_NS : SEC_NS / 2;
    refuse(METHOD_PUT, A, ERR_ETCD_AUTH_TOKEN);
}

KNOWN(new_token_is_not_signed, BUG_NEW_TOKEN, "3.5.30", "auth/refused")
{
    issue(wrong ? "'token':'head.claims.9'" : "'token':'t.9'");
    refuse(METHOD_PUT, A, ERR_ETCD_AUTH_TOKEN);
}

KNOWN(new_token_is_not_rejected_by_its_issuer, BUG_NEW_TOKEN, "3.5.30", "auth/refused")
{
    issue("'token':'t.9'");
    called = wrong ? "n1" : "n2";
    refuse(METHOD_PUT, A, ERR_ETCD_AUTH_TOKEN);
}

KNOWN(new_token_is_not_rejected_after_its_use, BUG_NEW_TOKEN, "3.5.30", "auth/refused")
{
    issue("'token':'t.9'");
    called = wrong ? "n2" : "n3";
    ok(METHOD_RANGE, A, 1, "");
    called = "n2";
    refuse(METHOD_PUT, A, ERR_ETCD_AUTH_TOKEN);
}

KNOWN(new_token_is_not_outdated_at_its_issuer, BUG_NEW_TOKEN_OUTDATED, "3.5.30", "auth/refused")
{
    issue("'token':'t.9'");
    called = wrong ? "n1" : "n2";
    ask(METHOD_PUT, A);
    report(METHOD_PUT, CLIENT_FINISHED, slice_str("etcdserver: revision of auth store is old"),
           ERR_ETCD_USER_EMPTY);
}

KNOWN(watch_of_all_keys_from_a_permitted_one, BUG_WATCH_FROM_KEY, "3.5.30", "auth/permitted")
{
    ok(METHOD_ROLE_ADD, "'name':'r'", 1, "");
    ok(METHOD_ROLE_GRANT_PERMISSION,
       wrong ? "'name':'r','perm':{" B "}" : "'name':'r','perm':{" A "}", 1, "");
    ok(METHOD_USER_ADD, "'name':'u','password':'p'", 1, "");
    ok(METHOD_USER_GRANT_ROLE, "'user':'u','role':'r'", 1, "");
    enable_auth();
    ok(METHOD_AUTHENTICATE, "'name':'root','password':'old'", 1, "'token':'t'");
    user = "root";
    put_until(2, 2);
    ok(METHOD_AUTHENTICATE, "'name':'u','password':'p'", 2, "'token':'t'");
    user = "u";
    ok(METHOD_WATCH, "'create_request':{" ALL "}", 2, "'created':true");
}

KNOWN(call_without_a_user_does_not_prove_an_unanswered_disabling, BUG_CALLS_NEED_NO_USER, "3.5.16",
      "auth/refused")
{
    enable_auth();
    ok(METHOD_AUTHENTICATE, "'name':'root','password':'old'", 1, "'token':'t'");
    user = "root";
    refuse(METHOD_AUTH_DISABLE, "", ERR_ETCD_TIMEOUT);
    put_until(2, 2);
    user = NULL;
    if (wrong) {
        ok(METHOD_RANGE, B, 2, "");
    } else {
        ok(METHOD_LEASE_GRANT, "'ID':1,'TTL':5", 2, "'ID':1,'TTL':5");
    }
    user = "root";
    put_until(3, 3);
    user = NULL;
    refuse(METHOD_PUT, A, ERR_ETCD_USER_EMPTY);
}

KNOWN(role_has_a_permission_twice, BUG_PERMISSION_TWICE, "3.5.30", "auth/differ")
{
    ok(METHOD_ROLE_ADD, "'name':'r'", 1, "");
    ok(METHOD_ROLE_GRANT_PERMISSION,
       wrong ? "'name':'r','perm':{" B "}" : "'name':'r','perm':{" A "}", 1, "");
    ok(METHOD_ROLE_GRANT_PERMISSION, "'name':'r','perm':{" ALL "}", 1, "");
    ok(METHOD_ROLE_GRANT_PERMISSION, "'name':'r','perm':{" ALL "}", 1, "");
    ok(METHOD_ROLE_GET, "'role':'r'", 1,
       wrong ? "'perm':[{" ALL "},{" ALL "},{" B "}]" : "'perm':[{" A "},{" ALL "},{" ALL "}]");
}

static void keys_only_and_then_a_wrong_count(void)
{
    keys_only_without_leases();
    ok(METHOD_PUT, B, 3, "");
    ok(METHOD_RANGE, A ",'count_only':true", 3, "'count':2");
}

static void early_progress_and_then_a_missing_event(void)
{
    progress_before_events();
    put_until(3, 4);
    answer(METHOD_WATCH, 4, PUT(4, 3));
}

static void alarm_and_then_a_read_without_a_user(void)
{
    write_without_a_user_during_an_alarm();
    ok(METHOD_RANGE, A, 1, "");
}

static void test_a_known_bug_hides_no_later_failure(void **state)
{
    (void)state;
    judge(keys_only_and_then_a_wrong_count, "etcd 3.7.1", false);
    assert_finding(0, "linearizability/wrong-count", "");
    assert_finding(1, "lease/keys", "keys-only-omits-lease");
    judge(early_progress_and_then_a_missing_event, "etcd 3.4.23", false);
    assert_finding(0, "watch/missing", "");
    assert_finding(1, "watch/missing", "progress-before-events");
    judge(alarm_and_then_a_read_without_a_user, "etcd 3.5.30", false);
    assert_finding(0, "auth/permitted", "");
    assert_finding(1, "auth/permitted", "alarm-skips-permissions");
}

static void progress_after_an_upgrade(void)
{
    runs(wrong ? 1 : 0, "etcd 3.5.30", 0);
    wrong = false;
    progress_before_events();
}

static void test_the_version_of_the_member_that_answers_counts(void **state)
{
    (void)state;
    judge(progress_after_an_upgrade, "etcd 3.4.23", false);
    assert_finding(0, "watch/missing", "");
    judge(progress_after_an_upgrade, "etcd 3.4.23", true);
    assert_finding(0, "watch/missing", "progress-before-events");
}

static void progress_of_another_server(void)
{
    facts.etcd = false;
    progress_before_events();
}

static void test_another_server_has_no_bug_of_etcd(void **state)
{
    (void)state;
    judge(progress_of_another_server, "etcd 3.4.23", false);
    assert_finding(0, "watch/missing", "");
    assert_null(found.list.items->match.resembles);
}

/* With `wrong`, an answer before the members differ is wrong too. */
static void members_diverge(void)
{
    static struct answers_split split;
    put_until(2, 2);
    ok(METHOD_RANGE, A ",'count_only':true", 2, wrong ? "'count':2" : "'count':1");
    split = (struct answers_split){bug_match_of(bug_at(BUG_REFUSED_TRANSACTION), "etcd 3.5.30", ""),
                                   now + 1, CALL_NONE};
    facts.split = &split;
    put_until(2, 2);
}

static void test_answers_before_a_divergence_are_still_judged(void **state)
{
    (void)state;
    judge(members_diverge, "etcd 3.5.30", false);
    assert_finding(0, "linearizability/same-revision", "refused-transaction-applied");
    judge(members_diverge, "etcd 3.5.30", true);
    assert_finding(0, "linearizability/wrong-count", "");
    assert_finding(1, "linearizability/same-revision", "refused-transaction-applied");
}

KNOWN(watch_gets_events_of_its_successor, BUG_WATCH_ID_USED_AGAIN, "3.5.30", "watch/differ")
{
    ok(METHOD_WATCH, "'create_request':{" B ",'watch_id':7}", 1, "'created':true,'watch_id':7");
    send_request("'cancel_request':{'watch_id':7}");
    send_request(wrong ? "'create_request':{" B ",'watch_id':7}"
                       : "'create_request':{" A ",'watch_id':7}");
    put_until(2, 3);
    answer(METHOD_WATCH, 2, "'watch_id':7," PUT(2, 1));
    answer(METHOD_WATCH, 1, "'canceled':true,'watch_id':7");
    answer(METHOD_WATCH, 1, "'created':true,'watch_id':7");
    answer(METHOD_WATCH, 3, "'watch_id':7," PUT(3, 2));
}

/* The answers that etcd 3.5.30, 3.6.14 and 3.7.1 give if several errors apply. */
static const char *const releases[] = {"etcd 3.5.30", "etcd 3.6.14", "etcd 3.7.1"};
static size_t answering;

static void several_errors_apply(void)
{
#define BAD_PUT B ",'ignore_value':true,'lease':99"
    runs(1, releases[answering], 0); /* the version of another member does not count */
    put_until(2, 2);
    refuse(METHOD_PUT, BAD_PUT, ERR_ETCD_LEASE_NOT_FOUND);
    refuse(METHOD_TXN, "'success':[{'request_put':{" BAD_PUT "}}]",
           answering < 2 ? ERR_ETCD_KEY_NOT_FOUND : ERR_ETCD_LEASE_NOT_FOUND);
    refuse(METHOD_TXN,
           "'success':[{'request_range':{" A ",'revision':9}},{'request_put':{" BAD_PUT "}}]",
           answering < 1 ? ERR_ETCD_KEY_NOT_FOUND : ERR_ETCD_FUTURE_REV);
}

static void test_each_version_has_its_own_order_of_errors(void **state)
{
    (void)state;
    for (answering = 0; answering < 3; answering++) {
        for (size_t i = 0; i < 3; i++) {
            judge(several_errors_apply, releases[i], false);
            assert_int_equal(found.list.count, i != answering);
            if (i != answering) {
                assert_finding(0, "linearizability/wrong-error", "");
            }
        }
    }
}

static void auth_status_without_a_user(void)
{
    runs(1, "etcd 3.7.1", 0);
    ok(METHOD_USER_ADD, "'name':'root','password':'secret'", 1, "");
    ok(METHOD_ROLE_ADD, "'name':'root'", 1, "");
    ok(METHOD_USER_GRANT_ROLE, "'user':'root','role':'root'", 1, "");
    ok(METHOD_AUTH_ENABLE, "", 1, "");
    ok(METHOD_AUTH_STATUS, "", 1, "'enabled':true,'authRevision':4");
}

static void test_only_etcd_3_7_tells_anybody_the_auth_status(void **state)
{
    (void)state;
    judge(auth_status_without_a_user, "etcd 3.7.1", false);
    assert_int_equal(found.list.count, 0);
    judge(auth_status_without_a_user, "etcd 3.6.14", false);
    assert_finding(0, "auth/permitted", "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_watch_gets_events_of_its_successor),
        cmocka_unit_test(test_stale_read_of_a_former_leader),
        cmocka_unit_test(test_keys_only_without_leases),
        cmocka_unit_test(test_progress_before_events),
        cmocka_unit_test(test_progress_overtaken_by_an_event),
        cmocka_unit_test(test_progress_below_the_start),
        cmocka_unit_test(test_watch_from_the_future_after_a_snapshot),
        cmocka_unit_test(test_watch_goes_back_after_a_snapshot),
        cmocka_unit_test(test_watch_from_now_gets_a_concurrent_write),
        cmocka_unit_test(test_watch_misses_a_compacted_deletion),
        cmocka_unit_test(test_negative_watch_drops_events_of_another),
        cmocka_unit_test(test_negative_watch_harms_only_while_it_is_behind),
        cmocka_unit_test(test_slow_watch_skips_compacted_events),
        cmocka_unit_test(test_watch_gets_events_of_its_predecessor),
        cmocka_unit_test(test_canceled_watch_lacks_prev_kv),
        cmocka_unit_test(test_event_without_prev_kv_overtakes_a_creation),
        cmocka_unit_test(test_stalled_leader_ends_a_renewed_lease),
        cmocka_unit_test(test_held_leader_ends_a_renewed_lease),
        cmocka_unit_test(test_paused_leader_ends_a_renewed_lease),
        cmocka_unit_test(test_stalled_leader_renews_a_revoked_lease),
        cmocka_unit_test(test_paused_leader_renews_a_revoked_lease),
        cmocka_unit_test(test_leader_renews_before_it_applies_a_revocation),
        cmocka_unit_test(test_expiry_ends_a_new_lease),
        cmocka_unit_test(test_dropped_expiry_of_the_same_lease),
        cmocka_unit_test(test_dropped_expiry_until_the_next_attempt),
        cmocka_unit_test(test_dropped_expiry_under_the_same_leader),
        cmocka_unit_test(test_lock_without_its_key),
        cmocka_unit_test(test_lock_waits_with_the_key_of_an_abandoned_call),
        cmocka_unit_test(test_election_without_its_key),
        cmocka_unit_test(test_write_without_a_user_during_an_alarm),
        cmocka_unit_test(test_unanswered_change_during_an_alarm),
        cmocka_unit_test(test_token_rejected_after_disable),
        cmocka_unit_test(test_watch_denied_after_disable),
        cmocka_unit_test(test_only_a_restarted_member_refuses_a_change),
        cmocka_unit_test(test_old_password_works),
        cmocka_unit_test(test_deleted_user_still_has_no_password),
        cmocka_unit_test(test_deleted_user_is_found_beside_an_open_disable),
        cmocka_unit_test(test_root_lacks_its_new_role),
        cmocka_unit_test(test_token_is_rejected_only_while_it_is_new),
        cmocka_unit_test(test_new_token_is_not_signed),
        cmocka_unit_test(test_new_token_is_not_rejected_by_its_issuer),
        cmocka_unit_test(test_new_token_is_not_rejected_after_its_use),
        cmocka_unit_test(test_new_token_is_not_outdated_at_its_issuer),
        cmocka_unit_test(test_watch_of_all_keys_from_a_permitted_one),
        cmocka_unit_test(test_call_without_a_user_does_not_prove_an_unanswered_disabling),
        cmocka_unit_test(test_role_has_a_permission_twice),
        cmocka_unit_test(test_a_known_bug_hides_no_later_failure),
        cmocka_unit_test(test_the_version_of_the_member_that_answers_counts),
        cmocka_unit_test(test_each_version_has_its_own_order_of_errors),
        cmocka_unit_test(test_only_etcd_3_7_tells_anybody_the_auth_status),
        cmocka_unit_test(test_another_server_has_no_bug_of_etcd),
        cmocka_unit_test(test_answers_before_a_divergence_are_still_judged),
    };
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    mem_pool_free(pool);
    return failed;
}

/* The limits of how long watches, renewals, locks and observers may wait for a response. */
#include "limit.h"

#define WATCH_A  "'create_request':{" A "}"
#define CANCEL   "'cancel_request':{}"
#define PROGRESS "'progress_request':{}"
#define NAME     "'name':'bA=='" /* l */

/* Lets a little less, or more, than an election timeout pass. */
static void wait_to_the_limit(void)
{
    now += wrong ? 1300 * MS_NS : 900 * MS_NS;
}

static void watch_a_put(void)
{
    ok(METHOD_WATCH, WATCH_A, 1, "'created':true");
    ok(METHOD_PUT, A, 2, "");
}

SHOWN(a_watch_waits_for_an_event_at_most_an_election_timeout, "watch: silent",
      BROKEN(RULE_WATCH_SILENT))
{
    begin_calm();
    watch_a_put();
    wait_to_the_limit();
    answer(METHOD_WATCH, 2, "'events':[{'kv':" KV(A, 2, 2, 1) "}]");
}

LIMIT(a_watch_stays_silent_only_if_a_fault_follows, "watch: silent")
{
    begin_calm();
    now = wrong ? 98 * SEC_NS : 99 * SEC_NS + MS_NS;
    watch_a_put();
}

LIMIT(a_watch_stays_silent_only_if_its_client_stops_reading, "watch: silent")
{
    begin_calm();
    watch_a_put();
    if (!wrong) {
        report(METHOD_WATCH, CLIENT_PAUSED, slice_str(""), 0);
    }
}

LIMIT(a_client_that_reads_again_keeps_getting_responses, "watch: silent")
{
    begin_calm();
    watch_a_put();
    report(METHOD_WATCH, CLIENT_PAUSED, slice_str(""), 0);
    ok(METHOD_PUT, A, 3, "");
    ok(METHOD_PUT, A, 4, "");
    now += 10 * SEC_NS;
    report(METHOD_WATCH, CLIENT_RESUMED, slice_str(""), 0);
    answer(METHOD_WATCH, 2, "'events':[{'kv':" KV(A, 2, 2, 1) "}]");
    now += 900 * MS_NS;
    answer(METHOD_WATCH, 3, "'events':[{'kv':" KV(A, 2, 3, 2) "}]");
    wait_to_the_limit();
    answer(METHOD_WATCH, 4, "'events':[{'kv':" KV(A, 2, 4, 3) "}]");
}

LIMIT(a_watch_falls_behind_only_while_it_receives_large_data, "watch: silent")
{
    struct buf value = {.mem = mem};
    struct buf text = {.mem = mem};
    while (value.len < (wrong ? 16000U : 48000U)) {
        buf_add_str(&value, "aaaa");
    }
    begin_calm();
    ok(METHOD_WATCH, WATCH_A, 1, "'created':true");
    buf_printf(&text, A ",'value':'%s'", buf_cstr(&value));
    for (int revision = 2; revision <= 4; revision++) {
        ok(METHOD_PUT, buf_cstr(&text), revision, "");
    }
    for (int revision = 2; revision <= 4; revision++) {
        now += 700 * MS_NS;
        buf_clear(&text);
        buf_printf(&text,
                   "'events':[{'kv':{" A
                   ",'create_revision':2,'mod_revision':%d,'version':%d,'value':'%s'}}]",
                   revision, revision - 1, buf_cstr(&value));
        answer(METHOD_WATCH, revision, buf_cstr(&text));
    }
}

static bool runs_if_wrong(const void *data, const char *endpoint, int64_t time_ns)
{
    (void)data;
    (void)endpoint;
    (void)time_ns;
    return wrong;
}

LIMIT(a_watch_gets_no_answer_only_from_a_member_that_is_down, "watch: silent")
{
    facts.runs = runs_if_wrong;
    begin_calm();
    ask(METHOD_WATCH, WATCH_A);
    ok(METHOD_PUT, A, 2, "");
}

LIMIT(a_watch_from_before_a_fault_is_judged_again_after_a_response, "watch: silent")
{
    watch_a_put();
    if (wrong) {
        begin_calm();
    }
    answer(METHOD_WATCH, 2, "'events':[{'kv':" KV(A, 2, 2, 1) "}]");
    begin_calm();
    now += SEC_NS;
    ok(METHOD_PUT, A, 3, "");
}

LIMIT(a_cancellation_is_answered_within_an_election_timeout, "watch: silent")
{
    begin_calm();
    ok(METHOD_WATCH, WATCH_A, 1, "'created':true");
    send_request(CANCEL);
    wait_to_the_limit();
    answer(METHOD_WATCH, 1, "'canceled':true");
}

SHOWN(only_a_cancellation_without_a_watch_has_no_answer, "watch: response",
      BROKEN(RULE_WATCH_RESPONSE))
{
    ask(METHOD_WATCH, wrong ? WATCH_A : CANCEL);
    send_request(wrong ? CANCEL : WATCH_A);
    send_request(WATCH_A);
    answer(METHOD_WATCH, 1, "'created':true");
    answer(METHOD_WATCH, 1, "'created':true,'watch_id':1");
}

LIMIT(a_request_for_progress_is_answered_within_an_election_timeout, "watch: silent")
{
    begin_calm();
    ok(METHOD_WATCH, WATCH_A, 1, "'created':true");
    send_request(PROGRESS);
    wait_to_the_limit();
    answer(METHOD_WATCH, 1, "'watch_id':-1");
}

LIMIT(progress_waits_only_for_a_watch_that_begins_after_the_next_revision, "watch: silent")
{
    begin_calm();
    ok(METHOD_WATCH,
       wrong ? "'create_request':{" A ",'start_revision':2}"
             : "'create_request':{" A ",'start_revision':3}",
       1, "'created':true");
    send_request(PROGRESS);
}

LIMIT(an_idle_watch_is_notified_within_two_intervals, "watch: silent")
{
    facts.notify_ns = 10 * SEC_NS;
    begin_calm();
    ok(METHOD_WATCH, "'create_request':{" A ",'progress_notify':true}", 1, "'created':true");
    now += 22 * SEC_NS;
    wait_to_the_limit();
    answer(METHOD_WATCH, 1, "");
    report(METHOD_WATCH, CLIENT_FINISHED, slice_str(""), ERR_ETCD_NO_LEADER);
}

SHOWN(a_renewal_is_answered_within_an_election_timeout, "lease: silent", BROKEN(RULE_LEASE_SILENT))
{
    begin_calm();
    ok(METHOD_LEASE_GRANT, "'TTL':5", 1, "'ID':1,'TTL':5");
    ask(METHOD_LEASE_KEEP_ALIVE, "'ID':1");
    wait_to_the_limit();
    answer(METHOD_LEASE_KEEP_ALIVE, 1, "'ID':1,'TTL':5");
}

LIMIT(a_renewal_waits_beyond_a_short_election_timeout_only_for_an_expiry, "lease: silent")
{
    facts.election_ns = 100 * MS_NS;
    begin_calm();
    ask(METHOD_LEASE_KEEP_ALIVE, "'ID':1");
    now += wrong ? 410 * MS_NS : 390 * MS_NS;
    answer(METHOD_LEASE_KEEP_ALIVE, 1, "'ID':1");
}

/* Another client holds the lock for 20 s. */
static void wait_for_a_lock(void)
{
    begin_calm();
    ok(METHOD_LEASE_GRANT, "'TTL':500", 1, "'ID':2,'TTL':500");
    ok(METHOD_PUT, LOCK_1, 2, "");
    ask(METHOD_LOCK, NAME ",'lease':2");
    now += 20 * SEC_NS;
}

SHOWN(a_free_lock_is_granted_within_an_election_timeout, "lock: not granted",
      BROKEN(RULE_LOCK_NOT_GRANTED))
{
    wait_for_a_lock();
    ok(METHOD_DELETE_RANGE, LOCK_1, 4, "'deleted':1");
    wait_to_the_limit();
    answer(METHOD_LOCK, 4, LOCK_2);
}

LIMIT(a_client_waits_for_a_lock_only_behind_an_older_key, "lock: not granted")
{
    wait_for_a_lock();
    ok(METHOD_PUT, "'key':'bC8z'", 4, "");
    ok(METHOD_DELETE_RANGE, wrong ? LOCK_1 : "'key':'bC8z'", 5, "'deleted':1");
}

static void give_up_waiting(void)
{
    report(METHOD_LOCK, CLIENT_ABANDONED, slice_str(""), ERR_DEADLINE);
}

#define WAITING_KEY ONLY("{" LOCK_2 ",'create_revision':3,'mod_revision':3,'version':1,'lease':2}")

SHOWN(the_key_of_a_client_that_gave_up_is_deleted_within_an_election_timeout, "lock: not withdrawn",
      BROKEN(RULE_LOCK_NOT_WITHDRAWN))
{
    wait_for_a_lock();
    give_up_waiting();
    wait_to_the_limit();
    ok(METHOD_PUT, A, 4, "");
    ok(METHOD_PUT, A, 5, "");
    ok(METHOD_RANGE, LOCK_2, 5, WAITING_KEY);
}

LIMIT(the_key_of_a_client_that_gave_up_stays_only_if_it_may_have_won, "lock: not withdrawn")
{
    wait_for_a_lock();
    ok(METHOD_PUT, A, 4, "");
    ok(METHOD_DELETE_RANGE, wrong ? A : LOCK_1, 5, "'deleted':1");
    give_up_waiting();
    now += 2 * SEC_NS;
    ok(METHOD_PUT, A, 6, "");
    ok(METHOD_PUT, A, 7, "");
    ok(METHOD_RANGE, LOCK_2, 7, WAITING_KEY);
}

LIMIT(a_session_expires_only_if_its_key_was_deleted, "linearizability: wrong-error")
{
    wait_for_a_lock();
    ok(METHOD_RANGE, LOCK_2, 3, WAITING_KEY);
    ok(METHOD_DELETE_RANGE, wrong ? LOCK_1 : LOCK_2, 4, "'deleted':1");
    /* The last argument only supplies the gRPC status Unknown. */
    report(METHOD_LOCK, CLIENT_FINISHED, slice_str("mutex: session is expired"),
           ERR_ETCD_NO_PASSWORD);
    ok(METHOD_PUT, A, 5, "");
    ok(METHOD_RANGE, LOCK_2, 5, wrong ? WAITING_KEY : "");
}

static size_t second_epoch_from_200s(const void *data, uint64_t member, const char *endpoint,
                                     int64_t time_ns)
{
    (void)data;
    (void)member;
    (void)endpoint;
    return time_ns >= 200 * SEC_NS;
}

/* The later epoch begins before the deletion, and so has the key in both forms. */
LIMIT(an_expired_session_is_judged_in_the_epoch_that_reported_it, "linearizability: wrong-error")
{
    static const struct responses_epoch epochs[] = {{0}, {.kept = 3, .began_ns = 200 * SEC_NS}};
    a_session_expires_only_if_its_key_was_deleted();
    facts.epochs = epochs;
    facts.epoch_count = 2;
    facts.epoch_of = second_epoch_from_200s;
    now = 200 * SEC_NS;
    ok(METHOD_RANGE, LOCK_2, 3, WAITING_KEY);
}

static void observe_a_leader(void)
{
    ok(METHOD_PUT, LOCK_1, 2, "");
    ok(METHOD_OBSERVE, NAME, 2, "'kv':" KV(LOCK_1, 2, 2, 1));
}

LIMIT(an_observer_gets_a_new_value_within_an_election_timeout, "watch: silent")
{
    begin_calm();
    observe_a_leader();
    ok(METHOD_PUT, LOCK_1, 3, "");
    wait_to_the_limit();
    answer(METHOD_OBSERVE, 3, "'kv':" KV(LOCK_1, 2, 3, 2));
}

LIMIT(an_observer_gets_nothing_only_while_no_new_leader_exists, "watch: silent")
{
    begin_calm();
    observe_a_leader();
    ok(METHOD_PUT, wrong ? LOCK_2 : A, 3, "");
    ok(METHOD_DELETE_RANGE, LOCK_1, 4, "'deleted':1");
}

static size_t second_epoch_from_5s(const void *data, uint64_t member, const char *endpoint,
                                   int64_t time_ns)
{
    (void)data;
    (void)member;
    (void)endpoint;
    return time_ns >= 5 * SEC_NS;
}

LIMIT(an_observer_gets_no_leader_only_if_its_cluster_epoch_has_lost_the_key, "watch: silent")
{
    static struct responses_epoch epochs[2];
    epochs[1] = (struct responses_epoch){.kept = wrong ? 2 : 1, .began_ns = 5 * SEC_NS};
    facts = (struct responses_facts){
        .epochs = epochs, .epoch_count = 2, .epoch_of = second_epoch_from_5s};
    ok(METHOD_PUT, LOCK_1, 2, "");
    begin_calm();
    ok(METHOD_PUT, A, wrong ? 3 : 2, "");
    ask(METHOD_OBSERVE, NAME);
}

LIMIT(an_observer_misses_a_value_only_after_a_compaction, "watch: missing")
{
    observe_a_leader();
    ok(METHOD_PUT, LOCK_1, 3, "");
    ok(METHOD_PUT, LOCK_1, 4, "");
    ok(METHOD_COMPACT, wrong ? "'revision':2" : "'revision':4", 4, "");
    answer(METHOD_OBSERVE, 4, "'kv':" KV(LOCK_1, 2, 4, 3));
}

SHOWN(an_observer_gets_each_value_once, "watch: order", BROKEN(RULE_WATCH_ORDER))
{
    observe_a_leader();
    ok(METHOD_PUT, LOCK_1, 3, "");
    answer(METHOD_OBSERVE, 3, wrong ? "'kv':" KV(LOCK_1, 2, 2, 1) : "'kv':" KV(LOCK_1, 2, 3, 2));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_watch_waits_for_an_event_at_most_an_election_timeout),
        cmocka_unit_test(test_a_watch_stays_silent_only_if_a_fault_follows),
        cmocka_unit_test(test_a_watch_stays_silent_only_if_its_client_stops_reading),
        cmocka_unit_test(test_a_client_that_reads_again_keeps_getting_responses),
        cmocka_unit_test(test_a_watch_gets_no_answer_only_from_a_member_that_is_down),
        cmocka_unit_test(test_a_watch_from_before_a_fault_is_judged_again_after_a_response),
        cmocka_unit_test(test_a_cancellation_is_answered_within_an_election_timeout),
        cmocka_unit_test(test_only_a_cancellation_without_a_watch_has_no_answer),
        cmocka_unit_test(test_a_request_for_progress_is_answered_within_an_election_timeout),
        cmocka_unit_test(test_progress_waits_only_for_a_watch_that_begins_after_the_next_revision),
        cmocka_unit_test(test_a_watch_falls_behind_only_while_it_receives_large_data),
        cmocka_unit_test(test_an_idle_watch_is_notified_within_two_intervals),
        cmocka_unit_test(test_a_renewal_is_answered_within_an_election_timeout),
        cmocka_unit_test(test_a_renewal_waits_beyond_a_short_election_timeout_only_for_an_expiry),
        cmocka_unit_test(test_a_free_lock_is_granted_within_an_election_timeout),
        cmocka_unit_test(test_a_client_waits_for_a_lock_only_behind_an_older_key),
        cmocka_unit_test(
            test_the_key_of_a_client_that_gave_up_is_deleted_within_an_election_timeout),
        cmocka_unit_test(test_the_key_of_a_client_that_gave_up_stays_only_if_it_may_have_won),
        cmocka_unit_test(test_an_observer_gets_a_new_value_within_an_election_timeout),
        cmocka_unit_test(test_an_observer_gets_nothing_only_while_no_new_leader_exists),
        cmocka_unit_test(
            test_an_observer_gets_no_leader_only_if_its_cluster_epoch_has_lost_the_key),
        cmocka_unit_test(test_an_observer_misses_a_value_only_after_a_compaction),
        cmocka_unit_test(test_an_observer_gets_each_value_once),
        cmocka_unit_test(test_a_session_expires_only_if_its_key_was_deleted),
        cmocka_unit_test(test_an_expired_session_is_judged_in_the_epoch_that_reported_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

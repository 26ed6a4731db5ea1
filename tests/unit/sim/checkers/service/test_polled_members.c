/* What the checkers allow an etcd that is observed from the outside, and where that ends. Each test
 * states a cluster of three voters with the leader n1, with and without the cause of a delay. */
#include "support/told.h"

#include "base/duration.h"
#include "checkers/service/impl.h"
#include "journal/incident.h"
#include "systems/systems.h"

#define N1 0
#define N2 1

static struct engine engine;
static struct mem_pool *pool;
static struct journal *journal;
static struct facts *facts;
static struct service_checkers *checkers;

static void begin(void)
{
    static const bool reads_messages = true;
    static const struct target target = {.etcd = true, .simulated = true, .version = "etcd 3.5.30"};
    static struct flag flag = {.name = "heartbeat-interval", .value = "100"};
    static struct member_spec specs[] = {
        {.name = "n1", .startable = true, .client_url = "http://127.0.0.1:1"},
        {.name = "n2", .startable = true, .client_url = "http://127.0.0.1:2"},
        {.name = "n3", .startable = true, .client_url = "http://127.0.0.1:3"}};
    static const struct scenario scenario = {
        .members = specs, .member_count = 3, .flags = {&flag, 1}};
    engine = (struct engine){0};
    pool = mem_pool_new(1 << 26, -1);
    journal = journal_new(mem_pool_mem(pool), system_of(&target));
    journal->engine = &engine;
    journal->s = journal->given = &scenario;
    journal->options.target = &target;
    journal->platform.reads_messages = &reads_messages;
    journal->oracle.bound_ns = SEC_NS;
    journal->end_ns = 60 * SEC_NS;
    journal->member_count = 3;
    for (size_t i = 0; i < 3; i++) {
        journal->members[i] = (struct member_view){
            .spec = &specs[i],
            .index = i,
            .id = i + 1,
            .running = true,
            .published = true,
            .disk_is_well = true,
            .role = i == N1 ? OBS_LEADER : OBS_FOLLOWER,
            .term = 2,
            .open_to = 7,
            .plain_to = 7,
            .config = {.index = 3, .voter_count = 3, .voters = {1, 2, 3}},
        };
    }
    facts = facts_new(journal);
    facts->limits = (struct limits){.step_down_ns = SEC_NS,
                                    .hand_over_ns = SEC_NS,
                                    .dial_ns = SEC_NS,
                                    .etcd_stream_ns = 5 * SEC_NS,
                                    .request_timeout_ns = 7 * SEC_NS};
    checkers = service_new(facts);
}

static void at(int64_t time_ms)
{
    engine.now_ns = time_ms * MS_NS;
}

static void logs(size_t member, enum incident_kind kind, int64_t from_ms, int64_t to_ms,
                 uint64_t number)
{
    *PUSH(journal, *journal->incidents) = (struct incident){.kind = kind,
                                                            .member = member,
                                                            .from_ns = from_ms * MS_NS,
                                                            .to_ns = to_ms * MS_NS,
                                                            .number = number};
}

static bool ends_with(enum rule_name broken)
{
    bool has_failed = rule_has_failed(journal, broken);
    mem_pool_free(pool);
    return has_failed;
}

/* n1 is cut off from 10 s to 15 s, and no poll shows another role. */
static bool is_blamed_for_leading(bool serves_clients, int64_t logged_step_down_ms)
{
    begin();
    journal->members[N1].published = serves_clients;
    logs(N1, INCIDENT_ELECTED, 9000, logged_step_down_ms, 0);
    at(10000);
    journal->members[1].open_to = journal->members[2].open_to = 6;
    step_down_update(checkers);
    at(15000);
    check_step_downs(checkers);
    return ends_with(RULE_CHECK_QUORUM);
}

static void test_the_log_dates_the_step_down_of_a_leader_that_serves_no_clients(void **state)
{
    (void)state;
    assert_false(is_blamed_for_leading(false, 10900));
    assert_true(is_blamed_for_leading(false, 11100));
    assert_true(is_blamed_for_leading(true, 10900));
}

/* n2 is removed at 20 s, after a partition, and still runs at `now_ms`. */
static bool is_blamed_for_running(int64_t healed_ms, bool has_learned, int64_t now_ms)
{
    begin();
    *PUSH(journal, journal->faults) =
        (struct fault){.effects = CUTS_LINKS, .from_ns = SEC_NS, .to_ns = healed_ms * MS_NS};
    journal->members[N1].config =
        (struct oracle_config){.index = 9, .voter_count = 2, .voters = {1, 3}};
    at(20000);
    removed_update(checkers);
    if (has_learned) {
        logs(N2, INCIDENT_LEAVING, 20100, 60000, 0);
    }
    at(now_ms);
    removed_update(checkers);
    return ends_with(RULE_REMOVED_ENDS);
}

static void test_a_removed_member_may_wait_for_its_requests_after_a_recent_partition(void **state)
{
    (void)state;
    assert_false(is_blamed_for_running(16000, true, 27900));
    assert_true(is_blamed_for_running(16000, true, 28000));
    assert_true(is_blamed_for_running(16000, false, 21000));
    assert_true(is_blamed_for_running(14000, true, 21000));
}

/* n1 is told to stop at 10 s, and has no successor a second later. */
static bool is_blamed_for_no_successor(const char *endpoint, int64_t call_end_ms)
{
    const struct call_route route = {.endpoint = endpoint};
    begin();
    *PUSH(journal, journal->calls.calls) = (struct call){
        .method = METHOD_PUT, .route = &route, .end = CALL_END_OK, .end_ns = call_end_ms * MS_NS};
    journal->members[N1].stopping = true;
    checkers->hand_over =
        (struct hand_over){.set = 7, .leader = N1, .term = 2, .since_ns = 10 * SEC_NS};
    at(11000);
    progress_update(checkers);
    return ends_with(RULE_HANDS_OVER);
}

static void test_a_stopping_leader_may_wait_only_for_its_own_open_calls(void **state)
{
    (void)state;
    assert_false(is_blamed_for_no_successor("127.0.0.1:1", 10500));
    assert_true(is_blamed_for_no_successor("127.0.0.1:1", 9900));
    assert_true(is_blamed_for_no_successor("127.0.0.1:2", 10500));
}

/* n1 is told to stop at 10 s, writes need almost half an election timeout, and n2 leads at this
 * time. */
static bool counts_as_hand_over(int64_t elected_ms)
{
    begin();
    journal->oracle.timeouts.election_ns = journal->oracle.timeouts.election_least_ns = SEC_NS;
    facts->limits.heartbeat_ns = 200 * MS_NS;
    facts->limits.write_ns = 480 * MS_NS;
    facts->limits.hand_over_ns = 1160 * MS_NS;
    checkers->hand_over =
        (struct hand_over){.set = 7, .leader = N1, .term = 2, .since_ns = 10 * SEC_NS};
    journal->members[N2].role = OBS_LEADER;
    journal->members[N2].term = 3;
    at(elected_ms);
    progress_update(checkers);
    bool has_held = journal->tally.rules[RULE_HANDS_OVER].held > 0;
    assert_false(ends_with(RULE_HANDS_OVER));
    return has_held;
}

static void test_a_leader_elected_after_a_timeout_does_not_count_as_a_hand_over(void **state)
{
    (void)state;
    assert_true(counts_as_hand_over(10700));
    assert_false(counts_as_hand_over(11100));
}

/* No heartbeat of n1 is seen from 2 s to 2.5 s. Its stream to n2 ends and is renewed at these
 * times. */
static bool is_blamed_for_a_gap(int64_t ended_ms, int64_t renewed_ms)
{
    begin();
    *PUSH(journal, facts->members[N2].prompt) =
        (struct prompt_time){.from_ns = SEC_NS, .to_ns = 5 * SEC_NS, .leader = N1};
    for (int64_t ms = 1000; ms <= 5000; ms += ms == 2000 ? 500 : 100) {
        *PUSH(journal, journal->members[N1].worked_ns[OBS_WORK_HEARTBEAT]) = ms * MS_NS;
    }
    logs(N2, INCIDENT_STREAM, 0, ended_ms, 1);
    logs(N2, INCIDENT_STREAM, renewed_ms, 60000, 1);
    at(5000);
    check_flag_effects(facts);
    return ends_with(RULE_FLAG);
}

static void test_heartbeats_may_be_missing_only_while_their_stream_is_renewed(void **state)
{
    (void)state;
    assert_false(is_blamed_for_a_gap(2000, 2500));
    assert_true(is_blamed_for_a_gap(2600, 2700));
    assert_true(is_blamed_for_a_gap(1500, 1600));
    assert_true(is_blamed_for_a_gap(2000, 4000));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_log_dates_the_step_down_of_a_leader_that_serves_no_clients),
        cmocka_unit_test(test_a_removed_member_may_wait_for_its_requests_after_a_recent_partition),
        cmocka_unit_test(test_a_stopping_leader_may_wait_only_for_its_own_open_calls),
        cmocka_unit_test(test_a_leader_elected_after_a_timeout_does_not_count_as_a_hand_over),
        cmocka_unit_test(test_heartbeats_may_be_missing_only_while_their_stream_is_renewed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

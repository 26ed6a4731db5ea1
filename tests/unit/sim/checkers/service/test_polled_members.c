/* What the checkers allow an etcd that is observed from the outside, and where that ends. Each test
 * states a cluster of three voters with the leader n1, with and without the cause of a delay. */
#include "support/told.h"

#include "base/duration.h"
#include "base/macros.h"
#include "checkers/facts/impl.h"
#include "checkers/service/impl.h"
#include "journal/incident.h"
#include "journal/storage.h"
#include "systems/checker.h"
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
    static struct flag flags[] = {{.name = "heartbeat-interval", .value = "100"},
                                  {.name = "pre-vote", .value = "true"},
                                  {.name = "snapshot-count", .value = "10"}};
    static struct member_spec specs[] = {
        {.name = "n1", .startable = true, .client_url = "http://127.0.0.1:1"},
        {.name = "n2", .startable = true, .client_url = "http://127.0.0.1:2"},
        {.name = "n3", .startable = true, .client_url = "http://127.0.0.1:3"}};
    static const struct scenario scenario = {
        .members = specs, .member_count = 3, .flags = {flags, COUNT(flags)}};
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
                                    .drain_ns = 14 * SEC_NS,
                                    .removed_exit_ns = 8 * SEC_NS,
                                    .leaderless_ns = 4 * SEC_NS,
                                    .upkeep_ns = 2 * SEC_NS,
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
    evidence_note(&journal->tally);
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
    EXEMPTED(EXEMPTION_LOGGED_ROLE);
    assert_true(is_blamed_for_leading(false, 11100));
    BEYOND(EXEMPTION_LOGGED_ROLE);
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
    EXEMPTED(EXEMPTION_PEER_REQUESTS);
    assert_true(is_blamed_for_running(16000, true, 28000));
    BEYOND(EXEMPTION_PEER_REQUESTS);
    assert_true(is_blamed_for_running(16000, false, 21000));
    assert_true(is_blamed_for_running(14000, true, 21000));
}

/* n2 is removed at 20 s without a fault, and still runs at `now_ms`. */
static bool is_blamed_for_staying(bool is_stopping, bool has_applied, int64_t now_ms)
{
    const struct oracle_config without = {.index = 9, .voter_count = 2, .voters = {1, 3}};
    begin();
    journal->members[N1].config = without;
    journal->members[N2].stopping = is_stopping;
    if (has_applied) {
        journal->members[N2].config = without;
    }
    at(20000);
    removed_update(checkers);
    at(now_ms);
    removed_update(checkers);
    return ends_with(RULE_REMOVED_ENDS);
}

static void
test_a_removed_member_has_to_exit_even_if_it_is_stopping_or_has_applied_that(void **state)
{
    (void)state;
    assert_false(is_blamed_for_staying(true, false, 34900));
    EXEMPTED(EXEMPTION_CLIENT_DRAIN);
    assert_true(is_blamed_for_staying(true, false, 35000));
    BEYOND(EXEMPTION_CLIENT_DRAIN);
    assert_false(is_blamed_for_staying(false, true, 28900));
    assert_true(is_blamed_for_staying(false, true, 29000));
}

/* n1 is told to stop at 10 s. A call to this endpoint ends at this time. */
static void begin_stop(const char *endpoint, int64_t call_end_ms)
{
    static const struct call_client client;
    static struct call_route route = {.client = &client};
    begin();
    route.endpoint = endpoint;
    *PUSH(journal, journal->calls.calls) = (struct call){
        .method = METHOD_PUT, .route = &route, .end = CALL_END_OK, .end_ns = call_end_ms * MS_NS};
    journal->members[N1].stopping = true;
    checkers->hand_over =
        (struct hand_over){.set = 7, .leader = N1, .term = 2, .since_ns = 10 * SEC_NS};
}

/* Returns when n1 is blamed for having no successor; 0: not within a minute. */
static int64_t blamed_ms(int64_t last_heartbeat_ms)
{
    int64_t ms = 10000;
    for (; ms < 60000; ms += 100) {
        at(ms);
        if (ms <= last_heartbeat_ms) {
            *PUSH(journal, journal->members[N1].worked_ns[OBS_WORK_HEARTBEAT]) = ms * MS_NS;
        }
        progress_update(checkers);
        if (rule_has_failed(journal, RULE_HANDS_OVER)) {
            break;
        }
    }
    return ends_with(RULE_HANDS_OVER) ? ms : 0;
}

static void test_a_stopping_leader_may_wait_only_for_its_own_open_calls(void **state)
{
    (void)state;
    begin_stop("127.0.0.1:1", 9900);
    assert_int_equal(blamed_ms(60000), 11000);
    begin_stop("127.0.0.1:2", 10500);
    assert_int_equal(blamed_ms(60000), 11000);
}

static int64_t blamed_ms_beside_application(size_t member, struct app_open_calls open)
{
    begin_stop("127.0.0.1:1", 9900);
    journal->instances = mem_zalloc(journal->mem, 1, sizeof(*journal->instances));
    journal->instance_count = 1;
    journal->instances->requests.open[member] = open;
    journal->instances->requests.has_unread_connection = true; /* it alone allows nothing */
    return blamed_ms(60000);
}

static void test_a_stopping_leader_may_wait_for_the_open_calls_of_an_application(void **state)
{
    (void)state;
    assert_int_equal(blamed_ms_beside_application(N1, (struct app_open_calls){1, 0}), 25000);
    assert_int_equal(blamed_ms_beside_application(N1, (struct app_open_calls){0, 10 * SEC_NS}),
                     25000);
    assert_int_equal(blamed_ms_beside_application(N1, (struct app_open_calls){0, 9900 * MS_NS}),
                     11000);
    assert_int_equal(blamed_ms_beside_application(N2, (struct app_open_calls){1, 0}), 11000);
    BEYOND(EXEMPTION_CLIENT_DRAIN);
}

static void
test_the_limit_of_a_hand_over_starts_when_the_leader_has_waited_for_its_calls(void **state)
{
    (void)state;
    begin_stop("127.0.0.1:1", 60000);
    logs(N1, INCIDENT_TRANSFER, 13000, 13000, 0);
    assert_int_equal(blamed_ms(60000), 14000);
    begin_stop("127.0.0.1:1", 60000);
    assert_int_equal(blamed_ms(15000), 16000);
    begin_stop("127.0.0.1:1", 60000);
    assert_int_equal(blamed_ms(60000), 25000);
    BEYOND(EXEMPTION_CLIENT_DRAIN);
    begin_stop("127.0.0.1:1", 60000);
    at(17000);
    progress_update(checkers);
    journal->members[N2].role = OBS_LEADER;
    journal->members[N2].term = 3;
    progress_update(checkers);
    assert_false(ends_with(RULE_HANDS_OVER));
    EXEMPTED(EXEMPTION_CLIENT_DRAIN);
}

static int64_t blamed_ms_beside_disk_fault(size_t member)
{
    begin_stop("127.0.0.1:1", 9900);
    *PUSH(journal, journal->faults) = (struct fault){
        .effects = STRAINS_DISK, .victims = bit(member), .from_ns = SEC_NS, .to_ns = NEVER_NS};
    return blamed_ms(60000);
}

static void test_only_faults_of_voters_leave_a_hand_over_unchecked(void **state)
{
    (void)state;
    assert_int_equal(blamed_ms_beside_disk_fault(3), 11000);
    assert_int_equal(blamed_ms_beside_disk_fault(N2), 0);
    UNCHECKED(RULE_HANDS_OVER, NEEDS_PROMPT_MEMBER);
}

/* n1 knows no leader from 10 s on. A watch that requires one ends at this time. */
static bool is_blamed_for_a_watch(bool has_removed_itself, int64_t end_ms)
{
    static struct call_client client = {.name = "load", .source = SOURCE_LOAD};
    static const struct call_route route = {.client = &client, .endpoint = "127.0.0.1:1"};
    begin();
    struct member_facts *known = &facts->members[N1];
    *PUSH(journal, journal->oracle.samples) = (struct oracle_sample){.running = 7, .published = 7};
    *PUSH(journal, journal->roles) = (struct role_change){0, N1, false, OBS_LEADER, 2, 1};
    *PUSH(journal, known->leaderless) = (struct period){10 * SEC_NS, NOT_YET_NS};
    if (has_removed_itself) {
        *PUSH(journal, known->leaving) = (struct period){10 * SEC_NS, NOT_YET_NS};
    }
    *PUSH(journal, journal->calls.messages) =
        (struct call_message){.at_ns = SEC_NS, .received = true, .next = CALL_NONE};
    *PUSH(journal, journal->calls.calls) = (struct call){.method = METHOD_WATCH,
                                                         .route = &route,
                                                         .needs_leader = true,
                                                         .sent_ns = SEC_NS,
                                                         .end = CALL_END_ABANDONED,
                                                         .end_ns = end_ms * MS_NS};
    check_admission(facts);
    return ends_with(RULE_LEADERLESS);
}

static void test_a_leader_that_has_removed_itself_has_to_end_its_watches_later(void **state)
{
    (void)state;
    assert_true(is_blamed_for_a_watch(false, 14100));
    assert_false(is_blamed_for_a_watch(true, 20900));
    EXEMPTED(EXEMPTION_REMOVED_LEADER);
    assert_true(is_blamed_for_a_watch(true, 21100));
    BEYOND(EXEMPTION_REMOVED_LEADER);
}

static void shows_role(enum obs_role role, term_t term)
{
    journal->members[N2].role = role;
    journal->members[N2].term = term;
    flags_observed(checkers, &journal->members[N2], &(struct obs_event){.kind = OBS_ROLE});
}

/* n2 asks for pre-votes for term 3, seems to be a follower, and campaigns in this term. */
static bool is_blamed_for_campaigning(term_t term)
{
    begin();
    shows_role(OBS_PRE_CANDIDATE, 2);
    shows_role(OBS_FOLLOWER, 3);
    shows_role(OBS_CANDIDATE, term);
    return ends_with(RULE_FLAG);
}

static void test_a_candidate_needs_pre_votes_for_its_own_term(void **state)
{
    (void)state;
    assert_false(is_blamed_for_campaigning(3));
    EXEMPTED(EXEMPTION_LATE_MESSAGE);
    assert_true(is_blamed_for_campaigning(4));
    BEYOND(EXEMPTION_LATE_MESSAGE);
}

static struct call *queues_transfer(uint8_t target_id)
{
    const uint8_t request[] = {0x08, target_id}; /* MoveLeaderRequest.targetID */
    struct call *call = PUSH(journal, journal->calls.calls);
    *call = (struct call){
        .method = METHOD_MOVE_LEADER,
        .request = call_bytes_keep(&journal->calls, (struct slice){request, sizeof(request)}),
        .sent_order = CALL_NONE};
    return call;
}

/* A call of MoveLeader outlasts a later one. Then n1 leads term 2, and n2 campaigns without
 * pre-votes. */
static bool is_blamed_beside_older_transfer(uint8_t target_id, bool is_sent, enum call_end end)
{
    begin();
    call_log_init(&journal->calls, journal->mem, NULL, NULL);
    journal->newest = journal->members[N1].config;
    journal->members[N1].term = 1;
    (void)queues_transfer(target_id);
    transfers_update(facts);
    struct call *later = queues_transfer(3);
    later->sent_order = 0;
    later->end = CALL_END_OK;
    struct call *older = journal->calls.calls.items;
    older->end = end;
    transfers_update(facts);

    journal->members[N1].term = 2;
    *PUSH(journal, journal->roles) =
        (struct role_change){.member = N1, .role = OBS_LEADER, .term = 2};
    older->sent_order = is_sent ? 1 : CALL_NONE;
    transfers_update(facts);
    shows_role(OBS_CANDIDATE, 3);
    return ends_with(RULE_FLAG);
}

static void test_a_transfer_explains_a_campaign_while_its_call_is_sent_and_open(void **state)
{
    (void)state;
    assert_false(is_blamed_beside_older_transfer(2, true, CALL_END_NONE));
    assert_true(is_blamed_beside_older_transfer(2, false, CALL_END_NONE));
    assert_true(is_blamed_beside_older_transfer(2, true, CALL_END_OK));
    assert_true(is_blamed_beside_older_transfer(1, true, CALL_END_NONE));
}

/* A member asks for a transfer, which one or two members accept. n1 leads term 2, and n2 campaigns
 * without pre-votes. */
static bool is_blamed_after_request(size_t requester, size_t first_taker, term_t term_of_n1)
{
    begin();
    journal->newest = journal->members[N1].config;
    *PUSH(journal, journal->roles) =
        (struct role_change){.member = N1, .role = OBS_LEADER, .term = 2};
    if (requester != SIZE_MAX) {
        logs(requester, INCIDENT_TRANSFER, 1000, 1000, 0);
    }
    if (first_taker != SIZE_MAX) {
        logs(first_taker, INCIDENT_HANDS_OVER, 1100, 1100, 1);
    }
    logs(N1, INCIDENT_HANDS_OVER, 1200, 1200, term_of_n1);
    shows_role(OBS_CANDIDATE, 3);
    return ends_with(RULE_FLAG);
}

static void test_a_forwarded_request_for_a_transfer_explains_one_campaign(void **state)
{
    const size_t n3 = 2;
    (void)state;
    assert_false(is_blamed_after_request(n3, SIZE_MAX, 2));
    assert_true(is_blamed_after_request(SIZE_MAX, SIZE_MAX, 2));
    assert_true(is_blamed_after_request(N1, SIZE_MAX, 2));
    assert_true(is_blamed_after_request(n3, n3, 2));
    assert_true(is_blamed_after_request(n3, SIZE_MAX, 1));
}

/* n1 has no snapshot. It has applied 30 of 100 committed entries, and 2 s later this many. */
static bool is_blamed_for_no_snapshot(index_t applied)
{
    struct file_listing listings[] = {{.time_ns = 10 * SEC_NS, .commit = 100, .applied = 30},
                                      {.time_ns = 12 * SEC_NS, .commit = 200, .applied = applied}};
    struct member_storage storage = {.listings = {.items = listings, .count = COUNT(listings)}};
    begin();
    journal->members[N1].storage = &storage;
    check_etcd_storage(facts);
    return ends_with(RULE_SNAPSHOTS);
}

static void test_a_snapshot_may_wait_only_for_the_end_of_a_batch(void **state)
{
    (void)state;
    assert_false(is_blamed_for_no_snapshot(100));
    EXEMPTED(EXEMPTION_LONG_BATCH);
    assert_true(is_blamed_for_no_snapshot(101));
    BEYOND(EXEMPTION_LONG_BATCH);
    assert_true(is_blamed_for_no_snapshot(30));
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
        cmocka_unit_test(
            test_a_removed_member_has_to_exit_even_if_it_is_stopping_or_has_applied_that),
        cmocka_unit_test(test_a_stopping_leader_may_wait_only_for_its_own_open_calls),
        cmocka_unit_test(test_a_stopping_leader_may_wait_for_the_open_calls_of_an_application),
        cmocka_unit_test(
            test_the_limit_of_a_hand_over_starts_when_the_leader_has_waited_for_its_calls),
        cmocka_unit_test(test_only_faults_of_voters_leave_a_hand_over_unchecked),
        cmocka_unit_test(test_a_leader_that_has_removed_itself_has_to_end_its_watches_later),
        cmocka_unit_test(test_a_candidate_needs_pre_votes_for_its_own_term),
        cmocka_unit_test(test_a_transfer_explains_a_campaign_while_its_call_is_sent_and_open),
        cmocka_unit_test(test_a_forwarded_request_for_a_transfer_explains_one_campaign),
        cmocka_unit_test(test_a_snapshot_may_wait_only_for_the_end_of_a_batch),
        cmocka_unit_test(test_a_leader_elected_after_a_timeout_does_not_count_as_a_hand_over),
        cmocka_unit_test(test_heartbeats_may_be_missing_only_while_their_stream_is_renewed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

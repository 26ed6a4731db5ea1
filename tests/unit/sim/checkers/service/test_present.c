/* What the run demands of the present leader and its quorum. */
#include "support/told.h"

#include "base/duration.h"

#define SCENARIO                                                                               \
    "version: 2\nscenario: t\nmembers: [n1, n2, n3]\nleader: n1\nprobe: {put: 100ms}\nuntil: " \
    "10s\n"

static void report(struct fixture *f, size_t member, struct obs_event event)
{
    struct member *m = &f->run->timeline->members[member];
    event.member = m->view->id;
    m->observer.event(&m->observer, &event);
}

/* Makes n2 report a write that it has accepted. */
static void accept(struct engine_event *event, int64_t left_ns)
{
    struct obs_event forged;
    memset(&forged, 0, sizeof(forged));
    forged.kind = OBS_REQUEST;
    forged.request.id = 1000000;
    forged.request.method = "Put";
    forged.request.left_ns = left_ns;
    report(container_of(event, struct fixture, event), 1, forged);
}

static void accept_write(struct engine_event *event)
{
    accept(event, 5 * SEC_NS);
}

static void refuse(struct engine_event *event)
{
    struct obs_event forged;
    memset(&forged, 0, sizeof(forged));
    forged.kind = OBS_ANSWER;
    forged.answer.id = 1000000;
    forged.answer.status = 14;
    report(container_of(event, struct fixture, event), 1, forged);
}

static void refuse_write(struct engine_event *event)
{
    accept_write(event);
    refuse(event);
}

static void refuse_write_at_its_deadline(struct engine_event *event)
{
    accept(event, MS_NS);
    refuse(event);
}

static void run_with(struct fixture *f, const char *text, void (*change)(struct engine_event *))
{
    setup(f, text, false);
    f->event.run = change;
    engine_set(f->run->engine, &f->event, f->run->journal->zero_ns + 3 * SEC_NS);
    go(f);
}

static void test_write_that_a_working_quorum_does_not_answer_stalls_the_run(void **state)
{
    struct fixture f;
    (void)state;
    run_with(&f, SCENARIO, accept_write);
    assert_int_equal(run_summary(f.run).verdict, VERDICT_STALLED);
    assert_string_equal(run_summary(f.run).fingerprint, "oracle/must/answer");
    assert_told(&f, "n2 has not completed a write, although its quorum was healthy");
    BROKEN(RULE_WRITE_DEADLINE);
    teardown(&f);
    run_with(&f, SCENARIO, refuse_write);
    assert_string_equal(run_summary(f.run).fingerprint, "oracle/must/answer");
    assert_told(&f, "n2 has refused a write, although its quorum was healthy");
    teardown(&f);
}

static void test_write_may_be_refused_at_its_deadline(void **state)
{
    struct fixture f;
    (void)state;
    run_with(&f, SCENARIO, refuse_write_at_its_deadline);
    assert_int_equal(run_summary(f.run).verdict, VERDICT_PASS);
    teardown(&f);
}

static void test_write_needs_no_answer_if_its_member_or_the_leader_fails(void **state)
{
    struct fixture f;
    (void)state;
    run_with(&f, SCENARIO "timeline: [{at: 3001ms, pause: n2, for: 1s}]\n", accept_write);
    assert_int_equal(run_summary(f.run).verdict, VERDICT_PASS);
    teardown(&f);
    run_with(&f, SCENARIO "timeline: [{at: 3001ms, crash: n1, for: 5s}]\n", accept_write);
    assert_int_equal(run_summary(f.run).verdict, VERDICT_PASS);
    teardown(&f);
    run_with(&f, SCENARIO "timeline: [{at: 2s, link: n1 <-> n2, loss: 50%, for: 3s}]\n",
             accept_write);
    assert_int_equal(run_summary(f.run).verdict, VERDICT_PASS);
    teardown(&f);
}

static void test_fault_of_a_minority_does_not_excuse_the_others(void **state)
{
    struct fixture f;
    (void)state;
    run_with(&f, SCENARIO "timeline: [{at: 2s, link: n1 <-> n3, loss: 50%, for: 3s}]\n",
             accept_write);
    assert_string_equal(run_summary(f.run).fingerprint, "oracle/must/answer");
    teardown(&f);
}

static void test_backoff_excuses_a_link_only_until_its_next_retransmission(void **state)
{
    struct fixture f;
    (void)state;
#define CUT(at) "timeline: [{at: " at ", partition: [[n1], [n2]], for: 550ms}]\n"
    run_with(&f, SCENARIO CUT("1900ms"), accept_write);
    assert_int_equal(run_summary(f.run).verdict, VERDICT_PASS);
    teardown(&f);
    run_with(&f, SCENARIO CUT("1400ms"), accept_write);
    assert_string_equal(run_summary(f.run).fingerprint, "oracle/must/answer");
    teardown(&f);
    run_with(&f, SCENARIO "machines: {tcp-backoff: false}\n" CUT("1900ms"), accept_write);
    assert_string_equal(run_summary(f.run).fingerprint, "oracle/must/answer");
    teardown(&f);
}

static void test_transfer_excuses_writes_only_for_an_election_timeout(void **state)
{
    struct fixture f;
    (void)state;
#define TRANSFER(at) SCENARIO "timeline: [{at: 0s, crash: n3}, {at: " at ", transfer: n3}]\n"
    run_with(&f, TRANSFER("2100ms"), accept_write);
    assert_int_equal(run_summary(f.run).verdict, VERDICT_PASS);
    teardown(&f);
    run_with(&f, TRANSFER("1800ms"), accept_write);
    assert_string_equal(run_summary(f.run).fingerprint, "oracle/must/answer");
    teardown(&f);
}

static void test_writes_are_not_predicted_while_the_leader_hands_over(void **state)
{
    struct fixture f;
    (void)state;
    setup(&f, SCENARIO "timeline: [{at: 0s, crash: n3}, {every: 1s, transfer: n3}]\n", false);
    go(&f);
    assert_int_equal(run_summary(f.run).verdict, VERDICT_PASS);
    assert_in_range(run_summary(f.run).may_ns / SEC_NS, 4, 9);
    teardown(&f);
}

static void test_wrong_peer_urls_excuse_only_the_link_between_two_such_members(void **state)
{
    struct fixture f;
    (void)state;
#define UPDATE(n, host) \
    "{at: " host "00ms, ctl: 'member update ${" n ".id} --peer-urls=http://10.0.0." host ":9'}"
    run_with(&f,
             SCENARIO "timeline: [" UPDATE("n1", "1") ", " UPDATE("n2", "2") "]\nsettle: none\n",
             accept_write);
    assert_int_equal(run_summary(f.run).verdict, VERDICT_PASS);
    teardown(&f);
    run_with(&f, SCENARIO "timeline: [" UPDATE("n2", "2") "]\n", accept_write);
    assert_string_equal(run_summary(f.run).fingerprint, "oracle/must/answer");
    assert_true(f.run->journal->failures.items[0].time_ns > f.run->journal->zero_ns + 3 * SEC_NS);
    teardown(&f);
}

static void test_prediction_follows_the_leader(void **state)
{
    struct fixture f;
    (void)state;
    setup(&f, SCENARIO "timeline: [{at: 3s, crash: n1, for: 5s}]\n", false);
    go(&f);
    const struct run *run = f.run;
    assert_int_equal(run_summary(f.run).verdict, VERDICT_PASS);
    assert_int_equal(oracle_track_during(&run->journal->oracle.predicted,
                                         run->journal->zero_ns + SEC_NS,
                                         run->journal->zero_ns + 2 * SEC_NS),
                     ORACLE_MUST);
    assert_int_equal(oracle_track_during(&run->journal->oracle.predicted,
                                         run->journal->zero_ns + 3001 * MS_NS,
                                         run->journal->zero_ns + 3500 * MS_NS),
                     ORACLE_ELECTING);
    assert_true(run_summary(f.run).may_ns < SEC_NS);
    teardown(&f);
}

static void report_role(struct engine_event *event, size_t member, enum obs_role role, term_t later)
{
    struct fixture *f = container_of(event, struct fixture, event);
    struct obs_event forged;
    memset(&forged, 0, sizeof(forged));
    forged.kind = OBS_ROLE;
    forged.role.role = role;
    forged.role.term = f->run->journal->members[member].term + later;
    report(f, member, forged);
    /* The member's real events would contradict the forged one. */
    member_crash(&f->run->timeline->members[member]);
}

static void step_down(struct engine_event *event)
{
    report_role(event, 0, OBS_FOLLOWER, 0);
}

static void time_out(struct engine_event *event)
{
    report_role(event, 1, OBS_PRE_CANDIDATE, 0);
}

static void take_term(struct engine_event *event)
{
    report_role(event, 1, OBS_FOLLOWER, 1);
}

static void expect_with(const char *text, void (*change)(struct engine_event *),
                        const char *fingerprint)
{
    struct fixture f;
    run_with(&f, text, change);
    assert_string_equal(run_summary(f.run).fingerprint, fingerprint);
    teardown(&f);
}

static void test_leader_with_a_prompt_quorum_stays_in_office(void **state)
{
    (void)state;
#define LOSSY(n)    "{at: 2s, link: n1 <-> " n ", loss: 1%, for: 2s}"
#define WITH(steps) SCENARIO "timeline: [" steps "]\n"
    expect_with(WITH(LOSSY("n2")), step_down, "election/stable-leader/step-down");
    expect_with(WITH(LOSSY("n2") "," LOSSY("n3")), step_down, "");
    expect_with(WITH(LOSSY("n3")), time_out, "election/stable-leader/campaign");
    expect_with(WITH(LOSSY("n2")), time_out, "");
    expect_with(WITH("{at: 0s, cpu: {member: n3, slow: 1ms}, for: 10ms}"), take_term,
                "election/stable-leader/term");
    BEYOND(EXEMPTION_HAND_OVER);
    BROKEN(RULE_STABLE_LEADER);
    expect_with(WITH("{at: 0s, cpu: {member: n1, slow: 1ms}, for: 10ms}"), take_term, "");
    EXEMPTED(EXEMPTION_HAND_OVER);
}

static void take_term_later(struct engine_event *event)
{
    struct run *run = container_of(event, struct fixture, event)->run;
    event->run = take_term;
    engine_set(run->engine, event, journal_now(run->journal) + 6 * SEC_NS);
}

static void test_only_a_former_candidate_may_learn_a_term_from_an_answer(void **state)
{
    (void)state;
#define ISOLATED(time) WITH("{at: 0s, partition: [[n2], [n1, n3]], for: " time "}")
    expect_with(ISOLATED("2500ms"), take_term_later, "");
    EXEMPTED(EXEMPTION_FORMER_CANDIDATE);
    expect_with(ISOLATED("500ms"), take_term_later, "election/stable-leader/term");
    BEYOND(EXEMPTION_FORMER_CANDIDATE);
}

static void answer(struct engine_event *event)
{
    struct obs_event forged;
    memset(&forged, 0, sizeof(forged));
    forged.kind = OBS_ANSWER;
    forged.answer.id = 1000000;
    report(container_of(event, struct fixture, event), 1, forged);
}

static int64_t answer_after_ns;

static void answer_late(struct engine_event *event)
{
    struct fixture *f = container_of(event, struct fixture, event);
    accept_write(event);
    event->run = answer;
    engine_set(f->run->engine, event, journal_now(f->run->journal) + answer_after_ns);
}

static void test_a_write_has_half_a_second_during_ordinary_work(void **state)
{
    (void)state;
    answer_after_ns = 500 * MS_NS;
    expect_with(SCENARIO, answer_late, "");
    answer_after_ns = 600 * MS_NS;
    expect_with(SCENARIO, answer_late, "oracle/must/answer");
#define SLOW(end) WITH("{at: 0s, cpu: {member: n3, slow: 1ms}, for: " end "}")
    expect_with(SLOW("1900ms"), answer_late, "oracle/must/answer");
    expect_with(SLOW("2100ms"), answer_late, "");
    UNCHECKED(RULE_WRITE_DEADLINE, NEEDS_ORDINARY);
    expect_with(SCENARIO "flags: {max-turn-keys: 4}\n", answer_late, "");
    expect_with(SCENARIO "flags: {max-turn-keys: 4}\n", refuse_write, "oracle/must/answer");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_leader_with_a_prompt_quorum_stays_in_office),
        cmocka_unit_test(test_only_a_former_candidate_may_learn_a_term_from_an_answer),
        cmocka_unit_test(test_write_that_a_working_quorum_does_not_answer_stalls_the_run),
        cmocka_unit_test(test_write_may_be_refused_at_its_deadline),
        cmocka_unit_test(test_write_needs_no_answer_if_its_member_or_the_leader_fails),
        cmocka_unit_test(test_fault_of_a_minority_does_not_excuse_the_others),
        cmocka_unit_test(test_backoff_excuses_a_link_only_until_its_next_retransmission),
        cmocka_unit_test(test_prediction_follows_the_leader),
        cmocka_unit_test(test_transfer_excuses_writes_only_for_an_election_timeout),
        cmocka_unit_test(test_writes_are_not_predicted_while_the_leader_hands_over),
        cmocka_unit_test(test_wrong_peer_urls_excuse_only_the_link_between_two_such_members),
        cmocka_unit_test(test_a_write_has_half_a_second_during_ordinary_work),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

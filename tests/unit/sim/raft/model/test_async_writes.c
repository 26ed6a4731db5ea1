/* What may overtake a write of the WAL, and what has to wait for it. */
#include "member.h"

static void test_a_candidate_may_ask_before_its_vote_is_durable_but_not_lead(void **state)
{
    struct member *m = *state;
    save_state(m, 3, 1, 4);
    SENDS(m, 2, VOTE, 3, .index = 4, .log_term = 2);
    SENDS(m, 3, VOTE, 3, .index = 4, .log_term = 2);
    READS(m, 2, VOTE_RESULT, 3, .rejected = false);
    READS(m, 3, VOTE_RESULT, 3, .rejected = false);
    expect_none(m);
    SENDS(m, 2, HEARTBEAT, 3, .commit = 0);
    expect_violation(m, RULE_DURABLE_TRUE, "leader of term 3 before its own vote is durable");
}

static void test_the_only_voter_may_lead_before_its_vote_is_durable(void **state)
{
    struct member *m = *state;
    save_change(m, 5, 2, REMOVE, 2, "");
    save_change(m, 6, 2, REMOVE, 3, "");
    save_change(m, 7, 2, ADD_LEARNER, 4, NULL);
    save_state(m, 2, 0, 7);
    restart(m);
    SENDS(m, 4, HEARTBEAT, 3, .commit = 0);
    expect_none(m);
}

static void test_only_the_response_to_a_heartbeat_may_precede_its_term(void **state)
{
    struct member *m = *state;
    READS(m, 3, HEARTBEAT, 3, .commit = 0);
    SENDS(m, 3, HEARTBEAT_RESULT, 3, .context = 0);
    expect_none(m);
    READS(m, 3, APPEND, 3, .previous = 4, .previous_term = 2, .index = 4, .log_term = 2);
    SENDS(m, 3, APPEND_RESULT, 3, .index = 4);
    expect_violation(m, RULE_DURABLE_TRUE, "its durable WAL has term 2");
}

/* The member wins the term, and sends its first entry, which it does not save. */
static void lead_without_entries(struct member *m, term_t term)
{
    save_state(m, term, 1, 4);
    sync_wal(m);
    READS(m, 2, VOTE_RESULT, term, .rejected = false);
    SENDS(m, 2, APPEND, term, .previous = 4, .previous_term = 2, .index = 5, .log_term = term);
    READS(m, 2, APPEND_RESULT, term, .index = 5);
}

static void test_followers_alone_may_commit_the_first_entry_of_a_term(void **state)
{
    struct member *m = *state;
    lead_without_entries(m, 3);
    READS(m, 3, APPEND_RESULT, 3, .index = 5);
    SENDS(m, 2, HEARTBEAT, 3, .commit = 5, .context = 7);
    expect_none(m);
}

static void test_a_leader_does_not_count_its_unsaved_first_entry(void **state)
{
    struct member *m = *state;
    lead_without_entries(m, 3);
    SENDS(m, 2, HEARTBEAT, 3, .commit = 5);
    expect_violation(m, RULE_COMMIT_QUORUM, "n1: no, n2: yes, n3: no");
    lead_without_entries(m, 4);
    SENDS(m, 2, HEARTBEAT, 4, .context = 7);
    expect_violation(m, RULE_READ_INDEX, "before it has committed an entry of its term 4");
}

static void test_only_the_process_that_has_led_may_have_unsaved_entries(void **state)
{
    struct member *m = *state;
    lead_without_entries(m, 3);
    SENDS(m, 2, PRE_VOTE, 4, .index = 5, .log_term = 3);
    expect_none(m);
    restart(m);
    SENDS(m, 2, PRE_VOTE, 4, .index = 5, .log_term = 3);
    expect_violation(m, RULE_DURABLE_KEPT, "the log in its WAL ends at entry 4 of term 2");
}

static void respond_only_to_heartbeats(struct member *m)
{
    READS(m, 2, APPEND, 2, .previous = 4, .previous_term = 2, .index = 5, .log_term = 2);
    for (int i = 0; i < 3; i++) {
        READS(m, 2, HEARTBEAT, 2, .commit = 0);
        SENDS(m, 2, HEARTBEAT_RESULT, 2, .context = 0);
        m->now_ns += ELECTION_NS;
        m->has_disk_fault = false;
    }
}

static void test_a_response_may_be_overtaken_only_after_a_disk_fault(void **state)
{
    struct member *m = *state;
    raft_process_stream(m->process, 2, true);
    m->has_disk_fault = true;
    respond_only_to_heartbeats(m);
    expect_none(m);
    assert_int_equal(m->tally.rules[RULE_MESSAGE_ANSWERED].lacks, NEEDS_COMPARABLE);
    respond_only_to_heartbeats(m);
    expect_violation(m, RULE_MESSAGE_ANSWERED, "has received MsgApp from n2");
}

static void test_a_disk_fault_does_not_delay_the_response_to_a_heartbeat(void **state)
{
    struct member *m = *state;
    raft_process_stream(m->process, 2, true);
    m->has_disk_fault = true;
    READS(m, 2, HEARTBEAT, 2, .commit = 0);
    for (int i = 0; i < 3; i++) {
        SENDS(m, 2, PRE_VOTE, 3, .index = 4, .log_term = 2);
        m->now_ns += ELECTION_NS;
    }
    expect_violation(m, RULE_MESSAGE_ANSWERED, "has received MsgHeartbeat from n2");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        MEMBER_TEST(test_a_candidate_may_ask_before_its_vote_is_durable_but_not_lead),
        MEMBER_TEST(test_the_only_voter_may_lead_before_its_vote_is_durable),
        MEMBER_TEST(test_only_the_response_to_a_heartbeat_may_precede_its_term),
        MEMBER_TEST(test_followers_alone_may_commit_the_first_entry_of_a_term),
        MEMBER_TEST(test_a_leader_does_not_count_its_unsaved_first_entry),
        MEMBER_TEST(test_only_the_process_that_has_led_may_have_unsaved_entries),
        MEMBER_TEST(test_a_response_may_be_overtaken_only_after_a_disk_fault),
        MEMBER_TEST(test_a_disk_fault_does_not_delay_the_response_to_a_heartbeat),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* What a member of etcd may send as a leader. */
#include "member.h"

static void send_commit(struct member *m, index_t last, index_t commit)
{
    SENDS(m, 2, APPEND, 3, .previous = last, .previous_term = 3, .index = last, .log_term = 3,
          .commit = commit);
}

static void test_a_leader_has_read_the_votes_of_a_quorum(void **state)
{
    struct member *m = *state;
    save_state(m, 3, 1, 4);
    sync_wal(m);
    READS(m, 2, VOTE_RESULT, 3, .rejected = true);
    READS(m, 3, PRE_VOTE_RESULT, 3, .rejected = false);
    READS(m, 4, VOTE_RESULT, 3, .rejected = false);
    SENDS(m, 2, HEARTBEAT, 3, .commit = 0);
    expect_violation(m, RULE_LEADER_VOTES, "n1: yes, n2: no, n3: no");
}

static void test_leadership_goes_only_to_a_voter(void **state)
{
    struct member *m = *state;
    win_term_3(m, 5);
    save_change(m, 6, 3, ADD_LEARNER, 4, NULL);
    sync_wal(m);
    SENDS(m, 2, TIMEOUT_NOW, 3, .on_stream = true);
    expect_none(m);
    SENDS(m, 4, TIMEOUT_NOW, 3, .on_stream = true);
    expect_violation(m, RULE_MESSAGE_JUSTIFIED,
                     "to n4 in term 3, but according to its log the target is not");
}

static void test_leadership_goes_only_to_a_member_that_has_caught_up(void **state)
{
    struct member *m = *state;
    win_term_3(m, 5);
    READS(m, 2, APPEND_RESULT, 3, .index = 5);
    m->now_ns += ELECTION_NS;
    SENDS(m, 2, HEARTBEAT, 3, .on_stream = true);
    SENDS(m, 3, HEARTBEAT, 3, .on_stream = true);
    /* These may have waited since before entries were appended. */
    SENDS(m, 3, TIMEOUT_NOW, 3, .on_stream = true);
    save_entry(m, 6, 3);
    sync_wal(m);
    m->now_ns += ELECTION_NS;
    SENDS(m, 2, TIMEOUT_NOW, 3, .on_stream = true);
    SENDS(m, 3, TIMEOUT_NOW, 3, .on_stream = false);
    expect_none(m);
    SENDS(m, 3, TIMEOUT_NOW, 3, .on_stream = true);
    expect_violation(m, RULE_MESSAGE_JUSTIFIED, "entry 0 in term 3, but its own log had entry 5");
}

static void test_a_learner_does_not_count_for_a_commit(void **state)
{
    struct member *m = *state;
    win_term_3(m, 5);
    save_change(m, 6, 3, ADD_LEARNER, 4, NULL);
    save_entry(m, 7, 3);
    sync_wal(m);
    READS(m, 2, APPEND_RESULT, 3, .index = 6);
    READS(m, 4, APPEND_RESULT, 3, .index = 7);
    send_commit(m, 7, 6);
    expect_none(m);
    send_commit(m, 7, 7);
    expect_violation(m, RULE_COMMIT_QUORUM, "entry 7 in MsgApp");
}

static void test_a_leader_counts_itself_only_with_a_durable_entry(void **state)
{
    struct member *m = *state;
    win_term_3(m, 5);
    save_entry(m, 6, 3);
    READS(m, 2, APPEND_RESULT, 3, .index = 6);
    send_commit(m, 6, 6);
    expect_violation(m, RULE_COMMIT_QUORUM, "n1: no, n2: yes, n3: no");
}

static void test_an_applied_configuration_replaces_the_earlier_one(void **state)
{
    struct member *m = *state;
    win_term_3(m, 5);
    save_change(m, 6, 3, ADD_LEARNER, 4, NULL);
    save_change(m, 7, 3, ADD_VOTER, 4, "{\"id\":4,\"peerURLs\":null,\"isPromote\":true}");
    for (index_t index = 8; index <= 10; index++) {
        raft_process_applied(m->process, 7);
        READS(m, 2, APPEND_RESULT, 3, .index = index - 1);
        save_entry(m, index, 3);
        sync_wal(m);
    }
    send_commit(m, 10, 8);
    expect_none(m);
    READS(m, 2, APPEND_RESULT, 3, .index = 10);
    send_commit(m, 10, 10);
    expect_violation(m, RULE_COMMIT_QUORUM, "n1: yes, n2: yes, n3: no, n4: no");
}

/* The member applies the promotion of 4 at this index, and commits a later entry with 2 alone. */
static void promote_and_commit_without_4(struct member *m, index_t promotion)
{
    save_change(m, promotion, 3, ADD_VOTER, 4, "{\"id\":4,\"peerURLs\":null,\"isPromote\":true}");
    for (index_t index = promotion + 1; index <= promotion + 3; index++) {
        raft_process_applied(m->process, promotion);
        save_entry(m, index, 3);
        sync_wal(m);
    }
    READS(m, 2, APPEND_RESULT, 3, .index = promotion + 3);
    send_commit(m, promotion + 3, promotion + 3);
}

static void send_append_to_4(struct member *m, index_t last)
{
    sync_wal(m);
    SENDS(m, 4, APPEND, 3, .previous = last, .previous_term = 3, .index = last, .log_term = 3);
}

static void test_the_promotion_of_a_removed_id_adds_no_voter(void **state)
{
    struct member *m = *state;
    win_term_3(m, 5);
    READS(m, 2, APPEND_RESULT, 3, .index = 5);
    send_commit(m, 5, 5);
    save_change(m, 6, 3, ADD_LEARNER, 4, NULL);
    send_append_to_4(m, 6);
    save_change(m, 7, 3, REMOVE, 4, NULL);
    save_change(m, 8, 3, ADD_LEARNER, 4, NULL);
    promote_and_commit_without_4(m, 9);
    expect_none(m);
}

/* --max-learners decides whether etcd accepts 4 as a second learner. */
static void add_two_learners(struct member *m)
{
    win_term_3(m, 5);
    save_change(m, 6, 3, ADD_LEARNER, 5, NULL);
    save_change(m, 7, 3, ADD_LEARNER, 4, NULL);
}

static void test_the_promotion_of_a_learner_that_may_be_rejected_adds_no_voter(void **state)
{
    struct member *m = *state;
    add_two_learners(m);
    promote_and_commit_without_4(m, 8);
    expect_none(m);
}

static void test_a_promoted_learner_that_has_got_appends_is_a_voter(void **state)
{
    struct member *m = *state;
    add_two_learners(m);
    send_append_to_4(m, 7);
    promote_and_commit_without_4(m, 8);
    expect_violation(m, RULE_COMMIT_QUORUM, "n1: yes, n2: yes, n3: no, n4: no");
}

static void test_an_entry_of_an_earlier_term_is_not_committed_by_counting(void **state)
{
    struct member *m = *state;
    save_entry(m, 5, 2);
    win_term_3(m, 6);
    READS(m, 2, APPEND_RESULT, 3, .index = 5);
    send_commit(m, 6, 4);
    expect_none(m);
    save_state(m, 3, 1, 5);
    sync_wal(m);
    expect_violation(m, RULE_COMMIT_TERM, "commits entry 5 of term 2 in its WAL");
}

static void test_a_heartbeat_commits_only_what_its_receiver_has_acknowledged(void **state)
{
    struct member *m = *state;
    win_term_3(m, 5);
    READS(m, 2, APPEND_RESULT, 3, .index = 5);
    READS(m, 3, APPEND_RESULT, 3, .index = 5, .rejected = true);
    SENDS(m, 2, HEARTBEAT, 3, .commit = 5);
    expect_none(m);
    SENDS(m, 3, HEARTBEAT, 3, .commit = 5);
    expect_violation(m, RULE_COMMIT_HEARTBEAT, "to n3, which has acknowledged entry 0");
    BROKEN(RULE_COMMIT_HEARTBEAT);
}

static void test_an_inherited_change_is_committed_before_the_next_one(void **state)
{
    struct member *m = *state;
    save_change(m, 5, 2, ADD_VOTER, 4, NULL);
    win_term_3(m, 6);
    SENDS(m, 2, APPEND, 3, .previous = 4, .previous_term = 2, .index = 6, .log_term = 3,
          .change = 5, .commit = 4);
    expect_none(m);
    SENDS(m, 2, APPEND, 3, .previous = 6, .previous_term = 3, .index = 7, .log_term = 3,
          .change = 7, .commit = 4);
    expect_violation(m, RULE_CONF_STALE, "the change at entry 5 is not committed");
}

static void test_appends_and_snapshots_come_from_the_log(void **state)
{
    struct member *m = *state;
    win_term_3(m, 5);
    SENDS(m, 2, SNAPSHOT, 3, .index = 4, .log_term = 2, .members = members_of(m, "321"));
    expect_none(m);
    SENDS(m, 2, APPEND, 3, .previous = 4, .previous_term = 1, .index = 5, .log_term = 3);
    expect_violation(m, RULE_MESSAGE_JUSTIFIED, "with entry 4 of term 1");
    READS(m, 2, VOTE_RESULT, 3, .rejected = false);
    SENDS(m, 2, SNAPSHOT, 3, .index = 4, .log_term = 2, .members = members_of(m, "12"));
    expect_violation(m, RULE_CONF_SAME, "sends a snapshot at entry 4");
}

static void test_a_read_waits_for_the_first_commit_of_the_term(void **state)
{
    struct member *m = *state;
    win_term_3(m, 5);
    SENDS(m, 2, HEARTBEAT, 3, .context = 71);
    expect_violation(m, RULE_READ_INDEX, "before it has committed an entry of its term 3");
    BROKEN(RULE_READ_INDEX);
}

/* Member 2 has confirmed a read of member 3, and has not yet responded to a second round. */
static void confirm_first_read(struct member *m)
{
    win_term_3(m, 5);
    READS(m, 2, APPEND_RESULT, 3, .index = 5);
    send_commit(m, 5, 5);
    READS(m, 3, READ_INDEX, 0, .context = 71);
    SENDS(m, 2, HEARTBEAT, 3, .context = 71);
    READS(m, 3, READ_INDEX, 0, .context = 73);
    SENDS(m, 2, HEARTBEAT, 3, .context = 73);
    READS(m, 2, HEARTBEAT_RESULT, 3, .context = 71);
    SENDS(m, 3, READ_INDEX_RESULT, 3, .context = 71, .index = 5);
    expect_none(m);
}

static void test_a_read_is_confirmed_by_a_round_that_follows_its_request(void **state)
{
    struct member *m = *state;
    confirm_first_read(m);
    SENDS(m, 3, READ_INDEX_RESULT, 3, .context = 73, .index = 5);
    expect_violation(m, RULE_READ_INDEX, "a heartbeat that followed the request");
    assert_int_equal(m->circumstance, RAFT_NOTHING_ELSE);
}

static void test_a_repeated_round_does_not_confirm_a_later_read(void **state)
{
    struct member *m = *state;
    confirm_first_read(m);
    SENDS(m, 3, HEARTBEAT, 3, .context = 71);
    SENDS(m, 3, HEARTBEAT, 3, .context = 73);
    SENDS(m, 3, HEARTBEAT, 3, .context = 71);
    SENDS(m, 3, READ_INDEX_RESULT, 3, .context = 73, .index = 5);
    expect_violation(m, RULE_READ_INDEX, "a heartbeat that followed the request");
    assert_int_equal(m->circumstance, RAFT_REPEATED_ROUND);
}

static void test_a_read_index_includes_earlier_commits(void **state)
{
    struct member *m = *state;
    confirm_first_read(m);
    READS(m, 2, HEARTBEAT_RESULT, 3, .context = 73);
    SENDS(m, 3, READ_INDEX_RESULT, 3, .context = 73, .index = 4);
    expect_violation(m, RULE_READ_INDEX, "had committed entry 5");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        MEMBER_TEST(test_a_leader_has_read_the_votes_of_a_quorum),
        MEMBER_TEST(test_leadership_goes_only_to_a_voter),
        MEMBER_TEST(test_leadership_goes_only_to_a_member_that_has_caught_up),
        MEMBER_TEST(test_a_learner_does_not_count_for_a_commit),
        MEMBER_TEST(test_a_leader_counts_itself_only_with_a_durable_entry),
        MEMBER_TEST(test_an_applied_configuration_replaces_the_earlier_one),
        MEMBER_TEST(test_the_promotion_of_a_removed_id_adds_no_voter),
        MEMBER_TEST(test_the_promotion_of_a_learner_that_may_be_rejected_adds_no_voter),
        MEMBER_TEST(test_a_promoted_learner_that_has_got_appends_is_a_voter),
        MEMBER_TEST(test_an_entry_of_an_earlier_term_is_not_committed_by_counting),
        MEMBER_TEST(test_a_heartbeat_commits_only_what_its_receiver_has_acknowledged),
        MEMBER_TEST(test_an_inherited_change_is_committed_before_the_next_one),
        MEMBER_TEST(test_appends_and_snapshots_come_from_the_log),
        MEMBER_TEST(test_a_read_waits_for_the_first_commit_of_the_term),
        MEMBER_TEST(test_a_read_is_confirmed_by_a_round_that_follows_its_request),
        MEMBER_TEST(test_a_repeated_round_does_not_confirm_a_later_read),
        MEMBER_TEST(test_a_read_index_includes_earlier_commits),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

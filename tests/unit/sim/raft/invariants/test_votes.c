/* Rules for elections: each reports the events that break it, and only those. */
#include <string.h>

#include "trio.h"

static void test_a_good_election_passes(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    trio_elect(t, 2, 3, "23", 4, 2);
    expect_none(t);
    tell_role(t, 1, OBS_FOLLOWER, 3, 2);
    expect_none(t);
}

static void test_two_leaders_in_a_term_are_reported(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    tell_role(t, 1, OBS_FOLLOWER, 2, 0);
    expect_none(t);
    /* The same member reports its election again with the same votes. */
    tell_role(t, 1, OBS_LEADER, 2, 1);
    expect_rule(t, RULE_ONE_LEADER);
    BROKEN(RULE_ONE_LEADER);
}

static void test_a_leader_without_a_quorum_of_durable_votes_is_reported(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    tell_role(t, 2, OBS_CANDIDATE, 3, 0);
    tell_vote(t, 2, 3, 2);
    tell_persisted(t, 2, 4, 2, 3, 2);
    tell_role(t, 3, OBS_FOLLOWER, 3, 0);
    tell_vote(t, 3, 3, 2); /* n2 leads before the vote for it is durable */
    tell_role(t, 2, OBS_LEADER, 3, 2);
    expect_rule(t, RULE_LEADER_VOTES);
    BROKEN(RULE_LEADER_VOTES);
    assert_string_equal(
        invariants_violation(t->check, 0)->text,
        "n2 leads in term 3 with only 1 durable votes; the quorum is 2 (n1: none, n2: "
        "n2, n3: none)");
}

static void test_a_counted_vote_that_is_not_durable_is_reported(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    tell_role(t, 2, OBS_CANDIDATE, 3, 0);
    tell_vote(t, 2, 3, 2);
    tell_persisted(t, 2, 4, 2, 3, 2);
    tell_role(t, 3, OBS_FOLLOWER, 3, 0);
    tell_vote(t, 3, 3, 2);
    tell_persisted(t, 3, 4, 2, 3, 2);
    const member_id_t votes[] = {ID(1), ID(2), ID(3)};
    tell(t, 2,
         (struct obs_event){
             .kind = OBS_ROLE,
             .role = {
                 .role = OBS_LEADER, .term = 3, .leader = ID(2), .votes = votes, .vote_count = 3}});
    expect_rule(t, RULE_LEADER_VOTES);
}

static void test_a_vote_overtaken_by_a_higher_term_still_counts(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    tell_role(t, 2, OBS_CANDIDATE, 3, 0);
    tell_vote(t, 2, 3, 2);
    tell_persisted(t, 2, 4, 2, 3, 2);
    /* n3 votes in term 3 and, before that vote is synced, in term 4: one sync makes both
     * durable. */
    tell_role(t, 3, OBS_FOLLOWER, 3, 0);
    tell_vote(t, 3, 3, 2);
    tell_role(t, 3, OBS_FOLLOWER, 4, 0);
    tell_vote(t, 3, 4, 1);
    tell_persisted(t, 3, 4, 2, 4, 1);
    tell_role(t, 2, OBS_LEADER, 3, 2);
    expect_none(t);
}

static void test_a_vote_whose_term_was_durable_first_still_counts(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    tell_role(t, 2, OBS_CANDIDATE, 3, 0);
    tell_vote(t, 2, 3, 2);
    tell_persisted(t, 2, 4, 2, 3, 2);
    /* n3 enters the term, then votes. The first sync that completes covers the term only; the
     * second one covers the vote together with the next term. */
    tell_role(t, 3, OBS_FOLLOWER, 3, 0);
    tell_vote(t, 3, 3, 2);
    tell_persisted(t, 3, 4, 2, 3, 0);
    tell_role(t, 3, OBS_FOLLOWER, 4, 0);
    tell_vote(t, 3, 4, 1);
    tell_persisted(t, 3, 4, 2, 4, 1);
    tell_role(t, 2, OBS_LEADER, 3, 2);
    expect_none(t);
}

static void test_two_votes_in_a_term_are_reported(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    tell_role(t, 3, OBS_FOLLOWER, 3, 0);
    tell_vote(t, 3, 3, 2);
    expect_none(t);
    tell_vote(t, 3, 3, 1);
    expect_rule(t, RULE_ONE_VOTE);
    BROKEN(RULE_ONE_VOTE);
}

static void test_two_votes_in_a_term_across_a_restart_are_reported(void **state)
{
    struct trio *t = *state;
    const term_t log[] = {1, 1, 1, 2};
    trio_ready(t);
    tell_role(t, 3, OBS_FOLLOWER, 3, 0);
    tell_vote(t, 3, 3, 2);
    tell_persisted(t, 3, 4, 2, 3, 2);
    invariants_ended(t->places[3]);
    tell_boot(t, 3, 2, 3, 2, 4, 4);
    tell_log(t, 3, log, 4);
    expect_none(t);
    tell_vote(t, 3, 3, 1);
    expect_rule(t, RULE_ONE_VOTE);
}

static void test_a_vote_that_was_not_durable_may_be_lost(void **state)
{
    struct trio *t = *state;
    const term_t log[] = {1, 1, 1, 2};
    trio_ready(t);
    tell_role(t, 3, OBS_FOLLOWER, 3, 0);
    tell_vote(t, 3, 3, 2);
    invariants_ended(t->places[3]);
    tell_boot(t, 3, 2, 2, 1, 4, 4);
    tell_log(t, 3, log, 4);
    tell_role(t, 3, OBS_FOLLOWER, 3, 0);
    tell_vote(t, 3, 3, 1);
    expect_none(t);
}

static void test_a_restart_that_loses_a_durable_vote_is_reported(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    tell_role(t, 3, OBS_FOLLOWER, 3, 0);
    tell_vote(t, 3, 3, 2);
    tell_persisted(t, 3, 4, 2, 3, 2);
    invariants_ended(t->places[3]);
    tell_boot(t, 3, 2, 3, 0, 4, 4);
    expect_rule(t, RULE_DURABLE_KEPT);
}

static void test_a_leader_that_lacks_a_committed_entry_is_reported(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    trio_replicate(t, 1, "12", 5, 2);
    tell_commit(t, 1, 5);
    expect_none(t);
    trio_elect(t, 3, 3, "23", 4, 2);
    expect_rule(t, RULE_LEADER_COMPLETE);
    const char *text = invariants_violation(t->check, 0)->text;
    assert_non_null(strstr(text, "without entry 5 of term 2, which is committed"));
    assert_non_null(strstr(text, "votes: n1: none, n2: n3, n3: n3"));
}

static void test_a_late_leader_need_not_know_entries_and_configurations_of_newer_terms(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    /* Member 3 has enough votes for term 3 but has not counted them when member 1 is elected in
     * term 4. */
    tell_role(t, 3, OBS_CANDIDATE, 3, 0);
    tell_vote(t, 3, 3, 3);
    tell_persisted(t, 3, 4, 2, 3, 3);
    tell_role(t, 2, OBS_FOLLOWER, 3, 0);
    tell_vote(t, 2, 3, 3);
    tell_persisted(t, 2, 4, 2, 3, 3);
    trio_elect(t, 1, 4, "12", 4, 2);
    for (index_t i = 5; i <= 6; i++) {
        trio_replicate(t, 1, "12", i, 4);
        tell_commit(t, 1, i);
        tell_apply(t, 1, i, 4, i);
        tell_config(t, 1, i, "123", i == 5 ? "4" : "");
    }
    expect_none(t);
    tell_role(t, 3, OBS_LEADER, 3, 3);
    expect_none(t);
}

static void test_a_leader_that_is_not_a_voter_is_reported(void **state)
{
    struct trio *t = *state;
    const term_t log[] = {1, 1, 1, 2, 2};
    trio_ready(t);
    trio_replicate(t, 1, "123", 5, 2);
    tell_commit(t, 1, 5);
    tell_apply(t, 1, 5, 2, 5);
    tell_config(t, 1, 5, "123", "4");
    tell_boot(t, 4, 1, 0, 0, 0, 0);
    tell_role(t, 4, OBS_LEARNER, 2, 1);
    tell(t, 4,
         (struct obs_event){
             .kind = OBS_APPEND,
             .append = {.first = 1,
                        .entries =
                            (const struct obs_entry[]){{1, 1}, {1, 2}, {1, 3}, {2, 4}, {2, 5}},
                        .count = sizeof(log) / sizeof(log[0])}});
    tell_commit(t, 4, 5);
    tell_apply(t, 4, 5, 2, 5);
    tell_config(t, 4, 5, "123", "4");
    expect_none(t);
    for (int n = 1; n <= 3; n++) {
        tell_role(t, n, OBS_FOLLOWER, 3, 0);
        tell_vote(t, n, 3, 4);
        tell_persisted(t, n, 4, 2, 3, 4);
    }
    expect_none(t);
    tell_role(t, 4, OBS_LEADER, 3, 4);
    expect_rule(t, RULE_LEADER_VOTER);
}

static void test_a_decreasing_term_is_reported(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    tell_role(t, 3, OBS_FOLLOWER, 7, 0);
    expect_none(t);
    tell_role(t, 3, OBS_FOLLOWER, 6, 0);
    expect_rule(t, RULE_MONOTONIC);
}

static void test_an_emptied_disk_need_not_keep_votes(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    tell_role(t, 3, OBS_FOLLOWER, 3, 0);
    tell_vote(t, 3, 3, 2);
    tell_persisted(t, 3, 4, 2, 3, 2);
    invariants_ended(t->places[3]);
    invariants_amnesia(t->places[3]);
    tell_boot(t, 3, 1, 0, 0, 0, 0);
    expect_none(t);
}

static void test_a_member_names_only_the_leader_of_its_term(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    tell_role(t, 2, OBS_PRE_CANDIDATE, 2, 0);
    tell_role(t, 2, OBS_FOLLOWER, 2, 1);
    expect_none(t);
    tell_role(t, 2, OBS_PRE_CANDIDATE, 2, 1);
    expect_rule(t, RULE_KNOWN_LEADER);
    BROKEN(RULE_KNOWN_LEADER);
}

static void test_a_follower_of_another_member_is_reported(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    tell_role(t, 2, OBS_FOLLOWER, 2, 3);
    expect_rule(t, RULE_KNOWN_LEADER);
}

static void test_a_vote_for_a_shorter_log_is_reported(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    trio_replicate(t, 1, "1", 5, 2);
    tell_role(t, 2, OBS_CANDIDATE, 3, 0);
    tell_role(t, 3, OBS_FOLLOWER, 3, 0);
    tell_vote(t, 3, 3, 2);
    tell_role(t, 1, OBS_FOLLOWER, 3, 0);
    expect_none(t);
    tell_vote(t, 1, 3, 2);
    expect_rule(t, RULE_VOTE_UP_TO_DATE);
    BROKEN(RULE_VOTE_UP_TO_DATE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        unit(test_a_member_names_only_the_leader_of_its_term),
        unit(test_a_follower_of_another_member_is_reported),
        unit(test_a_vote_for_a_shorter_log_is_reported),
        unit(test_a_good_election_passes),
        unit(test_two_leaders_in_a_term_are_reported),
        unit(test_a_leader_without_a_quorum_of_durable_votes_is_reported),
        unit(test_a_counted_vote_that_is_not_durable_is_reported),
        unit(test_a_vote_overtaken_by_a_higher_term_still_counts),
        unit(test_a_vote_whose_term_was_durable_first_still_counts),
        unit(test_two_votes_in_a_term_are_reported),
        unit(test_two_votes_in_a_term_across_a_restart_are_reported),
        unit(test_a_vote_that_was_not_durable_may_be_lost),
        unit(test_a_restart_that_loses_a_durable_vote_is_reported),
        unit(test_a_leader_that_lacks_a_committed_entry_is_reported),
        unit(test_a_late_leader_need_not_know_entries_and_configurations_of_newer_terms),
        unit(test_a_leader_that_is_not_a_voter_is_reported),
        unit(test_a_decreasing_term_is_reported),
        unit(test_an_emptied_disk_need_not_keep_votes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Raft's rules, on the messages of stock etcd. */
#include "trio.h"

static void pass(struct trio *t, enum etcd_message_type type, int from, int to, term_t term,
                 struct etcd_message m)
{
    m.type = type;
    m.from = ID(from);
    m.to = ID(to);
    m.term = term;
    invariants_message(t->places[from], 0, ++t->events, &m, true);
    invariants_message(t->places[to], 0, t->events, &m, false);
}

static void ask(struct trio *t, int from, int to, term_t term, index_t last, term_t last_term)
{
    pass(t, ETCD_VOTE, from, to, term, (struct etcd_message){.index = last, .log_term = last_term});
}

static void grant(struct trio *t, int from, int to, term_t term)
{
    pass(t, ETCD_VOTE_RESULT, from, to, term, (struct etcd_message){.rejected = false});
}

static void beat(struct trio *t, int from, int to, term_t term)
{
    pass(t, ETCD_HEARTBEAT, from, to, term, (struct etcd_message){.commit = 0});
}

static void append(struct trio *t, int from, int to, term_t term, index_t index, index_t commit)
{
    pass(t, ETCD_APPEND, from, to, term,
         (struct etcd_message){.index = index, .log_term = term, .commit = commit});
}

static void acknowledge(struct trio *t, int from, int to, term_t term, index_t index)
{
    pass(t, ETCD_APPEND_RESULT, from, to, term, (struct etcd_message){.index = index});
}

/* Polling shows member n with these voters, which are digits. */
static void show(struct trio *t, int n, index_t applied, const char *voters)
{
    member_id_t ids[4];
    struct obs_event config = {.kind = OBS_CONFIG, .member = ID(n), .config.voters = ids};
    for (; *voters != '\0'; voters++) {
        ids[config.config.voter_count++] = ID(*voters - '0');
    }
    invariants_polled(
        t->places[n],
        &(struct obs_event){.kind = OBS_APPLY, .member = ID(n), .apply.index = applied});
    invariants_polled(t->places[n], &config);
}

/* Member 1 leads in term 2, and has committed entry 4, which member 2 has and member 3 lacks. */
static struct trio *ready(void **state)
{
    struct trio *t = *state;
    ask(t, 1, 2, 2, 3, 1);
    grant(t, 2, 1, 2);
    append(t, 1, 2, 2, 4, 3);
    acknowledge(t, 2, 1, 2, 4);
    append(t, 1, 2, 2, 4, 4);
    for (int n = 1; n <= 3; n++) {
        show(t, n, 4, "123");
    }
    beat(t, 1, 3, 2);
    expect_none(t);
    return t;
}

static void test_two_leaders_of_a_term_are_reported_unless_their_clusters_differ(void **state)
{
    struct trio *t = ready(state);
    pass(t, ETCD_HEARTBEAT, 3, 2, 2, (struct etcd_message){.cluster = 9});
    expect_none(t);
    beat(t, 3, 2, 2);
    expect_rule(t, RULE_ONE_LEADER);
}

static void test_a_second_vote_after_a_restart_is_reported(void **state)
{
    struct trio *t = ready(state);
    grant(t, 2, 1, 2);
    pass(t, ETCD_VOTE_RESULT, 2, 3, 2, (struct etcd_message){.rejected = true});
    pass(t, ETCD_PRE_VOTE_RESULT, 2, 3, 2, (struct etcd_message){.rejected = false});
    expect_none(t);
    invariants_ended(t->places[2]);
    grant(t, 2, 3, 2);
    expect_rule(t, RULE_ONE_VOTE);
}

static void test_a_request_for_votes_binds_a_later_process_only_if_it_has_won(void **state)
{
    struct trio *t = ready(state);
    ask(t, 3, 2, 3, 3, 1);
    invariants_ended(t->places[3]);
    grant(t, 3, 2, 3);
    expect_none(t);
    invariants_ended(t->places[1]);
    grant(t, 1, 3, 2);
    expect_rule(t, RULE_ONE_VOTE);
}

static void test_a_member_whose_disk_lost_data_may_vote_again(void **state)
{
    struct trio *t = ready(state);
    invariants_amnesia(t->places[2]);
    grant(t, 2, 3, 2);
    expect_none(t);
    ask(t, 2, 3, 2, 0, 0);
    expect_rule(t, RULE_ONE_VOTE);
}

static void test_a_vote_for_a_shorter_log_is_reported(void **state)
{
    struct trio *t = ready(state);
    ask(t, 3, 2, 3, 3, 1);
    grant(t, 2, 3, 3);
    expect_rule(t, RULE_VOTE_UP_TO_DATE);
}

static void test_a_newer_leader_may_have_shortened_the_log_of_a_voter(void **state)
{
    struct trio *t = ready(state);
    append(t, 1, 2, 2, 9, 4);
    acknowledge(t, 2, 1, 2, 9);
    pass(t, ETCD_APPEND, 4, 2, 3, (struct etcd_message){.index = 5, .log_term = 2});
    acknowledge(t, 2, 1, 2, 9); /* a late copy */
    ask(t, 3, 2, 4, 5, 2);
    grant(t, 2, 3, 4);
    expect_none(t);
}

static void test_a_leader_without_a_committed_entry_is_reported(void **state)
{
    struct trio *t = ready(state);
    invariants_ended(t->places[2]);
    ask(t, 3, 2, 3, 7, 1);
    grant(t, 2, 3, 3);
    expect_none(t);
    beat(t, 3, 2, 3);
    expect_rule(t, RULE_LEADER_COMPLETE);
}

static void test_too_few_votes_are_reported_once_the_configuration_is_known(void **state)
{
    struct trio *t = ready(state);
    ask(t, 2, 3, 3, 4, 2);
    beat(t, 2, 3, 3);
    show(t, 2, 4, "123");
    beat(t, 2, 3, 3);
    expect_none(t);
    show(t, 2, 5, "123");
    beat(t, 2, 3, 3);
    expect_rule(t, RULE_LEADER_VOTES);
}

static void test_a_configuration_that_polling_missed_explains_an_election(void **state)
{
    struct trio *t = *state;
    show(t, 1, 4, "12");
    ask(t, 1, 2, 3, 5, 2);
    beat(t, 1, 3, 3);
    show(t, 1, 7, "13");
    beat(t, 1, 3, 3);
    expect_none(t);
    ask(t, 1, 3, 4, 7, 3);
    beat(t, 1, 3, 4);
    show(t, 1, 8, "13");
    beat(t, 1, 3, 4);
    expect_rule(t, RULE_LEADER_VOTES);
}

static void test_a_learner_that_leads_is_reported(void **state)
{
    struct trio *t = ready(state);
    ask(t, 4, 2, 3, 4, 2);
    grant(t, 2, 4, 3);
    grant(t, 3, 4, 3);
    beat(t, 4, 2, 3);
    show(t, 4, 5, "123");
    beat(t, 4, 2, 3);
    expect_rule(t, RULE_LEADER_VOTER);
}

static void test_following_another_member_than_the_leader_is_reported(void **state)
{
    struct trio *t = ready(state);
    acknowledge(t, 2, 3, 2, 0); /* tells the leader of an older term to step down */
    expect_none(t);
    acknowledge(t, 2, 3, 2, 4);
    expect_rule(t, RULE_KNOWN_LEADER);
}

static void test_an_entry_of_a_later_term_is_reported(void **state)
{
    struct trio *t = ready(state);
    pass(t, ETCD_APPEND, 1, 2, 2, (struct etcd_message){.index = 5, .log_term = 3, .commit = 4});
    expect_rule(t, RULE_LOG_SHAPE);
}

static void test_a_leader_that_replaces_an_entry_is_reported(void **state)
{
    struct trio *t = ready(state);
    pass(t, ETCD_APPEND, 1, 3, 2, (struct etcd_message){.index = 4, .log_term = 1, .commit = 4});
    expect_rule(t, RULE_APPEND_ONLY);
}

static void test_a_later_leader_may_replace_only_uncommitted_entries(void **state)
{
    struct trio *t = ready(state);
    append(t, 1, 3, 2, 5, 4);
    ask(t, 2, 3, 3, 4, 2);
    grant(t, 3, 2, 3);
    append(t, 2, 3, 3, 5, 4);
    expect_none(t);
    pass(t, ETCD_APPEND, 2, 3, 3,
         (struct etcd_message){.index = 5, .log_term = 3, .previous = 4, .previous_term = 1});
    expect_rule(t, RULE_COMMIT_SAME);
}

static void test_a_commit_of_an_earlier_term_is_reported(void **state)
{
    struct trio *t = ready(state);
    ask(t, 2, 3, 3, 5, 2);
    grant(t, 3, 2, 3);
    append(t, 2, 3, 3, 6, 4);
    acknowledge(t, 3, 2, 3, 5);
    expect_none(t);
    append(t, 2, 3, 3, 6, 5);
    expect_rule(t, RULE_COMMIT_TERM);
}

static void test_a_commit_needs_a_quorum_of_a_configuration_that_polling_shows(void **state)
{
    struct trio *t = ready(state);
    append(t, 1, 2, 2, 5, 4);
    acknowledge(t, 4, 1, 2, 5);
    append(t, 1, 2, 2, 5, 5);
    show(t, 1, 5, "124");
    append(t, 1, 2, 2, 6, 5);
    acknowledge(t, 3, 1, 2, 6);
    append(t, 1, 2, 2, 6, 6);
    show(t, 1, 6, "124");
    append(t, 1, 2, 2, 7, 6);
    expect_none(t); /* Raft may have committed entry 6 before the change was applied */
    struct rule_tally tally = {0};
    invariants_add_held(t->check, &tally);
    evidence_note(&tally);
    EXEMPTED(EXEMPTION_EARLIER_QUORUM);
    acknowledge(t, 3, 1, 2, 7);
    append(t, 1, 2, 2, 7, 7);
    acknowledge(t, 2, 1, 2, 7); /* too late */
    expect_none(t);
    show(t, 1, 7, "124");
    append(t, 1, 2, 2, 8, 7);
    expect_rule(t, RULE_COMMIT_QUORUM);
    BEYOND(EXEMPTION_EARLIER_QUORUM);
}

static void test_a_restart_keeps_the_acknowledged_entries(void **state)
{
    struct trio *t = ready(state);
    acknowledge(t, 3, 1, 2, 4);
    invariants_amnesia(t->places[3]);
    ask(t, 3, 1, 3, 3, 1);
    expect_none(t);
    invariants_ended(t->places[2]);
    ask(t, 2, 1, 3, 3, 1);
    expect_rule(t, RULE_DURABLE_KEPT);
}

static void test_a_restart_keeps_the_term(void **state)
{
    struct trio *t = ready(state);
    pass(t, ETCD_HEARTBEAT_RESULT, 2, 3, 1, (struct etcd_message){0}); /* a late copy */
    expect_none(t);
    invariants_ended(t->places[2]);
    pass(t, ETCD_HEARTBEAT_RESULT, 2, 3, 1, (struct etcd_message){0});
    expect_rule(t, RULE_MONOTONIC);
}

static void test_a_poll_may_show_a_new_voter_before_the_append_with_its_commit(void **state)
{
    struct trio *t = ready(state);
    acknowledge(t, 2, 1, 2, 6);
    invariants_polled(t->places[1],
                      &(struct obs_event){.kind = OBS_COMMIT, .member = ID(1), .commit.index = 6});
    show(t, 1, 5, "1234");
    append(t, 1, 2, 2, 6, 6);
    show(t, 1, 6, "1234");
    append(t, 1, 2, 2, 7, 6);
    expect_none(t);
}

/* Member 2 leads before it serves clients. Entry 6 removes member 1, which acknowledges it. */
static void test_a_leader_may_log_a_removal_before_the_append_with_its_commit(void **state)
{
    struct trio *t = ready(state);
    invariants_ended(t->places[2]);
    ask(t, 2, 1, 3, 4, 2);
    grant(t, 1, 2, 3);
    append(t, 2, 1, 3, 6, 4);
    acknowledge(t, 1, 2, 3, 6);
    show(t, 2, 0, "23");
    append(t, 2, 1, 3, 6, 6);
    show(t, 2, 6, "23");
    append(t, 2, 1, 3, 7, 6);
    expect_none(t);
    acknowledge(t, 1, 2, 3, 7);
    show(t, 2, 7, "23");
    append(t, 2, 1, 3, 7, 7);
    expect_rule(t, RULE_COMMIT_QUORUM);
}

static void test_a_candidate_keeps_the_acknowledged_entries(void **state)
{
    struct trio *t = ready(state);
    pass(t, ETCD_PRE_VOTE, 2, 3, 3, (struct etcd_message){.index = 3}); /* it may be older */
    expect_none(t);
    ask(t, 2, 3, 3, 3, 1);
    expect_rule(t, RULE_ACKNOWLEDGED);
}

static void test_a_later_leader_removes_no_committed_entry(void **state)
{
    struct trio *t = ready(state);
    acknowledge(t, 2, 1, 2, 9);
    append(t, 4, 2, 3, 5, 4);
    ask(t, 2, 3, 4, 4, 2);
    expect_none(t);
    ask(t, 2, 3, 5, 3, 1);
    expect_rule(t, RULE_COMMITTED_KEPT);
}

static void test_an_entry_that_its_leader_has_not_made_is_reported(void **state)
{
    struct trio *t = ready(state);
    append(t, 1, 3, 2, 3, 4);
    expect_rule(t, RULE_LOG_MATCHING);
}

static void test_a_follower_commits_only_what_it_was_told(void **state)
{
    struct trio *t = ready(state);
    struct obs_event commit = {.kind = OBS_COMMIT, .member = ID(2), .commit.index = 4};
    invariants_polled(t->places[2], &(struct obs_event){.kind = OBS_PUBLISHED, .member = ID(2)});
    invariants_polled(t->places[2], &commit);
    expect_none(t);
    commit.commit.index = 5;
    invariants_polled(t->places[2], &commit);
    expect_rule(t, RULE_COMMIT_LEADER);
}

static void test_a_membership_change_waits_for_the_commit_of_the_previous_one(void **state)
{
    struct trio *t = ready(state);
    pass(t, ETCD_APPEND, 1, 2, 2,
         (struct etcd_message){.index = 5, .log_term = 2, .commit = 4, .change = 5});
    acknowledge(t, 2, 1, 2, 5);
    pass(t, ETCD_APPEND, 1, 2, 2,
         (struct etcd_message){.index = 6, .log_term = 2, .commit = 5, .change = 6});
    expect_none(t);
    pass(t, ETCD_APPEND, 1, 2, 2,
         (struct etcd_message){.index = 7, .log_term = 2, .commit = 5, .change = 7});
    expect_rule(t, RULE_CONF_STALE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        unit(test_two_leaders_of_a_term_are_reported_unless_their_clusters_differ),
        unit(test_a_second_vote_after_a_restart_is_reported),
        unit(test_a_request_for_votes_binds_a_later_process_only_if_it_has_won),
        unit(test_a_member_whose_disk_lost_data_may_vote_again),
        unit(test_a_vote_for_a_shorter_log_is_reported),
        unit(test_a_newer_leader_may_have_shortened_the_log_of_a_voter),
        unit(test_a_leader_without_a_committed_entry_is_reported),
        unit(test_too_few_votes_are_reported_once_the_configuration_is_known),
        unit(test_a_configuration_that_polling_missed_explains_an_election),
        unit(test_a_learner_that_leads_is_reported),
        unit(test_following_another_member_than_the_leader_is_reported),
        unit(test_an_entry_of_a_later_term_is_reported),
        unit(test_a_leader_that_replaces_an_entry_is_reported),
        unit(test_a_later_leader_may_replace_only_uncommitted_entries),
        unit(test_a_commit_of_an_earlier_term_is_reported),
        unit(test_a_commit_needs_a_quorum_of_a_configuration_that_polling_shows),
        unit(test_a_restart_keeps_the_acknowledged_entries),
        unit(test_a_restart_keeps_the_term),
        unit(test_a_membership_change_waits_for_the_commit_of_the_previous_one),
        unit(test_a_leader_may_log_a_removal_before_the_append_with_its_commit),
        unit(test_a_candidate_keeps_the_acknowledged_entries),
        unit(test_a_later_leader_removes_no_committed_entry),
        unit(test_an_entry_that_its_leader_has_not_made_is_reported),
        unit(test_a_follower_commits_only_what_it_was_told),
        unit(test_a_poll_may_show_a_new_voter_before_the_append_with_its_commit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

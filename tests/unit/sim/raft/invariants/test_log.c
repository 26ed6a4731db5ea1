/* Rules for logs and commits: each reports the events that break it, and only those. */
#include <string.h>

#include "trio.h"

static void test_a_good_log_passes(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    trio_replicate(t, 1, "12", 5, 2);
    tell_commit(t, 1, 5);
    tell_commit(t, 2, 5);
    tell_append(t, 3, 5, 2, 5);
    tell_persisted(t, 3, 5, 2, 2, 0);
    tell_commit(t, 3, 5);
    expect_none(t);
    assert_int_equal(invariants_committed(t->check), 5);
}

#define MANY 10000

static void commit_many(struct trio *t)
{
    trio_ready(t);
    for (index_t i = 5; i <= MANY; i++) {
        trio_replicate(t, 1, "123", i, 2);
        for (int n = 1; n <= 3; n++) {
            tell_commit(t, n, i);
            tell_apply(t, n, i, 2, i);
        }
    }
    expect_none(t);
}

static void test_committed_entries_are_stored_once_for_all_members(void **state)
{
    struct trio *t = *state;
    commit_many(t);
    /* The checker needs 48 bytes for each entry and 16 more for each member that stores it. Its
     * arrays have up to twice the size in use. */
    assert_true(mem_pool_mem(t->pool)->bytes < 2 * MANY * (48 + 16));
}

static void test_another_log_after_many_committed_entries_is_reported(void **state)
{
    struct trio *t = *state;
    static struct obs_entry entries[MANY];
    for (index_t i = 0; i < MANY; i++) {
        entries[i] = (struct obs_entry){i < 3 ? 1 : 2, i + 1};
    }
    struct obs_event log = {.kind = OBS_APPEND,
                            .append = {.first = 1, .entries = entries, .count = MANY}};
    commit_many(t);
    tell_boot(t, 3, 2, 2, 1, MANY, MANY);
    tell(t, 3, log);
    trio_replicate(t, 1, "123", MANY + 1, 2);
    tell_commit(t, 1, MANY + 1);
    expect_none(t);
    entries[MANY - 1].hash++;
    tell_boot(t, 2, 2, 2, 1, MANY + 1, MANY);
    tell(t, 2, log);
    assert_int_equal(rule_number(invariants_violation(t->check, 0)->rule), RULE_LOG_MATCHING);
}

static void test_two_payloads_with_one_index_and_term_are_reported(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    tell_propose(t, 1, 5, 2, 77);
    tell_append(t, 2, 5, 2, 77);
    expect_none(t);
    tell_append(t, 3, 5, 2, 78);
    expect_rule(t, RULE_LOG_MATCHING);
    BROKEN(RULE_LOG_MATCHING);
}

static void test_equal_entries_after_different_ones_are_reported(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    trio_elect(t, 2, 3, "23", 4, 2);
    tell_propose(t, 2, 5, 3, 5);
    tell_propose(t, 2, 6, 3, 6);
    tell_append(t, 3, 5, 2,
                5); /* the leader of term 2 has reported nothing yet, which is allowed */
    expect_none(t);
    tell_append(t, 3, 6, 3, 6);
    expect_rule(t, RULE_LOG_MATCHING);
}

static void test_an_entry_that_no_leader_appended_is_reported(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    trio_elect(t, 2, 3, "23", 4, 2);
    tell_propose(t, 2, 5, 3, 5);
    tell_append(t, 3, 5, 2, 5);
    tell_append(t, 3, 6, 2, 6);
    expect_none(t);
    tell_append(t, 3, 7, 3, 7);
    expect_rule(t, RULE_LOG_MATCHING);
}

static void test_a_gap_in_a_log_is_reported(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    tell_append(t, 2, 6, 2, 6);
    expect_rule(t, RULE_LOG_SHAPE);
    BROKEN(RULE_LOG_SHAPE);
}

static void test_an_entry_of_a_later_term_than_the_member_is_reported(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    tell_append(t, 2, 5, 3, 5);
    expect_rule(t, RULE_LOG_SHAPE);
}

static void test_a_leader_that_truncates_its_log_is_reported(void **state)
{
    struct trio *t = *state;
    trio_bootstrap(t);
    trio_elect(t, 1, 2, "123", 3, 1);
    tell_role(t, 2, OBS_FOLLOWER, 2, 1);
    tell_propose(t, 1, 4, 2, 4);
    expect_none(t);
    tell_truncate(t, 1, 4);
    assert_true(invariants_violation_count(t->check) > 0);
    assert_int_equal(rule_number(invariants_violation(t->check, 0)->rule), RULE_APPEND_ONLY);
}

static void test_a_deposed_leader_that_appends_is_reported(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    tell_role(t, 1, OBS_FOLLOWER, 3, 0);
    tell_propose(t, 1, 5, 3, 5);
    expect_rule(t, RULE_APPEND_ONLY);
    BROKEN(RULE_APPEND_ONLY);
}

static void test_truncating_acknowledged_entries_is_reported(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    tell_propose(t, 1, 5, 2, 5);
    tell_append(t, 3, 5, 2, 5);
    tell_persisted(t, 3, 5, 2, 2, 0);
    expect_none(t);
    tell_truncate(t, 3, 5);
    expect_rule(t, RULE_ACKNOWLEDGED);
    BROKEN(RULE_ACKNOWLEDGED);
}

static void test_entries_that_conflict_with_a_new_leader_may_be_truncated(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    trio_replicate(t, 1, "1", 5, 2);
    trio_elect(t, 2, 3, "23", 4, 2);
    trio_replicate(t, 2, "23", 5, 3);
    tell_commit(t, 2, 5);
    tell_role(t, 1, OBS_FOLLOWER, 3, 2);
    tell_truncate(t, 1, 5);
    tell_append(t, 1, 5, 3, 5);
    tell_commit(t, 1, 5);
    expect_none(t);
}

/* n3 gets a late message of the leader of term 3, after entry 5 was committed in term 4. */
static void test_a_late_leader_may_remove_an_entry_that_a_later_one_committed(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    trio_replicate(t, 1, "13", 5, 2);
    trio_elect(t, 2, 3, "12", 4, 2);
    trio_elect(t, 1, 4, "12", 5, 2);
    tell_append(t, 2, 5, 2, 5);
    trio_replicate(t, 1, "12", 6, 4);
    tell_commit(t, 1, 6);
    tell_role(t, 3, OBS_FOLLOWER, 3, 2);
    tell_truncate(t, 3, 5);
    expect_none(t);
}

static void test_truncating_an_entry_that_others_know_as_committed_is_reported(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    trio_replicate(t, 1, "123", 5, 2);
    tell_commit(t, 1, 5);
    tell_role(t, 3, OBS_FOLLOWER, 3, 0);
    expect_none(t);
    tell_truncate(t, 3, 5);
    expect_rule(t, RULE_COMMITTED_KEPT);
    BROKEN(RULE_COMMITTED_KEPT);
}

static void test_truncating_from_the_entry_after_the_last_committed_one_passes(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    trio_replicate(t, 1, "123", 5, 2);
    trio_replicate(t, 1, "13", 6, 2);
    tell_commit(t, 1, 5);
    tell_role(t, 3, OBS_FOLLOWER, 3, 0);
    tell_truncate(t, 3, 6);
    expect_none(t);
}

static void test_a_commit_without_a_durable_quorum_is_reported(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    trio_replicate(t, 1, "1", 5, 2);
    tell_append(t, 2, 5, 2, 5); /* n2 has entry 5, but has not synced it */
    tell_commit(t, 1, 5);
    expect_rule(t, RULE_COMMIT_QUORUM);
    assert_string_equal(
        invariants_violation(t->check, 0)->text,
        "n1 commits entry 5 in term 2, which is durable on only 1 voters; the quorum is 2 "
        "(n1: durable through 5, n2: durable through 4, n3: durable through 4)");
}

static void test_a_leaders_own_copy_counts_only_when_it_is_durable(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    trio_replicate(t, 1, "2", 5, 2);
    tell_commit(t, 1, 5);
    expect_rule(t, RULE_COMMIT_QUORUM);
}

static void test_a_durable_entry_of_another_term_does_not_count(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    /* Entry 5 of term 2 is durable on n1 and n3, but not committed. */
    trio_replicate(t, 1, "13", 5, 2);
    trio_elect(t, 2, 3, "23", 4, 2);
    trio_replicate(t, 2, "2", 5, 3);
    /* n2 commits its entry 5 of term 3, but only n2 has it: n3 has entry 5 of term 2 */
    tell_commit(t, 2, 5);
    assert_true(invariants_violation_count(t->check) > 0);
    assert_int_equal(rule_number(invariants_violation(t->check, 0)->rule), RULE_COMMIT_QUORUM);
}

static void test_a_late_sync_does_not_cover_entries_that_replaced_its_own(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    tell_propose(t, 1, 5, 2, 5);
    tell_append(t, 3, 5, 2, 5); /* n3 is still writing entry 5 of term 2 */
    tell_role(t, 3, OBS_FOLLOWER, 3, 0);
    trio_elect(t, 2, 3, "23", 4, 2);
    trio_replicate(t, 2, "2", 5, 3);
    tell_truncate(t, 3, 5);
    tell_append(t, 3, 5, 3, 5);
    /* n3 completes the write of entry 5 of term 2, which was replaced. */
    tell_persisted(t, 3, 5, 2, 3, 2);
    expect_none(t);
    tell_commit(t, 2, 5);
    expect_rule(t, RULE_COMMIT_QUORUM);
}

static void test_committing_an_entry_of_an_older_term_by_counting_is_reported(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    trio_replicate(t, 1, "12", 5, 2);
    trio_elect(t, 2, 3, "23", 5, 2);
    tell_append(t, 3, 5, 2, 5);
    tell_persisted(t, 3, 5, 2, 3, 2);
    expect_none(t);
    tell_commit(t, 2, 5);
    expect_rule(t, RULE_COMMIT_TERM);
    BROKEN(RULE_COMMIT_TERM);
}

static void test_a_follower_that_commits_before_its_leader_is_reported(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    trio_replicate(t, 1, "12", 5, 2);
    tell_commit(t, 2, 5);
    expect_rule(t, RULE_COMMIT_LEADER);
}

static void test_two_committed_entries_at_an_index_are_reported(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    tell_propose(t, 1, 5, 2, 5);
    tell_append(t, 3, 5, 2, 5);
    trio_elect(t, 2, 3, "12", 4, 2);
    trio_replicate(t, 2, "12", 5, 3);
    tell_commit(t, 2, 5);
    expect_none(t);
    tell_commit(t, 3, 5); /* n3 commits entry 5 of term 2, but n2 has committed entry 5 of term 3 */
    expect_rule(t, RULE_COMMIT_SAME);
}

static void test_a_commit_that_a_later_leader_lacks_is_reported(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    tell_propose(t, 1, 5, 2, 5);
    tell_append(t, 2, 5, 2, 5);
    trio_elect(t, 3, 3, "23", 4, 2);
    expect_none(t);
    tell_persisted(t, 1, 5, 2, 2, 0);
    tell_persisted(t, 2, 5, 2, 3, 3);
    /* n1 commits entry 5, because n2 has acknowledged it to the old leader although n2 was in
     * term 3 */
    tell_commit(t, 1, 5);
    expect_rule(t, RULE_LEADER_COMPLETE);
    BROKEN(RULE_LEADER_COMPLETE);
}

static void test_a_decreasing_commit_index_is_reported(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    tell_commit(t, 2, 3);
    expect_rule(t, RULE_MONOTONIC);
}

static void test_entries_reported_durable_that_the_disk_would_lose_are_reported(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    tell_propose(t, 1, 5, 2, 5);
    t->lies[1] = true;
    tell_persisted(t, 1, 5, 2, 2, 0);
    expect_rule(t, RULE_DURABLE_TRUE);
    BROKEN(RULE_DURABLE_TRUE);
}

/* A process on the new node n4 reads a copy of n3's disk, and refuses to boot. The copy is then
 * deleted. */
static void test_a_refused_copy_of_a_disk_says_nothing_about_its_member(void **state)
{
    struct trio *t = *state;
    struct obs_event obs = {.kind = OBS_PERSISTED,
                            .member = ID(3),
                            .persisted = {.index = 4, .term = 2, .file = "log", .length = 1}};
    trio_ready(t);
    invariants_ended(t->places[3]);
    invariants_event(t->places[4], 0, 0, &obs);
    invariants_ended(t->places[4]);
    t->lies[4] = true;
    tell_persisted(t, 3, 4, 2, 2, 0);
    expect_none(t);
}

static void test_a_restart_that_loses_durable_entries_is_reported(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    invariants_ended(t->places[2]);
    tell_boot(t, 2, 2, 2, 1, 3, 3);
    expect_rule(t, RULE_DURABLE_KEPT);
}

static void test_a_restart_with_different_entries_is_reported(void **state)
{
    struct trio *t = *state;
    const term_t log[] = {1, 1, 1, 1};
    trio_ready(t);
    invariants_ended(t->places[2]);
    tell_boot(t, 2, 2, 2, 1, 4, 4);
    tell_log(t, 2, log, 4);
    assert_true(invariants_violation_count(t->check) > 0);
    assert_int_equal(
        rule_number(invariants_violation(t->check, invariants_violation_count(t->check) - 1)->rule),
        RULE_DURABLE_KEPT);
}

static void test_a_restart_may_lose_or_keep_unsynced_entries(void **state)
{
    struct trio *t = *state;
    const term_t log[] = {1, 1, 1, 2, 2};
    trio_ready(t);
    tell_propose(t, 1, 5, 2, 5);
    tell_append(t, 2, 5, 2, 5);
    tell_append(t, 3, 5, 2, 5);
    invariants_ended(t->places[2]);
    tell_boot(t, 2, 2, 2, 1, 4, 4);
    tell_log(t, 2, log, 4);
    invariants_ended(t->places[3]);
    tell_boot(t, 3, 2, 2, 1, 5, 4);
    tell_log(t, 3, log, 5);
    tell_persisted(t, 1, 5, 2, 2, 1);
    expect_none(t);
    tell_commit(t, 1, 5); /* the boot of n3 made the entry durable */
    expect_none(t);
}

static void test_a_boot_number_that_does_not_increase_is_reported(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    invariants_ended(t->places[2]);
    tell_boot(t, 2, 1, 2, 1, 4, 4);
    expect_rule(t, RULE_MONOTONIC);
}

/* n3's data directory was copied to n4, where the member has booted with number 2. */
static void test_each_copy_of_a_data_directory_counts_its_own_boots(void **state)
{
    struct trio *t = *state;
    struct obs_event obs = {
        .kind = OBS_BOOT,
        .member = ID(3),
        .boot = {.boot = 2, .term = 2, .vote = ID(1), .first = 1, .last = 4, .commit = 4}};
    trio_ready(t);
    invariants_ended(t->places[3]);
    invariants_event(t->places[4], 0, 0, &obs);
    invariants_ended(t->places[4]);
    tell_boot(t, 3, 2, 2, 1, 4, 4);
    expect_none(t);
    invariants_ended(t->places[3]);
    tell_boot(t, 3, 2, 2, 1, 4, 4);
    expect_rule(t, RULE_MONOTONIC);
}

/* n4 starts with a copy of n3's data directory, made when the log was still empty. n3 runs on. */
static void test_a_copied_empty_log_does_not_replace_that_of_its_member(void **state)
{
    struct trio *t = *state;
    struct obs_event obs = {
        .kind = OBS_BOOT, .member = ID(3), .boot = {.boot = 2, .first = 1, .last = 0}};
    trio_ready(t);
    invariants_event(t->places[4], 0, 0, &obs);
    tell_propose(t, 1, 5, 2, 5);
    tell_append(t, 3, 5, 2, 5);
    tell_persisted(t, 1, 5, 2, 2, 1);
    tell_persisted(t, 3, 5, 2, 2, 1);
    tell_commit(t, 1, 5);
    expect_none(t);
}

static void test_more_violations_than_are_kept_are_counted(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    for (int i = 0; i < INVARIANTS_VIOLATIONS_MAX + 5; i++) {
        tell_append(t, 2, 60, 2, 6);
    }
    assert_int_equal(invariants_violation_count(t->check), INVARIANTS_VIOLATIONS_MAX + 5);
    assert_non_null(strstr(invariants_violation(t->check, 0)->state, "n2"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        unit(test_a_good_log_passes),
        unit(test_committed_entries_are_stored_once_for_all_members),
        unit(test_another_log_after_many_committed_entries_is_reported),
        unit(test_two_payloads_with_one_index_and_term_are_reported),
        unit(test_equal_entries_after_different_ones_are_reported),
        unit(test_an_entry_that_no_leader_appended_is_reported),
        unit(test_a_gap_in_a_log_is_reported),
        unit(test_an_entry_of_a_later_term_than_the_member_is_reported),
        unit(test_a_leader_that_truncates_its_log_is_reported),
        unit(test_a_deposed_leader_that_appends_is_reported),
        unit(test_truncating_acknowledged_entries_is_reported),
        unit(test_entries_that_conflict_with_a_new_leader_may_be_truncated),
        unit(test_a_late_leader_may_remove_an_entry_that_a_later_one_committed),
        unit(test_truncating_an_entry_that_others_know_as_committed_is_reported),
        unit(test_truncating_from_the_entry_after_the_last_committed_one_passes),
        unit(test_a_commit_without_a_durable_quorum_is_reported),
        unit(test_a_leaders_own_copy_counts_only_when_it_is_durable),
        unit(test_a_durable_entry_of_another_term_does_not_count),
        unit(test_a_late_sync_does_not_cover_entries_that_replaced_its_own),
        unit(test_committing_an_entry_of_an_older_term_by_counting_is_reported),
        unit(test_a_follower_that_commits_before_its_leader_is_reported),
        unit(test_two_committed_entries_at_an_index_are_reported),
        unit(test_a_commit_that_a_later_leader_lacks_is_reported),
        unit(test_a_decreasing_commit_index_is_reported),
        unit(test_entries_reported_durable_that_the_disk_would_lose_are_reported),
        unit(test_a_refused_copy_of_a_disk_says_nothing_about_its_member),
        unit(test_a_restart_that_loses_durable_entries_is_reported),
        unit(test_a_restart_with_different_entries_is_reported),
        unit(test_a_restart_may_lose_or_keep_unsynced_entries),
        unit(test_a_boot_number_that_does_not_increase_is_reported),
        unit(test_each_copy_of_a_data_directory_counts_its_own_boots),
        unit(test_a_copied_empty_log_does_not_replace_that_of_its_member),
        unit(test_more_violations_than_are_kept_are_counted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

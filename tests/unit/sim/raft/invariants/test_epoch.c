/* A member that starts with --force-new-cluster (the survivor) begins a new cluster epoch with the
 * log that it kept. The checker checks each epoch separately. */
#include <string.h>

#include "trio.h"

/* Forks the check after entry 4. Members report to the new `struct invariants` from now on. */
static struct invariants *fork_with(struct trio *t, member_id_t survivor, index_t last)
{
    struct invariants *old = t->check;
    t->check = invariants_fork(old, survivor, 4, last);
    for (int n = 1; n <= 3; n++) {
        char name[] = {'n', (char)('0' + n), '\0'};
        t->places[n] = invariants_place_new(t->check, (size_t)n, name, NULL, NULL);
    }
    return old;
}

/* Member 1 keeps entries through 4 and begins an epoch with entries 5 and 6 in term 3. */
static struct invariants *fork_of_one(struct trio *t)
{
    return fork_with(t, ID(1), 6);
}

static void boot_survivor(struct trio *t)
{
    static const term_t terms[] = {1, 1, 1, 2, 3, 3};
    tell_boot(t, 1, 2, 3, 0, 6, 6);
    tell_log(t, 1, terms, 6);
    tell_commit(t, 1, 6);
    for (index_t i = 1; i <= 4; i++) {
        tell_apply(t, 1, i, terms[i - 1], i);
    }
    tell_config(t, 1, 4, "123", "");
    tell_apply(t, 1, 5, 3, 5);
    tell_config(t, 1, 5, "13", "");
    tell_apply(t, 1, 6, 3, 6);
    tell_config(t, 1, 6, "1", "");
}

static void test_a_new_epoch_continues_the_kept_log(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    struct invariants *old = fork_of_one(t);
    boot_survivor(t);
    trio_elect(t, 1, 4, "1", 6, 3);
    tell_propose(t, 1, 7, 4, 7);
    tell_persisted(t, 1, 7, 4, 4, 1);
    tell_commit(t, 1, 7);
    expect_none(t);
    assert_int_equal(invariants_committed(t->check), 7);
    assert_int_equal(invariants_committed(old), 4);
    invariants_free(old);
}

static void test_both_epochs_may_have_a_leader_in_the_same_term(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    /* In the old epoch member 2 leads in term 4 and commits a different entry 5. */
    trio_elect(t, 2, 4, "23", 4, 2);
    trio_replicate(t, 2, "23", 5, 4);
    tell_commit(t, 2, 5);
    struct invariants *old = fork_of_one(t);
    boot_survivor(t);
    trio_elect(t, 1, 4, "1", 6, 3);
    expect_none(t);
    assert_int_equal(invariants_violation_count(old), 0);
    invariants_free(old);
}

static void test_the_kept_log_must_equal_the_old_one(void **state)
{
    struct trio *t = *state;
    static const term_t terms[] = {1, 1, 2, 2, 3, 3};
    trio_ready(t);
    struct invariants *old = fork_of_one(t);
    tell_boot(t, 1, 2, 3, 0, 6, 6);
    tell_log(t, 1, terms, 6);
    assert_true(invariants_violation_count(t->check) > 0);
    invariants_free(old);
}

static void test_only_the_first_entries_of_an_epoch_are_committed_by_decree(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    struct invariants *old = fork_of_one(t);
    tell_boot(t, 1, 2, 3, 0, 7, 7);
    expect_rule(t, RULE_COMMIT_LEADER);
    BROKEN(RULE_COMMIT_LEADER);
    invariants_free(old);
}

static void test_the_survivor_must_restart_with_the_kept_log(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    struct invariants *old = fork_of_one(t);
    tell_boot(t, 1, 2, 3, 0, 3, 3);
    expect_rule(t, RULE_DURABLE_KEPT);
    BROKEN(RULE_DURABLE_KEPT);
    invariants_free(old);
}

/* Begins an epoch with a database that was saved after entry 4, at revision 4 and with hash 4. */
static struct invariants *fork_at_database(struct trio *t)
{
    trio_ready(t);
    struct invariants *old = fork_with(t, 0, 4);
    invariants_begin_at_database(t->check);
    return old;
}

static void boot_restored(struct trio *t, int n, revision_t revision, uint64_t hash)
{
    tell(t, n,
         (struct obs_event){.kind = OBS_BOOT,
                            .boot = {.boot = 1, .term = 1, .first = 5, .last = 4, .commit = 4}});
    tell(t, n,
         (struct obs_event){.kind = OBS_SNAPSHOT,
                            .snapshot = {.index = 4,
                                         .term = 1,
                                         .what = OBS_SNAPSHOT_RESTORED,
                                         .state_hash = hash,
                                         .revision = revision}});
}

static void test_a_restored_database_has_the_revision_of_its_backup(void **state)
{
    struct trio *t = *state;
    struct invariants *old = fork_at_database(t);
    boot_restored(t, 1, 5, 77);
    expect_rule(t, RULE_STATE_HASH);
    invariants_free(old);
}

static void test_a_restored_database_has_a_new_hash_that_all_members_share(void **state)
{
    struct trio *t = *state;
    struct invariants *old = fork_at_database(t);
    boot_restored(t, 1, 4, 77);
    boot_restored(t, 2, 4, 77);
    expect_none(t);
    boot_restored(t, 3, 4, 78);
    expect_rule(t, RULE_STATE_HASH);
    invariants_free(old);
}

static void test_known_revisions_and_members_are_found(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    struct invariants *old = fork_of_one(t);
    assert_true(invariants_names(t->check, ID(3)));
    assert_false(invariants_names(t->check, 99));
    assert_int_equal(invariants_revision(t->check, 4), invariants_revision(old, UINT64_MAX));
    assert_int_equal(invariants_revision(t->check, 0), 0);
    invariants_free(old);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        unit(test_a_new_epoch_continues_the_kept_log),
        unit(test_both_epochs_may_have_a_leader_in_the_same_term),
        unit(test_the_kept_log_must_equal_the_old_one),
        unit(test_a_restored_database_has_the_revision_of_its_backup),
        unit(test_a_restored_database_has_a_new_hash_that_all_members_share),
        unit(test_only_the_first_entries_of_an_epoch_are_committed_by_decree),
        unit(test_the_survivor_must_restart_with_the_kept_log),
        unit(test_known_revisions_and_members_are_found),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

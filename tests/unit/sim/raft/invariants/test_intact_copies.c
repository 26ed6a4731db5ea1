/* Checks which disk may be lost without losing a committed entry, and that commits stay valid when
 * a disk is damaged later. */
#include <string.h>

#include "trio.h"

static bool can_lose(struct trio *t, int n, const char *words)
{
    struct buf who;
    buf_init(&who, mem_pool_mem(t->pool));
    bool can = invariants_can_lose(t->places[n], &who);
    assert_string_equal(buf_cstr(&who), words);
    buf_fini(&who);
    return can;
}

static void test_one_disk_may_be_lost_when_the_others_hold_every_committed_entry(void **state)
{
    struct trio *t = *state;
    assert_false(can_lose(t, 1, "no member is known yet that holds the committed entries"));
    trio_ready(t);
    assert_true(can_lose(t, 3, "n1, n2 still hold every committed entry without n3; quorum is 2"));
    trio_replicate(t, 1, "12", 5, 2);
    tell_commit(t, 1, 5);
    /* n3 does not have entry 5 yet, so only n3 may be lost. */
    assert_true(can_lose(t, 3, "n1, n2 still hold every committed entry without n3; quorum is 2"));
    assert_false(can_lose(t, 1, "n2 still holds every committed entry without n1; quorum is 2"));
    tell_append(t, 3, 5, 2, 5);
    tell_persisted(t, 3, 5, 2, 2, 0);
    assert_true(can_lose(t, 1, "n2, n3 still hold every committed entry without n1; quorum is 2"));
    expect_none(t);
}

static void test_a_disk_with_uncommitted_entries_may_not_lose_them_silently(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    assert_true(invariants_can_forget(t->places[3], NULL));
    trio_replicate(t, 1, "13", 5, 2);
    assert_true(invariants_can_lose(t->places[3], NULL));
    struct buf who;
    buf_init(&who, mem_pool_mem(t->pool));
    assert_false(invariants_can_forget(t->places[3], &who));
    assert_string_equal(buf_cstr(&who),
                        "n3 holds entries through 5 that are durable and may still be committed");
    buf_fini(&who);
    /* Entry 5 is now committed and the other two hold it. */
    tell_append(t, 2, 5, 2, 5);
    tell_persisted(t, 2, 5, 2, 2, 0);
    assert_false(invariants_can_forget(t->places[3], NULL));
    tell_commit(t, 1, 5);
    assert_true(invariants_can_forget(t->places[3], NULL));
    expect_none(t);
}

static void test_a_disk_may_not_lose_a_vote_before_its_term_has_a_committed_entry(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    assert_true(invariants_can_forget(t->places[3], NULL));
    trio_elect(t, 1, 3, "123", 4, 2);
    struct buf who;
    buf_init(&who, mem_pool_mem(t->pool));
    assert_false(invariants_can_forget(t->places[3], &who));
    assert_string_equal(buf_cstr(&who),
                        "n3 has voted in term 3, in which nothing is committed yet");
    buf_fini(&who);
    trio_replicate(t, 1, "123", 5, 3);
    tell_commit(t, 1, 5);
    assert_true(invariants_can_forget(t->places[3], NULL));
    expect_none(t);
}

static void test_a_damaged_disk_does_not_count_as_a_copy(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    invariants_damaged(t->places[2], true);
    assert_false(can_lose(t, 1, "n3 still holds every committed entry without n1; quorum is 2"));
    assert_true(can_lose(t, 2, "n1, n3 still hold every committed entry without n2; quorum is 2"));
    invariants_damaged(t->places[2], false);
    assert_true(invariants_can_lose(t->places[1], NULL));
    invariants_amnesia(t->places[2]);
    assert_false(invariants_can_lose(t->places[1], NULL));
    assert_false(can_lose(t, 1, "n3 still holds every committed entry without n1; quorum is 2"));
    invariants_amnesia(t->places[3]);
    assert_false(
        can_lose(t, 1, "no member still holds every committed entry without n1; quorum is 2"));
}

static void test_undetected_damage_does_not_invalidate_a_commit(void **state)
{
    struct trio *t = *state;
    trio_ready(t);
    invariants_damaged(t->places[2], true);
    trio_replicate(t, 1, "12", 5, 2);
    tell_commit(t, 1, 5);
    expect_none(t); /* the member could not detect the damage, so its copy counts */
    invariants_amnesia(t->places[1]);
    invariants_amnesia(t->places[2]);
    tell_append(t, 3, 5, 2, 5);
    tell_persisted(t, 3, 5, 2, 2, 0);
    tell_commit(t, 3, 5);
    expect_none(t); /* entry 5 stays committed, although its copies on n1 and n2 are lost */
    /* For a new commit, only copies that exist now count. */
    tell_propose(t, 1, 6, 2, 6);
    tell_commit(t, 1, 6);
    expect_rule(t, RULE_COMMIT_QUORUM);
    BROKEN(RULE_COMMIT_QUORUM);
}

int main(void)
{
#define CASE(name) cmocka_unit_test_setup_teardown(name, trio_setup, trio_teardown)
    const struct CMUnitTest tests[] = {
        CASE(test_one_disk_may_be_lost_when_the_others_hold_every_committed_entry),
        CASE(test_a_disk_with_uncommitted_entries_may_not_lose_them_silently),
        CASE(test_a_disk_may_not_lose_a_vote_before_its_term_has_a_committed_entry),
        CASE(test_a_damaged_disk_does_not_count_as_a_copy),
        CASE(test_undetected_damage_does_not_invalidate_a_commit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

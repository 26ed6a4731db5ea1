#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "oracle/oracle.h"

/* Returns a cluster of `count` voters with IDs from 1. All are running, connected to each other,
 * published and reached by clients. */
static struct oracle_view healthy(size_t count)
{
    struct oracle_view v;
    memset(&v, 0, sizeof(v));
    v.count = count;
    v.pre_vote = true;
    v.newest.index = count;
    v.newest.voter_count = count;
    for (size_t i = 0; i < count; i++) {
        v.newest.voters[i] = i + 1;
        v.open[i] = (UINT64_C(1) << count) - 1;
    }
    for (size_t i = 0; i < count; i++) {
        v.members[i] = (struct oracle_member){.id = i + 1,
                                              .running = true,
                                              .disk_works = true,
                                              .published = true,
                                              .reached = true,
                                              .config = v.newest};
    }
    return v;
}

static void cut(struct oracle_view *v, size_t a, size_t b)
{
    v->open[a] &= ~(UINT64_C(1) << b);
}

static void cut_both(struct oracle_view *v, size_t a, size_t b)
{
    cut(v, a, b);
    cut(v, b, a);
}

static void test_a_healthy_cluster_must_serve(void **state)
{
    (void)state;
    struct oracle_view v = healthy(3);
    struct oracle_answer a = oracle_predict(&v, 0);
    assert_int_equal(a.writes, ORACLE_SOUND);
    assert_int_equal(a.serializable, ORACLE_SOUND);
    assert_int_equal(a.set, 7);
}

static void test_a_member_that_was_added_and_never_started_stalls_two(void **state)
{
    (void)state;
    struct oracle_view v = healthy(2);
    v.members[1] = (struct oracle_member){.id = 0};
    struct oracle_answer a = oracle_predict(&v, 0);
    assert_int_equal(a.writes, ORACLE_NEVER);
    assert_int_equal(a.serializable, ORACLE_SOUND);
}

static void test_member_that_never_started_stalls_two_even_if_its_id_is_known(void **state)
{
    (void)state;
    struct oracle_view v = healthy(2);
    v.members[1] = (struct oracle_member){.id = 2};
    assert_int_equal(oracle_predict(&v, 0).writes, ORACLE_NEVER);
}

static void test_a_joining_member_counts_by_the_configuration_of_the_others(void **state)
{
    (void)state;
    struct oracle_view v = healthy(2);
    v.members[1].published = false;
    v.members[1].fetching = true;
    v.members[1].config.voter_count = 0;
    assert_int_equal(oracle_predict(&v, 0).writes, ORACLE_SOUND);
    /* While the joining member replays its log, its configuration is an old one, in which the other
     * member is the only voter. */
    v.members[1].config = v.newest;
    v.members[1].config.voter_count = 1;
    assert_int_equal(oracle_predict(&v, 0).writes, ORACLE_SOUND);
}

static void test_a_voter_that_nobody_can_tell_of_a_removal_need_not_lead_alone(void **state)
{
    (void)state;
    struct oracle_view v = healthy(2);
    v.newest.index++;
    v.newest.voter_count = 1;
    v.members[1].running = false;
    v.members[0].fetching = true;
    v.members[0].published = false;
    assert_int_equal(oracle_predict(&v, 0).writes, ORACLE_UNSURE);
    v.members[0].config = v.newest;
    assert_int_equal(oracle_predict(&v, 0).writes, ORACLE_SOUND);
}

static void test_restarted_member_that_could_lead_by_an_old_configuration_is_unsure(void **state)
{
    (void)state;
    struct oracle_view v = healthy(2);
    v.members[1].running = false;
    v.members[0].fetching = true;
    v.members[0].published = false;
    v.members[0].config.voter_count = 1;
    assert_int_equal(oracle_predict(&v, 0).writes, ORACLE_UNSURE);
    /* A member that is still replaying its log learns the newest configuration from it before it
     * can campaign. */
    v.members[0].replaying = true;
    struct oracle_answer a = oracle_predict(&v, 0);
    assert_int_equal(a.writes, ORACLE_NEVER);
    assert_int_equal(a.serializable, ORACLE_NEVER);
}

static void test_a_minority_cannot_and_a_majority_must(void **state)
{
    (void)state;
    struct oracle_view v = healthy(3);
    cut_both(&v, 0, 1);
    cut_both(&v, 0, 2);
    /* Clients also reach the member that is cut off, which accepts their writes but cannot commit
     * them. */
    assert_int_equal(oracle_predict(&v, 0).writes, ORACLE_UNSURE);
    v.members[0].reached = false;
    struct oracle_answer a = oracle_predict(&v, 0);
    assert_int_equal(a.writes, ORACLE_SOUND);
    assert_int_equal(a.set, 6);
    cut_both(&v, 1, 2);
    assert_int_equal(oracle_predict(&v, 0).writes, ORACLE_NEVER);
}

static void test_one_way_links_form_no_quorum(void **state)
{
    (void)state;
    struct oracle_view v = healthy(2);
    cut(&v, 0, 1);
    assert_int_equal(oracle_predict(&v, 0).writes, ORACLE_NEVER);
}

static void test_member_that_can_only_send_disturbs_without_pre_vote(void **state)
{
    (void)state;
    struct oracle_view v = healthy(3);
    v.members[2].reached = false;
    cut(&v, 0, 2);
    cut(&v, 1, 2);
    assert_int_equal(oracle_predict(&v, 0).writes, ORACLE_SOUND);
    v.pre_vote = false;
    assert_int_equal(oracle_predict(&v, 0).writes, ORACLE_UNSURE);
}

static void test_two_possible_quorums_are_unsure(void **state)
{
    (void)state;
    struct oracle_view v = healthy(3);
    cut_both(&v, 0, 2);
    /* The quorums {0, 1} and {1, 2} are both connected. The member outside of the present quorum
     * could become the leader of the other one. */
    assert_int_equal(oracle_predict(&v, 0).writes, ORACLE_UNSURE);
}

static void test_broken_disks_and_paused_members_do_not_count(void **state)
{
    (void)state;
    struct oracle_view v = healthy(3);
    v.members[0].running = false;
    v.members[1].disk_works = false;
    assert_int_equal(oracle_predict(&v, 0).writes, ORACLE_NEVER);
}

static void test_a_leader_with_a_broken_disk_may_commit_through_the_others(void **state)
{
    (void)state;
    struct oracle_view v = healthy(3);
    v.members[0].disk_works = false;
    cut_both(&v, 1, 2);
    assert_int_equal(oracle_predict(&v, 0).writes, ORACLE_UNSURE);
    cut(&v, 0, 2);
    assert_int_equal(oracle_predict(&v, 0).writes, ORACLE_NEVER);
}

static void test_stopping_member_is_unsure(void **state)
{
    (void)state;
    struct oracle_view v = healthy(3);
    v.members[2].leaving = true;
    assert_int_equal(oracle_predict(&v, 0).writes, ORACLE_UNSURE);
    v.members[1].running = false;
    assert_int_equal(oracle_predict(&v, 0).writes, ORACLE_UNSURE);
    v.members[2].running = false;
    assert_int_equal(oracle_predict(&v, 0).writes, ORACLE_NEVER);
}

static void test_learner_reached_by_clients_is_unsure(void **state)
{
    (void)state;
    struct oracle_view v = healthy(2);
    for (size_t i = 0; i < 3; i++) {
        struct oracle_config *c = i < 2 ? &v.members[i].config : &v.newest;
        c->voter_count = 1;
        c->learners[0] = 2;
        c->learner_count = 1;
    }
    assert_int_equal(oracle_predict(&v, 0).writes, ORACLE_UNSURE);
    v.members[1].reached = false;
    assert_int_equal(oracle_predict(&v, 0).writes, ORACLE_SOUND);
}

static void test_must_begins_when_the_bound_has_passed(void **state)
{
    (void)state;
    struct mem_pool *pool = mem_pool_new(1 << 20, -1);
    struct oracle_track t;
    oracle_track_init(&t, mem_pool_mem(pool), 100, 0);
    oracle_track_set(&t, 10, ORACLE_SOUND, 1);
    oracle_track_set(&t, 50, ORACLE_UNSURE, 0);
    oracle_track_set(&t, 60, ORACLE_SOUND, 1);
    oracle_track_set(&t, 300, ORACLE_NEVER, 0);
    oracle_track_end(&t, 400);
    assert_int_equal(t.count, 3);
    assert_int_equal(oracle_track_during(&t, 0, 160), ORACLE_MAY);
    assert_int_equal(oracle_track_during(&t, 160, 299), ORACLE_MUST);
    assert_int_equal(oracle_track_during(&t, 200, 301), ORACLE_MAY);
    assert_int_equal(oracle_track_during(&t, 300, 400), ORACLE_CANNOT);
    assert_int_equal(oracle_track_share(&t, ORACLE_MUST, 0, 400), 140);
    assert_int_equal(oracle_track_share(&t, ORACLE_MUST, 250, 400), 50);
    mem_pool_free(pool);
}

/* In such a moment a leader may receive the answer that completes a quorum. */
static void test_state_of_a_single_moment_interrupts_the_one_around_it(void **state)
{
    (void)state;
    struct mem_pool *pool = mem_pool_new(1 << 20, -1);
    struct oracle_track t;
    oracle_track_init(&t, mem_pool_mem(pool), 100, 0);
    oracle_track_set(&t, 10, ORACLE_NEVER, 0);
    oracle_track_set(&t, 50, ORACLE_UNSURE, 0);
    oracle_track_set(&t, 50, ORACLE_NEVER, 0);
    oracle_track_end(&t, 100);
    assert_int_equal(oracle_track_during(&t, 10, 49), ORACLE_CANNOT);
    assert_int_equal(oracle_track_during(&t, 40, 60), ORACLE_MAY);
    assert_int_equal(oracle_track_during(&t, 51, 90), ORACLE_CANNOT);
    mem_pool_free(pool);
}

static void test_bound_restarts_for_another_set_of_members(void **state)
{
    (void)state;
    struct mem_pool *pool = mem_pool_new(1 << 20, -1);
    struct oracle_track t;
    oracle_track_init(&t, mem_pool_mem(pool), 100, 0);
    oracle_track_set(&t, 0, ORACLE_SOUND, 1);
    oracle_track_set(&t, 150, ORACLE_SOUND, 3);
    oracle_track_end(&t, 300);
    assert_int_equal(oracle_track_share(&t, ORACLE_MUST, 0, 300), 100);
    mem_pool_free(pool);
}

static void test_move_keeps_the_bound_but_requests_during_it_may_fail(void **state)
{
    (void)state;
    struct mem_pool *pool = mem_pool_new(1 << 20, -1);
    struct oracle_track t;
    oracle_track_init(&t, mem_pool_mem(pool), 100, 0);
    oracle_track_set(&t, 0, ORACLE_SOUND, 7);
    oracle_track_move(&t, 150, 3);
    oracle_track_set(&t, 150, ORACLE_SOUND, 3);
    oracle_track_end(&t, 300);
    assert_int_equal(oracle_track_share(&t, ORACLE_MUST, 0, 300), 200);
    assert_int_equal(oracle_track_during(&t, 110, 149), ORACLE_MUST);
    assert_int_equal(oracle_track_during(&t, 140, 160), ORACLE_MAY);
    assert_int_equal(oracle_track_during(&t, 151, 200), ORACLE_MUST);
    mem_pool_free(pool);
}

/* Returns the healthy quorums, with one hexadecimal digit for each. */
static uint64_t quorums_of(struct oracle_view v)
{
    struct oracle_quorums quorums;
    uint64_t digits = 0;
    oracle_healthy_quorums(&v, &quorums);
    for (size_t i = 0; i < quorums.count; i++) {
        digits = digits << 4 | quorums.sets[i];
    }
    return digits;
}

/* The first member leads in term 2. */
static struct oracle_view led(size_t count)
{
    struct oracle_view v = healthy(count);
    for (size_t i = 0; i < count; i++) {
        v.members[i].plain = UINT64_MAX;
        v.members[i].term = 2;
        v.members[i].follows = 1;
        v.members[i].contends = i == 0;
    }
    return v;
}

static void test_an_impaired_voter_counts_as_down_until_it_takes_part_in_an_election(void **state)
{
    (void)state;
    struct oracle_view v = led(3);
    assert_int_equal(quorums_of(v), 0x753);
    v.members[2].impaired = true;
    assert_int_equal(quorums_of(v), 0x3);
    v.members[2].term = 3;
    assert_int_equal(quorums_of(v), 0);
    v.open[2] = 4;
    assert_int_equal(quorums_of(v), 0x3);
}

static void test_an_impaired_leader_disturbs_until_it_is_replaced(void **state)
{
    (void)state;
    struct oracle_view v = led(3);
    v.members[0].impaired = true;
    assert_int_equal(quorums_of(v), 0);
    v.members[1].term = 3;
    v.members[1].follows = 0;
    assert_int_equal(quorums_of(v), 0);
    v.members[2].follows = 0;
    assert_int_equal(quorums_of(v), 0x6);
}

static void test_a_faulty_link_only_affects_the_quorums_that_need_it(void **state)
{
    (void)state;
    struct oracle_view v = led(3);
    v.members[0].plain = ~UINT64_C(4);
    assert_int_equal(quorums_of(v), 0x3);
    v.members[0].running = false; /* its heartbeats may still be under way */
    assert_int_equal(quorums_of(v), 0);
    v.members[0].plain = UINT64_MAX;
    assert_int_equal(quorums_of(v), 0x6);
}

static void test_with_polled_roles_a_quorum_needs_the_leader_or_has_to_be_alone(void **state)
{
    (void)state;
    struct oracle_view v = led(3);
    v.hides_campaigns = true;
    v.members[2].impaired = true;
    assert_int_equal(quorums_of(v), 0x3);
    v.members[0].contends = false;
    assert_int_equal(quorums_of(v), 0);
    v.open[2] = 4;
    assert_int_equal(quorums_of(v), 0x3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_voter_that_nobody_can_tell_of_a_removal_need_not_lead_alone),
        cmocka_unit_test(test_an_impaired_voter_counts_as_down_until_it_takes_part_in_an_election),
        cmocka_unit_test(test_an_impaired_leader_disturbs_until_it_is_replaced),
        cmocka_unit_test(test_a_faulty_link_only_affects_the_quorums_that_need_it),
        cmocka_unit_test(test_with_polled_roles_a_quorum_needs_the_leader_or_has_to_be_alone),
        cmocka_unit_test(test_a_healthy_cluster_must_serve),
        cmocka_unit_test(test_a_member_that_was_added_and_never_started_stalls_two),
        cmocka_unit_test(test_member_that_never_started_stalls_two_even_if_its_id_is_known),
        cmocka_unit_test(test_a_joining_member_counts_by_the_configuration_of_the_others),
        cmocka_unit_test(test_restarted_member_that_could_lead_by_an_old_configuration_is_unsure),
        cmocka_unit_test(test_a_minority_cannot_and_a_majority_must),
        cmocka_unit_test(test_one_way_links_form_no_quorum),
        cmocka_unit_test(test_member_that_can_only_send_disturbs_without_pre_vote),
        cmocka_unit_test(test_two_possible_quorums_are_unsure),
        cmocka_unit_test(test_broken_disks_and_paused_members_do_not_count),
        cmocka_unit_test(test_a_leader_with_a_broken_disk_may_commit_through_the_others),
        cmocka_unit_test(test_stopping_member_is_unsure),
        cmocka_unit_test(test_learner_reached_by_clients_is_unsure),
        cmocka_unit_test(test_must_begins_when_the_bound_has_passed),
        cmocka_unit_test(test_move_keeps_the_bound_but_requests_during_it_may_fail),
        cmocka_unit_test(test_bound_restarts_for_another_set_of_members),
        cmocka_unit_test(test_state_of_a_single_moment_interrupts_the_one_around_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

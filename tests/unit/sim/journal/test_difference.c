/* Which differences between two states of a cluster are changes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/duration.h"
#include "journal/difference.h"

static struct mem_pool *pool;
static struct journal *journal;
static struct cluster_state before;
static struct cluster_state after;

static int setup(void **state)
{
    static const struct system system;
    static const struct scenario scenario = {.name = "s", .runbook = true};
    (void)state;
    pool = mem_pool_new(1 << 26, -1);
    journal = journal_new(mem_pool_mem(pool), &system);
    journal->s = &scenario;
    before = after = (struct cluster_state){.is_taken = true, .members = 7, .keys_of = 7};
    after.time_ns = MIN_NS;
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    mem_pool_free(pool);
    return 0;
}

static struct state_fact *add(struct cluster_state *state, enum state_topic topic, size_t member,
                              const char *name, const char *value)
{
    struct state_fact *fact = PUSH(journal, state->facts);
    *fact = (struct state_fact){.topic = topic, .member = member, .name = name, .value = value};
    return fact;
}

static struct difference compare(size_t changes)
{
    qsort(before.facts.items, before.facts.count, sizeof(struct state_fact), state_fact_order);
    qsort(after.facts.items, after.facts.count, sizeof(struct state_fact), state_fact_order);
    const struct difference difference = difference_of(journal, &before, &after);
    assert_int_equal(difference.changes.count, changes);
    return difference;
}

static void test_a_key_that_only_one_member_lacks_is_a_change_of_that_member(void **state)
{
    (void)state;
    add(&before, TOPIC_KEYS, STATE_CLUSTER, "b", "1");
    add(&after, TOPIC_KEYS, STATE_CLUSTER, "a", "new");
    add(&after, TOPIC_KEYS, STATE_CLUSTER, "b", "1");
    add(&after, TOPIC_KEYS, 2, "b", NULL);
    add(&after, TOPIC_KEYS, STATE_CLUSTER, "c", "new");
    const struct state_change *changes = compare(2).changes.items;
    assert_int_equal(changes[0].side_effect, SIDE_NEW_KEYS);
    assert_int_equal(changes[0].count, 2);
    assert_int_equal(changes[1].members, bit(2));
    assert_null(changes[1].after);
    assert_int_equal(difference_of(journal, &after, &after).changes.count, 0);
}

static void test_a_member_that_has_lacked_a_key_has_not_lost_it_again(void **state)
{
    (void)state;
    add(&before, TOPIC_KEYS, STATE_CLUSTER, "a", "1");
    add(&before, TOPIC_KEYS, 1, "a", NULL);
    add(&before, TOPIC_KEYS, STATE_CLUSTER, "of-load", NULL);
    add(&after, TOPIC_KEYS, STATE_CLUSTER, "a", "1");
    add(&after, TOPIC_KEYS, 1, "a", NULL);
    add(&after, TOPIC_KEYS, 2, "a", NULL);
    add(&after, TOPIC_KEYS, STATE_CLUSTER, "of-load", "1");
    assert_int_equal(compare(1).changes.items[0].members, bit(2));
}

static void test_a_key_may_go_only_with_a_lease_that_can_have_expired(void **state)
{
    static const struct {
        const char *name;
        int64_t ttl_s;
    } keys[] = {{"expired", 60}, {"kept-alive", 5}, {"revoked", 61}};
    (void)state;
    for (int i = 0; i < 3; i++) {
        struct state_fact *fact = add(&before, TOPIC_KEYS, STATE_CLUSTER, keys[i].name, "1");
        fact->lease = i + 1;
        fact->lease_ttl_s = keys[i].ttl_s;
    }
    add(&after, TOPIC_REVISION, STATE_CLUSTER, "other", "1");
    *PUSH(journal, after.leases) = 2;
    const struct state_change *changes = compare(2).changes.items;
    assert_string_equal(changes[0].name, "kept-alive");
    assert_string_equal(changes[1].name, "revoked");
}

static void test_a_key_has_to_keep_its_lease(void **state)
{
    static const char *const names[] = {"gained", "kept", "lost", "moved"};
    static const int64_t leases[][2] = {{0, 1}, {1, 1}, {1, 0}, {1, 2}};
    (void)state;
    for (int i = 0; i < 4; i++) {
        add(&before, TOPIC_KEYS, STATE_CLUSTER, names[i], "1")->lease = leases[i][0];
        add(&after, TOPIC_KEYS, STATE_CLUSTER, names[i], "1")->lease = leases[i][1];
    }
    const struct state_change *changes = compare(3).changes.items;
    assert_string_equal(changes[0].after, "1 with a lease");
    assert_string_equal(changes[1].after, "1 without its lease");
    assert_string_equal(changes[2].after, "1 with another lease");
}

static void test_a_wildcard_keeps_only_the_names_that_it_covers(void **state)
{
    (void)state;
    add(&before, TOPIC_CERTIFICATES, 0, "peer", "old")->hosts = "a.example,b.a.example,10.0.0.1";
    add(&after, TOPIC_CERTIFICATES, 0, "peer", "new")->hosts = "10.0.0.1,*.example";
    const struct state_change *change = compare(1).changes.items;
    assert_string_equal(change->lost_hosts, "b.a.example");
    assert_string_equal(change->new_hosts, "*.example");
}

static void test_a_gap_hides_only_its_member(void **state)
{
    (void)state;
    for (size_t member = 0; member < 3; member++) {
        add(&before, TOPIC_VERSIONS, member, "version", "3.4.23");
    }
    add(&after, TOPIC_VERSIONS, 0, "version", "3.5.16");
    add(&after, TOPIC_VERSIONS, 1, "version", "3.5.16");
    *PUSH(journal, after.gaps) = (struct state_gap){TOPIC_VERSIONS, 2, NULL, "n3 does not run"};
    const struct difference difference = compare(1);
    assert_int_equal(difference.changes.items[0].members, 3);
    assert_int_equal(difference.gaps.count, 1);
}

static void test_another_default_is_a_side_effect_only_of_another_version(void **state)
{
    (void)state;
    for (size_t member = 0; member < 2; member++) {
        add(&before, TOPIC_VERSIONS, member, "version", "3.4.23");
        add(&after, TOPIC_VERSIONS, member, "version", member == 0 ? "3.5.16" : "3.4.23");
        add(&before, TOPIC_SETTINGS, member, "enable-grpc-gateway", "true")->is_default = true;
        add(&after, TOPIC_SETTINGS, member, "enable-grpc-gateway", "false")->is_default = true;
    }
    const struct state_change *changes = compare(3).changes.items;
    assert_int_equal(changes[1].side_effect, SIDE_VERSION_DEFAULT);
    assert_int_equal(changes[2].side_effect, SIDE_NONE);
}

static void test_a_new_id_is_a_repair_only_of_a_damaged_member(void **state)
{
    (void)state;
    for (size_t member = 0; member < 2; member++) {
        add(&before, TOPIC_MEMBERS, member, "id", "a");
        add(&after, TOPIC_MEMBERS, member, "id", "b");
    }
    before.damaged = bit(1);
    const struct state_change *changes = compare(2).changes.items;
    assert_int_equal(changes[0].side_effect, SIDE_NONE);
    assert_int_equal(changes[1].side_effect, SIDE_OF_REPAIR);
}

static void test_later_writes_do_not_hide_that_the_revision_went_back(void **state)
{
    (void)state;
    add(&before, TOPIC_REVISION, STATE_CLUSTER, "revision", "20");
    add(&after, TOPIC_REVISION, STATE_CLUSTER, "revision", "50");
    after.began_at = 20;
    assert_int_equal(compare(1).changes.items[0].side_effect, SIDE_RISING_REVISION);
    after.began_at = 19;
    const struct state_change *change = compare(1).changes.items;
    assert_int_equal(change->side_effect, SIDE_NONE);
    assert_string_equal(change->after, "19");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_a_key_that_only_one_member_lacks_is_a_change_of_that_member),
        TEST(test_a_member_that_has_lacked_a_key_has_not_lost_it_again),
        TEST(test_a_key_may_go_only_with_a_lease_that_can_have_expired),
        TEST(test_a_key_has_to_keep_its_lease),
        TEST(test_a_wildcard_keeps_only_the_names_that_it_covers),
        TEST(test_a_gap_hides_only_its_member),
        TEST(test_another_default_is_a_side_effect_only_of_another_version),
        TEST(test_a_new_id_is_a_repair_only_of_a_damaged_member),
        TEST(test_later_writes_do_not_hide_that_the_revision_went_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

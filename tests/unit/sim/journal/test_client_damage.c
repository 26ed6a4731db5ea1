/* What follows a broken invariant of Raft: which failure names the run, and what clients saw. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/duration.h"
#include "journal/accepted.h"
#include "journal/client_damage.h"
#include "journal/halt.h"
#include "journal/rule_results.h"

static struct mem_pool *pool;
static struct engine engine;

static void advance(void)
{
    engine.event++;
    engine.now_ns += SEC_NS;
}

static const struct call *succeed(struct journal *journal)
{
    static const struct call_client client;
    static const struct call_route route = {.client = &client};
    advance();
    struct call *call = PUSH(journal, journal->calls.calls);
    *call = (struct call){.route = &route, .end = CALL_END_OK, .end_ns = engine.now_ns};
    return call;
}

/* In the timeline of the built-in server, a call succeeds, and then an invariant is broken. */
static int setup(void **state)
{
    static const struct system system;
    static const struct scenario scenario = {.name = "s"};
    static const struct invariants_violation violation;
    pool = mem_pool_new(1 << 26, -1);
    struct journal *journal = *state = journal_new(mem_pool_mem(pool), &system);
    journal->s = journal->given = &scenario;
    journal->engine = &engine;
    journal->phase = RUN_TIMELINE;
    succeed(journal);
    advance();
    rule_broken(journal, RULE_DURABLE_TRUE, (struct breach){.violation = &violation});
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    mem_pool_free(pool);
    return 0;
}

static void assert_run(struct journal *journal, enum rule_name rule, enum client_damage damage)
{
    journal_accept_failures(journal);
    const struct run_summary sum = journal_summary(journal);
    assert_string_equal(sum.rule->id, rule_at(rule)->id);
    assert_int_equal(sum.damage, damage);
}

static void test_no_damage_needs_a_response_after_the_violation(void **state)
{
    struct journal *journal = *state;
    assert_true(journal_goes_on(journal));
    assert_run(journal, RULE_DURABLE_TRUE, DAMAGE_UNKNOWN);
    succeed(journal);
    assert_run(journal, RULE_DURABLE_TRUE, DAMAGE_NONE);
}

static void test_no_damage_needs_a_conclusive_check(void **state)
{
    struct journal *journal = *state;
    succeed(journal);
    journal_add_caveat(journal, CAVEAT_ORDER, "", 1);
    assert_run(journal, RULE_DURABLE_TRUE, DAMAGE_UNKNOWN);
}

static void test_no_damage_needs_the_final_consistency_check(void **state)
{
    static const struct scenario unread = {.name = "s", .audit = AUDIT_NONE};
    struct journal *journal = *state;
    journal->s = journal->given = &unread;
    succeed(journal);
    assert_run(journal, RULE_DURABLE_TRUE, DAMAGE_UNKNOWN);
}

static void test_a_later_wrong_response_is_damage_and_counts_beside_a_known_violation(void **state)
{
    struct journal *journal = *state;
    rule_broken(journal, RULE_LOST_WRITE, (struct breach){.call = succeed(journal)});
    assert_run(journal, RULE_DURABLE_TRUE, DAMAGE_SEEN);
    journal->options.known = slice_str("durable/true");
    assert_run(journal, RULE_LOST_WRITE, DAMAGE_SEEN);
}

static void test_only_a_wrong_response_after_the_violation_is_a_follow_up(void **state)
{
    struct journal *journal = *state;
    const struct call *late = succeed(journal);
    struct breach breach = {.call = &journal->calls.calls.items[0]};
    journal->phase = RUN_OVER;
    assert_false(rule_broken(journal, RULE_LOST_WRITE, breach)->is_follow_up);
    breach.earlier = late;
    assert_true(rule_broken(journal, RULE_LOST_WRITE, breach)->is_follow_up);
}

static void test_the_wrong_response_of_another_bug_leaves_the_damage_open(void **state)
{
    static const struct bug bug = {.name = "other"};
    struct journal *journal = *state;
    rule_broken(journal, RULE_WATCH_ORDER, (struct breach){.call = succeed(journal)})->match.bug =
        &bug;
    assert_run(journal, RULE_DURABLE_TRUE, DAMAGE_UNKNOWN);
}

static void test_a_later_abort_is_listed_but_does_not_name_the_run(void **state)
{
    struct journal *journal = *state;
    succeed(journal);
    rule_broken(journal, RULE_NODE_SOUND, (struct breach){.name = "assertion"});
    assert_run(journal, RULE_DURABLE_TRUE, DAMAGE_UNKNOWN);
    assert_int_equal(journal_summary(journal).secondary_count, 1);
}

static void test_a_run_does_not_continue_without_end(void **state)
{
    struct journal *journal = *state;
    succeed(journal);
    journal_limit_broken(journal);
    assert_true(journal_goes_on(journal));
    engine.event += RECORD_EVENTS_MAX / 2;
    journal_limit_broken(journal);
    assert_false(journal_goes_on(journal));
    assert_run(journal, RULE_DURABLE_TRUE, DAMAGE_UNKNOWN);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_no_damage_needs_a_response_after_the_violation),
        TEST(test_no_damage_needs_a_conclusive_check),
        TEST(test_no_damage_needs_the_final_consistency_check),
        TEST(test_a_later_wrong_response_is_damage_and_counts_beside_a_known_violation),
        TEST(test_only_a_wrong_response_after_the_violation_is_a_follow_up),
        TEST(test_the_wrong_response_of_another_bug_leaves_the_damage_open),
        TEST(test_a_later_abort_is_listed_but_does_not_name_the_run),
        TEST(test_a_run_does_not_continue_without_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

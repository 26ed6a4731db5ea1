/* The form of the table of rules, and how its rows are found by name. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "rules/explain.h"
#include "rules/table.h"

static void test_ids_are_unique_and_find_their_own_row(void **state)
{
    struct rule_choice choice;
    (void)state;
    for (size_t i = 0; i < RULE_COUNT; i++) {
        assert_non_null(strchr(rule_at(i)->id, '/'));
        assert_true(rules_choose(rule_at(i)->id, &choice));
        for (size_t k = 0; k < RULE_COUNT; k++) {
            assert_int_equal(choice.rules[k], k == i);
        }
    }
    for (size_t i = EXCUSE_NONE + 1; i < EXCUSE_COUNT; i++) {
        for (size_t k = EXCUSE_NONE + 1; k < i; k++) {
            assert_string_not_equal(excuse_at(i)->id, excuse_at(k)->id);
        }
    }
}

/* Otherwise one line of --known would name two rules. */
static void test_no_id_is_the_fingerprint_of_another_rule(void **state)
{
    (void)state;
    for (size_t i = 0; i < RULE_COUNT; i++) {
        for (size_t k = 0; k < RULE_COUNT; k++) {
            assert_true(i == k || strcmp(rule_at(i)->id, rule_fingerprint(rule_at(k))) != 0);
        }
    }
}

static void test_each_excuse_has_a_rule_and_each_caveat_an_excuse(void **state)
{
    bool printed[CAVEAT_COUNT] = {[CAVEAT_NOT_JUDGED] = true};
    (void)state;
    for (size_t i = EXCUSE_NONE + 1; i < EXCUSE_COUNT; i++) {
        bool listed = false;
        for (size_t k = 0; k < RULE_COUNT; k++) {
            listed |= rule_has_excuse(rule_at(k), i);
        }
        assert_string_equal(listed ? "" : excuse_at(i)->id, "");
        printed[excuse_at(i)->caveat] |= excuse_at(i)->has_caveat;
    }
    for (enum caveat_kind kind = 0; kind < CAVEAT_COUNT; kind++) {
        assert_string_equal(printed[kind] ? "" : caveat_name(kind), "");
    }
}

static void test_texts_fit_into_one_cell_of_the_manual(void **state)
{
    (void)state;
    for (size_t i = 0; i < RULE_COUNT; i++) {
        assert_null(strpbrk(rule_at(i)->law, "|\n"));
        assert_true(rule_at(i)->limit == NULL || strpbrk(rule_at(i)->limit, "|\n") == NULL);
    }
    for (size_t i = EXCUSE_NONE + 1; i < EXCUSE_COUNT; i++) {
        assert_null(strpbrk(excuse_at(i)->reason, "|\n"));
    }
}

static void assert_only(const char *fingerprint, enum rule_name rule)
{
    struct rule_choice choice;
    assert_int_equal(rules_choose_by_fingerprint(fingerprint, &choice), 1);
    assert_true(choice.rules[rule]);
}

static void test_a_fingerprint_finds_the_rules_that_can_give_it(void **state)
{
    struct rule_choice choice;
    (void)state;
    assert_only("lease/late", RULE_LEASE_LATE);
    assert_only("election/one-leader/role", RULE_ONE_LEADER);
    assert_only("oracle/must/writes", RULE_SERVED);
    assert_only("oracle/must/election", RULE_ELECTION_ENDS);
    assert_only("node/assertion/core/raft/tick.c:7: x", RULE_NODE_SOUND);
    assert_only("node/exit", RULE_NODE_EXIT);
    assert_only("expect/key a/b/@1234", RULE_EXPECT_KEY);
    assert_only("expect/role of n1/@1234", RULE_EXPECT_END);
    assert_only("expect/writes/@1234", RULE_EXPECT_DURING);
    assert_only("expect/attempts/@1234", RULE_EXPECT_ATTEMPTS);
    assert_only("expect/elections/@1234", RULE_EXPECT_FIGURE);
    assert_only("step/ctl/line-7", RULE_STEP);
    assert_int_equal(rules_choose_by_fingerprint("step/start/@join", &choice), 2);
    assert_true(rules_choose_by_fingerprint("answer/member", &choice) > 1);
    assert_true(choice.rules[RULE_STRICT_CHECK] && choice.rules[RULE_GRPC]);
    assert_int_equal(rules_choose_by_fingerprint("lease/later", &choice), 0);
    assert_int_equal(rules_choose_by_fingerprint("expect", &choice), 0);
    assert_int_equal(rules_choose_by_fingerprint("", &choice), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_ids_are_unique_and_find_their_own_row),
        cmocka_unit_test(test_no_id_is_the_fingerprint_of_another_rule),
        cmocka_unit_test(test_each_excuse_has_a_rule_and_each_caveat_an_excuse),
        cmocka_unit_test(test_texts_fit_into_one_cell_of_the_manual),
        cmocka_unit_test(test_a_fingerprint_finds_the_rules_that_can_give_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

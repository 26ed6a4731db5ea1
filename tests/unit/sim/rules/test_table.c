/* The form of the table of rules, and how its rows are found by name. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "etcd_bugs/table.h"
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
    for (size_t i = EXEMPTION_NONE + 1; i < EXEMPTION_COUNT; i++) {
        for (size_t k = EXEMPTION_NONE + 1; k < i; k++) {
            assert_string_not_equal(exemption_at(i)->id, exemption_at(k)->id);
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

static void test_each_excuse_has_a_rule_and_each_note_an_excuse(void **state)
{
    /* These come from preconditions, from what was not done or read, from accepted failures, from
     * the real machine, and from the simulated machines of scripts. */
    bool printed[CAVEAT_COUNT] = {
        [CAVEAT_NOT_CHECKED] = true,  [CAVEAT_NOT_DONE] = true,       [CAVEAT_NO_MEMBER] = true,
        [CAVEAT_INSTANT_HEAL] = true, [CAVEAT_ACCEPTED] = true,       [CAVEAT_UNREAD] = true,
        [CAVEAT_STARVED] = true,      [CAVEAT_SWITCH_LOSS] = true,    [CAVEAT_STAND_IN] = true,
        [CAVEAT_UNTESTED] = true,     [CAVEAT_UNCHECKED_CALLS] = true};
    (void)state;
    for (size_t i = EXEMPTION_NONE + 1; i < EXEMPTION_COUNT; i++) {
        bool listed = false;
        for (size_t k = 0; k < RULE_COUNT; k++) {
            listed |= rule_has_exemption(rule_at(k), i);
        }
        assert_string_equal(listed ? "" : exemption_at(i)->id, "");
        printed[exemption_at(i)->caveat] |= exemption_at(i)->has_caveat;
    }
    for (enum caveat_kind kind = 0; kind < CAVEAT_COUNT; kind++) {
        const bool is_note = caveat_class(kind) == CLASS_NOTE;
        assert_string_equal(printed[kind] || !is_note ? "" : caveat_name(kind), "");
    }
}

static void test_texts_fit_into_one_cell_of_the_manual(void **state)
{
    (void)state;
    for (size_t i = 0; i < RULE_COUNT; i++) {
        assert_null(strpbrk(rule_at(i)->law, "|\n"));
        assert_true(rule_at(i)->limit == NULL || strpbrk(rule_at(i)->limit, "|\n") == NULL);
    }
    for (size_t i = EXEMPTION_NONE + 1; i < EXEMPTION_COUNT; i++) {
        assert_null(strpbrk(exemption_at(i)->reason, "|\n"));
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
    assert_only("step/ctl/@put", RULE_STEP);
    assert_int_equal(rules_choose_by_fingerprint("step/start/@join", &choice), 2);
    assert_true(rules_choose_by_fingerprint("answer/member", &choice) > 1);
    assert_true(choice.rules[RULE_STRICT_CHECK] && choice.rules[RULE_GRPC]);
    assert_int_equal(rules_choose_by_fingerprint("lease/later", &choice), 0);
    assert_int_equal(rules_choose_by_fingerprint("expect", &choice), 0);
    assert_int_equal(rules_choose_by_fingerprint("", &choice), 0);
}

static void test_a_bug_affects_each_release_line_until_its_own_fix(void **state)
{
    static const struct {
        const char *version;
        const char *fix;
        const char *bug;
        bool affected;
    } cases[] = {
        {"etcd 3.4.16", "3.4.42", "stale-read", false},
        {"etcd 3.4.41", "3.4.42", "stale-read", true},
        {"etcd 3.4.42", "3.4.42", "stale-read", false},
        {"etcd 3.5.9", "3.5.28", "stale-read", true},
        {"etcd v3.5.13-k3s1", "3.5.28", "stale-read", true},
        {"3.6.8", "3.6.9", "stale-read", true},
        {"etcd 3.7.0", "3.6.9", "stale-read", false},
        {"etcd 3.4.44", "3.5.0", "lock-without-lease", true},
        {"etcd 3.6.14", "3.7.0", "refused-transaction-applied", true},
        {"etcd 3.7.0-rc.1", "3.7.0", "refused-transaction-applied", false},
        {"etcd 3.4.23", "3.6.0", "old-password-works", false},
        {"etcd 3.5.30", "3.6.0", "old-password-works", true},
        {"etcd 3.5.21", NULL, "watch-from-now-gets-old-event", false},
        {"etcd 3.5.22", NULL, "watch-from-now-gets-old-event", true},
        {"etcd 3.10.0", NULL, "watch-from-now-gets-old-event", true},
        {"etcd 3.4.16", "3.4.20", "renewal-after-revocation", true},
        {"etcd 3.6.14", "3.5.3", "renewal-after-revocation", false},
        {"etcd 3.7.1", NULL, "renewal-after-revocation", true},
        {"quorated 3.4.23", NULL, "last-voter-removed", false},
        {NULL, NULL, "last-voter-removed", false},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const char *fix = bug_fix(bug_named(cases[i].bug), cases[i].version);
        assert_int_equal(bug_affects(bug_named(cases[i].bug), cases[i].version), cases[i].affected);
        assert_string_equal(fix != NULL ? fix : "", cases[i].fix != NULL ? cases[i].fix : "");
    }
}

static void test_each_bug_has_its_own_name_and_its_evidence(void **state)
{
    (void)state;
    for (size_t i = 0; i < bug_count(); i++) {
        assert_non_null(bug_at(i)->what);
        assert_non_null(bug_at(i)->evidence);
        assert_false(bug_is_called(bug_at(i), slice_str("0")));
        for (size_t k = 0; k < bug_count(); k++) {
            assert_int_equal(bug_is_called(bug_at(k), slice_str(bug_at(i)->name)), k == i);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_ids_are_unique_and_find_their_own_row),
        cmocka_unit_test(test_no_id_is_the_fingerprint_of_another_rule),
        cmocka_unit_test(test_each_excuse_has_a_rule_and_each_note_an_excuse),
        cmocka_unit_test(test_texts_fit_into_one_cell_of_the_manual),
        cmocka_unit_test(test_a_fingerprint_finds_the_rules_that_can_give_it),
        cmocka_unit_test(test_a_bug_affects_each_release_line_until_its_own_fix),
        cmocka_unit_test(test_each_bug_has_its_own_name_and_its_evidence),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

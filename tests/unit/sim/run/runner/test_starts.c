/* How members start: as learners, with a wrong address, with any flag, and with their whole log. */
#include "support/played.h"

#include "server/flags.h"

static void test_learners_have_joined_at_the_beginning_and_get_no_writes(void **state)
{
    (void)state;
    assert_passes(
        HEAD
        "members: {l1: {learner: true}, a: , b: , c: }\nlearners: [l2]\nleader: c\n"
        "flags: {max-learners: 2}\nload: {rate: 20/s}\nprobe: {put: 100ms}\n"
        "timeline: [{when: joined(all), within: 1ms}, {every: 100ms, ctl: put a b, expect: ok}]\n"
        "until: 2s\n"
        "expect: [{at: end, voters: 3, served: 100%, roles: {l1: learner, l2: learner}}]\n");
}

static void test_listed_learner_can_be_promoted(void **state)
{
    (void)state;
    assert_passes(HEAD "members: 2\nlearners: [n3]\n"
                       "timeline: [{at: 1s, ctl: \"member promote ${n3.id}\", expect: ok}]\n"
                       "until: 2s\nexpect: [{at: end, voters: 3}]\n");
}

static void test_member_with_another_address_than_was_added_exits(void **state)
{
    (void)state;
    assert_passes(HEAD "members: 3\ntimeline:\n"
                       "  - {ctl: \"member add n4 --peer-urls=${n4.peer}\", expect: ok}\n"
                       "  - {start: {member: n4, peer: \"10.0.0.9:2380\"}, as: wrong,\n"
                       "     expect: {exit: 1, log: error validating peerURLs, within: 2s}}\n"
                       "  - {after: wrong + 3s, start: n4}\n"
                       "  - {when: joined(n4), within: 2s}\n"
                       "  - {ctl: member list, via: n4, expect: {contains: \"started, n4\"}}\n");
}

static void test_log_has_lines_below_the_level_of_errors(void **state)
{
    (void)state;
    assert_passes(HEAD "members: 3\ntimeline:\n  - {stop: n1}\n"
                       "  - {start: n1, expect: {log: restarting from the log, within: 1s}}\n");
    assert_ends(HEAD "members: 3\ntimeline:\n  - {stop: n1}\n"
                     "  - {start: n1, expect: {log: no such line, within: 1s}}\n",
                VERDICT_UNMET, "still running");
}

static void test_a_start_and_an_exit_step_both_see_the_exit(void **state)
{
    (void)state;
#define START_AND_EXIT(expect)                                                \
    HEAD "members: 3\ntimeline:\n  - {stop: n1}\n"                            \
         "  - {start: {member: n1, flags: {name: n2}}, expect: " expect "}\n" \
         "  - {exit: n1, within: 2s}\nuntil: 8s\n"
    assert_passes(START_AND_EXIT("{log: another member}"));
    assert_ends(START_AND_EXIT("{log: no such line}"), VERDICT_UNMET, "no such line");
    assert_ends(START_AND_EXIT("ok"), VERDICT_UNMET, "exit 1");
}

static void test_condition_is_checked_from_a_label_on(void **state)
{
    struct fixture f;
    (void)state;
    play(&f, HEAD
         "members: 3\ntimeline:\n  - {at: 1s, pause: follower, for: 2s, as: away}\n"
         "  - {after: away.end + 1s, when: leader != none, within: 1ms, pause: n3, for: 1ms}\n");
    assert_int_equal(journal_time(f.run->journal, f.run->journal->steps[1].fired_ns), 4 * SEC_NS);
    assert_told(&f, "`leader != none` came true");
    teardown(&f);
}

static void test_story_shows_when_a_condition_came_true(void **state)
{
    struct fixture f;
    (void)state;
    play(&f,
         HEAD "members: 3\ntimeline: [{at: 1s, restart: n1}, {when: joined(n1), within: 5s}]\n");
    run_tell(f.run, "test", true, &f.told);
    assert_told(&f, "step     now joined(n1)");
    teardown(&f);
}

/* A new flag of the server is accepted without a change of the language. */
static void test_each_flag_of_the_server_is_taken_or_refused_with_a_reason(void **state)
{
    struct mem_pool *pool = mem_pool_new(1 << 24, -1);
    size_t taken = 0;
    (void)state;
    for (size_t i = 0; server_flag_name(i) != NULL; i++) {
        struct buf text = {.mem = mem_pool_mem(pool)};
        struct buf mistakes = {.mem = text.mem};
        struct scenario *s = NULL;
        size_t count = 0;
        buf_printf(&text, HEAD "members: 1\ntimeline: [{start: {member: n1, flags: {%s: x}}}]\n",
                   server_flag_name(i));
        taken += scenario_parse(buf_slice(&text), "t", &s, &mistakes, &count) == 0;
        assert_true(s != NULL || strstr(buf_cstr(&mistakes), "` cannot be set: ") != NULL);
        scenario_free(s);
    }
    assert_true(taken > 100);
    mem_pool_free(pool);
}

static void test_flags_without_a_prefix_and_a_log_of_its_own(void **state)
{
    (void)state;
    assert_passes(
        HEAD "members: 3\nflags: {--wal-dir: journal, initial-corrupt-check: true, max-wals: 5}\n"
             "timeline:\n  - {ctl: put a b}\n  - {restart: {member: all, by: power-off}}\n"
             "until: 5s\nexpect: [{at: end, keys: {a: b}}]\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_learners_have_joined_at_the_beginning_and_get_no_writes),
        cmocka_unit_test(test_listed_learner_can_be_promoted),
        cmocka_unit_test(test_member_with_another_address_than_was_added_exits),
        cmocka_unit_test(test_log_has_lines_below_the_level_of_errors),
        cmocka_unit_test(test_a_start_and_an_exit_step_both_see_the_exit),
        cmocka_unit_test(test_condition_is_checked_from_a_label_on),
        cmocka_unit_test(test_story_shows_when_a_condition_came_true),
        cmocka_unit_test(test_each_flag_of_the_server_is_taken_or_refused_with_a_reason),
        cmocka_unit_test(test_flags_without_a_prefix_and_a_log_of_its_own),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

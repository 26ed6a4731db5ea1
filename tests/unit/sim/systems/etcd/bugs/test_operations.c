/* The known bugs that fail a start or a promotion. */
#include "journals.h"
#include "responses/known.h"
#include "scenario/command.h"

static void refuses_to_start(const char *words)
{
    journal->members[0].last_lines = words;
    incidents_note_end(journal, 0);
    fails_with(RULE_NODE_EXIT,
               (struct breach){.details = words, .place = "start", .members = bit(0)});
    journal->failures.items->exited = &journal->members[0];
}

KNOWN(listen_url_is_repeated, "repeated-url-stops-start", "3.4.23")
{
    scenario.configuration.options = wrong ? 0 : 1U << OPTION_REPEATED_URLS;
    refuses_to_start("listen tcp 10.0.0.1:2380: bind: address already in use");
}

KNOWN(unix_socket_is_left_by_a_crash, "stale-unix-socket", "3.4.23")
{
    refuses_to_start(wrong ? "listen unix n1:0: bind: permission denied"
                           : "listen unix n1:0: bind: address already in use");
}

KNOWN(member_restarts_during_a_downgrade, "restart-during-downgrade", "3.5.30")
{
    refuses_to_start(
        wrong
            ? "invalid downgrade; server version is lower than determined cluster version"
            : "invalid downgrade; server version is not allowed to join when downgrade is enabled");
}

static void times_out(const char *verb, const char *argument)
{
    static struct ctl_action command;
    command = (struct ctl_action){.text = ""};
    ctl_action_prepend(&command, argument, journal->mem);
    ctl_action_prepend(&command, verb, journal->mem);
    at(S(5));
    fails_with(RULE_STEP, (struct breach){.text = command.text,
                                          .expected = "ok",
                                          .got = "Error: context deadline exceeded",
                                          .command = &command,
                                          .command_error = "context deadline exceeded",
                                          .name = "ctl"});
}

KNOWN(downgrade_gets_no_response, "downgrade-unanswered", "3.5.30")
{
    if (wrong) {
        suffers(1, HOLDS_THREAD, S(10));
    }
    times_out("downgrade", "cancel");
}

KNOWN(only_a_downgrade_command_is_unanswered, "downgrade-unanswered", "3.5.30")
{
    times_out(wrong ? "get" : "downgrade", wrong ? "downgrade cancel" : "cancel");
}

/* Each recogniser of failures also gets the findings of a history, which have no text yet. */
static void test_a_wrong_response_is_no_known_bug_and_crashes_no_recogniser(void **state)
{
    static const char *const versions[] = {"3.4.23", "3.5.30", "3.7.1"};
    static const struct objection objection;
    (void)state;
    for (size_t i = 0; i < sizeof(versions) / sizeof(versions[0]); i++) {
        begin(versions[i]);
        ok(METHOD_PUT, "'key':'YQ=='", 2, "");
        const struct responses_finding finding = {
            .rule = rule_at(RULE_SAME_REVISION), .objection = &objection, .witness = CALL_NONE};
        assert_false(etcd_has_signature(journal, &finding));
        mem_pool_free(pool);
    }
}

/* The forged run lacks the preconditions of these rules. */
static void last_call_fails(enum rule_name rule)
{
    const struct call *call = &journal->calls.calls.items[journal->calls.calls.count - 1];
    fails_with(RULE_REFUSAL, (struct breach){.call = call});
    journal->failures.items->row = rule_at(rule);
}

ISOLATED(follower_forwards_a_promotion_without_the_token, "follower-cannot-promote", "3.5.16")
{
    becomes(wrong ? 0 : 1, OBS_LEADER, wrong ? 0xa : 0xb);
    ok(METHOD_AUTHENTICATE, "'name':'root'", 1, "'token':'t'");
    user = "root";
    ask(METHOD_MEMBER_PROMOTE, "'ID':12");
    at(S(5));
    last_call_fails(RULE_CALL_PROMPT);
}

KNOWN(late_call_ends_when_the_leader_is_unblocked, "late-read-states-block-raft", "3.5.30")
{
    taps_messages();
    becomes(0, OBS_LEADER, 0xa);
    at(S(1));
    ask(METHOD_PUT, "'key':'YQ=='");
    at(now + 900 * MS_NS);
    logs(0, "timed out sending read state", "");
    at(now + (wrong ? S(4) : 200 * MS_NS));
    journal->calls.calls.items[journal->calls.calls.count - 1].end_ns = now;
    last_call_fails(RULE_CALL_PROMPT);
}

static void leader_takes_the_learner(void)
{
    at(now + MS_NS);
    logs(0, "a switched to configuration voters=(10 11) learners=(12)", "");
    at(now + MS_NS);
}

ISOLATED(learner_is_promoted_before_raft_knows_it, "unstarted-learner-promoted", "3.4.23")
{
    becomes(0, OBS_LEADER, 0xa);
    ok(METHOD_MEMBER_ADD, "'isLearner':true", 0, "");
    if (wrong) {
        leader_takes_the_learner();
    }
    ask(METHOD_MEMBER_PROMOTE, "'ID':12");
    if (!wrong) {
        leader_takes_the_learner();
    }
    answer(METHOD_MEMBER_PROMOTE, 0, "");
    last_call_fails(RULE_STRICT_CHECK);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_listen_url_is_repeated),
        cmocka_unit_test(test_unix_socket_is_left_by_a_crash),
        cmocka_unit_test(test_member_restarts_during_a_downgrade),
        cmocka_unit_test(test_downgrade_gets_no_response),
        cmocka_unit_test(test_only_a_downgrade_command_is_unanswered),
        cmocka_unit_test(test_a_wrong_response_is_no_known_bug_and_crashes_no_recogniser),
        cmocka_unit_test(test_follower_forwards_a_promotion_without_the_token),
        cmocka_unit_test(test_late_call_ends_when_the_leader_is_unblocked),
        cmocka_unit_test(test_learner_is_promoted_before_raft_knows_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

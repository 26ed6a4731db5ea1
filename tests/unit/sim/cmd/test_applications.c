/* The rules about applications. tests/simulated/applications has what steps do to their instances.
 */
#include "stored_rules.h"

#include "support/evidence.h"

#define HEAD "version: 2\nscenario: t\nmembers: 1\nuntil: 3s\n"

static void test_an_instance_may_only_end_as_the_file_expects(void **state)
{
    (void)state;
    write_file("t.yaml", HEAD "apps: {job: {exit: 1}}\n");
    assert_int_equal(quorate("run t.yaml --app 'job=exit 1'"), 0);
    assert_int_equal(quorate("run t.yaml --app 'job=printf last; exit 0'"), 7);
    assert_says("job.1 exited by itself, with code 0");
    assert_says("with code 0: last\n");
    note_run();
    BROKEN(RULE_INSTANCE_EXIT);
}

static void test_some_instance_has_to_become_ready(void **state)
{
    struct rule_tally tally = {0};
    (void)state;
    write_file("t.yaml", HEAD "apps: {job: {instances: 2, ready: '^up 1'}}\n");
    assert_int_equal(quorate("run t.yaml --app 'job=echo up $QUORATE_INSTANCE; sleep 9'"), 6);
    assert_says("job.2 was never ready");
    write_file("t.yaml", HEAD "apps: {job: {instances: 2, running: 1, ready: '^up 1'}}\n");
    assert_int_equal(quorate("run t.yaml --json --app 'job=echo up $QUORATE_INSTANCE; sleep 9'"),
                     0);
    assert_says("job.2 was never started");
    tally.exemptions[EXEMPTION_APPLICATION_PARTLY] =
        strstr(output, "application-partly-tested") != NULL;
    evidence_note(&tally);
    EXEMPTED(EXEMPTION_APPLICATION_PARTLY);
    assert_int_equal(quorate("run t.yaml --app 'job=echo down; sleep 9'"), 6);
    assert_says("no instance of job printed a line that matches `ready`");
    note_run();
    BROKEN(RULE_APPLICATION_TESTED);
    BEYOND(EXEMPTION_APPLICATION_PARTLY);
}

static void test_a_run_in_which_no_instance_leads_is_undecided_unless_that_is_expected(void **state)
{
#define LEADS HEAD "apps: {job: {instances: 2, leads: ^leeding}}\n"
    (void)state;
    write_file("t.yaml", LEADS "expect: [{at: end, most-leaders: {job: '<= 1'}}]\n");
    assert_int_equal(quorate("run t.yaml --app 'job=echo leading; sleep 9'"), 6);
    assert_says("no instance of job printed a line that matches `leads`");
    write_file("t.yaml", LEADS "expect: [{at: end, most-leaders: {job: 0}}]\n");
    assert_int_equal(quorate("run t.yaml --app 'job=echo leading; sleep 9'"), 0);
}

#define ALONE "version: 2\nscenario: t\nmembers: []\nuntil: 3s\n"

/* Runs t.yaml with this script as the application `job`. */
static void assert_job(const char *script, int code, const char *text)
{
    write_file("job.sh", script);
    assert_int_equal(quorate("run t.yaml --blame off --app 'job=sh job.sh'"), code);
    assert_says(text);
    note_run();
}

static void test_a_forbidden_line_fails_the_run_whenever_it_comes(void **state)
{
    (void)state;
    write_file("t.yaml", ALONE "apps: {job: {never: [^STALE, Traceback], exit: 0}}\n");
    assert_job("echo not STALE", 0, "verdict: pass");
    assert_job("echo Traceback; echo its cause; sleep 9", 7, "    its cause\n");
    assert_says("application/never/job/Traceback\n");
    assert_job("trap 'printf STALE >&2; exit 0' TERM; sleep 99", 7,
               "application/never/job/STALE\n");
    assert_job("seq 11000; printf '%9000s\\0Traceback' x", 7, "application/never/job/Traceback\n");
    BROKEN(RULE_APPLICATION_NEVER);
}

#define DIES                                                                               \
    "printf 'Exception in thread Thread-1 (beat):\\nTraceback (most recent call last):\\n" \
    "  File \"w.py\", line 4, in beat\\nKeyError: 7\\n'\n"

static void test_a_thread_that_dies_of_an_exception_fails_the_run(void **state)
{
    struct rule_tally tally = {0};
    (void)state;
    write_file("t.yaml", ALONE "apps: {job: {exit: any}}\n");
    write_file("job.sh", DIES "sleep 2; exit 1");
    assert_int_equal(quorate("run t.yaml --json --app 'job=sh job.sh'"), 0);
    tally.exemptions[EXEMPTION_EXIT_AFTER_THREAD] = strstr(output, "exit-after-thread") != NULL;
    evidence_note(&tally);
    EXEMPTED(EXEMPTION_EXIT_AFTER_THREAD);
    assert_job(DIES "exit 0", 7, "application/thread/job/KeyError\n");
    BEYOND(EXEMPTION_EXIT_AFTER_THREAD);
    assert_job(DIES "sleep 9", 7, "a thread of job.1 died of an uncaught exception: KeyError: 7");
    BROKEN(RULE_APPLICATION_THREAD);
    assert_int_equal(quorate("run t.yaml --app 'job=sh job.sh' --known application/thread"), 0);
    assert_job("echo 'Exception in thread \"t\" java.lang.IllegalStateException: x'; sleep 9", 7,
               "application/thread/job/");

    write_file("t.yaml", ALONE "apps: {job: }\ntimeline: [{at: 1s, restart: job}]\n");
    assert_job("stop() {\n" DIES "exit 0; }; trap stop TERM; sleep 9 & wait", 0, "verdict: pass");
    write_file("t.yaml", HEAD);
    write_file("suite.sh", "etcdctl put a 1\n" DIES);
    assert_int_equal(quorate("run t.yaml -- sh suite.sh"), 7);
    assert_says("application/thread/app/KeyError\n");
}

static void test_two_leaders_fail_the_run_unless_an_expectation_allows_them(void **state)
{
#define TWO ALONE "apps: {job: {instances: 2, leads: ^leading}}\n"
    (void)state;
    write_file("t.yaml", TWO);
    assert_job("[ $QUORATE_INSTANCE = 2 ] || echo leading; sleep 9", 0, "verdict: pass");
    assert_job("echo leading; sleep 9", 7, "2 instances of job led at the same time");
    BROKEN(RULE_APPLICATION_LEADERS);
    write_file("t.yaml", TWO "expect: [{at: end, most-leaders: '<= 2'}]\n");
    assert_job("echo leading; sleep 9", 0, "verdict: pass");
}

static void test_each_instance_has_to_print_finally_after_the_faults(void **state)
{
    (void)state;
    write_file("t.yaml", HEAD "settle: 8s\napps: {job: {instances: 2, finally: ^in sync}}\n"
                              "timeline: [{at: 1s, crash: job.2}]\n");
    assert_job("sleep 7; echo in sync; sleep 99", 0, "starts job.2");
    assert_job("sleep 9; echo in sync; sleep 99", 7, "job.2 did not print");
    assert_job("sleep 2; echo in sync; sleep 99", 7, "job.1 did not print");
    BROKEN(RULE_APPLICATION_FINALLY);
}

#define ASSERTION(type, hit, must_hit, condition)                                                \
    "echo '{\"antithesis_assert\": {\"details\": {\"hit\": 42}, \"assert_type\": \"" type "\", " \
    "\"hit\": " #hit ", \"must_hit\": " #must_hit ", \"condition\": " #condition                 \
    ", \"message\": \"one owner\"}}' >$ANTITHESIS_SDK_LOCAL_OUTPUT\n"

static void test_assertions_of_an_sdk_are_judged_by_their_type(void **state)
{
    (void)state;
    write_file("t.yaml", ALONE "apps: {job: {exit: 0}}\n");
    assert_job(ASSERTION("always", true, true, true), 0, "1 of 1 seen");
    assert_job(ASSERTION("always", false, true, false), 6, "not seen: job reaches \"one owner\"");
    assert_job(ASSERTION("sometimes", true, true, false), 6, "not seen: job satisfies");
    assert_job(ASSERTION("sometimes", true, true, true) ASSERTION("sometimes", true, true, false),
               0, "1 of 1 seen");
    assert_job(ASSERTION("reachability", true, true, true), 0, "1 of 1 seen");
    assert_job(ASSERTION("reachability", false, false, false), 0, "verdict: pass");
    assert_job(ASSERTION("reachability", true, false, true), 7, "reached the unreachable");
    assert_job(ASSERTION("always", true, false, false), 7, "application/assertion/job/one-owner\n");
    assert_says("details: {\"hit\": 42}");
    BROKEN(RULE_APPLICATION_ASSERTION);
    assert_job(ASSERTION("seldom", true, true, false), 6, "unknown form");
    assert_job("echo '{' >$ANTITHESIS_SDK_LOCAL_OUTPUT", 6, "not a JSON object");
    BROKEN(RULE_APPLICATION_DECIDED);
}

#define CALL(fields) "echo '{\"client\": \"a\", \"key\": \"x\", " fields "}' >>$QUORATE_HISTORY\n"
#define PUT          "\"op\": \"put\", \"value\": \"1\", \"call\": 1"
#define GET          "\"op\": \"get\", \"call\": 3, \"return\": 4"

static void test_written_calls_are_judged_as_one_history(void **state)
{
    (void)state;
    write_file("t.yaml", ALONE "apps: {job: {exit: 0, history: true}}\n");
    assert_job(CALL(PUT) CALL(GET), 0, "2 calls, 1 completed, 1 unknown");
    assert_job(CALL(PUT) CALL(PUT ", \"return\": 2") CALL(GET), 1, "2 calls, 2 completed");
    BROKEN(RULE_APPLICATION_HISTORY);
    assert_job(CALL(PUT), 6, "no request got a response");
    assert_job(CALL("\"op\": \"add\""), 6, "the history of the applications cannot be checked");
    assert_job("true", 6, "no instance of job wrote a call");
    write_file("t.yaml",
               ALONE "apps: {job: {exit: 0}}\ntimeline: [{clock: {member: job, jump: 1s}}]\n");
    assert_job(CALL(GET), 6, "changed the clock of job.1");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_an_instance_may_only_end_as_the_file_expects),
        cmocka_unit_test(test_some_instance_has_to_become_ready),
        cmocka_unit_test(
            test_a_run_in_which_no_instance_leads_is_undecided_unless_that_is_expected),
        cmocka_unit_test(test_a_forbidden_line_fails_the_run_whenever_it_comes),
        cmocka_unit_test(test_a_thread_that_dies_of_an_exception_fails_the_run),
        cmocka_unit_test(test_two_leaders_fail_the_run_unless_an_expectation_allows_them),
        cmocka_unit_test(test_each_instance_has_to_print_finally_after_the_faults),
        cmocka_unit_test(test_assertions_of_an_sdk_are_judged_by_their_type),
        cmocka_unit_test(test_written_calls_are_judged_as_one_history),
    };
    return cmocka_run_group_tests(tests, enter_folder, leave_folder);
}

/* Applications whose runs have tested too little, and the faults that follow their requests. */
#include "program.h"

#include "support/evidence.h"

#define HEAD "version: 1\nscenario: t\nmembers: 3\nuntil: 6s\n"
#define GET  "quoratectl get a"

/* Applications find quoratectl beside quorate. */
static int run(const char *words)
{
    int code = shell("PATH=$(dirname %s):$PATH %s %s", QUORATE_BIN, QUORATE_BIN, words);
    evidence_note_output(output);
    return code;
}

static void test_an_application_has_to_be_at_work_when_the_first_fault_begins(void **state)
{
    (void)state;
    write_file("t.yaml", HEAD "timeline: [{at: 2s, crash: leader, for: 1s}]\n");
    assert_int_equal(run("run t.yaml -- " GET), 6);
    assert_says("before the first fault at 2.000s");
    BROKEN(RULE_FAULT_MET);
    assert_int_equal(run("run t.yaml -- sh -c '" GET "; sleep 5'"), 6);
    assert_says("last talked to a member at 0.");
    assert_int_equal(run("run t.yaml -- sleep 5"), 6);
    assert_says("had not connected to a member");
    assert_int_equal(run("run t.yaml -- sh -c 'sleep 2; " GET "'"), 0);
    write_file("t.yaml",
               HEAD "apps: {w: {exit: 0}}\ntimeline: [{at: 2s, crash: leader, for: 1s}]\n");
    assert_int_equal(run("run t.yaml --app w='" GET "'"), 6);
    write_file(
        "t.yaml", HEAD
        "apps: {w: {}}\ntimeline: [{exit: w, within: 1s}, {at: 2s, crash: leader, for: 1s}]\n");
    assert_int_equal(run("run t.yaml --app w='" GET "'"), 0);
}

static void test_a_campaign_needs_one_run_in_which_it_meets_a_random_fault(void **state)
{
    (void)state;
    write_file("t.yaml", HEAD "nemesis: {crash: {mean-every: 3s}}\n");
    assert_int_equal(run("run t.yaml -- " GET), 0);
    assert_int_equal(run("campaign t.yaml --seeds 1..3 -- " GET), 6);
    assert_says("no run had\n  t: the application still at work when the first fault begins");
    assert_int_equal(run("campaign t.yaml --seeds 1..2 --shard 1/2 --db 1.db -- " GET), 0);
    assert_int_equal(run("campaign t.yaml --seeds 1..2 --shard 2/2 --db 2.db -- " GET), 0);
    assert_int_equal(run("merge -o all.db 1.db 2.db --verdict"), 6);
}

static void test_a_short_suite_meets_the_faults_that_its_requests_trigger(void **state)
{
    (void)state;
    write_file(
        "fragile.sh",
        "for i in 1 2 3 4 5; do quoratectl --command-timeout=100ms put a $i || exit; done\n");
    write_file("robust.sh",
               "for i in 1 2 3 4 5; do until quoratectl put a $i; do sleep 1; done; done\n");
    assert_int_equal(run("campaign test-suite --seeds 1..4 -- sh fragile.sh"), 7);
    assert_int_equal(run("campaign test-suite --seeds 1..4 -- sh robust.sh"), 0);
}

static void test_a_leader_that_only_computes_is_a_second_leader(void **state)
{
    (void)state;
    write_file("t.yaml", HEAD "apps: {w: {instances: 2, leads: ^leading, yields: ^following}}\n"
                              "expect: [{at: end, most-leaders: {w: 1}}]\n");
    write_file("w.sh", "[ $QUORATE_INSTANCE = 1 ] || sleep 1\necho leading\n"
                       "[ $QUORATE_INSTANCE = 1 ] || echo following\nsleep 99\n");
    assert_int_equal(run("run t.yaml --app w='sh w.sh'"), 7);
    assert_says("w.1 and w.2 led from 1.");
}

static void test_a_thread_that_dies_of_an_exception_is_named(void **state)
{
    (void)state;
    write_file("t.yaml", HEAD "apps: {w: {}}\n");
    write_file("lines", "Exception in thread Thread-1 (beat):\nTraceback (most recent call last):\n"
                        "  File \"w.py\", line 4, in beat\nKeyError: 'TTL'\n");
    assert_int_equal(run("run t.yaml --app w='cat lines; sleep 99'"), 0);
    assert_says("a thread of w.1 died of an uncaught exception: KeyError: 'TTL'");
}

static void test_writes_to_an_isolated_leader_are_no_outage_beside_an_application(void **state)
{
    (void)state;
    write_file("t.yaml",
               "version: 1\nscenario: t\nmembers: 3\napps: {w: {}}\nuntil: 9s\n"
               "nemesis: {partition: {mean-every: 4s, for: 20s, kinds: [burst], hits: members}}\n");
    for (int seed = 1; seed <= 3; seed++) {
        assert_int_equal(shell("%s run t.yaml --seed %d --app w='sleep 99'", QUORATE_BIN, seed), 0);
        assert_null(strstr(output, "no request succeed"));
        assert_null(strstr(output, "no writes at the end"));
        assert_null(strstr(output, "commands waited"));
    }
}

static void test_a_run_that_is_cut_short_blames_no_flag(void **state)
{
    (void)state;
    assert_int_equal(quorate("scenario new failover"), 0);
    for (int events = 300; events <= 1500; events += 200) {
        assert_int_equal(shell("%s run failover.yaml --max-events %d", QUORATE_BIN, events), 8);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_an_application_has_to_be_at_work_when_the_first_fault_begins),
        cmocka_unit_test(test_a_campaign_needs_one_run_in_which_it_meets_a_random_fault),
        cmocka_unit_test(test_a_short_suite_meets_the_faults_that_its_requests_trigger),
        cmocka_unit_test(test_a_leader_that_only_computes_is_a_second_leader),
        cmocka_unit_test(test_a_thread_that_dies_of_an_exception_is_named),
        cmocka_unit_test(test_writes_to_an_isolated_leader_are_no_outage_beside_an_application),
        cmocka_unit_test(test_a_run_that_is_cut_short_blames_no_flag),
    };
    return cmocka_run_group_tests(tests, enter_folder, leave_folder);
}

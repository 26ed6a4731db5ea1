/* Services that a fault has cut off, and suites and loads that the cluster has never served. */
#include "stored_rules.h"

#include "support/evidence.h"

#define HEAD     "version: 2\nscenario: t\nmembers: [n1, n2, n3]\nleader: n2\nboot: quick\n"
#define GET      "quoratectl --command-timeout=1s get a"
#define POLLS    "while sleep 1; do " GET "; done"
#define GIVES_UP "while sleep 1 && " GET "; do :; done; sleep 9999"
#define CRASH    "{at: 4500ms, crash: n1, for: 3s}"
#define WATCH_ONCE \
    "curl -sN $ETCDCTL_ENDPOINTS/v3/watch -d '{\"create_request\": {\"key\": \"YQ==\"}}'"
#define LOGIN \
    "{at: 0s, ctl: \"user add root:pw\"}, {ctl: user grant-role root root}, {ctl: auth enable}"
#define NOT_SERVED "fingerprint: application/recovered/w"

/* Applications find quoratectl beside quorate. Each line break in `output` becomes one blank. */
static int run(const char *words)
{
    const bool is_run = strncmp(words, "run ", strlen("run ")) == 0;
    int code = shell("PATH=$(dirname %s):$PATH %s %s%s", QUORATE_BIN, QUORATE_BIN,
                     is_run ? "run --blame off " : "", words + (is_run ? strlen("run ") : 0));
    note_run();
    char *to = output;
    for (const char *from = output; *from != '\0'; from++) {
        if (strchr(" \n", *from) == NULL || (to > output && to[-1] != ' ')) {
            *to++ = *from == '\n' ? ' ' : *from;
        }
    }
    *to = '\0';
    return code;
}

/* The service `w` knows only n1. */
static void write_scenario(const char *keys, const char *steps, const char *more)
{
    char text[2048];
    assert_in_range(snprintf(text, sizeof(text),
                             HEAD "flags: {heartbeat-interval: 200}\nuntil: 10s\n"
                                  "apps: {w: {endpoints: n1, %s}}\ntimeline: [%s]\n%s",
                             keys, steps, more),
                    1, sizeof(text) - 1);
    write_file("t.yaml", text);
}

static int run_service(const char *script)
{
    write_file("w.sh", script);
    return run("run t.yaml --story --app w='bash w.sh'");
}

static void assert_passes_at_once(const char *script)
{
    assert_int_equal(run_service(script), 0);
    assert_null(strstr(output, "waits for instances"));
}

static void assert_passes_later(const char *script)
{
    assert_int_equal(run_service(script), 0);
    assert_says("waits for instances to recover");
}

static void assert_undecided(const char *script, const char *words)
{
    assert_int_equal(run_service(script), 6);
    assert_says(NOT_SERVED);
    assert_says(words);
    assert_null(strstr(output, "outcome: good"));
}

static void test_a_service_that_falls_silent_is_undecided(void **state)
{
    (void)state;
    write_scenario("", CRASH, "");
    assert_passes_at_once(POLLS);
    assert_undecided(GIVES_UP, "silent since 5.");
    BROKEN(RULE_APPLICATION_RECOVERED);
}

static void test_each_instance_has_to_recover(void **state)
{
    (void)state;
    write_scenario("instances: 2", CRASH, "");
    assert_undecided("[ $QUORATE_INSTANCE = 2 ] || " POLLS "\n" GIVES_UP, "w.2 was not seen");
    assert_null(strstr(output, "w.1 was not seen"));
}

static void test_a_service_that_is_refused_for_ever_gets_no_long_wait(void **state)
{
    (void)state;
    write_scenario("", LOGIN ", " CRASH, "");
    assert_undecided("sleep 1; while " GET " --user=root:pw; do sleep 1; done\n"
                     "while sleep 0.5; do " GET " --user=root:no; done",
                     "it ran for another 20s");
    assert_says("it has not been served since");
}

/* Such an error has no length, and ends with its connection. */
static void test_an_error_in_response_to_http_1_0_is_read(void **state)
{
    (void)state;
    write_scenario("", LOGIN ", " CRASH, "");
    write_file("w.sh", "sleep 1; while " GET " --user=root:pw; do sleep 1; done\n"
                       "while sleep 1; do curl -s0 $ETCDCTL_ENDPOINTS/v3/auth/authenticate "
                       "-d '{\"name\": \"root\", \"password\": \"no\"}'; done");
    assert_int_equal(
        run("run t.yaml --verbose --on sim:etcd --flag bcrypt-cost=4 --app w='bash w.sh'"), 6);
    assert_says(NOT_SERVED);
    assert_null(strstr(output, "could not be read"));
}

/* gRPC's C library also does this by itself when a connection has timed out. */
static void test_a_watch_that_is_canceled_on_a_dead_connection_is_lost(void **state)
{
    (void)state;
    write_scenario("", "{at: 2s, power-off: n1, for: 5s}", "");
    write_file("w.py", "import etcd3, time\n"
                       "client = etcd3.client('10.0.0.1')\n"
                       "watch = client.add_watch_callback('a', print)\n"
                       "time.sleep(3)\n"
                       "client.cancel_watch(watch)\n"
                       "time.sleep(0.01)\n"
                       "client.close()\n"
                       "time.sleep(9999)\n");
    assert_undecided("/usr/bin/python3 w.py", "it has had no watch since");
}

static void test_a_status_does_not_make_up_for_a_failed_read(void **state)
{
    (void)state;
    write_scenario("", "{at: 2500ms, partition: {isolate: n1}, keep: clients, for: 4s}", "");
    assert_undecided("while sleep 1 && " GET "; do :; done\n"
                     "while sleep 30; do quoratectl endpoint status; done",
                     "Range to n1");
}

static void test_a_slow_poller_gets_further_time(void **state)
{
    (void)state;
    write_scenario("", CRASH, "");
    assert_passes_later("sleep 5; while :; do " GET "; sleep 240; done");
    assert_undecided("sleep 5; while :; do " GET "; sleep 700; done", "it ran for another 10m");
    write_scenario("", CRASH, "settle: 12m\n");
    assert_passes_later("sleep 5; while :; do " GET "; sleep 700; done");
}

static void test_an_exit_in_the_further_time_is_no_failure_and_no_recovery(void **state)
{
    (void)state;
    write_scenario("instances: 2", CRASH, "");
    assert_passes_later("[ $QUORATE_INSTANCE = 2 ] && exec sleep 15\n"
                        "while sleep 5; do " GET "; sleep 20; done");
    assert_undecided("sleep 5; " GET "; sleep 20", "silent since");
}

static void test_a_program_that_has_finished_its_calls_needs_no_further_one(void **state)
{
    (void)state;
    write_scenario("", "{at: 2s, pause: w, for: 1s}, " CRASH, "");
    assert_passes_at_once(GET "; " GET "; " GET "; sleep 9999");
    assert_passes_at_once("timeout 1 " WATCH_ONCE "; sleep 9999");
}

static void test_a_pause_cuts_off_a_poller_between_its_calls(void **state)
{
    (void)state;
    write_scenario("", "{at: 4500ms, pause: w, for: 3s}", "");
    assert_passes_at_once(POLLS);
    assert_undecided("while t=$SECONDS; sleep 1; [ $((SECONDS - t)) -lt 3 ]; do " GET "; done\n"
                     "sleep 9999",
                     "it has been silent since 4.500s");
}

static void test_a_lost_watch_has_to_be_replaced(void **state)
{
    (void)state;
    write_scenario("", CRASH, "");
    assert_passes_at_once("while :; do " WATCH_ONCE "; sleep 1; done");
    assert_int_equal(run_service("quoratectl watch a"), 0);
    assert_undecided(WATCH_ONCE "; while sleep 30; do " GET "; done",
                     "it has had no watch since 4.500s, although it still makes calls");
}

static void test_a_watch_is_lost_although_the_program_does_not_notice(void **state)
{
    (void)state;
    write_scenario("", "{at: 4500ms, power-off: n1, for: 1s}", "");
    assert_undecided("while :; do " WATCH_ONCE " --no-keepalive; sleep 1; done",
                     "it has had no watch since 4.500s, and been silent since 4.500s");
    assert_passes_later("while :; do " WATCH_ONCE " --keepalive-time 30; sleep 1; done");
}

static void test_a_watch_that_times_out_during_a_fault_is_lost(void **state)
{
    (void)state;
    write_scenario("", "{at: 2s, partition: {isolate: w}, for: 4s}", "");
    assert_passes_at_once(WATCH_ONCE);
    assert_undecided(WATCH_ONCE " --max-time 5; sleep 9999",
                     "closed the connection during a fault");
}

static void test_a_watch_that_is_canceled_again_and_again_is_no_replacement(void **state)
{
    (void)state;
    write_scenario("", "{ctl: put a 1}, {ctl: put a 2}, {ctl: compaction 3}, " CRASH, "");
    assert_undecided(WATCH_ONCE "; while sleep 1; do timeout 0.5 quoratectl watch a --rev=1; done",
                     "it has had no watch since 4.500s");
}

static void test_finally_replaces_the_rule_and_a_key_turns_it_off(void **state)
{
    (void)state;
    write_scenario("finally: ^ok", CRASH, "");
    assert_passes_at_once("while sleep 1 && " GET "; do :; done; while sleep 1; do echo ok; done");
    write_scenario("recovery-check: false", CRASH, "");
    assert_passes_at_once(GIVES_UP);
}

static void test_a_cluster_that_does_not_recover_cannot_serve_the_service(void **state)
{
    (void)state;
    write_scenario("", "{at: 4500ms, crash: n1}", "settle: none\n");
    assert_int_equal(run_service(POLLS), 0);
    assert_says("w.1 was not seen to recover, but");
    assert_int_equal(run("run t.yaml --json --app w='bash w.sh'"), 0);
    EXEMPTED(EXEMPTION_NO_TIME_TO_RECOVER);
    write_scenario("", "{at: 4500ms, crash: n1}", "");
    assert_passes_later(POLLS);
    assert_undecided(GIVES_UP, "silent since");
    BEYOND(EXEMPTION_NO_TIME_TO_RECOVER);
}

static void test_the_rule_is_unchecked_if_the_calls_cannot_be_read(void **state)
{
    (void)state;
    write_scenario("", CRASH, "");
    assert_passes_at_once("while curl -sf $ETCDCTL_ENDPOINTS/health; do sleep 1; done; sleep 9999");
    assert_says("the calls of an application could not be read");
}

/* Only `campaign --rules` names an exemption that has no warning. */
static void note_exemption(const char *options, enum exemption_name exemption, int code)
{
    char words[256];
    struct rule_tally tally = {0};
    assert_in_range(
        snprintf(words, sizeof(words), "campaign t.yaml --seeds 1..1 --jobs 1 --rules %s", options),
        1, sizeof(words) - 1);
    assert_int_equal(run(words), code);
    assert_in_range(snprintf(words, sizeof(words), " %s 1 ", exemption_at(exemption)->id), 1,
                    sizeof(words) - 1);
    tally.exemptions[exemption] = strstr(output, words) != NULL;
    evidence_note(&tally);
}

static void pass_with_options(const char *options, enum exemption_name exemption)
{
    note_exemption(options, exemption, 0);
}

static void pass_with(const char *command, enum exemption_name exemption)
{
    char options[192];
    assert_in_range(snprintf(options, sizeof(options), "--app w='%s'", command), 1,
                    sizeof(options) - 1);
    pass_with_options(options, exemption);
}

static void test_a_declared_watch_has_to_be_held_and_is_tested_by_its_loss(void **state)
{
    (void)state;
    write_scenario("holds: {watch: a}", "{at: 2s, crash: n3, for: 1s}", "");
    write_file("w.sh", WATCH_ONCE "; sleep 9999");
    pass_with("bash w.sh", EXEMPTION_NEVER_LOST);
    EXEMPTED(EXEMPTION_NEVER_LOST);
    write_scenario("holds: {watch: a}", CRASH, "");
    assert_int_equal(run("run t.yaml --app w='bash w.sh'"), 7);
    assert_says("lost its watch on n1 at 4.500s: ");
    BROKEN(RULE_APPLICATION_HOLDS);
    write_scenario("holds: {watch: a}, exit: 0", CRASH, "");
    assert_int_equal(run_service(WATCH_ONCE "; true"), 6);
    BROKEN(RULE_HOLDS_TESTED);
    BEYOND(EXEMPTION_NEVER_LOST);
}

/* The canary succeeds while the key `a` exists. */
#define WITH_CANARY "--app w='bash w.sh; sleep 9999' --canary 'quoratectl get a | grep a'"

static int run_with_canary(const char *script)
{
    write_file("w.sh", script);
    return run("run t.yaml " WITH_CANARY);
}

#define STARTS_LATE  "sleep 6; until quoratectl put a 1; do sleep 1; done"
#define RANDOM(calm) "nemesis: {partition: {mean-every: 500ms, for: 100ms..200ms}, calm: " calm "}"

static void test_a_canary_has_to_succeed_before_the_faults_and_after_them(void **state)
{
    (void)state;
    write_scenario("", CRASH, "");
    assert_int_equal(run_with_canary("while :; do quoratectl put a 1; sleep 1; done"), 0);
    assert_int_equal(run_with_canary("quoratectl put a 1; " GIVES_UP), 6);
    BROKEN(RULE_APPLICATION_RECOVERED);
    assert_int_equal(run_with_canary("quoratectl put a 1; sleep 9; quoratectl del a"), 7);
    BROKEN(RULE_APPLICATION_CANARY);
    assert_int_equal(run_with_canary(STARTS_LATE), 6);
    assert_says("did not succeed before the faults");
    BROKEN(RULE_CANARY_TESTED);
    BEYOND(EXEMPTION_FAULT_AT_START);
    BEYOND(EXEMPTION_LATE_CANARY);
    write_scenario("", "{at: 0s, lose-request: {from: w, method: Put}}", "");
    pass_with_options(WITH_CANARY, EXEMPTION_FAULT_AT_START);
    EXEMPTED(EXEMPTION_FAULT_AT_START);
    write_scenario("", "", RANDOM("5s"));
    note_exemption(WITH_CANARY, EXEMPTION_LATE_CANARY, 6); /* no other seed has a later fault */
    EXEMPTED(EXEMPTION_LATE_CANARY);
    write_scenario("", "", RANDOM("1s"));
    assert_int_equal(run_with_canary(STARTS_LATE), 0);
    assert_null(strstr(output, "all faults began before"));
}

static void test_a_loss_that_holds_reports_is_no_second_failure(void **state)
{
    (void)state;
    write_scenario("holds: {watch: a}", CRASH, "");
    write_file("w.sh", WATCH_ONCE "; sleep 9999");
    write_file("known", "application/holds/w/watch-a-*\napplication/holds/w/leased-b-*\n");
    pass_with_options("--known known --app w='bash w.sh'", EXEMPTION_FAILED_HOLDS);
    EXEMPTED(EXEMPTION_FAILED_HOLDS);
    write_scenario("holds: {leased: b}", CRASH, "");
    write_file("w.sh",
               "quoratectl put b 1 --lease=$(quoratectl lease grant 2 | cut -d' ' -f2)\n" WATCH_ONCE
               "; sleep 9999");
    assert_int_equal(run("run t.yaml --app w='bash w.sh' --known known"), 6);
    assert_says("it has had no watch");
    BEYOND(EXEMPTION_FAILED_HOLDS);
}

#define KEEPS_A1 "quoratectl watch a1 & "

static void test_a_part_of_a_prefix_may_be_closed_before_a_fault(void **state)
{
    (void)state;
    write_scenario("holds: {watch: a}", "{at: 4s, crash: n3, for: 1s}", "");
    write_file("w.sh", KEEPS_A1 "timeout $1 quoratectl watch a2; wait");
    pass_with("bash w.sh 2", EXEMPTION_WATCH_CLOSED);
    EXEMPTED(EXEMPTION_WATCH_CLOSED);
    assert_int_equal(run("run t.yaml --app w='bash w.sh 6'"), 7);
    BEYOND(EXEMPTION_WATCH_CLOSED);
    /* With a count, the exemption is reported although the last instance does not need it. */
    write_scenario("instances: 2, holds: {watch: {a: 2}}", "{at: 4s, crash: n3, for: 1s}", "");
    write_file("w.sh", KEEPS_A1 "[ $QUORATE_INSTANCE = 1 ] && timeout 2 quoratectl watch a2; wait");
    assert_int_equal(run("run t.yaml --app w='bash w.sh'"), 0);
    assert_says("no longer watches a2");
}

#define RESTORE(name, more)                                                               \
    "{host: vault, ctl: 'snapshot restore b.db --name " name " --data-dir " name ".etcd " \
    "--initial-advertise-peer-urls ${" name ".peer} "                                     \
    "--initial-cluster n1=${n1.peer},n2=${n2.peer},n3=${n3.peer}'}, "                     \
    "{start: {member: " name ", dir: vault, data: " name ".etcd}" more "}, "

/* The watch begins at a revision that the restored cluster reaches again. */
static void test_a_mirror_is_stale_after_a_restore_until_it_reads_again(void **state)
{
    (void)state;
    static const char steps[] =
        "{at: 1s, ctl: snapshot save b.db, host: vault, via: n1}, {at: 2s, ctl: put a 1}, "
        "{at: 3s, crash: all}, " RESTORE("n1", ", expect: {lost: 1}") RESTORE("n2", "")
            RESTORE("n3", "") "{at: 7s, ctl: put b 2}";
    write_file("w.sh", "while sleep 1; do r=$(quoratectl get a -w fields | "
                       "sed -n 's/^\"Revision\" : //p'); "
                       "[ $r ] && quoratectl watch a --rev $((r + 1)); done");
    write_scenario("holds: {mirror: a}, final-outage: true", steps, "");
    pass_with("bash w.sh", EXEMPTION_UNANNOUNCED_RESTORE);
    EXEMPTED(EXEMPTION_UNANNOUNCED_RESTORE);
    write_scenario("holds: {mirror: a}", steps, "");
    assert_int_equal(run("run t.yaml --app w='bash w.sh'"), 6);
    assert_says("a restore has dropped writes");
    BEYOND(EXEMPTION_UNANNOUNCED_RESTORE);
}

static void test_a_restart_has_to_keep_the_number_of_watched_parts(void **state)
{
    (void)state;
    write_scenario("holds: {watch: a}", "{at: 4s, crash: w, for: 1s}", "");
    write_file("w.sh", KEEPS_A1 "mkdir $QUORATE_DIR/once && set a2; quoratectl watch $1");
    pass_with("bash w.sh a3", EXEMPTION_WATCH_RENAMED);
    EXEMPTED(EXEMPTION_WATCH_RENAMED);
    assert_int_equal(run("run t.yaml --app w='bash w.sh b'"), 7);
    assert_says("no watch of a2");
    BEYOND(EXEMPTION_WATCH_RENAMED);
    write_scenario("holds: {watch: a}", "{at: 2s, crash: w, for: 1s}, {at: 5s, crash: w, for: 1s}",
                   "");
    write_file("w.sh",
               "cd $QUORATE_DIR; if mkdir 1; then set a2 a3; elif mkdir 2; then set a2; fi; "
               "for key; do quoratectl watch $key & done; wait");
    assert_int_equal(run("run t.yaml --app w='bash w.sh a4'"), 7);
}

#define LOCK_LEASE "$(quoratectl lease grant 9999 | cut -d' ' -f2)"
#define TRY_LOCK                                                                  \
    "printf 'create(\"a\") = \"0\"\\n\\nput a w --lease=%s\\n\\n\\n' " LOCK_LEASE \
    " | quoratectl txn"

static void test_a_waiter_that_has_won_its_lock_needs_no_watch(void **state)
{
    (void)state;
    write_file("w.sh", "sleep 1; " TRY_LOCK "; " WATCH_ONCE "; sleep 5; " TRY_LOCK "; sleep 9999");
    write_scenario("", "{ctl: put a other}, " CRASH ", {at: 6s, ctl: del a, via: n2}", "");
    pass_with("bash w.sh", EXEMPTION_LOCK_WON);
    EXEMPTED(EXEMPTION_LOCK_WON);
    write_scenario("", "{ctl: put a other}, " CRASH, "");
    assert_int_equal(run("run t.yaml --app w='bash w.sh'"), 6);
    BEYOND(EXEMPTION_LOCK_WON);
}

static void test_only_the_watcher_thread_of_a_closed_client_may_die(void **state)
{
    (void)state;
    write_scenario("", "", "");
    write_file("w.py", "import etcd3, sys, threading, time\n"
                       "client = etcd3.client('10.0.0.1')\n"
                       "client.cancel_watch(client.add_watch_callback('a', print))\n"
                       "time.sleep(1)\n"
                       "client.close()\n"
                       "time.sleep(1)\n"
                       "if sys.argv[1:]: threading.Thread(target=client.get, args=['a']).start()\n"
                       "time.sleep(9999)\n");
    pass_with("/usr/bin/python3 w.py", EXEMPTION_CLOSED_CLIENT);
    EXEMPTED(EXEMPTION_CLOSED_CLIENT);
    assert_int_equal(run("run t.yaml --app w='/usr/bin/python3 w.py goes-on'"), 7);
    assert_says("application/thread/w/ValueError");
    BEYOND(EXEMPTION_CLOSED_CLIENT);
}

/* w.1 watches until n1 crashes, and goes on with calls. w.2 runs $1, and watches from then on. */
#define HANDS_OVER                                                               \
    "if [ $QUORATE_INSTANCE = 1 ]; then echo leading; " WATCH_ONCE "; echo $2\n" \
    "while sleep 60; do " GET "; done; fi\n" GET "; sleep $1; echo leading\n"    \
    "while :; do " WATCH_ONCE "; sleep 1; done"

static void test_a_standby_may_take_a_lost_watch_over(void **state)
{
    (void)state;
    write_file("w.sh", HANDS_OVER);
    write_scenario("instances: 2", CRASH, "");
    pass_with("bash w.sh 8", EXEMPTION_WATCH_HANDED_OVER);
    EXEMPTED(EXEMPTION_WATCH_HANDED_OVER);
    assert_int_equal(run("run t.yaml --app w='bash w.sh 3'"), 6); /* both have had the watch */
    write_scenario("instances: 2", "{at: 500ms, crash: n3, for: 1s}, " CRASH, "");
    assert_int_equal(run("run t.yaml --app w='bash w.sh 1'"), 6); /* w.2 was no standby */
    write_scenario("instances: 2, leads: ^leading, yields: ^following", CRASH, "");
    assert_int_equal(run("run t.yaml --app w='bash w.sh 8 following'"), 0);
    /* w.1 still leads */
    assert_int_equal(run("run t.yaml --verbose --app w='bash w.sh 8' --known application/leaders"),
                     6);
    assert_says(NOT_SERVED);
    BEYOND(EXEMPTION_WATCH_HANDED_OVER);
}

static void test_holds_decides_which_instances_need_a_watch(void **state)
{
    (void)state;
    write_file("w.sh", HANDS_OVER);
    write_scenario("instances: 2, holds: {watch: {a: 1}}", CRASH, "");
    pass_with("bash w.sh 0", EXEMPTION_WATCH_SHARED);
    EXEMPTED(EXEMPTION_WATCH_SHARED);
    write_scenario("instances: 2, holds: {watch: {b: 1}}", CRASH, "");
    /* w.1 loses its watch from a to c, which has more keys than the declared prefix. */
    assert_undecided("[ $QUORATE_INSTANCE = 2 ] && exec quoratectl watch b\n"
                     "curl -sN $ETCDCTL_ENDPOINTS/v3/watch "
                     "-d '{\"create_request\": {\"key\": \"YQ==\", \"range_end\": \"Yw==\"}}'"
                     "; while sleep 30; do " GET "; done",
                     "w.1 was not seen to recover");
    BEYOND(EXEMPTION_WATCH_SHARED);
}

static void test_only_a_recording_without_faults_need_not_meet_one(void **state)
{
    (void)state;
    write_scenario("exit: 0", "", "from: {scenario: s, seed: 1}\n");
    pass_with(GET, EXEMPTION_RECORDED_WITHOUT_FAULTS);
    EXEMPTED(EXEMPTION_RECORDED_WITHOUT_FAULTS);
    write_scenario("exit: 0", CRASH, "from: {scenario: s, seed: 1, fails: run/no-fault-met}\n");
    assert_int_equal(run("run t.yaml --app w='" GET "'"), 6);
    BEYOND(EXEMPTION_RECORDED_WITHOUT_FAULTS);
}

static void test_a_suite_that_skips_its_tests_is_undecided(void **state)
{
    (void)state;
    assert_int_equal(run("run controlled -- " GET), 0);
    assert_int_equal(run("run controlled -- echo 1 skipped"), 6);
    assert_says("the application never connected to a member");
    write_file("t.yaml", HEAD "until: 3s\ntimeline: [" LOGIN "]\n");
    assert_int_equal(run("run t.yaml -- sh -c 'sleep 1; " GET " --user=root:pw'"), 0);
    assert_int_equal(run("run t.yaml -- sh -c 'sleep 1; " GET " || echo 1 skipped'"), 6);
    assert_says("user name is empty");
}

#define ASKS "curl -s $QUORATE_CONTROL -d \"restart: n3\""

static void test_an_application_does_not_make_up_for_a_suite_that_skips_its_tests(void **state)
{
    (void)state;
    write_scenario("", "", "control: true\n");
    assert_int_equal(run("run t.yaml --app w='" POLLS "' -- echo 1 skipped"), 6);
    assert_says("the application never connected to a member");
    assert_int_equal(run("run t.yaml --app w='" POLLS "' -- sh -c '" ASKS
                         "; sleep 9; curl -s ${ETCDCTL_ENDPOINTS%%,*}/v4/kv/range'"),
                     6);
    assert_says("no request of the application succeeded");
}

static void test_a_command_that_tests_an_application_needs_no_member(void **state)
{
    (void)state;
    write_scenario("", "", "control: true\n");
    assert_int_equal(run("run t.yaml --app w='" POLLS "' -- sh -c '" ASKS "'"), 0);
    assert_says("caveat the application never connected to a member");
    assert_int_equal(run("run t.yaml --app w='exec /usr/bin/python3 -m http.server 80' -- "
                         "sh -c 'sleep 2; curl -sI $QUORATE_HOSTS_W'"),
                     0);
    assert_int_equal(run("run controlled -- sh -c '" ASKS "'"), 6);
}

#define GROUPS(second)                        \
    HEAD "until: 9s\ntimeline: [" LOGIN "]\n" \
         "load: [{name: admin, rate: 2/s, user: \"root:pw\"}, {name: other, " second "}]\n"

static void test_each_group_of_a_load_has_to_be_served(void **state)
{
    (void)state;
    write_file("t.yaml", GROUPS("rate: 1/s"));
    assert_int_equal(run("run t.yaml --verbose"), 6);
    assert_says("fingerprint: run/never-served/other");
    assert_says("let the group log in");
    write_file("t.yaml", GROUPS("rate: 1/s, user: \"root:no\""));
    assert_int_equal(run("run t.yaml"), 6);
    assert_says("authentication failed");
    write_file("t.yaml", GROUPS("rate: 1/s") "expect: [{at: end, served: {other: 0%}}]\n");
    assert_int_equal(run("run t.yaml"), 0);
}

static void test_a_refused_group_is_also_undecided_in_version_1(void **state)
{
    (void)state;
    write_file("t.yaml", GROUPS("rate: 1/s"));
    assert_int_equal(shell("sed -i 's/^version: 2/version: 1/' t.yaml"), 0);
    assert_int_equal(run("run t.yaml"), 6);
    assert_says("no request of other succeeded");
}

static void test_a_load_that_logs_in_can_be_recorded(void **state)
{
    (void)state;
    write_file(
        "t.yaml",
        GROUPS("hold: lock, ttl: 3s, user: \"root:pw\"") "expect: [{at: end, losses: {other: 0}, "
                                                         "served: \">= 90%\"}]\n");
    assert_int_equal(run("run t.yaml"), 0);
    assert_int_equal(run("record t.yaml -o r.yaml"), 0);
    assert_int_equal(run("run r.yaml"), 0);
    write_file("t.yaml", GROUPS("user: root"));
    assert_int_equal(run("run t.yaml"), 2);
    assert_says("`user` is NAME:PASSWORD");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_service_that_falls_silent_is_undecided),
        cmocka_unit_test(test_each_instance_has_to_recover),
        cmocka_unit_test(test_a_service_that_is_refused_for_ever_gets_no_long_wait),
        cmocka_unit_test(test_an_error_in_response_to_http_1_0_is_read),
        cmocka_unit_test(test_a_watch_that_is_canceled_on_a_dead_connection_is_lost),
        cmocka_unit_test(test_a_status_does_not_make_up_for_a_failed_read),
        cmocka_unit_test(test_a_slow_poller_gets_further_time),
        cmocka_unit_test(test_an_exit_in_the_further_time_is_no_failure_and_no_recovery),
        cmocka_unit_test(test_a_program_that_has_finished_its_calls_needs_no_further_one),
        cmocka_unit_test(test_a_pause_cuts_off_a_poller_between_its_calls),
        cmocka_unit_test(test_a_lost_watch_has_to_be_replaced),
        cmocka_unit_test(test_a_watch_is_lost_although_the_program_does_not_notice),
        cmocka_unit_test(test_a_watch_that_times_out_during_a_fault_is_lost),
        cmocka_unit_test(test_a_watch_that_is_canceled_again_and_again_is_no_replacement),
        cmocka_unit_test(test_finally_replaces_the_rule_and_a_key_turns_it_off),
        cmocka_unit_test(test_a_cluster_that_does_not_recover_cannot_serve_the_service),
        cmocka_unit_test(test_the_rule_is_unchecked_if_the_calls_cannot_be_read),
        cmocka_unit_test(test_a_declared_watch_has_to_be_held_and_is_tested_by_its_loss),
        cmocka_unit_test(test_a_canary_has_to_succeed_before_the_faults_and_after_them),
        cmocka_unit_test(test_a_loss_that_holds_reports_is_no_second_failure),
        cmocka_unit_test(test_a_part_of_a_prefix_may_be_closed_before_a_fault),
        cmocka_unit_test(test_a_mirror_is_stale_after_a_restore_until_it_reads_again),
        cmocka_unit_test(test_a_restart_has_to_keep_the_number_of_watched_parts),
        cmocka_unit_test(test_a_waiter_that_has_won_its_lock_needs_no_watch),
        cmocka_unit_test(test_only_the_watcher_thread_of_a_closed_client_may_die),
        cmocka_unit_test(test_a_standby_may_take_a_lost_watch_over),
        cmocka_unit_test(test_holds_decides_which_instances_need_a_watch),
        cmocka_unit_test(test_only_a_recording_without_faults_need_not_meet_one),
        cmocka_unit_test(test_a_suite_that_skips_its_tests_is_undecided),
        cmocka_unit_test(test_an_application_does_not_make_up_for_a_suite_that_skips_its_tests),
        cmocka_unit_test(test_a_command_that_tests_an_application_needs_no_member),
        cmocka_unit_test(test_each_group_of_a_load_has_to_be_served),
        cmocka_unit_test(test_a_refused_group_is_also_undecided_in_version_1),
        cmocka_unit_test(test_a_load_that_logs_in_can_be_recorded),
    };
    return cmocka_run_group_tests(tests, enter_folder, leave_folder);
}

/* Which last words the exemptions of an exit accept, and reports of data races. */
#include "journal/runbook.h"
#include "support/changed.h"

#define SHORT           "version: 2\nscenario: t\nmembers: 1\nuntil: 1s\n"

#define STACK(function) "\n\ngoroutine 7 [running]:\ngo.etcd.io/" function "()\n\ta.go:1\n"
#define FATAL(msg, error)                                                                     \
    "{\"level\":\"fatal\",\"msg\":\"" msg "\",\"error\":\"" error "\",\"stacktrace\":\"wal: " \
    "x\"}\n"
#define IO_ERROR FATAL("failed to commit tx", "input/output error")
#define NO_SPACE FATAL("failed to commit tx", "no space left on device")
#define NO_FILE  FATAL("failed to purge wal file", "open /etcd: no such file or directory")
#define CORRUPT  FATAL("discovery failed", "walpb: crc mismatch")
#define PAGES    "panic: freepages: failed to get all reachable pages" STACK("bbolt.(*DB).freepages")
#define STOPPING FATAL("listener failed", "server is stopping")

static struct member_view ended;
static bool expected;
static bool follows_runbook; /* that has just written a file on the member's machine */

static void report_exit(struct engine_event *event)
{
    struct journal *journal = run_of(event)->journal;
    ended.spec = journal->members[0].spec;
    ended.ended_as = ended.ended_as != 0 ? ended.ended_as : journal->members[0].id;
    if (follows_runbook) {
        struct runbook_command *command = PUSH(journal, journal->runbook->commands);
        *PUSH(journal, command->changes) =
            (struct runbook_change){.kind = CHANGE_FILE, .time_ns = journal_now(journal)};
    }
    check_exit(journal, &ended, expected);
}

static void play_exit(struct member_view state, int code, const char *words,
                      const char *fingerprint)
{
    ended = state;
    ended.exit_code = code;
    ended.last_lines = words;
    play_changed(SHORT, MS_NS, report_exit, fingerprint);
}

#define JOINED(...) ((struct member_view){.ever_booted = true, __VA_ARGS__})

static void test_a_fault_excuses_only_the_error_that_reports_it(void **state)
{
    (void)state;
    play_exit(JOINED(.disk_has_failed = true), 1, IO_ERROR, "");
    play_exit(JOINED(.disk_has_failed = true), 1, STOPPING, "node/exit");
    play_exit(JOINED(.disk_has_failed = true), 1,
              "{\"level\":\"error\",\"error\":\"input/output "
              "error\"}\n{\"level\":\"error\",\"msg\":\"x\"}\n",
              "node/exit");
    play_exit(JOINED(.disk_was_full = true), 1, NO_SPACE, "");
    play_exit(JOINED(.disk_was_full = true), 1, CORRUPT, "node/exit");
    play_exit(JOINED(.disk_is_damaged = true), 1, CORRUPT, "");
    play_exit(JOINED(.disk_is_damaged = true, .db_is_damaged = true), 2, PAGES, "");
    play_exit(JOINED(.disk_is_damaged = true), 2, PAGES, "node/exit/freepages");
    play_exit(JOINED(.disk_is_damaged = true), 1, IO_ERROR, "node/exit");
    play_exit(JOINED(.wiped = true), 1, "the log of this member is gone\n", "");
    play_exit(JOINED(.wiped = true), 1,
              "{\"level\":\"error\",\"msg\":\"the log of this member is "
              "gone\"}\n{\"level\":\"error\",\"msg\":\"the member has been permanently removed\"}\n"
              "{\"level\":\"error\",\"msg\":\"request sent was ignored\"}\n",
              "");
    EXEMPTED(EXEMPTION_DATA_REPLACED);
    play_exit(JOINED(.wiped = true), 1, IO_ERROR, "node/exit");
    BEYOND(EXEMPTION_DATA_REPLACED);
    play_exit(JOINED(.lost_directory = true), 1, NO_FILE, "");
    play_exit(JOINED(.lost_directory = true), 1, CORRUPT, "node/exit");
    play_exit(JOINED(.wiped = true), 1, NO_FILE, "node/exit");
}

static void test_a_new_member_may_end_only_for_its_settings_or_a_refusal(void **state)
{
    const struct member_view joining = {.ever_booted = false};
    (void)state;
    play_exit(joining, 1, FATAL("discovery failed", "error validating peerURLs"), "");
    play_exit(joining, 1, CORRUPT, "node/exit");
    play_exit(joining, 1, IO_ERROR, "node/exit");
    play_exit(joining, 1, "", "node/exit/code-1");
}

static void test_no_excuse_and_no_expectation_covers_a_defect(void **state)
{
    static const char *const defects[] = {
        "panic: runtime error: index out of range [3] with length 3" STACK("etcd/wal.Open"),
        IO_ERROR "panic: close of closed channel" STACK("etcd/wal.Close"),
        STOPPING "fatal error: concurrent map writes" STACK("etcd/mvcc.Put"),
        "panic: tocommit(9) is out of range. Was the raft log corrupted?" STACK("raft/v3.commitTo"),
        "core/raft/tick.c:7: tick: assertion failed: !corrupt\n"};
    const struct member_view states[] = {
        {.ever_booted = false},
        JOINED(.wiped = true),
        JOINED(.ended_as = 77),
        JOINED(.disk_has_failed = true, .disk_was_full = true, .disk_is_damaged = true)};
    (void)state;
    for (size_t i = 0; i < sizeof(states) / sizeof(states[0]); i++) {
        for (size_t k = 0; k < sizeof(defects) / sizeof(defects[0]); k++) {
            expected = k % 2 == i % 2;
            play_exit(states[i], 2, defects[k], "node/exit");
        }
        expected = false;
        play_exit(states[i], 2, "panic: unreachable" STACK("etcd/etcdserver.run"),
                  "node/exit/unreachable");
        play_exit(states[i], 0, defects[0], "node/exit/index-out-of-range");
        play_exit(states[i], -11, "", "node/exit/signal-11");
    }
}

#define WRITE                                                                                \
    "Write at 0xc0 by \ngoroutine 19:\n  runtime.mapassign()\n      runtime/map.go:1 +0x0\n" \
    "  go.etcd.io/etcd/server/v3/mvcc.(*store).put()\n      kv.go:7 +0x1\n\n"
#define READ                                                \
    "Read at 0xc0 by goroutine 18:\n{\"level\":\"info\"}\n" \
    "  go.etcd.io/etcd/server/v3/mvcc.(*store).hash.func1()\n      kv.go:9 +0x1\n\n"
#define RACE(accesses)                                  \
    "==================\nWARNING: DATA RACE\n" accesses \
    "Goroutine 19 (running) created at:\n  main.main()\n==================\n"

static void report_races(struct engine_event *event)
{
    races_note_log(run_of(event)->journal, 0, slice_str(RACE(WRITE READ) RACE(READ WRITE)));
}

static void test_a_runbook_explains_only_a_start_that_fails_deliberately(void **state)
{
    const char *lost_log =
        "panic: tocommit(9) is out of range [lastIndex(0)]" STACK("raft/v3.(*raftLog).commitTo");
    (void)state;
    follows_runbook = true;
    play_exit(JOINED(.has_reported = false), 1, IO_ERROR, "");
    EXEMPTED(EXEMPTION_CHANGED_BY_RUNBOOK);
    play_exit(JOINED(.has_reported = true), 1, IO_ERROR, "node/exit");
    BEYOND(EXEMPTION_CHANGED_BY_RUNBOOK);
    play_exit(JOINED(.wiped = true), 2, "panic: runtime error: x" STACK("a.b"), "node/exit");
    play_exit(JOINED(.wiped = true), 2, lost_log, "");
    play_exit(JOINED(.wiped = false), 2, lost_log, "node/exit");
    follows_runbook = false;
    play_exit(JOINED(.wiped = true), 2, lost_log, "node/exit");
}

static void test_a_race_is_named_by_its_two_accesses_in_any_order(void **state)
{
    (void)state;
    play_changed(SHORT, MS_NS, report_races, "node/race/mvcc.store.hash-and-mvcc.store.put");
    BROKEN(RULE_NODE_RACE);
    assert_int_equal(evidence.runs[0].rules[RULE_NODE_RACE].broken, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_fault_excuses_only_the_error_that_reports_it),
        cmocka_unit_test(test_a_new_member_may_end_only_for_its_settings_or_a_refusal),
        cmocka_unit_test(test_no_excuse_and_no_expectation_covers_a_defect),
        cmocka_unit_test(test_a_runbook_explains_only_a_start_that_fails_deliberately),
        cmocka_unit_test(test_a_race_is_named_by_its_two_accesses_in_any_order),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Rules about limits, and about work that no answer shows. Each test plays a correct run, and then
 * the same one in which the checkers see another flag, event, or state of a member. */
#include "support/changed.h"

#include "base/fmt.h"
#include "base/text.h"
#include "checkers/service/impl.h"
#include "pb/rpc.pb-c.h"
#include "scenario/command.h"

#define ONE   "version: 2\nscenario: t\nmembers: [n1]\n"
#define THREE "version: 2\nscenario: t\nmembers: [n1, n2, n3]\nleader: n1\n"
#define PUTS  "load: [{mix: {put: 1}, keys: 2, rate: 20/s, endpoints: [n1]}]\n"

/* Plays the scenario without and with the change. */
static void expect(const char *text, int64_t time_ns, void (*change)(struct engine_event *event),
                   const char *fingerprint)
{
    play_plain(text, "");
    play_changed(text, time_ns, change, fingerprint);
}

/* Limits ----------------------------------------------------------------------------------------*/

static const char *believed;

/* The members keep the value of the first flag with which they were started. */
static void replace_flag(struct engine_event *event)
{
    struct flag *flags = (struct flag *)(uintptr_t)run_of(event)->journal->s->flags.items;
    flags[0].value = believed;
}

static void expect_with_flag(const char *text, const char *value, const char *fingerprint)
{
    believed = value;
    play_changed(text, MS_NS, replace_flag, fingerprint);
}

/* Has one operation on the first level, and two puts of two bytes on the second. */
#define NESTED                                                                            \
    "until: 1s\ntimeline: [{at: 100ms, calls: [{Txn: {success: [{request_txn: {success: " \
    "[{request_put: {key: a, value: b}}, {request_put: {key: c, value: d}}]}}]}}]}]\n"

static void test_requests_beyond_a_limit_do_not_succeed(void **state)
{
    (void)state;
    expect_with_flag(ONE "flags: {max-txn-ops: 9}\n" NESTED, "3", "");
    expect_with_flag(ONE "flags: {max-txn-ops: 9}\n" NESTED, "2", "limit/request");
    BROKEN(RULE_LIMITS);
#define LARGE                                                                                 \
    ONE "flags: {max-request-bytes: 9000}\nuntil: 1s\nload: [{mix: {put: 1}, values: 1000B, " \
        "rate: 5/s}]\n"
    expect_with_flag(LARGE, "1100", "");
    expect_with_flag(LARGE, "1000", "limit/request");
}

static void test_puts_beyond_the_quota_do_not_succeed(void **state)
{
    (void)state;
#define QUOTA ONE "flags: {quota-backend-bytes: 900000}\nsettle: none\n" NESTED
    expect_with_flag(QUOTA, "900000", "");
    expect_with_flag(QUOTA, "516", "limit/quota");
    BROKEN(RULE_QUOTA);
}

static void name_other_member(struct engine_event *event)
{
    struct journal *journal = run_of(event)->journal;
    struct call *call = last_call(journal, METHOD_ALARM);
    Etcdserverpb__AlarmResponse *response = call_response(call, journal->mem);
    response->alarms[0]->memberid = journal->members[0].id;
    replace_answer(journal, call, response);
}

static void name_other_member_in_status(struct engine_event *event)
{
    struct journal *journal = run_of(event)->journal;
    struct call *call = last_call(journal, METHOD_STATUS);
    Etcdserverpb__StatusResponse *response = call_response(call, journal->mem);
    response->errors[0] = pb_string(text_printf(journal->mem, "memberID:%llu alarm:NOSPACE ",
                                                (unsigned long long)journal->members[0].id));
    replace_answer(journal, call, response);
}

static void test_an_alarm_names_the_member_that_lacks_space(void **state)
{
    (void)state;
#define BEYOND_QUOTA                                                                         \
    THREE                                                                                    \
    "flags: {quota-backend-bytes: 9000}\nuntil: 2s\nsettle: none\ntimeline: [{at: 0s, via: " \
    "n2, calls: "                                                                            \
    "[{Put: {key: a}}, {Put: {key: a, value: {bytes: 9000}}}, {Alarm: {}}, {Status: {}}]}]\n"
    expect(BEYOND_QUOTA, SEC_NS, name_other_member, "member/alarm");
    BROKEN(RULE_ALARM_MEMBER);
    play_changed(BEYOND_QUOTA, SEC_NS, name_other_member_in_status, "member/alarm");
}

static void test_an_idle_token_expires(void **state)
{
    (void)state;
#define IDLE                                                                                 \
    ONE "flags: {auth-token-ttl: 60, bcrypt-cost: 4}\nuntil: 12s\nsettle: none\ntimeline:\n" \
        "  - {at: 0s, ctl: 'user add root:pw'}\n  - {ctl: user grant-role root root}\n"      \
        "  - {ctl: auth enable}\n"                                                           \
        "  - {at: 3s, calls: [{Range: {key: a}, user: 'root:pw'}, 5s, "                      \
        "{Range: {key: a}, user: 'root:pw'}]}\n"
    expect_with_flag(IDLE, "5", "");
    expect_with_flag(IDLE, "3", "limit/token");
    BROKEN(RULE_TOKEN_EXPIRES);
}

/* Snapshots and compactions ---------------------------------------------------------------------*/

static void lower_snapshot_count(struct engine_event *event)
{
    run_of(event)->checkers->service->notes[0].upkeep.snapshot_count = 5;
}

static void test_snapshots_are_taken(void **state)
{
    (void)state;
    play_plain(ONE "flags: {snapshot-count: 5}\nuntil: 4s\n" PUTS, "");
    expect(ONE "until: 4s\n" PUTS, 0, lower_snapshot_count, "upkeep/snapshot");
    BROKEN(RULE_SNAPSHOTS);
}

static void test_a_snapshot_leaves_entries_for_followers(void **state)
{
    (void)state;
#define CATCH_UP                                                                           \
    THREE "flags: {experimental-snapshot-catchup-entries: 3, snapshot-count: 10}\nuntil: " \
          "2s\n" PUTS
    expect_with_flag(CATCH_UP, "3", "");
    expect_with_flag(CATCH_UP, "4", "upkeep/log");
    expect_with_flag(CATCH_UP, "2", "upkeep/log");
    BROKEN(RULE_LOG_LENGTH);
}

static struct member_files believed_files;

/* Reports another snapshot in each second. */
static void report_snapshots(struct engine_event *event)
{
    struct run *run = run_of(event);
    struct member_view *m = &run->journal->members[0];
    const struct obs_event taken = {
        .kind = OBS_SNAPSHOT,
        .snapshot = {.what = OBS_SNAPSHOT_TAKEN, .index = m->applied, .first = m->applied}};
    m->files = believed_files;
    checkers_observed(run->checkers, m, &taken);
    if (run->journal->phase == RUN_TIMELINE) {
        engine_set(run->engine, event, journal_now(run->journal) + SEC_NS);
    }
}

static void expect_with_files(size_t snapshots, size_t segments, bool durable,
                              const char *fingerprint)
{
    believed_files = (struct member_files){true, snapshots, segments, durable};
    play_changed(ONE "flags: {wal-segment-bytes: 4096, experimental-snapshot-catchup-entries: "
                     "1}\nuntil: 7s\nload: [{mix: {put: 1}, values: "
                     "1000B, rate: 8/s}]\n",
                 2 * SEC_NS, report_snapshots, fingerprint);
}

static void test_old_files_are_removed(void **state)
{
    (void)state;
    expect_with_files(5, 3, true, "");
    expect_with_files(6, 3, true, "upkeep/old-files");
    expect_with_files(5, 14, true, "upkeep/old-files");
    BROKEN(RULE_OLD_FILES);
}

static void mark_unsynced(struct engine_event *event)
{
    struct step_record *step = &run_of(event)->journal->steps[0];
    assert_int_equal(step->files_synced, 1);
    step->unsynced = "a.db";
}

static void test_files_are_durable_when_they_are_reported(void **state)
{
    (void)state;
    expect_with_files(1, 1, false, "durable/file");
    BROKEN(RULE_FILE_DURABLE);
    expect(ONE "until: 2s\ntimeline: [{at: 0s, ctl: snapshot save a.db}]\n", SEC_NS, mark_unsynced,
           "durable/file");
}

static void (*observe)(struct observer *observer, const struct obs_event *event);

static void observe_without_removal(struct observer *observer, const struct obs_event *e)
{
    struct obs_event copy = *e;
    copy.store.removed = 0;
    observe(observer, &copy);
}

static void hide_removal(struct engine_event *event)
{
    struct observer *observer = &run_of(event)->timeline->members[0].observer;
    observe = observer->event;
    observer->event = observe_without_removal;
}

static void test_compacted_records_are_removed(void **state)
{
    (void)state;
    expect(ONE "until: 4s\n" PUTS "timeline: [{at: 1s, ctl: compaction 5}]\n", 0, hide_removal,
           "upkeep/compaction");
    BROKEN(RULE_COMPACTION_ENDS);
#define COMPACTION(option) \
    ONE "until: 2s\ntimeline: [{at: 0s, ctl: put a 1}, {at: 1s, ctl: compaction 2" option "}]\n"
    play_changed(COMPACTION(""), 0, hide_removal, "");
    expect(COMPACTION(" --physical"), 0, hide_removal, "upkeep/compaction");
}

static void test_a_compaction_may_wait_only_for_the_clients_of_its_member(void **state)
{
    (void)state;
#define UNREAD(n)                                                                     \
    THREE "until: 4s\nsettle: none\n" PUTS "timeline: [{at: 1s, ctl: compaction 5}, " \
          "{at: 1s, link: " n " <-> " n ", clients: true, delay: 1ms, for: 1s}]\n"
    play_changed(UNREAD("n1"), 0, hide_removal, "");
    UNCHECKED(RULE_COMPACTION_ENDS, NEEDS_SOUND_LINKS);
    play_changed(UNREAD("n2"), 0, hide_removal, "upkeep/compaction");
    play_changed(ONE
                 "until: 4s\nsettle: none\n" PUTS
                 "timeline: [{at: 990ms, ctl: get a --from-key}, {at: 1s, ctl: compaction 5}]\n",
                 0, hide_removal, "upkeep/compaction");
}

static void test_the_leader_compacts_after_the_retention(void **state)
{
    (void)state;
    play_plain(ONE "flags: {auto-compaction-retention: 200ms}\nuntil: 4s\n" PUTS, "");
    expect_with_flag(ONE "flags: {auto-compaction-retention: 5s}\nuntil: 4s\n" PUTS, "200ms",
                     "upkeep/retention");
    BROKEN(RULE_AUTO_COMPACTION);
}

/* Open calls ------------------------------------------------------------------------------------*/

static void lengthen_deadline(struct engine_event *event)
{
    last_call(run_of(event)->journal, METHOD_PUT)->left_ms += 500;
}

static void test_a_call_does_not_time_out_early(void **state)
{
    (void)state;
#define WAITING(timeout, more)                                                                 \
    THREE                                                                                      \
    "until: 10s\nsettle: none\ntimeline: [{at: 0s, ctl: put a 1}, {at: 1s, pause: [n2, n3]}, " \
    "{calls: {Put: {key: a}, timeout: " timeout "}, via: n1}" more "]\n"
    expect(WAITING("2s", ""), 9 * SEC_NS, lengthen_deadline, "limit/deadline");
    BROKEN(RULE_PATIENCE);
    play_changed(WAITING("9s", ""), 9 * SEC_NS, lengthen_deadline,
                 ""); /* the member ends it at 7s */
#define JUMP ", {at: 1500ms, clock: {member: n1, forward: 1s}}"
    play_plain(WAITING("2s", JUMP), "");
    EXEMPTED(EXEMPTION_EARLY_TIMEOUT);
    play_changed(WAITING("2s", JUMP), 9 * SEC_NS, lengthen_deadline, "limit/deadline");
    BEYOND(EXEMPTION_EARLY_TIMEOUT);
}

static enum call_method timed_out;

static void time_out_at_once(struct engine_event *event)
{
    struct journal *journal = run_of(event)->journal;
    struct call *call = last_call(journal, timed_out);
    call->end = CALL_END_ERROR;
    call->end_ns = call->sent_ns + 100 * MS_NS;
    call->status = GRPC_UNAVAILABLE;
    call->answer = call_bytes_keep(&journal->calls, slice_str(err_text(ERR_ETCD_TIMEOUT)));
}

static void test_only_a_write_with_a_long_answer_times_out_when_its_member_stops(void **state)
{
    (void)state;
#define STOPPED(at)                                                                    \
    THREE "until: 3s\nsettle: none\ntimeline:\n"                                       \
          "  - {at: 1s, via: n2, calls: [{Put: {key: a}}, {DeleteRange: {key: b}}]}\n" \
          "  - {at: " at ", stop: n2}\n"
    timed_out = METHOD_DELETE_RANGE;
    play_changed(STOPPED("1050ms"), 2 * SEC_NS, time_out_at_once, "");
    EXEMPTED(EXEMPTION_CUT_ANSWER);
    play_changed(STOPPED("1300ms"), 2 * SEC_NS, time_out_at_once, "limit/deadline");
    BEYOND(EXEMPTION_CUT_ANSWER);
    timed_out = METHOD_PUT;
    play_changed(STOPPED("1050ms"), 2 * SEC_NS, time_out_at_once, "limit/deadline");
}

static int64_t applied_wait_ns;

static void time_out_for_applied_index(struct engine_event *event)
{
    struct journal *journal = run_of(event)->journal;
    struct call *call = last_call(journal, METHOD_LEASE_TIME_TO_LIVE);
    call->method = timed_out;
    call->end = CALL_END_ERROR;
    call->end_ns = call->sent_ns + applied_wait_ns;
    call->status = GRPC_UNAVAILABLE;
    call->answer = call_bytes_keep(&journal->calls, slice_str(err_text(ERR_ETCD_TIMEOUT_APPLIED)));
}

static void test_some_calls_wait_one_second_for_the_applied_index(void **state)
{
    (void)state;
#define ASKS_LEASE_WITHOUT_FAULT                                                                 \
    THREE "until: 4s\nsettle: none\ntimeline:\n"                                                 \
          "  - {at: 900ms, via: n1, calls: [{Put: {key: a}}, 200ms, {LeaseTimeToLive: {ID: 7}, " \
          "timeout: 2s}]}\n"
#define ASKS_LEASE ASKS_LEASE_WITHOUT_FAULT "  - {at: 1s, pause: n1}\n"
    applied_wait_ns = SEC_NS;
    timed_out = METHOD_MEMBER_PROMOTE; /* its request has only an ID, too */
    play_changed(ASKS_LEASE, 3500 * MS_NS, time_out_for_applied_index, "");
    EXEMPTED(EXEMPTION_APPLIED_WAIT);
    play_changed(ASKS_LEASE_WITHOUT_FAULT, 3500 * MS_NS, time_out_for_applied_index,
                 "limit/deadline");
    BEYOND(EXEMPTION_APPLIED_WAIT);
    timed_out = METHOD_LEASE_TIME_TO_LIVE;
    play_changed(ASKS_LEASE, 3500 * MS_NS, time_out_for_applied_index, "");
    applied_wait_ns = 900 * MS_NS;
    play_changed(ASKS_LEASE, 3500 * MS_NS, time_out_for_applied_index, "limit/deadline");
}

static void end_watch(struct engine_event *event)
{
    struct journal *journal = run_of(event)->journal;
    last_call(journal, METHOD_WATCH)->end_ns = journal_now(journal);
}

static void test_a_member_frees_the_watches_that_have_ended(void **state)
{
    (void)state;
    expect(ONE "until: 6s\nsettle: none\n" PUTS "timeline: [{at: 0s, ctl: watch b}]\n", 2 * SEC_NS,
           end_watch, "upkeep/calls");
    BROKEN(RULE_CALLS_FREED);
}

/* Watches ---------------------------------------------------------------------------------------*/

static struct call_message *last_message(struct journal *journal)
{
    return &journal->calls.messages.items[last_call(journal, METHOD_WATCH)->last_message];
}

static void replace_message(struct journal *journal, const Etcdserverpb__WatchResponse *response)
{
    struct buf bytes = {.mem = journal->mem};
    pb_pack(&response->base, &bytes);
    last_message(journal)->bytes = call_bytes_keep(&journal->calls, buf_slice(&bytes));
}

static void end_as_compacted(struct engine_event *event)
{
    struct journal *journal = run_of(event)->journal;
    Etcdserverpb__WatchResponse *response =
        call_message_unpack(&journal->calls, last_message(journal), journal->mem);
    response->n_events = 0;
    response->canceled = true;
    response->compact_revision = 3;
    replace_message(journal, response);
    last_message(journal)->at_ns = last_call(journal, METHOD_COMPACT)->end_ns;
    last_message(journal)->order = ++journal->calls.order;
}

static void test_a_compaction_does_not_end_a_watch_that_keeps_up(void **state)
{
    (void)state;
#define OVERTAKEN(start)                                                                        \
    ONE "until: 4s\ntimeline: [{at: 2s, calls: [{Watch: {create_request: {key: b" start "}}}, " \
        "50ms, {Put: {key: a}}, {Put: {key: b}}, {Compact: {revision: 3}}, 1s]}]\n"
    expect(OVERTAKEN(""), 2500 * MS_NS, end_as_compacted, "watch/response");
    play_changed(OVERTAKEN(", start_revision: 2"), 2500 * MS_NS, end_as_compacted, "");
}

static void test_a_large_response_is_divided(void **state)
{
    (void)state;
#define FRAGMENTS(accepted)                                                                        \
    ONE "flags: {max-request-bytes: 400000}\nuntil: 3s\nsettle: none\ntimeline: [{at: 1s, calls: " \
        "["                                                                                        \
        "{Put: {key: a, value: {bytes: 300000}}}, {Put: {key: b, value: {bytes: 300000}}}, "       \
        "{Put: {key: c, value: {bytes: 300000}}}, {Watch: {create_request: {key: a, range_end: "   \
        "d, "                                                                                      \
        "prev_kv: true, fragment: " accepted                                                       \
        "}}}, 50ms, {DeleteRange: {key: a, range_end: d}}, 1s]}]\n"
    expect_with_flag(FRAGMENTS("true"), "400000", "");
    expect_with_flag(FRAGMENTS("true"), "350000", "watch/response");
    expect_with_flag(FRAGMENTS("false"), "350000", "");
}

/* Warnings --------------------------------------------------------------------------------------*/

static enum log_topic warning;
static const char *sites = "";
static bool is_about_unknown_id;

/* n2 warns about n3. */
static void warn(struct engine_event *event)
{
    struct run *run = run_of(event);
    struct observer *observer = &run->timeline->members[1].observer;
    observer->warned(observer, warning, "a warning",
                     run->journal->members[2].id + is_about_unknown_id);
}

static void expect_warning(enum log_topic topic, const char *step, const char *fingerprint)
{
    char scenario[512];
    fmt(scenario, sizeof(scenario), THREE "until: 11s\ntimeline: [{at: 0s, ctl: put a 1}, %s]\n%s",
        step, sites);
    warning = topic;
    play_changed(scenario, 10 * SEC_NS, warn, fingerprint);
}

static void test_a_warning_needs_its_cause(void **state)
{
    (void)state;
    expect_warning(ABOUT_PEER_INACTIVE, "{at: 8s, pause: n3, for: 1s}", "");
    expect_warning(ABOUT_PEER_INACTIVE, "{at: 1s, pause: n3, for: 1s}", "member/warning");
    BROKEN(RULE_WARNING);
    expect_warning(ABOUT_SNAPSHOT_UNUSABLE_AT_BOOT, "{at: 1s, crash: n2, for: 1s}", "");
    expect_warning(ABOUT_SNAPSHOT_UNUSABLE_AT_BOOT, "{at: 1s, crash: n3, for: 1s}",
                   "member/warning");
    expect_warning(ABOUT_TORN_TAIL, "{at: 1s, crash: n2, for: 1s}", "");
    expect_warning(ABOUT_TORN_TAIL, "{at: 1s, crash: n3, for: 1s}", "member/warning");
    expect_warning(ABOUT_MALFORMED_RECORD, "{at: 1s, crash: n2, for: 1s}", "member/warning");
}

static void test_a_link_breaks_only_after_a_recent_cause_or_over_a_long_distance(void **state)
{
    (void)state;
#define UPDATE(at) "{at: " at ", ctl: 'member update ${n1.id} --peer-urls=${n1.peer}'}"
    expect_warning(ABOUT_PEER_INACTIVE, "{at: 4s, link: n2 -> n3, delay: 1ms, for: 600ms}", "");
    expect_warning(ABOUT_PEER_INACTIVE, "{at: 4s, link: n2 -> n3, delay: 1ms, for: 400ms}",
                   "member/warning");
    expect_warning(ABOUT_PEER_INACTIVE, UPDATE("4600ms"), "");
    expect_warning(ABOUT_PEER_INACTIVE, UPDATE("4400ms"), "member/warning");
    sites = "sites: {east: [n1, n2], west: [n3]}\nround-trip: 260ms\n";
    expect_warning(ABOUT_PEER_INACTIVE, "", "");
    sites = "sites: {east: [n1, n2], west: [n3]}\nround-trip: 240ms\n";
    expect_warning(ABOUT_PEER_INACTIVE, "", "member/warning");
    sites = "";
    is_about_unknown_id = true;
    expect_warning(ABOUT_PEER_INACTIVE, UPDATE("1s"), "");
    expect_warning(ABOUT_PEER_INACTIVE, "", "member/warning");
    is_about_unknown_id = false;
}

/* Members ---------------------------------------------------------------------------------------*/

static void pause_secretly(struct engine_event *event)
{
    task_signal(run_of(event)->timeline->members[2].node, SIGNAL_PAUSE);
}

static void test_a_member_without_faults_catches_up(void **state)
{
    (void)state;
#define LAGGING THREE "until: 9s\nload: [{mix: {put: 1}, keys: 2, rate: 2/s, endpoints: [n1]}]\n"
    play_plain(LAGGING "timeline: [{at: 1s, pause: n3}]\n", "");
    play_changed(LAGGING, SEC_NS, pause_secretly, "member/catches-up");
    BROKEN(RULE_CATCHES_UP);
    /* The fault of the link explains the warnings about n3. */
#define NAMED "settle: none\ndns: {n3.test: n3}\ntimeline: [{at: 0s, link: n2 -> n3, loss: 1%}]\n"
    play_changed(LAGGING NAMED, SEC_NS, pause_secretly, "");
    UNCHECKED(RULE_CATCHES_UP, NEEDS_ADDRESSES);
}

/* The limit is 4.1 s, and ten election timeouts more from the end of the fault. */
static void test_a_member_waits_longer_only_for_a_snapshot_after_a_fault(void **state)
{
    (void)state;
#define AFTER_FAULT(count, until)                                                                 \
    THREE "flags: {snapshot-count: " count "}\nsettle: none\nuntil: " until "\n"                  \
          "load: [{mix: {put: 1}, keys: 2, rate: 5/s, endpoints: [n1]}]\ntimeline: [{at: 500ms, " \
          "pause: n3, for: 100ms}]\n"
    play_changed(AFTER_FAULT("5", "14500ms"), SEC_NS, pause_secretly, "");
    EXEMPTED(EXEMPTION_SNAPSHOT_WAIT);
    play_changed(AFTER_FAULT("5", "15s"), SEC_NS, pause_secretly, "member/catches-up");
    BEYOND(EXEMPTION_SNAPSHOT_WAIT);
    play_changed(AFTER_FAULT("1000", "6s"), SEC_NS, pause_secretly, "member/catches-up");
}

static void ask_for_promotion(struct engine_event *event)
{
    struct journal *journal = run_of(event)->journal;
    struct call *call = last_call(journal, METHOD_MEMBER_ADD);
    Etcdserverpb__MemberAddResponse *response = call_response(call, journal->mem);
    Etcdserverpb__MemberAddRequest *request = call_request(call, journal->mem);
    struct buf bytes = {.mem = journal->mem};
    request->autopromote = response->member->autopromote = true;
    pb_pack(&request->base, &bytes);
    call->request = call_bytes_keep(&journal->calls, buf_slice(&bytes));
    for (size_t i = 0; i < response->n_members; i++) {
        response->members[i]->autopromote = response->members[i]->islearner;
    }
    replace_answer(journal, call, response);
}

static void test_a_learner_that_waits_for_it_is_promoted(void **state)
{
    (void)state;
    expect(ONE "audit: none\nuntil: 8s\ntimeline: [{at: 0s, ctl: 'member add n2 --learner "
               "--peer-urls=${n2.peer}'}, {at: 500ms, start: n2}]\n",
           SEC_NS, ask_for_promotion, "config/promoted");
    BROKEN(RULE_PROMOTED);
}

static void stop_without_signal(struct engine_event *event)
{
    struct run *run = run_of(event);
    run->journal->members[0].stopping = true;
    checkers_changed(run->checkers);
}

static void test_a_leader_hands_over_before_it_stops(void **state)
{
    (void)state;
#define WRITTEN THREE "until: 5s\ntimeline: [{at: 0s, ctl: put a 1}"
    play_plain(WRITTEN ", {at: 3s, stop: n1}]\n", "");
    play_changed(WRITTEN "]\n", 3 * SEC_NS, stop_without_signal, "member/hands-over");
    BROKEN(RULE_HANDS_OVER);
}

static const char *last_words; /* NULL: the process ends without an error */

/* Reports an end of n3. */
static void report_exit(struct engine_event *event)
{
    const struct member *m = &run_of(event)->timeline->members[2];
    struct member_view ended = *m->view;
    ended.ended_as = ended.id;
    ended.exit_code = last_words != NULL;
    ended.last_lines = last_words != NULL ? last_words : "";
    member_note_end(m, &ended);
    check_exit(run_of(event)->journal, &ended, false);
}

static void test_only_a_removed_member_ends_without_an_error(void **state)
{
    (void)state;
    play_changed(WRITTEN ", {at: 1s, ctl: 'member remove ${n3.id}'}]\n", 4 * SEC_NS, report_exit,
                 "");
    play_changed(WRITTEN "]\n", 4 * SEC_NS, report_exit, "node/exit/not-removed");
    BEYOND(EXEMPTION_REMOVAL_UNKNOWN);
    play_changed(
        WRITTEN
        ", {at: 1s, crash: all}, {start: {member: n3, flags: {force-new-cluster: true}}}]\n",
        4 * SEC_NS, report_exit, "");
    EXEMPTED(EXEMPTION_REMOVAL_UNKNOWN);
}

static void report_exit_with_empty_log(struct engine_event *event)
{
    struct member_view *view = run_of(event)->timeline->members[2].view;
    const index_t last = view->last;
    view->last = 0;
    report_exit(event);
    view->last = last;
}

static void test_a_recovered_cluster_may_reject_only_a_member_with_an_empty_log(void **state)
{
    static const char *const errors[] = {
        "the cluster was restored from a backup, and this member was not\n",
        "the cluster was restored from a backup, and does not list this member\n"};
    (void)state;
#define FORCED_FROM(member)                                    \
    WRITTEN ", {at: 1s, crash: all}, {start: {member: " member \
            ", flags: {force-new-cluster: true}}}]\n"
    for (size_t i = 0; i < COUNT(errors); i++) {
        last_words = errors[i];
        play_changed(FORCED_FROM("n1"), 4 * SEC_NS, report_exit_with_empty_log, "");
        EXEMPTED(EXEMPTION_LEFT_OUT_OF_RECOVERY);
        play_changed(FORCED_FROM("n1"), 4 * SEC_NS, report_exit, "node/exit");
        BEYOND(EXEMPTION_LEFT_OUT_OF_RECOVERY);
        play_changed(WRITTEN ", {at: 1s, ctl: 'member remove ${n3.id}'}]\n", 4 * SEC_NS,
                     report_exit_with_empty_log, "node/exit");
    }
    /* The cluster that is forced from n3 does list it. */
    play_changed(FORCED_FROM("n3"), 4 * SEC_NS, report_exit_with_empty_log, "node/exit");
    last_words = "cannot write the log: input/output error\n";
    play_changed(FORCED_FROM("n1"), 4 * SEC_NS, report_exit_with_empty_log, "node/exit");
    last_words = NULL;
}

static void test_a_disk_that_was_full_explains_only_an_error_about_space(void **state)
{
    (void)state;
#define WAS_FULL(more)                                   \
    THREE "flags: {snapshot-count: 5}\nuntil: 4s\n" PUTS \
          "timeline: [{at: 1s, disk: {member: n3, full: 1KiB}, for: 1s}" more "]\n"
    last_words = "cannot write the log: no space left on device\n";
    play_changed(WAS_FULL(""), 3 * SEC_NS, report_exit, "");
    EXEMPTED(EXEMPTION_DISK_FAULT);
    play_changed(WAS_FULL(", {at: 2100ms, restart: n3}"), 3 * SEC_NS, report_exit, "node/exit");
    last_words = "cannot write the log: input/output error\n";
    play_changed(WAS_FULL(""), 3 * SEC_NS, report_exit, "node/exit");
    BEYOND(EXEMPTION_DISK_FAULT);
    last_words = NULL;
}

/* The client library ----------------------------------------------------------------------------*/

static void fail_last_read(struct engine_event *event)
{
    struct journal *journal = run_of(event)->journal;
    struct call *call = last_call(journal, METHOD_RANGE);
    call->end = CALL_END_ERROR;
    call->failed = true;
    call->status = GRPC_UNAVAILABLE;
    call->answer = call_bytes_keep(&journal->calls, slice_str(err_text(ERR_ETCD_TIMEOUT)));
}

static void fail_last_read_of_command(struct engine_event *event)
{
    assert_true(last_call(run_of(event)->journal, METHOD_RANGE)->own_endpoints);
    fail_last_read(event);
}

static void fail_last_bare_read(struct engine_event *event)
{
    assert_true(last_call(run_of(event)->journal, METHOD_RANGE)->bare);
    fail_last_read(event);
}

static void test_only_calls_without_the_library_need_no_repetition(void **state)
{
    (void)state;
#define READING(kind) ONE "until: 6s\nload: [{mix: {" kind ": 1}, rate: 10/s}]\n"
    play_changed(READING("random-command"), 5 * SEC_NS, fail_last_read_of_command,
                 "client/retries");
    play_changed(READING("random-gateway"), 5 * SEC_NS, fail_last_bare_read, "");
}

/* Gives the first step the file `believed`, and makes the second one look drawn. */
static void rename_backup(struct engine_event *event)
{
    const struct journal *journal = run_of(event)->journal;
    struct step *steps = journal->s->steps;
    steps[0].action.ctl.words[2].parts[0].text = believed;
    assert_null(ctl_action_parse(&steps[0].action.ctl, journal->mem));
    steps[1].drawn = true;
}

static void test_a_drawn_command_can_read_a_backup_that_was_saved(void **state)
{
    (void)state;
#define BACKUP \
    ONE "until: 2s\ntimeline: [{at: 0s, ctl: snapshot save a.db}, {ctl: snapshot status b.db}]\n"
    believed = "b.db";
    play_changed(BACKUP, SEC_NS, rename_backup, "client/command");
    believed = "c.db";
    play_changed(BACKUP, SEC_NS, rename_backup, "");
}

static void repeat_token(struct engine_event *event)
{
    struct journal *journal = run_of(event)->journal;
    struct call *call = last_call(journal, METHOD_RANGE);
    assert_int_not_equal(call->previous, CALL_NONE);
    call->route = journal->calls.calls.items[call->previous].route;
}

static void test_the_client_library_overcomes_errors(void **state)
{
    (void)state;
    expect(ONE "until: 2s\ntimeline: [{at: 0s, ctl: get a}]\n", SEC_NS, fail_last_read,
           "client/retries");
    BROKEN(RULE_RETRIES);
    char expiring[] = IDLE;
    memcpy(strstr(expiring, "ttl: 60"), "ttl:  1", 7);
    expect(expiring, 11 * SEC_NS, repeat_token, "client/retries");
}

static void test_a_rule_that_lacks_a_precondition_is_named(void **state)
{
    (void)state;
    play_plain(CATCH_UP "timeline: [{at: 0s, disk: {member: n2, slow: 5ms}}]\n", "");
    UNCHECKED(RULE_LOG_LENGTH, NEEDS_SOUND_DISK);
    UNCHECKED(RULE_SNAPSHOTS, NEEDS_SOUND_DISK);
    UNCHECKED(RULE_OLD_FILES, NEEDS_SOUND_DISK);
    play_plain(ONE "until: 2s\ntimeline: [{at: 0s, ctl: put a 1, host: other}]\n", "");
    UNCHECKED(RULE_CALLS_FREED, NEEDS_SOUND_LINKS);
    play_plain(
        ONE
        "flags: {auto-compaction-mode: revision, auto-compaction-retention: 5}\nuntil: 1s\n" PUTS,
        "");
    UNCHECKED(RULE_AUTO_COMPACTION, NEEDS_USUAL_FLAGS);
    expect_with_flag(IDLE "  - {at: 1s, clock: {member: n1, offset: 1s}}\n", "3", "");
    UNCHECKED(RULE_TOKEN_EXPIRES, NEEDS_SOUND_CLOCKS);
    play_plain(WRITTEN ", {at: 3s, stop: n1}]\ndns: {n3.test: n3}\n", "");
    UNCHECKED(RULE_HANDS_OVER, NEEDS_ADDRESSES);
}

/* Shows the forced member n1 as a poll would. */
static void poll_forced(struct engine_event *event)
{
    struct run *run = run_of(event);
    struct epoch *epoch = &run->journal->epochs.items[1];
    epoch->polled = true;
    epoch->first = 2;
    run->checkers->service->notes[0].dir.epoch = 0;
    run->journal->members[0].config.learner_count = 1;
    checkers_changed(run->checkers);
    epoch->polled = false;
}

static void test_a_polled_forced_member_has_only_those_that_were_added_since(void **state)
{
    (void)state;
#define FORCED                                                                                  \
    WRITTEN ", {at: 1s, crash: all}, {start: {member: n1, flags: {force-new-cluster: true}}}, " \
            "{at: 3s, ctl: 'member add n4 --learner --peer-urls=${n4.peer}', via: n1}]\n"
    play_changed(FORCED, 4 * SEC_NS, poll_forced, "");
    play_changed(FORCED, 2 * SEC_NS, poll_forced, "config/forced-alone");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_requests_beyond_a_limit_do_not_succeed),
        cmocka_unit_test(test_puts_beyond_the_quota_do_not_succeed),
        cmocka_unit_test(test_an_alarm_names_the_member_that_lacks_space),
        cmocka_unit_test(test_an_idle_token_expires),
        cmocka_unit_test(test_snapshots_are_taken),
        cmocka_unit_test(test_old_files_are_removed),
        cmocka_unit_test(test_files_are_durable_when_they_are_reported),
        cmocka_unit_test(test_compacted_records_are_removed),
        cmocka_unit_test(test_a_compaction_may_wait_only_for_the_clients_of_its_member),
        cmocka_unit_test(test_the_leader_compacts_after_the_retention),
        cmocka_unit_test(test_a_snapshot_leaves_entries_for_followers),
        cmocka_unit_test(test_a_call_does_not_time_out_early),
        cmocka_unit_test(test_some_calls_wait_one_second_for_the_applied_index),
        cmocka_unit_test(test_only_a_write_with_a_long_answer_times_out_when_its_member_stops),
        cmocka_unit_test(test_a_member_frees_the_watches_that_have_ended),
        cmocka_unit_test(test_a_compaction_does_not_end_a_watch_that_keeps_up),
        cmocka_unit_test(test_a_large_response_is_divided),
        cmocka_unit_test(test_a_warning_needs_its_cause),
        cmocka_unit_test(test_a_link_breaks_only_after_a_recent_cause_or_over_a_long_distance),
        cmocka_unit_test(test_a_member_without_faults_catches_up),
        cmocka_unit_test(test_a_member_waits_longer_only_for_a_snapshot_after_a_fault),
        cmocka_unit_test(test_a_learner_that_waits_for_it_is_promoted),
        cmocka_unit_test(test_a_leader_hands_over_before_it_stops),
        cmocka_unit_test(test_only_a_removed_member_ends_without_an_error),
        cmocka_unit_test(test_a_recovered_cluster_may_reject_only_a_member_with_an_empty_log),
        cmocka_unit_test(test_a_disk_that_was_full_explains_only_an_error_about_space),
        cmocka_unit_test(test_only_calls_without_the_library_need_no_repetition),
        cmocka_unit_test(test_a_drawn_command_can_read_a_backup_that_was_saved),
        cmocka_unit_test(test_the_client_library_overcomes_errors),
        cmocka_unit_test(test_a_rule_that_lacks_a_precondition_is_named),
        cmocka_unit_test(test_a_polled_forced_member_has_only_those_that_were_added_since),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* The known bugs of etcd by which one member waits for something, as its stack shows. */
#include "journals.h"

static void is_sampled_in(size_t member, const char *stack)
{
    *PUSH(journal, journal->audit.stacks) =
        (struct stack_sample){.time_ns = now, .member = member, .text = stack};
}

static const char *joiner_stack; /* NULL: as on real processes */
static int64_t pause_ns;
static int64_t outage_ns;

/* n2 is added, and starts at 1 s. n3 is paused from 0 s on. */
static void joins_beside_a_pause(void)
{
    journal->newest = (struct oracle_config){.voter_count = 4};
    journal->oracle.timeouts.election_ns = S(1);
    journal->oracle.bound_ns = S(4);
    journal->members[1].added = true;
    suffers(2, PAUSES_MEMBER, pause_ns);
    at(S(1));
    logs(1, "opened backend db", "");
    at(S(6));
    if (joiner_stack != NULL) {
        is_sampled_in(1, joiner_stack);
    }
    at(outage_ns);
    fails(RULE_SERVED, "");
}

static const char *bug_of_joiner(const char *version, const char *stack, int64_t paused_until_ns,
                                 int64_t until_ns)
{
    joiner_stack = stack;
    pause_ns = paused_until_ns;
    outage_ns = until_ns;
    const struct bug *bug = match_of(joins_beside_a_pause, version).bug;
    return bug != NULL ? bug->name : "new";
}

#define ASKS_VERSION "getVersion called by isCompatibleWithCluster"

static void test_a_joiner_waits_for_a_version_only_while_the_peer_is_paused(void **state)
{
    (void)state;
    const char *old = "etcd 3.5.30";
    assert_string_equal(bug_of_joiner(old, ASKS_VERSION, NEVER_NS, S(10)),
                        "join-waits-for-version");
    assert_string_equal(bug_of_joiner(old, ASKS_VERSION, NEVER_NS, S(60)),
                        "join-waits-for-version");
    assert_string_equal(bug_of_joiner(old, NULL, NEVER_NS, S(60)), "join-waits-for-version");
    assert_string_equal(bug_of_joiner(old, ASKS_VERSION, S(50), S(60)), "new");
    assert_string_equal(bug_of_joiner(old, "wal.Create", NEVER_NS, S(60)), "new");
}

static void test_a_paused_peer_delays_a_newer_joiner_by_two_requests(void **state)
{
    (void)state;
    const char *new = "etcd 3.7.1";
    assert_string_equal(bug_of_joiner(new, ASKS_VERSION, NEVER_NS, S(39)), "second-voter-waits");
    assert_string_equal(bug_of_joiner(new, ASKS_VERSION, NEVER_NS, S(42)), "new");
    assert_string_equal(bug_of_joiner(new, ASKS_VERSION, S(2), S(39)), "new");
}

KNOWN(added_voter_still_asks_after_a_disk_fault, "second-voter-waits", "3.7.1")
{
    journal->oracle.bound_ns = S(1);
    journal->members[1].added = true;
    logs(1, "opened backend db", "");
    suffers(1, STRAINS_DISK, wrong ? S(3) : S(1));
    at(S(3));
    is_sampled_in(1, "getDowngradeEnabled");
    fails(RULE_SERVED, "");
}

#define LOCKED_OUT "openSnapshotBackend\n1 sleeping: bbolt.flock"

/* n1 installs a snapshot from 1 s on. */
static void installs(bool is_defragmented)
{
    logs(0, "defragmenting", "");
    if (!is_defragmented) {
        logs(0, "defragmented", "");
    }
    at(S(1));
    logs(0, "applying snapshot", "");
    at(S(3));
}

KNOWN(only_a_defragmentation_locks_the_installation_out, "defragment-overwrites-snapshot", "3.4.23")
{
    installs(!wrong);
    is_sampled_in(0, LOCKED_OUT);
    fails_with(RULE_SERVED, (struct breach){.text = "", .members = bit(0)});
}

KNOWN(installation_that_hangs_elsewhere_is_new, "defragment-overwrites-snapshot", "3.4.23")
{
    installs(true);
    is_sampled_in(0, wrong ? "applySnapshot" : LOCKED_OUT);
    fails_with(RULE_SERVED, (struct breach){.text = "", .members = bit(0)});
}

KNOWN(locked_out_member_explains_an_outage_only_if_it_is_needed, "defragment-overwrites-snapshot",
      "3.4.23")
{
    PUSH(journal, journal->configs)->config =
        (struct oracle_config){.voters = {0xa, 0xb, 0xc}, .voter_count = wrong ? 3 : 2};
    installs(true);
    is_sampled_in(0, LOCKED_OUT);
    fails(RULE_SERVED, "");
}

KNOWN(overwritten_database_lacks_the_next_snapshot, "defragment-overwrites-snapshot", "3.4.23")
{
    taps_messages();
    installs(!wrong);
    logs(0, "applied snapshot", "");
    fails_with(RULE_SNAPSHOT_COVERED,
               (struct breach){.text = "", .place = "snapshot", .members = bit(0)});
    journal_add_deferred(journal);
}

/* A request of 2 s ago gets its response at this time, or its client gives up. */
static void waits_until(int64_t time_ns, bool is_served)
{
    at(time_ns);
    struct op *op = PUSH(journal, journal->ops);
    *op = (struct op){.client = "c",
                      .outcome = is_served ? LOAD_OK : LOAD_UNKNOWN,
                      .call_ns = now - S(2),
                      .return_ns = now};
    fails_with(RULE_SERVED, (struct breach){.op = op});
}

KNOWN(ended_initial_checks_explain_only_a_request_that_is_then_served, "initial-check-waits",
      "3.7.1")
{
    journal->oracle.bound_ns = S(1);
    for (size_t i = 0; i < 2; i++) {
        logs(i, "restarting local member", "");
        logs(i, "starting initial corruption check", "");
    }
    at(S(5));
    for (size_t i = 0; i < 2; i++) {
        logs(i, "initial corruption checking passed; no corruption", "");
        logs(i, "published local member to cluster through raft", "");
    }
    waits_until(S(5) + 200 * MS_NS, !wrong);
}

KNOWN(outage_ends_when_the_removed_voter_returns, "one-of-two-removed", "3.5.30")
{
    journal->oracle.bound_ns = S(1);
    PUSH(journal, journal->configs)->config =
        (struct oracle_config){.voters = {0xa, 0xb}, .voter_count = 2};
    suffers(1, PAUSES_MEMBER, S(2));
    ok(METHOD_MEMBER_REMOVE, "'ID':10", 0, "");
    at(S(1));
    incidents_note_end(journal, 0);
    at(S(19));
    starts(0);
    waits_until(wrong ? S(21) : S(19) + 200 * MS_NS, true);
}

KNOWN(removal_explains_no_outage_of_a_later_configuration, "one-of-two-removed", "3.5.30")
{
    PUSH(journal, journal->configs)->config =
        (struct oracle_config){.voters = {0xa, 0xb}, .voter_count = 2};
    ok(METHOD_MEMBER_REMOVE, "'ID':10", 0, "");
    logs(1, "removed member", ",\"removed-remote-peer-id\":\"a\"");
    at(S(1));
    incidents_note_end(journal, 0);
    restarts(1);
    *PUSH(journal, journal->configs) =
        (struct config_change){.time_ns = S(2),
                               .member = 1,
                               .config = {.voters = {wrong ? 0xc : 0xa, 0xb}, .voter_count = 2}};
    at(S(20));
    fails(RULE_SETTLE, "");
}

static void removed_member_stays(const char *stack, int64_t exit_ns)
{
    journal->oracle.bound_ns = S(1);
    at(S(2));
    is_sampled_in(1, stack);
    fails_with(RULE_REMOVED_ENDS, (struct breach){.text = "",
                                                  .members = bit(0) | bit(1),
                                                  .origin = {.from_ns = S(1), .culprit = "n2"}});
    journal_add_deferred(journal);
    at(exit_ns);
    incidents_note_end(journal, 1);
}

KNOWN(removed_member_waits_only_for_its_requests, "removed-member-exits-late", "3.4.23")
{
    removed_member_stays(wrong ? "schedule.(*fifo).Stop" : "rafthttp.(*pipeline).stop", S(6));
}

KNOWN(removed_member_waits_only_for_the_read_timeout, "removed-member-exits-late", "3.4.23")
{
    removed_member_stays("rafthttp.(*pipeline).stop", wrong ? S(8) : S(6));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_joiner_waits_for_a_version_only_while_the_peer_is_paused),
        cmocka_unit_test(test_a_paused_peer_delays_a_newer_joiner_by_two_requests),
        cmocka_unit_test(test_added_voter_still_asks_after_a_disk_fault),
        cmocka_unit_test(test_only_a_defragmentation_locks_the_installation_out),
        cmocka_unit_test(test_installation_that_hangs_elsewhere_is_new),
        cmocka_unit_test(test_locked_out_member_explains_an_outage_only_if_it_is_needed),
        cmocka_unit_test(test_overwritten_database_lacks_the_next_snapshot),
        cmocka_unit_test(test_ended_initial_checks_explain_only_a_request_that_is_then_served),
        cmocka_unit_test(test_outage_ends_when_the_removed_voter_returns),
        cmocka_unit_test(test_removal_explains_no_outage_of_a_later_configuration),
        cmocka_unit_test(test_removed_member_waits_only_for_its_requests),
        cmocka_unit_test(test_removed_member_waits_only_for_the_read_timeout),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

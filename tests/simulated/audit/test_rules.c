/* The rules that are checked on etcd from the outside. In each scenario the rule has cases and
 * holds on the etcd in PATH, and fails once one function of etcd is broken. */
#define _DEFAULT_SOURCE
#include "on_etcd.h"

#include "base/macros.h"

#define ONE    HEAD "members: [n1]\nsettle: none\n"
#define THREE  HEAD "members: [n1, n2, n3]\nleader: n1\nsettle: none\n"
#define SERVER "etcdserver.(*EtcdServer)."
#define PUTS   "{calls: [{Put: {key: a, value: x}, times: 30}]}"
#define ADD    "member add n4 --learner --peer-urls=${n4.peer}"
#define USERS                                               \
    "{ctl: 'user add root:pw'}, {ctl: 'user add ann:pw'}, " \
    "{calls: [{LeaseGrant: {ID: 7, TTL: 99}}, {Put: {key: a, lease: 7}}]}, {ctl: auth enable}"
#define FILLS(bytes)                                                                           \
    ONE "flags: {quota-backend-bytes: 65536}\ntimeline: [{calls: [&put {Put: {key: a, value: " \
        "{bytes: " #bytes                                                                      \
        "}}}, 1s, *put, 1s, *put, 1s, *put, 1s, *put, {Alarm: {}}, 1s, {Alarm: {}}]}]\n"
#define SNAPSHOTS ONE "flags: {snapshot-count: 5, max-snapshots: 2}\n"
#define COMPACTS  ONE "timeline: [" PUTS ", {ctl: compact 20}]\nuntil: 4s\n"
#define LOCKS                                                                                     \
    ONE "timeline: [{at: 2s, calls: [{LeaseGrant: {ID: 1, TTL: 99}}, "                            \
        "{LeaseGrant: {ID: 2, TTL: 99}}, {Lock: {name: m, lease: 1}, wait: false}, "              \
        "500ms, {Lock: {name: m, lease: 2}, timeout: 2s}, {Put: {key: a}}, 2s, {Put: {key: a}}, " \
        "{Range: {key: m, range_end: n}}]}]\nuntil: 9s\n"
#define COLD \
    HEAD "members: [n1, n2, n3]\nboot: cold\nsettle: none\nflags: {heartbeat-interval: 50}\n"
#define RESTARTS                                                                                \
    ONE "load: [{mix: {put: 1}, rate: 5/s}]\ntimeline: [{at: 1s, crash: n1, for: 1s}]\nuntil: " \
        "9s\n"
#define WATCHES THREE "load: [{hold: watch, require-leader: true, endpoints: [n3]}]\n"

static const struct example {
    enum rule_name rule;
    const char *scenario;
    const char *function; /* NULL: only the unchanged etcd is run */
    enum breakage how;
} examples[] = {
    /* Calls and streams */
    {RULE_CALL_PROMPT, ONE "timeline: [{at: 1s, ctl: role list}]\nuntil: 7s\n", SERVER "RoleList",
     FUNCTION_HANGS},
    {RULE_CALL_LOCAL, ONE "timeline: [{at: 1s, ctl: lease list}]\nuntil: 7s\n",
     SERVER "LeaseLeases", FUNCTION_HANGS},
    {RULE_CALL_TIMEOUT,
     THREE
     "timeline: [{crash: [n2, n3]}, {ctl: put a 1 --command-timeout 9s, via: n1}]\nuntil: 10s\n",
     SERVER "parseProposeCtxErr", FUNCTION_HANGS},
    {RULE_WATCH_SILENT,
     ONE "timeline: [" PUTS
         ", {calls: [{Watch: {create_request: {key: a, start_revision: 2}}}, 4s]}]\n",
     "mvcc.(*watchableStore).syncWatchers", FUNCTION_DOES_NOTHING},
    {RULE_WATCH_SILENT,
     ONE "timeline: [{calls: [{Watch: {create_request: {key: a}}}, 4s, {Watch: {progress_request: "
         "{}}}, 2s]}]\n",
     "v3rpc.(*serverWatchStream).sendLoop", FUNCTION_HANGS},
    {RULE_LEASE_SILENT,
     ONE "timeline: [{at: 2s, calls: [{LeaseGrant: {ID: 7, TTL: 99}}, {LeaseKeepAlive: {ID: 7}}, "
         "3s]}]\n",
     "lease.(*lessor).Renew", FUNCTION_HANGS},
    {RULE_LOCK_NOT_GRANTED, LOCKS, "concurrency.(*Mutex).Lock", FUNCTION_HANGS},
    {RULE_LOCK_NOT_WITHDRAWN, LOCKS, "concurrency.(*Mutex).Unlock", FUNCTION_DOES_NOTHING},
    {RULE_LEADERLESS, WATCHES "timeline: [{at: 1s, crash: [n1, n2]}]\nuntil: 9s\n",
     "v3rpc.monitorLeader.func1", FUNCTION_DOES_NOTHING},
    {RULE_STREAM_END, WATCHES "timeline: [{at: 1s, crash: n3}]\nuntil: 2s\n",
     "v3rpc.(*watchServer).Watch", FUNCTION_DOES_NOTHING},
    {RULE_GRPC, ONE "timeline: [{calls: [{Leader: {name: e}}]}, {ctl: get a}]\n", NULL, 0},
    {RULE_HEALTH, ONE "load: [{mix: {random-gateway: 1}, rate: 30/s}]\nuntil: 4s\n",
     "etcdhttp.checkHealth", FUNCTION_DOES_NOTHING},
    {RULE_PATIENCE, THREE "timeline: [{crash: [n2, n3]}, {ctl: put a 1, via: n1}]\n", NULL, 0},
    {RULE_API_ERROR, ONE "timeline: [{at: 1s, ctl: compact 99}]\n", NULL, 0},
    {RULE_CONNECTION, RESTARTS, NULL, 0},
    {RULE_RECONNECTS, RESTARTS, NULL, 0},

    /* Leaders and members */
    {RULE_TRANSFER,
     THREE "timeline: [{at: 6s, ctl: 'move-leader ${n2.id}', via: n1}]\nuntil: 12s\n",
     "raft.(*node).TransferLeadership", FUNCTION_DOES_NOTHING},
    {RULE_HANDS_OVER, THREE "timeline: [{at: 6s, stop: n1}]\nuntil: 8s\n",
     SERVER "TransferLeadership", FUNCTION_DOES_NOTHING},
    /* A write needs over a quarter of the election timeout. */
    {RULE_HANDS_OVER,
     THREE "machines: {latency: 24ms, sync: 12ms}\ntimeline: [{at: 8s, stop: n1}]\nuntil: 10s\n",
     SERVER "TransferLeadership", FUNCTION_DOES_NOTHING},
    /* A crashed learner does not exempt the leader from transferring its leadership. */
    {RULE_HANDS_OVER,
     THREE "learners: [n4]\ntimeline: [{at: 0s, crash: n4}, {at: 6s, stop: n1}]\nuntil: 8s\n",
     SERVER "TransferLeadership", FUNCTION_DOES_NOTHING},
    {RULE_ELECTION_ENDS,
     ONE "learners: [n2]\ntimeline: [{ctl: 'member promote ${n2.id}'}, {at: 1s, partition: "
         "{isolate: n1}, for: 4s}]\nuntil: 15s\n",
     "raft.(*raftLog).isUpToDate", FUNCTION_DOES_NOTHING},
    {RULE_STABLE_LEADER,
     COLD "timeline: [{start: [n1, n2, n3]}, {at: 2s, calls: [&put {Put: {key: a}}, 700ms, *put, "
          "700ms, *put, 700ms, *put, 700ms, *put]}]\nuntil: 10s\n",
     "raft.(*raft).sendHeartbeat", FUNCTION_DOES_NOTHING},
    {RULE_ROLE_SERVES, WATCHES "timeline: [{at: 1s, crash: [n1, n2]}]\nuntil: 6s\n", NULL, 0},
    {RULE_CONF_STALE, THREE "timeline: [{ctl: '" ADD "'}, {ctl: 'member remove ${n4.id}'}]\n", NULL,
     0},
    {RULE_CATCHES_UP,
     THREE "flags: {snapshot-count: 5}\nprobe: {put: 300ms}\ntimeline: [" PUTS ", {ctl: '" ADD
           "'}, {start: n4}]\nuntil: 20s\n",
     SERVER "sendMergedSnap", FUNCTION_DOES_NOTHING},
    {RULE_REMOVED_ENDS,
     THREE "machines: {tcp-backoff: false}\n"
           "timeline: [{partition: {isolate: n3}, for: 1s}, {at: 100ms, ctl: 'member remove "
           "${n3.id}', via: "
           "n1}]\nuntil: 14s\n",
     "raft.(*node).Stop", FUNCTION_HANGS},
    {RULE_STRICT_CHECK,
     THREE "timeline: [{crash: n3}, {after: 1s, ctl: '" ADD "', via: n1}]\nuntil: 2s\n",
     SERVER "mayAddMember", FUNCTION_DOES_NOTHING},
    {RULE_STRICT_CHECK,
     THREE "timeline: [{ctl: '" ADD
           "'}, {after: 1s, ctl: 'member promote ${n4.id}', via: n1}]\nuntil: 2s\n",
     SERVER "isLearnerReady", FUNCTION_DOES_NOTHING},
    {RULE_MEMBER_STATE, THREE "timeline: [{ctl: 'move-leader ${n2.id}', via: n1}]\nuntil: 1s\n",
     SERVER "MoveLeader", FUNCTION_DOES_NOTHING},
    {RULE_FLAG, COLD "timeline: [{start: [n1, n2, n3]}]\nuntil: 4s\n", "raft.(*raft).sendHeartbeat",
     FUNCTION_DOES_NOTHING},

    /* Limits and permissions */
    {RULE_QUOTA, FILLS(30000), "etcdserver.(*backendQuota).Cost", FUNCTION_DOES_NOTHING},
    {RULE_ALARM_MEMBER, FILLS(15000), "etcdserver.(*backendQuota).Available",
     FUNCTION_DOES_NOTHING},
    {RULE_TOKEN_EXPIRES,
     ONE "flags: {bcrypt-cost: 4, auth-token-ttl: 1}\ntimeline: [" USERS
         ", {after: 1s, calls: [{Range: {key: a}, user: 'root:pw'}, 4s, {Range: {key: a}, user: "
         "'root:pw'}, 1s]}]\n",
     "auth.(*simpleTokenTTLKeeper).run", FUNCTION_HANGS},
    {RULE_AUTH_PERMITTED,
     ONE "flags: {bcrypt-cost: 4}\ntimeline: [" USERS
         ", {after: 1s, calls: [{Range: {key: a}, user: 'root:pw'}, {Defragment: {}, user: "
         "'ann:pw'}]}]\n",
     "v3rpc.(*authMaintenanceServer).isAuthenticated", FUNCTION_DOES_NOTHING},

    /* Files */
    {RULE_SNAPSHOTS, SNAPSHOTS "timeline: [" PUTS "]\nuntil: 4s\n", SERVER "triggerSnapshot",
     FUNCTION_DOES_NOTHING},
    /* Without `budget: none`, the model of Raft would name the run at the first snapshot. */
    {RULE_FILE_DURABLE, SNAPSHOTS "budget: none\ntimeline: [" PUTS "]\nuntil: 4s\n",
     "os.(*File).Sync", FUNCTION_DOES_NOTHING},
    {RULE_OLD_FILES, SNAPSHOTS "timeline: [" PUTS "]\nuntil: 35s\n", SERVER "purgeFile",
     FUNCTION_DOES_NOTHING},
    {RULE_OLD_FILES, SNAPSHOTS "timeline: [" PUTS ", {crash: n1, for: 100ms}]\nuntil: 6s\n",
     SERVER "purgeFile", FUNCTION_DOES_NOTHING},
    /* After the crash, etcd renames an empty snapshot as broken and writes that file again. */
    {RULE_OLD_FILES,
     SNAPSHOTS "timeline: [" PUTS
               ", {at: 1s, crash: {member: n1, op: write, file: .snap}, for: 2s}, "
               "{at: 1100ms, calls: [{Put: {key: a}, times: 2}]}]\nuntil: 8s\n",
     SERVER "purgeFile", FUNCTION_DOES_NOTHING},
    {RULE_COMPACTION_ENDS, COMPACTS, "mvcc.(*store).scheduleCompaction", FUNCTION_HANGS},
    {RULE_COMPACTION_ENDS, COMPACTS, "backend.(*batchTx).UnsafeDelete", FUNCTION_DOES_NOTHING},
    {RULE_AUTO_COMPACTION,
     ONE "flags: {auto-compaction-retention: 2s}\ntimeline: [" PUTS "]\nuntil: 10s\n",
     "v3compactor.(*Periodic).Run", FUNCTION_DOES_NOTHING},
};

static void print_failures(const struct journal *journal)
{
    ARRAY_EACH (failure, journal->failures) {
        print_error("%s: %s\n", failure->checker, failure->text);
    }
}

static void check_unchanged(const struct example *e)
{
    struct fixture f;
    setup(&f, e->scenario, false);
    go_on(&f, "sim:etcd");
    const struct rule_count *count = &f.run->journal->tally.rules[e->rule];
    if (count->held == 0 || count->broken > 0) {
        print_failures(f.run->journal);
        fail_msg("unchanged etcd: %u cases held, %u failed", count->held, count->broken);
    }
    teardown(&f);
}

static void check_broken(const struct example *e)
{
    struct fixture f;
    bool found = false;
    run_broken(&f, e->scenario, e->function, e->how);
    ARRAY_EACH (failure, f.run->journal->failures) {
        found = found || (failure->row == rule_at(e->rule) && failure->match.bug == NULL);
    }
    if (!found) {
        print_failures(f.run->journal);
        fail_msg("the rule holds with a broken %s", e->function);
    }
    teardown(&f);
}

static void test_example(void **state)
{
    const struct example *e = *state;
    check_unchanged(e);
    if (e->function != NULL) {
        check_broken(e);
    }
}

int main(void)
{
    struct CMUnitTest tests[COUNT(examples)];
    struct example states[COUNT(examples)];
    for (size_t i = 0; i < COUNT(examples); i++) {
        states[i] = examples[i];
        tests[i] = (struct CMUnitTest){.name = rule_at(examples[i].rule)->id,
                                       .test_func = test_example,
                                       .initial_state = &states[i]};
    }
    return cmocka_run_group_tests(tests, NULL, NULL);
}

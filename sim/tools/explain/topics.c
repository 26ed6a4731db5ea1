#include "explain/topics.h"

#include <string.h>

#include "base/json.h"
#include "base/text.h"
#include "checkup/state.h"
#include "messages/exit_codes.h"

#define WIDTH       100
#define LABEL_WIDTH 11
#define TEST_WIDTH  48

struct shipped_campaign {
    const char *name;
    const char *run;     /* its entry in the table, if that is not its name */
    const char *purpose; /* completes "to test" */
    const char *tests;
    const char *needs;
    const char *command;
};

static const struct shipped_campaign campaigns[] = {
    {.name = "ordinary",
     .purpose = "your etcd flags, under ordinary faults",
     .tests = "Clients use keys, transactions, watches and leases, also as Kubernetes does, while "
              "members crash, lose power, pause and are partitioned.",
     .needs = "etcd in PATH, and your settings in --config-file or --flag.",
     .command = "quorate campaign ordinary --on sim:etcd --config-file etcd.yml --known etcd-bugs "
                "--seeds 1..200"},
    {.name = "hunt",
     .purpose = "a build of etcd, for bugs of any kind",
     .tests = "Rare operations with one fault in each, every RPC with edge values, etcdctl and "
              "etcd's proxies. It includes the campaigns raft, races, nightly and etcd.",
     .needs = "An etcd binary, with etcdctl and etcdutl beside it. It needs no gofail.",
     .command = "quorate campaign hunt --on sim:etcd=PATH --known etcd-bugs --time 20m"},
    {.name = "raft",
     .purpose = "only consensus, in etcd or your own store",
     .tests = "Elections, replication, snapshots and membership changes, under scripted faults and "
              "random faults that are timed to hit votes and commits. It is a part of hunt.",
     .needs = "An etcd binary, or a store's driver in --on sim:store=DRIVER.",
     .command = "quorate campaign raft --on sim:etcd=PATH --known etcd-bugs --time 10m"},
    {.name = "races",
     .purpose = "only races in etcd's rare operations",
     .tests = "Compaction, defragmentation, snapshots and other rare operations, while random "
              "failpoints pause goroutines. It is a part of hunt.",
     .needs = "An etcd binary. It needs no gofail.",
     .command = "quorate campaign races --on sim:etcd=PATH --known etcd-bugs --time 10m"},
    {.name = "nightly",
     .purpose = "only random mixes of all faults",
     .tests = "Each seed picks some of all the faults, membership changes, flags and workloads, on "
              "one to seven members. It is a part of hunt.",
     .needs = "An etcd binary, and many seeds.",
     .command = "quorate campaign nightly --on sim:etcd=PATH --known etcd-bugs --time 10m"},
    {.name = "etcd",
     .purpose = "only the known bugs of etcd",
     .tests = "Each scenario reproduces a known bug, so a new failure shows that a fixed bug has "
              "returned. It is a part of hunt. `quorate bugs` runs the same scenarios, and prints "
              "a result for each bug.",
     .needs = "An etcd binary.",
     .command = "quorate campaign etcd --on sim:etcd=PATH --known etcd-bugs --seeds 1..10"},
    {.name = "stores",
     .purpose = "a new driver for your own store",
     .tests = "Reads and writes under crashes, partitions, disk errors and membership changes. Run "
              "it before raft, which searches deeper for consensus bugs.",
     .needs = "A driver. Scenarios that need an operation which it lacks are listed as not run.",
     .command = "quorate campaign stores --on sim:store=DRIVER --time 10m"},
    {.name = "store-sweeps",
     .purpose = "only a store's snapshots, catch-up and start",
     .tests = "Interrupts each step of these long operations. On a store, it is a part of stores "
              "and of raft.",
     .needs = "A driver.",
     .command = "quorate campaign store-sweeps --on sim:store=DRIVER --time 10m"},
    {.name = "service",
     .purpose = "a service that uses etcd",
     .tests = "The faults that break long-running clients: long outages, silent members, "
              "forgotten connections, compaction, a replaced member and a restore. The service "
              "must keep running, and must be served again afterwards.",
     .needs = "The service's command, which finds etcd in ETCDCTL_ENDPOINTS or at localhost:2379; "
              "or its unpacked image, in --image service=DIR.",
     .command = "quorate campaign service --on sim:etcd --app service=COMMAND --seeds 1..20"},
    {.name = "test-suite",
     .purpose = "a test suite, under random faults",
     .tests = "Members crash, pause and are cut off when the tests send requests. The tests must "
              "exit with code 0.",
     .needs = "The command of the tests, which finds etcd in ETCDCTL_ENDPOINTS or at "
              "localhost:2379.",
     .command = "quorate campaign test-suite --on sim:etcd --seeds 1..20 -- COMMAND"},
    {.name = "controlled",
     .purpose = "tests that ask for their own faults",
     .tests = "Three members get only the faults that the tests ask for. The tests must exit with "
              "code 0.",
     .needs = "Tests that post steps, such as `crash: leader`, to the URL in QUORATE_CONTROL.",
     .command = "quorate run controlled --on sim:etcd -- COMMAND"},
    {.name = "chart-basics",
     .purpose = "your Helm chart or start script",
     .tests = "The first start, restarts and `helm upgrade`, also while etcd starts slowly, at the "
              "chart's own size or that of --replicas. Each pod must end as a voter that serves, "
              "in a single cluster.",
     .needs = "etcd in PATH, and a command that prints the manifest, such as `helm template`; or "
              "--manifest FILE or --start-command SCRIPT in place of --render.",
     .command = "quorate campaign chart-basics --on sim:etcd --render COMMAND"},
    {.name = "start-scripts",
     .purpose = "the resizing and lost volumes of a chart",
     .tests = "The first start, restarts, a lost volume, growing and shrinking, as in a "
              "StatefulSet. Each pod must end as a voter that serves, in a single cluster.",
     .needs = "etcd in PATH, and a script that executes `etcd`; or a chart, with --render in place "
              "of --start-command.",
     .command = "quorate campaign start-scripts --on sim:etcd --start-command SCRIPT --seeds 1..3"},
    {.name = "runbook",
     .run = "quorate runbook",
     .purpose = "a script that changes a running cluster",
     .tests = "The script runs without faults, and then with a fault at each of its commands. This "
              "is a command of its own; see `quorate runbook --help`.",
     .needs = "etcd in PATH, and a script that adds, replaces or restarts members.",
     .command = "quorate runbook --members 3 --spares 1 -- SCRIPT"},
};
#define CAMPAIGN_COUNT (sizeof(campaigns) / sizeof(campaigns[0]))

/* The meaning of each is that of its exit code, in exits_of_verdicts. */
struct verdict_advice {
    const char *name;
    int code;
    const char *next;
};

static const struct verdict_advice verdicts[] = {
    {"pass", EXIT_PASS,
     "A pass does not mean that the cluster was available: read the line `impact` for that. The "
     "lines `skipped` and `caveat` say what the run has not tested, and --verbose adds the rules."},
    {"stopped", EXIT_PASS,
     "--until ended the run early. Run it without that option to check the rest."},
    {"unsafe", EXIT_UNSAFE,
     "Read the lines `FAIL` and `cause`, and above them the response marked `<- wrong`. "
     "`quorate report` plots the saved run, and `quorate shrink` minimizes it."},
    {"invalid", EXIT_INVALID,
     "Nothing was tested. The message names the option, or the file, line and column. `quorate "
     "scenario check` lists all errors of a file."},
    {"stalled", EXIT_STALLED,
     "Read the lines `FAIL` and `cause`, and then the members' logs. With --verbose, the line "
     "`logs` has the command that prints them from the beginning of the stall."},
    {"nondeterministic", EXIT_NONDETERMINISTIC,
     "This does not show a bug of the cluster. Check that the binaries and the files that they "
     "read are unchanged, and run `quorate self-check` to test this machine."},
    {"aborted", EXIT_ABORTED,
     "Read the member's last log lines, above the line `FAIL`, and the line `cause`. `quorate "
     "replay --kinds log` prints its whole log."},
    {"undecided", EXIT_UNDECIDED,
     "No bug was found, and the run is no pass either. Read the lines `UNDECIDED` and `advice`. "
     "If a step never took effect, correct it or give it `optional: true`. The scenario may also "
     "need more requests or time, a program may use an unsupported system call, or the machine "
     "may lack memory, disk space or CPU."},
    {"unmet", EXIT_UNMET,
     "Your own expectation, test or application failed. The line `FAIL` has the expected and the "
     "actual value, or the application's exit code. `quorate run --verbose` shows what it "
     "printed."},
    {"unfinished", EXIT_UNFINISHED,
     "Raise --max-events, or --wait if the command after `--` was still running. If the run "
     "reaches the higher limit too, look for a loop or a hang with `quorate run --verbose`."},
};
#define VERDICT_ADVICE_COUNT (sizeof(verdicts) / sizeof(verdicts[0]))

static const char *const finding_names[] = {
#define X(ID, name, question) name,
    STATE_CHECKS(X)
#undef X
};

static const char *const finding_meanings[CHECKS] = {
    [CHECK_SPLIT_BRAIN] = "the members may have different data, or are not one cluster",
    [CHECK_LOST_DATA] = "the members have the same data now, but some was lost earlier",
    [CHECK_REFILLED_MEMBER] =
        "a minority started without data, and got it back from members that kept theirs",
    [CHECK_FORCE_FLAG] = "--force-new-cluster is still set on a member",
    [CHECK_NO_QUORUM] = "the cluster has no leader or no quorum",
    [CHECK_CORRUPT] = "the CORRUPT alarm blocks requests, or the members have different data",
    [CHECK_NO_SPACE] = "the NOSPACE alarm blocks writes",
    [CHECK_MEMBER_DOWN] = "a member is unreachable, or no longer takes part in the cluster",
    [CHECK_RESTART_LOOP] = "a member has started many times within a short time",
    [CHECK_FAILED_START] = "a member was stopped before its last start had succeeded",
    [CHECK_NO_STATUS] =
        "the status has only an error: the cluster may be down, or has rejected the credentials",
    [CHECK_LEADERLESS_LOG] = "a member's log ends without a leader",
    [CHECK_LOGGED_ALARM] = "the logs show an alarm, and not that it was cleared",
    [CHECK_CLIENT_ACCESS] = "the members run, but etcdctl reaches none",
    [CHECK_BROKEN_LINK] = "two members do not connect to each other",
    [CHECK_VOLATILE_DATA] =
        "a member's data is on storage that does not outlast its container or a reboot",
    [CHECK_NO_FSYNC] =
        "with --unsafe-no-fsync a power failure loses acknowledged writes, which is no bug of etcd",
    [CHECK_DISK_SPACE] = "a member's disk is nearly full",
    [CHECK_LOW_SPACE] = "the database is close to its quota",
    [CHECK_OPEN_FILES] = "a member uses most of its file descriptors",
    [CHECK_LEARNER] = "a member is still a learner",
    [CHECK_VOTER_COUNT] = "there is only one voter, an even number, or more than etcd advises",
    [CHECK_MIXED_VERSIONS] = "the members run different versions of etcd",
    [CHECK_TIMEOUTS] = "the election timeout is too short, or differs between the members",
    [CHECK_PEER_URL] =
        "a peer URL differs between the member list and the settings, or is on loopback",
    [CHECK_BAD_CONFIG] = "etcd would not start again with a member's configuration file",
    [CHECK_CLIENT_URL] = "an advertised client URL is shared by several members, or is local",
    [CHECK_BAD_BACKUP] = "the backup is corrupt, is cut off, or has no checksum",
    [CHECK_NO_COMPACTION] = "the history was never compacted",
    [CHECK_FRAGMENTED] = "much of the database file is unused",
    [CHECK_DISK_LATENCY] = "a member's disk is too slow",
    [CHECK_PEER_LATENCY] = "the network between members is slow",
    [CHECK_LAG] = "a member is many entries behind",
    [CHECK_LEADER_CHANGES] = "the leader has changed often",
    [CHECK_FAILED_PROPOSALS] = "proposals have failed on a member",
    [CHECK_LOGGED_ERRORS] = "a member has logged errors that no other finding explains",
    [CHECK_OLD_VERSION] =
        "this version of etcd no longer gets fixes, or has known bugs that lose data",
    [CHECK_PAST_OUTAGE] = "the logs show an earlier time without a leader or a quorum",
    [CHECK_CLOCK_SKEW] = "a member has logged a clock skew of over a second",
    [CHECK_BACKUP_ALARM] = "the backup was taken during an alarm",
    [CHECK_SLOW_WATCHERS] = "watchers are behind, which costs etcd memory",
    [CHECK_RISKY_FLAG] =
        "strict-reconfig-check is off, or the quota is off or larger than etcd advises",
    [CHECK_PATRONI] = "Patroni's ttl is below loop_wait + 2 * retry_timeout",
};

static const char finding_next[] =
    "`quorate checkup` prints the evidence and the steps for your cluster below the finding. Its "
    "option --accept takes the name of a finding that you can live with.";

void topics_write_campaigns(struct buf *out)
{
    buf_printf(out, "%-*s%s\n", TEST_WIDTH, "to test", "run");
    for (size_t i = 0; i < CAMPAIGN_COUNT; i++) {
        const struct shipped_campaign *c = &campaigns[i];
        buf_printf(out, "  %-*s%s\n", TEST_WIDTH - 2, c->purpose,
                   c->run != NULL ? c->run : c->name);
    }
    buf_add_str(out, "\nhunt includes raft, races, nightly and etcd.\n"
                     "See what a campaign needs, and its command: quorate explain NAME\n");
}

const char *topics_name(size_t index)
{
    if (index < CAMPAIGN_COUNT) {
        return campaigns[index].name;
    }
    index -= CAMPAIGN_COUNT;
    if (index < VERDICT_ADVICE_COUNT) {
        return verdicts[index].name;
    }
    index -= VERDICT_ADVICE_COUNT;
    return index < CHECKS ? finding_names[index] : NULL;
}

static void write_paragraph(struct buf *out, const char *label, const char *text)
{
    buf_printf(out, "%-*s", LABEL_WIDTH, label);
    text_wrap(out, text, LABEL_WIDTH, WIDTH - LABEL_WIDTH);
}

static void write_campaign_text(const struct shipped_campaign *c, struct buf *out)
{
    buf_printf(out, "%s: tests %s\n", c->run != NULL ? c->run : c->name, c->purpose);
    write_paragraph(out, "tests", c->tests);
    write_paragraph(out, "needs", c->needs);
    buf_printf(out, "%-*s%s\n", LABEL_WIDTH, "run", c->command); /* unwrapped, to be copied */
}

static void write_campaign_json(const struct shipped_campaign *c, struct buf *out)
{
    struct json j;
    json_init(&j, out);
    json_object(&j);
    json_key_object(&j, "campaign");
    json_key_cstr(&j, "name", c->name);
    json_key_cstr(&j, "purpose", c->purpose);
    json_key_cstr(&j, "tests", c->tests);
    json_key_cstr(&j, "needs", c->needs);
    json_key_cstr(&j, "command", c->command);
    json_object_end(&j);
    json_object_end(&j);
    buf_add_str(out, "\n");
}

static void write_verdict_text(const struct verdict_advice *v, struct buf *out)
{
    buf_printf(out, "%s: a verdict, with exit code %d\n", v->name, v->code);
    write_paragraph(out, "meaning", verdict_exit_meaning(v->code));
    write_paragraph(out, "next", v->next);
}

static void write_verdict_json(const struct verdict_advice *v, struct buf *out)
{
    struct json j;
    json_init(&j, out);
    json_object(&j);
    json_key_object(&j, "verdict");
    json_key_cstr(&j, "name", v->name);
    json_key_i64(&j, "exit", v->code);
    json_key_cstr(&j, "meaning", verdict_exit_meaning(v->code));
    json_key_cstr(&j, "next", v->next);
    json_object_end(&j);
    json_object_end(&j);
    buf_add_str(out, "\n");
}

static void write_finding_text(enum state_check check, struct buf *out)
{
    buf_printf(out, "%s: a finding of the checkup\n", finding_names[check]);
    write_paragraph(out, "meaning", finding_meanings[check]);
    write_paragraph(out, "next", finding_next);
}

static void write_finding_json(enum state_check check, struct buf *out)
{
    struct json j;
    json_init(&j, out);
    json_object(&j);
    json_key_object(&j, "finding");
    json_key_cstr(&j, "name", finding_names[check]);
    json_key_cstr(&j, "meaning", finding_meanings[check]);
    json_key_cstr(&j, "next", finding_next);
    json_object_end(&j);
    json_object_end(&j);
    buf_add_str(out, "\n");
}

void topics_explain(const char *name, bool json, struct buf *out)
{
    for (size_t i = 0; i < CAMPAIGN_COUNT; i++) {
        if (strcmp(name, campaigns[i].name) == 0) {
            (json ? write_campaign_json : write_campaign_text)(&campaigns[i], out);
        }
    }
    for (size_t i = 0; i < VERDICT_ADVICE_COUNT; i++) {
        if (strcmp(name, verdicts[i].name) == 0) {
            (json ? write_verdict_json : write_verdict_text)(&verdicts[i], out);
        }
    }
    for (enum state_check check = 0; check < CHECKS; check++) {
        bool is_its_flag = check == CHECK_NO_FSYNC && strcmp(name, "unsafe-no-fsync") == 0;
        if (is_its_flag || strcmp(name, finding_names[check]) == 0) {
            (json ? write_finding_json : write_finding_text)(check, out);
        }
    }
}

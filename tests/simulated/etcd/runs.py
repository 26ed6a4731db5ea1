"""`quorate … --on sim:etcd` as a user runs it: runs.py QUORATE COUNTING_ETCD [TEST].

The bugs of etcd that these tests provoke are in both 3.4.23 and 3.5.16.
"""
import ctypes
import errno
import json
import os
import pathlib
import re
import resource
import shlex
import shutil
import sqlite3
import subprocess
import sys
import unittest
import unittest.mock

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import QUORATE, ROOT, BaseCase

COUNTING = os.path.abspath(sys.argv.pop(1))
ON = "--on", "sim:etcd"
DIVERGES = os.path.join(ROOT, "scenarios/etcd/etcd-refused-transaction-applied.yaml")
THREE = "[n1, n2, n3]"


def forbid_seccomp():
    """Makes the system call `seccomp` fail in this process and its children, as some containers do."""
    library = ctypes.CDLL("libseccomp.so.2")
    library.seccomp_init.restype = ctypes.c_void_p
    allow, fail = ctypes.c_uint32(0x7FFF0000), ctypes.c_uint32(0x50000 | errno.EPERM)
    rules = ctypes.c_void_p(library.seccomp_init(allow))
    assert library.seccomp_rule_add(rules, fail, library.seccomp_syscall_resolve_name(b"seccomp"), 0) == 0
    assert library.seccomp_load(rules) == 0


def limit(which, mebibytes):
    return lambda: resource.setrlimit(which, (mebibytes << 20, mebibytes << 20))


def trace_hash(said):
    return re.search(r"^trace-hash: (\w+)", said, re.M)[1]


class Case(BaseCase):
    def scenario(self, *steps, members="[n1]", head="", name="own"):
        return self.write_scenario(f"members: {members}\n{head}", "at: 0s", *steps, name=name)

    def printed(self, said, title, code, *options):
        """Runs the command that the output has after this title."""
        return self.quorate(*shlex.split(re.search(rf"^{title} +quorate (.*)", said, re.M)[1]), *options, code=code)


class Repeats(Case):
    def test_the_stall_is_the_same_for_any_environment_and_place_of_the_program(self):
        said = self.quorate("run", "two-member-stall", *ON, "--twice", "--verbose")
        self.assertRegex(said, r"(?s)on simulated etcd 3.*computation takes no simulated time.*the same in another process")
        self.assertNotIn("not the timing", said)
        shutil.copy(shutil.which("etcd"), os.path.join(self.dir, "other name"))
        again = self.quorate("run", "two-member-stall", "--on", "sim:etcd=other name", "--verbose",
                             env={"ETCD_NAME": "wrong", "GOMAXPROCS": "7", "TZ": "Asia/Tokyo"})
        self.assertEqual(trace_hash(again), trace_hash(said))

    def test_the_command_for_the_logs_begins_near_the_failure_and_keeps_the_verdict(self):
        file = self.scenario("at: 3500ms, ctl: get a, expect: {error: missing}", head="until: 4s")
        self.assertIn(" --from 2s --kinds log\n", self.quorate("run", file, *ON, "--verbose", code=7))
        # This expectation is checked only when its interval ends, 11 s after the outage.
        file = self.scenario("at: 2s, crash: n1, for: 5s",
                             head="until: 20s\nprobe: {put: 200ms}\nexpect: [{during: 1s .. 18s, writes: must}]")
        self.printed(self.quorate("run", file, *ON, "--verbose", code=7), "logs:", 7)
        # This failure is found 5 s after the time in its line `when`.
        self.printed(self.quorate("run", "etcd-dropped-expiry-waits", *ON, "--verbose", code=3), "logs:", 3)

    def test_a_failure_is_stored_and_each_printed_command_repeats_it(self):
        said = self.quorate("run", DIVERGES, *ON, "--seed", "3", "--flag", "snapshot-count=500",
                            "--flag", "cors=http://a:1,http://b:2", "--verbose", code=1)
        self.assertEqual(trace_hash(self.printed(said, "again:", 1, "--verbose")), trace_hash(said))
        self.assertRegex(self.printed(said, "logs:", 1), r"(?s)n2 +log .*elected leader.*not simulated")
        self.assertRegex(self.printed(said, "logs:", 1, "--simulate"), r"(?s)n2 +log .*the same run as recorded")
        self.quorate("report", "--db", re.search(r"^saved: +(\S+)", said, re.M)[1], "-o", "pages")
        with open(os.path.join(self.dir, "pages/index.html")) as page:
            self.assertRegex(page.read(), r"(?s)>ctl-2 to n1<.*>Txn .*>The cause: members diverge at revision 5")

    def test_replay_names_a_program_that_has_changed(self):
        etcd = shutil.copy(shutil.which("etcd"), os.path.join(self.dir, "etcd"))
        self.quorate("run", self.scenario("ctl: put a 1"), "--on", "sim:etcd=./etcd", "--db", "r.db")
        self.assertNotIn("checksum", self.quorate("replay", "--db", "r.db"))
        with open(etcd, "ab") as file:
            file.write(b"\0")
        self.assertRegex(self.quorate("replay", "--db", "r.db"), r"/etcd: etcd 3\S+, checksum \w+ then")
        os.remove(etcd)
        self.assertIn("--on sim:etcd=PATH", self.quorate("replay", "--db", "r.db", code=2))
        with sqlite3.connect(os.path.join(self.dir, "r.db")) as db:
            db.execute("UPDATE run SET knobs = replace(knobs, 'libc.so.6=', 'libc.so.6=0')")
        self.assertRegex(self.quorate("replay", "--db", "r.db", *ON), r"differ:\n  libc.so.6: checksum 0\w+ then, \w+ now\n\n")


class Causes(Case):
    COMPACT = "via: n1, calls: [{Put: {key: a, value: old}, times: 3}, {Compact: {revision: 4}}]"
    READS = "{request_range: {key: a, revision: 2}}"

    def page(self, file):
        return " ".join(self.quorate("run", file, *ON, "--verbose", code=1).split("\noutcome ")[1].split())

    def test_a_divergence_names_the_refused_transaction_that_has_written(self):
        """The first refused transaction deletes nothing, so the members still agree after it."""
        said = self.page(self.scenario(
            self.COMPACT,
            f"via: n1, calls: [{{Txn: {{success: [{self.READS}, {{request_delete_range: {{key: none}}}}]}}}}]",
            "via: n2, ctl: put b 1",
            f"via: n1, calls: [{{Txn: {{success: [{self.READS}, {{request_delete_range: {{key: b}}}}]}}}}]",
            "via: n2, ctl: put c 1", "via: n2, ctl: compaction 5", "via: n1, ctl: put d 1", members=THREE))
        self.assertRegex(said, r"members diverge at revision 6: n[23] applied a call that n1 did not")
        self.assertRegex(said, r'call 7, .*request_delete_range: {key: "b"}.*has been compacted <- cause.*Compact {revision: 4}')
        self.assertNotIn("Compact {revision: 5}", said)

    def test_a_divergence_names_a_transaction_without_an_answer(self):
        said = self.page(self.scenario(
            self.COMPACT, "at: 1100ms, link: n1 -> n3, hang: true, for: 8s",
            "at: 1s, host: n3, via: n1, calls: [{Put: {key: c, value: '1'}}, 200ms, "
            f"{{Txn: {{success: [{self.READS}, {{request_put: {{key: b, value: lost}}}}]}}}}]",
            "at: 2s, via: n2, ctl: put d 1", "via: n1, ctl: put e 1", members=THREE, head="leader: n2\nuntil: 3s\nsettle: none"))
        self.assertRegex(said, r'diverge at revision 6: n[23] applied a call that n1 did not.*request_put: {key: "b".*-> no response')

    def test_a_divergence_names_an_acknowledged_call_and_the_alarm(self):
        file = os.path.join(ROOT, "scenarios/etcd/etcd-alarm-skips-permissions.yaml")
        said = self.quorate("run", file, "--case", "diverged", *ON, code=1)
        self.assertRegex(said, r'(?s)DeleteRange {key: "a"}\n[^\n]*<- cause\n.* +members diverge at [^\n]* n[13] applied a call that n2 did not\n')
        self.assertRegex(said, r"(?s)what happened before.*alarm NOSPACE.*n2 log: restarting")


class Elections(Case):
    def test_steps_wait_for_a_candidate_and_its_election_is_judged(self):
        file = self.scenario("crash: n1", "when: role(n2) == candidate or role(n3) == candidate, within: 9s",
                             "when: term(n2) > 2 and term(n3) > 2, within: 10ms", "after: 1s, ctl: put a 1, expect: ok",
                             members=THREE, head="leader: n1")
        said = self.quorate("campaign", file, *ON, "--seeds", "1", "--rules")
        for rule in "one-leader", "votes", "one-vote", "leader-completeness", "leader-is-voter", "known-leader", "up-to-date":
            self.assertRegex(said, rf"election/{rule} +1 ")

    def test_a_leader_without_a_committed_entry_is_found_with_the_votes_that_made_it(self):
        file = self.scenario("crash: n3", "ctl: put a 1, via: n1, expect: ok", "power-off: [n1, n2]", "start: n3",
                             "start: {member: n2, flags: {election-timeout: 50000}}", members=THREE,
                             head="leader: n1\nflags: {unsafe-no-fsync: true, initial-election-tick-advance: false}\nuntil: 6s")
        self.assertRegex(self.quorate("run", file, *ON, code=1),
                         r"(?s) vote: for (n\d) .* \1: leader, term.*\nFAIL +election: leader-completeness")

    def test_entries_that_all_members_have_lost_are_no_divergence(self):
        with open(os.path.join(self.dir, "lost.yaml"), "w") as file:
            file.write("version: 2\nscenario: nofsync-outage\nmembers: [a, b, c]\nflags: {unsafe-no-fsync: true}\n"
                       "probe: {put: 200ms}\ntimeline: [{at: 3s, power-off: all, for: 2s}]\nuntil: 6s\n")
        said = " ".join(self.quorate("run", "lost.yaml", *ON, "--seed", "4", code=1).split())
        self.assertNotRegex(said, "they differ|after the same entries|members diverge")

    def test_the_first_violation_names_the_run_and_each_needs_its_own_entry(self):
        file = self.scenario("crash: n3", "ctl: put a 1, via: n2, expect: ok", "after: 100ms, crash: n3", "power-off: [n1, n2]", "start: n2",
                             "start: {member: n3, flags: {election-timeout: 50000}}", members=THREE,
                             head="leader: n1\nflags: {unsafe-no-fsync: true, initial-election-tick-advance: false}\nuntil: 6s\nsettle: none")
        cause, consequence = "durable/kept", "election/leader-completeness"
        for known, rule in ([], cause), (["--known", cause], consequence), (["--known", consequence], cause):
            self.assertEqual(json.loads(self.quorate("run", file, *ON, *known, "--json", code=1))["rule"], rule)

    def test_an_accepted_wrong_response_hides_no_untested_expectation(self):
        file = self.scenario("ctl: role add app", "calls: [{RoleGrantPermission: {name: app, perm: {key: b, range_end: a}}}], optional: true",
                             "ctl: put a 1", head="expect: [{at: end, keys: {unwritten: }}]")
        said = json.loads(self.quorate("run", file, *ON, "--known", "empty-permission-granted", "--json", code=6))
        self.assertEqual(said["rule"], "expect/tested")

    def test_a_known_panic_leaves_the_fingerprint_to_the_step_that_expected_an_exit(self):
        """Nothing is written after the crash: an append that came before the heartbeat could prevent the panic."""
        file = self.scenario("save-dir: n3, as: old", "at: 100ms, ctl: put a 1", "at: 500ms, crash: n3",
                             "start: {member: n3, dir: old}, expect: {exit: 1, within: 10s}", members=THREE, head="leader: n1")
        for known in "step/start/*", "lost-log-panics":
            self.quorate("campaign", file, *ON, "--seeds", "1", "--known", known)

    def test_a_server_whose_messages_cannot_be_read_lists_the_rules_as_not_judged(self):
        said = json.loads(self.quorate("run", self.scenario("ctl: put a 1"), "--on", "sim:quorated", "--json"))
        self.assertIn("election/one-leader", json.dumps(said["not_judged"]))


class Commands(Case):
    def test_a_stored_run_is_traced_stopped_compared_and_recorded(self):
        file = self.scenario("ctl: put a 1", "after: 1s, crash: n1, for: 100ms", "after: 3s, ctl: get a")
        for seed in "1", "2":
            self.quorate("run", file, *ON, "--seed", seed, "--db", "r.db")
        trace = self.quorate("replay", "--db", "r.db", "own/1", "--trace")
        self.assertRegex(trace, r"(?s)^ *-[0-2]\.\d+ +#1 .*\n +1\.\d+ +#\d+ +n1 +end +crashed")
        state = self.quorate("replay", "--db", "r.db", "own/1", "--state", "n1", "--until", "500ms")
        self.assertRegex(state, r"(?s)n1 at 0.500s.*goroutine \d+ .*raftNode\)\.start")
        self.assertNotRegex(state, "boot 0|0 requests")
        self.assertIn("differ", self.quorate("diff", "--db", "r.db", "own/1", "own/2", code=1))
        self.assertIn("reproduces the run", self.quorate("record", "--db", "r.db", "own/1", "-o", "again.yaml"))
        self.quorate("report", "--db", "r.db", "own/1", "-o", "pages")
        with open(os.path.join(self.dir, "pages", "index.html")) as text:
            self.assertRegex(text.read(), "(?s)--on sim:etcd.*Computation takes no simulated time")

    def test_a_recurring_keep_alive_shows_its_ttl(self):
        file = self.scenario("calls: {LeaseGrant: {ID: 7, TTL: 60}}", "every: 200ms, calls: [{LeaseKeepAlive: {ID: 7}}, 50ms]",
                             "at: 500ms, calls: {LeaseRevoke: {ID: 7}}", head="until: 1100ms")
        self.assertRegex(self.quorate("run", file, *ON), r'(?s) \{"ID":7,"TTL":60\}\n.* \{"ID":7\}: the lease has ended\n')

    def test_a_campaign_stores_failures_that_replay_repeats(self):
        said = self.quorate("campaign", DIVERGES, *ON, "--seeds", "1..2", "--jobs", "2", "--db", "r.db", code=1)
        self.assertIn("on simulated etcd 3", said)
        self.assertIn("the same run as recorded", self.quorate("replay", "--db", "r.db", "etcd-refused-transaction-applied/2", code=1))

    def test_the_built_in_server_says_that_etcd_exits_on_a_full_disk(self):
        file = self.scenario("disk: {member: n3, full: 200KiB}, for: 1s, optional: true", members=THREE, head="until: 2s")
        self.assertRegex(self.quorate("run", file), r"etcd differs: a member of etcd exits on a full disk")

    def test_the_built_in_server_says_where_etcd_differs(self):
        file = self.scenario("disk: {member: n3, stall: true}, for: 4s", members=THREE,
                             head="leader: n1\nuntil: 5s\nload: {name: app, rate: 10/s open, endpoints: [n3]}")
        said = self.quorate("run", file)
        self.assertRegex(said, r"(?s)etcd differs.*impact: +0 of \d+ requests failed")
        self.assertNotIn("etcd differs", self.printed(said, "on etcd:", 0))
        self.assertIn("--on sim:etcd", self.quorate("compare", file, "--seeds", "1..2"))
        compared = json.loads(self.quorate("run", file, "--on", "sim,sim:etcd", "--json").splitlines()[-1])
        self.assertEqual(compared["disagreements"], [])
        self.assertIn("longest_write_outage_ns", [figure["figure"] for figure in compared["figures"]])
        self.assertNotIn("etcd", self.quorate("run", "leader-crash"))

    def test_platforms_with_like_figures_agree(self):
        file = self.scenario(head="until: 1s\nload: {rate: 10/s}")
        said = self.quorate("run", file, "--on", "sim,sim:quorated,sim:etcd")
        self.assertRegex(said, r"none of the \d+ metrics differs by much\nthe 3 platforms agree in all \d+ outcomes\n$")


class Settings(Case):
    def config(self, text):
        with open(os.path.join(self.dir, "etcd.yml"), "w") as file:
            file.write(text)
        return "--config-file", "etcd.yml"

    def test_settings_of_a_file_reach_the_members_but_not_its_addresses(self):
        config = self.config("name: mine\nlisten-peer-urls: http://10.9.9.9:1\nMax-Txn-Ops: 1\nmax-request-bytes: 1e3\n"
                             "backend-batch-interval: 5000000\nexperimental-initial-corrupt-check: yes\nsnapshot-cuont: 5\n"
                             "peer-transport-security: {cert-file: /nowhere, auto-tls: false}\nproxy: 'off'\n")
        file = self.scenario("calls: {Txn: {success: [{request_put: {key: a}}, {request_put: {key: b}}]}}, "
                             "expect: {error: too many operations}",
                             "calls: {Put: {key: a, value: {bytes: 2000}}}, expect: ok")
        said = self.quorate("run", file, *ON, *config, "--flag", "max-request-bytes=9000", "--twice", code=6)
        for part in ("--max-request-bytes=1000", "--backend-batch-interval=5000000ns", "initial-corrupt-check=true",
                     "left out  name, listen-peer-urls, proxy (", "left out  peer-cert-file, peer-auto-tls (",
                     "etcd.yml:7: snapshot-cuont is left out", "the same in another process"):
            self.assertIn(part, said)
        self.assertIn("keys of --config-file: listen-peer-urls, peer-cert-file, peer-auto-tls, proxy", " ".join(said.split()))
        self.assertRegex(" ".join(said.split()), "did not reach the members: (Max-Txn-Ops, )?snapshot-cuont;")
        self.assertNotIn("--pre-vote", said)

    def test_outcome_is_unknown_only_if_the_run_drops_a_setting(self):
        file = self.scenario(head="until: 1s\nload: {rate: 10/s}")
        applied = "name: a\ndata-dir: /data\nsnapshot-count: 100\n"
        self.assertRegex(self.quorate("run", file, *ON, *self.config(applied), "--verbose"), r"(?m)^outcome\W+good")
        for key, value in (("listen-client-urls", "http://127.0.0.1:1"), ("log-outputs", "[stdout]"),
                           ("listen-metrics-urls", "http://127.0.0.1:3"), ("initial-cluster-state", "existing"),
                           ("wal-dir", "/wal"), ("debug", "false")):
            with self.subTest(key):
                said = self.quorate("run", file, *ON, *self.config(f"{applied}{key}: {value}\n"))
                self.assertNotIn("not carried out", said)
                self.assertRegex(said, rf"without these keys of --config-file:\s+{key}\n")
        said = self.quorate("run", file, *ON, *self.config(f"{applied}snapshot-cuont: 5\n"), "--verbose", code=6)
        self.assertRegex(said, r"(?m)^outcome\W+unknown")

    def test_a_replay_knows_which_settings_the_recorded_run_omitted(self):
        file = self.scenario(head="until: 1s\nload: {rate: 10/s}")
        self.quorate("run", file, *ON, *self.config("wal-dir: /wal\ndebug: true\nmax-wal: 1\n"), "--db", "runs.db", code=6)
        said = self.quorate("replay", "--db", "runs.db", "--verbose", code=6)
        self.assertRegex(said, r"without these keys of --config-file:\s+wal-dir, debug\n")
        self.assertRegex(said, r"\noutcome +unknown")
        self.assertIn("the same run as recorded", said)

    def test_a_file_that_cannot_work_is_refused(self):
        for text, reason in (("force-new-cluster: true\nproxy: 'on'\n", r"yml:1: force-new-cluster.*\n.*yml:2: proxy"),
                             ("snapshot-count: many\n", r"yml:1: snapshot-count: .*invalid value"),
                             ("snapshot-count: not defined\n", r"yml:1: snapshot-count: .*invalid value"),
                             ("auto-compaction-mode: Periodic\n", "yml:1: auto-compaction-mode: .*only periodic"),
                             ("election-timeout: 499\n", "does not start with election-timeout 499"),
                             ("NAME=a\n", "must be a file for"), ("kind: Pod\n", "no setting of etcd"),
                             ("", "no setting of etcd")):
            self.assertRegex(self.quorate("run", "ordinary", *ON, *self.config(text), code=2), reason)

    def test_the_ordinary_campaign_draws_no_flags_and_fails_without_syncs(self):
        self.assertNotRegex(self.quorate("run", "ordinary", *ON), r"(?m)^(flags|focus) ")
        done = subprocess.run([QUORATE, "campaign", "ordinary", *ON, *self.config("unsafe-no-fsync: true"), "--seeds",
                               "1..30", "--max-failures", "1", "--jobs", "1", "--blame=off"], cwd=self.dir, capture_output=True)
        self.assertIn(done.returncode, (1, 5), done.stdout)
        self.assertIn(b"ran with --unsafe-no-fsync", b" ".join(done.stdout.split()))


class Bugs(Case):
    def rows(self, *words, code=0, **how):
        said = self.quorate("bugs", "--json", *words, code=code, **how)
        return {bug["name"]: bug for bug in json.loads(said[said.index("{"):])["bugs"]}

    def test_a_bug_shows_and_its_command_repeats_it(self):
        rows = self.rows(os.path.dirname(shutil.which("etcd")), "--only", "21845,keys-only-omits-lease")
        self.assertEqual({name: (row["result"], row["expected"], row["simulated"]) for name, row in rows.items()},
                         {"role-has-permission-twice": ("shows", True, True),
                          "keys-only-omits-lease": ("not seen", False, True)})
        self.assertEqual(os.listdir(self.dir), [])
        again = self.quorate(*shlex.split(rows["role-has-permission-twice"]["command"])[1:], "--verbose", code=1)
        self.assertRegex(again, "cause: +role-has-permission-twice")
        self.assertIn("no read confirms them after a safety violation", again)

    def test_a_version_that_differs_from_the_table_is_marked_also_without_a_simulator(self):
        with open(os.path.join(self.dir, "etcd"), "w") as file:
            file.write(f'#!/bin/sh\n[ "$1" = --version ] && echo "etcd Version: 3.7.1" && exit\n'
                       f'exec {shutil.which("etcd")} "$@"\n')
        os.chmod(file.name, 0o755)
        rows = self.rows("etcd", "--only", "progress-below-start,update-forgets-learner", code=1, preexec_fn=forbid_seccomp)
        self.assertEqual(rows["update-forgets-learner"]["result"], "not run")
        row = rows["progress-below-start"]
        self.assertEqual([row[key] for key in ("result", "expected", "differs", "simulated")], ["shows", False, True, False])
        self.assertIn("watch/progress", self.quorate(*shlex.split(row["command"])[1:], code=1))

    def test_a_scenario_that_fails_for_another_reason_is_not_its_bug(self):
        folder = os.path.join(self.dir, "share/quorate/scenarios/etcd")
        os.makedirs(folder)
        os.mkdir(os.path.join(self.dir, "bin"))
        copy = shutil.copy(QUORATE, os.path.join(self.dir, "bin"))
        file = self.scenario("ctl: put a 1, expect: {error: none}", name="etcd-refused-transaction-applied")
        shutil.move(os.path.join(self.dir, file), folder)
        said = self.quorate("bugs", "--only", "18667,stale-read", code=1, executable=copy)
        self.assertRegex(said, r"! refused-transaction-applied +other failure +2 +yes +issue 18667 +3.7.0\n")
        self.assertRegex(said, r"(?s)stale-read +not run.*stale-read: its scenario is missing")
        self.assertIn("1 not as expected, 1 not decided", said)

    def test_a_known_bug_is_named_everywhere_and_accepted_by_its_number(self):
        title = r"refused-transaction-applied, a bug of etcd 3\.\S+ \(issue 18667\), fixed in 3\.7\.0"
        self.assertRegex(self.quorate("run", DIVERGES, *ON, code=1), rf"\nskipped +after (?s:.*)\ncause: +{title}\. In\s")
        self.assertRegex(self.quorate("run", DIVERGES, *ON, "--verbose", code=1), rf"known: +{title}\nseen: ")
        said = self.quorate("campaign", DIVERGES, *ON, "--seeds", "1..1", "--known", "18667", "--json",
                            "--db", "r.db", "--junit", "r.xml")
        failure, = json.loads(said[said.index("{"):])["failures"]
        self.assertEqual((failure["known"], failure["bug"]["fixed_in"]), (True, "3.7.0"))
        with open(os.path.join(self.dir, "r.xml")) as junit:
            self.assertRegex(junit.read(), rf"<system-out>{title}: 1 run, known: ignored\n")
        with sqlite3.connect(os.path.join(self.dir, "r.db")) as db:
            self.assertEqual(db.execute("SELECT name, reference, affected FROM bug").fetchall(),
                             [("refused-transaction-applied", "issue 18667", 1)])

    def test_a_divergence_in_the_last_step_is_found_and_named(self):
        """No later step shows it. The settle phase has to read at each member that differs."""
        file = self.scenario("ctl: put b 1", "via: n1, calls: {Txn: {success: [{request_range: {key: a, revision: 1000}}, "
                             "{request_put: {key: a, value: x}}]}}, expect: error", members=THREE)
        said = self.quorate("campaign", file, *ON, "--seeds", "1..3", "--jobs", "1", "--known", "18667")
        self.assertIn("accepted: refused-transaction-applied (3 runs)", said)

    def test_a_divergence_is_named_although_the_revisions_become_equal_again(self):
        """Only n1 still has a key to delete in the last but one step."""
        file = self.scenario(
            "ctl: put a 1", "ctl: put b 1",
            "via: n1, calls: {Txn: {success: [{request_range: {key: a, revision: 1000}}, "
            "{request_delete_range: {key: a, range_end: c}}]}}",
            "after: 700ms, ctl: lease grant 60", "ctl: lease grant 60", "via: n1, ctl: del a", "via: n2, ctl: get b",
            members=THREE)
        self.assertRegex(self.quorate("run", file, *ON, code=1), "cause: +refused-transaction-applied")

    def test_a_divergence_is_named_although_the_refusing_member_gets_ahead(self):
        """n2 skips the deletion, so two more writes succeed only there. A watch shows the deletion."""
        deletion = "{request_delete_range: {key: a, range_end: z}}"
        file = self.scenario(
            "via: n2, calls: [{Put: {key: b, value: '1'}}]",
            "via: n1, calls: [{Watch: {create_request: {key: b}}, via: n1}, 200ms, "
            f"{{Txn: {{success: [{deletion}, {{request_range: {{key: a, revision: 1000}}}}]}}, via: n2}}, "
            "{Put: {key: b, value: '2', ignore_lease: true}, via: n2}, {DeleteRange: {key: b}, via: n2}, "
            "{Put: {key: c, value: '3'}, via: n2}, {Range: {key: c}}, 200ms]", members=THREE)
        said = " ".join(self.quorate("run", file, *ON, code=1).split())
        self.assertIn("proof: n1 gave revision 3 to a deletion", said)
        self.assertIn("cause: refused-transaction-applied", said)

    def test_a_milder_new_failure_beside_an_accepted_bug_decides_the_exit_code(self):
        file = self.scenario("calls: [{Watch: {create_request: {key: a, start_revision: 50}}}, 300ms, "
                             "{Watch: {progress_request: {}}}, 300ms]",
                             "after: 1s, ctl: put a 1, expect: {error: none}")
        said = self.quorate("campaign", file, *ON, "--seeds", "1..1", "--known", "etcd-bugs", code=7)
        self.assertRegex(said, r"accepted: progress-below-start")
        self.assertRegex(said, r"(?s)\nNEW  unmet in .*--known step/ctl/")

    def test_requests_after_a_known_stall_are_judged_again(self):
        with open(os.path.join(ROOT, "scenarios/etcd/etcd-no-leader-with-quorum.yaml")) as known:
            text = known.read().replace("until: 16s", "  - {at: 12s, stop: n3}\n  - {start: n1}\nuntil: 30s")
        with open(os.path.join(self.dir, "stall.yaml"), "w") as longer:
            longer.write(text)
        self.assertRegex(self.quorate("run", "stall.yaml", *ON, "--db", "r.db", code=3), "cause: +no-leader-with-quorum")
        with sqlite3.connect(os.path.join(self.dir, "r.db")) as db:
            held, broken = db.execute("SELECT held, broken FROM rule WHERE id = 'oracle/served'").fetchone()
        self.assertEqual(broken, 1)
        self.assertGreater(held, 10)

    def test_mistakes_are_refused(self):
        self.assertIn('number "1"', self.quorate("bugs", "--only", "1", code=2))
        self.assertIn("cannot run nowhere", self.quorate("bugs", "nowhere", code=2))


class Limits(Case):
    def test_only_what_needs_the_insides_of_the_program_is_refused(self):
        file = self.scenario("clock: {member: n1, jump: 1s}", "cpu: {member: n1, slow: 1ms}",
                             "crash: {member: n1, probe: raft.stale_leader}", "disk: {member: n1, lie: true}", "start: {member: n1, dir: foreign}")
        said = self.quorate("run", file, *ON, code=2)
        self.assertEqual(re.findall(r"own.yaml:(\d+):\d+: `(\w+)", said), [("9", "probe"), ("11", "dir")])
        self.assertIn("needs real processes", self.quorate("run", self.scenario(), *ON, "--interactive", code=2))
        self.assertIn("not defined: -colour", self.quorate("run", self.scenario(), *ON, "--flag", "colour=red", code=2))
        self.assertIn("`tls: true`", self.quorate("run", self.scenario(), *ON, "--flag", "peer-auto-tls", code=2))

    def test_without_seccomp_nothing_starts(self):
        said = self.quorate("run", self.scenario(), *ON, code=2, preexec_fn=forbid_seccomp)
        self.assertRegex(said, r"cannot run in the simulator: .*seccomp")
        self.quorate("run", self.scenario(), preexec_fn=forbid_seccomp)

    def test_the_program_never_learns_that_the_real_machine_lacks_memory(self):
        unlimited = trace_hash(self.quorate("run", self.scenario(), *ON, "--verbose"))
        for mebibytes in range(40, 110, 6):  # the stack of a thread has 8
            done = subprocess.run([QUORATE, "run", "own.yaml", *ON, "--verbose"], cwd=self.dir, text=True, stdout=subprocess.PIPE,
                                  stderr=subprocess.STDOUT, preexec_fn=limit(resource.RLIMIT_DATA, mebibytes))
            self.assertRegex(done.stdout, rf"the real machine refuses memory|trace-hash: {unlimited}")
        said = self.quorate("run", self.scenario(), *ON, "--verbose", code=6, preexec_fn=limit(resource.RLIMIT_AS, 6000))
        self.assertRegex(said, r"(?s)this machine failed.*fingerprint: machine/error")

    def test_a_program_that_is_cut_short_is_refused(self):
        os.truncate(shutil.copy(shutil.which("etcd"), os.path.join(self.dir, "etcd")), 1 << 20)
        said = self.quorate("run", self.scenario(), "--on", "sim:etcd=etcd", code=2)
        self.assertIn("etcd cannot run in the simulator: the program or its dynamic linker is truncated", said)

    def test_a_missing_call_is_undecided(self):
        said = self.quorate("run", self.scenario(members="[forks]"), "--on", f"sim:etcd={COUNTING}", "--verbose", code=6)
        self.assertRegex(said, r"(?s)forks: .*(fork|clone).*fingerprint: simulator/unsupported")
        self.assertNotIn("did not come back", said)


class Faults(Case):
    def test_a_random_change_that_etcd_lacks_is_reported(self):
        file = self.scenario()
        with open(os.path.join(self.dir, file), "a") as text:
            text.write("\nnemesis: {membership: {mean-every: 100ms, kinds: [other-url]}}\nuntil: 1s\n")
        self.assertIn("other-url: this platform does not support", self.quorate("run", file, *ON, code=6))

    def test_a_missing_text_in_the_log_fails_the_step(self):
        texts = {"zzzzz": 7, "became follower": 0,
                 "{etcd: zzzzz, quorated: became follower}": 7, "{etcd: became follower, quorated: zzzzz}": 0}
        for text, code in texts.items():
            file = self.scenario("crash: n1", f"start: n1, expect: {{log: {text}, within: 1s}}")
            self.quorate("run", file, *ON, code=code)
        self.assertIn('a log with "zzzzz"', self.quorate("run", file, code=7))
        file = self.scenario("crash: n1", "start: n1, expect: {log: {etcd: zzzzz}}")
        self.assertIn("needs texts for both", self.quorate("run", file, *ON, code=2))

    def test_time_limits_of_requests_are_not_extended(self):
        delays = "link: n1 <-> n2, delay: 30ms", "link: n1 <-> n3, delay: 30ms"
        for limit, code in ("40ms", 7), ("90ms", 0):
            put = f"ctl: put a 1, via: n1, expect: {{took: '<= {limit}'}}"
            self.quorate("run", self.scenario(*delays, put, members=THREE, head="leader: n1"), *ON, code=code)
        for limit, code in ("40ms", 7), ("200ms", 0):
            head = f"leader: n1\nprobe: {{put: 100ms}}\nuntil: 2s\nexpect: [{{during: 1s .. 2s, writes: {{must: {limit}}}}}]"
            self.quorate("run", self.scenario(*delays, members=THREE, head=head), *ON, code=code)

    def test_the_share_without_a_prediction_is_checked(self):
        for limit, code in (">= 90%", 7), ("<= 90%", 0):
            head = f"until: 2s\nexpect: [{{at: end, oracle-may: '{limit}'}}]"
            self.quorate("run", self.scenario("ctl: put a 1", head=head), *ON, code=code)

    def test_a_learner_joins_after_a_removal(self):
        file = self.scenario('ctl: "member remove ${n3.id}", via: n1, expect: ok',
                             'after: 1s, ctl: "member add n4 --learner --peer-urls=${n4.peer}", via: n1, expect: ok',
                             "after: 1s, start: n4", "when: joined(n4), within: 10s", members=THREE, head="leader: n1")
        self.quorate("run", file, *ON)

    def test_a_founder_that_runs_has_to_serve(self):
        """A crash in its first start leaves etcd running without voters."""
        file = self.scenario("at: 100ms, start: n1", "at: 101ms, crash: {member: n1, sync: 5}, for: 1s",
                             head="boot: cold\nuntil: 3s")
        self.assertIn("settle/no-progress", self.quorate("run", file, *ON, "--verbose", code=3))

    def test_a_watch_is_permitted_as_of_the_revision_in_its_answer(self):
        commands = ("user add root:secret", "user grant-role root root", "user add u:p", "role add r",
                    "role grant-permission r read a", "user grant-role u r", "auth enable")
        watch = "Watch: {create_request: {key: a, range_end: {hex: '00'}, start_revision: 1}}"
        file = self.scenario(*(f"ctl: '{command}'" for command in commands),
                             f"at: 1s, via: n2, calls: [{{Range: {{key: a}}, user: 'u:p'}}, 1s, {{{watch}, user: 'u:p'}}, 100ms]",
                             "at: 1500ms, ctl: '--user=root:secret put secret 1', via: n1", members=THREE, head="flags: {bcrypt-cost: 4}")
        self.assertIn("FAIL  auth: permitted", self.quorate("run", file, *ON, code=1))

    def test_polling_does_not_make_a_removed_member_panic(self):
        file = self.scenario('ctl: "member remove ${n1.id}", via: n2, expect: ok', "exit: n1, within: 5s, expect: {exit: 0}",
                             "after: 3s, ctl: put a 1, via: n2, expect: ok", members=THREE, head="leader: n1")
        self.assertNotIn("panic", self.quorate("run", file, *ON, "--trace"))

    def test_an_addition_that_no_answer_and_no_poll_has_shown_is_read_from_the_log(self):
        """n1 ends just after the commit, and without n2 it answers no poll after its start."""
        file = self.scenario("at: 0s, disk: {member: n1, stall: true}, for: 100ms",
                             'at: 0s, ctl: "member add n2 --peer-urls=${n2.peer} --command-timeout=50ms"',
                             "at: 104ms, crash: n1, for: 100ms",
                             "at: 6s, ctl: put a 1 --command-timeout=100ms, expect: {exit: 1}")
        self.assertRegex(self.quorate("run", file, *ON, "--story"),
                         r"(?s)start n1.*writes cannot succeed.*quorum n1, n2: a write succeeded")

    def test_a_promotion_is_read_from_the_log_but_not_the_changes_before_it(self):
        file = self.scenario('ctl: "member add n3 --learner --peer-urls=${n3.peer}", via: n1',
                             'after: 100ms, ctl: "member remove ${n3.id}", via: n1',
                             'ctl: "member add n2 --learner --peer-urls=${n2.peer}", via: n1', "start: n2", "at: 990ms, crash: n2",
                             "at: 1s, disk: {member: n1, stall: true}, for: 100ms",
                             'at: 1s, ctl: "member promote ${n2.id} --command-timeout=50ms", via: n1',
                             "at: 1104ms, crash: n1, for: 100ms", head="until: 2s")
        # etcd 3.5.16 does not store a promotion in its database, which the final audit finds.
        is_affected = b"Version: 3.5.16" in subprocess.check_output(["etcd", "--version"])
        said = self.quorate("run", file, *ON, "--story", code=1 if is_affected else 0)
        self.assertEqual(re.findall(r"(?m)^cause: +([\w-]+)", said), ["member-change-not-stored"] if is_affected else [])
        changes = re.findall(r"(?m)^ +1\.\d+ +n1 +configuration: (.*?)  ", said)
        self.assertIn(changes, (["voters n1 n2"], ["voters n2 n1"]))
        self.assertIn("quorum n1, n2: a write succeeded", said)

    def test_a_member_with_a_loopback_address_is_followed(self):
        self.quorate("run", self.scenario("ctl: put a 1", members='{n1: {client: "127.0.0.1:2379", peer: "127.0.0.1:2380"}}'), *ON)
        both = 'start: {member: n1, flags: {listen-client-urls: "http://127.0.0.1:2379,http://10.0.0.1:2379"}}'
        self.quorate("run", self.scenario("stop: n1", both), *ON)

    def test_a_member_is_followed_without_its_status(self):
        """After a refused removal the poller asks as it does where Status needs a login."""
        file = self.scenario("stop: n3", 'after: 6s, ctl: "member remove ${n1.id}", via: n1, expect: {exit: 1}',
                             "start: n3", "after: 2s, ctl: put a 1, via: n1", "partition: {isolate: n1}",
                             "after: 3s, heal: ", "after: 2s", members=THREE, head="leader: n1")
        self.quorate("run", file, *ON, "--db", "r.db")
        state = self.quorate("replay", "--db", "r.db", "--state", "n1")
        self.assertRegex(state, r"(?s)follower, leader n[23].*applied +\d+, revision 3")

    def test_a_learner_is_followed_without_its_status(self):
        """The removal reaches no member. A learner refuses the watch by which voters tell their revision."""
        file = self.scenario('ctl: "member add n3 --learner --peer-urls=${n3.peer}", expect: ok', "start: n3",
                             "after: 2s, crash: n2",
                             'ctl: "member remove ${n3.id} --command-timeout=100ms", via: n2, optional: true',
                             "start: n2", "after: 3s, ctl: put a 1, via: n1, expect: ok", "after: 1s",
                             members="[n1, n2]", head="leader: n1\naudit: none")  # the audit ends with a write
        self.quorate("run", file, *ON, "--db", "r.db")
        leader, learner = (re.search(r"applied +(\d+)", self.quorate("replay", "--db", "r.db", "--state", name))[1]
                           for name in ("n1", "n3"))
        self.assertEqual(learner, leader)

    def test_only_the_jumps_of_its_clock_excuse_a_lease_that_etcd_ends_early(self):
        grant = "calls: [{LeaseGrant: {ID: 7, TTL: 5}}, {Put: {key: a, value: x, lease: 7}}]"
        file = self.scenario(grant, "clock: {member: n1, forward: 5s}", "after: 100ms, ctl: get a, expect: {stdout: ''}")
        self.quorate("run", file, *ON)
        with open(os.path.join(ROOT, "scenarios/etcd/etcd-expiry-ends-new-lease.yaml")) as known:
            text = known.read().replace("timeline:\n", "timeline:\n  - {at: 0s, clock: {member: all, forward: 10ms}}\n")
        with open(os.path.join(self.dir, "known.yaml"), "w") as changed:
            changed.write(text)
        self.assertIn("lease/early", self.quorate("campaign", "known.yaml", *ON, "--seeds", "1..2", "--jobs", "1", "--verbose", code=1))

    def test_the_nemesis_draws_what_real_processes_lack(self):
        nemesis = ("until: 3s\nload: {rate: 10/s}\nnemesis: {clock: {mean-every: 500ms, for: 1s, jump: 10s}, "
                   "cpu: {mean-every: 500ms, for: 1s, slow: 2ms}, link: {mean-every: 500ms, for: 1s, loss: 10%}}")
        said = self.quorate("run", self.scenario(members=THREE, head=nemesis), *ON, "--story")
        for fault in "clock", "cpu", "loss":
            self.assertRegex(said, rf"\n +[\d.]+ +\w+ .*{fault}")
        self.assertNotIn("not drawn", said)


class Disks(Case):
    HEAD = "leader: n1\nload: {rate: 20/s}"

    def test_a_power_failure_loses_only_what_etcd_has_not_synced(self):
        self.quorate("run", "power-cut", *ON)
        said = self.quorate("run", "power-cut", *ON, "--flag", "unsafe-no-fsync=true", code=1)
        self.assertIn("n1, n2, n3 ran with --unsafe-no-fsync, which gives up durability", " ".join(said.split()))

    def test_a_corruption_hits_the_written_part_of_the_log_and_keeps_to_the_budget(self):
        file = self.scenario("at: 100ms, disk: {member: n3, rot: {bytes: 64}}", "crash: n3, for: 100ms",
                             "every: 400ms, disk: {member: n2, rot: {bytes: 1}}, optional: true",
                             members=THREE, head=self.HEAD + "\nuntil: 900ms")
        # With seed 1 the damage hits a record's length, which etcd 3.5 takes for a torn write and repairs.
        said = self.quorate("run", file, *ON, "--seed", "2")
        self.assertRegex(said, r"n3 +exits by itself.*\n.* failed \(caller: .*, error:\s+(wal|proto)")
        self.assertRegex(said, r"n2 +skipped: 1 of the voters other than n2 has an undamaged\s")

    def test_a_member_that_restarts_after_a_failed_fsync_loses_its_wal_in_a_power_failure(self):
        file = "etcd-failed-fsync-trusted"
        said = " ".join(self.quorate("run", file, *ON, code=3).split())
        self.assertRegex(said, r"cached pages are lost whose fsync had failed.*cause: failed-fsync-trusted")

    def test_a_response_from_the_page_cache_and_the_write_that_it_loses_are_one_known_bug(self):
        done = self.json("campaign", "etcd-unsynced-wal-trusted", *ON, "--seeds=1..1", "--known=etcd-bugs")
        self.assertEqual({failure["bug"]["name"] for failure in done["failures"]}, {"unsynced-wal-trusted"})

    def test_a_member_that_has_lost_synced_entries_panics_by_a_known_hazard(self):
        file = self.scenario("disk: {member: n3, lie: true, drop: 100%}", "at: 500ms, power-off: n3, for: 100ms",
                             "after: 1s", members=THREE, head=self.HEAD)
        self.assertRegex(self.quorate("run", file, *ON, code=5), r"(?s)panic: tocommit.*cause: +lost-log-panics")


class Searches(Case):
    def test_runs_beyond_max_failures_are_not_stored(self):
        passes = self.scenario(name="a")
        fails = self.scenario(head='until: 100ms\nexpect: [{at: end, elections: ">= 9"}]', name="b")
        said = self.quorate("campaign", passes, fails, *ON, "--seeds", "1..2", "--max-failures", "1", "--jobs", "4", code=7)
        self.assertEqual(os.listdir(os.path.join(self.dir, "quorate-failures")), ["b-1.db"], said)

    @unittest.mock.patch.dict(os.environ, QUORATE_TEST_STUCK_SECONDS="1")
    def test_a_program_that_only_counts_is_undecided(self):
        said = self.quorate("run", self.scenario(), "--on", f"sim:etcd={COUNTING}", "--verbose", code=6)
        self.assertRegex(said, r"(?s)n1: .*count_for_ever.*fingerprint: simulator/stuck")
        self.assertNotIn("did not come back", said)

    def test_a_failure_is_blamed_and_shrunk(self):
        file = self.scenario("ctl: put b 1", "pause: n1, for: 10ms",
                             "calls: [{Put: {key: a, value: x}}, {Watch: {create_request: {key: a, start_revision: 50}}}, "
                             "300ms, {Watch: {progress_request: {}}}, 1s]")
        self.quorate("run", file, *ON, "--db", "r.db", code=1)
        blamed = self.quorate("blame", "--db", "r.db", "--seeds", "4")
        self.assertRegex(blamed, r"(?m)^fails +without pause n1 (?s:.*)^cause: +it needs no fault: the run also fails without")
        shrunk = json.loads(self.quorate("shrink", "--db", "r.db", "--cpu-time", "5m", "--jobs", "1", "--json", "-o", "small.yaml"))
        self.assertEqual((shrunk["fingerprint"], shrunk["to"]["steps"]), ("watch/progress", 1))
        self.quorate("run", "small.yaml", *ON, code=1)


unittest.main()

"""An application is not blamed for etcd, nor etcd for an application: blame.py QUORATE [TEST]."""
import json
import re
import sqlite3
import unittest

from runs import HERE, Case

WARN = "known-stalls: warn\n"
STALL = "join-waits-for-version"  # two added members never start, and the other three serve
STALE_READ = "removed-leader-reads-alone"
GET = "quoratectl get a"


def known_bug(case, name, more):
    """Writes the scenario of a bug of etcd 3.4 and 3.5 with more keys, and without the step that awaits the stall."""
    text = (HERE.parents[2] / f"scenarios/etcd/etcd-{name}.yaml").read_text().partition("  - {when: joined(n4) and")[0]
    (case.dir / "t.yaml").write_text(text + "settle: 8s\n" * (name == STALL) + more)
    return "t.yaml", "--on", "sim:etcd"


def plain(case, more):
    (case.dir / "t.yaml").write_text(f"version: 2\nscenario: t\nmembers: 3\n{more}")
    return "t.yaml"


def result(case, *words, code=0):
    return json.loads(case.quorate("run", "--json", *words, code=code))


def accepted(run):
    return {(failure["by"], failure.get("bug", {}).get("name")) for failure in run["accepted"]}


class KnownStalls(Case):
    def test_a_suite_that_isolates_a_member_passes(self):
        suite = """curl -sf $QUORATE_CONTROL -d "partition: {isolate: n3}, for: 15s" && sleep 21 &&
                   until etcdctl put a 1; do sleep 1; done"""
        run = result(self, "controlled", "--on", "sim:etcd", "--", "sh", "-c", suite)
        warnings = set() if run["server"].startswith("etcd 3.4.") else {("known-stalls", "silent-stream-kept")}
        self.assertEqual((accepted(run), run["expectations"], run["outcome"]["grade"]), (warnings, "held", "good"))

    def test_a_failed_test_beside_a_known_stall_is_the_verdict(self):
        said = self.quorate("run", *known_bug(self, STALL, WARN), "--", "sh", "-c", f"{GET}; exit 1", code=7)
        self.assertRegex(said, rf"(?s)\nFAIL +the application exited with code 1\n.*\naccepted +{STALL}, .*"
                               r"\naccept: +add --known application/exit/code-1\n")

    def test_a_failure_is_listed_although_its_fingerprint_begins_another(self):
        file = known_bug(self, STALL, WARN + "apps: {w: {instances: 2}}\n")
        line = f"w={GET}; [ $QUORATE_INSTANCE = 1 ] && exit 12; sleep 1; exit 1"
        self.assertRegex(self.quorate("run", *file, "--app", line, code=7), r"(?s)\nFAIL [^\n]*code 12\b.*\nFAIL [^\n]*code 1\b")

    def test_a_stall_that_is_no_known_bug_fails(self):
        file = plain(self, WARN + "timeline: [{at: 1s, crash: all}]\nsettle: 1ms")
        self.assertEqual(result(self, file, "--on", "sim:etcd", code=3)["accepted"], [])


class Acceptance(Case):
    def test_the_shipped_scenarios_for_applications_warn(self):
        for name in "controlled", "service", "test-suite":
            self.assertIn(WARN.strip(), self.quorate("scenario", "show", name))

    def test_expectations_are_checked_after_a_stall_that_fails_the_run(self):
        for limit, mark in (">= 1", "ok"), ("< 1", "FAIL"):
            expect = f"expect: [{{at: end, ops-ok: '{limit}'}}]"
            self.assertRegex(self.quorate("run", *known_bug(self, STALL, expect), code=3), rf"\n{mark} +t\.yaml:\d+: .*at the end")

    def test_finally_is_awaited_although_the_cluster_has_not_settled(self):
        file = known_bug(self, STALL, WARN + "apps: {w: {finally: ^ok}}")
        run = result(self, *file, "--app", f"w=while sleep 1; do {GET} && echo ok; done")
        self.assertEqual((accepted(run), run["expectations"]), ({("known-stalls", STALL)}, "held"))
        run = result(self, *file, "--app", f"w=while sleep 1; do {GET}; done", code=6)
        self.assertEqual((run["rule"], run["expectations"]), ("application/decided", "unchecked"))

    def test_a_takeover_is_awaited_although_the_cluster_has_not_settled(self):
        file = known_bug(self, STALL, WARN + "apps: {w: {instances: 2, leads: ^leading, yields: ^following}}\n"
                                             "expect: [{at: end, most-leaders: '<= 1'}]")
        first = "w=for i in 1 2 3 4 5 6 7 8; do [ $i$QUORATE_INSTANCE = 11 ] && echo leading; quoratectl put a 1; sleep 1; done; "
        run = result(self, *file, "--app", first + "sleep 59; echo following; [ $QUORATE_INSTANCE = 2 ] && sleep 1 && "
                                                    "echo leading; sleep 999")
        self.assertEqual((accepted(run), run["expectations"]), ({("known-stalls", STALL)}, "held"))
        run = result(self, *file, "--app", first + "sleep 999", code=6)
        self.assertEqual((run["fingerprint"], run["expectations"]), ("application/decided/takeover", "unchecked"))

    def test_a_stall_is_named_as_a_possible_cause_of_a_later_failure(self):
        said = self.quorate("run", *known_bug(self, STALL, WARN), "--", "sh", "-c", f"{GET}; sleep 12; exit 1", code=7)
        self.assertIn("this stall began earlier, and may be the cause", " ".join(said.split()))

    def test_a_known_safety_failure_needs_the_option(self):
        file = known_bug(self, STALE_READ, WARN)
        self.assertIn(f"--known {STALL} ", self.quorate("run", *file, "--known", STALL, code=1))
        run = result(self, *file, "--known", STALE_READ)
        self.assertEqual((accepted(run), run["outcome"]["grade"]), ({("--known", STALE_READ)}, "bad"))

    def test_the_option_accepts_only_the_failures_that_it_lists(self):
        file = plain(self, "timeline: [{at: 0s, ctl: put a 1}]\nexpect: [{at: end, ops-ok: 5}]")
        command = "--", "sh", "-c", "quoratectl get a; exit 1"
        self.assertEqual(result(self, file, "--known", "application/exit", *command, code=7)["rule"], "expect/end")
        (self.dir / "known").write_text("t expect/*  # a remark\n")
        said = self.quorate("run", file, "--known", "application/exit", "--known", "known", "--db", "r.db", *command)
        self.assertIn("the same run as recorded", self.quorate("replay", "--db", "r.db", *command))
        self.assertRegex(said, r"\naccepted +application/exit/code-1, by --known: ")
        self.assertIn("is not a file, a known etcd bug", self.quorate("run", file, "--known", "no-such-bug", code=2))

    def test_a_campaign_counts_its_warnings_and_a_stored_run_has_no_violation(self):
        file = known_bug(self, STALL, WARN + "expect: [{at: end, ops-ok: '>= 1'}]")
        said = self.quorate("campaign", *file, "--seeds", "1..1", "--known", STALL, "--brief", "--junit", "j.xml")
        self.assertIn(f"warning: etcd showed its known bug {STALL}", (self.dir / "j.xml").read_text())
        self.assertRegex(said, rf"(?s)warning: etcd showed its known bug {STALL} in 1 run.*held in 1 run")
        self.assertNotIn("matched no failure", said)
        self.quorate("run", *file, "--db", "r.db")
        self.assertIn("the same run as recorded", self.quorate("replay", "--db", "r.db"))
        with sqlite3.connect(self.dir / "r.db") as db:
            self.assertEqual(db.execute("SELECT verdict, (SELECT count(*) FROM violation) FROM run").fetchall(),
                             [("pass", 0)])


class StoppingLeader(Case):
    def assert_may_wait(self, line, flags="", *words, last_prompt=(3, 5, 16)):
        """`last_prompt` is the newest tested version that may hand over before it waits for such a call. With TLS, that
        depends on which of its ports it closes first."""
        file = self.scenario("w: {endpoints: n1, exit: any}", "at: 8s, restart: n1", members="[n1, n2, n3]",
                             more=f"leader: n1\nuntil: 18s\nflags: {{{flags}}}")
        run = result(self, file, "--on", "sim:etcd", "--app", line, *words)
        trace = self.quorate("run", file, "--on", "sim:etcd", "--app", line, *words, "--trace")
        has_waited = float(re.search(r"^ *([\d.]+) .* n1 +log .*leadership transfer", trace, re.M)[1]) > 9
        self.assertTrue(has_waited or tuple(map(int, run["server"].split()[1].split("."))) <= last_prompt)
        self.assertEqual("client-drain" in [row["excuse"] for row in run["excused"]], has_waited)

    def test_a_leader_may_wait_for_the_watch_of_an_application(self):
        self.assert_may_wait("w=etcdctl watch a")

    def test_a_leader_may_wait_for_a_request_of_the_v2_api(self):
        self.assert_may_wait("w=curl -s $ETCDCTL_ENDPOINTS/v2/keys/a?wait=true", "enable-v2: true", last_prompt=(3, 4, 23))

    def test_a_leader_may_wait_for_a_connection_that_cannot_be_read(self):
        self.assert_may_wait("w=curl -s --http1.1 --tls-max 1.2 --ciphers ECDHE-ECDSA-AES128-SHA --cacert $ETCDCTL_CACERT "
                             "--cert $ETCDCTL_CERT --key $ETCDCTL_KEY $ETCDCTL_ENDPOINTS/v3/watch "
                             """-d '{"create_request": {"key": "YQ=="}}'""", "", "--tls")


class OpenCalls(Case):
    def hang(self, line, *steps):
        """Returns the failure page and the metrics of a client whose member stops responding."""
        file = self.scenario("w: {endpoints: n3, recovery-check: false}", "at: 500ms, pause: n3", *steps,
                             members="[n1, n2, n3]",
                             more="leader: n1\nuntil: 9s\nexpect: [{at: end, longest-unserved: '<= 1s'}]")
        words = file, "--app", f"w=quoratectl get a; sleep 1; {line}; sleep 99"
        said = " ".join(self.quorate("run", *words, code=7).split())
        return said, result(self, *words, code=7)["figures"]["groups"]["w"]["calls_failed"]

    def test_a_call_that_is_open_when_its_program_is_stopped_has_not_failed(self):
        post = """curl -s $ETCDCTL_ENDPOINTS/v3/kv/range -d '{"key": "YQ=="}'"""
        for steps in (), ("at: 5s, crash: w",), ("at: 5s, stop: w",), ("at: 5s, power-off: w",):
            said, failed = self.hang(f"exec {post}", *steps)
            self.assertRegex(said, r"Range \{[^}]*\} -> [\d.]+ no response; still open when the program was stopped")
            self.assertEqual(failed, 0)
        said, failed = self.hang(f"{post} --max-time 3")
        self.assertIn("no response; the stream or its connection was closed", said)
        self.assertEqual(failed, 1)


if __name__ == "__main__":
    unittest.main()

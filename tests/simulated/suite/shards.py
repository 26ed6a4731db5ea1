"""Merged shards have the verdict and the reports of one machine: shards.py QUORATE [TEST]."""
import contextlib
import difflib
import html
import pathlib
import re
import sqlite3
import unittest
from xml.etree import ElementTree

import project
from support.case import UNDECIDED, UNFINISHED, UNMET

SHARDS = 3
APP = "apps: {w: {recovery-check: false%s}}\nboot: quick\nuntil: 2s"
OUTAGE = ("probe: {put: 100ms}\ntimeline: [{at: 0s, crash: n1, for: 1s}]\nuntil: 3s\n"
          "expect: [{at: end, longest-write-outage: <= 900ms}]")
# Each seed passes, or fails in one of two ways.
JOB = """etcdctl put a b; n=$(($(od -An -N1 -tu1 /dev/urandom) % 3))
[ $n = 0 ] || failure="<failure message='way $n'/>"
echo "<testsuite name='s'><testcase name='good'/><testcase name='odd'>$failure</testcase></testsuite>" >own.xml
exit $n
"""
SEEDS_DIFFER = "n=$(($(od -An -N1 -tu1 /dev/urandom) % 3)); etcdctl put a b; "
STALL = pathlib.Path(__file__).resolve().parents[3] / "scenarios/etcd/etcd-join-waits-for-version.yaml"
# A list of failures, or the block of one.
FAILURES = re.compile(r"^(?:accepted by --known:|(?:NEW|STILL OPEN|NO RESULT)  .*)(?:\n+     .*)+", re.M)


def without_files(text):
    """Returns a text without times, and without the files and directories of shards."""
    return re.sub(r' time="[\d.]+"|shard-\d-of-\d/|(--db|open in) \w+\.db', "", text)


class ShardsCase(project.Case):
    def text(self, name):
        return without_files(self.read(name))

    def page(self, db):
        """Returns the page without the numbers that runs have in the file, and without CPU times."""
        self.shell(f"quorate report --campaign --db {db} -o report")
        text = html.unescape(self.text("report/index.html")).replace(db, "")
        return re.sub(r'run-\d+/|<td class="n">\d+\.\d</td>', "", text)

    def compare(self, command, code, night_before=None):
        """Returns the messages of the failed cases by their names, and the tables."""
        self.maxDiff = None
        self.shell("rm -f *.db")
        if night_before:
            self.shell(f"for copy in one all $(seq {SHARDS}); do cp {night_before} $copy.db; done")
        self.alone = self.shell(f"quorate {command} --jobs 1 --db one.db --junit one.xml", code)
        for shard in range(1, SHARDS + 1):
            self.shell(f"quorate {command} --jobs 1 --db {shard}.db --shard {shard}/{SHARDS}; true")
        self.merged = self.shell("quorate merge --verdict -o all.db 3.db 1.db 2.db --junit all.xml", code)
        self.assertEqual(self.text("all.xml"), self.text("one.xml"))
        self.assertEqual(*(sorted(FAILURES.findall(without_files(said))) for said in (self.merged, self.alone)))
        page = self.page("one.db")
        differences = difflib.unified_diff(page.splitlines(), self.page("all.db").splitlines(), n=0)
        self.assertFalse("\n".join(differences))
        tables = re.findall("<h2>Calls and faults</h2>\n<pre>(.*?)</pre>", page, re.S)
        root = ElementTree.parse(self.dir / "all.xml")
        cases = root.findall(".//testcase[failure]") + root.findall(".//testcase[error]")
        return {f"{case.get('classname')} {case.get('name')}": case[0].get("message") for case in cases}, tables


class Suites(ShardsCase):
    def test_each_kind_of_result(self):
        self.scenario("calm")
        self.scenario("job", "boot: quick\ncontrol: true\nuntil: 1s")
        self.scenario("gap", "probe: {put: 200ms}\nuntil: 1s\nreaches: ['printed(n1, \"ready\")']")
        self.scenario("rare", APP % ", sometimes: [hello, never]")
        self.write("job.sh", JOB)
        self.write("idle.sh", "true")
        self.write("list", "client.* not needed\n")
        self.write("quorate.yaml", """on: sim
blame: off
tests:
  passes: {scenarios: calm, seeds: 1..2}
  fails: {scenarios: job, command: sh job.sh, seeds: 1..9}
  known: {scenarios: job, command: sh job.sh, seeds: 1..4, known: [application/exit/*, step/*]}
  idle: {scenarios: job, command: sh idle.sh, seeds: 1..4}
  gaps: {scenarios: [gap, calm], seeds: 1..4}
  sometimes: {scenarios: rare, app: {w: "echo hello; etcdctl put a b; sleep 99"}, seeds: 1..4}
  probes: {scenarios: calm, seeds: 1..3, unreached: list}
  runbook: {runbook: "false", on: "sim:etcd", members: 1, faults: none}
""")
        failed, _ = self.compare("test", UNMET)
        self.assertEqual(set(failed), {"idle job", "fails job", "fails.s odd", "gaps gap", "sometimes sometimes",
                                       "probes probes", "runbook runbook"})
        self.assertRegex(failed["fails job"], "of 9 seeds")
        page = self.page("all.db")
        self.assertIn("NEW  unmet in job  (3 of 9 runs)", page)
        said = self.shell("quorate merge --verdict -o again.db all.db", UNMET)
        self.assertRegex(said, r"undecided +gaps: 8 runs on .*, 1 scenario not tested\n")
        self.assertEqual(self.page("again.db"), page)
        self.assertIn("each of its 4 runs", failed["gaps gap"])

    def test_the_seeds_that_every_shard_repeats_count_once(self):
        self.scenario("job", "boot: quick\ncontrol: true\nuntil: 1s")
        self.write("job.sh", "etcdctl put a b; echo '<testsuite name=\"s\"><testcase name=\"odd\"><failure/>"
                             "</testcase></testsuite>' >own.xml; exit 1")
        suite = "on: sim\nblame: off\ntests: {t: {scenarios: job, command: sh job.sh, seeds: %s}}"
        self.write("quorate.yaml", suite % "1..2")
        self.shell("quorate test --jobs 1 --db before.sqlite", UNMET)
        self.write("quorate.yaml", suite % "11..13")
        failed, _ = self.compare("test", UNMET, "before.sqlite")
        self.assertIn("(5 of 5 seeds)", failed["t job"])
        self.assertIn("failed in 5 of 5 runs", failed["t.s odd"])
        self.assertRegex(self.merged, "t: 5 runs on .*, 5 failed")

    def test_a_table_of_calls_and_a_cause(self):
        self.scenario("calls", APP % "")
        self.scenario("outage", OUTAGE)
        self.write("quorate.yaml", "on: sim\ntests:\n  outage: {scenarios: outage, seeds: 1}\n"
                                   "  table: {scenarios: calls, app: {w: etcdctl put a b && sleep 999}, each-call: true}\n")
        _, (table,) = self.compare("test", UNMET)
        self.assertNotIn("not run", table)
        self.assertIn("cause:   crash n1 at 0s", self.read("all.xml"))

    def test_a_shard_keeps_its_warnings_after_it_has_stored_them(self):
        self.scenario("job", "boot: quick\ncontrol: true\nuntil: 1s")
        self.write("job.sh", "etcdctl put a b; echo '<testsuite><testcase' >own.xml")
        self.write("quorate.yaml", "on: sim\ntests: {t: {scenarios: job, command: sh job.sh, seeds: 1..2}}")
        self.env["MALLOC_PERTURB_"] = "65"  # glibc overwrites freed memory
        self.assertIn("warning: 1 run: the test cases in own.xml are left out", self.shell("quorate test --shard 1/2"))

    def test_a_test_fails_if_any_of_its_campaigns_does(self):
        self.scenario("job", "boot: quick\ncontrol: true\nuntil: 1s")
        for seeds in "1..2", "5..6":
            self.write("quorate.yaml", "on: sim\nblame: off\n"
                                       f"tests: {{t: {{scenarios: job, command: sh job.sh, seeds: {seeds}}}}}")
            for code in 0, 1:
                self.write("job.sh", f"etcdctl put a b; exit {code}")
                for shard in 1, 2:
                    self.shell(f"quorate test --jobs 1 --shard {shard}/2 --db {seeds}-{code}-{shard}.db", code and UNMET)
        for files in "1..2-0-?.db 5..6-1-?.db", "1..2-1-?.db 5..6-0-?.db":
            self.shell(f"rm -f all.db; quorate merge --verdict -o all.db {files} --junit all.xml", UNMET)
            self.assertIn("t", self.failed_in_junit("all.xml"))
            self.assertEqual(self.read("all.xml").count('<testsuite name="t"'), 1)


class FurtherSuites(ShardsCase):
    def test_warnings_are_added_up(self):
        self.write("stall.yaml", STALL.read_text().partition("  - {when: joined")[0] +
                   "settle: 8s\nknown-stalls: warn\nexpect: [{at: end, leader: n1}]")
        self.scenario("own/calm")
        self.write("own/campaign.include", "reproducers: etcd/etcd-stale-read.yaml\n")
        self.scenario("loss", "apps: {w: {}}\nboot: quick\nuntil: 30s\n"
                              "timeline: [{at: 6s, partition: {isolate: w}, for: 15s}]")
        self.write("loss.sh", SEEDS_DIFFER +
                              "lease=$(etcdctl lease grant 3 | cut -d' ' -f2); etcdctl put /k$n/a b --lease=$lease\n"
                              "etcdctl lease keep-alive $lease; while sleep 3; do etcdctl get a; done")
        self.scenario("change", "hosts: {}\nrunbook: true\ntimeline: [{at: 1s, runbook: begin}]")
        self.write("change.sh", SEEDS_DIFFER + "[ $n = 0 ] && sh -c 'kill -SEGV $$'\n"
                                "[ $n = 1 ] && sh -c 'kill -ABRT $$'\n"
                                "[ $n = 2 ] && ssh n1 'echo ETCD_MAX_TXN_OPS=99 >>/etc/default/etcd\n"
                                "systemctl restart etcd'; true")
        self.write("quorate.yaml", """blame: off
tests:
  stall: {scenarios: stall, seeds: 1..2}
  reproducer: {scenarios: own, on: "sim:etcd", seeds: 1..2, known: [application/exit/*]}
  loss: {scenarios: loss, on: sim, app: {w: sh loss.sh}, seeds: 1..6}
  change: {scenarios: change, on: "sim:etcd", command: sh change.sh, seeds: 1..6}
""")
        self.compare("test", UNMET)
        for words in ("join-waits-for-version in 2 runs", "expectations held in 2 runs", "reproducers: 2 runs",
                      "matched no failure", "at the end of 6 runs, w lacked", "died by signal 6", "died by signal 11",
                      "before and after change (seed 1; other seeds differ)"):
            self.assertIn(words, " ".join(self.alone.split()))
            self.assertEqual(" ".join(self.merged.split()).count(words), 1, words)

    def test_a_table_that_leaves_out_calls_is_untested_only_in_part(self):
        self.scenario("calls", APP % ", holds: {leased: /w}")
        self.compare("campaign calls.yaml --each-call --app 'w=id=$(etcdctl lease grant 5 | cut -d\" \" -f2); "
                     "etcdctl put /w up --lease=$id; etcdctl lease keep-alive $id; sleep 999'", UNMET)
        for said in self.alone, self.merged:
            self.assertRegex(said, "NOT TESTED .*a part of calls")


class Campaigns(ShardsCase):
    def test_a_report_fails_without_all_shards_or_their_sums(self):
        self.scenario("slow", OUTAGE)
        self.write("quorate.yaml", "on: sim\nblame: off\ntests: {t: {scenarios: slow, seeds: 1..4}}")
        self.shell("quorate test --shard 1/2 --db 1.db; quorate test --shard 2/2 --db 2.db", UNMET)
        self.shell("quorate merge -o half.db 1.db --junit half.xml")
        self.assertEqual(self.failed_in_junit("half.xml"), {"t", "quorate merge"})
        for change in "UPDATE progress SET result = substr(result, 1, 40)", "DELETE FROM progress":
            self.change("2.db", change)
            self.shell("quorate merge --verdict -o all.db 1.db 2.db --junit all.xml", UNMET)
            self.assertIn("4 runs in 2 shards, 4 failed: longest-write-outage", self.read("all.xml"))

    def test_a_merge_without_a_result_is_an_error_and_no_failure(self):
        self.scenario("calm")
        self.scenario("slow", OUTAGE)
        self.scenario("open", OUTAGE.replace("until: 3s", "until: 500ms"))
        self.write("empty.db", "")
        for words, more, code, problems in (("open.yaml", "", UNDECIDED, [("error", "undecided")]),
                                            ("open.yaml --shard 1/2", "", UNDECIDED, [("error", "undecided")] * 2),
                                            ("calm.yaml --shard 1/2", "", UNFINISHED, [("error", "unfinished")]),
                                            ("calm.yaml", "empty.db", UNFINISHED, [("error", "unfinished")]),
                                            ("slow.yaml", "", UNMET, [("failure", "unmet")])):
            self.shell(f"rm -f 1.db all.db; quorate campaign {words} --seeds 1..2 --jobs 1 --blame off --db 1.db; "
                       f"quorate merge --verdict --junit all.xml -o all.db 1.db {more}", code)
            self.assertEqual([(e.tag, e.get("type")) for e in ElementTree.parse(self.dir / "all.xml").iter()
                              if e.tag in ("failure", "error")], problems)

    def test_the_same_case_stands_for_a_failure_and_accepted_ones_are_listed(self):
        self.scenario("cases", "vary: {limit: [900ms, 800ms]}\n" + OUTAGE.replace("<= 900ms", "'<= ${limit}'"))
        self.scenario("step", "until: 1s\ntimeline: [{at: 0s, ctl: get a, expect: {contains: b}}]")
        command = "campaign step.yaml --seeds 1 --blame off --known 'step/*'"
        self.compare(command + " cases.yaml", UNMET)
        self.assertIn("NEW  unmet in cases.900ms; also in cases.800ms  (2 of 3 runs)", self.merged)
        self.compare(command, 0)
        self.assertIn("accepted by --known:\n     step: ", self.merged)

    def change(self, name, sql):
        with contextlib.closing(sqlite3.connect(self.dir / name)) as db, db:
            db.execute(sql)

    def test_checks_that_are_left_to_the_merge_do_not_pass_without_the_sums(self):
        self.scenario("calm")
        self.write("list", "client.* not needed\n")
        campaign = "quorate campaign calm.yaml --on sim --seeds 1..2 --jobs 1"
        self.shell(f"{campaign} --unreached list --shard 1/2 --db 1.db && {campaign} --shard 2/2 --db without.db && "
                   f"{campaign} --unreached list --shard 2/2 --db 2.db")
        merge = "rm -f all.db; quorate merge --verdict --junit all.xml -o all.db 1.db "
        self.shell(merge + "2.db", UNMET)
        self.assertIn("only some shards had --unreached", self.shell(merge + "without.db", UNFINISHED))
        for sql, said in (("UPDATE progress SET result = CAST(x'00' || substr(result, 2) AS BLOB)", "are corrupt"),
                          ("UPDATE progress SET result = substr(result, 1, 40)", "are corrupt"),
                          ("DELETE FROM progress", "are missing")):
            self.shell("cp 2.db bad.db")
            self.change("bad.db", sql)
            self.assertIn(f"the sums of shard 2 {said}", self.shell(merge + "bad.db", UNFINISHED))
            self.assertEqual(self.failed_in_junit("all.xml"), {"quorate merge"})
        self.change("bad.db", "UPDATE shard SET finished = 0, verdict = 'unfinished'")
        self.shell(merge + "2.db bad.db", UNMET)

    def test_a_table_of_calls(self):
        self.scenario("calls", APP % ", never: ^BAD")
        command = "campaign calls.yaml --each-call --seeds 1..2 --app 'w=etcdctl put a b || echo BAD; sleep 999'"
        _, (table,) = self.compare(command, UNMET)
        self.assertRegex(table, r"\d+ cases: \d+ ok, \d+ failed\n")
        _, (table,) = self.compare(command + " --known 'application/never/*'", 0)
        self.assertRegex(table, r"\d+ cases: \d+ ok, \d+ known\n")

    def test_a_table_has_the_gaps_of_all_shards(self):
        self.scenario("calls", APP % ", sometimes: hello")
        _, (table,) = self.compare("campaign calls.yaml --each-call --app 'w=etcdctl put a b; sleep 999'", UNDECIDED)
        self.assertRegex(table, "untested +no run has seen")

    def test_evidence_needs_the_chances_of_all_shards(self):
        self.scenario("alone", "boot: quick\nprobe: {put: 200ms}\nuntil: 2s\n"
                               "nemesis: {partition: {mean-every: 1s}, pause: {mean-every: 200ms, for: 10ms}}")
        self.compare("campaign alone.yaml --seeds 1..9", 0)
        failed, _ = self.compare("campaign alone.yaml --seeds 1..10", UNDECIDED)
        self.assertEqual(list(failed), ["campaign sometimes"])


unittest.main()

"""The experiments that find which faults a failure needs: causes.py QUORATE [TEST]."""
import json
import os
import pathlib
import pty
import re
import signal
import sqlite3
import subprocess
import time
import unittest
from xml.etree import ElementTree

from project import Case
from support.case import INVALID, UNMET
from support.terminal import on_terminal

CLUSTER = "members: 3\nleader: n1\nprobe: {put: 200ms}\n"
LOCK = ("at: 0s, ctl: lease grant 3, as: l", 'ctl: "put lock me --lease=${l.lease}"',
        'at: 500ms, ctl: "lease keep-alive ${l.lease}", via: n2', "at: 1s, crash: n3, for: 500ms",
        "at: 2s, pause: n2, for: 6s")
LOCK_KEYS = "members: 3\nleader: n1\nuntil: 9s\nexpect: [{at: end, keys: {lock: me}}]"
LOCK_CAUSE = "pause n2 at 2s for 6s (line 12)"


def outage(limit, until):
    return f"{CLUSTER}until: {until}\nexpect: [{{at: end, longest-write-outage: '<= {limit}'}}]"


def bare(sentence):
    return re.sub(r" \(line \d+[^)]*\)|; \d+ of \d+ runs fail[^;]*", "", sentence)


class CauseCase(Case):
    def blame(self, keys, *steps, words=(), budget="on"):
        file = self.write_scenario(keys, *steps)
        return self.json("run", file, "--blame", budget, *words, code=UNMET)["blame"]

    def sentence(self, keys, *steps, words=()):
        """Returns the sentence without the lines of its steps and the counts of its runs."""
        return bare(self.blame(keys, *steps, words=words)["sentence"])


class Sentences(CauseCase):
    def test_faults_that_are_needed_together_are_named_without_their_repairs(self):
        self.assertEqual(self.sentence(outage("3s", "10s"), "at: 500ms, pause: n2, for: 100ms", "at: 1s, crash: n2, as: c",
                                       "after: c + 1s, partition: {isolate: n3}, as: cut", "after: cut + 4s, heal: cut",
                                       "start: n2"),
                         "crash n2 at 1s for 5s together with isolate n3 at 2s for 4s")

    def test_a_failure_that_needs_no_fault_names_none(self):
        wrong = "at: 2s, ctl: get a, expect: {contains: b}"
        self.assertEqual(self.sentence("members: 3", "at: 0s, crash: n2, for: 1s", wrong),
                         "it needs no fault: the run also fails without the scenario's faults")
        self.assertEqual(self.sentence("members: 1", wrong), "unknown: the scenario injected no fault")
        self.assertEqual(self.sentence("members: 1", "at: 1s, ctl: defrag", wrong),
                         "unknown: the scenario injected no fault, and it also fails without its commands, "
                         "such as `defrag`")

    def test_a_wrong_role_without_the_fault_is_not_taken_for_a_member_that_is_down(self):
        sentence = self.sentence("members: 3\nleader: n1\nuntil: 4s\nexpect: [{at: end, roles: {n1: follower}}]", "at: 1s, crash: n1")
        self.assertNotIn("needs no fault", sentence)

    def test_a_scenario_without_faults_is_not_repeated(self):
        self.assertEqual(self.blame("members: 1", "ctl: get a, expect: {contains: b}")["runs"], 0)

    def test_a_search_that_runs_out_of_budget_names_no_fault(self):
        blame = self.blame(LOCK_KEYS, *LOCK, budget="1ms")
        self.assertEqual((blame["answer"], blame["obstacle"], blame["causes"]), ("unknown", "budget", []))

    def test_run_searches_by_default_unless_it_prints_json(self):
        file = str(self.dir / self.write_scenario(LOCK_KEYS, *LOCK))
        for said in on_terminal("run", file), self.quorate("run", file, code=UNMET), self.quorate("run", file, "--brief", code=UNMET):
            self.assertIn(f"\ncause:   {LOCK_CAUSE}; ", said)
        self.assertNotIn("runs fail", self.quorate("run", file, "--blame=off", code=UNMET))
        self.assertNotIn("blame", self.json("run", file, code=UNMET))
        self.assertIn("on, off, or a time", self.refusal("run", file, "--blame", "5"))


class Pitfalls(CauseCase):
    def code(self, file, seed):
        return self.attempt("run", file, "--seed", seed, "--blame=off").returncode

    def test_faults_that_each_suffice_are_both_named(self):
        blame = self.blame(outage("2s", "15s"), "at: 500ms, pause: n2, for: 100ms",
                           "at: 1s, crash: [n2, n3], for: 2s", "at: 8s, pause: [n1, n2], for: 5s")
        self.assertEqual(bare(blame["sentence"]), "either is enough: crash n2, n3 at 1s for 2s, or pause n1, n2 at 8s for 5s")
        self.assertIn("--from 0.999s", blame["logs"])
        self.assertIn("--until 0.999s", blame["debug"])

    def test_a_fault_that_all_named_sets_share_does_not_seem_necessary(self):
        sentence = self.sentence(outage("4s", "12s"), *(f"at: 1s, crash: n{i}, for: 6s" for i in (1, 2, 3)))
        self.assertRegex(sentence, "^either is enough: .*; other steps may cause it too$")

    def test_a_fault_that_only_makes_a_failure_worse_is_called_so(self):
        sentence = self.sentence(outage("500ms", "20s"), "at: 1s, crash: n1, for: 12s", "at: 9s, crash: n2, for: 4s")
        self.assertIn("(without `crash n2`, the run fails at another time)", sentence)

    def test_a_rolling_restart_is_not_named_after_its_last_member(self):
        self.assertRegex(self.sentence("members: 3\nuntil: 9s\nexpect: [{at: end, elections: 0}]",
                                       "at: 1s, rolling-restart: {member: all, down: 500ms}"), "^rolling.restart .*all.* at 1s$")

    def test_operations_that_each_suffice_are_both_named(self):
        keys = "members: 4\nprobe: {put: 200ms}\nuntil: 12s\nexpect: [{at: end, elections: 0}]"
        removal = "ctl: member remove leader, expect: ok"
        self.assertEqual(self.sentence(keys, f"at: 1s, {removal}", f"at: 8s, {removal}"),
                         "either is enough: member remove leader at 1s, or member remove leader at 8s")
        self.assertRegex(self.sentence(keys, f"at: 1s, {removal}", "at: 8s, pause: leader, for: 3s"),
                         r"^either is enough: member remove leader at 1s, or pause leader \(n\d\) at 8s for 3s$")

    def test_an_operation_without_which_the_run_has_no_result_is_not_ruled_out(self):
        blame = self.blame("members: 1\nuntil: 4s", "at: 0s, ctl: put a 1", "at: 0s, ctl: put a 2", "at: 1s, ctl: compaction 3",
                           "at: 2s, ctl: get a --rev=2, expect: {error: no space}")
        self.assertEqual((blame["answer"], blame["obstacle"]), ("unknown", "other-failure"))

    def test_a_step_that_only_moves_the_leadership_is_not_named(self):
        keys = CLUSTER + "until: 10s\nexpect: [{during: 5s .. 10s, elections: 0}]"
        self.assertEqual(self.sentence(keys, "at: 1s, transfer: n2", "at: 6s, pause: n2, for: 3s"),
                         "pause n2 at 6s for 3s, when n2 is the leader")
        self.assertEqual(self.sentence(keys, "at: 1s, transfer: n2", "at: 6s, pause: leader, for: 3s"),
                         "pause leader (n2) at 6s for 3s")
        runs = {member: self.json("run", self.write_scenario(keys, "at: 1s, crash: n1, for: 3s", f"at: 6s, pause: {member}, for: 3s"),
                                  "--blame=on", or_code=UNMET) for member in ("n2", "n3")}
        [leader] = [member for member, run in runs.items() if "blame" in run]
        self.assertEqual(bare(runs[leader]["blame"]["sentence"]), f"pause {leader} at 6s for 3s, when {leader} is the leader")

    def test_a_step_that_may_only_move_the_leadership_is_not_named_after_a_cold_start(self):
        keys = "members: 3\nboot: cold\nuntil: 10s\nexpect: [{during: 5s .. 10s, elections: 0}]"
        self.assertEqual(self.sentence(keys, "at: 0s, start: all", "at: 3s, transfer: n2", "at: 6s, pause: n2, for: 3s"),
                         "pause n2 at 6s for 3s, and perhaps 1 more fault")

    def test_a_fault_that_a_later_step_has_repaired_is_not_named(self):
        self.assertEqual(self.sentence("members: 1\nuntil: 12s", "at: 1s, crash: n1", "at: 2s, crash: n1, for: 100ms",
                                       "at: 5s, pause: n1, for: 6500ms", "at: 6s, ctl: put a b, expect: ok"),
                         "pause n1 at 5s for 6.5s")

    def test_a_fault_keeps_its_time_if_its_condition_needs_another_fault(self):
        self.assertRegex(self.sentence(outage("4s", "16s"), "at: 1s, crash: n1, for: 3s",
                                       "when: leader != n1 and leader != none, within: 8s, after: 4s, pause: all, for: 5s"),
                         r"^pause all \(n1, n2, n3\) at [\d.]+s for 5s$")

    def test_one_round_of_a_repeat_is_named(self):
        self.assertRegex(self.sentence(outage("3s", "22s"), "repeat: {times: 3, steps: [{after: 2s, stop: n2}, {after: 5s, start: n2}]}",
                                       "at: 8s, pause: n3, for: 7s"),
                         r"^pause n3 at 8s for 7s together with stop n2 at 9[.\d]*s for 5[.\d]*s$")

    def test_an_operation_is_named_if_the_failure_needs_it(self):
        self.assertRegex(self.sentence(CLUSTER + "until: 4s\nexpect: [{at: end, leader: n1}]",
                                       "at: 1s, pause: n3, for: 100ms", "at: 2s, transfer: n2"),
                         r"^move-leader n2 at 2s$")
        self.assertEqual(self.sentence("members: 1\nuntil: 3s", "at: 1s, ctl: member add n2", "at: 2s, ctl: put a 1, expect: ok"),
                         "member add n2 at 1s")

    def test_another_failure_does_not_count_as_a_pass(self):
        """Without the crash, the command succeeds, which its step does not expect either."""
        blame = self.blame("members: 1\nuntil: 8s", "at: 1s, crash: n1", "at: 2s, ctl: put a b, expect: {error: no space}")
        self.assertEqual((blame["answer"], blame["obstacle"]), ("unknown", "other-failure"))

    def test_a_fault_without_which_only_this_seed_passes_is_not_named(self):
        """The crash starts an election, which n2 wins in some runs. The link fault only changes the random choices."""
        keys = CLUSTER + "until: 6s\nexpect: [{at: end, roles: {n2: follower}}]"
        steps = "at: 0s, link: n1 -> n2, delay: 1ms..90ms, for: 2s", "at: 1s, crash: n1"
        file, plain = self.write_scenario(keys, *steps), self.write_scenario(keys, steps[1], name="plain")
        seed = next(n for n in range(1, 200) if self.code(file, n) == UNMET and self.code(plain, n) == 0)
        self.assertEqual(self.sentence(keys, *steps, words=("--seed", str(seed))), "crash n1 at 1s")

    def test_a_random_fault_is_named(self):
        keys = outage("1s", "10s") + "\nnemesis: {pause: {mean-every: 5s, for: 3s}, link: {mean-every: 1s, for: 1s, delay: 1ms..5ms}}"
        keys = keys.replace("members: 3\nleader: n1", "members: 2")
        file = self.write_scenario(keys)
        seed = next(n for n in range(1, 50) if self.code(file, n) == UNMET)
        causes = self.blame(keys, words=("--seed", str(seed)))["causes"]
        self.assertEqual({fault["step"].split()[0] for cause in causes for fault in cause["faults"]}, {"pause"})


class Tables(CauseCase):
    def table(self, keys, *steps, words=()):
        """Returns the rows by their steps, and the sentence."""
        said = self.json("blame", self.write_scenario(keys, *steps), *words)
        rows = {bare(f"without {row['without']}" if "without" in row else f"only {row['only']}").strip():
                (row.get("same_seed"), row["fails"], row["runs"]) for row in said["rows"] if "leader" not in row}
        return rows, said["blame"]["sentence"]

    def test_the_sentence_has_the_counts_of_the_table(self):
        for jobs in "1", "3":
            rows, sentence = self.table(LOCK_KEYS, *LOCK, words=("--seeds", "8", "--jobs", jobs))
            self.assertEqual(sentence, f"{LOCK_CAUSE}; 8 of 8 runs fail this way with it, 0 of 8 without")
            self.assertEqual(rows, {"without": ("fails", 0, 0), "only": ("passes", 0, 8),
                                    "only pause n2 at 2s for 6s": ("fails", 8, 8),
                                    "only crash n3 at 1s for 500ms": ("passes", 0, 0)})

    def test_neither_forks_nor_cores_change_the_table(self):
        """The application makes the runs costly enough for forks. The crashes need their `start`."""
        file = self.write_scenario(outage("2s", "12s") + "\napps: {idle: {}}", "at: 2s, pause: n3, for: 100ms..900ms",
                                   "at: 3s, crash: n2", "at: 4s, crash: n3", "at: 7s, start: [n2, n3]")
        forked, alone = (self.json("blame", file, "--seeds", "5", "--app", "idle=quoratectl get a; exec sleep 99", "--jobs", jobs,
                                   env=self.env | {"QUORATE_NO_FORK": no_fork}) for jobs, no_fork in (("3", "0"), ("1", "1")))
        self.assertRegex(alone["blame"]["sentence"], "^crash n2 at 3s .* together with crash n3 at 4s")
        self.assertEqual((forked["rows"], forked["blame"]["runs"]), (alone["rows"], alone["blame"]["runs"]))
        self.assertEqual((forked["forked"] > 5, alone["forked"]), (True, 0))

    def test_the_table_shows_that_either_fault_is_enough(self):
        """An expectation refers to the first fault."""
        file = self.write_scenario("members: 1\nprobe: {put: 500ms}\nuntil: 8s\n"
                                   "expect: [{during: p .. 8s, longest-write-outage: '<= 1s'}]",
                                   "at: 1s, pause: n1, for: 2s, as: p", "at: 5s, pause: n1, for: 2s")
        said = self.quorate("blame", file, "--seeds", "7", "--jobs", "1")
        for row in "passes +0 of 7 fail +none", "fails +7 of 7 fail +only pause n1 at 1s", "fails +7 of 7 fail +only pause n1 at 5s":
            self.assertRegex(said, f"(?m)^{row}")
        self.assertRegex(said, r"\nfailure: .*outage.*\ncause: +either is enough: pause n1 at 1s")

    def test_the_table_says_why_a_row_starts_with_another_leader(self):
        file = self.write_scenario(outage("2s", "16s"), "at: 1s, crash: [n1, n2], for: 3s", "at: 7s, crash: n1, for: 8s",
                                   "at: 11s, pause: [n2, n3], for: 3s")
        said = " ".join(self.quorate("blame", file, "--seeds", "7", "--jobs", "1").split())
        self.assertRegex(said, r"none, with n[23] as the leader at the start .* may have moved the leadership")

    def test_a_failure_that_is_too_rare_for_run_gets_a_cause(self):
        """Any of eight members may win the election after the crash."""
        keys = "members: 9\nleader: n1\nuntil: 4s\nsettle: none\nexpect: [{at: end, roles: {n2: follower}}]"
        steps = "at: 0s, transfer: n3", "at: 1s, crash: n3"
        file = self.write_scenario(keys, *steps)
        seed = str(next(n for n in range(1, 200) if self.attempt("run", file, "--seed", n, "--blame=off").returncode == UNMET))
        self.assertIn("crash n3 at 1s", self.table(keys, *steps, words=("--seed", seed, "--jobs", "1"))[1])

    def test_no_run_starts_after_the_time_limit(self):
        blame = self.json("blame", self.write_scenario(LOCK_KEYS, *LOCK), "--time", "1ms")["blame"]
        self.assertEqual((blame["obstacle"], blame["runs"] <= 1), ("budget", True))


class Programs(CauseCase):
    def test_the_commands_begin_at_the_cause_on_etcd(self):
        blame = self.blame(LOCK_KEYS, *LOCK, words=("--on", "sim:etcd"))
        self.assertEqual(blame["sentence"], f"{LOCK_CAUSE}; 4 of 4 runs fail this way with it, 0 of 4 without")
        self.assertIn("--until 1.999s --debug n2", blame["debug"])
        self.assertRegex(self.shell(blame["logs"], UNMET), r"(?m)^ +2\.000000 .* pause n2")

    def test_a_page_has_one_command_for_the_logs_and_one_for_the_debugger(self):
        self.write("w.sh", "#!/bin/sh\nquoratectl get a\n[ -e $QUORATE_DIR/pid ] && exit 1\ntouch $QUORATE_DIR/pid\nexec sleep 99\n")
        file = self.write_scenario("members: 1\napps: {w: {}}\nuntil: 4s", "at: 1s, crash: w.1", "at: 3s, start: w.1")
        words = "run", file, "--app", "w=./w.sh"
        for budget in "off", "1ms", "on":
            said = self.attempt(*words, "--verbose", "--blame", budget).stdout
            self.assertEqual(re.findall(r"(?m)^(logs|debug): ", said), ["logs", "debug"])
        blame = json.loads(self.attempt(*words, "--json", "--blame=on").stdout)["blame"]
        self.assertIn("--from 0.999s", blame["logs"])
        self.assertIn("--until 0.999s", blame["debug"])

    def test_the_debugger_stops_before_the_cause(self):
        self.write("hello.gdb", "print 6 * 7\n")
        said = self.shell(self.blame(LOCK_KEYS, *LOCK)["debug"] + " --gdb-script hello.gdb", UNMET)
        self.assertRegex(said, r"(?s)n2 at 1\.999s.*\$1 = 42")

    def test_beside_a_known_bug_the_new_failure_is_examined(self):
        bug = ("calls: [{Put: {key: a, value: x}}, {Watch: {create_request: {key: a, start_revision: 50}}}, 300ms, "
               "{Watch: {progress_request: {}}}, 1s]")
        file = self.write_scenario("members: 1", "ctl: get a, expect: {contains: b}", bug)
        self.assertRegex(self.json("run", file, "--on", "sim:etcd", "--blame=on", code=1)["blame"]["identifier"], "^step/ctl/")

    def test_the_fault_of_an_application_is_named(self):
        self.write("w.sh", "#!/bin/sh\n[ -e $QUORATE_DIR/pid ] && echo stale pid file\ntouch $QUORATE_DIR/pid\n"
                           "quoratectl get a\nexec sleep 99\n")
        keys = "members: 1\napps: {w: {never: stale}}\nuntil: 5s"
        self.assertEqual(self.sentence(keys, "at: 1s, pause: w.1, for: 100ms", "at: 2s, crash: w.1", "at: 3s, start: w.1",
                                       words=("--app", "w=./w.sh")), "crash w.1 at 2s for 1s")

    def test_a_lost_request_has_no_length(self):
        self.write("w.sh", "#!/bin/sh\nsleep 1\nquoratectl put a 1 || echo lost\nexec sleep 99\n")
        self.assertRegex(self.sentence("members: 1\napps: {w: {never: lost}}\nuntil: 3s", "at: 0s, lose-request: {from: w, method: Put}",
                                       words=("--app", "w=./w.sh")), r"^lose the request .* at [.\d]+s$")

    def test_an_outage_after_the_failed_one_is_not_taken_for_it(self):
        """Without pre-vote, n3 also disrupts the leader when it returns, and many seeds then miss the limit again."""
        self.assertRegex(self.sentence(outage("3s", "10s"), "at: 1s, crash: n2, for: 5s", "at: 2s, partition: {isolate: n3}, for: 4s",
                                       words=("--on", "sim:etcd")), r"^crash n2 at 1s for 5s together with isolate n3 at 2s for 4s( \(without `crash n2`, .* another time\))?(;|$)")

    def test_blame_repeats_a_run_on_real_processes(self):
        file = self.write_scenario("members: 1\nsettle: none", "at: 0s, pause: n1, for: 10ms", "ctl: get a, expect: {contains: b}")
        self.assertEqual(self.json("blame", file, "--on", "quorated")["blame"]["answer"], "no-fault")

    def test_a_run_on_real_processes_is_not_repeated(self):
        blame = self.blame("members: 1\nsettle: none", "at: 0s, ctl: get a, expect: {contains: b}", words=("--on", "quorated"))
        self.assertEqual((blame["obstacle"], blame["runs"]), ("real-processes", 0))


class Suites(CauseCase):
    def suite(self, words, code):
        return super().suite(words, code, blame="")

    def project(self, top="", test=""):
        self.write_scenario(LOCK_KEYS, *LOCK)
        self.write("quorate.yaml", f"on: sim\n{top}\ntests:\n  lock: {{scenarios: [s], seeds: 1..2{test}}}\n")

    def test_the_sentence_is_in_every_output(self):
        self.project()
        self.assertIn(f"cause:   {LOCK_CAUSE}; ", self.shell("quorate test", UNMET))
        self.assertIn(LOCK_CAUSE, self.read("quorate-results/report/index.html"))
        self.assertIn(LOCK_CAUSE, ElementTree.fromstring(self.read("quorate-results/junit.xml")).findtext(".//failure"))
        [blame] = self.suite("--shard 1/2", UNMET)["lock"]["blame"]
        self.assertEqual((blame["sentence"].split(";")[0], blame["causes"][0]["faults"][0]["line"]), (LOCK_CAUSE, 12))
        self.suite("--shard 2/2 --blame off", UNMET)
        with sqlite3.connect(self.dir / "quorate-results/shard-2-of-2/results.db") as earlier_release:
            earlier_release.executescript("DROP TABLE cause; PRAGMA user_version = 1")
        self.shell("quorate report --db quorate-results/shard-2-of-2/results.db -o old")
        self.assertIn(f"{LOCK_CAUSE}; ", self.shell("quorate merge --verdict -o all.db quorate-results/shard-*/results.db", UNMET))
        self.shell("quorate report --campaign --db all.db -o all")
        self.assertIn(LOCK_CAUSE, self.read("all/index.html"))

    def test_a_report_leaves_out_the_cause_of_another_failure_of_the_run(self):
        self.quorate("run", self.write_scenario(LOCK_KEYS, *LOCK), "--blame=on", "--db", "r.db", code=UNMET)
        self.shell("quorate report --db r.db -o own")
        self.assertIn('class="line-experiment"', self.read("own/index.html"))
        with sqlite3.connect(self.dir / "r.db") as db:
            db.execute("UPDATE cause SET identifier = 'watch/order'")
        self.shell("quorate report --db r.db -o other")
        self.assertNotIn('class="line-experiment"', self.read("other/index.html"))

    def test_only_new_failures_are_examined(self):
        self.project()
        self.assertIn("blame", self.suite("--db kept.db", UNMET)["lock"])
        self.assertNotIn("blame", self.suite("--db kept.db", UNMET)["lock"])

    def test_the_option_overrides_the_key(self):
        self.project("blame: off")
        self.assertNotIn("blame", self.suite("", UNMET)["lock"])
        self.assertEqual(self.suite("--blame 7s", UNMET)["lock"]["blame"][0]["budget_ns"], 7 * 10**9)
        self.project("blame: often")
        self.assertIn("quorate.yaml:2:8: `blame` must be", self.shell("quorate test", INVALID))
        self.project(test=", blame: off")
        self.assertIn("move it to the top", self.shell("quorate test", INVALID))

    def test_the_time_limits_hold(self):
        self.env["QUORATE_TEST_RUN_TIME"] = "1s"
        for test, words in ("", "--time 2s"), (", time: 2s", ""):
            self.project(test=test)
            [blame] = self.suite(words, UNMET)["lock"]["blame"]
            self.assertEqual((blame["obstacle"], blame["runs"]), ("time-limit", 0))


class Signals(CauseCase):
    def search_of(self, pid):
        """Waits for the child that leads a process group, which only the search does."""
        while True:
            for stat in pathlib.Path("/proc").glob("[0-9]*/stat"):
                try:
                    parent, group = stat.read_text().rpartition(")")[2].split()[1:3]
                except (OSError, ValueError):
                    continue
                if (parent, group) == (str(pid), stat.parent.name):
                    return int(group)
            os.kill(pid, 0)
            time.sleep(0.01)

    def test_neither_a_signal_nor_a_crash_changes_the_verdict(self):
        self.write_scenario(outage("1s", "2m"), "at: 1s, pause: all, for: 2s")
        self.write("quorate.yaml", "on: sim\ntests: {long: {scenarios: [s]}}\n")
        for obstacle in "interrupted", "crashed":
            with subprocess.Popen(["quorate", "test", "--json"], cwd=self.dir, env=self.env, stdout=subprocess.PIPE,
                                  stderr=subprocess.DEVNULL) as suite:
                search = self.search_of(suite.pid)
                os.kill(search, signal.SIGSTOP)
                self.assertEqual(self.failed_in_junit(), {"long"})
                os.kill(*((suite.pid, signal.SIGINT) if obstacle == "interrupted" else (search, signal.SIGKILL)))
                summary = json.load(suite.stdout)
            self.assertEqual((suite.returncode, summary["exit"]), (UNMET, UNMET))
            self.assertEqual(summary["tests"][0]["blame"][0]["obstacle"], obstacle)

    def test_sigterm_also_ends_the_further_cases_of_a_run(self):
        file = self.write_scenario(outage("1s", "1m") + "\nvary: {length: [2s, 3s]}", "at: 1s, pause: all, for: '${length}'")
        for number, code, cases in (signal.SIGINT, UNMET, 2), (signal.SIGTERM, -signal.SIGTERM, 1):
            with subprocess.Popen(["quorate", "run", file, "--blame=on", "--json"], cwd=self.dir, env=self.env, text=True,
                                  stdout=subprocess.PIPE) as run:
                os.kill(self.search_of(run.pid), signal.SIGSTOP)
                run.send_signal(number)
                said = run.stdout.read()
            self.assertEqual((run.returncode, said.count('"obstacle":"interrupted"')), (code, cases))

    def test_a_terminal_shows_the_progress_until_the_answer(self):
        file = self.write_scenario(outage("1s", "1m"), "at: 1s, pause: all, for: 2s")
        reader, writer = pty.openpty()
        self.addCleanup(os.close, reader)
        with subprocess.Popen(["quorate", "run", file], cwd=self.dir, env=self.env, stdout=writer, stderr=writer) as run:
            os.close(writer)
            text = ""
            os.kill(self.search_of(run.pid), signal.SIGSTOP)
            while "Ctrl-C skips this" not in text:
                text += os.read(reader, 65536).decode(errors="replace")
            run.send_signal(signal.SIGINT)
            while "verdict:" not in text:
                text += os.read(reader, 65536).decode(errors="replace")
        self.assertRegex(text, r"\rfinding the cause in s: \d+ runs?, \d+s of 60s CPU time; [^\r]*\r\x1b\[K\s*FAIL ")


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env python3
"""What `quorate run` and `campaign` print on a terminal and in a pipe: terminal.py QUORATE"""

import os
import pathlib
import pty
import re
import shlex
import subprocess
import sys
import termios
import unittest
import unittest.mock

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import QUORATE, BaseCase
from support.terminal import in_pipe, on_terminal

TWO_FAILURES = """version: 2
scenario: wrong
members: 3
load: {rate: 5/s}
timeline: [{at: 1s, crash: leader}]
until: 6s
expect:
  - {at: end, elections: 0}
  - {at: end, voters: 5}
"""


class Terminal(BaseCase):
    def test_bookkeeping_appears_only_with_verbose(self):
        concise = on_terminal("run", "leader-crash")
        self.assertEqual(in_pipe("run", "leader-crash"), concise)
        for whole in in_pipe("run", "leader-crash", "--verbose"), on_terminal("run", "leader-crash", "--verbose"):
            for label in "\nops ", "\nservice ", "\nsettle ", "\ntrace-hash: ":
                self.assertIn(label, whole)
                self.assertNotIn(label, concise)
        self.assertLessEqual(max(map(len, concise.splitlines())), 100)

    def test_pass_ends_with_the_verdict(self):
        self.assertRegex(on_terminal("run", "leader-crash"), r"\nverdict: pass on built-in quorated \S+\n$")

    def test_row_of_a_step_counts_the_members_after_it(self):
        text = in_pipe("run", "leader-crash")
        self.assertRegex(text, r"crash n\d +3 +2 +2\n")
        self.assertRegex(text, r"start n\d +3 +2 +3\n")

    def test_last_screen_has_every_failure_and_the_command_that_repeats_it(self):
        pathlib.Path("wrong.yaml").write_text(TWO_FAILURES)
        screen = "\n".join(on_terminal("run", "wrong.yaml").splitlines()[-24:])
        for text in "wrong.yaml:8:", "wrong.yaml:9:", "quorate run wrong.yaml --seed 1", "verdict: unmet":
            self.assertIn(text, screen)

    def test_progress_line_is_cut_to_the_width_of_the_terminal(self):
        reader, writer = pty.openpty()
        termios.tcsetwinsize(writer, (24, 30))
        command = [QUORATE, "campaign", "nightly", "--seeds", "1..100000", "--jobs", "1"]
        with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=writer) as campaign:
            os.close(writer)
            text = ""
            while not (line := re.search(r"\r([^\r]*%[^\r]*)\x1b\[K", text)):
                text += os.read(reader, 65536).decode()
            campaign.kill()
        os.close(reader)
        self.assertEqual(len(line[1]), 29, line[1])


class Campaign(BaseCase):
    LONG = "a-key-" + "x" * 40 + " --print-value-only --consistency=l --command-timeout=4s --limit=1234"

    def write_failing(self, name, key):
        step = f"{{at: 1s, ctl: get {key}, expect: {{contains: b}}}}"
        pathlib.Path(f"{name}.yaml").write_text(f"version: 2\nscenario: {name}\nmembers: 1\ntimeline: [{step}]\n")

    def test_a_pass_is_short_and_ends_with_the_result(self):
        lines = on_terminal("campaign", "leader-crash", "--seeds=1..3").splitlines()
        self.assertRegex(lines[-1], r"^exit 0 \(worst: pass; 3 runs: 3 pass\) on built-in quorated \S+$")
        self.assertLess(len(lines), 8, lines)
        self.assertRegex(in_pipe("campaign", "leader-crash", "--seeds=1", "--verbose"),
                         r"(?s)\n  oracle .*\n  settle .*\nexit 0 \(worst: pass; 1 run: 1 pass\) on [^\n]+\n$")

    def test_a_new_failure_follows_the_accepted_one_with_a_command_that_repeats_it(self):
        self.write_failing("old", "a")
        self.write_failing("new", "c")
        pathlib.Path("known").write_text("old step/*\n")
        said = on_terminal("campaign", "old.yaml", "new.yaml", "leader-crash", "--seeds=1..2", "--known=known")
        self.assertRegex(said, r"(?s)\naccepted by --known:\n +old: step .*\(2\s+runs\)\n\nNEW  unmet in new  \(2 of 6 runs\)\n"
                               r".*\nexit 7 \(1 new failure, 1 accepted; 6 runs: 2 pass, 4 unmet\) on [^\n]+\n$")
        self.assertNotIn("leader-crash", said)
        self.assertIn("verdict: unmet", in_pipe(*shlex.split(re.search(r"again: +quorate (.*)", said)[1])))

    def test_the_last_line_explains_why_failed_runs_exit_with_0(self):
        self.write_failing("old", "a")
        words = "campaign", "old.yaml", "--seeds=1", "--known=step/*"
        self.assertIn("exit 0 (no new failure, 1 accepted; 1 run: 1 unmet)", on_terminal(*words))

    def test_the_last_line_of_a_pass_says_how_few_scenarios_ran(self):
        pathlib.Path("a.yaml").write_text("version: 2\nscenario: a\nmembers: 1\nvary: {time: 1..6}\nrounds: {cases: 6}\nuntil: ${time}s\n")
        words = "campaign", ".", "--seeds=1", "--jobs=1", "--time=3s"
        with unittest.mock.patch.dict(os.environ, QUORATE_TEST_RUN_TIME="1s"):
            for more in [], ["--verbose"], ["--baseline=sim"], ["--baseline=sim", "--verbose"]:
                self.assertRegex(in_pipe(*words, *more), r"\nexit 0 \(.*; only [1-5] of 6 scenarios ran\) on .+\n$")
            self.assertNotIn("scenarios ran", in_pipe(*words[:-1], "--seeds=1..99", "--time=9s"))

    def test_the_calls_of_an_application_are_summed_and_leave_no_check_inconclusive(self):
        pathlib.Path("own.yaml").write_text("version: 2\nscenario: own\nmembers: 1\napps: {w: {}}\nuntil: 2s\n")
        ctl = shlex.quote(os.path.join(os.path.dirname(QUORATE), "quoratectl"))
        words = "campaign", "own.yaml", "--seeds=1..2", "--app", f"w={ctl} put a 1; {ctl} get a; sleep 9"
        whole = in_pipe(*words)
        for said in whole, on_terminal(*words):
            self.assertRegex(said, r"calls +of applications, in 2 runs: 4 served, 0 failed\n")
        self.assertNotIn("inconclusive", whole)

    def test_an_exit_that_is_no_failure_comes_with_the_reason(self):
        pathlib.Path("own.yaml").write_text("version: 2\nscenario: own\nmembers: 3\nprobe: {put: 200ms}\nuntil: 3s\n"
                                            "timeline: [{at: 1s, disk: {member: n3, fail: {op: sync}}, for: 1s}]\n")
        self.assertRegex(on_terminal("campaign", "own.yaml", "--seeds=1"),
                         r"(?s)1 member exited with an error.*an exit was allowed, because the member's disk had a fault")

    def test_a_green_summary_fits_on_one_screen_with_any_number_of_tolerated_failures(self):
        for number in range(40):
            self.write_failing(f"old{number}", "a")
        pathlib.Path("known").write_text("".join(f"old{number} step/*\n" for number in range(20)))
        said = in_pipe("campaign", ".", "raft-storm-elections", "--seeds=1", "--known=known", "--baseline=sim", "--brief")
        self.assertIn("exit 0 (no regression, 20 inherited, 20 accepted; ", said)
        self.assertLessEqual(len(said.splitlines()), 24, said)
        self.assertNotIn("broken", said)

    def test_the_sentence_of_a_failure_is_not_cut(self):
        self.write_failing("long", self.LONG)
        for said in on_terminal("campaign", "long.yaml", "--seeds=1"), in_pipe("campaign", "long.yaml", "--seeds=1"):
            self.assertIn(self.LONG, " ".join(said.split()))

    def test_scenarios_without_a_run_and_missed_situations_do_not_precede_a_failure(self):
        self.write_failing("first", "a")
        words = "campaign", "first.yaml", "raft", "--seeds=1", "--max-failures=1", "--jobs=1"
        self.assertNotRegex(on_terminal(*words), "raft-storm-elections|situations")
        self.assertIn("No run reached these situations", on_terminal("campaign", "raft-storm-elections", "--seeds=1"))

    def test_verbose_has_the_tables_whatever_the_result(self):
        self.write_failing("first", "a")
        said = in_pipe("campaign", "leader-crash", "nightly", "first.yaml", "raft-storm-elections", "--seeds=1", "--jobs=1", "--verbose")
        for row in r"leader-crash +1 +1 ", r"first +1 +0 ", r"focus +runs ":
            self.assertRegex(said, r"\n  " + row)
        self.assertRegex(said, r"\nrare Raft situations: ")

    def test_writes_that_a_passing_run_lost_come_with_the_reason(self):
        said = on_terminal("campaign", "force-new-cluster-loses-writes", "--seeds=1")
        self.assertRegex(said, r"(?s)lost when a step restored or rebuilt the cluster.*exit 0 ")
        again = in_pipe(*shlex.split(re.search(r"first one: quorate (.*)", said)[1]))
        self.assertRegex(again, r"\nimpact: +.*acknowledged writes? lost")

    def test_runs_that_tested_nothing_have_no_culprit_and_no_advice_to_try_more_seeds(self):
        said = on_terminal("campaign", "test-suite", "--seeds=1..2", "--", "true")
        self.assertRegex(said, r"(?s)\nNO RESULT  undecided .*never tried to connect.*\nexit 6 \(no result; ")
        self.assertNotRegex(said, "culprit|more seeds")

    def test_a_family_of_checks_that_is_off_has_a_line(self):
        pathlib.Path("one.yaml").write_text("version: 2\nscenario: one\nmembers: 1\nuntil: 1s\n")
        said = on_terminal("campaign", "one.yaml", "--on", "sim:quorated")
        self.assertIn("Raft messages are not checked, because only those of etcd can be decoded", said)


unittest.main()

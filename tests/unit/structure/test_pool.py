#!/usr/bin/env python3
"""The pool of tests fails when one of its tests does, and CI leaves out only tests that it runs in another way."""
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

SUPPORT = pathlib.Path(__file__).resolve().parents[2] / "support"


class Pool(unittest.TestCase):
    def setUp(self):
        self.build = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def run_pool(self, *tests, variant=""):
        """Each test is (name, job, shell command)."""
        (self.build / "CTestTestfile.cmake").write_text("".join(
            f"add_test({name} sh -c [=[{command}]=])\nset_tests_properties({name} PROPERTIES LABELS {job} TIMEOUT 600)\n"
            for name, job, command in tests))
        return subprocess.run([SUPPORT / "pool.py", self.build / "pool"], text=True, capture_output=True, check=False,
                              input="".join(f"{self.build}\t{name}{variant}\n" for name, *_ in tests))

    def test_an_exit_code_or_a_signal_fails_the_pool_and_the_other_tests_still_run(self):
        done = self.run_pool(("exits", "quick", "echo the-reason; exit 3"), ("dies", "real", "kill -9 $$"), ("passes", "slow", "true"))
        self.assertEqual(done.returncode, 1)
        for text in "the-reason", "exit code 137", "failed: exits", "failed: dies", "1 passed, 2 failed":
            self.assertIn(text, done.stdout)

    def test_an_empty_pool_fails(self):
        self.assertEqual(self.run_pool().returncode, 1)

    def test_a_test_on_real_clocks_runs_while_all_cores_are_taken(self):
        cores = range(len(os.sched_getaffinity(0)))
        fifos = [f"{event}{core}" for event in ("started", "released") for core in cores]
        for fifo in fifos:
            os.mkfifo(self.build / fifo)
        done = self.run_pool(*[(f"computes{core}", "slow", f"cat started{core} released{core}") for core in cores],
                             ("waits", "real", "; ".join(f"echo >{fifo}" for fifo in fifos)))
        self.assertEqual(done.returncode, 0, done.stdout)

    def test_real_tests_with_a_twin_run_together_after_all_others_even_after_a_failure(self):
        os.mkfifo(self.build / "meeting")
        done = self.run_pool(("real.a", "real", "ls ended.a ended.b ended.c >found; echo >meeting; test $(wc -l <found) = 3"),
                             ("real.b", "real", "cat meeting"), ("real.c", "real", "touch ended.c"),
                             ("virtual.a", "virtual", "touch ended.a"), ("virtual.b", "virtual", "touch ended.b; false"))
        self.assertIn("\nfailed: virtual.b\n4 passed, 1 failed", done.stdout)
        started = re.findall(r"Start +\d+: (\S+)", done.stdout)
        self.assertEqual(set(started[3:]), {"real.a", "real.b"})

    def test_a_variant_gets_its_own_binaries_and_its_own_cost(self):
        done = self.run_pool(("path", "quick", 'test "${PATH%%:*}" = /other/bin'), variant="\tother-etcd\t/other/bin")
        self.assertEqual(done.returncode, 0, done.stdout)
        self.assertRegex((self.build / "pool/costs.txt").read_text(), r"^path@other-etcd( [\d.]+){3}\n$")


class Costs(unittest.TestCase):
    def test_measured_times_replace_the_recorded_ones_and_removed_tests_are_dropped(self):
        top = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        files = {"tests/costs.txt": "kept 9 9\nslower 9 9\nfaster 9 9\ngone 9 9\ngone@sanitized 9 9\nemulated@arm64 9 9\n",
                 "build/tests.txt": "kept slow\nslower slow\nfaster slow\nnew slow\n", "build-sanitized/tests.txt": "gone slow\n",
                 "one": "slower 20.2 15,5 1.0\nfaster 1 1 0\n", "two": "new@sanitized 7 5 1\n"}
        for name, text in files.items():
            (top / name).parent.mkdir(exist_ok=True)
            (top / name).write_text(text)
        (top / "tests/support").mkdir()
        subprocess.run([shutil.copy(SUPPORT / "costs.py", top / "tests/support"), top / "one", top / "two"], check=True)
        self.assertEqual((top / "tests/costs.txt").read_text().splitlines()[1:],
                         ["emulated@arm64 9 9.0", "kept 9 9.0", "new@sanitized 7 6.0", "slower 20 16.5"])


class Selection(unittest.TestCase):
    def test_only_repetitions_are_left_out(self):
        kept = ["sanitized fuzz.parser quick", "release unit.long integration target", "sanitized unit.sockets real",
                "release virtual.waits virtual", "release real.kills real", "sanitized unit.leaks slow"]
        left_out = ["release unit.short quick", "sanitized unit.long integration target", "release unit.sockets real",
                    "release real.waits real", "sanitized unit.short quick", "release fuzz.parser quick"]
        selected = subprocess.check_output([SUPPORT / "ci_selection.py"], input="\n".join(left_out + kept), text=True)
        self.assertEqual(selected.splitlines(), kept)


unittest.main()

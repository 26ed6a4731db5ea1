"""In a large suite, a test costs as much as in a small one: large.py QUORATE [TEST]."""
import os
import pathlib
import shutil
import sqlite3
import subprocess
import sys
import time
import unittest
from contextlib import closing

import project

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import INVALID, UNFINISHED

LARGE = 33  # from so many tests on, a suite closes those that wait, and writes its JUnit report less often


class Case(project.Case):
    def setUp(self):
        super().setUp()
        self.scenario("good")

    def write_suite(self, count, defaults="on: sim", **own):
        """Writes the tests t1, t2 and so on. `own` has the keys of some of them."""
        tests = {f"t{i}": "scenarios: good" for i in range(1, count + 1)} | own
        self.write("quorate.yaml", f"{defaults}\ntests:\n" + "".join(f"  {name}: {{{keys}}}\n" for name, keys in tests.items()))

    def start(self, *words):
        process = self.enterContext(subprocess.Popen(["quorate", "test", "--jobs=1", *words], cwd=self.dir, env=self.env,
                                                     stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
        self.addCleanup(process.kill)
        return process

    def stored(self, test):
        with closing(sqlite3.connect(self.dir / "quorate-results/results.db")) as db:
            return db.execute("SELECT verdict, summary, details FROM test WHERE name = ?", [test]).fetchone()


class Work(Case):
    def bytes_moved(self, command):
        """Returns how many bytes the command reads and writes."""
        counts = dict(line.split(": ") for line in self.shell(f"{command} >log 2>&1 && cat /proc/$$/io; true").splitlines())
        return int(counts["rchar"]), int(counts["wchar"])

    def test_the_bytes_that_a_test_reads_and_writes_do_not_grow_with_the_suite(self):
        self.env["QUORATE_TEST_RUN_TIME"] = "1ms"
        per_test = []
        for count in 40, 160:
            self.write_suite(count)
            # The other shards have the runs, which would only cost time.
            moved = self.bytes_moved(f"quorate test --jobs 1 --shard 1/1000 --db {count}.db -o {count}")
            per_test.append([amount / count for amount in moved])
        for small, large in zip(*per_test):
            self.assertLess(large, 1.2 * small, per_test)

    def test_waiting_tests_keep_little_memory_for_each_fork_to_copy(self):
        peaks_kib = []
        for count in 100, 400:
            self.write_suite(count)
            _, status, usage = os.wait4(self.start("--list").pid, 0)
            self.assertEqual(status, 0)
            peaks_kib.append(usage.ru_maxrss)
        self.assertLess((peaks_kib[1] - peaks_kib[0]) / 300, 20, peaks_kib)

    def test_a_server_is_asked_for_its_version_once_for_all_tests(self):
        self.write("etcd", f'#!/bin/sh\necho "$*" >>{self.dir}/asked\nexec {shutil.which("etcd")} "$@"\n', 0o755)
        self.write_suite(3, "on: etcd=./etcd")
        self.shell("quorate test --list")
        self.assertEqual(self.read("asked").splitlines().count("--version"), 1)


class Waiting(Case):
    def test_a_killed_suite_has_the_result_of_a_short_test_before_a_long_one(self):
        self.env["QUORATE_TEST_RUN_TIME"] = "10ms"
        self.write_suite(4 * LARGE, t3="scenarios: good, seeds: 1..1000000")
        process = self.start()
        while not (self.dir / "quorate-results/junit.xml").exists() or "t2" in self.failed_in_junit():
            self.assertIsNone(process.poll())
            time.sleep(0.05)
        process.kill()
        process.wait()
        self.assertEqual(self.failed_in_junit(), {f"t{i}" for i in range(3, 4 * LARGE + 1)})
        self.assertEqual([self.stored(test)[0] for test in ("t1", "t2", "t3")], ["pass", "pass", "unfinished"])

    def test_a_changed_scenario_makes_a_test_unfinished_but_an_application_file_or_a_pipe_does_not(self):
        self.scenario("cases/removed")
        self.scenario("cases/kept")
        os.mkfifo(self.dir / "pipe.yaml")
        self.write("job.sh", "exec sleep 9")
        self.write("job.yaml", "version: 2\nscenario: job\nmembers: 1\nprobe: {put: 200ms}\napps: {job: {}}\nuntil: 1s\n")
        self.write_suite(LARGE, t1="scenarios: cases/removed.yaml", t2="scenarios: cases",
                         t3="scenarios: job.yaml, app: {job: sh job.sh}", last="scenarios: pipe.yaml")
        process = self.start("--shard", "1/1000", "-o", "quorate-results")
        with open(self.dir / "pipe.yaml", "w", encoding="utf-8") as pipe:  # waits until the other tests are checked
            (self.dir / "cases/removed.yaml").unlink()
            self.write("job.sh", "exec sleep 8")
            pipe.write(self.read("good.yaml"))
        self.assertEqual(process.wait(), UNFINISHED)
        self.assertEqual(self.failed_in_junit(), {"t1", "t2"})
        self.assertIn('no scenario "cases/removed.yaml"', self.stored("t1")[2])
        self.assertEqual(self.stored("t2")[1], "not run: its files have changed since the suite began")
        self.assertEqual(self.stored("t3")[0], "elsewhere")  # its only run belongs to another shard

    def test_an_application_that_no_scenario_has_is_refused(self):
        self.write_suite(LARGE, t2="scenarios: good, app: {job: 'sleep 1'}")
        self.assertRegex(self.shell("quorate test --list", INVALID), "in the test t2:\n.*no scenario has this name")


unittest.main()

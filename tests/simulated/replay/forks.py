"""A fork from a checkpoint never changes a result: forks.py QUORATE SHARER [TEST]."""
import contextlib
import ctypes
import os
import pathlib
import signal
import sqlite3
import subprocess
import sys
import time
import unittest

sys.dont_write_bytecode = True

import replay_case
from replay_case import ETCD

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import INVALID, QUORATE, UNMET

SHARER = os.path.abspath(sys.argv.pop(1))
APP = "--app", f"db={SHARER} | cat"
ENDLESS = 1000000
PR_SET_CHILD_SUBREAPER = 36


class Case(replay_case.Case):
    def rows(self, query, db="runs.db"):
        with contextlib.closing(sqlite3.connect(self.dir / db, timeout=600)) as connection:
            return connection.execute(query).fetchall()

    def campaign(self, seeds, *words, jobs=1, code=0, **variables):
        """Returns the number of forked runs, and the result of each seed."""
        (self.dir / "runs.db").unlink(missing_ok=True)
        summary = self.json("campaign", "own.yaml", "--seeds", seeds, "--jobs", str(jobs), "--db", "runs.db", *words,
                            code=code, env=self.env | variables)
        return summary["forked"], self.results()

    def results(self):
        return dict(self.rows("SELECT seed, trace_hash || verdict || events FROM run"))

    def assert_equal_without_forks(self, count, forked, *words, code=0):
        none, alone = self.campaign(f"1..{count}", *words, code=code, QUORATE_NO_FORK="1")
        self.assertEqual((none, len(set(alone.values()))), (0, count))
        self.assertEqual(self.campaign(f"1..{count}", *words, code=code), (forked, alone))
        return alone

    def application(self, seeds, app="ready: mixed"):
        self.scenario(f"members: []\napps: {{db: {{{app}}}}}\ncheckpoint: {{at: 1s, seeds: {seeds}}}\nuntil: 3s",
                      "at: 2s, power-off: db.1, for: 10ms..500ms")


class Applications(Case):
    def test_processes_with_shared_memory_fork_for_any_jobs_and_shard(self):
        self.application(12)
        alone = self.assert_equal_without_forks(24, 24, *APP)
        forked, shard = self.campaign("3..24", *APP, "--shard", "2/2", jobs=2)
        self.assertGreater(forked, 0)
        self.assertEqual(shard, {seed: alone[seed] for seed in range(4, 25, 2)})

    def test_memory_that_cannot_be_forked_makes_runs_start_from_the_beginning(self):
        self.application(3)
        self.assert_equal_without_forks(3, 0, "--app", f"db={SHARER} private-file")

    def test_a_forked_run_keeps_memory_that_the_program_hides_from_its_children(self):
        self.application(3)
        self.assert_equal_without_forks(3, 3, "--app", f"db={SHARER} wipe")

    def test_forked_failures_are_stored_up_to_the_limit_and_replay_alone(self):
        self.application(8, "never: ^late")
        app = "--app", "db=sleep 1.5; od -N8 /dev/urandom; echo late; sleep 9"
        self.assert_equal_without_forks(8, 8, *app, code=UNMET)
        self.assertEqual(self.rows("SELECT count(DISTINCT run) FROM event"), [(5,)])
        self.assertIn("the same run as recorded", self.quorate("replay", "--db", "runs.db", "own/4", *app, code=UNMET))


class Groups(Case):
    HEAD = "members: 3\nload: {rate: 20/s}\nnemesis: {crash: {mean-every: 1s, for: 300ms}}\nuntil: 4s\n"

    def trace_hash(self, seed, *words):
        return self.json("run", "own.yaml", "--seed", str(seed), *words)["trace_hash"]

    def test_a_group_is_one_run_until_the_checkpoint(self):
        self.scenario(self.HEAD)
        independent = [self.trace_hash(seed, "--until", "1999ms") for seed in (1, 4)]
        self.scenario(self.HEAD + "checkpoint: {at: 2s, seeds: 3}")
        self.assertEqual([self.trace_hash(seed, "--until", "1999ms") for seed in (3, 5)], independent)
        self.assert_equal_without_forks(6, 6)
        self.quorate("record", "own.yaml", "--seed", "5", "-o", "recorded.yaml")
        for name in "own", "recorded":
            self.quorate("run", f"{name}.yaml", "--seed", "5", "--db", f"{name}.db")
        self.assertEqual(self.quorate("replay", "--db", "recorded.db", "--calls"),
                         self.quorate("replay", "--db", "own.db", "--calls"))

    def test_a_checkpoint_at_the_end_is_rejected(self):
        self.assertIn("later than `at`", self.quorate("run", self.scenario(self.HEAD + "checkpoint: {at: 4s}"), code=INVALID))


def children_of(pid):
    """A forked run lasts milliseconds, which is less than a search of all of /proc may take."""
    with contextlib.suppress(OSError):
        return [int(child) for child in pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()]
    return []


class Processes(Case):
    def start(self):
        """Returns a campaign that cannot finish as soon as it forks, and the children of its checkpoint."""
        self.application(ENDLESS)
        ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
        campaign = subprocess.Popen([QUORATE, "campaign", "own.yaml", "--seeds", f"1..{ENDLESS}", "--jobs", "1", "--db", "runs.db",
                                     *APP], cwd=self.dir, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(campaign.kill)
        while campaign.poll() is None:
            pids = [pid for worker in children_of(campaign.pid) for checkpoint in children_of(worker)
                    for pid in children_of(checkpoint)]
            if len(pids) > 5:  # four are parked
                return campaign, pids
            time.sleep(0.001)
        return self.fail("the campaign has not forked")

    def test_a_checkpoint_that_loses_a_process_changes_no_result(self):
        campaign, pids = self.start()
        with contextlib.suppress(ProcessLookupError):
            os.kill(min(pids), signal.SIGKILL)
        last = len(self.results()) + 5  # at most two of these runs have begun before the kill
        while len(self.results()) < last:
            self.assertIsNone(campaign.poll())
            time.sleep(0.01)
        campaign.send_signal(signal.SIGINT)
        campaign.wait()
        disturbed = {seed: result for seed, result in self.results().items() if seed <= last}
        self.assertEqual(disturbed, self.campaign(f"1..{last}", *APP)[1])

    def test_a_killed_campaign_leaves_no_process(self):
        for how in signal.SIGKILL, signal.SIGINT:
            campaign, _ = self.start()
            campaign.send_signal(how)
            campaign.wait()
            with self.assertRaises(ChildProcessError):  # orphans become children of this process
                while True:
                    os.wait()


class Etcd(Case):
    def test_forks_amid_faults_and_failpoints(self):
        self.scenario("members: 3\nleader: n1\nload: {rate: 30/s}\ncheckpoint: {at: 1s}\nuntil: 2500ms",
                      "at: 500ms, pause: {member: n2, in: wal.WAL.Save}, for: 600ms", "at: 900ms, ctl: defrag",
                      "at: 1200ms, power-off: n3, for: 100ms..500ms")
        self.assert_equal_without_forks(5, 5, *ETCD)

    def test_each_case_of_a_sweep_is_the_run_of_its_file(self):
        """The expectation makes the cases fail, so that they are stored."""
        self.scenario("members: 1\nuntil: 2s", "at: 0s, ctl: put a 1, as: put, expect: ok")
        summary = self.json("sweep", "own.yaml", *ETCD, "--member", "n1", "--step", "put", "-o", "sweep.yaml",
                               "--jobs", "1", code=UNMET)
        stored = sorted((self.dir / "quorate-failures").glob("*.db"))
        self.assertEqual(summary["forked"], summary["runs"])
        self.assertGreater(len(stored), 1)
        for db in stored:
            self.assertIn("the same run as recorded", self.quorate("replay", "--db", db, code=UNMET))


class Shrinking(Case):
    def test_forks_and_workers_do_not_change_the_small_file(self):
        self.scenario("members: 1\nload: {rate: 20/s, mix: {random-txn: 1, put: 1}}\nuntil: 1s", "at: 100ms, ctl: put a 1",
                      "at: 200ms, calls: [{Put: {key: b}}, {Put: {key: c}}]", "at: 300ms, pause: n1, for: 100ms",
                      "at: 500ms, ctl: get b, expect: {contains: value}")
        alone, *others = (self.json("shrink", "own.yaml", *ETCD, "--jobs", jobs, env=self.env | {"QUORATE_NO_FORK": no_fork})
                          for jobs, no_fork in (("2", "1"), ("1", "0"), ("2", "0")))
        self.assertEqual(alone["forked"], 0)
        for forked in others:
            self.assertEqual(forked["scenario"], alone["scenario"])
            self.assertGreater(forked["forked"], 20)


if __name__ == "__main__":
    unittest.main()

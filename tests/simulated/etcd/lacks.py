#!/usr/bin/env python3
"""Scenarios that name what a build of etcd lacks, or has renamed: lacks.py QUORATE BREAK_ETCD [TEST].

Each build is a copy of the etcd of PATH with one text or function changed, so its version tells nothing."""
import contextlib
import pathlib
import shutil
import sqlite3
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import INVALID, UNDECIDED, UNMET, UNSAFE, BaseCase

BREAK_ETCD = pathlib.Path(sys.argv.pop(1)).resolve()
ONCE = "--seeds=1..1", "--jobs=1", "--known=etcd-bugs"
HEAD = "version: 2\nscenario: {}\nmembers: 1\nboot: quick\nprobe: {{put: 50ms}}\nuntil: 100ms\n"


class Case(BaseCase):
    def setUp(self):
        super().setUp()
        self.write("plain.yaml", HEAD.format("plain"))

    def build(self, old, new):
        binary = pathlib.Path(shutil.which("etcd")).read_bytes()
        self.assertIn(old, binary)
        (self.dir / "etcd").write_bytes(binary.replace(old, new))
        (self.dir / "etcd").chmod(0o755)
        return f"--on=sim:etcd={self.dir / 'etcd'}"

    def copy(self, shipped):
        return self.write("copy.yaml", self.stdout("scenario", "show", shipped))

    def assert_not_run(self, on, shipped, reason):
        """Requires that a campaign that includes the scenario passes, and that its outputs name it with the reason."""
        self.write("all/plain.yaml", self.read("plain.yaml"))
        self.write("all/campaign.include", f"etcd/{shipped}.yaml\n")
        self.quorate("campaign", "plain.yaml", shipped, on, *ONCE, code=UNDECIDED)
        said = self.attempt("campaign", "all", on, *ONCE, "--db=results.db", code=0)
        self.assertRegex(said.stdout, f"not run: {shipped}\n +etcd [0-9.]+ {reason}")
        with contextlib.closing(sqlite3.connect("results.db")) as db:
            rows = db.execute("SELECT scenario, reason FROM not_run").fetchall()
        self.assertEqual([name for name, _ in rows], [shipped])
        self.assertRegex(rows[0][1], reason)
        self.assertIn("no scenario fits", self.refusal("campaign", shipped, on, *ONCE))

    def assert_gap(self, on, file, reason, code=UNDECIDED):
        gaps = self.json("campaign", "plain.yaml", file, on, *ONCE, code=code)["untested_scenarios"]
        self.assertNotIn("plain", [gap["scenario"] for gap in gaps])
        self.assertRegex("\n".join(gap["reason"] for gap in gaps), reason)


class Files(Case):
    def broken(self, function, source=shutil.which("etcd")):
        self.execute([BREAK_ETCD, source, "skip", function, "broken"])
        return f"--on=sim:etcd={self.dir / 'broken'}"

    def without(self, function="etcdserver.(*storage).SaveSnap"):
        """Like etcd's main branch, this build has neither the files nor their flag."""
        self.build(b"max-snapshots", b"max-snapshotx")
        return self.broken(function, "etcd")

    def test_only_the_shipped_case_that_needs_them_is_not_run(self):
        on = self.without()
        said = self.json("campaign", "raft-corrupt-files", on, *ONCE)
        entry, = said["not_run"]
        self.assertRegex(f"{entry['scenario']}: {entry['reason']}", "snapshot: etcd .* writes no .snap files")
        self.assertEqual(said["reach"]["cases_reached"], 1)
        self.assert_not_run(on, "etcd-read-error-discards-snapshot", "writes no .snap files")

    def test_a_build_that_writes_them_runs_every_case_even_without_their_flag(self):
        on = self.build(b"max-snapshots", b"max-snapshotx")
        said = self.json("campaign", "raft-corrupt-files", "raft-snapshot-crash-points", on, *ONCE)
        self.assertEqual((said["not_run"], said["reach"]["cases_reached"]), ([], 4))

    def test_a_build_that_has_their_flag_and_writes_none_fails(self):
        on = self.broken("etcdserver.(*storage).SaveSnap")
        self.assertEqual(self.json("campaign", "raft-corrupt-files", on, *ONCE, code=UNMET)["not_run"], [])

    def test_a_build_that_needs_them_and_writes_none_fails(self):
        on = self.without("snap.(*Snapshotter).save")
        said = self.json("campaign", "plain.yaml", "etcd-read-error-discards-snapshot", on, *ONCE, code=UNSAFE)
        self.assertEqual(said["not_run"], [])

    def test_a_scenario_of_the_user_runs_and_does_not_pass(self):
        on = self.without()
        step = "timeline: [{at: 0s, disk: {member: n1, fail: {op: read, file: .snap}}}"
        self.assert_gap(on, self.write("own.yaml", HEAD.format("own") + step + "]"), "writes no .snap files")
        self.write("quorate.yaml", f"tests:\n  own: {{scenarios: own.yaml, on: '{on[5:]}', seeds: 1}}\n")
        self.assertIn("writes no .snap files", self.quorate("test", code=UNDECIDED))
        failing = self.write("own.yaml", HEAD.format("own") + step + ", {ctl: get a, expect: {contains: b}}]")
        self.assert_gap(on, failing, "writes no .snap files", UNMET)


class Functions(Case):
    def test_a_missing_function_is_an_error_only_in_a_scenario_of_the_user(self):
        on = self.build(b"(*Snapshotter).DBFilePath", b"(*Snapshotter).DBFilePatx")
        self.assert_not_run(on, "etcd-second-snapshot-panics", "has no function")
        copy = self.copy("etcd-second-snapshot-panics")
        self.assertIn("has no function", self.refusal("campaign", "plain.yaml", copy, on, *ONCE))


class Flags(Case):
    def test_a_missing_flag_fails_only_a_scenario_of_the_user(self):
        on = self.build(b"max-snapshots", b"max-snapshotx")
        self.assert_not_run(on, "etcd-last-valid-snapshot-purged", "lacks the flag --max-snapshots")
        copy = self.copy("etcd-last-valid-snapshot-purged")
        self.assert_gap(on, copy, "lacks the flag --max-snapshots")
        self.quorate("run", copy, on, code=INVALID)

    def test_a_dropped_flag_is_not_done_but_a_renamed_one_is(self):
        file = self.write("own.yaml", HEAD.format("own") + "flags: {corrupt-check-time: 1h, max-turn-keys: 4}")
        run = self.json("run", file, "--on=sim:etcd", code=UNDECIDED)
        (renamed,), (dropped,) = run["renamed_flags"], run["not_done"]
        self.assertIn("got --experimental-corrupt-check-time=1h instead", renamed["text"])
        self.assertIn("lacks the flag --max-turn-keys", dropped["text"])
        campaign = self.json("campaign", file, "--on=sim:etcd", *ONCE, code=UNDECIDED)
        self.assertEqual([entry["text"] for entry in campaign["not_done"]], [dropped["text"]])
        self.assertEqual([entry["text"] for entry in campaign["notes"]], [renamed["text"]])

    def test_a_renamed_flag_causes_no_warning(self):
        file = self.write("own.yaml", HEAD.format("own") + "flags: {corrupt-check-time: 1h}")
        self.assertNotIn("skipped", self.quorate("run", file, "--on=sim:etcd"))
        self.assertNotIn("as written", self.quorate("campaign", file, "--on=sim:etcd", *ONCE, "--verbose"))


if __name__ == "__main__":
    unittest.main()

"""`replay` reads selected lines and calls from the results file, and they are those of a simulation."""
import contextlib
import json
import pathlib
import shutil
import sqlite3
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import UNMET, BaseCase

NOTICE = "read from the results file, not simulated; --simulate repeats and compares the run\n"
SAME = "replay:  the same run as recorded"
ALL = "--from=-1h"
LOAD = "load: {name: app, mix: {put: 2, get: 1, txn: 1}, rate: 10/s open}\nuntil: 3s"


def without_status(text):
    return [line for line in text.splitlines() if not line.startswith("replay:  ") and NOTICE[:-1] not in line]


class Case(BaseCase):
    def replay(self, *options):
        return self.attempt("replay", "--db=r.db", *options)

    def sql(self, statement):
        with contextlib.closing(sqlite3.connect("r.db")) as db, db:
            return db.execute(statement).fetchall()

    def read_stored(self, *options):
        done = self.replay(*options)
        self.assertIn(NOTICE, done.stdout + done.stderr, options)
        self.assertNotIn(SAME, done.stdout)
        return done

    def compare(self, *options):
        """Returns the replay from the file."""
        stored, simulated = self.read_stored(*options), self.replay("--simulate", *options)
        self.assertNotIn(NOTICE, simulated.stdout + simulated.stderr)
        for ours, theirs in zip(without_status(stored.stdout), without_status(simulated.stdout), strict=True):
            self.assertEqual(ours, theirs, options)
        self.assertEqual(without_status(stored.stderr), without_status(simulated.stderr), options)
        self.assertEqual(stored.returncode, simulated.returncode, options)
        return stored

    def assert_simulated(self, *options, says=SAME):
        done = self.replay(*options)
        self.assertNotIn(NOTICE, done.stdout + done.stderr, options)
        self.assertIn(says, done.stdout, options)
        return done


class BuiltIn(Case):
    def store(self, *options, steps=("at: 1s, crash: leader, for: 500ms",), keys=LOAD, code=0):
        self.quorate("run", self.write_scenario(f"members: 3\n{keys}", *steps), "--db=r.db", *options, code=code)

    def test_each_kind_and_filter_prints_the_simulated_lines(self):
        self.store()
        self.assertRegex(self.compare(ALL).stdout, r"  < #\d+ n\d \w+")
        kinds = [kind for kind, in self.sql("SELECT DISTINCT kind FROM event")]
        self.assertGreater(len(kinds), 10)
        for kind in *kinds, "call", "reply":
            self.assertIn(f" {kind} ", self.compare(f"--kinds={kind}").stdout)
        for options in ("--only=n2,world", "--only=n1 --kinds=call,role", f"{ALL} --until=1s", "--from=1s --until=1.1s",
                        "--from=2s --until=3.01s", "--from=2s --until=1h", "--kinds=role --only=app.1,n1,nobody",
                        "--kinds=rol", "--kinds=step --from=2s"):
            self.compare(*options.split())

    def test_each_filter_lists_the_simulated_calls(self):
        self.store(steps=(f"at: 0s, ctl: put big {'x' * 900}", "at: 0s, ctl: lease grant 9",
                          "at: 1s, crash: leader, for: 500ms", "at: 2s, ctl: get big"))
        self.assertIn("x" * 900, self.compare("--key=big").stdout)
        for options in "--calls", "--call=3", "--method=Txn --only=n2", "--calls --from=1s --until=2s", "--lease=1":
            self.compare(*options.split())
        self.assertGreater(len(json.loads(self.compare("--json").stdout)["calls"]), 30)

    def test_a_selection_until_a_time_exits_with_the_verdict_of_that_part(self):
        self.store(steps=("at: 1s, ctl: get a, expect: {contains: b}",), code=UNMET)
        self.assertEqual(self.assert_simulated("--kinds=role", "--until=500ms", says=" role ").returncode, 0)
        self.assertEqual(self.compare("--kinds=step", "--until=1h").returncode, UNMET)

    def test_a_request_that_is_overdue_at_the_stop_fails_although_its_response_is_later(self):
        self.store(keys="probe: {put: 200ms}\nuntil: 5s\nexpect: [{during: 0s .. end, writes: {must: 500ms}}]",
                   steps=("at: 1s, pause: all, for: 1900ms",), code=UNMET)
        self.assertEqual(self.replay("--kinds=step", "--until=2s").returncode, UNMET)

    def test_a_part_of_a_run_with_a_missed_limit_is_simulated(self):
        self.store(keys=f"{LOAD}\nexpect: [{{at: end, elections: 0}}]", code=UNMET)
        self.assert_simulated("--kinds=step", "--until=2.9s", says=" step ")

    def test_what_needs_the_run_is_simulated(self):
        self.store()
        for options in "", "--trace", "--kinds=step --state=n1", "--kinds=step --files=files":
            self.assert_simulated(*options.split())

    def test_a_cut_trace_is_simulated(self):
        self.store("--keep-bytes=16KiB")
        self.assertEqual(self.sql("SELECT count(*) FROM event WHERE kind = 'step' AND text LIKE 'crash%'"), [(0,)])
        self.assertIn("crash leader", self.assert_simulated("--kinds=step").stdout)
        self.assert_simulated("--calls", says="call 1, ")

    def test_what_the_file_lacks_is_simulated(self):
        self.store()
        self.sql("UPDATE artifact SET text = substr(text, 1, 2000) WHERE name = 'replay-calls'")
        self.assert_simulated("--calls", says="call 30, ")
        self.assert_simulated("--kinds=step,reply")
        self.compare("--kinds=step")
        self.sql("DELETE FROM artifact WHERE name = 'replay-facts'")
        self.assert_simulated("--kinds=step")

    def test_a_summary_is_simulated(self):
        self.quorate("campaign", self.write_scenario(f"members: 1\n{LOAD}"), "--seeds=1..1", "--db=r.db")
        self.assert_simulated("--kinds=role")

    def test_a_run_of_another_build_is_simulated(self):
        self.store()
        self.sql("UPDATE run SET build = '1234567'")
        self.assert_simulated("--kinds=step", says="recorded with build 1234567")


class Etcd(Case):
    def test_the_file_of_a_failed_campaign_has_the_simulated_lines(self):
        file = self.write_scenario(f"members: 3\n{LOAD}", "at: 1s, crash: leader, for: 500ms",
                                   "at: 2.5s, ctl: get nothing, expect: {contains: b}")
        self.quorate("campaign", file, "--on=sim:etcd", "--seeds=1..1", "--jobs=1", "--db=r.db", code=UNMET)
        self.assertRegex(self.compare(ALL).stdout, r" log .*\n(.*\n)*.* raft ")
        self.compare("--json")

    def test_a_changed_server_is_simulated(self):
        (self.dir / "bin").mkdir()
        shutil.copy(shutil.which("etcd"), "bin/etcd")
        self.put_in_path(self.dir / "bin")
        self.quorate("run", self.write_scenario("members: 1\nuntil: 100ms"), "--on=sim:etcd", "--db=r.db")
        self.read_stored("--kinds=log")
        with open("bin/etcd", "ab") as binary:
            binary.write(b"\0")
        self.assert_simulated("--kinds=log", says="although these differ")


class Applications(Case):
    def store(self, script, until="2s"):
        self.write("w.sh", script)
        file = self.write_scenario(f"members: 1\napps: {{w: {{}}}}\nuntil: {until}")
        self.quorate("run", file, "--db=r.db", "--app=w=bash w.sh")

    def test_a_changed_application_is_simulated(self):
        self.store("echo first; exec sleep 9")
        self.assertIn("first", self.compare(ALL, "--app=w=bash w.sh").stdout)
        self.assertIn("first", self.read_stored("--kinds=log").stdout)
        self.assert_simulated("--kinds=log", "--app=w=echo other; exec sleep 9", says="other")
        self.write("w.sh", "echo second; exec sleep 9")
        self.assert_simulated("--kinds=log", "--app=w=bash w.sh", says="second")

    def test_another_binary_of_the_same_name_is_simulated(self):
        for version in ("first", "second"):
            (self.dir / version).mkdir()
            self.write(f"{version}/job", f"#!/bin/sh\necho {version}; exec sleep 9")
            (self.dir / version / "job").chmod(0o755)
        self.put_in_path(self.dir / "first")
        self.quorate("run", self.write_scenario("members: 1\napps: {w: {}}\nuntil: 2s"), "--db=r.db", "--app=w=job")
        self.assertIn("first", self.read_stored("--kinds=log", "--app=w=job").stdout)
        self.put_in_path(self.dir / "second")
        self.assert_simulated("--kinds=log", "--app=w=job", says="second")

    def test_a_secret_that_the_run_has_met_is_hidden(self):
        self.store("export DB_PASSWORD=q7Zr$((6 * 7))xVw9Lk; env | grep DB_; echo is $DB_PASSWORD; exec sleep 9")
        lines = self.compare("--kinds=log", "--app=w=bash w.sh").stdout
        self.assertIn("is $DB_PASSWORD", lines)
        self.assertNotIn("xVw9Lk", lines)

    def test_causes_after_much_output_are_the_simulated_ones(self):
        self.store("yes $(printf %0500d 0) | head -n 8000; echo a; sleep 0.1; echo b; exec sleep 9", until="6s")
        self.compare(ALL, "--app=w=bash w.sh")


unittest.main()

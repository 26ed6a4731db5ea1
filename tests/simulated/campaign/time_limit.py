#!/usr/bin/python3
"""What counts as tested when --time ends a campaign: time_limit.py QUORATE [TEST]"""

import contextlib
import pathlib
import sqlite3
import sys
import unittest

sys.dont_write_bytecode = True
sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import UNDECIDED, UNFINISHED, BaseCase

# A few seconds are too short for one round of these cases.
MANY = "members: 3\nvary: {number: 1..1000}\ntimeline: [{ctl: 'put a ${number}'}]\nprobe: {put: 10ms}\nflags: {snapshot-count: '1${number}'}\nuntil: 10s\n"
ROUNDS = MANY + "rounds: {cases: 1000}\n"
CAMPAIGN = "campaign", "--jobs", "1", "--time"


class TimeLimit(BaseCase):
    def test_a_case_without_a_run_is_not_tested(self):
        said = self.quorate(*CAMPAIGN, "300ms", self.write_scenario(MANY), code=UNFINISHED)
        self.assertIn("the time was over before its first run", said)

    def test_a_file_with_rounds_may_run_in_part(self):
        self.quorate(*CAMPAIGN, "300ms", self.write_scenario(ROUNDS))

    def test_further_seeds_close_a_gap_of_chance(self):
        """The seed decides which member leads, and the first case has only one run in the time."""
        file = self.write_scenario(ROUNDS + "reaches: [{if: number == 1, when: leader == n1}]")
        self.quorate("run", file, "--case", "1", "--seed", "1", code=UNDECIDED)
        self.assertIn("after its time, the campaign added", self.quorate(*CAMPAIGN, "4s", file))

    def test_further_seeds_do_not_close_a_lasting_gap(self):
        file = self.write_scenario(ROUNDS + "reaches: [{if: number == 1, when: not running(n1)}]")
        self.quorate("run", self.write_scenario("members: 1\nuntil: 1s", name="other"), "--db=r.db")
        with contextlib.closing(sqlite3.connect("r.db")) as db:  # as if the campaign were killed after its last run
            db.execute("CREATE TRIGGER keep BEFORE DELETE ON progress BEGIN SELECT raise(IGNORE); END")
        for again in [], ["--resume"]:
            said = self.quorate(*CAMPAIGN, "4s", file, "--db=r.db", *again, code=UNDECIDED)
            self.assertIn("each of its 8 runs has a gap", said)
            self.assertIn("the campaign added 7 runs", said)
        self.assertIn("resumed after", said)
        self.assertNotIn("had failed", said)


unittest.main()

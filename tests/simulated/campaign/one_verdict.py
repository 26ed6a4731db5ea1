#!/usr/bin/python3
"""`run`, `campaign` and `test` give each shipped file the same verdict with seed 1: one_verdict.py QUORATE [TEST]"""

import collections
import pathlib
import sys
import unittest

sys.dont_write_bytecode = True
sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import INVALID, ROOT, UNDECIDED, BaseCase

SHIPPED = sorted((ROOT / "scenarios").rglob("*.yaml"))


class Case(BaseCase):
    def compare(self, files, platform):
        """Returns how many files have each exit code."""
        counts = collections.Counter()
        for file in files:
            with self.subTest(file=file.name):
                self.write("quorate.yaml", f"on: {platform}\nblame: off\ntests:\n  one: {{scenarios: ['{file}'], seeds: 1}}\n")
                run = self.attempt("run", file, "--seed", 1, "--on", platform, "--blame", "off")
                self.attempt("campaign", file, "--seeds", 1, "--on", platform, "--jobs", 1, code=run.returncode)
                self.attempt("test", "--jobs", 1, code=run.returncode)
                counts[run.returncode] += 1
        return counts


class BuiltIn(Case):
    def test_all_files(self):
        counts = self.compare(SHIPPED, "sim")
        self.assertEqual(set(counts), {0, INVALID, UNDECIDED})
        self.assertGreater(counts[0], 400)


class Sample(Case):
    def test_every_twelfth_file(self):
        counts = self.compare(SHIPPED[::12], "sim")
        self.assertGreater(counts[0], 30)


class Etcd(Case):
    def test_the_questions_and_remedies(self):
        """All files would take an hour."""
        counts = self.compare([file for file in SHIPPED if file.parent.name in ("questions", "remedies")], "sim:etcd")
        self.assertGreater(counts[0], 20)


unittest.main()

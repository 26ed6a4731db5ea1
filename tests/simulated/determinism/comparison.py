#!/usr/bin/env python3
"""Tests that compare_builds.py notices differences which leave the trace hash equal. The argument is `quorate`."""
import pathlib
import subprocess
import sys
import tempfile
import unittest

HERE = pathlib.Path(__file__).resolve().parent
SCENARIOS = HERE.parents[2] / "scenarios"
QUORATE = sys.argv.pop(1)


def compare(after_run, scenario="two-member-stall.yaml"):
    """Compares quorate with a wrapper that passes its output through the shell command `after_run`."""
    with tempfile.TemporaryDirectory() as folder:
        wrapper = pathlib.Path(folder, "quorate")
        wrapper.write_text(f'#!/bin/sh\n{QUORATE} "$@" >out\ncode=$?\n{after_run} <out\nexit $code\n')
        wrapper.chmod(0o755)
        done = subprocess.run([sys.executable, HERE / "compare_builds.py", QUORATE, wrapper, SCENARIOS / scenario],
                              capture_output=True, text=True, check=False)
    return done.returncode, done.stdout


class Comparison(unittest.TestCase):
    def test_the_same_build_is_equal(self):
        code, output = compare("cat")
        self.assertEqual(code, 0, output)
        self.assertIn("0 of 2 commands differ", output)

    def test_a_missing_checker_is_a_difference(self):
        code, output = compare("""sed 's/{"checker":"history","status":"passed"},//'""")
        self.assertEqual(code, 1, output)
        self.assertIn('-json.checkers[].checker: "history"', output)

    def test_a_missing_row_of_the_results_file_is_a_difference(self):
        delete = "import sqlite3; db = sqlite3.connect('results.db'); db.execute('DELETE FROM rule'); db.commit()"
        code, output = compare(f'{sys.executable} -c "{delete}"; cat')
        self.assertEqual(code, 1, output)
        self.assertIn("-rule: ", output)

    def test_a_scenario_that_both_builds_reject_is_not_counted_as_equal(self):
        code, output = compare("cat", "hunt/hunt-lease.yaml")
        self.assertEqual(code, 1, output)
        self.assertIn("0 of 0 commands differ; both builds reject 2 more", output)


unittest.main()

#!/usr/bin/env python3
"""Checks `quorate compare` against the figures of single runs: compare.py QUORATE"""

import csv
import io
import json
import os
import pathlib
import re
import shutil
import sys
import unittest
import xml.etree.ElementTree

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import BaseCase

SCENARIO = """version: 2
scenario: over
members: [n1, n2, n3]
leader: n1
vary: {case: {-fast: {timeout: 500}, slow: {timeout: 2500}}}
flags: {election-timeout: "${timeout}"}
load: {name: app, rate: 10/s open}
timeline: [{at: 2s, crash: leader}]
until: 12s
expect: [{at: end, time-without-leader: "<= 2s"}]
"""
SEEDS = range(3, 10)


class Compare(BaseCase):
    def setUp(self):
        super().setUp()
        self.write("over.yaml", SCENARIO)

    def compare(self, code, *words):
        return self.stdout("compare", "over.yaml", f"--seeds={SEEDS[0]}..{SEEDS[-1]}", *words, code=code)

    def test_json_has_the_figures_of_the_runs(self):
        fast, slow = json.loads(self.compare(7, "--json", "--jobs=2"))["sides"]
        assert not os.path.exists("quorate-failures")
        assert (fast["verdicts"], slow["verdicts"]) == ({"pass": len(SEEDS)}, {"unmet": len(SEEDS)})
        runs = {seed: self.json("run", "over.yaml", "--case=-fast", f"--seed={seed}")["figures"] for seed in SEEDS}
        assert len(fast["figures"]) == 9
        for figure in fast["figures"]:
            sign = -1 if figure["name"] in ("served_ppm", "requests") else 1
            values = {seed: (run["groups"][figure["clients"]] if figure["clients"] else run)[figure["name"]]
                      for seed, run in runs.items()}
            ranked = sorted(values.values(), key=lambda value: sign * value)
            assert (figure["median"], figure["p99"], figure["worst"]) == (ranked[3], ranked[-1], ranked[-1]), figure
            assert figure["worst_seed"] == min(seed for seed in SEEDS if values[seed] == ranked[-1]), figure

    def test_table_leads_to_a_failed_run(self):
        table = self.compare(7, "--during=0s..1s")
        assert table.split("\n\n")[1].startswith("verdicts\n"), table
        assert re.search(r"\nequal on all sides +median +p99 +worst\n  app: served +100% +100% +100%\n", table), table
        assert "\n0 in every run: elections, time-without-leader\n" in table and "\nelections " not in table, table
        assert re.search(r"\n  slow +7 unmet \(first: seed 3\)\n", table), table
        assert "verdict: unmet" in self.stdout(*table.split("to see one run: quorate ")[1].split(), code=7)
        assert "\nno metrics: " in self.compare(7, "--during=20s..30s")

    def test_names_stay_text(self):
        name = "`touch x`\"<b>,'.yaml"
        shutil.copy("over.yaml", name)
        text = self.stdout("compare", name, "--seeds=1..2", "--csv", "-o", "out", code=7)
        assert text == pathlib.Path("out/compare.csv").read_text()
        row = next(row for row in csv.DictReader(io.StringIO(text)) if row["name"] == "served_ppm")
        assert (row["case"], row["clients"], row["failed_runs"]) == ("'-fast", "app", "0"), row
        words = " ".join(xml.etree.ElementTree.parse("out/compare.svg").getroot().itertext())
        assert "touch x" in words and "<b>" in words and "app: latency-p99" in words and not os.path.exists("out/x")
        # The medians of the outage differ by seconds, and those of the latency by less than a millisecond.
        assert words.index("longest-write-outage") < words.index("app: latency-p50"), words
        assert pathlib.Path("out/compare.png").read_bytes().startswith(b"\x89PNG")

    def test_mistakes_run_nothing(self):
        for words in ["--during=5s"], ["--during=5s..1s"], ["-o", "over.yaml/out"], ["missing.yaml"], ["--on=nothing"]:
            assert self.compare(2, *words) == "", words


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env python3
"""Checks `scenario list`, and what `explain` says about campaigns and verdicts: campaigns.py QUORATE"""

import pathlib
import re
import shlex
import subprocess
import sys
import unittest

from manual import DOCS

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import QUORATE, BaseCase


class Case(BaseCase):
    def on_terminal(self, *words):
        command = ["script", "-qec", shlex.join([str(QUORATE), *words]), "/dev/null"]
        return subprocess.check_output(command, cwd=self.dir, text=True, stdin=subprocess.DEVNULL)

    def table(self):
        head = self.on_terminal("scenario", "list").partition("\n\n")[0]
        return [re.split(r"  +", line.strip()) for line in head.splitlines()]


class Listing(Case):
    def test_the_manual_has_the_same_table(self):
        table = re.search(r"^\| to test \| run \|\n(?:\|.*\n)+", (DOCS / "README.md").read_text(), re.M)
        self.assertTrue(table, "docs/README.md has no table of campaigns")
        plain = re.sub(r"\[(.*?)\]\(.*?\)", r"\1", table[0]).replace("`", "")
        rows = [line.strip("| ").split(" | ") for line in plain.splitlines() if "---" not in line]
        self.assertEqual(rows, self.table())

    def test_no_shipped_scenario_is_omitted(self):
        self.quorate("scenario", "export", "all")
        files = [path.relative_to(self.dir / "all").with_suffix("") for path in self.dir.rglob("*.yaml")]
        self.assertCountEqual([row["name"] for row in self.json("scenario", "list")], map(str, files))
        piped = [line.split()[0] for line in self.stdout("scenario", "list").splitlines() if line[:1].strip()]
        self.assertCountEqual(piped, [*map(str, files), "Run"])
        overview = self.on_terminal("scenario", "list")
        self.assertLess(len(overview.splitlines()), 50)
        counts = {name: int(count) for name, count in re.findall(r"^  (.*?)  +(\d+)$", overview.replace("(top level)", "."), re.M)}
        parents = [str(file.parent) for file in files]
        self.assertEqual(counts, {parent: parents.count(parent) for parent in parents})
        self.assertIn("sweeps/raft-sweep-start", [row["name"] for row in self.json("scenario", "list", "raft")])


class Explain(Case):
    def test_each_campaign_has_a_command_with_existing_names_and_options(self):
        for purpose, run in self.table()[1:]:
            name = run.split()[-1]
            campaign = self.json("explain", name)["campaign"]
            self.assertEqual(campaign["purpose"], purpose)
            self.assertIn(campaign["command"], self.stdout("explain", name))
            _, command, *words = shlex.split(campaign["command"])
            usage = self.stdout(command, "--help")
            for option in (word for word in words if re.match(r"--\w", word)):
                self.assertIn(f"\n  {option} ", usage)
            if command != "runbook":
                self.assertEqual(words[0], name)
                self.quorate("scenario", "list" if (DOCS.parent / "scenarios" / name).is_dir() else "check", name)

    def test_each_verdict_has_the_exit_code_and_meaning_of_the_help(self):
        exits = self.stdout("run", "--help").partition("exit codes:\n")[2].partition("\n\n")[0]
        rows = re.findall(r"^  (\d)  (.*?): (.*)", re.sub(r"\n   +", " ", exits), re.M)
        self.assertEqual(len(rows), 9)
        for code, names, meaning in rows:
            for name in names.split(" or "):
                verdict = self.json("explain", name)["verdict"]
                self.assertEqual((verdict["exit"], verdict["meaning"]), (int(code), meaning))
                self.assertIn(f"exit code {code}\n", self.stdout("explain", name))

    def test_each_finding_of_the_checkup_has_a_meaning(self):
        header = (DOCS.parent / "sim/tools/checkup/include/checkup/state.h").read_text()
        for name in re.findall(r'X\(\w+, "(.*?)"', header):
            self.assertTrue(self.json("explain", name)["finding"]["meaning"], name)
        self.assertIn("lost-data: a finding of the checkup\n", self.stdout("explain", "lost-data"))
        self.assertIn("no bug of etcd", self.json("explain", "unsafe-no-fsync")["finding"]["meaning"])

    def test_a_campaign_or_verdict_hides_no_rule_or_question(self):
        self.assertIn("runbook/quorum", [rule["id"] for rule in self.json("explain", "runbook")["rules"]])
        self.assertIn("runbook/quorum", self.stdout("explain", "runbook"))
        self.assertEqual(self.json("explain", "stopped").keys(), {"verdict", "questions"})


unittest.main()

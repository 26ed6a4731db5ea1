#!/usr/bin/env python3
"""Runs Debian's arm64 etcd in the simulator, under emulation: runs.py ARM64-QUORATE HOST-QUORATE [CLASS]"""
import contextlib
import json
import os
import pathlib
import shlex
import sqlite3
import subprocess
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1]))
from support.case import QUORATE, BaseCase

VM = pathlib.Path(__file__).resolve().with_name("vm")
HOST = pathlib.Path(sys.argv.pop(1)).resolve()
ONE_MEMBER = "version: 2\nscenario: short\nmembers: 1\nboot: quick\n"


def json_in(output):
    """The machine mixes progress and warnings into the output."""
    return json.loads(next(line for line in output.splitlines() if line.startswith("{")))


class Case(BaseCase):
    def emulated(self, *commands, machine=()):
        """Boots one machine, and returns the output of each command, which is (exit code, words of quorate)."""
        script = "".join(f"{shlex.quote(str(QUORATE))} {words}; echo \"== exit $?\"\n" for _, words in commands)
        output = subprocess.run([VM, *machine, "bash", "-c", script], cwd=self.dir, stdout=subprocess.PIPE, text=True).stdout
        outputs, rest = [], output
        for code, words in commands:
            own, _, rest = rest.partition("== exit ")
            got, _, rest = rest.partition("\n")
            self.assertEqual(got, str(code), f"quorate {words}\n{own}")
            outputs.append(own)
        return outputs

    def on_host(self, code, words):
        return self.execute([HOST, *words.split()], code)


class SelfCheck(Case):
    def check(self, machine):
        return json_in(self.emulated((0, "self-check --seeds 1 --json"), machine=machine)[0])

    def test_two_kernels_and_cpus_pass_with_equal_hashes(self):
        machines = ("--kernel", "bookworm", "--cpu", "max"), ("--kernel", "trixie", "--cpu", "neoverse-n1")
        with ThreadPoolExecutor() as pool:
            old, new = pool.map(self.check, machines)
        self.assertEqual((old["architecture"], new["architecture"]), ("arm64", "arm64"))
        self.assertNotEqual(old["kernel"], new["kernel"])
        self.assertNotEqual(old["cpu"], new["cpu"])
        self.assertEqual(old["checks"], new["checks"])
        here = json_in(self.on_host(6, "self-check --seeds 1 --json --on sim:etcd=none"))
        self.assertEqual(new["checks"][0], here["checks"][0])


class KnownBugs(Case):
    def test_both_are_found_and_repeat(self):
        bugs = "stale-read", "new-watch-lacks-prev-kv"
        outputs = self.emulated(*((1, f"run etcd-{bug} --on sim:etcd --twice --json") for bug in bugs))
        self.assertEqual(tuple(json_in(output)["bug"]["name"] for output in outputs), bugs)


class Campaign(Case):
    def test_forked_runs_of_a_python_application_equal_unforked_ones(self):
        (self.dir / "short.yaml").write_text(ONE_MEMBER + "apps: {app: {}}\ncheckpoint: {at: 100ms, seeds: 3}\nuntil: 300ms\n")
        (self.dir / "app.py").write_text("import os, time\nwhile True:\n    print(os.urandom(4).hex(), flush=True)\n"
                                         "    time.sleep(0.05)\n")
        programs = "--on sim:etcd --app 'app=python3 app.py'"
        campaign, alone = self.emulated((0, f"campaign short.yaml --seeds 1..3 --jobs 1 --db all.db --json {programs}"),
                                        (0, f"run short.yaml --seed 3 --json {programs}"))
        self.assertEqual(json_in(campaign)["forked"], 3)
        with contextlib.closing(sqlite3.connect(self.dir / "all.db")) as db:
            hashes = dict(db.execute("SELECT seed, trace_hash FROM run"))
        self.assertEqual(len(set(hashes.values())), 3)
        self.assertEqual(hashes[3], json_in(alone)["trace_hash"])


class Pauses(Case):
    def test_a_go_application_pauses_at_any_depth_of_its_stack(self):
        source = VM.parents[1] / "simulated/applications/pauses.go"
        subprocess.run(["go", "build", "-o", "pauses", source], cwd=self.dir, check=True,
                       env={**os.environ, "GOARCH": "arm64", "CGO_ENABLED": "0"})
        subprocess.run([VM, source.with_suffix(".py"), QUORATE, "pauses"], cwd=self.dir, check=True)


class ResultsFiles(Case):
    def test_only_the_built_in_server_replays_on_the_other_architecture(self):
        (self.dir / "short.yaml").write_text(ONE_MEMBER + "probe: {put: 100ms}\nuntil: 300ms\n")
        self.on_host(0, "run two-member-stall --db x86-own.db")
        self.on_host(0, "run short.yaml --on sim:etcd --db x86-etcd.db")
        same, refused, *_ = self.emulated((0, "replay --db x86-own.db"), (2, "replay --db x86-etcd.db"),
                                          (0, "run leader-crash --db arm-own.db"),
                                          (0, "run short.yaml --on sim:etcd --db arm-etcd.db"))
        self.assertIn("the same run as recorded", same)
        self.assertIn("was recorded on x86-64, and cannot be repeated on arm64", refused)
        self.assertIn("the same run as recorded", self.on_host(0, "replay --db arm-own.db"))
        self.assertIn("was recorded on arm64, and cannot be repeated on x86-64", self.on_host(2, "shrink --db arm-etcd.db"))


unittest.main()

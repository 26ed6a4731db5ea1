"""Clusters without any fault pass, whatever they combine: ordinary.py QUORATE [TEST].

`mixed` upgrades one member from the oldest etcd in PATH to the newest. Those differ in the job other-etcd.
"""
import itertools
import os
import pathlib
import re
import shutil
import subprocess
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import BaseCase

FEATURES = "learner", "auth", "tls", "proxy", "mixed"


def version(etcd):
    text = subprocess.run([etcd, "--version"], text=True, capture_output=True, check=True).stdout
    return [int(number) for number in re.findall(r"\d+", text)[:3]]


ETCDS = sorted({os.path.realpath(path) for folder in os.get_exec_path() if (path := shutil.which("etcd", path=folder))},
               key=version)


def scenario(features):
    steps = ["at: 0s, ctl: put a 1, expect: ok"]
    lines = ["version: 2", "scenario: ordinary", "members: [n1, n2, n3]", "boot: quick", "audit: full",
             "flags: {heartbeat-interval: 30, election-timeout: 300, bcrypt-cost: 4}"]
    if "learner" in features:
        lines.append("learners: [n4]")
    if "tls" in features:
        # Quorate's clients have no TLS in the simulator, and proxies have no certificate.
        lines.append("tls: members")
    if "proxy" in features:
        lines += ["apps: {proxy: {tool: grpc-proxy}}",
                  "load: {endpoints: proxy, mix: {put: 1, get: 1}, rate: 10/s open, timeout: 1s}"]
    if "auth" in features:
        # Before the upgrade, because etcd 3.4 loses a password that a newer member gets.
        steps.append("ctl: 'user add root:secret', expect: ok")
    if "mixed" in features:
        steps.append("rolling-restart: {member: n3, program: newer}")
    if "auth" in features:
        steps += [f"ctl: '{words}', expect: ok" for words in ("user grant-role root root", "auth enable")]
    steps.append("after: 300ms")
    return "\n".join([*lines, "timeline:", *(f"  - {{{step}}}" for step in steps), ""])


class Case(BaseCase):
    def check(self, features):
        self.write("s.yaml", scenario(features))
        on = [f"--on=sim:etcd={ETCDS[0]}", f"--program=newer={ETCDS[-1]}"] if "mixed" in features else ["--on=sim:etcd"]
        self.quorate("run", "s.yaml", *on)


class Features(Case):
    def test_all_features_but_one_pass_together(self):
        """With QUORATE_FULL, every combination is run."""
        sizes = range(len(FEATURES) + 1) if os.environ.get("QUORATE_FULL") else [len(FEATURES) - 1]
        for size in sizes:
            for features in itertools.combinations(FEATURES, size):
                with self.subTest(features):
                    self.check(features)


unittest.main()

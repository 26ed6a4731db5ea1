"""Irrelevant changes keep the verdict, and metrics contain a client's own counts: invariance.py QUORATE BREAK_ETCD [TEST]."""
import copy
import itertools
import json
import os
import pathlib
import re
import shutil
import sys
import unittest

import tables
from runner import Runner, etcd_help

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import QUORATE, BaseCase

BREAK_ETCD = pathlib.Path(sys.argv.pop(1)).absolute()
# Single cases of a rule lack these by the timing of etcd's threads, which another seed or command line shifts.
PRECONDITIONS_OF_CASES = {"comparable", "fresh-view"}


def unchecked_rules(result):
    return {row["rule"] for row in result.report["not_judged"] if set(row["lacks"]) - PRECONDITIONS_OF_CASES}


class Case(BaseCase):
    def setUp(self):
        super().setUp()
        self.runner = Runner(QUORATE, BREAK_ETCD, self.dir)

    def assert_same_verdict(self, run, changed, verdict):
        before, after = self.runner.result(run), self.runner.result(changed)
        self.assertEqual(before.verdict, verdict, before)
        self.assertEqual((after.verdict, after.report.get("rule")), (verdict, before.report["rule"]), after)
        self.assertEqual(unchecked_rules(before), unchecked_rules(after))


def run_of(subject, sabotage, is_twin=False, setting="plain"):
    return tables.Case(subject, sabotage, setting).run(is_twin)


def service_runs():
    return (run_of("json-service", "silent", is_twin=True), "pass"), (run_of("json-service", "tcp"), "undecided")


def runs_of_each_verdict():
    return (*service_runs(), (run_of("etcd-member", "hangs", is_twin=True), "pass"),
            (run_of("etcd-member", "hangs"), "stalled"), (run_of("etcd-member", "crashes"), "aborted"))


def default_flags():
    """Returns each flag of etcd whose default is a number, a duration or a boolean, with that default."""
    defaults = dict(re.findall(r"(?m)^  --([a-z0-9-]+) '?(\d+[a-z]{0,2}|true|false)'?$", etcd_help()))
    # Quorate refuses TLS flags.
    return {flag: value for flag, value in defaults.items() if not re.search("cert|tls|san-verification|proxy", flag)}


class Flags(Case):
    def test_flags_with_their_default_values_keep_the_verdict_and_the_unchecked_rules(self):
        self.assertIn("backend-batch-limit", default_flags())
        for run, verdict in runs_of_each_verdict():
            changed = copy.deepcopy(run)
            changed.scenario["flags"] = default_flags()
            self.assert_same_verdict(run, changed, verdict)


class Tls(Case):
    def test_tls_keeps_the_verdict_and_the_unchecked_rules(self):
        for run, verdict in runs_of_each_verdict():
            changed = copy.deepcopy(run)
            changed.scenario["tls"] = "where-possible"
            self.assert_same_verdict(run, changed, verdict)


class Asked(Case):
    def test_a_step_that_is_asked_for_has_the_verdict_of_the_scripted_one(self):
        for run, verdict in service_runs():
            run.scenario["control"] = True
            run.command = ["sh", "-c", "etcdctl put b 1; sleep 3"]
            asked = copy.deepcopy(run)
            step = asked.scenario["timeline"].pop()
            self.assertEqual(step.pop("at"), "3s")
            asked.command[-1] += f"; curl -sf $QUORATE_CONTROL -d '{json.dumps(step)}'"
            self.assert_same_verdict(run, asked, verdict)


class Counts(Case):
    def assert_contains(self, own, *bounds):
        """The sum of these metrics has to contain the client's own value."""
        self.assertLessEqual(sum(bound["lower"] for bound in bounds), own)
        if all(bound["upper"] is not None for bound in bounds):
            self.assertGreaterEqual(sum(bound["upper"] for bound in bounds), own)

    def test_the_bounds_of_metrics_contain_what_the_client_has_counted(self):
        faults = {"crash": "n1"}, {"pause": "n1"}, {"partition": {"isolate": "n1"}, "keep": "clients"}
        cases = list(itertools.product(faults, ("json", "grpc"), ("plain", "tls-1.3")))
        if "QUORATE_ALL" not in os.environ:
            cases = [cases[i] for i in (0, 3, 5, 6, 8, 11)]  # these have every pair of values
        for fault, protocol, setting in cases:
            with self.subTest(fault=fault, protocol=protocol, setting=setting):
                run = tables.base(setting, ["n1", "n2", "n3"], [{"at": "1s", **fault, "for": "5s"}], leader="n2",
                                  apps={"service": {"endpoints": "n1", "env": {"APP_READS": "7"}}}, until="20s")
                client = " ".join(tables.client_words("poll", protocol, "none", setting, is_twin=True))
                run.words += ["--app", f"service={client}", "--files", "files"]
                shutil.rmtree(self.runner.directory / "files", ignore_errors=True)
                figures = self.runner.result(run).report["figures"]
                bounds = figures["groups"]["service"]["bounds"]
                reads = json.loads((self.runner.directory / "files/service.1/reads.json").read_text())
                failed = [read for read in reads if not read["served"]]
                self.assertGreater(len(failed), 1)
                self.assert_contains(len(reads) - len(failed), bounds["calls_served"])
                self.assert_contains(len(failed), bounds["calls_failed"], bounds["calls_rejected"])
                # The margin is the time in which etcdctl starts and exits. Time without a leader does not count as
                # unserved: without pre-vote, n1 deposes the leader when the partition ends.
                self.assertGreaterEqual((bounds["longest_unserved_ns"]["upper"] + figures["time_without_leader_ns"]) / 1e9,
                                        failed[-1]["ended"] - failed[0]["began"] - 0.1)
                served_again = reads[reads.index(failed[-1]) + 1]
                self.assertLessEqual(bounds["longest_unserved_ns"]["lower"] / 1e9, served_again["ended"] - failed[0]["began"])


if __name__ == "__main__":
    unittest.main()

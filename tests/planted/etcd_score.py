"""`./dev mutants --etcd`: measures the CPU time that a campaign needs to find each bug that is planted in etcd."""

import argparse
import concurrent.futures
import dataclasses
import json
import os
import pathlib
import shlex
import signal
import subprocess
import sys
import tempfile
import time
from typing import Any

import etcd_bugs
import etcd_build
import programs

QUICK_SECONDS = 3
# With --time, a campaign samples its scenarios by their weights. The limit on CPU time comes first.
WALL_TIME = "24h"
# The other verdicts say that a run has proved nothing.
VERDICTS = ("unsafe", "stalled", "aborted", "unmet")


@dataclasses.dataclass(frozen=True)
class Row:
    name: str
    found: bool
    cpu_seconds: float
    runs: int
    failure: str  # the fingerprint
    command: str  # repeats the failed run
    reasons: str  # the texts of all its new failures
    effect: str


def run_limited(words: list[str], seconds: float, folder: str) -> tuple[dict[str, Any], float]:
    """Returns the summary of a campaign that is stopped after this CPU time, and the CPU time that it has used."""
    with tempfile.TemporaryFile() as out, tempfile.TemporaryFile() as errors:
        process = subprocess.Popen(words, cwd=folder, stdout=out, stderr=errors)
        stopped, seen = False, 0.0
        while (ended := os.wait4(process.pid, os.WNOHANG))[0] == 0:
            seen = max(seen, programs.cpu_seconds(process.pid))
            if not stopped and seen >= seconds:
                os.kill(process.pid, signal.SIGTERM)
                stopped = True
            time.sleep(0.2)
        process.returncode = os.waitstatus_to_exitcode(ended[1])
        out.seek(0)
        errors.seek(0)
        try:
            # The usage lacks the processes that a campaign ends without waiting for them.
            return json.load(out), max(seen, ended[2].ru_utime + ended[2].ru_stime)
        except json.JSONDecodeError as error:
            raise ValueError(f"{shlex.join(words)} has printed no summary:\n{errors.read().decode()[-2000:]}") from error


def switched_off(word: str) -> str:
    """Returns a word of a command, with another name in place of a bug's. It has the same length, because that changes the run."""
    variable, _, name = word.partition("=")
    return f"{variable}={'x' * len(name)}" if variable == etcd_build.VARIABLE else word


class Score:
    def __init__(self, options: argparse.Namespace, etcd: pathlib.Path) -> None:
        self.options = options
        self.quorate = str(options.build.resolve() / "bin/quorate")
        self.etcd = etcd

    def fails_unchanged(self, failure: dict[str, Any], folder: str) -> bool:
        """True if the same run has this failure with all bugs switched off."""
        words = [switched_off(word) for word in shlex.split(failure["command"])[1:]]
        done = subprocess.run([self.quorate, *words, "--json"], cwd=folder, capture_output=True, text=True, check=False)
        return json.dumps(failure["fingerprint"]) in done.stdout

    def search(self, bug: etcd_bugs.Bug) -> Row:
        """Repeats the campaign while it stops at failures that are not the bug's. The last one has all runs, so its time counts."""
        known, first = ["etcd-bugs"], self.options.first_seed
        with tempfile.TemporaryDirectory() as folder:
            while True:
                summary, seconds = run_limited(
                    [self.quorate, "campaign", str(self.options.scenario), "--on", f"sim:etcd={self.etcd}", "--env",
                     f"{etcd_build.VARIABLE}={bug.name}", "--seeds", f"{first}..{first + self.options.seeds - 1}", "--jobs", "1",
                     "--time", WALL_TIME, "--max-failures", "1", "--known", ",".join(known), "--json"], self.options.seconds, folder)
                new = [failure for failure in summary["failures"] if not failure["known"] and failure["fingerprint"] not in known]
                for failure in new:
                    if failure["verdict"] in VERDICTS and not self.fails_unchanged(failure, folder):
                        return Row(bug.name, seconds <= self.options.seconds, round(seconds, 1), summary["runs"],
                                   failure["fingerprint"], failure["command"], "\n".join(each["reason"] for each in new), bug.effect)
                if not new or seconds >= self.options.seconds:
                    return Row(bug.name, False, round(seconds, 1), summary["runs"], "", "", "", bug.effect)
                known += [failure["fingerprint"] for failure in new]

    def say(self, data: object, text: str) -> None:
        if not self.options.json:
            print(text, flush=True)
        elif data is not None:
            print(json.dumps(data), flush=True)

    def run(self, chosen: list[etcd_bugs.Bug]) -> None:
        rows = []
        self.say(None, f"{'bug':<30} {'result':<6} {'CPU s':>5} {'runs':>5}  failure")
        with concurrent.futures.ThreadPoolExecutor(self.options.jobs) as pool:
            for row in pool.map(self.search, chosen):
                rows.append(row)
                self.say(dataclasses.asdict(row), f"{row.name:<30} {'found' if row.found else 'missed':<6} {row.cpu_seconds:5.1f} "
                                                  f"{row.runs:5}  {row.failure}".rstrip())
        found = [row.cpu_seconds for row in rows if row.found]
        quick = sum(seconds <= QUICK_SECONDS for seconds in found)
        self.say({"bugs": len(rows), "found": len(found), "seconds": self.options.seconds, "found_quickly": quick},
                 f"\n{len(found)} of {len(rows)} found within {self.options.seconds:g} CPU seconds each, {quick} within {QUICK_SECONDS}")


def main(options: argparse.Namespace) -> None:
    """Raises ValueError for an unknown bug, or if etcd cannot be built."""
    by_name = {bug.name: bug for bug in etcd_bugs.of_release(etcd_build.release())}
    for name in options.etcd:
        if name not in by_name:
            raise ValueError(f"there is no bug {name}; the bugs are {', '.join(by_name)}")
    print(f"building etcd {etcd_build.release()} with the bugs; the first time takes about a CPU minute", file=sys.stderr, flush=True)
    etcd = etcd_build.build(options.keep or options.build / "planted-etcd")
    if options.no_run:
        print(json.dumps({"program": str(etcd)}) if options.json else etcd)
    else:
        Score(options, etcd).run([by_name[name] for name in options.etcd or by_name])

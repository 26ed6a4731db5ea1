#!/usr/bin/env python3
"""Runs scenarios with two builds of quorate, and shows where exit codes, output or trace hashes differ.

A change that only moves code must leave all of them equal."""
import argparse
import difflib
import pathlib
import re
import subprocess
import sys
import tempfile

SCENARIOS = pathlib.Path(__file__).resolve().parents[2] / "scenarios"
# The ID of the build and the wall time.
VARYING = re.compile(r"   build \S+|@[0-9a-f]{7}[\w.+-]*|simulated in [\d.]+s")


def output(program: pathlib.Path, scenario: pathlib.Path, seed: int, options: list[str]) -> list[str]:
    command = [str(program.resolve()), "run", str(scenario.resolve()), "--seed", str(seed), "--story", *options]
    with tempfile.TemporaryDirectory() as folder:
        done = subprocess.run(command, cwd=folder, capture_output=True, text=True, errors="replace", check=False)
    return [*VARYING.sub("", done.stdout + done.stderr).splitlines(), f"exit {done.returncode}"]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("old", type=pathlib.Path)
    parser.add_argument("new", type=pathlib.Path)
    parser.add_argument("scenarios", type=pathlib.Path, nargs="*", help="default: all in scenarios/")
    parser.add_argument("--seeds", type=int, default=1, help="run the seeds from 1 to this one")
    parser.add_argument("--max-events", default="500000", help="compare longer runs up to this event")
    args = parser.parse_args()
    runs = [(s, seed) for s in args.scenarios or sorted(SCENARIOS.rglob("*.yaml")) for seed in range(1, args.seeds + 1)]
    differing = 0
    for scenario, seed in runs:
        old, new = (output(p, scenario, seed, ["--max-events", args.max_events]) for p in (args.old, args.new))
        print(f"{'equal  ' if old == new else 'DIFFERS'}  {scenario.name}, seed {seed}, {new[-1]}", flush=True)
        for line in list(difflib.unified_diff(old, new, n=0, lineterm=""))[2:14]:
            print("    " + line)
        differing += old != new
    print(f"{differing} of {len(runs)} runs differ")
    return 1 if differing else 0


if __name__ == "__main__":
    sys.exit(main())

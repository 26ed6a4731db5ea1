#!/usr/bin/env python3
"""Tests the verdict: no sabotaged run may pass or be rated good, and its healthy twin has to pass."""
import argparse
import collections
import os
import pathlib
import random
import re
import sys
import tempfile

import tables
from runner import Runner

SAMPLE_PER_SUBJECT = 3
SAMPLE_PER_HOLDER = 1  # each waits ten simulated minutes


def sample(cases, seed):
    """Picks a few cases of each subject, each with another sabotage, and prefers the sabotages that it has least."""
    order = random.Random(seed).sample(cases, len(cases))
    first_of_each = {(case.subject, case.sabotage): case for case in order}.values()
    picked = []
    for subject in tables.SUBJECTS:
        uses = collections.Counter(case.sabotage for case in picked)
        own = [case for case in first_of_each if case.subject == subject]
        count = SAMPLE_PER_HOLDER if subject.endswith("-holder") else SAMPLE_PER_SUBJECT
        picked += sorted(own, key=lambda case: uses[case.sabotage])[:count]
    return picked


def errors_of(sabotaged, twin):
    if sabotaged.verdict == "pass":
        yield "the sabotaged run passes"
    elif sabotaged.verdict in ("invalid", "nondeterministic", "stopped"):
        yield "the sabotaged run was not checked"
    elif sabotaged.grade == "good":
        yield "the sabotaged run is rated good"
    if twin.verdict != "pass":
        yield f"its twin is {twin}"


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("quorate", type=lambda path: pathlib.Path(path).absolute())
    parser.add_argument("break_etcd", type=lambda path: pathlib.Path(path).absolute())
    parser.add_argument("--all", action="store_true", default="QUORATE_ALL" in os.environ, help="run every case")
    parser.add_argument("--seed", type=int, default=1, help="picks the sample")
    parser.add_argument("--only", metavar="REGEX", help="run every case whose name matches")
    parser.add_argument("--show", choices=("sabotaged", "twin"), help="print the output of these runs instead")
    options = parser.parse_args()
    cases = [case for case in tables.cases() if re.search(options.only or "", str(case))]
    if not options.all and not options.only:
        cases = sample(cases, options.seed)
    wrong = 0
    with tempfile.TemporaryDirectory() as directory:
        runner = Runner(options.quorate, options.break_etcd, directory)
        for case in cases:
            if options.show:
                done = runner.execute(case.run(options.show == "twin"))
                print(done.stdout + done.stderr)
                continue
            sabotaged = runner.result(case.run())
            errors = list(errors_of(sabotaged, runner.result(case.run(is_twin=True))))
            wrong += bool(errors)
            print(f"{'WRONG' if errors else 'ok':5} {str(case):48}", "; ".join([str(sabotaged), *errors]), flush=True)
    print(f"{wrong} of {len(cases)} cases are wrong")
    return 1 if wrong or not cases else 0


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/env python3
"""jobs.py BUILD: fails unless each test belongs to exactly one job that CI runs or builds, or to `extended`."""
import json
import pathlib
import re
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[3]
BUILD = pathlib.Path(sys.argv[1]).resolve()


def declared_tests():
    # In the build folder itself, ctest would replace the log of the ctest that runs this test.
    with tempfile.TemporaryDirectory() as folder:
        pathlib.Path(folder, "CTestTestfile.cmake").write_text(f'subdirs("{BUILD}")\n')
        return json.loads(subprocess.check_output(["ctest", "--show-only=json-v1"], cwd=folder))["tests"]


def mistakes():
    for command in "./dev test", "./dev test --ci", "./dev test arm64 --build-only":
        if f"job {command}" not in (ROOT / ".ci/run").read_text().splitlines():
            yield f".ci/run does not run {command}"
    jobs = re.search(r"^CI_JOBS=\((.*)\)$", (ROOT / "dev").read_text(), re.M)[1].split() + ["arm64", "extended"]
    rows = [line.split() for line in (BUILD / "tests.txt").read_text().splitlines()]
    for test in declared_tests():
        own = [job for name, job, *_ in rows if name == test["name"]]
        if len(own) != 1 or own[0] not in jobs:
            yield f"{test['name']} belongs to {own}, not to one of {jobs}; see tests/declare.cmake"


sys.exit("\n".join(mistakes()) or 0)

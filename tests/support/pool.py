#!/usr/bin/env python3
"""Runs tests of several jobs and builds in one pool of ctest, and prints a summary. Exits with 1 unless all pass.

Tests that compute get a core each, the most expensive first. Tests on real clocks mostly wait, so they run beside them
with a higher priority, as many at once as fit into a part of the CPUs by their measured costs (costs.py).
A real test whose simulated twin is also in the pool checks the simulator. Those run together at the end, on idle CPUs.
"""
import argparse
import functools
import json
import math
import os
import pathlib
import subprocess
import sys
import tempfile

import costs
import summary

NICENESS = 15
# In percent of a core: how much the tests on real clocks may use of each core, and the least that one of them counts.
REAL_TIME_BUDGET = 60
REAL_TIME_LEAST = 12
# At most this many run at once, because each member of stock etcd keeps 64 MB of its WAL in memory.
REAL_TIME_TESTS = 12


@functools.cache
def declared_tests(build):
    """Returns {name: (command, properties)}. A test whose binary was not built has no command."""
    # In the build directory itself, ctest would replace the log of a ctest that runs there.
    with tempfile.TemporaryDirectory() as directory:
        pathlib.Path(directory, "CTestTestfile.cmake").write_text(f"subdirs({quoted(pathlib.Path(build).resolve())})\n")
        tests = json.loads(subprocess.check_output(["ctest", "--show-only=json-v1"], cwd=directory))["tests"]
    return {test["name"]: (test.get("command"), {p["name"]: p["value"] for p in test["properties"]}) for test in tests}


def quoted(value):
    """Returns one argument of a CMake command."""
    return f"[==[{';'.join(value) if isinstance(value, list) else value}]==]"


def has_real_clocks(build, name):
    return "real" in declared_tests(build)[name][1]["LABELS"]


def title_of(build, name, variant=None, binaries=None):
    return f"{name}@{variant}" if variant else name


def has_twin(row, rows):
    build, name, *variant = row
    return name.startswith("real.") and [build, "virtual" + name.removeprefix("real"), *variant] in rows


def declaration(directory, known, niceness, after, build, name, variant=None, binaries=None):
    """Returns the CMake commands that put one test into the pool. It starts when the tests in `after` have ended."""
    command, properties = declared_tests(build)[name]
    if command is None:
        sys.exit(f"pool: the binary of {name} is missing in {build}")
    title = title_of(build, name, variant)
    cost = known.get(title) or known.get(name) or costs.UNKNOWN
    cores = properties.get("PROCESSORS", 1)
    # Variants of a test in one build directory would write the same files.
    properties = {**properties, "RESOURCE_LOCK": f"{build}/{name}"}
    del properties["LABELS"]
    if has_real_clocks(build, name):
        percent = min(max(math.ceil(100 * cost.cpu / cost.elapsed), REAL_TIME_LEAST), 100)
        properties.update(RESOURCE_GROUPS=f"real_time:{percent}", COST=cost.elapsed)
    else:
        command = ["nice", "-n", niceness, *command]
        # A test that needs two cores starts first, because later two are hardly ever free at the same moment.
        properties.update(RESOURCE_GROUPS=f"cores:{cores}", COST=cost.cpu + 10000 * (cores - 1))
    if after:
        properties["DEPENDS"] = after
    if binaries:
        properties["ENVIRONMENT_MODIFICATION"] = f"PATH=path_list_prepend:{binaries}"
    command = costs.measuring(command, title, directory / "costs.txt")
    settings = " ".join(f"{key} {quoted(value)}" for key, value in properties.items())
    return (f"add_test({quoted(title)} {' '.join(map(quoted, command))})\n"
            f"set_tests_properties({quoted(title)} PROPERTIES {settings})\n")


def main():
    parser = argparse.ArgumentParser(description=__doc__, epilog="Standard input has a line for each test, with tabs: "
                                     "BUILD NAME [VARIANT [DIRECTORY-TO-PUT-FIRST-IN-PATH]]")
    parser.add_argument("directory", type=lambda name: pathlib.Path(name).resolve(), help="gets results.xml and costs.txt")
    directory = parser.parse_args().directory
    directory.mkdir(parents=True, exist_ok=True)
    results, resources = directory / "results.xml", directory / "resources.json"
    for file in results, directory / "costs.txt":
        file.unlink(missing_ok=True)
    known = costs.read(costs.RECORDED)
    rows = [line.split("\t") for line in sys.stdin.read().splitlines()]
    last = [row for row in rows if has_twin(row, rows)]
    first = [row for row in rows if row not in last]
    # A low priority also yields to all other processes, which would starve the tests on a busy machine.
    niceness = NICENESS if any(has_real_clocks(*row[:2]) for row in first) else 0
    titles = [title_of(*row) for row in first]
    tests = [declaration(directory, known, niceness, titles if row in last else [], *row) for row in rows]
    (directory / "CTestTestfile.cmake").write_text("".join(tests))
    cores = max(len(os.sched_getaffinity(0)), 2)
    slots = {"cores": cores, "real_time": min(cores * REAL_TIME_BUDGET, REAL_TIME_TESTS * REAL_TIME_LEAST)}
    resources.write_text(json.dumps({"version": {"major": 1, "minor": 0},
                                     "local": [{name: [{"id": "0", "slots": count}] for name, count in slots.items()}]}))
    # Simulated applications see the shims of pyenv and the like in their PATH, which changes their runs.
    os.environ["PATH"] = ":".join(place for place in os.environ["PATH"].split(":") if not place.endswith("/shims"))
    subprocess.run(["ctest", "--test-dir", directory, "--output-on-failure", "--no-tests=error", "--output-junit", results,
                    "--resource-spec-file", resources, "--parallel", str(sum(slots.values())),
                    *(["--progress"] if sys.stdout.isatty() else [])], stdin=subprocess.DEVNULL, check=False)
    passed = summary.print_summary(results, costs.read(directory / "costs.txt"))
    return 0 if tests and passed == len(tests) else 1


if __name__ == "__main__":
    sys.exit(main())

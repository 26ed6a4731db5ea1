#!/usr/bin/env python3
"""costs.py MEASURED...: copies the times of pools of tests, such as build/pool/slow/costs.txt, into tests/costs.txt.

Tests that were not measured keep their times, and those that no longer exist are dropped.
The times decide only when a test starts, never whether it runs.
"""
import collections
import functools
import pathlib
import sys

RECORDED = pathlib.Path(__file__).resolve().parents[1] / "costs.txt"
Cost = collections.namedtuple("Cost", "elapsed cpu")
UNKNOWN = Cost(elapsed=2, cpu=1)
# Shorter tests are not recorded, because their order hardly matters.
LEAST_SECONDS = 5
# The command keeps its standard error. bash hides from ctest that a signal has killed it, so this prints the exit code.
TIMER = """TIMEFORMAT="$1 %R %U %S"
{ time { "${@:3}"; } 2>&3 3>&-; } 3>&2 2>>"$2" && exit
code=$?
echo "exit code $code" >&2
exit $code"""


def measuring(command, name, file):
    """Returns a command that runs this one, and appends its times to the file."""
    return ["bash", "-c", TIMER, "test", name, file, *command]


def read(file):
    """Returns {name: Cost}; nothing if the file is missing."""
    # bash writes the decimal separator of the locale.
    rows = map(str.split, file.read_text().replace(",", ".").splitlines() if file.exists() else [])
    return {name: Cost(float(elapsed), sum(map(float, cpu))) for name, elapsed, *cpu in rows if name != "#"}


@functools.cache
def declared_in(build):
    """Returns the names of a build's tests, or None if it is not configured."""
    file = RECORDED.parents[1] / build / "tests.txt"
    return {line.split()[0] for line in file.read_text().splitlines()} if file.exists() else None


def exists(title):
    """Only the cross build declares the tests of arm64. The other builds may be outdated, and only repeat tests."""
    name, _, variant = title.partition("@")
    declared = declared_in("build-arm64" if variant == "arm64" else "build")
    return declared is None or name in declared


def record(files):
    known = {title: cost for file in (RECORDED, *files) for title, cost in read(file).items()}
    rows = [f"{title} {cost.elapsed:.0f} {cost.cpu:.1f}\n" for title, cost in sorted(known.items())
            if cost.elapsed >= LEAST_SECONDS and exists(title)]
    RECORDED.write_text("# Test, elapsed seconds, CPU seconds. Written by tests/support/costs.py.\n" + "".join(rows))


if __name__ == "__main__":
    measured = [pathlib.Path(word) for word in sys.argv[1:]]
    if not measured or not all(file.is_file() for file in measured):
        sys.exit(__doc__)
    record(measured)

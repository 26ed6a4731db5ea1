#!/usr/bin/env python3
"""costs.py MEASURED: copies the times of a pool of tests, such as build/pool/slow/costs.txt, into tests/costs.txt.

The times decide only when a test starts, never whether it runs.
"""
import collections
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


def record(measured):
    """Also drops the tests that no build declares any more."""
    declared = {line.split()[0] for file in RECORDED.parents[1].glob("build*/tests.txt") for line in file.read_text().splitlines()}
    rows = [f"{name} {cost.elapsed:.0f} {cost.cpu:.1f}\n" for name, cost in sorted({**read(RECORDED), **read(measured)}.items())
            if cost.elapsed >= LEAST_SECONDS and (name.partition("@")[0] in declared or name.endswith("@arm64"))]
    RECORDED.write_text("# Test, elapsed seconds, CPU seconds. Written by tests/support/costs.py.\n" + "".join(rows))


if __name__ == "__main__":
    if len(sys.argv) != 2 or not pathlib.Path(sys.argv[1]).is_file():
        sys.exit(__doc__)
    record(pathlib.Path(sys.argv[1]))

#!/usr/bin/env python3
"""costs.py MEASURED: copies the times of a pool of tests, such as build/pool/costs.txt, into tests/costs.txt.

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


def measuring(command, name, file):
    """Returns a command that runs this one, and appends its times to the file."""
    return ["time", "--quiet", "--append", f"--output={file}", f"--format={name} %e %U %S", *command]


def read(file):
    """Returns {name: Cost}; nothing if the file is missing."""
    rows = map(str.split, file.read_text().splitlines() if file.exists() else [])
    return {name: Cost(float(elapsed), sum(map(float, cpu))) for name, elapsed, *cpu in rows if name != "#"}


def record(measured):
    rows = [f"{name} {cost.elapsed:.0f} {cost.cpu:.1f}\n" for name, cost in sorted({**read(RECORDED), **read(measured)}.items())
            if cost.elapsed >= LEAST_SECONDS]
    RECORDED.write_text("# Test, elapsed seconds, CPU seconds. Written by tests/support/costs.py.\n" + "".join(rows))


if __name__ == "__main__":
    if len(sys.argv) != 2 or not pathlib.Path(sys.argv[1]).is_file():
        sys.exit(__doc__)
    record(pathlib.Path(sys.argv[1]))

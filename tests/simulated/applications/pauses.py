#!/usr/bin/env python3
"""Pauses a goroutine at a failpoint, however little stack it has left: pauses.py QUORATE [BINARY]

The pause has to hit the pass that `nth` names, and the garbage collector has to find the function's arguments meanwhile.
BINARY is pauses.go for the architecture of QUORATE; without it, that is compiled here."""

import pathlib
import subprocess
import sys
import tempfile

DEPTHS = 48  # each takes at least 32 bytes of the first stack, which has 2 KiB
FAILPOINTS = {"entry": "in: main.entry", "plain": "in: main.plain, lock: 1", "shared": "in: main.shared, lock: 1"}


def check(quorate, binary, directory, function):
    steps = "".join(f"  - {{at: {100 * depth}ms, pause: {{member: w.1, {FAILPOINTS[function]}, nth: 2}}, for: 40ms}}\n"
                    for depth in range(DEPTHS))
    (directory / "pauses.yaml").write_text(f"version: 2\nscenario: pauses\nmembers: []\napps: {{w: {{instances: 1}}}}\n"
                                           f"timeline:\n{steps}until: {100 * DEPTHS}ms\n")
    run = subprocess.run([quorate, "run", "pauses.yaml", "--story", "--app", f"w={binary} {function} {DEPTHS}"],
                         cwd=directory, capture_output=True, text=True)
    assert run.returncode == 0, run.stdout + run.stderr
    assert run.stdout.count("slow: false true false") == DEPTHS, run.stdout


def main():
    with tempfile.TemporaryDirectory() as name:
        directory = pathlib.Path(name)
        binary = pathlib.Path(sys.argv[2]).resolve() if len(sys.argv) > 2 else directory / "pauses"
        if len(sys.argv) == 2:
            subprocess.run(["go", "build", "-o", binary, pathlib.Path(__file__).with_suffix(".go")], check=True)
        for function in FAILPOINTS:
            check(pathlib.Path(sys.argv[1]).resolve(), binary, directory, function)


main()

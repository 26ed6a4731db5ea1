"""Checks for each kind of request that a run ten times as long costs about ten times the CPU time."""

import json
import os
import resource
import subprocess
import sys
import tempfile

SCENARIO = """version: 2
scenario: growth
members: 3
load: {clients: 4, mix: {%s: 1}, rate: 4/s open}
probe: {put: 10s}
until: %ds
"""
SHORT_SECONDS = 80
RATIO_MAX = 16


def cpu_seconds(quorate: str, kind: str, seconds: int, seed: int) -> float:
    with tempfile.TemporaryDirectory() as work:
        with open(os.path.join(work, "s.yaml"), "w") as file:
            file.write(SCENARIO % (kind, seconds))
        before = resource.getrusage(resource.RUSAGE_CHILDREN)
        done = subprocess.run([quorate, "run", "s.yaml", "--seed", str(seed)], cwd=work, capture_output=True, text=True)
        after = resource.getrusage(resource.RUSAGE_CHILDREN)
    if done.returncode != 0:
        sys.exit(f"the run of {kind} failed:\n{done.stdout}{done.stderr}")
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def growth(build: str) -> None:
    quorate = os.path.join(build, "bin", "quorate")
    schema = json.loads(subprocess.run([quorate, "scenario", "schema"], capture_output=True, check=True).stdout)
    print(f"\nsimulated: 4 requests a second of one kind, CPU seconds of {SHORT_SECONDS} s (mean of 3) and of ten times that")
    print(f"  kind                     short     long    ratio   (at most {RATIO_MAX})")
    slow = []
    for kind in schema["definitions"]["mix"]["properties"]:
        short = sum(cpu_seconds(quorate, kind, SHORT_SECONDS, seed) for seed in (1, 2, 3)) / 3
        long = cpu_seconds(quorate, kind, 10 * SHORT_SECONDS, 1)
        print(f"  {kind:20} {short:9.3f} {long:8.3f} {long / short:8.1f}", flush=True)
        slow += [kind] if long > RATIO_MAX * short else []
    if slow:
        sys.exit(f"the time grows faster than the work for {', '.join(slow)}")

"""Runs one grid of degraded conditions on quorated and on stock etcd, in the simulator, and compares the share of
writes served and the longest write outage. The oracle demands nothing of a degraded cluster, so campaigns pass even
if it serves no write at all."""

import collections
import json
import os
import statistics
import subprocess
import sys
import tempfile

import sizes

POINTS_BEHIND_MAX = 5
SECONDS = 30
LINKS = "link: n1 <-> others"
MEMBERS = "n1", "n2", "n3"
CONDITIONS = {
    "jitter 0..200 ms": [f"{LINKS}, delay: 0ms..200ms"],
    "jitter 0..480 ms": [f"{LINKS}, delay: 0ms..480ms"],
    "jitter 0..800 ms": [f"{LINKS}, delay: 0ms..800ms"],
    "delay 300 ms": [f"{LINKS}, delay: 300ms"],
    "loss 2 %": [f"{LINKS}, loss: 2%"],
    "loss 20 %": [f"{LINKS}, loss: 20%"],
    "1 MiB/s and jitter": [f"{LINKS}, rate: 1MiB/s, delay: 0ms..200ms"],
    "bandwidth 512 KiB/s": [f"{LINKS}, rate: 512KiB/s"],
    "bandwidth 128 KiB/s": [f"{LINKS}, rate: 128KiB/s"],
    "fsync 10..400 ms": [f"disk: {{member: {member}, slow: 10ms..400ms}}" for member in MEMBERS],
    "disk 256 KiB/s": [f"disk: {{member: {member}, rate: 256KiB/s}}" for member in MEMBERS],
    "slow CPU, leader": ["cpu: {member: n1, slow: 20ms}"],
    "slow CPU, all": [f"cpu: {{member: {member}, slow: 5ms}}" for member in MEMBERS],
}
LOADS = {
    "100 B": "values: 100B, rate: 100/s open",
    "to 20 KiB": "values: 10B..20KiB, rate: 40/s open",
    "200 KiB": "values: 200KiB, rate: 4/s open",
}
Result = collections.namedtuple("Result", "served outage")  # in percent and seconds


def scenario(faults, load):
    steps = "".join(f"  - {{at: 2s, {fault}}}\n" for fault in faults)
    return f"""version: 2
scenario: degraded
members: [n1, n2, n3]
leader: n1
load: {{name: writers, clients: 4, mix: {{put: 1}}, {load}, timeout: 5s}}
timeline:
{steps}until: {SECONDS}s
"""


def run(quorate, text, platform, seed):
    with tempfile.TemporaryDirectory() as directory:
        with open(os.path.join(directory, "degraded.yaml"), "w") as file:
            file.write(text)
        out = subprocess.run([quorate, "run", "degraded.yaml", "--on", platform, "--seed", str(seed), "--json"],
                             cwd=directory, capture_output=True, text=True)
    if out.returncode != 0:
        sys.exit(f"seed {seed} did not pass on {platform}:\n{text}{out.stdout}{out.stderr}")
    group = json.loads(out.stdout)["figures"]["groups"]["writers"]
    return Result(group["served_ppm"] / 1e4, group["longest_write_outage_ns"] / 1e9)


def cell(quorate, text, platform, seeds):
    results = [run(quorate, text, platform, seed) for seed in range(1, seeds + 1)]
    return Result(statistics.mean(r.served for r in results), max(r.outage for r in results))


def degraded(build, etcd, seeds):
    quorate = os.path.join(build, "bin", "quorate")
    platforms = "sim", "sim:quorated=" + os.path.join(build, "bin", "quorated"), f"sim:etcd={etcd}"
    report = sizes.Report()
    print(f"\nsimulated: puts to 3 members for {SECONDS} s; mean share served and longest outage of {seeds} seeds")
    report.line("condition, values", "".join(f"{platform.split('=')[0]:>17}" for platform in platforms))
    for condition, faults in CONDITIONS.items():
        for values, load in LOADS.items():
            *ours, theirs = results = [cell(quorate, scenario(faults, load), platform, seeds) for platform in platforms]
            report.line(f"{condition}, {values}", "".join(f"{r.served:8.1f} % {r.outage:4.1f} s" for r in results),
                        all(theirs.served - r.served < POINTS_BEHIND_MAX for r in ours))
    report.end()

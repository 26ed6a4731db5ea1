"""Measures in the simulator how long a restarted follower takes to catch up by a snapshot of 4 MB over a degraded
link, on quorated and on stock etcd."""

import os
import re
import statistics
import subprocess
import sys
import tempfile

import sizes

RATIO_MAX = 2  # between the worst seeds of quorated and etcd
START_SECONDS = 3
PATIENCE_SECONDS = 120
CATCH_UP_FLAG = "experimental-snapshot-catchup-entries"
JITTER = "delay: 0ms..480ms"
# The fault of the follower's links, and whether the leader crashes, so that no write passes without the follower.
CONDITIONS = {
    "jitter 0..200 ms": ("delay: 0ms..200ms", False),
    "jitter 0..480 ms": (JITTER, False),
    "jitter 0..480 ms, leader crashes": (JITTER, True),
    "delay 300 ms": ("delay: 300ms", False),
    "loss 2 %": ("loss: 2%", False),
    "1 MiB/s and jitter": ("rate: 1MiB/s, delay: 0ms..200ms", False),
    "bandwidth 128 KiB/s": ("rate: 128KiB/s", False),
}


def scenario(fault: str, leader_crashes: bool) -> str:
    return f"""version: 2
scenario: snapshot
members: [n1, n2, n3]
leader: n1
flags: {{snapshot-count: 100, {CATCH_UP_FLAG}: 50}}
load: {{endpoints: [n2], mix: {{put: 1}}, values: 100B, rate: 5/s open}}
audit: none
timeline:
  - {{at: 0s, stop: n3}}
  - {{at: 200ms, calls: [{{Put: {{key: a, value: {{text: x, bytes: 20000}}}}, times: 210, via: n1}}]}}
  - {{at: 2500ms, link: n1 <-> n3, {fault}}}
  - {{at: 2500ms, link: n2 <-> n3, {fault}}}
  {"- {at: 2600ms, crash: n1}" if leader_crashes else ""}
  - {{at: {START_SECONDS}s, start: n3}}
  - {{when: joined(n3), within: {PATIENCE_SECONDS}s, ctl: get mark, via: n2}}
"""


def seconds(quorate: str, text: str, platform: str, seed: int) -> float:
    """Returns the simulated time from the follower's start until it has caught up and serves clients."""
    with tempfile.TemporaryDirectory() as directory:
        with open(os.path.join(directory, "snapshot.yaml"), "w") as file:
            file.write(text)
        out = subprocess.run([quorate, "run", "snapshot.yaml", "--on", platform, "--seed", str(seed), "--story"],
                             cwd=directory, capture_output=True, text=True)
    found = re.search(r"^ *([\d.]+) .*get mark", out.stdout, re.M)
    if out.returncode != 0 or found is None:
        sys.exit(f"seed {seed} did not pass on {platform}:\n{text}{out.stdout}{out.stderr}")
    return float(found[1]) - START_SECONDS


def snapshots(build: str, etcd: str, seeds: int) -> None:
    with open(etcd, "rb") as binary:
        if CATCH_UP_FLAG.encode() not in binary.read():
            print(f"\nnot measured: catching up by snapshot, because {etcd} lacks --{CATCH_UP_FLAG}; pass --etcd with 3.5")
            return
    quorate = os.path.join(build, "bin", "quorate")
    platforms = "sim", "sim:quorated=" + os.path.join(build, "bin", "quorated"), f"sim:etcd={etcd}"
    report = sizes.Report()
    print(f"\nsimulated: a follower catches up by a snapshot of 4 MB; median and worst of {seeds} seeds")
    report.line("condition", "".join(f"{platform.split('=')[0]:>17}" for platform in platforms))
    for condition, (fault, leader_crashes) in CONDITIONS.items():
        text = scenario(fault, leader_crashes)
        *ours, theirs = results = [[seconds(quorate, text, platform, seed) for seed in range(1, seeds + 1)]
                                   for platform in platforms]
        report.line(condition, "".join(f"{statistics.median(r):8.1f} s {max(r):4.1f} s" for r in results),
                    all(max(r) <= RATIO_MAX * max(theirs) for r in ours))
    report.end()

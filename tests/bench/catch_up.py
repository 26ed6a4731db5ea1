"""Measures in the simulator how long a follower behind a narrow link takes to catch up while writes go on."""

import os
import re
import subprocess
import sys
import tempfile

import sizes

WRITTEN_KIB = 80  # in a second
AWAY_SECONDS = 30
RATIO_MAX = 2
SNAPSHOTS = "flags: {snapshot-count: 100, experimental-snapshot-catchup-entries: 50}"
# (what the follower needs, flags, KiB per second of its link, delay in ms)
CASES = [("log", "", 500, 0), ("log", "", 500, 100), ("snapshot", SNAPSHOTS, 250, 0), ("snapshot", SNAPSHOTS, 500, 100)]


def seconds(build: str, flags: str, rate: int, delay: int) -> float:
    """Returns the simulated time from the follower's start until it is fewer than 5 entries behind."""
    with tempfile.TemporaryDirectory() as folder:
        with open(os.path.join(folder, "narrow.yaml"), "w") as file:
            file.write(f"""version: 2
scenario: narrow
members: [n1, n2, n3]
leader: n1
{flags}
load: {{endpoints: [n1], mix: {{put: 1}}, keys: {{count: 500}}, values: 4KiB, rate: {WRITTEN_KIB // 4}/s}}
timeline:
  - {{at: 1s, stop: n3, for: {AWAY_SECONDS}s}}
  - {{at: {AWAY_SECONDS}s, link: n1 -> n3, rate: {rate}KiB/s{f", delay: {delay}ms" if delay else ""}}}
  - {{at: {AWAY_SECONDS + 2}s, when: applied(n3) > commit(leader) - 5, within: 40s, ctl: get mark, via: n1}}
until: {AWAY_SECONDS + 45}s
""")
        out = subprocess.run([os.path.join(build, "bin", "quorate"), "run", "narrow.yaml", "--story"], cwd=folder,
                             capture_output=True, text=True)
    found = re.search(r"^ *([\d.]+) .*get mark", out.stdout, re.M)
    if out.returncode != 0 or found is None:
        sys.exit(f"the follower has not caught up:\n{out.stdout}{out.stderr}")
    return float(found.group(1)) - 1 - AWAY_SECONDS


def catch_up(build: str) -> None:
    report = sizes.Report()
    print(f"\nsimulated: a follower returns after {AWAY_SECONDS} s while {WRITTEN_KIB} KiB/s are written")
    for needs, flags, rate, delay in CASES:
        took = seconds(build, flags, rate, delay)
        least = AWAY_SECONDS * WRITTEN_KIB / (rate - WRITTEN_KIB)
        report.line(f"from the {needs}, {rate} KiB/s, {delay} ms delay",
                    f"{took:.1f} s; the bandwidth allows {least:.1f} s; ratio {took / least:.2f}", took <= RATIO_MAX * least)
    report.end()

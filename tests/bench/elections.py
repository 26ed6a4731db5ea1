"""How many leaders `raft` and `nightly` have etcd elect in a CPU second."""

import os
import sqlite3
import subprocess
import sys
import tempfile

from applications import cpu_seconds

SECONDS_PER_RUN = 12  # of --runs, for each campaign
LEAST_RATIO = 8


def rate(quorate: str, campaign: str, etcd: str, seconds: int) -> float:
    """The CPU time includes warm-ups, audits, repeated runs and the storing of failures."""
    with tempfile.TemporaryDirectory() as work:
        before = cpu_seconds()
        subprocess.run([quorate, "campaign", campaign, "--on", f"sim:etcd={etcd}", "--time", f"{seconds}s", "--jobs", "1",
                        "--known", "etcd-bugs", "--db", "r.db"], cwd=work, capture_output=True, check=False)
        spent = cpu_seconds() - before
        results = sqlite3.connect(os.path.join(work, "r.db"))
        runs, = results.execute("select count(*) from run").fetchone()
        count, = results.execute("select total(value) from figure where name = 'elections'").fetchone()
    print(f"  {campaign:8} {count:6.0f} elections in {runs:4} runs and {spent:5.1f} CPU s: {count / spent:6.1f} per CPU second",
          flush=True)
    return float(count / spent)


def elections(build: str, other: str | None, etcd: str, runs: int) -> None:
    own = os.path.join(build, "bin", "quorate")
    print(f"\nelections of etcd in the simulator; `nightly` is that of {other or 'this build'}")
    nightly = rate(os.path.abspath(other) if other else own, "nightly", etcd, runs * SECONDS_PER_RUN)
    ratio = rate(own, "raft", etcd, runs * SECONDS_PER_RUN) / nightly
    print(f"  ratio {ratio:.1f}   (at least {LEAST_RATIO})")
    if ratio < LEAST_RATIO:
        sys.exit(f"`raft` has less than {LEAST_RATIO} times the elections of `nightly` in a CPU second")

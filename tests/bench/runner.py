"""Compares the CPU time of the runner with that of the three members of stock etcd that it tests."""

import os
import sqlite3
import subprocess
import sys
import tempfile

SCENARIO = """version: 2
scenario: overhead
members: [n1, n2, n3]
load: {clients: 4, rate: %d/s}
timeline: [{at: 5s, %s: leader, for: 1s}]
until: 10s
"""


def runner(build: str) -> None:
    print("\nthe runner (clients, proxy, disks, polling, judges) beside 3 members of etcd, CPU seconds of one run")
    print("  requests/s  fault        runner     etcd    ratio   (below 1)")
    for rate, fault in (20, "crash"), (500, "crash"), (500, "power-off"):
        with tempfile.TemporaryDirectory() as work:
            with open(os.path.join(work, "s.yaml"), "w") as file:
                file.write(SCENARIO % (rate, fault))
            command = [os.path.join(build, "bin", "quorate"), "run", "s.yaml", "--on", "etcd", "--db", "r.db"]
            done = subprocess.run(command, cwd=work, capture_output=True, text=True)
            if done.returncode != 0:
                sys.exit(f"the run failed:\n{done.stdout}{done.stderr}")
            own, servers = sqlite3.connect(os.path.join(work, "r.db")).execute(
                "SELECT cpu_ns, value FROM run JOIN metric USING (run) WHERE name = 'servers.cpu_ns'").fetchone()
        print(f"  {rate:10}  {fault:10} {own / 1e9:8.2f} {servers / 1e9:8.2f} {own / servers:8.2f}", flush=True)
        if own >= servers:
            sys.exit("the runner needs more CPU time than the members")

"""How much CPU time forks from a checkpoint save, against the same build with QUORATE_NO_FORK=1."""

import contextlib
import json
import os
import pathlib
import resource
import shutil
import sqlite3
import subprocess
import sys
import tempfile

HERE = os.path.dirname(os.path.abspath(__file__))
SEEDS = 16
SYSTEM_PYTHON = "/usr/bin/python3"
CAMPAIGN = """version: 2
scenario: slow-start
members: 3
apps: {writer: {ready: "%s"}}
checkpoint: {at: 5s}
timeline:
  - {at: 6s, crash: leader, for: 1s..3s}
until: 15s
"""
SWEEP = """version: 2
scenario: defrag
members: 3
load: {rate: 20/s}
timeline:
  - {at: 3s, ctl: defrag, via: n1, as: defrag}
until: 5s
"""
API_SERVER_FLAGS = ("--etcd-servers=$ETCDCTL_ENDPOINTS --advertise-address=$QUORATE_HOST --cert-dir=/data "
                    "--service-cluster-ip-range=10.96.0.0/24 --service-account-issuer=test "
                    "--service-account-key-file=account.key --service-account-signing-key-file=account.key")


def cpu_seconds():
    return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])


def command_line(build, etcd, *words):
    return [os.path.join(build, "bin", "quorate"), *words, "--on", f"sim:etcd={etcd}", "--jobs", "1", "--json"]


def campaign(work, ready, command):
    (work / "s.yaml").write_text(CAMPAIGN % ready)
    return ["campaign", "s.yaml", "--seeds", f"1..{SEEDS}", "--db", "runs.db", "--app", f"writer={command}"]


def kubernetes(work, build, _etcd):
    server = shutil.which("kube-apiserver") or shutil.which(os.path.join(build, "kubernetes/bin/kube-apiserver"))
    if server is None:
        return None
    subprocess.run(["openssl", "genrsa", "-out", "account.key", "2048"], cwd=work, check=True, capture_output=True)
    return campaign(work, "Serving securely", f"exec {server} {API_SERVER_FLAGS}")


def java(work, _build, _etcd):
    if shutil.which("javac") is None:
        return None
    subprocess.run(["javac", "-d", work, os.path.join(HERE, "Writer.java")], check=True)
    return campaign(work, "status 200", "java Writer")


def sweep(work, _build, _etcd):
    (work / "s.yaml").write_text(SWEEP)
    return ["sweep", "s.yaml", "--member", "n1", "--step", "defrag", "-o", "sweep.yaml"]


def table(_work, _build, _etcd):
    if subprocess.run([SYSTEM_PYTHON, "-c", "import etcd3"], capture_output=True).returncode != 0:
        return None
    return ["campaign", "service", "--each-call", "--max-calls", "4", "--db", "runs.db",
            "--app", f"service={SYSTEM_PYTHON} {os.path.join(HERE, 'registry.py')}"]


# The name, what prepares the command, and the gain that is aimed at.
WORKLOADS = [("kube-apiserver", kubernetes, 3.0), ("Java", java, 2.4), ("sweep", sweep, 2.0),
             ("Python's table", table, 1.5)]


def measure(command, work, no_fork):
    """Returns the CPU time of the whole command, and the results that forks must not change."""
    before = cpu_seconds()
    done = subprocess.run(command, cwd=work, capture_output=True, text=True, env={**os.environ, "QUORATE_NO_FORK": no_fork})
    seconds = cpu_seconds() - before
    if not done.stdout.startswith("{"):
        sys.exit(f"{' '.join(command)} has failed:\n{done.stderr}")
    summary = json.loads(done.stdout)
    results = [done.returncode, summary.get("scenarios")]
    if (work / "runs.db").exists():
        with contextlib.closing(sqlite3.connect(work / "runs.db")) as db:
            results += db.execute("SELECT id, trace_hash FROM run ORDER BY id").fetchall()
        (work / "runs.db").unlink()
    return seconds, results


def forks(build, etcd):
    print(f"\nforks from a checkpoint on sim:etcd, one worker; campaigns have {SEEDS} seeds that share 5 of 15 s")
    print("  workload        CPU s: without    with    gain  (aim)  exit code")
    for name, prepare, aim in WORKLOADS:
        with tempfile.TemporaryDirectory() as directory:
            work = pathlib.Path(directory)
            words = prepare(work, build, etcd)
            if words is None:
                print(f"  {name:15} not measured: it is not installed")
                continue
            command = command_line(build, etcd, *words)
            (slow, expected), (fast, results) = measure(command, work, "1"), measure(command, work, "")
        print(f"  {name:15} {slow:14.1f} {fast:7.1f} {slow / fast:7.2f} {aim:6.1f} {results[0]:10}", flush=True)
        if results != expected:
            sys.exit(f"forks have changed the results:\n{expected}\n{results}")

"""The CPU time of the default checkup of a healthy cluster."""

import json
import os
import subprocess
import sys

from applications import cpu_seconds
from cluster import Cluster

COLLECT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../examples/checkup/collect")
LIMIT_SECONDS = 20
EXIT_ACT = 7


def checkup(build: str, etcd: str) -> None:
    cluster = Cluster("etcd", etcd)
    for i in range(10):
        cluster.etcdctl("--endpoints=" + cluster.leader, "put", f"key{i}", "value")
    members = [f"m{i}=http://{client}" for i, client in enumerate(cluster.clients)]
    subprocess.run([COLLECT, os.path.join(cluster.dir, "files"), *members], check=True, capture_output=True)
    before = cpu_seconds()
    done = subprocess.run([os.path.join(build, "bin", "quorate"), "checkup", "files", "--json", "--jobs", "1",
                           "--on", f"sim:etcd={etcd}"], cwd=cluster.dir, text=True, capture_output=True)
    seconds = cpu_seconds() - before
    cluster.stop()
    if done.returncode not in (0, EXIT_ACT):
        sys.exit(f"the checkup of a healthy cluster exits with {done.returncode}:\n{done.stdout}{done.stderr}")
    result = json.loads(done.stdout)
    reasons = [answer["question"] for answer in result["answers"] if answer["status"] == "act"]
    reasons += [finding["name"] for finding in result["state"]["findings"] if finding["severity"] != "note"]
    print(f"\nthe default checkup of three healthy members of {result['server']}")
    print(f"  CPU seconds      {seconds:6.1f}   (at most {LIMIT_SECONDS})")
    print(f"  reasons to act   {', '.join(reasons) or 'none'}", flush=True)
    if seconds > LIMIT_SECONDS:
        sys.exit(f"the checkup takes more than {LIMIT_SECONDS} CPU seconds")

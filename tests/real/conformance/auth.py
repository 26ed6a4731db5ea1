#!/usr/bin/env python3
"""Runs the same commands about users, roles and permissions with stock etcdctl on quorated and on stock etcd. Output
and exit status must be the same.

    auth.py SERVER
"""

import re
import sys

import cluster
import commands
from hash_kv import Side

# Text that differs between any two clusters.
MASKS = [
    (r'("?(?:cluster_id|member_id|raft_term|ClusterID|MemberID|RaftTerm)"? ?: ?)\d+', r"\1N"),
    (r"127\.0\.0\.1:\d+", "ENDPOINT"),
    (r"took = [\d.]+\w+", "took = TIME"),
]

LOG = re.compile(r'stty: |\{"level":')


def run(side, command):
    prelude = f'ctl() {{ etcdctl --endpoints=127.0.0.1:{side.port} "$@"; }}; '
    out, err, status, _ = side.machine.shell(prelude + command)
    lines = out + [line for line in err if not LOG.match(line)]
    for pattern, into in MASKS:
        lines = [re.sub(pattern, into, line) for line in lines]
    return lines, status


def main():
    failures = 0
    with cluster.Cluster(sys.argv[1], on_disk=False) as ours, cluster.Cluster("etcd") as theirs:
        ours.allow_for_logins()
        theirs.allow_for_logins()
        # Debian's etcd is older than the rules of --auth-strict, which permissions.py tests.
        sides = Side(ours, "--auth-strict=false"), Side(theirs)
        for command in commands.lines(commands.AUTH):
            if "-w protobuf" in command:
                continue  # the encoded answer contains the IDs of cluster and member, which differ
            got, want = (run(side, command) for side in sides)
            if got != want:
                failures += 1
                print(f"$ {command}\n  quorated: {got}\n  etcd:     {want}", flush=True)
        failures += len(ours.broken_promises())
        print("\n".join(ours.broken_promises()))
    sys.exit(1 if failures else 0)


if __name__ == "__main__":
    main()

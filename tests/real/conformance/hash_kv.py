#!/usr/bin/env python3
"""Writes the same history to quorated and to stock etcd. Compactions and reads of old revisions must give the same
answers, and HashKV the same hash at every revision that is not compacted.

    hash_kv.py SERVER [SEED [STEPS]]
"""

import json
import random
import sys

import cluster
import stock

KEYS = 6
COMPACTED = 1, ["Error: etcdserver: mvcc: required revision has been compacted"]


def hash_at(machine, port, revision):
    """Returns the answer of HashKV: the hash, the compacted and the newest revision, or an error."""
    out, err, status, _ = machine.shell(
        f"etcdctl --endpoints=127.0.0.1:{port} endpoint hashkv --rev={revision} -w json --command-timeout=60s")
    if status != 0 or not json.loads(out[0] if out else "[]"):
        return status, [line.split(" (", 1)[-1] for line in err[-1:]]
    answer = json.loads(out[0])[0]["HashKV"]
    return answer["hash"], answer["compact_revision"], answer["header"]["revision"]


class Side:
    """A cluster with one member, of quorated or of etcd."""

    def __init__(self, machine, *flags):
        self.machine = machine
        client, peer = cluster.free_ports(2)
        self.port = client
        urls = [f"http://127.0.0.1:{client}", f"http://127.0.0.1:{peer}"]
        machine.start("m0", ["--name", "m0", "--data-dir", "m0.etcd", "--listen-client-urls", urls[0],
                             "--advertise-client-urls", urls[0], "--listen-peer-urls", urls[1],
                             "--initial-advertise-peer-urls", urls[1], "--initial-cluster", "m0=" + urls[1], *flags])
        machine.healthy(client)

    def run(self, command):
        """Runs etcdctl. Returns the output, the last line of the error output, and the exit status."""
        out, err, status, _ = self.machine.shell(f"etcdctl --endpoints=127.0.0.1:{self.port} {command}")
        return out, err[-1:], status

    def hash(self, revision):
        return hash_at(self.machine, self.port, revision)


def command(rng, revision):
    """Draws the next command of the history. `revision` is roughly the current revision of the store."""
    kind = rng.randrange(100)
    key = f"key{rng.randrange(KEYS)}"
    if kind < 50:
        return f"put {key} {'x' * rng.randrange(200)}value{rng.randrange(1000)}"
    if kind < 72:
        return f"del {key}"
    if kind < 77:
        return "del key --prefix"
    if kind < 88:
        return f"compaction --physical {rng.randrange(max(revision - 8, 0), revision + 2)}"
    return f"get key --prefix --rev={rng.randrange(max(revision - 12, 0), revision + 2)}"


def compare(what, ours, theirs):
    if ours != theirs:
        sys.exit(f"{what}:\n  quorated {ours}\n  etcd     {theirs}")


def main():
    server = sys.argv[1]
    rng = random.Random(int(sys.argv[2]) if len(sys.argv) > 2 else 1)
    steps = int(sys.argv[3]) if len(sys.argv) > 3 else 120
    hashes = 0
    with cluster.Cluster(server) as our_machine, cluster.Cluster("etcd") as their_machine:
        ours, theirs = Side(our_machine), Side(their_machine)
        compare("the hash of nothing", ours.hash(0), theirs.hash(0))
        revision, compacted = 1, -1
        for step in range(steps):
            line = command(rng, revision)
            answer = ours.run(line)
            compare(f"step {step}, {line}", answer, theirs.run(line))
            newest = ours.hash(0)
            compare(f"step {step}, after {line}: hashkv", newest, theirs.hash(0))
            _, compacted, revision = newest
            if step % 10 == 9:
                for at in range(max(compacted - 1, 1), revision + 2):
                    if at == compacted:  # etcd refuses this revision before 3.4.27
                        compare(f"step {step}: hashkv at the compacted revision", ours.hash(at)[1:], newest[1:])
                        continue
                    # 3.5 keeps the hashes of its last compactions, and answers with them.
                    want = COMPACTED if at <= compacted and stock.version() == (3, 5) else theirs.hash(at)
                    compare(f"step {step}, after {line}: hashkv --rev={at}", ours.hash(at), want)
                    hashes += 1
        if compacted < 10 or hashes < steps // 2:
            sys.exit(f"the history was too short to test anything: compacted at {compacted}, {hashes} old hashes")
        ours.machine.kill("m0", 15)
        broken = our_machine.broken_promises()
        if broken:
            sys.exit("\n".join(broken))
        print(f"{steps} steps to revision {revision}, compacted at {compacted}, {hashes} hashes of old revisions: the same")


if __name__ == "__main__":
    main()

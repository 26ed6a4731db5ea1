"""Measures bursts that exceed what a member does in one turn, on 3 members beside 3 members of stock etcd: many leases on
one stream, a crowd of large transactions, and one large revision under a watch."""

import base64
import contextlib
import json
import os
import re
import socket
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.request

import calls
import sizes
from calls import field
from cluster import Cluster

LEASES = 10_000
TXNS, READS, READ_BYTES = 50, 127, 10_000
EVENTS, EVENT_BYTES = 3000, 2000


def api(cluster, path, body):
    with urllib.request.urlopen(f"http://{cluster.leader}/v3/{path}", data=json.dumps(body).encode()) as answer:
        return json.load(answer)


def b64(text):
    return base64.b64encode(text.encode()).decode()


def put_all(cluster, prefix, count, value_bytes):
    for first in range(0, count, 64):
        api(cluster, "kv/txn", {"success": [{"request_put": {"key": b64(f"{prefix}{i}"), "value": b64("v" * value_bytes)}}
                                            for i in range(first, min(first + 64, count))]})


def framed(message):
    return b"\0" + len(message).to_bytes(4, "big") + message


def send(cluster, endpoint, method, body, count, at_once):
    """Makes `count` calls with h2load. Returns their seconds and the bytes of their answers."""
    with tempfile.NamedTemporaryFile() as file:
        file.write(body)
        file.flush()
        command = calls.h2load(cluster, file.name, method, "-n", count, "-m", at_once)
        command[-1] = command[-1].replace(cluster.leader, endpoint)
        out = subprocess.run(command, capture_output=True, text=True).stdout
    number, unit = re.search(r"finished in ([\d.]+)(us|ms|s)", out).groups()
    return float(number) * {"us": 1e-6, "ms": 1e-3, "s": 1}[unit], int(re.search(r"\((\d+)\) data", out).group(1))


def require(right, cluster, what):
    if not right:
        sys.exit(f"invalid: {cluster.name} {what}")


class Renewals:
    def __init__(self, cluster):
        self.cluster = cluster
        send(cluster, cluster.leader, "Lease/LeaseGrant", framed(field(1, 100_000)), LEASES, 100)
        self.ids = [int(lease["ID"]) for lease in api(cluster, "lease/leases", {})["leases"]]
        require(len(self.ids) == LEASES, cluster, f"has granted {len(self.ids)} leases")

    def renewed(self):
        with urllib.request.urlopen(f"http://{self.cluster.leader}/metrics") as page:
            return float(re.search(r"\netcd_debugging_lease_renewed_total (.*)", page.read().decode()).group(1))

    def through(self, endpoint):
        before = self.renewed()
        body = b"".join(framed(field(1, lease)) for lease in self.ids)
        seconds, size = send(self.cluster, endpoint, "Lease/LeaseKeepAlive", body, 1, 1)
        count = self.renewed() - before
        require(count >= LEASES and size > 2 * len(body), self.cluster, f"has renewed {count} leases, and answered {size} bytes")
        return seconds

    def at_leader(self):
        return self.through(self.cluster.leader)

    def at_follower(self):
        return self.through(next(one for one in self.cluster.clients if one != self.cluster.leader))


def transactions(cluster):
    reads = b"".join(field(2, field(1, field(1, b"t%d" % i))) for i in range(READS))
    before = cluster.revision()
    seconds, size = send(cluster, cluster.leader, "KV/Txn", framed(reads + field(2, field(2, field(1, b"w")))), TXNS, TXNS)
    grew = cluster.revision() - before
    require(grew == TXNS and size > TXNS * READS * READ_BYTES, cluster, f"has made {grew} revisions, and answered {size} bytes")
    return seconds


def frame(kind, flags, stream, payload):
    return len(payload).to_bytes(3, "big") + bytes([kind, flags]) + stream.to_bytes(4, "big") + payload


def watch_messages(endpoint, request):
    """Yields the length of each answer on a stream of watches, which has wide windows."""
    host, port = endpoint.split(":")
    fields = {":method": "POST", ":scheme": "http", ":path": "/etcdserverpb.Watch/Watch", ":authority": host,
              "content-type": "application/grpc", "te": "trailers"}
    head = "".join(f"\0{chr(len(name))}{name}{chr(len(value))}{value}" for name, value in fields.items()).encode()
    with socket.create_connection((host, int(port)), 60) as sock, sock.makefile("rb") as source:
        sock.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(4, 0, 0, b"\0\4\x7f\0\0\0") + frame(8, 0, 0, b"\x7f\0\0\0") +
                     frame(1, 4, 1, head) + frame(0, 0, 1, framed(request)))
        unread = bytearray()
        while len(start := source.read(9)) == 9:
            kind, flags, payload = start[3], start[4], source.read(int.from_bytes(start[:3], "big"))
            if kind in (4, 6) and not flags:
                sock.sendall(frame(kind, 1, 0, payload if kind == 6 else b""))
            unread += payload if kind == 0 else b""
            while len(unread) >= 5 and len(unread) >= 5 + (length := int.from_bytes(unread[1:5], "big")):
                del unread[:5 + length]
                yield length


def large_revision(cluster):
    """Returns the seconds from the request to delete until the watch has all events with their previous values."""
    with contextlib.closing(watch_messages(cluster.leader, field(1, field(1, b"e") + field(2, b"f") + field(6, 1)))) as messages:
        next(messages)
        began = time.monotonic()
        api(cluster, "kv/deleterange", {"key": b64("e"), "range_end": b64("f")})
        size = next(messages)
        seconds = time.monotonic() - began
    require(size > EVENTS * EVENT_BYTES, cluster, f"has sent events of {size} bytes")
    return seconds


def measure(cluster, prepare, burst):
    """Returns the milliseconds of the burst, and those of CPU time that the members have used."""
    if prepare is not None:
        prepare(cluster)
    cpu = sum(map(sizes.cpu_seconds, cluster.processes))
    seconds = burst(cluster)
    return 1000 * seconds, 1000 * (sum(map(sizes.cpu_seconds, cluster.processes)) - cpu)


def bursts(build, etcd, runs):
    clusters = Cluster("quorated", os.path.join(build, "bin", "quorated")), Cluster("etcd", etcd)
    print(f"\nbursts on 3 members beside 3 members of stock etcd, alternating, median of {runs}; every run is checked")
    print(f"{'ms':>70}{'CPU ms':>25}\n{'quorated':>62}    etcd  ratio  quorated    etcd", flush=True)
    renewals = {cluster: Renewals(cluster) for cluster in clusters}
    for cluster in clusters:
        put_all(cluster, "t", READS, READ_BYTES)
    rows = [
        (f"{LEASES} renewals on one stream to the leader", None, lambda cluster: renewals[cluster].at_leader()),
        (f"{LEASES} renewals on one stream to a follower", None, lambda cluster: renewals[cluster].at_follower()),
        (f"{TXNS} transactions of {READS} reads of {READ_BYTES} bytes", None, transactions),
        (f"a watched deletion of {EVENTS} values of {EVENT_BYTES} bytes",
         lambda cluster: put_all(cluster, "e", EVENTS, EVENT_BYTES), large_revision),
    ]
    for label, prepare, burst in rows:
        pairs = [[measure(cluster, prepare, burst) for cluster in clusters] for _ in range(runs)]
        a, b = ([statistics.median(pair[side][i] for pair in pairs) for i in range(2)] for side in range(2))
        ratio = statistics.median(pair[1][0] / pair[0][0] for pair in pairs)
        print(f"  {label:51}{a[0]:9.0f}{b[0]:8.0f}{ratio:7.1f}{a[1]:10.0f}{b[1]:8.0f}", flush=True)
    for cluster in clusters:
        cluster.stop()

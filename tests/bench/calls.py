"""Measures requests per second and memory of 3 members, compared with 3 members of stock etcd. With TMPDIR=/dev/shm the
data is in memory: the syncs of a disk, one for each member and single put in both programs, are left out."""

import json
import os
import re
import resource
import shutil
import statistics
import subprocess
import sys
import tempfile
import urllib.request

import sizes
from cluster import Cluster

VALUE_BYTES = 128
RANGE_KEYS = 1000
LEASE = 1234567


def field(number, value):
    """Returns a protobuf field with bytes, or with a number."""
    if isinstance(value, int):
        return varint(number << 3) + varint(value)
    return varint(number << 3 | 2) + varint(len(value)) + value


def varint(value):
    more = value >> 7
    return bytes([value & 127 | (128 if more else 0)]) + (varint(more) if more else b"")


KEY = field(1, b"k" * 16)
PUT = KEY + field(2, b"v" * VALUE_BYTES)
# If the key exists (its version, compare target 0, is greater than 0), it is put and read.
TXN = field(1, field(1, 1) + field(3, b"k" * 16) + field(4, 0)) + field(2, field(2, PUT)) + field(2, field(1, KEY))

# (label, method, message, growth of the revision, least bytes of an answer, [(connections, streams, requests)])
USUAL = [(1, 1, 500), (10, 10, 5000), (16, 64, 25600)]
CALLS = [
    ("put", "KV/Put", PUT, 1, 0, USUAL),
    ("linearizable get", "KV/Range", KEY, 0, VALUE_BYTES, USUAL),
    ("transaction", "KV/Txn", TXN, 1, VALUE_BYTES, USUAL),
    (f"get of {RANGE_KEYS} keys", "KV/Range", field(1, b"/bench/") + field(2, b"/bench0"), 0,
     RANGE_KEYS * VALUE_BYTES, [(10, 10, 1000)]),
    ("lease keep-alive", "Lease/LeaseKeepAlive", field(1, LEASE), 0, 20, USUAL),
]


def prepare(build, cluster):
    """Writes the keys and grants the lease that the calls need; with TLS, what the first two need."""
    cluster.etcdctl("--endpoints=" + cluster.leader, "put", "k" * 16, "v" * VALUE_BYTES)
    if cluster.tls is None:
        sizes.put(build, cluster, RANGE_KEYS, RANGE_KEYS, VALUE_BYTES)
        body = json.dumps({"ID": LEASE, "TTL": 100000}).encode()
        urllib.request.urlopen(f"http://{cluster.leader}/v3/lease/grant", data=body).close()


def write_message(file, message):
    """Writes the message to the file as gRPC frames it."""
    with open(file, "wb") as out:
        out.write(b"\0" + len(message).to_bytes(4, "big") + message)


def h2load(cluster, file, method, *options):
    """Returns the command that sends the message in the file to the leader again and again."""
    return ["h2load", "--npn-list=h2", "-d", file, "-H", "content-type: application/grpc", "-H", "te: trailers",
            *map(str, options), f"{cluster.scheme}://{cluster.leader}/etcdserverpb.{method}"]


def p99(times):
    return sorted(times)[len(times) * 99 // 100]


def cpu_seconds(cluster):
    """Returns the CPU time of all members, and that of the programs that have ended, such as h2load."""
    return sum(map(sizes.cpu_seconds, cluster.processes)), sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])


def load(cluster, file, call, connections, streams, count, *options):
    """Runs h2load and checks that all requests took effect. Returns the requests per second, and the microseconds of CPU
    time that the members and h2load have used for each."""
    label, method, _, growth, answer_bytes, _ = call
    before = cluster.revision()
    cpu = cpu_seconds(cluster)
    out = subprocess.run(h2load(cluster, file, method, "-n", count, "-c", connections, "-m", streams, *options),
                         capture_output=True, text=True).stdout
    used = [(b - a) * 1e6 / count for a, b in zip(cpu, cpu_seconds(cluster))]
    rate = float(re.search(r"([\d.]+) req/s", out).group(1))
    done = int(re.search(r"(\d+) succeeded", out).group(1))
    data = int(re.search(r"headers \(space savings.*?\), .*?\((\d+)\) data", out).group(1))
    grew = cluster.revision() - before
    if done == 0 or grew != done * growth or data < done * answer_bytes:
        sys.exit(f"invalid: {cluster.name} answered {done} of '{label}' with {data} bytes, its revision grew by {grew}")
    return rate, *used


def tail_ms(*arguments):
    """Returns the 99th percentile of a further run, because writing the time of each request slows h2load down."""
    with tempfile.NamedTemporaryFile("r") as log:
        load(*arguments, "--log-file", log.name)
        return p99([int(line.split()[2]) for line in log]) / 1000


def compare(ours, theirs, file, call, runs, scale):
    for connections, streams, count in call[-1]:
        count = max(connections * streams, int(count * scale))
        pairs = [(load(ours, file, call, connections, streams, count),
                  load(theirs, file, call, connections, streams, count)) for _ in range(runs)]
        a, b = ([statistics.median(p[side][i] for p in pairs) for i in range(3)] for side in range(2))
        ratio = statistics.median(p[0][0] / p[1][0] for p in pairs)
        tails = [tail_ms(cluster, file, call, connections, streams, count) for cluster in (ours, theirs)]
        print(f"  {call[0]:17}{connections:3} x {streams:<3}{a[0]:9.0f}{b[0]:8.0f}{ratio:7.2f}{tails[0]:11.2f}{tails[1]:8.2f}"
              f"{a[1]:11.1f}{b[1]:8.1f}{a[2]:8.1f}", flush=True)


def calls(build, etcd, runs, scale, tls=None):
    """`tls`: a folder with certificates. Then only the first two calls are measured, over encrypted connections."""
    if shutil.which("h2load") is None:
        sys.exit("h2load is needed: apt-get install nghttp2-client")
    ours = Cluster("quorated", os.path.join(build, "bin", "quorated"), tls=tls)
    theirs = Cluster("etcd", etcd, tls=tls)
    print(f"\n3 members beside 3 members of stock etcd{', with TLS' if tls else ''}, {VALUE_BYTES}-byte values, alternating, median of {runs};"
          "\nevery run is checked against the growth of the revision and the size of the answers")
    print(f"{'requests a second':>52}{'99% in ms':>19}{'CPU us for a request':>27}\n{'connections x streams':>28}"
          " quorated    etcd  ratio   quorated    etcd   quorated    etcd  h2load", flush=True)
    with tempfile.TemporaryDirectory() as folder:
        file = os.path.join(folder, "message")
        for cluster in (ours, theirs):
            prepare(build, cluster)
        for call in CALLS if tls is None else CALLS[:2]:
            write_message(file, call[2])
            compare(ours, theirs, file, call, runs, scale)
    a, b = (max(sizes.status(p, "VmRSS") for p in cluster.processes) / sizes.MIB for cluster in (ours, theirs))
    print(f"  MiB of the largest member {a:9.0f}{b:8.0f}{b / a:7.2f}")
    ours.stop()
    theirs.stop()

"""Compares the server with another build of it, precisely enough to see a loss of 5 %. On several cores the rate of one build varies
by a quarter from run to run, with the time that it takes to wake a core. So all programs share one core here, and many short runs
alternate on several new pairs of clusters."""

import itertools
import math
import os
import statistics
import subprocess
import sys
import tempfile
import time
from typing import Callable, Iterator

import calls
import sizes
import tls
import watch
from cluster import Cluster

PAIRS = 10  # pairs of runs for a row on one pair of clusters
LARGE_KEYS = 100_000
WATCH_PUTS = 2 * watch.PUTS_IN_TURN

Row = tuple[str, Callable[[Cluster], float]]  # a label, and a function that measures a speed


def call_rows(build: str, clusters: list[Cluster], folder: str) -> Iterator[Row]:
    encrypted = clusters[0].tls is not None
    file = os.path.join(folder, "message")
    for cluster in clusters:
        calls.prepare(build, cluster)
    for call in calls.CALLS[:2] if encrypted else calls.CALLS:
        calls.write_message(file, call[2])
        for connections, streams, count in call[-1]:
            yield (f"{call[0]}{' with TLS' if encrypted else ''}, {connections} x {streams}",
                   lambda cluster: calls.load(cluster, file, call, connections, streams, count // 2)[0])


def bulk_rows(build: str, clusters: list[Cluster], _folder: str) -> Iterator[Row]:
    def read_all(cluster: Cluster) -> float:
        begin = time.monotonic()
        subprocess.run(sizes.load_program(build, "all", cluster.leader, "Range"), capture_output=True, check=True)
        return 1 / (time.monotonic() - begin)

    prefixes = (f"run{number}" for number in itertools.count())
    yield "2,000 watches, by CPU time", lambda cluster: 1 / watch.run(build, cluster, next(prefixes), WATCH_PUTS)[3]
    for cluster in clusters:
        sizes.put(build, cluster, LARGE_KEYS, LARGE_KEYS, sizes.VALUE_BYTES)
    yield f"read of {LARGE_KEYS:,} keys", read_all


def ratio(clusters: list[Cluster], speed: Callable[[Cluster], float], first: int) -> float:
    speeds = {side: speed(clusters[side]) for side in (first, 1 - first)}
    return speeds[0] / speeds[1]


def paired(build: str, other: str, runs: int) -> None:
    os.sched_setaffinity(0, {max(os.sched_getaffinity(0))})
    logarithms: dict[str, list[float]] = {}
    with tempfile.TemporaryDirectory() as folder:
        tls.make_certificates(folder)
        for run in range(runs):
            print(f"round {run + 1} of {runs}", file=sys.stderr)
            for rows, members, certificates in ((call_rows, 3, None), (call_rows, 3, folder), (bulk_rows, 1, None)):
                clusters = [Cluster("quorated", program, members, tls=certificates)
                            for program in (os.path.join(build, "bin", "quorated"), other)]
                for label, speed in rows(build, clusters, folder):
                    logarithms.setdefault(label, []).extend(math.log(ratio(clusters, speed, i % 2)) for i in range(PAIRS))
                for cluster in clusters:
                    cluster.stop()
    print(f"\nspeed beside the other build, on one core: geometric mean of {runs * PAIRS} pairs, and its 95 % interval")
    for label, values in logarithms.items():
        mean, error = statistics.mean(values), 2 * statistics.stdev(values) / math.sqrt(len(values))
        print(f"  {label:44} {math.exp(mean):.2f}   ({math.exp(mean - error):.2f} to {math.exp(mean + error):.2f})")

"""Measures how much a large read or deletion by one client delays other clients: quorated compared with stock etcd."""

import os
import statistics
import subprocess
import sys
import time

import sizes
from cluster import Cluster

KEYS = 1_000_000
VALUE_BYTES = 32
READS = 3
TURN_MAX_MS = 20
PUT_MAX_S = 900


class Result:
    """Makes one call for all keys, and measures its effect on another client."""

    def __init__(self, build, cluster, method):
        ours = cluster.preload is not None
        members = range(len(cluster.clients))
        for i in members if ours else ():
            cluster.reset_longest_turn(i)
        gets = sizes.Gets(build, cluster, cluster.clients.index(cluster.leader))
        begin = time.monotonic()
        out = subprocess.run(sizes.load_program(build, "all", cluster.leader, method), capture_output=True, text=True)
        self.took = f"{time.monotonic() - begin:.2f} s" if out.returncode == 0 else f"an error after {time.monotonic() - begin:.2f} s"
        if ours and out.returncode != 0:
            sys.exit(f"{cluster.name} did not answer a {method} of all keys: {out.stderr}")
        self.next_put = wait_until_written(cluster)
        self.worst_get = gets.end(may_fail=True)[1]
        self.failed_gets = int(gets.failed)
        self.turns = [cluster.longest_turn_ms(i) for i in members] if ours else []


def wait_until_written(cluster):
    """Returns the seconds until a put is answered. The put is applied after the deletion, so the deletion is
    complete then."""
    begin = time.monotonic()
    while cluster.etcdctl("--endpoints=" + ",".join(cluster.clients), "put", "last", "x").returncode != 0:
        if time.monotonic() - begin > PUT_MAX_S:
            sys.exit(f"{cluster.name} took no put for {PUT_MAX_S} s")
    return time.monotonic() - begin


def interruption_ms(seconds=2):
    """Returns the most CPU time that this machine charges a program for filling 256 KiB of new memory, which takes some
    microseconds. A busy virtual machine also counts time in which it did not run, so a turn may seem longer by as much."""
    last = time.thread_time_ns()
    end = last + seconds * 10**9
    longest = 0
    while last < end:
        _ = b"x" * (256 * 1024)
        now = time.thread_time_ns()
        longest = max(longest, now - last)
        last = now
    return longest / 1e6


def run(build, name, program, keys, preload=None):
    cluster = Cluster(name, program, preload=preload)
    try:
        leader = cluster.clients.index(cluster.leader)
        sizes.put(build, cluster, keys, keys, VALUE_BYTES)
        term = cluster.term()
        reads = [Result(build, cluster, "Range") for _ in range(READS)]
        deletion = Result(build, cluster, "DeleteRange")
        elections = cluster.term() - term
        # Uses the median, because other load on the machine lengthens some turns. All members delete, but only the
        # leader reads.
        turns = [statistics.median(r.turns[leader] for r in reads), statistics.median(deletion.turns)] if preload else [0, 0]
        return sorted(reads, key=lambda r: r.worst_get)[READS // 2], deletion, turns, elections
    finally:
        cluster.stop()


def large(build, etcd, scale):
    keys = max(1000, int(KEYS * scale))
    report = sizes.Report()
    print(f"\n{keys} keys with {VALUE_BYTES}-byte values, 3 members beside 3 members of stock etcd: one client reads all of them,"
          f"\n{READS} times, and deletes them; another gets a key every millisecond from the same member", flush=True)
    ours = run(build, "quorated", os.path.join(build, "bin", "quorated"), keys, os.path.join(build, "bench", "libturns.so"))
    interruption = interruption_ms()
    theirs = run(build, "etcd", etcd, keys)
    for i, label in enumerate(("read", "deletion")):
        a, b = ours[i], theirs[i]
        report.line(f"{label}: answered after", f"{a.took}, etcd: {b.took}")
        report.line(f"{label}: the next put is answered after", f"{a.next_put:.2f} s, etcd: {b.next_put:.2f} s")
        report.line(f"{label}: worst get beside it", f"{a.worst_get:.0f} ms, etcd: {b.worst_get:.0f} ms; ratio {b.worst_get / a.worst_get:.1f}")
        report.line(f"{label}: failed gets beside it", f"{a.failed_gets}, etcd: {b.failed_gets}", a.failed_gets == 0)
        report.line(f"{label}: longest turn of the loop", f"{ours[2][i]:.1f} ms, of which up to {interruption:.1f} ms the machine's",
                    ours[2][i] < TURN_MAX_MS + interruption)
    report.line("elections during all of it", f"{ours[3]}, etcd: {theirs[3]}", ours[3] == 0)
    report.end()

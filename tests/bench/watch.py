"""Measures 2,000 watches during many puts, and single writes that reach very many watches: quorated compared with stock etcd."""

import os
import subprocess
import sys

import sizes
from cluster import Cluster

PUTS_IN_TURN = 1001  # number of puts in a round: one for each prefix, and one for the common key
SECONDS = 10
RATE = 10_000
SILENT = 100
SILENT_MAX = 256 * 1024  # most bytes of memory that a client may cost that does not read
CROWDS = [("overlap", 20_000, "a put in {} different ranges"), ("prefixes", 10_000, "a deletion of {} watched prefixes")]


class Program:
    """A process of bench_watch that has printed "ready"."""

    def __init__(self, build, *arguments):
        command = [os.path.join(build, "bench", "bench_watch"), *map(str, arguments)]
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        if self.process.stdout.readline() != "ready\n":
            sys.exit(f"{' '.join(command)} failed")

    def end(self):
        """Waits for the end of the process, and returns the numbers that it has printed."""
        out, _ = self.process.communicate()
        if self.process.returncode != 0:
            sys.exit("watches failed")
        return [float(word) for word in out.split()]


def run(build, cluster, name, puts):
    """Returns the puts per second, the delays of events in ms, by how much the member's memory has grown, and the CPU
    seconds that it has used."""
    process = cluster.processes[0]
    before = sizes.status(process, "VmRSS")
    cpu = sizes.cpu_seconds(process)
    watches = Program(build, "watches", cluster.leader, name, puts)
    out = subprocess.run([os.path.join(build, "bench", "bench_watch"), "puts", cluster.leader, name, str(puts), str(RATE)],
                         capture_output=True, text=True)
    if out.returncode != 0:
        sys.exit(f"puts failed: {out.stderr}")
    _, *delays = watches.end()
    seconds, unsent = map(float, out.stdout.split())
    return puts / seconds, [*delays, unsent], sizes.status(process, "VmRSS") - before, sizes.cpu_seconds(process) - cpu


def beside_busy_core(build, cluster, puts):
    with subprocess.Popen(["sh", "-c", "while kill -0 $PPID; do :; done"]) as spinner:
        try:
            return run(build, cluster, "busy", puts)
        finally:
            spinner.kill()


def crowd_ms(build, name, program, shape, count):
    """Returns the CPU time that a member uses from one write until `count` watches have its events."""
    cluster = Cluster(name, program, members=1)
    try:
        crowd = Program(build, "crowd", cluster.leader, shape, count)
        before = sizes.cpu_seconds(cluster.processes[0])
        print(file=crowd.process.stdin, flush=True)
        crowd.process.stdout.readline()
        used = sizes.cpu_seconds(cluster.processes[0]) - before
        crowd.end()
        return used * 1000
    finally:
        cluster.stop()


def both(build, name, program, puts):
    cluster = Cluster(name, program, members=1)
    try:
        run(build, cluster, "warm", PUTS_IN_TURN * 10)
        alone = run(build, cluster, "alone", puts)
        silent = Program(build, "silent", cluster.leader, "beside", SILENT)
        beside = run(build, cluster, "beside", puts)
        silent.end()
        return alone, beside, max(0, beside[2] - alone[2]) / SILENT, beside_busy_core(build, cluster, puts)
    finally:
        cluster.stop()


def words(result):
    rate, (median, most, worst, unsent), _, _ = result
    return f"{median:.1f} / {most:.1f} / {worst:.0f} ({unsent:.0f}) ms at {rate:.0f} puts/s"


def watch(build, etcd, scale):
    puts = max(1, int(RATE * SECONDS * scale) // PUTS_IN_TURN) * PUTS_IN_TURN
    report = sizes.Report()
    print(f"\n1000 watches of one key and 1000 of a prefix each, during {puts} puts, {RATE} per second; one member beside one"
          f"\nmember of stock etcd. Each watch gets every event once and in order. Time from a put to its events: median / 99% /"
          f"\nworst (longest wait of a put in the load generator)", flush=True)
    ours = both(build, "quorated", os.path.join(build, "bin", "quorated"), puts)
    theirs = both(build, "etcd", etcd, puts)
    for i, label in ((0, "events"), (3, "with one core busy"), (1, f"beside {SILENT} watches that do not read")):
        median, tail = (theirs[i][1][figure] / ours[i][1][figure] for figure in range(2))
        report.line(label, f"{words(ours[i])}\n{'':46} etcd: {words(theirs[i])}\n{'':46} ratio {median:.2f} / {tail:.2f}")
    report.line("CPU time of the member", f"{ours[0][3]:.1f} s, etcd: {theirs[0][3]:.1f} s; ratio {theirs[0][3] / ours[0][3]:.2f}")
    report.line("memory for each watch that does not read", f"{ours[2] / 1024:.0f} KiB, etcd: {theirs[2] / 1024:.0f} KiB", ours[2] < SILENT_MAX)
    for shape, count, label in CROWDS:
        a = crowd_ms(build, "quorated", os.path.join(build, "bin", "quorated"), shape, count)
        b = crowd_ms(build, "etcd", etcd, shape, count)
        report.line(label.format(count), f"{a:.0f} ms of CPU time, etcd: {b:.0f} ms; ratio {b / a:.2f}", a <= b)
    report.end()

"""Measures the peak memory of a restart and of a catch-up by snapshot, as a multiple of the resident memory of a running
follower with the same data."""

import json
import os
import signal
import subprocess
import sys
import time

import sizes
from cluster import Cluster

DATA_BYTES = 1 << 30
VALUE_BYTES = (16_000, 1024, 100)
RATIO_MAX = 1.25
COMPACTIONS = 20  # while all keys are overwritten once
PATIENCE_SECONDS = 300
# Few snapshots, so that the WAL becomes as long as it can.
FLAGS = ("--log-level", "info", "--snapshot-count", "1000000000", "--experimental-snapshot-catchup-entries", "10",
         "--quota-backend-bytes", str(8 << 30))


class Recovery:
    """Three members, of which the last one lags."""

    def __init__(self, build, program, report, data_bytes, value_bytes):
        self.build = build
        self.report = report
        self.value_bytes = value_bytes
        self.keys = data_bytes // (value_bytes + sizes.KEY_BYTES)
        self.cluster = Cluster("quorated", program, 3, FLAGS)
        self.end(2, signal.SIGTERM)

    def ctl(self, i, *arguments):
        return subprocess.run([os.path.join(self.build, "bin", "quoratectl"), "--endpoints", self.cluster.clients[i],
                               f"--dial-timeout={PATIENCE_SECONDS}s", f"--command-timeout={PATIENCE_SECONDS}s", *arguments],
                              capture_output=True, text=True)

    def wait_until_current(self, i):
        """Returns the member's revision after a linearizable read."""
        until = time.monotonic() + PATIENCE_SECONDS
        while (out := self.ctl(i, "get", "none", "-w", "json")).returncode != 0:
            if time.monotonic() > until:
                sys.exit(f"m{i} does not catch up: {out.stderr}; see {self.cluster.dir}")
        return json.loads(out.stdout)["header"]["revision"]

    def leader_and_follower(self):
        self.cluster.leader = self.cluster.wait_for_leader()
        leader = self.cluster.clients.index(self.cluster.leader)
        return leader, 1 - leader

    def memory(self, i, name):
        return sizes.status(self.cluster.processes[i], name)

    def installed(self):
        with open(self.cluster.log(2)) as log:
            return log.read().count("installed a snapshot")

    def end(self, i, sig):
        self.cluster.processes[i].send_signal(sig)
        self.cluster.processes[i].wait()

    def write(self, share):
        """Gives that share of the keys a new value, with regular compactions."""
        self.leader_and_follower()
        sizes.put(self.build, self.cluster, int(share * self.keys), self.keys, self.value_bytes, self.keys // COMPACTIONS)
        # Another length makes the next values differ. It stays in the allocator's size class, or the running members
        # could not reuse the memory of compacted values, and would flatter the ratios.
        self.value_bytes -= 1

    def take_snapshots(self):
        for i in (0, 1):
            self.wait_until_current(i)
            self.ctl(i, "defrag").check_returncode()

    def line(self, label, peak, running, seconds):
        ratio = peak / running
        missed = f"; misses {RATIO_MAX}" if ratio > RATIO_MAX else ""
        self.report.line(label, f"{peak // sizes.MIB:5} / {running // sizes.MIB:5} MiB = {ratio:.2f}, {seconds:4.1f} s{missed}",
                         ratio <= RATIO_MAX)

    def restart(self, label, sig):
        _, i = self.leader_and_follower()
        revision = self.wait_until_current(i)
        running = self.memory(i, "VmRSS")
        self.end(i, sig)
        begin = time.monotonic()
        self.cluster.start(i, FLAGS)
        if self.wait_until_current(i) != revision:
            sys.exit(f"the restart has changed the revision; see {self.cluster.dir}")
        self.line(label, self.memory(i, "VmHWM"), running, time.monotonic() - begin)

    def catch_up(self, label):
        """Starts or resumes the lagging member."""
        self.take_snapshots()
        leader, follower = self.leader_and_follower()
        leading, following = self.memory(leader, "VmRSS"), self.memory(follower, "VmRSS")
        sizes.forget_peak(self.cluster.processes[leader])
        installed = self.installed()
        begin = time.monotonic()
        if self.cluster.processes[2].poll() is None:
            sizes.forget_peak(self.cluster.processes[2])
            self.cluster.processes[2].send_signal(signal.SIGCONT)
        else:
            self.cluster.start(2, FLAGS)
        self.wait_until_current(2)
        seconds = time.monotonic() - begin
        if self.installed() == installed:
            sys.exit(f"the member has caught up without a snapshot; see {self.cluster.dir}")
        self.line(label, self.memory(2, "VmHWM"), following, seconds)
        self.line("  the leader, against itself before", self.memory(leader, "VmHWM"), leading, seconds)

    def measure(self):
        print(f"\n{self.keys} keys with {self.value_bytes}-byte values: peak memory / resident memory of a running follower", flush=True)
        self.write(1)
        self.restart("restart after SIGKILL, long WAL", signal.SIGKILL)
        self.catch_up("catch-up, empty")
        self.end(2, signal.SIGKILL)
        self.restart("restart after SIGTERM, snapshot only", signal.SIGTERM)
        self.write(0.9)
        self.restart("restart after SIGKILL, 90% overwritten", signal.SIGKILL)
        self.catch_up("catch-up after a restart, 90% overwritten")
        for share in (0.05, 0.9):
            self.cluster.processes[2].send_signal(signal.SIGSTOP)
            self.write(share)
            self.catch_up(f"catch-up while serving, {share:.0%} overwritten")
        self.cluster.stop()


def recovery(build, scale):
    report = sizes.Report()
    for value_bytes in VALUE_BYTES:
        Recovery(build, os.path.join(build, "bin", "quorated"), report, int(DATA_BYTES * scale), value_bytes).measure()
    report.end()

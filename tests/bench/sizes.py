"""Measures the disk space and memory that a member uses, and how long snapshots, compactions and hashes block its event
loop."""

import json
import os
import re
import shutil
import signal
import subprocess
import sys
import time

from cluster import Cluster

MIB = 1 << 20
VALUE_BYTES = 32
CHURN_PUTS = 10_000_000
CHURN_KEYS = 1000
COMPACT_EVERY = 100_000
DATA_VALUE_BYTES = 1024
DATA_KEYS = 1 << 20
SNAPSHOT_COUNT = 100_000  # the default of --snapshot-count
PIECE = 1000
PACE = 5000  # puts per second while a snapshot is taken
KEY_BYTES = 23
BOOT_MAX_S = 10
STALL_MAX_MS = 50
SNAPSHOT_MEMORY_MAX = 1.3
MEMORY_PUTS = 100_000
MEMORY_VALUE_BYTES = 121  # with a key of 23 bytes, 144 bytes for each put
MEMORY_RATIO_MIN = 3


class Report:
    """Prints figures and marks those that exceed their limit. end() lists the marked ones again and fails."""

    def __init__(self):
        self.broken = []

    def line(self, label, text, kept=True):
        print(f"  {label:44} {text}{'' if kept else '   TOO MUCH'}", flush=True)
        if not kept:
            self.broken.append(label)

    def end(self):
        if self.broken:
            sys.exit("out of bounds: " + "; ".join(self.broken))


def load_program(build, *arguments):
    return [os.path.join(build, "bench", "bench_load"), *map(str, arguments)]


def put(build, cluster, count, keys, value_bytes, compact_every=0):
    """Writes `count` keys. Returns the puts per second. Checks by the revision that all of them took effect."""
    before = cluster.revision()
    begin = time.monotonic()
    out = subprocess.run(load_program(build, "puts", cluster.leader, count, keys, value_bytes, compact_every), capture_output=True, text=True)
    took = time.monotonic() - begin
    if out.returncode != 0 or cluster.revision() - before != count:
        sys.exit(f"invalid: {out.stderr}, the revision grew by {cluster.revision() - before} in {count} puts; see {cluster.dir}")
    return count / took


class Gets:
    """Linearizable gets during other work, which measure how long the event loop is blocked."""

    def __init__(self, build, cluster, i=0):
        pid = cluster.processes[i].pid
        self.process = subprocess.Popen(load_program(build, "gets", cluster.clients[i], pid),
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def end(self, may_fail=False):
        """Returns the number of gets, the longest one, and the most CPU time that the event loop used during one, in ms."""
        out, _ = self.process.communicate()
        count, worst, worst_cpu, self.failed = map(float, out.split() or [0, 0, 0, 1])
        if self.process.returncode != 0 or (self.failed > 0 and not may_fail):
            sys.exit("the gets failed")
        return int(count), worst, worst_cpu


def status(process, name):
    """Returns a value of /proc/PID/status in bytes."""
    with open(f"/proc/{process.pid}/status") as f:
        return int(re.search(rf"^{name}:\s+(\d+) kB", f.read(), re.M).group(1)) * 1024


def cpu_seconds(process):
    """Returns the CPU time of all threads. The clock's ID is that of clock_getcpuclockid, which Python lacks."""
    return time.clock_gettime(~process.pid << 3 | 2)


def forget_peak(process):
    with open(f"/proc/{process.pid}/clear_refs", "w") as f:
        f.write("5")


def disk_bytes(directory):
    return sum(os.stat(os.path.join(path, name)).st_blocks * 512 for path, _, names in os.walk(directory) for name in names)


def boot(cluster, report, label, flags=()):
    """Measures the time from the start of the processes until a leader answers."""
    begin = time.monotonic()
    cluster.start_all(flags)
    took = time.monotonic() - begin
    cpu = max(cpu_seconds(p) for p in cluster.processes)
    report.line(label, f"{took:.2f} s, {cpu:.2f} s of CPU time", took < BOOT_MAX_S)


def snapshots_told(cluster, i=0):
    with open(cluster.log(i)) as f:
        return [line for line in f if "took a snapshot" in line]


def churn(build, scale):
    """Writes a few keys over and over, with regular compactions. Disk space and memory must not grow."""
    count = max(10 * COMPACT_EVERY, int(CHURN_PUTS * scale) // (10 * COMPACT_EVERY) * 10 * COMPACT_EVERY)
    cluster = Cluster("quorated", os.path.join(build, "bin", "quorated"))
    report = Report()
    print(f"\n{count} puts over {CHURN_KEYS} keys, {VALUE_BYTES}-byte values, 3 members, one client with 256 in flight, "
          f"a physical\ncompaction every {COMPACT_EVERY}; the greatest member")
    print("          puts      puts/s    disk MiB    resident MiB")
    disks, memories = [], []
    for tenth in range(1, 11):
        rate = put(build, cluster, count // 10, CHURN_KEYS, VALUE_BYTES, COMPACT_EVERY)
        disks.append(max(disk_bytes(cluster.data(i)) for i in range(3)))
        memories.append(max(status(p, "VmHWM") for p in cluster.processes))
        print(f"  {tenth * count // 10:12} {rate:11.0f} {disks[-1] / MIB:11.1f} {memories[-1] / MIB:15.1f}", flush=True)
    cluster.end(signal.SIGKILL)
    boot(cluster, report, "boot of all three after SIGKILL")
    # After a fifth of the puts the member has taken snapshots and removed old log segments, so disk and memory must not
    # grow any more.
    report.line("disk in the end / after a fifth", f"{disks[-1] / disks[1]:.2f}", disks[-1] < 2 * disks[1])
    report.line("peak memory in the end / after a fifth", f"{memories[-1] / memories[1]:.2f}", memories[-1] < 2 * memories[1])
    cluster.stop()
    report.end()


def memory(build, etcd, scale):
    """Compares the memory of members with that of etcd's after puts of one key without a compaction."""
    puts = max(1000, int(MEMORY_PUTS * scale))
    report = Report()
    print(f"\nmemory of the largest of 3 members after {puts} puts of {MEMORY_VALUE_BYTES + KEY_BYTES} bytes without a compaction")
    used = []
    for name, program in (("quorated", os.path.join(build, "bin", "quorated")), ("etcd", etcd)):
        cluster = Cluster(name, program)
        put(build, cluster, puts, 1, MEMORY_VALUE_BYTES)
        used.append(max(status(p, "VmRSS") for p in cluster.processes))
        cluster.stop()
        report.line(name, f"{used[-1] / MIB:.0f} MiB")
    report.line("ratio", f"{used[1] / used[0]:.1f}", used[1] >= MEMORY_RATIO_MIN * used[0])
    report.end()


def watched(build, cluster, report, label, work):
    """Runs `work` while another client sends gets, and reports how long the gets were delayed."""
    gets = Gets(build, cluster)
    begin = time.monotonic()
    result = work()
    took = time.monotonic() - begin
    count, worst, worst_cpu = gets.end()
    report.line(label, f"{took:6.1f} s, {count} gets beside it, worst {worst:.1f} ms, with {worst_cpu:.1f} ms of the loop's CPU",
                worst_cpu < STALL_MAX_MS)
    return result


def snapshot_beside_puts(build, cluster, keys, rate):
    """Puts until the member has taken a snapshot, and returns their number. The log in memory has all entries since
    the previous snapshot began, also those during the new one, so its size depends on the rate."""
    known = len(snapshots_told(cluster))
    count = 0
    begin = time.monotonic()
    while len(snapshots_told(cluster)) == known:
        put(build, cluster, PIECE, keys, DATA_VALUE_BYTES)
        count += PIECE
        time.sleep(max(0, begin + count / rate - time.monotonic()))
        if count > 4 * SNAPSHOT_COUNT:
            sys.exit(f"no snapshot within {count} puts; see {cluster.dir}")
    return count


def hash_of(ctl, revision):
    """Returns the hash of the whole history up to that revision (Maintenance.HashKV)."""
    out = subprocess.run([*ctl, "endpoint", "hashkv", "--rev", revision, "-w", "json"], check=True, capture_output=True, text=True)
    answer = json.loads(out.stdout)[0]["HashKV"]
    return answer["hash"], answer["compact_revision"]


def there_and_back(build, cluster, report, ctl, revision):
    """Saves a backup while another client sends gets. Then deletes the member's data, restores the backup and
    starts the member: the hash must be the same."""
    before = hash_of(ctl, revision)
    backup = os.path.join(cluster.dir, "backup.db")
    watched(build, cluster, report, "snapshot save of it",
            lambda: subprocess.run([*ctl, "snapshot", "save", backup], check=True, stdout=subprocess.DEVNULL))
    report.line("backup", f"{os.path.getsize(backup) / MIB:.0f} MiB")
    cluster.end(signal.SIGKILL)
    shutil.rmtree(cluster.data(0))
    begin = time.monotonic()
    subprocess.run([*ctl, "snapshot", "restore", backup, "--data-dir", cluster.data(0), "--name", "m0",
                    "--initial-cluster", f"m0={cluster.peers[0]}", "--initial-advertise-peer-urls", cluster.peers[0]],
                   check=True, stdout=subprocess.DEVNULL)
    report.line("snapshot restore of it", f"{time.monotonic() - begin:.2f} s")
    boot(cluster, report, "boot of the restored member")
    after = hash_of(ctl, revision)
    report.line("hash of all keys and revisions, before and after", f"{before[0]} and {after[0]}", before == after)


def data(build, scale):
    """Measures one member that stores many keys."""
    keys = max(1000, int(DATA_KEYS * scale))
    size = keys * (DATA_VALUE_BYTES + KEY_BYTES)
    flags = ("--log-level", "info")
    report = Report()
    print(f"\n{keys} keys with {DATA_VALUE_BYTES}-byte values, {size / MIB:.0f} MiB live, one member; gets: one a millisecond")
    cluster = Cluster("quorated", os.path.join(build, "bin", "quorated"), 1, flags)
    watched(build, cluster, report, "load, with the snapshots that it takes", lambda: put(build, cluster, keys, keys, DATA_VALUE_BYTES))
    report.line("peak memory during it / data", f"{status(cluster.processes[0], 'VmHWM') / size:.2f}")
    puts = snapshot_beside_puts(build, cluster, keys, PACE)
    cluster.end(signal.SIGKILL)
    boot(cluster, report, "boot after SIGKILL", flags)
    process = cluster.processes[0]
    # All revisions of the additional puts count as data, because there was no compaction.
    size += puts * (DATA_VALUE_BYTES + KEY_BYTES)
    report.line("resident after it / data", f"{status(process, 'VmRSS') / size:.2f}")
    forget_peak(process)
    puts = watched(build, cluster, report, f"{PACE} puts per second until a snapshot is taken",
                   lambda: snapshot_beside_puts(build, cluster, keys, PACE))
    peak = status(process, "VmHWM") / (size + puts * (DATA_VALUE_BYTES + KEY_BYTES))
    report.line("peak memory during it / data", f"{peak:.2f}", peak <= SNAPSHOT_MEMORY_MAX)
    ctl = [os.path.join(build, "bin", "quoratectl"), "--endpoints", cluster.leader, "--command-timeout", "60s"]
    revision = str(cluster.revision())
    watched(build, cluster, report, "HashKV of it", lambda: subprocess.run([*ctl, "endpoint", "hashkv"], check=True, stdout=subprocess.DEVNULL))
    watched(build, cluster, report, "compaction of it, physical",
            lambda: subprocess.run([*ctl, "compaction", revision, "--physical"], check=True, stdout=subprocess.DEVNULL))
    report.line("disk", f"{disk_bytes(cluster.data(0)) / MIB:.0f} MiB")
    # creates a revision after the compaction, because only such revisions can be hashed
    put(build, cluster, PIECE, keys, DATA_VALUE_BYTES)
    there_and_back(build, cluster, report, ctl, str(cluster.revision()))
    cluster.stop()
    report.end()

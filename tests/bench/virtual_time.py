"""Compares stock etcd in the simulator with the same etcd on real processes: what runs cost, and their figures."""

import collections
import concurrent.futures
import os
import sqlite3
import subprocess
import sys
import tempfile
import time

HERE = os.path.dirname(os.path.abspath(__file__))
SCENARIOS = os.path.join(os.path.dirname(os.path.dirname(HERE)), "scenarios")
Cost = collections.namedtuple("Cost", "runs wall cpu memory")


def tree_bytes(pid):
    """Returns the memory of a process and its descendants. Shared pages count once."""
    total = 0
    try:
        with open(f"/proc/{pid}/smaps_rollup") as file:
            total += sum(1024 * int(line.split()[1]) for line in file if line.startswith("Pss:"))
        for thread in os.listdir(f"/proc/{pid}/task"):
            with open(f"/proc/{pid}/task/{thread}/children") as file:
                total += sum(tree_bytes(child) for child in file.read().split())
    except OSError:
        pass  # the process has ended
    return total


def campaign(quorate, path, seeds, platform):
    """Measures a whole campaign, which includes storing its failed runs."""
    with tempfile.TemporaryDirectory() as work, tempfile.TemporaryFile("w+") as said:
        began = time.monotonic()
        process = subprocess.Popen([quorate, "campaign", path, "--on", platform, "--seeds", f"1..{seeds}", "--jobs", "1",
                                    "--db", "r.db"], cwd=work, stdout=said, stderr=said)
        memory = 0
        while (ended := os.wait4(process.pid, os.WNOHANG))[0] == 0:
            memory = max(memory, tree_bytes(process.pid))
            time.sleep(0.1)
        wall = time.monotonic() - began
        process.returncode = os.waitstatus_to_exitcode(ended[1])
        if process.returncode == 2:
            said.seek(0)
            sys.exit(f"the campaign on {platform} did not run:\n{said.read()}")
        runs, = sqlite3.connect(os.path.join(work, "r.db")).execute("SELECT count(*) FROM run").fetchone()
    return Cost(runs, wall, ended[2].ru_utime + ended[2].ru_stime, memory)


def costs(quorate, etcd, runs):
    """Returns the targets that were missed."""
    missed = []
    print("\ncampaigns with one job, on real processes / in the simulator")
    print("  scenarios        runs      wall, s  sooner  (at least)   CPU for a run, s   peak memory, MB")
    for name, seeds, least in ("etcd", 1, 10), ("nightly.yaml", 2 * runs, 3):
        real, simulated = (campaign(quorate, os.path.join(SCENARIOS, name), seeds, f"{platform}={etcd}")
                           for platform in ("etcd", "sim:etcd"))
        print(f"  {name:14} {real.runs:6} {real.wall:5.0f} /{simulated.wall:5.1f} {real.wall / simulated.wall:7.1f} {least:11}"
              f" {real.cpu / real.runs:11.2f} /{simulated.cpu / simulated.runs:5.2f}"
              f" {real.memory / 1e6:11.0f} /{simulated.memory / 1e6:4.0f}", flush=True)
        for what, met in (("time", real.wall >= least * simulated.wall), ("CPU time", simulated.cpu <= real.cpu),
                          ("memory", simulated.memory <= real.memory)):
            missed += [] if met else [f"{what} of {name}"]
    return missed


def beside_other_build(build, other, etcd, scenario, seeds):
    """`other` is another quorate, or None. Both campaigns run at once, so that other work slows them alike."""
    programs = [os.path.join(build, "bin", "quorate")] + ([os.path.abspath(other)] if other else [])
    path = os.path.join(SCENARIOS, f"{scenario}.yaml")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        measured = list(pool.map(lambda quorate: campaign(quorate, path, seeds, f"sim:etcd={etcd}"), programs))
    rates = [cost.runs / cost.cpu for cost in measured]
    print(f"\n{seeds} seeds of `{scenario}` on sim:etcd")
    for name, cost, rate in zip(("this build", "the other"), measured, rates):
        print(f"  {name:12} {rate:.2f} runs in a CPU second, peak memory {cost.memory / 1e6:.0f} MB")
    if other:
        print(f"  {'ratio':12} {rates[0] / rates[1]:.2f}")


def audit(build, etcd, runs):
    """The three campaigns have the same timelines, and run at once, so that other work slows them alike."""
    quorate = os.path.join(build, "bin", "quorate")
    limits = {"none": 0, "state": 0.1, "full": 0.6}
    with open(os.path.join(SCENARIOS, "ordinary.yaml")) as file:
        text = file.read()
    with tempfile.TemporaryDirectory() as work, concurrent.futures.ThreadPoolExecutor() as pool:
        paths = [os.path.join(work, f"{level}.yaml") for level in limits]
        for level, path in zip(limits, paths):
            with open(path, "w") as file:
                file.write(text.replace("audit: full", f"audit: {level}\nflags: {{bcrypt-cost: 4}}"))
        measured = list(pool.map(lambda path: campaign(quorate, path, 4 * runs, f"sim:etcd={etcd}"), paths))
    added = [cost.cpu / measured[0].cpu - 1 for cost in measured]
    print(f"\nthe final consistency check, in {4 * runs} seeds of `ordinary` on sim:etcd")
    for (level, limit), cost, share in zip(limits.items(), measured, added):
        print(f"  audit: {level:6} {cost.cpu / cost.runs:.2f} CPU seconds a run, {share:+4.0%}   (at most {limit:+.0%})")
    if any(share > limit for share, limit in zip(added, limits.values())):
        sys.exit("the audit costs more than its limit")


def figures(quorate, etcd, runs):
    for title, file, seeds, more in (("fail-over", "failover.yaml", 4 * runs, []),
                                     ("latency across sites", "three-sites.yaml", runs, ["--during", "1s..10s"])):
        print(f"\n{title}, in the simulator and on real processes", flush=True)
        with tempfile.TemporaryDirectory() as work:
            code = subprocess.run([quorate, "compare", os.path.join(HERE, file), "--on", f"sim:etcd={etcd},etcd={etcd}",
                                   "--seeds", f"1..{seeds}", "--jobs", "2", *more], cwd=work).returncode
        if code not in (0, 6):  # a busy machine makes real runs undecided
            sys.exit(f"the comparison of {file} failed")


def virtual_time(build, etcd, runs):
    quorate = os.path.join(build, "bin", "quorate")
    missed = costs(quorate, etcd, runs)
    figures(quorate, etcd, runs)
    if missed:
        sys.exit("etcd in the simulator misses its limits: " + ", ".join(missed))

"""How much faster than real time the simulator runs three instances of the Python worker in examples/leader, and
how much CPU time it adds to read and check their calls, against the same build with QUORATE_NO_APP_METRICS."""

import math
import os
import resource
import statistics
import subprocess
import sys
import tempfile
import time

EXAMPLE = os.path.join(os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__)))), "examples", "leader")
TIMELINE_SECONDS = 40
LEAST = 20  # times faster than real time, on sim
CHECKS_MOST = 1.25  # times the CPU time without them
PAIRS = 20


def cpu_seconds():
    return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])


def run(quorate, platform, seed):
    """Returns the wall time and the CPU time of a whole command, with its warm-up and settle phase."""
    with tempfile.TemporaryDirectory() as work:
        wall, cpu = time.monotonic(), cpu_seconds()
        done = subprocess.run([quorate, "run", os.path.join(EXAMPLE, "one-leader.yaml"), "--on", platform, "--seed", str(seed),
                               "--app", f"worker=python3 {EXAMPLE}/corrected.py"], cwd=work, stdout=subprocess.PIPE, text=True)
        wall, cpu = time.monotonic() - wall, cpu_seconds() - cpu
    if done.returncode != 0:
        sys.exit(f"the worker fails on {platform} with seed {seed}:\n{done.stdout}")
    return wall, cpu


def start_campaign(quorate, work, seed, more_variables):
    return subprocess.Popen([quorate, "campaign", os.path.join(EXAMPLE, "one-leader.yaml"), "--seeds", str(seed), "--jobs", "1",
                             "--on", "sim", "--app", f"worker=exec {sys.executable} -B {EXAMPLE}/corrected.py"], cwd=work,
                            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
                            env={**os.environ, **more_variables},
                            preexec_fn=lambda: os.sched_setaffinity(0, {max(os.sched_getaffinity(0))}))


def seconds_of(process):
    before = cpu_seconds()
    if process.wait() != 0:
        sys.exit(f"this campaign fails: {process.args}")
    return cpu_seconds() - before


def ratio_of_pair(quorate, work, seed):
    """Other load changes the CPU time of a run by a third, through caches and clock rates. So both runs share one core at the
    same time, where it slows them alike."""
    variables = {"with": {}, "without": {"QUORATE_NO_APP_METRICS": "1"}}
    processes = {side: start_campaign(quorate, work, seed, variables[side]) for side in sorted(variables, reverse=seed % 2 == 0)}
    return seconds_of(processes["with"]) / seconds_of(processes["without"])


def checks_cost(quorate):
    """On the built-in server, where the application's share of the CPU time is largest."""
    with tempfile.TemporaryDirectory() as work:
        logarithms = [math.log(ratio_of_pair(quorate, work, seed)) for seed in range(1, PAIRS + 1)]
    mean, error = statistics.mean(logarithms), 2 * statistics.stdev(logarithms) / math.sqrt(PAIRS)
    print(f"  CPU time with the checks of calls, times that without: {math.exp(mean):.3f} (at most {CHECKS_MOST}; "
          f"95 % interval of {PAIRS} pairs: {math.exp(mean - error):.3f} to {math.exp(mean + error):.3f})")
    if math.exp(mean) > CHECKS_MOST:
        sys.exit("checking the calls of applications costs too much CPU time")


def applications(build, etcd, runs):
    print(f"\nthree Python workers for {TIMELINE_SECONDS} s; seeds 1..{runs}")
    print("  platform    wall, s: median  slowest   CPU, s   times faster than real time  (at least)")
    speeds = {}
    for name, platform in ("sim", "sim"), ("sim:etcd", f"sim:etcd={etcd}"):
        walls, cpus = zip(*(run(os.path.join(build, "bin", "quorate"), platform, seed) for seed in range(1, runs + 1)))
        speeds[name] = TIMELINE_SECONDS / statistics.median(walls)
        print(f"  {name:10} {statistics.median(walls):16.2f} {max(walls):8.2f} {statistics.median(cpus):8.2f}"
              f" {speeds[name]:29.1f} {LEAST if name == 'sim' else '':11}", flush=True)
    checks_cost(os.path.join(build, "bin", "quorate"))
    if speeds["sim"] < LEAST:
        sys.exit(f"applications on sim are less than {LEAST} times faster than real time")

#!/usr/bin/env python3
"""Usage: full-quota-kills-pods.py CHART [control]. Fills a quota of 2 MiB (control: 2 GiB) in CloudPirates' chart."""
import sys
import time

from pods import isolate, render, start

isolate()
quota = 2 << 30 if "control" in sys.argv[2:] else 2 << 20
print("1. The chart is installed, and a client puts 4 MB.")
pods = render("--set", f"config.quotaBackendBytes={quota}")
start(pods)
pods[0].etcdctl("put", "key", "1")
for _ in range(40):
    response = pods[0].etcdctl("put", "large", "x" * 100_000)
    time.sleep(0.05)
print(response)

print("2. The liveness probes run at their period, up to their threshold.")
probe = pods[0].container["livenessProbe"]
failing = pods
for _ in range(probe["failureThreshold"]):
    time.sleep(probe["periodSeconds"])
    failing = [pod for pod in failing if not pod.passes("liveness")]
for pod in pods:
    print(f"{pod.name}: key={pod.get('key')}, liveness {'fails' if pod in failing else 'passes'},",
          f"readiness {'passes' if pod.passes('readiness') else 'fails'}")

print(f"3. {len(failing)} containers are restarted.")
for pod in failing:
    pod.stop()
start(failing)
for pod in pods:
    print(f"{pod.name}: key={pod.get('key')}, startup {'passes' if pod.passes('startup') else 'fails'}")

#!/usr/bin/env python3
"""Usage: second-cluster.py CHART [control]. Upgrades CloudPirates' chart from one replica (control: three) to three."""
import json
import sys

from pods import isolate, render, start

isolate()
size = 3 if "control" in sys.argv[2:] else 1
print(f"1. The chart is installed with replicaCount={size}, and a client puts a key.")
old = render("--set", f"replicaCount={size}")
start(old)
print(old[0].etcdctl("put", "old", "1"))

print("2. An upgrade sets replicaCount=3. Once the new pods are ready, the old ones are replaced.")
pods = render("--set", "replicaCount=3", "--is-upgrade")
start(pods[size:])
if any(pod.state() != "is ready" for pod in pods[size:]):
    sys.exit(f"The upgrade stops. {old[0].name} has old={old[0].get('old')}")
for ordinal in reversed(range(size)):
    old[ordinal].delete()
    start([pods[ordinal]])

print("3. A client puts a key through the last pod, and reads both keys from each pod.")
print(pods[-1].etcdctl("put", "new", "2"))
for pod in pods:
    cluster = json.loads(pod.etcdctl("get", "old", "-w", "json"))["header"]["cluster_id"]
    print(f"{pod.name} {pod.state()}: cluster {cluster:x}, old={pod.get('old')}, new={pod.get('new')}")

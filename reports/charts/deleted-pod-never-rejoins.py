#!/usr/bin/env python3
"""Usage: deleted-pod-never-rejoins.py CHART [control]. Deletes pods of groundhog2k's chart (control: restarts etcd)."""
import sys

from pods import isolate, render, start

isolate()
print("1. The chart is installed with replicas=3, and a client puts a key.")
pods = render("--set", "replicas=3")
start(pods)
print(pods[0].etcdctl("put", "key", "1"))

for step, pod in (2, pods[2]), (3, pods[1]):
    if "control" in sys.argv[2:]:
        print(f"{step}. The container of {pod.name} restarts.")
        pod.stop()
    else:
        print(f"{step}. {pod.name} is deleted and created again.")
        pod.delete()
    start([pod])
    if pod.process.poll() is not None:
        start([pod])
    print(f"a read from {pods[0].name}: {pods[0].get('key')}")

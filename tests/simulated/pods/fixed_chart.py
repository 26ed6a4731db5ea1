#!/usr/bin/env python3
"""Prints a correct chart with a fixed member list: fixed_chart.py Parallel|OrderedReady [REPLICAS]

It can neither change its size nor replace a lost volume. An upgrade changes its pod template."""
import json
import os
import sys

UPGRADES = {"": "install", "--is-upgrade": "upgrade"}


def objects(policy, replicas, release):
    labels = {"app": "db"}
    peers = ",".join(f"db-{i}=http://db-{i}.db:2380" for i in range(replicas))
    probe = {"httpGet": {"path": "/health", "port": 2379}}
    if policy == "OrderedReady":  # No member has a quorum before the later pods exist.
        probe = {"exec": {"command": ["sh", "-c", f"! getent hosts db-{replicas - 1}.db || etcdctl endpoint health"]}}
    container = {
        "name": "etcd", "image": "etcd", "volumeMounts": [{"name": "data", "mountPath": "/data"}],
        "env": [{"name": "POD", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}}],
        "command": ["etcd", "--name=$(POD)", "--data-dir=/data/etcd", "--logger=zap", f"--initial-cluster={peers}",
                    "--listen-peer-urls=http://0.0.0.0:2380", "--initial-advertise-peer-urls=http://$(POD).db:2380",
                    "--listen-client-urls=http://0.0.0.0:2379", "--advertise-client-urls=http://$(POD).db:2379"],
        "readinessProbe": {**probe, "periodSeconds": 5}}
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    yield {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "db"},
           "spec": {"clusterIP": "None", "publishNotReadyAddresses": True, "selector": labels}}
    yield {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "db"}, "spec": {
        "replicas": replicas, "serviceName": "db", "podManagementPolicy": policy, "selector": {"matchLabels": labels},
        "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": claim}],
        "template": {"metadata": {"labels": labels, "annotations": {"release": release}},
                     "spec": {"containers": [container]}}}}


if __name__ == "__main__":
    size = int(sys.argv[2] if len(sys.argv) > 2 else os.environ["QUORATE_REPLICAS"])
    print("\n---\n".join(map(json.dumps, objects(sys.argv[1], size, UPGRADES[os.environ.get("QUORATE_UPGRADE", "")]))))

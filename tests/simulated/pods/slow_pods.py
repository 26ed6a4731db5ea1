#!/usr/bin/env python3
"""Pods that load slowly or lack a quorum, and what their probes do then: slow_pods.py QUORATE [TEST]."""
import pathlib
import sys
import unittest

from chart_case import ETCD, IDLE, Case, container, manifest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import UNDECIDED, UNMET

ROLLING = "timeline: [{at: 1s, rolling-restart: {member: all, by: stop, down: 1s}}]"
HEALTH = {"httpGet": {"path": "/health", "port": 2379}, "periodSeconds": 2}
PORT = {"tcpSocket": {"port": 2379}}
TOO_EARLY = "fingerprint: pod/quorum/ready-too-early"
LOADS = "loads its database slowly"


def member_of(replicas, flags=""):
    peers = ",".join(f"etcd-{i}=http://etcd-{i}.etcd.default.svc.cluster.local:2380" for i in range(replicas))
    return (f"exec {ETCD.replace('etcd-0', '$HOSTNAME')} --initial-cluster={peers} "
            f"--heartbeat-interval=200 --election-timeout=1000 {flags}")


class SlowCase(Case):
    def roll(self, *lines, code=0, replicas=3, flags="", min_ready=0, scenario=ROLLING, pods="{slow-start: true}", **probes):
        text = manifest(container(member_of(replicas, flags), **probes), replicas=replicas,
                        stateful_set={"podManagementPolicy": "Parallel", "minReadySeconds": min_ready})
        return self.check(scenario, text, *lines, code=code, replicas=replicas, pods=pods)


class Readiness(SlowCase):
    def test_a_probe_of_the_port_lets_the_next_pod_go_too_early(self):
        self.roll(TOO_EARLY, "the readiness probe (tcpSocket 2379) passes", "still loads its database", code=UNMET,
                  readinessProbe={**PORT, "initialDelaySeconds": 2},
                  flags="--listen-client-urls=http://127.0.0.1:2379,http://$(hostname -i):2379")

    def test_a_probe_of_health_keeps_the_quorum(self):
        self.assertEqual(self.roll(readinessProbe=HEALTH).count(LOADS), 3)

    def test_a_single_pod_cannot_avoid_the_outage(self):
        self.roll(LOADS, "with fewer than three pods", replicas=1, readinessProbe=PORT)

    def test_a_run_without_a_slow_start_is_undecided(self):
        self.roll("has slowed no start", replicas=1, scenario=IDLE, code=UNDECIDED)


class FurtherProbes(SlowCase):
    def test_a_load_waits_for_the_first_result_of_the_probe(self):
        for timing in {}, {"initialDelaySeconds": 15, "periodSeconds": 20}:
            self.roll(TOO_EARLY, code=UNMET, readinessProbe={**PORT, **timing})

    def test_a_command_has_to_ask_etcd(self):
        self.roll(TOO_EARLY, "(exec true)", code=UNMET, readinessProbe={"exec": {"command": ["true"]}})
        self.roll(readinessProbe={"exec": {"command": ["etcdctl", "endpoint", "health"]}, "periodSeconds": 5})

    def test_min_ready_seconds_has_to_outlast_the_load(self):
        self.roll(TOO_EARLY, code=UNMET, min_ready=5)
        self.roll(min_ready=15, readinessProbe=PORT)

    def test_a_startup_probe_of_health_makes_up_for_a_probe_of_the_port(self):
        self.roll(readinessProbe=PORT, startupProbe={**HEALTH, "failureThreshold": 30})

    def test_two_pods_cannot_avoid_the_outage(self):
        self.roll("with fewer than three pods", replicas=2, readinessProbe=PORT)


unittest.main()

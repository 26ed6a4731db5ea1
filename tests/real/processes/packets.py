"""Real members in network namespaces, and without these: packets.py QUORATE [TEST].

tests/unit/sim/platform/processes/test_switch.c has the single faults of packets.
"""
import json
import os
import pathlib
import select
import subprocess
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from simulated.applications.runs import Case
from support.case import UNDECIDED

PATIENT = "--command-timeout=60s"
PUT = f"ctl: put a 1 {PATIENT}, expect: ok"
# Runs a command in a user namespace that allows no further one.
CONFINED = ["unshare", "--map-root-user", "sh", "-c", 'echo 0 > /proc/sys/user/max_user_namespaces && exec "$@"', "sh"]


def write(case, *steps, members=1, more=""):
    (case.dir / "t.yaml").write_text(f"version: 2\nscenario: t\nmembers: {members}\nsettle: 2m\n{more}\ntimeline:\n"
                                     + "".join(f"  - {{{step}}}\n" for step in ("at: 0s",) + steps))
    return "t.yaml"


def caveats(said):
    return {caveat["kind"]: caveat["text"] for caveat in json.loads(said)["caveats"]}


def descendants(pid):
    children = [int(child) for file in pathlib.Path(f"/proc/{pid}/task").glob("*/children") for child in file.read_text().split()]
    return children + [below for child in children for below in descendants(child)]


class Namespaces(Case):
    user = "nobody" if os.getuid() == 0 else None

    def silence_after(self, partition_ms):
        """Returns for how many milliseconds the only connection stays silent after a partition."""
        file = write(self, f"after: 500ms, partition: {{isolate: n1}}, for: {partition_ms}ms, as: cut", "after: cut.end + 2s",
                     more="load: {name: w, clients: 1, mix: {put: 1}, timeout: 1m}")
        said = self.quorate("run", file, "--on", "quorated", "--json")
        self.assertNotIn("instant-heal", caveats(said))
        return json.loads(said)["figures"]["groups"]["w"]["longest_write_outage_ns"] / 1e6 - partition_ms

    def test_a_connection_stays_silent_after_a_partition(self):
        """The retransmission timeout depends on the machine, but it doubles, so it cannot suit both lengths."""
        self.assertGreater(max(self.silence_after(1800), self.silence_after(2200)), 300)

    def test_etcd_with_tls_and_its_tools_meet_faults_of_packets(self):
        """The cluster has to settle afterwards."""
        file = write(self, "link: members -> members, loss: 1%, duplicate: 1%, reorder: 1%", f"ctl: put a 1 {PATIENT}",
                     "link: other-members -> n3, port: 2380, reject: true, for: 300ms, as: rejected",
                     "after: rejected.end, power-off: n2, for: 100ms, as: off", "after: off.end, heal: ",
                     members=3, more="tls: true")
        said = self.quorate("run", file, "--on", "etcd", "--json", "--db", "r.db")
        self.assertNotIn("member/silent-stream", [entry["rule"] for entry in json.loads(said)["not_judged"]])
        log = self.quorate("replay", "--db", "r.db", "--kinds", "log")
        self.assertIn("10.0.0.2:2380", log)
        # After a timeout, etcd logs the source of its own connection, whose port is none of the scenario's.
        self.assertNotRegex(log, r"127\.0\.0\.2:\d+\b(?!->)")
        self.quorate("run", write(self, "link: clients <-> n1, duplicate: 1%", more="tls: true"), "--on", "etcd", "--",
                     "etcdctl", "endpoint", "status", "--cluster", PATIENT, "--dial-timeout=60s")

    def test_the_key_clients_spares_the_command_and_is_then_a_gap(self):
        file = write(self, "link: n1 -> n1, clients: true, loss: 100%", more="until: 300ms")
        said = self.quorate("run", file, "--on", "quorated", "--", "quoratectl", "put", "a", "1", PATIENT, code=UNDECIDED)
        self.assertIn("never took effect", said)
        self.assertIn("hits only `load` and `apps`", " ".join(said.split()))

    def test_a_fault_of_the_clients_spares_the_links_between_members(self):
        file = write(self, "link: clients -> n2, port: 2379", "ctl: get a, via: n2, expect: {error: deadline}",
                     f"{PUT}, via: n1", members=2)
        self.assertIn("hits clients -> n2", self.quorate("run", file, "--on", "quorated"))

    def test_random_rejections_get_namespaces_without_tcp_backoff(self):
        file = write(self, members=3, more="machines: {tcp-backoff: false}\nnemesis: {link: {mean-every: 50ms, for: 10ms, reject: true}}\nuntil: 1s")
        self.assertIn("loss 100%, reject", self.quorate("run", file, "--on", "quorated", "--story"))

    def test_an_application_is_cut_off_from_the_members_but_not_from_the_host(self):
        file = write(self, "when: leaders(w) == 1, within: 1m", "partition: {isolate: w}", "when: leaders(w) == 0, within: 1m",
                     "heal: ", "when: leaders(w) == 1, within: 1m",
                     more="apps: {w: {leads: reaches 1, yields: reaches$, env: {APP_PATIENCE: 3}}}")
        lines = self.lines(file, "w=readlink /proc/self/ns/net; ./reach.sh", "--on", "quorated")
        self.assertEqual(lines, {"w.1": [os.readlink("/proc/self/ns/net"), "reaches 1", "reaches", "reaches 1"]})

    def test_an_outside_client_is_served_and_nothing_outlives_sigkill(self):
        command = ["quorate", "run", write(self), "--on", "quorated", "--interactive"]
        with subprocess.Popen(command, cwd=self.dir, env=self.env, user=self.user, text=True, stdin=subprocess.PIPE,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as runner:
            endpoints = next(line for line in runner.stdout if "ETCDCTL_ENDPOINTS=" in line).split("=")[1].strip()
            self.assertEqual(self.execute(["quoratectl", "put", "a", "1", "--endpoints", endpoints, PATIENT]), "OK\n")
            pids = descendants(runner.pid)
            namespaces = {os.readlink(f"/proc/{pid}/ns/net") for pid in pids}
            ends = [os.pidfd_open(pid) for pid in pids]
            runner.kill()
        self.assertGreater(len(namespaces), 1)
        for end in ends:
            self.assertEqual(select.select([end], [], [], 60)[0], [end])
            os.close(end)


class Proxy(Case):
    def confined(self, file, *words, code=0):
        return self.execute([*CONFINED, "quorate", "run", file, "--on", "quorated", *words], code)

    def test_a_partition_has_a_caveat_that_says_how_to_allow_namespaces(self):
        self.assertNotIn("instant-heal", caveats(self.confined(write(self, PUT), "--json")))
        for fault in "partition: {isolate: n1}", "power-off: n1":
            said = self.confined(write(self, f"{fault}, for: 100ms"), "--json")
            self.assertRegex(caveats(said)["instant-heal"], r"(?s)refuses network namespaces.*seccomp=unconfined.*sysctl")

    def test_faults_of_packets_are_refused(self):
        faults = ("loss: 1%", "duplicate: 1%", "reorder: 1%", "port: 2380, delay: 1ms", "larger-than: 1400B",
                  "connections: existing", "reject: true")
        said = self.confined(write(self, *(f"link: n1 -> n2, {fault}" for fault in faults), members=2), code=2)
        self.assertEqual(said.count("needs network namespaces"), len(faults), said)
        for waiver, code, label in ("", UNDECIDED, "left out"), (", optional: true", 0, "not drawn"):
            file = write(self, more=f"nemesis: {{link: {{mean-every: 100ms, loss: 5%}}{waiver}}}\nuntil: 300ms")
            self.assertRegex(self.confined(file, code=code), label + r" +packet-level faults \(network namespaces are refused\)")

    def test_random_delays_stay_when_the_firewall_rules_beside_them_go(self):
        link = "mean-every: 50ms, for: 10ms, delay: 1ms..2ms, connections: existing, reject: true"
        file = write(self, members=3, more=f"nemesis: {{link: {{{link}}}, optional: true}}\nuntil: 1s")
        said = self.confined(file, "--story")
        self.assertRegex(said, r"link .*, delay")
        self.assertNotIn("existing connections", said)

    def test_members_have_namespaces_only_with_a_fault_of_the_network(self):
        (self.dir / "quorated").write_text('#!/bin/sh\nreadlink /proc/self/ns/net > "${0%/*}/net"\nexec quorated "$@"\n')
        (self.dir / "quorated").chmod(0o755)
        for fault, is_apart in ("pause: n1", False), ("partition: {isolate: n1}", True):
            self.quorate("run", write(self, f"{fault}, for: 10ms"), "--on", f"quorated={self.dir}/quorated")
            self.assertEqual((self.dir / "net").read_text().strip() != os.readlink("/proc/self/ns/net"), is_apart)


unittest.main()

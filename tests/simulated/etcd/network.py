"""TCP under loss and a limited rate, and random firewall rules: network.py QUORATE [TEST]."""
import pathlib
import re
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import BaseCase

SECOND = 10**9
CLUSTER = "members: [n1, n2, n3]\nleader: n1\nboot: quick\n"
# Fills the send buffer during the fault, and then sends more than any buffer holds.
WRITER = """
import socket, time
time.sleep(0.5)
peer = socket.create_connection(("reader-1", 7000))
time.sleep(1)
peer.setblocking(False)
taken = 0
try:
    while True:
        taken += peer.send(bytes(100000))
        time.sleep(0.001)
except BlockingIOError:
    print("taken", taken, flush=True)
peer.setblocking(True)
peer.sendall(bytes(3000000))
print("sent all", flush=True)
time.sleep(99)
"""
READER = """
import socket
peer = socket.create_server(("", 7000)).accept()[0]
while peer.recv(65536):
    pass
"""


class Etcd(BaseCase):
    def on_etcd(self, seed):
        return self.json("run", "s.yaml", "--on=sim:etcd", f"--seed={seed}")

    def test_heavy_loss_at_the_leader_fails_puts(self):
        self.write_scenario(CLUSTER + "load: {rate: 15/s open, mix: {put: 1}, timeout: 1s}\n"
                   "timeline: [{at: 1s, link: n1 -> others, loss: 25%, for: 20s}]\nuntil: 22s\n")
        self.assertTrue(any(self.on_etcd(seed)["outcome"]["failed_requests"] for seed in range(1, 6)))

    def test_a_member_serves_as_soon_as_a_limited_rate_ends(self):
        self.write_scenario(CLUSTER + "load:\n"
                   "  - {name: big, endpoints: n1, mix: {put: 1}, values: 20KiB, rate: 4/s open, timeout: 1s}\n"
                   "  - {name: far, endpoints: n3, mix: {put: 1}, rate: 2/s open, timeout: 1s}\n"
                   "timeline: [{at: 1s, link: n1 -> n3, rate: 10KB/s, for: 4s}]\nuntil: 12s\n")
        self.assertIn(self.on_etcd(1)["figures"]["groups"]["far"]["longest_write_outage_ns"], range(2 * SECOND, 5 * SECOND))


class Programs(BaseCase):
    def test_a_socket_takes_only_its_first_buffer_for_a_silent_peer(self):
        self.write_scenario("members: []\napps: {writer: {}, reader: {}}\n"
                   "timeline: [{at: 1s, partition: {isolate: writer}, for: 2s}]\nuntil: 8s\n")
        (self.dir / "writer.py").write_text(WRITER)
        (self.dir / "reader.py").write_text(READER)
        trace = self.stdout("run", "s.yaml", "--trace", *(f"--app={name}={sys.executable} -S {name}.py"
                                                          for name in ("writer", "reader")))
        self.assertIn(int(re.search(r"taken (\d+)", trace)[1]), range(25000, 46081))
        self.assertIn("sent all", trace)


class Nemesis(BaseCase):
    def test_random_firewall_rules_are_recorded_with_their_keys(self):
        for keys in "port: 2380, larger-than: 100B, loss: 100%, reject: true", "connections: existing, loss: 100%, reject: reset":
            self.write_scenario(CLUSTER + "probe: {put: 200ms}\nuntil: 10s\n"
                       f"nemesis: {{link: {{mean-every: 1s, for: 1s, {keys.replace('loss: 100%, ', '')}}}}}\n")
            recorded = self.stdout("record", "s.yaml", "--seed=1")
            steps = [line for line in recorded.splitlines() if "link: " in line]
            self.assertTrue(steps)
            self.assertEqual([step for step in steps if keys not in step], [])
            (self.dir / "recorded.yaml").write_text(recorded)
            first, again = (self.json("run", file, "--seed=1") for file in ("s.yaml", "recorded.yaml"))
            self.assertEqual(first["figures"], again["figures"])


if __name__ == "__main__":
    unittest.main()

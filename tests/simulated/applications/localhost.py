"""Programs that know only etcd's default endpoint, localhost:2379: localhost.py QUORATE [TEST]."""
import json
import unittest

from runs import Case

PUT = "curl -sSf -m 1 -d '{\"key\": \"YQ==\"}' -o /dev/null"
LOCAL = f"{PUT} localhost:2379/v3/kv/put"
OWN_SERVER = """
import socket
with socket.create_server(("%s", 2379)) as server:
    client = socket.create_connection(("localhost", 2379))
    assert server.accept()[1] == client.getsockname()
assert socket.socket().connect_ex(("127.0.0.1", 2379)) != 0
"""


class Localhost(Case):
    def calls(self, app, *steps, key="localhost: true"):
        file = self.scenario(f"w: {{recovery-check: false, {app}}}", *steps, members="[n1, n2, n3]\nleader: n3",
                             more=f"{key}\nuntil: 5500ms")
        run = json.loads(self.quorate("run", file, "--app", f"w=while sleep 1; do {LOCAL}; done", "--json"))
        return run["figures"]["groups"]["w"]["calls_served"]

    def test_calls_go_to_the_first_endpoint_and_meet_its_faults(self):
        self.assertEqual(self.calls(""), 5)
        self.assertEqual(self.calls("", "at: 1500ms, crash: n1, for: 2s"), 3)
        self.assertEqual(self.calls("", "at: 1500ms, link: w <-> n1, loss: 100%, for: 1200ms"), 3)
        self.assertEqual(self.calls("endpoints: n2", "at: 1500ms, crash: n1, for: 2s"), 5)

    def test_without_the_key_nothing_listens_there(self):
        (self.dir / "t.yaml").write_text("version: 2\nscenario: t\nmembers: 1\nuntil: 1s\n")
        self.assertIn("Failed to connect", self.quorate("run", "t.yaml", "--", "sh", "-c", LOCAL, code=7))

    def test_real_processes_say_that_the_key_has_no_effect(self):
        (self.dir / "t.yaml").write_text("version: 2\nscenario: t\nmembers: 1\nlocalhost: true\nuntil: 100ms\n")
        said = self.quorate("run", "t.yaml", "--on", "quorated", "--", "true", code=6)
        self.assertIn("localhost:2379 does not lead to the cluster", " ".join(said.split()))

    def test_a_suite_connects_in_the_shipped_scenarios(self):
        retry = f"until {LOCAL}; do sleep 1; done"
        for scenario in "controlled", "test-suite":
            self.assertIn("verdict: pass", self.quorate("run", scenario, "--", "sh", "-c", retry))

    def test_a_program_that_listens_there_keeps_the_port(self):
        for address in "127.0.0.1", "":
            suite = f"/usr/bin/python3 -ISc '{OWN_SERVER % address}' && quoratectl put a 1"
            self.assertIn("verdict: pass", self.quorate("run", "controlled", "--", "sh", "-c", suite))

    def test_the_certificate_of_the_member_is_valid_and_its_calls_are_read(self):
        tls = "--cacert $ETCDCTL_CACERT --cert $ETCDCTL_CERT --key $ETCDCTL_KEY"
        line = "".join(f"{PUT} {tls} https://{host}:2379/v3/kv/put && " for host in ("localhost", "127.0.0.1"))
        file = self.scenario("w: {}", more="localhost: true\nuntil: 1s")
        run = json.loads(self.quorate("run", file, "--on", "sim:etcd", "--tls", "--app", f"w={line}sleep 9", "--json"))
        self.assertEqual(run["figures"]["groups"]["w"]["calls_served"], 2)


if __name__ == "__main__":
    unittest.main()

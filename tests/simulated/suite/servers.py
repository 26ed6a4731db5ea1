"""On which server a scenario runs, and that its verdict says so: servers.py QUORATE [TEST]."""
import unittest

from project import Case

BUILT_IN = r"built-in quorated [\d.]+"
ETCD = r"simulated etcd [\d.]+"


class Verdicts(Case):
    def assert_last_line(self, command, pattern):
        self.assertRegex(self.shell(command).splitlines()[-1], f"^{pattern}$")

    def test_a_run_and_its_replay_name_the_server(self):
        self.scenario("a")
        self.assert_last_line("quorate run a.yaml --brief", f"verdict: pass on {BUILT_IN}")
        self.assert_last_line("quorate run a.yaml --brief --on sim:etcd --db a.db", f"verdict: pass on {ETCD}")
        self.assertRegex(self.shell("quorate replay --db a.db"), f"\nverdict: pass on {ETCD}\n")

    def test_the_summary_of_cases_names_each_server(self):
        self.scenario("a", "vary: {t: [1s, 2s]}\nuntil: ${t}")
        self.assert_last_line("quorate run a.yaml --on sim,sim:etcd", f"verdict: pass on {BUILT_IN} and {ETCD}")

    def test_a_campaign_and_the_merge_of_its_shards_name_the_server(self):
        self.scenario("a")
        for shard, style in (1, "--brief"), (2, "--verbose"):
            self.assert_last_line(f"quorate campaign a.yaml --on sim:etcd --seeds 1..2 --shard {shard}/2 --db {shard}.db "
                                  + style, rf"exit 0 \(.*\) on {ETCD}")
        self.shell("quorate run a.yaml --db all.db")
        self.assert_last_line("quorate merge --verdict -o all.db 1.db 2.db", rf"exit 0 \(.*\) on {ETCD}")
        self.assert_last_line("quorate campaign a.yaml --seeds 1 --baseline sim", rf"exit 0 \(.*\) on {BUILT_IN}")

    def test_a_suite_and_its_merge_name_the_servers_of_all_tests(self):
        self.scenario("a")
        self.write("quorate.yaml", "tests:\n  a: {scenarios: [a.yaml]}\n  b: {scenarios: [a.yaml], on: sim:etcd}\n")
        for command in "quorate test --db a.db", "quorate merge --verdict -o all.db a.db":
            self.assert_last_line(command, rf"exit 0 \(.*\) on {BUILT_IN} and {ETCD}")

    def test_a_runbook_names_the_server(self):
        self.assert_last_line("quorate runbook --members 1 --faults none -- etcdctl put a b", f"verdict: pass on {ETCD}")


unittest.main()

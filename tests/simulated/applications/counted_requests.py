#!/usr/bin/env python3
"""What limits on requests and calls count: counted_requests.py QUORATE [TEST]."""
import pathlib
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import UNDECIDED, UNMET, BaseCase


class Case(BaseCase):
    def run_scenario(self, text, *more, code=0):
        file = self.write_scenario("boot: quick\n" + text)
        return " ".join(self.stdout("run", file, "--seed", "1", *more, code=code).split())


class Workloads(Case):
    def test_a_read_does_not_make_up_for_a_refused_write(self):
        for kind in "kubernetes", "random-lease", "random-reset":
            text = f"""members: 1
load:
  - {{name: fill, mix: {{put: 1}}, values: 30KiB, rate: 4/s}}
  - {{name: app, mix: {{{kind}: 1}}, rate: 4/s open, timeout: 1s}}
until: 9s
expect: [{{during: 4s .. 8s, served: {{app: ">= 90%"}}}}]
"""
            with self.subTest(kind):
                self.run_scenario(text)
                self.run_scenario(text + "flags: {quota-backend-bytes: 200000}", code=UNMET)

    def test_a_request_fails_if_the_cluster_stops_in_its_middle(self):
        for kind in "watch", "lease", "lock", "random-resume":
            text = f"""members: 1
load: {{mix: {{{kind}: 1}}, timeout: 1s}}
until: 20s
expect: [{{during: 0s .. 1s, served: 100%}}]
"""
            with self.subTest(kind):
                self.run_scenario(text)
                self.run_scenario(text + "timeline: [{at: 200ms, pause: n1, for: 15s}]", code=UNMET)

    def test_the_errors_that_a_workload_provokes_do_not_count(self):
        self.run_scenario("members: 1\nload: {clients: 2, mix: {random-election: 1}}\nuntil: 20s\n"
                          "expect: [{at: end, served: 100%}]")

    def test_a_watch_of_keys_that_never_change_is_served(self):
        self.run_scenario("members: 1\nload: {mix: {watch: 1}}\nuntil: 4s\nexpect: [{at: end, served: 100%}]",
                          "--on", "sim:etcd")


def read_with(cipher):
    return (f"curl -s --http1.1 --tls-max 1.2 --ciphers ECDHE-ECDSA-AES128-{cipher} --cacert $ETCDCTL_CACERT "
            """--cert $ETCDCTL_CERT --key $ETCDCTL_KEY $ETCDCTL_ENDPOINTS/v3/kv/range -d '{"key":"YQ=="}'; """)


class EachApplication(Case):
    def run_beside(self, command, limits, code):
        return self.run_scenario(
            f"members: 1\ntls: true\napps: {{a: {{}}, b: {{}}}}\nuntil: 1s\nexpect: [{{at: end, {limits}}}]",
            "--on", "sim:etcd", "--app", f"a={read_with('GCM-SHA256')}sleep 9", "--app", f"b={command}sleep 9",
            code=code)

    def test_one_that_cannot_be_read_prevents_a_pass_unless_the_limit_names_others(self):
        self.assertIn("the calls of b.1 cannot be read", self.run_beside(read_with("SHA"), "calls-failed: 0", UNDECIDED))
        self.run_beside(read_with("GCM-SHA256") + read_with("SHA"), "lost-leases: 0", UNDECIDED)
        self.run_beside(read_with("SHA"), "calls-failed: {a: 0}", 0)

    def test_one_behind_a_proxy_prevents_a_pass(self):
        said = self.run_scenario("members: 1\napps: {p: {tool: grpc-proxy}, b: {endpoints: p}}\nuntil: 2s\n"
                                 "expect: [{at: end, calls-failed: 0}]", "--on", "sim:etcd",
                                 "--app", "b=sleep 1; etcdctl put a b; sleep 9", code=UNDECIDED)
        self.assertIn("the calls of b.1 cannot be read", said)

    def test_one_without_calls_has_none_that_failed_and_none_that_were_served(self):
        self.run_beside("", "calls-failed: 0", 0)
        self.assertIn("calls-served of b", self.run_beside("", "calls-served: '>= 1'", UNMET))


class Children(Case):
    def run_suite(self, script):
        return self.run_scenario("members: 1\nuntil: 5s", "--", "sh", "-c", script + "; etcdctl put a b")

    def test_a_child_that_dies_by_a_signal_causes_a_warning(self):
        self.assertIn("died by signal 11", self.run_suite("sh -c 'kill -SEGV $$'"))
        self.assertIn("died by signal 9", self.run_suite("sleep 9 & sleep 0.1; kill -KILL $!; wait"))

    def test_the_usual_ends_of_helpers_cause_none(self):
        self.assertNotIn("died by", self.run_suite("yes | head -1; sleep 9 & sleep 9 & kill $!"))


unittest.main()

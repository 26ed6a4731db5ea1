"""Scenarios with `tls` on real processes: tls.py QUORATE [TEST]."""
import pathlib
import sys
import unittest

from failures import assert_fails

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from simulated.tls.runs import CLIENT_USER, RELOADER, WATCHER, Case as SimulatedCase
from support.case import QUORATE

PATIENT = "--command-timeout=60s"
UNANSWERED = "expect: {outcome: unknown}"


class Case(SimulatedCase):
    def scenario(self, *steps, **keys):
        """On real processes, the built-in clients use TLS too."""
        return super().scenario(*steps, tls="true", **keys)


class Clients(Case):
    def test_all_kinds_of_clients_use_their_certificate(self):
        file = self.scenario(f"ctl: put a 1 {PATIENT}, expect: ok", "calls: {Put: {key: b}}, expect: ok",
                             f"ctl: member list {PATIENT}, "
                             "expect: {contains: 'https://10.0.0.1:2380, https://10.0.0.1:2379'}",
                             "after: 2s", members=1,
                             head="load: {rate: 5/s}\nexpect: [{at: end, served: '> 0%'}]")
        for server in ("etcd", "quorated"):
            self.quorate("run", file, "--on", server, "--", "sh", "-c",
                         f"etcdctl {PATIENT} put c 1 && ! env -u ETCDCTL_CERT -u ETCDCTL_KEY etcdctl "
                         "--command-timeout=1s get c")

    def test_only_etcd_needs_a_restart_to_trust_another_authority(self):
        both = "trust: {member: [all, clients], authorities: [old, new]}"
        renew = "renew-certificate: {member: clients, authority: new}"
        served = f"ctl: get a {PATIENT}, expect: ok"
        self.quorate("run", self.scenario(both, renew, served, members=1), "--on", "quorated")
        self.quorate("run", self.scenario(both, renew, f"ctl: get a --command-timeout=1s, {UNANSWERED}",
                                          "restart: n1", served, members=1), "--on", "etcd")

    def test_new_clients_notice_an_expired_certificate_at_once(self):
        file = self.scenario("at: 500ms, expire-certificate: n1, for: 4s, as: expired",
                             f"after: expired.end, ctl: put a 1 {PATIENT}, expect: ok", members=1,
                             head="load: {rate: 3/s open, timeout: 1s, session: fresh}\n"
                                  "expect: [{during: expired + 100ms .. expired + 2500ms, served: 0%}]")
        self.quorate("run", file, "--on", "etcd")

    def test_server_that_accepts_an_expired_certificate_is_unsafe(self):
        careless = self.dir / "careless"
        careless.write_text('#!/bin/sh\nfor word; do shift; case $word in --trusted-ca-file=*) ;; '
                            f'*) set -- "$@" "$word";; esac; done\nexec {QUORATE.parent}/quorated "$@"\n')
        careless.chmod(0o755)
        file = self.scenario(f"ctl: put a 0 {PATIENT}", "expire-certificate: clients", "after: 100ms, ctl: put a 1",
                             "after: 1s", members=1)
        said = assert_fails(self, "unsafe", "oracle/cannot/writes", "run", file, "--on", f"quorated={careless}")
        self.assertIn("acknowledged although the cluster had no quorum or no leader", said)
        self.quorate("run", file, "--on", "quorated")


class Applications(Case):
    def test_linux_reports_the_events_that_the_simulator_does(self):
        file = self.scenario("when: 'printed(w, \"^watching\")', within: 2m, renew-certificate: clients",
                             "when: 'printed(w, \"^as expected\")', within: 2m", members=1, head="apps: {w: {}}")
        self.quorate("run", file, "--on", "etcd", "--app", f"w={WATCHER}")

    def test_a_loaded_certificate_of_either_authority_expires(self):
        def printed(app, word):
            return f"when: 'printed({app}, \"^{word}\")', within: 2m"

        file = self.scenario("trust: {member: [all, clients], authorities: [old, new]}", "restart: n1",
                             "renew-certificate: {member: clients, authority: new}", "start: once", printed("once", "served"),
                             "expire-certificate: clients", "renew-certificate: clients", printed("once", "failed"),
                             f"ctl: get a {PATIENT}, expect: ok", members=1, head="apps: {once: {running: 0}}")
        for server in ("etcd", "quorated"):
            self.quorate("run", file, "--on", server, "--app", f"once={RELOADER} once")


class Users(Case):
    def test_built_in_clients_are_the_user_of_their_certificate(self):
        file = self.scenario(CLIENT_USER, f"ctl: put a 1 {PATIENT}, expect: ok",
                             f"ctl: put b 1 {PATIENT}, expect: {{error: permission denied}}", members=1,
                             head="flags: {client-cert-auth: true, bcrypt-cost: 4}")
        for server in ("etcd", "quorated"):
            self.quorate("run", file, "--on", server)


unittest.main()

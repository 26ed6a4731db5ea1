#!/usr/bin/env python3
"""Runs one section of transcript 08 (TLS): checks what clients print, their exit codes, and what servers log.

    tls.py SERVER CLIENT SECTION      SERVER: quorated or etcd; CLIENT: etcdctl or quoratectl
"""

import concurrent.futures
import os
import shlex
import socket
import sys

import certificates
import checks
import cluster

LATE = r"Error: context deadline exceeded"
PEER = ["--peer-cert-file", "node.crt", "--peer-key-file", "node.key", "--peer-trusted-ca-file", "ca.crt",
        "--peer-client-cert-auth"]
SERVER = ["--cert-file", "node.crt", "--key-file", "node.key"]


class Session(checks.Checks):
    def __init__(self, machine, client):
        super().__init__(machine, client)
        self.own_client = os.path.basename(client) != "etcdctl"
        self.own_server = os.path.basename(machine.server) != "etcd"
        self.ports = cluster.free_ports(8)
        self.at = f"--endpoints=https://127.0.0.1:{self.ports[0]}"
        self.bare = f"--endpoints=127.0.0.1:{self.ports[0]}"

    def url(self, number, scheme="https"):
        return f"{scheme}://127.0.0.1:{self.ports[number]}"

    def start(self, at, flags, count=3, scheme="https", name=None, everyone=None):
        name = name or f"infra{at}"
        client, peer = self.url(2 * at, scheme), self.url(2 * at + 1, scheme)
        everyone = everyone or ",".join(f"infra{i}={self.url(2 * i + 1, scheme)}" for i in range(count))
        self.machine.start(name, ["--name", name, "--data-dir", name + ".etcd", "--listen-client-urls", client,
                                  "--advertise-client-urls", client, "--listen-peer-urls", peer,
                                  "--initial-advertise-peer-urls", peer, "--initial-cluster", everyone, *flags,
                                  *(cluster.STABLE_LEADER if "," in everyone else [])])

    def await_health(self, flags, members=1):
        """Waits for each member, because a quorum serves before the last one has published its URLs."""
        for at in [self.at, *(f"--endpoints={self.url(2 * i)}" for i in range(1, members))]:
            self.machine.until(f"etcdctl {at} {flags} endpoint health", lambda _, status: status == 0, 60, "health")

    def await_health_page(self, options):
        """A member reports that it is unhealthy whenever a read takes it more than a second."""
        self.machine.until(f"curl -s {options} {self.url(0)}/health",
                           lambda out, status: (out, status) == (['{"health":"true"}'], 0), 0, "/health")

    def check(self, command, status, out="", err="", why=""):
        """`why` is the reason that only quoratectl adds to the error. A command that has to succeed gets the time
        that its handshake may need on a busy machine."""
        if status == 0 and (command.startswith("ctl ") or f" {self.client} " in command):
            command += " --dial-timeout=30s --command-timeout=30s"
        super().check(command, status, out, err + (rf" \(.*{why}.*\)" if why and self.own_client else ""))

    def check_all(self, cases):
        """Runs all checks at the same time, because most of them wait for their deadline."""
        with concurrent.futures.ThreadPoolExecutor(len(cases)) as pool:
            for done in [pool.submit(self.check, *case) for case in cases]:
                done.result()

    def check_log(self, name, text, etcds=None):
        """Waits until a server has logged the text. `etcds` is the text that etcd logs instead; None: the same."""
        path = os.path.join(self.machine.directory, name + ".log")
        want = text if self.own_server else etcds or text
        self.machine.until(f"grep -F -- {shlex.quote(want)} {path}", lambda _, status: status == 0, 10, f"the log of {name}: {want}")


def section_a(s):
    for i in range(3):
        s.start(i, PEER + SERVER)
    s.await_health("--cacert=ca.crt", members=3)
    s.check(f"ctl {s.at} --cacert=ca.crt member list", 0, r"(?:[0-9a-f]+, started, infra\d, https://127\S+, https://127\S+, false\n?){3}")
    s.check(f"ctl {s.at} --cacert=ca.crt put foo bar", 0, "OK")
    off = "asks for TLS, but no option for TLS is given"
    s.check_all([
        (f"ctl {s.bare} --cacert=ca.crt get foo", 0, "foo\nbar"),
        (f"ctl {s.at} get foo", 1, "", LATE, off),
        (f"ctl {s.at} --insecure-skip-tls-verify get foo", 1, "", LATE, off),
        (f"ctl {s.at} --insecure-transport=false --insecure-skip-tls-verify get foo", 0, "foo\nbar"),
        (f"ctl {s.at} --insecure-transport=false get foo", 1, "", LATE, "signed by unknown authority"),
        (f"ctl {s.bare} get foo", 1, "", LATE, "perhaps it expects TLS"),
        (f"ctl {s.bare.replace('=', '=http://')} get foo", 1, "", LATE, "perhaps it expects TLS"),
        (f"ctl {s.at} --cacert=otherca.crt get foo", 1, "", LATE, "signed by unknown authority"),
        (f"ctl {s.at} --cacert=nofile.crt get foo", 128, "", "Error: open nofile.crt: no such file or directory"),
        (f"ctl {s.at} --cacert= get foo", 128, "", "Error: empty string is passed to --cacert option"),
        (f"ETCDCTL_CACERT=ca.crt {s.client} {s.at} get foo", 0, "foo\nbar"),
        (f"curl -s -i http://127.0.0.1:{s.ports[0]}/health", 52),
        (f"curl -s --cacert ca.crt {s.url(0)}/version", 0, r'\{"etcdserver":"3.4.23","etcdcluster":"3.4.0"\}'),
        (f"ctl {s.at} --cacert=ca.crt endpoint status --cluster", 0, r"(?:https://127.0.0.1:\d+, [^\n]*\n?){3}"),
    ])
    s.await_health_page("--cacert ca.crt")
    s.check_log("infra0", "tls: first record does not look like a TLS handshake")
    # Go cannot decode the alert by which OpenSSL refuses a certificate, so etcd's message is less exact.
    s.check_log("infra0", "remote error: tls: ", "rejected connection")
    # Section A2: a member without TLS cannot join members with TLS.
    s.start(3, ["--initial-cluster-state", "existing"], scheme="http", name="plain",
            everyone=f"plain={s.url(7, 'http')},infra0={s.url(1, 'http')}")
    if s.machine.wait_exit("plain", 20) != 1:
        s.fail("a member without TLS joins members with TLS")
    # Sections A3 and A4: members refuse a certificate of another authority, and one for another address.
    cases = [("stranger", "certificate signed by unknown authority"), ("badsan", "certificate is valid for 10.9.9.9, not 127.0.0.1")]
    for name, why in cases:
        s.machine.kill("infra2", cluster.SIGNALS["TERM"])
        s.start(2, ["--peer-cert-file", name + ".crt", "--peer-key-file", name + ".key", "--peer-trusted-ca-file", "ca.crt",
                    "--peer-client-cert-auth", *SERVER])
        s.check_log("infra0", why)
        s.check(f"ctl {s.at} --cacert=ca.crt put foo {name}", 0, "OK")
    s.check(f"ctl {s.at} --cacert=ca.crt endpoint health --cluster", 1, "",
            rf"(?:https://\S+ is healthy: [^\n]*\n){{2}}{s.url(4)} is unhealthy: [^\n]*\n"
            rf"(?:cannot reach {s.url(4)}: [^\n]*\n)?Error: unhealthy cluster")


def section_a1(s):
    """Clients need a certificate if the server has a CA file, and also with --client-cert-auth (section C)."""
    s.start(0, SERVER + ["--trusted-ca-file", "ca.crt"] + PEER, count=1)
    good = "--cacert=ca.crt --cert=client.crt --key=client.key"
    s.await_health(good)
    refused = "refused our certificate"
    s.check_all([
        (f"ctl {s.at} --cacert=ca.crt get foo", 1, "", LATE, refused),
        (f"ctl {s.at} {good} put foo bar", 0, "OK"),
        (f"ctl {s.at} --cacert=ca.crt --cert=stranger.crt --key=stranger.key get foo", 1, "", LATE, refused),
        (f"ctl {s.at} --cacert=ca.crt --cert=old.crt --key=old.key get foo", 1, "", LATE, refused),
        (f"ctl {s.at} --cacert=ca.crt --cert=client.crt get foo", 128, "",
         r"Error: KeyFile and CertFile must both be present\[key: , cert: client.crt\]"),
    ])
    s.await_health_page("--cacert ca.crt --cert client.crt --key client.key")
    # A resumed session keeps the certificate with which it began.
    resume = f"openssl s_client -connect 127.0.0.1:{s.ports[0]} -CAfile ca.crt -ign_eof"
    ask = r"printf 'GET /version HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n'"
    s.check(f"{ask} | {resume} -cert client.crt -key client.key -sess_out session 2>/dev/null | grep -cF 3.4.23", 0, "1")
    s.check(f"{ask} | {resume} -sess_in session 2>/dev/null | grep -Eo '^Reused|3[.]4[.]23' | sort -u", 0, "3.4.23\nReused")
    s.check_log("infra0", "tls: client didn't provide a certificate")
    s.check_log("infra0", "tls: failed to verify client certificate: x509: certificate signed by unknown authority")


def section_b(s):
    for i in range(3):
        s.start(i, ["--peer-auto-tls", "--auto-tls"])
    skip = "--insecure-transport=false --insecure-skip-tls-verify"
    s.await_health(skip, members=3)
    s.check_all([
        (f"ctl {s.at} {skip} member list", 0, r"(?:[0-9a-f]+, started, infra\d, https://127\S+, https://127\S+, false\n?){3}"),
        (f"ctl {s.at} --insecure-skip-tls-verify put foo bar", 1, "", LATE, "no option for TLS is given"),
        (f"ctl {s.at} --cacert=infra0.etcd/fixtures/client/cert.pem get foo", 0),
        ("find infra0.etcd/fixtures -type f | sort", 0, "\n".join(
            f"infra0.etcd/fixtures/{who}/{what}.pem" for who in ("client", "peer") for what in ("cert", "key"))),
        ("openssl x509 -in infra0.etcd/fixtures/peer/cert.pem -noout -subject", 0, "subject=O ?= ?etcd"),
    ])


def section_d(s):
    """Section D: the messages of a server that cannot start, and an expired certificate."""
    cases = [([], "KeyFile and CertFile are not presented"),
             (["--peer-cert-file", "nofile", "--peer-key-file", "nofile"], "open nofile: no such file or directory")]
    for flags, why in cases:
        s.start(0, flags, count=1)
        if s.machine.wait_exit("infra0", 20) != 1:
            s.fail(f"{flags}: the server does not end with status 1")
        s.check_log("infra0", why)
    s.start(1, PEER + ["--cert-file", "old.crt", "--key-file", "old.key"], name="infra1",
            everyone=f"infra1={s.url(3)}")
    s.at = f"--endpoints={s.url(2)}"
    s.await_health("--insecure-transport=false --insecure-skip-tls-verify")
    s.check(f"ctl {s.at} --cacert=ca.crt get foo", 1, "", LATE, "has expired")
    # Handshakes that never end must not delay others.
    half = [socket.create_connection(("127.0.0.1", s.ports[2])) for _ in range(300)]
    for sock in half:
        sock.sendall(b"\x16\x03\x01\x02\x00\x01")
    s.check(f"ctl {s.at} --insecure-transport=false --insecure-skip-tls-verify put foo bar", 0, "OK")
    for sock in half:
        sock.close()


def main():
    server, client, section = sys.argv[1:]
    with cluster.Cluster(server, on_disk=False) as machine:
        certificates.make_all(machine.directory)
        session = Session(machine, os.path.abspath(client) if "/" in client else client)
        {"A": section_a, "A1": section_a1, "B": section_b, "D": section_d}[section](session)
        session.end()


if __name__ == "__main__":
    main()

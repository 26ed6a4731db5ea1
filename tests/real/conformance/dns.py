#!/usr/bin/env python3
"""Runs sections of transcript 09b (records of type SRV in DNS) with a name server of its own.

    dns.py SERVER CLIENT SECTION      SERVER: quorated or etcd; CLIENT: quoratectl

The test runs in a network namespace, in which dnsmasq answers on port 53 and /etc/resolv.conf names it. So it uses
the ports of the transcript, and no other program notices it.
"""

import os
import socket
import sys

import certificates
import checks
import cluster
import namespace

DOMAIN = "example.test"
CLIENTS, PEERS = (23968, 23970, 23972), (23969, 23971, 23973)
PEER_TLS = ["--peer-cert-file", "node.crt", "--peer-key-file", "node.key", "--peer-trusted-ca-file", "ca.crt",
            "--peer-client-cert-auth"]
# The IDs that stock etcd gives to members with https.
IDS = ("e23c1cf987e9cfe", "26759bf2570e44bc", "b9ec6cf7378374bc")


class Session(checks.Checks):
    def __init__(self, machine, client):
        super().__init__(machine, client)
        self.authority = certificates.Authority(machine.directory, "ca")

    def serve_names(self, service):
        """Starts a name server whose records for members belong to this service, such as etcd-server."""
        lines = ["no-resolv", "no-hosts", "local=/test/", "listen-address=127.0.0.1", "bind-interfaces", "user=root",
                 "keep-in-foreground", "log-facility=-", "pid-file=", f"host-record=both.{DOMAIN},127.0.0.9,::1",
                 f"srv-host=_etcd-client-ssl._tcp.tls.test,infra0.{DOMAIN},{CLIENTS[0]}"]
        for i in range(3):
            host = f"infra{i}.{DOMAIN}"
            lines += [f"host-record={host},127.0.0.1", f"srv-host=_etcd-client._tcp.{DOMAIN},{host},{CLIENTS[i]}",
                      f"srv-host=_{service}._tcp.{DOMAIN},{host},{PEERS[i]}",
                      f"srv-host=_{service}-c1._tcp.{DOMAIN},{host},{PEERS[i]}"]
        path = self.machine.directory
        with open(os.path.join(path, "dnsmasq.conf"), "w", encoding="utf-8") as file:
            file.write("\n".join(lines) + "\n")
        with open(os.path.join(path, "resolv.conf"), "w", encoding="utf-8") as file:
            file.write("nameserver 127.0.0.1\nsearch elsewhere.test test\noptions ndots:5\n")
        _, err, status, _ = self.machine.shell("ip link set lo up && mount --bind resolv.conf /etc/resolv.conf")
        if status != 0:
            sys.exit(f"cannot prepare the network namespace: {err}")
        server, self.machine.server = self.machine.server, "dnsmasq"
        self.machine.start("dnsmasq", [f"--conf-file={path}/dnsmasq.conf"])
        self.machine.server = server
        self.machine.until("grep started dnsmasq.log", lambda _, status: status == 0, 20, "the name server")

    def start(self, i, scheme, flags=(), name=None, peer=None):
        name = name or f"infra{i}"
        peer = peer or f"{scheme}://infra{i}.{DOMAIN}:{PEERS[i]}"
        self.machine.start(name, [
            "--name", name, "--data-dir", name + ".etcd", "--initial-advertise-peer-urls", peer,
            "--listen-peer-urls", f"{scheme}://127.0.0.1:{peer.split(':')[-1]}", "--initial-cluster-token", "etcd-cluster-1",
            "--listen-client-urls", f"http://127.0.0.1:{CLIENTS[i]}", "--discovery-srv", DOMAIN,
            "--advertise-client-urls", f"http://infra{i}.{DOMAIN}:{CLIENTS[i]}",
            *(PEER_TLS if scheme == "https" else []), *flags])

    def check_cluster(self, scheme):
        """Checks that the members have formed a cluster, and that both clients find them through DNS."""
        for port in CLIENTS:
            self.machine.healthy(port)
        ids = IDS if scheme == "https" else ["[0-9a-f]+"] * 3
        members = {i: f"{ids[i]}, started, infra{i}, {scheme}://infra{i}.{DOMAIN}:{PEERS[i]}, "
                      f"http://infra{i}.{DOMAIN}:{CLIENTS[i]}, false" for i in range(3)}
        order = members.values() if scheme == "https" else [f"(?:{'|'.join(members.values())})"] * 3
        for client in ("ctl", "etcdctl"):
            self.check(f"{client} --endpoints=127.0.0.1:{CLIENTS[0]} member list", 0, "\n".join(order))
            self.check(f"{client} --discovery-srv {DOMAIN} member list", 0, "\n".join(order))
            self.check(f"{client} --discovery-srv {DOMAIN} put k v", 0, "OK")
            self.check(f"{client} --discovery-srv example get k", 0, "k\nv")  # by the search list
            self.check(f"{client} --discovery-srv {DOMAIN} --endpoints=127.0.0.1:{CLIENTS[0]} get k", 0, "k\nv")
            self.check(f"{client} --discovery-srv {DOMAIN} endpoint health --cluster", 0, "",
                       r"(?:http://infra\d\.example\.test:\d+ is healthy: [^\n]+\n?){3}")
            for flags, names in (("nowhere.test", ("-ssl._tcp.nowhere.test", "._tcp.nowhere.test")),
                                 (f"{DOMAIN} --discovery-srv-name c1", (f"-ssl-c1._tcp.{DOMAIN}", f"-c1._tcp.{DOMAIN}"))):
                errors = [f"lookup _etcd-client{name} on 127.0.0.1:53: no such host" for name in names]
                self.check(f"{client} --discovery-srv {flags} member list", 1, "",
                           "Error: dns lookup errors: " + " and ".join(errors))
        self.check(f"ctl --discovery-srv {DOMAIN} endpoint health", 0, "",
                   r"(?:http://infra\d\.example\.test:\d+ is healthy: [^\n]+\n?){3}")
        self.check(f"ctl --discovery-srv {DOMAIN} --insecure-discovery=false get k", 1, "",
                   r'(?:ignoring discovered insecure endpoint "[^\n]*\n){3}Error: DNS lists no endpoint with TLS for example.test')


def section_a(s):
    """Records for members without TLS, which stock etcd does not use."""
    s.serve_names("etcd-server")
    for i in range(3):
        s.start(i, "http")
    s.check_cluster("http")
    # A member that has a log starts without DNS.
    s.machine.kill("infra0", cluster.SIGNALS["KILL"])
    s.start(0, "http", ["--discovery-srv", "nowhere.test"])
    s.machine.healthy(CLIENTS[0])


def section_b(s):
    s.serve_names("etcd-server-ssl")
    for i in range(3):
        s.start(i, "https")
    s.check_cluster("https")


def section_b2(s):
    """Sections B2 to B5: members that DNS does not list, and one of several clusters in a domain."""
    s.serve_names("etcd-server-ssl")
    s.start(0, "https", ["--discovery-srv", "nowhere.test"], name="infra7")
    s.start(1, "http", name="infra8")
    s.start(2, "https", name="infra9", peer="https://127.0.0.1:23977")
    why = {"infra7": "error querying DNS SRV records", "infra8": "cannot find local etcd member", "infra9": "cannot find local etcd member"}
    for name, text in why.items():
        if s.machine.wait_exit(name, 60) != 1 or not any(text in message for message in s.machine.messages(name, 0)):
            s.fail(f"{name} does not end with status 1 and {text!r}")
    for i in range(3):
        s.start(i, "https", ["--discovery-srv-name", "c1"])
    s.machine.healthy(CLIENTS[0])


def section_c(s):
    """Names of hosts and domains in certificates, and a host with two addresses."""
    s.serve_names("etcd-server")
    s.authority.issue("domain", "DNS:tls.test")
    s.machine.start("one", ["--listen-client-urls", f"https://127.0.0.1:{CLIENTS[0]},http://[::1]:{CLIENTS[1]}",
                            "--advertise-client-urls", f"https://infra0.{DOMAIN}:{CLIENTS[0]}",
                            "--cert-file", "domain.crt", "--key-file", "domain.key"])
    # The host has the addresses 127.0.0.9, at which no server listens, and ::1.
    s.machine.until(f"{s.client} --endpoints=both.{DOMAIN}:{CLIENTS[1]} put a b", lambda _, status: status == 0, 20, "a put over IPv6")
    tls = "ctl --discovery-srv tls.test --cacert=ca.crt"
    s.check(f"{tls} --insecure-discovery=false get a --dial-timeout=30s --command-timeout=30s", 0, "a\nb")
    s.check(f"{tls} get a", 1, "", "Error: context deadline exceeded .*not valid for this host.*")
    # A member ends cleanly while it waits for a name server that never answers.
    s.machine.kill("dnsmasq", cluster.SIGNALS["TERM"])
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as silent:
        silent.bind(("127.0.0.1", 53))
        s.start(2, "http")
        silent.settimeout(20)
        silent.recv(512)
        status = s.machine.kill("infra2", cluster.SIGNALS["TERM"])
        if status != 143:
            s.fail(f"a member that waits for DNS ends with status {status}")


def main():
    namespace.enter()
    server, client, section = sys.argv[1:]
    with cluster.Cluster(server, on_disk=False) as machine:
        session = Session(machine, os.path.abspath(client))
        session.authority.issue("node", ",".join(["IP:127.0.0.1"] + [f"DNS:infra{i}.{DOMAIN}" for i in range(3)]))
        {"A": section_a, "B": section_b, "B2": section_b2, "C": section_c}[section](session)
        session.end()


if __name__ == "__main__":
    main()

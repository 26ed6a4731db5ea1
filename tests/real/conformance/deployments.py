#!/usr/bin/env python3
"""Starts members with settings of the kinds that kubeadm, Talos and k3s write, and checks that each one has its effect.
Also checks what members do at their limits.

    deployments.py SERVER CTL
"""

import base64
import contextlib
import hmac
import json
import os
import socket
import ssl
import sys
import time

import certificates
import cluster
import single

FILES = {"cert-file": "node.crt", "key-file": "node.key", "trusted-ca-file": "ca.crt", "client-cert-auth": "true"}
TLS = [f"--{prefix}{key}={value}" for prefix in ("", "peer-") for key, value in FILES.items()]
OLD, NEW = ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3


def ctl(member, words, url=None):
    """Returns the output of quoratectl, and then its errors."""
    url = url or member.url
    tls = "--cacert=ca.crt --cert=node.crt --key=node.key" if url.startswith("https") else ""
    out, err, _, _ = member.machine.shell(f"etcdctl --endpoints={url} {tls} {words}", client=sys.argv[2])
    return "\n".join(out + err)


def admits(member, port, certificate, version=None):
    return member.ask("/version", port=port, tls=member.tls(certificate, version))[0] == 200


def kubeadm(machine):
    member = single.Member(machine, "kubeadm", "https", "https")
    member.settings["listen-client-urls"] += "," + member.url
    assert member.start(*TLS, "--feature-gates=InitialCorruptCheck=true", "--watch-progress-notify-interval=5s",
                        "--snapshot-count=10000", "--reported-version=3.5.24", "--tls-max-version=TLS1.2"), member.log()
    assert ctl(member, "put k v") == "OK"
    assert member.ask("/version", tls=member.tls("node"))[1] == '{"etcdserver":"3.5.24","etcdcluster":"3.5.0"}'
    assert ", 3.5.24, " in ctl(member, "endpoint status")
    assert not admits(member, member.port, "node", NEW)
    return member


def talos(machine):
    member = single.Member(machine, "talos", "https", "https")
    assert member.start(*TLS, "--auto-tls=false", "--peer-auto-tls=false", "--tls-min-version=TLS1.3",
                        "--experimental-initial-corrupt-check=true", "--experimental-compact-hash-check-enabled=true",
                        "--enable-grpc-gateway=false", "--peer-cert-allowed-cn=x,node"), member.log()
    assert '"flag":"experimental-compact-hash-check-enabled"' in member.log()
    assert ", 3.4.45, " in ctl(member, "endpoint status")
    for port in (member.port, member.peer_port):
        assert admits(member, port, "node", NEW) and not admits(member, port, "node", OLD)
    assert not admits(member, member.peer_port, "comma")
    assert member.ask("/v3/kv/range", {"key": "aw=="}, tls=member.tls("node"))[0] == 404
    return member


def k3s(machine):
    member = single.Member(machine, "k3s", "https", "https")
    pages = f"https://127.0.0.1:{member.spare_port}"
    assert member.start(file=f"""
listen-client-http-urls: {pages}
experimental-watch-progress-notify-interval: 5000000000
logger: zap
log-outputs: [stderr]
socket-options: {{reuse-address: true, reuse-port: true}}
files: &files {json.dumps(FILES)}
client-transport-security: {{<<: *files, allowed-hostname: [x, node.test]}}
peer-transport-security: {{<<: *files, allowed-cn: [x, "node,inc"]}}
"""), member.log()
    assert '"key":"files"' in member.log()
    assert ctl(member, "put k v") == "OK" and "Unimplemented" in ctl(member, "put k v", pages)
    assert member.api("kv/range", {"key": "aw=="}, port=member.spare_port, tls=member.tls("node"))["count"] == "1"
    assert not admits(member, member.port, "node") and not admits(member, member.spare_port, "comma")
    assert admits(member, member.peer_port, "comma") and not admits(member, member.peer_port, "node")
    return member


def two_certificates(machine):
    """Members whose certificate is only for servers connect with another one. Until both run, there is no leader."""
    members = [single.Member(machine, name, peer="https") for name in ("one", "two")]
    flags = ["--initial-cluster=" + ",".join(member.settings["initial-cluster"] for member in members),
             "--peer-cert-file=server.crt", "--peer-key-file=server.key", "--peer-trusted-ca-file=ca.crt",
             "--peer-client-cert-file=node.crt", "--peer-client-key-file=node.key"]
    assert members[0].start(*flags, page="/health?serializable=true")
    assert members[0].ask("/health?serializable=false", port=members[0].metrics_port)[0] == 503
    assert members[1].start(*flags)
    machine.kill("two", cluster.SIGNALS["KILL"])
    return members[0]


def self_signed(machine):
    member = single.Member(machine, "self", "https")
    assert member.start("--auto-tls", "--self-signed-cert-validity=3")
    assert [machine.shell(f"openssl x509 -in self.etcd/fixtures/client/cert.pem -checkend {days * 86400}")[2]
            for days in (1094, 1096)] == [0, 1]
    return member


def probes(machine):
    member = single.Member(machine, "probes")
    assert member.start()
    queries = "", "serializable=true", "exclude=CORRUPT", "exclude=NOSPAC%45", "exclude=NOSPACE&exclude=CORRUPT"
    for alarm, want in (("NOSPACE", [503, 503, 503, 200, 200]), ("CORRUPT", [503, 503, 503, 503, 200])):
        member.api("maintenance/alarm", {"action": "ACTIVATE", "memberID": 1, "alarm": alarm})
        assert [member.ask("/health?" + query)[0] for query in queries] == want
    return member


def sign(claims):
    def text(data):
        return base64.urlsafe_b64encode(data).rstrip(b"=")
    signed = text(b'{"alg":"HS256"}') + b"." + text(f'{{"username":"root","revision":2,{claims}}}'.encode())
    return signed + b"." + text(hmac.digest(b"secret", signed, "sha256"))


def check_early_renewals(member):
    """Renewals wait until the member has the revision of the users that their token names."""
    root = member.login("root")
    revision = json.loads(base64.urlsafe_b64decode(root.split(".")[1] + "=="))["revision"]
    clients = {user: member.connect() for user in ("late", "absent")}
    for user, client in clients.items():
        client.request("POST", "/v3/lease/keepalive", '{"ID":1}{"ID":2}',
                       {"Authorization": sign(f'"username":"{user}","revision":{revision + 1}')})
    member.api("auth/user/add", {"name": "late", "password": "p"}, token=root)
    assert [json.loads(line)["result"]["ID"] for line in clients["late"].getresponse()] == ["1", "2"]
    assert b"invalid auth token" in clients["absent"].getresponse().read()


def signed_tokens(machine):
    member = single.Member(machine, "tokens")
    machine.shell("printf secret >secret")
    assert member.start("--auth-token=jwt,sign-method=HS256,priv-key=secret")
    member.add_root()
    member.api("auth/enable", {})
    assert ctl(member, "alarm disarm") == "Error: etcdserver: user name is empty"
    assert ctl(member, "--user=root:p alarm list") == ctl(member, "--user=root:p alarm disarm") == ""
    now = time.time()
    for claims, want in ((f'"exp":{now + 900},"nbf":{now - 1},"iat":-1', 200), ('"exp":1e30', 200), ('"exp":-1', 401),
                         (f'"exp":{now - 1}', 401), (f'"nbf":{now + 900}', 401), (f'"iat":{now + 900}', 401),
                         ('"nbf":"0"', 401), (r'"n\u0062f":9e9', 401), ('"username":"absent"', 401)):
        assert member.ask("/v3/kv/range", {"key": "aw=="}, token=sign(claims))[0] == want, claims
    check_early_renewals(member)
    return member


def edges_of_requests(machine):
    member = single.Member(machine, "edges")
    assert member.start()
    member.api("auth/role/add", {"name": 1500000 * "a"})
    for path, body, words in (
            ("lease/grant", {"ID": -2**63 - 1, "TTL": 9}, "number -9223372036854775809"),
            ("cluster/member/remove", {"ID": 2**64}, "number 18446744073709551616"),
            ("cluster/member/remove", {"ID": 2**64 - 1}, "member not found"),
            ("kv/put", {"key\0x": "aw=="}, "NUL"), ("maintenance/alarm", {"action": "GET\0x"}, "unknown value"),
            ("auth/role/grant", {"name": "r", "perm": {"key": "Yg==", "range_end": "YQ=="}}, "invalid auth management"),
            ("auth/role/add", {"name": 1500000 * "b"}, "at most 2 MiB of users and roles")):
        status, text = member.ask("/v3/" + path, body)
        assert status >= 400 and words in text, (path, text)
    for number in (-5, -2**63, 2**63 - 1):
        member.api("lease/grant", {"ID": number, "TTL": 900})
        lease = ctl(member, "lease list").split()[-1]
        assert ctl(member, "put k v --lease=" + lease) == "OK"
        assert ctl(member, "lease revoke " + lease) == f"lease {lease} revoked"
    return member


def crowded_ports(machine):
    """Idle connections to two peer URLs and all other ports leave descriptors for new segments and snapshots."""
    member = single.Member(machine, "crowded")
    member.settings["listen-peer-urls"] += f",http://127.0.0.1:{member.spare_port}"
    assert member.start("--wal-segment-bytes=1024", "--snapshot-count=5", wrapper=["prlimit", "--nofile=160"])
    with contextlib.ExitStack() as stack:
        def connect(port):
            return stack.enter_context(socket.create_connection(("127.0.0.1", port), 30))
        writer = member.connect()

        def write():
            for _ in range(10):
                writer.request("POST", "/v3/kv/put", json.dumps({"key": "aw==", "value": 2000 * "A"}))
                assert b"revision" in writer.getresponse().read(), member.log()

        write()
        link = b"\0QLINK\0\1"
        for port, first, count in ((member.peer_port, link, 200), (member.peer_port, b"GET", 40), (member.peer_port, b"", 40),
                                   (member.spare_port, b"", 40), (member.metrics_port, b"", 40), (member.port, b"", 20)):
            for _ in range(count):
                with contextlib.suppress(ConnectionError):
                    connect(port).sendall(first)
            write()
            if first == link:
                assert member.ask("/version", port=member.peer_port)[0] == 200, "links of strangers keep others out"
        assert len(os.listdir(f"/proc/{machine.running[member.name].pid}/fd")) < 145
    return member


def main():
    with cluster.Cluster(sys.argv[1], on_disk=False, version=None) as machine:
        ca = certificates.Authority(machine.directory, "ca")
        ca.issue("node", "IP:127.0.0.1,DNS:node.test")
        ca.issue("comma", "IP:127.0.0.1", subject="/CN=node,inc")
        ca.issue("server", "IP:127.0.0.1", extensions="extendedKeyUsage=serverAuth")
        for case in (kubeadm, talos, k3s, two_certificates, self_signed, probes, signed_tokens, edges_of_requests,
                     crowded_ports):
            case(machine).stop()


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
"""Which certificates are accepted, and whom they name. Stock etcd and etcdctl have to give the expected results, too.

    certificate_rules.py SERVER CTL
"""

import shutil
import sys

import certificates
import cluster
import single

TLS = "--cert-file=node.crt", "--key-file=node.key", "--trusted-ca-file=ca.crt", "--client-cert-auth"
LOCAL = "IP:127.0.0.1"

# (extensions of a client's certificate, whether it is admitted)
USAGES = [
    ("", True), ("extendedKeyUsage=anyExtendedKeyUsage", True), ("nsCertType=server", True),
    ("keyUsage=keyEncipherment\nextendedKeyUsage=clientAuth", True),
    ("extendedKeyUsage=serverAuth", False), ("extendedKeyUsage=codeSigning", False),
]
# (extensions of an intermediate authority, whether its client is admitted)
ISSUERS = [
    ("basicConstraints=CA:TRUE\nextendedKeyUsage=anyExtendedKeyUsage", True),
    ("basicConstraints=CA:TRUE\nnameConstraints=permitted;DNS:inside.test", True),
    ("basicConstraints=CA:TRUE\nextendedKeyUsage=serverAuth", False),
    ("basicConstraints=CA:FALSE\nextendedKeyUsage=anyExtendedKeyUsage", False), ("nsCertType=sslCA", False),
]
# (--client-cert-allowed-hostname, {name in the certificate: whether it is admitted})
HOSTS = [
    ("My_Host.etcd.", {"DNS:my_host.ETCD": True, "DNS:*.etcd": True, "DNS:etcd": False}),
    ("ab.c.test", {"DNS:*.c.test": True, "DNS:a*.c.test": False, "DNS:*.test": False}),
    ("127.0.0.1", {LOCAL: True, "IP:::ffff:127.0.0.1": True, "DNS:127.0.0.1": False, "IP:127.0.0.2": False}),
    ("[0:0::1]", {"IP:::1": True, LOCAL: False}),
]
# (subject, whether it names the user root)
SUBJECTS = [("/DC=example/CN=Users/CN=root", True), ("/CN=root/CN=guest", False), ("/O=root", False)]


def admits(member, certificate):
    return member.ask("/version", tls=member.tls(certificate))[0] == 200


def start(machine, name, *flags):
    member = single.Member(machine, name, client="https")
    if machine.server == "etcd":
        flags += "--heartbeat-interval=20", "--election-timeout=200"
    assert member.start(*TLS, *flags), member.log()
    return member


def check_clients(machine, ca):
    member = start(machine, "clients")
    for extensions, want in USAGES:
        ca.issue("client", LOCAL, extensions=extensions)
        assert admits(member, "client") == want, (machine.server, extensions)
    for extensions, want in ISSUERS:
        ca.intermediate("middle", extensions).issue("client", LOCAL, subject="/CN=outside.test")
        machine.shell("cat middle.crt >>client.crt")
        assert admits(member, "client") == want, (machine.server, extensions)
    certificates.Authority(machine.directory, "other").issue("client", LOCAL, extensions=USAGES[1][0])
    assert not admits(member, "client")
    ca.issue("client", LOCAL, days=-1, extensions=USAGES[1][0])
    assert not admits(member, "client")

    ctl = f"etcdctl --endpoints={member.url} --cacert=ca.crt --cert=client.crt --key=client.key --command-timeout=60s"
    ca.issue("client", LOCAL)
    assert machine.shell(f"{ctl} user add root:p && {ctl} auth enable")[2] == 0
    for subject, want in SUBJECTS:
        ca.issue("client", LOCAL, subject=subject)
        assert (machine.shell(ctl + " put k v")[2] == 0) == want, (machine.server, subject)


def check_authorities_of_one_name(machine):
    """While an authority is replaced, the CA file has two of one name. Certificates need not say which is theirs."""
    authorities = []
    for folder in ("old", "new", "untrusted"):
        machine.shell("mkdir " + folder)
        authorities.append(certificates.Authority(f"{machine.directory}/{folder}", "twin"))
    machine.shell("cat ca.crt old/twin.crt new/twin.crt >twins.crt")
    member = start(machine, "twins", "--trusted-ca-file=twins.crt")
    for authority, want in zip(authorities, (True, True, False)):
        for key in ("none", "DER:30:06:80:04:01:02:03:04"):
            authority.issue("client", LOCAL, extensions="authorityKeyIdentifier=" + key)
            assert admits(member, authority.directory.split("/")[-1] + "/client") == want, (machine.server, authority.path, key)
    machine.kill(member.name, cluster.SIGNALS["KILL"])


def check_several_paths(machine, ca, ctl):
    """An authority has several certificates for one key. Whoever sends them all is accepted, in any order, if one of
    them leads to a trusted root and is valid."""
    def certify(name, by, *extensions, of="issuer"):
        assert machine.shell(f"openssl req -x509 -days 2 -subj /CN={of} -key {of}.key -CA {by}.crt -CAkey {by}.key "
                             f"-out {name}.crt " + " ".join("-addext " + one for one in extensions))[2] == 0

    certificates.Authority(machine.directory, "retired")
    ca.intermediate("upper", "basicConstraints=CA:TRUE")
    issuer = ca.intermediate("issuer", "basicConstraints=CA:TRUE")
    issuer.issue("leaf", LOCAL)
    ca.issue_expired_twin("expired", issuer)
    certify("by-retired", "retired")
    certify("for-code", "ca", "extendedKeyUsage=codeSigning")
    certify("by-upper", "upper")
    certify("upper-by-retired", "retired", of="upper")
    shutil.copy(f"{machine.directory}/leaf.key", f"{machine.directory}/client.key")
    member = start(machine, "paths")
    for chain, want in (("issuer by-retired", True), ("by-retired issuer", True), ("by-retired retired issuer", True),
                        ("for-code issuer", True), ("expired issuer", True), ("expired", False),
                        ("upper-by-retired by-retired by-upper upper", True),
                        ("by-retired retired", False), ("by-retired for-code by-upper upper-by-retired", False)):
        machine.shell("cat leaf.crt " + " ".join(name + ".crt" for name in chain.split()) + " >client.crt")
        assert admits(member, "client") == want, (machine.server, chain)
    machine.kill(member.name, cluster.SIGNALS["KILL"])
    machine.shell("cat expired.crt ca.crt >outdated.crt; cat leaf.crt issuer.crt >client.crt")
    member = start(machine, "outdated", "--trusted-ca-file=outdated.crt")
    assert admits(member, "client") and not admits(member, "leaf"), machine.server
    machine.kill(member.name, cluster.SIGNALS["KILL"])
    if machine.server != "etcd":
        machine.shell("cat leaf.crt by-retired.crt issuer.crt >chain.crt")
        member = start(machine, "chain", "--cert-file=chain.crt", "--key-file=leaf.key")
        _, errors, status, _ = machine.shell(
            f"etcdctl --endpoints={member.url} --cacert=ca.crt --cert=node.crt --key=node.key get k", client=ctl)
        assert status == 0, errors


def check_hosts(machine, ca):
    for number, (host, names) in enumerate(HOSTS):
        member = start(machine, f"host{number}", "--client-cert-allowed-hostname=" + host)
        for name, want in names.items():
            ca.issue("client", name)
            assert admits(member, "client") == want, (machine.server, host, name)
        machine.kill(member.name, cluster.SIGNALS["KILL"])


def check_servers(machine, ca, ctl):
    """quoratectl takes every spelling of a server's host."""
    ca.issue("any", LOCAL + ",DNS:localhost", extensions="extendedKeyUsage=anyExtendedKeyUsage\nnsCertType=client")
    member = start(machine, "servers", "--cert-file=any.crt", "--key-file=any.key")
    for host in ("127.0.0.1", "LocalHost", "localhost."):
        _, errors, status, _ = machine.shell(
            f"etcdctl --endpoints=https://{host}:{member.port} --cacert=ca.crt --cert=node.crt --key=node.key get k", client=ctl)
        assert status == 0, (host, errors)


def check_key_of_another_type(machine):
    member = start(machine, "renewed")
    client = member.tls("node")
    assert machine.shell("openssl genpkey -algorithm ed25519 -out new.key")[2] == 0
    shutil.move(f"{machine.directory}/new.key", f"{machine.directory}/node.key")
    assert member.ask("/version", tls=client)[0] == 200, "the old pair has to stay in use"
    refused = single.Member(machine, "refused", client="https")
    assert not refused.start(*TLS) and "node.key does not have the key of the certificate in node.crt" in refused.log()


def check_several_revocation_lists(machine, ca):
    ca.issue("client", LOCAL)
    _, errors, status, _ = machine.shell(
        "printf '[ca]\\ndefault_ca=a\\n[a]\\ndatabase=index\\ndefault_md=sha256\\ndefault_crl_days=1\\n' >cnf; : >index; "
        'as() { n=$1; shift; openssl ca -config cnf -cert $n.crt -keyfile $n.key "$@"; }; '
        "as other -gencrl >crl && as ca -revoke client.crt && as ca -gencrl >>crl")
    assert status == 0, errors
    member = start(machine, "revoked", "--client-crl-file=crl")
    assert admits(member, "node") and not admits(member, "client")


def check_warning_of_open_urls(machine):
    for scheme in "http", "https":
        member = single.Member(machine, "open-" + scheme, client=scheme)
        assert member.start("--cert-file=node.crt", "--key-file=node.key", "--trusted-ca-file=ca.crt"), member.log()
        member.stop()
        assert ("admits connections without a certificate" in member.log()) == (scheme == "http"), member.log()


def check_certificates_that_no_url_can_require(machine):
    for side, section in ("", "client"), ("peer-", "peer"):
        flag = f"{side}client-cert-auth"
        files = [f"--{side}cert-file=node.crt", f"--{side}key-file=node.key", f"--{side}trusted-ca-file=ca.crt"]
        variable = "ETCD_" + flag.upper().replace("-", "_")
        forms = {"flag": ([*files, "--" + flag], {}),
                 "variable": (files, {"wrapper": ("env", variable + "=true")}),
                 "file": ([], {"file": f"{section}-transport-security: {{client-cert-auth: true}}\n"})}
        for form, (flags, how) in forms.items():
            member = single.Member(machine, f"unenforced-{section}-{form}")
            assert not member.start(*flags, **how) and f"--{flag} cannot be enforced" in member.log(), member.log()
    member = single.Member(machine, "partly-enforced")
    member.settings["listen-client-urls"] += f",https://127.0.0.1:{member.spare_port}"
    assert member.start(*TLS) and "admits connections without a certificate" in member.log(), member.log()
    member.stop()


def main():
    for server in (sys.argv[1], "etcd"):
        with cluster.Cluster(server, on_disk=False) as machine:
            ca = certificates.Authority(machine.directory, "ca")
            ca.issue("node", LOCAL)
            check_clients(machine, ca)
            check_authorities_of_one_name(machine)
            check_several_paths(machine, ca, sys.argv[2])
            check_hosts(machine, ca)
            if server != "etcd":
                check_servers(machine, ca, sys.argv[2])
                check_several_revocation_lists(machine, ca)
                check_warning_of_open_urls(machine)
                check_certificates_that_no_url_can_require(machine)
                check_key_of_another_type(machine)


if __name__ == "__main__":
    main()

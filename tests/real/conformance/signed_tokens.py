#!/usr/bin/env python3
"""Signed tokens of quorated and of stock etcd: with the same key each accepts the tokens of the other, for all
methods. Both refuse the same values of --auth-token.

    signed_tokens.py SERVER
"""

import base64
import json
import subprocess
import sys
import urllib.error
import urllib.request

import cluster
import stock

METHODS = [family + size for family in ("HS", "RS", "PS", "ES") for size in ("256", "384", "512")]
CURVES = {"ES256": "prime256v1", "ES384": "secp384r1", "ES512": "secp521r1"}
# Values of --auth-token that quorated and etcd refuse, each with the beginning of quorated's error.
OPTIONS, NO_KEY = "auth: invalid auth options", "auth: missing key data"
REFUSED = [
    ("other", OPTIONS), ("jwt", OPTIONS), ("jwt,word", OPTIONS), ("jwt,sign-method=XS256,priv-key=RS.key", OPTIONS),
    ("jwt,sign-method=none,priv-key=RS.key", OPTIONS), ("jwt,sign-method=RS256", NO_KEY),
    ("jwt,sign-method=HS256,pub-key=RS.pub", NO_KEY),
    ("jwt,sign-method=RS256,priv-key=missing", OPTIONS), ("jwt,sign-method=RS256,priv-key=HS.key", OPTIONS),
    ("jwt,sign-method=ES256,priv-key=RS.key", OPTIONS), ("jwt,sign-method=RS256,priv-key=RS.key,ttl=x", OPTIONS),
    ("jwt,sign-method=RS256,priv-key=RS.key,ttl=5m,ttl=6m", OPTIONS),
]


def make_keys(directory):
    def openssl(*args):
        subprocess.run(["openssl", *args], cwd=directory, check=True, capture_output=True)
    openssl("rand", "-out", "HS.key", "40")
    openssl("genrsa", "-out", "RS.key", "2048")
    for method, curve in CURVES.items():
        openssl("ecparam", "-name", curve, "-genkey", "-noout", "-out", method + ".key")
    for name in ("RS", *CURVES):
        openssl("pkey", "-in", name + ".key", "-pubout", "-out", name + ".pub")


def key_name(method):
    return method if method in CURVES else "HS" if method.startswith("HS") else "RS"


class Member:
    def __init__(self, machine, name, token):
        self.machine, self.name = machine, name
        self.port, peer = cluster.free_ports(2)
        urls = [f"http://127.0.0.1:{self.port}", f"http://127.0.0.1:{peer}"]
        self.args = ["--name", name, "--data-dir", name + ".etcd", "--listen-client-urls", urls[0],
                     "--advertise-client-urls", urls[0], "--listen-peer-urls", urls[1],
                     "--initial-advertise-peer-urls", urls[1], "--initial-cluster", f"{name}={urls[1]}",
                     "--bcrypt-cost", "4", "--auth-token"]
        machine.start(name, [*self.args, token])

    def ask(self, path, body, token=None):
        """Returns the answer of the JSON API without its header."""
        request = urllib.request.Request(f"http://127.0.0.1:{self.port}/v3/{path}", json.dumps(body).encode(),
                                         {"Authorization": token} if token else {})
        try:
            with urllib.request.urlopen(request, timeout=20 + cluster.SLACK) as answer:
                text = answer.read()
        except urllib.error.HTTPError as error:
            text = error.read()
        answer = json.loads(stock.comparable_json(text.decode()))
        answer.pop("header", None)
        return answer

    def enable(self):
        self.machine.healthy(self.port)
        for path, body in (("user/add", {"name": "root", "password": "p"}), ("role/add", {"name": "root"}),
                           ("user/grant", {"user": "root", "role": "root"}), ("enable", {})):
            assert self.ask("auth/" + path, body) == {}

    def log_in(self):
        return self.ask("auth/authenticate", {"name": "root", "password": "p"})


def part(token, number):
    return json.loads(base64.urlsafe_b64decode(token.split(".")[number] + "=="))


def check_method(method, ours, theirs):
    """Compares tokens of quorated and etcd that were signed by this method with the same keys. Returns a list of
    differences."""
    key = key_name(method)
    flag = f"jwt,sign-method={method},priv-key={key}.key,ttl=10m" + ("" if key == "HS" else f",pub-key={key}.pub")
    members = [Member(ours, method, flag), Member(theirs, method, flag)]
    for member in members:
        member.enable()
    tokens = [member.log_in()["token"] for member in members]
    wrong = []
    if part(tokens[0], 0) != part(tokens[1], 0) or {**part(tokens[0], 1), "exp": 0} != {**part(tokens[1], 1), "exp": 0}:
        wrong.append(f"{method}: the tokens have different contents: {tokens}")
    head, body, signature = tokens[1].split(".")
    tokens.append(f"{head}.{body}.{'B' if signature[0] == 'A' else 'A'}{signature[1:]}")
    tokens.append(f"{head}.{body}.")
    tokens.append(f"{head}.{body}")
    for number, token in enumerate(tokens):
        answers = [member.ask("kv/range", {"key": "YQ=="}, token) for member in members]
        if answers[0] != answers[1] or (answers[0] == {}) != (number < 2):
            wrong.append(f"{method}: token {number} of {tokens}: {answers}")
    for member in members:
        member.machine.kill(member.name, 15)
    return wrong


def check_member_with_public_key(ours, theirs):
    """Checks a member that has only the public key: it accepts tokens, but clients cannot log in there."""
    signer = Member(ours, "signer", "jwt,sign-method=RS256,priv-key=RS.key")
    signer.enable()
    token = signer.log_in()["token"]
    members = [Member(machine, "reader", "jwt,sign-method=RS256,pub-key=RS.pub") for machine in (ours, theirs)]
    for member in members:
        member.enable()
    answers = [[member.log_in(), member.ask("kv/range", {"key": "YQ=="}, token)] for member in members]
    # The token stays valid when the member starts again, and when users change.
    ours.kill("signer", 15)
    ours.start("signer", [*signer.args, "jwt,sign-method=RS256,priv-key=RS.key"])
    ours.until(f"curl -s 127.0.0.1:{signer.port}/health", lambda out, _: out == ['{"health":"true"}'], 20, "health")
    later = [signer.ask("auth/role/add", {"name": "r"}, token), signer.ask("kv/range", {"key": "YQ=="}, token),
             signer.ask("auth/user/changepw", {"name": "root", "password": "q"}, token),
             signer.ask("kv/range", {"key": "YQ=="}, token).get("message")]
    wrong = [] if answers[0] == answers[1] and answers[0][1] == {} else [f"with a public key only: {answers}"]
    return wrong + ([] if later == [{}, {}, {}, "etcdserver: invalid auth token"] else [f"after a start: {later}"])


def check_expiry(ours, theirs):
    """Checks that a signed token expires even if it is used all the time."""
    members = [Member(machine, "expiry", "jwt,sign-method=HS256,priv-key=HS.key,ttl=3s") for machine in (ours, theirs)]
    for member in members:
        member.enable()
        token = member.log_in()["token"]
        if member.ask("kv/range", {"key": "YQ=="}, token) != {}:
            return ["a new token is refused"]
        member.machine.until(f"curl -s 127.0.0.1:{member.port}/v3/kv/range -d '{{\"key\":\"YQ==\"}}' -H 'Authorization: {token}'",
                             lambda out, _: "invalid auth token" in out[0], 20, "the token expires")
    return []


def check_refused(ours, theirs):
    wrong = []
    for number, (flag, error) in enumerate(REFUSED):
        name = f"refused{number}"
        Member(ours, name, flag), Member(theirs, name, flag)
        status = [machine.wait_exit(name, 20) for machine in (ours, theirs)]
        if status != [1, 1] or not any(message.startswith(error) for message in ours.messages(name, 0)):
            wrong.append(f"--auth-token={flag}: exit {status}, {ours.messages(name, 0)}")
    return wrong


def main():
    with cluster.Cluster(sys.argv[1], on_disk=False) as ours, cluster.Cluster("etcd", on_disk=False) as theirs:
        make_keys(ours.directory)
        subprocess.run(f"cp *.key *.pub {theirs.directory}", shell=True, cwd=ours.directory, check=True)
        wrong = [line for method in METHODS for line in check_method(method, ours, theirs)]
        wrong += check_member_with_public_key(ours, theirs) + check_expiry(ours, theirs)
        wrong += check_refused(ours, theirs) + ours.broken_promises()
    print("\n".join(wrong))
    sys.exit(1 if wrong else 0)


if __name__ == "__main__":
    main()

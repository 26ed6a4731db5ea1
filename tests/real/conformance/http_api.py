#!/usr/bin/env python3
"""Sends the same HTTP requests to quorated and to stock etcd, and compares status, header fields and bodies.

    http_api.py SERVER
"""

import fnmatch
import json
import pathlib
import re
import socket
import sys

import cluster
import stock

PUT = '{"key":"Zm9v","value":"YmFy"}'
TXN = {"compare": [{"result": "EQUAL", "target": "VALUE", "key": "Zm9v", "value": "YmFyMg=="}],
       "success": [{"requestPut": {"key": "Zm9v", "value": "eA=="}}, {"request_range": {"key": "Zm9v"}}],
       "failure": [{"request_txn": {"success": [{"request_delete_range": {"key": "Zm9v", "prev_kv": True}}]}}]}

# The requests: (method, path, body, further header fields).
REQUESTS = [
    # Valid messages with different fields.
    ("POST", "/v3/kv/put", PUT),
    ("POST", "/v3/kv/put", '{"key":"Zm9v","value":"YmFyMg==","prev_kv":true}'),
    ("POST", "/v3/kv/put", '{"prevKv":true,"value":null,"key":"Zm9v","ignoreValue":true}'),
    ("POST", "/v3/kv/put", '{"key":"YQ==","value":"' + "eHh4" * 900 + '"}'),
    ("POST", "/v3/kv/range", '{"key":"Zm9v"}'),
    ("POST", "/v3/kv/range", '{"key":"YQ=="}'),
    ("POST", "/v3/kv/range", '{"key":"AA==","range_end":"AA==","limit":"1","keys_only":true}'),
    ("POST", "/v3/kv/range", '{"key":"AA==","range_end":"AA==","limit":1,"sort_order":"DESCEND","sortTarget":3}'),
    ("POST", "/v3beta/kv/range", '{"key":"Zm9v","revision":2}'),
    ("POST", "/v3/kv/txn", json.dumps(TXN)),
    ("POST", "/v3/kv/txn", json.dumps(TXN)),
    ("POST", "/v3/kv/deleterange", '{"key":"AA==","range_end":"AA=="}'),
    ("POST", "/v3/kv/compaction", '{"revision":"2"}'),
    ("POST", "/v3/cluster/member/list", "{}"),
    ("POST", "/v3/cluster/member/list", ""),
    ("POST", "/v3/maintenance/alarm", '{"action":"GET"}'),
    ("POST", "/v3/lease/grant", '{"TTL":60,"ID":"1234"}'),
    ("POST", "/v3/lease/timetolive", '{"ID":1234,"keys":true}'),
    ("POST", "/v3/lease/keepalive", '{"ID":"1234"} {"ID":"5"}'),
    ("POST", "/v3/kv/lease/leases", "{}"),
    ("POST", "/v3/kv/lease/revoke", '{"ID":"1234"}'),
    ("POST", "/v3/auth/user/add", '{"name":"u1","password":"p"}'),
    ("POST", "/v3/auth/role/add", '{"name":"r1"}'),
    ("POST", "/v3/auth/role/grant", '{"name":"r1","perm":{"permType":"READWRITE","key":"YQ==","range_end":"Yg=="}}'),
    ("POST", "/v3/auth/role/get", '{"role":"r1"}'),
    ("POST", "/v3/auth/user/grant", '{"user":"u1","role":"r1"}'),
    ("POST", "/v3/auth/user/get", '{"name":"u1"}'),
    ("POST", "/v3/auth/authenticate", '{"name":"u1","password":"p"}'),
    ("POST", "/v3/election/leader", '{"name":"ZQ=="}'),
    ("POST", "/v3/lock/unlock", '{"key":"ZQ=="}'),
    # Valid messages to which the methods answer with an error.
    ("POST", "/v3/lease/revoke", '{"ID":"1234"}'),
    ("POST", "/v3/kv/range", "{}"),
    ("POST", "/v3/kv/range", '{"key":"Zm9v","revision":"99"}'),
    ("POST", "/v3/kv/compaction", '{"revision":"2"}'),
    ("POST", "/v3/cluster/member/remove", '{"ID":"1"}'),
    ("POST", "/v3/maintenance/transfer-leadership", '{"targetID":"1"}'),
    # Malformed JSON.
    *(("POST", "/v3/kv/range", body) for body in (
        "not json", "null", "nul", "12", "12x", '"a"', "[]", "true", "{", '{"key"', '{"key":', '{"key":"Zm9v"', '{"key" "a"}',
        '{key:"Zm9v"}', "{,}", '{"key":"Zm9v",}', '{"key":"Zm9v" "a":1}', '{"a":[1 2]}', '{"a":[1,]}', '{"a":01}', '{"a":-}',
        '{"a":1.}', '{"a":1e}', '{"a":"\\x"}', '{"a":"\\u12g4"}', '{"a":"\n"}', '{"a":tru}', "'", "\\", "é", "\x7f",
        '{"key":"Zm9v","revision":"99"} and more', ' {"key":"Zm9v","revision":"99"}')),
    # Values that do not have the type of their field, or are out of its range.
    *(("POST", "/v3/kv/range", '{"key":"Zm9v","revision":"99",' + field + "}") for field in (
        '"limit":true', '"limit":"x"', '"limit":""', '"limit":1.5', '"limit":1e2', '"limit":9223372036854775808', '"limit":{}',
        '"limit":[1]', '"serializable":1', '"serializable":"true"', '"sort_order":"UP"', '"sort_order":true',
        '"key":1', '"key":"Zm9"', '"key":"Z!9v"', '"key":"Zm9v="', '"key":"Zg="', '"key":"Zg=x"', '"key":"Zm\\n9v"', '"nofield":{"a":1}',
        '"min_mod_revision":-1')),
    ("POST", "/v3/cluster/member/add", '{"peerURLs":"http://127.0.0.1:1"}'),
    ("POST", "/v3/cluster/member/add", '{"peerURLs":[1]}'),
    ("POST", "/v3/kv/txn", '{"compare":[1]}'),
    ("POST", "/v3/kv/txn", '{"compare":{}}'),
    ("POST", "/v3/kv/txn", '{"success":[{"request_put":"a"}]}'),
    # Requests with further header fields.
    ("POST", "/v3/kv/range", '{"key":"Zm9v"}', ("Grpc-Timeout: 5S",)),
    ("POST", "/v3/kv/range", '{"key":"Zm9v"}', ("Grpc-Timeout: soon",)),
    ("POST", "/v3/kv/range", '{"key":"Zm9v"}', ("Grpc-Metadata-Hasleader: true",)),
    ("OPTIONS", "/v3/kv/range", ""),
    # Wrong paths and HTTP methods.
    ("GET", "/v3/kv/range", ""),
    ("PUT", "/v3/kv/range", "{}"),
    ("POST", "/v3/nosuch", "{}"),
    ("POST", "/v3/", "{}"),
    ("POST", "/v3", "{}"),
    ("POST", "/v3/kv/range/", "{}"),
    ("POST", "/v3alpha/kv/range", "{}"),
    ("GET", "/health", ""),
    ("POST", "/health", ""),
    ("GET", "/version", ""),
    ("GET", "/nosuch", ""),
]


# Requests to servers that are started with --cors and --host-whitelist.
FLAGS = ["--cors", "http://a:80,https://b:443", "--host-whitelist", "a,b.c"]
LIMITED = [
    ("GET", "/version", "", ("Origin: http://a:80",)),
    ("GET", "/version", "", ("Origin: http://c:80",)),
    ("OPTIONS", "/v3/kv/put", "", ("Origin: https://b:443",)),
    ("GET", "/version", "", (), "b.c:99"),
    ("GET", "/version", "", (), "c"),
    ("POST", "/v3/kv/range", "{}", (), "c:80"),
    *(("PUT", "/config/local/log", body) for body in (
        '{"Level":"DEBUG"}', '{"level":"n"}', '{"a":[1],"Level":"5"}', '{"Level":"loud"}', '{"Level":1}', "{}", "{", "")),
    ("GET", "/config/local/log", ""),
]

# Requests that etcd 3.5 answers in another way than 3.4, as patterns for "METHOD PATH BODY", with the status of 3.4.
# Where 3.5 is installed, only that status is checked.
CHANGED_IN_3_5 = {
    r"POST /v3/maintenance/alarm|GET /health": 200,
    r"POST /v3/(auth/authenticate|maintenance/transfer-leadership)": 412,
    r"POST /v3/(nosuch|kv/range/|) ": 404,
    r'POST /v3/kv/range (null|.*("limit":1e2|"sort_order":"UP"|"Zm\\n9v"))': 400,
    r"(GET|PUT) /v3/kv/range|GET /config/local/log": 405,
    r'PUT /config/local/log .*"(DEBUG|n|5)"': 204,
    r"PUT /config/local/log": 400,
}


def agrees(request, want, got):
    """True if quorated's answer `got` is right, given the answer `want` of the installed etcd."""
    if stock.version() == (3, 4):
        return want == got
    for pattern, status in CHANGED_IN_3_5.items():
        if re.match(pattern, " ".join(request[:3])):
            return got[0][0].split()[1] == str(status)
    # 3.5 sends no trailers.
    want, got = (([line for line in head if not line.startswith("Trailer:")],
                  re.sub(r'"3\.\d\.\d+"', "VERSION", stock.comparable_json(body))) for head, body, _ in (want, got))
    return want == got


def read_answer(file):
    """Returns the status line, the header fields without the date, the body, and the trailer fields."""
    head = []
    while (line := file.readline()) not in (b"\r\n", b""):
        head.append(line.decode("latin-1").rstrip("\r\n"))
    fields = {line.split(": ")[0]: line.split(": ", 1)[1] for line in head[1:]}
    body, trailers = b"", []
    if fields.get("Transfer-Encoding") == "chunked":
        while (size := int(file.readline(), 16)) > 0:
            body += file.read(size)
            file.readline()
        while (line := file.readline()) not in (b"\r\n", b""):
            trailers.append(line.decode("latin-1").rstrip("\r\n"))
    else:
        body = file.read(int(fields.get("Content-Length", 0)))
    # Go sends a body in chunks if it is longer than 2 KiB.
    kept = [line for line in head if not line.startswith(("Date:", "Content-Length:", "Transfer-Encoding:"))]
    return kept, body.decode("utf-8", "replace"), trailers


class Side:
    """A member, of quorated or of stock etcd, and a connection to it."""

    def __init__(self, machine, name, flags=()):
        self.port, peer = cluster.free_ports(2)
        urls = [f"http://127.0.0.1:{self.port}", f"http://127.0.0.1:{peer}"]
        machine.start(name, ["--name", "m0", "--data-dir", name + ".etcd", "--listen-client-urls", urls[0],
                             "--advertise-client-urls", urls[0], "--listen-peer-urls", urls[1],
                             "--initial-advertise-peer-urls", urls[1], "--initial-cluster", "m0=" + urls[1], *flags])
        machine.healthy(self.port)
        self.mask = [(str(peer), "PEER"), (str(self.port), "CLIENT")]
        member = json.loads(self.ask("POST", "/v3/cluster/member/list", "{}")[1])
        self.mask += [(member["header"]["cluster_id"], "CLUSTER"), (member["header"]["member_id"], "MEMBER")]

    def ask(self, method, path, body, fields=(), host="a"):
        body = body.encode()
        head = [f"{method} {path} HTTP/1.1", f"Host: {host}", f"Content-Length: {len(body)}", *fields]
        with socket.create_connection(("127.0.0.1", self.port), timeout=10 + cluster.SLACK) as connection:
            connection.sendall("\r\n".join([*head, "", ""]).encode() + body)
            head, body, trailers = read_answer(connection.makefile("rb"))
        return head, self.masked(body), trailers

    def masked(self, text):
        for old, new in self.mask:
            text = re.sub(rf"(?<!\d){old}(?!\d)", new, text)
        return text


def watch(side):
    """Returns the lines of a watch for two keys: that it was created, and two events."""
    body = b'{"create_request":{"key":"dw=="}} {"create_request":{"key":"eA==","prev_kv":true}}'
    text = ""
    with socket.create_connection(("127.0.0.1", side.port), timeout=10 + cluster.SLACK) as connection:
        file = connection.makefile("rb")
        connection.sendall(f"POST /v3/watch HTTP/1.1\r\nHost: a\r\nContent-Length: {len(body)}\r\n\r\n".encode() + body)
        while file.readline() != b"\r\n":
            pass
        for step in range(4):
            if step >= 2:
                side.ask("POST", "/v3/kv/put", '{"key":"%s","value":"YQ=="}' % ("dw==", "eA==")[step - 2])
            while text.count("\n") <= step:
                text += file.read(int(file.readline(), 16)).decode()
                file.readline()
    return stock.comparable_json(side.masked(text)).splitlines()


def metric_types(side):
    lines = side.ask("GET", "/metrics", "")[1].splitlines()
    return dict(line.split()[2:] for line in lines if line.startswith("# TYPE"))


def different_metrics(theirs, ours):
    """Returns the metrics of quorated that etcd does not have, or has with another type. A member without peers does
    not report its traffic with them in etcd."""
    want = metric_types(theirs)
    if stock.version() == (3, 5):
        want["etcd_debugging_mvcc_db_total_size_in_bytes"] = "gauge"  # only 3.4 has these names
        want.update({f"etcd_debugging_mvcc_{what}_total": "counter" for what in ("put", "delete", "range", "txn")})
    return [name for name, kind in metric_types(ours).items()
            if want.get(name) != kind and not name.startswith(("etcd_network_peer_", "etcd_network_active_peers"))]


def unlisted_metrics(theirs, ours):
    """Returns the metrics of etcd 3.4 that quorated lacks although docs/server/differences.md does not say so."""
    page = pathlib.Path(__file__).parents[3].joinpath("docs/server/differences.md").read_text(encoding="utf-8")
    listed = re.findall(r"`([a-z_*]+)`", page.split("## Metrics")[1].split("\n## ")[0])
    lacking = metric_types(theirs).keys() - metric_types(ours).keys() if stock.version() == (3, 4) else ()
    return [name for name in lacking if not any(fnmatch.fnmatch(name, pattern) for pattern in listed)]


def counted(side):
    """Returns how the counters of operations grow by a transaction."""
    def read():
        return dict(line.split() for line in side.ask("GET", "/metrics", "")[1].splitlines() if re.match(
            r"etcd_(mvcc_(put|delete|txn)_total|debugging_mvcc_total_put_size_in_bytes) ", line))
    before = read()
    operations = [{"request_put": {"key": key, "value": "dnY="}} for key in ("bTE=", "bTI=")]
    side.ask("POST", "/v3/kv/txn", json.dumps({"success": [*operations, {"request_delete_range": {"key": "bTM="}}]}))
    return {name: float(value) - float(before[name]) for name, value in read().items()}


def main():
    differ = 0
    with cluster.Cluster(sys.argv[1], on_disk=False) as ours, cluster.Cluster("etcd") as theirs:
        for name, flags, requests in (("m0", [], REQUESTS), ("m1", FLAGS, LIMITED)):
            sides = Side(theirs, name, flags), Side(ours, name, flags)
            for request in requests:
                want, got = (side.ask(*request) for side in sides)
                if not agrees(request, want, got):
                    differ += 1
                    shown = re.sub(r"(.{200}).*", r"\1…", " ".join(map(str, request)))
                    print(f"{shown}\n  etcd:     {want}\n  quorated: {got}")
            want, got = map(watch, sides)
            if want != got:
                differ += 1
                print(f"watch\n  etcd:     {want}\n  quorated: {got}")
            metrics = different_metrics(*sides) + unlisted_metrics(*sides)
            want, got = map(counted, sides)
            if want != got:
                differ += 1
                print(f"counters\n  etcd:     {want}\n  quorated: {got}")
            ours.kill(name, 15)
        broken = ours.broken_promises()
    print(f"{len(REQUESTS) + len(LIMITED)} requests compared, {differ} differ", *broken, sep="\n")
    if metrics:
        print("metrics that only one side has, or with another type:", *metrics)
    sys.exit(1 if differ or broken or metrics else 0)


if __name__ == "__main__":
    main()

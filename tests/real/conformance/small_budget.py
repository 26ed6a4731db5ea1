#!/usr/bin/env python3
"""Clients of the JSON API, over both versions of HTTP, and etcdctl exceed the smallest budget. All are served.

    small_budget.py SERVER
"""

import http.client
import json
import socket
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

import cluster
from json_watches import b64, call, messages, send_watch
from many_watches import start

VALUE = "".join(map(str, range(200_000)))  # 1.1 MB, more than one piece of an answer
PUT = {"key": b64("k"), "value": b64(VALUE), "prev_kv": True}


def output(command, text):
    return json.loads(subprocess.run(command, input=text, text=True, stdout=subprocess.PIPE, check=True).stdout)


def over_http1(port):
    return call(port, "kv/put", **PUT)


def over_http2(port):
    return output(["curl", "-sS", "--http2-prior-knowledge", "--data-binary", "@-", f"http://127.0.0.1:{port}/v3/kv/put"],
                  json.dumps(PUT))


def over_grpc(port):
    return output(["etcdctl", f"--endpoints=127.0.0.1:{port}", "--command-timeout=2m", "put", "k", "--prev-kv", "-w", "json"],
                  VALUE)


def check_half_closed_reader(port):
    """The member keeps most of an unread answer out of the kernel, and sends it after the client has ended its side."""
    body = json.dumps({"key": b64("half"), "serializable": True})
    value = b64(VALUE[:900_000])
    call(port, "kv/put", key=b64("half"), value=value)
    with socket.create_connection(("127.0.0.1", port), 60) as conn:
        conn.sendall(f"POST /v3/kv/range HTTP/1.0\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
        conn.recv(1, socket.MSG_PEEK)
        conn.shutdown(socket.SHUT_WR)
        call(port, "maintenance/status")  # the member has now seen the end
        ends = [f"0100007F:{number:04X}" for number in (port, conn.getsockname()[1])]
        with open("/proc/net/tcp") as table:
            unsent = next(int(row[4][:8], 16) for row in map(str.split, table) if row[1:3] == ends)
        assert unsent < 512 * 1024, unsent
        assert value.encode() in conn.makefile("rb").read()


def check_late_readers(port):
    """All answers begin although no client reads, and none is lost. Each message of a watch is one chunk."""
    span = {"key": b64("late"), "range_end": b64("latf")}
    call(port, "lease/grant", ID=-70, TTL=9999)
    call(port, "kv/put", key=b64("late"))
    first = call(port, "kv/put", key=b64("late"), value=PUT["value"], lease=-70)["header"]["revision"]
    for n in 1, 2:
        call(port, "kv/put", key=b64("late" + "r" * n), value=b64(VALUE[n:]))
    kvs = call(port, "kv/range", **span)["kvs"]
    lists = [http.client.HTTPConnection("127.0.0.1", port, 60) for _ in range(6)]
    for conn in lists:
        conn.request("POST", "/v3/kv/range", json.dumps(span))
    answers = [conn.getresponse() for conn in lists]
    call(port, "kv/deleterange", **span)
    watches = [send_watch(port, **span, start_revision=first, prev_kv=True, fragment=n % 2 == 0, watch_id=n) for n in range(4)]
    for watch in map(messages, watches):
        events = []
        while len(events) < 6:
            events += next(watch).get("events", [])
        assert [event["kv"] for event in events[:3]] == [event["prev_kv"] for event in events[3:]] == kvs
    assert all(json.load(answer)["kvs"] == kvs for answer in answers)


def main():
    with cluster.Cluster(sys.argv[1], on_disk=False) as machine:
        # A member on a busy machine rejects writes that would miss their deadline, which grows with the election timeout.
        port, = start(machine, 1, "--client-memory-bytes=16777216", "--election-timeout=50000")
        check_half_closed_reader(port)
        check_late_readers(port)
        over_http1(port)
        clients = [over_grpc, over_http2, over_http1] * 8
        with ThreadPoolExecutor(len(clients)) as pool:
            answers = list(pool.map(lambda client: client(port), clients))
    assert all(answer["prev_kv"]["value"] == PUT["value"] for answer in answers)
    assert sorted(int(answer["prev_kv"]["version"]) for answer in answers) == list(range(1, len(clients) + 1))


if __name__ == "__main__":
    main()

#!/usr/bin/python3 -S
"""The driver of a store whose followers drop the writes of `load`.

The first member that reaches a majority leads. It copies each write to the others, and reads its own copy.
"""
import _thread
import json
import os
import socket
import sys

PORT = 7000
data = {}


def ask(host, request, timeout):
    try:
        with socket.create_connection((host, PORT), timeout=timeout) as connection:
            connection.sendall(json.dumps(request).encode() + b"\n")
            return json.loads(connection.makefile().readline())
    except (OSError, ValueError):
        return None


def broadcast(request):
    """Returns the members that have got the request, with this one."""
    peers = sorted(os.environ["QUORATE_PEERS"].split(","))
    return [peer for peer in peers if peer == os.environ["QUORATE_HOST"] or ask(peer, request, 0.05)]


def handle(request):
    op = request["op"]
    if op == "copy" and not request["key"].startswith("load-"):
        data[request["key"]] = request["value"]
    if op in ("ping", "copy"):
        return {}
    alive = broadcast({"op": "ping"})
    leads = len(alive) > 1 and alive[0] == os.environ["QUORATE_HOST"]
    if op == "status":
        return {"role": "leader" if leads else "follower" if len(alive) > 1 else "candidate"}
    if not leads:
        return {"result": "failed", "error": "not the leader"}
    if op == "get":
        return {"value": data.get(request["key"])}
    data[request["key"]] = request["value"]
    return {} if len(broadcast({**request, "op": "copy"})) > 1 else {"result": "unknown"}


def respond(connection):
    try:
        with connection:
            response = {"result": "ok", **handle(json.loads(connection.makefile().readline()))}
            connection.sendall(json.dumps(response).encode() + b"\n")
    except (OSError, ValueError):
        pass


if sys.argv[1] == "describe":
    print(json.dumps({"protocol": 1, "name": "toy", "operations": ["put", "get", "status"], "recovery_seconds": 10}))
elif sys.argv[1] == "serve":
    listener = socket.create_server(("", PORT))
    while True:
        _thread.start_new_thread(respond, (listener.accept()[0],))
else:
    for line in sys.stdin:
        print(json.dumps(ask(sys.argv[2], json.loads(line), 1) or {"result": "unknown"}), flush=True)

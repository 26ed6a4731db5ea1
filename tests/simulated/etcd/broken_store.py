#!/usr/bin/python3 -S
"""The driver of a store with the defect that the variable DEFECT names.

The first member that reaches a majority leads. Members exchange their keys with each message, and keep the newest values.

    drops       followers drop the writes of `load`
    needs-all   a write fails unless all members get it
    no-changes  every removal of a member times out
    keeps-three no defect: the store refuses to shrink
"""
import _thread
import json
import os
import socket
import sys
import time

PORT = 7000
DEFECT = os.environ.get("DEFECT")
PEERS = sorted(os.environ.get("QUORATE_PEERS", "").split(","))
data = {}  # for each key: the time of its write, and its value


def ask(host, request, timeout):
    try:
        with socket.create_connection((host, PORT), timeout=timeout) as connection:
            connection.sendall(json.dumps(request).encode() + b"\n")
            return json.loads(connection.makefile().readline())
    except (OSError, ValueError):
        return None


def merge(message):
    for key, entry in message["data"].items():
        if not (DEFECT == "drops" and key.startswith("load-")):
            data[key] = max(entry, data.get(key, entry))


def exchange():
    """Returns the members that have responded, with this one."""
    alive = []
    for peer in PEERS:
        response = {"data": {}} if peer == os.environ["QUORATE_HOST"] else ask(peer, {"op": "exchange", "data": data}, 0.05)
        if response:
            merge(response)
            alive.append(peer)
    return alive


def handle(request):
    op = request["op"]
    if op == "exchange":
        merge(request)
        return {"data": data}
    alive = exchange()
    leads = len(alive) > 1 and alive[0] == os.environ["QUORATE_HOST"]
    if op == "status":
        return {"role": "leader" if leads else "follower" if len(alive) > 1 else "candidate", "voters": PEERS}
    if not leads:
        return {"result": "failed", "error": "not the leader"}
    if op == "remove":  # only the end of a run asks for it, so the member can stay
        return {"no-changes": {"result": "unknown", "error": "timed out"},
                "keeps-three": {"result": "failed", "error": "too few voters"}}.get(DEFECT, {})
    if op == "get":
        return {"value": data.get(request["key"], [0, None])[1]}
    data[request["key"]] = [time.time(), request["value"]]
    needed = len(PEERS) if DEFECT == "needs-all" else 2
    return {} if len(exchange()) >= needed else {"result": "unknown"}


def respond(connection):
    try:
        with connection:
            response = {"result": "ok", **handle(json.loads(connection.makefile().readline()))}
            connection.sendall(json.dumps(response).encode() + b"\n")
    except (OSError, ValueError):
        pass


if sys.argv[1] == "describe":
    print(json.dumps({"protocol": 1, "name": "toy", "operations": ["put", "get", "status", "remove"], "recovery_seconds": 2}))
elif sys.argv[1] == "serve":
    listener = socket.create_server(("", PORT))
    while True:
        _thread.start_new_thread(respond, (listener.accept()[0],))
else:
    for line in sys.stdin:
        print(json.dumps(ask(sys.argv[2], json.loads(line), 1) or {"result": "unknown"}), flush=True)

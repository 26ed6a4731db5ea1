#!/usr/bin/python3 -S
"""The driver of a store with the defect that the variable DEFECT names.

The first member that reaches a majority leads. Members exchange their keys with each message, and keep the newest values.

    drops       followers drop the writes of `load`
    needs-all   a write fails unless all members get it
    no-changes  every removal of a member times out
    exits       it exits with 1 at SIGTERM
    aborts      it aborts at SIGTERM
    keeps-three no defect: the store refuses to shrink
    late        a write of `load` can be read only after 0.5 s

These defects begin when n3 restarts, and end with the next leader:

    lags        its applied index stays at 1
    mute        it responds to `status` only for a second
    refuses     it refuses its clients
    closed      it never opens its port

With the variable ELECTS, n3 makes n2 the leader after it has had such a defect for so many seconds.

The variable HAS lists what the store has: `status` (the default), `indexes` in it, and `follower-reads`.
"""
import _thread
import json
import os
import signal
import socket
import sys
import time

PORT = 7000
DEFECT = os.environ.get("DEFECT")
PEERS = sorted(os.environ.get("QUORATE_PEERS", "").split(","))
HAS = os.environ.get("HAS", "status").split(",")
LOG = os.environ.get("QUORATE_DIR", "") + "/log"
STARTED = time.time()
stuck = None  # the defect that this process has now
data = {}  # for each key: the time of its write, and its value


def ask(host, request, timeout):
    try:
        with socket.create_connection((host, PORT), timeout=timeout) as connection:
            connection.sendall(json.dumps(request).encode() + b"\n")
            return json.loads(connection.makefile().readline())
    except (OSError, ValueError):
        return None


def keep(key, entry):
    data[key] = entry
    with open(LOG, "a") as log:
        print(json.dumps([key, entry]), file=log)


def merge(message):
    for key, entry in message["data"].items():
        if not (DEFECT == "drops" and key.startswith("load-")) and entry > data.get(key, []):
            keep(key, entry)


def exchange():
    """Returns the members that have responded, with this one."""
    alive = []
    for peer in PEERS:
        response = {"data": {}} if peer == os.environ["QUORATE_HOST"] else ask(peer, {"op": "exchange", "data": data}, 0.05)
        if response:
            merge(response)
            alive.append(peer)
    return alive


def status(role):
    if stuck == "mute" and time.time() > STARTED + 1:
        return {"result": "unknown", "error": "timed out"}
    applied = 1 if stuck == "lags" else int(max(data.values(), default=[1])[0] * 1000)
    return {"role": role, "voters": PEERS, **({"applied": applied} if "indexes" in HAS else {})}


def handle(request):
    global stuck
    op = request["op"]
    if op == "exchange":
        merge(request)
        return {"data": data}
    if stuck and time.time() > STARTED + float(os.environ.get("ELECTS", "inf")):
        keep("elected", [time.time(), "n2"])
    alive = exchange()
    leader = PEERS[1] if "elected" in data and PEERS[1] in alive else alive[0]
    leads = len(alive) > 1 and leader == os.environ["QUORATE_HOST"]
    if leader != PEERS[0]:
        stuck = None
    if op == "status":
        return status("leader" if leads else "follower" if len(alive) > 1 else "candidate")
    if not leads and not (op == "get" and "follower-reads" in HAS and len(alive) > 1 and stuck != "refuses"):
        return {"result": "failed", "error": "not the leader"}
    if op == "remove":  # only the end of a run asks for it, so the member can stay
        return {"no-changes": {"result": "unknown", "error": "removal failed: timed out"},
                "keeps-three": {"result": "failed", "error": "too few voters"}}.get(DEFECT, {})
    if op == "get":
        written, value = data.get(request["key"], [0, None])
        is_late = DEFECT == "late" and request["key"].startswith("load-") and time.time() < written + 0.5
        return {"value": None if is_late else value}
    keep(request["key"], [time.time(), request["value"]])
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
    operations = ["put", "get", "status", "remove"] if "status" in HAS else ["put", "get"]
    print(json.dumps({"protocol": 1, "name": "toy", "operations": operations, "recovery_seconds": 2}))
elif sys.argv[1] == "serve":
    if os.environ["QUORATE_NAME"] == "n3" and os.path.exists(LOG):
        stuck = DEFECT
    with open(LOG, "a+") as saved:
        saved.seek(0)
        data.update(map(json.loads, saved))
    if stuck == "closed":
        time.sleep(9999)
    if DEFECT in ("exits", "aborts"):
        signal.signal(signal.SIGTERM, lambda *_: os._exit(1) if DEFECT == "exits" else os.abort())
    listener = socket.create_server(("", PORT))
    while True:
        _thread.start_new_thread(respond, (listener.accept()[0],))
else:
    for line in sys.stdin:
        print(json.dumps(ask(sys.argv[2], json.loads(line), 1) or {"result": "unknown"}), flush=True)

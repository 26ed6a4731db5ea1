"""Follows /a/ through the JSON API, for watch_lag.py: follower.py [HABIT...].

It lists the prefix, watches from there, and resumes on the next endpoint when the watch ends. Habits:

  moves    requires a leader, so a stale member cancels the watch
  now      resumes from "now", and so skips revisions
  relists  lists again before it resumes
  slow     waits 8 s before it resumes
  waits    waits 1 s before it resumes
  leaks    never closes a connection
  noput    filters out puts
  key      watches only /a/k
"""
import binascii
import json
import os
import socket
import sys
import time

HABITS = set(sys.argv[1:])
ENDPOINTS = [url.split("//")[1].split(":") for url in os.environ["ETCDCTL_ENDPOINTS"].split(",")]
leaked = []


def encoded(key):
    return binascii.b2a_base64(key, newline=False).decode()


RANGE = {"key": encoded(b"/a/k")} if "key" in HABITS else {"key": encoded(b"/a/"), "range_end": encoded(b"/a0")}


def responses(endpoint, path, request):
    body = json.dumps(request)
    header = "Grpc-Metadata-hasleader: true\r\n" if "moves" in HABITS else ""
    connection = socket.create_connection((endpoint[0].encode(), int(endpoint[1])))
    if "leaks" in HABITS:
        leaked.append(connection.dup())
    with connection, connection.makefile() as lines:
        connection.sendall(f"POST /v3/{path} HTTP/1.0\r\n{header}Content-Length: {len(body)}\r\n\r\n{body}".encode())
        yield from (json.loads(line) for line in lines if line.startswith("{"))


def follow(endpoint, revision):
    """Returns the revision up to which it knows the range; None: it has to list."""
    try:
        if revision is None:
            revision = int(next(responses(endpoint, "kv/range", RANGE))["header"]["revision"])
        create = {**RANGE, "start_revision": revision + 1, "filters": ["NOPUT"] * ("noput" in HABITS)}
        for response in responses(endpoint, "watch", {"create_request": create}):
            if "compact_revision" in response["result"]:
                return None
            for event in response["result"].get("events", []):
                revision = int(event["kv"]["mod_revision"])
    except (OSError, KeyError, StopIteration):
        pass
    return -1 if "now" in HABITS else None if "relists" in HABITS else revision


known = None
for attempt in range(sys.maxsize):
    known = follow(ENDPOINTS[attempt % len(ENDPOINTS)], known)
    time.sleep(8 if "slow" in HABITS else 1 if "waits" in HABITS else 0.2)

#!/usr/bin/env python3
"""Right: each write takes effect only if the worker's lock still exists."""
import sys

import tickets


def store(worker: tickets.Worker, put: dict[str, str]) -> bool:
    held = {"key": worker.lock, "target": "CREATE", "result": "GREATER", "create_revision": 0}
    answer = worker.call("kv/txn", compare=[held], success=[{"request_put": put}])
    if not answer.get("succeeded"):
        worker.lock = ""  # it may be lost, so the worker takes it again and reads the counter
    return bool(worker.lock)


sys.exit(tickets.main(store))

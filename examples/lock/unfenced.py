#!/usr/bin/env python3
"""Wrong: a worker that has got the lock assumes that it still has it."""
import sys

import tickets


def store(worker: tickets.Worker, put: dict[str, str]) -> bool:
    return bool(worker.call("kv/put", **put))


sys.exit(tickets.main(store))

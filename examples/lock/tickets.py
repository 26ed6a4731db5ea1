"""A service that hands out ticket numbers, with a standby. It uses the JSON API of etcd.

Only the holder of a lock may count, so no number should be handed out twice. unfenced.py and
fenced.py differ in how they store the counter.
"""
import base64
import collections
import http.client
import json
import os
import threading
import time
import urllib.parse
from typing import Any, Callable

SECONDS = 12
TTL_SECONDS = 2


def encode(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


class Worker:
    """One instance of the service, which uses one member."""

    def __init__(self, endpoint: str) -> None:
        self.address = urllib.parse.urlsplit(endpoint).netloc
        self.lease = ""
        self.lock = ""  # the key that exists while this worker has the lock
        self.tickets: list[int] = []

    def call(self, path: str, **request: Any) -> dict[str, Any]:
        """Returns the answer, which is empty after an error or a timeout."""
        connection = http.client.HTTPConnection(self.address, timeout=1)
        try:
            connection.request("POST", "/v3/" + path, json.dumps(request))
            answer = connection.getresponse()
            return dict(json.load(answer)) if answer.status == 200 else {}
        except (OSError, ValueError, http.client.HTTPException):
            return {}
        finally:
            connection.close()

    def acquire(self) -> int:
        """Tries to take the lock. Returns the next free number, or 0 without the lock."""
        self.lease = self.call("lease/grant", TTL=TTL_SECONDS).get("ID", "")
        if not self.lease:
            return 0
        self.lock = self.call("lock/lock", name=encode("tickets/lock"), lease=self.lease).get("key", "")
        found = self.call("kv/range", key=encode("tickets/last")) if self.lock else {}
        if not found:
            return 0
        return int(base64.b64decode(found["kvs"][0]["value"])) + 1 if "kvs" in found else 1

    def serve(self, store: "Store", number: int, deadline: float) -> None:
        while time.monotonic() < deadline:
            time.sleep(0.1)
            if not number:
                number = self.acquire()
                continue
            self.call("lease/keepalive", ID=self.lease)
            if store(self, {"key": encode("tickets/last"), "value": encode(str(number))}):
                self.tickets.append(number)
                number += 1
            elif not self.lock:
                number = 0


Store = Callable[[Worker, dict[str, str]], bool]


def main(store: Store) -> int:
    """Runs the service on the first endpoint and its standby on the second. Returns the exit code."""
    active, standby = (Worker(url) for url in os.environ["ETCDCTL_ENDPOINTS"].split(",")[:2])
    deadline = time.monotonic() + SECONDS
    first = active.acquire()
    thread = threading.Thread(target=standby.serve, args=(store, 0, deadline))
    thread.start()
    active.serve(store, first, deadline)
    thread.join()
    counts = collections.Counter(active.tickets + standby.tickets)
    twice = sum(count > 1 for count in counts.values())
    print(f"{len(counts)} numbers, {twice} of them handed out twice")
    return 1 if twice or not counts else 0

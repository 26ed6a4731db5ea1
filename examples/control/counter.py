"""A counter in etcd, over its JSON API. Both increments retry after an error, but only one does so safely."""
import base64
import itertools
import json
import os
import time
import urllib.request
import uuid
from typing import Any, Callable

ENDPOINTS = itertools.cycle(os.environ.get("ETCDCTL_ENDPOINTS", "http://127.0.0.1:2379").split(","))


def encode(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def call(method: str, **request: Any) -> Any:
    with urllib.request.urlopen(f"{next(ENDPOINTS)}/v3/kv/{method}", json.dumps(request).encode(), 2) as response:
        return json.load(response)


def retry(attempt: Callable[[], bool]) -> None:
    for _ in range(30):
        try:
            if attempt():
                return
        except OSError:
            time.sleep(0.5)
    raise TimeoutError("etcd is unavailable")


def read(key: str) -> int:
    return sum(int(base64.b64decode(kv["value"])) for kv in call("range", key=encode(key)).get("kvs", []))


def swap(key: str, old: int, *further_keys: str) -> bool:
    """Adds 1 if the counter is still `old`, and sets the further keys to 1 in the same transaction."""
    values = {key: old + 1} | dict.fromkeys(further_keys, 1)
    puts = [{"request_put": {"key": encode(name), "value": encode(str(value))}} for name, value in values.items()]
    unchanged = {"key": encode(key), "target": "VERSION", "version": old}
    return bool(call("txn", compare=[unchanged], success=puts).get("succeeded"))


def naive(key: str) -> None:
    """Wrong: a transaction whose response was lost may have been applied."""
    retry(lambda: swap(key, read(key)))


def idempotent(key: str) -> None:
    """Right: the transaction leaves a receipt, for which each attempt looks after it has read the counter."""
    receipt = f"{key}/receipts/{uuid.uuid4()}"

    def attempt() -> bool:
        old = read(key)
        return read(receipt) == 1 or swap(key, old, receipt)

    retry(attempt)

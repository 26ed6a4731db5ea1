"""An election over the JSON API of etcd: the worker whose lease has the key `leader` leads.

worker.py and corrected.py differ in what a leader does when it gets no response.
"""
import base64
import http.client
import json
import os
import time
from typing import Any, Callable, NoReturn, Optional

TTL_SECONDS = 5
TIMEOUT_SECONDS = 1
PAUSE_SECONDS = 0.5
KEY = base64.b64encode(b"leader").decode()

endpoints = [url.removeprefix("http://") for url in os.environ["ETCDCTL_ENDPOINTS"].split(",")]


def call(path: str, **request: Any) -> Optional[dict[str, Any]]:
    """Returns the response, or None after an error or a timeout. The next call then asks another member."""
    connection = http.client.HTTPConnection(endpoints[0], timeout=TIMEOUT_SECONDS)
    try:
        connection.request("POST", "/v3/" + path, json.dumps(request).encode())
        response = connection.getresponse()
        answer = json.load(response)
        # A stream, such as that of a keep-alive, can fail after its status was sent.
        if response.status == http.HTTPStatus.OK and "error" not in answer:
            return dict(answer.get("result", answer))
    except (OSError, ValueError, http.client.HTTPException):
        pass
    finally:
        connection.close()
    endpoints.append(endpoints.pop(0))
    return None


def acquire() -> Optional[str]:
    """Takes the key if it is free, and returns its lease."""
    found = call("kv/range", key=KEY)
    granted = call("lease/grant", TTL=TTL_SECONDS) if found is not None and "kvs" not in found else None
    if granted is None:
        return None
    answer = call("kv/txn", compare=[{"key": KEY, "target": "CREATE", "create_revision": 0}],
                  success=[{"request_put": {"key": KEY, "lease": granted["ID"]}}])
    return str(granted["ID"]) if answer is not None and answer.get("succeeded") else None


def renew(lease: str) -> Optional[bool]:
    """Returns whether the lease still exists, or None without a response."""
    answer = call("lease/keepalive", ID=lease)
    return None if answer is None else int(answer.get("TTL", 0)) > 0


def main(lead: Callable[[str, float], None]) -> NoReturn:
    """`lead` gets the lease and a time from before its grant, and returns when the worker no longer leads."""
    print("started", flush=True)
    while True:
        asked = time.monotonic()
        lease = acquire()
        if lease is not None:
            lead(lease, asked)
        time.sleep(PAUSE_SECONDS)

"""A cache of a prefix that a watch keeps up to date, over the JSON API of etcd.

It checks itself: it writes a key, reads events up to that write, and compares its content with that of etcd.
cache.py and corrected.py differ in the revision from which they watch again after an error.
"""
import base64
import http.client
import itertools
import json
import os
import time
from typing import Any, Callable

TIMEOUT_SECONDS = 1
PAUSE_SECONDS = 0.5
KEYS = 20


def encode(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


PREFIX = {"key": encode("cache/"), "range_end": encode("cache0")}


def post(endpoint: str, path: str, **request: Any) -> http.client.HTTPResponse:
    connection = http.client.HTTPConnection(endpoint.removeprefix("http://"), timeout=TIMEOUT_SECONDS)
    connection.request("POST", "/v3/" + path, json.dumps(request).encode())
    response = connection.getresponse()
    if response.status != http.HTTPStatus.OK:
        raise ConnectionError(f"status {response.status}")
    return response


def read(endpoint: str, revision: int) -> tuple[dict[str, str], int]:
    """Returns the keys at a revision (0: the newest), and the newest revision."""
    answer = json.load(post(endpoint, "kv/range", revision=revision, **PREFIX))
    return {kv["key"]: kv["value"] for kv in answer.get("kvs", [])}, int(answer["header"]["revision"])


class Cache:
    def __init__(self) -> None:
        self.values: dict[str, str] = {}
        self.revision = 0
        self.writes = 0

    def receive(self, watch: http.client.HTTPResponse) -> None:
        message = json.loads(watch.readline())
        if "result" not in message or message["result"].get("canceled"):
            if "compact_revision" in message.get("result", {}):
                self.revision = 0  # the missing events are gone, so all keys have to be read again
            raise ConnectionError("the watch has ended")
        for event in message["result"].get("events", []):
            self.values[event["kv"]["key"]] = event["kv"]["value"]
            self.revision = int(event["kv"]["mod_revision"])

    def check(self, endpoint: str, watch: http.client.HTTPResponse) -> None:
        self.writes += 1
        key = f"cache/{os.environ['QUORATE_INSTANCE']}/{self.writes % KEYS}"
        written = json.load(post(endpoint, "kv/put", key=encode(key), value=encode(str(self.writes))))
        if int(written["header"]["revision"]) <= self.revision:
            self.revision = 0
            raise ConnectionError("the cluster was restored from a backup")
        while self.revision < int(written["header"]["revision"]):
            self.receive(watch)
        wrong = len(read(endpoint, self.revision)[0].items() - self.values.items())
        print(f"STALE in {wrong} of its keys" if wrong else "in sync", "at revision", self.revision, flush=True)

    def follow(self, endpoint: str, start_revision: int, greeting: str) -> None:
        with post(endpoint, "watch", create_request={"start_revision": start_revision, **PREFIX}) as watch:
            self.receive(watch)
            print(greeting, endpoint, flush=True)
            while True:
                self.check(endpoint, watch)
                time.sleep(PAUSE_SECONDS)


def main(resume_from: Callable[[int], int]) -> None:
    """`resume_from` gets the revision of the cache, and returns the start of the next watch."""
    cache = Cache()
    for endpoint in itertools.cycle(os.environ["ETCDCTL_ENDPOINTS"].split(",")):
        try:
            if cache.revision == 0:
                cache.values, cache.revision = read(endpoint, 0)
                cache.follow(endpoint, cache.revision + 1, "connected to")
            else:
                cache.follow(endpoint, resume_from(cache.revision), "resumed at")
        except (OSError, ValueError, http.client.HTTPException) as error:
            print(f"lost {endpoint}: {error}", flush=True)
            time.sleep(PAUSE_SECONDS)

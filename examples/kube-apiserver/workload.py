#!/usr/bin/env python3
"""Starts kube-apiserver, and writes, lists and watches objects through it: workload.py KUBE-APISERVER [FLAG]...

It runs as an application of Quorate, which checks etcd's responses to kube-apiserver. Its own output only shows that
the work got done: a line for each round in which every operation has succeeded for every resource."""
import http.client
import itertools
import json
import os
import random
import secrets
import ssl
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

Json = dict[str, Any]

PORT = 6443
NAMESPACE = "/api/v1/namespaces/default"
TOKEN = secrets.token_hex(16)
DIRECTORY = os.environ["QUORATE_DIR"]
KEY, CERTIFICATE, TOKENS = (f"{DIRECTORY}/{name}" for name in ("key.pem", "certificate.pem", "tokens.csv"))
NAMES = [f"object-{number}" for number in range(5)]  # few, so that the writers conflict
WRITERS_PER_RESOURCE = 2
PAGE_SIZE = 2
MEAN_PAUSE_SECONDS = 0.2
TIMEOUT_SECONDS = 3

FLAGS = [
    f"--etcd-servers={os.environ['ETCDCTL_ENDPOINTS']}",
    f"--advertise-address={os.environ['QUORATE_HOST']}",
    "--bind-address=127.0.0.1",
    f"--secure-port={PORT}",
    f"--tls-cert-file={CERTIFICATE}",
    f"--tls-private-key-file={KEY}",
    f"--token-auth-file={TOKENS}",
    f"--service-account-key-file={CERTIFICATE}",
    f"--service-account-signing-key-file={KEY}",
    "--service-account-issuer=https://test",
    "--service-cluster-ip-range=10.96.0.0/24",
    "--disable-admission-plugins=ServiceAccount",  # no controller creates the default account of a pod
    "--watch-cache-sizes=configmaps#0",
    # These make compactions and expired leases happen within a short run.
    "--etcd-compaction-interval=2s",
    "--event-ttl=2s",
    "--lease-reuse-duration-seconds=1",
]
TLS_FLAGS = {"ETCDCTL_CACERT": "--etcd-cafile", "ETCDCTL_CERT": "--etcd-certfile", "ETCDCTL_KEY": "--etcd-keyfile"}

# The fields of a new object. Pods have a watch cache, while the lists and watches of the others go to etcd. Events
# have leases.
RESOURCES: dict[str, Json] = {
    "pods": {"spec": {"containers": [{"name": "main", "image": "none"}]}},
    "configmaps": {"data": {"setting": "x" * 200}},
    "events": {"involvedObject": {"kind": "Pod", "namespace": "default", "name": NAMES[0]}, "reason": "Started"},
}

# The seeds that share a checkpoint would also share the state of an ordinary generator.
choices = random.SystemRandom()


class Refused(Exception):
    """kube-apiserver has responded with an error."""

    def __init__(self, status: Json):
        super().__init__(status.get("message"))
        self.reason = status.get("reason")


class Progress:
    """Prints a line whenever all of the given achievements have been noted since the last such line."""

    def __init__(self, achievements: set[str]):
        self.all, self.missing = achievements, set(achievements)
        self.rounds = itertools.count(1)
        self.seen: set[str] = set()
        self.lock = threading.Lock()

    def note(self, achievement: str) -> None:
        with self.lock:
            if achievement not in self.seen:
                self.seen.add(achievement)
                sys.stdout.write(f"first {achievement}\n")
            self.missing.discard(achievement)
            if not self.missing:
                self.missing = set(self.all)
                sys.stdout.write(f"round {next(self.rounds)} is complete\n")


progress = Progress({f"{operation} of {resource}" for resource in RESOURCES
                     for operation in ("create", "update", "patch", "delete", "list", "watch")})


@dataclass
class Client:
    """One connection to kube-apiserver, for the objects of one resource."""

    resource: str
    connection: http.client.HTTPSConnection

    def send(self, method: str, suffix: str, body: Json | None = None) -> http.client.HTTPResponse:
        content_type = "application/merge-patch+json" if method == "PATCH" else "application/json"
        data = None if body is None else json.dumps(body).encode()
        self.connection.request(method, f"{NAMESPACE}/{self.resource}{suffix}", data,
                                {"Authorization": f"Bearer {TOKEN}", "Content-Type": content_type})
        response = self.connection.getresponse()
        if response.status >= 300:
            raise Refused(json.load(response))
        return response

    def call(self, method: str, suffix: str, body: Json | None = None) -> Json:
        result: Json = json.load(self.send(method, suffix, body))
        return result

    def note(self, what: str) -> None:
        progress.note(f"{what} of {self.resource}")

    def repeat(self, work: Callable[["Client"], None]) -> None:
        """Never returns. Errors are expected, because etcd is often unavailable."""
        while True:
            pause()
            try:
                work(self)
            except Refused as error:
                self.note(f"error {error.reason}")
            except (OSError, http.client.HTTPException):
                self.connection.close()


def pause() -> None:
    time.sleep(choices.expovariate(1 / MEAN_PAUSE_SECONDS))


def change(client: Client) -> None:
    """Creates, updates, patches or deletes a random object."""
    name = choices.choice(NAMES)
    labels = {"version": str(choices.getrandbits(32))}
    try:
        current = client.call("GET", f"/{name}")
    except Refused as error:
        if error.reason != "NotFound":
            raise
        client.call("POST", "", {"metadata": {"name": name, "labels": labels}, **RESOURCES[client.resource]})
        client.note("create")
        return
    operation = choices.choice(["update", "patch", "delete"])
    if operation == "update":
        pause()  # another writer may get ahead, which is a conflict
        current["metadata"]["labels"] = labels
        client.call("PUT", f"/{name}", current)
    elif operation == "patch":
        client.call("PATCH", f"/{name}", {"metadata": {"labels": labels}})
    else:
        client.call("DELETE", f"/{name}")
    client.note(operation)


def list_pages(client: Client) -> str:
    """Lists all objects, and returns the list's resource version."""
    page = client.call("GET", f"?limit={PAGE_SIZE}")["metadata"]
    while page.get("continue"):
        pause()  # the next page is read at a revision that is no longer the newest
        page = client.call("GET", f"?limit={PAGE_SIZE}&continue={page['continue']}")["metadata"]
        client.note("next page")
    client.note("list")
    return str(page["resourceVersion"])


def follow(client: Client) -> None:
    """Lists the objects, and watches them from there for a while, as an informer does."""
    version = list_pages(client)
    time.sleep(choices.choice([0, 0, 1, 4]))  # the watch may have to catch up, or be compacted
    seconds = choices.randint(1, TIMEOUT_SECONDS - 1)
    for line in client.send("GET", f"?watch=true&resourceVersion={version}&timeoutSeconds={seconds}"):
        event = json.loads(line)
        client.note(f"error {event['object']['reason']}" if event["type"] == "ERROR" else "watch")


def start_server(command: list[str]) -> subprocess.Popen[bytes]:
    subprocess.run(["openssl", "req", "-config", "/dev/null", "-x509", "-newkey", "ec", "-pkeyopt",
                    "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=kube-apiserver", "-addext",
                    "subjectAltName=IP:127.0.0.1", "-keyout", KEY, "-out", CERTIFICATE], check=True)
    with open(TOKENS, "w", encoding="ascii") as file:
        file.write(f"{TOKEN},admin,admin,system:masters\n")
    tls = [f"{flag}={os.environ[name]}" for name, flag in TLS_FLAGS.items() if os.environ.get(name)]
    return subprocess.Popen([command[0], *FLAGS, *tls, *command[1:]])


def main() -> None:
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    server = start_server(sys.argv[1:])
    context = ssl.create_default_context(cafile=CERTIFICATE)
    for resource in RESOURCES:
        for work in [follow] + [change] * WRITERS_PER_RESOURCE:
            connection = http.client.HTTPSConnection("127.0.0.1", PORT, timeout=TIMEOUT_SECONDS, context=context)
            threading.Thread(target=Client(resource, connection).repeat, args=[work], daemon=True).start()
    sys.exit(f"kube-apiserver has exited with code {server.wait()}")


if __name__ == "__main__":
    main()

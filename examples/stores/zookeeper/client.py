"""`driver client HOST`, over ZooKeeper's wire protocol. A client library would retry by itself."""
import json
import os
import select
import socket
import struct
import sys

ADDRESS = (sys.argv[1], 2181)
CREATE, GET_DATA, SET_DATA = 1, 4, 5
NO_NODE, BAD_VERSION, NODE_EXISTS = -101, -103, -110
ANY_VERSION = -1
SESSION_MS = 10_000


def number(value: int) -> bytes:
    return struct.pack(">i", value)


def text(value: str) -> bytes:
    return number(len(value.encode())) + value.encode()


OPEN_TO_ALL = number(1) + number(31) + text("world") + text("anyone")


class Session:
    def __init__(self) -> None:
        self.socket = socket.create_connection(ADDRESS, timeout=1)
        self.stream = self.socket.makefile("rb")
        self.exchange(struct.pack(">iqiqi16s?", 0, 0, SESSION_MS, 0, 16, b"", False))

    def is_closed(self) -> bool:
        """A server closes all connections at each election. Otherwise it sends only responses."""
        return bool(select.select([self.socket], [], [], 0)[0])

    def exchange(self, message: bytes) -> bytes:
        self.socket.sendall(number(len(message)) + message)
        return self.receive(int.from_bytes(self.receive(4), "big"))

    def receive(self, size: int) -> bytes:
        data = self.stream.read(size)
        if len(data) < size:
            raise OSError("the server has closed the connection")
        return data

    def call(self, op: int, body: bytes, *refusals: int) -> bytes | None:
        """Returns the body of the response, or None after one of the expected refusals."""
        response = self.exchange(number(1) + number(op) + body)
        _, _, error = struct.unpack_from(">iqi", response)
        if error and error not in refusals:
            raise OSError(f"ZooKeeper's error {error}")
        return None if error else response[16:]

    def create(self, path: str, value: str) -> bool:
        return self.call(CREATE, text(path) + text(value) + OPEN_TO_ALL + number(0), NODE_EXISTS) is not None

    def update(self, path: str, value: str, version: int = ANY_VERSION) -> bool:
        return self.call(SET_DATA, text(path) + text(value) + number(version), NO_NODE, BAD_VERSION) is not None

    def read(self, path: str) -> tuple[str | None, int]:
        """Returns a value and its version. ZooKeeper's reads are linearizable only after a write."""
        self.update("/", "")
        node = self.call(GET_DATA, text(path) + b"\0", NO_NODE)
        if node is None:
            return None, ANY_VERSION
        _, value, version = struct.unpack_from(f">i{int.from_bytes(node[:4], 'big')}s32xi", node)
        return value.decode(), version

    def execute(self, request: dict[str, str]) -> dict[str, object]:
        path = "/" + request["key"].replace("/", "_")
        if request["op"] == "get":
            return {"value": self.read(path)[0]}
        new = request["value"]
        if request["op"] == "put":
            # Each step runs only if the one before it was refused.
            if self.update(path, new) or self.create(path, new) or self.update(path, new):
                return {}
            raise OSError("the node has disappeared")
        old, version = self.read(path)
        if old != request["expected"]:
            return {"swapped": False}
        return {"swapped": self.create(path, new) if old is None else self.update(path, new, version)}


def status() -> dict[str, object]:
    """A server without a quorum shows no mode. Only a leader's zxid tells its epoch, so there is no term."""
    with socket.create_connection(ADDRESS, timeout=1) as server:
        server.sendall(b"srvr")
        facts = dict(line.strip().split(": ", 1) for line in server.makefile() if ": " in line)
    if "Mode" not in facts:
        return {"role": "candidate"}
    return {"role": "follower" if facts["Mode"] == "follower" else "leader", "applied": int(facts["Zxid"], 16)}


session: Session | None = None
response: dict[str, object]
for request in map(json.loads, sys.stdin):
    if session and session.is_closed():
        session = None
    try:
        if request["op"] == "status":
            response = {"result": "ok", **status()}
        else:
            session = session or Session()
            response = {"result": "ok", **session.execute(request)}
            # ZooKeeper does not fsync its first snapshot, and cannot start after a power failure has lost it.
            # That would end most runs, so the disks are flushed once before the faults, unless FLUSH=no.
            if request["key"].startswith("quorate-trial") and os.environ.get("FLUSH") != "no":
                os.sync()
    except OSError as error:
        response = {"result": "unknown" if session else "failed", "error": str(error)}
        session = None
    print(json.dumps(response), flush=True)

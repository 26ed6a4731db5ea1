#!/usr/bin/env python3
"""Sends the same random requests to quorated and to stock etcd, while watches run, and compares all answers, errors and
events. This file has the allowed differences; docs/server/differences.md has their reasons.

    differential.py SERVER [SEED [REQUESTS]]
"""

import collections
import json
import random
import re
import socket
import sys
import time

import cluster
import hash_kv
import http_api
import lease_times
import random_requests

FLAGS = ["--max-txn-ops", str(random_requests.MAX_TXN_OPS), "--max-request-bytes", str(random_requests.MAX_REQUEST_BYTES),
         "--bcrypt-cost", "4"]
PATIENCE = 10 + cluster.SLACK  # seconds
SHOWN = 10  # number of differences after which the run ends
WATCH_ROUND = 300  # number of requests after which the watches are closed and new ones created
LAST = b"~last"  # key that is written last: its event shows that all earlier events have arrived
LAST_WATCH = "1000"
PROGRESS = "-1"  # the watch of an answer to a progress request
CANDIDATES = ("lock/lock", "election/campaign")  # calls that wait until another client releases the name

# Fields of answers that describe the server, not its data, so they are not compared.
OWN = ("raft_term", "raftTerm", "raftIndex", "raftAppliedIndex", "dbSize", "dbSizeInUse", "token", "hash",
       "storageVersion", "dbSizeQuota", "downgradeInfo")

# etcd serves these requests without a user before 3.4.42. permissions.py checks them for such callers.
NEED_A_USER = ("lease/", "kv/compaction", "maintenance/alarm", "maintenance/transfer-leadership")


class Side(http_api.Side):
    """A member with a connection for requests. In requests, names such as @LEASE@ stand for values that differ between
    the members; `names` has this member's values."""

    def __init__(self, machine, name, flags):
        super().__init__(machine, name, flags)
        self.machine = machine
        self.names = {"LOCK": "", "LEADER": "", **{name: value for value, name in self.mask}}
        self.tokens = {}
        self.leases = lease_times.LeaseTimes(None if machine.server == "etcd" else machine.running[name].pid)
        self.asked = None  # the last request
        self.connect()

    def connect(self):
        self.socket = socket.create_connection(("127.0.0.1", self.port), timeout=20 + PATIENCE)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.file = self.socket.makefile("rb")

    def fill(self, body):
        return re.sub("@([A-Z]+)@", lambda name: self.names.get(name.group(1), "0"), body)

    def login(self, user):
        """Returns the header field with the user's token; none without a user."""
        return [f"Authorization: {self.tokens.get(user, 'none')}"] if user is not None else []

    def send(self, path, body, user):
        body = self.fill(body).encode()
        self.asked = path, body
        fields = self.login(user)
        if path in CANDIDATES and json.loads(body)["lease"] % 2 == 1:
            fields.append("Grpc-Timeout: 1S")  # this candidate waits until its deadline, but must create its key before
        head = [f"POST /v3/{path} HTTP/1.1", "Host: a", f"Content-Length: {len(body)}", *fields, "", ""]
        self.socket.sendall("\r\n".join(head).encode() + body)

    def receive(self):
        head, body, trailers = http_api.read_answer(self.file)
        if not head:
            raise ConnectionError(f"no answer to {self.asked}\n{self.machine.logs(60)}")
        if "Connection: close" in head:
            self.connect()
        return head[0], body, trailers

    def watch(self, requests, user):
        return WatchStream(self, requests, user)

    def learn(self, path, request, body):
        """Stores values from a successful answer that later requests need, such as tokens and IDs."""
        answer = json.loads(body)
        if path == "auth/authenticate":
            self.tokens[json.loads(request)["name"]] = answer["token"]
        elif path == "lease/grant":
            self.name("LEASE", answer["ID"])
        elif path == "lock/lock":
            self.names["LOCK"] = answer["key"]
        elif path == "election/campaign":
            self.names.update(LEADER=answer["leader"]["key"], REV=answer["leader"]["rev"])
        elif path == "cluster/member/add":
            self.name("LEARNER", answer["member"]["ID"])

    def name(self, name, value):
        """Stores an ID under a name. If the cluster has drawn the ID at random, the name also replaces it in
        answers."""
        self.names[name] = value
        self.mask = [entry for entry in self.mask if entry[1] != name]
        if len(value) > 12 and int(value) not in random_requests.LEASES:
            self.mask.append((value, name))


def plain(value):
    """Removes from an answer what differs between any two clusters."""
    if isinstance(value, list):
        return [plain(item) for item in value]
    if isinstance(value, dict):
        value = {name: plain(item) for name, item in value.items() if name not in OWN}
        if "members" in value:  # the members are compared in the order of their IDs
            value["members"].sort(key=lambda member: member["ID"])
        # etcd sorts permissions by their keys only, and Go's sort is not stable for more than 12 of them
        if len(value.get("perm", [])) > 12:
            value["perm"].sort(key=str)
    return value


def same(path, want, got):
    """Whether two answers, (status line, body, trailers), are the same or may differ."""
    if want == got:
        return True
    texts, statuses, trailers = ([answer[i] for answer in (want, got)] for i in (1, 0, 2))
    want, got = (plain(json.loads(text)) for text in texts)
    if all(answer.get("message") == "context deadline exceeded" for answer in (want, got)):
        return True  # the error may come from the method or from the JSON API, which use different codes
    if statuses[0] != statuses[1] or trailers[0] != trailers[1]:
        return False
    if path == "lease/timetolive":  # etcd 3.4 sends the keys in any order
        for answer in (want, got):
            answer.get("keys", []).sort()
    return want == got


class WatchStream:
    """A stream of watches over the JSON API."""

    def __init__(self, side, requests, user):
        self.side = side
        self.have = b""
        body = "".join(map(json.dumps, requests)).encode()
        self.socket = socket.create_connection(("127.0.0.1", side.port), timeout=PATIENCE)
        head = ["POST /v3/watch HTTP/1.0", "Host: a", f"Content-Length: {len(body)}", *side.login(user), "", ""]
        self.socket.sendall("\r\n".join(head).encode() + body)

    def close(self):
        self.socket.close()

    def read(self, seconds):
        """Returns the watch responses that arrive within `seconds`, as text."""
        self.socket.settimeout(seconds)
        try:
            data = self.socket.recv(1 << 20)
        except TimeoutError:
            return []
        if not data:
            raise ConnectionError("a stream of watches was closed")
        *lines, self.have = (self.have + data).split(b"\n")
        return [line.decode() for line in lines if line.startswith(b"{")]


class Watches:
    """Watches on one stream of each cluster."""

    def __init__(self, sides, requests, user):
        self.requests = requests
        self.streams = [(side, side.watch(requests, user), collections.defaultdict(list)) for side in sides]

    def close(self):
        for _, stream, _ in self.streams:
            stream.close()

    def read(self, seconds):
        """Reads the watch responses that arrive within `seconds`."""
        for side, stream, seen in self.streams:
            for text in stream.read(seconds):
                self.take(seen, json.loads(side.masked(text)))

    @staticmethod
    def take(seen, answer):
        answer = answer.get("result", answer)
        watch = seen[answer.get("watch_id", "0")]
        events = answer.pop("events", [])
        watch += events
        if "created" in answer or "canceled" in answer or "error" in answer:
            watch.append(plain(answer))
        elif answer.get("watch_id") == PROGRESS and not events:  # a watch may have this ID, too
            seen["progress"].append(answer["header"]["revision"])

    def wait(self, good):
        """Reads until good(what etcd has sent, what quorated has sent). Returns false after PATIENCE."""
        limit = time.monotonic() + PATIENCE
        want, got = (seen for *_, seen in self.streams)
        while not good(want, got):
            if time.monotonic() > limit:
                return False
            self.read(0.01)
        return True

    def differences(self, revision):
        """Waits until both clusters have sent the event of LAST at this revision, and the same other events. Returns the
        watches that differ."""
        def arrived(seen):
            return bool(seen[LAST_WATCH]) and seen[LAST_WATCH][-1].get("kv", {}).get("mod_revision") == revision

        want, got = (seen for *_, seen in self.streams)
        differ = []
        if not self.wait(lambda want, got: arrived(want) and arrived(got) and want == got):
            differ = [(watch, want[watch], got[watch]) for watch in sorted({*want, *got}) if want[watch] != got[watch]]
        want.clear()
        got.clear()
        return differ


class Run:
    """Sends the same requests to two clusters, and compares the answers."""

    def __init__(self, sides, seed):
        self.sides = sides
        self.generator = random_requests.Generator(random.Random(seed))
        self.watches = None
        self.outcomes = collections.Counter()  # (path, error): number of answers
        self.last_error = None  # error of the last request; None: it succeeded
        self.sent = self.differ = 0

    def report(self, what, want, got):
        self.differ += 1
        print(f"{self.sent}: {what}\n  etcd:     {str(want)[:1500]}\n  quorated: {str(got)[:1500]}", flush=True)
        if self.differ == SHOWN:
            raise SystemExit("too many differences")

    def ask(self, path, body, user=None):
        """Sends a request to both clusters. Returns etcd's answer; None: it was an error."""
        for side in self.sides:
            side.leases.ask()
            side.send(path, body, user)
        answers = []
        for side in self.sides:
            status, text, trailers = side.receive()
            if " 200 " in status:
                text = side.leases.checked(path, text)
                side.learn(path, body, text)
            answers.append((status, text, trailers))
        want, got = ((status, side.masked(text), trailers) for side, (status, text, trailers) in zip(self.sides, answers))
        self.sent += 1
        self.last_error = None if " 200 " in want[0] else json.loads(want[1])["message"]
        self.outcomes[path, self.last_error or "OK"] += 1
        if not same(path, want, got):
            self.report(f"{path} {body[:2000]} as {user}", want, got)
        if any(path in CANDIDATES and "deadline exceeded" in text for _, text, _ in answers):
            self.wait_for_one_candidate()
        return json.loads(answers[0][1]) if " 200 " in want[0] else None

    def wait_for_one_candidate(self):
        """Waits until each cluster has deleted the key of a candidate whose call has timed out."""
        keys = {"key": random_requests.encode(b"l"), "range_end": random_requests.encode(b"n"), "count_only": True}
        limit = time.monotonic() + PATIENCE
        for side in self.sides:
            count = None
            while count != "1" and time.monotonic() < limit:
                side.send("kv/range", json.dumps(keys), "root" if self.generator.secured else None)
                count = json.loads(side.receive()[1]).get("count")

    def settle(self):
        """Compares the events that the watches have received since the last time."""
        if self.watches is not None:
            user = "root" if self.generator.secured else None
            answer = self.ask("kv/put", json.dumps({"key": random_requests.encode(LAST)}), user)
            for watch, want, got in self.watches.differences(answer["header"]["revision"]) if answer else ():
                self.report(f"watch {watch} of {self.watches.requests}", want, got)

    def watch_anew(self):
        self.settle()
        if self.watches is not None:
            self.watches.close()
        last = {"create_request": {"key": random_requests.encode(LAST), "watch_id": LAST_WATCH}}
        requests = [*self.generator.watches(), last]
        # etcd 3.4.23 reports progress before the start of a watch, which later versions have corrected.
        if all(r.get("create_request", {}).get("start_revision", 0) <= self.generator.revision for r in requests):
            requests.append({"progress_request": {}})
        self.watches = Watches(self.sides, requests, "root" if self.generator.secured else None)
        self.watches.wait(lambda want, got: want[LAST_WATCH] and got[LAST_WATCH])
        # etcd sends events from before the creation of a watch with a delay. A compaction in that time would cancel the
        # watch.
        while "\netcd_debugging_mvcc_slow_watcher_total 0\n" not in self.sides[0].ask("GET", "/metrics", "")[1]:
            self.watches.read(0.01)
        self.settle()

    def is_logged_in(self, user):
        served = self.ask("kv/range", '{"key": "YQ=="}', user) is not None
        return served or self.last_error == "etcdserver: permission denied"

    def step(self):
        generator = self.generator
        for path, body, user in generator.next():
            if generator.secured and path.startswith(NEED_A_USER) and not self.is_logged_in(user):
                continue
            if path in ("kv/compaction", "auth/enable", "auth/disable", "maintenance/alarm"):
                self.settle()  # waits for all events, because this request can end watches that are behind
            answer = self.ask(path, body, user)
            if answer is None:
                if self.last_error == "etcdserver: invalid auth token" and generator.maybe(0.5):
                    self.ask("auth/authenticate", json.dumps({"name": user, "password": "p"}))
                continue
            generator.revision = int(answer.get("header", {}).get("revision", generator.revision))
            if path == "kv/compaction":
                generator.compacted = json.loads(body)["revision"]
            elif path in ("auth/enable", "auth/disable"):
                generator.secured = path == "auth/enable"

    def restore(self):
        """Restores a snapshot of quorated for stock etcd, and compares the hashes of both."""
        theirs, ours = self.sides
        for command in (f"--endpoints=127.0.0.1:{ours.port} snapshot save {theirs.machine.directory}/ours.db",
                        "snapshot restore ours.db --name m0 --data-dir copy.etcd --initial-cluster m0=http://127.0.0.1:1 "
                        "--initial-advertise-peer-urls http://127.0.0.1:1"):
            _, err, status, _ = theirs.machine.shell("etcdctl " + command)
            if status != 0:
                self.report(command, "a snapshot that it can restore", err)
                return
        copy = http_api.Side(theirs.machine, "copy", FLAGS)
        want, got = (hash_kv.hash_at(theirs.machine, side.port, 0) for side in (ours, copy))
        if want != got:
            self.report("HashKV of the restored snapshot", got, want)

    def go(self, count):
        next_round = 0
        while self.sent < count:
            if self.sent >= next_round:
                self.watch_anew()
                next_round = self.sent + WATCH_ROUND
            self.step()
        self.settle()
        if self.generator.secured:
            self.ask("auth/disable", "{}", "root")
        for revision in (0, (self.generator.compacted + self.generator.revision) // 2):
            want, got = (hash_kv.hash_at(side.machine, side.port, revision) for side in self.sides)
            if want != got:
                self.report(f"HashKV at {revision}", want, got)
        self.restore()


def main(side=Side):
    seed = int(sys.argv[2]) if len(sys.argv) > 2 else 1
    count = int(sys.argv[3]) if len(sys.argv) > 3 else 3000
    with cluster.Cluster("etcd") as theirs, cluster.Cluster(sys.argv[1], on_disk=False) as ours:
        # Debian's etcd is older than the rules of --auth-strict, which permissions.py tests.
        run = Run([side(theirs, "m0", FLAGS), side(ours, "m0", [*FLAGS, "--auth-strict=false"])], seed)
        run.go(count)
        ours.kill("m0", 15)
        broken = ours.broken_promises()
    for (path, outcome), answers in sorted(run.outcomes.items()):
        print(f"{answers:8} {path}: {outcome}")
    print(f"{run.sent} requests of seed {seed} compared, {run.differ} differ", *broken, sep="\n")
    sys.exit(1 if run.differ or broken else 0)


if __name__ == "__main__":
    main()

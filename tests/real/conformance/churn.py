#!/usr/bin/env python3
"""Random membership changes on a cluster of processes: the counterpart of scenarios/nightly.yaml, which does the same in
the simulator.

    churn.py SERVER CLIENT [OPERATIONS]

The cluster begins with three members and has two to seven afterwards. Random operations add members (also as
learners), promote, remove and update them. At the same time processes are killed, stopped, started late or lose
their data, and clients write keys. Only changes that succeeded count as operations; refused ones are counted
separately. At the end all members are started. They must have the same member list and the same keys, including
every acknowledged put. There are 20 operations, 40 with QUORATE_ALL, or 200 with QUORATE_FULL. QUORATE_SEED repeats
the choice of operations, but not their exact times.
"""

import base64
import collections
import json
import os
import random
import shutil
import sys
import threading
import time

import cluster

SHARE, FULL = 40 if "QUORATE_ALL" in os.environ else 20, 200
PLACES = 7
WRITERS = 2
CHANGES = ("add", "learner", "promote", "remove", "update")
# How often each operation is drawn. The first line changes the membership, the second one disturbs processes.
WEIGHTS = {"add": 16, "learner": 12, "promote": 24, "remove": 20, "update": 14,
           "kill": 9, "restart": 4, "down": 4, "wipe": 4, "move": 3}
PATIENCE = 10  # seconds during which an operator repeats a refused command
LIMIT = 60  # time limit for each single step, in seconds; a busy machine needs a few


class Place:
    """A machine for a member. It keeps its ports when one member is replaced by another."""

    def __init__(self, number, client, peers):
        self.name = f"n{number}"
        self.client = f"127.0.0.1:{client}"
        # Peer URLs of the member; `member update` switches between them.
        self.peers = [f"http://127.0.0.1:{port}" for port in peers]
        self.first = number < 3
        self.wanted = False  # True: the process has to run, so tend() starts it again if it has ended
        # ID of the member whose data was deleted here, and which therefore must not start; None: there is none.
        self.wiped = None
        self.start_at = None  # number of the turn at which a stopped or late member is started


class Churn:
    def __init__(self, machine, client, rng):
        ports = cluster.free_ports(3 * PLACES)
        self.machine = machine
        self.client = os.path.abspath(client)
        self.rng = rng
        self.places = [Place(i, ports[3 * i], ports[3 * i + 1:3 * i + 3]) for i in range(PLACES)]
        self.members = {}  # member ID -> entry of the member list
        self.told_removed = set()
        self.sums = collections.Counter()
        self.refusals = collections.Counter()
        self.refused = ""
        self.done = 0
        self.turn = 0
        self.story = []
        self.waits = False  # True while the operator only waits for the links of the members to age

    # State of the cluster

    def ctl(self, places, command, limit=3):
        endpoints = ",".join(p.client for p in places)
        return self.machine.shell(f"{self.client} --endpoints={endpoints} --command-timeout={limit}s {command}")[:3]

    def up(self):
        return [p for p in self.places if p.name in self.machine.running]

    def await_that(self, what, step):
        """Calls step() until it returns a value other than None. Each call takes some time itself or is followed by a
        pause of 0.1 s."""
        end = time.monotonic() + LIMIT
        while True:
            result = step()
            if result is not None:
                return result
            if time.monotonic() > end:
                raise AssertionError(f"{what}: not within {LIMIT} s")
            time.sleep(0.1)

    def look(self):
        """Reads the member list from a member that has just applied an entry, so that the list has all earlier
        changes."""
        def step():
            self.tend()
            place = self.rng.choice(self.voters_up() or self.up())
            if self.ctl([place], "put churn/look x")[2] != 0:
                return None
            out, _, status = self.ctl([place], "-w json member list")
            return json.loads(out[0])["members"] if status == 0 else None
        self.members = {m["ID"]: m for m in self.await_that("a put and a list", step)}
        self.expect("members that ended as removed", self.told_removed & set(self.members), set())
        self.told_removed.clear()

    def place_of(self, member_id):
        url = self.members[member_id]["peerURLs"][0]
        return next(p for p in self.places if url in p.peers)

    def id_of(self, place):
        return next((i for i in self.members if self.place_of(i) is place), None)

    def voters(self):
        return [i for i, m in self.members.items() if not m.get("isLearner")]

    def learners(self):
        return [i for i, m in self.members.items() if m.get("isLearner")]

    def voters_up(self):
        return [self.place_of(i) for i in self.voters() if self.place_of(i) in self.up()]

    def leader(self):
        for place in self.voters_up():
            out, _, status = self.ctl([place], "-w json endpoint status")
            if status == 0:
                return json.loads(out[0])[0]["Status"].get("leader")
        return None

    def keeps_quorum(self, without):
        """True if a quorum of the voters runs without these members, counted by the member list before their
        removal."""
        voters = self.voters()
        stay = sum(1 for i in voters if i not in without and self.place_of(i) in self.up())
        return stay >= len(voters) // 2 + 1

    # Processes

    def data_dir(self, place):
        return os.path.join(self.machine.directory, place.name + ".data")

    def start(self, place):
        joins = not place.first
        members = self.members.values() if self.members else ()
        named = [f"{next(p for p in self.places if m['peerURLs'][0] in p.peers).name}={m['peerURLs'][0]}"
                 for m in members] if joins else [f"{p.name}={p.peers[0]}" for p in self.places[:3]]
        client = f"http://{place.client}"
        place.wanted = True
        place.start_at = None
        self.machine.start(place.name, [
            "--name", place.name, "--data-dir", place.name + ".data", "--listen-peer-urls", ",".join(place.peers),
            "--initial-advertise-peer-urls", self.advertised(place), "--listen-client-urls", client,
            "--advertise-client-urls", client, "--initial-cluster", ",".join(named),
            "--initial-cluster-state", "existing" if joins else "new", "--snapshot-count", "100",
            "--experimental-snapshot-catchup-entries", "20", "--strict-reconfig-check=true"])

    def advertised(self, place):
        member_id = self.id_of(place)
        joined = member_id is not None and not place.first
        return self.members[member_id]["peerURLs"][0] if joined else place.peers[0]

    def stop(self, place, signal):
        place.wanted = False
        status = self.machine.kill(place.name, cluster.SIGNALS[signal])
        joined = "name" in self.members.get(self.id_of(place), {})
        # A removed member, and one that could not join, may have ended by itself before the signal.
        if joined or status not in (0, 1):
            self.expect(f"the status of {place.name} after SIG{signal}", status, {"KILL": 137, "TERM": 143}[signal])

    def empty(self, place):
        """Deletes the data of a machine. The next member there is a new one and joins the cluster."""
        shutil.rmtree(self.data_dir(place), ignore_errors=True)
        place.first = False
        place.wanted = False
        place.wiped = None
        place.start_at = None

    def tend(self):
        """Starts the members whose planned time has come or that are needed for a quorum, and checks that no member has
        ended by itself."""
        for place in self.up():
            status = self.machine.wait_exit(place.name, 0)
            member_id = self.id_of(place)
            if status is None:
                continue
            place.wanted = False
            if status == 0:
                # Status 0 means that the member noticed its removal. The next member list must not have it.
                self.told_removed.add(member_id)
                place.wanted = True
                continue
            if member_id is not None and "name" in self.members[member_id]:
                raise AssertionError(f"{place.name}, a member, ended by itself with status {status}")
            # The member could not join, because its --initial-cluster differed from the member list: another change
            # came in between.
            self.expect(f"the status of {place.name}, which could not join", status, 1)
            self.sums["joined again"] += 1
            place.start_at = self.turn
        down = [self.place_of(i) for i in self.members if not self.place_of(i).wanted and not self.place_of(i).wiped]
        for place in down:
            if self.turn >= (place.start_at or 0) or not self.keeps_quorum([]):
                self.start(place)

    @staticmethod
    def expect(what, got, want):
        if got != want:
            raise AssertionError(f"{what}: got {got}, expected {want}")

    # Operations

    def change(self, kind, command, made):
        """Runs one command that changes the member list. Returns True if the list has changed. An acknowledged change
        must be in the list."""
        through = self.up() if self.rng.random() < 0.6 else [self.rng.choice(self.up())]
        _, err, status = self.ctl(through, command, 5)
        self.look()
        is_made = made()
        self.story.append(f"{self.turn}: {command}: {status} {' '.join(err)}")
        if status == 0 and not is_made:
            raise AssertionError(f"{command}: acknowledged, but not in the member list: {self.members}")
        if is_made:
            self.sums[kind] += 1
            self.done += 1
        else:
            self.refusals[err[-1].removeprefix("Error: ") if err else str(status)] += 1
        self.refused = "" if is_made or not err else err[-1]
        return is_made

    def healthy_soon(self):
        """True if the last change was refused only because the links of the members are still new, while all
        members run."""
        return "unhealthy cluster" in self.refused and all(self.place_of(i) in self.up() for i in self.members)

    def do_add(self, kind="add"):
        free = [p for p in self.places if self.id_of(p) is None and p not in self.up()]
        if not free or len(self.members) >= PLACES:
            return
        place = self.rng.choice(free)
        late = self.rng.choice([0, 0, 0, 2, 6])
        url = self.rng.choice(place.peers)
        again = os.path.exists(os.path.join(self.machine.directory, place.name + ".log"))
        self.empty(place)
        flag = " --learner" if kind == "learner" else ""
        place.start_at = self.turn + late
        command = f"member add {place.name} --peer-urls={url}{flag}"
        # A member can be added only when all others were connected for 5 s. So a refused command is usually repeated
        # until then.
        end = time.monotonic() + (PATIENCE if self.rng.random() < 0.7 else 0)
        made = self.change(kind, command, lambda: self.id_of(place))
        while not made and self.healthy_soon() and time.monotonic() < end:
            self.waits = True
            time.sleep(0.5)
            self.waits = False
            made = self.change(kind, command, lambda: self.id_of(place))
        if made:
            self.sums["added again"] += again
            self.sums["started late"] += late > 0

    def do_learner(self):
        if self.learners() and self.rng.random() < 0.7:
            self.do_promote()
        else:
            self.do_add("learner")

    def do_promote(self):
        if self.learners():
            member_id = self.learners()[0]
            self.change("promote", f"member promote {member_id:x}",
                        lambda: member_id in self.members and member_id not in self.learners())

    def do_update(self):
        member_id = self.rng.choice(list(self.members))
        place = self.place_of(member_id)
        # Updates are never refused, so their number is limited. A member that has not joined yet needs the URL of
        # its `member add`.
        if "name" not in self.members[member_id] or self.sums["update"] > self.done * 3 // 10:
            return
        url = next(u for u in place.peers if u not in self.members[member_id]["peerURLs"])
        self.change("update", f"member update {member_id:x} --peer-urls={url}",
                    lambda: url in self.members.get(member_id, {"peerURLs": []})["peerURLs"])

    def do_remove(self):
        wiped = [i for i in self.members if self.place_of(i).wiped]
        down = [i for i in self.members if self.place_of(i) not in self.up()]
        leader = [i for i in (self.leader(),) if i in self.members]
        drawn = self.rng.random()
        chosen = wiped or (down if drawn < 0.3 else leader if drawn < 0.6 else []) or list(self.members)
        member_id = self.rng.choice(chosen)
        if not self.keeps_quorum([member_id]) or (len(self.members) <= 3 and not wiped):
            return
        place = self.place_of(member_id)
        was_up = place in self.up()
        joined = "name" in self.members[member_id]
        if not self.change("remove", f"member remove {member_id:x}", lambda: member_id not in self.members):
            return
        self.sums["removed leader"] += leader == [member_id]
        self.sums["removed while down"] += not was_up
        if place not in self.up() and not was_up and joined and not place.wiped and self.rng.random() < 0.5:
            self.start(place)
            self.sums["returned, and was told"] += 1
        if place in self.up() and joined and not self.has_log(place):
            # The member was killed before it had the leader's snapshot in its log. It knows no peer that could
            # report its removal.
            self.stop(place, "KILL")
            self.sums["removed before it had a log"] += 1
        elif place in self.up():
            status = self.machine.wait_exit(place.name, LIMIT)
            # A member that was still joining ends with status 1, because it is not in the member list.
            if status is None or (joined and status != 0):
                raise AssertionError(f"{place.name} was removed: exit {status}")
        self.empty(place)

    def has_log(self, place):
        """True if the member that was created last on this machine has served clients. Its name is in the member
        list before that."""
        said = self.machine.messages(place.name, 0)
        made = max((i for i, line in enumerate(said) if line == "started with a new log"), default=0)
        return "published; ready to serve client requests" in said[made:]

    def do_kill(self):
        """Kills and restarts one member, sometimes two, or all of them as in a power failure."""
        up = self.up()
        count = min(self.rng.choices([1, 2, len(up)], weights=[7, 2, 1])[0], len(up))
        victims = self.rng.sample(up, count)
        for place in victims:
            self.stop(place, "KILL")
        for place in victims:
            self.start(place)
        self.sums["SIGKILL"] += count

    def do_restart(self):
        place = self.rng.choice(self.up())
        self.stop(place, "TERM")
        self.start(place)
        self.sums["restart"] += 1

    def do_down(self):
        """Stops a member for several operations, so that it has to catch up afterwards."""
        member_id = self.rng.choice(list(self.members))
        place = self.place_of(member_id)
        if place in self.up() and self.keeps_quorum([member_id]):
            self.stop(place, self.rng.choice(["TERM", "KILL"]))
            place.start_at = self.turn + self.rng.randrange(2, 8)
            self.sums["left down"] += 1

    def do_wipe(self):
        """Deletes the data of a member, and with it the record of its votes. The member must not return under its
        old ID."""
        able = [i for i, m in self.members.items() if "name" in m and self.place_of(i) in self.up()]
        if any(p.wiped for p in self.places) or len(self.members) <= 3 or not able:
            return
        member_id = self.rng.choice(able)
        place = self.place_of(member_id)
        if not self.keeps_quorum([member_id]):
            return
        self.stop(place, "KILL")
        shutil.rmtree(self.data_dir(place))
        # With --initial-cluster-state `new` the member only asks the first three members, so one of them must run.
        # With `existing` it asks all members of the list.
        others = [p for p in self.voters_up() if p.first and p is not place]
        place.first = place.first and bool(others)
        self.start(place)
        status = self.machine.wait_exit(place.name, LIMIT)
        self.expect(f"the status of {place.name}, whose data directory was emptied", status, 1)
        said = self.machine.messages(place.name, 0)[-20:]
        if not any("remove it (member remove) and add it again" in line for line in said):
            raise AssertionError(f"{place.name} has an empty disk, but its error does not say what to do: {said}")
        place.wanted = False
        place.wiped = member_id
        self.sums["wiped and refused"] += 1

    def do_move(self):
        voters = [i for i in self.voters() if self.place_of(i) in self.up()]
        status = self.ctl(self.voters_up(), f"move-leader {self.rng.choice(voters):x}")[2]
        self.sums["leader moved"] += status == 0

    def operate(self, operations):
        kinds, weights = list(WEIGHTS), list(WEIGHTS.values())
        last_done, last_at = 0, time.monotonic()
        while self.done < operations:
            self.turn += 1
            self.look()
            wiped = any(p.wiped for p in self.places)
            kind = self.rng.choices(kinds, weights=weights)[0]
            kind = "remove" if wiped and self.rng.random() < 0.5 else kind
            kind = "add" if len(self.members) < 4 and kind == "remove" and not wiped else kind
            self.story.append(f"{self.turn}: {kind} of {len(self.members)}")
            getattr(self, "do_" + kind)()
            if self.done > last_done:
                last_done, last_at = self.done, time.monotonic()
            elif time.monotonic() - last_at > 2 * LIMIT:
                raise AssertionError(f"no membership change succeeds any more; refused: {dict(self.refusals)}")

    # The end

    def heal(self):
        self.turn += 1000
        self.look()
        for member_id in [i for i in self.members if self.place_of(i).wiped]:
            self.await_that("the removal of a wiped member", lambda m=member_id: self.order(f"member remove {m:x}"))
            self.place_of(member_id).wanted = True
            self.look()
        self.look()
        for member_id in self.learners():
            self.await_that("a promotion", lambda m=member_id: self.order(f"member promote {m:x}"))
        self.look()

    def order(self, command):
        self.tend()
        return True if self.ctl(self.voters_up(), command)[2] == 0 else None

    def all_equal(self, acknowledged):
        places = [self.place_of(i) for i in self.members]

        def step():
            self.tend()
            states = []
            for place in places:
                out, _, status = self.ctl([place], "-w json endpoint status")
                if status != 0:
                    return None
                state = json.loads(out[0])[0]["Status"]
                states.append((state["header"]["revision"], state["raftAppliedIndex"], state["raftIndex"]))
            return states if len(set(states)) == 1 else None
        states = self.await_that("the same revision and applied index everywhere", step)
        for what, command in (("keys", "get '' --prefix --consistency=s"), ("list", "member list"),
                              ("hash", "endpoint hashkv")):
            answers = [self.answer(place, command) for place in places]
            for place, answer in zip(places, answers):
                self.expect(f"the {what} of {place.name}, beside {places[0].name}'s", answer, answers[0])
            if what == "keys":
                there = {kv["key"] for kv in answers[0]["kvs"]}
                self.expect("acknowledged keys that are lost", sorted(acknowledged - there), [])
        return states[0]

    def answer(self, place, command):
        out, err, status = self.ctl([place], f"-w json {command}", 20)
        self.expect(f"{command} at {place.name} ({err})", status, 0)
        answer = json.loads(out[0])
        if isinstance(answer, list):
            answer = {"hash": answer[0]["HashKV"]["hash"]}
        answer.pop("header", None)
        return answer


class Load:
    """Clients that write keys of their own through all running members, and record the acknowledged ones."""

    def __init__(self, churn):
        self.churn = churn
        self.keys = [set() for _ in range(WRITERS)]
        self.failed = [collections.Counter() for _ in range(WRITERS)]
        self.ended = [False] * WRITERS
        self.over = threading.Event()
        self.threads = [threading.Thread(target=self.write, args=(w,)) for w in range(WRITERS)]
        for thread in self.threads:
            thread.start()

    def write(self, writer):
        count = 0
        while not self.over.is_set():
            if self.churn.waits:
                self.over.wait(0.1)  # nothing changes meanwhile, so more puts would only cost CPU time
            key = f"load/{writer}/{count:06d}"
            count += 1
            places = [p for p in self.churn.places if p.name in self.churn.machine.running]
            if not places:
                continue
            _, err, status = self.churn.ctl(places, f"put {key} {count}")
            if status == 0:
                self.keys[writer].add(base64.b64encode(key.encode()).decode())
            else:
                self.failed[writer][err[-1].removeprefix("Error: ") if err else str(status)] += 1
        self.ended[writer] = True

    def finish(self):
        self.over.set()
        for thread in self.threads:
            thread.join()
        return set().union(*self.keys)


def run(churn, operations):
    for place in churn.places[:3]:
        churn.start(place)
    churn.look()
    load = Load(churn)
    try:
        churn.operate(operations)
        churn.heal()
    finally:
        acknowledged = load.finish()
    churn.expect("writers that ended without an error", load.ended, [True] * WRITERS)
    revision, applied, _ = churn.all_equal(acknowledged)
    failed = dict(sum(load.failed, collections.Counter()))
    if len(acknowledged) < operations:
        raise AssertionError(f"only {len(acknowledged)} puts were acknowledged: {failed}")
    installed = sum(churn.machine.messages(p.name, 0).count("installed a snapshot") for p in churn.places
                    if churn.machine.log_size(p.name) > 0)
    print(f"{churn.done} operations in {churn.turn - 1000} turns: {dict(churn.sums)}")
    print(f"refused or without an answer: {dict(churn.refusals)}")
    print(f"{len(acknowledged)} puts acknowledged, not {failed}")
    print(f"{installed} snapshots installed; {len(churn.members)} members at revision {revision}, applied {applied}")
    for place in churn.up():
        churn.stop(place, "TERM")
    churn.expect("errors in the logs", churn.machine.broken_promises(), [])


def main():
    server, client, *rest = sys.argv[1:]
    operations = int(rest[0]) if rest else FULL if os.environ.get("QUORATE_FULL") else SHARE
    seed = int(os.environ.get("QUORATE_SEED", random.randrange(1 << 32)))
    print(f"seed {seed}: {operations} operations", flush=True)
    begin = time.monotonic()
    with cluster.Cluster(server) as machine:
        churn = Churn(machine, client, random.Random(seed))
        try:
            run(churn, operations)
        except BaseException:
            print(f"seed {seed}, after {churn.done} operations: {dict(churn.sums)}", *churn.story[-20:], sep="\n")
            print(machine.logs(30, "took a snapshot"), flush=True)
            raise
    print(f"{time.monotonic() - begin:.0f} s")


if __name__ == "__main__":
    main()

"""Draws scenarios as somebody might write them who has read only the manual: commands beside clients and faults.
They expect nothing that a correct cluster could miss."""

import json
import random
import shlex

from commands import Commands

PLAIN = ["put", "get", "get-serializable", "delete", "list", "clear", "txn", "watch", "lock", "lease"]
RANDOM = ["random-" + kind for kind in ("range put delete txn compact watch lease lock election users auth "
                                        "maintenance alarm").split()] + ["kubernetes"]
FLAGS = [{"election-timeout": 500, "heartbeat-interval": 50}, {"election-timeout": 2500}, {"pre-vote": False},
         {"snapshot-count": 20, "experimental-snapshot-catchup-entries": 5}, {"quota-backend-bytes": 30000},
         {"quota-backend-bytes": 8589934592}, {"auto-compaction-retention": "1s"}, {"max-txn-ops": 2},
         {"max-request-bytes": 1000}, {"strict-reconfig-check": False}, {"auth-token-ttl": 1},
         {"experimental-corrupt-check-time": "1s"}, {"experimental-watch-progress-notify-interval": "500ms"}]


class Stranger:
    def __init__(self, seed):
        self.seed = seed
        self.rng = random.Random(seed)
        stem = self.rng.choice(["n", "n", "etcd-", "infra"])
        self.members = [f"{stem}{i + 1}" for i in range(self.rng.choice([1, 2, 3, 3, 3, 3, 4, 5]))]
        self.seconds = self.rng.choice([2, 3, 5, 8])  # in which steps begin
        self.commands = Commands(self.rng, self.members)

    def chance(self, share):
        return self.rng.random() < share

    def time(self):
        return f"{self.rng.randrange(self.seconds * 8) * 100 + self.rng.choice([0, 0, 1, 37])}ms"

    def load(self):
        kinds = self.rng.sample(self.rng.choice([PLAIN, PLAIN, PLAIN + RANDOM]), self.rng.randint(1, 5))
        group = {"rate": self.rng.choice(["5/s", "20/s", "10/s open"])}
        if self.chance(0.8):
            group["mix"] = {kind: self.rng.randint(1, 5) for kind in kinds}
        return {**group, **self.commands.some(clients=[2, 4], keys=[{"count": 2}, {"count": 30, "skew": "zipf 1.1"}],
                                              values=["100B", "10B..2KiB"], session="fresh",
                                              balancer=["pinned", "single"], endpoints=[self.members[:1]])}

    def fault(self, victim):
        pick = self.rng.choice
        who = pick([victim, victim, "leader"])
        faults = [{pick(["stop", "crash", "power-off", "pause"]): pick([who, who, who, "all", "majority"])}] * 5 + [
            {"disk": {"member": who, **pick([{"slow": "10ms..200ms"}, {"stall": True}, {"rate": "100KiB/s"}])}},
            {"clock": {"member": who, "offset": "-1h", "drift": "200ppm"}},
            {"cpu": {"member": who, "slow": "20ms"}}]
        if len(self.members) > 1:
            link = pick([{"loss": "20%"}, {"delay": "5ms..300ms"}, {"hang": True}, {"duplicate": "9%", "reorder": "9%"},
                         {"clients": True, "delay": "200ms"}])
            faults += [{"partition": {"isolate": who}}, {"partition": {"isolate": who}, "keep": "clients"},
                       {"partition": "leader -> others"}, {"link": "all <-> all", **link},
                       {"link": "leader -> others", **link}]
        return {"at": self.time(), **pick(faults), **({"for": pick(["200ms", "1s", "3s"])} if self.chance(0.85) else {})}

    def command(self):
        trigger = self.rng.choice([{"at": self.time()}] * 8 + [{"every": "900ms"}])
        place = self.commands.some(via=[[m] for m in self.members], host=["laptop", self.members[0]])
        return {**trigger, **self.commands.draw(), **place}

    def authentication(self):
        spell = self.commands.spell
        password = self.rng.choice(["secret", "hunter2", "a:b c"])
        steps = [{"ctl": spell("user add", ["root"], {"new-user-password": password})},
                 {"ctl": spell("user add", ["ann:pw"])}, {"ctl": spell("auth enable")}]
        self.commands.login = ("root", password)
        return steps + [{"after": "500ms", "ctl": spell("auth disable")}] * self.chance(0.5)

    def growth(self):
        spell = self.commands.spell
        flags = self.rng.choice([{}, {"learner": True}, {"auto-promote": True}])
        steps = [{"ctl": spell("member add", ["extra"], {"peer-urls": "${extra.peer}", **flags})}]
        steps += [{"start": "extra"}] * self.chance(0.8)
        change = self.rng.choice(["member promote", "member remove", "move-leader"])
        return steps + [{"after": "500ms", "ctl": spell(change, ["${extra.id}"])}] * self.chance(0.6)

    def recovery(self):
        """Returns the steps of a restore from a backup, or of a forced new cluster."""
        name = self.members[0]
        lost = {"expect": {"lost": ">= 0"}}
        if self.chance(0.5):
            return [{"crash": "all"},
                    {"start": {"member": name, "flags": {"force-new-cluster": True}}, **lost}]
        flags = {"name": name, "data-dir": "new", "initial-advertise-peer-urls": f"${{{name}.peer}}",
                 "initial-cluster": f"{name}=${{{name}.peer}}"}
        return [{"ctl": ["snapshot", "save", "r.db"], "via": [name], "host": "vault"},
                {"after": "300ms", "power-off": "all"},
                {"ctl": self.commands.spell("snapshot restore", ["r.db"], flags), "host": "vault"},
                {"start": {"member": name, "dir": "vault", "data": "new"}, **lost}]

    def timeline(self):
        steps = []
        story = self.rng.choices([None, self.authentication, self.growth, self.recovery], [65, 15, 14, 6])[0]
        if story is not None:
            steps = story()
            steps[0] = {"at": f"{self.rng.randrange(1, 15) * 100}ms", **steps[0]}
        steps += [self.command() for _ in range(self.rng.randint(1, 10))]
        faults = 0 if story == self.recovery else min(self.rng.choice([0, 1, 1, 2, 3]), len(self.members))
        steps += [self.fault(victim) for victim in self.rng.sample(self.members, faults)]
        for step in steps:
            step["optional"] = True  # the server may refuse a random command, and a random fault may have no target
            if "ctl" in step and self.chance(0.6) and not any("\n" in word for word in step["ctl"]):
                step["ctl"] = " ".join(word if "${" in word else shlex.quote(word) for word in step["ctl"])
        return steps

    def text(self):
        head = {"version": 2, "scenario": f"stranger-{self.seed}", "members": self.members,
                "flags": {"bcrypt-cost": 4}, "until": f"{self.seconds + 5}s"}  # a command waits for 5 s
        for flags in self.rng.sample(FLAGS, self.rng.choice([0, 0, 1, 2])):
            head["flags"].update(flags)
        if self.chance(0.3):
            head["leader"] = self.rng.choice(self.members)
        if self.chance(0.7):
            head["probe"] = {"put": "500ms", **self.commands.some(get=["200ms", "1s"], get_serializable="300ms")}
        if self.chance(0.7):
            head["load"] = [self.load() for _ in range(self.rng.choice([1, 1, 2]))]
        if self.chance(0.1):
            kind = self.rng.choice(["crash", "pause", "partition", "disk", "commands", "membership"])
            head["nemesis"] = {kind: {"mean-every": "3s"}, "optional": True}
        lines = [f"{key}: {json.dumps(value)}" for key, value in head.items()] + ["timeline:"]
        lines += ["  - " + json.dumps(step, ensure_ascii=False) for step in self.timeline()]
        return "\n".join(lines) + "\n"

"""Measures each fault from the outside: effects.py QUORATE OBSERVER [TEST].

observer.c runs on each machine, and prints what it can reach, write and read. The tables below say what the manual
promises. A case lists only what its fault changes: all else has to stay as it was before the fault.
"""
import collections
import fnmatch
import itertools
import pathlib
import re
import shutil
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import QUORATE, ROOT, BaseCase

OBSERVER = pathlib.Path(sys.argv.pop(1)).resolve()
ADDRESSES = {**{f"n{i}": f"10.0.0.{i}" for i in range(1, 7)}, "c.1": "10.254.255.1", "c.2": "10.254.255.2"}
Line = collections.namedtuple("Line", "time machine subject result")


def outline(head, steps, until):
    return f"version: 2\nscenario: t\nsettle: none\nuntil: {until}s\n{head}\ntimeline:\n" + "".join(
        f"  - {{{step}}}\n" for step in steps)


class Case(BaseCase):
    def setUp(self):
        super().setUp()
        shutil.copy(OBSERVER, self.dir / "observer")
        shutil.copy(QUORATE.with_name("quoratectl"), self.dir)

    def lines(self, scenario, *options):
        """Runs the scenario, and returns what the observers have printed."""
        said = self.quorate("run", self.write("t.yaml", scenario), "--trace", *options, code=None)
        trace, _, self.report = said.partition("\n    time  who")
        self.assertIn("\nverdict: ", self.report, said[-2000:])
        return [Line(float(time), *rest) for time, *rest in
                re.findall(r"^ *(-?[\d.]+) +#\d+ +(\S+) +log +@ (\S+) (.*?)(?:  < .*)?$", trace, re.M)]

    def observe(self, scenario, subjects, machines, voters):
        """Runs the observer as each member, and as each instance of the application `c`."""
        variables = [f"OBSERVE={subjects}", f"VOTERS={voters}", "PEERS=" + ",".join(ADDRESSES[m] for m in machines)]
        options = ["--on", "sim:store=./observer", *(word for v in variables for word in ("--env", v))]
        if "apps:" in scenario:
            options += ["--app", f"c={' '.join(variables)} exec ./observer"]
        return self.lines(scenario, *options)


# Which links a fault hits ---------------------------------------------------------------------------------------------
# n1 leads, and n1 to n4 vote. n5 runs without a vote. When the fault begins, n4 is down and n6 has never run; both
# start during the fault. c.1 and c.2 are clients.

MEMBERS = "n1 n2 n3 n4 n5 n6"
CLIENTS = "c.1 c.2"
MACHINES = f"{MEMBERS} {CLIENTS}"
RUNNING = "n1 n2 n3 n5"


def arrow(senders, receivers):
    return {(a, b) for a in senders.split() for b in receivers.split() if a != b}


def apart(*groups):
    return set().union(*(arrow(a, b) for a, b in itertools.permutations(groups, 2)))


def ring(names):
    names = names.split()
    neighbours = zip(names, names[1:] + names[:1])
    return apart(*names) - set().union(*(apart(a, b) for a, b in neighbours))


SITES = "sites: {east: [n1, n2, c.1], west: [n3, n4, n5, n6, c.2]}"
# The step, the links that it cuts, and the word that its warning has to recommend.
ENDS = [
    ("link: n2 -> n4", arrow("n2", "n4"), None),
    ("link: 'n1, n2 <-> n6'", apart("n1 n2", "n6"), None),
    ("link: members -> members", arrow(MEMBERS, MEMBERS), None),
    ("link: n3 <-> other-members", apart("n3", "n1 n2 n4 n5 n6"), None),
    ("link: 'other-members -> leader, n2'", arrow("n3 n4 n5 n6", "n1 n2"), None),
    ("link: clients -> n2", arrow(CLIENTS, "n2"), None),
    ("link: members -> clients", arrow(MEMBERS, CLIENTS), None),
    ("link: n2 <-> machines", apart("n2", "n1 n3 n4 n5 n6 " + CLIENTS), None),
    ("link: machines -> machines", arrow(MACHINES, MACHINES), None),
    ("link: 'n2, c.1 -> other-machines'", arrow("n2 c.1", "n1 n3 n4 n5 n6 c.2"), None),
    ("link: c.1 <-> members", apart("c.1", MEMBERS), None),
    ("link: leader -> follower", arrow("n1", "n2"), None),
    ("link: leader -> followers", arrow("n1", "n2 n3"), "other-members"),
    ("link: majority -> minority", arrow("n1 n2 n3", "n4"), "other-members"),
    ("link: all -> all", arrow(RUNNING, RUNNING), "members"),
    ("link: n3 <-> others", apart("n3", "n2 n5"), "other-members"),
    ("link: n1 -> n2, clients: true", apart("n1 n2", CLIENTS), "clients"),
    ("link: n2 <-> n2, clients: true", apart("n2", CLIENTS), None),
    ("link: east -> west", arrow("n1 n2 c.1", "n3 n4 n5 n6 c.2"), None),
    ("link: west <-> other-machines", apart("n1 n2 c.1", "n3 n4 n5 n6 c.2"), None),
    ("partition: other-members -> n1", arrow("n2 n3 n4 n5 n6", "n1"), None),
    ("partition: clients <-> leader", apart(CLIENTS, "n1"), None),
    ("partition: {isolate: n4}", apart("n4", "n1 n2 n3 n5 n6 " + CLIENTS), None),
    ("partition: {isolate: [n1, n2]}, keep: clients", apart("n1", "n2", "n3 n4 n5 n6"), None),
    ("partition: {isolate: members}", apart(*MEMBERS.split(), CLIENTS), None),
    ("partition: {isolate: clients}", apart(MEMBERS, "c.1", "c.2"), None),
    ("partition: {isolate: all}", apart(*RUNNING.split(), "n4 n6 " + CLIENTS), "members"),
    ("partition: {isolate: west}", apart("n1 n2 c.1", "n3 n4 n5 n6 c.2"), None),
    ("partition: [[n1, n2], other-members]", apart("n1 n2", "n3 n4 n5 n6 " + CLIENTS), None),
    ("partition: [[n1, clients], members]", apart("n1 " + CLIENTS, "n2 n3 n4 n5 n6"), None),
    ("partition: [[n1, n2, n3, n4, c.1], other-machines]", apart("n1 n2 n3 n4 c.1", "n5 n6 c.2"), None),
    ("partition: [[n1], [n2, n3, n4, n5]], keep: clients", apart("n1", "n2 n3 n4 n5"), "other-members"),
    ("partition: [leader, others], keep: clients", apart("n1", "n2 n3 n5"), "other-members"),
    ("partition: {bridge: n3}", apart("n1", "n2 n5"), "keep: clients"),
    ("partition: {ring: members}", ring(MEMBERS), None),
    ("partition: {ring: all}", ring(RUNNING), "ring: members"),
]


class Ends(Case):
    def named_links(self):
        """Returns the links that the timeline lists below the step, or None."""
        listed = re.search(r"^ {19}hits ((?:.|\n {19})*)", self.report, re.M)
        if listed is None:
            return None
        links = set()
        for part in " ".join(listed[1].replace("clients", CLIENTS).replace(",", "").split()).split("; "):
            senders, way, receivers = re.fullmatch(r"(?:each pair of )?(.*?)(?: (<->|->) (.*))?", part).groups()
            links |= apart(senders, receivers) if way == "<->" else arrow(senders, receivers or senders)
        return {link for link in links if "ctl" not in link}

    def test_each_end_cuts_the_documented_links_and_the_run_says_which(self):
        names = {address: name for name, address in ADDRESSES.items()}
        for step, cut, advice in ENDS:
            with self.subTest(step):
                head = "members: [n1, n2, n3, n4]\nspares: [n5, n6]\napps: {c: {instances: 2}}\n"
                fault = f"at: 1s, for: 1s, {step}" + ", loss: 100%" * step.startswith("link")
                steps = ["at: 0s, start: n5", "at: 900ms, crash: n4, for: 200ms", fault, "at: 1100ms, start: n6"]
                lines = self.observe(outline(head + SITES * ("west" in step), steps, 2.5), "datagrams",
                                     MACHINES.split(), voters=4)

                def silent(machines, start, end):
                    return arrow(machines, machines) - {
                        (names[line.subject.split("/")[1]], line.machine) for line in lines
                        if line.subject.startswith("datagram/") and start <= line.time < end}

                self.assertEqual(silent(MACHINES.replace("n6", ""), 0.3, 0.9), set())
                self.assertEqual(silent(MACHINES, 1.3, 2), cut)
                self.assertEqual(silent(MACHINES, 2, 2.5), set())
                is_literal = re.fullmatch(r"link: '?[n\d, ]+<?-> n\d'?", step)
                self.assertEqual(self.named_links(), None if is_literal else cut)
                caveats = [" ".join(text.split()) for text in re.findall(r"^caveat((?:.|\n {11})*)", self.report, re.M)]
                warnings = [text for text in caveats if re.match(r'line \d+: "[^"]*" (spares|hits) ', text)]
                self.assertEqual(len(warnings), advice is not None, self.report)
                if advice is not None:
                    self.assertRegex(warnings[0], f"write.*`{advice}`")

    def test_name_of_a_load_cuts_off_only_its_clients(self):
        head = ("members: 3\nload: [{name: alice, rate: 20/s, timeout: 200ms}, {name: bob, rate: 20/s, timeout: 200ms}]\n"
                "expect: [{during: 1100ms .. 2800ms, served: {alice: 0%, bob: 100%}}]")
        for step in "partition: {isolate: alice}", "link: alice <-> members, loss: 100%":
            with self.subTest(step):
                self.quorate("run", self.write("t.yaml", outline(head, [f"at: 1s, for: 2s, {step}"], 4)))


# What a fault does ----------------------------------------------------------------------------------------------------
# Each fault begins at 2s, and with FOR it ends at 4s. `during` and `after` map "MACHINE SUBJECT", with wildcards, to
# the only result, to a range of numbers, to a function of all results, or to NOTHING. `once` has what is printed a
# single time after 2s, such as what a process finds when it starts.

FOR = ", for: 2s"
NOTHING = ()
ANY = object()
Effect = collections.namedtuple("Effect", "row step during after once", defaults=({}, {}, {}))
FAST = range(0, 20)
STEADY = range(-2, 3)
HEALTHY = {
    "connections": {"new": "ok", "large": "ok", "second-port": "ok", "old": "ok", "new-ms": FAST, "large-ms": FAST},
    "burst": {"lost-percent": range(0, 1), "twice-percent": range(0, 1), "overtaken-percent": range(0, 1),
              "delay-ms": FAST},
    "disk": {**dict.fromkeys("write sync read read-back open append allocate truncate rename remove sync-dir".split(),
                             "ok"), "sync-ms": FAST},
    "machine": {"wall": STEADY, "monotonic": STEADY, "late": range(0, 2)},
    "names": {"address": "10.0.0.1", "lookup-ms": FAST},
}


def about(number, tolerance):
    return range(number - tolerance, number + tolerance + 1)


def dials(machine, result):
    return {f"{machine} {subject}": result for subject in ("new", "large", "second-port")} | {f"{machine} *-ms": ANY}


CUT = dials("n?", "unreachable") | {"n? old": "silent"}
CLOSED = {"n? old": "closed"}
LINK = "link: n1 -> n2, "
CONNECTIONS = [
    Effect("PARTITION", "partition: n1 -> n2" + FOR, CUT),
    Effect("HEAL", ["partition: n1 <-> n2, as: cut", "at: 4s, heal: cut"], CUT),
    Effect("HEAL", [LINK + "hang: true", "at: 4s, heal: "], CUT),
    Effect("LINK", LINK + "loss: 100%" + FOR, CUT),
    Effect("LINK", LINK + "delay: 100ms" + FOR, {"n? new-ms": about(102, 2), "n? large-ms": range(100, 220)}),
    Effect("LINK", LINK + "rate: 20000B/s" + FOR, {"n1 large-ms": range(400, 470), "n? *-ms": ANY}),
    Effect("LINK", LINK + "reset: true", CLOSED, CLOSED),
    Effect("LINK", LINK + "reset: 100%" + FOR, dials("n?", "closed") | CLOSED, CLOSED),
    Effect("LINK", LINK + "port: 7000" + FOR,
           {"n1 new": "unreachable", "n1 large": "unreachable", "n1 old": "silent", "n1 *-ms": ANY}),
    Effect("LINK", LINK + "larger-than: 1400B" + FOR, {"n1 large": "silent", "n1 large-ms": ANY}),
    Effect("LINK", LINK + "connections: existing" + FOR, {"n? old": "silent"}),
    Effect("LINK", LINK + "port: 7000, reject: true" + FOR,
           {"n1 new": "refused", "n1 large": "refused", "n1 old": "silent"}),
    Effect("LINK", LINK + "port: 7000, reject: reset" + FOR,
           {"n1 new": "refused", "n1 large": "refused", "n1 old": "closed"}, {"n1 old": "closed"}),
]
DATAGRAMS = [
    Effect("LINK", LINK + "loss: 30%" + FOR, {"n2 lost-percent": about(30, 12)}),
    Effect("LINK", LINK + "duplicate: 30%" + FOR, {"n2 twice-percent": about(30, 12)}),
    Effect("LINK", LINK + "reorder: 30%" + FOR, {"n2 overtaken-percent": range(5, 42), "n2 delay-ms": range(0, 26)}),
    Effect("LINK", LINK + "delay: 50ms..55ms" + FOR, {"n2 delay-ms": range(50, 62)}),
]

DOWN = {"n2 *": NOTHING, "n1 old": "closed"} | dials("n1", "refused")
DARK = {"n2 *": NOTHING, "n1 old": "silent"} | dials("n1", "unreachable")
RECONNECTED = {"n1 old": "closed"}
KEPT = {"n2 found/synced": "kept", "n2 found/unsynced": "kept", "n2 found/owner": "10.0.0.2"}
UNSYNCED_LOST = KEPT | {"n2 found/unsynced": "older"}
# These end n2 by 2.7s.
PROCESSES = [
    Effect("CRASH", "crash: n2" + FOR, DOWN, RECONNECTED, KEPT | {"n2 signal": NOTHING}),
    Effect("STOP", "stop: n2" + FOR, DOWN, RECONNECTED, KEPT | {"n2 signal": "term"}),
    Effect("STOP", "restart: {member: n2, down: 2s}", DOWN, RECONNECTED, KEPT | {"n2 signal": "term"}),
    Effect("CRASH", "rolling-restart: {member: n2, by: crash, down: 2s}", DOWN, RECONNECTED, KEPT),
    Effect("POWER_OFF", "power-off: n2" + FOR, DARK, RECONNECTED, UNSYNCED_LOST),
    Effect("POWER_OFF", "power-off: n2, unsynced: random" + FOR, DARK, RECONNECTED, {"n2 found/synced": "kept"}),
    Effect("PAUSE", "pause: n2" + FOR, {"n2 *": NOTHING, "n1 old": "silent"} | dials("n1", "silent"), {},
           {"n2 found/*": NOTHING}),
    Effect("TRAP", "crash: {member: n2, sync: 2, file: synced}" + FOR, DOWN, RECONNECTED,
           {"n2 found/synced": "newer", "n2 rounds-before-end": "1"}),
    Effect("TRAP", "crash: {member: n2, call: 3}" + FOR, DOWN, RECONNECTED, {"n2 found/owner": "10.0.0.2"}),
    Effect("CRASH_AT", "crash: {member: n2, op: rename, nth: 2}" + FOR, DOWN, RECONNECTED,
           KEPT | {"n2 rounds-before-end": "1"}),
    Effect("POWER_OFF_AT", "power-off: {member: n2, op: rename}" + FOR, DARK, RECONNECTED,
           UNSYNCED_LOST | {"n2 rounds-before-end": "0"}),
    Effect("HOLD", "pause: {member: n2, op: rename}" + FOR, {f"n2 {subject}": NOTHING for subject in HEALTHY["disk"]}),
    Effect("START", ["crash: n2", "at: 4s, start: n2"], DOWN, RECONNECTED, KEPT),
    Effect("START", ["crash: n2", "at: 4s, start: {member: n2, dir: empty}"], DOWN, RECONNECTED,
           {"n2 found/synced": "nothing", "n2 found/owner": "nobody"}),
    Effect("DISK", ["disk: {member: n2, wipe: true}", "at: 4s, start: n2"], DOWN, RECONNECTED,
           {"n2 found/synced": "nothing", "n2 found/owner": "nobody"}),
]


def disk(keys, during, once={}):
    return Effect("DISK", f"disk: {{member: n2, {keys}}}" + FOR, {f"n2 {key}": during[key] for key in during}, {}, once)


def disk_at_power_failure(keys, found):
    steps = [f"disk: {{member: n2, {keys}}}, for: 2500ms", "at: 4s, power-off: n2, for: 100ms"]
    return Effect("DISK", steps, {}, {}, {f"n2 found/{key}": found[key] for key in found})


def not_kept(results):
    return "kept" not in results


def fails(op, subjects, more="", error="io-error"):
    return disk(f"fail: {{op: {op}, count: all{more}}}", dict.fromkeys(subjects.split(), error) |
                ({"read-back": NOTHING} if op in ("write", "sync") and op in subjects else {}))


DISKS = [
    fails("write", "write append"),
    fails("write", "append", ", file: scratch, error: no-space", "no-space"),
    fails("sync", "sync"),
    fails("read", "read read-back"),
    *(fails(op, op) for op in ("sync-dir", "allocate", "truncate", "rename", "remove")),
    disk("fail: {op: open, count: all}",
         {"open": "io-error"} | dict.fromkeys("read append allocate truncate rename remove".split(), NOTHING)),
    disk("fail: {op: sync, count: 2}", {}, {"n2 sync": lambda results: results.count("io-error") == 2}),
    disk("rot: {file: fixed, offset: 4096, bytes: 8}", {"read": "corrupt"}),
    disk("flip: {file: fixed, bits: 3}", {"read": "corrupt"}),
    disk("stale: true", {"read-back": "older"}),
    disk("short-reads: true", {"read": "short", "read-back": "short"}),
    disk("full: 30KiB", {"append": "no-space", "allocate": "no-space"}),
    disk("full: 30KiB, copy-on-write: true",
         {"append": "no-space", "allocate": "no-space", "write": "no-space", "read-back": NOTHING}),
    disk("slow: 50ms", {"sync-ms": about(55, 5)}),
    disk("slow: {factor: 50}", {"sync-ms": lambda ms: 20 < max(map(int, ms)) < 200}),
    disk("rate: 80KiB/s", {"sync-ms": about(105, 5)}),
    disk("stall: true", {"*": NOTHING}),
    disk_at_power_failure("lie: true", {"synced": not_kept}),
    disk_at_power_failure("misdirect: {count: all, file: /synced}", {"synced": not_kept}),
    disk_at_power_failure("drop: 100%", {"synced": "kept", "unsynced": "older"}),
    disk_at_power_failure("drop: 0%, names: 0%", {"synced": "kept", "unsynced": "kept", "name": "kept"}),
    disk_at_power_failure("tear: 100%", {"synced": "kept", "unsynced": "torn"}),
    disk_at_power_failure("trash: 100%", {"synced": "kept", "unsynced": "garbage"}),
    disk_at_power_failure("names: 100%", {"synced": "kept", "name": "lost"}),
]

HOUR = about(-3600000, 2)
MACHINE_FAULTS = [
    Effect("CLOCK", "clock: {member: n2, offset: -1h}" + FOR, {"n2 wall": HOUR}),
    Effect("CLOCK", "clock: {member: n2, jump: -1h}", {"n2 wall": HOUR}, {"n2 wall": HOUR}),
    Effect("CLOCK", "clock: {member: n2, forward: 5s}",
           *2 * [{"n2 wall": about(5000, 2), "n2 monotonic": about(5000, 2)}]),
    Effect("CLOCK", "clock: {member: n2, drift: 10000ppm}" + FOR,
           {"n2 wall": range(6, 22), "n2 monotonic": range(6, 22)},
           {"n2 wall": about(20, 2), "n2 monotonic": about(20, 2)}),
    Effect("CPU", "cpu: {member: n2, slow: 20ms}" + FOR, {"n2 late": lambda late: 2 < max(map(int, late)) <= 40,
                                                         "n2 wall": ANY, "n2 monotonic": ANY}),
]
NAMES = [
    Effect("DNS", ["dns: {name.test: 10.0.0.9}", "at: 4s, dns: {name.test: n1}"], {"c.1 address": "10.0.0.9"}),
    Effect("DNS", ["dns: {name.test: none}", "at: 4s, dns: {name.test: n1}"], {"c.1 address": "none"}),
    Effect("DNS", ["dns: {delay: 200ms}", "at: 4s, dns: {delay: 0s}"], {"c.1 lookup-ms": about(203, 3)}),
]
DISCOVERY = [Effect("DISCOVERY", "discovery: down" + FOR, {"c.1 client-port": "refused"})]
REFUSED = {"c.1 n1": "refused"}
CERTIFICATES = [
    Effect("TLS", "expire-certificate: n1" + FOR, REFUSED),
    Effect("TLS", ["trust: {member: n1, authorities: new}", "at: 4s, trust: {member: n1, authorities: old}"], REFUSED),
    Effect("TLS", ["renew-certificate: {member: n1, authority: new}",
                   "at: 4s, renew-certificate: {member: n1, authority: old}"], REFUSED),
]
MESSAGES = [Effect("LINK", LINK + "messages: append, loss: 100%" + FOR, {"c.1 n2": "stale"})]
# n2 has `a` = old at 200ms, and then own; only n1 has newer. n2 returns as a cluster of its own.
ALONE = "at: 4s, start: {member: n2, flags: {force-new-cluster: true}%s}"
COPIES = [
    Effect("START", ["crash: n2", ALONE % ", dir: n1"], {"c.1 a": "none"}, {"c.1 a": "newer"}),
    Effect("SAVE_DIR", ["at: 200ms, save-dir: n2, as: old", "crash: n2", ALONE % ", dir: old"],
           {"c.1 a": "none"}, {"c.1 a": "old"}),
    Effect("DISK", ["disk: {member: n2, clone: n1}", ALONE % ""], {"c.1 a": "none"}, {"c.1 a": "newer"}),
]
WRITES = ["at: 0s, ctl: put a old", "at: 300ms, ctl: put a own", "at: 600ms, partition: {isolate: n2}, keep: clients",
          "at: 700ms, ctl: put a newer, via: n1"]
EFFECTS = (CONNECTIONS + DATAGRAMS + PROCESSES + DISKS + MACHINE_FAULTS + NAMES + DISCOVERY + CERTIFICATES + MESSAGES +
           COPIES)
WINDOWS = {"before": (1, 2), "during": (2.7, 4), "after": (6.2, 7.2)}

# Observers for etcd's API. The first writes to n1, and the second reads what n2 has.
CTL = "./quoratectl --command-timeout 200ms --dial-timeout 200ms"
WRITE = f"ETCDCTL_ENDPOINTS=${{ETCDCTL_ENDPOINTS%%,*}} {CTL} put a $((i += 1)) && echo @ n1 ok || echo @ n1 refused"
READ = f"a=$(ETCDCTL_ENDPOINTS=10.0.0.2:2379 {CTL} get a --consistency s --print-value-only)"


def found(line, written):
    """Compares the rounds that a file has at a start with the last one that was written to it."""
    low, high = map(int, line.result.split())
    if high > written + 1:
        return "garbage"
    return "torn" if low < high else "older" if high < written else "kept" if high == written else "newer"


def interpreted(lines):
    """Replaces readings of clocks by their errors, and contents of files by what has become of them."""
    first, written, rounds = {}, {}, collections.Counter()
    for line in lines:
        key = line.machine, line.subject.split("/")[-1]
        if line.subject in ("wall", "monotonic"):
            error = int(line.result) - round(line.time * 1000)
            line = line._replace(result=str(error - first.setdefault(key, error)))
        elif line.subject.startswith("wrote/"):
            written[key] = int(line.result)
            rounds[key] += line.time >= 2
        elif line.subject.startswith("found/") and key in written and line.result != "nothing":
            if key[1] == "unsynced":
                yield line._replace(subject="rounds-before-end", result=str(rounds[key]))
            line = line._replace(result=found(line, written[key]))
        yield line


def results_within(lines, start, end):
    results = collections.defaultdict(list)
    for line in lines:
        if start <= line.time < end:
            results[f"{line.machine} {line.subject.split('/10.')[0]}"].append(line.result)
    for key in [key for key in results if key.endswith(" datagram")]:
        numbers = [int(result.split()[0]) for result in results[key]]
        inner = range(min(numbers) + 3, max(numbers) - 2)  # without those that a window has cut off
        counts = {"lost": sum(n not in numbers for n in inner), "twice": sum(numbers.count(n) > 1 for n in inner),
                  "overtaken": sum(a > b for a, b in zip(numbers, numbers[1:]))}
        for name, count in counts.items():
            results[key.replace("datagram", f"{name}-percent")] = [100 * count // len(inner)]
        results[key.replace("datagram", "delay-ms")] = [result.split()[1] for result in results[key]]
    return results


def fits(results, expected):
    if expected is ANY or expected is NOTHING:
        return expected is ANY or not results
    if callable(expected):
        return bool(results) and expected(results)
    return bool(results) and all(int(r) in expected if isinstance(expected, range) else r == expected for r in results)


def steps_of(effect):
    steps = [effect.step] if isinstance(effect.step, str) else effect.step
    return [step if step.startswith("at:") else f"at: 2s, {step}" for step in steps]


def compare(case, effects, healthy, head, run):
    for effect in effects:
        with case.subTest(effect.step):
            lines = list(interpreted(run(outline(head, steps_of(effect), 7.2))))
            wrong = []
            for window, changes in (("before", {}), ("during", effect.during), ("after", effect.after)):
                results = results_within(lines, *WINDOWS[window])
                for key, usual in healthy.items():
                    patterns = [key] * (key in changes) + [p for p in changes if fnmatch.fnmatch(key, p)]
                    if not fits(results[key], changes[patterns[0]] if patterns else usual):
                        wrong.append(f"{window}: {key}: {results[key]}")
            results = results_within(lines, 2, 7.2)
            for pattern, expected in effect.once.items():
                seen = [result for key in fnmatch.filter(list(results), pattern) for result in results[key]]
                if not fits(seen, expected):
                    wrong.append(f"once: {pattern}: {seen}")
            case.assertFalse(wrong, "\n" + "\n".join(wrong))


def compare_on_members(case, effects, *subjects, machines="file-system: ext4"):
    healthy = {f"{member} {key}": usual for member in ("n1", "n2") for subject in subjects
               for key, usual in HEALTHY[subject].items()}
    compare(case, effects, healthy, f"members: [n1, n2]\nbudget: none\nmachines: {{{machines}}}",
            lambda scenario: case.observe(scenario, ",".join(subjects), ["n1", "n2"], voters=2))


class Network(Case):
    def test_connections(self):
        compare_on_members(self, CONNECTIONS, "connections")

    def test_datagrams(self):
        compare_on_members(self, DATAGRAMS, "burst", machines="latency: 5ms")


class Machines(Case):
    def test_processes(self):
        compare_on_members(self, PROCESSES, "connections", "disk")

    def test_disks(self):
        compare_on_members(self, DISKS, "disk")

    def test_clocks_and_processors(self):
        compare_on_members(self, MACHINE_FAULTS, "machine")


class Services(Case):
    """A store has none of these faults, so the observer is a client of quorated."""

    def check(self, effects, healthy, head, *options):
        compare(self, effects, {f"c.1 {key}": healthy[key] for key in healthy}, head + "\napps: {c: {exit: any}}",
                lambda scenario: self.lines(scenario, *options))

    def test_dns(self):
        self.check(NAMES, HEALTHY["names"], "members: 1\ndns: {name.test: n1}",
                   "--app", "c=OBSERVE=names exec ./observer")

    def test_discovery(self):
        self.check(DISCOVERY, {"client-port": "ok"}, "members: 1\ndiscovery: 1",
                   "--app", "c=OBSERVE=connections PEERS=10.253.0.1 exec ./observer")

    def test_certificates(self):
        self.check(CERTIFICATES, {"n1": "ok"}, "members: 1\ntls: true", "--on", "sim:quorated",
                   "--app", f"c=while sleep 0.4; do {WRITE}; done")

    def test_raft_messages(self):
        self.check(MESSAGES, {"n1": "ok", "n2": "ok"}, "members: 3\nleader: n1", "--app",
                   f'c=while sleep 0.4; do {WRITE}; sleep 0.05; {READ}; '
                   '[ "$a" = $i ] && echo @ n2 ok || echo @ n2 stale; done')

    def test_copies_of_disks(self):
        self.check([effect._replace(step=WRITES + effect.step) for effect in COPIES], {"a": "own"},
                   "members: 3\nleader: n1", "--app", f"c=while sleep 0.4; do {READ}; echo @ a ${{a:-none}}; done")


def first_column(page, heading):
    """Returns the words in the first column of the first table below the heading."""
    text = (ROOT / "docs/reference" / page).read_text()
    table = re.search(rf"^#+ {heading}\n(?:.|\n)*?((?:^\|.*\n)+)", text, re.M)[1]
    return {word for row in table.splitlines() for word in re.findall(r"`([\w-]+)", row.split("|")[1])}


class Coverage(Case):
    def test_each_row_of_the_table_of_faults_has_a_case(self):
        rows = set(re.findall(r"\[ACTION_(\w+)\] =", (ROOT / "sim/scenario/steps/action_table.c").read_text()))
        # applications/runbook_table.py has what a script sees of RUNBOOK, backups.py of BACKUP, and call_faults.py
        # of CALL.
        self.assertEqual({effect.row for effect in EFFECTS},
                         rows - {"WAIT", "CTL", "CTL_VIA", "EXIT", "RUNBOOK", "BACKUP", "CALL", "UPGRADE"})

    def test_each_key_of_a_fault_has_a_case(self):
        steps = " ".join([step for effect in EFFECTS for step in steps_of(effect)] + [end[0] for end in ENDS])
        link_keys = re.search(r"link_keys\[\] = (.*?)\n};", (ROOT / "sim/scenario/faults/network.c").read_text(), re.S)[1]
        keys = set(re.findall(r'^    {"([\w-]+)"', link_keys, re.M))
        for table in ("partition", "crash", "disk", "clock", "cpu"):
            keys |= first_column("keys.md", table)
        # A probe is a branch of the built-in server, so no other program can reach one.
        self.assertEqual(keys - set(re.findall(r"([\w-]+):", steps)), {"probe"})

    def test_each_selector_has_a_case(self):
        selectors = first_column("scenarios.md", "Members and sites") | first_column("faults.md", "Which links a network fault hits")
        self.assertGreaterEqual(len(selectors), 12)
        # The observer is no load, so the name of a load has a test of its own in Ends.
        self.assertEqual(selectors - set(re.findall(r"[\w-]+", " ".join(end[0] for end in ENDS))), {"load"})


if __name__ == "__main__":
    unittest.main()

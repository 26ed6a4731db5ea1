"""Runs the programs of peers.py under one fault: on Linux, in two network namespaces with nftables, or in the simulator."""
import dataclasses
import itertools
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import threading
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "conformance"))
import namespace

PEERS = [sys.executable, "-S", str(pathlib.Path(__file__).resolve().with_name("peers.py"))]
CALLER, SERVER = "192.0.2.1", "192.0.2.2"
SERVER_MAC = "02:00:00:00:00:02"
PATIENCE = 150  # seconds; more than the longest timeout of TCP
BEGIN = 2  # of the fault in the simulator
NUMBERS = itertools.count()


@dataclasses.dataclass(frozen=True)
class Fault:
    step: str  # in a scenario
    there: str = ""  # the nftables rule for packets that reach the server
    back: str = ""  # and for those that reach the caller
    process: str = ""  # "crash", "power-off" or "pause" of the server


def loss(percent):
    rule = f"numgen random mod 100 le {percent - 1} drop"
    return Fault(f"link: caller <-> server, loss: {percent}%", rule, rule)


PARTITION = Fault("partition: {isolate: caller}", "drop", "drop")
NO_WAY_THERE = Fault("partition: caller -> server", there="drop")
NO_WAY_BACK = Fault("partition: server -> caller", back="drop")
RESET = Fault("link: caller -> server, reset: 100%", there="tcp flags & psh == psh reject with tcp reset")
RATE = Fault("link: caller -> server, rate: 100KiB/s", there="limit rate over 100 kbytes/second drop")
CLOSED_PORT = Fault("link: caller <-> server, port: 7000", "tcp dport 7000 drop", "tcp dport 7000 drop")
PORT_OF_REPLIES = Fault("link: server -> caller, port: 7000", back="tcp dport 7000 drop")
BLACK_HOLE = Fault("link: caller -> server, larger-than: 1400B", there="ip length gt 1400 drop")
FORGOTTEN = Fault("link: caller -> server, connections: existing",
                  there="tcp flags syn ct mark set 1; add rule ip t input ct mark 0 drop")
REJECT = Fault("link: caller -> server, reject: true", there="reject")
REJECT_REPLIES = Fault("link: server -> caller, reject: reset", back="ip protocol tcp reject with tcp reset")
CRASH = Fault("crash: server", process="crash")
POWER_OFF = Fault("power-off: server", "drop", "drop", process="power-off")
PAUSE = Fault("pause: server", process="pause")


@dataclasses.dataclass(frozen=True)
class Trial:
    mode: str  # and options; see peers.py
    fault: Fault
    seconds: float


@dataclasses.dataclass
class Record:
    """What the programs have printed. On Linux it takes time to begin and to end a fault, so each has two times."""
    events: list = dataclasses.field(default_factory=list)  # of (time, name)
    beginning: float = 0
    begun: float = 0
    ending: float = float("inf")
    ended: float = float("inf")

    def times(self, name, start, end=float("inf")):
        return sorted(at for at, what in list(self.events) if what == name and start <= at < end)

    def exchanges(self):
        return len(self.times("got", self.begun, self.ending))

    def errors(self, start, end=float("inf")):
        return {what for at, what in list(self.events) if start <= at < end and what not in ("ready", "send", "got")}


def enter_namespace():
    """Runs this program again in namespaces that end with it."""
    namespace.enter()
    subprocess.run(["mount", "-t", "tmpfs", "none", "/run"], check=True)


class Machines:
    """Two network namespaces with a link between them, and the processes in them."""

    def __init__(self, record):
        self.record = record
        self.changed = threading.Condition()
        self.processes = []
        self.caller, self.server = self.add(), self.add()
        self.run(self.caller, f"ip link add v type veth peer name v address {SERVER_MAC} netns {self.server}")
        self.configure(self.caller, CALLER)
        self.configure(self.server, SERVER)
        # The server is as if behind a router: ARP does not tell the caller that it has no power.
        self.run(self.caller, f"ip neighbour replace {SERVER} lladdr {SERVER_MAC} dev v nud permanent")

    def add(self):
        name = f"machine{next(NUMBERS)}"
        subprocess.run(["ip", "netns", "add", name], check=True)
        self.run(name, "nft 'add table ip t; add chain ip t input { type filter hook input priority 0; }'")
        return name

    @staticmethod
    def run(machine, command):
        subprocess.run(["ip", "netns", "exec", machine, "sh", "-ec", command], check=True)

    def configure(self, machine, address):
        # Without segmentation offload, the rules see each packet.
        self.run(machine, f"ip address add {address}/24 dev v; ip link set v gso_max_segs 1 up")

    def start(self, machine, *words):
        process = subprocess.Popen(["ip", "netns", "exec", machine, *PEERS, *words], stdout=subprocess.PIPE, text=True)
        self.processes.append(process)
        threading.Thread(target=self.read, args=(process.stdout,), daemon=True).start()
        return process

    def read(self, lines):
        with lines:
            for line in lines:
                _, name, at = line.split()
                with self.changed:
                    self.record.events.append((float(at), name))
                    self.changed.notify_all()

    def wait(self, condition, seconds=PATIENCE):
        with self.changed:
            self.changed.wait_for(condition, seconds)

    def start_server(self, machine):
        now = time.monotonic()
        process = self.start(machine, "serve")
        self.wait(lambda: self.record.times("ready", now))
        return process

    def begin(self, fault, server):
        for machine, rule in (self.server, fault.there), (self.caller, fault.back):
            if rule:
                self.run(machine, f"nft 'add rule ip t input {rule}'")
        if fault.process == "pause":
            server.send_signal(signal.SIGSTOP)
        elif fault.process:
            server.kill()
            server.wait()

    def end(self, fault, server):
        if fault.process == "pause":
            server.send_signal(signal.SIGCONT)
        elif fault.process == "crash":
            self.start_server(self.server)
        elif fault.process == "power-off":
            # A new namespace knows none of the old connections.
            old, self.server = self.server, self.add()
            self.start_server(self.server)
            self.run(old, f"ip link set v netns {self.server}")
            self.configure(self.server, SERVER)
        for machine in self.caller, self.server:
            self.run(machine, "nft flush chain ip t input")

    def close(self):
        for process in sorted(self.processes, key=lambda process: "serve" in process.args):  # so the caller sees no reset
            process.kill()
            process.wait()


def on_linux(trial, has_shown_all=lambda record: True, patience=PATIENCE):
    """Keeps the fault for its time, and until `has_shown_all` is true. Then waits for one more exchange."""
    record = Record()
    machines = Machines(record)
    try:
        server = machines.start_server(machines.server)
        mode, *options = trial.mode.split()
        machines.start(machines.caller, "call", mode, SERVER, *options)
        machines.wait(lambda: len(record.times("got", 0)) >= (1 if mode == "idle" else 10))
        record.beginning = time.monotonic()
        machines.begin(trial.fault, server)
        record.begun = time.monotonic()
        # On a busy machine, the caller may meet the fault late.
        machines.wait(lambda: mode == "idle" or record.times("send", record.begun) or max(record.events)[1] == "send")
        time.sleep(trial.seconds)
        machines.wait(lambda: has_shown_all(record))
        record.ending = time.monotonic()
        machines.end(trial.fault, server)
        record.ended = time.monotonic()
        machines.wait(lambda: record.times("got", record.ending), patience)
    finally:
        machines.close()
    return record


def in_simulator(quorate, trial, seed, patience=15):
    mode, *options = trial.mode.split()
    with tempfile.TemporaryDirectory() as directory:
        pathlib.Path(directory, "trial.yaml").write_text(
            "version: 2\nscenario: trial\nmembers: []\napps: {caller: {}, server: {}}\n"
            f"timeline: [{{at: {BEGIN}s, {trial.fault.step}, for: {trial.seconds}s}}]\n"
            f"until: {BEGIN + trial.seconds + patience}s\n")
        program = " ".join(PEERS)
        done = subprocess.run([quorate, "run", "trial.yaml", "--trace", "--seed", str(seed), "--app", f"server={program} serve",
                               "--app", f"caller={program} call {mode} server-1 {' '.join(options)}".strip()],
                              cwd=directory, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise RuntimeError(f"{trial} has exit code {done.returncode}:\n{done.stdout[-2000:]}{done.stderr}")
    events = [(float(at), name) for at, name in re.findall(r"^ *([\d.]+) +#\d+ +\S+ +log +event (\w+)", done.stdout, re.M)]
    return Record(events, BEGIN, BEGIN, BEGIN + trial.seconds, BEGIN + trial.seconds)

"""Starts, watches and kills the servers of a test. They listen on free ports of 127.0.0.1."""

import json
import os
import random
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time

import stock

IS_SIMULATED = "TEST_IN_VIRTUAL_TIME" in os.environ  # set by tests/real/virtual/run
# Seconds by which a busy machine may delay an awaited event. In the simulator, limits hold as they are written.
SLACK = 0 if IS_SIMULATED else 60
# For a cluster whose test is not about elections: a pause of up to 3 s causes none, and breaks no link.
STABLE_LEADER = ["--election-timeout=5000"]


class Ports:
    """Reserves blocks of ports for this process until it ends. A test may start a server minutes after it has
    chosen the port, and tests that run at the same time must not choose the same one. The ports are below the range
    that the system uses for outgoing connections."""

    FIRST, BLOCK, BLOCKS = 12000, 50, 400

    def __init__(self):
        self.locks = []
        self.left = []

    def take_block(self):
        for number in random.sample(range(self.BLOCKS), self.BLOCKS):
            lock = socket.socket(socket.AF_UNIX)
            try:
                lock.bind(f"\0quorate-test-ports-{number}")
            except OSError:
                lock.close()
                continue
            self.locks.append(lock)
            first = self.FIRST + number * self.BLOCK
            self.left = list(range(first, first + self.BLOCK))
            return
        raise RuntimeError("every block of ports is taken by another test")

    def take(self):
        while True:
            if not self.left:
                self.take_block()
            port = self.left.pop()
            with socket.socket() as probe:
                try:
                    probe.bind(("127.0.0.1", port))
                except OSError:
                    continue
            return port


PORTS = Ports()


def free_ports(count):
    return [PORTS.take() for _ in range(count)]


class Cluster:
    def __init__(self, server, on_disk=True, version="3.4.23"):
        """With on_disk=False the data is in memory, for tests that only compare answers and waits: on a disk that
        many tests share, a sync may take seconds. Stock etcd, which is not under test, always has its data in
        memory. quorated reports `version`, by default that of the transcripts; None: its own."""
        self.server = os.path.abspath(server) if "/" in server else server
        in_memory = (server == "etcd" or not on_disk) and os.access("/dev/shm", os.W_OK)
        memory = "/dev/shm" if in_memory else None
        self.directory = tempfile.mkdtemp(prefix="quorate-conformance-", dir=memory)
        self.running = {}
        self.env = {k: v for k, v in os.environ.items() if not k.startswith(("ETCD", "QUORATE"))}
        self.env["ETCDCTL_API"] = "3"
        if version and server != "etcd":
            self.env["ETCD_REPORTED_VERSION"] = version

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for process in self.running.values():
            process.kill()
            process.wait()
        shutil.rmtree(self.directory, ignore_errors=True)

    def allow_for_logins(self):
        """Keeps logins from timing out on a busy machine. A client waits for its login only as long as for a
        connection, 2 s by default, and a password hash of the default cost takes 0.1 s of CPU time."""
        self.env.update(ETCD_BCRYPT_COST="4", ETCDCTL_DIAL_TIMEOUT="30s")

    def start(self, name, args, wrapper=()):
        with open(os.path.join(self.directory, name + ".log"), "ab") as log:
            self.running[name] = subprocess.Popen([*wrapper, self.server, *args], cwd=self.directory, env=self.env,
                                                  stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def start_three(self, flags=()):
        """Starts the members m0, m1 and m2 of a new cluster, and waits until they serve. Returns their client
        ports."""
        ports = free_ports(6)
        urls = [f"http://127.0.0.1:{port}" for port in ports]
        everyone = ",".join(f"m{i}={urls[3 + i]}" for i in range(3))
        for i in range(3):
            self.start(f"m{i}", ["--name", f"m{i}", "--data-dir", f"m{i}.etcd", "--initial-cluster", everyone,
                                 "--listen-client-urls", urls[i], "--advertise-client-urls", urls[i],
                                 "--listen-peer-urls", urls[3 + i], "--initial-advertise-peer-urls", urls[3 + i], *flags])
        for port in ports[:3]:
            self.healthy(port)
        return ports[:3]

    def kill(self, name, signum):
        """Sends a signal to a server and waits for its end. Returns the exit status as a shell reports it: 128 + the
        signal's number."""
        process = self.running.pop(name)
        process.send_signal(signum)
        return self._status(process.wait(timeout=60))

    def wait_exit(self, name, limit):
        """Returns the exit status; None if the process still runs after `limit` seconds."""
        try:
            status = self._status(self.running[name].wait(timeout=limit))
        except subprocess.TimeoutExpired:
            return None
        del self.running[name]
        return status

    def goes_on(self, name):
        return self.running[name].poll() is None

    @staticmethod
    def _status(code):
        return code if code >= 0 else 128 - code

    def shell(self, command, limit=120, client=None):
        """Returns (output lines, error lines, exit status, seconds). `client` is the program that replaces etcdctl
        in the command."""
        if client is not None:
            command = re.sub(r"\betcdctl(?= -)", os.path.abspath(client), command)
        begin = time.monotonic()
        done = subprocess.run(["sh", "-c", command], cwd=self.directory, env=self.env, stdin=subprocess.DEVNULL,
                              capture_output=True, timeout=limit, check=False)
        seconds = time.monotonic() - begin
        out = done.stdout.decode("utf-8", "replace").splitlines()
        err = done.stderr.decode("utf-8", "replace").splitlines()
        out, err = stock.etcdctl_output(command, out, err)
        return out, err, done.returncode, seconds

    def popen(self, command):
        """Starts a command and returns without waiting for its end."""
        return subprocess.Popen(["sh", "-c", command], cwd=self.directory, env=self.env, stdin=subprocess.DEVNULL)

    def until(self, command, good, limit, what):
        """Repeats the command until good(output, exit status) is true. Returns how many seconds that took."""
        begin = time.monotonic()
        limit += SLACK
        while True:
            out, _, status, _ = self.shell(command)
            if good(out, status):
                return time.monotonic() - begin
            if time.monotonic() - begin > limit:
                raise TimeoutError(f"{what}: not within {limit} s; last: {out} {status}\n{self.logs()}")
            time.sleep(0.05)

    def healthy(self, port, limit=60):
        return self.until(f"etcdctl --endpoints=127.0.0.1:{port} endpoint health --command-timeout=1s",
                          lambda _, status: status == 0, limit, f"health of 127.0.0.1:{port}")

    def serves(self, port, limit=60):
        """Waits until a server answers a health check. Learners refuse the check, so for them an answer to
        `endpoint status` is enough."""
        def good(out, status):
            return status == 0 and out and (out[0].split(", ")[5] == "true" or self.shell(
                f"etcdctl --endpoints=127.0.0.1:{port} endpoint health --command-timeout=1s")[2] == 0)
        return self.until(f"etcdctl --endpoints=127.0.0.1:{port} endpoint status --command-timeout=1s", good, limit,
                          f"127.0.0.1:{port} serves")

    def await_steady_links(self):
        """Waits until no link between members has changed for more than 5 s, which membership changes require. A busy
        machine can break a link, and that time then begins again."""
        def changes():
            return sum("became active" in line or "became inactive" in line for line in self.logs(sys.maxsize).splitlines())

        deadline = time.monotonic() + 30 + SLACK
        before = None
        while (count := changes()) != before:
            if time.monotonic() > deadline:
                raise TimeoutError(f"the links between the members keep changing\n{self.logs()}")
            before = count
            time.sleep(6)

    def log_size(self, name):
        path = os.path.join(self.directory, name + ".log")
        return os.path.getsize(path) if os.path.exists(path) else 0

    def messages(self, name, offset):
        """Returns the messages in a server's log after this offset."""
        with open(os.path.join(self.directory, name + ".log"), "rb") as file:
            file.seek(offset)
            lines = file.read().decode("utf-8", "replace").splitlines()
        return [json.loads(line)["msg"] if line.startswith("{") else line for line in lines]

    def broken_promises(self):
        """Returns lines of the servers' logs that are errors in every test, such as memory that a clean stop did
        not free."""
        found = []
        for name in sorted(os.listdir(self.directory)):
            if name.endswith(".log"):
                with open(os.path.join(self.directory, name), encoding="utf-8", errors="replace") as file:
                    found += [f"{name}: {line.rstrip()}" for line in file
                              if any(word in line for word in ("has not freed all memory", "assertion failed", "ERROR: "))]
        return found

    def logs(self, lines=12, without="\0"):
        """Returns the last lines of each server's log, except those that contain `without`."""
        text = ""
        for name in sorted(os.listdir(self.directory)):
            if name.endswith(".log"):
                with open(os.path.join(self.directory, name), encoding="utf-8", errors="replace") as file:
                    text += f"--- {name}\n" + "".join([line for line in file if without not in line][-lines:])
        return text


SIGNALS = {"TERM": signal.SIGTERM, "KILL": signal.SIGKILL, "STOP": signal.SIGSTOP, "CONT": signal.SIGCONT}

#!/usr/bin/env python3
"""Runs one session of a transcript and compares it word by word.

    run_session.py SERVER TRANSCRIPT SECTION          stock etcdctl uses SERVER, which is quorated
    run_session.py etcd TRANSCRIPT SECTION CLIENT     CLIENT, which is quoratectl, uses stock etcd
"""

import http.client
import json
import os
import re
import shlex
import shutil
import socket
import sys
import time

import cluster
import compare
import sessions
import stock
import transcript

HERE = os.path.dirname(os.path.abspath(__file__))


class Player:
    def __init__(self, name, group, machine, client=None):
        self.name = name
        self.machine = machine
        self.ctl = client  # the tested client, which replaces etcdctl; None: the server is tested
        self.steps = [s for s in transcript.read(os.path.join(HERE, "transcripts", name + ".txt")) if s.section in group]
        for step in self.steps:
            step.text = sessions.expand(step)
        text = "\n".join(s.text for s in self.steps)
        base = sessions.BASE_PORTS.get(name.split("-")[0])
        if base is not None:
            text += "".join(f" 127.0.0.1:{base + i}" for i in range(6))
        captured = sorted({int(p) for p in re.findall(r"127\.0\.0\.1:(\d{5})", text)})
        self.names = compare.Names(self.ports(captured))
        self.paused = set()
        self.client = {}  # name of the member -> its client port in this run
        self.flags = {}  # name of a member that start_three has started -> its flags
        self.starts = {}
        self.added_at = None
        self.last_start = None
        self.log_from = 0
        self.reasons = []  # log messages of the server that has just ended by itself with an error
        self.failures = []
        self.skipped = []

    @staticmethod
    def ports(captured):
        """Returns the port in this run for each port of the transcript."""
        return dict(zip(captured, cluster.free_ports(len(captured))))

    def fail(self, step, problems):
        self.failures.append(f"{self.name}.txt:{step.line}: $ {step.text}\n" + "\n".join(problems))
        print(self.failures[-1], flush=True)

    # Servers -------------------------------------------------------------------------------------

    def election_flags(self, step):
        """Returns the flags that the members which this step starts get beyond those of the transcript."""
        is_free = sessions.key(step, self.name) in sessions.ANY_ELECTION_TIMEOUT
        return cluster.STABLE_LEADER if is_free and self.ctl is None and not cluster.IS_SIMULATED else []

    def start(self, step):
        args = shlex.split(self.names.to_here(step.text.split(" > ")[0]))[1:] + self.election_flags(step)
        flags = dict(zip(args, args[1:]))
        member = flags["--name"]
        number = self.starts.get((step.section, member), 0)
        self.starts[(step.section, member)] = number + 1
        self.last_start = (self.name.split("-")[0], step.section, member, number)
        self.log_from = self.machine.log_size(member)
        if member in self.machine.running:
            self.machine.kill(member, cluster.SIGNALS["KILL"])
        if "--listen-client-urls" not in flags or member.startswith("bad") or member == "infra6":
            self.machine.start(member, args)
            return
        port = int(flags["--listen-client-urls"].rsplit(":", 1)[1])
        self.client[member] = port
        captured = dict(zip(shlex.split(step.text), shlex.split(step.text)[1:]))
        if flags.get("--initial-cluster-state") == "new" and captured["--initial-cluster"].count("=") == 1:
            self.names.bind_bootstrap(captured["--initial-advertise-peer-urls"])
        elif self.name.startswith("01") and number == 0 and step.section == "1":
            self.names.bind_members([m.split("=")[1] for m in captured["--initial-cluster"].split(",")],
                                    captured["--initial-cluster-token"])
        if (self.name.split("-")[0], step.section, member) in sessions.EMPTIED:
            shutil.rmtree(os.path.join(self.machine.directory, flags["--data-dir"]), ignore_errors=True)
        self.machine.start(member, args)
        if self.last_start in sessions.NOT_AWAITED:
            self.await_port(port, member)
            if self.ctl is not None and self.last_start in sessions.ASKED_FOR_MEMBERS:
                self.await_two_members(flags["--listen-peer-urls"])
        else:
            self.machine.serves(port)

    @staticmethod
    def wrapper(_member):
        """Returns the command that start_three puts before that of this member."""
        return []

    def start_three(self, flags=(), leader="infra0"):
        """Starts the members infra0 to infra2 of a new cluster."""
        base = sessions.BASE_PORTS[self.name.split("-")[0]]
        for member in list(self.machine.running):
            self.machine.kill(member, cluster.SIGNALS["KILL"])
        urls = [f"http://127.0.0.1:{base + 2 * i + 1}" for i in range(3)]
        self.names.bind_members(urls)
        everyone = ",".join(f"infra{i}={self.names.to_here(url)}" for i, url in enumerate(urls))
        for i, url in enumerate(urls):
            member = f"infra{i}"
            client = self.names.to_here(f"http://127.0.0.1:{base + 2 * i}")
            peer = self.names.to_here(url)
            self.client[member] = int(client.rsplit(":", 1)[1])
            shutil.rmtree(os.path.join(self.machine.directory, member + ".etcd"), ignore_errors=True)
            self.flags[member] = [
                "--name", member, "--data-dir", member + ".etcd", "--initial-advertise-peer-urls", peer,
                "--listen-peer-urls", peer, "--listen-client-urls", client, "--advertise-client-urls", client,
                "--initial-cluster", everyone, "--initial-cluster-state", "new", *flags]
            self.machine.start(member, self.flags[member], self.wrapper(member))
        for i in range(3):
            self.machine.healthy(self.client[f"infra{i}"])
        self.lead(leader)

    def lead(self, member):
        """Transfers leadership to this member, which led in the transcript, unless it leads already."""
        port = self.client[member]
        running = [self.client[m] for m in self.machine.running if m in self.client and m not in self.paused]
        everyone = ",".join(f"127.0.0.1:{p}" for p in running)
        self.machine.healthy(port)  # an election may be going on
        out, _, _, _ = self.machine.shell(f"etcdctl --endpoints=127.0.0.1:{port} endpoint status")
        own = out[0].split(", ")
        if own[4] != "true":
            self.machine.shell(f"etcdctl --endpoints={everyone} move-leader {own[1]}")
        self.machine.until(f"etcdctl --endpoints=127.0.0.1:{port} endpoint status",
                           lambda out, _: out and out[0].split(", ")[4] == "true", 60, f"{member} leads")
        for other in running:
            self.machine.healthy(other)

    def await_port(self, port, member):
        for _ in range(20 * (20 + cluster.SLACK)):
            if not self.machine.goes_on(member):
                return
            with socket.socket() as probe:
                if probe.connect_ex(("127.0.0.1", port)) == 0:
                    return
            time.sleep(0.05)
        raise TimeoutError(f"no server listens on port {port}")

    def await_two_members(self, peer_url):
        """Waits until the server with this peer URL tells its peers that the cluster has two members."""
        self.machine.until(f"curl --silent --noproxy '*' --max-time 1 {peer_url}/members",
                           lambda out, status: status == 0 and len(json.loads("".join(out)) or []) == 2, 20, "two members")

    def kill(self, step):
        signame, member = re.match(r"kill -(\w+) \$\(pid of (\w+)\)", step.text).groups()
        if not self.client:
            self.ended = 128 + cluster.SIGNALS[signame]  # a member of an earlier session, which does not run here
        elif signame in ("STOP", "CONT"):
            (self.paused.add if signame == "STOP" else self.paused.discard)(member)
            self.machine.running[member].send_signal(cluster.SIGNALS[signame])
        else:
            self.ended = self.machine.kill(member, cluster.SIGNALS[signame])

    # Notes that describe what must happen --------------------------------------------------------

    def note(self, step):
        if step.text.startswith("three members infra0..2 started"):
            self.start_three()
            self.machine.await_steady_links()
            return
        ended = re.match(r"(\w+) process ended, wait status=(\d+)", step.text)
        by_itself = re.match(r"(\w+) process exited by itself, status=(\d+)", step.text)
        goes_on = re.match(r"(\w+) process still running", step.text)
        healthy = re.match(r"(\w+) healthy (?:again )?(\d+) ms after", step.text)
        if ended and self.ended != int(ended.group(2)):
            self.fail(step, [f"  the member ended with status {self.ended}"])
        elif by_itself:
            status = self.machine.wait_exit(by_itself.group(1), 20 + cluster.SLACK)
            self.reasons = [] if status == 0 else self.machine.messages(by_itself.group(1), self.log_from)
            expected = int(by_itself.group(2))
            if self.ctl is None:
                expected = sessions.BETTER_EXITS.get(self.last_start, expected)
            # A removed member of stock etcd sometimes ends with status 2 on a busy machine; its log does not say why.
            # This only matters to the test if quorated is the server.
            if status != expected and (self.ctl is None or (status, expected) != (2, 0)):
                self.fail(step, [f"  the member's exit status is {status} (None: it still runs)"])
        elif goes_on:
            time.sleep(2)
            if not self.machine.goes_on(goes_on.group(1)):
                self.fail(step, ["  the member has ended"])
        elif healthy:
            self.machine.healthy(self.client[healthy.group(1)])

    def log(self, step):
        """Compares the reason why a server could not start. All other log messages of quorated have their own
        wording."""
        why = re.match(r"\S+ \S+ [CE] \| etcdmain: (.*)$|(flag provided .*)$", step.text)
        if self.ctl is not None or why is None or not self.reasons or step.text.endswith("to each connected client."):
            return
        want = self.reason(why.group(1) or why.group(2))
        got = [self.reason(self.names.to_captured(text)) for text in self.reasons]
        if want not in got:
            self.fail(step, ["  expected: " + want] + ["  got:      " + text for text in got])

    @staticmethod
    def reason(text):
        """Normalises a reason: sorts the members by ID, because any of several may be the last one that did not
        match, removes advice that etcd does not give, and replaces the program's name."""
        members = re.findall(r"&\{ID:.*?\}\}", text)
        text = re.sub(r"&\{ID:.*\}\}(?= *\])", " ".join(sorted(members)).replace("\\", ""), text)
        text = re.sub(r"(: member count is unequal);.*$", r"\1", text)
        text = re.sub(r"last resolver error \(.*\)$", "last resolver error", text)
        return text.replace("'etcd --help'", "'quorated --help'")

    def prepare(self, step):
        """Waits for the condition that the recorded session waited for before this step, if there is one."""
        what = sessions.before(step, self.name)
        if what is not None:
            self.await_condition(what, step)

    def await_condition(self, what, step):
        if what == "three members":
            self.start_three(self.election_flags(step))
            return
        if what.startswith("leader "):
            self.lead(what.split()[1])
            return
        if what.endswith(" follows"):
            member = self.client[what.split()[0]]
            self.machine.until(f"etcdctl --endpoints=127.0.0.1:{member} endpoint status",
                               lambda out, _: out and re.search(r", false, false, \d+, (\d+), \1, $", out[0]), 60, what)
            time.sleep(0.5)
            return
        if what == "connected":
            self.machine.await_steady_links()
            return
        port = self.client["infra1"]
        if what == "no leader":
            self.machine.until(f"etcdctl --endpoints=127.0.0.1:{port} endpoint status",
                               lambda out, _: out and out[0].endswith("etcdserver: no leader"), 60, what)
        elif what == "a second begins":
            time.sleep(1 - time.time() % 1)

    # Commands ------------------------------------------------------------------------------------

    def curl(self, command):
        """Replaces curl, so that the result does not depend on its version. Returns the answer unchanged with `-i`, and
        else its body."""
        limit = float(re.search(r"-m (\d+)", command).group(1)) if " -m " in command else 60
        port, path = re.search(r"http://127\.0\.0\.1:(\d+)(\S*)", command).groups()
        begin = time.monotonic()
        if " -i " not in command:
            data = re.search(r" -d '(.*?)'", command)
            connection = http.client.HTTPConnection("127.0.0.1", int(port), timeout=limit)
            connection.request("POST" if data else "GET", path, data and data.group(1))
            body = connection.getresponse().read().decode()
            connection.close()
            return body.splitlines(), [], 0, time.monotonic() - begin
        answer = b""
        status = 0
        with socket.create_connection(("127.0.0.1", int(port)), timeout=limit) as sock:
            sock.sendall(f"GET {path} HTTP/1.1\r\nHost: 127.0.0.1:{port}\r\nAccept: */*\r\n"
                         "Connection: close\r\n\r\n".encode())
            try:
                while piece := sock.recv(65536):
                    answer += piece
            except TimeoutError:
                status = 28
        lines = [line for line in answer.decode().split("\r\n") if line != "Connection: close"]
        return "\n".join(lines).splitlines(), [], status, time.monotonic() - begin

    def expect(self, step):
        """Replaces the result of a command that quorated answers better than etcd, on purpose."""
        better = sessions.BETTER.get((*sessions.key(step, self.name), step.text))
        if better is not None and self.ctl is None:
            step.out, step.err, step.exit, step.elapsed = better

    def command(self, step):
        self.prepare(step)  # later commands rely on the condition, even if this one is skipped
        reason = sessions.skip_reason(step, self.name, self.ctl is not None)
        if reason is not None:
            self.skipped.append(f"{self.name}.txt:{step.line}: {step.text[:70]}: {reason}")
            return
        text = self.names.to_here(sessions.with_slack(step, self.name))
        began = time.monotonic()
        if text.startswith("curl "):
            out, err, status, seconds = self.curl(text)
        else:
            out, err, status, seconds = self.machine.shell(text, client=self.ctl)
        if self.ctl is not None:
            step.err, err = compare.without_client_log(step.err), compare.without_client_log(err)
            # A member of stock etcd that removes itself may stop before it answers.
            if "member remove" in text and err == ["Error: etcdserver: server stopped"]:
                return
        step.out, step.err, out, err = ([*map(stock.comparable_log, lines)] for lines in (step.out, step.err, out, err))
        if "member add" in text:
            self.added_at = began
        problems = compare.differences(self.names, step.text, (step.out, step.err), (out, err),
                                       sessions.race(step, self.name))
        if status != step.exit:
            problems.append(f"  exit status {status}, not {step.exit}")
        if seconds < sessions.shortest_wait(step):
            problems.append(f"  took {seconds:.2f} s, not at least {sessions.shortest_wait(step):.2f} s")
        if problems:
            self.fail(step, problems)

    def poll(self, steps):
        """Session J: asks the leader until it steps down, which must take at least an election timeout after it lost
        its quorum."""
        port = self.client["infra1"]
        self.machine.until(f"etcdctl --endpoints=127.0.0.1:{port} endpoint status",
                           lambda out, _: out and out[0].endswith("etcdserver: no leader"), 60, "it steps down")
        seconds = time.monotonic() - self.added_at
        if seconds < 1.0:
            self.fail(steps[-1], [f"  the leader stepped down {seconds:.2f} s after `member add`"])

    def stop_all(self):
        for member in sorted(self.machine.running):
            status = self.machine.kill(member, cluster.SIGNALS["TERM"])
            if status != 143:
                self.failures.append(f"{member} ended with {status} after SIGTERM")
        if self.ctl is None:
            self.failures += self.machine.broken_promises()
        for line in self.failures:
            print(line)

    def do(self, step):
        if step.kind == "command":
            self.expect(step)
        if not (step.kind == "note" and re.match(sessions.LOG_NOTES, step.text)):
            getattr(self, step.kind)(step)

    def play(self):
        polls = []
        for step in self.steps:
            if polls and step.kind != "poll":
                self.poll(polls)
                polls = []
            if step.kind == "poll":
                polls.append(step)
            else:
                self.do(step)
        if self.failures:
            print(self.machine.logs(40))


def main(kind=Player):
    """Plays the session of the command line with a player of this class."""
    server, name, first, *client = sys.argv[1:]
    group = next(g for n, f, g in sessions.SESSIONS if (n, f) == (name, first))
    with cluster.Cluster(server, on_disk=False) as machine:
        player = kind(name, group, machine, *client)
        try:
            player.play()
            if not player.failures:
                player.stop_all()
        except TimeoutError as error:
            player.failures.append(str(error))
            print(error)
    for line in player.skipped:
        print("skipped:", line)
    commands = sum(s.kind == "command" for s in player.steps)
    print(f"{name} {first}: {commands - len(player.skipped)} of {commands} commands compared, {len(player.failures)} differ")
    sys.exit(1 if player.failures else 0)


if __name__ == "__main__":
    main()

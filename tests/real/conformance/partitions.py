#!/usr/bin/env python3
"""Runs sessions of the transcripts 07 and 07b, in which members stop and packets are lost. Takes the arguments of
run_session.py.

The session runs in a network namespace, with the ports of the transcript. Commands that end at their deadline run
beside those that follow them, up to the next fault.
"""

import concurrent.futures
import os
import re
import time

import cluster
import namespace
import run_session
import sessions

MEMBERS = ("infra0", "infra1", "infra2")
CLIENTS, PEERS = (23930, 23932, 23934), (23931, 23933, 23935)
ALL = "--endpoints=" + ",".join(f"127.0.0.1:{port}" for port in CLIENTS)

ISOLATED = ["", "", "etcdserver: no leader"]  # errors of the members while infra2 is cut off


class Player(run_session.Player):
    def __init__(self, *args):
        super().__init__(*args)
        self.network = namespace.Network(PEERS)
        self.pool = concurrent.futures.ThreadPoolExecutor(8)
        self.waiting = []  # commands that run until their deadline
        self.section = None
        self.term = 0  # the leader's term before the last change of the network

    @staticmethod
    def ports(captured):
        return {port: port for port in captured}

    def wrapper(self, member):
        return self.network.wrapper(MEMBERS.index(member))

    # Members and packets -------------------------------------------------------------------------

    def mend(self):
        """Ends all faults, and waits for three healthy members, of which infra2 leads."""
        self.network.mend()
        if not self.client:
            self.start_three(leader="infra2")
            return
        for member in MEMBERS:
            if member not in self.machine.running:
                self.machine.start(member, self.flags[member], self.wrapper(member))
        for port in CLIENTS:
            self.machine.healthy(port)
        self.lead("infra2")

    def state(self):
        """Returns the term of the members without an error, the number of leaders, and the error of each member."""
        members = [line.split(", ") for line in self.machine.shell(f"etcdctl {ALL} endpoint status")[0]]
        terms = [int(m[6]) for m in members if m[9] == ""]
        return max(terms, default=0), sum(m[4] == "true" for m in members), [m[9] for m in members]

    def await_leader(self, errors):
        """Waits until one member leads and the members report these errors. Returns the term."""
        deadline = time.monotonic() + 30 + cluster.SLACK
        while (state := self.state())[1:] != (1, errors):
            if time.monotonic() > deadline:
                raise TimeoutError(f"expected one leader and the errors {errors}, got {state}")
            time.sleep(0.05)
        return state[0]

    def note(self, step):
        started = re.match(r"three members infra0\.\.2 started *(.*)", step.text)
        count = re.match(r"server-side count on (\w+)", step.text)
        if started:
            self.network.mend()
            self.start_three([started.group(1) or "--pre-vote=false"],
                             sessions.LEADERS.get(sessions.key(step, self.name), "infra0"))
        elif step.text.startswith("infra2 cut off from both peers"):
            self.prepare(step)
            self.term = self.state()[0]
            self.network.isolate(2)
        elif step.text == "partition healed":
            # A leader that was cut off could otherwise lead on.
            self.term = self.await_leader(ISOLATED)
            self.network.mend()
            self.await_leader(["", "", ""])
        elif step.text.startswith("peer port of infra1 closed to incoming packets"):
            self.network.silence(PEERS[1])
        elif count and self.ctl is not None and step.section == "A":
            self.check_put_reaches(count.group(1), step)
        else:
            super().note(step)

    def count_puts(self, port):
        """Returns how many Put requests the member with this client port has received."""
        metrics = self.curl(f"curl http://127.0.0.1:{port}/metrics")[0]
        return sum(int(line.split()[-1]) for line in metrics if re.match(r'grpc_server_started_total\{.*"Put"', line))

    def check_put_reaches(self, member, step):
        """Checks that a command with all endpoints uses this member if its connection is ready first. The scheduler
        decides that order in the transcript, and may never favour a member, so here the others lose their packets."""
        own = self.client[member]
        before = self.count_puts(own)
        for port in CLIENTS:
            if port != own:
                self.network.silence(port)
        out, err, _, _ = self.machine.shell(f"etcdctl {ALL} put k v", client=self.ctl)
        self.network.mend()
        received = self.count_puts(own) - before
        if (out, received) != (["OK"], 1):
            self.fail(step, [f"  with the other members unreachable, {member} received {received} puts", *out, *err])

    def await_condition(self, what, step):
        if what == "no leader":
            self.await_leader(ISOLATED)
        else:
            super().await_condition(what, step)

    def iptables(self, step):
        self.network.silence(re.search(r"--dport (\d+)", step.text).group(1))

    def poll(self, steps):
        """Compares the last state of a series: which members report an error, and whether the term has risen."""
        first, last = [re.findall(r"term=(\d+) idx=\d+ err=(.*?);", s.text) for s in (steps[0], steps[-1])]
        rises = max(int(term) for term, _ in last) > max(int(term) for term, _ in first)
        term = self.await_leader([error for _, error in last])
        if (term > self.term) != rises:
            self.fail(steps[-1], [f"  the term was {self.term} and is {term}"])

    # Commands ------------------------------------------------------------------------------------

    def do(self, step):
        begins = step.section != self.section
        self.section = step.section
        if begins or step.kind != "command":
            for command in self.waiting:
                command.result()
            self.waiting = []
        if begins and self.name == "07-client-balancer":
            self.mend()
        super().do(step)

    def expect(self, step):
        chosen = sessions.CHOSEN.get((*sessions.key(step, self.name), step.text))
        if chosen is not None:
            step.text, result = chosen
            step.out, step.err, step.exit, step.elapsed = result or (step.out, step.err, step.exit, step.elapsed)
        super().expect(step)

    def command(self, step):
        if sessions.skip_reason(step, self.name, self.ctl is not None) is not None:
            super().command(step)
        elif " ss -tnH " in step.text:
            self.count_connections(step)
        elif " watch w " in step.text or " keep-alive " in step.text:
            self.lose_stream(step)
        elif step.exit != 0 and step.elapsed > 0.9:
            self.waiting.append(self.pool.submit(super().command, step))
        else:
            super().command(step)

    def begin(self, command):
        """Starts the tested client. Its output goes to the file `client.out`."""
        return self.machine.popen(f"exec {os.path.abspath(self.ctl) if self.ctl else 'etcdctl'} {command} > client.out 2>&1")

    def end(self, client):
        client.kill()
        client.wait()

    def count_connections(self, step):
        """Checks that a client connects to all endpoints."""
        # Each member of stock etcd has one more connection, to itself, for the JSON API.
        want = [line.replace("2", "1", 1) if self.ctl is None else line for line in step.out]
        client = self.begin(f"{ALL} watch foo")
        self.machine.until(re.search(r"ss -tnH .*uniq -c", step.text).group(0), lambda out, _: out == want, 10,
                           "a connection to each endpoint")
        self.end(client)

    def lose_stream(self, step):
        """Ends infra0, or loses its packets, while a client of infra0 and infra1 has a stream to it. The stream must
        continue at infra1."""
        watches = " watch w " in step.text
        put = f"etcdctl --endpoints=127.0.0.1:{CLIENTS[2]} put w"
        lease = self.machine.shell(f"etcdctl {ALL} lease grant 5")[0][0].split()[1]
        connections = f"ss -tnH state established 'dport = :{CLIENTS[1]}'"
        before = len(self.machine.shell(connections)[0])
        self.network.silence(CLIENTS[1])  # so that the stream begins at infra0
        client = self.begin(f"--endpoints=127.0.0.1:{CLIENTS[0]},127.0.0.1:{CLIENTS[1]} "
                            + ("watch w" if watches else f"lease keep-alive {lease}"))
        self.machine.until(f"{put} before > /dev/null; cat client.out", lambda out, _: out, 10, "the stream's first answer")
        self.network.mend()
        self.machine.until(connections, lambda out, _: len(out) > before, 20, "the client connects to infra1")
        if "iptables" in step.text:
            self.network.silence(CLIENTS[0])
        else:
            self.machine.kill("infra0", cluster.SIGNALS["KILL"])
        answers = len(self.machine.shell("cat client.out")[0])
        if watches:
            self.machine.shell(f"{put} after")
        self.machine.until("cat client.out", lambda out, _: out[-1] == "after" if watches else len(out) >= answers + 3,
                           25, "the stream continues")
        self.end(client)
        other = [line for line in self.machine.shell("cat client.out")[0]
                 if line not in ("PUT", "w", "before", "after", f"lease {lease} keepalived with TTL(5)")]
        if other:
            self.fail(step, other)


if __name__ == "__main__":
    namespace.enter(users=4)
    run_session.main(Player)

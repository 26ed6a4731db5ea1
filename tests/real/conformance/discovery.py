#!/usr/bin/env python3
"""Runs transcript 09 (discovery): answers of the service, logs of members that are refused, and the new cluster.

    discovery.py SERVICE MEMBER       each is quorated or etcd
"""

import http.client
import json
import os
import re
import shlex
import sys
import time

import cluster
import compare
import run_session

FRONT = "discovery.etcd.io"  # stock server that returns new discovery URLs and stores their data in an etcd


def masked(line, captured=lambda url: url):
    """Replaces indexes, and sorts members by their URLs in the transcript, because their IDs depend on the ports of
    this run."""
    line = re.sub(r'((?:modified|created)?[iI]ndex)":\d+', r'\1":0', line)
    line = re.sub(r"^(X-Etcd-Cluster-Id|X-\w+-Index|X-Raft-Term|Content-Length): \w+", r"\1: N", line)
    if line.startswith('{"action"'):
        value = json.loads(line)
        value["node"].get("nodes", []).sort(key=lambda node: captured(node["value"]))
        line = json.dumps(value)
    return line


class Player(run_session.Player):
    def __init__(self, machine, service, member):
        super().__init__("09-discovery", ["A", "A2", "A3", "A4"], machine)
        self.programs = {"disco": service}
        self.member = member
        exits = [i for i, s in enumerate(self.steps) if s.section == "A2" and "--discovery-fallback exit" in s.text][0]
        # quorated has no proxy for API v2, so a member always exits if the cluster is full.
        self.steps = [s for i, s in enumerate(self.steps) if s.section != "A2" or i >= exits]

    def start(self, step):
        if "unseen" in self.machine.running:  # it may still have the ports of the next member
            self.machine.kill("unseen", cluster.SIGNALS["KILL"])
        if step.section == "A3" and "d2/infra3.etcd" in step.text:
            self.start_unseen(step)
        args = shlex.split(self.names.to_here(step.text.split(" > ")[0]))[1:]
        captured = dict(zip(shlex.split(step.text), shlex.split(step.text)[1:]))
        here = dict(zip(args, args[1:]))
        name = here["--name"]
        if "--discovery" in here:
            url = "--initial-advertise-peer-urls"
            self.names.bind(f"{compare.member_id([captured[url]], captured['--discovery']):x}",
                            f"{compare.member_id([here[url]], here['--discovery']):x}")
        if name in self.machine.running:
            self.machine.kill(name, cluster.SIGNALS["KILL"])
        self.last_start = None
        self.log_from = self.machine.log_size(name)
        self.client[name] = int(here["--listen-client-urls"].rsplit(":", 1)[1])
        self.run(name, args)
        if name == "disco" or step.section == "A4":
            self.machine.healthy(self.client[name])
        elif name == "infra2":
            for port in self.client.values():
                self.machine.healthy(port)
        elif name in ("infra0", "infra1"):
            self.await_member(here)

    def run(self, name, args):
        self.machine.server = self.programs.get(name, self.member)
        if name == "disco" and self.machine.server != "etcd":
            args = ["--enable-discovery-service" if arg == "--enable-v2" else arg for arg in args]
        self.machine.start(name, args)

    def start_unseen(self, step):
        """Starts a member that the transcript does not show, only its registration. The next member has the same name
        and is refused."""
        text = step.text.replace("d2/infra3.etcd", "d1.etcd").replace(":23977", ":23975").replace(":23976", ":23974")
        args = shlex.split(self.names.to_here(text.split(" > ")[0]))[1:]
        here = dict(zip(args, args[1:]))
        captured = dict(zip(shlex.split(text), shlex.split(text)[1:]))
        self.names.bind(f"{compare.member_id(['http://127.0.0.1:23975'], captured['--discovery']):x}",
                        f"{compare.member_id([here['--initial-advertise-peer-urls']], here['--discovery']):x}")
        self.run("unseen", args)
        self.await_member(here)

    def await_member(self, flags):
        """Waits until the member has registered with the discovery service."""
        port, path = re.search(r"http://127\.0\.0\.1:(\d+)(\S*)", flags["--discovery"]).groups()
        for _ in range(400):
            if flags["--initial-advertise-peer-urls"] in self.ask("GET", int(port), path, None)[1]:
                return
            time.sleep(0.05)
        raise TimeoutError(f"{flags['--name']} does not register")

    def log(self, step):
        if self.member != "etcd" and "please check (cURL)" in step.text:
            want = "failed to join discovery cluster (discovery: found duplicate name)"
            if want not in self.reasons:
                self.fail(step, [f"  expected: {want}", f"  got: {self.reasons}"])
        elif self.member != "etcd" and "please do not reuse" not in step.text:
            self.reasons = [re.sub(r"\[\d+\]\)$", "[7])", text) for text in self.reasons]
            super().log(step)

    @staticmethod
    def ask(method, port, path, form):
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=20 + cluster.SLACK)
        kind = {"Content-Type": "application/x-www-form-urlencoded"} if form else {}
        connection.request(method, path, form, kind)
        answer = connection.getresponse()
        body = answer.read().decode()
        head = [f"HTTP/1.1 {answer.status} {answer.reason}"] + [": ".join(field) for field in answer.getheaders()]
        connection.close()
        return head, body

    def curl(self, command):
        begin = time.monotonic()
        method = re.search(r"-X (\w+)", command)
        form = re.search(r" -d (\S+)", command)
        port, path = re.search(r"http://127\.0\.0\.1:(\d+)([^\s']*)", command).groups()
        head, body = self.ask(method.group(1) if method else "GET", int(port), path, form and form.group(1))
        lines = (head + [""] if " -i " in command else []) + body.splitlines()
        return [masked(line, self.names.to_captured) for line in lines], [], 0, time.monotonic() - begin

    def command(self, step):
        if step.text.startswith("curl "):
            step.out = [masked(line) for line in step.out]
        super().command(step)

    def play_new(self):
        """Section A5: requests a URL from /new, and starts a cluster of one member with it."""
        service, peer, front, member, own = cluster.free_ports(5)
        urls = [f"http://127.0.0.1:{port}" for port in (service, peer, front, member, own)]
        self.run("disco", [
            "--name", "disco", "--data-dir", "front.etcd", "--initial-advertise-peer-urls", urls[1], "--listen-peer-urls",
            urls[1], "--listen-client-urls", urls[0], "--advertise-client-urls", urls[0], "--initial-cluster",
            f"disco={urls[1]}", "--enable-v2"])
        self.machine.healthy(service)
        if self.programs["disco"] == "etcd":
            self.machine.server = FRONT
            self.machine.start("front", ["-a", urls[2][7:], "-e", urls[0], "-h", urls[2]])
            self.await_port(front, "front")
        else:
            front = service
        for query, size in (("?size=5", 5), ("", 3), ("?size=1", 1)):
            head, url = self.ask("GET", front, "/new" + query, None)
            port, path = re.search(r"^http://127\.0\.0\.1:(\d+)(/\S*)$", url).groups()
            answer = json.loads(self.ask("GET", int(port), path + "/_config/size", None)[1])
            if head[0] != "HTTP/1.1 200 OK" or answer["node"]["value"] != str(size):
                self.failures.append(f"/new{query}: {head} {url} {answer}")
        self.run("single", [
            "--name", "single", "--data-dir", "single.etcd", "--initial-advertise-peer-urls", urls[4], "--listen-peer-urls",
            urls[4], "--listen-client-urls", urls[3], "--advertise-client-urls", urls[3], "--discovery", url])
        self.machine.healthy(member)
        out = self.machine.shell(f"etcdctl --endpoints=127.0.0.1:{member} member list")[0]
        if out != [f"{compare.member_id([urls[4]], url):x}, started, single, {urls[4]}, {urls[3]}, false"]:
            self.failures.append(f"member list: {out}")


def main():
    service, member = (os.path.abspath(name) if "/" in name else name for name in sys.argv[1:])
    with cluster.Cluster(service, on_disk=False) as machine:
        player = Player(machine, service, member)
        player.play()
        player.play_new()
        player.failures += machine.broken_promises()
        if player.failures:
            print(machine.logs(20), *player.failures, sep="\n")
        sys.exit(1 if player.failures else 0)


if __name__ == "__main__":
    main()

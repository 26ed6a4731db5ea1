"""The procedures that `checkup` prints for static pods, distributions and Patroni work on real etcd. They are in the
job `extended`: platforms.py QUORATE [--with=tls+password+status] [TEST].

Patroni and PostgreSQL are real. No kubelet, kubeadm, k3s, RKE or Talos runs:

* A stand-in for the kubelet runs etcd as a process while its manifest is in the directory, and restarts it if the
  manifest changes or etcd exits. It reads the directory periodically, and gives etcd the host's side of its volume. Its
  times and each `sleep` of a step are five times shorter, and each member has its own directory for /etc/kubernetes.
* A stand-in for k3s does with etcd's tools what the steps leave to the distribution. It joins a node as a learner and
  promotes it later, and stops etcd together with the API server.

A status does not show the platform, so with `status` the checkup also gets the configuration of kubeadm, RKE or Patroni."""
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
import unittest

import yaml

from operating import HERE, VARIANT, Case

sys.path.append(str(HERE.parent / "conformance"))
import patroni_failover  # noqa: E402

SPEED = 5
SCAN_S, BACKOFF_S, GRACE_S = 20 / SPEED, 40 / SPEED, 30 / SPEED
DATA_DIR = "/var/lib/etcd"
# These tests mostly wait, and heartbeats would take most of their CPU time.
TIMEOUTS = {"heartbeat-interval": 500, "election-timeout": 2500}


class Kubelet:
    """A member is started and stopped only by moving its manifest."""

    def configure(self, name):
        super().configure(name)
        self.flags[name].update(TIMEOUTS)
        self.manifest(name).parent.mkdir(parents=True)
        ending = threading.Event()
        thread = threading.Thread(target=self.run_kubelet, args=(name, ending))
        thread.start()
        self.addCleanup(thread.join)
        self.addCleanup(ending.set)

    def manifest(self, name):
        return self.dir / f"{name}-etc/manifests/etcd.yaml"

    def parked(self, name):
        return self.dir / f"{name}-etc/etcd.yaml"

    def run_kubelet(self, name, ending):
        running, started = None, 0
        while not ending.wait(SCAN_S if name in self.processes else 0.1):
            try:
                pod = self.manifest(name).read_text()
            except FileNotFoundError:
                pod = None
            if pod != running and self.runs(name):
                self.processes[name].terminate()
                try:
                    self.processes[name].wait(GRACE_S)
                except subprocess.TimeoutExpired:
                    super().stop(name)
            if pod and not self.runs(name) and (pod != running or time.monotonic() > started + BACKOFF_S):
                self.run_pod(name, yaml.safe_load(pod)["spec"])
                started = time.monotonic()
            running = pod
        super().stop(name)

    def run_pod(self, name, spec):
        [container], [volume] = spec["containers"], spec["volumes"]
        command = [word.replace(container["volumeMounts"][0]["mountPath"], volume["hostPath"]["path"])
                   for word in container["command"]]
        with open(self.dir / "files" / name / "log", "a") as log:
            self.processes[name] = subprocess.Popen(command, stderr=log)

    def save_manifest(self, name):
        flags = {**self.flags[name], "data-dir": DATA_DIR}
        text = yaml.safe_dump({
            "apiVersion": "v1", "kind": "Pod", "metadata": {"name": "etcd", "labels": {"tier": "control-plane"}},
            "spec": {"containers": [{"name": "etcd", "command": ["etcd", *(f"--{flag}={value}" for flag, value in flags.items())],
                                     "volumeMounts": [{"name": "data", "mountPath": DATA_DIR}]}],
                     "volumes": [{"name": "data", "hostPath": {"path": str(self.flags[name]["data-dir"])}}]}})
        (self.dir / "files" / name / "etcd.yaml").write_text(text)
        (self.dir / "edited").write_text(text)
        (self.dir / "edited").rename(self.parked(name) if self.parked(name).exists() else self.manifest(name))

    def start(self, name):
        self.save_manifest(name)

    def stop(self, name):
        if self.manifest(name).exists():
            self.manifest(name).rename(self.parked(name))
        while self.runs(name):
            time.sleep(0.1)

    def pause(self, name):
        """One thread takes the signal, and while that one waits for the disk, the others go on serving."""
        self.processes[name].send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self.processes[name].pid, os.WSTOPPED | os.WNOWAIT)

    def lose_data(self, name):
        """The kubelet keeps restarting the member."""
        self.pause(name)
        shutil.rmtree(self.dir / name)
        super().stop(name)
        self.wait_for(f"grep -E 'already been bootstrapped|count is unequal' files/{name}/log")

    def edit_files(self):
        if "status" in VARIANT:
            extra = {flag: value for flag, value in self.flags["ann"].items() if flag == "unsafe-no-fsync"}
            (self.dir / "files/kubeadm.yml").write_text(
                yaml.safe_dump({"kind": "ClusterConfiguration", "etcd": {"local": {"extraArgs": extra}}}))

    def do_by_hand(self, text):
        if match := re.match(rf"On (\w+), mount that directory at {DATA_DIR} ", text):
            self.flags[match[1]]["data-dir"] = self.variables["NEW_DATA_DIR"]
        is_done = super().do_by_hand(text)
        for name in self.flags:
            self.save_manifest(name)
        return is_done

    def run_step(self, step):
        commands = re.sub(r"sleep (\d\d+)", lambda sleep: f"sleep {int(sleep[1]) / SPEED}", step["commands"])
        if match := re.match(r"On (\w+)", step["text"]):
            commands = commands.replace("/etc/kubernetes", str(self.parked(match[1]).parent))
        self.assertNotIn("/etc/kubernetes", commands)
        super().run_step({**step, "commands": commands})


class StaticPods(Kubelet, Case):
    def configure(self, name):
        super().configure(name)
        self.flags[name]["unsafe-no-fsync"] = "true"

    def remove_flag(self):
        change, *rest = self.steps("unsafe-no-fsync is set")
        self.assertIn("on one member at a time", change["text"])
        for name in sorted(self.urls, key=self.leader().__eq__):
            del self.flags[name]["unsafe-no-fsync"]
            self.save_manifest(name)
            self.run_step(change)
            self.assertNotIn("--unsafe-no-fsync=true", self.processes[name].args, "the step has not waited for the restart")
        self.follow_once(rest)

    def relocate(self, name):
        df = self.dir / "files" / name / "df"
        df.write_text("Filesystem Type 1024-blocks Used Available\ntmpfs tmpfs 9000000 0 9000000\n")
        self.variables["NEW_DATA_DIR"] = str(self.dir / "disk")
        self.accepted = Case.accepted.replace(",volatile-data", "")
        self.follow_once(self.steps(f"the data of {name} is on a memory volume"))
        self.assertIn(f"--data-dir={self.dir}/disk", self.processes[name].args)
        df.unlink()

    def test_a_flag_is_removed_a_hung_member_restarts_and_its_data_moves(self):
        self.remove_flag()
        self.pause("cy")
        self.etcdctl("ann", "put new 0")
        self.follow_once(self.steps("cy "))
        if "status" not in VARIANT:
            self.relocate("cy")
        self.assert_cured()


class StaticPodReplacement(Kubelet, Case):
    def test_a_member_is_replaced_while_the_kubelet_restarts_it(self):
        if "status" in VARIANT:
            self.variables["NO_WAL_DIR"] = "1"  # the steps ask for it, because the failed starts have left no WAL
        self.lose_data("cy")
        for name in "ann", "bob":
            self.etcdctl(name, "put new 0")  # if cy was the leader, this waits for the election
        self.follow_once(self.steps("cy is unreachable", "Only if the machine" if "status" in VARIANT else None))
        self.assert_cured()


class Distribution(Case):
    names = ("ann", "bob", "cy") if "status" in VARIANT else ("ann", "bob")  # a status does not show the number of voters

    def configure(self, name):
        super().configure(name)
        self.flags[name].update(TIMEOUTS)
        self.variables.update({f"DATA_DIR_{name.upper()}": str(self.dir / name), f"URL_{name.upper()}": self.urls[name]})

    def write_settings(self, name):
        if "status" in VARIANT:
            (self.dir / "files/cluster.yml").write_text(yaml.safe_dump({"nodes": [{"role": ["etcd"]} for _ in self.names]}))
        else:
            (self.dir / "files" / name / "config.yaml").write_text(f"node-name: {name}\ncluster-init: true\n")
        return ["etcd", *(f"--{flag}={value}" for flag, value in self.flags[name].items())]

    def join_node(self, name):
        """Returns the thread that promotes it."""
        voters = list(filter(self.runs, self.urls))
        self.assertNotIn(name, voters)
        # A request that times out can still take effect.
        self.etcdctl(voters[0], f"member add {name} --learner --peer-urls={self.peers[name]} 2>&1 | grep -E ' added |already exists'")
        learner = self.etcdctl(voters[0], "member list | grep unstarted").split(",")[0]
        self.printed = ",".join(f"{member}={self.peers[member]}" for member in (*voters, name))
        self.join(name)
        # A follower of etcd 3.4 forwards a promotion without the login.
        promotions = [f"etcdctl --endpoints={self.urls[voter]} member promote {learner}" for voter in voters]
        thread = threading.Timer(5, self.wait_for, [" || ".join(promotions)])
        thread.start()
        self.addCleanup(thread.join)
        return thread

    def do_by_hand(self, text):
        if text.startswith("Join a further server node"):
            self.configure("cy")
            self.join_node("cy").join()
        elif match := re.match(r"Remove the node of (\w+) .* join it again", text):
            self.note_ids("ann")
            self.etcdctl("ann", f"member remove {self.ids[match[1]]}")
            self.join_node(match[1])
        return super().do_by_hand(text)

    def test_a_node_joins_and_another_is_replaced(self):
        if "status" not in VARIANT:
            self.follow_once(self.steps("the number of voters is even"))
        self.wipe("cy")
        self.put("ann")
        self.follow_once(self.steps("cy is unreachable", "Only if the machine"))
        self.assert_cured()


class Patroni(Case):
    names = ("ann",)

    def start_patroni(self):
        """Returns its configuration file. PostgreSQL refuses to run as root."""
        directory, user = tempfile.mkdtemp(), "postgres" if os.getuid() == 0 else None
        self.addCleanup(shutil.rmtree, directory, ignore_errors=True)
        database = patroni_failover.Database(directory, "one", [self.urls["ann"].split(":")[-1]])
        file = pathlib.Path(database.config)
        settings = json.loads(file.read_text())
        settings["bootstrap"]["dcs"].update(ttl=30, loop_wait=2, retry_timeout=20)
        if self.tls:
            crt, key = (shutil.copy(self.dir / name, directory) for name in ("tls.crt", "tls.key"))
            settings["etcd3"].update(protocol="https", cacert=crt, cert=crt, key=key)
        if "password" in VARIANT:
            # Otherwise Patroni 3.0 asks for the member list before it logs in, which etcd 3.5.30 refuses.
            settings["etcd3"].update(username="root", password="secret", use_proxies=True)
        file.write_text(json.dumps(settings))
        for path in (directory, *file.parent.iterdir()) if user else ():
            shutil.chown(path, user, user)
        database.start(user)
        self.addCleanup(database.die)
        self.wait_for(f"etcdctl --endpoints={self.urls['ann']} get /service/test/config | grep retry_timeout")
        return file

    def test_the_ttl_is_raised(self):
        self.variables["PATRONI_YML"] = str(self.start_patroni())
        shutil.copy(self.variables["PATRONI_YML"], self.dir / "files/patroni.yml")
        steps = self.steps("Patroni's ttl of 30s")
        self.follow_once(steps)
        etcdctl = f"etcdctl --endpoints={self.urls['ann']}"
        self.wait_for(f"""lease=$({etcdctl} get /service/test/leader -w fields | awk '/"Lease"/ {{print $3}}') &&
                          {etcdctl} lease timetolive $(printf %x "$lease") | grep -F 'TTL(42s)'""")
        [show] = [step["commands"] for step in steps if "show-config" in step["commands"]]
        (self.dir / "files/patroni.yml").write_text(self.wait_for(show))
        self.assert_cured()


unittest.main()

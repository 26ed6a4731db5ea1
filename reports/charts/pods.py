"""Runs the pods of a rendered chart as real processes, for the scripts in this directory.

Commands, variables and probes are the chart's, with two replacements: a pod's loopback address for 0.0.0.0, and a
temporary directory for each mount path. There is no kubelet: the calling script starts, probes and stops the pods.
"""
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

import yaml  # type: ignore


def isolate() -> None:
    """Runs the script again in its own namespaces, so that its processes, names and files end with it."""
    if len(sys.argv) < 2:
        sys.exit(sys.modules["__main__"].__doc__)
    if "PODS_DIR" not in os.environ:
        with tempfile.TemporaryDirectory() as work:
            unshare = ["unshare", "--map-root-user", "--mount", "--net", "--pid", "--kill-child"]
            sys.exit(subprocess.call([*unshare, sys.executable, "-u", *sys.argv], env={**os.environ, "PODS_DIR": work}))
    hosts().write_text("127.0.0.1 localhost\n")
    subprocess.check_call(["mount", "--bind", hosts(), "/etc/hosts"])
    subprocess.check_call(["ip", "link", "set", "lo", "up"])


def hosts() -> Path:
    return Path(os.environ["PODS_DIR"], "hosts")


def render(*options: str) -> list["Pod"]:
    """Returns the pods of the chart in the script's first argument, not yet started."""
    text = subprocess.check_output(["helm", "template", "db", sys.argv[1], *options])
    objects = {item["kind"]: item for item in yaml.safe_load_all(text) if item}
    return [Pod(objects, ordinal) for ordinal in range(objects["StatefulSet"]["spec"]["replicas"])]


def start(pods: list["Pod"]) -> None:
    """Starts the pods together, and waits until each is ready or has exited, for up to 20 s."""
    for pod in pods:
        pod.start()
    deadline = time.monotonic() + 20
    for pod in pods:
        while pod.state() == "is not ready" and time.monotonic() < deadline:
            time.sleep(0.5)
        print(pod.name, pod.state())


class Pod:
    def __init__(self, objects: dict[str, Any], ordinal: int) -> None:
        stateful_set = objects["StatefulSet"]
        self.spec = stateful_set["spec"]["template"]["spec"]
        self.container = self.spec["containers"][0]
        self.name = f"{stateful_set['metadata']['name']}-{ordinal}"
        self.address = f"127.0.0.{10 + ordinal}"
        self.dir = hosts().parent / self.name
        variables = dict(objects["ConfigMap"]["data"]) if "envFrom" in self.container else {}
        # The only `valueFrom` in these charts is the pod's name.
        variables.update({item["name"]: item.get("value", self.name) for item in self.container["env"]})
        self.env = {"PATH": os.environ["PATH"], "ETCDCTL_ENDPOINTS": f"{self.address}:2379"}
        for name, value in variables.items():
            self.env[name] = self.expand(value)
        line = f"{self.address} {self.name}.{stateful_set['spec']['serviceName']}.default.svc.cluster.local\n"
        if line not in hosts().read_text():
            with hosts().open("a") as file:
                file.write(line)

    def expand(self, text: str) -> str:
        mounts = {mount["mountPath"]: str(self.dir / mount["name"]) for mount in self.container["volumeMounts"]}
        text = re.sub("|".join(mounts), lambda path: mounts[path[0]], text)
        return re.sub(r"\$\((\w+)\)", lambda name: self.env[name[1]], text).replace("0.0.0.0", self.address)

    def command(self, container: dict[str, Any]) -> list[str]:
        program, *arguments = container.get("command", ["etcd"]) + container.get("args", [])
        return [Path(program).name, *map(self.expand, arguments)]

    def run(self, command: list[str]) -> subprocess.CompletedProcess[str]:
        return subprocess.run(command, env=self.env, text=True, capture_output=True)

    def start(self) -> None:
        for mount in self.container["volumeMounts"]:
            (self.dir / mount["name"]).mkdir(parents=True, exist_ok=True)
        for container in self.spec.get("initContainers", []):
            self.run(self.command(container)).check_returncode()
        with (self.dir / "log").open("w") as log:
            self.process = subprocess.Popen(self.command(self.container), env=self.env, stderr=log)

    def stop(self) -> None:
        self.process.terminate()
        self.process.wait(30)

    def delete(self) -> None:
        self.stop()
        for volume in self.spec["volumes"]:
            if "emptyDir" in volume:
                shutil.rmtree(self.dir / volume["name"])

    def passes(self, kind: str) -> bool:
        probe = self.container[f"{kind}Probe"]
        if "exec" in probe:
            command = self.command(probe["exec"])
        else:
            ports = {port["name"]: port["containerPort"] for port in self.container["ports"]}
            command = ["curl", "--fail", f"{self.address}:{ports[probe['httpGet']['port']]}{probe['httpGet']['path']}"]
        return self.run(["timeout", str(probe["timeoutSeconds"]), *command]).returncode == 0

    def state(self) -> str:
        if self.passes("startup") and self.passes("readiness"):
            return "is ready"
        if self.process.poll() is None:
            return "is not ready"
        errors: list[str] = re.findall(r'"error":"([^"]*)"', (self.dir / "log").read_text()) or ["no error"]
        return "has exited: " + errors[-1].split(": ")[-1]

    def etcdctl(self, *arguments: str) -> str:
        """Returns the output, or the last line of the error."""
        result = self.run(["etcdctl", *arguments])
        return result.stderr.splitlines()[-1] if result.returncode else result.stdout.strip()

    def get(self, key: str) -> str:
        return self.etcdctl("get", key, "--print-value-only") or "(no key)"

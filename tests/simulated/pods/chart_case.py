"""Builds small manifests, and runs a scenario on them. The first argument of the test is the path of quorate."""
import json
import pathlib
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import BaseCase

HEAD = "version: 2\nscenario: s\nboot: quick\nprobe: {put: 500ms}\npods: {}\n"
IDLE = "until: 1s"
KNOWN_PROMOTION = "--known=member-change-not-stored"  # a bug of etcd 3.5 before 3.5.20
DELETION = "timeline: [{at: 1s, stop: etcd-0, for: 1s}, {after: 4s}]"
HOST = "etcd-0.etcd.default.svc.cluster.local"
CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
SETTINGS = {"name": "etcd-0", "data-dir": "/var/run/etcd/data", "heartbeat-interval": 30, "election-timeout": 150,
            "listen-peer-urls": "http://0.0.0.0:2380", "initial-advertise-peer-urls": f"http://{HOST}:2380",
            "listen-client-urls": "http://0.0.0.0:2379", "advertise-client-urls": f"http://{HOST}:2379",
            "initial-cluster": f"etcd-0=http://{HOST}:2380"}
ETCD = "/usr/local/bin/etcd " + " ".join(f"--{name}={value}" for name, value in SETTINGS.items())


def mount(name, path, **more):
    return {"name": name, "mountPath": path, **more}


DATA = mount("data", "/var/run/etcd")


def container(script, mounts=(DATA,), name="etcd", **more):
    return {"name": name, "image": "quay.io/coreos/etcd:v3.4.23", "command": ["sh", "-c", script],
            "volumeMounts": mounts, **more}


def hook(script):
    return {"preStop": {"exec": {"command": ["sh", "-c", script]}}}


def manifest(main, files=None, mode=0o644, volumes=(), replicas=1, stateful_set=None, **pod):
    """The pod has the claim `data`, and the ConfigMap `files`."""
    labels = {"app": "etcd"}
    volumes = [{"name": "files", "configMap": {"name": "etcd", "defaultMode": mode}}, *volumes]
    objects = [
        {"kind": "ConfigMap", "data": files or {}},
        {"kind": "Service", "spec": {"clusterIP": "None", "publishNotReadyAddresses": True, "selector": labels}},
        {"kind": "StatefulSet", "apiVersion": "apps/v1", "spec": {
            "serviceName": "etcd", "replicas": replicas, "selector": {"matchLabels": labels},
            "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": CLAIM}], **(stateful_set or {}),
            "template": {"metadata": {"labels": labels}, "spec": {"containers": [main], "volumes": volumes, **pod}}}}]
    return "\n---\n".join(json.dumps({"apiVersion": "v1", "metadata": {"name": "etcd"}, **one}) for one in objects)


class Case(BaseCase):
    def check(self, scenario, text, *lines, code=0, replicas=1, options=("--manifest", "m.yaml"), pods="{}"):
        members = ", ".join(f"etcd-{i}" for i in range(replicas))
        (self.dir / "s.yaml").write_text(f"{HEAD.replace('pods: {}', f'pods: {pods}')}members: [{members}]\n{scenario}")
        (self.dir / "m.yaml").write_text(text)
        said = self.quorate("run", "s.yaml", "--on", "sim:etcd", "--story", *options, code=code)
        for line in lines:
            self.assertTrue(line in " ".join(said.split()), f"{line!r} is not in:\n{said}")
        return said

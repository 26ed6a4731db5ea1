"""A service that holds something under /a/: holder.py KIND PROTOCOL SABOTAGE [USER:PASSWORD].

KIND is a kind of `holds`. The service is sabotaged from its first loss on.
"""
import base64
import json
import subprocess
import time

import client

TTL = 5


def encoded(text):
    return base64.b64encode(text.encode()).decode()


class Json:
    RANGE = {"key": encoded("/a/"), "range_end": encoded("/a0")}

    def call(self, path, **body):
        return json.load(client.json_call(path, body))

    def register(self):
        lease = self.call("lease/grant", TTL=TTL)["ID"]
        self.call("kv/put", key=encoded("/a/me"), lease=lease)
        return lease

    def keep_alive(self, lease):
        while "TTL" in self.call("lease/keepalive", ID=lease).get("result", {}):
            time.sleep(1)

    def list(self):
        return int(self.call("kv/range", **self.RANGE)["header"]["revision"])

    def watch(self, revision):
        for line in client.json_call("watch", {"create_request": {**self.RANGE, "start_revision": revision}}, timeout=None):
            if "canceled" in line:
                return


class Grpc:
    def call(self, command):
        user = [f"--user={client.credentials()}"] * bool(client.credentials())
        done = subprocess.run(["etcdctl", *user, *command.split()], stdout=subprocess.PIPE, text=True)
        if done.returncode != 0:
            raise OSError("etcdctl failed")
        return done.stdout

    def register(self):
        lease = self.call(f"lease grant {TTL}").split()[1]
        self.call(f"put /a/me up --lease={lease}")
        return lease

    def keep_alive(self, lease):
        self.call(f"lease keep-alive {lease}")

    def list(self):
        return json.loads(self.call("get --prefix /a/ -w json"))["header"]["revision"]

    def watch(self, revision):
        self.call(f"watch --prefix /a/ --rev={revision}")


def hold():
    """Returns or raises an error when it has lost what it holds."""
    etcd = Json() if client.PROTOCOL == "json" else Grpc()
    if client.HABIT == "leased":
        lease = etcd.register()
        if client.suffers("unrenewed"):
            time.sleep(10**6)
        etcd.keep_alive(lease)
    elif client.HABIT == "watch" or client.suffers("unlisted"):
        etcd.watch(0)
    else:
        etcd.watch(etcd.list() + 1)


while not client.suffers("unregistered") and not client.suffers("unwatched"):
    client.succeeds(hold)
    client.note_fault()
    time.sleep(1)
time.sleep(10**6)

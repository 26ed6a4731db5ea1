"""A client of etcd that can be sabotaged: client.py HABIT PROTOCOL SABOTAGE [USER:PASSWORD].

HABIT is `poll`, `watch`, `poll+watch`, `suite` or `asking-suite`, and PROTOCOL is `json` or `grpc`. A service is sabotaged
from its first failure on. A suite runs after a restart of n1, and skips its tests if etcd does not serve it.
With APP_READS, a poller stops after that many reads, and lists them in the file reads.json.
"""
import _thread
import json
import os
import socket
import sys
import time

HABIT, PROTOCOL, SABOTAGE = sys.argv[1:4]
ENDPOINT = os.environ["ETCDCTL_ENDPOINTS"].split(",")[0]
is_hit = False


def suffers(sabotage):
    return is_hit and SABOTAGE == sabotage


def credentials():
    if suffers("login"):
        return "root:wrong"
    return "guest:secret" if suffers("permissions") else "".join(sys.argv[4:])


def endpoint():
    return ENDPOINT.rpartition(":")[0] + ":1" if suffers("tcp") else ENDPOINT


def connect(url):
    host, port = url.split("/")[2].split(":")
    connection = socket.create_connection((host, int(port)), timeout=1)
    if url.startswith("https"):
        import ssl
        context = ssl.create_default_context(cafile=os.environ["ETCDCTL_CACERT"])
        if not suffers("tls"):
            context.load_cert_chain(os.environ["ETCDCTL_CERT"], os.environ["ETCDCTL_KEY"])
        connection = context.wrap_socket(connection, server_hostname=host)
    return connection


def post(url, path, body, header="", timeout=1):
    """Returns the lines of a successful response."""
    connection = connect(url)
    connection.settimeout(None if suffers("hangs") else timeout)
    sent = body[:-1] if suffers("hangs") else body
    connection.sendall(f"POST {path} HTTP/1.0\r\n{header}Content-Length: {len(body)}\r\n\r\n{sent}".encode())
    lines = connection.makefile()
    connection.close()  # the socket stays open until `lines` is closed
    if " 200 " not in lines.readline():
        lines.read()
        raise OSError("refused")
    while lines.readline().strip():
        pass
    return lines


def json_call(path, body, timeout=1):
    api, header = "/v4/" if suffers("http") else "/v3/", ""
    if credentials():
        name, password = credentials().split(":")
        login = post(endpoint(), api + "auth/authenticate", json.dumps({"name": name, "password": password}))
        header = f"Authorization: {json.load(login)['token']}\r\n"
    return post(endpoint(), api + path, json.dumps(body), header, timeout)


def etcdctl(command):
    variables = "-u ETCDCTL_CERT -u ETCDCTL_KEY " * suffers("tls") + f"ETCDCTL_ENDPOINTS={endpoint()}"
    user = f"--user={credentials()}" if credentials() else ""
    if os.system(f"env {variables} etcdctl --dial-timeout=1s --command-timeout=1s {user} {command}") != 0:
        raise OSError("etcdctl failed")


def read():
    if PROTOCOL == "json":
        json.load(json_call("kv/range", {"key": "YQ=="}))
    elif suffers("hangs"):
        os.dup2(os.pipe()[0], sys.stdin.fileno())  # etcdctl connects, and then waits for its input
        etcdctl("txn --interactive")
    else:
        etcdctl("get a 2>/dev/null")


def watch():
    """Holds a watch until it ends."""
    for line in json_call("watch", {"create_request": {"key": "YQ=="}}, timeout=None):
        if "canceled" in line:
            return


def note_fault():
    global is_hit
    if not is_hit:
        is_hit = True
        print("hit by the fault", flush=True)
    if suffers("crashes"):
        os.abort()


def succeeds(call):
    try:
        call()
        return True
    except (OSError, ValueError):
        return False


def keep_polling():
    reads = []
    while not suffers("silent") and len(reads) < int(os.environ.get("APP_READS", 10**6)):
        began = time.monotonic()
        reads.append({"began": began, "served": succeeds(read), "ended": time.monotonic()})
        if not reads[-1]["served"]:
            note_fault()
        time.sleep(2 if is_hit else 0.7)
    with open(os.environ["QUORATE_DIR"] + "/reads.json", "w") as file:
        json.dump(reads, file)


def keep_watching():
    while not suffers("silent") and not suffers("behind"):
        succeeds(watch)
        note_fault()
        time.sleep(2)


def run_suite():
    if HABIT == "asking-suite":
        control = os.environ["QUORATE_CONTROL"]
        for step in "restart: n1", "when: leader != none, within: 10s":
            post(control, "/" + "".join(control.split("/", 3)[3:]), step, timeout=None).read()
    note_fault()
    passed = 0 if suffers("silent") else sum(succeeds(read) for _ in range(2))
    print(f"{passed} passed, {2 - passed} skipped")


if __name__ == "__main__":
    if HABIT.endswith("suite"):
        run_suite()
    else:
        for habit in HABIT.split("+"):
            _thread.start_new_thread(keep_polling if habit == "poll" else keep_watching, ())
        time.sleep(10**6)

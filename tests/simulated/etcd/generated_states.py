"""Bad states of a cluster on sim:etcd, each with the files that an operator would collect and with the truth."""
import itertools
import json
import pathlib
import random
import re
import shutil
import sqlite3
import subprocess
import tempfile

COLLECT = pathlib.Path(__file__).resolve().parents[3] / "examples/checkup/collect"
EXITS = {"exit": ">= 0", "within": "8s"}


def restart(member, **start):
    return [{"crash": member}, {"after": "200ms", "start": {"member": member, **start}}]


def exits(steps):
    return steps[:-1] + [{**steps[-1], "expect": EXITS}]


def add(member, option=""):
    return [{"ctl": f"member add {member}{option} --peer-urls=${{{member}.peer}}"}]


def alone(member):
    return {"initial-cluster": f"{member}=${{{member}.peer}}", "initial-cluster-state": "new"}


# The steps of each fault for the member m. `other` is another founder.
OF_FOUNDERS = {
    "crash": lambda m, other: [{"crash": m}],
    "stop": lambda m, other: [{"stop": m}],
    "power-off": lambda m, other: [{"power-off": m}],
    "pause": lambda m, other: [{"pause": m}],
    "isolated": lambda m, other: [{"partition": {"isolate": m}, "keep": "clients"}],
    "link": lambda m, other: [{"partition": [[m], [other]], "keep": "clients"}],
    "moved": lambda m, other: restart(m, address=f"10.0.1.{m[1:]}"),
    "wiped": lambda m, other: exits(restart(m, dir="empty", flags={"initial-cluster-state": "new"})),
    "own-cluster": lambda m, other: restart(m, dir="empty", flags=alone(m)),
    "forced": lambda m, other: restart(m, flags={"force-new-cluster": True}),
    "removed": lambda m, other: [{"ctl": f"member remove ${{{m}.id}}"}],
    "wal-corrupt": lambda m, other: [{"crash": m}, {"disk": {"member": m, "rot": {"file": "wal", "offset": 300}}}, {"start": m}],
    "db-corrupt": lambda m, other: [{"crash": m}, *({"disk": {"member": m, "rot": {"file": "db", "offset": at}}} for at in (16, 4112)),
                                    {"start": m}],
    "disk-broken": lambda m, other: [{"disk": {"member": m, "fail": {"op": "sync", "file": "wal"}}}, {"ctl": "put b 1"}],
    "disk-full": lambda m, other: [{"crash": m}, {"disk": {"member": m, "full": "200KiB"}}, {"start": m}],
    "slow-disk": lambda m, other: [{"disk": {"member": m, "slow": "1200ms"}}, {"ctl": "put b 1"}, {"ctl": "put b 2"}],
    "clock": lambda m, other: [{"clock": {"member": m, "offset": "90s"}}],
    "quota": lambda m, other: [{"calls": {"Put": {"key": "big", "value": {"bytes": 400000}}, "times": 4, "timeout": "1s"}},
                               {"ctl": "put b 1"}],
    "expired": lambda m, other: [{"expire-certificate": m}, *restart(m)],
    "other-ca": lambda m, other: [{"renew-certificate": {"member": m, "authority": "new"}}, *restart(m)],
}
OF_NEWCOMERS = {
    "unstarted": lambda m, other: add(m),
    "unstarted-learner": lambda m, other: add(m, " --learner"),
    "short-list": lambda m, other: add(m) + exits([{"start": {"member": m, "flags": {
        "initial-cluster": f"{m}=${{{m}.peer}},{other}=${{{other}.peer}},x=http://10.0.0.99:2380,y=http://10.0.0.98:2380,z=http://10.0.0.97:2380"}}}]),
    "joins-as-new": lambda m, other: add(m) + [{"start": {"member": m, "flags": {"initial-cluster-state": "new"}}}],
    "joins-alone": lambda m, other: add(m) + [{"start": {"member": m, "flags": alone(m)}}],
}
FAULTS = {**OF_FOUNDERS, **OF_NEWCOMERS}
NEED_TLS = {"expired", "other-ca"}
NEED_PEERS = {"isolated", "link", "moved", "wiped", "own-cluster", "forced", "removed", "clock", *NEED_TLS}
NEED_QUORUM = {"removed", "quota", *OF_NEWCOMERS}
# These are faults only if they have made etcd exit.
MAY_BE_HARMLESS = {"wal-corrupt", "db-corrupt", "disk-broken", "disk-full"}


def draw(seed):
    """The first seeds have each fault alone, the next has none, and the others have pairs."""
    rng = random.Random(seed)
    while True:
        kinds = [*([kind] for kind in FAULTS), []][seed // 2] if seed // 2 <= len(FAULTS) else rng.choices(list(FAULTS), k=2)
        size = rng.choice([1, 1, 2, 3, 3, 3, 3, 5])
        security = "tls" if NEED_TLS & set(kinds) else rng.choice(["plain", "tls", "password"])
        newcomers = sum(kind in OF_NEWCOMERS for kind in kinds)
        if newcomers < 2 and len(kinds) - newcomers <= size and (size > 1 or not NEED_PEERS & set(kinds)):
            break
    founders = [f"n{i + 1}" for i in range(size)]
    victims = rng.sample(founders, size)
    kinds.sort(key=lambda kind: (kind != "quota", kind not in NEED_QUORUM))
    faults = [(kind, f"n{size + 1}" if kind in OF_NEWCOMERS else victims.pop()) for kind in kinds]
    return {"seed": seed, "founders": founders, "security": security,
            "faults": [(kind, m, rng.choice([other for other in founders if other != m] or [m])) for kind, m in faults]}


def scenario_of(state):
    steps = [{"at": "0s", "ctl": "put a 1"}]
    has_password = state["security"] == "password"
    if has_password:
        steps += [{"ctl": words} for words in ("user add root:secret", "role add root", "user grant-role root root", "auth enable")]
    for kind, member, other in state["faults"]:
        for step in FAULTS[kind](member, other):
            if has_password and "ctl" in step:
                step["ctl"] += " --user=root:secret"
            if has_password and "calls" in step:
                step["calls"]["user"] = "root:secret"
            if "start" in step and kind in ("own-cluster", "forced", "joins-alone", "joins-as-new"):
                step["expect"] = {"lost": ">= 0"}
            steps.append({"after": "300ms", **step})
    steps += [{"after": "5s", "restart": member} for member in state.get("restarts", ())]
    # Only etcd's prober notices these two, and it runs every 30 seconds.
    steps += [{"after": "45s" if any(kind in ("clock", "link") for kind, _, _ in state["faults"]) else "11s", "start": "collect"},
              {"exit": "collect", "within": "300s"}]
    flags = {"bcrypt-cost": 4, **({"quota-backend-bytes": 1000000} if any(kind == "quota" for kind, _, _ in state["faults"]) else {})}
    return {"version": 2, "scenario": "state", "members": state["founders"], "tls": state["security"] == "tls", "flags": flags,
            "audit": "none", "settle": "none", "budget": "none", "apps": {"collect": {"running": 0, "exit": "any"}}, "timeline": steps}


def settings_of(state, member):
    """Returns the command line of the member's last start."""
    scheme = "https" if state["security"] == "tls" else "http"
    kind = next((kind for kind, victim, _ in state["faults"] if victim == member), None)
    peer = f"{scheme}://10.0.{int(kind == 'moved')}.{member[1:]}:2380"
    cluster = [member] if kind in ("own-cluster", "joins-alone") else dict.fromkeys([*state["founders"], member])
    flags = {"name": member, "data-dir": "/var/lib/etcd", "listen-peer-urls": peer, "initial-advertise-peer-urls": peer,
             "advertise-client-urls": f"{scheme}://10.0.0.{member[1:]}:2379",
             "initial-cluster": ",".join(f"{name}={peer if name == member else f'{scheme}://10.0.0.{name[1:]}:2380'}" for name in cluster),
             "initial-cluster-state": "existing" if kind == "short-list" else "new",
             **({"force-new-cluster": "true"} if kind == "forced" else {}), **scenario_of(state)["flags"]}
    return "etcd " + " ".join(f"--{name}={value}" for name, value in flags.items()) + "\n"


def whole(line):
    """A results file keeps only the beginning of a long line, so its JSON is closed after the error or the last whole field."""
    if not line.startswith("{") or line.endswith("}"):
        return line
    return line.rstrip("\\") + '"}' if re.search(r'"error":"(?:[^"\\]|\\.?)*$', line) else line[:line.rindex(',"', 0, line.rindex('":'))] + "}"


def effective_faults(state, logs, exited):
    """etcd refuses a membership change that would cost the quorum. Returns the faults, and the member of each ID."""
    ids, text = {}, "".join(logs.values())
    added = {id: f"n{host}" for id, host in re.findall(r'added member(?: |".*?"added-peer-id":")([0-9a-f]+)\W.*?//10\.0\.\d\.(\d)', text)}
    for node, log in logs.items():
        ids.update(dict.fromkeys(re.findall(r'starting (?:local )?member(?: |",.*?"local-member-id":")([0-9a-f]+)', log), node))
    ids = {**added, **ids}
    removed = {ids.get(id) for id in re.findall(r'removed member(?: |".*?"removed-remote-peer-id":")([0-9a-f]+)', text)}
    return [(kind, member, other) for kind, member, other in state["faults"]
            if (kind not in MAY_BE_HARMLESS or member in exited) and (kind != "removed" or member in removed)
            and (kind not in OF_NEWCOMERS or member in ids.values())], ids


def truth_of(state, db, logs):
    """Returns None if the run has ended before the files were collected."""
    lives = db.execute("select time_ns, node, kind, text from event where kind in ('start', 'end')").fetchall()
    ends = [ns for ns, node, kind, text in lives if node == "collect.1" and text == "exited 0"]
    if not ends:
        return None
    last = {node: (kind, text) for ns, node, kind, text in lives if ns <= ends[0] and node in logs}
    exited = [node for node, (kind, text) in last.items() if kind == "end" and text.startswith(("exited", "crashed"))]
    faults, ids = effective_faults(state, logs, exited)
    return {**state, "faults": faults, "ids": ids, "exited": exited}


def simulate(quorate, state, directory):
    """Writes the directory `cluster` and truth.json. Returns the output of a run that has not reached its state."""
    asked = state["founders"] + [member for kind, member, _ in state["faults"] if kind in OF_NEWCOMERS and "unstarted" not in kind]
    # Simulated applications have a port of their own for TLS.
    url = "https://10.0.0.%s:61378" if state["security"] == "tls" else "http://10.0.0.%s:2379"
    login = "env ETCDCTL_USER=root:secret " if state["security"] == "password" else ""
    with tempfile.TemporaryDirectory() as scratch:
        work = pathlib.Path(scratch)
        shutil.copy(COLLECT, work)
        (work / "state.yaml").write_text(json.dumps(scenario_of(state), indent=1))
        done = subprocess.run([quorate, "run", "state.yaml", "--seed", str(state["seed"] + 1), "--on", "sim:etcd", "--db", "run.db",
                               "--files", "out", "--brief", "--app",
                               f"collect={login}sh collect $QUORATE_DIR " + " ".join(f"{name}={url % name[1:]}" for name in asked)],
                              cwd=work, text=True, capture_output=True)
        if not (work / "run.db").exists():
            return done.stdout + done.stderr
        db = sqlite3.connect(work / "run.db")
        rows = db.execute("select node, text from event where kind = 'log' and node glob 'n[0-9]' order by node, rowid")
        logs = {node: "".join(whole(text) + "\n" for _, text in lines) for node, lines in itertools.groupby(rows, lambda row: row[0])}
        truth = truth_of(state, db, logs)
        db.close()
        if truth is None:
            return done.stdout + done.stderr
        shutil.copytree(work / "out/collect.1", directory / "cluster")
    for file in directory / "cluster/status", *directory.glob("cluster/*/members"):
        text = file.read_text()
        file.write_text(re.sub(r"https?(://[\d.]+):(?:61378|2379)", r"https\1:2379", text) if state["security"] == "tls" else text)
    for name in asked:
        (directory / "cluster" / name / "log").write_text(logs.get(name, ""))
        (directory / "cluster" / name / "command").write_text(settings_of(state, name))
    (directory / "truth.json").write_text(json.dumps(truth))
    return None

"""Prepares the inputs of the rows in wait_rows.py, outside of the timing.

An input is a function of a `Workplace` of waits.py. It writes files into that directory, with the workplace's own
build where it needs one, and may return values for the placeholders in a row's command."""

import datetime
import functools
import json
import pathlib
import random
import shutil
import subprocess

HERE = pathlib.Path(__file__).resolve().parent
EXAMPLES = HERE.parents[1] / "examples"
SEEDS_TRIED = 20
PASS, UNMET = 0, 7


class Unusable(Exception):
    """A command has not done the work that its row is meant to measure."""


def shared_files(directory):
    """Writes the files that every row finds in its working directory."""
    shutil.copytree(HERE / "wait_scenarios", directory)
    for name in "failover.yaml", "registry.py":
        shutil.copy(HERE / name, directory)
    for name in "charts", "checkup", "runbooks", "worker":
        shutil.copytree(EXAMPLES / name, directory / name)


def nothing(_place):
    return None


@functools.cache
def output_of(*commands):
    """The files that these commands of quorate write. Each has to pass."""
    def prepare(place):
        for command in commands:
            place.run(command, (PASS,))
    return prepare


@functools.cache
def failing_seed(scenario_and_platform):
    """{seed} is the first seed with an unmet expectation. Another build or etcd may need another seed."""
    def prepare(place):
        for seed in range(1, SEEDS_TRIED + 1):
            if place.run(f"run {scenario_and_platform} --seed {seed} --blame off", (PASS, UNMET)).code == UNMET:
                return {"seed": seed}
        raise Unusable(f"no seed up to {SEEDS_TRIED} of `{scenario_and_platform}` fails")
    return prepare


@functools.cache
def suite(tests):
    def prepare(place):
        entries = [f"  t{i}: {{scenarios: [tiny.yaml], seeds: {i}..{i}}}\n" for i in range(1, tests + 1)]
        (place.directory / "quorate.yaml").write_text("on: sim\ntests:\n" + "".join(entries))
    return prepare


@functools.cache
def history(calls, clients):
    """history.jsonl is linearizable. Each call overlaps those of the other clients, and has no revision."""
    def prepare(place):
        choices, values = random.Random(1), {}
        with open(place.directory / "history.jsonl", "w") as file:
            for i in range(calls):
                key, effect = f"k{choices.randrange(5)}", 1000 * (clients + i)
                op = "get" if key in values and choices.random() < 0.5 else "put"
                if op == "put":
                    values[key] = f"v{i}"
                before, after = (choices.randrange(1, 500 * clients) for _ in range(2))
                print(json.dumps({"client": f"c{i % clients}", "op": op, "key": key, "value": values[key],
                                  "call": effect - before, "return": effect + after}), file=file)
    return prepare


@functools.cache
def etcd_log(lines):
    """etcd.log has warnings of slow requests, and an election every hundred lines."""
    def prepare(place):
        start = datetime.datetime(2026, 1, 2)
        with open(place.directory / "etcd.log", "w") as file:
            for i in range(lines):
                entry = {"level": "warn", "ts": f"{start + datetime.timedelta(seconds=i):%Y-%m-%dT%H:%M:%S}.000Z",
                         "caller": "etcdserver/util.go:170", "msg": "apply request took too long",
                         "took": f"{100 + i % 400}ms", "request": f'key:"/registry/pods/{i}" '}
                if i % 100 == 0:
                    entry = {"level": "info", "ts": entry["ts"], "logger": "raft",
                             "msg": f"raft.node: fd422379fda50e48 elected leader 8211f1d0f64f3269 at term {2 + i // 100}"}
                print(json.dumps(entry, separators=(",", ":")), file=file)
    return prepare


def healthy_cluster(place):
    """The files `members` and `status` of three members that run the workplace's etcd."""
    version = subprocess.check_output([place.etcd, "--version"], text=True).split()[2]
    members, status = [], []
    for i in 1, 2, 3:
        members.append(f"a{i}, started, m{i}, http://10.0.0.{i}:2380, http://10.0.0.{i}:2379, false\n")
        status.append(f"http://10.0.0.{i}:2379, a{i}, {version}, 25 kB, {str(i == 1).lower()}, false, 2, 9, 9,\n")
    (place.directory / "members").write_text("".join(members))
    (place.directory / "status").write_text("".join(status))

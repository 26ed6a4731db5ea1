#!/usr/bin/env python3
"""Runs the same commands with two builds of quorate, and shows where their results differ.

A change that only moves code must leave the exit code, the text, the JSON and the rows of the results file equal.
Trace hashes alone cannot show that a checker was lost; the JSON and the rows have the checkers, the order of the
failures, the names of known bugs, and the cases and exemptions of each rule.

Without SCENARIO, --on or --quick, the comparison is full: every shipped scenario on the platforms that it is written
for, the example applications, `bugs` and `checkup`. A command that both builds reject is not compared, and the full
comparison fails if that leaves a shipped scenario without any comparison."""
import argparse
import dataclasses
import difflib
import hashlib
import json
import pathlib
import re
import shutil
import sqlite3
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

ROOT = pathlib.Path(__file__).resolve().parents[3]
EXIT_INVALID = 2
# The ID of the build and real times.
VARYING = re.compile(r'   build \S+|@[0-9a-f]{7}[\w.+-]*|(?<="tested":")[0-9a-f]{7}[\w-]*|(simulated in|took) [\d.]+s')
PROGRESS = re.compile(r"\d+% \d+/\d+ runs")
VARYING_FIELDS = {"build", "wall_ns", "cpu_ns"}
# A longer table is compared by its first rows and a hash of all of them.
ROWS_SHOWN = 300
PLANTED_SEEDS = "1..1000"

FOR_ETCD = ("etcd", "hunt", "races", "questions", "remedies")
DRIVERS = ("pysyncobj", "nats", "hashicorp-raft")
APPLICATIONS = {
    "examples/leader/one-leader.yaml": "worker=python3 examples/leader/worker.py",
    "examples/leader/random-faults.yaml": "worker=python3 examples/leader/corrected.py",
    "examples/cache/cut-off.yaml": "cache=python3 examples/cache/cache.py",
    "examples/cache/random-faults.yaml": "cache=python3 examples/cache/corrected.py",
    "examples/lock/two-holders.yaml": "job=sh examples/lock/holder.sh",
}
QUICK_ON_SIM = ("nightly", "two-member-stall", "lying-disk", "force-new-cluster-loses-writes", "membership-storm",
                "backup-and-restore-after-total-loss", "locks-under-faults", "authentication-under-load")
# One scenario for each way in which a known bug is recognised.
QUICK_ON_ETCD = ("two-member-stall", "etcd/etcd-stale-read", "etcd/etcd-refused-transaction-applied",
                 "etcd/etcd-last-voter-removed", "etcd/etcd-lock-without-lease", "etcd/etcd-etcdctl-cuts-single-quotes",
                 "etcd/etcd-quota-ignores-nested-txn", "etcd/etcd-dead-stream-blocks-votes", "etcd/etcd-watch-leaks-goroutine")
CHECKUP_FILES = {
    "members": "".join(f"a{i}, started, m{i}, http://m{i}:2380, http://m{i}:2379, false\n" for i in (1, 2, 3)),
    "status": "http://m1:2379, a1, 3.4.23, 25 kB, true, false, 2, 9, 9,\n"
              "http://m2:2379, a2, 3.4.23, 25 kB, false, false, 2, 9, 9,\n"
              "Failed to get the status of endpoint http://m3:2379 (context deadline exceeded)\n",
}


@dataclasses.dataclass
class Command:
    title: str
    words: list[str]
    scenario: str = ""
    program: str = ""  # instead of quorate, this file of the build directory
    keep: str = ""  # compare only the lines that match


def flatten(name: str, value: object) -> Iterator[str]:
    """Yields a line for each field and each element of a list, in their order."""
    if isinstance(value, dict):
        for key, inner in value.items():
            if key not in VARYING_FIELDS:
                yield from flatten(f"{name}.{key}", inner)
    elif isinstance(value, list) and value:
        for inner in value:
            yield from flatten(f"{name}[]", inner)
    else:
        yield f"{name}: {json.dumps(value)}"


def result_rows(path: pathlib.Path) -> Iterator[str]:
    with closing(sqlite3.connect(path)) as db:
        db.text_factory = lambda text: text.decode(errors="replace")
        for (table,) in db.execute("SELECT name FROM sqlite_master WHERE type = 'table' ORDER BY name").fetchall():
            columns = [f'"{row[1]}"' for row in db.execute(f"PRAGMA table_info({table})") if row[1] not in VARYING_FIELDS]
            # Only the build that has written these artifacts reads them.
            shared = " WHERE name NOT LIKE 'replay-%'" if table == "artifact" else ""
            rows = [f"{table}: {row}" for row in db.execute(f"SELECT {', '.join(columns)} FROM {table}{shared}")]
            if table == "probe":  # its rows are in the order in which the linker has placed the modules
                rows.sort()
            yield from rows[:ROWS_SHOWN]
            if len(rows) > ROWS_SHOWN:
                yield f"{table}: {len(rows)} rows, {hashlib.sha256(str(rows).encode()).hexdigest()[:16]}"


def execute(program: pathlib.Path, command: Command) -> list[str]:
    """Returns the output, the rows of the results file, and last the exit code."""
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        (folder / "scenarios").symlink_to(ROOT / "scenarios")
        if any("examples/" in word for word in command.words):
            shutil.copytree(ROOT / "examples", folder / "examples")
        for file, text in CHECKUP_FILES.items():
            (folder / file).write_text(text)
        done = subprocess.run([str(program), *command.words], cwd=folder, capture_output=True, text=True,
                              errors="replace", check=False)
        lines: list[str] = []
        for line in (done.stdout + done.stderr).splitlines():
            if PROGRESS.search(line):
                continue
            lines += flatten("json", json.loads(line)) if line.startswith('{"') else [line]
        if (folder / "results.db").exists():
            lines += result_rows(folder / "results.db")
        kept = [VARYING.sub("", line.replace(name, ".")) for line in lines if re.match(command.keep, line)]
    return [*kept, f"exit {done.returncode}"]


def result(quorate: pathlib.Path, command: Command, cache: pathlib.Path | None) -> list[str]:
    program = quorate.resolve().parents[1] / command.program if command.program else quorate.resolve()
    if not cache:
        return execute(program, command)
    key = hashlib.sha256(repr(command).encode())
    for file in [program, pathlib.Path(__file__), *([ROOT / command.scenario] if command.scenario else [])]:
        key.update(file.read_bytes())
    file = cache / key.hexdigest()
    if not file.exists():
        cache.mkdir(parents=True, exist_ok=True)
        file.write_text(json.dumps(execute(program, command)))
    return list(json.loads(file.read_text()))


def runs(args: argparse.Namespace, scenario: str, platform: str, *options: str) -> Iterator[Command]:
    for seed in range(1, args.seeds + 1):
        for output in args.output:
            words = ["run", scenario, "--on", platform, "--seed", str(seed), "--max-events", args.max_events,
                     "--db", "results.db", "--blame", "off", "--json" if output == "json" else "--verbose", *options]
            yield Command(f"{scenario} on {platform}, seed {seed}, {output}", words, scenario)


def shipped(*folders: str) -> list[str]:
    return sorted(str(file.relative_to(ROOT)) for folder in folders
                  for file in (ROOT / "scenarios" / folder).rglob("*.yaml"))


def quick(args: argparse.Namespace) -> Iterator[Command]:
    for name in QUICK_ON_SIM:
        yield from runs(args, f"scenarios/{name}.yaml", "sim")
    for name in QUICK_ON_ETCD:
        yield from runs(args, f"scenarios/{name}.yaml", f"sim:etcd={args.etcd[0]}")
    yield from runs(args, "scenarios/stores/crashes.yaml", "sim:store=examples/stores/pysyncobj/driver")
    scenario, app = next(iter(APPLICATIONS.items()))
    yield from runs(args, scenario, "sim", "--app", app)
    yield Command("the table of known bugs", ["bugs", "--markdown"])


def full(args: argparse.Namespace) -> Iterator[Command]:
    subprocess.run(ROOT / "examples/stores/hashicorp-raft/build", check=True)
    for scenario in shipped(""):
        yield from runs(args, scenario, "sim")
    for driver in DRIVERS:
        for scenario in shipped("stores"):
            yield from runs(args, scenario, f"sim:store=examples/stores/{driver}/driver")
    for scenario, app in APPLICATIONS.items():
        yield from runs(args, scenario, "sim", "--app", app)
    for etcd in args.etcd:
        for scenario in shipped(*FOR_ETCD):
            # Scenarios of upgrades and downgrades name further binaries.
            names = set(re.findall(r"\bprogram:? (\w+)[=,}\n]", (ROOT / scenario).read_text())) - {"first"}
            programs = [word for name in sorted(names) for word in ("--program", f"{name}={args.etcd[-1]}")]
            yield from runs(args, scenario, f"sim:etcd={etcd}", *programs)
        yield Command(f"bugs of {etcd}", ["bugs", etcd, "--on", "sim:etcd", "--only", "stale-read,18667", "--json"])
        words = ["checkup", "--members", "members", "--status", "status", "--on", f"sim:etcd={etcd}", "--json"]
        yield Command(f"checkup with {etcd}", [*words, "--only", "rolling-restart"])


def chosen(args: argparse.Namespace) -> Iterator[Command]:
    options = [word for name in ("app", "program", "env") for value in getattr(args, name) for word in (f"--{name}", value)]
    for scenario in [str(path.resolve()) for path in args.scenarios] or (shipped("") if args.on else []):
        for platform in args.on or ["sim"]:
            yield from runs(args, scenario, platform, *options)
    for history in args.histories:
        yield Command(history.name, ["history", "check", str(history.resolve())], str(history.resolve()))
    for old in sorted(args.old.resolve().parents[1].glob("tests/quorate_*")) if args.planted else []:
        words = ["campaign", "scenarios/nightly.yaml", "--seeds", PLANTED_SEEDS, "--jobs", "1", "--max-failures", "1",
                 "--blame", "off", "--verbose"]
        # The verdict, fingerprint and seed of the first run that fails.
        yield Command(old.name, words, "scenarios/nightly.yaml", f"tests/{old.name}", r"NEW  | +fingerprint: |.* shortest: ")


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("old", type=pathlib.Path)
    parser.add_argument("new", type=pathlib.Path)
    parser.add_argument("scenarios", type=pathlib.Path, nargs="*", metavar="SCENARIO", help="compare only these")
    parser.add_argument("--quick", action="store_true", help="a few runs of each kind, for each commit")
    parser.add_argument("--etcd", action="append", help="an etcd for the full or quick comparison (default: from PATH)")
    parser.add_argument("--on", action="append", default=[], help="run the scenarios on this platform (default: sim)")
    for name in ("app", "program", "env"):
        parser.add_argument(f"--{name}", action="append", default=[], help="as for `quorate run`; use absolute paths")
    parser.add_argument("--seeds", type=int, default=1, help="run the seeds from 1 to this one")
    parser.add_argument("--max-events", default="500000", help="compare longer runs up to this event")
    parser.add_argument("--json", dest="output", action="store_const", const=["json"], default=["text", "json"],
                        help="leave out the text, which halves the time")
    parser.add_argument("--histories", type=pathlib.Path, nargs="+", default=[], help="compare `history check` of these")
    parser.add_argument("--planted", action="store_true",
                        help="compare the first failure of each program tests/quorate_* of the old build directory")
    parser.add_argument("--cache", type=pathlib.Path,
                        help="keep the results of the old build in this directory; empty it after installing packages")
    parser.add_argument("--jobs", type=int, default=1, help="commands that run at the same time")
    args = parser.parse_args()
    args.etcd = args.etcd or [shutil.which("etcd") or "etcd"]
    return args


def main() -> int:
    args = parse_arguments()
    is_full = not (args.quick or args.scenarios or args.on or args.histories or args.planted)
    commands = [*(full(args) if is_full else []), *(quick(args) if args.quick else []), *chosen(args)]
    compared, differing = [], 0
    with ThreadPoolExecutor(args.jobs) as pool:
        results = pool.map(lambda one: (result(args.old, one, args.cache), result(args.new, one, None)), commands)
        for command, (old, new) in zip(commands, results):
            if old == new and new[-1] == f"exit {EXIT_INVALID}":
                print(f"not compared  {command.title}", flush=True)
                continue
            print(f"{'equal  ' if old == new else 'DIFFERS'}       {command.title}, {new[-1]}", flush=True)
            for line in list(difflib.unified_diff(old, new, n=0, lineterm=""))[2:14]:
                print("    " + line[:200])
            compared.append(command.scenario)
            differing += old != new
    left_out = sorted(set(shipped("")) - set(compared)) if is_full else []
    for scenario in left_out:
        print(f"{scenario} was compared on no platform; it may need another version of etcd (--etcd)")
    print(f"{differing} of {len(compared)} commands differ; both builds reject {len(commands) - len(compared)} more")
    return 1 if differing or left_out or not compared else 0


if __name__ == "__main__":
    sys.exit(main())

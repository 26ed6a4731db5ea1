"""The commands that waits.py times, each with a small and a large input.

Both builds get the same command, so a row uses only the options and scenario keys that release 0.12 has too. A `run`
that may fail gets --blame, because the default has changed."""

import dataclasses
import json
import re
from collections.abc import Callable

from wait_inputs import PASS, UNMET, Unusable, etcd_log, failing_seed, healthy_cluster, history, nothing, output_of, suite


@dataclasses.dataclass(frozen=True)
class Row:
    name: str
    command: str  # the arguments of quorate; {etcd} is the path of etcd
    input: Callable = nothing
    codes: tuple[int, ...] = (PASS,)
    prints: str = ""  # a regular expression that the output has to contain
    work: Callable[[str], str] | None = None  # says from the output how much was done, if builds can differ in that


def sizes(name, command, small, large, **shared):
    """Returns two rows. `small` and `large` are the text for `%` in the command, or that text and the input."""
    rows = []
    for size, given in ("small", small), ("large", large):
        text, prepare = (given, nothing) if isinstance(given, str) else given
        rows.append(Row(f"{name}, {size}", command.replace("%", text), prepare, **shared))
    return rows


def runs(output):
    counts = re.findall(r"\b(\d+ (?:run|case)s?): ", output)
    return counts[-1] if counts else "an unknown number of runs"


def shrunk_size(output):
    result = json.loads(next(line for line in output.splitlines() if line.startswith("{")))
    if not result["complete"]:
        raise Unusable("shrink has stopped at its time limit")
    size = result["to"]
    return (f"members {size['members']}, steps {size['steps']}, clients {size['clients']}, requests {size['requests']}, "
            f"{size['length_ns'] / 1e9:g} s; after {result['runs']} runs")


def failure(file, platform):
    return f"{file} {platform} --seed {{seed}}", failing_seed(f"{file} {platform}")


def stored(file, platform):
    return "--db r.db", output_of(f"run {file} {platform} --db r.db")


SIM = "--on sim"
ETCD = "--on sim:etcd={etcd}"
# Release 0.12 calls this line `blame`.
NAMES_A_FAULT = r"(?m)^(cause|blame): .*\b(crash|pause|partition|isolate) "
WATCHER = "--app 'service=exec etcdctl watch --prefix /jobs/'"
PYTHON_SERVICE = "--app 'service=/usr/bin/python3 registry.py' --holds leased=/workers/"
CHART = f"{ETCD} --render 'charts/render careful'"
# A tenth of the bugs. All of them take minutes.
BUGS = """alarm-lifts-other-alarm compaction-at-zero-alarms hash-at-revision-one follower-cannot-promote
    join-takes-removed-id lock-won-with-newer-key new-token-rejected progress-before-events refused-put-applied
    resumed-watch-gets-old-event sole-voter-reads-early transfers-delay-step-down watch-from-now-gets-old-event""".split()

STORED_ON_SIM = stored("failover.yaml", SIM), stored("long.yaml", SIM)
STORED_ON_ETCD = stored("steps.yaml", ETCD), stored("loaded.yaml", ETCD)
CAMPAIGNS = [output_of(*(f"campaign tiny.yaml --seeds 1..{seeds} --shard {i}/2 --db {i}.db" for i in (1, 2)))
             for seeds in (4, 1000)]
TWO_RUNS = [output_of(*(f"run {file} --seed {seed} --db r.db" for seed in (1, 2))) for file in ("failover.yaml", "long.yaml")]
DATA_DIRECTORIES = [("data/n1", output_of(f"run {file} --files data")) for file in ("failover.yaml", "values.yaml")]
LOGS = [("etcd.log", etcd_log(lines)) for lines in (1000, 200_000)]
SMALL_SUITE, LARGE_SUITE = SUITES = sizes("test", "test --jobs 1 -o %", ("100", suite(100)), ("1000", suite(1000)))

ROWS = [
    *sizes("run on sim", f"run % {SIM}", "failover.yaml", "long.yaml"),
    *sizes("run on etcd", f"run % {ETCD}", "steps.yaml", "loaded.yaml"),
    *sizes("run --db on sim", f"run % {SIM} --db r.db", "failover.yaml", "long.yaml"),
    *sizes("run --db on etcd", f"run % {ETCD} --db r.db", "steps.yaml", "loaded.yaml"),
    *sizes("run --twice", "run % --twice", f"failover.yaml {SIM}", f"failover.yaml {ETCD}"),
    *sizes("run --app", "run service % --blame off", f"{SIM} --app service=worker/worker.sh", f"{ETCD} {PYTHON_SERVICE}"),
    *sizes("cause of a run on sim", "run % --blame on", failure("crashes.yaml", SIM), failure("storm.yaml", SIM),
           codes=(UNMET,), prints=NAMES_A_FAULT),
    *sizes("cause of a run on etcd", "run % --blame on", failure("pause.yaml", ETCD), failure("crashes.yaml", ETCD),
           codes=(UNMET,), prints=NAMES_A_FAULT),
    *SUITES,
    *sizes("campaign on sim", f"campaign % {SIM} --db r.db", "failover.yaml --seeds 1..10", "long.yaml --seeds 1..16"),
    *sizes("campaign on etcd", f"campaign % {ETCD} --db r.db", "steps.yaml --seeds 1..5", "failover.yaml --seeds 1..16"),
    *sizes("campaign --each-call", "campaign service --each-call %",
           f"--max-calls 1 {WATCHER}", f"--max-calls 2 {PYTHON_SERVICE}", codes=(PASS, UNMET), work=runs),
    *sizes("campaign chart-basics", f"campaign % {CHART}", "chart-basics/chart-lost-quorum", "chart-basics", work=runs),
    *sizes("runbook", f"runbook {ETCD} --effect none % -- runbooks/restart-careful.sh", "--faults none", "", work=runs),
    *sizes("checkup", f"checkup --members members --status status {ETCD} %", ("--only rolling-restart", healthy_cluster),
           ("", healthy_cluster), codes=(PASS, UNMET)),
    *sizes("checkup of a log", "checkup % --only state", *LOGS, codes=(PASS, UNMET)),
    *sizes("bugs", "bugs {etcd} --on sim:etcd --only %", "stale-read", ",".join(BUGS)),
    *sizes("compare", "compare failover.yaml % -o out", f"{SIM} --seeds 1..10", f"{ETCD} --seeds 1..5"),
    *sizes("plan", "plan %", "--members n1 'add n2'", "--members n1,n2,n3 'replace n3 n4' 'grow 5'"),
    *sizes("sweep", f"sweep steps.yaml {ETCD} --member n1 --step % -o sweep.yaml", "put", "defrag", work=runs),
    *sizes("shrink on sim", "shrink % --json", failure("pause.yaml", SIM), failure("crashes.yaml", SIM), work=shrunk_size),
    *sizes("shrink on etcd", "shrink % --json", failure("pause.yaml", ETCD), failure("minority.yaml", ETCD),
           work=shrunk_size),
    *sizes("blame on sim", "blame %", failure("pause.yaml", SIM), failure("storm.yaml", SIM)),
    *sizes("blame on etcd", "blame %", failure("pause.yaml", ETCD), failure("minority.yaml", ETCD)),
    *sizes("record", "record % -o recorded.yaml", "failover.yaml", "long.yaml"),
    *sizes("replay on sim", "replay %", *STORED_ON_SIM, prints="the same run"),
    *sizes("replay on etcd", "replay %", *STORED_ON_ETCD, prints="the same run"),
    *sizes("replay of logs", "replay % --kinds log", *STORED_ON_ETCD, prints="elected leader"),
    *sizes("replay of steps", "replay % --kinds step", *STORED_ON_ETCD, prints="defrag|crash"),
    *sizes("replay of calls", "replay % --calls", *STORED_ON_ETCD, prints="Put"),
    *sizes("report", "report % -o out", *STORED_ON_ETCD),
    *sizes("report --campaign", "report --campaign --db % -o out", *(("1.db", shards) for shards in CAMPAIGNS)),
    *sizes("merge", "merge -o all.db %", *(("1.db 2.db", shards) for shards in CAMPAIGNS)),
    *sizes("prune", "prune % --size 1KiB", *(("r.db", run) for _, run in STORED_ON_ETCD)),
    *sizes("diff", "diff --db r.db %", *(("1 2", both) for both in TWO_RUNS), codes=(1,)),
    *sizes("history check", "history check %", ("history.jsonl", history(1000, 5)), ("history.jsonl", history(100_000, 10))),
    *sizes("explain", "explain %", "stalled", ("- <etcd.log", LOGS[1][1])),
    *sizes("wal verify", "wal verify %", *DATA_DIRECTORIES),
    *sizes("wal dump", "wal dump %", *DATA_DIRECTORIES),
    *sizes("scenario list", "scenario list %", "questions", "--all"),
    *sizes("self-check", f"self-check {ETCD} --seeds %", "1", "3"),
]

#!/usr/bin/env python3
"""Measures which blocks of etcd's consensus code, and which of etcd's bug fixes, a campaign executes.

Builds Debian's etcd so that each process logs a block when it first executes it. Then carries out the runs of the
campaign in their order, until the CPU time is used up. Blocks that panic or only print are not counted.

The fixes are those of the server in etcd 3.5.6 to 3.5.30 (etcd_fixes.txt). A fix is fully executed if the runs together
reach every block with a line that it wrote, except those that end the process. `--scenario scenarios/hunt` searches the
whole server.

A block that is never reached names a fault, an operation or a size that no scenario generates, unless it is dead code or
needs a malformed request or message. Add what is missing to the tables from which `raft-swarm` draws
(sim/run/nemesis/README.md).
"""

import argparse
import collections
import json
import pathlib
import resource
import subprocess
import sys
import tempfile
import textwrap

import campaign_order
import etcd_blocks
import etcd_build
import etcd_fixes
from etcd_blocks import Block

ROOT = pathlib.Path(__file__).resolve().parents[2]
FILES = """raft/raft.go raft/log.go raft/log_unstable.go raft/read_only.go raft/tracker/progress.go raft/tracker/inflights.go
wal/wal.go wal/decoder.go wal/repair.go etcdserver/raft.go etcdserver/storage.go etcdserver/backend.go etcdserver/server.go
etcdserver/api/snap/snapshotter.go etcdserver/api/snap/db.go etcdserver/api/membership/cluster.go
etcdserver/api/rafthttp/transport.go etcdserver/api/rafthttp/peer.go etcdserver/api/rafthttp/snapshot_sender.go
lease/lessor.go""".split()
SEEDS = 10000


def cpu_seconds_of_children() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def measure(options: argparse.Namespace, etcd: pathlib.Path) -> tuple[set[int], int, float]:
    """Returns the numbers of the blocks that were reached, the number of runs and their CPU time. Raises ValueError if none is."""
    reached: set[int] = set()
    runs, began, used = 0, cpu_seconds_of_children(), 0.0
    seeds = range(options.first_seed, options.first_seed + SEEDS)
    for command in campaign_order.runs(options.build / "bin/quorate", options.scenario, seeds, [f"--on=sim:etcd={etcd}"]):
        if used >= options.seconds or runs == options.runs:
            break
        with tempfile.TemporaryDirectory() as directory:
            done = subprocess.run([*command, "--trace"], cwd=directory, capture_output=True, check=False)
        new = etcd_blocks.logged(done.stdout) - reached
        reached |= new
        runs, used = runs + 1, cpu_seconds_of_children() - began
        run = " ".join([pathlib.Path(command[2]).stem, *command[3:command.index("--on")]])
        print(f"{used:6.1f} of {options.seconds:g} CPU s  {run}: exit {done.returncode}, {len(new)} new blocks", file=sys.stderr, flush=True)
    if not reached:
        raise ValueError(f"no run of {options.scenario} has logged a block; try `quorate campaign` with --on sim:etcd={etcd}")
    return reached, runs, used


def summary(blocks: list[Block], reached: set[int]) -> tuple[dict[str, tuple[int, int]], list[Block]]:
    """Returns the reached and all counted blocks of each package of FILES and of "all", and those that were not reached."""
    counted = {number: block for number, block in enumerate(blocks) if block.is_counted and block.file in FILES}
    missed = [block for number, block in counted.items() if number not in reached]
    totals = collections.Counter(block.package for block in counted.values())
    misses = collections.Counter(block.package for block in missed)
    shares = {package: (total - misses[package], total) for package, total in totals.items()}
    return {**shares, "all": (len(counted) - len(missed), len(counted))}, missed


def instrumented_files(source: pathlib.Path, fixes: list[etcd_fixes.Fix]) -> dict[str, pathlib.Path]:
    """Returns the paths of FILES and of the files with fixes, by their names. Raises ValueError if one of FILES is missing."""
    files = {name: etcd_build.source_file(name, source) for name in FILES}
    further = [path for path in etcd_fixes.files(fixes, source, etcd_build.full_version(source)) if path not in files.values()]
    return {**files, **{str(path.relative_to(source)): path for path in further}}


def fixes_text(score: etcd_fixes.Score, version: str, has_blocks: bool) -> str:
    groups = {"not fully executed": list(score.missed), f"newer than etcd {version}": score.newer,
              "not found in this source, which has other code there": score.not_found}
    total = len(score.executed) + sum(map(len, groups.values()))
    lines = [f"{number}: {block}"[:160] for number, blocks in score.missed.items() for block in blocks if has_blocks]
    lines.append(f"fixes of the server that are fully executed: {len(score.executed)} of {total}")
    for title, numbers in groups.items():
        if numbers:
            lines += textwrap.wrap(f"{len(numbers)} {title}: {' '.join(map(str, numbers))}", 100, initial_indent="  ",
                                   subsequent_indent="    ")
    if score.newer:
        lines.append("  --source takes the source of a newer etcd 3.5")
    return "\n".join(lines)


def fixes_json(score: etcd_fixes.Score) -> dict[str, object]:
    missed = [{"pull_request": number, "not_reached": [block.as_json() for block in blocks]} for number, blocks in score.missed.items()]
    return {"executed": score.executed, "not_executed": missed, "newer_than_source": score.newer, "not_found": score.not_found}


def read_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev coverage", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seconds", type=float, default=600, metavar="N", help="CPU seconds for the runs (600)")
    parser.add_argument("--runs", type=int, metavar="N", help="stop after so many runs, if the seconds last")
    parser.add_argument("--first-seed", type=int, default=1, metavar="N", help="the first seed of each scenario (1)")
    parser.add_argument("--scenario", type=pathlib.Path, default=ROOT / "scenarios/raft", metavar="PATH",
                        help="a file or a directory (scenarios/raft)")
    parser.add_argument("--source", type=pathlib.Path, default=etcd_build.SOURCE, metavar="DIR",
                        help="the source of etcd 3.4 or 3.5, as a module or in a GOPATH (Debian's)")
    parser.add_argument("--build", type=pathlib.Path, default=ROOT / "build", metavar="DIR", help="a release build with quorate")
    parser.add_argument("--blocks", action="store_true", help="list the blocks that were not reached, those of fixes with their pull request")
    parser.add_argument("--json", action="store_true", help="print one JSON object, with those blocks")
    options = parser.parse_args()
    options.scenario, options.source, options.build = options.scenario.resolve(), options.source.resolve(), options.build.resolve()
    if options.seconds <= 0 or options.first_seed < 0 or (options.runs is not None and options.runs <= 0):
        parser.error("--seconds and --runs are more than 0, and --first-seed is 0 or more")
    if not options.scenario.exists() or not (options.build / "bin/quorate").is_file():
        parser.error(f"{options.scenario} and {options.build / 'bin/quorate'} have to exist")
    return options


def main() -> None:
    options = read_options()
    fixes = etcd_fixes.read(etcd_fixes.TABLE.read_text(encoding="utf-8"))
    try:
        version = etcd_build.full_version(options.source)
        print(f"building etcd {etcd_build.release(options.source)}; the first time takes about a CPU minute", file=sys.stderr, flush=True)
        files = instrumented_files(options.source, fixes)
        texts, blocks = etcd_blocks.instrument(files)
        reached, runs, seconds = measure(options, etcd_build.build(options.build / "covered-etcd", texts, options.source))
    except ValueError as error:
        raise SystemExit(f"coverage: {error}") from error
    shares, missed = summary(blocks, reached)
    paths = {name: str(path.relative_to(options.source)) for name, path in files.items()}
    score = etcd_fixes.score(fixes, version, blocks, paths, reached)
    if options.json:
        print(json.dumps({"runs": runs, "cpu_seconds": round(seconds, 1), "not_reached": [block.as_json() for block in missed],
                          "packages": {name: {"reached": hit, "blocks": total} for name, (hit, total) in shares.items()},
                          "etcd": version, "fixes": fixes_json(score)}))
        return
    for block in missed if options.blocks else []:
        print(block)
    print(f"blocks that {runs} runs have reached in {seconds:.0f} CPU seconds")
    for name, (hit, total) in shares.items():
        print(f"  {name:<26} {hit:5} of {total:5}  {100 * hit / total:5.1f} %")
    print(fixes_text(score, version, options.blocks))


if __name__ == "__main__":
    main()

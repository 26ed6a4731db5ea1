"""Records random scenarios, and has `quorate compare` say whether simulated and real etcd agree on each."""

import json
import pathlib
import re
import subprocess
import sys
import tempfile
from typing import Any

CLUSTER = "version: 2\nscenario: random-%d\nmembers: [n1, n2, n3]\nleader: n1\n"
# Only faults that both platforms have. They begin in the first 12 s, and are over after 24 s.
FAULTS = """nemesis:
  crash: {mean-every: 40s, for: 1s..8s, kinds: once}
  power-off: {mean-every: 40s, for: 1s..12s}
  pause: {mean-every: 40s, for: 1s..8s}
  partition: {mean-every: 12s, for: 2s..12s, kinds: [isolate, majority, one-way, bridge]}
  link: {mean-every: 20s, for: 2s..12s, %s}
  calm: 12s
until: 24s
"""
# The seeds take turns with these faults of links.
LINKS = ("loss: 30%", "delay: 200ms", "port: 2380", "connections: existing", "reject: true")
# A connection can stay silent for as long again as its fault has lasted.
MEASUREMENT = "load:\n" + "".join(
    f"  - {{name: to-{name}, endpoints: {name}, mix: {{put: 1}}, rate: 5/s open, session: fresh, timeout: 1s}}\n"
    for name in ("n1", "n2", "n3")) + "until: 45s\n"
COLUMNS = ("write outage", "elections", "until all serve")


def quorate(build: str, work: pathlib.Path, *words: str) -> str:
    done = subprocess.run([str(pathlib.Path(build, "bin", "quorate")), *words], cwd=work, capture_output=True, text=True)
    if done.returncode == 2 or not done.stdout:
        sys.exit(f"quorate {' '.join(words)} failed:\n{done.stdout}{done.stderr}")
    return done.stdout


def record(build: str, work: pathlib.Path, seed: int) -> str:
    """Writes the scenario of a seed, and returns its file. A draw without a fault is repeated."""
    file = work / f"random-{seed}.yaml"
    timeline, draw = None, seed
    while timeline is None:
        file.write_text(CLUSTER % seed + "probe: {put: 1s}\n" + FAULTS % LINKS[seed % len(LINKS)])
        recording = quorate(build, work, "record", file.name, "--seed", str(draw))
        timeline = re.search(r"^timeline:\n(  .*\n)+", recording, re.M)
        draw += 1 << 32
    file.write_text(CLUSTER % seed + f"from: {{seed: {seed}}}\n" + timeline[0] + MEASUREMENT)
    return file.name


def cell(figure: dict[str, Any]) -> str:
    def side(name: str) -> str:
        if name not in figure:
            return "-"
        form = "{:.1f}" if figure["name"].endswith("_ns") else "{:.0f}"
        unit = 1e9 if figure["name"].endswith("_ns") else 1
        low, high = ("never" if figure[name][end] is None else form.format(figure[name][end] / unit) for end in ("low", "high"))
        return low if low == high else f"{low}-{high}"
    return f"{side('simulated')} / {side('real')}{' ' if figure['result'] == 'agree' else '*'}".rjust(24)


def failures(sides: list[dict[str, Any]], scenario: str) -> str:
    return "".join(f"; {count} {verdict} on {side['platform'].split('=')[0]}" for side in sides if side["scenario"] == scenario
                   for verdict, count in side["verdicts"].items() if verdict != "pass")


def agreement(build: str, etcd: str, seeds: range, jobs: int, keep: str | None) -> None:
    print("\nrandom faults in the simulator / on real processes: ranges of 5 seeds and 3 runs, in seconds; * does not agree")
    print("  seed" + "".join(f"{title} ".rjust(24) for title in COLUMNS), flush=True)
    results = []
    with tempfile.TemporaryDirectory() as temporary:
        work = pathlib.Path(keep or temporary)
        work.mkdir(parents=True, exist_ok=True)
        # `compare` finishes the simulated runs first, so they do not take the CPU from the real ones.
        for first in range(0, len(seeds), jobs):
            batch = seeds[first:first + jobs]
            files = [record(build, work, seed) for seed in batch]
            text = quorate(build, work, "compare", *files, "--on", f"sim:etcd={etcd},etcd={etcd}", "--real-runs", "3",
                           "--jobs", str(jobs), "--json")
            (work / f"compare-{batch[0]}.json").write_text(text)
            compared = json.loads(text)
            for seed, row in zip(batch, compared["agreements"], strict=True):
                results.append(row["result"])
                print(f"  {seed:4}" + "".join(map(cell, row["figures"])) +
                      f"  {row['result']}{failures(compared['sides'], row['scenario'])}", flush=True)
    print(f"  the platforms agree on {results.count('agree')} of {len(results)} scenarios", flush=True)

#!/usr/bin/python3
"""No valid scenario aborts Quorate: key_pairs.py QUORATE [SEED [RUNS]]

Every pair of top-level keys occurs in a generated scenario, which has several of them to save time. The seed picks
these and their values, and is that of the runs. Runs of etcd are slow, so the keys that need it get only RUNS of them;
about 40 cover all their pairs.
"""

import itertools
import json
import pathlib
import random
import re
import subprocess
import sys
import tempfile
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import INVALID, QUORATE

SEED = int(sys.argv[1]) if len(sys.argv) > 1 else 1
ETCD_RUNS = int(sys.argv[2]) if len(sys.argv) > 2 else 3
del sys.argv[1:]

BASE = {"version": "2", "scenario": "t", "members": "[n1, n2, n3]", "until": "1s"}
SITES = "sites: {east: [n1], west: [n2, n3]}"
OFTEN = "mean-every: 300ms"
# The value of the key, and after each " | " another key that it needs.
SAMPLES = {
    "version": ["1"],
    "scenario": ["steps"],
    "about": ["Does it work?"],
    "answer": ["It does. | about: Does it work?"],
    "symptoms": ["[no leader] | about: Does it work? | answer: It does."],
    "members": ["1", "3..5", "[n1, n2, n3, steps, probe-put, discovery, app]",
                "{n1: {peer: '10.255.0.1:2380'}, n2: {peer: '10.255.0.2:2380'}, n3: {peer: '10.254.0.1:2380'}}",
                "{n1: {peer: '10.253.0.1:2380'}, n2: {peer: '10.253.0.2:2380'}, n3: {peer: '10.254.255.1:2380'}}",
                "{n1: {peer: '[fd00::1]:2380'}, n2: {client: '10.0.0.4:4001'}, n3: {}}"],
    "flags": ["{election-timeout: 500, heartbeat-interval: 50}", "{snapshot-count: 5}"],
    "configuration": ["random", "[config-file, verify]"],
    "dns": ["{n1.test: n1}"],
    "leader": ["n1"],
    "boot": ["quick", "cold", "cold | timeline: [{at: 0s, start: all}]"],
    "gc": ["rare"],
    "probe": ["{put: 200ms}", "{put: 300ms, get: 300ms, get-serializable: 300ms, metrics: 500ms}"],
    "timeline": ["[{at: 100ms, crash: leader, for: 200ms}, {at: 400ms, partition: {isolate: n1}}]",
                 "[{at: 0s, ctl: put a 1, host: desk}, "
                 "{ctl: 'member add n9 --learner --peer-urls=${n9.peer}'}, {start: n9}]",
                 "[{at: 0s, power-off: n2}, {start: {member: n2, dir: foreign}}]",
                 "[{at: 0s, stop: n2}, {start: {member: n2, address: 10.253.0.1}}]",
                 "[{at: 0s, stop: n2}, {start: {member: n2, address: 10.0.0.4}}]"],
    "until": ["1ms", "3s"],
    "control": ["true"],
    "runbook": ["true", "{voters: 3}"],
    "hosts": ["{data-dir: /var/lib/etcd, provisioned: true} | runbook: true"],
    "pods": ["{domain: etcd.test}"],
    "localhost": ["true | apps: {w: {}}"],
    "outcome": ["applications | apps: {w: {}}"],
    "optional-flags": ["[self-check]"],
    "known-stalls": ["warn"],
    "settle": ["none", "1ms"],
    "audit": ["full", "one-voter", "none"],
    "expect": ["[{at: end, voters: 3}]", "[{during: 0s .. 1s, writes: must}] | probe: {put: 200ms}"],
    "reaches": ["['leader == none']"],
    "sweep": ["point | vary: {point: 1..2} | "
              "timeline: [{at: 0s, crash: {member: n1, op: any, distinct: true, nth: '${point}', within: 1s}}]"],
    "vary": ["{key: [a, b]} | timeline: [{at: 0s, ctl: 'put ${key} 1'}]"],
    "load": ["{rate: 10/s}", "mixed-writes",
             "[{name: a, clients: 2, mix: all}, {name: b, endpoints: n1, session: fresh}]"],
    "apps": ["{w: {}}", "{w: {instances: 2, running: 1, restart: 100ms}}"],
    "nemesis": [f"{{crash: {{{OFTEN}, for: 100ms}}, partition: {{{OFTEN}, for: 100ms}}}}",
                f"{{membership: {{{OFTEN}}}, commands: {{{OFTEN}}}}}",
                f"{{disk: {{{OFTEN}, for: 100ms}}, link: {{{OFTEN}, for: 100ms, delay: 50ms}}, "
                f"recovery: {{{OFTEN}}}}}"],
    "swarm": [f"true | nemesis: {{crash: {{{OFTEN}, for: 100ms}}}} | load: {{rate: 10/s}}", "consensus", "drills"],
    "avoid": ["known-bugs"],
    "budget": ["none"],
    "discovery": ["3"],
    "tls": ["true", "members", "where-possible"],
    "from": ["{seed: 1}"],
    "on": ["sim"],
    "needs": ["{platform: [sim, sim:etcd]}"],
    "data": ["{size: 100kB}"],
    "checkpoint": ["{at: 500ms, seeds: 2}"],
    "weight": ["2"],
    "rounds": ["{cases: 1}"],
    "machines": ["{latency: 3ms, sync: 10ms}", "{tcp-backoff: false}"],
    "spares": ["[n4]", "{n4: {peer: '10.255.0.3:2380'}}"],
    "sites": ["{east: [n1], west: [n2, n3]}", "{steps: [n1, n2, n3], office: []}"],
    "round-trip": [f"20ms | {SITES}"],
    "learners": ["[n5]"],
}
NEED_ETCD = {"configuration", "sweep", "tls", "data", "runbook", "hosts", "pods"}
ASKS = 'curl -s "$QUORATE_CONTROL" -d "crash: n1"; curl -s "$QUORATE_CONTROL" -d undo-all'


def keys_of(key, sample):
    value, *others = sample.split(" | ")
    return dict(other.split(": ", 1) for other in others), {key: value}


def run(samples, *options):
    """Returns the exit code, and the scenario with its output. A sample overrides the keys that others need."""
    keys = dict(BASE)
    for part in 0, 1:
        for sample in samples:
            keys.update(keys_of(*sample)[part])
    text = "".join(f"{key}: {value}\n" for key, value in keys.items())
    words = ["--on", "sim:etcd"] * bool(NEED_ETCD & set(keys))
    words += ["--app", "w=exec sleep 9"] * ("apps" in keys) + ["--start-command", "exec etcd"] * ("pods" in keys)
    script = [ASKS] * ("control" in keys) + ["ssh n1 systemctl restart etcd"] * ("runbook" in keys)
    words += ["--", "sh", "-c", "; ".join(script)] * bool(script)
    with tempfile.TemporaryDirectory() as directory:
        pathlib.Path(directory, "t.yaml").write_text(text)
        done = subprocess.run([QUORATE, "run", "t.yaml", "--seed", str(SEED), *options, *words], cwd=directory,
                              text=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    return done.returncode, text + done.stdout[-2000:]


def extend(pair, uncovered, choices):
    """Returns the pair and further keys that make many uncovered pairs. A run of etcd is slow, so it gets more."""
    keys = sorted(pair)
    on_etcd = bool(NEED_ETCD & pair)
    rest = [key for key in SAMPLES if key not in pair and (on_etcd or key not in NEED_ETCD)]
    choices.shuffle(rest)
    while len(keys) < (10 if on_etcd else 5):
        keys.append(max(rest, key=lambda key: sum({key, other} in uncovered for other in keys)))
        rest.remove(keys[-1])
    return keys


def blamed(samples, said):
    """Returns the sample to leave out of a refused scenario: that with the error, but none of the first pair."""
    line = re.search(r"^t.yaml:(\d+):", said, re.M)
    key = said.splitlines()[int(line[1]) - 1].partition(":")[0] if line else None
    return next((sample for sample in samples[2:] if any(key in keys for keys in keys_of(*sample))), samples[-1])


class KeyPairs(unittest.TestCase):
    def test_each_key_has_a_sample(self):
        schema = json.loads(subprocess.check_output([QUORATE, "scenario", "schema"]))
        self.assertEqual(set(SAMPLES), set(schema["definitions"]["scenario"]["properties"]))

    def test_each_sample_is_valid(self):
        for key, samples in SAMPLES.items():
            for sample in samples:
                with self.subTest(key=key, sample=sample):
                    code, said = run([(key, sample)], "--max-events", "1")
                    self.assertNotEqual(code, INVALID, said)

    def test_each_pair_gets_a_verdict_or_is_refused(self):
        choices = random.Random(SEED)
        uncovered = [set(pair) for pair in itertools.combinations(SAMPLES, 2)]
        choices.shuffle(uncovered)
        uncovered.sort(key=lambda pair: not NEED_ETCD & pair)
        most_refused = len(uncovered) // 20
        for runs in itertools.count():
            if runs == ETCD_RUNS:
                uncovered = [pair for pair in uncovered if not NEED_ETCD & pair]
            if not uncovered:
                break
            samples = [(key, choices.choice(SAMPLES[key])) for key in extend(uncovered[0], uncovered, choices)]
            code, said = run(samples)
            while code == INVALID and len(samples) > 2:
                samples.remove(blamed(samples, said))
                code, said = run(samples)
            most_refused -= code == INVALID
            uncovered = [pair for pair in uncovered if not pair <= dict(samples).keys()]
            with self.subTest(keys=list(dict(samples))):
                self.assertGreaterEqual(code, 0, said)
                self.assertTrue(code == INVALID or "\nverdict: " in said, said)
                self.assertNotIn("node/assertion", said)
        self.assertGreater(most_refused, 0)


if __name__ == "__main__":
    unittest.main()

"""`record` and `shrink` keep what decides a verdict: recordings.py QUORATE [TEST].

The cases are written as `record` writes them, so a recording has to contain each. Between them they have to use every key
of `quorate scenario schema` that a step can have.
"""
import json
import os
import pathlib
import shutil
import sys
import unittest

import yaml

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from simulated.pods import chart_case
from support.case import STALLED, UNDECIDED, UNMET, BaseCase

THREE = "members: [n1, n2, n3]\nleader: n1\nuntil: 3s\n"
ONE_ETCD = "members: [n1]\nboot: quick\nuntil: 1s\nsettle: none\n"
ETCD = "--on=sim:etcd", f"--program=new={shutil.which('etcd')}"

# Each case is the top of a file, and a timeline.
BUILT_IN = [(THREE, steps) for steps in (
    "{at: 1s, as: a}, {after: a + 100ms, when: stable(100ms), within: 1s}, {when: leader == n1, each: true}",
    "{every: 1s..2s, ctl: put a 1, via: n2, host: elsewhere}, {at: 1s, ctl: txn, stdin: \"\\n\\n\\n\"}",
    "{ctl: get a, expect: {stdout: '', contains: a, exit: 0, took: <= 1s, outcome: ok}}, "
    "{ctl: compaction 99, expect: {error: future}}",
    "{transfer: n2}, {compact: newest}",
    "{calls: {Put: {key: a}, times: 4, at-once: 2, timeout: 1s, via: n2, user: 'a:b', needs-leader: true}}, "
    "{calls: {Put: {key: a}, wait: false, optional: true}}, {calls: {Watch: {create_request: {key: a}}, stream: 2, window: 70000}}",
    "{stop: n2, for: 1s}, {crash: n3}, {start: n3, for: 1s}, {pause: n1, for: 100ms}",
    "{power-off: n2, unsynced: random, for: 1s}",
    "{restart: {member: n2, by: crash, down: 1s, flags: {snapshot-count: 5}}, expect: {lost: 0}}",
    "{rolling-restart: {member: [n2, n3], pause: 100ms}}",
    "{save-dir: n3, as: old}, {crash: n3}, "
    "{start: {member: n3, dir: old, data: elsewhere, peer: 'http://10.0.1.3:2380', flags: {snapshot-count: 5}}}",
    "{crash: n3}, {start: {member: n3, address: 10.0.1.3}, expect: {exit: 1, log: error, within: 1s}}",
    "{restart: n3, expect: {log: {etcd: starting, quorated: election}, within: 1s}}",
    "{exit: n3, within: 1s}",
    "{ctl-via: [n1, n2], for: 1s}, {ctl-via: none, for: 1s}, {partition: n1 -> n2, for: 1s, survives-heal: true}",
    "{crash: {member: n2, call: 10}}, {crash: {member: n3, probe: raft.step_down}}, {crash: {member: n3, sync: 2, file: wal}}",
    "{partition: {isolate: n3}, keep: clients, as: cut}, {heal: cut}, {partition: {bridge: n1}}, {partition: {ring: all}}, "
    "{partition: [[n1], [n2, n3]]}, {partition: n1 -> n2}, {heal: }",
    "{link: n1 <-> n2, loss: 1%, delay: 1ms..2ms, duplicate: 2%, reorder: 3%, rate: 900000B/s, reset: 4%, clients: true}, "
    "{link: n1 -> n3, hang: true, reset: true}, {link: n2 -> n3, messages: [append], loss: 5%}",
    "{link: n1 <-> other-members, delay: 1ms}, {link: clients -> members, delay: 1ms}, {partition: n3 -> machines}, "
    "{partition: [[n1, clients], [other-machines]]}",
    "{link: n1 -> n3, port: 2380, larger-than: 1000B, connections: existing, reject: reset}",
    "{disk: {member: n3, fail: {op: sync, count: 1, error: no-space, file: wal}, lie: {count: 1, file: wal}, "
    "rot: {file: wal, bytes: 1, offset: 9}, flip: {count: 1, bits: 2, file: wal}, misdirect: true, stale: true, "
    "short-reads: true, full: 1GB, copy-on-write: true, slow: {by: 1ms, factor: 2}, rate: 9MB/s, stall: true, "
    "drop: 10%, tear: 10%, trash: 10%, names: 10%}}",
    "{crash: [n2, n3]}, {disk: {member: n2, wipe: true}}, {disk: {member: n3, clone: n1}}",
    "{clock: {member: n2, offset: 1s, drift: 200ppm, jump: 2s, forward: 10ms}}, {cpu: {member: n3, slow: 1ms}}",
    "{dns: {peer.example: 10.0.0.9}}",
)] + [
    (THREE + "probe: {put: 100ms}\n", "{partition: {isolate: n1}, for: 100ms, until-recovered: true}"),
    (THREE + "from: {seed: 1}\n", "{crash: n3, strict: true, optional: true}, {ctl: put a 1, relay-part: put}"),
    ("members: [n1]\ndiscovery: 1\nuntil: 1s\n", "{discovery: down}"),
]
ON_ETCD = [(ONE_ETCD + "tls: members\n",
            "{pause: {member: n1, in: mvcc.(*store).Compact, lock: 1, nth: 2, within: 10ms}}, "
            "{crash: {member: n1, op: rename, file: wal, distinct: true, within: 10ms}}, "
            "{power-off: {member: n1, op: mkdir, within: 10ms}, unsynced: random}, "
            "{trust: {member: n1, authorities: [old, new]}}, {renew-certificate: {member: n1, authority: new}}, "
            "{expire-certificate: n1}, {ctl: snapshot status none, program: new}, "
            "{restart: {member: n1, program: new}}, {start: {member: n1, program: new}}")]
OF_RUNBOOK = [("members: [n1]\nboot: quick\nrunbook: true\nhosts: {unit: db, user: root}\n",
               "{lose-response: 1}, {await-command: 2}, {fail-start: 3}, {interrupt: 3, for: 1s}, {backup: /srv/b.db}"),
              ("members: [n1]\nboot: quick\nrunbook: true\nhosts: {unit: db}\n", "{at: 1s, runbook: begin}, {slow-start: 3}")]
OF_CHART = [("members: [etcd-0]\nboot: quick\npods: {}\n", "{upgrade: chart}")]
AT_CALLS = [("members: [n1]\napps: {w: {}}\nuntil: 3s\n",
             "{lose-request: {from: w, method: Put, key: a}}, "
             "{lose-request: {method: Txn, operation: delete}}, {lose-response: {method: Txn, succeeded: true}}, "
             "{lose-response: {prefix: a, nth: 2, within: 1s}}, "
             "{delay-request: {method: [Put, Txn]}, for: 100ms}, {delay-response: {}, for: 100ms}, "
             "{when: 'served(w, Put, \"a\", 2)', within: 1s}")]
RUNBOOK = "etcdctl put a 1; ssh n1 systemctl stop db; ssh n1 systemctl start db"
# These keys stand for other steps, or for none. Verdicts has their tests.
EXPANDED = {("step", "if"), ("step", "repeat"), ("step", "relay"), ("repeat", "times"), ("repeat", "steps")}

# One member that leads at once after a restart, but serves no read for 7 s. Its driver guarantees 2 s.
LATE_READS = r"""#!/bin/sh
[ $1 = describe ] && exec echo '{"protocol": 1, "name": "late", "operations": ["put", "get", "status"], "recovery_seconds": 2}'
cd
if [ $1 = serve ]; then
    [ -f started ] && echo >loading && sleep 7 && rm loading
    echo >started
    exec sleep 9999
fi
while IFS='"' read -r _ _ _ op _ _ _ key _ _ _ value _; do
    file=key-${key%%/*} old=null
    [ -f $file ] && read -r old <$file
    if [ $op = status ]; then echo '{"result": "ok", "role": "leader", "term": 1}'
    elif [ $op = put ]; then echo "\"$value\"" >$file; echo '{"result": "ok"}'
    elif [ -f loading ]; then echo '{"result": "failed", "error": "still loading"}'
    else echo "{\"result\": \"ok\", \"value\": $old}"; fi
done
"""


def load(text):
    """Keeps every value as a text."""
    return yaml.load(text, yaml.BaseLoader)


def contains(whole, part):
    if isinstance(part, dict):
        return isinstance(whole, dict) and all(key in whole and contains(whole[key], part[key]) for key in part)
    return whole == part


class Schema:
    """Finds the keys of the language, each as (definition, key)."""

    def __init__(self, text):
        self.definitions = json.loads(text)["definitions"]

    def maps(self, schema, name=""):
        """Yields the maps and lists that a value can be, with the names of their definitions."""
        if "$comment" in schema:  # another spelling, which is recorded as the usual one
            return
        if "$ref" in schema:
            name = schema["$ref"].rpartition("/")[2]
            yield from self.maps(self.definitions[name], name) if name != "flags" else ()
        for form in schema.get("anyOf", []) + schema.get("allOf", []) + ([schema["items"]] if "items" in schema else []):
            yield from self.maps(form, name)
        if "properties" in schema:
            yield name, schema["properties"]

    def all_keys(self, schema, found):
        for name, properties in self.maps(schema):
            # The methods of `calls` begin with a capital letter, and are all written in the same way.
            for key in {key for key in properties if not key[0].isupper() and (name, key) not in found}:
                found.add((name, key))
                self.all_keys(properties[key], found)
        return found

    def used_keys(self, schema, value):
        for name, properties in self.maps(schema) if isinstance(value, dict) else ():
            for key in value if value.keys() <= properties.keys() else ():
                yield name, key
                yield from self.used_keys(properties[key], value[key])


class Case(BaseCase):
    def scenario(self, top, steps):
        self.write_scenario(f"{top}timeline: [{steps}]")

    def check_kept(self, cases, *options):
        """`record` fails if its file ends in another way than the run."""
        for top, steps in cases:
            with self.subTest(steps):
                self.scenario(top, steps)
                recorded = load(self.stdout("record", "s.yaml", *options))["timeline"]
                self.assertEqual(len(recorded), len(load(f"[{steps}]")))
                for kept, step in zip(recorded, load(f"[{steps}]")):
                    self.assertTrue(contains(kept, step), f"{step} is recorded as {kept}")


class Steps(Case):
    def test_each_key_of_a_step_has_a_case(self):
        schema = Schema(self.stdout("scenario", "schema"))
        step = {"$ref": "#/definitions/step"}
        used = {key for _, steps in BUILT_IN + ON_ETCD + OF_RUNBOOK + OF_CHART + AT_CALLS
                for one in load(f"[{steps}]") for key in schema.used_keys(step, one)}
        self.assertEqual(schema.all_keys(step, set()) - used, EXPANDED)

    def test_each_case_is_kept(self):
        self.check_kept(BUILT_IN)


class Etcd(Case):
    def test_each_case_is_kept(self):
        self.check_kept(ON_ETCD, *ETCD)
        self.check_kept(AT_CALLS, "--app",
                        r"w=while sleep 0.1; do etcdctl put a 1; printf '\ndel b\n\n\n' | etcdctl txn; done")
        self.check_kept(OF_RUNBOOK, "--on=sim:etcd", "--", "sh", "-c", RUNBOOK)
        (self.dir / "m.yaml").write_text(chart_case.manifest(chart_case.container(f"exec {chart_case.ETCD}")))
        self.check_kept(OF_CHART, "--on=sim:etcd", "--render", "cat m.yaml")


class Verdicts(Case):
    def check_verdict(self, code, *options, shrinks=True):
        """Returns the steps of the last file."""
        def failure(file):
            said = self.json("run", file, *options, code=code)
            return said["fingerprint"].partition("/@")[0]
        self.quorate("record", "s.yaml", "-o", "last.yaml", *options)
        self.assertEqual(failure("last.yaml"), failure("s.yaml"))
        if shrinks:
            self.quorate("shrink", "s.yaml", "-o", "last.yaml", "--jobs=1", "--cpu-time=2s", *options)
            self.assertEqual(failure("last.yaml"), failure("s.yaml"))
        return load(pathlib.Path("last.yaml").read_text())["timeline"]

    def test_a_control_case_passes_in_its_recording(self):
        file = self.write_scenario("members: 1\nvary: {mode: [write, skip]}", "if: mode == write, ctl: put a 1",
                                   "if: mode == skip, ctl: get a, expect: empty")
        self.quorate("record", file, "--case=skip", "-o", "skip.yaml")
        self.quorate("run", "skip.yaml")

    def test_an_absent_key_that_nothing_writes(self):
        self.scenario(THREE, "{ctl: put a 1}, {ctl: get b, expect: empty}")
        self.check_verdict(UNDECIDED)

    def test_a_condition_that_never_comes_true(self):
        self.scenario(THREE, "{ctl: put a 1}, {crash: n3}, {when: running(n3), within: 1s}")
        self.assertEqual([step.get("strict") for step in self.check_verdict(UNMET)], [None, "true"])

    def test_a_step_that_cannot_be_done(self):
        self.scenario("members: 3\n", "{crash: n3}, {after: 1s, relay: n3}")
        self.check_verdict(UNDECIDED, shrinks=False)

    def test_a_kind_of_request_that_is_never_served(self):
        pathlib.Path("driver").write_text(LATE_READS.replace("[ -f loading ]", '[ "${key#load}" != "$key" ]'))
        os.chmod("driver", 0o755)
        self.scenario("members: [n1]\nuntil: 1s\nsettle: none\nload: {clients: 1, keys: 1, rate: 40/s, mix: {put: 1, get: 1}}\n", "{at: 0s}")
        self.check_verdict(UNDECIDED, "--on=sim:store=./driver", shrinks=False)

    def test_an_application_that_exits_before_the_fault(self):
        self.scenario("members: [n1]\nuntil: 2s\napps: {brief: {exit: 0}}\n", "{ctl: put a 1}, {at: 1s, pause: n1, for: 10ms}")
        self.check_verdict(UNDECIDED, "--app=brief=true", shrinks=False)

    def test_an_expectation_about_one_round(self):
        self.scenario(THREE.replace("3s", "9s") + "probe: {put: 100ms}\nexpect: [{during: cut, longest-write-outage: <= 1500ms}]\n",
                   "{repeat: {times: 2, steps: [{after: 2s, stop: n3}, "
                   "{save-dir: n3, as: old}, {start: {member: n3, dir: old, flags: {snapshot-count: 9}}}, "
                   "{after: 1s, pause: all, for: '${round}s', as: cut}]}}")
        steps = self.check_verdict(UNMET, shrinks=False)
        self.assertEqual([step["start"]["dir"] for step in steps if "start" in step], ["old", "old-2"])
        self.assertEqual([e["during"] for e in load(pathlib.Path("last.yaml").read_text())["expect"]],
                         ["cut .. cut.end", "cut-2 .. cut-2.end"])

    def test_the_steps_of_one_case(self):
        self.scenario(THREE + "vary: {who: [n2, n3]}\n", "{if: who == n2, crash: n2}, {if: who == n3, stop: '${who}'}")
        self.assertEqual(load(self.stdout("record", "s.yaml", "--case=n3"))["timeline"], [{"at": "0s", "stop": "n3"}])

    def test_a_stall_that_only_the_retries_of_a_relay_show(self):
        pathlib.Path("driver").write_text(LATE_READS)
        os.chmod("driver", 0o755)
        self.scenario("members: [n1]\n", "{relay: n1}")
        steps = self.check_verdict(STALLED, "--on=sim:store=./driver")
        self.assertIn("get", [step.get("relay-part") for step in steps])


if __name__ == "__main__":
    unittest.main()

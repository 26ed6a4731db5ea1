"""The steps that `quorate checkup` prints cure etcd, wherever they are interrupted: checkup_runbook.py QUORATE [TEST].

One run brings a simulated cluster into a bad state, and collects its files. The steps of their checkup become a script,
which `quorate runbook` runs in that state, with an interruption after each command that changes something."""
import json
import os
import pathlib
import re
import shlex
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import ROOT, BaseCase

COLLECT = ROOT / "examples/checkup/collect"
SCENARIO = """version: 2
scenario: state
members: {members}
runbook: true
boot: quick
gc: rare
known-stalls: warn
probe: {{put: 1s}}
timeline:
  - {{at: 0s, ctl: put kept yes, expect: ok}}
{steps}
"""
# The state is complete by then.
PRELUDE = """set -e
sleep 5
unset ETCDCTL_ENDPOINTS
"""
COLLECTION = """cd "$QUORATE_DIR"
ETCDCTL_COMMAND_TIMEOUT=1s sh {collect} files {urls}
for name in {names}; do
    ssh $name cat /etc/default/etcd >files/$name/etcd.env
    ssh $name systemctl cat etcd >files/$name/etcd.service
done
"""


def as_commands(step):
    """Does what the step says, on the machine that it names."""
    text, commands = step["text"], step["commands"]
    host = (re.match(r"On (\w+),", text) or [None, None])[1]
    if not commands:
        settings = re.findall(r"`(ETCD_\w+=.*?)`", text) + ["$printed"] * ("initial-cluster as that step prints it" in text)
        return f'printf "%s\\n" {" ".join(settings)} | ssh {host} "cat >>/etc/default/etcd"\n' if settings else ""
    command = shlex.join(["ssh", host, commands] if host else ["bash", "-c", commands])
    if re.search("until|only when", text) and "stop etcd" not in text:
        return f"until printed=$({command}); do sleep 2; done\n"
    return f"{command}\n"


class Case(BaseCase):
    def finding(self, members, timeline):
        urls = {f"n{i}": f"http://10.0.0.{i}:2379" for i in range(1, members + 1)}
        (self.dir / "state.yaml").write_text(SCENARIO.format(members=members, steps="\n".join(f"  - {step}" for step in timeline)))
        (self.dir / "collect.sh").write_text(PRELUDE + COLLECTION.format(collect=COLLECT, urls=" ".join(map("=".join, urls.items())), names=" ".join(urls)))
        done = self.attempt("run", "state.yaml", "--on=sim:etcd", "--story", "--files=out", f"--host-file={COLLECT}", "--", "bash", "collect.sh")
        collected = list(self.dir.glob("out/*/files"))
        self.assertEqual(len(collected), 1, done.stdout + done.stderr)
        return json.loads(self.attempt("checkup", collected[0], "--only=state", "--json").stdout)["state"]["findings"][0]

    def assert_cured(self, members, timeline, title, repaired, condition):
        finding = self.finding(members, timeline)
        self.assertIn(title, finding["title"])
        steps = [step for step in finding["steps"] if (step["condition"] or "").startswith(condition)]
        check = f"etcdctl --endpoints=http://10.0.0.{repaired}:2379 get kept | grep -x yes\n"
        (self.dir / "steps.sh").write_text(PRELUDE + "".join(as_commands(step) for step in steps) + check)
        if not os.environ.get("QUORATE_ALL"):  # a step that names a command gives each login one row, which is cheaper
            steps = "\n".join(f"  - {step}" for step in [*timeline, "{await-command: 1}"])
            (self.dir / "state.yaml").write_text(SCENARIO.format(members=members, steps=steps))
        done = self.attempt("runbook", "state.yaml", "--faults=interrupt", "--jobs=1", "--json", "--", "bash", "steps.sh")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        # A script that ends with an error can be safe, but has not cured the cluster.
        cases = json.loads(done.stdout)["cases"]
        self.assertEqual({(case["result"], case["warning"] or None, case["exit_code"]) for case in cases},
                         {("ok", None, 0)}, done.stdout)
        self.assertGreater(len(cases), 6)


class Replacement(Case):
    def test_a_member_that_has_lost_its_disk_is_replaced(self):
        self.assert_cured(3, ["{at: 1s, crash: n3}", "{after: 1s, disk: {member: n3, wipe: true}}"], "n3 is unreachable", 3, "Only if the machine")


unittest.main()

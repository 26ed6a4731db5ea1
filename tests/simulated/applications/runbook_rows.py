"""What the table of a runbook says, and that its forked cases replay alone: runbook_rows.py QUORATE [TEST]."""
import os
import pathlib
import shlex
import sqlite3
import subprocess
import sys
import unittest

import runbook_table

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import QUORATE, UNMET

ALL = os.environ.get("QUORATE_ALL")
ONE = "--members=1", "--spares=1"


class Case(runbook_table.Case):
    def outcome(self, *words):
        """Returns the JSON of a command with any verdict."""
        return self.json(*words, code=None)

    def check_replays(self, table):
        for case in table["cases"]:
            if case["command"]:
                self.assertTrue(case["forked"], case["case"])
                run = self.outcome(*shlex.split(case["replay"])[1:])
                self.assertEqual((run["trace_hash"], run["verdict"]), (case["trace_hash"], case["verdict"]), case["case"])


class Servers(Case):
    def test_a_script_on_a_server_is_interrupted_between_its_changes(self):
        (self.dir / "s.sh").write_text("""
            [ -e /etc/a ] && { echo error: found $(cat /etc/a /etc/b /etc/c 2>/dev/null); echo bye; echo ' '; exit 3; }
            { /bin/echo 0; /bin/echo 1; } >/etc/a
            echo 2 >/etc/b
            etcdctl put a 1
            cp /etc/b /etc/c""")
        for shell in ("sh", "bash") if ALL else ("sh",):
            table = self.json_table(f"ssh n1 {shell} $PWD/s.sh", *ONE, "--faults=interrupt")
            self.assertEqual([(c["host"], c["text"]) for c in table["commands"][2:]],
                             [("n1", "etcdctl put a 1"), ("n1", "cp /etc/b /etc/c")])
            self.assertEqual([case["error"] for case in table["cases"][1:]],
                             [f"error: found 0 1{rest}" for rest in ("", " 2", " 2", " 2 2")])
        self.check_replays(table)

    def test_a_scenario_counts_a_login_once_unless_it_splits_them(self):
        said = self.run_steps("{fail-start: 1}", "ssh n1 'touch /etc/a; systemctl restart etcd; systemctl start etcd'",
                              code=UNMET)
        self.assertIn("fail the start by command 1", said)
        self.assertNotIn("command 2", said)

    if ALL:
        def test_concurrent_commands_replay_alone(self):
            self.check_replays(self.json_table("""
                etcdctl defrag & etcdctl put a 1 & etcdctl put b 1 &
                sleep 0.02; ssh n1 touch /etc/a; wait""", *ONE))

        def test_a_loop_over_files_does_not_fill_the_table(self):
            table = self.json_table("ssh n1 'for i in $(seq 40); do touch /etc/f$i; done; etcdctl put a 1'", *ONE,
                                    "--faults=none")
            self.assertEqual(len(table["commands"]), 17)


class Explanations(Case):
    def test_the_table_says_why_a_member_is_down_and_has_the_caveats_of_the_run(self):
        script = "ssh n2 'echo ETCD_HEARTBEAT_INTERVAL=soon >>/etc/default/etcd; systemctl restart etcd'; true"
        case, = self.json_table(script, "--faults=none", code=UNMET)["cases"]
        self.assertRegex(case["members_down"][0], "n2 is down: it exited with code .*soon")
        self.assertIn("n2 is down", (self.dir / "quorate-runbook/t.html").read_text())
        printed = [line[11:60] for line in self.execute(["sh", "-c", case["replay"]], UNMET).splitlines()
                   if line.startswith("caveat ")]
        self.assertTrue(printed)
        for start in printed:
            self.assertIn(start, "\n".join(case["caveats"]))

    def test_a_warning_is_no_open_failure_in_the_results_file(self):
        said = self.table("etcdctl endpoint health && etcdctl put a 1", *ONE, "--faults=crash", "--db=r.db")
        self.assertRegex(said, r"(?s)declined to begin.*\ncaveat .*no quorum")
        with sqlite3.connect(self.dir / "r.db") as db:
            self.assertEqual(db.execute("SELECT * FROM tested_failure WHERE status <> 'accepted'").fetchall(), [])
        self.quorate("report", "--db=r.db", "--campaign", "-o", "all")
        self.assertNotIn("<h2>Failures", (self.dir / "all/index.html").read_text())

    def test_a_long_table_is_read_with_little_memory(self):
        numbers = range(1, 1001)
        (self.dir / "s.yaml").write_text(
            f"version: 2\nscenario: s\nmembers: 1\nprobe: {{put: 1s}}\nrunbook: true\nvary: {{case: {list(numbers)}}}\ntimeline:\n"
            + "".join(f"  - {{if: case == {n}, at: 0s, interrupt: {n}, for: 10s}}\n" for n in numbers))
        with subprocess.Popen([QUORATE, "scenario", "check", "s.yaml"], cwd=self.dir, stdout=subprocess.DEVNULL) as check:
            _, status, usage = os.wait4(check.pid, 0)
        self.assertEqual(status, 0)
        self.assertLess(usage.ru_maxrss, 600_000)  # with room for the quarantine of a sanitizer


class Ansible(Case):
    def play(self, tasks, settings, faults="none"):
        (self.dir / "p.yml").write_text("- hosts: all\n  gather_facts: false\n" + tasks)
        (self.dir / "own.cfg").write_text("[defaults]\ninterpreter_python = /usr/bin/python3\n" + settings)
        (self.dir / "t.sh").write_text("LC_ALL=C.UTF-8 ANSIBLE_CONFIG=own.cfg ansible-playbook -u ops -i n1,n2 p.yml")
        return self.outcome("runbook", "--jobs=1", *ONE, f"--faults={faults}", "--", "sh", "t.sh")

    def test_rows_and_errors_have_their_task_and_host(self):
        table = self.play("""
  tasks:
    - {name: Mark, raw: "sleep 1; touch /etc/{{ inventory_hostname }}", become: true, delegate_to: n1}
    - {name: Give up, fail: {msg: no way}, when: inventory_hostname == 'n2'}
    - {name: Harmless, fail: {}, ignore_errors: true}
""", "stdout_callback = oneline\ncallback_plugins = elsewhere\n")
        self.assertEqual(sorted((c["task"], c["task_host"], c["host"], c["text"]) for c in table["commands"]),
                         [("Mark", host, "n1", f"touch /etc/{host}") for host in ("n1", "n2")])
        self.assertEqual(table["cases"][0]["error"], "[n2] Give up: no way")
        self.assertIn("<strong>[n2] Mark</strong>", (self.dir / "quorate-runbook/t.html").read_text())

    if ALL:
        def test_handlers_loops_and_local_tasks(self):
            table = self.play("""
  become: true
  run_once: true
  vars: {unit: etcd}
  tasks:
    - {name: Configure, copy: {content: x, dest: "/etc/{{ item }}"}, loop: [a, b], notify: bounce}
    - {name: Put, command: etcdctl put a 1, delegate_to: localhost, become: false}
  handlers:
    - {name: "Restart {{ unit }}", listen: bounce, systemd: {name: etcd, state: restarted}}
""", "pipelining = true\n", faults="fail-start")
            self.assertEqual([(c["task"], c["host"], c["text"]) for c in table["commands"]], [
                ("Configure", "n1", "copy"), ("Configure", "n1", "copy"), ("Put", None, "etcdctl put a 1"),
                ("Restart etcd", "n1", "systemctl restart etcd")])
            self.assertIn("command 4: [n1] Restart etcd: systemctl restart etcd", table["cases"][0]["reason"])
            self.assertIn("[n1] Restart etcd: Unable to restart", table["cases"][1]["error"])
            self.check_replays(table)


if __name__ == "__main__":
    unittest.main()

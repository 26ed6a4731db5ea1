"""Upgrades, restores and forced clusters on real processes: maintenance.py QUORATE OTHER_ETCD [TEST]."""
import json
import pathlib
import sqlite3
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from simulated.maintenance.runs import FORCE, OTHER, Case, restore


class Versions(Case):
    def test_each_release_gets_the_flags_in_its_own_spelling(self):
        file = self.scenario("restart: {member: n1, program: b}", "when: joined(n1), within: 60s",
                             "restart: {member: n1, program: c}", "when: joined(n1), within: 60s",
                             "ctl: put a 1 --command-timeout=60s, expect: ok", head="""settle: none
flags: {corrupt-check-time: 1h, initial-corrupt-check: true, enable-lease-checkpoint: false, snapshot-catchup-entries: 9}""")
        said = self.quorate("run", file, "--on", f"etcd={self.release('3.5.30')}", "--json",
                            "--flag", "experimental-watch-progress-notify-interval=5s",
                            "--program", f"b={self.release('3.6.14')}", "--program", f"c={self.release('3.7.1')}")
        new = ("--corrupt-check-time=1h --feature-gates=InitialCorruptCheck=true --feature-gates=LeaseCheckpoint=false "
               "--snapshot-catchup-entries=9 --watch-progress-notify-interval=5s")
        self.assertEqual((self.dir / "flags").read_text().splitlines(), [
            "--experimental-corrupt-check-time=1h --experimental-initial-corrupt-check=true "
            "--experimental-enable-lease-checkpoint=false --experimental-snapshot-catchup-entries=9 "
            "--experimental-watch-progress-notify-interval=5s", new, new])
        self.assertIn("etcd 3.7.1 would refuse --experimental-watch-progress-notify-interval, and got --watch-progress", said)
        self.assertIn("etcd 3.5.30 would refuse --corrupt-check-time", said)
        self.assertNotRegex(said, "etcd 3.7.1 [a-z -]*corrupt-check-time")

    def test_3_7_has_no_discovery(self):
        file = self.scenario(head="discovery: 1")
        for version, lacks in (("3.6.14", False), ("3.7.1", True)):
            said = self.quorate("run", file, "--on", f"etcd={self.release(version)}", code=2)
            self.assertEqual(f"etcd {version} does not have `discovery`" in said, lacks, said)

    def test_the_final_read_has_no_keys_only_if_3_7_may_answer_it(self):
        file = self.scenario("ctl: put a 1 --command-timeout=60s, expect: ok", head="settle: 2m")
        for version, keys_only in (("3.6.14", True), ("3.7.1", False)):
            self.quorate("run", file, "--on", "etcd", "--program", f"new={self.release(version)}", "--db", f"{version}.db")
            said = self.quorate("replay", "--db", f"{version}.db", "--calls")
            self.assertRegex(said, "ledger-.* Range")
            self.assertEqual("keys_only" in said, keys_only, said)

    def test_downgrade_and_migrate_run_the_tools_of_the_named_program(self):
        file = self.scenario(
            'ctl: downgrade enable 3.5, program: new, '
            'expect: {stdout: "etcdctl --endpoints=${n1.client} downgrade enable 3.5 in machine-2\\n"}',
            'ctl: migrate --data-dir data, program: new, host: n1, '
            'expect: {stdout: "etcdutl migrate --data-dir data in machine-1\\n"}', head="settle: none")
        self.quorate("run", file, "--on", "etcd", "--program", f"new={self.release('3.6.14', 'etcdctl', 'etcdutl')}",
                     env=self.env | {"ETCDCTL_ENDPOINTS": "of the user"})


class Members(Case):
    def test_a_member_keeps_its_program_and_the_results_have_its_checksum(self):
        said = self.quorate("run", self.changes_programs(), "--on", "etcd", "--program", f"new={OTHER}", "--db", "r.db")
        self.assertIn("program new: etcd 3.5.99", said)
        with sqlite3.connect(self.dir / "r.db") as db:
            program, = json.loads(db.execute("SELECT knobs FROM run").fetchone()[0])["programs"]
        self.assertRegex(program["checksums"], r"^program=\w{16}$")

    def test_etcd_is_restored_and_forced(self):
        both = "n1=${n1.peer},n2=${n2.peer}"
        patient = "--command-timeout=60s"
        file = self.scenario(f"ctl: put a 1 {patient}", "ctl: snapshot save b.db, host: vault, via: leader, expect: ok",
                             f"ctl: put a 2 {patient}", "crash: all", restore("n1", both), restore("n2", both),
                             "start: {member: n1, dir: vault, data: n1.etcd}, expect: {lost: 1}",
                             "start: {member: n2, dir: vault, data: n2.etcd}", "when: joined(n1) and joined(n2), within: 60s",
                             f"ctl: put b 1 {patient}, via: n2, expect: ok", "stop: n2", "crash: n1",
                             f"start: {{member: n2, {FORCE}}}, expect: {{lost: 0}}", "when: joined(n2), within: 60s",
                             members="[n1, n2]", head="settle: 2m\nexpect: [{at: end, voters: 1, keys: {a: '1', b: '1'}}]")
        self.quorate("run", file, "--on", "etcd")


unittest.main()

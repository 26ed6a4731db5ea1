"""How the changes of a runbook, its warnings and its coverage are shown: runbook_differences.py QUORATE [TEST]."""
import pathlib
import shlex
import sys
import unittest

import runbook_ends
from runbook_ends import ALONE, RESTART, drop_in, on

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import UNMET

COUNT = "echo ETCD_SNAPSHOT_COUNT=77 >>/etc/default/etcd"


def changes(difference, field="changes"):
    return [(change["name"], change["members"], change["after"]) for change in difference[field]]


def one_line(text):
    return " ".join(text.split())


class Case(runbook_ends.Case):
    def shown(self, script, *words, code=0):
        said = self.table(script, "--faults=none", *words, code=code)
        self.assertEqual([line for line in said.splitlines() if len(line) > 100 and "quorate run" not in line], [])
        return one_line(said)

    def page(self):
        return (self.dir / "quorate-runbook/t.html").read_text()


class Changes(Case):
    def test_a_flag_beside_a_configuration_file_is_no_change_but_a_flaw(self):
        words = (*ALONE, "--etcd-config=/etc/etcd/etcd.yml")
        edited = self.once(on("n1", "echo 'quota-backend-bytes: 6442450944' >>/etc/etcd/etcd.yml", RESTART), *words)
        self.assertEqual(changes(edited["difference"]), [("quota-backend-bytes", ["n1"], "6442450944")])
        self.assertEqual(edited["warnings"], [])
        start = "ExecStart=\\nExecStart=/usr/bin/etcd --config-file /etc/etcd/etcd.yml --quota-backend-bytes=6442450944"
        ignored = self.once(on("n1", drop_in(start), "systemctl daemon-reload", RESTART), *words, code=UNMET)
        self.assertEqual(changes(ignored["difference"]), [])
        self.assertRegex("".join(ignored["warnings"]), "on n1, .*--quota-backend-bytes")

    def test_members_that_change_alike_share_a_line(self):
        said = self.shown("".join(on(f"n{i}", COUNT, f"echo ETCD_LISTEN_METRICS_URLS=http://10.0.0.{i}:2381 >>/etc/default/etcd",
                                     RESTART) for i in (1, 2, 3)))
        self.assertIn("snapshot-count on n1, n2, n3: 100000 -> 77", said)
        self.assertIn("listen-metrics-urls on n1, n2, n3: (none) -> http://HOST:2381", said)
        self.assertIn("1 case: 1 ok", said)
        self.assertIn("100000 -&gt; 77", self.page())

    def test_a_restart_changes_nothing(self):
        self.assertRegex(self.shown(on("n1", RESTART), *ALONE),
                         r"at the end etcd 3\.\d\.\d+ on n1 changed nothing besides the revision has risen")

    def test_what_only_the_reboot_loads_is_shown_apart(self):
        self.assertIn("changed nothing at reboot snapshot-count on n1: 100000 -> 77",
                      self.shown(on("n1", COUNT), *ALONE, code=UNMET))

    def test_a_member_that_is_down_is_not_read(self):
        said = self.shown("ssh n3 systemctl stop etcd", code=UNMET)
        self.assertRegex(said, "changed nothing that could be read not read [a-z, ]*settings[a-z, ]* of n3")

    def test_a_restore_takes_the_revision_back_once_and_is_no_warning(self):
        restore = on("n1", "systemctl stop etcd", "rm -rf /var/lib/etcd/default",
                     "etcdctl snapshot restore /var/backups/etcd.db --data-dir /var/lib/etcd/default --name n1"
                     " --initial-cluster n1=http://10.0.0.1:2380 --initial-advertise-peer-urls http://10.0.0.1:2380",
                     "chown -R etcd: /var/lib/etcd", "systemctl start etcd")
        repair = self.once(restore, "--members=1", "--from=lost-data")
        self.assertEqual(([change["name"] for change in repair["difference"]["changes"]], repair["difference"]["at_reboot"]),
                         (["revision"], []))
        self.assertEqual(repair["warnings"], [])
        self.assertIn("the restore drops", " ".join(repair["difference"]["restore"]))
        self.assertLessEqual(set(repair["difference"]["restore"]), set(repair["caveats"]))
        live = self.shown(on("n1", "etcdctl snapshot save /var/backups/etcd.db", "sleep 1") + restore, "--members=1")
        self.assertRegex(live, "no faults ok.* restore the restore drops .* there was no quorum .* besides")
        self.assertNotIn("caveat", live)

    def test_a_long_list_of_keys_is_cut(self):
        puts = "".join(f"{{ctl: put /k/{i:03} v}}, " for i in range(103))
        scenario = self.scenario(f"members: 1\ntimeline: [{puts}{{runbook: begin}}]")
        self.assertIn("103 keys deleted: /k/000, /k/001, /k/002, /k/003, /k/004 and 98 more",
                      self.shown("etcdctl del --prefix /k/", scenario, "--effect=keys=/k/"))
        difference = self.once("etcdctl del --prefix /k/", scenario, "--effect=keys=/k/")["difference"]
        self.assertEqual((len(difference["changes"]), difference["further_keys"]), (100, 3))

    def test_a_fault_is_shown_only_if_its_case_ends_otherwise(self):
        said = one_line(self.table("set -e\n" + on("n1", COUNT) + on("n1", RESTART), *ALONE, "--faults=lose-response"))
        self.assertIn("otherwise in lose-response-1: changed nothing", said)
        self.assertEqual(said.count("100000 -> 77"), 1)
        self.assertIn("Cases that end otherwise", self.page())


class Warnings(Case):
    def test_a_change_on_only_some_members_is_a_flaw_in_the_table_and_in_the_run(self):
        case = self.once(on("n2", COUNT, RESTART), code=UNMET)
        flaw = "a change has reached n2, but not n1, n3: snapshot-count"
        self.assertEqual((case["fingerprint"], case["warnings"], case["caveats"]), ("flaw/uneven-members", [flaw], [flaw]))
        run = self.json("run", "--json", *shlex.split(case["replay"])[2:], code=UNMET)
        self.assertEqual((run["runbook_warnings"], run["difference"]), ([flaw], case["difference"]))
        self.assertIn({"kind": "uneven-members", "class": "flaw", "count": 1, "text": flaw}, run["caveats"])

    def test_a_refused_addition_that_the_script_ignores_is_a_flaw(self):
        script = "etcdctl member add n4 --learner --peer-urls http://10.0.0.1:2380; " + on("n1", "touch /etc/a")
        self.assert_fails(script, ALONE, "flaw/membership", "each `member add` was refused")
        self.once(script, *ALONE, "--effect=none")

    def test_a_member_that_catches_up_with_the_others_gets_no_warning(self):
        scenario = self.scenario("members: {n1: {}, n2: {flags: {snapshot-count: 77}}, n3: {flags: {snapshot-count: 77}}}")
        case = self.once(on("n1", COUNT, RESTART), scenario)
        self.assertEqual((case["result"], changes(case["difference"])), ("ok", [("snapshot-count", ["n1"], "77")]))

    def test_ignored_variables_and_lines_of_units_are_warnings_even_of_a_failed_case(self):
        script = on("n1", "echo ETCD_SNAPSHOTS=77 >>/etc/default/etcd", drop_in("[Unit]\\nEnvironment=A=1"), "systemctl daemon-reload", RESTART)
        case = self.once(script, "--members=1", code=UNMET)
        self.assertRegex(" ".join(case["warnings"]), "systemd ignores this.*unknown variable ETCD_SNAPSHOTS")
        self.assertLessEqual(set(case["warnings"]), set(case["caveats"]))
        self.assertIn("Further warnings", self.page())


class Coverage(Case):
    SCRIPT = on("n1", COUNT, RESTART)

    def test_the_line_to_paste_is_checked_by_the_next_run(self):
        said = self.table(self.SCRIPT, "--faults=none", *ALONE)
        self.assertIn("Whether the runbook does its job was not checked", one_line(said))
        option, = (line.split() for line in said.splitlines() if line.lstrip().startswith("--effect"))
        said = self.shown(self.SCRIPT, *ALONE, *option)
        self.assertIn("has the effect {snapshot-count: 77}, and changes nothing else", said)
        self.assertNotIn("--effect", said.split("covered")[1])

    def test_a_failure_covers_nothing(self):
        self.assertNotIn("covered", self.shown(self.SCRIPT, "--members=1", code=UNMET))

    def test_a_suite_a_campaign_and_a_run_show_the_difference(self):
        (self.dir / "t.sh").write_text(self.SCRIPT)
        (self.dir / "quorate.yaml").write_text(
            "on: sim:etcd\ntests:\n  count: {runbook: sh t.sh, members: 1, faults: none, known: runbook/quorum/stop}\n")
        line = "snapshot-count on n1: 100000 -> 77"
        self.assertRegex(one_line(self.quorate("test", "--jobs=1")), f"{line}.*effect: {{snapshot-count: 77}}")
        self.assertIn(line.replace(">", "&gt;"), (self.dir / "quorate-results/report/index.html").read_text())
        words = (self.scenario("members: 1"), "--on=sim:etcd", ALONE[1])
        self.assertRegex(one_line(self.quorate("run", *words, "--", "sh", "t.sh")), f"{line}.*--effect snapshot-count=77")
        self.assertIn(line, self.quorate("campaign", *words, "--seeds=1..1", "--jobs=1", "--", "sh", "t.sh"))


if __name__ == "__main__":
    unittest.main()

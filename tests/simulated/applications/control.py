"""Steps that an application asks for: control.py QUORATE [TEST]. The guide runs the examples for pytest and Go."""
import json
import shutil
import sqlite3
import unittest
import xml.etree.ElementTree as xml

from runs import HERE, Case

ASK = """ask() {
    status=$1 text=$2
    got=$(curl -s -w '%{http_code}' "${QUORATE_CONTROL:-http://127.0.0.53:61379}" -d "$3")
    case $got in *"$text"*"$status") ;; *) echo "$3: $got"; exit 1 ;; esac
}
"""


def script(case, text, *words, scenario="controlled", command="run", code=0):
    (case.dir / "t.sh").write_text(ASK + "set -e\n" + text)
    return case.quorate(command, scenario, *words, "--", "sh", "t.sh", code=code)


class Steps(Case):
    def test_the_response_comes_when_the_step_has_been_carried_out(self):
        said = script(self, """ask 200 'crash majority' 'crash: majority'
            if quoratectl --command-timeout=3s put a 1; then exit 1; fi
            ask 200 '' '{"start": "all"}'
            ask 200 '' 'when: leader != none and joined(all), within: 20s'
            ask 200 granted 'ctl: lease grant 60, as: grant'
            ask 200 OK 'ctl: "put a 2 --lease=${grant.lease}"'
            ask 200 '' 'partition: [[n1], [n2], [n3]], keep: clients, as: cut'
            if quoratectl --command-timeout=3s put a 1; then exit 1; fi
            ask 200 '' 'heal: cut'
            until quoratectl put a 3; do sleep 1; done""", "--db", "r.db", "--twice")
        self.assertRegex(said, r"step +crash majority")
        self.assertIn("the same in another process", said)
        with sqlite3.connect(self.dir / "r.db") as db:
            self.assertLessEqual({"crash", "partition"}, {kind for kind, in db.execute("SELECT kind FROM fault")})
        self.assertIn("the same run as recorded", self.quorate("replay", "--db", "r.db", "--", "sh", "t.sh"))

    def test_a_wrong_step_gets_an_error_and_changes_nothing(self):
        run = json.loads(script(self, """ask 400 crash 'crahs: leader'
            ask 400 n99 'crash: n99'
            ask 400 'as the body' ''
            ask 400 '' 'crash: n1, at: 5s'
            ask 400 '' 'crash: n1, every: 5s'
            ask 400 '' 'crash: n1}, {crash: n2'
            ask 400 expect 'ctl: get a, expect: ok'
            ask 413 KiB "ctl: put a $(seq -s '' 3000)"
            ask 409 future 'ctl: get a --rev=99'
            ask 409 condition 'when: leader == none, within: 1s'
            ask 409 'no target' 'start: n1'
            quoratectl put a 1""", "--json"))
        self.assertEqual(run["outcome"]["leaderless_ns"], 0)

    def test_a_command_that_cannot_start_gets_an_error_at_once(self):
        script(self, """ask 200 '' 'power-off: n1'
            before=$(date +%s)
            ask 409 'cannot start: its host has no power' 'ctl: get a, host: n1'
            [ $(($(date +%s) - before)) -le 1 ]
            ask 200 '' 'start: n1'
            until quoratectl put a 1; do sleep 1; done""")

    def test_the_scenario_has_to_allow_it(self):
        (self.dir / "t.yaml").write_text("version: 2\nscenario: t\nmembers: 1\nuntil: 2s")
        script(self, """[ -z "${QUORATE_CONTROL:-}" ]; ask 403 'control: true' 'crash: n1'; quoratectl put a 1""",
               scenario="t.yaml")
        self.assertIn("only simulated applications", script(self, "", "--on", "quorated", code=2))

    def test_an_instance_can_end_its_own_partition(self):
        (self.dir / "t.sh").write_text(ASK + """ask 200 '' 'partition: {isolate: w.1}'
            quoratectl --command-timeout=1s get a && exit 1
            ask 200 '' 'heal:'; quoratectl get a""")
        self.quorate("run", self.scenario("w: {exit: 0}", more="until: 9s\ncontrol: true"), "--app", "w=sh t.sh")

    def test_a_scenario_may_have_probes_too(self):
        (self.dir / "t.yaml").write_text("version: 2\nscenario: t\nmembers: 1\ncontrol: true\nuntil: 9s\nprobe: {put: 100ms}")
        script(self, "quoratectl put a 1; sleep 1", scenario="t.yaml")

    def test_a_step_may_name_a_site(self):
        (self.dir / "t.yaml").write_text("version: 2\nscenario: t\nmembers: [n1, n2, n3]\ncontrol: true\nuntil: 9s\n"
                                         "sites: {east: [n1], west: [n2, n3]}")
        script(self, "quoratectl get a; ask 200 '(n2, n3)' 'crash: west'", scenario="t.yaml")

    def test_a_command_in_a_site_has_the_distances_and_the_faults_of_that_site(self):
        (self.dir / "t.yaml").write_text("version: 2\nscenario: t\nmembers: [n1, n2, n3]\ncontrol: true\nuntil: 9s\n"
                                         "sites: {east: [n1, n2], west: [n3]}\nround-trip: 100ms")
        said = script(self, """quoratectl get a; get='ctl: get a --consistency s --command-timeout=50ms'
            ask 409 failed "$get, via: n1, host: west"
            ask 200 '' 'partition: {isolate: west}'
            ask 200 '' "$get, via: n3, host: west"
            ask 200 '' "$get, via: n1, host: east"
            ask 200 '' 'partition: east <-> west'""", scenario="t.yaml")
        self.assertIn("spares n3 <-> app: a site", " ".join(said.split()))

    def test_a_recorded_scenario_leaves_the_steps_to_the_application(self):
        said = script(self, "ask 200 '' 'crash: n1'; until quoratectl put a 1; do sleep 1; done", "-o", "r.yaml",
                      command="record")
        self.assertIn("reproduces the run", said)
        self.assertNotIn("crash: ", (self.dir / "r.yaml").read_text().partition("members:")[2])


class AsWritten(Case):
    def play(self, text):
        """Returns the output of a run whose verdict does not matter."""
        (self.dir / "t.sh").write_text(ASK + "set -e\n" + text)
        return self.execute(["sh", "-c", "quorate run controlled --verbose -- sh t.sh; true"])

    def test_a_step_destroys_data_beyond_the_disk_budget(self):
        starts = "; ".join(f"ask 200 '' 'start: {{member: {name}, dir: empty}}'" for name in ("n1", "n2", "n3"))
        for steps in starts, "ask 200 '' 'disk: {member: [n1, n2, n3], wipe: true}'; ask 200 '' 'start: all'":
            said = self.play(f"""quoratectl put a kept; ask 200 '' 'crash: all'; {steps}; sleep 6
                value=$(quoratectl get a --print-value-only); echo "a is ${{value:-gone}}." """)
            self.assertIn("a is gone.", said)

    def test_a_power_failure_loses_the_data_that_a_requested_fault_has_not_synced(self):
        said = self.play("""quoratectl get a; ask 200 '' 'crash: n2'; ask 200 '' 'disk: {member: n1, lie: true}'
            until quoratectl put a 1; do sleep 1; done; ask 200 '' 'power-off: n1'""")
        self.assertRegex(said, r"(?s)power-off n1.*n1 +beyond the disk budget")
        self.assertNotIn("data loss skipped", said)

    def test_a_step_that_cannot_be_carried_out_is_refused_with_the_reason(self):
        script(self, """quoratectl get a
            ask 409 'finds n2 running' 'start: {member: n2, dir: empty}'
            ask 409 'n1 has no 1 durable bytes at that offset' 'disk: {member: n1, rot: {file: wal, offset: 1GiB}}'
            ask 409 'n4.id} is not known' 'ctl: "member remove ${n4.id}"'
            ask 409 'finds n3 running' 'start: {member: n3, address: 10.0.1.2}'
            ask 200 '' 'crash: [n2, n3]'
            ask 200 '' 'start: {member: n2, address: 10.0.1.2}'
            ask 400 'another machine' 'start: {member: n3, address: 10.0.1.2}'
            ask 400 'dir: foreign' 'start: {member: n3, dir: foreign}'
            ask 200 '' 'start: n3'""")

    def adding(self, url):
        (self.dir / "t.yaml").write_text("version: 2\nscenario: t\nmembers: 2\ncontrol: true\nuntil: 9s\n"
                                         f"timeline: [{{at: 0s, ctl: 'member add n3 --learner --peer-urls={url}', optional: true}}]")
        return "t.yaml"

    def test_an_added_member_may_have_the_port_of_clients_in_its_peer_url(self):
        script(self, "quoratectl get a; ask 200 OK 'ctl: put a 1'", scenario=self.adding("http://10.0.0.9:2379"))

    def test_the_disk_of_a_member_without_a_machine_is_not_copied(self):
        script(self, """quoratectl get a; ask 200 OK 'ctl: put a 1'
            for step in 'start: {member: n2, dir: n3}' 'disk: {member: n2, clone: n3}' 'save-dir: n3, as: old'; do
                ask 400 'n3 has no disk' "$step"
            done""", scenario=self.adding("http://10.0.0.1:2380"))

    def test_a_step_without_an_effect_has_to_be_optional(self):
        steps = "quoratectl put a 1; ask 200 '' 'link: n1 -> n2, port: 2381%s'; ask 200 '' undo-all"
        said = script(self, steps % "", code=6)
        self.assertRegex(" ".join(said.split()), "the requested step .* had no effect: 2381")
        script(self, steps % ", optional: true")

    def test_the_flags_of_a_step_get_the_urls_of_the_scenario(self):
        (self.dir / "t.yaml").write_text("version: 2\nscenario: t\nmembers: {n1: {client: '10.1.2.3:4001'}}\ncontrol: true\n"
                                         "until: 1m")
        script(self, """ask 200 '' 'crash: n1'
            ask 200 '' 'start: {member: n1, flags: {listen-client-urls: "${n1.client}"}}'
            sleep 5; quoratectl put a 1""", scenario="t.yaml")


IS = """is() { ask 200 '' "when: $1, within: 10ms"; }
slow() { ! ETCDCTL_ENDPOINTS=$(echo "$ETCDCTL_ENDPOINTS" | cut -d, -f"$1") quoratectl --command-timeout=300ms get a; }
"""


class Overlaps(Case):
    def test_the_end_of_a_fault_leaves_the_other_faults_of_its_member_in_force(self):
        said = script(self, IS + """slow 1 && exit 1
            ask 200 '' 'crash: n2, for: 2s'; ask 200 '' 'start: n2'; ask 200 '' 'crash: n2'
            sleep 3; is 'not running(n2)'
            ask 200 '' 'power-off: [n1, n2], for: 1s'; sleep 2; is 'running(n1) and not running(n2)'
            ask 200 '' 'start: n2, for: 2s'; ask 200 '' 'restart: n2'; sleep 3; is 'running(n2)'
            for fault in 'pause: n1' 'cpu: {member: n1, slow: 5s}'; do
                ask 200 healthy undo-all
                ask 200 '' "$fault"; ask 200 '' "$fault, for: 1s"; sleep 2; slow 1
            done""")
        self.assertNotIn("as expected", said)

    def test_a_written_timer_does_not_end_a_later_fault(self):
        for host in "n1", "w.1":
            file = self.scenario("w: {}", f"at: 1s, crash: {host}, for: 3s", f"at: 2s, start: {host}",
                                 f"at: 3s, crash: {host}", f"at: 5s, when: not running({host}), within: 10ms",
                                 members=3, more="until: 6s")
            self.quorate("run", file, "--app", "w=quoratectl get a; sleep 99")


class Undoing(Case):
    def test_the_faults_of_the_file_stay_and_those_of_instances_end(self):
        file = self.scenario("w: {instances: 3, running: 2}", "at: 0s, crash: n3", members=3,
                             more="until: 1m\ncontrol: true")
        script(self, IS + """for step in 'crash: w.1' 'start: w.3' 'crash: w.3' 'stop: w.2' 'crash: n1'; do
                ask 200 '' "$step"
            done
            ask 400 alone 'undo-all: n1'
            ask 200 healthy '{"undo-all": true}'
            is 'running(w.1) and running(w.2) and not running(w.3) and joined(n1) and not running(n3)'
            quoratectl get a""", "--app", "w=quoratectl get a; sleep 99", scenario=file)

    def test_a_cluster_that_cannot_recover_gets_an_error(self):
        (self.dir / "t.yaml").write_text("version: 2\nscenario: t\nmembers: 3\ncontrol: true\nuntil: 3m\n"
                                         "timeline: [{at: 1s, partition: {isolate: all}}]")
        script(self, "quoratectl get a; sleep 5; ask 409 'no leader' undo-all", scenario="t.yaml")


class SilentLinks(Case):
    def test_the_members_that_a_fault_has_parted_can_elect_a_leader_after_undo_all(self):
        """On etcd 3.5, the streams between the followers stay silent, or are dead after the power failure."""
        (self.dir / "t.yaml").write_text("version: 2\nscenario: t\nmembers: [n1, n2, n3]\nleader: n1\ncontrol: true\n"
                                         "until: 5m\nknown-stalls: warn\naudit: none\nsettle: none")
        for fault, seconds in ("partition: n2 <-> n3", 15), ("power-off: n3", 1):
            script(self, f"""quoratectl put a 1; ask 200 '' '{fault}'; sleep {seconds}; ask 200 healthy undo-all
                ask 200 '' 'crash: n1'; ask 200 '' 'when: leader != none, within: 4s'""", "--on", "sim:etcd", scenario="t.yaml")


class Suite(Case):
    def test_twenty_tests_give_the_same_results_in_any_order(self):
        shutil.copy(HERE.parents[2] / "examples/control/conftest.py", self.dir)
        shutil.copytree(HERE / "suite", self.dir, dirs_exist_ok=True)
        # With the audit and TCP's backoff, etcd 3.5.16 fails by its bugs member-change-not-stored and silent-stream-kept.
        controlled = (HERE.parents[2] / "scenarios/applications/controlled.yaml").read_text()
        (self.dir / "lenient.yaml").write_text(controlled + "audit: none\nmachines: {tcp-backoff: false}\n")
        for order, (file, platform) in enumerate([("controlled", "sim")] * 2 + [("lenient.yaml", "sim:etcd")]):
            said = self.quorate("run", file, "--on", platform, "--", "env", f"ORDER={order}", "PYTHONPATH=.",
                                "pytest", "-p", "shuffle", "--tb=line", "--junitxml", "out/junit.xml", "faults.py", code=7)
            tests = xml.parse(self.dir / "out/junit.xml").findall(".//testcase")
            self.assertEqual(len(tests), 20)
            for test in tests:
                expected = {"fails": ["failure"], "skipped": ["skipped"]}.get(test.get("name").rpartition("_")[2], [])
                self.assertEqual([result.tag for result in test], expected, said)


class Coverage(Case):
    def test_pytest_measures_coverage_and_run_writes_its_reports(self):
        (self.dir / "test_a.py").write_text("import os\ndef test_a():\n    assert os.system('quoratectl put a 1') == 0\n")
        said = self.quorate("run", "controlled", "--", "pytest", "--cov=.", "--cov-report=term", "--cov-report=xml",
                            "--cov-report", "html:out/pages")
        self.assertRegex(said, r"test_a.py +3 +0 +100%")
        self.assertEqual(xml.parse(self.dir / "coverage.xml").find(".//class").get("line-rate"), "1")
        self.assertIn("test_a.py", (self.dir / "out/pages/index.html").read_text())

    def test_a_suite_writes_beside_its_files_and_only_files_brings_that_out(self):
        (self.dir / "test_a.py").write_text("import os\ndef test_a():\n    assert os.system('quoratectl put a 1') == 0\n")
        (self.dir / "pytest.ini").write_text("[pytest]\nfilterwarnings = error\naddopts = --junitxml=junit.xml\n")
        before = sorted(self.dir.iterdir())
        script(self, "echo 1 >app.pid; echo 2 >/etc/app; echo 3 >~/own; rm reach.sh; pytest", "--files", "out")
        self.assertEqual(sorted(self.dir.iterdir()), sorted([*before, self.dir / "out", self.dir / "t.sh"]))
        self.assertEqual(len(xml.parse(self.dir / "out/app.cwd/junit.xml").findall(".//testcase")), 1)
        self.assertEqual([(self.dir / "out" / name).read_text() for name in ("app.cwd/app.pid", "app.root/etc/app", "app/own")],
                         ["1\n", "2\n", "3\n"])
        self.assertFalse((self.dir / "out/app.cwd/reach.sh").exists() or (self.dir / "out/app.root/data").exists())


class OwnConnection(Case):
    def test_a_fault_of_the_command_spares_its_other_links_and_the_cluster(self):
        run = json.loads(script(self, IS + """for fault in 'partition: app <-> n1' 'link: n1 -> app, delay: 1s' \\
                    'link: app -> n1, loss: 100%' 'link: n1 <-> n1, clients: true, hang: true'; do
                ask 200 '' "$fault"; slow 1; slow 2 && exit 1
                ask 409 'has a fault' 'ctl: snapshot save /data/b.db, via: n1'
                ask 200 '' undo-all; slow 1 && exit 1
            done
            ask 200 '' 'partition: {isolate: app}'; slow 2; slow 3; ask 200 OK 'ctl: put a 1'
            ask 400 Raft 'link: app <-> n1, messages: append, loss: 5%'
            ask 200 '' undo-all
            curl -s "${ETCDCTL_ENDPOINTS%%,*}/v3/watch" -d '{"create_request": {"key": "YQ=="}}' &
            sleep 1; ask 200 '' 'link: app <-> all, reset: true'; wait $! && exit 1
            ask 400 'only be isolated' 'crash: app'
            ETCDCTL_ENDPOINTS=${ETCDCTL_ENDPOINTS%%,*} quoratectl snapshot save /data/a.db
            ask 200 '' 'ctl: snapshot status /data/a.db'""", "--json"))
        self.assertEqual(run["outcome"]["leaderless_ns"], 0)

    def test_a_fault_of_the_clients_hits_the_command_and_a_machine_that_is_added_later(self):
        said = script(self, IS + """ask 200 '' 'partition: clients <-> n1'; slow 1; slow 2 && exit 1
            ask 409 failed 'ctl: get a --command-timeout=1s, via: n1, host: new'
            ask 200 '' undo-all; ask 200 '' 'ctl: get a, via: n1, host: new'
            ask 200 '' 'link: follower <-> others, delay: 1ms'""")
        self.assertRegex(" ".join(said.split()), "spares n. <-> n.: `others` are")


class Runner(Case):
    def test_the_command_shares_its_files_with_the_steps_of_the_file(self):
        (self.dir / "t.yaml").write_text("version: 2\nscenario: t\nmembers: 1\ncontrol: true\nuntil: 3s\n"
                                         "timeline: [{at: 0s, ctl: snapshot save /data/x.db}]")
        script(self, "sleep 1; quoratectl get a && quoratectl snapshot status /data/x.db", scenario="t.yaml")

    def test_a_failed_command_shows_its_lines_unchanged_up_to_the_limit(self):
        said = script(self, "printf 'a\\n\\n\\tb%0500d\\n' 0; seq 30; exit 1", code=7)
        self.assertIn("\na\n\n\tb" + "0" * 500 + "\n1\n2\n", said)
        said = script(self, "seq -f %01000g 1200; exit 1", code=7)
        self.assertRegex(said, r"\n0{999}1\n(?s:.*)\n\[15\d lines are left out(?s:.*)\n0{996}1200\n")

    def test_only_run_writes_a_report_and_a_replay_does_not_mind_it(self):
        (self.dir / "t.sh").write_text('quoratectl put a 1; echo covered >"${1#*=}"')
        command = "--", "sh", "t.sh", "-test.coverprofile=c.out"
        self.quorate("campaign", "controlled", "--seeds", "1..1", *command)
        self.assertFalse((self.dir / "c.out").exists())
        (self.dir / "c.out").write_text("an earlier and longer report\n")
        self.quorate("run", "controlled", "--db", "r.db", *command)
        self.assertEqual((self.dir / "c.out").read_text(), "covered\n")
        self.assertIn("the same run as recorded", self.quorate("replay", "--db", "r.db", *command))
        self.assertIn("still that of an earlier run",
                      self.quorate("run", "controlled", "--", "sh", "-c", "quoratectl get a", "--junitxml=c.out"))
        self.assertIn("cannot write the report",
                      self.quorate("run", "controlled", *command[:3], "--junitxml=c.out/x", code=6))

    def test_a_go_test_can_write_its_counters_although_their_directory_is_gone(self):
        (self.dir / "t.sh").write_text('quoratectl put a 1 && echo 1 >"${1#*=}/covcounters"')
        self.quorate("run", "controlled", "--", "sh", "t.sh", f"-test.gocoverdir={self.dir}/gone/gocoverdir")

    def test_an_application_whose_calls_are_read_leaves_no_check_inconclusive(self):
        self.assertNotIn("caveat", script(self, "quoratectl put a 1"))
        self.assertNotIn("inconclusive", script(self, "quoratectl put a 1", "--verbose"))


class LostResponses(Case):
    def test_the_write_is_applied_and_only_its_response_is_lost(self):
        for platform in "sim", "sim:etcd":
            said = script(self, """ask 200 '' lose-response
                quoratectl get a
                quoratectl put a 0 --lease=4d 2>&1 | grep 'lease not found'
                if etcdctl put a 1; then exit 1; fi
                [ "$(quoratectl get a --print-value-only)" = 1 ]
                quoratectl put a 2""", "--on", platform)
            self.assertIn("lose the response to a write", said)
            self.assertIn("3 served, 1 failed, 1 rejected", said)

    def test_a_response_that_is_never_lost_is_no_pass(self):
        self.assertIn("asked for `lose-response`", script(self, "ask 200 '' lose-response; quoratectl get a", code=6))


if __name__ == "__main__":
    unittest.main()

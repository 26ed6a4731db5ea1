"""Steps that an application asks for: control.py QUORATE [TEST]. The guide runs the examples for pytest and Go."""
import json
import sqlite3
import unittest

from runs import Case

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
        (self.dir / "t.yaml").write_text("version: 1\nscenario: t\nmembers: 1\nuntil: 2s")
        script(self, """[ -z "${QUORATE_CONTROL:-}" ]; ask 403 'control: true' 'crash: n1'; quoratectl put a 1""",
               scenario="t.yaml")
        self.assertIn("only simulated applications", script(self, "", "--on", "quorated", code=2))

    def test_an_instance_can_end_its_own_partition(self):
        (self.dir / "t.sh").write_text(ASK + """ask 200 '' 'partition: {isolate: w.1}'
            quoratectl --command-timeout=1s get a && exit 1
            ask 200 '' 'heal:'; quoratectl get a""")
        self.quorate("run", self.scenario("w: {exit: 0}", more="until: 9s\ncontrol: true"), "--app", "w=sh t.sh")

    def test_a_step_may_name_a_site(self):
        (self.dir / "t.yaml").write_text("version: 1\nscenario: t\nmembers: [n1, n2, n3]\ncontrol: true\nuntil: 9s\n"
                                         "sites: {east: [n1], west: [n2, n3]}")
        script(self, "quoratectl get a; ask 200 '(n2, n3)' 'crash: west'", scenario="t.yaml")

    def test_a_recorded_scenario_leaves_the_steps_to_the_application(self):
        said = script(self, "ask 200 '' 'crash: n1'; until quoratectl put a 1; do sleep 1; done", "-o", "r.yaml",
                      command="record")
        self.assertIn("reproduces the run", said)
        self.assertNotIn("crash: ", (self.dir / "r.yaml").read_text().partition("members:")[2])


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

    def test_a_response_that_is_never_lost_is_a_caveat(self):
        self.assertIn("asked for `lose-response`", script(self, "ask 200 '' lose-response; quoratectl get a"))


if __name__ == "__main__":
    unittest.main()

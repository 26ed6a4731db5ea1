"""Applications with a leader and standbys, also after the timeline: roles.py QUORATE [TEST]."""
import json
import re
import shlex
import shutil
import unittest

import runs

SIGNS = "leads: ^leading, yields: ^following"
QUICK = "boot: quick\nflags: {heartbeat-interval: 200}\n"
TAKEOVER = "at: 5s, partition: {isolate: w.1}, for: 18s"
ONE_LEADER = "{at: end, most-leaders: 1}"


class Case(runs.Case):
    def said(self, *words, code=0):
        return " ".join(self.quorate(*words, code=code).split())

    def controller(self, flaw="", keys=SIGNS, more="", steps=(TAKEOVER,)):
        shutil.copy(runs.HERE / "controller.sh", self.dir)
        file = self.scenario(f"w: {{instances: 2, final-outage: true, {keys}}}", *steps, more=f"{QUICK}until: 30s\n{more}")
        return file, "--app", f"w=./controller.sh {flaw}"

    def report(self, *words, code=0):
        return json.loads(self.quorate("run", *words, "--json", code=code))


class WholeRun(Case):
    def late(self, expectation, first, second, code=0, steps=()):
        """Runs a script in each of two instances. `finally` keeps them running until 8 s, after a timeline of 3 s."""
        file = self.scenario(f"w: {{instances: 2, {SIGNS}, finally: ^done}}", *steps,
                             more=f"{QUICK}until: 3s\nexpect: [{expectation}]")
        (self.dir / "w.sh").write_text(f"(quoratectl put a 1; sleep 8; echo done) &\nif [ $QUORATE_INSTANCE = 1 ]; then {first}; else {second}; fi\n"
                                       "sleep 999")
        return self.said("run", file, "--app", "w=sh w.sh", code=code)

    def test_two_leaders_in_the_final_outage_fail(self):
        options = {"keys": SIGNS + ", holds: {leased: {/leader: 1}}", "more": f"expect: [{ONE_LEADER}]",
                   "steps": ["at: 4s, crash: w.leader, for: 1s"]}
        self.assertIn("most leaders 1", self.said("run", *self.controller(**options)))
        said = self.said("run", *self.controller("stubborn", **options), "--verbose", code=7)
        self.assertRegex(said, "w.1 and w.2 led from .* after the timeline")
        self.assertIn("kept leading after its lease had expired", said)
        self.assertIn("impact: an application had several leaders", said)

    def test_each_limit_on_several_leaders_that_reaches_the_end_goes_on(self):
        overlap = "echo leading", "sleep 4; echo leading; sleep 2; echo following"
        for expectation, code in (("{at: end, time-with-several-leaders: <= 1s}", 7), ("{at: end, most-leaders: 2}", 0),
                                  ("{during: 1s .. end, most-leaders: 1}", 7), ("{during: 1s .. 2s, most-leaders: 1}", 0)):
            self.assertIn("most leaders 2, several for 2.0", self.late(expectation, *overlap, code=code))

    def test_an_overlap_that_outlasts_the_timeline_counts_whole_and_fails_once(self):
        overlap = "echo leading", "sleep 2; echo leading; sleep 4; echo following"
        self.assertIn("got 4", self.late("{at: end, time-with-several-leaders: <= 2s}", *overlap, code=7))
        self.assertEqual(self.late(ONE_LEADER, *overlap, code=7).count("FAIL "), 1)

    def test_availability_covers_only_the_timeline(self):
        self.late("{at: end, most-leaders: 1, leader-changes: 0, time-without-holder: 0s}",
                  "echo leading; sleep 4; echo following", "sleep 6; echo leading")
        self.late("{at: end, most-leaders: 0}", "sleep 4; echo leading", ":")

    def test_a_leader_that_the_recovery_resumes_has_its_grace_period(self):
        for first, code in ("echo leading; sleep 2; echo following", 0), ("echo leading", 7):
            self.late(ONE_LEADER, first, "sleep 2; echo leading", code=code, steps=["at: 1s, pause: w.1"])

    def test_a_leader_that_is_only_resumed_to_shut_down_does_not_lead_again(self):
        file = self.scenario(f"w: {{instances: 2, {SIGNS}}}", "at: 1500ms, pause: w.1",
                             more=f"{QUICK}until: 3s\nexpect: [{ONE_LEADER}]")
        (self.dir / "w.sh").write_text("trap 'sleep 3; exit 0' TERM; quoratectl put a 1\n"
                                       "sleep $QUORATE_INSTANCE; echo leading; sleep 999 & wait")
        self.quorate("run", file, "--app", "w=sh w.sh")

    def test_a_cluster_that_first_serves_after_the_timeline_may_not_lose_writes(self):
        wipes = [f"disk: {{member: n{n}, wipe: true}}" for n in (1, 2, 3)]
        for put, code in ("ctl: put a 1", 7), ("ctl: get a", 6):
            file = self.scenario("w: {}", put, "at: 2s, crash: all", *wipes, "at: 3s, start: all", members=3, more="until: 3010ms")
            said = self.said("run", file, "--app", "w=quoratectl get a; sleep 999", "--", "sh", "-c", "sleep 8; quoratectl get a",
                             code=code)
            self.assertIn("--known epoch/lost" if code == 7 else "recovery after the timeline was not checked", said)


class FinalOutage(Case):
    def outage(self, flaw, keys, more=""):
        shutil.copy(runs.HERE / "controller.sh", self.dir)
        file = self.scenario(f"w: {{instances: 2, final-outage: true, holds: {{leased: {{/leader: 1}}}}, env: {{APP_FIRST: 2}}, {keys}}}",
                             more=f"{QUICK}until: 3s\n{more}")
        return "run", file, "--blame=off", "--app", f"w=./controller.sh {flaw}"

    def test_the_successor_of_any_first_leader_is_cut_off(self):
        said = self.said(*self.outage("heir", SIGNS, "expect: [{during: 0s .. end, most-leaders: <= 1}]"), code=7)
        self.assertIn("several leaders", said)

    def test_without_leads_the_holder_of_the_key_goes_first_and_a_waiter_last(self):
        turns = re.findall(r"final outage: isolate (w.\d(?:, w.\d)?)", self.said(*self.outage("", "")))
        self.assertEqual(turns, ["w.2", "w.1", "w.1", "w.1, w.2"])


def line(kind, role):
    return f"{kind}-by-leader=/jobs/" if role == "leader" else f"{kind}=/jobs/={role}"


class Standbys(Case):
    def test_a_correct_controller_passes_without_a_line_and_with_the_suggested_one(self):
        for keys, role in (SIGNS, "leader"), ("", "1+"):
            suggestion = self.report(*self.controller(keys=keys))["suggested_holds"][0]
            self.assertEqual(suggestion["options"], f"--holds leased=/leader=1,{line('mirror', role)}")
            self.assertEqual(suggestion["warnings"], [])
            said = self.said("run", *self.controller(keys=keys), *shlex.split(suggestion["options"]))
            self.assertEqual(said.count(": w holds `"), 2)
        self.assertEqual(suggestion["key"], "holds: {leased: {/leader: 1}, mirror: {/jobs/: 1+}}")


class Flaws(Case):
    def test_a_new_leader_has_to_watch(self):
        self.assertIn("was not seen to recover", self.said("run", *self.controller("blind"), code=6))
        for role, text in (("leader", "the leader w.2 has had no watch of /jobs/ since"),
                           ("1+", "w has 0 instances with a watch of /jobs/ instead of at least 1")):
            self.assertIn(text, self.said("run", *self.controller("blind"), "--holds", line("watch", role), code=7))

    def test_a_run_without_a_takeover_says_so(self):
        for flaw, step, warns in ("blind", "at: 5s, crash: w.2, for: 1s", True), ("", TAKEOVER, False):
            file, *app = self.controller(flaw, steps=[step])
            (self.dir / file).write_text((self.dir / file).read_text().replace("final-outage: true, ", ""))
            self.assertEqual("only w.1 has led" in self.said("run", file, *app, "--holds", "watch-by-leader=/jobs/"), warns)

    def test_some_instance_has_to_lead(self):
        said = self.said("run", *self.controller("retiring", SIGNS + ", holds: {mirror: {/jobs/: leader}}"), code=7)
        self.assertIn("w has had no leader to watch /jobs/ since", said)

    def test_a_shared_mirror_may_not_skip_revisions(self):
        for role in "leader", "1":
            report = self.report(*self.controller("hasty"), "--holds", f"{line('mirror', role)},{line('watch', role)}", code=7)
            self.assertEqual([check["state"] for check in report["holds"]], ["skipped", "held"])

    def test_a_count_is_exact_and_a_standby_may_watch_beside_the_leader(self):
        words = "run", *self.controller("lingering"), "--holds"
        self.assertIn("w has 2 instances with a watch of /jobs/ instead of 1", self.said(*words, "watch=/jobs/=1", code=7))
        self.quorate(*words, "watch=/jobs/=1+,mirror-by-leader=/jobs/")
        self.assertIn("w.1 has skipped revisions", self.said(*words, "mirror=/jobs/=1+", code=7))

    def test_a_line_for_each_instance_names_the_role(self):
        said = self.said("run", *self.controller(), "--holds", "mirror=/jobs/", code=7)
        self.assertIn("declare mirror-by-leader=/jobs/", said)

    def test_a_prefix_that_no_leader_has_watched_is_undecided(self):
        self.assertIn("never watched this prefix", self.said("run", *self.controller(), "--holds", "watch-by-leader=/tasks/", code=6))

    def test_a_suite_takes_roles(self):
        file, _, app = self.controller()
        test = {"scenarios": [file], "app": [app], "seeds": "1..1", "holds": {"mirror": {"/jobs/": "leader"}, "watch": {"/jobs/": 2}}}
        (self.dir / "quorate.yaml").write_text(json.dumps({"tests": {"w": test}}))
        self.assertIn("--holds mirror-by-leader=/jobs/ --holds watch=/jobs/=2", self.said("test", "--blame=off", code=7))

    def test_a_campaign_suggests_the_role(self):
        summary = self.json("campaign", *self.controller(), "--seeds", "1..2", "--jobs", "1")
        self.assertEqual(summary["suggested_holds"][0]["options"], "--holds leased=/leader=1,mirror-by-leader=/jobs/")


class Inputs(Case):
    def test_a_prefix_may_end_like_a_role(self):
        report = self.report(*self.controller(), "--holds", "watch=/role=leader", code=6)
        self.assertEqual({check["holds"] for check in report["holds"]}, {r"watch=/role\x3dleader"})

    def test_a_role_that_the_application_cannot_have_is_refused(self):
        for key, option, text in (("watch: {/a/: leader}", "watch-by-leader=/a/", "give the application `leads`"),
                                  ("mirror: {/a/: 3+}", "mirror=/a/=3+", "w has only 2"),
                                  ("watch: [{/a/: 1}, {/a/: 2}]", "watch=/a/=1,watch-by-leader=/a/", "two counts"),
                                  ("watch: {/a/: 0}", "watch=/a/=0", "leader"),
                                  ("leased: {/a/: leader}", "leased-by-leader=/a/", "to 1000000")):
            self.assertIn(text, self.said("run", *self.controller(keys=f"holds: {{{key}}}"), code=2))
            for verb in ["run"], ["campaign", "--seeds", "1..1"]:
                self.assertIn(text, self.said(*verb, *self.controller(keys=""), "--holds", option, code=2))


if __name__ == "__main__":
    unittest.main()

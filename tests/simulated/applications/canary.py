"""The option --canary: canary.py QUORATE [TEST]."""
import json
import shutil
import unittest

import runs
from support.case import UNDECIDED, UNMET

HTTP = ":8080/items?a=b"
COMMAND = "bash ask.sh"
ASK = r"""exec 3<>/dev/tcp/$QUORATE_HOST/8080 && printf 'GET /items?a=b HTTP/1.0\r\n\r\n' >&3 && read -r _ status _ <&3
echo "instance $QUORATE_INSTANCE says $status"; [ "$status" = 200 ]"""
CUT = "at: 2s, partition: {isolate: w}, for: 3s"
LIMIT = "expect: [{during: 6s .. end, longest-unserved: <= 8s}]"


class Case(runs.Case):
    def setUp(self):
        super().setUp()
        shutil.copy(runs.HERE / "shop.py", self.dir)
        self.write("ask.sh", ASK)

    def file(self, *steps, keys="", until="7s", more=""):
        return self.scenario(f"w: {{{keys}}}", *steps, more=f"flags: {{heartbeat-interval: 200}}\nuntil: {until}\n{more}")

    def options(self, habit, canary=HTTP):
        return "--app", f"w=/usr/bin/python3 -S shop.py {habit}", "--canary", canary

    def said(self, *words, code=0):
        return " ".join(self.quorate(*words, code=code).split())

    def check(self, file, habit="correct", canary=HTTP, code=0):
        return self.said("run", file, *self.options(habit, canary), "--verbose", "--blame=off", code=code)

    def report(self, file, habit="correct", canary=HTTP, code=0):
        return self.json("run", file, *self.options(habit, canary), "--blame=off", code=code)


class Verdicts(Case):
    def test_a_service_that_stays_down_is_unmet_and_its_twin_passes(self):
        for canary, got in (HTTP, "HTTP status 503: no <stock> "), (COMMAND, "exit code 1: instance 1 says 503"):
            said = self.check(self.file(CUT), "sulky", canary, code=UNMET)
            self.assertIn(got, said)
            self.assertIn("application/canary/w", said)
            self.assertNotIn("\x1b", said)
            self.assertIn("the canary succeeds at w.1 at the end", self.check(self.file(CUT), canary=canary))

    def test_the_first_line_that_fails_ends_a_command(self):
        self.check(self.file(CUT), "sulky", COMMAND + "\necho asked\n", code=UNMET)
        self.check(self.file(CUT), "correct", COMMAND + "\necho asked | tee /dev/null \\\n | grep asked\n")

    def test_a_line_whose_failure_the_shell_ignores_is_refused(self):
        for line in "false && true", "! true", "false &&\n true":
            self.assertIn("|| exit 1", self.check(self.file(), canary=f"{line}\necho asked", code=2))
        self.check(self.file(CUT), "sulky", f"{COMMAND} && true || exit 1\necho asked && true\n", code=UNMET)

    def test_a_campaign_needs_a_random_fault_after_the_first_success(self):
        file = self.file(more="nemesis: {partition: {mean-every: 500ms, for: 100ms..200ms}, calm: 4s}")
        for start, code in (4, UNDECIDED), (0, 0):
            self.said("campaign", file, "--seeds", "1..2", "--jobs", 1, "--canary", HTTP,
                      "--app", f"w=sleep {start}; exec /usr/bin/python3 -S shop.py correct", code=code)

    def test_a_table_says_that_it_runs_a_command_rarely(self):
        for keys, canary, is_rare in ("", COMMAND, True), ("sparse-canary: false", COMMAND, False), ("", HTTP, False):
            said = self.said("campaign", self.file(keys=keys), "--each-call", "--shard", "1/999", *self.options("correct", canary))
            self.assertEqual("only six times" in said, is_rare)

    def test_a_try_that_hangs_times_out(self):
        self.assertIn("no response within 10s", self.check(self.file(CUT), "frozen", code=UNMET))
        self.assertIn("no exit within 10s: stuck", self.check(self.file(), canary="echo stuck; sleep 99", code=UNDECIDED))

    def test_a_canary_that_never_succeeds_is_undecided_unless_a_step_has_hit_a_call(self):
        self.assertRegex(self.check(self.file(CUT), canary="8081", code=UNDECIDED), "never succeeded.* connection refused")
        lost = self.file("at: 0s, lose-request: {from: w, method: Put}")
        self.assertRegex(self.check(lost, "hasty", code=UNMET), "after a fault at the Put of w.1.* application/canary/w/never")
        self.check(lost)

    def test_each_instance_has_to_serve_unless_any_will_do(self):
        file = self.file(CUT, keys="instances: 2")
        self.assertIn("begin --canary with w.any=", self.check(file, "standby", code=UNDECIDED))
        self.check(file, "standby", f"w.any={HTTP}")
        second = self.file("at: 2s, partition: {isolate: w.2}, for: 3s", keys="instances: 2")
        self.assertIn("the canary of w.2 still fails", self.check(second, "sulky", code=UNMET))
        self.check(self.file(CUT, keys="instances: 2"), "sulky", f"w.any={HTTP}", code=UNMET)

    def test_the_check_is_repeated_after_a_final_outage(self):
        file = self.file(keys="holds: {watch: /a/}, final-outage: true", until="1s")
        for habit, code in ("sulky", UNMET), ("correct", 0):
            app = f"w=/usr/bin/python3 -S shop.py {habit} & while :; do etcdctl watch --prefix /a/; sleep 1; done"
            said = self.said("run", file, "--app", app, "--canary", HTTP, "--blame=off", code=code)
            self.assertEqual("after the final outage" in said, code == UNMET)

    def test_a_run_that_cannot_try_it_after_the_faults_is_undecided(self):
        self.assertIn("settle: none", self.check(self.file(CUT, more="settle: none"), code=UNDECIDED))
        self.assertIn("no instance was running", self.said("run", self.file(keys="exit: 0"), "--app", "w=sleep 1",
                                                           "--canary", "true", code=UNDECIDED))

    def test_a_command_may_write_to_the_cluster(self):
        self.check(self.file(CUT, until="6s", more="probe: {put: 500ms}"), canary="etcdctl put a $$")


class Confirmation(Case):
    def clocked(self, condition, keys="", name="", code=0):
        """The canary succeeds while the condition holds for the instance `i` and the second `t` of the timeline,
        which begins at 00:00:20."""
        canary = f"{name}bash -c 't=$((EPOCHSECONDS % 3600 - 20)) i=$QUORATE_INSTANCE; (({condition}))'"
        file = self.file(keys=f"sparse-canary: true, {keys}", until="2s")
        return self.said("run", file, "--app", "w=sleep 9999", "--canary", canary, "--blame=off", code=code)

    def test_a_success_that_does_not_last_is_unmet(self):
        for condition in "t < 20", "t < 6 || t % 22 < 2":
            self.assertIn("does not keep succeeding", self.clocked(condition, code=UNMET))

    def test_a_late_hiccup_starts_the_confirmation_again(self):
        self.assertIn("w: 7 of 7 tries", self.clocked("1"))
        self.assertRegex(self.clocked("t < 40 || t > 50"), r"w: 3\d of [34]\d tries")

    def test_any_instance_may_take_over_but_one_has_to_serve(self):
        self.assertRegex(self.clocked("t / 15 % 2 == i - 1", "instances: 2", "w.any="), r"w: \d of 1?\d tries")
        self.assertIn("does not keep succeeding", self.clocked("t < 20 && i == 2", "instances: 2", "w.any=", code=UNMET))


class Limits(Case):
    def test_failed_tries_count_as_unserved(self):
        file = self.file(CUT, until="30s", more=LIMIT)
        self.assertIn("the canary at w.1: HTTP status 503", self.check(file, "drowsy", code=UNMET))
        self.check(file)

    def test_an_instance_that_a_step_has_taken_down_is_not_tried_until_it_is_back(self):
        steps = "at: 2s, pause: w, for: 12s", "at: 16s, crash: w"
        report = self.report(self.file(*steps, until="30s", more="expect: [{at: end, longest-unserved: <= 1s}]"))
        self.assertEqual(report["canaries"][0]["state"], "succeeds")

    def test_a_sparse_command_runs_seldom_and_still_finds_an_outage_above_the_limit(self):
        def tries(keys):
            return self.report(self.file(CUT, keys=keys, until="30s"), canary=COMMAND)["canaries"][0]["tries"]
        self.assertLess(tries("sparse-canary: true"), 10)
        self.assertGreater(tries(""), 40)
        self.check(self.file(CUT, keys="sparse-canary: true", until="30s", more=LIMIT), "drowsy", COMMAND, code=UNMET)

    def test_the_outage_of_a_table_waits_for_the_first_success(self):
        options = "--app", "w=etcdctl put a 1; sleep 9999", "--canary", "[ $(date +%M%S) -ge 30 ]"
        self.quorate("campaign", self.file(until="1s"), "--each-call", "--list", *options)
        self.quorate("run", "quorate-calls/t.cases.yaml", "--case", "outage", *options)

    def test_a_table_finds_a_start_that_fails_and_its_case_replays(self):
        self.write("w.sh", "etcdctl put a 1 || [ $1 = correct ] || exec sleep 9999; until etcdctl put a 1; do :; done; sleep 9999")
        options = "--app", "w=sh w.sh hasty", "--canary", "etcdctl get a | grep -q a"
        table = self.json("campaign", self.file(until="1s"), "--each-call", "--jobs=1", *options, code=UNMET)["call_tables"][0]
        case = next(case for call in table["calls"] for case in call["cases"] if case["result"] == "failed")
        self.assertEqual(case["case"], "start-Put-a-lose-request")
        self.assertIn("sparse-canary: true", self.read("quorate-calls/t.cases.yaml"))
        self.assertIn(case["trace_hash"], self.execute(["sh", "-c", case["replay"] + " --verbose --blame=off"], UNMET))


class Charts(Case):
    def test_the_lane_shows_the_outage_and_a_response_stays_text(self):
        said = self.quorate("run", self.file(CUT), *self.options("sulky"), "--db", "r.db", "--blame=off", code=UNMET)
        self.assertRegex(said, r"\n  w\.1 +r+\n    canary +=+~?x+ *\n")
        self.quorate("report", "--db", "r.db", "-o", "report")
        pages = "".join(page.read_text() for page in (self.dir / "report").glob("**/*.html"))
        self.assertRegex(pages, r"<text[^>]*>canary</text>")
        self.assertRegex(pages, r"<text[^>]*>HTTP status 503: no &lt;stock")
        self.assertNotIn("<stock>", pages)


class Options(Case):
    def test_malformed_options_are_refused(self):
        for canary in "", ":0/a", ":65536", ":80/a b", ":x", "w=", "http://w:80/", "/health":
            self.assertIn("--canary", self.said("run", self.file(), *self.options("", canary), code=2))
        for words, text in ((["--canary", "w=true"], "twice"), (["--canary", "A=true"], "`env`"),
                            (["--canary", "A=1 true"], "`env`"), (["--canary", "A=http://w true"], "`env`"),
                            (["--canary", "w.1=:8080/"], "NAME.any="), (["--canary", "false | tee log;"], "could not fail"),
                            (["--on", "etcd"], "needs the simulator")):
            self.assertIn(text, self.said("run", self.file(), *self.options(""), *words, code=2))
        self.assertIn("keeps running", self.said("run", "test-suite", "--canary", HTTP, "--", "true", code=2))

    def test_a_results_file_does_not_choose_the_command_and_a_recording_needs_it(self):
        options = self.options("correct", COMMAND)
        self.quorate("run", self.file(until="1s"), *options, "--db", "r.db")
        self.assertIn(f"--canary '{COMMAND}'", self.said("replay", "--db", "r.db", *options[:2], code=2))
        self.quorate("record", "t.yaml", *options, "-o", "r.yaml")
        self.assertIn("needs --canary", self.said("campaign", "r.yaml", "--seeds", "1..1", *options[:2], code=UNDECIDED))

    def test_a_suite_refuses_a_switch(self):
        for canary in True, False, "Yes", ["off"], {"w": True}:
            test = {"scenarios": [self.file()], "app": ["w=sleep 9999"], "canary": canary}
            self.write("quorate.yaml", json.dumps({"tests": {"w": test}}))
            self.assertIn("`canary` is not a switch", self.said("test", code=2))

    def test_a_default_of_a_suite_is_only_for_the_tests_with_an_application(self):
        tests = {"w": {"scenarios": [self.file(CUT)], "app": [self.options("sulky")[1]]},
                 "suite": {"scenarios": ["controlled"], "command": "etcdctl put a b"}}
        self.write("quorate.yaml", json.dumps({"canary": HTTP, "tests": tests}))
        self.quorate("test", "suite")
        self.assertIn(f"--canary '{HTTP}'", self.said("test", "w", "--blame=off", code=UNMET))


if __name__ == "__main__":
    unittest.main()

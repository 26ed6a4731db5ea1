"""`quorate … --app` as a user runs it: runs.py QUORATE [TEST].

Most instances are lines of shell that print at fixed times, so in the simulator the figures are known beforehand.
"""
import json
import os
import pathlib
import re
import shutil
import sqlite3
import subprocess
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import QUORATE, BaseCase

HERE = pathlib.Path(__file__).resolve().parent
SIGNS = "ready: ^up, leads: ^leading, yields: ^following"
# Instance N leads from the second N on, for APP_TERM seconds.
TURNS = "w=echo up; sleep $QUORATE_INSTANCE; echo leading; sleep $APP_TERM; echo following; sleep 999"
LEADERS = "until: 10s\nexpect: [{at: end, most-leaders: %d}]"
FIRST_LEADS = "w=echo up; [ $QUORATE_INSTANCE = 1 ] && echo leading; sleep 999"


class Case(BaseCase):
    program = "quorate"

    def setUp(self):
        super().setUp()
        self.dir.chmod(0o777)
        shutil.copy(HERE / "reach.sh", self.dir)
        programs = QUORATE.parent
        if self.user is not None:  # that user may not be able to read the build
            programs = shutil.copytree(programs, self.dir / "bin")
        self.put_in_path(programs)
        self.env.update(TMPDIR=str(self.dir), PYTHONDONTWRITEBYTECODE="1")

    def scenario(self, apps, *steps, more="until: 10s", members=1, name="t"):
        return self.write_scenario(f"members: {members}\napps: {{{apps}}}\n{more}", *steps, name=name)

    def example(self, name):
        shutil.copytree(HERE.parents[2] / "examples" / name, self.dir, dirs_exist_ok=True)
        self.dir.chmod(0o777)

    def again(self, said, start, code=0, options=""):
        """Runs the printed command that begins like this, with further options."""
        rest = re.search(f"quorate {start} (?!.*--(?:exec|debug|files) )(.*)", said)[1]
        return self.execute(["sh", "-c", f"quorate {start} {options} {rest}"], code)

    def figures(self, file, app, *more):
        """Returns those of the leaders of application w, with times in tenths of seconds."""
        figures = json.loads(self.quorate("run", file, "--app", app, "--json", *more))["figures"]["groups"]["w"]
        return tuple(round(value / 1e8) if key.endswith("_ns") else value for key, value in list(figures.items())[:5])

    def events(self, file, app, *more, code=0):
        """Returns (second, instance, state, line) for everything that instances did."""
        (self.dir / "r.db").unlink(missing_ok=True)
        self.said = self.quorate("run", file, "--app", app, "--db", "r.db", *more, code=code)
        with sqlite3.connect(self.dir / "r.db") as db:
            return db.execute("SELECT time_ns / 1000000000, name, state, line FROM instance").fetchall()

    def lines(self, *words, **options):
        """Returns the lines of each instance."""
        printed = {}
        for _, name, _, line in self.events(*words, **options):
            printed.setdefault(name, []).extend([line] if line is not None else [])
        return printed


class Steps(Case):
    def test_figures_follow_from_the_lines(self):
        # most leaders, time with several, changes, time without one, its longest part
        for term, figures in (("0.5", (1, 0, 2, 75, 65)), ("1.5", (2, 10, 2, 55, 55)), ("99", (3, 80, 2, 0, 0))):
            file = self.scenario(f"w: {{instances: 3, {SIGNS}, env: {{APP_TERM: {term}}}}}",
                                 more=LEADERS % figures[0])
            self.assertEqual(self.figures(file, TURNS), figures)
        file = self.scenario(f"w: {{instances: 2, {SIGNS}}}", more="until: 10s\nexpect: [{at: end, most-leaders: 0}]")
        self.assertEqual(self.figures(file, "w=echo up; sleep 99"), (0, 0, 0, 100, 100))

    def test_an_expectation_about_an_interval_names_the_leaders(self):
        app = f"w: {{instances: 2, {SIGNS}, env: {{APP_TERM: 3}}}}"
        file = self.scenario(app, more="until: 9s\nexpect: [{during: 0s .. 1900ms, most-leaders: 1}]")
        self.quorate("run", file, "--app", TURNS)
        file = self.scenario(app, more="until: 9s\nexpect: [{during: 3s .. 9s, most-leaders: 1}]")
        self.assertRegex(self.quorate("run", file, "--app", TURNS, "--verbose", code=7),
                         r"w\.1 and w\.2 led from 2\.0\d+s to 4\.0")

    def test_a_paused_leader_counts_again_unless_it_yields_at_once(self):
        for term, more, figures in (("3", "until: 10s", (1, 0, 1, 55, 50)), ("99", LEADERS % 2, (2, 45, 2, 5, 5))):
            file = self.scenario(f"w: {{instances: 2, {SIGNS}, env: {{APP_TERM: {term}}}}}",
                                 "at: 1500ms, pause: w.leader, for: 4s", more=more)
            self.assertEqual(self.figures(file, TURNS.replace("up;", "up; quoratectl put a 1;")), figures)

    def test_steps_end_and_start_instances_and_the_directory_stays(self):
        file = self.scenario("w: {instances: 2, running: 1}", "at: 1s, start: w.2", "at: 2s, crash: w.1, for: 1s",
                             "at: 4s, stop: w.2, for: 1s", "at: 6s, restart: {member: w, by: crash, down: 1s}")
        app = "w=trap 'echo bye; exit' TERM; printf $QUORATE_INSTANCE >>$QUORATE_DIR/f; cat $QUORATE_DIR/f; echo; sleep 99"
        self.assertEqual({(time, name, line) for time, name, _, line in self.events(file, app) if line not in (None, "Terminated")},
                         {(0, "w.1", "1"), (1, "w.2", "2"), (3, "w.1", "11"), (4, "w.2", "bye"), (5, "w.2", "22"),
                          (7, "w.1", "111"), (7, "w.2", "222")})

    def test_a_compaction_cuts_off_a_json_watcher_only_if_it_stops_reading(self):
        (self.dir / "w.py").write_text("""if True:
            import http.client, json, os, sys, time
            def post(path, **body):
                connection = http.client.HTTPConnection(os.environ["ETCDCTL_ENDPOINTS"].split("/")[-1])
                connection.request("POST", "/v3/" + path, json.dumps(body))
                return connection.getresponse()
            for i in range(10):
                post("kv/put", key=f"kkk{i}", value="v" * 1100000).read()
            watch = post("watch", create_request={"key": "kkkA", "range_end": "llll", "prev_kv": True})
            watch.readline()
            post("kv/deleterange", key="kkkA", range_end="llll").read()
            time.sleep(2)
            revision = json.load(post("kv/put", key="aaaa"))["header"]["revision"]
            assert post("kv/compaction", revision=revision).status == 200
            line = b""
            for _ in range(20):
                line += watch.read(int(sys.argv[1]))
                time.sleep(10)
            assert len(json.loads(line + watch.readline())["result"]["events"]) == 10""")
        file = self.scenario("w: ", "exit: w, within: 5m, expect: {exit: 0}", members="1", more="")
        self.quorate("run", file, "--app", "w=python3 w.py 200000")
        self.assertIn("IncompleteRead", self.quorate("run", file, "--app", "w=python3 w.py 0", code=7))

    def test_an_instance_that_ignores_sigterm_is_killed(self):
        file = self.scenario("w: ", "at: 1s, stop: w", "ctl: put a 1", more="")
        self.assertIn((11, "w.1", "down", None), self.events(file, "w=trap '' TERM; sleep 99"))

    def test_a_rolling_restart_waits_for_each_and_takes_the_leader_last(self):
        file = self.scenario(f"w: {{instances: 3, {SIGNS}}}", "at: 2s, rolling-restart: w", more="")
        downs = [(time, name) for time, name, state, _ in self.events(file, FIRST_LEADS.replace("=", "=sleep 1; ", 1))
                 if state == "down"]
        self.assertEqual(downs[:-3], [(2, "w.2"), (3, "w.3"), (4, "w.1")])  # the last three are the shutdown

    def test_ends_are_expected_by_restart_or_a_step(self):
        events = self.events(self.scenario("w: {restart: 2s}"), "w=echo up; sleep 1; exit 3")
        self.assertEqual([time for time, _, _, line in events if line], [0, 3, 6, 9])
        self.quorate("run", self.scenario("w: {restart: 2s, exit: 1}"), "--app", "w=exit 3", code=7)
        for code, within, verdict in ((3, "5s", 0), (4, "5s", 7), (3, "1s", 7)):
            file = self.scenario("w: {instances: 2}", f"exit: w, within: {within}, expect: {{exit: {code}}}")
            self.quorate("run", file, "--app", "w=sleep $QUORATE_INSTANCE; exit 3", code=verdict)

    def test_an_exit_step_waits_although_a_stop_does(self):
        app = "w=trap 'sleep 3; exit 4' TERM; sleep 99"
        for code, within, verdict in ((0, "1s", 7), (0, "5s", 7), (4, "5s", 0)):
            file = self.scenario("w: ", "at: 1s, stop: w", f"at: 2s, exit: w, within: {within}, expect: {{exit: {code}}}")
            self.quorate("run", file, "--app", app, code=verdict)

    def test_conditions_wait_for_instances(self):
        conditions = ["ready(w)", "w.leader == w.1", "leaders(w) == 2 and w.leader == b", "leaders(w.1) == 0",
                      "w.leader == none"]
        file = self.scenario(f"w: {{instances: 2, {SIGNS}, env: {{APP_TERM: 2}}}}",
                             *(f"when: '{condition}', within: 2s" for condition in conditions),
                             more="sites: {a: [n1, w.1], b: [w.2]}\nexpect: [{at: end, most-leaders: 2}]")
        said = self.quorate("run", file, "--app", TURNS, "--story")
        self.assertEqual(re.findall(r"(\d)\.\d+ +step +now", said), list("01234"))

    def test_faults_of_links_reach_the_instances_that_they_name(self):
        for fault, first, second in (("partition: {isolate: w.1}", "", " 1 2 3"),
                                     ("partition: [[w.1, n1], [n2, n3]]", " 1", " 2 3"),
                                     ("partition: n2 -> w", " 1 3", " 1 3"),
                                     ("link: w.2 <-> n3, delay: 2s", " 1 2 3", " 1 2"),
                                     ("partition: {isolate: b}", " 1 2", " 3"),
                                     ("partition: a <-> b", " 1 2", " 3")):
            file = self.scenario("w: {instances: 2, recovery-check: false}", f"at: 0s, {fault}", members=3,
                                 more="until: 4s\nsites: {a: [n1, n2, w.1], b: [n3, w.2]}")
            self.assertEqual(self.lines(file, "w=./reach.sh"), {"w.1": ["reaches" + first], "w.2": ["reaches" + second]},
                             fault)

    def test_a_site_has_its_distance_and_its_crashes(self):
        file = self.scenario("w: {instances: 2, recovery-check: false}", "at: 2s, crash: b", "at: 3s, start: b",
                             more="until: 5s\nsites: {a: [n1, w.1], b: w.2}\nround-trip: 2s")
        self.assertEqual(self.lines(file, "w=./reach.sh"), {"w.1": ["reaches 1"], "w.2": ["reaches", "reaches"]})
        self.assertNotIn("hit no", self.said)

    def test_the_wait_for_the_first_leader_counts_in_a_named_interval(self):
        for interval, code in ("during: 1s .. 4s", 7), ("at: end", 0):
            file = self.scenario("w: {leads: ^leading, yields: ^following}",
                                 more=f"until: 5s\nexpect: [{{{interval}, longest-without-holder: <= 1s}}]")
            self.quorate("run", file, "--app", "w=sleep 3; echo leading; sleep 99", code=code)

    def test_a_time_without_a_leader_that_outlasts_the_timeline_counts_in_full(self):
        file = self.scenario("w: {leads: ^leading, yields: ^following}",
                             more="until: 3s\nexpect: [{at: end, longest-without-holder: <= 4s}]")
        for pause, code in (3, 0), (9, 6):
            self.quorate("run", file, "--app", f"w=echo leading; sleep 2; echo following; sleep {pause}; echo leading; sleep 999",
                         code=code)

    def test_a_fault_that_hits_no_instance_is_a_caveat(self):
        file = self.scenario(f"w: {{{SIGNS}}}", "at: 1s, crash: w.leader")
        self.assertIn('"crash w.leader" hit no instance', self.quorate("run", file, "--app", "w=echo up; sleep 99", code=6))

    def test_a_step_that_acts_on_an_instance_has_not_missed(self):
        file = self.scenario("w: {}", "at: 1s, crash: w", "at: 2s, restart: w", "at: 3s, crash: n1",
                             "at: 4s, crash: [n1, w], for: 1s")
        result = json.loads(self.attempt("run", file, "--json", "--app", "w=echo up; sleep 99").stdout)
        self.assertEqual([entry["text"].split('" ')[1] for entry in result["not_done"]],
                         ["missed n1, which was not running"])

    def test_the_file_narrows_the_endpoints(self):
        file = self.scenario("w: {instances: 2, endpoints: {2: [n3, n1]}}", members=3)
        lines = self.lines(file, "w=echo $ETCDCTL_ENDPOINTS | sed 's,http://10.0.0.,,g; s/:2379//g'; sleep 99")
        self.assertEqual(lines, {"w.1": ["1,2,3"], "w.2": ["1,3"]})

    def test_the_clock_of_an_instance_jumps(self):
        file = self.scenario("w: ", "at: 1s, clock: {member: w, offset: 1h}, for: 2s")
        first, second, third = map(int, self.lines(file, "w=for _ in 1 2 3; do date +%s; sleep 2; done; sleep 99")["w.1"])
        self.assertEqual((second - first, third - first), (3602, 4))

    def test_the_nemesis_hits_whom_it_may_and_its_run_can_be_recorded(self):
        kinds = {"crash": "", "power-off": "", "pause": "", "partition": "", "link": ", delay: 1s", "cpu": ", slow: 5ms",
                 "clock": ", jump: 1s"}
        app = FIRST_LEADS.replace("sleep", "quoratectl get a; sleep")
        for hits, expected in (("", {"n", "w"}), (", hits: members", {"n"}), (", hits: w.2", {"w"})):
            nemesis = ", ".join(f"{kind}: {{mean-every: 3s, for: 1s{keys}{hits}}}" for kind, keys in kinds.items())
            file = self.scenario(f"w: {{instances: 2, {SIGNS}}}", members=3, more=f"until: 20s\nnemesis: {{{nemesis}}}")
            self.events(file, app)
            with sqlite3.connect(self.dir / "r.db") as db:
                faults = db.execute("SELECT kind, target FROM fault WHERE kind NOT IN ('settle', 'start')").fetchall()
            self.assertEqual({"w" if "w." in target else "n" for _, target in faults}, expected)
        self.assertEqual({kind for kind, target in faults if "w.2" in target and "w.1" not in target}, set(kinds))
        self.assertIn("reproduces the run", self.quorate("record", file, "--app", app, "-o", "recorded.yaml"))
        self.assertEqual(self.events("recorded.yaml", app), self.events(file, app))

    def test_an_instance_is_slowed_only_while_it_never_sleeps(self):
        (self.dir / "busy.py").write_text("""import os, sys, time
def call_us():
    began = time.monotonic()
    for _ in range(100):
        os.getppid()
    return round((time.monotonic() - began) * 1e4)
first, end = call_us(), time.monotonic() + 0.4
exec("while time.monotonic() < end: " + sys.argv[1])
second = call_us()
time.sleep(0.02)
print("took", first, second >= 100, call_us())
""")
        file = self.scenario("w: {exit: 0}", more="until: 2s")
        for loop in "os.getppid()", "0":
            self.assertEqual(self.lines(file, f"w=python3 busy.py '{loop}'"), {"w.1": ["took 2 True 2"]})
            self.assertRegex(self.said, r"quorate: w\.1 is busy at 0\.\d+s of 2\.000s")
            self.assertRegex(self.said, r"note +w\.1 ran without ever sleeping")
        self.assertIn("the same in another process", self.quorate("run", file, "--twice", "--app", "w=python3 busy.py 0"))
        self.assertEqual(self.lines(file, "w=python3 busy.py 'time.sleep(0.001)'"), {"w.1": ["took 2 False 2"]})
        self.assertNotIn("sleep", self.said.split("again:")[0])

    def differ(self, change, first=""):
        """Returns what --twice says if a script changes between the runs. The first run waits for its trace to be read."""
        script = self.dir / "w.sh"
        script.write_text("echo first; seq 3000\n" + first)
        words = ["quorate", "run", self.scenario("w: {exit: 0}", more="until: 1s"), "--twice", "--trace", "--app",
                 "w=sh -c '. ./w.sh'"]
        with subprocess.Popen(words, cwd=self.dir, env=dict(self.env, QUORATE_TEST_STUCK_SECONDS="1"), text=True,
                              stdout=subprocess.PIPE, stdin=subprocess.DEVNULL) as run:
            next(line for line in run.stdout if line.rstrip().endswith("first"))
            script.write_text(change)
            said = run.stdout.read()
        self.assertEqual(run.returncode, 4, said[-3000:])
        return said

    def test_twice_shows_where_two_runs_begin_to_differ(self):
        self.assertRegex(self.differ("echo second"), r"the first event that differs is #\d+\n +once: .*\n +again: ")

    def test_twice_says_that_only_one_of_its_runs_got_stuck(self):
        ends, loops = "echo first; seq 3000\n", "while :; do :; done"
        for which, said in ("second", self.differ(ends + loops)), ("first", self.differ(ends, first=loops)):
            self.assertIn(f"the {which} run ended as simulator/stuck", said)
            self.assertNotIn("the first event that differs", said)

    def test_a_member_that_runs_as_a_proxy_is_drawn_as_up(self):
        (self.dir / "t.yaml").write_text("version: 2\nscenario: t\nmembers: [n1, n2]\ndiscovery: 1\nboot: cold\n"
                                         "flags: {enable-v2: true}\nuntil: 5s\nsettle: none\ntimeline:\n"
                                         "  - {at: 0s, start: n1}\n  - {at: 2500ms, ctl: put a 1, via: n1, expect: ok}\n"
                                         "  - {at: 3s, start: n2}\n  - {at: 4s, crash: n2}\n")
        self.assertRegex(self.quorate("run", "t.yaml", "--on", "sim:etcd"), r"n2 +-{30}u{10}x{10}\n.*(?s:.*)u starting")

    def test_control_characters_of_lines_are_shown_as_text(self):
        said = self.quorate("run", self.scenario("w: {ready: up}"), "--app", r"w=printf '\001\033[2Jup\r\n'; sleep 99")
        self.assertIn(r"\x01\x1b[2Jup ", said)


class Commands(Case):
    def failing(self):
        return self.scenario(f"w: {{instances: 2, {SIGNS}, env: {{APP_TERM: 1.5}}}}", "at: 500ms, pause: n1, for: 1s",
                             more="until: 4s\nexpect: [{at: end, most-leaders: 1}]")

    def test_only_the_command_line_names_programs(self):
        file = self.failing()
        self.assertIn("--app w=COMMAND", self.quorate("run", file, code=2))
        self.assertIn("not in PATH", self.quorate("run", file, "--app", "w=reach.sh", code=2))
        self.assertIn("NAME=COMMAND", self.quorate("run", file, "--app", "./reach.sh", code=2))
        self.assertIn("--app v is ignored", self.quorate("run", file, "--app", TURNS, "--app", "v=true", "--db", "r.db", code=7))
        self.quorate("run", "two-member-stall", "--db", "beside.db", "--", "true", code=6)
        for command in "replay", "shrink", "blame", "record":
            self.assertIn(" --app w='echo up;", self.quorate(command, "--db", "r.db", code=2))
            self.assertIn("\n -- true", self.quorate(command, "--db", "beside.db", code=2))
        self.assertIn("the same run as recorded", self.quorate("replay", "--db", "beside.db", "--", "true", code=6))
        self.assertIn("### What happened", self.quorate("report", "--markdown", "--db", "beside.db", "--", "true"))

    def test_a_member_may_have_the_name_of_the_command(self):
        (self.dir / "t.yaml").write_text("version: 2\nscenario: t\nmembers: [app]\nuntil: 1s\n")
        self.assertIn("exits with code 0", self.quorate("run", "t.yaml", "--", "quoratectl", "get", "a"))

    def test_printed_commands_repeat_the_run(self):
        beside = ["--wait", "9s", "--", "sh", "-c", "echo 'it'\\''s'; sleep 1"]
        said = self.quorate("run", self.failing(), "--twice", "--verbose", "--app", TURNS, *beside, code=7)
        self.assertIn("the same in another process", said)
        hashed = re.search("trace-hash: .*", said)[0]
        self.assertIn(hashed, self.again(said, "run", code=7, options="--verbose --blame=off"))
        self.assertIn("the same run as recorded", self.again(said, "replay", code=7, options="--simulate"))
        for command in "campaign", "compare":
            said = self.quorate(command, "t.yaml", "--seeds", "1..1", "--db", "c.db", "--app", TURNS, *beside, code=7)
            self.assertIn(hashed, self.again(said, "run", code=7, options="--verbose --blame=off"))
        self.quorate("report", "--db", "c.db", "-o", "pages", "t/1")
        page = (self.dir / "pages/index.html").read_text()
        self.assertRegex(page, r"--app w=.* --wait 9s -- sh -c")
        self.assertRegex(page, r"(?s)Lines of the applications.*>up<.*>pause n1<.*>leading<.*>end of pause n1<")

    def test_shrink_and_blame_find_the_fault_that_matters(self):
        file = self.scenario(f"w: {{instances: 2, {SIGNS}}}", "at: 1s, pause: w.2, for: 1s", "at: 2s, crash: w.leader, for: 3s",
                             "at: 3s, pause: n1, for: 1s",
                             more="until: 6s\nexpect: [{at: end, longest-without-holder: '<= 2s'}]")
        said = self.quorate("blame", file, "--seeds", "2", "--jobs", "1", "--json", "--app", FIRST_LEADS)
        self.assertRegex(json.loads(said)["blame"]["sentence"], r"^crash w.leader [^;]*at 2s for 3s \(line \d+\); ")
        said = self.quorate("shrink", file, "-o", "small.yaml", "--jobs", "1", "--app", FIRST_LEADS)
        self.assertRegex(said, r"steps +3 -> 1\b")
        self.assertIn("no instance led from", self.again(said, "run", code=7, options="--verbose --blame=off"))

    def test_shrink_leaves_one_of_many_steps_with_few_runs(self):
        pauses = [f"at: {n}00ms, pause: w.2, for: 10ms" for n in range(1, 25)]
        file = self.scenario("w: {instances: 2, never: [^resumed]}", *pauses, "at: 1s, crash: w.1, for: 100ms", more="until: 1h")
        app = "w=[ -e $QUORATE_DIR/started ] && echo resumed; : >$QUORATE_DIR/started; echo started; sleep 9999"
        shrunk = json.loads(self.quorate("shrink", file, "--cpu-time", "3s", "--jobs", "1", "--json", "--app", app))
        self.assertEqual((shrunk["to"]["steps"], shrunk["verified"]), (1, 2), shrunk)
        self.assertIn("replaces --time", self.quorate("shrink", file, "--cpu-time", "3s", "--time", "3s", "--app", app, code=2))

    def test_what_quorate_writes_beside_an_application_leaves_its_replay_the_same(self):
        file = "t.yaml"
        (self.dir / file).write_text("version: 2\nscenario: t\nmembers: 1\nuntil: 1s\n")
        runner = "--", "sh", "-c", "find . -name 'test_*'; exit 1"
        self.quorate("run", file, "--db", "r.db", *runner, code=7)
        self.quorate("report", "--db", "r.db", "-o", "report")
        self.quorate("record", "--db", "r.db", "-o", "test_recorded.yaml", *runner)
        self.quorate("campaign", file, "--seeds", "2", "--junit", "junit.xml", "--db", "r2.db", *runner, code=7)
        self.assertIn("the same run as recorded", self.quorate("replay", "--db", "r.db", "--files", "files", *runner, code=7))
        self.assertIn("the same run as recorded", self.quorate("replay", "--db", "r2.db", *runner, code=7))

    def test_python_leaves_no_compiled_module_for_a_power_failure_to_tear(self):
        (self.dir / "own.py").write_text("")
        file = self.scenario("w: {exit: 0}", more="until: 1s")
        for setting, count in ("", 0), ("PYTHONDONTWRITEBYTECODE=", 1):
            self.quorate("run", file, "--files", "out", "--app", f"w={setting} python3 -S -c 'import own'")
            self.assertEqual(len(list(self.dir.glob("out/w.1.cwd/__pycache__/*"))), count)

    def test_a_binary_has_to_be_built_before_the_run(self):
        file = self.scenario("w: {exit: 0}", more="until: 1s")
        self.assertIn("`go test -c -o tests`", self.quorate("run", file, "--app", "w=true || go test ./..."))
        self.assertNotIn("warning", self.quorate("run", file, "--app", "w=true || cargo test"))

    def test_a_changed_program_is_no_nondeterminism(self):
        self.quorate("run", self.failing(), "--app", TURNS, "--db", "r.db", code=7)
        changed = FIRST_LEADS.replace("sleep 999", "sleep 2; quoratectl get a; sleep 999")
        self.assertIn("NOT the run", self.quorate("replay", "--db", "r.db", "--app", changed, code=6))

    def test_a_campaign_lists_the_files_whose_programs_are_missing(self):
        self.scenario("w: ", name="given")
        self.scenario("v: ", name="other")
        said = self.quorate("campaign", ".", "--seeds", "1..2", "--app", "w=sleep 99", "--junit", "j.xml", "--verbose", code=6)
        self.assertRegex(said, r"(?s)1 scenario, 2 runs.*NOT run on sim\n.*other.yaml:4:8: .*--app v=COMMAND")
        self.assertIn("other (not tested)", (self.dir / "j.xml").read_text())
        self.assertIn("2 scenarios", self.quorate("campaign", "given.yaml", "--verbose", "--seeds", "1..1", "--app", "w=sleep 99",
                                                  "--app", "v=sleep 99", "--", "other.yaml"))
        self.assertIn("2 scenarios", self.quorate("campaign", "leader-crash", "--verbose", "--seeds", "1..1", "--", "two-member-stall"))

    def test_a_command_that_missed_faults_or_still_runs_is_shown(self):
        (self.dir / "t.yaml").write_text("version: 2\nscenario: t\nmembers: 1\nuntil: 5s\ntimeline:\n"
                                         "  - {at: 1s, pause: n1, for: 1s}\n  - {at: 3s, pause: n1, for: 1s}\n")
        self.assertRegex(self.quorate("run", "t.yaml", "--", "sh", "-c", "sleep 2.1; etcdctl get a"),
                         "caveat .* before 1 of the 2 faults")
        self.assertNotRegex(self.quorate("run", "t.yaml", "--", "sh", "-c", "sleep 4; etcdctl get a"),
                            "caveat +the application")
        stuck = ["--", "sh", "-c", "etcdctl get a; printf stuck-$((6 * 7)); sleep 99"]
        self.assertIn("stuck-42", self.quorate("run", "t.yaml", "--wait", "1s", *stuck, code=8))
        self.assertIn("stuck-42", self.quorate("run", "t.yaml", "--until", "1s", *stuck))

    def test_the_trace_has_requests_and_answers(self):
        said = self.quorate("run", self.scenario("w: {exit: 0}"), "--app", "w=etcdctl put color blue", "--trace")
        self.assertRegex(said, r'(?s)w\.1 +request +to n1: Put key="color" value="blue".*w\.1 +answer +from n1: Put revision=2')


class Balancer(Case):
    APP = "--app", "lb=python3 -S balancer.py"
    LOAD = "load: {endpoints: lb, rate: 10/s open, session: fresh, timeout: 1s}\nuntil: 4s"

    def setUp(self):
        super().setUp()
        shutil.copy(HERE / "balancer.py", self.dir)

    def served(self, file, *more):
        self.quorate("run", file, *self.APP, "--db", "r.db", *more)
        with sqlite3.connect(self.dir / "r.db") as db:
            served = [at / 1e9 for at, in db.execute("SELECT return_ns FROM op WHERE outcome = 'ok' AND client LIKE 'load-%'")]
        (self.dir / "r.db").unlink()
        return served

    def test_load_is_served_only_while_its_application_runs(self):
        file = self.scenario("lb: {sometimes: to 3}", "at: 1s, crash: lb, for: 1500ms", more=self.LOAD, members=3)
        self.quorate("record", file, *self.APP, "-o", "recorded.yaml")
        for served in self.served(file), self.served("recorded.yaml"):
            self.assertEqual([at for at in served if 1.1 < at < 2.5], [])
            self.assertGreater(len([at for at in served if at > 2.5]), 10)

    def test_an_application_that_does_not_listen_is_no_pass(self):
        said = self.quorate("run", self.scenario("lb: ", more=self.LOAD), "--app", "lb=sleep 99", code=6)
        self.assertRegex(said, r"\nUNDECIDED .*no `put` of load-1 succeeded")

    def test_etcd_with_tls_is_reached_in_plaintext(self):
        file = self.scenario("lb: ", more=self.LOAD + "\ntls: true\nboot: quick")
        self.assertGreater(len(self.served(file, "--on", "sim:etcd")), 30)
        self.assertIn("no certificate names it", self.quorate("run", file, *self.APP, "--on", "etcd", code=2))


class Retransmission(Case):
    # One connection without a keepalive. The partition makes it silent from 1s until about 7.5s.
    CLIENT = """import http.client, os, sys, time
connection = http.client.HTTPConnection(os.environ["ETCDCTL_ENDPOINTS"].split("//")[1])
for _ in range(int(sys.argv[1])):
    began = time.monotonic()
    connection.request("POST", "/v3/kv/put", '{"key": "YQ=="}')
    connection.getresponse().read()
    assert time.monotonic() - began < float(sys.argv[2])
    time.sleep(0.5)
assert False
"""

    def failure(self, puts, patience):
        (self.dir / "client.py").write_text(self.CLIENT)
        file = self.scenario("w: ", "at: 1s, partition: {isolate: w}, for: 4s", more="until: 30s\nmachines: {tcp-backoff: true}")
        return self.quorate("campaign", file, "--seeds=1", "--app", f"w=python3 -S client.py {puts} {patience}", code=7)

    def test_a_late_response_is_traced_to_the_wait(self):
        self.assertRegex(self.failure(99, 5), r"(?s)cause: +after a fault had ended at 5.000s.*a keepalive")

    def test_a_later_failure_is_not(self):
        self.assertNotIn("retransmission", self.failure(12, 99))


class Host(Case):
    def command(self, *words, code=0):
        (self.dir / "t.yaml").write_text("version: 2\nscenario: t\nmembers: 1\nuntil: 1s\n")
        return self.quorate("run", "t.yaml", *words, code=code)

    def test_pytest_gunicorn_sqlite_and_pools(self):
        shutil.copy(HERE / "host_needs.py", self.dir)
        suite = "quoratectl get a && /usr/bin/python3 -m pytest host_needs.py"
        self.assertIn("3 passed", self.command("--", "sh", "-c", suite))

    def test_java_runs_and_repeats(self):
        self.execute(["javac", "-d", ".", HERE / "HostNeeds.java"])
        self.assertIn('{"health":"true" eth0 1', self.command("--twice", "--", "java", "HostNeeds"))

    def test_large_files_keep_their_bytes_and_do_not_fill_the_memory(self):
        fill = ("etcdctl get a; cd; fill() { dd if=/dev/zero of=$1 bs=1M count=$2; }; seq 9999 >a; fill b 200; rm b; "
                "seq 9999 >b; fill c 1100; seq 9999 | cmp - a && cmp a b")
        self.command("--", "quoratectl", "get", "a")
        with subprocess.Popen([QUORATE, "run", "t.yaml", "--", "sh", "-c", fill], cwd=self.dir) as run:
            _, status, usage = os.wait4(run.pid, 0)
        self.assertEqual(status, 0)
        self.assertLess(usage.ru_maxrss, 500_000)

    def test_files_beside_a_python_script_do_not_change_the_run(self):
        (self.dir / "package").mkdir()
        (self.dir / "package/module.py").write_text("print([object() for _ in range(9)], id('x' * len(__name__)))")
        (self.dir / "app.py").write_text("import json, package.module; exit(3)")
        said = self.command("--", "/usr/bin/python3", "app.py", code=7)
        self.assertIn("code-3", said)
        for name in "notes", "package/other.py", *(f"more_notes_{n}.py" for n in range(30)):
            (self.dir / name).touch()
        self.assertIn("the same run as recorded", self.again(said, "replay", code=7))

    def test_replay_names_a_folder_that_has_changed_the_run(self):
        said = self.command("--", "sh", "-c", "ls; exit 1", code=7)
        self.assertIn("the same run as recorded", self.again(said, "replay", code=7))
        (self.dir / "reach.sh").unlink()
        self.assertIn("./: files were added to or removed from this directory", self.again(said, "replay", code=6))


class Examples(Case):
    def test_the_suite_of_the_correct_examples_passes(self):
        self.example(".")
        # The manual runs `lock` and `restart`, and `replace` adds a member as `grow` does.
        names = [] if "QUORATE_ALL" in os.environ else ["leader", "cache", "counter", "replace"]
        said = self.quorate("test", *names, "--jobs=1", "--verbose")
        self.assertEqual(said.count("promotes n3"), 1 if names else 2, said)

    def test_the_wrong_worker_fails_on_both_servers(self):
        self.example("leader")
        said = self.quorate("run", "one-leader.yaml", "--on", "sim,sim:etcd", "--app", "worker=python3 worker.py", code=7)
        self.assertEqual(re.findall(r"worker: most leaders (\d)", said), ["2", "2"])

    def test_random_faults_find_the_wrong_worker_and_its_seed_replays(self):
        self.example("leader")
        said = self.quorate("campaign", "random-faults.yaml", "--on", "sim", "--seeds", "1..20", "--max-failures", "1", "--jobs", "1",
                            "--verbose", "--app", "worker=python3 worker.py", code=7)
        self.assertIn("the same run as recorded", self.again(said, "replay", code=7))


if __name__ == "__main__":
    unittest.main()

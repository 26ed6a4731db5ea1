"""What `quorate test` reports about the user's own tests, and where: reports.py QUORATE [TEST]."""
import json
import os
import pathlib
import pty
import re
import shlex
import signal
import subprocess
import sys
import unittest
from xml.etree import ElementTree

import project

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import INVALID, UNDECIDED, UNFINISHED, UNMET

# The forms that go-junit-report, jest-junit and Maven's surefire write.
GO = """<?xml version="1.0" encoding="UTF-8"?>
<testsuites><testsuite name="shop/cart"><testcase classname="shop/cart" name="TestAdd" time="0.250"/>
<testcase classname="shop/cart" name="TestPay/card"><failure message="Failed"><![CDATA[\x1b[31mcart_test.go:9: <nil>]]></failure>
</testcase></testsuite></testsuites>"""
JEST = """<testsuites name="jest tests"><testsuite name="prices"><testcase classname="" name="rounds &amp; sums">
<failure>Error: expected 3
    at prices.test.js:4</failure></testcase><testcase name="later"><skipped/></testcase></testsuite></testsuites>"""
MAVEN = """\ufeff<?xml version="1.0" encoding="UTF-8"?><testsuite name="shop.{0}"><properties><property name="a"/></properties>
<testcase name="works" classname="shop.{0}">{1}<system-out>noise</system-out></testcase></testsuite>"""
ENDLESS = "printf 'collected 2 tests\\ntest_checkout ... '\nwhile :; do etcdctl put a b >/dev/null; done\n"


class Case(project.Case):
    def command(self, script, keys=""):
        self.scenario("one", "boot: quick\ncontrol: true\nuntil: 1s")
        self.write("job", f"#!/bin/sh\netcdctl put a b >/dev/null\n{script}\n")
        self.write("quorate.yaml", f"tests:\n  shop: {{scenarios: one, on: sim, command: ./job, {keys}}}\n")

    def cases(self, path="quorate-results/junit.xml"):
        """Returns the tag and the message of each of the command's cases, and checks that none is there twice."""
        root = ElementTree.parse(self.dir / path).getroot()
        for suite in root:
            self.assertEqual([int(suite.get(count)) for count in ("tests", "failures")],
                             [len(suite.findall("testcase")), len(suite.findall("*/failure"))])
        cases = [(f"{case.get('classname')} {case.get('name')}", " ".join(f"{e.tag}: {e.get('message')}" for e in case))
                 for case in root.iter("testcase") if case.get("classname").startswith("shop.")]
        self.assertEqual(len(cases), len(dict(cases)))
        return dict(cases)

    def stop_when_shown(self, number, ends, text=b"  | test_checkout ..."):
        """Sends the signal once the progress, which goes to this pipe or terminal, has the text.
        Returns the exit code and the standard output."""
        with subprocess.Popen(["quorate", "test", "--jobs=1"], cwd=self.dir, env=self.env, text=True,
                              stdout=subprocess.PIPE, stderr=ends[1]) as process:
            os.close(ends[1])
            self.addCleanup(os.close, ends[0])
            self.await_text(ends[0], text)
            process.send_signal(number)
            said = process.communicate()[0]
        return process.returncode, said

    def await_text(self, fd, text):
        seen = b""
        while text not in seen:
            part = os.read(fd, 4096)
            self.assertTrue(part, seen)
            seen += part

    def assert_signal_keeps_last_lines(self, number, ends):
        code, said = self.stop_when_shown(number, ends)
        self.assertEqual(code, UNFINISHED)
        self.assert_has_last_lines(said)

    def assert_has_last_lines(self, said):
        for text in said, self.read("quorate-results/junit.xml"), self.read("quorate-results/report/index.html"):
            self.assertRegex(text, r"\| collected 2 tests\n *\| test_checkout \.\.\.")


class OwnCases(Case):
    def test_files_are_found_by_their_content_wherever_the_command_writes_them(self):
        self.write("stale.xml", MAVEN.format("Stale", ""))
        for name, text in (("go", GO), ("jest", JEST), ("a", MAVEN.format("A", '<error message="boom"/>')),
                           ("b", MAVEN.format("B", '<flakyFailure message="once"/>'))):
            self.write(f"in/{name}", text)
        self.command("mkdir -p target/reports; cp in/a in/b target/reports; cat in/go >/tmp/go; cat in/go >$QUORATE_DIR/copy\n"
                     "cat in/jest >junit.xml; cat stale.xml >/dev/null; echo '<html><testsuite>' >page.html; exit 1")
        said = self.shell("quorate test", UNMET)
        self.assertEqual(self.cases(), {
            "shop.shop/cart TestAdd": "", "shop.shop/cart TestPay/card": "failure: ?[31mcart_test.go:9: <nil>; failed in 1 of 1 run",
            "shop.prices rounds & sums": "failure: Error: expected 3; failed in 1 of 1 run",
            "shop.prices later": "skipped: None",
            "shop.shop.A works": "failure: boom; failed in 1 of 1 run", "shop.shop.B works": ""})
        self.assertIn("cart_test.go:9: &lt;nil&gt;", self.read("quorate-results/junit.xml"))
        self.assertIn("3 of the command's 6 test cases failed", said)
        self.assertNotIn("warning", said)
        for name in "TestPay/card", "rounds", "shop.A":
            self.assertIn(name, said)
            self.assertIn(name, self.read("quorate-results/report/index.html"))

    def test_seeds_and_shards_give_each_case_once(self):
        self.write("good", MAVEN.format("A", ""))
        self.write("bad", MAVEN.format("A", '<failure message="odd"/>'))
        self.command('[ $(($(od -An -N1 -tu1 /dev/urandom) % 2)) = 0 ] && exec cp good out.xml; cp bad out.xml; exit 1',
                     "seeds: 1..6")
        campaign = self.suite(code=UNMET)["shop"]["campaign"]
        failed = len(campaign["failures"][0]["runs"])
        self.assertLess(failed, 6)
        expected = {"shop.shop.A works": f"failure: odd; failed in {failed} of 6 runs"}
        self.assertEqual(self.cases(), expected)
        self.assertEqual(campaign["test_cases"]["failed"][0]["failed_runs"], failed)
        self.shell("quorate test --blame off --jobs 1 --shard 1/2; quorate test --blame off --jobs 1 --shard 2/2; true")
        for _ in range(2):
            said = self.shell("quorate merge --verdict --junit all.xml -o all.db quorate-results/*/results.db", UNMET)
            self.assertEqual(self.cases("all.xml"), expected)
            self.assertEqual(said.count(f"works (shop.A, {failed} of 6 runs): odd"), 1)

    def test_the_report_of_a_merge_fails_if_a_shard_is_missing(self):
        self.command("", "seeds: 1..2")
        self.shell("quorate test --shard 1/2 && quorate merge --junit all.xml -o all.db quorate-results/*/results.db")
        self.assertEqual(self.failed_in_junit("all.xml"), {"quorate merge"})

    def test_a_bad_file_gives_a_warning_and_keeps_the_verdict(self):
        self.write("in/good", MAVEN.format("A", ""))
        self.write("in/cut.xml", GO[:-20])
        self.write("in/deep.xml", "<testsuite>" + "<a>" * 100)
        self.write("in/entity.xml", '<!DOCTYPE t [<!ENTITY a "b">]><testsuite><testcase name="&a;"/></testsuite>')
        self.command("cp in/* .; echo '<testsuite>' >huge.xml; truncate -s 40M huge.xml; echo >>huge.xml")
        warnings = self.suite()["shop"]["campaign"]["test_cases"]["warnings"]
        self.assertEqual(sorted(re.findall(r"in (\w+).xml are left out", str(warnings))), ["cut", "deep", "entity", "huge"])
        self.assertEqual(self.cases(), {"shop.shop.A works": ""})

    def test_colours_binary_output_and_other_encodings_do_not_lose_the_cases(self):
        def form(encoding, name, text=b"no"):
            return (b'<?xml version="1.0" encoding="%s"?><testsuite name="s"><testcase name="%s"><failure>%s</failure>'
                    b"</testcase></testsuite>" % (encoding, name, text))

        long = "x" + "\u00fc" * 9000 + "y"
        forms = {"caf\u00e9": (form(b"ISO-8859-1", b"caf\xe9"), "no"),
                 "windows": (form(b"windows-1252", b"windows", b"caf\xe9"), "caf?"),
                 "euro": (form(b"ISO-8859-15", b"euro", b"5\xa4"), "5?"),
                 "lower": (form(b"iso-8859-1", b"lower", b"5\xa4").replace(b'"', b"'"), "5\u00a4"),
                 "wide": (form(b"UTF-16", b"wide", "caf\u00e9".encode()).decode().encode("utf-16"), "caf\u00e9"),
                 "ascii": (form(b"ascii", b"ascii"), "no"),
                 "blank": (b"\n " + form(b"utf8", b"blank"), "no"),
                 "key": (form(b"UTF-8", b"key", b"\x00\x81\xef\xbf\xbf\xff."), "????."),
                 "colour": (form(b"UTF-8", b"colour", b"&#27;[31m&#x41;&#x1B;[0m"), "?[31mA?[0m"),
                 "two lines": (form(b"UTF-8", b"two&#10;lines"), "no"),
                 "long": (form(b"UTF-8", b"long", long.encode()), long[:250])}
        self.command("cp in-* /tmp; exit 1")
        for number, (content, _) in enumerate(forms.values()):
            (self.dir / f"in-{number}").write_bytes(content)
        failed = self.suite(code=UNMET)["shop"]["campaign"]["test_cases"]["failed"]
        self.assertEqual({case["name"]: case["message"] for case in failed},
                         {name: message for name, (_, message) in forms.items()})
        self.assertRegex(self.read("quorate-results/junit.xml"), "x\u00fc+\n\\[...\\]\n\u00fc+y\n")

    def test_a_command_that_skips_all_its_cases_has_tested_nothing(self):
        self.write("skipped", MAVEN.format("A", "<skipped/>"))
        self.write("passed", MAVEN.format("B", ""))
        self.command("cp skipped a.xml")
        self.assertIn("has skipped all of its test cases", self.quorate("test", code=UNDECIDED))
        (self.dir / "wide").write_bytes(self.read("skipped").encode("utf-16-be"))
        self.command("cp wide a.xml")
        self.assertIn("has skipped all of its test cases", self.quorate("test", code=UNDECIDED))
        self.command("cp skipped a.xml; cp passed b.xml")
        self.suite()

    def test_a_file_in_an_encoding_that_is_not_read_is_named_and_does_not_count_as_tested(self):
        skipped = MAVEN.format("A", "<skipped/>").lstrip("\ufeff")
        unread = "it is neither in UTF-8 nor in UTF-16 with a byte order mark"
        self.command("cp wide a.xml")
        for start, encoding in (("", "utf-16-le"), ("\n", "utf-16-be"), ("", "utf-32-le"), ("", "utf-32-be"),
                                ("\ufeff", "utf-32-le"), ("\ufeff", "utf-32-be")):
            with self.subTest(start=start, encoding=encoding):
                (self.dir / "wide").write_bytes((start + skipped).encode(encoding))
                self.assertIn(f"a.xml cannot be read: {unread}", " ".join(self.quorate("test", code=UNDECIDED).split()))
        self.write("passed", MAVEN.format("B", ""))
        self.command("cp wide a.xml; cp passed b.xml")
        self.assertIn(f"a.xml are left out: {unread}", str(self.suite()["shop"]["campaign"]["test_cases"]["warnings"]))
        self.command("cp wide a.xml")
        for other in "<html></html>", "a log about <testsuite>":
            (self.dir / "wide").write_bytes(other.encode("utf-32"))
            self.assertNotIn("a.xml", self.quorate("test"))

    def test_the_exit_code_and_known_decide_and_not_the_cases(self):
        self.write("bad", MAVEN.format("A", '<failure message="odd"/>'))
        self.command("cp bad out.xml")
        self.assertRegex(self.shell("quorate test --annotate"),
                         "::warning file=quorate.yaml,line=2,.*out.xml has failed cases, such as works, but the run passed")
        self.assertEqual(self.cases(), {"shop.shop.A works": "skipped: failed, but the run passed: odd"})
        self.assertEqual(self.failed_in_junit(), set())
        self.command("cp bad out.xml; exit 1", "known: application/exit/*")
        self.suite()
        self.assertEqual(self.cases(), {"shop.shop.A works": "skipped: accepted by --known: odd"})


class Dialects(Case):
    def report(self, code, *suites):
        """Runs a command that writes these testsuites, and returns the output."""
        self.write("own", "<testsuites>%s</testsuites>" % "".join(f"<testsuite name='s'>{s}</testsuite>" for s in suites))
        self.command(f"cp own out.xml; exit {code}")
        return " ".join(self.shell("quorate test --blame off --verbose", UNMET if code else 0).split())

    def case(self, name, body="", more=""):
        return f"<testcase name='{name}' {more}>{body}</testcase>"

    def failed_in_go(self, name):
        return self.case(name, f"<failure message='Failed'>=== RUN   {name}\n    a_test.go:9: two holders\n"
                               f"--- FAIL: {name} (0.00s)\n</failure>")

    def test_the_summary_has_the_reason_wherever_a_tool_puts_it(self):
        said = self.report(1, "".join((
            self.failed_in_go("go"),
            self.case("gtest", "<failure message='a.cc:9&#10;two holders'>a.cc:9\ntwo holders</failure>"),
            self.case("nextest", "<failure message='panicked at a.rs:9:5'>panicked at a.rs:9:5:\ntwo holders</failure>"),
            self.case("ctest", f"<failure message=''/><system-out>{'noise ' * 200}\ntwo holders</system-out>"),
            self.case("maven", "<failure message='two holders'>trace</failure><rerunFailure message='again'/>"))))
        reasons = dict(re.findall(r"(\w+) \(s, 1 of 1 run\): (.*?)two holders", said))
        self.assertEqual(list(reasons), ["go", "gtest", "nextest", "ctest", "maven"])
        self.assertEqual((reasons["go"], reasons["maven"]), ("a_test.go:9: ", ""))

    def test_no_cut_leaves_a_part_of_a_secret(self):
        secret = "Zq7Kw9Xv  Jm4Tb8Rc"
        def around(before, after=9000):
            return f"{'x' * (before - 9)} {secret} {'y' * (after - 11)}"
        failures = [("Failed", around(250, 900)), ("Failed", around(900, 250)), ("Failed", secret), (around(500), ""),
                    ("", around(500)), ("long", around(4000)), ("long", around(9000, 4000))]
        cases = [self.case(i, f"<failure message='{message}'>{text}</failure>") for i, (message, text) in enumerate(failures)]
        self.write("own", f"<testsuite name='{around(500)}'>{''.join(cases)}{self.case(around(500))}</testsuite>")
        self.command("cp own out.xml; exit 1")
        said = self.shell(f"quorate campaign one.yaml --on sim --seeds 1 --junit all.xml -- ./job --password '{secret}'", UNMET)
        self.assertIn("7 of the command's 8 test cases failed", said)
        self.assertEqual(re.findall("Zq7K|b8Rc", said + self.read("all.xml")), [])

    def test_disabled_cases_are_skipped(self):
        self.report(0, "".join(self.case(status, more=f"status='{status}'") for status in ("run", "notrun", "disabled")))
        self.assertEqual(self.cases(), {"shop.s run": "", "shop.s notrun": "skipped: None", "shop.s disabled": "skipped: None"})

    def test_a_case_that_passed_its_rerun_has_passed_and_keeps_its_failure(self):
        said = self.report(0, self.failed_in_go("A") * 2 + self.case("A"))
        self.assertIn("such as A, which failed in 2 attempts and passed in another", said)
        self.assertNotIn("a pipe", said)
        self.assertEqual(self.cases(), {"shop.s A": "system-out: None"})
        trace = r"(?s)failed in 2 attempts and passed in another: a_test.go:9: two holders.*--- FAIL: A \("
        self.assertRegex(self.read("quorate-results/junit.xml"), trace)
        self.shell("quorate test --shard 1/2 --db 1.db && quorate test --shard 2/2 --db 2.db && "
                   "quorate merge --verdict -o all.db 1.db 2.db --junit all.xml")
        self.assertRegex(self.read("all.xml"), trace)

    def test_a_case_that_passed_twice_was_not_rerun(self):
        self.assertIn("a pipe or", self.report(0, self.failed_in_go("A") + self.case("A") * 2))
        self.assertIn("failed, but the run passed", self.cases()["shop.s A"])

    def test_a_parent_passes_once_for_each_subtest_that_is_rerun(self):
        cases = "".join(map(self.failed_in_go, ("A/x", "A/y", "A"))) + "".join(map(self.case, ("A/x", "A", "A/y", "A")))
        self.assertNotIn("has failed cases", self.report(0, cases))
        self.assertIn("has failed cases", self.report(0, cases + self.case("A")))

    def test_a_namesake_that_passed_hides_no_failure(self):
        failed, passed = self.failed_in_go("A"), self.case("A")
        for suites in ([passed + failed], [failed, passed], [failed + self.failed_in_go("B") + passed],
                       [self.case("A", "<failure>Error: expected 3</failure>") + passed]):
            self.assertIn("has failed cases", self.report(0, *suites))
            self.assertIn("failed, but the run passed", self.cases()["shop.s A"])
        self.report(1, failed + passed)
        self.assertIn("failure: ", self.cases()["shop.s A"])


class RunnerCommands(Case):
    MARKS = ("##[error]a", "x ##vso[task.complete]b", "##teamcity[buildProblem 'c']", "::error::d", "\u2003::error::e",
             "--- f", "^^^ +++", "section_start:1:g\r\x1b[0K")

    def assert_inert(self, text):
        self.assertIn("task.complete", text)
        self.assertNotRegex(text, r"(?m)##\w*\[|^\s*::error::|^(---|\^\^\^) |\r\x1b\[0K")

    def test_no_output_has_a_command_from_the_text_of_a_program(self):
        self.write("marks", "\n".join(self.MARKS) + "\n")
        self.write("own", MAVEN.format(self.MARKS[0], "<failure>" + "\n".join(self.MARKS) + "</failure>"))
        self.command(f"cp own out.xml; cat marks; echo 'Error: {self.MARKS[1]}'; exit 1")
        for words in "test --blame off --annotate --verbose", "run one.yaml --trace -- ./job":
            self.assert_inert(self.shell(f"quorate {words}", UNMET))
        said = self.shell("quorate test --blame off --json 2>/dev/null", UNMET)
        self.assert_inert(said)
        self.assertIn(self.MARKS[1], json.loads(said)["tests"][0]["campaign"]["failures"][0]["reason"])
        said = self.shell("quorate campaign one.yaml --seeds 1 --junit /dev/stderr -- ./job 2>&1 >/dev/null", UNMET)
        self.assert_inert(said)
        self.assertIn(self.MARKS[1], "".join(ElementTree.fromstring(said).itertext()))

    def test_printed_commands_and_scenarios_have_none(self):
        self.command("")
        line = self.shell(f"quorate campaign one.yaml --seeds 1 --list -- echo '{self.MARKS[1]}'")
        self.assert_inert(line)
        self.assertEqual(shlex.split(line)[-1], self.MARKS[1])
        self.scenario("two", f"until: 1s\ntimeline: [{{at: 0s, ctl: 'put a {self.MARKS[1][2:]}'}}]")
        said = self.shell("quorate record two.yaml")
        self.assert_inert(said)
        self.assertIn("-o FILE keeps its text", said)


class Pytest(Case):
    def test_each_test_is_a_case_and_each_failed_one_is_named(self):
        self.command("")
        self.write("test_shop.py", "import os\ndef test_put(): assert os.system('etcdctl put a b') == 0\n"
                                   "def test_prices(): assert False\ndef test_stock(): assert False\n")
        self.write("quorate.yaml", "tests: {shop: {scenarios: one, command: pytest -q --junitxml=own.xml}}")
        said = self.shell("quorate test --blame off --jobs 1", UNMET)
        self.assertEqual(re.findall(r"(test_\w+) \(test_shop, 1 of 1 run\)", said), ["test_prices", "test_stock"])
        self.assertEqual({name: bool(failure) for name, failure in self.cases().items()},
                         {f"shop.test_shop test_{name}": name != "put" for name in ("put", "prices", "stock")})


class SlowCommands(Case):
    def test_a_terminal_shows_the_running_test_and_a_signal_keeps_it(self):
        self.command(ENDLESS, "wait: 1000h")
        self.assert_signal_keeps_last_lines(signal.SIGTERM, pty.openpty())

    def test_the_progress_on_a_terminal_has_no_command_of_a_ci_runner(self):
        self.command(ENDLESS.replace("test_checkout", "##[error]"), "wait: 1000h")
        self.stop_when_shown(signal.SIGTERM, pty.openpty(), rb"  | ##\x5berror]")

    def test_a_command_that_exceeds_its_time_shows_the_running_test(self):
        self.command(ENDLESS.replace("while", "sleep 999; while"), "wait: 1s")
        self.assert_has_last_lines(self.shell("quorate test", UNFINISHED))


class Limits(Case):
    def test_a_plain_log_shows_the_running_test(self):
        self.command(ENDLESS, "wait: 1000h")
        self.assert_signal_keeps_last_lines(signal.SIGINT, os.pipe())

    def test_a_runbook_shows_where_it_was(self):
        self.command(ENDLESS)
        self.write("quorate.yaml", "tests: {script: {runbook: ./job, members: 1, faults: none, wait: 1000h}}")
        self.assert_signal_keeps_last_lines(signal.SIGTERM, pty.openpty())

    def test_a_signal_while_failed_runs_are_stored_stops_the_later_tests(self):
        self.scenario("busy", "load: {clients: 1}\nuntil: 5s\ntimeline: [{at: 4s, ctl: get a, expect: {contains: never}}]")
        self.scenario("later")
        self.write("quorate.yaml", "blame: off\ntests: {first: {scenarios: busy, seeds: 1..3}, second: {scenarios: later}}")
        code, said = self.stop_when_shown(signal.SIGTERM, pty.openpty(), b"storing failed runs")
        self.assertEqual(code, UNMET)
        self.assertIn("not run: a signal has stopped the suite", self.read("quorate-results/junit.xml"), said)

    def test_the_limit_of_events_shows_the_running_test(self):
        self.command(ENDLESS, "max-events: 5000")
        self.assert_has_last_lines(self.shell("quorate test", UNFINISHED))


class Variables(Case):
    def test_env_beside_a_command_is_explained_with_advice_that_works(self):
        self.command('[ "$NAME" = VALUE ]')
        self.shell("mv job your-tests")
        tests = "scenarios: one\nenv: {NAME: VALUE}\ntests: {a: {command: ./your-tests}, b: {command: ./your-tests}}\n"
        for platform, code in ("on: sim:etcd", 0), ("", INVALID):
            self.write("quorate.yaml", tests + platform)
            advice = re.findall("goes to the members.*\n.*`(command: .*)`", self.shell("quorate test --list", code))
            self.assertEqual(len(advice), 2 if code else 1)
        self.write("quorate.yaml", f"tests:\n  a:\n    scenarios: one\n    {advice[0]}\n")
        self.suite()


class Annotations(Case):
    def places(self, command, code):
        """Returns the files and lines of the errors, which have to be the same for GitHub and GitLab."""
        said = self.shell(f"{command} --annotate --code-quality {self.dir}/issues.json", code)
        notes = re.findall(r"^::(\w+) (?:file=(.*?),line=(\d+),)?", said, re.M)
        issues = json.loads(self.read("issues.json"))
        self.assertEqual(len({issue["fingerprint"] for issue in issues}), len(issues))
        self.assertEqual({(path, line) for _, path, line in notes},
                         {(issue["location"]["path"], str(issue["location"]["lines"]["begin"])) for issue in issues})
        return sorted({f"{path}:{line}" for level, path, line in notes if level == "error"})

    def setUp(self):
        super().setUp()
        self.write(".git", "")
        self.write("app/deep/notes", "")
        self.scenario("app/bad", "timeline: [{ctl: get a, expect: {contains: never}}]")

    def test_each_kind_of_test_points_to_a_line_in_the_checkout(self):
        self.write("app/quorate.yaml", "tests:\n  own: {scenarios: bad}\n"
                   "  shipped: {scenarios: controlled, command: 'false'}\n"
                   "  same: {scenarios: controlled, command: 'false'}\n"
                   "  lacks-app: {scenarios: shipped:service}\n"
                   "  idle: {scenarios: controlled, command: 'true'}\n"
                   "  script: {runbook: missing || missing, members: 1, faults: none}\n"
                   "  table: {scenarios: job, app: {job: etcdctl put a b && false}, each-call: true, max-calls: 1}\n")
        self.scenario("app/job", "boot: quick\napps: {job: {}}\nuntil: 2s")
        self.assertEqual(self.places("cd app/deep; quorate test --blame off --jobs 1", UNMET),
                         ["app/bad.yaml:4", "app/job.yaml:1"] + [f"app/quorate.yaml:{line}" for line in range(3, 9)])

    def test_an_error_in_the_file_points_to_its_line(self):
        for line in "    sedes: 1", "    command: ./missing":
            self.write("app/quorate.yaml", f"tests:\n  t:\n    scenarios: bad\n{line}\n")
            self.assertEqual(self.places("quorate test --file app/quorate.yaml", INVALID), ["app/quorate.yaml:4"])

    def test_a_campaign_points_to_its_own_scenario_or_else_to_its_job(self):
        self.assertEqual(self.places("cd app/deep; quorate campaign ../bad.yaml --seeds 1", UNMET), ["app/bad.yaml:4"])
        self.shell("quorate campaign controlled --seeds 1 --code-quality issues.json -- false", UNMET)
        self.assertEqual({issue["location"]["path"] for issue in json.loads(self.read("issues.json"))}, {".gitlab-ci.yml"})
        self.write(".github/workflows/ci.yml", "# quorate campaign\nsteps:\n  - run: quorate campaign controlled\n")
        self.env["GITHUB_WORKFLOW_REF"] = "me/shop/.github/workflows/ci.yml@refs/heads/main"
        self.write("idle", "#!/bin/sh\n")
        self.assertEqual(self.places("f() { quorate campaign controlled --seeds 1 \"$@\" -- ./idle; }; f", UNDECIDED),
                         [".github/workflows/ci.yml:3"])


unittest.main()

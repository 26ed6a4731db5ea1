"""Each reader refuses what is beyond its limits in limits.md: input_limits.py QUORATE [TEST].

JUnit files are in suite/reports.py, --render in pods/rendering.py, posted steps in control.py, and the file of
quorated in its unit tests."""
import os
import pathlib
import resource
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import INVALID, UNDECIDED, BaseCase

MIB = 1 << 20
HEAD = "version: 2\nscenario: s\nmembers: 1\nsettle: none\nuntil: 1s\n"
CHECKUP = "checkup --only state -o out"
ON_ETCD = "run s.yaml --on sim:etcd"


def nested(levels):
    return "[" * levels + "]" * levels


def numbered(form, count):
    return "".join(form.replace("#", str(number)) for number in range(count))


class Case(BaseCase):
    def setUp(self):
        super().setUp()
        self.write("s.yaml", HEAD)

    def refuses(self, command, content, words, name="f", code=INVALID):
        """`content` may be the size of a file of blank lines, whose end is sparse."""
        with self.subTest(command=command, words=words):
            self.write(name, "\n" * 100 if isinstance(content, int) else content)
            if isinstance(content, int):
                os.truncate(name, content)
            self.assertIn(words, " ".join(self.quorate(*command.split(), code=code).split()))


class Files(Case):
    def test_sizes(self):
        self.write("d/s.yaml", HEAD)
        os.makedirs("b/rootfs")
        for command, name, size, words in (
                ("scenario check f", "f", MIB, "1 MiB"), ("test --file f", "f", MIB, "1 MiB"),
                ("campaign d --seeds 1", "d/campaign.include", MIB, "1 MiB"),
                ("campaign s.yaml --known f", "f", MIB, MIB), ("campaign s.yaml --unreached f", "f", MIB, MIB),
                (f"{ON_ETCD} --config-file f", "f", MIB, MIB), (f"{ON_ETCD} --manifest f", "f", 16 * MIB, 16 * MIB),
                ("run s.yaml --image w=b", "b/config.json", MIB, MIB), ("plan --from f", "f", MIB, MIB),
                (f"{CHECKUP} f", "f", MIB + 1, MIB), (f"{CHECKUP} --metrics f", "f", 32 * MIB, 32 * MIB),
                (f"{CHECKUP} --status f", "f", 32 * MIB, 32 * MIB), (f"{CHECKUP} --members f", "f", 32 * MIB, 32 * MIB),
                ("history check f", "f", 256 * MIB, 256 * MIB),
                ("wal dump w", "w/wal/0000000000000000-0000000000000001.wal", 4096 * MIB, 4096 * MIB)):
            self.refuses(command, size + 1, f"longer than {words}", name)

    def test_yaml(self):
        keys = "{" + numbered("k#,", 4000) + "},"
        for command, levels in (("scenario check f", 32), ("test --file f", 32), (f"{ON_ETCD} --manifest f", 100),
                                (f"{ON_ETCD} --config-file f", 100), (f"{CHECKUP} f", 100)):
            self.refuses(command, f"name: {nested(levels)}", f"nested deeper than {levels} levels")
            self.refuses(command, f"name: [{numbered('&a# 1,', 1025)}]", "1024 anchors")
            self.refuses(command, f"name: {{{numbered('k#,', 4097)}}}", "more than 4096 keys")
            self.refuses(command, f"a: &a {'x' * 64000}\nb: [{'*a,' * 200}]", "stand for more than 100000 values")
            self.refuses(command, numbered("%TAG !a#! b\n", 1025) + "---\na: 1", "more than 1024 %TAG")
        self.refuses("scenario check f", f"name: [{keys * 4}]", "too many maps")
        self.refuses("scenario check f", f"name: [{'1,' * 500000}]", "more than 500000 values")
        self.refuses(f"{CHECKUP} f", f"&a {{containers: [{'*a,' * 101}]}}", "stand for more than 100000 values")
        self.quorate(*CHECKUP.split(), self.write("f", f"name: a\nother: {nested(99)}"))

    def test_names_in_a_scenario(self):
        steps = "{ctl: 'get a', as: 'a${x}'}," * 170
        self.refuses("scenario check f", f"{HEAD}vary: {{v: {{a: {{x: {'x' * 100000}}}}}}}\ntimeline: [{steps}]",
                     "stand for more than 16 MiB")

    def test_conditions_and_regular_expressions(self):
        for condition, words in ("(" * 33 + "running(n1)" + ")" * 33, "nested too deeply"), (" and ".join(["running(n1)"] * 129), "too long"):
            self.refuses("scenario check f", f"{HEAD}timeline: [{{when: '{condition}', within: 1s, crash: n1}}]", words)
        for patterns, words in ("a" * 257, "more than 256"), ("'a{1000}'", "too many repetitions"), ("a," * 65, "at most 64"):
            self.refuses("scenario check f", f"{HEAD}apps: {{w: {{never: [{patterns}]}}}}", words)

    def test_json_and_edn(self):
        for command in "history check f", "plan --from f", f"{CHECKUP} --status f", f"{CHECKUP} --members f":
            self.refuses(command, f'{{"members": [{{"value": {nested(30)}}}]}}', "nested deeper than 32 levels")
        self.refuses("history check f", f"{{:type :invoke :value {nested(65)}}}", "nested deeper than 64 levels")
        os.makedirs("b/rootfs")
        self.refuses("run s.yaml --image w=b", f'{{"a": {nested(33)}}}', "nesting too deep", "b/config.json")

    def test_counts(self):
        self.refuses(f"{CHECKUP} f", numbered("ETCD_A#=1\n", 4096), "4096 or more settings")
        self.refuses(f"{CHECKUP} f", "[Service]\n" + numbered("Environment=A#=1\n", 4097), "4096")
        self.refuses(f"{ON_ETCD} --manifest f", numbered("---\napiVersion: v1\nkind: ConfigMap\nmetadata: {name: a#}\n", 4097),
                     "more than 4096 objects")
        self.refuses(CHECKUP + " f" * 101, "name: a", "at most 100 files")

    def test_counts_in_a_scenario(self):
        for most, words, text in (
                (64, "from 1 to 64", lambda n: f"members: {n}"),
                (64, "at most 64 instances", lambda n: f"members: 1\napps: {{a: {{}}, b: {{instances: {n - 1}}}}}"),
                (64, "from 1 to 64", lambda n: f"members: 1\nload: {{clients: {n}}}"),
                (16, "up to 16", lambda n: f"members: 1\nload: [{numbered('{name: g#},', n)}]"),
                (16, "up to 16", lambda n: f"members: [{numbered('m#,', n)}]\nsites: {{{numbered('s#: [m#],', n)}}}"),
                (4096, "more than 4096 steps", lambda n: f"members: 1\ntimeline: [{'{ctl: get a},' * n}]"),
                (2048, "up to 2048 cases", lambda n: f"members: 1\nvary: {{v: 1..{n}}}\ntimeline: [{{ctl: 'get ${{v}}'}}]")):
            head = "version: 2\nscenario: s\nuntil: 1s\n"
            self.refuses("scenario check f", head + text(most), "ok", code=0)
            self.refuses("scenario check f", head + text(most + 1), words)

    def test_a_long_line_of_a_log_is_cut(self):
        line = '{"level":"info","ts":"2026-01-02T10:00:00Z","caller":"a/b.go:1","msg":"%s"}\n'
        log = line % "raft.node: a1 elected leader a1 at term 2" + line % ("a " * 8192)
        self.assertIn("1 line of f was cut", self.attempt(*CHECKUP.split(), self.write("f", log)).stdout)


class Runs(Case):
    def test_reports_of_applications(self):
        self.write("a.yaml", "version: 2\nscenario: a\nmembers: []\napps: {w: {exit: 0}}\nuntil: 3s\n")
        for variable in "QUORATE_HISTORY", "ANTITHESIS_SDK_LOCAL_OUTPUT":
            self.write("w", f"#!/bin/sh\ncat f >${variable}\n")
            for content, words in (f'{{"a": {nested(32)}}}\n', "nested deeper than 32"), ("a" * (MIB + 1), "over 1 MiB"):
                self.refuses("run a.yaml --app w=./w", content, words, code=UNDECIDED)

    def test_different_assertions(self):
        self.write("a.yaml", "version: 2\nscenario: a\nmembers: []\napps: {w: {exit: 0}}\nuntil: 3s\n")
        self.write("w", "#!/bin/sh\ncat f >$ANTITHESIS_SDK_LOCAL_OUTPUT\n")
        line = ('{"antithesis_assert": {"hit": true, "must_hit": true, "assert_type": "sometimes", "message": "m#", '
                '"condition": true}}\n')
        self.refuses("run a.yaml --app w=./w", numbered(line, 10000), "verdict: pass", code=0)
        self.refuses("run a.yaml --app w=./w", numbered(line, 10001), "10,000 different assertions", code=UNDECIDED)

    def test_drivers(self):
        self.write("d", '#!/bin/sh\ncase $1 in describe) cat description;; serve) sleep 99;;\n'
                        '*) while read -r _; do cat f; done;; esac\n')
        run = "run s.yaml --on sim:store=./d"
        description = '{"protocol": 1, "name": "toy", "recovery_seconds": 1, "operations": ["put", "get"]%s}'
        self.refuses(run, description % (" " * 65536), "at most 64 KiB", "description")
        self.refuses(run, nested(33), "nested deeper than 32", "description")
        self.write("description", description % "")
        self.refuses(run, f'{{"a": {nested(32)}}}\n', "nested deeper than 32", code=UNDECIDED)
        self.refuses(run, "a" * (192 << 10), "192 KiB", code=UNDECIDED)

    def test_files_of_systemd(self):
        for path in "/etc/default/etcd", "/etc/systemd/system/etcd.service":
            self.refuses("runbook --jobs=1 --faults=none --members=1 -- sh f",
                         f"ssh n1 'yes \\# | head -c {MIB + 2} >>{path}; systemctl daemon-reload; systemctl restart etcd'",
                         f"{path}, which is longer than 1 MiB", code=UNDECIDED)

    def test_items_of_systemd(self):
        for path, text in (("/etc/default/etcd", numbered("A#=1\n", 4097)),
                           ("/etc/systemd/system/etcd.service", "[Service]\n" + numbered("Environment=A#=1\n", 4097))):
            self.write("items", text)
            self.refuses("runbook --jobs=1 --faults=none --members=1 -- sh f",
                         f"ssh n1 'cat >>{path}; systemctl daemon-reload; systemctl restart etcd' <items",
                         "Quorate reads at most 4096", code=UNDECIDED)


class Growth(Case):
    def seconds(self, command, content):
        before = resource.getrusage(resource.RUSAGE_CHILDREN)
        self.attempt(*command.split(), self.write("f", content))
        after = resource.getrusage(resource.RUSAGE_CHILDREN)
        return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime

    def test_the_cpu_time_is_not_quadratic_in_the_size(self):
        """Ten times the size would take a hundred times as long."""
        for command, count, text in (
                ("scenario check", 40000, lambda n: f"{HEAD}about: {'${' * n}"),
                ("scenario check", 3000, lambda n: f"{HEAD}timeline:\n- ctl: put a b {numbered('--user=a:secret#x ', n)}"),
                (CHECKUP, 45000, lambda n: f"etcd --name {'$(' * n}"),
                (CHECKUP, 400, lambda n: numbered("A#=1\n", n) + "etcd --name a " + "$A1" * n)):
            with self.subTest(text(1)):
                self.assertLess(self.seconds(command, text(10 * count)), 25 * (self.seconds(command, text(count)) + 0.005))


if __name__ == "__main__":
    unittest.main()

"""The inputs of a run survive --twice, results files and printed commands: inputs.py QUORATE [TEST]."""
import contextlib
import html
import json
import re
import shutil
import sqlite3
import unittest

import runs
from drivers import DRIVER

ODD = "a,b=c d,E=f"
ONE = "version: 2\nscenario: t\nmembers: 1\nboot: quick\nprobe: {put: 200ms}\nuntil: 1s\n"
UNMET = "expect: [{at: end, keys: {color: blue}}]\n"
ON = "--on", "sim:etcd"


class Case(runs.Case):
    def copy_etcd(self, directory):
        (self.dir / directory).mkdir()
        for name in "etcd", "etcdctl":
            shutil.copy(shutil.which(name), self.dir / directory)

    def make_image(self, directory):
        self.execute(["sh", "-c", 'mkdir -p "$0/bin" && cp /bin/sh "$0/bin" && '
                    'cp --parents $(ldd /bin/sh | grep -o "/[^ ]*") "$0"', directory], 0)

    def query(self, sql, db="r.db"):
        with contextlib.closing(sqlite3.connect(self.dir / db)) as file, file:
            return [row[0] for row in file.execute(sql)]

    def report(self, *words):
        self.quorate("report", "--db", "r.db", "-o", "report", *words)
        pages = "".join(page.read_text() for page in (self.dir / "report").glob("**/index.html"))
        return html.unescape(re.sub(r"(?s)<script.*?</script>|<[^>]*>", "\n", pages))

    def run_printed(self, text, code):
        """Runs each command that repeats a whole run, and returns their outputs."""
        commands = set(re.findall(r"quorate (?:run \S+ --|replay --db )(?!.*--(?:exec|debug|files|break) ).*", text))
        self.assertTrue(commands, text)
        return [self.execute(["bash", "-c", command], code) for command in commands]


class Rows(Case):
    def repeat(self, scenario, server, apps, code=0):
        """Returns the stored inputs, after --twice, a replay and the report's command have repeated the run."""
        self.write("t.yaml", scenario)
        (self.dir / "r.db").unlink(missing_ok=True)
        self.used.update(server, apps)
        said = self.quorate("run", "t.yaml", "--twice", "--db", "r.db", *server, *apps, code=code)
        self.assertIn("the same in another process", said)
        self.assertIn("the same run as recorded", self.quorate("replay", "--db", "r.db", *apps, code=code))
        printed = re.search("quorate run (t.yaml .*)", self.report())[1]
        (self.dir / "again.db").unlink(missing_ok=True)
        self.execute(["bash", "-c", f"quorate run --db again.db {printed}"], code)
        # The printed command has the flags of --config-file, not its path.
        stored = "SELECT trace_hash || json_remove(knobs, '$.from_config') FROM run"
        self.assertEqual(self.query(stored, "again.db"), self.query(stored))
        return json.loads(self.query("SELECT knobs FROM run")[0])

    def check_server_options(self):
        self.copy_etcd(ODD)
        self.write(f"{ODD}/etcd.yml", "auth-token: simple,ttl=5m\nname: m\nenable-grpc-gateway: true\n")
        self.write(f"{ODD}/known", "etcd-bugs\n")
        stored = self.repeat(ONE, [
            "--on", f",sim:etcd={ODD}/etcd", "--program", f",new={ODD}/etcd", "--config-file", f"{ODD}/etcd.yml",
            "--flag", "host-whitelist=10.0.0.1,localhost,a=b c,snapshot-count=99", "--omitted-keys", f",{ODD}", "--tls",
            "--no-copied-flags",
            "--env", f",A={ODD}", "--env", r"G=h\,I=j",
            "--until", "900ms", "--max-events", "99999999", "--known", f"{ODD}/known"], [])
        self.assertEqual(stored["flag_list"],
                         ["auth-token=simple,ttl=5m", "enable-grpc-gateway=true",
                          "host-whitelist=10.0.0.1,localhost,a=b c", "snapshot-count=99"])
        self.assertEqual(stored["from_config"][0], f"{ODD}/etcd.yml")
        self.assertEqual((stored["env_list"], stored["omitted_keys"], stored["known"], stored["max_events"]),
                         ([f"A={ODD}", "G=h\\", "I=j"], ["name", ODD], [f"{ODD}/known"], 99999999))

    def check_application_options(self):
        self.make_image(f"root {ODD}")
        stored = self.repeat(ONE + "apps: {w: {exit: 3}}\n", [], [
            "--app", f"w=echo '{ODD}'", "--image", f"w=root {ODD}", "--host-file", f"{self.dir}/{ODD}/known",
            "--holds", f",watch={ODD}", "--restartable", "false",
            "--canary", f"echo '{ODD}'", "--wait", "5s", "--", "etcdctl", "put", ODD, ""], code=7)
        self.assertEqual(stored["canary_list"], [f"echo '{ODD}'"])
        self.assertEqual(stored["holds_list"], [f"watch={ODD}"])
        self.assertEqual((stored["apps"], stored["host_file_list"], stored["command"]),
                         ({"w": f"echo '{ODD}'"}, [f"{self.dir}/{ODD}/known"], ["etcdctl", "put", ODD, ""]))

    def check_runbook_options(self):
        stored = self.repeat(ONE + "runbook: true\n", ON, [
            "--effect", f",keys={ODD}", "--effect", "voters=2,revision=any", "--", "etcdctl", "put", "a", "1"], code=7)
        self.assertEqual(stored["effect_list"], [f"keys={ODD}", "voters=2", "revision=any"])

    def check_pod_options(self):
        self.env["ROOT_PASSWORD"] = ODD  # for the printed command
        start = (f"exec etcd --name n1 --data-dir '/{ODD}/n1' --listen-client-urls http://0.0.0.0:2379 "
                 "--advertise-client-urls http://10.0.0.1:2379")
        stored = self.repeat(ONE.replace("boot: quick\n", ""), ON, [
            "--start-command", start, "--pre-stop", f"echo {ODD}", "--volume", f"/{ODD}", "--volume", "/b/",
            "--restart", "never", "--grace", "1500ms", "--root-password", ODD, "--date", "2030-05-06"])
        self.assertEqual(stored["member"], {
            "start": start, "pre_stop": f"echo {ODD}", "volume_list": [f"/{ODD}", "/b"],
            "restart": "never", "grace_ns": 1500000000})

    def check_chart_options(self):
        self.env["XDG_CACHE_HOME"] = str(self.dir / "cache")
        self.write(f"{ODD}/set.yaml", """
            {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}, spec: {selector: {matchLabels: {a: b}},
              template: {metadata: {labels: {a: b}}, spec: {hostPID: true, containers: [{
              name: etcd, image: etcd, envFrom: [{secretRef: {name: s}}], command: [etcd, --data-dir=/tmp/d,
                '--listen-client-urls=http://0.0.0.0:2379', '--advertise-client-urls=http://$(IP):2379'],
              env: [{name: IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}]}]}}}}""")
        render = ('echo "{apiVersion: v1, kind: Secret, metadata: {name: s}, '
                  f'stringData: {{ETCD_INITIAL_CLUSTER_TOKEN: t$$}}}}" # {ODD}')
        stored = self.repeat(ONE.replace("members: 1", "pods: {}\nmembers: replicas"), ON, [
            "--render", render, "--manifest", f"{ODD}/set.yaml", "--container", "db/etcd", "--namespace", "n",
            "--leave-out", "Field/hostPID", "--replicas", "1", "--upgrade-from", render])
        self.assertIn(f"--generated {stored['chart']['generated']}", self.report())
        self.used.add("--generated")

    def test_each_input_keeps_commas_blanks_and_equals_signs(self):
        self.used = set()
        self.check_server_options()
        self.check_application_options()
        self.check_runbook_options()
        self.check_pod_options()
        self.check_chart_options()
        table = (runs.HERE.parents[2] / "sim/scenario/inputs/input_table.c").read_text()
        rows = set(re.findall(r'\.option = "(.*?)"', table))
        self.assertIn("--flag", rows)
        self.assertEqual(rows - self.used, set())

    def test_the_joined_lists_of_an_earlier_release_are_read(self):
        self.write("t.yaml", ONE + UNMET)
        self.write("etcd.yml", "auth-token: simple,ttl=5m\nwal-dir: /wal\ndebug: true\n")
        said = self.quorate("run", "t.yaml", *ON, "--config-file", "etcd.yml", "--env", "A=1,b,C=2", "--db", "r.db", code=7)
        joined = "(SELECT group_concat(value) FROM json_each(knobs, '$.{}_list'))".format
        self.query(f"UPDATE run SET knobs = json_set(knobs, '$.flags', {joined('flag')}, '$.env', {joined('env')})")
        self.query("UPDATE run SET knobs = json_remove(knobs, '$.flag_list', '$.env_list', '$.omitted_keys')")
        self.query("PRAGMA user_version = 1")
        self.assertIn(re.search("again: .*", said)[0], self.quorate("replay", "--db", "r.db", code=7))


class Printed(Case):
    def test_a_command_without_the_configuration_file_has_the_same_outcome(self):
        self.write("t.yaml", ONE)
        for more, code in ("snapshot-cuont: 5\n", 6), ("listen-client-urls: http://127.0.0.1:1\n", 0):
            self.write("etcd.yml", f"name: m\ndata-dir: /d\n{more}")
            options = "t.yaml", *ON, "--config-file", "etcd.yml"
            listed = self.quorate("campaign", *options, "--seeds", "1..1", "--list")
            for said in self.quorate("run", *options, code=code), *self.run_printed(listed, code):
                self.assertEqual("\nUNDECIDED  the run has not tested all that it was asked to: these parts of --config-file" in said, code == 6, said)
        self.assertRegex(self.quorate("campaign", *options, "--seeds", "1..1", "--rules"), r"replaced-key +1 +3\b")

    def test_the_commands_of_a_campaign_and_its_reports_repeat_the_failure(self):
        self.write("t.yaml", ONE)
        for words, code in (["--", "sh", "-c", "exit 1"], 7), (["--max-events", "50"], 8):
            (self.dir / "r.db").unlink(missing_ok=True)
            said = self.quorate("campaign", "t.yaml", "--seeds", "1..1", "--db", "r.db", "--junit", "j.xml", *words, code=code)
            junit = html.unescape(re.sub("<[^>]*>", "\n", (self.dir / "j.xml").read_text()))
            self.run_printed(said + junit + self.report("--campaign"), code)

    def test_the_commands_of_a_replay_work_with_a_moved_binary_and_without_the_scenario(self):
        self.write("t.yaml", ONE + UNMET)
        self.copy_etcd("runner")
        self.quorate("run", "t.yaml", "--on", "sim:etcd=runner/etcd", "--db", "r.db", code=7)
        (self.dir / "runner").rename(self.dir / "laptop")
        (self.dir / "t.yaml").unlink()
        self.run_printed(self.quorate("replay", "--db", "r.db", "--on", "sim:etcd=laptop/etcd", code=7), 7)


class Changed(Case):
    def store(self, *words, code):
        """Returns the options of `replay` for one run that is stored whole, as a summary, and merged."""
        self.quorate("run", "t.yaml", "--seed", "7", "--db", "whole.db", *words, code=code)
        self.quorate("campaign", "t.yaml", "--seeds", "1..7" if code else "7..7", "--jobs", "1", "--db", "r.db", *words, code=code)
        self.assertEqual(self.query("SELECT count(*) FROM event JOIN run USING (run) WHERE seed = 7"), [0])
        self.quorate("merge", "r.db", "-o", "merged.db")
        return [("--db", db, "t/7") for db in ("whole.db", "r.db", "merged.db")]

    def assert_replays(self, stored, words, code, pattern):
        for run in stored:
            said = self.quorate("replay", *run, *words, code=code)
            self.assertRegex(said, pattern)
            self.assertNotIn("nondeterministic", said)

    def test_a_file_that_a_failed_command_only_reads_is_named(self):
        self.write("t.yaml", ONE)
        self.write("cases/one", "exit 1\n", 0o755)
        command = "--", "sh", "-c", "etcdctl put a b; . cases/*"
        stored = self.store(*command, code=7)
        self.assert_replays(stored, command, 7, "the same run as recorded")
        self.query("UPDATE run SET trace_hash = '0000000000000000' WHERE seed = 6")
        self.quorate("replay", "--db", "r.db", "t/6", *command, code=4)
        self.write("cases/one", "exit 0\n", 0o755)
        self.assert_replays(stored, command, 0, "cases/one: its content has changed")

    def test_the_driver_of_a_run_that_passed_is_named(self):
        self.write("t.yaml", "version: 2\nscenario: t\nmembers: 1\nload: {rate: 10/s}\nuntil: 1s\n")
        self.write("driver", DRIVER, 0o755)
        stored = self.store("--on", "sim:store=./driver", "--env", "LOCK=1", code=0)
        self.write("driver", DRIVER.replace("0.002", "0.003"), 0o755)
        self.assert_replays(stored, [], 0, "(?s)NOT the run.*driver: ")

    def test_an_image_is_named(self):
        self.write("t.yaml", ONE)
        self.make_image("root")
        self.write("root/job", "exit 1\n", 0o755)
        command = "--image", "root", "--", "sh", "/job"
        stored = self.store(*command, code=7)
        self.write("root/job", "echo other; exit 2\n", 0o755)
        self.assert_replays(stored, command, 7, "the image root: its files")

    def test_server_binaries_are_named(self):
        self.write("t.yaml", ONE)
        self.copy_etcd("old")
        self.copy_etcd("new")
        stored = self.store("--on", "sim:etcd=old/etcd", "--program", "new=new/etcd", code=0)
        self.execute(["sh", "-c", "echo >>old/etcd; echo >>new/etcd"])
        self.assert_replays(stored, [], 0, "(?s)old/etcd: .*new/etcd: ")

    def test_the_summary_of_a_run_that_passed_needs_its_scenario(self):
        self.write("t.yaml", ONE)
        stored = self.store(code=0)
        self.assert_replays(stored, [], 0, "the same run as recorded")
        self.write("t.yaml", ONE + UNMET)
        self.assert_replays(stored[1:], [], 2, "t.yaml is missing, or has changed")


if __name__ == "__main__":
    unittest.main()

"""Passwords and tokens reach no output, and only private files: secrets_in_output.py QUORATE [TEST]."""
import base64
import contextlib
import html
import json
import os
import pathlib
import re
import shlex
import sqlite3
import sys
import unittest
from urllib.parse import quote_plus
from xml.etree import ElementTree

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import UNDECIDED, UNMET, BaseCase

MARK = "Zq7x"  # each secret has it, also after any character that gets escaped
ODD = f"""{MARK} a'b"c<d>&e\\f%g${MARK}"""
FAILING = "members: 1\nboot: quick\nuntil: 1s\n"


class Case(BaseCase):
    def setUp(self):
        super().setUp()
        self.addCleanup(os.umask, os.umask(0o022))
        self.put_in_path()

    def write(self, name, content, mode=0o600):
        return super().write(name, content, mode)

    def execute(self, command, code=0, **how):
        said = super().execute(command, code, **how)
        self.assertNotIn(MARK, said)
        return said

    def private_files(self):
        """Returns the files with a secret, and checks their modes."""
        files = [file for file in self.dir.rglob("*") if file.is_file() and MARK.encode() in file.read_bytes()]
        for file in files:
            self.assertEqual(file.stat().st_mode & 0o777, 0o600, file)
        return {str(file.relative_to(self.dir)) for file in files}


class Options(Case):
    def test_no_report_has_a_variable_of_the_members(self):
        scenario = self.write_scenario(FAILING + "expect: [{at: end, elections: 5}]")
        options = "--on=sim:etcd", "--env", f"A=1,DB_PASSWORD={ODD}", "--env", f"ETCD_ROOT_PASSWORD={MARK}-root"
        said = self.quorate("campaign", scenario, *options, "--seeds=1..1", "--jobs=1", "--db=r.db", "--junit=junit.xml",
                            "--annotate", code=UNMET)
        self.assertIn('DB_PASSWORD="$DB_PASSWORD"', said)
        json.loads(self.quorate("run", scenario, *options, "--json", "--db=one.db", code=UNMET))
        self.quorate("merge", "r.db", "-o", "merged.db")
        self.quorate("report", "--db=merged.db", "-o", "report")
        self.assertIn("$DB_PASSWORD", self.quorate("report", "--db=one.db", "--markdown"))
        self.quorate("replay", "--db=one.db", code=UNMET)
        self.quorate("shrink", "--db=one.db", "-o", "small.yaml", "--jobs=1")
        self.assertEqual(self.private_files(), {"r.db", "one.db", "merged.db"})

    def test_a_printed_command_works_with_the_variables(self):
        scenario = self.write_scenario(FAILING + "apps: {w: {}}")
        self.write("show.sh", 'echo "got $API_TOKEN and $2"; exit 1')
        self.env["MY_PASSWORD"] = f"{MARK}-root"
        said = self.quorate("run", scenario, "--db=r.db", "--verbose", "--root-password", f"{MARK}-root",
                            "--app", f"w=API_TOKEN='{MARK} token' sh show.sh --user bob:{MARK}-bob", code=UNMET)
        self.assertIn("got $API_TOKEN and bob:$BOB_PASSWORD", said)
        self.env.update(API_TOKEN=f"{MARK} token", BOB_PASSWORD=f"{MARK}-bob")
        replay = re.search(r"quorate replay .*", said)[0].replace("replay", "replay --simulate", 1)
        self.assertIn('--root-password "$MY_PASSWORD"', replay)
        self.assertIn("the same run as recorded", self.execute(["sh", "-c", replay], UNMET))
        self.assertEqual(self.private_files(), {"r.db"})

    def test_a_short_password_is_hidden_only_where_it_is_one(self):
        said = self.quorate("run", self.write_scenario(FAILING), "--root-password=e", "--",
                            "env", "DB_PASSWORD=1", "TOKEN_TTL=300000", "sh", "-c", "false --user root:s", code=UNMET)
        self.assertIn("""--root-password "$ROOT_PASSWORD" -- env DB_PASSWORD="$DB_PASSWORD" TOKEN_TTL=300000 sh -c """
                      """'false --user root:'"$ROOT_PASSWORD_2\"""", said)
        self.assertIn("seed 1", said)

    def test_a_run_without_secrets_leaves_an_ordinary_file(self):
        scenario = self.write_scenario(FAILING, "ctl: 'user add root:secret'")
        self.quorate("run", scenario, "--on=sim:etcd", "--db=r.db", "--flag=auth-token=simple", "--env=TOKEN_FILE=/etc/token")
        self.assertEqual((self.dir / "r.db").stat().st_mode & 0o777, 0o644)

    def test_a_password_beside_a_variable_of_the_shell(self):
        command = (f'w=false --dsn=postgres://bob:{MARK}-url@$HOSTNAME/db -uann:{MARK}-short '
                   f'--user "$ME:{MARK}-login" --api-token={MARK}-end$ --password=a$PART --secret=${{A:-b}}cdefgh')
        said = self.quorate("run", self.write_scenario(FAILING + "apps: {w: {}}"), "--app", command, code=UNMET)
        self.assertIn("--password=a$PART --secret=${A:-b}cdefgh", said)

    def test_a_runbook(self):
        self.write("script.sh", 'set -x; etcdctl --endpoints=10.0.0.1:2379 put a "$1"; exit 1')
        self.quorate("runbook", "--jobs=1", "--members=1", "--root-password", f"{MARK}-root", "--",
                     "sh", "script.sh", f"https://me:{MARK}-url@example.test/", code=UNMET)
        self.assertLessEqual({pathlib.Path(name).suffix for name in self.private_files()}, {".db"})


class Files(Case):
    def test_a_scenario_keeps_its_secrets_only_in_private_files(self):
        command = """sh -c 'echo "$APP_PASSWORD"; exit 1'"""
        scenario = self.write_scenario(FAILING + f"apps: {{w: {{env: {{APP_PASSWORD: {json.dumps(MARK + '<&>' + MARK)}}}}}}}",
                                       f"ctl: 'user add bob:{MARK}-bob'")
        app = "--app", "w=" + command
        self.assertIn("$APP_PASSWORD", self.quorate("run", scenario, *app, "--db=r.db", "--files=out", "--verbose", code=UNMET))
        self.quorate("report", "--db=r.db", "-o", "report")
        self.quorate("replay", "--db=r.db", "--trace", *app, code=UNMET)
        self.assertIn("-o FILE keeps their values", self.quorate("record", "--db=r.db", *app))
        self.write("recorded.yaml", "earlier", 0o644)
        self.quorate("record", "--db=r.db", "-o", "recorded.yaml", *app)
        self.assertEqual({name for name in self.private_files() if not name.startswith("out")},
                         {"s.yaml", "r.db", "recorded.yaml"})

    def test_passwords_of_steps(self):
        scenario = self.write_scenario(FAILING + "expect: [{at: end, elections: 5}]",
                                       f"ctl: user add dora --interactive=false, stdin: {MARK}-add",
                                       f"ctl: [user, passwd, dora, --interactive=false], stdin: {MARK}-new",
                                       f"ctl: 'user add bob:Pa$$w;&{MARK}'",
                                       "ctl: put a, stdin: plain-value", "ctl: get a, expect: {stdout: other}")
        said = self.quorate("run", scenario, "--db=r.db", "--trace", "--verbose", code=UNMET)
        for part in "$DORA_PASSWORD", "$DORA_PASSWORD_2", "$BOB_PASSWORD", "plain-value":
            self.assertIn(part, said)
        self.quorate("report", "--db=r.db", "-o", "report")
        self.quorate("report", "--db=r.db", "--markdown")
        self.quorate("record", "--db=r.db", "-o", "recorded.yaml")
        self.assertEqual(self.private_files(), {"s.yaml", "r.db", "recorded.yaml"})

    def test_a_suite_takes_secrets_from_its_file_or_the_environment(self):
        self.write_scenario(FAILING + "expect: [{at: end, elections: 5}]")
        self.write("quorate.yaml", "tests:\n  t:\n    scenarios: [s.yaml]\n    on: sim:etcd\n    seeds: 1..1\n"
                                   f"    env: {{API_TOKEN: {MARK}-token, DB_PASSWORD: $CI_PASSWORD}}\n")
        self.assertIn("CI_PASSWORD is not set", self.refusal("test"))
        self.env["CI_PASSWORD"] = f"{MARK}-ci"
        self.quorate("test", "--jobs=1", code=UNMET)
        [results] = self.private_files() - {"quorate.yaml"}
        self.assertIn(f"DB_PASSWORD={MARK}-ci".encode(), (self.dir / results).read_bytes())

    def test_a_results_file_of_an_earlier_release_does_not_list_its_secrets(self):
        self.quorate("campaign", self.write_scenario(FAILING), "--seeds=1..1", "--jobs=1", "--db=old.db", "--",
                     "env", f"DB_PASSWORD={MARK}-old", "false", code=UNMET)
        with contextlib.closing(sqlite3.connect("old.db")) as db:
            db.executescript("DROP TABLE secret; PRAGMA user_version = 1")
        self.assertIn("$DB_PASSWORD", self.quorate("merge", "old.db", "-o", "merged.db"))
        self.quorate("report", "--db=old.db", "-o", "report")
        self.assertEqual(self.private_files(), {"old.db", "merged.db"})

    def test_a_configuration_file(self):
        self.write("start.sh", f"ETCD_ROOT_PASSWORD={MARK}-root\netcd --name a $ETCD_ROOT_PASSWORD\n")
        said = self.quorate("run", self.write_scenario(FAILING), "--on=sim:etcd", "--config-file=start.sh", code=2)
        self.assertIn('"$ETCD_ROOT_PASSWORD" is no flag', said)
        self.write("start.sh", f"DSN=https://bob:{MARK}-url@$HOST/\netcd --name a $DSN\n")
        said = self.quorate("run", self.write_scenario(FAILING), "--on=sim:etcd", "--config-file=start.sh", code=UNDECIDED)
        self.assertIn("bob:$BOB_PASSWORD@", said)


class Scripts(Case):
    """The values stand only in the user's files."""
    RUNBOOK = "on: sim:etcd\nmembers: 1\nrunbook: {}\n"

    def test_commands_that_a_runbook_executes(self):
        self.write("key", f"{MARK}-key")
        self.write("script.sh", f"""etcdctl --command-timeout=9s user add bob --new-user-password="$(cat key)"
            ssh n1 "echo {MARK}-piped | etcdctl user add ann --interactive=false; touch /etc/ann"
            sshpass -p {MARK}-ssh ssh n1 'date -u +%Y-%m-%dT%H:%M:%SZ >/etc/done'
            etcdctl user add eve:q7; exit 1""")
        said = self.quorate("run", self.write_scenario(self.RUNBOOK), "--db=r.db", "--verbose", "--", "sh", "script.sh",
                            code=UNMET)
        for part in "=$NEW_USER_PASSWORD", "echo $ANN_PASSWORD", "eve:$EVE_PASSWORD", "%H:%M:%SZ":
            self.assertIn(part, said)
        self.assertEqual(self.private_files(), {"key", "script.sh"})  # the results file does not need them

    def test_a_header_is_a_secret_but_a_cluster_token_is_not(self):
        self.write("script.sh", f"""curl -s -H 'Authorization: {MARK}.1' http://n1:2379/v3/kv/put -d '{{"key": "YQ=="}}'
            etcdctl put a 1; set -x; CLUSTER_TOKEN=production
            : -H 'authorization: Bearer {MARK}-jwt'; exit 1""")
        said = self.quorate("run", self.write_scenario(self.RUNBOOK), "--verbose", "--", "sh", "script.sh", code=UNMET)
        for part in "Bearer $AUTH_TOKEN", "CLUSTER_TOKEN=production":
            self.assertIn(part, said)

    def test_a_script_that_prints_its_variables(self):
        for command in "env", "export -p", "bash -c export":
            self.write("script.sh", f"export MY_API_TOKEN={MARK}-own; {command} | grep MY_API; echo $MY_API_TOKEN; exit 1")
            said = self.quorate("run", self.write_scenario(FAILING), "--verbose", "--", "sh", "script.sh", code=UNMET)
            self.assertIn("$MY_API_TOKEN", said)

    def test_many_values_with_one_beginning_are_all_hidden(self):
        self.write("script.sh", f"set -x; for i in $(seq 300 -1 1); do LOCK_TOKEN={MARK}-$i; done; exit 1")
        said = self.quorate("run", self.write_scenario(FAILING), "--trace", "--", "sh", "script.sh", code=UNMET)
        self.assertIn("LOCK_TOKEN=$LOCK_TOKEN_300\n", said)

    def test_the_table_of_a_runbook_does_not_break_one(self):
        self.write("script.sh", f"etcdctl put a 1 --user bob:{'x' * 40}{MARK * 40}")
        for form in [], ["--json"]:
            said = self.quorate("runbook", "--jobs=1", "--members=1", "--faults=interrupt", *form, "--", "sh", "script.sh")
            self.assertIn("bob:$BOB_PASSWORD", said)
        self.assertEqual(self.private_files(), {"script.sh"})

    def test_the_environment_file_of_a_unit(self):
        self.write("env", f"ETCD_HEARTBEAT_INTERVAL=x\nBACKUP_TOKEN={MARK}-unit\n")
        self.write("unit.conf", "[Service]\nExecStartPre=/usr/bin/printenv BACKUP_TOKEN\n")
        self.write("script.sh", """scp env n1:/etc/default/etcd; scp unit.conf n1:
            ssh n1 'install -D -m644 unit.conf /etc/systemd/system/etcd.service.d/a.conf; systemctl daemon-reload
                systemctl restart etcd; journalctl -u etcd'""")
        said = self.quorate("run", self.write_scenario(self.RUNBOOK), "--verbose", "--", "sh", "script.sh", code=None)
        self.assertIn(": $BACKUP_TOKEN", said)

    def test_workers_pass_on_what_a_shell_traces(self):
        self.write("script.sh", f"set -x; API_TOKEN={MARK}-traced false")
        scenario = self.write_scenario(FAILING)
        for platform in "sim", "etcd":
            self.quorate("run", scenario, "--on", platform, "--trace", "--db=r.db", "--", "sh", "script.sh", code=UNMET)
        for results in ["--db=r.db"], []:
            said = self.quorate("campaign", scenario, "--seeds=1..1", "--jobs=1", "--junit=junit.xml", *results, "--",
                                "sh", "script.sh", code=UNMET)
            self.assertIn("API_TOKEN=$API_TOKEN", said)
        self.quorate("report", "--db=r.db", "-o", "report")
        self.assertEqual(self.private_files(), {"script.sh", "r.db", "quorate-failures/s-1.db"})

    def test_a_real_process_inherits_the_variables_of_the_user(self):
        self.env.update(API_TOKEN=f"{MARK}-inherited")
        said = self.quorate("run", self.write_scenario(FAILING), "--on=etcd", "--", "printenv", "API_TOKEN", "NONE",
                            code=None)
        self.assertIn("$API_TOKEN", said)


class Encodings(Case):
    def test_forms_that_tools_print(self):
        value = f"é😀 it's<{MARK}>"
        words = [json.dumps(value), quote_plus(value), shlex.quote(value), html.escape(value), repr(value.encode()),
                 value.replace("'", "''"), f"@{MARK}-url"]
        encoded = [base64.b64encode(f"{front}{value}{end}".encode()).decode()
                   for front, end in [("", ""), ("", "\n"), ("root:", ""), ("bob:", ""), ("{a=", ", b=1}")]]
        self.write("forms", "".join(f"form {word}\n" for word in words + encoded))
        said = self.quorate("run", self.write_scenario(FAILING), "--", "env", f"DB_PASSWORD={value}",
                            f"DSN=db://ann:%40{MARK}-url@host", "cat", "forms", code=UNDECIDED)
        self.assertEqual(said.count("form $DB_PASSWORD_BASE64\n"), 2)
        self.assertEqual(said.count("$DB_PASSWORD_BASE64"), len(encoded))

    def test_a_value_that_is_longer_than_its_column(self):
        said = self.quorate("run", self.write_scenario(FAILING), "--verbose", "--", "env", f"API_TOKEN={MARK * 30}",
                            "printenv", "API_TOKEN", code=UNDECIDED)
        self.assertRegex(said, r"app +\$API_TOKEN")


class Structure(Case):
    WORDS = ("failure", "testcase", "classname", "default", "verdict", "function", "return", "viewport", "middle",
             "terminal", "output", "members", "scenario", "file=s", "error ", "quot;x")

    def keys(self, value):
        if isinstance(value, dict):
            return [(key, self.keys(item)) for key, item in value.items()]
        return [self.keys(item) for item in value] if isinstance(value, list) else None

    def structure(self, name, passwords):
        """Returns the outputs of a failing scenario without their texts."""
        variables = ",".join(f"A{i}_PASSWORD={word}" for i, word in enumerate(passwords))
        given = "s.yaml", "--on=sim:etcd", "--env", variables
        said = self.quorate("campaign", *given, "--seeds=1..1", "--jobs=1", f"--junit={name}.xml", "--annotate", code=UNMET)
        result = self.stdout("run", *given, "--json", f"--db={name}.db", code=UNMET)
        self.quorate("report", f"--db={name}.db", "-o", name)
        page = (self.dir / name / "timeline.html").read_text()
        [chart] = (self.dir / name).glob("*.gp")
        self.assertEqual(chart.stat().st_mode & 0o777, 0o644)
        return {"junit": [(element.tag, list(element.attrib)) for element in ElementTree.parse(f"{name}.xml").iter()],
                "annotations": re.findall(r"^::\w+ \w+=", said, re.M),
                "json": self.keys(json.loads(result)),
                "data": self.keys(json.loads(re.search(r'id="data">(.*?)</script>', page, re.S)[1])),
                "script": page[page.index("<script>"):],
                "tags": re.findall(r"<[^>]*>", page[:page.index("<script")]),
                "chart": chart.read_text().rpartition("EOD\n")[2],
                "yaml": re.findall(r"^\S+", self.stdout("record", f"--db={name}.db"), re.M)}

    def test_passwords_that_are_words_of_a_format_leave_it_intact(self):
        self.write_scenario(FAILING + "expect: [{at: end, elections: 5}]")
        usual = self.structure("usual", [f"{MARK}-{i:03}" for i in range(len(self.WORDS) + 1)])
        for part, structure in self.structure("words", [*self.WORDS, f"{MARK}-end\\"]).items():
            with self.subTest(part):
                self.assertTrue(structure)
                self.assertEqual(structure, usual[part])


if __name__ == "__main__":
    unittest.main()

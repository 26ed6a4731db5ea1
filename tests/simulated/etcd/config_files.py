"""--config-file means what a real etcd makes of the file: config_files.py QUORATE [TEST].

The tests use the etcd in PATH. It listens on the loopback address only.
"""
import contextlib
import json
import pathlib
import re
import shlex
import shutil
import socket
import subprocess
import sys
import time
import unittest
import urllib.error
import urllib.request

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import INVALID, UNDECIDED, UNMET, BaseCase

ETCD = shutil.which("etcd")
VERSION = re.search(r"3\.\d+\.\d+", subprocess.check_output([ETCD, "--version"], text=True))[0]
IS_3_4 = VERSION.startswith("3.4.")
STARTING = '"msg":"starting an etcd server"'
# The fields of that line of the log which the files below can change.
FIELDS = re.compile(r'"(?:heartbeat-interval|election-timeout|initial-election-tick-advance|snapshot-count|max-wals|'
                    r'max-snapshots|snapshot-catchup-entries|quota-backend-bytes|max-request-bytes|pre-vote|'
                    r'initial-corrupt-check|corrupt-check-time-interval|compact-check-time-\w+|'
                    r'auto-compaction-retention)":[^,]*,')
RANGE = '{"key":"YQ=="}'

FILES = (
    "",
    "enable-grpc-gateway: true",
    "enable-grpc-gateway: off",
    'auto-compaction-retention: "1"',
    'auto-compaction-retention: "1"\nauto-compaction-mode: periodic',
    'auto-compaction-retention: "1000"\nauto-compaction-mode: revision',
    "auto-compaction-retention: 30m",
    "auto-compaction-retention: 1\nauto-compaction-mode: periodic",
    "initial-corrupt-check: true\ncorrupt-check-time: 300000000000",
    "experimental-initial-corrupt-check: yes\nexperimental-corrupt-check-time: 3e+11",
    "experimental-corrupt-check-time: 60000000000\ncorrupt-check-time: 120000000000",
    "experimental-corrupt-check-time: 5m",
    "experimental-compact-hash-check-enabled: true\nexperimental-compact-hash-check-time: 30000000000",
    "experimental-snapshot-catchup-entries: 70",
    "experimental-snapshot-catch-up-entries: 70",
    "feature-gates: InitialCorruptCheck=true",
    'snapshot-count: "500"',
    "Snapshot-Count: 0x200\nquota-backend-bytes: 8e+9\nmax-request-bytes: 1_000_000",
    "max-wals: 6\nmax-wals: 7\nmax_snapshots: 9\nheartbeat-interval: 50\nelection-timeout: 600",
    "pre-vote: n\ninitial-election-tick-advance: false\nheartbeat-interval: 10\nelection-timeout: 50",
    'pre-vote: "true"',
    "snapshot-count: 600\nsnapshot-count:\nmax-wals: 6\nMAX-WALS: 9",
    "auto-compaction-mode: periodic\nauto-compaction-retention: 1d",
    "cipher-suites: [NO_SUCH]",
    "auth-token: jwt,sign-method=RS256",
    "listen-client-urls: https://127.0.0.1:0",
    "listen-peer-urls: https://127.0.0.1:0\npeer-transport-security: {cert-file: a.crt}",
    "listen-metrics-urls: https://127.0.0.1:0",
    "log-outputs: stderr",
    "log-level: loud",
    "proxy: off",
    "initial-cluster: garbage",
    "initial-cluster: default=http://localhost:2380",
    "name: a\ninitial-cluster: b=http://127.0.0.1:2380",
)
MISMATCH = "must be the URLs of"
WRONG_ADDRESSES = (
    ("initial-cluster: a=http://127.0.0.1:CLIENT", MISMATCH),
    ("initial-cluster: a=http://127.0.0.2:PEER", MISMATCH),
    ("initial-cluster: a=https://127.0.0.1:PEER", MISMATCH),
    ("initial-cluster: a=http://localhost:PEER", MISMATCH),
    ("initial-cluster: a=http://[::1]:PEER", MISMATCH),
    ("initial-cluster: a=http://127.0.0.1:PEER,a=http://127.0.0.2:PEER", MISMATCH),
    ("initial-advertise-peer-urls:", MISMATCH),
    ("name: default\ninitial-cluster:", MISMATCH),
    ("name: b\ninitial-cluster-state: existing", "lacks the member's name"),
    ("initial-cluster: a=http://127.0.0.1:PEER,b=http://127.0.0.1:PEER", "duplicate URL"),
    ("initial-cluster: a=http://127.0.0.1:PEER,b=http://127.0.0.1:PEER\ninitial-cluster-state: existing", "duplicate URL"),
    ("listen-client-urls: http://127.0.0.1:CLIENT,http://127.0.0.1:PEER", "already in use"),
    ("listen-metrics-urls: http://127.0.0.1:CLIENT", "already in use"),
    ("listen-metrics-urls: http://127.0.0.1:PEER", "already in use"),
    ("listen-metrics-urls: http://localhost:CLIENT", "already in use"),
    ("listen-client-urls: http://localhost:CLIENT,http://127.0.0.1:CLIENT", "already in use"),
    ("listen-peer-urls: http://127.0.0.1:PEER,http://127.0.0.1:PEER", "already in use"),
    *(() if IS_3_4 else (
        ("listen-client-http-urls: http://127.0.0.1:PEER", "already in use"),
        ("listen-client-http-urls: http://127.0.0.1:CLIENT\nsocket-options: {reuse-port: true}", "already in use"))),
    ("initial-cluster: ''", "lacks the member's name"),
    ("wal-dir: data", "a directory of its own"),
    ("wal-dir: ./data/member/", "a directory of its own"),
    ("wal-dir: data\ndata-dir: data/a", "a directory of its own"),
)
GOOD_ADDRESSES = (
    "initial-cluster:",
    "initial-cluster: a=http://127.0.0.2:PEER,a=HTTP://127.0.0.1:PEER,\n"
    "initial-advertise-peer-urls: http://127.0.0.1:PEER, http://127.0.0.2:PEER",
    "listen-peer-urls: http://127.0.0.2:CLIENT",
    "listen-peer-urls: http://127.0.0.1:0\nlisten-metrics-urls: http://127.0.0.1:0",
    "listen-client-urls: http://127.0.0.1:CLIENT,http://127.0.0.1:CLIENT",
    "wal-dir: data/wal",
    "wal-dir: data/a\ndata-dir: data/ab",
    "wal-dir: data\nmax-snapshots: 0",
    *(() if IS_3_4 else ("listen-peer-urls: http://127.0.0.1:PEER\nlisten-metrics-urls: http://127.0.0.1:PEER\n"
                         "socket-options: {reuse-port: true}",)),
)


def free_urls():
    with socket.create_server(("127.0.0.1", 0)) as one, socket.create_server(("127.0.0.1", 0)) as other:
        return [f"http://127.0.0.1:{listener.getsockname()[1]}" for listener in (one, other)]


def status_of(url, body=None):
    """Returns None if nothing responds."""
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, body, timeout=30) as response:
            return response.status
    except urllib.error.HTTPError as error:
        return error.code
    except OSError:
        return None


class Case(BaseCase):
    def run_with(self, text, *words, code=0):
        scenario = self.write_scenario("members: 1\nboot: quick\nuntil: 100ms")
        words = words if "--on" in words else ("--on", "sim:etcd", *words)
        return " ".join(self.quorate("run", scenario, "--config-file", self.write("etcd.yml", text), *words, code=code).split())

    def relabelled(self, version):
        """Returns a copy of etcd that reports another version of the same length."""
        return "./" + self.write("other/etcd", pathlib.Path(ETCD).read_bytes().replace(VERSION.encode(), version.encode()), 0o755)


class RealEtcd(Case):
    @contextlib.contextmanager
    def real_etcd(self):
        shutil.rmtree("data", ignore_errors=True)
        with open("real.log", "w") as log, subprocess.Popen([ETCD, "--config-file=etcd.yml"], stdout=log, stderr=log) as etcd:
            try:
                yield etcd
            finally:
                etcd.kill()

    def write_file(self, lines):
        """Returns the client URL. In the lines, CLIENT and PEER stand for the member's ports."""
        client, peer = free_urls()
        lines = lines.replace("CLIENT", client.split(":")[-1]).replace("PEER", peer.split(":")[-1])
        self.write("etcd.yml", f"name: a\ndata-dir: data\nlogger: zap\ninitial-cluster: a={peer}\n"
                               f"listen-client-urls: {client}\nadvertise-client-urls: {client}\n"
                               f"listen-peer-urls: {peer}\ninitial-advertise-peer-urls: {peer}\n{lines}\n")
        return client

    def compare(self, lines):
        client = self.write_file(lines)
        with self.real_etcd() as etcd:
            while etcd.poll() is None and status_of(f"{client}/health") != 200:
                time.sleep(0.02)
            status = status_of(f"{client}/v3/kv/range", RANGE.encode()) if etcd.poll() is None else None
        if status is None:
            self.assertIn("does not start with this file", self.run_with(self.read("etcd.yml"), code=INVALID))
            return
        fields = FIELDS.findall(next(line for line in self.read("real.log").splitlines() if STARTING in line))
        self.assertGreaterEqual(len(fields), 11)
        self.write("check.sh", f"""
            line=$(ssh n1 journalctl -u etcd | grep -F '{STARTING}')
            for field in {shlex.join(fields)}; do
                case $line in *"$field"*) ;; *) echo "the member lacks $field"; exit 1 ;; esac
            done
            test "$(curl -s -o /dev/null -w '%{{http_code}}' -d '{RANGE}' http://10.0.0.1:2379/v3/kv/range)" = {status} &&
                ssh n1 touch /etc/checked
            """)
        done = self.attempt("runbook", "--members=1", "--faults=none", "--effect=none", "--jobs=1",
                            "--config-file=etcd.yml", "--", "sh", "check.sh", code=0, or_code=UNDECIDED)
        self.assertIn("it exits with 0", done.stdout)
        self.assertEqual(done.returncode == UNDECIDED, " is left out: " in done.stderr, done.stdout + done.stderr)

    def test_members_have_the_settings_and_the_gateway_of_a_real_etcd(self):
        for lines in FILES:
            with self.subTest(lines):
                self.compare(lines)

    def assert_refused(self, lines, error):
        self.write_file(lines)
        with self.real_etcd() as etcd:
            self.assertNotEqual(etcd.wait(timeout=60), 0)
        self.assertIn(error, self.run_with(self.read("etcd.yml"), code=INVALID))

    def test_addresses_and_directories_that_etcd_refuses_are_refused(self):
        for lines, error in WRONG_ADDRESSES:
            with self.subTest(lines):
                self.assert_refused(lines, error)

    def test_a_listener_on_all_addresses_takes_its_port_from_every_other(self):
        """No real etcd runs here, because tests listen only on the loopback."""
        for lines in ("listen-client-urls: http://0.0.0.0:CLIENT,http://127.0.0.1:CLIENT",
                      "listen-metrics-urls: http://[::]:PEER"):
            with self.subTest(lines):
                self.write_file(lines)
                self.assertIn("already in use", self.run_with(self.read("etcd.yml"), code=INVALID))

    def test_a_file_with_which_etcd_panics_is_refused(self):
        self.assert_refused("auto-compaction-mode: periodic\nauto-compaction-retention: 1ns", "integer divide by zero")

    def test_similar_addresses_and_directories_that_etcd_accepts_are_accepted(self):
        for lines in GOOD_ADDRESSES:
            with self.subTest(lines):
                client = self.write_file(lines)
                with self.real_etcd() as etcd:
                    while status_of(f"{client}/health") != 200:
                        self.assertIsNone(etcd.poll(), self.read("real.log"))
                        time.sleep(0.02)
                self.run_with(self.read("etcd.yml"))


class Runs(Case):
    def test_an_application_and_its_replay_get_no_json_without_the_gateway(self):
        curl = "--", "sh", self.write("app.sh", f"curl -sf -d '{RANGE}' $ETCDCTL_ENDPOINTS/v3/kv/range")
        self.run_with("data-dir: d\nenable-grpc-gateway: true\n", *curl)
        code = UNMET if IS_3_4 else 0
        self.run_with("data-dir: d\nmax-wals: 5\n", "--db", "r.db", *curl, code=code)
        pathlib.Path("etcd.yml").unlink()
        self.assertIn("the same run as recorded", self.quorate("replay", "--db", "r.db", *curl, code=code))

    def test_an_ignored_key_is_named_with_its_reason(self):
        said = self.run_with('auto-compaction-retention: "1"\ninitial-corrupt-check: true\nauth-token: ""\n', code=UNDECIDED)
        for part in ("1: auto-compaction-retention is left out: it has no effect without auto-compaction-mode",
                     "2: initial-corrupt-check is left out: your etcd knows it only as experimental-initial-corrupt-check",
                     "3: auth-token is left out"):
            self.assertIn(part, said)

    def test_what_only_the_machine_lacks_is_no_refusal(self):
        for line in ("log-outputs: [/var/log/etcd/etcd.log]", "log-outputs: [systemd/journal]",
                     "listen-peer-urls: https://127.0.0.1:2380\npeer-transport-security: {cert-file: /a, key-file: /b}"):
            self.run_with(f"logger: zap\nmax-wals: 5\n{line}\n")

    def test_urls_that_dns_or_the_machine_can_make_equal_are_no_refusal(self):
        member = "name: a\ninitial-cluster: a=http://10.0.0.1:2380,b=http://b.test:2380\n"
        for lines in ("initial-advertise-peer-urls: http://a.test:2380", "listen-peer-urls: http://0.0.0.0:2380",
                      "initial-advertise-peer-urls: http://10.0.0.7:2380\ninitial-cluster-state: existing",
                      "initial-advertise-peer-urls: http://10.0.0.7:2380\nname: default\ninitial-cluster:\ndiscovery-srv: a.test"):
            self.run_with(f"{member}{lines}\n")
        self.assertIn(MISMATCH, self.run_with(f"{member}initial-advertise-peer-urls: http://a.test:2381\n", code=INVALID))

    def test_what_only_the_machine_has_hides_no_error(self):
        keys = {"logger": "zap", "log-outputs": ["/var/log/etcd/etcd.log"], "listen-peer-urls": "http://10.9.9.9:2380",
                "data-dir": "/proc/etcd", "initial-cluster-state": "existing"}
        for wrong, error in ({"initial-cluster-state": "old"}, "clusterState"), ({"auth-token": "odd"}, "auth options"):
            lines = "".join(f"{key}: {value}\n" for key, value in (keys | wrong).items())
            for text in json.dumps(keys | wrong, indent="\t"), f"%YAML 1.1\n# a member\n---\n{lines}...\n":
                self.assertIn(error, self.run_with(text, code=INVALID))
        self.run_with(json.dumps(keys))

    def test_an_exit_that_is_no_known_error_leaves_the_run_and_the_checkup_undecided(self):
        binary = pathlib.Path(ETCD).read_bytes().replace(b"discovery failed", b"something failed")
        binary = binary.replace(b"failed to start etcd", b"failed to begin etcd")
        on = "--on", "sim:etcd=./" + self.write("other/etcd", binary, 0o755)
        text = "max-wals: 5\ncipher-suites: [NO_SUCH]\n"
        self.assertRegex(self.run_with(text, *on, code=UNDECIDED), "exits with code 1: .*something failed")
        self.assertIn("may not start with etcd.yml", self.quorate("checkup", "etcd.yml", "--only=state", *on, code=UNDECIDED))

    def test_a_byte_order_mark_hides_no_error_and_causes_none(self):
        for encoding in "utf-8-sig", "utf-16":
            self.run_with("# a member\r\nmax-wals: 5\r\n".encode(encoding))
            self.assertIn("auth options", self.run_with("# a member\nmax-wals: 5\nauth-token: odd\n".encode(encoding), code=INVALID))

    def test_real_processes_and_the_checkup_ask_the_binary_too(self):
        text = 'snapshot-count: "500"\n'
        self.assertIn("cannot unmarshal string", self.run_with(text, "--on", "etcd", code=INVALID))
        self.assertIn("etcd does not start with etcd.yml", self.quorate("checkup", "etcd.yml", "--dry-run"))

    def test_the_binary_overrules_the_table_about_a_key(self):
        older = self.relabelled(VERSION[:4] + "0" * len(VERSION[4:]))
        self.assertIn("--max-concurrent-streams=9", self.run_with("max-concurrent-streams: 9\n", "--on", f"sim:etcd={older}"))

    def test_a_file_that_two_binaries_take_differently_is_undecided(self):
        other = "--program", "other=" + self.relabelled(("3.5." if IS_3_4 else "3.4.") + VERSION[4:])
        self.assertIn("take enable-grpc-gateway differently", self.run_with("max-wals: 5\n", *other, code=UNDECIDED))
        self.run_with("enable-grpc-gateway: true\n", *other)

    def test_the_feature_gates_of_a_file_and_of_options_add_up(self):
        self.put_in_path()
        said = self.run_with("feature-gates: PriorityRequest=true\n", "--on", "sim:quorated", "--trace",
                             "--flag", "feature-gates=FastLeaseKeepAlive=false")
        for gate in "PriorityRequest", "FastLeaseKeepAlive":
            self.assertRegex(said, rf"n1 log [^#]*{gate}")


class Checkup(Case):
    def checkup(self, version, name, text, only):
        """Returns the result for a member of this version that was never compacted."""
        shutil.rmtree("cluster", ignore_errors=True)
        self.env = {"PATH": str(self.dir)}
        self.write("cluster/a/members", "1, started, a, http://a:2380, http://a:2379, false\n")
        self.write("cluster/status", json.dumps([{"Endpoint": "http://a:2379", "Status": {
            "header": {"cluster_id": 7, "member_id": 1, "revision": 5000000}, "version": version, "leader": 1,
            "dbSize": 500000000, "dbSizeInUse": 490000000, "raftIndex": 5000009, "raftAppliedIndex": 5000009}}]))
        self.write("cluster/a/metrics", "etcd_server_has_leader 1\netcd_debugging_mvcc_compact_revision 1\n"
                                        "etcd_debugging_mvcc_current_revision 5000000\n")
        self.write(f"cluster/a/{name}", text + "\n")
        return self.attempt("checkup", "cluster", "--only", only, "--json").stdout

    def has_hash_check(self, version, name, text):
        said = self.checkup(version, name, text, "known-bugs")
        return re.search(r'"false-corrupt-alarm","excluded":(null|"no periodic check)', said)[1] == "null"

    def test_feature_gates_add_up_and_have_groups(self):
        for gates, is_on in (("CompactHashCheck=true InitialCorruptCheck=true", True), ("AllAlpha=true", True),
                             ("AllBeta=true", False), ("CompactHashCheck=false", False),
                             ("CompactHashCheck=false AllAlpha=true", False), ("CompactHashCheck=1 AllAlpha=false", True)):
            command = "etcd --name=a " + " ".join(f"--feature-gates={gate}" for gate in gates.split())
            self.assertEqual(self.has_hash_check("3.6.14", "command", command), is_on, gates)

    def test_a_key_counts_only_in_the_versions_that_read_it(self):
        for version, is_on in ("3.5.30", False), ("3.6.14", True):
            self.assertEqual(self.has_hash_check(version, "etcd.yml", "name: a\ncorrupt-check-time: 60000000000"), is_on)

    def test_a_retention_without_a_mode_compacts_only_since_3_6(self):
        for version, advice in ("3.5.30", "auto-compaction-mode: periodic"), ("3.6.14", "lower auto-compaction-retention"):
            self.assertIn(advice, self.checkup(version, "etcd.yml", 'name: a\nauto-compaction-retention: "1"', "state"))


class CheckupOfFiles(Case):
    QUOTED = 'election-timeout: "1000"'
    NO_MODE = "auto-compaction-retention: 30m"
    OTHER_VERSION = "3.5.30" if IS_3_4 else "3.4.23"

    def checkup(self, *texts, version=VERSION, code=0, only="state"):
        """Returns the output for a healthy cluster whose members have these lines in their files."""
        shutil.rmtree("cluster", ignore_errors=True)
        names = list(enumerate("abc", 1))
        self.write("cluster/a/members", "".join(f"{i}, started, {n}, http://{n}:2380, http://{n}:2379, false\n" for i, n in names))
        self.write("cluster/status", json.dumps([{"Endpoint": f"http://{n}:2379", "Status": {
            "header": {"cluster_id": 7, "member_id": i, "revision": 50}, "version": version, "leader": 1,
            "dbSize": 50000, "dbSizeInUse": 49000, "raftIndex": 59, "raftAppliedIndex": 59}} for i, n in names]))
        for name, text in zip("abc", texts):
            self.write(f"cluster/{name}/etcd.yml", f"name: {name}\nmax-wals: 5\n{text}\n")
        return " ".join(self.quorate("checkup", "cluster", "--only", only, "--accept=old-version", code=code).split())

    def invalid_files(self):
        findings = json.loads(self.read("checkup/checkup.json"))["state"]["findings"]
        return [finding["title"].split()[-1] for finding in findings if finding["name"] == "bad-config"]

    def test_each_file_that_etcd_refuses_is_a_finding_and_is_not_simulated(self):
        said = self.checkup("", self.QUOTED, "election-timeout: 200", code=UNMET, only="leader-dies")
        self.assertEqual(self.invalid_files(), ["cluster/b/etcd.yml", "cluster/c/etcd.yml"])
        for part in "cannot unmarshal string", "Do not restart or reboot b", "until [bad-config] is fixed":
            self.assertIn(part, said)
            self.assertIn(part, self.read("checkup/index.html"))

    def test_a_log_file_that_only_the_machine_has_hides_no_error(self):
        log = "logger: zap\nlog-outputs: [/var/log/etcd/etcd.log]\n"
        self.checkup(log, log + "election-timeout: 200", code=UNMET)
        self.assertEqual(self.invalid_files(), ["cluster/b/etcd.yml"])

    def test_a_value_that_only_the_start_of_the_server_checks_is_a_finding(self):
        jwt = "auth-token: jwt,pub-key=/etc/a.pub,priv-key=/etc/a.key,sign-method=RS256"
        self.checkup(jwt, 'auto-compaction-mode: periodic\nauto-compaction-retention: "0.5"',
                     jwt.replace("RS256", "RS265"), code=UNMET)
        self.assertEqual(self.invalid_files(), ["cluster/b/etcd.yml", "cluster/c/etcd.yml"])

    def test_a_binary_of_another_minor_version_does_not_decide(self):
        said = self.checkup(self.QUOTED, version=self.OTHER_VERSION)
        self.assertIn("Not checked", said)
        self.assertIn(f"that needs etcd {self.OTHER_VERSION[:3]}", said)

    def test_a_retention_without_a_mode_needs_no_binary(self):
        self.env = {"PATH": str(self.dir)}
        self.assertIn("needs an auto-compaction-mode", self.checkup(self.NO_MODE, code=UNMET))
        self.checkup(self.NO_MODE, version="3.6.14")

    def test_a_member_with_data_ignores_initial_cluster(self):
        self.assertIn("only with its data", self.checkup("initial-cluster: other=http://10.0.0.1:2380"))

    def test_a_shared_port_is_a_finding_and_what_only_a_new_member_checks_is_a_warning(self):
        said = self.checkup("listen-metrics-urls: http://localhost:2379", "initial-cluster: b=http://10.0.0.2:2380",
                            "data-dir: /d\nwal-dir: /d", code=UNMET)
        self.assertEqual(self.invalid_files(), ["cluster/a/etcd.yml"])
        for name in "bc":
            self.assertIn(f"cluster/{name}/etcd.yml: the member can start only with its data", said)

    def test_redacted_urls_are_no_duplicates(self):
        self.assertNotIn("duplicate", self.checkup("initial-cluster: a=http://x.x.x.x:2380,b=http://x.x.x.x:2380"))

    def test_without_a_version_only_an_error_of_all_versions_is_a_finding(self):
        files = [self.write("a.yml", self.QUOTED), self.write("b.yml", "max-wals: 5")]
        self.quorate("checkup", *files, "--only=state", code=UNMET)
        self.assertEqual(self.invalid_files(), ["a.yml"])
        for text in self.NO_MODE, 'max-wals: 5\nenable-v2: "true"':
            words = "checkup", self.write("a.yml", text), "--only=state"
            self.assertIn("may not start with a.yml", self.quorate(*words, code=UNDECIDED))
            self.quorate(*words, f"--on=sim:etcd={ETCD}", code=UNMET)

    def test_placeholders_and_markup_leave_the_checkup_undecided(self):
        urls = ("http://<ip>:2380", "http://10.0.x.x:2380", "http://${IP}:2380", "http://HOST:2380", "[redacted]",
                "http://10.0.0.1:2380,http://10.0.0.2:PORT", "'http://[REDACTED]:2380/'", "xxx",
                "http://YOUR_IP:2380", "http://10.0.0.REDACTED:2380", "10.0.x.x:2380",
                "http://10.*.*.1:2380", "<http://10.0.0.1:2380>", "\u201chttp://10.0.0.1:2380\u201d")
        texts = [f"listen-peer-urls: {url}" for url in urls] + ["snapshot-count: {{ count }}\n```"]
        for i in range(0, len(texts), 3):
            with self.subTest(texts[i:i + 3]):
                said = self.checkup(*texts[i:i + 3], code=UNDECIDED)
                self.assertEqual(said.count("a placeholder or markup"), 3)
                self.assertIn("Cannot tell: etcd may not start with cluster/a/etcd.yml", said)
        # Without that line, the default heartbeat would be too long for this timeout.
        self.checkup(*["election-timeout: 200\nheartbeat-interval: XXX"] * 3, code=UNDECIDED)
        self.checkup("listen-peer-urls: [http://10.0.0.1:2380](http://10.0.0.1:2380)", "any idea?", code=UNDECIDED)

    def test_a_placeholder_that_etcd_accepts_leaves_no_doubt(self):
        self.checkup("data-dir: <dir>", "initial-cluster-token: REDACTED")

    def test_a_host_name_is_no_placeholder(self):
        for hosts in ("ip-10-0-0-1.ec2.internal", "etcd-host-1", "ETCD01"), ("a.example.com", "x1.lan", "host.lan"):
            self.checkup(*(f"listen-peer-urls: http://{host}:2380" for host in hosts), code=UNMET)
            self.assertEqual(len(self.invalid_files()), 3, hosts)

    def test_a_placeholder_hides_no_error_of_another_line(self):
        self.checkup("listen-peer-urls: http://<ip>:2380\n" + self.QUOTED, "data-dir: <dir>\nelection-timeout: 200 # <- XXX",
                     "listen-peer-urls: http://c:2380", code=UNMET)
        self.assertEqual(len(self.invalid_files()), 3)


if __name__ == "__main__":
    unittest.main()

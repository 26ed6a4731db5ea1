"""A real etcd cluster, and an operator who follows printed steps while each command fails in turn."""
import json
import mmap
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "conformance"))
from cluster import free_ports

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import QUORATE, BaseCase

# plain, or any of tls, password and status (the checkup gets no other file), joined by +.
# No command is made to fail then.
VARIANT = set(sys.argv.pop(1)[len("--with="):].split("+")) if sys.argv[1:] and sys.argv[1].startswith("--with=") else set()
# Only `./dev test --all` makes each command of a step fail. CI follows the steps once, and checkup_runbook.py interrupts them.
FAILS_COMMANDS = "QUORATE_ALL" in os.environ and not VARIANT
HERE = pathlib.Path(__file__).resolve().parent
COLLECT = HERE.parents[2] / "examples/checkup/collect"
READ_COPY = COLLECT.with_name("read-copy")
TOOLS = "etcdctl etcdutl systemctl awk cat chmod chown cp cut diff flock grep install ls mkdir mv sync touch"
CHANGES = "^mv|^systemctl (start|stop)|member (add|remove|promote|update)|compaction|disarm|snapshot save"
NOSPACE, CORRUPT = 1, 2
# Further threads of etcd and etcdctl would mostly spin.
os.environ["GOMAXPROCS"] = "1"
os.environ["LC_ALL"] = "C"  # thousands of short processes would each load a locale


def free_urls(count):
    """Their ports are not those of outgoing connections, one of which could take the port of a stopped member."""
    return [f"{'https' if 'tls' in VARIANT else 'http'}://127.0.0.1:{port}" for port in free_ports(count)]


def contains(file, keys):
    """etcd's files have megabytes of zeros after their content, which this does not read if it finds the keys."""
    with file.open("rb") as opened, mmap.mmap(opened.fileno(), 0, prot=mmap.PROT_READ) as data:
        return all(data.find(key.encode()) >= 0 for key in keys)


class Case(BaseCase):
    names = "ann", "bob", "cy"
    has_units = True  # otherwise the steps describe in words how to stop and start etcd
    has_wal_dirs = False
    # These describe the machine on which the test runs, or the state before a cure.
    accepted = "disk-latency,peer-latency,timeouts,leader-changes,clock-skew,volatile-data,logged-errors,restart-loop"

    def setUp(self):
        super().setUp()
        for directory in "tools", "failed", "collecting":
            (self.dir / directory).mkdir()
        (self.dir / "collecting/etcdctl").symlink_to(HERE / "impatient-etcdctl")
        for tool in TOOLS.split():
            if tool == "etcdutl" and not shutil.which(tool):  # steps ask whether it exists
                continue
            (self.dir / "tools" / tool).symlink_to(HERE / "failing-tool")
        self.urls, self.peers, self.flags, self.processes = {}, {}, {}, {}
        self.variables, self.keys, self.failures, self.printed = {"SAVE_DIR": str(self.dir / "saved")}, [], [], ""
        self.free_urls = free_urls(12)
        self.tls, self.ids = {}, {}
        if "tls" in VARIANT:
            self.make_certificate()
        for name in self.names:
            self.configure(name)
        for name in self.names:
            self.flags[name]["initial-cluster"] = ",".join(map("=".join, self.peers.items()))
            self.start(name)
        for name in self.names:
            self.put(name)
        if "password" in VARIANT:
            for words in "user add root:secret", "role add root", "user grant-role root root", "auth enable":
                self.wait_for(f"etcdctl --endpoints={self.urls[self.names[0]]} {words} 2>&1 | grep -E 'created|granted|Enabled|exists|is empty'")
            self.variables["ETCDCTL_USER"] = "root:secret"
        self.note_ids(self.names[0])

    def note_ids(self, via):
        self.ids = {row.split(", ")[2]: row.split(",")[0] for row in self.etcdctl(via, "member list").splitlines()}

    def make_certificate(self):
        """It has no common name, which etcd would take for a user."""
        crt, key = str(self.dir / "tls.crt"), str(self.dir / "tls.key")
        self.wait_for(f"openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout {key} -out {crt} "
                      "-subj /O=test -addext subjectAltName=IP:127.0.0.1")
        self.variables.update(ETCDCTL_CACERT=crt, ETCDCTL_CERT=crt, ETCDCTL_KEY=key)
        for side in "", "peer-":
            self.tls.update({f"{side}cert-file": crt, f"{side}key-file": key, f"{side}trusted-ca-file": crt,
                             f"{side}client-cert-auth": "true"})

    def issue(self, file, days):
        self.wait_for("openssl req -new -key tls.key -subj /O=member -addext subjectAltName=IP:127.0.0.1 | "
                      f"openssl x509 -req -CA tls.crt -CAkey tls.key -copy_extensions copy -days {days} -out {file}")
        if days == 0:
            self.wait_for(f"! openssl verify -CAfile tls.crt {file}")

    def configure(self, name):
        self.urls[name], self.peers[name] = self.free_urls.pop(), self.free_urls.pop()
        (self.dir / "files" / name).mkdir(parents=True)
        self.flags[name] = {
            "name": name, "data-dir": self.dir / name, "quota-backend-bytes": 2 << 20, "bcrypt-cost": 4, **self.tls,
            "heartbeat-interval": 200, "election-timeout": 1200,  # on a busy machine, idle members use much of a test's CPU time
            "listen-client-urls": self.urls[name], "advertise-client-urls": self.urls[name],
            "listen-peer-urls": self.peers[name], "initial-advertise-peer-urls": self.peers[name]}
        if self.has_wal_dirs and "status" not in VARIANT:
            self.flags[name]["wal-dir"] = self.dir / f"{name}-wal"
        if "status" in VARIANT:
            for label in name.upper(), re.sub(r"\W", "_", self.urls[name].split("//")[1]):
                self.variables.update({f"NAME_{label}": name, f"DATA_DIR_{label}": str(self.dir / name),
                                       f"URL_{label}": self.urls[name], f"PEER_URL_{label}": self.peers[name]})
        self.addCleanup(self.stop, name)

    def runs(self, name):
        return name in self.processes and self.processes[name].poll() is None

    def write_settings(self, name):
        """Returns the member's command line."""
        command = ["etcd", *(f"--{flag}={value}" for flag, value in self.flags[name].items())]
        file, start = (f"{name}.service", "[Service]\nExecStart=") if self.has_units else ("command", "")
        (self.dir / "files" / name / file).write_text(start + " ".join(command))
        return command

    def start(self, name):
        if not self.runs(name):
            with open(self.dir / "files" / name / "log", "a") as log:
                self.processes[name] = subprocess.Popen(self.write_settings(name), stderr=log)

    def stop(self, name):
        if self.runs(name):
            self.processes[name].kill()
            self.processes[name].wait()

    def restart(self, name):
        self.stop(name)
        self.start(name)

    def wipe(self, name):
        self.stop(name)
        shutil.rmtree(self.dir / name)
        shutil.rmtree(self.dir / f"{name}-wal", ignore_errors=True)

    def shell(self, script, **variables):
        return subprocess.run(["/bin/sh", "-c", script], cwd=self.dir, text=True, capture_output=True, timeout=200,
                              env={**os.environ, **self.variables, **variables})

    def wait_for(self, script):
        deadline = time.monotonic() + 120
        while (done := self.shell(script)).returncode != 0:
            self.assertLess(time.monotonic(), deadline, script + done.stderr)
            time.sleep(1)
        return done.stdout

    def etcdctl(self, name, words):
        return self.wait_for(f"etcdctl --endpoints={self.urls[name]} {words}")

    def post(self, method, request, token=""):
        tls = "--cacert tls.crt --cert tls.crt --key tls.key" if self.tls else ""
        return json.loads(self.wait_for(f"curl -fsS {tls} -H 'Authorization: {token}' -d '{json.dumps(request)}' "
                                        f"{self.urls['ann']}/v3/{method}"))

    def raise_alarm(self, alarm):
        login = self.post("auth/authenticate", {"name": "root", "password": "secret"}) if "password" in VARIANT else {}
        self.post("maintenance/alarm", {"action": 1, "memberID": 1, "alarm": alarm}, login.get("token", ""))

    def leader(self):
        return self.with_names(self.wait_for(f"etcdctl --endpoints={','.join(self.urls.values())} endpoint status | "
                                             "grep ', true, false, '").split(",")[0])

    def put(self, name):
        """Writes a key that must survive, and waits until each running member has applied it."""
        self.keys.append(f"kept-{len(self.keys)}")
        self.etcdctl(name, f"put {self.keys[-1]} yes")
        for other in filter(self.runs, self.urls):
            self.etcdctl(other, f"get {self.keys[-1]}")

    def checkup(self, *words):
        env = {**os.environ, **self.variables, "ETCDCTL_DIAL_TIMEOUT": "5s", "REAL_ETCDCTL": shutil.which("etcdctl"),
               "STOPPED": " ".join(url for name, url in self.urls.items() if not self.runs(name)),
               "PATH": f"{self.dir}/collecting:{os.environ['PATH']}"}
        subprocess.run([COLLECT, "files", *map("=".join, self.urls.items())], cwd=self.dir, check=True, capture_output=True, env=env)
        self.edit_files()
        files = "files"
        if "status" in VARIANT:
            files = tempfile.mkdtemp(dir=self.dir)
            # Steps for a platform need its configuration.
            self.shell(f"cd files && cp --parents status *.yml {files}")
        return self.shell(f"'{QUORATE}' checkup {files} --json --accept {self.accepted} " + " ".join(words))

    def edit_files(self):
        pass

    def with_names(self, text):
        """Without other files than a status, members are called by their URLs. The value of a flag stays."""
        for name, url in self.urls.items():
            text = re.sub(rf"(?<!=){re.escape(url)}\b", name, text)
        return text

    def findings(self, *words):
        state = json.loads(self.checkup("--only state", *words).stdout)["state"]
        return [f for f in state["findings"] if f["severity"] in ("warning", "critical")]

    def steps(self, title, condition=None, *words):
        findings = self.findings(*words)
        self.assertTrue(findings, (self.dir / "files/status").read_text())
        finding = findings[0]
        self.assertIn(title, self.with_names(finding["title"]))
        for step in finding["steps"]:
            step["text"] = self.with_names(step["text"])
        steps = [step for step in finding["steps"] if (step["condition"] or "").startswith(condition or "")
                 and bool(step["condition"]) == bool(condition)]
        self.assertTrue(steps, finding)
        return steps

    def run_with_failure(self, script, **variables):
        """Returns the result, and the command that was made to fail or None."""
        run = pathlib.Path(tempfile.mkdtemp(dir=self.dir))
        done = self.shell(script, RUN=str(run), FAILED=str(self.dir / "failed"), REAL_PATH=os.environ["PATH"],
                          PATH=f"{self.dir}/tools:{os.environ['PATH']}", **variables)
        requests = (run / "systemctl").read_text() if (run / "systemctl").exists() else ""
        for verb, name in re.findall(r"(start|stop) .*?(\w+)\.service", requests):
            getattr(self, verb)(name)
        return done, (run / "failed").read_text() if (run / "failed").exists() else None

    def do_by_hand(self, text):
        """Does what a step describes in words. Returns False if that is not possible."""
        if match := re.match(r"On (\w+), stop etcd(?:.* Skip this if (\S*))?", text):
            if not match[2] or self.shell(f"[ -e {match[2]} ]").returncode != 0:
                self.stop(match[1])
        elif match := re.match(r"On (\w+), start etcd(?:, but only if `(.*)`)?", text):
            if self.shell(match[2] or "").returncode != 0:
                return False
            self.start(match[1])
        elif match := re.match(r"On (\w+), set `--(.*?)=(.*?)`(, and initial-cluster)?", text):
            self.flags[match[1]][match[2]] = match[3]
            if match[4]:
                self.flags[match[1]]["initial-cluster"] = self.printed
        elif text.startswith("On every member, set"):
            for flags in self.flags.values():
                flags.update(re.findall(r"`--(.*?)=(.*?)`", text))
        elif match := re.match(r"On (\w+), make that directory its data-dir", text):
            self.flags[match[1]]["data-dir"] = self.variables["NEW_DATA_DIR"]
        elif text.startswith("Start it with an empty data directory"):
            self.join(self.variables["NAME"])
        return True

    def finish_by_hand(self, step, done):
        self.note_settings(done.stdout)
        if (match := re.match(r"On (\w+), start etcd if these commands print ok", step["text"])) and done.stdout.endswith("ok\n"):
            self.start(match[1])

    def join(self, name):
        self.flags[name].update({"initial-cluster-state": "existing", "initial-cluster": self.printed})
        self.start(name)

    def note_settings(self, output):
        if match := re.search('ETCD_INITIAL_CLUSTER="(.*)"', output):
            self.printed = match[1]

    def would_bootstrap(self):
        """Returns the members that would found an empty cluster if their machine were restarted now."""
        return {name for name, flags in self.flags.items() if flags.get("initial-cluster-state") != "existing"
                and not os.path.exists(flags.get("wal-dir", f"{flags['data-dir']}/member/wal"))}

    def assert_safe(self, bootstrapping, why):
        self.assertLessEqual(self.would_bootstrap(), bootstrapping, why)
        files = [*self.dir.glob("*/member*/snap/db"), *self.dir.glob("*/member*/wal/*.wal")]
        self.assertTrue(any(file.stat().st_size > 0 and contains(file, self.keys) for file in files), why)

    def run_step(self, step):
        """Repeats the commands only if the step says so."""
        deadline = time.monotonic() + 120
        while (done := self.run_with_failure(step["commands"], SOUND="yes")[0]).returncode != 0:
            why = f"{step['text']}\n{step['commands']}\n{done.stdout}{done.stderr}"
            self.assertRegex(step["text"], "until|only when|while it is behind", why)
            self.assertLess(time.monotonic(), deadline, why)
            time.sleep(1)
        self.finish_by_hand(step, done)

    def follow_once(self, steps):
        for tool in (self.dir / "tools").iterdir():
            if tool.name not in ("systemctl", "sync"):
                tool.unlink()
        bootstrapping = self.would_bootstrap()
        for step in steps:
            if match := re.match(r"Look up the ID of (\w+)", step["text"]):
                self.variables["MEMBER_ID"] = self.ids[match[1]]
            if step["text"].startswith("Restart the changed members"):
                for name in sorted(self.urls, key=self.leader().__eq__):
                    self.restart(name)
                    self.run_step(step)
            elif step["commands"]:
                self.run_step(step)
                self.assert_safe(bootstrapping, step["text"])
            else:
                self.assertTrue(self.do_by_hand(step["text"]), step["text"])

    def follow(self, steps, restarts=True):
        """Each command fails once. The operator then repeats that step, or all steps if the command changes something.
        In the end all steps are repeated once more.
        `restarts` is False for the procedures that checkup_runbook.py interrupts and runs again."""
        if not FAILS_COMMANDS:
            return self.follow_once(steps)
        bootstrapping = self.would_bootstrap()
        deadline = time.monotonic() + 900
        at = 0
        while at < 2 * len(steps):
            step = steps[at % len(steps)]
            if not step["commands"]:
                self.assertTrue(self.do_by_hand(step["text"]), step["text"])
                at += 1
                continue
            done, failed = self.run_with_failure(step["commands"], STEP=str(at % len(steps)))
            why = f"{step['text']}\n{step['commands']}\nfailed: {failed}\n{done.stdout}{done.stderr}"
            self.assertLess(time.monotonic(), deadline, why)
            self.assert_safe(bootstrapping, why)
            self.finish_by_hand(step, done)
            if failed:
                self.assertNotEqual(done.returncode, 0, why)
                self.failures.append(failed)
                at = 0 if restarts and re.search(CHANGES, failed) else at
            elif done.returncode == 0:
                at += 1
            else:
                self.assertRegex(step["text"], "until|only when|while it is behind", why)
                time.sleep(1)
        self.assertRegex("".join(self.failures[-12:]), "keys-only|snapshot", "the last steps count no keys")
        print(f"{len(self.failures)} commands were made to fail", file=sys.stderr)

    def assert_has_keys(self, name):
        self.assertEqual(self.etcdctl(name, "get kept- --prefix --keys-only").split(), self.keys)

    def assert_cured(self):
        for name in self.urls:
            self.etcdctl(name, "put new 1")
            self.assert_has_keys(name)
        self.assertEqual(self.findings(), [])

"""A real etcd cluster, and an operator who follows printed steps while each command fails in turn."""
import json
import os
import pathlib
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import time
import unittest

QUORATE = pathlib.Path(sys.argv.pop(1)).resolve()
HERE = pathlib.Path(__file__).resolve().parent
COLLECT = HERE.parents[2] / "examples/checkup/collect"
# These describe the machine on which the test runs.
ACCEPTED = "disk-latency,peer-latency,leader-changes,clock-skew,volatile-data"
TOOLS = "etcdctl etcdutl systemctl awk cat chmod chown cp cut diff flock grep install ls mkdir mktemp mv rm sync touch"
CHANGES = "^mv|^systemctl (start|stop)|member (add|remove|promote|update)|compaction|disarm|snapshot (save|restore)"


def free_urls(count):
    sockets = [socket.create_server(("127.0.0.1", 0)) for _ in range(count)]
    urls = [f"http://127.0.0.1:{each.getsockname()[1]}" for each in sockets]
    for each in sockets:
        each.close()
    return urls


class Case(unittest.TestCase):
    names = "ann", "bob", "cy"
    has_units = True  # otherwise the steps describe in words how to stop and start etcd
    has_wal_dirs = False

    def setUp(self):
        self.dir = pathlib.Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.dir)
        for directory in "tools", "failed":
            (self.dir / directory).mkdir()
        for tool in TOOLS.split():
            (self.dir / "tools" / tool).symlink_to(HERE / "failing-tool")
        self.urls, self.peers, self.flags, self.processes = {}, {}, {}, {}
        self.variables, self.keys, self.failures, self.printed = {}, [], [], ""
        self.free_urls = free_urls(12)
        for name in self.names:
            self.configure(name)
        for name in self.names:
            self.flags[name]["initial-cluster"] = ",".join(map("=".join, self.peers.items()))
            self.start(name)
        for name in self.names:
            self.put(name)

    def configure(self, name):
        self.urls[name], self.peers[name] = self.free_urls.pop(), self.free_urls.pop()
        (self.dir / "files" / name).mkdir(parents=True)
        self.flags[name] = {
            "name": name, "data-dir": self.dir / name, "quota-backend-bytes": 2 << 20,
            "listen-client-urls": self.urls[name], "advertise-client-urls": self.urls[name],
            "listen-peer-urls": self.peers[name], "initial-advertise-peer-urls": self.peers[name]}
        if self.has_wal_dirs:
            self.flags[name]["wal-dir"] = self.dir / f"{name}-wal"
        self.addCleanup(self.stop, name)

    def runs(self, name):
        return name in self.processes and self.processes[name].poll() is None

    def start(self, name):
        if self.runs(name):
            return
        command = ["etcd", *(f"--{flag}={value}" for flag, value in self.flags[name].items())]
        file, start = (f"{name}.service", "[Service]\nExecStart=") if self.has_units else ("command", "")
        (self.dir / "files" / name / file).write_text(start + " ".join(command))
        with open(self.dir / "files" / name / "log", "a") as log:
            self.processes[name] = subprocess.Popen(command, stderr=log)

    def stop(self, name):
        if self.runs(name):
            self.processes[name].kill()
            self.processes[name].wait()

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

    def put(self, name):
        """Writes a key that must survive, and waits until each running member has applied it."""
        self.keys.append(f"kept-{len(self.keys)}")
        self.etcdctl(name, f"put {self.keys[-1]} yes")
        for other in filter(self.runs, self.urls):
            self.etcdctl(other, f"get {self.keys[-1]}")

    def checkup(self, *words):
        subprocess.run([COLLECT, "files", *map("=".join, self.urls.items())], cwd=self.dir, check=True,
                       capture_output=True, env={**os.environ, "ETCDCTL_COMMAND_TIMEOUT": "3s"})
        return self.shell(f"'{QUORATE}' checkup files --json --accept {ACCEPTED} " + " ".join(words))

    def findings(self, *words):
        state = json.loads(self.checkup("--only state", *words).stdout)["state"]
        return [f for f in state["findings"] if f["severity"] in ("warning", "critical")]

    def steps(self, title, condition=None, *words):
        finding = self.findings(*words)[0]
        self.assertIn(title, finding["title"])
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
        if match := re.match(r"Fence all members but (\w+)", text):
            for name in self.urls:
                if name != match[1] and not any((self.dir / name).glob("member.old-*")):
                    self.stop(name)
        elif match := re.match(r"On (\w+), stop etcd[^/]*(\S*)", text):
            if not os.path.exists(match[2]):
                self.stop(match[1])
        elif match := re.match(r"On (\w+), start etcd(?:, but only if `(.*)`)?", text):
            if self.shell(match[2] or "").returncode != 0:
                return False
            self.start(match[1])
        elif match := re.match(r"On (\w+), set `--(.*)=(.*)`(, and initial-cluster)?", text):
            self.flags[match[1]][match[2]] = match[3]
            if match[4]:
                self.flags[match[1]]["initial-cluster"] = self.printed
        elif match := re.match(r"On (\w+), make that directory its data-dir", text):
            self.flags[match[1]]["data-dir"] = self.variables["NEW_DATA_DIR"]
        elif text.startswith("Start it with an empty data directory"):
            self.join(self.variables["NAME"])
        return True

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
        files = [*self.dir.glob("*/member*/snap/db"), *self.dir.glob("backup.db")]
        self.assertTrue(any(all(key.encode() in data for key in self.keys) for data in map(pathlib.Path.read_bytes, files)), why)

    def follow(self, steps):
        """Each command fails once. The operator then repeats that step, or all steps if the command changes something.
        In the end all steps are repeated once more."""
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
            self.note_settings(done.stdout)
            if failed:
                self.assertNotEqual(done.returncode, 0, why)
                self.failures.append(failed)
                at = 0 if re.search(CHANGES, failed) else at
            elif done.returncode == 0:
                at += 1
            else:
                self.assertRegex(step["text"], "until|only when|while it is behind", why)
                time.sleep(1)
        self.assertRegex("".join(self.failures[-12:]), "keys-only|snapshot", "the last steps count no keys")
        print(f"{len(self.failures)} commands were made to fail", file=sys.stderr)

    def follow_blindly(self, steps, broken):
        """Ignores all errors, up to the start of the first member."""
        bootstrapping = self.would_bootstrap()
        for step in steps:
            if step["commands"]:
                self.run_with_failure(step["commands"], BROKEN=broken)
            else:
                self.do_by_hand(step["text"])
            self.assert_safe(bootstrapping, f"{broken}: {step['text']}")
            if ", start etcd" in step["text"]:
                return

    def start_anew(self, name):
        """Undoes the first steps of a recovery."""
        for directory in (self.dir / name).glob("recovery-*"):
            shutil.rmtree(directory)
        del self.flags[name]["initial-cluster-state"]
        for old in self.dir.glob(f"{name}-wal.old-*"):
            old.rename(self.dir / f"{name}-wal")

    def assert_has_keys(self, name):
        self.assertEqual(self.etcdctl(name, "get kept- --prefix --keys-only").split(), self.keys)

    def assert_cured(self):
        for name in self.urls:
            self.etcdctl(name, "put new 1")
            self.assert_has_keys(name)
        self.assertEqual(self.findings(), [])

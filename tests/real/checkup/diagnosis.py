"""The checkup's diagnosis of states that the simulator cannot produce, and the checks in its steps, on real etcd:
diagnosis.py QUORATE [--with=tls+password] [TEST]."""
import json
import pathlib
import shutil
import socket
import sys
import unittest

from operating import HERE, READ_COPY, Case

sys.path.insert(0, str(HERE.parents[1] / "simulated/etcd"))
from diagnosis_score import EVIDENCE, score

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import QUORATE


class Starts(Case):
    names = "n1", "n2", "n3"

    def configure(self, name):
        super().configure(name)
        self.flags[name]["election-timeout"] = 5000  # the leader has to stay, also on a busy machine

    def assert_diagnosed(self, kind):
        self.checkup("--only state")
        state = self.dir / "state"
        shutil.rmtree(state, ignore_errors=True)
        shutil.copytree(self.dir / "files", state / "cluster")
        (state / "truth.json").write_text(json.dumps({
            "founders": self.names, "faults": [(kind, "n3", "n1")], "ids": {id: name for name, id in self.ids.items()},
            "exited": [name for name in self.names if not self.runs(name)], "aliases": {url: name for name, url in self.urls.items()},
            "unrelated": self.accepted.split(",")}))
        for evidence in EVIDENCE:
            mistakes, named, _ = score(QUORATE, state, evidence)
            self.assertEqual(mistakes, {}, (kind, evidence))
            self.assertTrue(evidence == "status" or all(named), (kind, evidence))

    def fail_to_start(self, kind, **flags):
        own = self.flags["n3"]
        self.flags["n3"] = {**own, **flags}
        self.start("n3")
        self.processes["n3"].wait(120)
        self.assert_diagnosed(kind)
        self.flags["n3"] = own

    def test_each_cause_of_a_failed_start_replaces_the_one_before(self):
        # A wiped member fails only if the leader remembers that it had entries.
        self.wait_for(f"etcdctl --endpoints={','.join(self.urls.values())} move-leader {self.ids['n1']}")
        self.put("n1")
        self.stop("n3")
        self.put("n1")
        self.fail_to_start("bad-flag", unknown="1")
        self.fail_to_start("address-gone", **{"listen-peer-urls": self.peers["n3"].replace("127.0.0.1", "192.0.2.1")})
        with socket.create_server(("127.0.0.1", int(self.urls["n3"].split(":")[2]))):
            self.fail_to_start("port-in-use")
        self.wipe("n3")
        self.fail_to_start("lost-log", **{"initial-cluster-state": "existing"})


class Stall(Case):
    names = ("ann",)

    def stall(self):
        self.configure("bob")
        self.etcdctl("ann", f"member add bob --peer-urls={self.peers['bob']}")
        self.wait_for("grep -q 'lost leader' files/ann/log")
        self.write_settings("bob")

    def test_a_second_member_that_has_founded_its_own_cluster_joins(self):
        self.stall()
        self.start("bob")
        self.wait_for("grep -q 'ready to serve' files/bob/log")
        self.follow_once(self.steps("bob"))
        self.accepted += ",voter-count"
        self.assert_cured()


class Copies(Case):
    """`read-copy` prints what a damaged copy still has, and says what it could not use."""
    names = ("ann",)

    def configure(self, name):
        super().configure(name)
        self.flags[name]["snapshot-count"] = 2

    def read_copy(self, damage):
        shutil.rmtree(self.dir / "copy", ignore_errors=True)
        damage(shutil.copytree(self.dir / "ann", self.dir / "copy", ignore=shutil.ignore_patterns("*.tmp")) / "member")
        done = self.shell(f"'{READ_COPY}' copy --keys-only")
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout.split(), done.stderr

    def test_each_damage_is_reported(self):
        def overwrite(path, *offsets):
            with path.open("r+b") as file:
                for offset in offsets:
                    file.seek(offset)
                    file.write(b"\xff" * 4)

        def corrupt_wal(member):
            [wal] = member.glob("wal/*.wal")
            with wal.open("rb") as file:
                overwrite(wal, file.read(1 << 16).index(b"peerURLs"))

        def cut_record(member):
            [wal] = member.glob("wal/*.wal")
            with wal.open("r+b") as file:
                end = len(file.read(1 << 16).rstrip(b"\0"))
                end += -end % 8
                file.seek(end)
                file.write((2000).to_bytes(8, "little") + bytes.fromhex("08021001 1a64"))
                file.truncate()

        def cut_applied_writes(member):
            [wal] = member.glob("wal/*.wal")
            with wal.open("r+b") as file:
                file.truncate(file.read(1 << 16).index(self.keys[0].encode()))
            for snapshot in member.glob("snap/*.snap"):
                snapshot.unlink()

        self.wait_for("ls ann/member/snap/*.snap")
        self.processes["ann"].terminate()  # unlike SIGKILL, this lets etcd write all that it has
        self.processes["ann"].wait(120)
        self.assertEqual(self.read_copy(lambda member: None), (self.keys, ""))
        for damage, words in ((corrupt_wal, "could not apply the WAL; this is from the database alone"),
                              (lambda member: shutil.rmtree(member / "wal"), "could not apply the WAL; this is from the database alone"),
                              (cut_record, "could not apply the end of the WAL"),
                              (cut_applied_writes, "could not apply the end of the WAL"),
                              (lambda member: overwrite(member / "snap/db", 16, 4112), "from the WAL alone")):
            keys, warnings = self.read_copy(damage)
            self.assertEqual(keys, self.keys)
            self.assertIn(words, warnings)
            self.assertNotIn("timed out", warnings)


class Guards(Case):
    def refused(self, steps, words):
        [step] = [step for step in steps if words in step["text"]]
        done = self.shell(step["commands"])
        self.assertEqual((done.returncode != 0, "ok" in done.stdout.split()), (True, False), done.stdout)
        return done.stdout + done.stderr

    def assert_a_distribution_gets_the_same_check(self):
        files = shutil.copytree(self.dir / "files", self.dir / "k3s", ignore=shutil.ignore_patterns("*.service"))
        for name in self.names:
            (files / name / "config.yaml").write_text(f"node-name: {name}\ncluster-init: true\n")
        [finding] = [finding for finding in json.loads(self.shell(f"'{QUORATE}' checkup k3s --only state --json").stdout)["state"]["findings"]
                     if finding["name"] == "member-down"]
        (self.dir / "rancher/server").mkdir(parents=True)
        for directory, words in ("rancher", "is not the data directory"), ("cy", "Stop: it still holds revision"):
            self.variables["DATA_DIR_CY"] = directory
            self.assertIn(words, self.refused(finding["steps"], "can do without its data"))

    def test_steps_stop_if_a_member_holds_something_else_than_they_assume(self):
        self.wait_for(f"grep -q {self.keys[-1]} cy/member/snap/db")
        self.stop("cy")
        self.put("ann")
        start, replacement = (self.steps("cy is unreachable", condition) for condition in (None, "Only if the machine"))
        self.assertIn("Stop: it still holds revision", self.refused(replacement, "can do without its data"))
        self.assert_a_distribution_gets_the_same_check()
        (self.dir / "cy").rename(self.dir / "unmounted")
        self.assertIn("No such file", self.refused(start, "start etcd"))
        (self.dir / "unmounted").rename(self.dir / "cy")
        for act in self.wipe, self.start, lambda name: self.etcdctl(name, "endpoint health"):
            for name in "ann", "bob":
                act(name)
        self.assertIn("Stop: the cluster has gone back to revision 1", self.refused(start, "start etcd"))
        for log in self.dir.glob("files/*/log"):
            log.unlink()
        self.assertIn("Stop: it holds revision 4, and the cluster only 1", self.refused(self.steps("cy is unreachable"), "start etcd"))


unittest.main()

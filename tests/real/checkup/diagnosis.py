"""The checkup's diagnosis of states that the simulator cannot produce, and the cures that lose least, on real etcd:
diagnosis.py QUORATE [--with=tls+password] [TEST]."""
import json
import shutil
import socket
import sys
import unittest

from operating import HERE, QUORATE, READ_COPY, Case

sys.path.insert(0, str(HERE.parents[1] / "simulated/etcd"))
from diagnosis_score import EVIDENCE, score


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

    def test_the_addition_is_undone(self):
        self.stall()
        self.follow_once(self.steps("bob was added, but never started", "Only as a last resort", side="ann"))
        self.restart("ann")
        del self.urls["bob"]
        shutil.rmtree(self.dir / "files/bob")
        self.assert_cured()


class EmptyStall(Case):
    names = Stall.names
    stall = Stall.stall
    test_the_addition_is_undone_before_the_first_write = Stall.test_the_addition_is_undone

    def put(self, name):
        self.etcdctl(name, "get a")


class Damage(Case):
    names = ("ann",)

    def configure(self, name):
        super().configure(name)
        self.flags[name]["snapshot-count"] = 2

    def damage(self, path, *offsets):
        self.processes["ann"].terminate()  # unlike SIGKILL, this lets etcd commit the last keys to its database
        self.processes["ann"].wait(120)
        with path.open("r+b") as file:
            for offset in offsets:
                file.seek(offset)
                file.write(b"\xff" * 4)
        self.start("ann")
        self.processes["ann"].wait(120)

    def assert_readable(self):
        done = self.shell(f"'{READ_COPY}' ann --keys-only")
        self.assertEqual(done.stdout.split(), self.keys, done.stderr)

    def test_the_database_of_a_member_with_a_corrupt_wal_is_restored(self):
        [wal] = self.dir.glob("ann/member/wal/*.wal")
        with wal.open("rb") as file:
            self.damage(wal, file.read(1 << 16).index(b"peerURLs"))
        self.assert_readable()
        self.follow_once(self.steps("its WAL is corrupt", side="ann"))
        self.assert_cured()

    def test_a_corrupt_database_is_built_again_from_the_wal(self):
        self.wait_for("ls ann/member/snap/*.snap")
        self.damage(self.dir / "ann/member/snap/db", 16, 4112)
        self.assert_readable()
        self.follow_once(self.steps("its database is corrupt", side="ann"))
        self.assert_cured()

    def test_a_wal_that_began_with_a_restore_is_not_taken_for_complete(self):
        self.etcdctl("ann", "snapshot save backup.db")
        self.wipe("ann")
        self.wait_for(f"etcdctl snapshot restore backup.db --data-dir ann --name ann --initial-cluster ann={self.peers['ann']} "
                      f"--initial-advertise-peer-urls {self.peers['ann']}")
        self.start("ann")
        self.put("ann")
        self.damage(self.dir / "ann/member/snap/db", 16, 4112)
        [step] = [step for step in self.steps("its database is corrupt") if "save all" in step["text"]]
        self.assertIn("no readable data", self.shell(step["commands"]).stdout)


class LastWrite(Case):
    names = "ann", "bob"

    def test_a_write_that_no_wal_marks_as_committed_is_kept(self):
        """The database is older than the write, as after a power failure, and a further write is torn."""
        database = self.dir / "ann/member/snap/db"
        self.wait_for(f"grep -q {self.keys[-1]} {database}")
        older = database.read_bytes()
        self.put("ann")
        self.stop("ann")
        self.wipe("bob")
        database.write_bytes(older)
        (self.dir / "files/bob/revision").write_text("gone\n")
        [wal] = self.dir.glob("ann/member/wal/*.wal")
        with wal.open("r+b") as file:
            end = len(file.read(1 << 16).rstrip(b"\0"))
            file.seek(end + -end % 8)
            file.write((2000).to_bytes(8, "little") + bytes.fromhex("08021001 1a64 0800 1002 187f"))
        steps = self.steps("the quorum is lost", side="ann")
        self.follow_once(steps[:next(i for i, step in enumerate(steps) if step["text"].startswith("Start the clients"))])
        self.assert_has_keys("ann")


class Guards(Case):
    def refusal(self, steps, words):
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
            self.assertIn(words, self.refusal(finding["steps"], "can do without its data"))

    def test_steps_stop_if_a_member_holds_something_else_than_they_assume(self):
        self.wait_for(f"grep -q {self.keys[-1]} cy/member/snap/db")
        self.stop("cy")
        self.put("ann")
        start, replacement = (self.steps("cy is unreachable", condition) for condition in (None, "Only if the machine"))
        self.assertIn("Stop: it still holds revision", self.refusal(replacement, "can do without its data"))
        self.assert_a_distribution_gets_the_same_check()
        (self.dir / "cy").rename(self.dir / "unmounted")
        self.assertIn("No such file", self.refusal(start, "start etcd"))
        (self.dir / "unmounted").rename(self.dir / "cy")
        for act in self.wipe, self.start, lambda name: self.etcdctl(name, "endpoint health"):
            for name in "ann", "bob":
                act(name)
        self.assertIn("Stop: the cluster has gone back to revision 1", self.refusal(start, "start etcd"))
        for log in self.dir.glob("files/*/log"):
            log.unlink()
        self.assertIn("Stop: it holds revision 4, and the cluster only 1", self.refusal(self.steps("cy is unreachable"), "start etcd"))


unittest.main()

"""The procedures that `checkup` and `plan` print cure real etcd; with QUORATE_ALL=1, whichever command fails:
advice.py QUORATE [--with=tls+password+status] [TEST]."""
import concurrent.futures
import json
import os
import pathlib
import re
import sys
import time
import unittest

from operating import CORRUPT, FAILS_COMMANDS, VARIANT, Case

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import QUORATE


def hide_free_pages(files):
    """So few large writes can leave much of the file free, which a defragmentation alone would cure for a moment."""
    for file in files / "status", *files.glob("*/metrics"):
        file.write_text(re.sub(r',"dbSizeInUse":\d+|(?m:^etcd_mvcc_db_total_size_in_use.*)', "", file.read_text()))


class Space(Case):
    def edit_files(self):
        hide_free_pages(self.dir / "files")

    def test_old_revisions_are_compacted_away(self):
        etcdctl = f"etcdctl --endpoints={self.urls['ann']}"
        self.wait_for(f"while printf %0100000d 0 | {etcdctl} put big; do :; done; {etcdctl} alarm list | grep NOSPACE")
        self.follow(self.steps("NOSPACE alarm blocks writes", "Only if the members lack"))
        self.assert_cured()


class Quota(Case):
    names = ("ann",)

    def edit_files(self):
        hide_free_pages(self.dir / "files")

    def test_a_higher_quota_ends_the_alarm(self):
        etcdctl = f"etcdctl --endpoints={self.urls['ann']}"
        self.wait_for(f"while printf %0300000d 0 | {etcdctl} put big$((i += 1)); do :; done; {etcdctl} alarm list | grep NOSPACE")
        self.follow_once(self.steps("NOSPACE alarm blocks writes"))
        self.assert_cured()


class Leadership(Case):
    names = "ann", "bob"
    accepted = "peer-latency,timeouts,leader-changes,clock-skew,volatile-data,voter-count,logged-errors"

    def edit_files(self):
        for name in self.names:
            file = self.dir / "files" / name / "metrics"
            file.write_text(re.sub(r"(?m)^etcd_disk_.*\n", "", file.read_text()) + "etcd_disk_wal_fsync_duration_seconds_count 1000\n"
                            f"etcd_disk_wal_fsync_duration_seconds_sum {100 if name == self.slow else 1}\n")

    def test_the_leadership_leaves_a_slow_disk(self):
        self.slow = self.leader()
        self.follow_once(self.steps(f"too slow on {self.slow}")[:1])
        self.assertNotEqual(self.leader(), self.slow)


class Split(Case):
    has_units = False

    def test_a_member_that_founded_its_own_cluster_rejoins(self):
        self.flags["ann"]["initial-cluster"] = f"ann={self.peers['ann']}"
        self.wipe("ann")
        self.start("ann")
        for name in self.names:
            self.etcdctl(name, "endpoint health")
        self.follow(self.steps("ann runs as a separate cluster"), restarts=False)
        self.assert_cured()


class Backup(Case):
    names = ("ann",)

    def test_a_corrupt_backup_is_replaced(self):
        self.etcdctl("ann", "snapshot save backup.db")
        os.truncate(self.dir / "backup.db", 9000)
        self.wait_for(f"grep -q {self.keys[-1]} ann/member/snap/db")
        self.follow(self.steps("the backup is corrupt", None, "--backup backup.db"))
        self.assertEqual(self.findings("--backup backup.db"), [])


class Relocation(Case):
    names = ("ann",)

    def test_data_in_memory_moves_to_a_disk_and_keeps_later_writes(self):
        (self.dir / "files/ann/df").write_text("Filesystem Type 1024-blocks Used Available\ntmpfs tmpfs 9000000 0 9000000\n")
        self.variables["NEW_DATA_DIR"] = str(self.dir / "disk")
        self.wait_for(f"grep -q {self.keys[-1]} ann/member/snap/db")
        findings = json.loads(self.checkup("--only state").stdout)["state"]["findings"]
        [steps] = [finding["steps"] for finding in findings if finding["name"] == "volatile-data"]
        self.follow(steps)
        self.put("ann")
        self.wait_for(f"grep -q {self.keys[-1]} disk/member/snap/db")
        self.follow(steps)
        self.assert_has_keys("ann")


class Growth(Case):
    names = "ann", "bob"

    def test_a_third_voter_joins(self):
        steps = self.steps("the number of voters is even")
        self.configure("cy")
        self.variables.update(NAME="cy", PEER_URL=self.peers["cy"], CLIENT_URL=self.urls["cy"])
        self.follow(steps)
        self.assert_cured()


class Learners(Case):
    names = "ann", "bob"

    def add_learner(self, name):
        self.configure(name)
        self.note_settings(self.etcdctl("ann", f"member add {name} --learner --peer-urls={self.peers[name]}"))

    def test_one_that_never_started_is_removed_and_one_that_runs_is_promoted(self):
        if "status" not in VARIANT:  # it shows no member without an endpoint
            self.add_learner("di")
            del self.urls["di"], self.flags["di"]
            (self.dir / "files/di").rmdir()
            self.follow(self.steps("never started"))
        self.add_learner("cy")
        self.join("cy")
        self.etcdctl("cy", "endpoint status 2>&1 | grep -E ', true, |for learner'")
        self.variables["MEMBER_ID"] = self.etcdctl("ann", "member list | grep ', cy, '").split(",")[0]
        self.follow(self.steps("cy is still a learner"))
        self.assert_cured()


class Move(Case):
    def test_the_list_gets_the_new_peer_url_of_a_member(self):
        self.stop("cy")
        url = self.free_urls.pop()
        self.flags["cy"].update({"listen-peer-urls": url, "initial-advertise-peer-urls": url})
        self.start("cy")
        self.put("ann")
        self.follow(self.steps("another peer URL for cy"))
        self.assertIn(url, self.etcdctl("ann", "member list"))
        self.assert_has_keys("cy")


class Corruption(Case):
    def test_the_alarm_is_cleared_if_all_hashes_agree(self):
        self.raise_alarm(CORRUPT)
        self.follow(self.steps("the CORRUPT alarm"))
        self.assert_cured()


class Plan(Case):
    names = ("ann",)

    def test_the_script_continues_after_each_failure(self):
        self.configure("bob")
        self.flags["bob"]["initial-cluster-state"] = "existing"
        self.etcdctl("ann", f"member list | '{QUORATE}' plan --from - --etcd --script 'replace ann bob={self.peers['bob']}' >script")
        for tool in (self.dir / "tools").iterdir():
            if tool.name != "etcdctl":
                tool.unlink()
        (self.dir / "tools/sleep").write_text('#!/bin/sh\n[ -e "$RUN/failed" ] || exec /bin/sleep "$1"\n')
        (self.dir / "tools/sleep").chmod(0o755)
        stops = 0
        with concurrent.futures.ThreadPoolExecutor() as pool:
            while True:
                step = "".join(file.read_text().split()[0] for file in self.dir.glob("*.progress"))
                (self.dir / "output").write_text("")
                run = pool.submit(self.run_with_failure, "sh script >output", LASTING="yes", STEP=step,
                                  SOUND="" if FAILS_COMMANDS else "yes", ETCDCTL_ENDPOINTS=self.urls["ann"])
                while not run.done():
                    time.sleep(0.2)
                    if "ETCD_INITIAL_CLUSTER_STATE" in (output := (self.dir / "output").read_text()) and not self.runs("bob"):
                        self.note_settings(output)
                        self.join("bob")
                done, failed = run.result()
                if done.returncode == 0:
                    break
                self.assertIsNotNone(failed, done.stderr)
                stops += 1
        print(f"{stops} commands were made to fail", file=sys.stderr)
        self.assertGreaterEqual(stops, 6 if FAILS_COMMANDS else 0)
        self.assertRegex(self.etcdctl("bob", "member list"), r"^\w+, started, bob, .*false\n$")
        self.assert_has_keys("bob")
        self.assertIn("have 1 keys at revision", (self.dir / "output").read_text())


unittest.main()

#!/usr/bin/env python3
"""A drawn flag or an option of a restore that does nothing is found, and so is a panic where an exit has an excuse.

switched.py PROGRAM QUORATECTL. The program has bugs/switched/switched.bug. Each scenario passes with its bug switched off.
"""
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

PROGRAM, QUORATECTL = (os.path.abspath(sys.argv.pop(1)) for _ in range(2))
NEMESIS = pathlib.Path(__file__).resolve().parents[2] / "sim/run/nemesis"

# These flags only set how much a member does or keeps at once; no guarantee depends on them.
SIZES = {"max-append-entries", "wal-segment-bytes", "log-memory-bytes", "max-turn-keys", "compaction-batch-limit",
         "large-snapshot-bytes", "max-wals", "max-snapshots", "bcrypt-cost", "max-learners"}


def steps(*lines):
    return "timeline:\n" + "".join(f"  - {{{line}}}\n" for line in ("at: 0s",) + lines)


PUTS = "load: {mix: {put: 1}, rate: 50/s}\n"
AUTH = "ctl: 'user add root:p'", "ctl: user grant-role root root", "ctl: auth enable"
GET = "{Range: {key: a}, user: 'root:p'}"
CHECKPOINTS = "enable-lease-checkpoint: true, lease-checkpoint-interval: 1s", steps("ctl: lease grant 60"), "flag/ignored"
SNAPSHOTS = "snapshot-count: 10, snapshot-catchup-entries: 5", PUTS, "upkeep/"

# The flags of a scenario, the rest of it, and the fingerprint. No scenario has an expectation.
FLAGS = {
    "pre-vote": ("pre-vote: false", steps("crash: leader"), "flag/ignored"),
    "election-timeout": ("election-timeout: 250, heartbeat-interval: 50", steps("partition: {isolate: leader}"), "election/|oracle/"),
    "heartbeat-interval": ("heartbeat-interval: 50", "", "flag/ignored"),
    "initial-election-tick-advance": ("initial-election-tick-advance: false", steps("restart: all"), "flag/ignored"),
    "strict-reconfig-check": ("strict-reconfig-check: false",
                              PUTS + steps("crash: n3", "at: 3s, ctl: 'member add n4 --peer-urls=${n4.peer}'"), "answer/member"),
    "snapshot-count": SNAPSHOTS,
    "experimental-snapshot-catchup-entries": SNAPSHOTS,
    "grpc-keepalive-interval": ("grpc-keepalive-interval: 1s", PUTS + steps("ctl: watch other"), "flag/ignored"),
    "self-check": ("self-check: true", PUTS, "flag/ignored"),
    "auto-compaction-retention": ("auto-compaction-retention: 1s", PUTS, "upkeep/"),
    "experimental-corrupt-check-time": ("corrupt-check-time: 500ms", "", "flag/ignored"),
    "experimental-initial-corrupt-check": ("initial-corrupt-check: true", "", "flag/ignored"),
    "quota-backend-bytes": ("quota-backend-bytes: 16384", steps("calls: [{Put: {key: a, value: {bytes: 4000}}, times: 9}], optional: true"), "limit/quota"),
    "max-txn-ops": ("max-txn-ops: 1", PUTS + steps("calls: [Txn: {success: [request_put: {key: a}, request_put: {key: b}]}], optional: true"), "limit/request"),
    "max-request-bytes": ("max-request-bytes: 1024", PUTS + steps("calls: [Put: {key: a, value: {bytes: 2000}}], optional: true"), "limit/request"),
    "wal-dir": ("wal-dir: apart/wal", "", "flag/ignored"),
    "metrics": ("metrics: extensive", "", "flag/ignored"),
    "auth-token-ttl": ("auth-token-ttl: 1", steps(*AUTH, f"via: n1, calls: [{GET}, 4s, {GET}]"), "limit/token"),
    "auth-token": ("auth-token: 'jwt,sign-method=RS256,priv-key=jwt.key'", steps(*AUTH, f"calls: [{GET}]"), "flag/ignored"),
    "auth-strict": ("auth-strict: false", steps(*AUTH, "at: 5s, calls: [Status: {}]"), "flag/ignored"),
    "experimental-watch-progress-notify-interval": (
        "watch-progress-notify-interval: 200ms",
        PUTS + steps("calls: [Watch: {create_request: {key: other, progress_notify: true}}, 12s]"), "watch/"),
    "experimental-enable-lease-checkpoint": CHECKPOINTS,
    "experimental-lease-checkpoint-interval": CHECKPOINTS,
    "max-feature-level": ("max-feature-level: 0", PUTS + steps("ctl: lease grant 60, optional: true"), "flag/ignored"),
}

RESTORE = steps(
    "ctl: put a 1", "ctl: put a 2", "ctl: snapshot save b, host: n1, via: n1", "crash: all",
    "host: n1, ctl: 'snapshot restore b --name n1 --data-dir new --wal-dir log --initial-cluster n1=${n1.peer} "
    "--initial-advertise-peer-urls ${n1.peer} --initial-cluster-token new --bump-revision 1000 --mark-compacted'",
    "start: {member: n1, data: new, flags: {wal-dir: log}}", "after: 3s, ctl: get a --rev 2, optional: true", "ctl: get a")
# A restore looks for an unknown host for 30s.
RESTORE = f"version: 2\nscenario: s\nmembers: 3\nuntil: 40s\n{RESTORE}"
OPTIONS = {
    "bump-revision": (RESTORE, "epoch/restore"),
    "mark-compacted": (RESTORE, "linearizability/wrong-error"),
    "initial-cluster-token": (RESTORE, "epoch/restore"),
    **dict.fromkeys(("name", "data-dir", "wal-dir", "initial-cluster", "initial-advertise-peer-urls"), (RESTORE, "epoch/restore")),
    "skip-hash-check": (steps("ctl: snapshot save b.db --etcd-format, host: n1, via: n1", "disk: {member: n1, rot: {file: b.db, offset: 3000}}",
                              "host: n1, ctl: snapshot restore b.db --skip-hash-check"), "epoch/restore"),
}

EXCUSES = {
    "never-joined": steps("ctl: 'member add n4 --learner --peer-urls=${n4.peer}'", "ctl: 'member remove ${n4.id}'", "after: 1s, start: n4"),
    "data-replaced": steps("crash: n3", "partition: {isolate: n3}, for: 5s", "start: {member: n3, dir: empty}"),
    "disk-fault": PUTS + steps("disk: {member: n3, fail: {op: sync}}, for: 1s"),
    "removed-at-start": steps("ctl: 'member remove ${n3.id}'"),
    # The restored cluster has the ID of n3, which n4 of the old one knows as removed.
    "removal-unknown": "version: 2\nscenario: s\nmembers: 4\nuntil: 15s\nsettle: none\n" + steps(
        "crash: n3", "at: 3s, ctl: 'member remove ${n3.id}'",
        *(f"host: {n}, ctl: '{command}'" for n in ("n1", "n2") for command in (
            "snapshot save b --endpoints ${n1.client}",
            f"snapshot restore b --name {n} --data-dir new --initial-advertise-peer-urls ${{{n}.peer}} "
            "--initial-cluster n1=${n1.peer},n2=${n2.peer},n3=${n3.peer}")),
        "crash: [n1, n2]", "start: {member: n1, data: new}", "start: {member: n2, data: new}", "after: 4s, start: n3"),
}


class Switched(unittest.TestCase):
    def check(self, bug, text, fingerprint, harmless=""):
        """Returns the run without the bug."""
        if not text.startswith("version"):
            text = f"version: 2\nscenario: s\nmembers: 3\nleader: n1\nuntil: 15s\n{text}"
        with tempfile.TemporaryDirectory() as folder:
            pathlib.Path(folder, "s.yaml").write_text(text)
            sound, planted = (json.loads(subprocess.run([PROGRAM, "run", "s.yaml", "--json"], cwd=folder, stdout=subprocess.PIPE,
                                                        env={"PLANTED": name}).stdout) for name in (harmless, harmless + bug))
        self.assertEqual(sound["verdict"], "pass", sound["reason"])
        self.assertRegex(planted["fingerprint"], f"^({fingerprint})", planted["reason"])
        return sound

    def test_each_drawn_flag_is_a_size_or_has_a_bug(self):
        drawn = set(re.findall(r'^    \{"([a-z-]+)",', (NEMESIS / "flags.c").read_text(), re.M))
        for file in NEMESIS.glob("*.c"):
            drawn.update(re.findall(r'swarm_(?:set|has)_flag\(\w+, "([a-z-]+)"', file.read_text()))
        drawn = {name for name in drawn if name.removeprefix("experimental-") not in SIZES}
        # The compaction mode is drawn only for etcd: in its aged runs, and because a configuration file of 3.4 has to name it.
        # settings.c draws these only for etcd, too; configuration.c asks for them because that file has no key for them.
        without_key = {"raft-read-timeout", "peer-cert-allowed-hostname", "peer-skip-client-san-verification"}
        self.assertEqual(drawn, {*FLAGS, "discovery-srv", "auto-compaction-mode", *without_key})

    def test_an_ignored_flag_is_found(self):
        for name, (flags, rest, fingerprint) in FLAGS.items():
            with self.subTest(name):
                self.check(name, f"flags: {{{flags}}}\n{rest}", fingerprint)
        self.check("discovery-srv", (NEMESIS.parents[2] / "scenarios/dns-bootstrap.yaml").read_text(), "boot/|step/|expect/|epoch/")

    def test_a_fail_over_without_pre_votes_is_found(self):
        self.check("fail-over", "flags: {pre-vote: true}\n" + steps("crash: leader"), "flag/ignored/pre-vote")

    def test_pre_votes_beside_a_healthy_leader_are_found(self):
        self.check("pre-votes", steps("at: 4s, partition: n1 <-> n3"), "election/stable-leader/pre-vote")

    def test_an_ignored_option_of_a_restore_is_found(self):
        usage = subprocess.check_output([QUORATECTL, "snapshot", "restore", "--help"], text=True).split("GLOBAL")[0]
        self.assertEqual(set(re.findall(r"^ {6}--([a-z-]+)", usage, re.M)), set(OPTIONS))
        for name, (text, fingerprint) in OPTIONS.items():
            with self.subTest(name):
                self.check(f"restore {name}", text, fingerprint)

    def test_a_panic_in_place_of_an_excused_exit_is_found(self):
        for excuse, text in EXCUSES.items():
            with self.subTest(excuse):
                harmless = "listener " if excuse == "removed-at-start" else ""
                self.assertIn(excuse, str(self.check("panic", text, "node/exit/nil-pointer", harmless)["excused"]))


unittest.main()

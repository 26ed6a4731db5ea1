"""How long commands wait: command_times.py QUORATE [TEST].

The times are those of etcd in tests/real/conformance/transcripts. The sessions there only check that no answer is early.
"""
import pathlib
import re
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import BaseCase

ADD = "member add n2 --peer-urls=${n2.peer}"
STALLED = f"ctl: '{ADD}'", "when: leader == none, within: 1m"
NEED_QUORUM = "put k v", "get k", "del k", "compaction 1", "lease grant 60", "alarm list", "endpoint health"
LOCAL = "get k --consistency=s", "endpoint status", "member list"


class Case(BaseCase):
    def story(self, *steps, election_ms=1000):
        keys = f"members: 1\nsettle: none\nflags: {{election-timeout: {election_ms}}}"
        return self.stdout("run", self.write_scenario(keys, "ctl: put first 1", *steps), "--story")

    def assert_take(self, seconds, commands, after=(), **how):
        for command in commands:
            said = self.story(*after, f"ctl: '{command}', via: n1, optional: true", **how)
            number, unit = re.findall(r"^ +[\d.]+ +op .* ([\d.]+)(ms|s)[ \d-]*$", said, re.M)[-1]
            self.assertAlmostEqual(float(number) / (1000 if unit == "ms" else 1), seconds, delta=0.1, msg=said)


class Waits(Case):
    def test_a_healthy_member_answers_at_once(self):
        self.assert_take(0, [*NEED_QUORUM, *LOCAL, ADD, ADD + " --learner", "member remove 1234"])

    def test_local_answers_and_refusals_need_no_quorum(self):
        self.assert_take(0, [*LOCAL, "member add n3 --peer-urls=http://10.0.0.3:2380"], STALLED)

    def test_the_client_gives_up_at_its_deadline(self):
        self.assert_take(5, [*NEED_QUORUM, "member remove ${n2.id}"], STALLED)
        self.assert_take(5, LOCAL, ["pause: n1"])
        self.assert_take(5, LOCAL, ["crash: n1"])
        self.assert_take(0.7, ["put k v --command-timeout=700ms"], STALLED)

    def test_the_server_gives_up_a_write_after_five_seconds_and_two_election_timeouts(self):
        self.assert_take(7, ["put k v --command-timeout=20s"], STALLED)
        self.assert_take(15, ["put k v --command-timeout=20s"], STALLED, election_ms=5000)

    def test_reads_and_membership_changes_wait_for_the_whole_deadline(self):
        self.assert_take(20, ["get k --command-timeout=20s", "member remove ${n2.id} --command-timeout=20s"], STALLED)

    def test_the_leader_steps_down_one_to_two_election_timeouts_after_it_loses_its_quorum(self):
        said = self.story(*STALLED)
        added, down = (float(re.search(rf"([\d.]+) +\w+ +{text}", said)[1]) for text in ("member add", "leader -> follower"))
        self.assertTrue(1 <= down - added <= 2.01, said)


unittest.main()

"""The checks stay on beside learners and disk faults, and on stores: service.py QUORATE [TEST]."""
import pathlib
import re
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import BaseCase

DRIVER = pathlib.Path(__file__).resolve().with_name("broken_store.py")
HEAD = "version: 2\nscenario: s\nmembers: [%s]\n"
WRITES = "load: {clients: 1, mix: {put: 1}, rate: 5/s}\n"
FAST = "leader: n1\nboot: quick\nflags: {heartbeat-interval: 30, election-timeout: 150%s}\n"
EARLY_SNAPSHOTS = (FAST % ", snapshot-count: 4, experimental-snapshot-catchup-entries: 2" +
                   "optional-flags: [experimental-snapshot-catchup-entries]\n")


class Case(BaseCase):
    def run_scenario(self, text, platform="sim:etcd", code=0, more=(), members="n1, n2, n3"):
        file = self.write("s.yaml", HEAD % members + text)
        return " ".join(self.stdout("run", file, "--on", platform, "--verbose", *more, code=code).split())


class Etcd(Case):
    def test_writes_must_pass_beside_a_learner_and_a_stalled_disk(self):
        said = self.run_scenario(FAST % "" + """learners: [n4]
probe: {put: 200ms}
timeline: [{at: 100ms, crash: n1}, {at: 100ms, disk: {member: n4, stall: true}, for: 3s}]
until: 3s""")
        self.assertGreaterEqual(int(re.search(r"predicted must (\d+)%", said)[1]), 60)

    def test_writes_must_pass_under_light_loss_and_none_does_under_total_loss(self):
        lossy = "boot: quick\nprobe: {put: 500ms}\ntimeline: [{at: 20ms, link: all <-> all, loss: %s}]\nuntil: %s\n"
        said = self.run_scenario(lossy % ("1%", "30s"))  # one long wait suspends the oracle for 4 s
        self.assertGreaterEqual(int(re.search(r"predicted must (\d+)%", said)[1]), 40)
        said = self.run_scenario(lossy % ("100%", "8s") + 'expect: [{at: end, longest-write-outage: ">= 7s"}]')
        self.assertIn("predicted must 0%", said)

    def test_settling_waits_for_the_next_retransmission(self):
        """It comes 2.9 s after the timeline has ended, and an election follows."""
        self.run_scenario("boot: quick\nmachines: {tcp-backoff: true}\nsettle: 2800ms\n" + WRITES +
                          "timeline: [{at: 500ms, partition: [[n1], [n2], [n3]], keep: clients}]\nuntil: 4500ms")

    def test_an_idle_follower_has_caught_up_with_its_snapshot(self):
        self.run_scenario(EARLY_SNAPSHOTS + """timeline:
  - {at: 0s, link: n1 -> n3, messages: append, loss: 100%, as: cut}
  - {calls: {Put: {key: a}, times: 20}, via: n1}
  - {after: 100ms, heal: cut}
until: 3s""")

    def test_the_paused_target_of_a_transfer_campaigns_without_pre_votes(self):
        said = self.run_scenario(FAST % ", pre-vote: true, strict-reconfig-check: false" + """timeline:
  - {at: 0s, ctl: "member remove ${n3.id}", via: n1}
  - {at: 1s, pause: n2, for: 1s}
  - {at: 1001ms, ctl: "move-leader ${n2.id}", via: n1}
until: 3s""", more=["--story"])
        self.assertRegex(said, r"n2 leader, term")

    def test_the_new_leader_takes_the_request_of_a_deposed_leader_that_stops(self):
        """Its stalled disk hides the election from n1, whose Raft forwards the request for a transfer in most seeds."""
        text = FAST % ", pre-vote: true" + """probe: {put: 100ms}
timeline:
  - {at: 200ms, disk: {member: n1, stall: true}, for: 2s}
  - {at: 1500ms, stop: n1}
until: 12s"""
        said = " ".join(self.run_scenario(text, more=[f"--seed={seed}"]) for seed in (1, 2, 3))
        self.assertRegex(said, r"begins an election at the request of n[23]")

    def test_a_leader_may_step_down_after_a_removal_that_no_poll_has_shown(self):
        self.run_scenario(FAST % ", strict-reconfig-check: false" + """timeline:
  - {at: 0s, crash: n3}
  - {at: 1140ms, ctl: "member remove ${n2.id}", via: n1}
until: 3s""")

    def test_a_removed_member_that_is_stopping_may_wait_for_its_clients(self):
        self.run_scenario(FAST % ", strict-reconfig-check: false" + """timeline:
  - {at: 0s, ctl: watch a, via: n3}
  - {at: 500ms, stop: n3}
  - {at: 501ms, ctl: "member remove ${n3.id}", via: n1}
until: 3s""")

    def test_a_stopping_leader_hands_over_after_it_has_waited_for_a_watch(self):
        said = self.run_scenario(FAST % "" + """timeline: [{at: 0s, ctl: watch a, via: n1}, {at: 0s, ctl: put a 1}, {at: 1s, stop: n1}]
until: 8s""")
        self.assertRegex(said, r"n[23] leader, term")

    def test_a_learner_may_be_behind_by_entries_that_are_not_committed_yet(self):
        self.run_scenario(FAST % "" + """learners: [n3]
machines: {sync: 5ms}
audit: none
timeline:
  - {at: 500ms, calls: {Put: {key: a}, times: 5, at-once: 5}, via: n1}
  - {at: 501ms, ctl: "member promote ${n3.id}", via: n1, expect: {outcome: refused}}
until: 1s""", members="n1, n2")

    def test_a_member_that_reads_a_dead_stream_may_miss_the_restart_of_its_peer(self):
        self.run_scenario(FAST % "" + """audit: none
timeline:
  - {at: 5500ms, power-off: n3, for: 50ms}
  - {at: 5800ms, crash: n3, for: 50ms}
  - {at: 6200ms, ctl: "move-leader ${n2.id}", via: n1}
  - {at: 8s, ctl: "member add n4 --learner --peer-urls=${n4.peer}", via: n2, expect: ok}
until: 9s""")

    def test_a_sole_voter_counts_as_elected_before_it_serves_clients(self):
        said = self.run_scenario(FAST % ", strict-reconfig-check: false" + """audit: none
timeline:
  - {at: 0s, ctl: "member add n2 --learner --peer-urls=${n2.peer}"}
  - {link: n2 -> n1, messages: proposal, loss: 100%, for: 1s}
  - {start: n2}
  - {at: 600ms, ctl: "member promote ${n2.id}", via: n1, expect: ok}
  - {ctl: "member remove ${n1.id}", via: n1, expect: ok}
until: 4s""", members="n1")
        self.assertRegex(said, r"recovery of the quorum n2")

    def test_a_member_that_the_model_cannot_check_is_reported(self):
        said = self.run_scenario(FAST % "" + """timeline:
  - {disk: {member: n3, lie: true}, as: lie}
  - {ctl: put a 1}
  - {heal: lie}""")
        self.assertIn("because the model of Raft cannot check a member", said)

    def test_a_member_whose_move_is_unfinished_gets_its_snapshot_in_the_settle_phase(self):
        said = self.run_scenario(EARLY_SNAPSHOTS + """timeline:
  - {at: 0s, stop: n3}
  - {calls: {Put: {key: a}, times: 20}, via: n1}
  - {after: 300ms, crash: [n1, n2]}
  - {start: {member: n3, address: 10.0.1.3}}
  - {ctl: "member update ${n3.id} --peer-urls=http://10.0.1.3:2380 --command-timeout=100ms", via: n1,
     optional: true}
  - {start: [n1, n2]}
configuration: [several-urls]
until: 3s""")
        self.assertRegex(said, r"recovery of the quorum n., n3")

    def test_a_member_has_to_serve_although_another_one_is_down(self):
        """The recovery phase of this seed heals a quorum without n2."""
        said = self.run_scenario(FAST % "" + """timeline:
  - {crash: [n2, n5]}
  - {start: {member: n2, flags: {listen-client-urls: "http://10.0.0.2:1234"}}}
  - {after: 100ms}""", "sim", 3, members="n1, n2, n3, n4, n5")
        self.assertIn("fingerprint: audit/responds/silent-member", said)


class Store(Case):
    def run_store(self, defect, text, code):
        return self.run_scenario(text, f"sim:store={DRIVER}", code, ("--env", f"DEFECT={defect}"))

    def test_the_next_leader_of_a_store_has_to_return_every_key(self):
        said = self.run_store("drops", WRITES + "until: 1s", 1)
        self.assertIn("fingerprint: store/lost-write", said)

    def test_the_last_leader_of_a_store_has_to_remove_an_isolated_voter(self):
        said = self.run_store("no-changes", WRITES + "until: 1s", 3)
        self.assertIn("fingerprint: store/recovery/change", said)

    def test_a_store_may_refuse_to_shrink_below_three_voters(self):
        self.assertIn("one of its three voters", self.run_store("keeps-three", WRITES + "until: 1s", 0))

    def test_a_store_has_to_serve_beside_a_lossy_link(self):
        text = WRITES + "timeline: [{at: 500ms, link: n1 -> n3, delay: 200ms..300ms, loss: 10%}]\nsettle: none\nuntil: 5s"
        self.assertIn("is in a quorum without faults", self.run_store("needs-all", text, 3))

    def test_a_write_that_appears_later_was_not_lost(self):
        said = self.run_store("late", WRITES + "until: 1s", 1)
        self.assertIn("fingerprint: store/linearizable", said)
        self.assertNotRegex(said, r"was lost|write lost|lost +at least")


class StoreMembers(Case):
    """A new leader would cure each of these defects of n3."""

    RESTART = "{at: 100ms, crash: n3, for: 50ms}"

    def run_store(self, defect, has, steps, code, elects="inf"):
        return self.run_scenario(f"timeline: [{self.RESTART}, {steps}]", f"sim:store={DRIVER}", code,
                                 ("--env", f"DEFECT={defect}", "--env", f"HAS={has}", "--env", f"ELECTS={elects}"))

    def test_a_member_has_to_catch_up_before_a_relay(self):
        self.run_store("none", "status,indexes", "{at: 1s, relay: n3}", 0)
        self.assertIn("n3 did not catch up", self.run_store("lags", "status,indexes", "{at: 1s, relay: n3}", 3))

    def test_an_election_after_the_recovery_time_excuses_no_member(self):
        steps = "{at: 1s, ctl: put a 1}, {at: 10s}"
        self.assertIn("n3 did not catch up within 2s", self.run_store("lags", "status,indexes", steps, 3, elects=9))

    def test_a_recovery_under_the_next_leader_is_reported_as_unchecked(self):
        steps, unchecked = "{at: 500ms, ctl: put a 1}, {at: 3s}", "a fault or an election affected a member"
        self.assertNotIn(unchecked, self.run_store("none", "status,indexes", steps, 0))
        self.assertIn(unchecked, self.run_store("lags", "status,indexes", steps, 0, elects=2.5))
        self.assertIn(unchecked, self.run_store("refuses", "status,follower-reads", "{at: 500ms}", 0, elects=3))

    def test_a_member_has_to_respond_to_status_at_the_end(self):
        self.assertIn("n3 did not respond to `status`", self.run_store("mute", "status", "{at: 1500ms}", 3))

    def test_a_member_has_to_serve_reads_itself_if_followers_did(self):
        for has in "status,follower-reads", "follower-reads":
            self.run_store("none", has, "{at: 1s}", 0)
            self.assertIn("n3 served no read itself", self.run_store("refuses", has, "{at: 1s}", 3))

    def test_a_member_that_has_not_responded_has_no_role_or_position(self):
        said = self.run_store("closed", "status,indexes", "{at: 1s}", 3)
        self.assertIn("n3 has not responded since its start at 0.150", said)
        self.assertIn(" n3 ? no response ? ? ? ", said)
        self.assertRegex(said, r" n3 f*x+u+ ")


if __name__ == "__main__":
    unittest.main()

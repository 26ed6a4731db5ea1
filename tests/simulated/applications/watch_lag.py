"""The metrics `watch-lag` and `open-connections`: watch_lag.py QUORATE [TEST]."""
import json
import shutil
import unittest

import runs

GRADES = ["good", "unknown", "degraded", "bad"]
MIRROR = "endpoints: [n1, n2], holds: {mirror: /a/}"
WATCH = MIRROR.replace("mirror", "watch")
WRITES = "at: 500ms, every: 1s, ctl: put /a/k 1, via: n2, times: 19"
STALE = "at: 3s, partition: {isolate: n1}, keep: clients, for: 12s"


class Case(runs.Case):
    def setUp(self):
        super().setUp()
        shutil.copy(runs.HERE / "follower.py", self.dir)

    def words(self, keys, *steps, habits="", limit="", before="", until=20, members="[n1, n2, n3]\nleader: n2"):
        expect = f"expect: [{{{limit}}}]" if limit else ""
        file = self.scenario(f"w: {{{keys}}}", *steps, members=members,
                             more=f"flags: {{heartbeat-interval: 200}}\noutcome: applications\nuntil: {until}s\n{expect}")
        return "run", file, "--app", f"w={before} exec /usr/bin/python3 -S follower.py {habits}"

    def report(self, *args, code=0, options=(), **keys):
        return json.loads(self.quorate(*self.words(*args, **keys), *options, "--json", code=code))

    def said(self, *args, code, **keys):
        return " ".join(self.quorate(*self.words(*args, **keys), code=code).split())

    def lags(self, *args, **keys):
        """Returns that of each instance in whole seconds, or None."""
        instances = self.report(*args, **keys)["figures"]["groups"]["w"]["instances"].values()
        return [round(one["watch_lag_ns"] / 1e9) if "watch_lag_ns" in one else None for one in instances]


class Lag(Case):
    def test_a_watch_on_a_stale_member_degrades_the_outcome(self):
        for platform in "sim", "sim:etcd":
            run = self.report("endpoints: n1", WRITES, STALE, options=("--holds", "watch=/a/", "--on", platform))
            self.assertEqual(run["outcome"]["grade"], "degraded")
            self.assertAlmostEqual(run["outcome"]["harms"]["app_watch_lag_ns"] / 1e9, 13, delta=2)

    def test_a_limit_fails_the_program_that_stays_and_passes_the_one_that_moves(self):
        limit = "at: end, watch-lag: <= 5s"
        said = self.said(MIRROR, WRITES, STALE, limit=limit, code=7)
        self.assertRegex(said, r"w\.1 lacked the put of /a/k that was committed at 3\.5\d+s, until an event at 1\d\.\d+s; "
                               r"its watch was on n1")
        self.assertRegex(self.said(MIRROR, WRITES, STALE, limit=limit, habits="moves", code=0), r"watch lag w\.1 \d\.\d+s")

    def test_a_table_shows_the_stale_watch_of_a_case_that_passes(self):
        said = self.quorate("campaign", *self.words(MIRROR)[1:], "--each-call", "--rows", "lags")
        self.assertRegex(said, r"n1 lags .*: ok; a watch was stale for \d\ds\n")
        self.assertRegex(said, r"n3 lags .*: ok\n")
        table, = self.json("campaign", *self.words(MIRROR)[1:], "--each-call", "--rows", "n1-lags")["call_tables"]
        self.assertGreater(table["other_cases"][-1]["app_watch_lag_ns"], 50e9)

    def test_a_prefix_in_another_script_stays_text(self):
        said = self.said("holds: {watch: /конфиг/}", until=2, code=6)
        self.assertRegex(said, "watch /конфиг/ .*`watch=/конфиг/` of w.1 was not tested")

    def test_each_kind_of_change_counts(self):
        leased = "at: 1s, ctl: lease grant 4, as: g", "ctl: 'put /a/k 1 --lease=${g.lease}'"
        for steps, lag in ((("at: 1s, ctl: put /a/k 1", "at: 5s, ctl: del / --prefix, via: n2"), 15), (leased, 15),
                           ((*leased, "at: 4s, ctl: 'lease revoke ${g.lease}', via: n2"), 16),
                           (("at: 1s, ctl: put /a/k 1", "at: 5s, ctl: del /a/none, via: n2", "ctl: put /b 1, via: n2"), 0)):
            self.assertEqual(self.lags(MIRROR, *steps, STALE.replace(", for: 12s", "")), [lag], steps)

    def test_a_read_catches_up_and_only_a_watch_may_skip(self):
        steps = STALE, "at: 3500ms, ctl: put /a/k 1, via: n2"
        self.assertLess(self.lags(MIRROR, *steps, habits="moves relists")[0], 5)
        self.assertLess(self.lags(WATCH, *steps, habits="moves now")[0], 5)
        self.assertGreater(self.lags(MIRROR, *steps, habits="moves now", code=7)[0], 15)

    def test_a_watch_needs_only_the_keys_and_events_that_it_asks_for(self):
        self.assertEqual(self.lags(WATCH, WRITES, "at: 3s, ctl: put /a/other 1", habits="key"), [0])
        self.assertGreater(self.lags(WATCH, WRITES, STALE, habits="key")[0], 10)
        self.assertEqual(self.lags(WATCH, WRITES, "at: 3s, ctl: del /a/k", habits="noput"), [0])

    def test_time_counts_while_the_instance_runs_beside_a_quorum(self):
        for fault in "pause: w", "crash: w":
            self.assertEqual(self.lags(MIRROR, WRITES, f"at: 3s, {fault}, for: 12s"), [0], fault)
        self.assertGreater(self.lags(MIRROR, WRITES, "at: 3s, partition: {isolate: w}, for: 12s")[0], 10)
        self.assertLess(self.lags(MIRROR, STALE, "at: 4s, ctl: put /a/k 1, via: n2", "at: 5s, crash: n3, for: 10s")[0], 5)

    def test_a_standby_has_no_lag_and_the_instance_on_duty_has(self):
        standby = "[ $QUORATE_INSTANCE = 1 ] || while sleep 1; do quoratectl member list; done >/dev/null; echo leading;"
        for holds in "leads: ^leading, holds: {mirror: {/a/: leader}}", "holds: {watch: {/a/: 1}}":
            first, second = self.lags(f"instances: 2, endpoints: n1, {holds}", WRITES, STALE, before=standby)
            self.assertGreater(first, 10)
            self.assertIsNone(second)

    def test_a_restore_ends_the_wait_for_the_writes_that_it_drops(self):
        restore = "snapshot restore b.db --name n1 --data-dir d --initial-advertise-peer-urls ${n1.peer} --initial-cluster n1=${n1.peer}"
        steps = ("at: 1s, ctl: put /a/k 1", "ctl: snapshot save b.db, host: vault, via: n1",
                 "at: 2s, link: w <-> members, reset: true", *["ctl: put /a/lost 1"] * 3, "at: 3s, crash: n1",
                 f'host: vault, ctl: "{restore}"', "start: {member: n1, dir: vault, data: d}, expect: {lost: 3}")
        for later, lag in ((), 1), (("at: 7s, ctl: put /a/k 2",), 3):  # it reads again at 10s
            self.assertEqual(self.lags("holds: {mirror: /a/}", *steps, *later, habits="slow relists", members=1), [lag])

    def test_a_limit_without_evidence_is_undecided(self):
        early = "at: 1s, ctl: put /a/k 1"
        self.assertIn("no instance had a change to receive",
                      self.said(MIRROR, early, limit="during: 5s .. end, watch-lag: <= 5s", code=6))
        self.assertIn("no key under a declared watch changed",
                      self.said(MIRROR, STALE, "at: 4s, ctl: put /a/k 1, via: n2", limit="during: 14s .. end, watch-lag: <= 5s",
                                code=6))
        self.assertIn("no watch is declared", self.said("", early, limit="at: end, watch-lag: <= 5s", code=6))

    def test_a_limit_without_a_name_also_applies_to_clients_that_hold_a_watch(self):
        load = "[n1, n2, n3]\nleader: n2\nload: [{name: held, hold: watch, endpoints: n3}, {rate: 2/s, mix: {put: 1}, endpoints: n2}]"
        for keys, code, words in (MIRROR, 7, "watch-lag of w"), ("endpoints: n1", 0, "watch-staleness of held"):
            self.assertIn(words, self.said(keys, WRITES, STALE, members=load, limit="at: end, watch-lag: <= 5s", code=code))

    def test_a_lag_at_the_end_of_the_timeline_does_not_pass(self):
        self.assertIn("has not yet received",
                      self.said(MIRROR, WRITES, "at: 17s, partition: {isolate: n1}, keep: clients, for: 9s",
                                limit="at: end, watch-lag: <= 5s", code=6))


class Moving(Case):
    def grade(self, *args, **keys):
        run = self.report(*args, **keys)
        return run["outcome"]["grade"], run["figures"]["groups"]["w"]["canceled_watches"]

    def test_the_program_that_moves_is_never_rated_worse(self):
        others = "at: 1s, every: 500ms, ctl: put /b 1, via: n2, times: 4"
        for keys, steps, stays in ((MIRROR, (WRITES, STALE), "degraded"), (WATCH, (STALE,), "degraded"),
                                   ("endpoints: [n1, n2]", (WRITES, STALE), "good"),
                                   (MIRROR, (WRITES, STALE.replace("12s", "4s")), "good"),
                                   (MIRROR, (others, STALE, "at: 3500ms, compact: newest, via: n2"), "degraded")):
            self.assertEqual(self.grade(keys, *steps), (stays, 0), steps)
            grade, canceled = self.grade(keys, *steps, habits="moves")
            self.assertEqual((grade, canceled > 0), ("good", True), steps)

    def test_a_move_that_outlasts_a_short_partition_is_not_rated_worse_than_staying(self):
        run = self.report(MIRROR, WRITES, STALE.replace("12s", "4s"), habits="moves waits")
        self.assertEqual(run["outcome"]["grade"], "good")
        self.assertGreater(run["figures"]["groups"]["w"]["watch_lag_ns"], 4.5e9)
        slow = self.report(MIRROR, WRITES, STALE.replace("12s", "4s"), habits="moves slow")
        self.assertGreater(slow["outcome"]["harms"]["app_watch_lag_ns"], 11e9)

    def test_staying_on_a_stale_member_is_no_better_than_noticing_it_by_a_timeout(self):
        before = "ALL=$ETCDCTL_ENDPOINTS; export ETCDCTL_ENDPOINTS=${ALL%,*}; sleep 4; quoratectl get a; ETCDCTL_ENDPOINTS=${ALL#*,};"
        self.assertEqual(list(self.report(WATCH, STALE, before=before)["outcome"]["harms"]), ["app_unserved_ns"])
        for fault in STALE, "at: 3s, pause: n1, for: 12s":
            run = self.report(WATCH, "at: 1s, ctl: put /a/k 1", fault, limit="at: end, watch-lag: <= 1s")
            self.assertAlmostEqual(run["outcome"]["harms"]["app_watch_lag_ns"] / 1e9, 12, delta=1)

    def test_a_second_watch_on_a_working_member_is_enough(self):
        second = "ETCDCTL_ENDPOINTS=${ETCDCTL_ENDPOINTS#*,} /usr/bin/python3 -S follower.py &"
        self.assertEqual(self.grade(WATCH, STALE, before=second), ("good", 0))

    def test_a_canceled_watch_that_is_replaced_late_degrades_the_outcome(self):
        for length, harms in ("12s", {}), ("4s", {"canceled_watches": 1}):  # after which staying would have worked
            self.assertEqual(self.report(MIRROR, STALE.replace("12s", length), habits="moves slow")["outcome"]["harms"], harms)


class Connections(Case):
    def test_a_connection_for_each_retry_fails_a_limit(self):
        args, limit = ("endpoints: n1", STALE), "at: end, open-connections: <= 3"
        self.assertIn("most open connections to members: w.1 1", self.said(*args, habits="moves", limit=limit, code=0))
        self.assertRegex(self.said(*args, habits="moves leaks", limit=limit, code=7), r"w\.1 had \d\d connections open at 1\d\.")

    def test_idle_connections_count_for_their_instance_until_it_exits(self):
        idle = ("url=${ETCDCTL_ENDPOINTS#*//}; for i in $(seq $QUORATE_INSTANCE); do "
                "bash -c \"exec 3<>/dev/tcp/${url%:*}/${url#*:}; sleep 99\" & done; sleep 1;")
        run = self.report("instances: 2, endpoints: n1", "at: 3s, power-off: w.2, for: 1s", before=idle, until=8)
        figures = run["figures"]["groups"]["w"]
        self.assertEqual({name: one["open_connections"] for name, one in figures["instances"].items()}, {"w.1": 2, "w.2": 3})
        self.assertEqual(figures["open_connections"], 3)


if __name__ == "__main__":
    unittest.main()

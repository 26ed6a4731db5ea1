"""The cases of `--each-call` that hit a process or the cluster, and its choice of rows: table_cases.py QUORATE [TEST].

Each broken program fails the case that is meant for it, and its twin passes that case."""
import json
import re
import unicodedata
import unittest

import each_call
from each_call import SLEEP, with_result
from support.case import UNDECIDED, UNMET

CHECKED = "never: ^BAD, recovery-check: false"
ASSERTION = json.dumps({"antithesis_assert": {"assert_type": "always", "id": "a", "message": "a", "condition": True,
                                              "hit": True, "must_hit": True}})
# It sets `id` to a new lease, and `won` if it has created /lock with that.
TAKE = r"""
ctl() { quoratectl --command-timeout=2s "$@" 2>/dev/null; }
take() {
    id=$(ctl lease grant 5 | cut -d ' ' -f 2); won=
    [ -n "$id" ] && printf 'create("/lock") = "0"\n\nput /lock %s --lease=%s\n\n\n' $id $id | ctl txn | grep -q SUCCESS && won=yes
}
echo up
"""


class Case(each_call.Case):
    def file(self, apps=f"w: {{{CHECKED}}}", *steps, more="", members=1):
        return self.write_scenario(f"members: {members}\nboot: quick\napps: {{{apps}}}\nuntil: 5s\n{more}", *steps)

    def names(self, file, command, *options):
        said = self.stdout("campaign", file, "--each-call", "--list", "--app", f"w={command}", *options)
        return re.findall(r"--case (\S+)", said)

    def finds(self, name, file, script):
        """The script is broken if it gets the argument `broken`."""
        self.write("w.sh", script + SLEEP)
        self.assertIn(name, self.names(file, "sh w.sh"))
        self.run_case(name, "sh w.sh")
        return self.run_case(name, "sh w.sh broken", "--blame=off", code=UNMET)


class Senders(Case):
    def test_a_crash_leaves_an_update_half_done(self):
        script = """echo up
            if [ -z "$(quoratectl get from)" ]; then quoratectl put from 1; [ $1 ] && quoratectl put to 1; fi
            [ $1 ] || quoratectl put to 1
            [ -n "$(quoratectl get to)" ] || echo BAD"""
        self.finds("start-Put-from-crash", self.file(), script)
        names = self.names(self.file(f"w: {{{CHECKED}, restartable: false}}"), "sh w.sh")
        self.assertEqual([name for name in names if name.startswith("start-Put-from-") and name.endswith(("crash", "pause"))],
                         ["start-Put-from-pause"])

    def test_a_step_hits_the_instance_that_has_made_the_call(self):
        command = "w=echo up; sleep 1; [ $QUORATE_INSTANCE = 2 ] && quoratectl put a 1" + SLEEP
        file = self.file("w: {instances: 3, recovery-check: false}",
                         "at: 0s, delay-response: {from: w, method: Put}, for: 1ms", "pause: w.sender, for: 1s")
        self.assertIn("pause w.sender (w.2)", self.quorate("run", file, "--app", command))
        self.assertIn("whose call an earlier step has hit",
                      self.refusal("run", self.file("w: {}", "at: 0s, crash: w.sender"), "--app", command))

    def test_a_step_can_wait_for_the_txn_that_succeeds(self):
        self.write("w.sh", r"""for version in 5 0; do
            printf 'version("k") = "%s"\n\nput k 1\n\n\n' $version | quoratectl txn; done""" + SLEEP)
        file = self.file("w: {recovery-check: false}", "at: 0s, delay-response: {method: Txn, succeeded: true}, for: 2s")
        self.assertRegex(self.quorate("run", file, "--app", "w=sh w.sh", "--verbose"),
                         r"(?s)0\.\d+ +w\.1 +FAILURE.* 2\.\d+ +w\.1 +SUCCESS")

    def test_a_sender_that_is_paused_or_cut_off_outlasts_its_lease(self):
        script = TAKE + """take; ctl lease keep-alive $id >/dev/null & sleep 1
            until holder=$(ctl get /lock --print-value-only); do sleep 1; done
            [ "$holder" = $id ] || [ -z "$1" ] || echo BAD"""
        for fault in "pause", "cut-off":
            self.finds(f"start-Txn-put-lock-{fault}", self.file(), script)

    def test_a_write_outlives_its_sender(self):
        script = TAKE + r"""until take; [ $won ]; do sleep 1; done
            ctl lease keep-alive $id >/dev/null &
            [ $1 ] || fence="value(\"/lock\") = \"$id\"\n"
            printf "$fence\nput /owner $id\n\n\n" | quoratectl --command-timeout=99s txn | grep -q SUCCESS || sleep 999
            while sleep 3; do [ "$(ctl get /lock --print-value-only)" != $id ] ||
                [ "$(ctl get /owner --print-value-only)" = $id ] || echo BAD; done"""
        self.finds("start-Txn-put-owner-outlives", self.file(f"w: {{{CHECKED}, instances: 2}}"), script)

    def test_a_lease_counts_from_the_request_of_its_last_renewal(self):
        script = TAKE + """take; sleep 1; asked=$(date +%s%N)
            quoratectl lease keep-alive --once $id; [ $1 ] && asked=$(date +%s%N)
            quoratectl lease keep-alive $id >/dev/null 2>&1 &
            while [ $(($(date +%s%N) - asked)) -lt 4500000000 ]; do sleep 0.25; done; echo trusted"""
        self.write("w.sh", script + SLEEP)
        file = self.file(f"w: {{{CHECKED}}}")
        self.names(file, "sh w.sh")
        late = {}
        for kind in "", "broken":
            said = self.run_case("start-LeaseKeepAlive-last-renewal", f"sh w.sh {kind}", "--verbose")
            late[kind] = float(re.search(r"([\d.]+) +w\.1 +trusted", said)[1]) > 1 + 5
        self.assertEqual(late, {"": False, "broken": True})

    def test_a_leader_that_wakes_and_yields_at_once_has_not_led(self):
        file = self.file("w: {instances: 2, leads: ^leading, yields: ^following, recovery-check: false}",
                         "at: 500ms, pause: w.1, for: 2s")
        command = "w=quoratectl put a 1; sleep $QUORATE_INSTANCE; echo leading; [ $QUORATE_INSTANCE = 2 ] || { sleep %s; echo following; }" + SLEEP
        self.quorate("run", file, "--app", command % 0)
        self.assertIn("led from 2.5", self.quorate("run", file, "--app", command % 2, "--blame=off", code=UNMET))

    def test_a_pause_does_not_excuse_a_second_leader_if_the_first_led_before_it(self):
        for first, paused in (2, "w.1"), (1, "[w.1, w.2]"), (2, "[w.1, w.2]"):
            file = self.file("w: {instances: 2, leads: ^leading, yields: ^following, recovery-check: false}",
                             f"at: 2900ms, pause: {paused}, for: 500ms")
            command = f"""w=quoratectl put a 1; [ $QUORATE_INSTANCE = {first} ] && echo leading ||
                {{ sleep 3; echo leading; sleep 0.5; echo following; }}"""
            self.assertIn("led from 3.4", self.quorate("run", file, "--app", command + SLEEP, code=UNMET))

    def test_a_leadership_returns_to_its_first_holder(self):
        script = TAKE + """while sleep 1; do take; [ $won ] || continue
            [ $1 ] && [ $before ] && echo BAD; before=yes
            while sleep 1; do ctl lease keep-alive --once $id >/dev/null || break; done; done"""
        self.write("w.sh", "sleep 0.$QUORATE_INSTANCE" + script)
        self.assertLessEqual({"w-1-returns", "w-2-returns"}, set(self.names(self.file(f"w: {{{CHECKED}, instances: 2}}"), "sh w.sh")))
        self.run_case("w-1-returns", "sh w.sh")
        self.run_case("w-1-returns", "sh w.sh broken", "--blame=off", code=UNMET)


class Members(Case):
    def test_a_call_meets_errors_of_the_cluster_while_the_steps_of_the_scenario_wait(self):
        file = self.file(f"w: {{{CHECKED}}}", "at: 2s, ctl: put b 1", "at: 3s, ctl: put b 2", members=3,
                         more="expect: [{at: end, keys: {b: 2}}]")
        script = 'echo up; until quoratectl --command-timeout=20s put a 1; do [ $1 ] && echo BAD; sleep 1; done'
        self.assertIn("space exceeded", self.finds("start-Put-a-no-space", file, script))
        self.finds("start-Put-a-no-leader", file, script)

    def test_a_lagging_member_serves_stale_reads(self):
        file = self.file(f"w: {{{CHECKED}}}", "at: 0s, every: 2s, times: 2, ctl: 'put n ${round}'",
                         "at: 20s, ctl: put n 3", members=3)
        self.write(file, self.read(file).replace("until: 5s", "until: 30s"))
        script = """echo up; while sleep 5; do
            n=$(quoratectl get n --print-value-only --consistency=$([ $1 ] && echo s || echo l)) || continue
            [ $n -lt ${seen:-0} ] && echo BAD; seen=$n; done"""
        self.finds("n3-lags", file, script)

    def test_an_instance_in_a_minority_reads_that_it_still_leads(self):
        script = TAKE + """until take; [ $won ]; do sleep 1; done; echo leading
            while sleep 1; do ctl lease keep-alive --once $id >/dev/null && continue
                [ $1 ] && [ "$(ctl get /lock --consistency=s --print-value-only)" = $id ] || break; done; echo following"""
        file = self.file("w: {instances: 2, leads: ^leading, yields: ^following, recovery-check: false}", members=3)
        self.write("w.sh", "sleep 0.$QUORATE_INSTANCE; export ETCDCTL_ENDPOINTS=10.0.0.$QUORATE_INSTANCE:2379" + script + SLEEP)
        self.names(file, "sh w.sh")
        self.run_case("w-1-with-n1-minority", "sh w.sh")
        self.assertIn("led at the same time", self.run_case("w-1-with-n1-minority", "sh w.sh broken", "--blame=off", code=UNMET))

    def test_a_slow_read_arrives_before_its_client_gives_up(self):
        self.write("w.sh", TAKE + "ctl lease grant 30; while sleep 3; do ctl get a; done")
        self.names(self.file(), "sh w.sh")
        self.assertRegex(self.read("quorate-calls/s.cases.yaml"), r"steady-Range-a-slow-request:\n.*delay: 1\.8s")

    def test_a_program_has_to_survive_the_replacement_of_any_of_its_endpoints(self):
        script = """[ $1 ] && export ETCDCTL_ENDPOINTS=${ETCDCTL_ENDPOINTS%%,*}
            while sleep 9; do quoratectl get a && echo served; done"""
        self.finds("n1-replaced", self.file("w: {finally: ^served}", members=3), script)
        for apps, more, command in (("w: {endpoints: n1}", "", "quoratectl get a"),
                                    ("w: {}", "localhost: true", "env -u ETCDCTL_ENDPOINTS quoratectl get a")):
            names = self.names(self.file(apps, more=more, members=3), f"while sleep 5; do {command}; done")
            self.assertEqual([name for name in names if "replaced" in name], ["n2-replaced", "n3-replaced"])

    def test_the_steps_of_the_scenario_neither_end_these_faults_nor_fail_by_them(self):
        file = self.file(f"w: {{{CHECKED}}}", "at: 0s, ctl: user add root --new-user-password=pw", "ctl: user grant-role root root",
                         "ctl: auth enable", "at: 13s, ctl: put a seen --user=root:pw", "at: 14s, heal: ",
                         "at: 14s, when: 'printed(w, \"seen\")', within: 9s", "ctl: get n2 --user=root:pw", members=3)
        self.write(file, self.read(file).replace("until: 5s", "until: 30s"))
        # It reads from n3, because a member that is picked at random may be the lagging one for the whole 9s.
        command = """echo up; sleep 1; until quoratectl --user=root:pw put b 1; do sleep 1; done
            while sleep 2; do ETCDCTL_ENDPOINTS=10.0.0.3:2379 quoratectl --user=root:pw get a; done"""
        self.assertEqual([name for name in self.names(file, command) if "replaced" in name], ["n1-replaced", "n3-replaced"])
        self.assertRegex(self.run_case("n1-lags", command), r"\n +7\d\.\d+ +step +heal table-lag")
        for name in "n1-replaced", "members-crash", "start-Put-b-no-space":
            self.run_case(name, command)

    def test_a_watch_breaks_again_at_its_next_event(self):
        self.write("w.sh", "sleep 0.5; quoratectl watch k" + SLEEP)
        self.names(self.file("w: {}", "every: 2s, ctl: put k 1"), "sh w.sh")
        self.assertEqual(self.run_case("start-Watch-k-break-twice", "sh w.sh").count("drops a WatchEvent"), 2)
        self.write("w.sh", """while sleep 0.5; do
            curl -sN $ETCDCTL_ENDPOINTS/v3/watch -d '{"create_request": {"key": "aw=="}}'; done""")
        file = self.file("w: {recovery-check: false}", "at: 1s, ctl: put k 1")
        said = self.quorate("campaign", file, "--each-call", "--rows", "start Watch", "--app", "w=sh w.sh")
        self.assertRegex(said, r"Watch k +ok +once +ok\n")


class Choice(Case):
    def rows(self, command, *options, code=0):
        table = self.table(self.file(), f"echo up; {command}{SLEEP}", "--shard", "1/999", *options, code=code)
        return [(call["method"], call["key"], len(call["similar"])) for call in table["calls"]
                if call["stage"] == "start" and not call["left_out"]]

    def test_declared_keys_and_writes_come_before_reads(self):
        self.write("w.sh", """for key in red green blue; do quoratectl get $key; done; quoratectl put late 1
            while sleep 1; do quoratectl watch --prefix /jobs/; done""")
        self.assertEqual(self.rows("sh w.sh", "--holds", "watch=/jobs/", "--max-calls", 3),
                         [("Range", "red", 0), ("Put", "late", 0), ("Watch", "/jobs/", 0)])

    def test_similar_calls_share_a_row_only_if_not_all_fit(self):
        command = "for key in many/g many/h many/i many/j few/g few/h; do quoratectl put /app/$key 1; done"
        self.assertEqual(len(self.rows(command)), 6)
        self.assertEqual(self.rows(command, "--max-calls", 4),
                         [("Put", "/app/many/g", 3), ("Put", "/app/few/g", 0), ("Put", "/app/few/h", 0)])
        self.assertEqual(self.rows(command, "--rows", "start many/i", "--rows", "few/h"),
                         [("Put", "/app/many/i", 0), ("Put", "/app/few/h", 0)])
        self.assertEqual(self.names(self.file(), f"echo up; {command}{SLEEP}", "--rows", "Members-Crash"),
                         ["no-faults", "outage", "members-crash"])
        self.assertEqual(self.rows(command, "--rows", "gone", code=UNDECIDED), [])

    def test_calls_that_share_a_row_keep_the_table_from_passing_until_that_is_accepted(self):
        command = "for a in g h i j k l; do for b in m n o p q r s; do quoratectl put /app/$a$b 1; done; done"
        self.assertEqual(self.rows(command, code=UNDECIDED), [("Put", "/app/gm", 41)])
        self.rows(command, "--max-calls", 40)

    def test_keys_in_any_script_have_rows_that_line_up(self):
        keys = ["/menu/café", "/menu/crème", "/菜单/茶", "/菜单/" + "咖啡" * 15]
        self.write("w.sh", f"""echo up; for key in {' '.join(keys)}; do until quoratectl put $key 1; do
            [ $key = /menu/crème ] && echo BAD; sleep 1; done; done""" + SLEEP)
        said = self.quorate("campaign", self.file(), "--each-call", "--rows", "Put", "--brief", "--app", "w=sh w.sh", code=UNMET)
        self.assertRegex(said, r"Put /menu/café +ok .*\n +Put /menu/crème +FAIL")
        self.assertIn('key: "/菜单/茶"', self.read("quorate-calls/s.cases.yaml"))
        grid = said[:said.index("slow:")].splitlines()
        width = lambda text: sum(1 + (unicodedata.east_asian_width(c) == "W") for c in text)
        self.assertLessEqual(max(map(width, grid)), 100)
        self.assertEqual(len({width(re.split("ok|FAIL", line)[0]) for line in grid[3:7]}), 1)

    def test_a_program_that_never_calls_etcd_needs_no_rows_but_keeps_its_checks(self):
        file = self.file(f"w: {{{CHECKED}}}, other: {{never: ^BAD}}")
        for line, code in ("fine", 0), ("BAD", UNMET):
            self.table(file, "echo up; quoratectl get a" + SLEEP, "--app", f"other=echo {line}{SLEEP}", code=code)
        self.table(self.file(), "echo up" + SLEEP, code=UNDECIDED)

    def test_a_case_that_hits_another_call_is_missed(self):
        # The pattern of the first key matches the second too, and the seed decides their order.
        self.write("w.sh", """echo up; keys='/j/17 /j/config'
            [ $(head -c 1 /dev/urandom | od -An -tu1) -lt 128 ] && keys='/j/config /j/17'
            for key in $keys; do quoratectl put $key 1; done""" + SLEEP)
        cases = self.cases(self.file(), "sh w.sh", "--seeds", "1..4", "--rows", "Put", code=UNDECIDED)
        self.assertIn("start-Put-j-lose-request", with_result(cases, "missed"))
        self.assertIn("hits a call of /j/config in place of its own", str(self.said))

    def test_each_case_ends_40_seconds_after_its_fault_unless_a_check_needs_more(self):
        def ends(more, *steps, keys="", before=""):
            file = self.file(f"w: {{recovery-check: false, {keys}}}", *steps, more=more)
            self.write(file, self.read(file).replace("until: 5s", "until: 100s"))
            table = self.table(file, f"{before}quoratectl put a 1{SLEEP}", "--shard", "1/999")
            cases = dict(re.findall(r"    start-Put-a-(\S+):\n.*until: (\d+)s", self.read("quorate-calls/s.cases.yaml")))
            return int(cases["lose-request"]), int(cases["late-request"]), "before `until`" in str(table["notes"])
        random, whole = "nemesis: {pause: {mean-every: 9s, for: 1s}, calm: 9s}", (100, 100, False)
        self.assertEqual(ends(random), (41, 76, True))
        self.assertEqual(ends(""), whole)
        self.assertEqual(ends(random, keys="never: ^BAD", before="echo up; "), whole)
        self.assertEqual(ends(random + "\nexpect: [{at: end, keys: {a: 1}}]"), whole)
        self.assertEqual(ends(random, "at: 95s, ctl: get a, expect: {contains: a}"), whole)
        self.assertEqual(ends(random, before=f"echo '{ASSERTION}' >$ANTITHESIS_SDK_LOCAL_OUTPUT; "), whole)


if __name__ == "__main__":
    unittest.main()

"""`quorate campaign --each-call` as a user runs it: each_call.py QUORATE [TEST]."""
import re
import unittest

import runs
from support.case import UNDECIDED, UNFINISHED, UNMET

# With the argument `broken`, it ignores that a registration has failed, unless that is its first one.
WORKER = """
while :; do
    id=$(etcdctl lease grant 5 | cut -d ' ' -f 2); [ -n "$id" ] || continue
    etcdctl put /workers/$id up --lease=$id || [ "$1$again" = brokenyes ] || continue
    etcdctl lease keep-alive $id >/dev/null; again=yes
done
"""
# It follows /k. With the argument `broken`, it never reads the key again.
FOLLOWER = """
revision() { etcdctl get /k -w fields | sed -n 's/^"Revision" : //p'; }
while :; do
    [ "$1" = broken ] && [ -n "$seen" ] || seen=$(revision)
    [ -n "$seen" ] && etcdctl watch /k --rev $((seen + 1))
    sleep 9
done
"""
GRANT = "id=$(etcdctl lease grant 60 | cut -d ' ' -f 2); "
SLEEP = "; sleep 9999"


class Case(runs.Case):
    def file(self, apps="w: {recovery-check: false}", *steps, more=""):
        return self.write_scenario(f"members: 1\nboot: quick\napps: {{{apps}}}\nuntil: 5s\n{more}", *steps)

    def table(self, file, command, *options, code=0):
        self.said = self.json("campaign", file, "--each-call", "--app", f"w={command}", *options, code=code)
        return self.said["call_tables"][0]

    def cases(self, *words, **options):
        """Returns the cases by their names."""
        table = self.table(*words, **options)
        return {case["case"]: case for cases in (table["other_cases"], *(call["cases"] for call in table["calls"]))
                for case in cases}

    def listed(self, file, command):
        """Returns the names of the cases with a lost request, without running them."""
        commands = self.stdout("campaign", file, "--each-call", "--list", "--app", f"w={command}")
        return re.findall(r"--case (\S+)-lose-request", commands)

    def run_case(self, name, command, *options, code=0):
        return self.quorate("run", "quorate-calls/s.cases.yaml", "--case", name, "--app", f"w={command}", *options,
                            code=code)


def with_result(cases, result):
    return [name for name, case in cases.items() if case["result"] == result]


class Findings(Case):
    def test_an_ignored_error_in_the_recovery_fails_alone_and_its_twin_passes(self):
        self.write("w.sh", WORKER)
        file = self.file("w: {holds: {leased: /workers/}}")
        cases = self.cases(file, "sh w.sh broken", "--rows", "Put", code=UNMET)
        name = "recovery-Put-workers-lose-request"
        self.assertEqual(with_result(cases, "failed"), [name, "recovery-Put-workers-no-space"])
        self.assertIn(cases[name]["trace_hash"], self.execute(["sh", "-c", cases[name]["replay"] + " --verbose --blame=off"], UNMET))
        self.run_case(name, "sleep 1.3; sh w.sh broken", code=UNMET)
        self.run_case(name, "sh w.sh")
        self.assertNotIn("no fault took", str(self.said))
        self.assertIn(f'href="#{name}"', self.read("quorate-calls/s.html"))
        for text in str(self.said), self.read("quorate-calls/s.html"):
            self.assertRegex(" ".join(text.split()), r"after an outage, the request `Put /workers/\S*` is lost; without this")

    def test_a_case_whose_call_does_not_come_is_undecided(self):
        file = self.file()
        self.assertEqual(self.listed(file, "etcdctl put a 1" + SLEEP), ["start-Put-a"])
        self.run_case("start-Put-a-lose-request", "etcdctl put b 1" + SLEEP, code=UNDECIDED)

    def test_a_key_that_a_fault_keeps_it_from_ever_holding_is_unmet(self):
        command = GRANT + "etcdctl put /w up --lease=$id; etcdctl lease keep-alive $id"
        self.listed(self.file(), command)
        self.assertIn("w.1 has never held `leased=/w`",
                      self.run_case("start-Put-w-lose-request", command, "--holds", "leased=/w", code=UNMET))
        self.run_case("no-faults", command, "--holds", "leased=/x", code=UNDECIDED)

    def test_the_output_names_one_case_for_a_failure_that_several_have(self):
        command = GRANT + "etcdctl put /w up --lease=$id; etcdctl lease keep-alive $id" + SLEEP
        said = self.quorate("campaign", self.file("w: {holds: {leased: /w}}"), "--each-call", "--app", f"w={command}",
                            "--rows", "start Put", code=UNMET)
        self.assertIn("\nNOT TESTED  a part of s\n", said)
        shown = re.search(r"\nNEW  unmet in s\.(\S+); also in ", said)[1]
        self.assertEqual(re.findall(r"--case (\S+)", said), [shown, "outage"])  # that one has lost what it held
        self.assertIn(" cause: ", said)
        self.assertRegex(self.read("quorate-calls/s.html"), f"shrink: .*--case {shown} ")
        self.assertIn("<title>s, with a fault at each call, failed: w.1 ", self.read("quorate-calls/s.html"))

    def test_only_the_start_is_supervised(self):
        file = self.file()
        self.listed(file, "etcdctl put a 1; sleep 5; etcdctl put b 1" + SLEEP)
        first = "start-Put-a-lose-request"
        self.assertIn("exits during its start", self.run_case(first, "etcdctl put a 1 || exit 1" + SLEEP))
        for ending in ("kill -SEGV $$", "exit 0", "{ sleep 12; exit 1; }"):
            self.run_case(first, f"etcdctl put a 1 || {ending}" + SLEEP, code=UNMET)
        self.run_case(first, "etcdctl put a 1; exit 1", code=UNMET)
        self.run_case("steady-Put-b-lose-request", "etcdctl put a 1; sleep 5; etcdctl put b 1 || exit 1" + SLEEP,
                      code=UNMET)


class Rows(Case):
    def test_ids_and_counters_do_not_make_calls_distinct(self):
        keys = "/j/1 /j/22 /j/694d8a1f /j/3f2b8c1e-aaaa-4bcd-beef-0123456789ab /j/10.0.0.7:80 /j/7/state /v1/j lock1"
        self.assertEqual(self.listed(self.file(), f"for k in {keys}; do etcdctl put $k 1; done" + SLEEP),
                         ["start-Put-j", "start-Put-j-state", "start-Put-v1-j", "start-Put-lock"])

    def test_a_txn_counts_by_its_first_write(self):
        self.write("w.sh", "for op in 'put l 1' 'del l' 'get l'; do "
                           "printf '\\n%s\\n\\n\\n' \"$op\" | etcdctl txn; done" + SLEEP)
        self.assertEqual(self.listed(self.file(), "sh w.sh"),
                         ["start-Txn-put-l", "start-Txn-delete-l", "start-Txn-get-l"])
        # Further transactions on that key, of other kinds, do not take the fault.
        self.write("w.sh", "txn() { printf '%b\\n%s\\n\\n\\n' \"$1\" \"$2\" | etcdctl txn >/dev/null 2>&1 || echo $2 failed; }; "
                           "txn '' 'put l 1'; txn '' 'get l'; txn 'mod(\"l\") > \"0\"\\n' 'del m'; txn '' 'del l'" + SLEEP)
        for fault in "request", "response":
            said = self.run_case(f"start-Txn-delete-l-lose-{fault}", "sh w.sh", "--verbose")
            self.assertEqual(re.findall(r"w\.1 +(\w+ \w).* failed", said), ["del l"])

    def test_an_outage_without_a_leader_cuts_off_all_instances(self):
        file = self.file("w: {instances: 2, leads: ^leading, yields: ^following, recovery-check: false}")
        command = "sleep 0.$QUORATE_INSTANCE; echo leading; etcdctl get a; echo following" + SLEEP
        self.listed(file, command)
        self.assertNotIn("hit no instance", self.run_case("outage", command))

    def test_an_outage_that_misses_with_another_seed_keeps_the_table_from_passing(self):
        file = self.file("w: {instances: 2, leads: ^leading, yields: ^following, recovery-check: false}",
                         "at: 4s, crash: w, for: 1s..11s")
        cases = self.cases(file, "[ $QUORATE_INSTANCE = 2 ] || echo leading; etcdctl get a" + SLEEP, "--seeds", "1..4",
                           code=UNDECIDED)
        self.assertEqual(cases["outage"]["result"], "missed")
        self.assertIn("the outage cuts off no instance", str(self.said))

    def test_instances_share_their_rows_except_for_renewals(self):
        self.write("w.sh", f"sleep 0.$QUORATE_INSTANCE; {GRANT}etcdctl lease keep-alive --once $id" + SLEEP)
        self.assertEqual(self.listed(self.file("w: {instances: 2, recovery-check: false}"), "sh w.sh"),
                         ["start-LeaseGrant", "start-w-1-LeaseKeepAlive", "start-w-2-LeaseKeepAlive"])

    def test_an_application_beside_the_service_needs_a_check_to_get_faults(self):
        file = self.file("service: {recovery-check: false}, w: {}, seen: {never: ^WRONG, recovery-check: false}")
        commands = self.stdout("campaign", file, "--each-call", "--list",
                               *(f"--app={name}=etcdctl get a{SLEEP}" for name in ("service", "w", "seen")))
        self.assertEqual(set(re.findall(r"--case start-(\w+)-Range", commands)), {"service", "seen"})

    def test_calls_beyond_the_limit_are_named_and_keep_the_table_from_passing(self):
        command = "for a in g h i j k l; do for b in m n o p q r s; do etcdctl get $a$b; done; done" + SLEEP
        table = self.table(self.file(), command, "--shard", "1/200", code=UNDECIDED)
        self.assertEqual([call["key"] for call in table["calls"] if call["left_out"]], ["lr", "ls"])
        said = self.quorate("campaign", self.file(), "--each-call", "--brief", "--max-calls", 41, "--shard", "1/200",
                            "--app", f"w={command}")
        self.assertRegex(said, r"left out +start: Range ls\n")

    def test_a_failure_without_faults_leaves_the_table_empty(self):
        table = self.table(self.file(), "etcdctl get a; exit 3", code=UNMET)
        self.assertEqual((table["calls"], table["other_cases"][0]["result"]), ([], "failed"))

    def test_mistakes_are_refused(self):
        self.assertIn("under `apps`", self.refusal("campaign", "leader-crash", "--each-call"))
        self.assertIn("only the simulator", self.refusal("campaign", "service", "--each-call", "--on", "etcd",
                                                         "--app", "service=true"))
        self.assertIn("--baseline", self.quorate("campaign", "service", "--each-call", "--baseline", "sim", code=128))


class Faults(Case):
    def test_a_broken_watch_misses_events_and_a_compaction_passes_it(self):
        self.write("w.sh", FOLLOWER)
        file = self.file("w: {holds: {watch: /k}}", "every: 4s, ctl: put /k 1")
        self.listed(file, "sh w.sh")
        self.assertIn("drops", self.run_case("start-Watch-k-break-watch", "sh w.sh broken"))
        self.run_case("start-Watch-k-compact-watch", "sh w.sh broken", code=UNMET)
        self.run_case("start-Watch-k-compact-watch", "sh w.sh")

    def test_an_idle_watch_gets_a_write_of_a_key_that_exists(self):
        self.write("w.sh", "sleep 1" + FOLLOWER)
        self.listed(self.file("w: {}", "at: 0s, ctl: put /k same"), "sh w.sh")
        self.assertRegex(self.run_case("start-Watch-k-break-watch", "sh w.sh", "--verbose"), r"w\.1 +same")

    def test_slow_is_within_the_lease_in_use_and_late_outlasts_the_longest(self):
        self.write("w.sh", """grant() { etcdctl lease grant $1 | cut -d ' ' -f 2; }
            hour=$(grant 3600); long=$(grant 60); short=$(grant 20); etcdctl lease revoke $(grant 9)
            etcdctl put long 1 --lease=$long; etcdctl get short
            printf '\\nput txn 1 --lease=%s\\n\\n\\n' $long | etcdctl txn
            etcdctl lease keep-alive --once $long; etcdctl get long
            etcdctl put short 1 --lease=$short""" + SLEEP)
        self.listed(self.file(), "sh w.sh")
        cases = self.read("quorate-calls/s.cases.yaml")
        for name, seconds in {"Put-long-slow-request": 60, "Range-short-slow-response": 20,
                              "Txn-put-txn-slow-request": 60, "LeaseKeepAlive-slow-request": 60,
                              "Range-long-slow-response": 60, "Put-short-slow-request": 20,
                              "Put-short-slow-response": 20, "Put-short-late-request": 65}.items():
            delay = re.search(rf"(?s)    start-{name}:.*?delay: (?:(\d+)m)?([\d.]+)s", cases)
            self.assertAlmostEqual(60 * int(delay[1] or 0) + float(delay[2]), seconds - 0.5, delta=0.5, msg=name)

    def test_later_expectations_move_behind_the_faults(self):
        more = ("nemesis: {pause: {mean-every: 1s, for: 1s}, calm: 3s}\n"
                "expect: [{during: 3s .. end, calls-failed: 0}]")
        self.listed(self.file(more=more), "while :; do etcdctl get a; sleep 1; done")
        self.run_case("recovery-Range-a-late-response", "while :; do etcdctl get a; sleep 1; done")

    def test_the_recovery_of_an_election_has_a_takeover(self):
        self.example("leader")
        file = self.file("w: {instances: 2, leads: ^leading, yields: ^following}",
                         more="expect: [{at: end, most-leaders: 1}]")
        names = self.listed(file, "python3 corrected.py")
        self.assertLessEqual({"steady-leader-LeaseKeepAlive", "takeover-followers-Txn-put-leader"}, set(names))
        self.run_case("steady-leader-LeaseKeepAlive-late-response", "python3 corrected.py")


class Outputs(Case):
    def test_a_suite_restarts_the_program_and_reports_the_table(self):
        self.write("quorate.yaml", f"tests: {{t: {{scenarios: [{self.file()}], each-call: true, "
                                   f"app: {{w: 'etcdctl put a 1 || exit 1{SLEEP}'}}}}}}")
        said = self.quorate("test", "--verbose")
        self.assertRegex(said, r"start +Put a +ok\* +ok +ok\* +ok\* +ok +ok\*\n")
        self.assertIn("*: the program exited", " ".join(said.split()))
        pages = self.dir.glob("quorate-results/**/*.html")
        self.assertTrue(any("Calls and faults" in page.read_text() for page in pages))

    def test_cases_that_time_has_left_out_keep_the_table_from_passing(self):
        self.env["QUORATE_TEST_RUN_TIME"] = "1s"
        cases = self.cases(self.file(), "etcdctl put a 1" + SLEEP, "--time", "3s", "--jobs", 1, code=UNFINISHED)
        self.assertIn("start-Put-a-late-response", with_result(cases, "not run"))

    def test_a_cell_has_the_worst_result_of_its_seeds(self):
        command = "etcdctl put $(head -c 999 /dev/urandom | tr -dc g-z | cut -c 1-6) 1" + SLEEP
        table = self.table(self.file(), command, "--seeds", "1..2", code=UNDECIDED)
        self.assertEqual({(case["result"], case["runs"]) for case in table["calls"][0]["cases"]}, {("missed", 2)})

    def test_shrink_keeps_the_fault_at_its_call(self):
        self.write("w.sh", "etcdctl put /w/1 up || echo LOST" + SLEEP)
        self.listed(self.file("w: {never: ^LOST, recovery-check: false}"), "sh w.sh")
        self.quorate("shrink", "quorate-calls/s.cases.yaml", "--case", "start-Put-w-lose-request", "--app", "w=sh w.sh",
                     "-o", "small.yaml", "--seeds", 2)
        self.assertRegex(self.read("small.yaml"), r"lose-request: \{.*method: Put")


if __name__ == "__main__":
    unittest.main()

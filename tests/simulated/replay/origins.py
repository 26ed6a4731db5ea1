"""The interval and the culprit of failures, and the calls of applications in a replay: origins.py QUORATE [TEST]."""
import json
import os
import pathlib
import re
import sqlite3
import sys
import unittest

import replay_case
from replay_case import ETCD

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import QUORATE

os.environ["PATH"] = f"{QUORATE.parent}:{os.environ['PATH']}"

THREE = "members: [n1, n2, n3]\nleader: n1"
LEADERS = f"{THREE}\napps: {{w: {{instances: 2, leads: ^leading, yields: ^following}}}}\nuntil: 20s\n" \
          "expect: [{at: end, most-leaders: {w: 1}}]"
OVERLAP = 'w=if [ "$QUORATE_INSTANCE" = 1 ]; then echo leading; else sleep 1; echo leading; sleep 1; echo following; fi; sleep 99'

# A store whose first member has all data. BUG chooses its defect.
DRIVER = """#!/usr/bin/python3 -S
import json, os, socket, sys
E = os.environ
PEERS = E.get("QUORATE_PEERS", "").split(",")
DONE, seen = E.get("QUORATE_DIR", "") + "/done", {}
def ask(host, request):
    with socket.create_connection((host, 7000), timeout=1) as s:
        s.sendall(json.dumps(request).encode() + b"\\n")
        return json.loads(s.makefile().readline())
def handle(r):
    if r["op"] == "status":
        return {"role": "leader" if E["QUORATE_HOST"] == PEERS[0] else "follower", "voters": PEERS}
    if r["op"] == "get":
        return {"value": data.get(r["key"])}
    data[r["key"]] = r["value"]
    return {}
def misbehave(r):
    # The driver of the second member makes the mistake BUG once, after it has had three puts.
    if sys.argv[2] != PEERS[1] or not r.get("key", "").startswith("load-") or os.path.exists(DONE):
        return None
    puts = seen.setdefault(r["key"], [])
    if r["op"] == "put":
        puts.append(r)
    if len(puts) < 3:
        return None
    response = None
    if E["BUG"] == "stale" and r["op"] == "get":
        response = {"result": "ok", "value": puts[0]["value"]}
    elif E["BUG"] == "repeated" and r["op"] == "get":
        ask(PEERS[0], puts[0])
        response = {"result": "unknown"}
    elif E["BUG"] == "dropped" and r["op"] == "put":
        response = {"result": "ok"}
    if response:
        open(DONE, "w").close()
    return response
def client(r):
    try:
        if E.get("BUG") and (response := misbehave(r)):
            return response
        response = ask(sys.argv[2] if r["op"] == "status" else PEERS[0], r)
    except (OSError, ValueError):
        return {"result": "unknown"}
    if E.get("BUG") == "failed" and r["op"] == "put" and r["key"].startswith("load-"):
        return {"result": "failed", "error": "mistaken timeout"}
    return response
if sys.argv[1] == "describe":
    print(json.dumps({"protocol": 1, "name": "toy", "operations": ["put", "get", "status"], "recovery_seconds": 20}))
elif sys.argv[1] == "serve":
    data, listener = {}, socket.create_server(("", 7000))
    while True:
        with listener.accept()[0] as c:
            if line := c.makefile().readline():
                c.sendall(json.dumps({"result": "ok", **handle(json.loads(line))}).encode() + b"\\n")
else:
    for line in sys.stdin:
        print(json.dumps(client(json.loads(line))), flush=True)
"""


class Case(replay_case.Case):
    def assert_origin(self, words, code, culprit, begins, ends):
        """Checks the origin in the JSON and in the results file, and returns the page. Times are ranges of seconds."""
        origin = json.loads(self.quorate("run", *words, "--json", "--db", "json.db", code=code))["origin"]
        self.assertEqual(origin["culprit"], culprit, origin)
        self.why = origin["why"]
        self.assertTrue(begins[0] <= origin["from_ns"] / 1e9 <= begins[1], origin)
        self.assertTrue(ends[0] <= origin["to_ns"] / 1e9 <= ends[1], origin)
        page = self.quorate("run", *words, "--verbose", "--db", "page.db", code=code)
        self.assertIn("\nwhen: ", page)
        with sqlite3.connect(self.dir / "page.db") as db:
            stored = db.execute("SELECT from_ns, to_ns, who FROM evidence WHERE kind = 'failure'").fetchone()
            self.assertEqual(stored, (origin["from_ns"], origin["to_ns"], culprit or ""))
            self.assertIn(stored, db.execute("SELECT from_ns, to_ns, culprit FROM origin").fetchall())
        return page

    def stop_of(self, page, label):
        return float(re.search(rf"\n{label}: .*--until ([\d.]+)s", page)[1])


class Expectations(Case):
    def test_two_leaders_are_shown_at_their_overlap(self):
        words = self.scenario(LEADERS, "at: 15s, partition: {isolate: n3}"), "--app", OVERLAP
        page = self.assert_origin(words, 7, None, (1, 1.1), (2, 2.1))
        self.assertTrue(1 < self.stop_of(page, "ask") < 2)
        self.assertRegex(page, r"\ndebug: .* --debug w\.[12]")
        self.assertNotIn("n3", page[page.index("\nwhen:"):])
        self.quorate("report", "--db", "page.db", "-o", "report")
        self.assertRegex(self.read("report/index.html"), r'<td class="n">1\.0\d+</td><td class="n">2\.0\d+</td><td><code>expect/')

    def test_a_fault_of_one_leader_does_not_make_it_the_culprit(self):
        words = self.scenario(LEADERS, "at: 500ms, partition: {isolate: w.1}"), "--app", OVERLAP
        self.assert_origin(words, 7, None, (1, 1.1), (2, 2.1))

    def test_the_instance_that_deleted_the_key_of_the_leader_is_blamed(self):
        app = """w=case $QUORATE_INSTANCE in 1) quoratectl put owner 1; echo leading;; 2) sleep 2; echo leading;;
                 3) sleep 1; quoratectl del owner;; esac; sleep 99"""
        file = self.scenario(LEADERS.replace("instances: 2", "instances: 3").replace("20s", "4s"))
        page = self.assert_origin([file, "--app", app], 7, "w.3", (1, 1.1), (3, 3.1))
        self.assertRegex(page, r'w\.3 to n\d: DeleteRange {key: "owner"}')
        self.assertIn("(only the beginning: several instances led until 4.000s)", page)

    def test_an_instance_that_reports_the_write_of_another_is_not_blamed(self):
        app = 'w=if [ $QUORATE_INSTANCE = 1 ]; then quoratectl put a bad; else sleep 1; quoratectl get a; fi; sleep 99'
        file = self.scenario(f"{THREE}\napps: {{w: {{instances: 2, never: ^bad}}}}\nuntil: 3s")
        page = self.assert_origin([file, "--app", app], 7, None, (0, 0.1), (1, 1.1))
        self.assertIn('"culprit":null', self.quorate("campaign", file, "--seeds=1", "--json", "--app", app, code=7))
        self.assertRegex(page, r'w\.1 to n\d: Put {key: "a", value: "bad"}')

    def test_an_outage_has_its_own_interval_and_no_culprit(self):
        head = f"{THREE}\nprobe: {{put: 100ms}}\nuntil: 30s\nexpect: [{{at: end, longest-write-outage: '< 3s'}}]"
        file = self.scenario(head, "at: 5s, pause: all, for: 4s", "at: 20s, pause: all, for: 500ms")
        self.assert_origin([file], 7, None, (4.9, 5.2), (9, 12))

    def test_a_step_does_not_accuse_the_member_that_responded(self):
        file = self.scenario(f"{THREE}\nuntil: 9s", "at: 2s, ctl: get a, via: n2, expect: {contains: b}")
        self.assert_origin([file], 7, None, (2, 2), (2, 2.1))

    def test_a_step_without_a_quorum_has_no_culprit(self):
        file = self.scenario(THREE, "at: 1s, crash: [n1, n3]", "at: 2s, ctl: put a b, via: n2, expect: ok")
        self.assert_origin([file], 7, None, (2, 2), (3, 10))

    def test_a_forbidden_line_has_the_time_at_which_it_was_printed(self):
        file = self.scenario(f"{THREE}\napps: {{w: {{instances: 2, never: ^bad}}}}\nuntil: 9s")
        app = 'w=sleep 1; [ "$QUORATE_INSTANCE" = 1 ] || echo bad; sleep 99'
        self.assert_origin([file, "--app", app], 7, None, (1, 1.015), (1, 1.015))

    def test_a_step_that_never_waited_is_not_called_never_true(self):
        steps = "when: 'printed(w, \"^one\")', each: true, pause: n1, for: 100ms", \
                "when: 'printed(w, \"^two\")', each: true, crash: n2, for: 100ms"
        head, app = f"{THREE}\napps: {{w: {{}}}}\nprobe: {{put: 1s}}\nuntil: 3s", "w=while :; do echo two; sleep 1; done"
        said = self.quorate("run", self.scenario(head, *steps), "--verbose", "--app", app, code=6)
        self.assertEqual(said.count("never true"), 1)
        self.assertIn("line 10: the step never began to wait", said)
        file = self.scenario(f"{THREE}\nprobe: {{put: 1s}}\nuntil: 3s", "at: 1s, pause: n3, for: 10ms",
                             "when: leader == n2, each: true, crash: n2, for: 100ms")
        said = self.quorate("run", file, "--verbose", code=6)
        self.assertIn("was not true after it began to wait at 1.000s", said)


class Stores(Case):
    def words(self, head, *steps):
        (self.dir / "driver").write_text(DRIVER)
        (self.dir / "driver").chmod(0o755)
        return self.scenario(f"members: [n1, n2, n3]\n{head}", *steps), "--on", "sim:store=./driver"

    def test_a_put_that_the_driver_called_failed_is_named(self):
        words = self.words("load: {clients: 2, mix: {put: 1, get: 1}, rate: 10/s, keys: {count: 1}}\nuntil: 2s")
        page = self.assert_origin([*words, "--env", "BUG=failed"], 1, "n1", (0, 1), (0, 1.5))
        self.assertIn('the driver reported "failed: mistaken timeout"', page)

    def assert_second_member(self, bug, words, culprit="n2"):
        head = "load: {clients: 1, mix: {put: 1, get: 6}, rate: 40/s, keys: {count: 1}}\nuntil: 4s"
        self.assert_origin([*self.words(head), "--env", f"BUG={bug}"], 1, culprit, (0.1, 4), (0.1, 4))
        self.assertIn(words, self.why)

    def test_the_member_that_returned_an_old_value_is_blamed(self):
        self.assert_second_member("stale", "n2 returned a value that had been replaced")

    def test_the_reader_of_an_old_put_that_came_back_is_not_blamed(self):
        self.assert_second_member("repeated", "had replaced came back", culprit=None)

    def test_the_member_that_acknowledged_a_put_without_effect_is_blamed_instead_of_the_reader(self):
        self.assert_second_member("dropped", "n2 acknowledged a write that was never read")

    def test_a_put_that_was_passed_on_is_blamed_on_the_member_that_got_it_last(self):
        words = self.words("load: {endpoints: [n3], mix: {put: 1, get: 1}, rate: 10/s, keys: {count: 1}}\nuntil: 2s")
        page = self.assert_origin([*words, "--env", "BUG=failed"], 1, "n1", (0, 1), (0, 1.5))
        self.assertIn("to n3, forwarded to n1: Put", page)

    def test_a_lost_write_is_dated_until_the_crash_of_its_leader(self):
        words = self.words("load: {mix: {put: 1}, rate: 5/s, keys: {count: 100000}}\nuntil: 8s", "at: 2s, crash: n1, for: 200ms")
        self.assert_origin(words, 1, "n1", (0, 2), (2, 2))


class Etcd(Case):
    def test_the_member_that_refused_a_transaction_is_blamed_for_the_divergence(self):
        txn = "{Txn: {success: [{request_put: {key: b}}, {request_range: {key: a, revision: 2}}]}}"
        file = self.scenario(f"{THREE}\nuntil: 4s", "at: 0s, calls: [{Put: {key: a}, times: 3}, {Compact: {revision: 4}}]",
                             f"at: 1s, via: n3, calls: [{txn}]", "at: 3s, via: n1, calls: [{Put: {key: c}}]",
                             "at: 3100ms, via: n3, calls: [{Put: {key: d}}]")
        page = self.assert_origin([file, *ETCD], 1, "n3", (1, 1.01), (1, 1.1))
        self.assertRegex(page, r"\ndebug: .*--until 1\.00\ds --debug n3")


class CallsOfApplications(Case):
    def test_they_are_listed_and_filtered(self):
        post = "import http.client, os; c = http.client.HTTPConnection(os.environ['ETCDCTL_ENDPOINTS'].split(',')[0][7:])\n" \
               "for body in '{\"key\": \"d2Vi\"}', '{}':\n" \
               "    c.request('POST', '/v3/kv/range', body); c.getresponse().read()"
        (self.dir / "post.py").write_text(post)
        app = "--app", "w=quoratectl put job 1; quoratectl user add u:secret; python3 post.py; quoratectl lock m true; sleep 99"
        self.quorate("run", self.scenario(f"{THREE}\napps: {{w: {{}}}}\nprobe: {{put: 1s}}\nuntil: 3s"), "--db", "r.db", *app)
        replay = "replay", "--db", "r.db", *app
        put, = json.loads(self.stdout(*replay, "--key", "job", "--method", "Put", "--json"))["calls"]
        self.assertEqual((put["client"], put["method"], put["end"]), ("w.1", "Put", "ok"))
        self.assertIn('Put {key: "job", value: "1"}', self.quorate(*replay, "--call", str(put["call"])))
        self.assertRegex(self.quorate(*replay, "--method", "Range", "--only", "w.1"),
                         r'(?s)Range {key: "web"}\n.*-> revision .*Range {}\n.*-> [a-z ]+: etcdserver: key is not provided\n')
        everything = self.quorate(*replay, "--calls")
        self.assertRegex(everything, r"(?s)probe-put to .*w\.1 to n\d: LeaseGrant.*probe-put to ")
        self.assertNotIn("secret", everything)
        with sqlite3.connect(self.dir / "r.db") as db:
            self.assertEqual(db.execute("SELECT client FROM call WHERE n = ?", [put["call"]]).fetchall(), [("w.1",)])


if __name__ == "__main__":
    unittest.main()

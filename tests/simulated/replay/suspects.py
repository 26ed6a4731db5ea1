"""Which instance a failure page blames for wrong data, and for which calls: suspects.py QUORATE [TEST]."""
import json
import re
import unittest

import replay_case

# Each instance runs the function that is named after it. Time passes only in sleep and in calls.
CLIENT = """
import base64, http.client, json, os, sys
from time import sleep
HOSTS = sorted(url[7:] for url in os.environ["ETCDCTL_ENDPOINTS"].split(","))
def enc(text): return base64.b64encode(text.encode()).decode()
def post(path, via, request):
    connection = http.client.HTTPConnection(HOSTS[via], timeout=0.5)
    connection.request("POST", f"/v3/{path}", json.dumps(request))
    return connection.getresponse()
def call(path, via=0, **request):
    try:
        return json.load(post(path, via, request))
    except OSError:
        return None
def put(key, value="x", **more): return call("kv/put", key=enc(key), value=enc(value), **more)
def get(key, **more): return call("kv/range", key=enc(key), **more)
def delete(key): return call("kv/deleterange", key=enc(key))
def grant(ttl): return call("lease/grant", TTL=ttl)["ID"]
def create(*keys):
    return call("kv/txn", compare=[{"key": enc(keys[0]), "target": "CREATE", "create_revision": 0}],
                success=[{"request_put": {"key": enc(key)}} for key in keys])
ITEMS = {"key": enc("i/"), "range_end": enc("i0")}
def items(): return call("kv/range", **ITEMS)
def watch(responses, **more):
    with post("watch", 0, {"create_request": {**ITEMS, **more}}) as stream:
        for _ in range(1 + responses):
            stream.readline()
def one(): pass
def two(): pass
def three(): pass
%s
(one, two, three)[int(os.environ["QUORATE_INSTANCE"]) - 1]()
sleep(99)
"""
SLOW_RESPONSES = "at: 900ms, link: n1 -> w.1, delay: 2s, for: 300ms"


class Case(replay_case.Case):
    def page(self, code, *steps, checks="never: ^bad", rest=""):
        (self.dir / "w.py").write_text(CLIENT % re.sub(r"(?m)^ +def", "def", code))
        head = f"members: [n1, n2, n3]\nleader: n1\napps: {{w: {{instances: 3, {checks}}}}}\nuntil: 7s\n{rest}"
        self.words = "run", self.scenario(head, *steps), "--app", "w=python3 -B w.py"
        page = self.quorate(*self.words, "--db", "r.db", code=7)
        return re.sub(r"\s+", " ", page)

    def assert_blames(self, page, culprit, words, moment):
        """The interval has to begin or end within the half second after `moment`."""
        self.assertRegex(page, rf"culprit: {culprit} \(probably\), which .*{words}")
        self.assertRegex(page, rf"debug: .* --debug {culprit}")
        times = re.search(r"when: (?:at|from ([\d.]+)s to) ([\d.]+)s", page).groups()
        self.assertTrue(any(moment <= float(time) <= moment + 0.5 for time in times if time), times)


class Writes(Case):
    def test_a_lost_update_is_blamed_on_the_instance_that_overwrote(self):
        page = self.page("""
            def one(): get("a"); sleep(2); put("a", "1")
            def two(): sleep(1); put("a", "2"); sleep(3); get("a"); print("bad")""")
        self.assert_blames(page, "w.1", """replaced w.2's write of "a" .* without having seen it""", 2)
        self.assertRegex(page, r'risky calls.* w\.1 to n1: Range {key: "a"}.* w\.2 to n1: Put .* w\.1 to n1: Put')
        self.assertEqual(json.loads(self.quorate(*self.words, "--json", code=7))["origin"]["culprit"], "w.1")
        self.quorate("report", "--db", "r.db", "-o", "report")
        self.assertRegex((self.dir / "report/index.html").read_text(),
                         r"(?s)<h2>Analysis</h2>.*risky calls.*Close-up of w\.1.*Put key=&quot;a&quot;.*decisive moment</td>")

    def test_a_write_after_a_fresh_read_is_no_suspect(self):
        page = self.page("""
            def one(): get("a"); sleep(2); get("a"); put("a", "1")
            def two(): sleep(1); put("a", "2"); sleep(3); get("a"); print("bad")""")
        self.assertIn("culprit: no single instance", page)
        self.assertNotIn("risky calls", page)

    def test_a_mistake_on_the_reported_key_wins_over_a_later_one_elsewhere(self):
        page = self.page("""
            def one(): get("a"); sleep(2); put("a", "1")
            def two(): sleep(1); put("a", "2"); put("b", "2"); [get("a") for _ in range(6)]; sleep(3); get("a"); print("bad")
            def three(): get("b"); sleep(3); put("b", "3")""")
        self.assert_blames(page, "w.1", "replaced", 2)
        self.assertRegex(page, r"""risky calls.*w\.3 at 3\.\d+s replaced w\.2's write of "b\"""")

    def test_a_write_after_the_lease_has_expired_is_blamed(self):
        page = self.page("""
            def one(): put("lock", lease=grant(2)); sleep(5); put("data", "1")
            def two(): sleep(4); put("lock", lease=grant(9)); put("data", "2"); sleep(2); get("data"); print("bad")""")
        self.assert_blames(page, "w.1", """although its lease for "lock" had expired .* w.2 had taken it""", 5)

    def test_an_instance_that_takes_a_held_key_is_blamed_for_two_leaders(self):
        page = self.page("""
            def one(): put("lock", lease=grant(9)); print("leading")
            def two(): sleep(2); put("lock", lease=grant(9)); print("leading")""",
                         checks="leads: ^leading", rest="expect: [{at: end, most-leaders: {w: 1}}]")
        self.assert_blames(page, "w.2", """overwrote "lock" .* while w.1 held it""", 2)

    def test_a_failed_compare_that_is_reported_as_a_success_is_blamed(self):
        page = self.page("""
            def one(): create("seat"); print("booked 1")
            def two(): sleep(1); create("seat"); print("booked 2"); sleep(2); get("seat"); print("bad")""")
        self.assert_blames(page, "w.2", """compare failed, and then printed "booked 2\"""", 1)

    def test_the_repetition_of_a_write_that_took_effect_is_blamed(self):
        page = self.page("""
            def one(): sleep(1); put("i/1", "job") or put("i/2", "job")
            def two(): sleep(4); items(); print("bad")""", SLOW_RESPONSES)
        self.assert_blames(page, "w.1", 'which took effect as revision 2; .* same value again as "i/2"', 1.5)

    def test_a_crash_between_two_writes_that_belong_together_is_blamed(self):
        page = self.page("""
            def one(): [(put(f"i/{n}"), print("half", n), sleep(0.1), put(f"data/{n}"), sleep(0.4)) for n in range(9)]
            def two(): sleep(4); items(); print("bad")""", """when: 'printed(w, "^half 4")', crash: w.1""")
        self.assert_blames(page, "w.1", 'wrote "i/4" .* first of two separate writes.* went down at', 2)

    def test_a_deletion_after_the_failure_of_the_write_that_belongs_before_it_is_blamed(self):
        page = self.page("""
            def one(): [(create(f"done/j{n}") if n else put("done/j4"), n and delete(f"todo/j{n}"), sleep(0.3)) for n in range(9)]
            def two(): [put(f"todo/j{n}") for n in range(9)]; sleep(4); print("bad job j4")""")
        self.assert_blames(page, "w.1", 'went on to delete "todo/j4" .* write of "done/j4", which usually comes first', 1.2)

    def test_a_write_that_changes_an_otherwise_constant_sum_is_blamed(self):
        page = self.page("""
            def move(a, b): call("kv/txn", success=[{"request_put": {"key": enc(k), "value": enc(str(v))}} for k, v in (("i/1", a), ("i/2", b))])
            def one(): [(move(n, 50 - n + 3 * (n >= 4)), sleep(0.3)) for n in range(9)]
            def two(): sleep(4); items(); print("bad")""")
        self.assert_blames(page, "w.1", "changed the sum of the numbers in its values by 3; 7 other", 1.2)

    def test_the_second_write_of_a_key_that_the_message_names_is_blamed(self):
        page = self.page("""
            def one(): [(put(f"i/{n}"), sleep(0.2)) for n in (*range(12), 3, 7)]
            def two(): sleep(4); items(); print("bad: i/7")""")
        self.assert_blames(page, "w.1", 'wrote "i/7" .* other such writes created a new key', 2.6)


class Reads(Case):
    def test_a_stale_serializable_read_is_blamed(self):
        page = self.page("""
            def one(): sleep(1); put("a"); get("a", via=2, serializable=True); sleep(1); print("bad")""",
                         "at: 500ms, link: n1 -> n3, delay: 700ms, for: 2s")
        self.assert_blames(page, "w.1", "got the old revision 1 from n3", 1)

    def test_two_reads_around_a_transaction_are_blamed(self):
        page = self.page("""
            def one(): get("a"); sleep(2); get("b"); print("bad")
            def two(): sleep(1); create("a", "b")""")
        self.assert_blames(page, "w.1", 'read "a" at revision 1 and "b" at revision 2', 2)


class Watches(Case):
    WRITER = """
            def two(): sleep(0.2); put("i/1"); sleep(1); put("i/2")"""

    def test_a_watch_that_skips_revisions_is_blamed(self):
        page = self.page("""
            def one(): watch(1); sleep(2); watch(0); sleep(0.2); print("bad")""" + self.WRITER)
        self.assert_blames(page, "w.1", """without a start revision.* missed w.2's write of "i/2\"""", 2.2)

    def test_a_watch_that_resumes_at_the_next_revision_is_no_suspect(self):
        page = self.page("""
            def one(): watch(1); sleep(2); watch(1, start_revision=3); sleep(0.2); print("bad")""" + self.WRITER)
        self.assertNotIn("risky calls", page)

    def test_a_watch_that_repeats_an_event_is_blamed(self):
        page = self.page("""
            def one(): watch(1); sleep(2); watch(1, start_revision=2); sleep(0.2); print("bad")""" + self.WRITER)
        self.assert_blames(page, "w.1", """got "i/1" of revision 2 a second time""", 2.2)

    def test_a_watch_that_is_not_opened_again_is_blamed(self):
        page = self.page("""
            def one(): watch(1); sleep(3); print("bad")""" + self.WRITER)
        self.assert_blames(page, "w.1", """never got w.2's write of "i/2".* no other took its place""", 0.2)

    def test_a_deletion_that_a_new_read_hides_is_blamed(self):
        page = self.page("""
            def one(): watch(1); sleep(2); items(); watch(0, start_revision=4); sleep(0.2); print("bad")
            def two(): sleep(0.2); put("i/1"); sleep(1); delete("i/1")""")
        self.assert_blames(page, "w.1", "got no event for w.2's deletion", 2.2)


if __name__ == "__main__":
    unittest.main()

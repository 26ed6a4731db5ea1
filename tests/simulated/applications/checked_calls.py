"""The model checks the responses that applications get: checked_calls.py QUORATE [TEST]."""
import gzip
import json
import sqlite3
import unittest

import runs
from support.case import UNDECIDED, UNMET, UNSAFE

CORRECT = "all responses to applications were right"
PUT_WITH_GZIP = gzip.compress(b"\x0a\x01a\x12\x01v", mtime=0)
# $1, $2 and $3 are the members' URLs.
MEMBERS = 'set -- $(echo "$ETCDCTL_ENDPOINTS" | tr , " "); unset ETCDCTL_ENDPOINTS\n'

# The second member's read index is late, so that it reaches the deposed leader n1 during its next read.
STALE_READ = ("at: 500ms, link: n1 -> n2, hang: true, for: 900ms",
              "at: 750ms, link: n2 -> n1, delay: 3800ms, for: 5s",
              "at: 1600ms, pause: n1, for: 2850ms",
              "at: 1600ms, link: n1 <-> n3, hang: true, for: 5s",
              "at: 1600ms, link: n1 -> n2, hang: true, for: 5s")
READER = MEMBERS + """etcdctl --endpoints $1 put a old
(sleep 0.5; etcdctl --endpoints $2 get a >/dev/null 2>&1) &
(sleep 3.7; etcdctl --endpoints $3 put a new) &
sleep 4.4
got=$(etcdctl --endpoints $1 get a --print-value-only)
wait
"""


class Case(runs.Case):
    def play(self, script, *steps, keys="members: 3\nuntil: 5s", on="sim:etcd", options=(), code=0):
        """Runs the script as the command after `--`, and returns the output in one line."""
        self.write("t.sh", script)
        file = self.write_scenario(keys, *steps)
        return " ".join(self.quorate("run", file, "--on", on, *options, "--", "bash", "t.sh", code=code).split())


class Blame(Case):
    def read(self, ending="", more="", **how):
        return self.play(READER + ending, *STALE_READ, keys=f"members: 3\nleader: n1\nuntil: 10s\n{more}", **how)

    def test_a_stale_read_fails_the_run_although_the_application_passes(self):
        said = self.read(code=UNSAFE)
        self.assertIn("rule linearizability/stale-read:", said)
        self.assertRegex(said, r'app to n1: Range \{key: "a"\}.*"old".*<- wrong')
        self.assertNotIn(CORRECT, said)

    def test_a_scenario_that_tests_the_program_accepts_a_known_bug_that_it_survives(self):
        said = self.read(more="known-stalls: warn")
        self.assertIn("accepted stale-read, by `known-stalls: warn`", said)
        self.assertNotIn(CORRECT, said)

    def test_a_known_bug_leads_if_the_program_fails_after_it(self):
        said = self.read("[ $got = new ]", "known-stalls: warn", code=UNSAFE)
        self.assertRegex(said, "FAIL linearizability: stale-read .* FAIL after a wrong response of the cluster, ")
        self.assertIn("cause: of the first failure: stale-read", said)

    def test_an_accepted_wrong_response_is_still_the_cause(self):
        said = self.read("[ $got = new ]", options=("--known", "stale-read"), code=UNMET)
        self.assertRegex(said, r"n1 had broken linearizability/stale-read by [\d.]+s, in a Range of app")
        self.assertIn("advice: Upgrade to etcd", said)

    def test_a_later_wrong_response_is_not_the_cause(self):
        self.write("w.sh", f"echo leading; {READER}sleep 99")
        file = self.scenario("w: {leads: leading}", *STALE_READ, members=3,
                             more="leader: n1\nuntil: 10s\nexpect: [{during: 0s..1s, most-leaders: 0}]")
        said = self.quorate("run", file, "--on", "sim:etcd", "--app", "w=bash w.sh", code=UNSAFE)
        self.assertRegex(said, r"FAIL +t\.yaml:\d+: most-leaders")

    def test_a_known_bug_that_follows_the_failure_of_the_program_does_not_lead(self):
        self.write("w.sh", f"(sleep 4.2; echo bad) & {READER}sleep 99")
        file = self.scenario("w: {never: bad}", *STALE_READ, members=3, more="leader: n1\nuntil: 10s\nknown-stalls: warn")
        said = self.quorate("run", file, "--on", "sim:etcd", "--app", "w=bash w.sh", code=UNMET)
        self.assertRegex(said, r"(?s)FAIL +w\.1 printed .*accepted +stale-read")

    def test_a_wrong_response_to_another_client_is_not_the_cause(self):
        steps = ("at: 0s, ctl: put a old", "at: 500ms, ctl: get a --endpoints=10.0.0.2:2379", *STALE_READ,
                 "at: 4400ms, ctl: get a --endpoints=10.0.0.1:2379")
        said = self.play(MEMBERS + "sleep 3.7; etcdctl --endpoints $3 put a new; sleep 3; exit 3", *steps,
                         keys="members: 3\nleader: n1\nuntil: 10s", code=UNSAFE)
        self.assertRegex(said, "FAIL linearizability: stale-read .* FAIL the application exited")

    def test_a_program_that_fails_by_itself_is_told_that_the_responses_were_correct(self):
        self.assertIn(CORRECT, self.play("etcdctl put a 1; exit 3", code=UNMET))

    def test_a_lease_that_etcd_ends_early_is_not_the_fault_of_its_holder(self):
        script = MEMBERS + """id=$(etcdctl --endpoints $2 lease grant 4 | cut -d' ' -f2)
            etcdctl --endpoints $2 put /workers/1 up --lease $id
            (sleep 1.1; etcdctl --endpoints $1 put /progress 1 2>/dev/null) &
            for i in $(seq 21); do
                sleep 0.5
                etcdctl --endpoints $2 lease keep-alive --once $id 2>&1 | grep 'not found' && exit 1
            done; true"""
        has_bug = "etcd Version: 3.4." in self.execute(["etcd", "--version"])
        said = self.play(script, "at: 1s, disk: {member: n1, stall: true}, for: 8s",
                         keys="members: 3\nleader: n1\nuntil: 20s", code=UNSAFE if has_bug else 0)
        self.assertRegex(said, "lease: early .* FAIL after a wrong response .* renewed-lease-ends" if has_bug else CORRECT)


class Services(Case):
    SCRIPT = r"""set -e
        json() { curl -sf ${ETCDCTL_KEY:+--cacert $ETCDCTL_CACERT --cert $ETCDCTL_CERT --key $ETCDCTL_KEY} \
                     ${ETCDCTL_ENDPOINTS%%,*}/v3/$1 -d "$2"; }
        timeout 2 etcdctl watch --prefix '' --prev-kv >/dev/null &
        id=$(etcdctl lease grant 2 | cut -d' ' -f2)
        etcdctl put a 1 --lease $id
        printf 'value("a") = "1"\n\nput b 2\n\n\n' | etcdctl txn
        etcdctl lock l true
        timeout 1 etcdctl elect e me || true
        json kv/put '{"key": "Yw==", "value": "Mw=="}'
        json kv/put '{"key": ' || true
        sleep 3
        json kv/range '{"key": "AA==", "range_end": "AA=="}'"""

    def test_the_calls_of_all_services_are_checked(self):
        for on, options in ("sim", ()), ("sim:etcd", ()), ("sim:etcd", ("--tls",)):
            with self.subTest(on=on, options=options):
                said = self.play(self.SCRIPT, keys="members: 3\nuntil: 9s", on=on, options=("--verbose", *options))
                self.assertIn(CORRECT, said)
                self.assertIn("checked by revisions and again with values only", said)

    def test_faults_at_calls_leave_outcomes_open(self):
        script = "for i in $(seq 9); do etcdctl --command-timeout 1s put a $i; etcdctl get a; sleep 0.5; done; true"
        for fault in "lose-request", "lose-response":
            with self.subTest(fault):
                said = self.play(script, f"at: 1s, {fault}: {{method: Put}}", keys="members: 3\nuntil: 20s")
                self.assertIn(CORRECT, said)

    def test_a_program_that_stops_reading_its_watch_is_not_owed_events(self):
        script = """etcdctl watch a >/dev/null & sleep 0.5; kill -STOP $!
            for i in $(seq 8); do etcdctl put a $i; sleep 1; done; kill -CONT $!; sleep 1; kill $!"""
        self.assertIn(CORRECT, self.play(script, keys="members: 1\nuntil: 20s"))

    def test_a_renewal_that_a_fault_holds_up_may_extend_its_lease(self):
        script = r"""call() { curl -so /dev/null 10.0.0.2:2379/v3/$1 -d "$2"; }
            call lease/grant '{"TTL": 6, "ID": 5}'
            exec 3<>/dev/tcp/10.0.0.1/2379; sleep 1.2
            printf 'POST /v3/lease/keepalive HTTP/1.1\r\nHost: n1\r\nContent-Length: 8\r\n\r\n{"ID":5}' >&3
            sleep 0.1; exec 3>&-; sleep 5.5
            for i in $(seq 10); do call lease/timetolive '{"ID": 5}'; sleep 0.5; done; sleep 99"""
        self.write("w.sh", script)
        for fault in "delay: 4s, for: 4500ms", "hang: true, for: 4s":
            file = self.scenario("w: {recovery-check: false}", f"at: 1s, link: w -> n1, {fault}", members=3, more="until: 16s")
            self.assertIn(CORRECT, " ".join(self.quorate("run", file, "--app", "w=bash w.sh").split()))

    def test_a_server_may_refuse_a_compression(self):
        self.write("put", b"\x01" + len(PUT_WITH_GZIP).to_bytes(4) + PUT_WITH_GZIP)
        script = """etcdctl put a 1
            curl -sD- --http2-prior-knowledge -H 'content-type: application/grpc' -H 'grpc-encoding: gzip' \\
                --data-binary @put 10.0.0.1:2379/etcdserverpb.KV/Put | grep 'Decompressor is not installed'"""
        self.assertIn(CORRECT, self.play(script, on="sim"))

    def test_an_unread_connection_is_not_counted_as_checked(self):
        said = self.play(r"etcdctl put a 1; printf '\1\2\n\n' >/dev/tcp/10.0.0.1/2379")
        self.assertIn("some of your own clients' calls are not checked", said)

    def test_what_one_application_tells_another_is_not_called_right(self):
        self.write("w.sh", "etcdctl put a 1; curl -s $QUORATE_HOSTS_OTHER:8000; sleep 99")
        file = self.scenario("w: {}, other: {}", more="until: 2s")
        said = self.quorate("run", file, "--app", "w=bash w.sh", "--app", "other=etcdctl get a; sleep 99")
        self.assertIn("all responses of members to applications were right", " ".join(said.split()))

    def test_calls_are_numbered_in_the_order_in_which_they_were_sent(self):
        self.play("etcdctl put a 1; sleep 2; etcdctl put a 3", "at: 1s, ctl: put a 2", options=("--db", "r.db"))
        with sqlite3.connect("r.db") as db:
            puts = db.execute("SELECT client FROM call WHERE request LIKE '%\"a\"%' AND method = 'Put' ORDER BY rowid")
            self.assertEqual([client == "app" for client, in puts], [True, False, True])


class Rejections(Case):
    def test_a_rejection_is_a_checked_response(self):
        self.assertIn(CORRECT, self.play("etcdctl get a --rev 99", keys="members: 1\nuntil: 5s", on="sim", code=UNMET))


class SharedKeys(Case):
    def test_an_application_may_write_the_keys_of_the_scenario(self):
        script = """for i in $(seq 12); do
                for key in $(etcdctl get --prefix '' --keys-only --limit 3); do etcdctl put $key mine; done
                sleep 0.2; etcdctl del --prefix ''; sleep 0.1
            done >/dev/null"""
        keys = "members: 3\nprobe: {put: 50ms, get: 50ms}\nload: [{clients: 2}]\nuntil: 9s"
        for on in "sim", "sim:etcd":
            self.assertIn(CORRECT, self.play(script, keys=keys, on=on))

    def test_its_lost_writes_are_counted(self):
        self.write("w.sh", "sleep 2; for i in 1 2 3; do etcdctl put k$i v; done; sleep 99")
        steps = ("at: 1s, crash: n3", "at: 3s, crash: [n1, n2]",
                 "at: 4s, start: {member: n3, flags: {force-new-cluster: true}}, expect: {lost: 3}")
        for more in "", "outcome: applications":
            file = self.scenario("w: {recovery-check: false}", *steps, members=3, more=f"leader: n1\nuntil: 8s\n{more}")
            said = self.quorate("run", file, "--on", "sim:etcd", "--app", "w=bash w.sh")
            self.assertRegex(said, r"impact: +3 acknowledged writes")

    def test_behind_a_gateway_a_restore_is_no_split_brain_and_its_loss_is_unknown(self):
        steps = ("at: 2s, ctl: snapshot save b.db, host: vault, via: n1", "at: 6s, crash: all",
                 'host: vault, ctl: "snapshot restore b.db --name n1 --data-dir d --initial-cluster n1=${n1.peer} '
                 '--initial-advertise-peer-urls ${n1.peer}"',
                 "start: {member: n1, dir: vault, data: d}, expect: {lost: 1}")
        file = self.scenario("proxy: {tool: gateway}, w: {endpoints: proxy}", *steps,
                             more="until: 12s\nexpect: [{at: end, lost: 0}]")
        said = self.quorate("run", file, "--on", "sim:etcd", "--app", "w=sleep 3; etcdctl put a 1; sleep 6; etcdctl get a; sleep 99",
                            "--verbose", code=UNDECIDED)
        self.assertIn("it is not known which writes were acknowledged", " ".join(said.split()))
        self.assertNotRegex(said, "split brain|two clusters")


class Credentials(Case):
    SETUP = ("ctl: user add root:secret", "ctl: user grant-role root root", "ctl: auth enable")
    SCRIPT = """sleep 2; export ETCDCTL_USER=root:secret
        etcdctl role add r; etcdctl role grant-permission r readwrite a
        etcdctl user add bob:$(echo xq | sed s/x/x7Zk4/); etcdctl user grant-role bob r
        export ETCDCTL_USER=bob:$(echo xq | sed s/x/x7Zk4/)
        etcdctl put a 1 && ! etcdctl put b 1 && ! ETCDCTL_USER=bob:wrong etcdctl put a 2"""

    def test_permissions_are_checked_without_showing_passwords_or_tokens(self):
        said = self.play(self.SCRIPT, *self.SETUP, keys="members: 1\nuntil: 9s", options=("--verbose", "--db", "r.db"))
        self.assertIn(CORRECT, said)
        self.assertNotIn("permissions was inconclusive", said)
        listed = self.stdout("replay", "--db", "r.db", "--simulate", "--calls", "--json", "--", "bash", "t.sh")
        logins = [call for call in json.loads(listed)["calls"] if call["client"] == "app" and call["method"] == "Authenticate"]
        self.assertEqual({call["response"]["token"].split(".")[0] for call in logins if "response" in call}, {"***"})
        listed += self.stdout("replay", "--db", "r.db", "--calls", "--json")
        for password in ("x7Zk4q", b"x7Zk4q".hex()):  # calls are stored in hexadecimal
            self.assertNotIn(password.encode(), (self.dir / "r.db").read_bytes() + listed.encode())

    def test_a_token_from_elsewhere_leaves_permissions_unchecked(self):
        script = """sleep 2; curl -s ${ETCDCTL_ENDPOINTS}/v3/kv/range -H 'Authorization: a.1' -d '{"key": "YQ=="}'
            etcdctl --user root:secret put a 1"""
        said = self.play(script, *self.SETUP, keys="members: 1\nuntil: 9s", options=("--verbose",))
        self.assertIn("the user or the password of an application's call is not known", said)
        self.assertNotIn(CORRECT, said)


class Unserved(Case):
    def serve(self, request):
        self.write("t.sh", f"sleep 1; while sleep 0.5; do {request}; done")
        file = self.write_scenario("members: 1\nuntil: 9s\napps: {a: {}}", *Credentials.SETUP)
        return " ".join(self.quorate("run", file, "--on", "sim", "--app", "a=bash t.sh", code=UNDECIDED).split())

    def test_the_version_does_not_count_as_service(self):
        said = self.serve("curl -s $ETCDCTL_ENDPOINTS/version; curl -s $ETCDCTL_ENDPOINTS/v3/cluster/member/list -d {} "
                          "-H 'Authorization: a.1'")
        self.assertRegex(said, r"no request of a succeeded apart from authentication or /version, "
                               r"although .* calls of MemberList")

    def test_authentication_does_not_count_as_service(self):
        said = self.serve("etcdctl --user root:secret get a --rev 99")
        self.assertIn("no request of a succeeded apart from authentication", said)


class LargeValues(Case):
    def test_they_are_compared_with_those_of_other_clients(self):
        script = """set -e; sleep 2; seq 9000 | etcdctl put a
            etcdctl get '' --prefix --sort-by VALUE >/dev/null
            ETCDCTL_ENDPOINTS=10.0.0.1:2379 etcdctl snapshot save /tmp/db; sleep 2"""
        said = self.play(script, f"at: 1s, ctl: put own {'0123456789' * 500}", "at: 4s, ctl: get a, expect: {contains: '8999'}")
        self.assertIn(CORRECT, said)

    def test_an_order_that_their_hashes_cannot_tell_is_not_checked(self):
        script = """for i in $(seq 8); do { seq 2000; echo $i; } | etcdctl put k$i; done
            etcdctl get k --prefix --sort-by VALUE >/dev/null"""
        said = self.play(script)
        self.assertIn("a call was not checked: it orders values", said)
        self.assertNotIn(CORRECT, said)


class UnusedStreams(runs.Case):
    def test_streams_without_a_request_are_no_leak_of_the_member(self):
        """Go's client opens them so. Python's sends no headers before the first request."""
        self.write("w.py", r"""import os, socket, time
connection = socket.create_connection(os.environ["ETCDCTL_ENDPOINTS"].split("//")[1].split(":"))
frame = lambda kind, flags, stream, body: len(body).to_bytes(3) + bytes([kind, flags]) + stream.to_bytes(4) + body
connection.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(4, 0, 0, b""))
for number, path in enumerate([b"/etcdserverpb.Lease/LeaseKeepAlive", b"/etcdserverpb.Watch/Watch"] * 8):
    fields = {b":method": b"POST", b":scheme": b"http", b":path": path, b":authority": b"etcd",
              b"content-type": b"application/grpc", b"te": b"trailers"}
    block = b"".join(bytes([0, len(name)]) + name + bytes([len(value)]) + value for name, value in fields.items())
    connection.sendall(frame(1, 4, 2 * number + 1, block))
time.sleep(999)
""")
        file = self.scenario("w: {recovery-check: false}", more="until: 10s\nprobe: {put: 1s}")
        command = "w=trap '' TERM; /usr/bin/python3 -S w.py"  # so the streams are open at the last entry
        said = self.quorate("campaign", file, "--seeds", "1..1", "--rules", "--app", command)
        self.assertRegex(said, r"upkeep/calls +1 ")


if __name__ == "__main__":
    unittest.main()

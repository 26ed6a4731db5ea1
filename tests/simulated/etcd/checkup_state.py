"""What `quorate checkup` finds in files alone, without any etcd in PATH: checkup_state.py QUORATE [TEST]."""
import json
import pathlib
import re
import shutil
import subprocess
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import BaseCase

IDS = {"ann": 0xa1, "bob": 0xb2, "cy": 0xc3}
GIB = 1 << 30
LOST = "has already been bootstrapped"


def histogram(name, seconds, count, labels=""):
    return {f"{name}_seconds_sum{labels}": seconds * count, f"{name}_seconds_count{labels}": count}


def link(name, peer):
    return f'etcd_network_active_peers{{Local="{IDS[name]:x}",Remote="{IDS[peer]:x}"}}'


class Case(BaseCase):
    def setUp(self):
        """Describes a healthy cluster, which ann leads."""
        super().setUp()
        self.env = {"PATH": str(self.dir)}
        self.files = {"members": "".join(f"{id:x}, started, {name}, http://{name}:2380, http://{name}:2379, false\n"
                                         for name, id in IDS.items())}
        self.status, self.metrics = {}, {}
        for name, id in IDS.items():
            self.files[f"{name}/etcd.service"] = f"[Service]\nExecStart=/bin/etcd --name {name} --data-dir /srv/{name}"
            self.status[name] = {"header": {"cluster_id": 7, "member_id": id, "revision": 9000}, "version": "3.5.30",
                                 "dbSize": 20000, "leader": 0xa1, "raftIndex": 9500, "raftAppliedIndex": 9500}
            self.metrics[name] = {"etcd_server_has_leader": 1, "process_start_time_seconds": 1000,
                                  "go_memstats_last_gc_time_seconds": 4600,
                                  **histogram("etcd_disk_wal_fsync_duration", 0.002, 1000),
                                  **{link(name, peer): 1 for peer in IDS if peer != name}}

    def kill(self, name, log=""):
        self.status.pop(name, None)
        self.metrics[name] = {}
        self.files[f"{name}/log"] = log
        for peer in self.status:
            self.metrics[peer][link(peer, name)] = 0

    def checkup(self, *words):
        files = {f"{name}/metrics": "".join(f"{key} {value}\n" for key, value in page.items())
                 for name, page in self.metrics.items()}
        files["status"] = "".join(f"Failed to get the status of endpoint http://{name}:2379 (timeout)\n"
                                  for name in IDS if name not in self.status)
        files["status"] += json.dumps([{"Endpoint": f"{name}:2379", "Status": row} for name, row in self.status.items()])
        for name, text in {**files, **self.files}.items():
            self.write(f"cluster/{name}", text)
        return self.attempt("checkup", "cluster", *words)

    def assert_healthy(self):
        done = self.checkup("--only", "state")
        self.assertRegex(done.stdout, r"^The cluster is healthy by leader and revisions\. It .*has revision 9000\.\n")
        self.assertEqual(done.returncode, 0)

    def assert_first(self, title, advised=(), not_advised=()):
        """Checks the first finding, and the order of its unconditional steps."""
        done = self.checkup("--only", "state", "--json")
        self.assertEqual(done.returncode, 7, done.stdout + done.stderr)
        finding = json.loads(done.stdout)["state"]["findings"][0]
        self.assertIn(title, finding["title"])
        steps = " ".join(step["text"] + step["commands"] for step in finding["steps"] if not step["condition"])
        self.assertRegex(steps, "(?s)" + ".*".join(advised))
        for words in not_advised:
            self.assertNotIn(words, steps)

    def assert_recovery(self, *words):
        """Checks that the first finding describes a recovery with these words, and without commands. Returns the listed copies."""
        finding = json.loads(self.checkup("--only", "state", "--json").stdout)["state"]["findings"][0]
        first = next(i for i, step in enumerate(finding["steps"]) if step["text"].startswith("Stop: delete nothing"))
        steps = [step for step in finding["steps"][first:] if step["condition"] == finding["steps"][first]["condition"]]
        self.assertEqual({step["commands"] for step in steps}, {""})
        text = finding["detail"] + " ".join(step["text"] for step in steps)
        for part in "Copy every data directory", "watchers and Kubernetes", "op-guide/recovery", "quorate runbook --from", *words:
            self.assertRegex(text, part)
        return re.findall(r"\n(\w+) [^\n]*; revision ", finding["detail"])


class Members(Case):
    def test_health_needs_evidence(self):
        self.assert_healthy()
        self.assertEqual(self.checkup().returncode, 6)
        said = self.attempt("checkup", "--members", "cluster/members").stdout
        self.assertRegex(said, "^Cannot tell: the files do not show whether")
        self.assertNotIn("survives", said)
        self.files["status"] = '[{"Endpoint":'
        self.assertEqual(self.checkup("--only", "state").returncode, 6)

    def test_a_status_that_does_not_show_all_members_is_undecided(self):
        self.write("members", self.files["members"])
        rows = [f"http://{name}:2379, {id:x}, 3.5.30, 20 kB, {str(name == 'ann').lower()}, false, 4, 90, 90,\n"
                for name, id in IDS.items()]
        old = [row.replace("3.5.30", "3.5.2") for row in rows]
        for status, options, headline, code in (
                (rows, ("--members", "members"), "The cluster is healthy", 0),
                (rows[:2], ("--members", "members"), "Cannot tell: the files do not show", 6),
                (rows, (), "Cannot tell: the members in the files are up", 6),
                (old, ("--members", "members", "--accept", "old-version"), "The files show only problems", 0),
                (old[:2], ("--members", "members", "--accept", "old-version"), "Cannot tell: the files do not show", 6)):
            self.write("status", "".join(status))
            done = self.attempt("checkup", "--status", "status", "--only", "state", *options)
            self.assertEqual((done.stdout[:len(headline)], done.returncode), (headline, code))

    def test_only_hashes_decide_about_a_follower_that_is_far_ahead(self):
        self.status["cy"].update(raftIndex=15500, raftAppliedIndex=15500)
        for hashes, revision, headline, code in (((), 0, "Cannot tell: cy is 6000 entries ahead", 6),
                                                 ((5, 5, 5), 8000, "Cannot tell: cy is 6000 entries ahead", 6),
                                                 ((5, 5, 5), 9000, "The cluster is healthy", 0),
                                                 ((5, 5, 6), 9000, "Act now", 7)):
            self.status["cy"]["header"]["revision"] = 15000
            rows = [{"Endpoint": f"{name}:2379",
                     "HashKV": {"header": self.status[name]["header"], "hash": hash, "hash_revision": revision}}
                    for name, hash in zip(IDS, hashes)]
            if rows:
                self.files["hashes.txt"] = json.dumps(rows)
            done = self.checkup("--only", "state")
            self.assertEqual((done.stdout[:len(headline)], done.returncode), (headline, code))

    def test_a_status_without_a_response_is_a_finding(self):
        self.metrics = {}
        for text, title in (('{"level":"warn"}\nError: context deadline exceeded\n', "the status has only an error"),
                            ("Error: etcdserver: authentication failed, invalid user ID or password\n", "rejected the credentials"),
                            ("".join(f"Failed to get the status of endpoint {name}:2379 (etcdserver: user name is empty)\n"
                                     for name in IDS), "rejected the credentials")):
            self.files["status"] = text
            self.assert_first(title, [], ["restore"])
            self.assertEqual(self.attempt("checkup", "--status", "cluster/status", "--only", "state").returncode, 7)

    def test_commands_ask_for_a_name_and_a_unit_that_the_files_lack(self):
        self.kill("cy")
        self.files["cy/unit.txt"] = self.files.pop("cy/etcd.service")
        self.assert_first("cy is unreachable", [r'systemctl stop "\$\{UNIT_CY:\?\}"'])
        said = self.attempt("checkup", "--status", "cluster/status", "--only", "state").stdout
        self.assertIn('member add "${NAME_CY_2379:?}"', said)
        self.assertNotRegex(said, "name='?http")

    def test_an_error_of_etcdctl_explains_only_its_own_endpoint(self):
        self.metrics = {}
        self.files["status"] = ('{"level":"warn","error":"x509: certificate has expired or is not yet valid"}\n'
                                "Failed to get the status of endpoint bob:2379 (context deadline exceeded)\n"
                                "Failed to get the status of endpoint cy:2379 (context deadline exceeded)\n")
        self.assertRegex(json.loads(self.checkup("--json").stdout)["state"]["findings"][0]["detail"],
                         r"bob is unreachable: a TLS certificate has expired\. .* cy is unreachable\. ")

    def test_the_safest_way_to_a_quorum_comes_first(self):
        self.lose_quorum(ann="", bob="")
        self.files["cy/etcd.service"] += " --initial-cluster-token orders"
        said = self.checkup("--only", "state").stdout
        self.assertRegex(" ".join(said.split()), "On bob, start etcd.*Only as a last resort.*guide to disaster recovery")
        self.assertLess(len(said.split("\nfound")[0].splitlines()), 110)
        self.assertRegex((self.dir / "checkup/index.html").read_text(),
                         r"(?s)cluster orders of ann, bob and cy \(ID 7\), 20\d\d-\d\d-\d\d .*op-guide/recovery")

    def test_the_log_decides_how_a_member_returns(self):
        self.kill("cy")
        for log, title, replaced in (("", "cy is unreachable", False),
                                     ("write wal: no space left on device", "its disk is full", False),
                                     ("walpb: crc mismatch", "is corrupt", True),
                                     ("member count is unequal", "it has lost its data", True),
                                     ("walpb: crc mismatch\nready to serve client requests", "cy is unreachable", False),
                                     ("ready to serve client requests\ncluster ID mismatch", "cy is unreachable", False)):
            self.files["cy/log"] = log
            if replaced:
                self.assert_first(title, ["snapshot save", "systemctl stop", "member remove c3", "add cy --learner",
                                          "state=existing", "/srv/cy", "systemctl start", "Count"])
            else:
                self.assert_first(title, ["systemctl start"], ["member remove"])

    def test_only_a_member_that_is_listed_as_unstarted_starts_without_a_wal(self):
        self.kill("cy", "member count is unequal")
        self.files["members"] = self.files["members"].replace("started, cy, http://cy:2380, http://cy:2379", "unstarted, , http://cy:2380, ")
        self.files["cy/etcd.service"] += " --initial-advertise-peer-urls http://cy:2380 --advertise-client-urls http://cy:2379"
        self.assert_first("its initial-cluster differs", ["systemctl start"], ["member remove", "member/wal"])
        self.files["members"] = ""
        self.assert_first("its initial-cluster differs", ["ls .*member/wal", "systemctl start"], ["member remove"])

    def test_static_pods_change_one_at_a_time_and_wait_for_the_kubelet(self):
        for name in IDS:
            self.files[f"{name}/etcd.service"] = "kind: ClusterConfiguration\netcd: {local: {extraArgs: {unsafe-no-fsync: 'true'}}}"
        self.assert_first("unsafe-no-fsync", ["one member at a time.* remove the flag", "sleep 30", "health"], ["On every member"])
        self.kill("cy")
        self.assert_first("cy is unreachable", ["mv -b /etc/kubernetes/manifests/etcd.yaml", "sleep 30", "On cy, start"])

    def test_a_distribution_changes_the_membership_and_recovers_with_its_own_tools(self):
        three = self.files["members"]
        for text in "cluster-init: true", "nodes: [{role: [etcd]}]", "cluster: {etcd: {}}":
            self.files.update({f"{name}/etcd.service": text for name in IDS})
            self.files["members"] = three + "d4, started, di, http://di:2380, http://di:2379, false\n"
            self.metrics = {name: {} for name in IDS}
            said = self.checkup("--only", "state").stdout
            self.assertEqual(("Remove the node of bob" in said, "member remove" in said), (True, False), said)
        self.files["members"] = three
        self.lose_quorum(ann=LOST, bob=LOST)
        self.assert_recovery("or that of your distribution")

    def test_a_distribution_removes_a_node_only_after_its_data_is_checked_and_copied(self):
        self.files.update({f"{name}/etcd.service": "cluster-init: true" for name in IDS})
        self.kill("cy", "walpb: crc mismatch")
        self.assert_first("its WAL is corrupt", ["On cy, stop", "talosctl cp", '"\\$held" -le "\\$now"', "cp -aT", "Remove the node of cy"])

    def test_a_restore_is_the_last_resort_and_has_its_cautions(self):
        self.kill("ann", LOST)
        self.kill("bob")
        self.lose_quorum()
        self.assert_first("the quorum is lost", ["On bob, start"], ["restore"])
        self.files["bob/log"] = "has already been bootstrapped"
        self.assert_first("the quorum is lost", ["Stop: delete nothing"], [", start etcd"])
        self.assert_recovery("v2 API", "--force-new-cluster needs", "etcd.io/docs/v3.5/", "--from lost-quorum")
        self.assertNotIn("enable-v2", self.checkup().stdout)
        self.files["cy/etcd.service"] += " --enable-v2"
        self.assert_recovery("--enable-v2 is set on cy")

    def test_a_damaged_member_is_one_more_copy(self):
        for log, revision in ("walpb: crc mismatch", ""), ("failed to recover v3 backend from snapshot", ""), ("", "Error: invalid database"):
            self.lose_quorum(ann=log, bob=LOST, cy=LOST)
            self.files.update({"ann/revision": revision, "cy/revision": "gone"})
            self.assertEqual(self.assert_recovery("newest is unknown"), ["ann", "bob"])

    def test_the_only_copy_gets_one_way_to_rebuild(self):
        force, restore = "start cy once with --force-new-cluster", "Restore your newest intact backup"
        self.lose_quorum(ann="", bob="")
        self.assert_recovery(f"If only the data of cy is left, {force}.*\nOtherwise: Choose one")
        self.files.update({"ann/revision": "gone", "bob/revision": "gone"})
        self.assert_first("the quorum is lost", ["Copy every data directory", force, "Remove the flag"], ["Choose", "estore"])
        self.kill("cy", "walpb: crc mismatch")
        self.assert_first("the quorum is lost", ["Restore a copy of the database file of cy"], ["Choose", "force-new"])
        for revision in "Error: invalid database", "gone":
            self.files["cy/revision"] = revision
            self.assert_first("the quorum is lost", [restore], ["Choose", "force-new"])

    def test_a_removed_member_may_have_the_only_copy(self):
        self.lose_quorum(ann="", bob="the member has been permanently removed from the cluster", cy="")
        self.files.update({"members": self.files["members"].splitlines()[0], "ann/revision": "gone", "cy/revision": "gone",
                           "bob/revision": "fe01cf57, 21, 25, 25 kB"})
        self.assertEqual(self.assert_recovery("revision 21 without its WAL", "only bob may have a copy"), ["bob"])

    def test_a_member_that_is_added_again_sets_its_old_data_aside_unless_that_is_newer(self):
        self.lose_quorum(bob="the member has been permanently removed from the cluster", cy="")
        self.files["members"] = self.files["members"].splitlines()[0] + "\nb9, unstarted, , http://bob:2380, , false\n"
        self.files["bob/etcd.service"] += " --initial-advertise-peer-urls http://bob:2380"
        self.files["bob/revision"] = "fe01cf57, 11, 15, 25 kB"
        self.assert_first("the quorum is lost", ['"\\$held" -le 9000.*Stop:.*mv -T', "On bob, start"])
        self.assertLessEqual({"ann", "bob"}, set(self.assert_recovery()))

    def test_a_lost_disk_is_a_finding_without_a_status(self):
        self.metrics = {}
        self.files.update({"status": "", "cy/revision": "gone"})
        self.assert_first("cy is unreachable: it has lost its data")

    def test_a_peer_url_on_loopback_is_a_reason_to_act_once_there_is_a_second_machine(self):
        members = self.files["members"]
        for pattern, severity, code in (r"\w+(?=:2380)", "note", 0), ("ann(?=:2380)", "warning", 7):
            self.files["members"] = re.sub(pattern, lambda name: f"127.0.0.{IDS[name[0]]}", members)
            done = self.checkup("--only", "state")
            self.assertRegex(done.stdout, severity + " +the peer URL of ann.* is on loopback")
            self.assertEqual(done.returncode, code)
        self.assertIn("the peer URL of ann is on loopback", self.attempt("plan", "--from", "cluster/members", "add", "di").stderr)

    def test_a_founder_that_its_joiner_cannot_reach_needs_another_address(self):
        self.lose_quorum(bob="", cy="")
        self.files["members"] = "a1, started, ann, http://localhost:2380, http://ann:2379, false\nb2, unstarted, , http://bob:2380, , false\n"
        self.assert_recovery("On ann, put an address", "--from stall")

    def test_dead_members_get_no_id_and_no_endpoint_by_position(self):
        self.lose_quorum(ann="", bob="")
        del self.files["members"]
        said = self.checkup("--only", "state", "--json").stdout
        self.assertEqual([(member["name"], member["health"]) for member in json.loads(said)["state"]["members"]],
                         [("ann", "unreachable"), ("bob", "unreachable"), ("cy", "no leader")])
        self.assertNotIn("has no connection", said)

    def test_a_status_alone_gives_no_all_clear_and_no_rebuild_of_an_unknown_cluster(self):
        self.checkup()
        self.assertRegex(self.attempt("checkup", "--status", "cluster/status", "--only", "state").stdout, "^Cannot tell")
        for text in "ann:2379, a1, 3.5.30, 20 kB, false, false, 2, 7, 7, etcdserver: no leader", "Error: context deadline exceeded":
            (self.dir / "status").write_text(text)
            state = json.loads(self.attempt("checkup", "--status", "status", "--only", "state", "--json").stdout)["state"]
            self.assertIn("do not tell how many voters", state["overview"])
            self.assertRegex(str(state["findings"][0]["steps"]), "added a second.*initial-cluster-state=existing")
            self.assertNotRegex(str(state), "disaster recovery|n2")

    def lose_quorum(self, **logs):
        for name, log in logs.items():
            self.kill(name, log)
        for name in self.status:
            self.status[name]["leader"] = self.metrics[name]["etcd_server_has_leader"] = 0
            self.metrics[name]["etcd_debugging_auth_revision"] = 1

    def test_a_copy_is_called_the_newest_only_if_all_have_shown_their_writes(self):
        self.lose_quorum(ann=LOST)
        self.status["bob"].update(raftIndex=9400, raftAppliedIndex=9400, header={"cluster_id": 7, "member_id": 0xb2, "revision": 8900})
        self.assert_recovery("newest is unknown, because the files do not show all the writes of ann")
        self.files["ann/revision"] = "gone"
        self.assert_recovery("the newest is that of cy, with revision 9000")
        self.status["bob"]["raftIndex"] = 9600
        self.assert_recovery("newest is unknown")
        self.kill("bob", "walpb: crc mismatch")
        for revision in 8900, 9001:
            self.files["bob/revision"] = f'{{"hash":1,"revision":{revision},"totalKey":70}}'
            self.assertEqual(self.assert_recovery(f"revision {revision} without its WAL", "newest is unknown"), ["bob", "cy"])

    def test_long_commands_are_wrapped_so_that_they_can_be_pasted(self):
        self.kill("cy")
        self.files["cy/etcd.service"] += "/'with a blank and a rather long name'/" + "x" * 25
        steps = json.loads(self.checkup("--only", "state", "--json").stdout)["state"]["findings"][0]["steps"]
        shown = re.findall(r"(?ms)^ *\d+\. (?:[^\n]*\n {6}(?! ))*[^\n]*\n((?: {8}[^\n]*\n)+)",
                           self.checkup("--only", "state", "--dry-run").stdout)

        def parsed(commands):
            return subprocess.check_output(["bash", "-c", f"f() {{ {commands} }}; declare -f f"], text=True).replace("\\\n", "").split()

        self.assertEqual(list(map(parsed, shown)), [parsed(step["commands"]) for step in steps if step["commands"]])

    def test_a_setting_stays_on_one_line(self):
        urls = [f"https://{name}.a-rather-long-domain.example:2380" for name in (*IDS, "di")]
        self.lose_quorum(cy="")
        self.files["members"] = re.sub(r"http://(\w+):2380", r"https://\1.a-rather-long-domain.example:2380", self.files["members"])
        self.files["members"] += f"d4, unstarted, , {urls[3]}, , false\n"
        for name in IDS:
            self.files[f"{name}/etcd.service"] = f"name: {name}"
        self.assertRegex(self.checkup("--only", "state").stdout, "`initial-cluster: " + ",".join(rf"\w+={url}" for url in urls) + "`")

    def test_a_member_that_is_down_is_shown_with_its_last_line(self):
        for log, shown in (("the supervisor gives up\n\n", "the supervisor gives up"),
                           ('{"level":"info","ts":"2026-01-02T10:00:00Z","msg":"closed etcd server"}', "closed etcd server"),
                           ("panic: odd\n\ngoroutine 1 [running]:\nmain.main()\n\t/src/main.go:3 +0x1f\n", "panic: odd")):
            self.kill("cy", log)
            self.assertIn(f'The last line of cy is "{shown}" (cluster/cy/log:1).', " ".join(self.checkup("--only", "state").stdout.split()))

    def test_other_findings_ask_nothing_of_a_member_that_does_not_respond(self):
        self.lose_quorum(ann="", bob="", cy="")
        self.files["ann/etcd.service"] = "data-dir: /dev/shm/etcd"
        findings = json.loads(self.checkup("--json").stdout)["state"]["findings"]
        self.assertEqual([step["commands"] for step in findings[1]["steps"]], [""])

    def test_the_logs_of_its_peers_show_that_a_member_has_moved(self):
        self.lose_quorum(ann="", bob="", cy="")
        self.files["cy/etcd.service"] = ("etcd --name cy --initial-advertise-peer-urls http://10.2.0.3:2380 "
                                         "--listen-peer-urls http://10.2.0.3:2380")
        for error, title in (("dial tcp 10.1.0.3:2380: i/o timeout", "old address 10.1.0.3:2380"),
                             ("dial tcp: lookup cy.old on 10.0.0.53:53: no such host", "old address cy.old"),
                             ("dial tcp 10.2.0.3:2380: connect: connection refused", "cannot be reached")):
            self.files["ann/log"] = f"W | rafthttp: health check for peer c3 could not connect: {error}"
            self.assert_first(title)

    def test_a_rejected_certificate_is_not_taken_for_a_network_fault(self):
        self.metrics["cy"].update({link("cy", "bob"): 0})
        self.files["bob/log"] = '{"remote-peer-id":"c3","error":"x509: certificate is valid for 10.0.0.1, not 10.0.0.3"}'
        self.files["cy/etcd.service"] += " --cert-file /c.crt --peer-cert-file /c.crt --peer-trusted-ca-file /ca.crt"
        self.assert_first("a TLS certificate is rejected", ["On cy", "-in /c.crt .*subjectAltName", "-CAfile /ca.crt"], ["firewalls"])
        self.assertEqual(self.checkup("--only", "state").stdout.split("\nfound")[0].count("openssl x509"), 1)

    def test_the_status_of_talos(self):
        self.metrics = {}
        self.files["members"] = self.files["members"].replace("http://cy:2379", "https://10.0.0.3:2379")
        for more, version in ("", None), ("  3.6.4  3.6.0", "3.6.4"):
            self.files["status"] = (
                "NODE  MEMBER  DB SIZE  IN USE  LEADER  RAFT INDEX  RAFT TERM  RAFT APPLIED INDEX  LEARNER  ERRORS\n"
                f"10.0.0.1  00a1  8.0 MB  4.0 MB (50.00%)  00b2  900  3  900  false{more}\n"
                f"10.0.0.2  00b2  9.0 MB  4.0 MB (44.44%)  00b2  900  3  900  false{more}\n"
                "1 error occurred:\n\t* 10.0.0.3: rpc error: code = Unavailable\n")
            state = json.loads(self.checkup("--only", "state", "--json").stdout)["state"]
            self.assertEqual((state["leader"], state["members"][1]["database_bytes"], state["members"][1]["version"],
                              state["findings"][0]["title"]), ("bob", 9e6, version, "cy is unreachable"))

    def test_a_member_that_is_cut_off_does_not_make_the_others_look_dead(self):
        self.metrics["cy"].update({link("cy", "bob"): 0})
        self.assert_first("the link between bob and cy")
        self.metrics["cy"].update({"etcd_server_has_leader": 0, link("cy", "ann"): 0})
        self.assert_first("cy is cut off", ["firewalls"], ["systemctl"])

    def test_a_missing_leader_may_be_an_election_unless_the_quorum_is_lost(self):
        def said():
            return " ".join(self.checkup("--only", "state").stdout.split())

        self.status["cy"]["leader"] = self.metrics["cy"]["etcd_server_has_leader"] = 0
        self.assertRegex(said(), "cy is cut off.*An election looks the same")
        self.lose_quorum(ann="")
        self.assertRegex(said(), "do not elect one.*An election looks the same")
        self.lose_quorum(bob="")
        self.assertNotIn("An election", said())

    def test_an_outdated_flag_is_not_taken_for_a_move(self):
        command = "etcd --initial-advertise-peer-urls http://cy:99 --listen-peer-urls http://0.0.0.0:"
        self.files["cy/etcd.service"] = command + "2380"
        self.assert_healthy()
        self.files["cy/etcd.service"] = command + "99"
        self.assert_first("another peer URL", ["member update c3", "http://cy:99"])

    def test_commands_avoid_a_client_url_that_leads_to_another_member(self):
        members = self.files["members"]
        for url in "http://ann:2379", "http://localhost:2379":
            self.files["members"] = members.replace("http://cy:2379", url)
            self.assert_first("client URL of cy is", ["--endpoints=cy:2379 .* health"], [url + " --command-timeout=60s endpoint"])
        self.files["members"] = members.replace(":2379", ":2379,http://localhost:2379")
        self.assert_healthy()

    def test_a_fourth_member(self):
        three = self.files["members"]
        for row, title, command in (("unstarted, , http://d:1, , false", "never started", "member remove d4"),
                                    ("started, di, http://d:1, http://d:2, true", "di is still a learner", "promote d4"),
                                    ("started, di, http://d:1, http://d:2, false", "even (4)", "--learner")):
            self.files["members"] = f"{three}d4, {row}\n"
            if "di" in row:
                self.metrics = {}
                shutil.rmtree(self.dir / "cluster")
            self.assert_first(title, [command])

    def test_a_member_that_lags_is_not_corrupt(self):
        self.status["cy"]["header"]["revision"] = self.status["cy"]["raftAppliedIndex"] = 500
        self.assert_first("cy is 9000 entries behind")

    def test_each_format_of_a_status(self):
        self.metrics = {}
        for row in ("ann:2379, a1, 3.5.30, 2.1 GB, true, false, 2, 9, 9, memberID:1 alarm:NOSPACE",
                    "ann:2379,\xa0a1,\xa03.5.30,\xa02.1\xa0GB,\xa0true,\xa0false,\xa02,\xa09,\xa09,\xa0alarm:NOSPACE",
                    '[{"Endpoint":"ann:2379","Status":{"header":{"member_id":"a1"},"leader":"a1","version":"3.5.30",'
                    '"dbSize":"2100000000","errors":["alarm:NOSPACE"]}}]',
                    "| ann:2379 | a1 | 3.4.23 | 2.1 GB | true | false | 2 | 9 | 9 | memberID:1 |\n| | | alarm:NOSPACE |",
                    "│ ann:2379 │ a1 │ 3.6.1 │ 3.6.0 │ 2.1 GB │ 1 GB │ 50% │ 2.1 GB │ true │ false │ 2 │ 9 │ 9 │ alarm:NOSPACE │"):
            self.files["status"] = row
            state = json.loads(self.checkup("--json").stdout)["state"]
            self.assertEqual((state["leader"], state["members"][0]["database_bytes"], state["findings"][0]["name"]),
                             ("ann", 2.1e9, "no-space"))

    def test_the_last_screen_has_the_finding_and_the_next_step_but_no_secret(self):
        self.kill("cy", "password=hunter2: crc mismatch")
        lines = self.checkup().stdout.splitlines()
        self.assertLessEqual(max(map(len, lines)), 100)
        self.assertRegex("\n".join(lines[-23:]), r"(?s)found +Act now: cy is unreachable.*\nnext .*snapshot save")
        self.assertNotIn("hunter2", "".join(lines) + (self.dir / "checkup/index.html").read_text())


def life(name, minute, how="restarting", id=None, cluster=7, raft=(2, 39, 0, 2), is_founder=True, revision=None, data_dir=None):
    """Returns the log of a start that succeeds. `raft` has the term, the last index, the applied index and the last term."""
    id = f"{id or IDS[name]:x}"
    term, index, applied, last_term = (0, 0, 0, 0) if how == "starting" else raft
    lines = [{"msg": "starting an etcd server", "name": name, "data-dir": data_dir or f"/srv/{name}"},
             {"msg": "forcing restart member" if how == "forcing" else f"{how} local member", "local-member-id": id, "cluster-id": f"{cluster:x}"},
             {"msg": f"newRaft {id} [peers: [], term: {term}, commit: {index}, applied: {applied}, lastindex: {index}, lastterm: {last_term}]"},
             *[{"msg": "kvstore restored", "current-rev": revision}] * bool(revision),
             *[{"msg": f"{id} switched to configuration voters=(161 178 195)"}] * is_founder,
             {"msg": f"raft.node: {id} elected leader a1 at term {max(term, 2)}"}, {"msg": "ready to serve client requests"}]
    return "".join(json.dumps({"level": "info", "ts": f"2026-01-02T10:{minute:02}:0{i}.000Z", **line}, separators=(",", ":")) + "\n"
                   for i, line in enumerate(lines))


class Histories(Case):
    def state(self):
        return json.loads(self.checkup("--only", "state", "--json").stdout)["state"]

    def assert_choice(self, name, *sides):
        """Every member is listed as a copy, none is called the newest, and no step changes a member."""
        first, *others = self.state()["findings"]
        self.assertEqual(first["name"], name, first["title"])
        self.assertEqual(sorted(self.assert_recovery("newest is unknown, because their histories", "rebuild nothing")), sorted(IDS))
        self.assertNotRegex(str(first["steps"]), "member remove|member add|systemctl")
        if name == "corrupt":
            self.assertTrue(first["title"].endswith(" | ".join(sides)), first["title"])
        self.assertEqual({step["commands"] for finding in others for step in finding["steps"]} - {""}, set())

    def test_members_that_lost_their_data_do_not_outvote_the_one_that_has_it(self):
        for name in IDS:
            self.files[f"{name}/log"] = life(name, 0, "starting") + life(name, 30, "restarting" if name == "cy" else "starting")
        self.status["cy"]["header"]["revision"] = 31
        self.assert_choice("split-brain")
        self.kill("cy", self.files["cy/log"])
        self.assert_choice("split-brain")

    def test_the_log_of_another_member_shows_that_the_founders_came_late(self):
        self.files.update({f"{name}/log": life(name, 30, "starting") for name in ("ann", "bob")})
        self.kill("cy", life("cy", 0))
        self.assert_choice("split-brain")
        self.files["cy/log"] = life("cy", 0, "starting") + life("cy", 40)
        self.assert_choice("split-brain")
        self.files["cy/log"] = life("cy", 30, "starting") + life("cy", 40)
        self.assert_first("cy is unreachable")

    def test_an_accepted_loss_hides_no_later_difference_and_no_later_outage(self):
        self.files.update({"ann/log": life("ann", 0), "bob/log": life("bob", 0), "cy/log": life("cy", 0) + life("cy", 30, "starting")})
        self.assertEqual(self.checkup("--only", "state", "--accept", "refilled-member").returncode, 0)
        self.status["bob"]["header"]["revision"] = 8000
        self.assert_choice("corrupt", "ann and cy", "bob")
        self.kill("bob", self.files["bob/log"])
        self.assertRegex(str(self.state()["findings"][0]), "bob is unreachable.*systemctl start")

    def test_only_a_log_shows_that_another_member_has_kept_its_data(self):
        self.files["ann/log"] = life("ann", 0) + life("ann", 30, "starting")
        [finding] = self.state()["findings"]
        self.assertEqual(finding["name"], "lost-data")
        self.assertIn("no log shows that another one has kept its data", str(finding))
        self.kill("cy")
        self.assert_choice("split-brain")

    def test_one_long_log_shows_that_all_founders_came_late_also_if_a_refilled_member_is_accepted(self):
        self.files.update({f"{name}/log": life(name, 0) * (name == "ann") + life(name, 30, "starting") for name in IDS})
        self.assert_first("ann, bob and cy started again without data", ["Keep every data directory", "--accept lost-data"])
        self.assertEqual(self.checkup("--only", "state", "--accept", "refilled-member").returncode, 7)

    def test_members_that_were_restored_alone_and_asked_at_the_same_local_address(self):
        self.metrics = {}
        self.files = {"status": "".join(f"127.0.0.1:2379, 8e9e05c52164694d, 3.5.30, 20 kB, true, false, 2, {index}, {index}, \n"
                                        for index in (14, 7, 10))}
        self.assertEqual(self.state()["findings"][0]["name"], "split-brain")

    def test_a_side_whose_only_copy_is_a_wal_can_be_kept(self):
        self.files.update({f"{name}/log": life(name, 0) + life(name, 30, "starting") for name in ("ann", "bob")})
        self.kill("cy", life("cy", 0))
        for revision in "Error: invalid database", "0, 0, 0, 20 kB":
            self.files["cy/revision"] = revision
            self.assert_choice("split-brain")

    def test_a_log_of_another_cluster_than_the_status_gives_no_all_clear(self):
        self.files["cy/log"] = life("cy", 0, cluster=9)
        self.assertEqual((self.state()["healthy"], "another cluster" in self.state()["headline"]), (False, True))
        self.assertEqual(self.checkup("--only", "state").returncode, 6)

    def test_a_majority_without_any_write_replaces_no_member(self):
        for name in "ann", "bob":
            self.files[f"{name}/log"] = life(name, 0) + life(name, 30, "starting")
            self.status[name]["header"]["revision"] = 1
        self.assert_choice("split-brain")

    def test_a_member_that_has_founded_an_empty_cluster_is_replaced(self):
        self.status["cy"].update(leader=0xc3, header={"cluster_id": 8, "member_id": 0xc3, "revision": 1})
        self.assert_first("cy runs as a separate cluster", ['"\\$held" -le 1', "member remove c3", "add cy --learner"], ["On ann, stop"])

    def test_a_start_with_less_data_is_a_finding_but_a_replacement_is_none(self):
        for log, title in ((life("cy", 0) + life("cy", 30, "starting", is_founder=False), "cy started again without data"),
                           (life("cy", 0, id=0xc0, cluster=8) + life("cy", 30, "starting"), "cy started again without data"),
                           (life("cy", 0).rsplit("{", 2)[0] + life("cy", 30, "starting"), "cy started again without data"),
                           (life("cy", 0) + life("cy", 30, raft=(2, 20, 0, 2)), "cy started again with older data"),
                           (life("cy", 0, id=0xc0) + life("cy", 30, "starting", is_founder=False), None),
                           (life("cy", 0, "starting") + life("cy", 30), None)):
            self.files["cy/log"] = log
            if title:
                self.assert_first(title)
            else:
                self.assert_healthy()

    def test_a_revision_that_goes_back_is_a_reason_to_act_until_it_is_accepted(self):
        restored = {"raft": (1, 3, 3, 1)}
        self.metrics["ann"]["go_memstats_last_gc_time_seconds"] = 1800000000
        compacted = '{"level":"info","ts":"2026-01-02T10:10:00.000Z","msg":"finished scheduled compaction","compact-revision":9100}\n'
        for first, second, words in (
                (life("cy", 0, revision=26), life("cy", 30, revision=6, **restored), "from 26 to 6"),
                (life("cy", 0, revision=26, id=0xc0), life("cy", 30, revision=6, **restored), "from 26 to 6"),
                (life("cy", 0, revision=26), life("cy", 30, revision=6), "from 26 to 6"),
                (life("cy", 0, revision=26), life("cy", 20, revision=6, **restored) + life("cy", 30, revision=99, **restored), "from 26 to 6"),
                (life("cy", 0) + compacted, life("cy", 30, **restored), "from 9100 to 9000"),
                (life("cy", 0, revision=9100, id=0xc0), life("cy", 30, "starting", is_founder=False, revision=1), "from 9100 to 9000"),
                (life("cy", 0, revision=26), life("cy", 30, revision=26, **restored), None),
                (life("cy", 0, revision=26, id=0xc0), life("cy", 30, "starting", is_founder=False, revision=1), None)):
            for self.files["cy/log.1"], self.files["cy/log"] in ("", first + second), (first, second):
                with self.subTest(words=words, second=second, is_rotated=bool(self.files["cy/log.1"])):
                    done = self.checkup("--only", "state", "--json")
                    self.assertEqual(done.returncode, 7 if words else 0)
                    self.assertIn(words or "", str(json.loads(done.stdout)["state"]["findings"]))
                    self.assertEqual(self.checkup("--only", "state", "--accept", "lost-data").returncode, 0)

    def test_a_log_without_revisions_at_its_starts_goes_back_by_its_compactions(self):
        def compacted(minute, revision):
            return f'{{"level":"info","ts":"2026-01-02T10:{minute}:00.000Z","msg":"finished scheduled compaction","compact-revision":{revision}}}\n'

        def start(compaction, raft=(1, 3, 3, 1)):
            lines = life("cy", 30, raft=raft).splitlines(True)
            loaded = f'{{"level":"info","ts":"2026-01-02T10:30:02.000Z","msg":"restored last compact revision","restored-compact-revision":{compaction}}}\n'
            return "".join(lines[:3] + [loaded] * bool(compaction) + lines[3:])

        first = life("cy", 0) + compacted(10, 400) + compacted(15, 500)
        for second, words in ((start(400) + compacted(35, 600), "from 500 to 400"), (start(0) + compacted(35, 600), "from 500 to 0"),
                              (life("cy", 30) + compacted(35, 450), "from 500 to 450"),
                              (start(500) + compacted(35, 600), None), (start(400, raft=(2, 39, 0, 2)) + compacted(31, 500), None)):
            for self.files["cy/log.1"], self.files["cy/log"] in ("", first + second), (first, second):
                with self.subTest(words=words, second=second, is_rotated=bool(self.files["cy/log.1"])):
                    done = self.checkup("--only", "state", "--json")
                    self.assertEqual(done.returncode, 7 if words else 0)
                    self.assertIn(f"went back {words}" if words else "", str(json.loads(done.stdout)["state"]["findings"]))

    def test_a_member_that_is_back_in_its_data_directory_is_not_sent_to_the_other(self):
        self.files.update({f"{name}/log": life(name, 0) + life(name, 20, "starting", data_dir="/typo") + life(name, 30) for name in IDS})
        self.assert_first("started again without data", ["--accept lost-data"], ["set data-dir back"])
        self.assertIn("from /srv/bob to /typo, and back", self.state()["findings"][0]["detail"])

    def test_a_changed_data_directory_is_named(self):
        self.files.update({f"{name}/log": life(name, 0, data_dir="/old disk/") + life(name, 30, "starting") for name in IDS})
        self.assert_first("started again without data", ["/old disk on ann, /old disk on bob.*set data-dir back"])
        self.files["ann/log"] = life("ann", 0) + life("ann", 30, "starting")
        self.assert_first("started again without data", [], ["set data-dir back"])
        self.assertIn("The data-dir of bob has changed from /old disk to /srv/bob.", self.state()["findings"][0]["detail"])
        self.files.update({name + "/log": life(name, 0) for name in IDS})
        self.kill("cy", life("cy", 0, data_dir="/old") + life("cy", 30).splitlines(True)[0]
                  + '{"level":"fatal","ts":"2026-01-02T10:30:01.000Z","msg":"member c3 has already been bootstrapped"}\n')
        self.assertRegex(str(self.state()["findings"][0]), "it has lost its data.*changed from /old to /srv/cy")

    def test_a_loss_shows_across_the_files_of_a_member_and_in_a_log_alone(self):
        self.files.update({"cy/log.1": life("cy", 0), "cy/log": life("cy", 30, "starting")})
        self.assert_first("cy started again without data")
        done = self.attempt("checkup", "cluster/cy/log.1", "cluster/cy/log", "--json")
        finding = json.loads(done.stdout)["state"]["findings"][0]
        self.assertEqual((done.returncode, finding["name"], {step["commands"] for step in finding["steps"]}), (7, "split-brain", {""}))
        self.files["cy/log.1"] = self.files["cy/log"]
        self.assert_healthy()

    def test_a_member_that_was_left_out_of_a_recovery_is_a_side(self):
        self.kill("cy", life("cy", 0))
        for how, raft in ("forcing", (2, 39, 0, 2)), ("restarting", (1, 3, 3, 1)):
            self.files["ann/log"] = life("ann", 0) + life("ann", 30, how, raft=raft)
            self.assert_choice("split-brain")

    def test_force_new_cluster_shows_a_split_without_any_log(self):
        self.kill("bob")
        self.kill("cy")
        self.files["members"] = self.files["members"].splitlines()[0]
        self.files["ann/etcd.service"] += " --force-new-cluster"
        self.assert_choice("split-brain")

    def test_members_that_the_list_lacks_are_copies_if_no_log_shows_why(self):
        for name in "bob", "cy":
            self.kill(name)
            self.files[f"{name}/etcd.service"] += f" --initial-advertise-peer-urls http://{name}:2380"
        self.files["members"] = self.files["members"].splitlines()[0]
        self.assert_first("bob is not in the member list", [], ["member add"])
        self.assertEqual(self.assert_recovery("read-copy"), list(IDS))

    def test_a_stopped_member_that_is_ahead_of_the_leader_is_a_side(self):
        self.kill("cy", life("cy", 0, raft=(2, 9600, 0, 2)).replace('"cluster-id"', '"commit-index":9600,"cluster-id"'))
        self.assert_first("cy is unreachable")  # the log is newer than the metrics
        self.metrics["ann"]["go_memstats_last_gc_time_seconds"] = 1800000000
        self.assert_choice("corrupt", "ann and bob", "cy")

    def test_no_majority_decides_between_different_data(self):
        self.status["bob"]["errors"] = ["memberID:178 alarm:CORRUPT "]
        self.assert_first("CORRUPT", ["hashkv", "alarm disarm"], ["member remove"])
        self.status["ann"]["header"]["revision"] = 8000
        self.assert_choice("corrupt", "ann", "bob and cy")

    def test_no_id_and_no_revision_decides_between_clusters(self):
        for revision in 20, 9001:
            self.status["cy"].update(leader=0xc3, header={"cluster_id": 8, "member_id": 0xc3, "revision": revision})
            self.assert_choice("split-brain")

    def test_members_that_were_restored_alone_are_three_clusters_even_with_one_id(self):
        del self.files["members"]
        for ids in IDS.values(), (0xa1, 0xa1, 0xa1):
            for name, id in zip(IDS, ids):
                self.files[f"{name}/members"] = f"{id:x}, started, {name}, http://localhost:2380, http://{name}:2379, false"
                self.metrics[name] = {"etcd_server_is_leader": 1, f'etcd_server_id{{server_id="{id:x}"}}': 1}
                self.status[name].update(leader=id, header={"cluster_id": 7, "member_id": id, "revision": 21})
            self.assert_choice("split-brain")

    def test_the_leaders_in_a_table(self):
        for rows, headline in ((((1, "true", 90), (2, "true", 31), (3, "true", 41)), "Act now: split brain"),
                               (((1, "true", 90), (1, "true", 31), (1, "true", 41)), "Act now: split brain"),
                               (((1, "true", 90), (1, "true", 90)), "Cannot tell: several endpoints"),
                               (((1, "true", 90), (2, "false", 90), (3, "false", 91), (1, "true", 92)), "Cannot tell: the members")):
            (self.dir / "table").write_text("".join(f"10.0.0.{i}:2379, a{id}, 3.5.30, 20 kB, {leads}, false, 2, {index}, {index},\n"
                                                    for i, (id, leads, index) in enumerate(rows)))
            self.assertRegex(self.attempt("checkup", "--status", "table", "--only", "state").stdout, "^" + headline)

    def test_a_table_shows_by_its_terms_which_leader_is_alone(self):
        (self.dir / "table").write_text("".join(f"{name}:2379, {IDS[name]:x}, 3.5.30, 20 kB, {leads}, false, {term}, 9, 9,\n"
                                                for name, leads, term in (("ann", "true", 3), ("bob", "false", 4), ("cy", "true", 4))))
        state = json.loads(self.attempt("checkup", "--status", "table", "--only", "state", "--json").stdout)["state"]
        self.assertEqual([finding["title"] for finding in state["findings"]], ["split brain: ann:2379 runs as a separate cluster"])

    def test_members_that_were_each_asked_at_localhost_are_compared(self):
        for revision, titles in (9000, []), (8000, ["the members have different data: a1 and b2 | c3"]):
            self.status["cy"]["header"]["revision"] = revision
            (self.dir / "rows").write_text("".join(json.dumps([{"Endpoint": "localhost:2379", "Status": row}]) + "\n" for row in self.status.values()))
            said = self.attempt("checkup", "--status", "rows", "--only", "state", "--json").stdout
            self.assertEqual([finding["title"] for finding in json.loads(said)["state"]["findings"]], titles)
            self.assertNotIn("localhost", said)

    def test_the_first_line_says_what_was_compared_and_how_old_the_cluster_is(self):
        self.files["status"] = json.dumps([{"Endpoint": f"{name}:2379", **response} for name, row in self.status.items()
                                           for response in ({"Status": row}, {"HashKV": {"header": row["header"], "hash": 5}})])
        self.assertEqual(self.state()["headline"], "The cluster is healthy by leader and hashes. It has revision 9000.")
        self.files.update({f"{name}/log": life(name, 5) for name in IDS})
        self.assertNotIn("founded", self.state()["headline"])
        self.files["bob/log"] = life("bob", 2, "starting") + life("bob", 5)
        self.assertIn("It was founded at 2026-01-02 10:02, and has revision 9000.", self.state()["headline"])
        self.assertIsNone(self.state()["caveat"])

    def test_a_restored_a_forced_and_an_empty_cluster_are_healthy_with_a_caveat(self):
        for caveat, words, revision, start in (("restored", "restored at 2026-01-02 10:05.*before the restore", 9000, {"raft": (1, 3, 3, 1)}),
                                               ("forced", "before --force-new-cluster", 9000, {"how": "forcing"}),
                                               ("empty", "new, or has lost its data", 1, {"how": "starting"})):
            for name in IDS:
                self.files[f"{name}/log"] = life(name, 5, **start)
                self.status[name]["header"]["revision"] = revision
            done = self.checkup("--only", "state")
            self.assertRegex(done.stdout.splitlines()[0], f"^The cluster is healthy .*{words}")
            self.assertEqual((done.returncode, self.state()["healthy"], self.state()["caveat"]), (0, True, caveat))

    def test_a_sole_member_is_healthy_at_each_url_that_it_advertises(self):
        (self.dir / "table").write_text("".join(f"http://{host}:2379, a1, 3.5.30, 20 kB, true, false, 2, 9, 9,\n" for host in ("ann", "10.0.0.1")))
        for urls, is_healthy in ("http://ann:2379,http://10.0.0.1:2379", True), ("http://ann:2379", False):
            (self.dir / "list").write_text(f"a1, started, ann, http://ann:2380, {urls}, false\n")
            said = self.attempt("checkup", "--members", "list", "--status", "table", "--only", "state", "--json").stdout
            self.assertEqual(json.loads(said)["state"]["healthy"], is_healthy)


class Resources(Case):
    def test_the_cure_for_a_full_database_fits_its_cause(self):
        self.status["ann"]["errors"] = ["alarm:NOSPACE"]
        cures = "compaction --physical", "10m defrag", "--quota-backend-bytes=4294967296"
        for size, used, keys, compacted, title, needed in (
                (2, 2, 10, -1, "", cures[2:]), (2, 2, 8990, -1, "", cures[2:]), (2, 2, 8990, 8950, "", cures[2:]),
                (8, 8, 10, -1, "", cures[:2]),
                (2, 0.2, 10, -1, ": the file is fragmented", cures[1:2]), (2, 2, 10, 8999, ": live keys take the space", cures[2:]),
                (0.1, 0.1, 10, -1, ", although there is room again", ())):
            self.metrics["bob"].update(etcd_mvcc_db_total_size_in_bytes=size * GIB, etcd_debugging_mvcc_keys_total=keys,
                                       etcd_mvcc_db_total_size_in_use_in_bytes=used * GIB,
                                       etcd_debugging_mvcc_compact_revision=compacted)
            self.assert_first("NOSPACE", [*needed, "alarm disarm"], set(cures) - set(needed))
            self.assertIn(f"blocks writes{title}.\n", self.checkup().stdout)
        self.assertEqual([self.checkup("--only=state", "--accept", name).returncode for name in ("quota", "no-space")], [7, 0])

    def test_latency_needs_enough_samples(self):
        for name, labels, title in (("etcd_disk_wal_fsync_duration", "", "too slow on ann"),
                                    ("etcd_disk_backend_commit_duration", "", "too slow on ann"),
                                    ("etcd_network_peer_round_trip_time", '{To="b2"}', "too short for an RTT")):
            self.metrics["ann"].update(histogram(name, 0.2, 500, labels))
            self.assert_first(title, ["election-timeout=3000" if labels else "move-leader b2"])
            self.metrics["ann"].update(histogram(name, 0.2, 3, labels))
            self.assert_healthy()

    def test_leader_changes_are_a_rate(self):
        self.metrics["bob"]["etcd_server_leader_changes_seen_total"] = 16
        self.assert_healthy()
        self.metrics["bob"]["etcd_server_leader_changes_seen_total"] = 17
        self.assert_first("changed 16 times")


class Settings(Case):
    def test_dangerous_settings(self):
        pod = ("spec:\n  containers: [{image: etcd, args: [--data-dir=/d/e], volumeMounts: [{name: v, mountPath: %s}]}]\n"
               "  volumes: [{name: v, emptyDir: {medium: Memory}}]\n")
        service = "services: {e: {image: etcd, command: --data-dir /d/e, %s}}"
        for text, title in (("ETCD_FORCE_NEW_CLUSTER=true", "--force-new-cluster is still set on cy"),
                            ("etcd --unsafe-no-fsync", "unsafe-no-fsync is set on cy"),
                            ("election-timeout: 5000", "different election timeouts"),
                            ("data-dir: /dev/shm/etcd", "memory volume"), (pod % "/d", "memory volume"),
                            ("services: {e: {image: etcd, command: --data-dir /d, tmpfs: '/d:size=1g'}}", "memory volume"),
                            (service % "volumes: ['certs:/certs']", "the data of cy is on no volume"),
                            (service % "volumes: ['data:/d'], tmpfs: /d/e/member", "memory volume"),
                            ("services: {e: {image: etcd}}", "is on no volume"),
                            ("services: {e: {image: bitnami/etcd, volumes: ['data:/etcd_data']}}", "is on no volume"),
                            ("services: {e: {image: etcd, volumes: ['data:/etcd_data']}}", "may not be on a volume"),
                            ("docker run -v /srv:/srv etcd:v3.5.30 etcd --data-dir /d", "may not be on a volume"),
                            (pod % "/tmp", "may not be"), (service % "volumes: ['data:${DIR}']", "may not be"),
                            (service % "volumes_from: [data]", "may not be")):
            self.files["cy/etcd.service"] = text
            self.assert_first(title)
        for text in ("force-new-cluster: false", service % "volumes: ['data:/d']", service % "volumes: [/d]",
                     "services: {e: {image: bitnami/etcd, volumes: ['data:/bitnami/etcd']}}",
                     "docker run --volume=/srv:/d etcd:v3.5.30 etcd --data-dir /d",
                     "docker run --mount type=bind,source=/srv,destination=/d etcd:v3.5.30 etcd --data-dir /d"):
            self.files["cy/etcd.service"] = text
            self.assert_healthy()

    def test_compose_variables_and_tabs_are_pointed_out(self):
        for text, hint in (("services: {e: {image: etcd, command: 'etcd --name ${NAME}'}}", "docker compose config"),
                           ("services:\n\te: {image: etcd}\n", "not with tabs")):
            self.files["cy/etcd.service"] = text
            done = self.checkup()
            self.assertIn(hint, " ".join((done.stdout + done.stderr).split()))

    def test_variables_within_variables_are_filled_in_or_pointed_out(self):
        script = "A=red\nP=$A=http://a:1\nP=${P},${B:-x}=http://b:1\netcd --name ${A} --initial-cluster ${P}\n"
        for start, names in ("B=green\n", ["red", "green"]), ("", ["red"]), ("B=$C\nC=$B\n", ["red"]):
            (self.dir / "start.sh").write_text(start + script)
            said = self.attempt("checkup", "start.sh", "--only", "state", "--json").stdout
            self.assertEqual([member["name"] for member in json.loads(said)["state"]["members"]], names)
            self.assertEqual("not filled in" in said, "green" not in names)

    def test_compose_gets_the_variables_of_its_environment_file(self):
        self.files["cy/etcd.service"] = "services: {e: {image: 'etcd:${TAG}', command: 'etcd --data-dir ${DIR}'}}"
        self.files["cy/.env"] = "TAG=v3.5.30\nDIR=/dev/shm/etcd\n"
        self.assert_first("memory volume")

    def test_the_input_of_another_tool_is_refused_with_the_cure(self):
        for text, cure in (("replicaCount: 3\n", "helm template"), ("kind: Kustomization\n", "kubectl kustomize"),
                           ("{{- if .Values.x }}\n", "helm template"), ("NODE=a\n", "docker compose config")):
            (self.dir / "file").write_text(text)
            done = self.attempt("checkup", "file")
            self.assertEqual((done.returncode, cure in " ".join(done.stderr.split())), (2, True), done.stderr)

    def test_bugs_are_those_of_the_oldest_member_and_the_worst_come_first(self):
        self.assertEqual(self.checkup("--only", "known-bugs").returncode, 0)
        self.status["cy"]["version"] = "3.5.2"
        self.assert_first("from 3.5.2 to 3.5.30")
        self.assertEqual([bug["name"] for bug in json.loads(self.checkup("--json").stdout)["bugs"][:3]],
                         ["crash-skips-entry", "defragment-crash-reapplies", "snapshot-drops-permissions"])

    def test_a_bug_that_no_release_fixes_is_named_but_is_no_reason_to_act(self):
        self.assert_healthy()
        done = self.checkup("--only", "known-bugs", "--json")
        self.assertEqual(done.returncode, 0)
        self.assertRegex(json.loads(done.stdout)["answers"][0]["answer"], "No patch release fixes .*overwritten-entries-return")

    def test_the_timers_of_patroni(self):
        self.files["patroni.yml"] = "bootstrap: {dcs: {ttl: 60, retry_timeout: 20}}"
        self.assertIn("of over 20s, and does after 30s", self.checkup().stdout)
        self.files["patroni.yml"] = "retry_timeout: 20"
        self.assert_first("Patroni's ttl", ["PATRONI_YML:", "ttl=50"], ["show-config"])

    def test_patroni_raises_short_timers(self):
        self.files["patroni.yml"] = "{ttl: 10, loop_wait: 2, retry_timeout: 8}"
        self.assertIn("of over 4s, and does after 10s", self.checkup("--only", "state").stdout)
        self.assert_first("Patroni's ttl", ["ttl=20"])

    def test_k3s_ignores_an_argument_without_a_value(self):
        for form in "etcd-arg: [%s]", "k3s server --etcd-arg %s", "k3s server --etcd-arg=%s":
            self.files["cy/etcd.service"] = form % "unsafe-no-fsync=true"
            self.assertIn("unsafe-no-fsync is set", self.checkup("--only", "state").stdout)
            self.files["cy/etcd.service"] = form % "unsafe-no-fsync"
            done = self.checkup("--only", "state")
            self.assertNotIn("unsafe-no-fsync is set", done.stdout)
            self.assertIn("only as NAME=VALUE", " ".join((done.stdout + done.stderr).split()))

    def test_a_volume_for_the_directory_member_is_enough(self):
        self.files["cy/etcd.service"] = "services: {e: {image: etcd, command: --data-dir /d, volumes: ['/srv:/d/member']}}"
        self.assert_healthy()

    def test_a_rolling_restart_does_not_wait_for_the_health_of_a_learner(self):
        self.files["members"] += "d4, started, di, http://di:2380, http://di:2379, true\n"
        self.files["cy/etcd.service"] = "etcd --unsafe-no-fsync"
        self.assert_first("unsafe-no-fsync", [r"--endpoints=\S*ann:2379,\S*,\S*cy:2379 \S* endpoint health\b"],
                          ["health --cluster"])

    def test_explain_knows_alerts_and_the_messages_of_clients(self):
        for message, question in (("[FIRING:1] etcdHighFsyncDurations", "slow-disk"),
                                  ("[-]etcd failed: reason withheld", "quorum-lost"),
                                  ("prober detected unhealthy status: x509: certificate is valid for a, not b", "expired-certificate"),
                                  ("lost TCP streaming connection with remote peer: tls: unknown certificate authority", "new-authority"),
                                  ("INFO: demoted self because failed to update leader lock in DCS", "lease-holder")):
            self.assertEqual(json.loads(self.attempt("explain", message, "--json").stdout)["questions"][0]["name"], question)

    def test_scenario_check_warns_of_a_command_that_can_never_succeed(self):
        for step, warning in (("ctl: member update n3", "peer urls"), ("ctl: lease grant", "needs TTL"),
                              ("ctl: snapshot save b.db, via: [n1, n2]", "one member"),
                              ("ctl: member add n4, expect: {exit: 128}", None), ("ctl: snapshot status b.db", None)):
            (self.dir / "s.yaml").write_text(f"version: 2\nscenario: s\nmembers: 3\ntimeline: [{{at: 1s, {step}}}]\n")
            done = self.attempt("scenario", "check", "s.yaml")
            self.assertEqual((done.returncode, "never succeed" in done.stderr), (0, warning is not None), done.stderr)
            self.assertIn(warning or "", " ".join(done.stderr.split()))


unittest.main()

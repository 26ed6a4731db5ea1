"""Wrong starts of members, and the guards that look at a running one: runbook_starts.py QUORATE [TEST]."""
import pathlib
import shlex
import sys
import unittest

import backups
import hosts
import runbook_ends
from runbook_ends import ALONE, drop_in, on

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import STALLED, UNDECIDED

# `boot CHANGE` starts the members, each after the shell code CHANGE has altered its settings.
BOOT = r"""
boot() {
    for i in 1 2 3; do
        name=n$i state=new token=t url=http://10.0.0.$i:2380 listen=http://10.0.0.$i:2380 clients=http://10.0.0.$i:2379
        cluster=n1=http://10.0.0.1:2380,n2=http://10.0.0.2:2380,n3=http://10.0.0.3:2380 more= block=--no-block
        eval "$1"
        printf 'ETCD_%s\n' NAME=$name INITIAL_CLUSTER_STATE=$state INITIAL_CLUSTER_TOKEN=$token \
            INITIAL_CLUSTER=$cluster INITIAL_ADVERTISE_PEER_URLS=$url LISTEN_PEER_URLS=$listen \
            LISTEN_CLIENT_URLS=$clients ADVERTISE_CLIENT_URLS=$clients $more |
            ssh n$i "cat >/etc/default/etcd; systemctl restart $block etcd"
    done
    sleep 2
}
"""


class Case(runbook_ends.Case):
    def boot_fails(self, change, rule, text, before=""):
        with self.subTest(change):
            self.assert_fails(f"{BOOT}{before}boot {shlex.quote(change)}", ["--from=empty"], f"runbook/{rule}", text)


class Bootstraps(Case):
    def test_members_cannot_join_a_cluster_that_does_not_exist(self):
        self.boot_fails("[ $i = 1 ] || state=existing", "serves", "n2 has initial-cluster-state=existing")

    def test_differing_tokens_are_named(self):
        self.boot_fails("[ $i = 1 ] && token=odd", "one-cluster", "n1 has begun a cluster with initial-cluster-token=odd")


class FurtherBootstraps(Case):
    def test_the_wrong_setting_is_named(self):
        for change, rule, text in (
                ("listen=http://127.0.0.1:2380", "serves", "listen-peer-urls=http://127.0.0.1:2380"),
                ("cluster=$(echo $cluster | sed s/http/https/g) url=https://10.0.0.$i:2380", "serves",
                 "n1 is not reachable at its peer URL https://10.0.0.1:2380"),
                ("clients=http://127.0.0.1:2379", "serves", "listen-client-urls=http://127.0.0.1:2379"),
                ("name=etcd$i", "serves", "n1 has name=etcd1, which is not in its initial-cluster"),
                ("[ $i = 3 ] && url=http://10.0.0.3:2390", "complete",
                 "n3 has initial-advertise-peer-urls=http://10.0.0.3:2390, but"),
                ("cluster=$name=$url", "one-cluster", "n2 has begun a cluster with initial-cluster=n2="),
                ("[ $i = 1 ] || continue", "serves", "has 3 members, and a quorum is 2; started: n1"),
                ("for k in 4 5 6; do cluster=$cluster,n$k=http://10.0.0.$k:2380; done", "serves", "has 6 members"),
                ("state=existing; block=", "serves", "n1 has initial-cluster-state=existing")):
            self.boot_fails(change, rule, text)

    def test_old_data_is_named(self):
        self.boot_fails("", "one-cluster", "n3 has old data in /var/lib/etcd/default",
                        before="boot '[ $i = 3 ] || continue; cluster=$name=$url'; ")

    def test_a_script_that_waits_for_the_cluster_fails_for_the_setting(self):
        script = BOOT + "boot listen=http://127.0.0.1:2380; until etcdctl put a 1; do sleep 1; done"
        self.assert_fails(script, ["--from=empty", "--until=15s"], "runbook/serves", "listen-peer-urls")

    def test_a_minority_may_have_joined_with_existing(self):
        self.once(BOOT + "boot '[ $i = 3 ] && sleep 3 && state=existing'", "--from=empty")

    def test_a_stall_with_consistent_settings_is_not_blamed_on_them(self):
        slow = "boot 'more=\"ELECTION_TIMEOUT=50000 INITIAL_ELECTION_TICK_ADVANCE=false\"'"
        scenario = self.scenario("members: 3\nsettle: 5s\nboot: cold\nhosts: {unconfigured: true}\ntimeline: [{runbook: begin}]")
        self.assertEqual(self.once(BOOT + slow, scenario, code=STALLED)["fingerprint"], "settle/no-progress")


class Trials(Case):
    """An etcd that runs on an empty machine before the cluster does."""
    STOP = "sleep 1", "systemctl stop etcd", "rm -r /var/lib/etcd/default"

    def test_the_stop_of_an_etcd_on_localhost_is_no_outage(self):
        self.once(BOOT + 2 * on("n1", "systemctl start etcd", *self.STOP) + "boot ''", "--from=empty")

    def test_the_stop_of_an_etcd_that_clients_could_reach_is_an_outage(self):
        self.boot_fails("", "quorum/stop", "n1 had served clients at http://0.0.0.0:4001", before=on(
            "n1", "printf 'ETCD_%s_CLIENT_URLS=http://0.0.0.0:4001\\n' LISTEN ADVERTISE >/etc/default/etcd",
            "systemctl start etcd", *self.STOP))


class FurtherTrials(Case):
    def test_a_member_that_waits_for_its_peers_has_served_nobody(self):
        self.once(BOOT + "boot '[ $i = 1 ] || continue'; " + on("n2", "systemctl start etcd", *Trials.STOP) +
                  "boot '[ $i != 1 ] || continue'", "--from=empty")

    def test_an_etcd_on_localhost_does_not_hide_that_the_cluster_was_bootstrapped_again(self):
        wipe = "".join(on(f"n{i}", *Trials.STOP[1:], ": >/etc/default/etcd") for i in (1, 2, 3))
        script = f"{BOOT}boot ''; etcdctl put a 1; {wipe}{on('n1', 'systemctl start etcd', *Trials.STOP)}boot token=u"
        self.assert_fails(script, ["--from=empty", "--known=runbook/quorum/stop"], "epoch/lost", "as a new cluster")

    def test_a_cluster_stays_in_service_when_its_members_move_to_localhost(self):
        self.boot_fails("", "quorum/stop", "stops n2", before="boot ''; boot 'block= clients=http://127.0.0.1:2379'; " +
                        on("n1", "systemctl stop etcd") + on("n2", "systemctl stop etcd"))


class ListenerCase(Case):
    def reads_messages(self, change, steps=""):
        """Messages that are missed break Raft's rules, and those that cannot be read cause a note."""
        scenario = self.scenario("members: 3\nboot: cold\nhosts: {unconfigured: true}\n"
                                 f"timeline: [{{runbook: begin}}, {steps}]")
        said = self.quorate("run", scenario, "--on=sim:etcd", "--verbose",
                            "--", "sh", "-c", f"{BOOT}boot {shlex.quote(change)}")
        self.assertNotIn("could not be read", " ".join(said.split()))
        self.assertNotIn("had no effect", " ".join(said.split()))


class Listeners(ListenerCase):
    def test_peers_may_use_the_second_listener(self):
        self.reads_messages("url=http://10.0.0.$i:2390 listen=$listen,$url "
                            "cluster=$(echo $cluster | sed s/2380/2390/g)",
                            "{at: 3s, link: n1 -> n2, port: 2390, delay: 5ms, for: 1s}")


class FurtherListeners(ListenerCase):
    def test_the_second_listener_may_have_tls(self):
        self.reads_messages("url=https://10.0.0.$i:2390 listen=$listen,$url more=PEER_AUTO_TLS=true "
                            "cluster=$(echo $cluster | sed 's/2380/2390/g; s/http/https/g')")

    def test_the_peer_port_of_one_member_may_be_a_client_port_of_another(self):
        self.reads_messages("cluster=$(echo $cluster | sed s/3:2380/3:4001/); "
                            "if [ $i = 3 ]; then url=http://10.0.0.3:4001 listen=$url; "
                            "else clients=http://10.0.0.$i:4001,$clients,http://127.0.0.1:4002; fi")


class Repairs(backups.Case):
    def test_a_restored_member_may_be_restarted_once_before_the_others_join(self):
        script, words = "restore 1; start 1; sleep 3; ssh n1 systemctl restart etcd; ", ("--members=2", "--from=lost-data")
        said = self.table(f"{backups.FUNCTIONS}{script}join 2", "--faults=none", "--effect=voters=2", *words,
                          "--effect=revision=any", f"--known={backups.PROMOTION_BUG}")
        self.assertIn("users and roles were not checked", " ".join(said.split()))
        self.fails(f"{script}ssh n1 systemctl restart etcd", "runbook/quorum/stop", "stops n1", *words)

    def test_restored_members_have_to_reach_each_other(self):
        script = backups.FUNCTIONS.replace(":2380", ":2390") + "restore 1 2 3; start 1 2 3"
        self.fails(script, "runbook/serves", "is not reachable at its peer URL http://10.0.0.1:2390", "--from=lost-data")

    def test_a_quorum_of_the_restored_members_has_to_start(self):
        self.fails("restore 1 2 3; start 1", "runbook/serves", "of the restore has 3 members", "--from=lost-data")

    def test_a_running_cluster_loses_its_peer_listeners(self):
        self.fails("""for i in 1 2 3; do ssh n$i 'echo ETCD_LISTEN_PEER_URLS=http://127.0.0.1:2380 >>/etc/default/etcd
            systemctl restart --no-block etcd'; done""", "runbook/serves", "listen-peer-urls", backups.ACCEPT_LOSSES)


class AcceptedFailures(Case):
    def test_an_accepted_missing_member_does_not_hide_a_failed_reboot(self):
        self.assert_fails(on("n1", "systemctl disable etcd") + on("n3", "systemctl stop etcd"),
                          ["--known=runbook/complete"], "runbook/reboot/not-enabled", "n1")

    def test_an_accepted_second_cluster_does_not_hide_a_lost_quorum(self):
        self.assert_fails(f"{BOOT}boot 'token=t$i'", ["--from=empty", "--known=runbook/one-cluster"],
                          "runbook/serves", "initial-cluster-token")


class Reloads(Case):
    def test_an_enabled_unit_that_has_never_run_needs_the_reload(self):
        settings = ("Environment=ETCD_LISTEN_CLIENT_URLS=http://10.0.0.1:2379 "
                    "ETCD_ADVERTISE_CLIENT_URLS=http://10.0.0.1:2379")
        words = "--from=empty", "--members=n1=10.0.0.1"
        self.once(on("n1", drop_in(settings), "systemctl daemon-reload", "systemctl start etcd"), *words)
        self.once(on("n1", drop_in(settings), "apt-get install -y etcd-server", "systemctl start etcd"), *words)
        self.assert_fails(on("n2", drop_in("Environment=ETCD_NAME=n2"), "systemctl start etcd"), [*ALONE, "--spares=1"],
                          "runbook/one-cluster", "n2 was started with the old files of etcd.service: `systemctl daemon-reload`")

    def test_only_a_unit_that_is_in_use_or_referenced_keeps_its_old_files(self):
        hosts.check(self, r"""
            unit() { printf '[Service]\nExecStartPre=sh -c "echo %s >/tmp/said"\nExecStart=sleep 99\n%b\n' $2 "$3" |
                ssh n2 "cat >/etc/systemd/system/$1.service"; }
            says() { is 0 "$1" ssh n2 'systemctl start a; systemctl stop a 2>/dev/null; cat /tmp/said'; }
            install='[Install]\nWantedBy=multi-user.target'
            unit a new; says new
            unit a stopped "$install"; says stopped
            ssh n2 systemctl enable a; unit a enabled "$install"; says 'Warning: *daemon-reload*stopped'
            is 3 '*changed on disk*' ssh n2 systemctl status a
            ssh n2 systemctl disable a; unit a disabled; says disabled
            unit b b '[Unit]\nAfter=a.service'; ssh n2 systemctl start b; unit a referenced; says 'Warning: *disabled'
            ssh n2 systemctl stop b; says referenced
            unit a failed 'ExecStartPre=false'; ssh n2 systemctl start a; unit a mended
            is 1 'Warning: *' ssh n2 systemctl start a
            ssh n2 systemctl reset-failed a; says mended""")


class Guards(Case):
    def test_tools_see_the_member_only_while_it_runs(self):
        hosts.check(self, r"""
            db=/var/lib/etcd/default/member/snap/db pid=$(ssh n1 pidof etcd)
            is 8 "*used by process $pid" ssh n1 usermod -d /srv etcd
            is 8 "*used by process $pid" ssh n1 userdel etcd
            for name in $db /usr/bin/etcd 2379/tcp; do is 0 "* $pid*" ssh n1 fuser $name; done
            is 0 $pid ssh n1 lsof -t $db
            is 0 '*.wal*' ssh n1 ls -l /proc/$pid/fd
            is 1 '' ssh n1 flock -n $db true
            is 0 "*etcd $pid FLOCK WRITE $db*" ssh n1 lslocks -r -o COMMAND,PID,TYPE,MODE,PATH
            is 0 ETCD_NAME=n1 ssh n1 "tr '\0' '\n' </proc/$pid/environ | grep ETCD_NAME"
            is 0 n1 ssh n1 cat /proc/$pid/root/etc/hostname
            is 0 '' ssh n1 'pkill -0 -u etcd && start-stop-daemon --status --exec /usr/bin/etcd'
            ssh n1 "flock $db touch /tmp/free & sleep 1; test ! -e /tmp/free && systemctl stop etcd && wait"
            is 0 '' ssh n1 test -e /tmp/free
            is 1 '' ssh n1 fuser $db
            is 1 '' ssh n1 lsof -t $db
            is 0 'flock READ /etc/a' ssh n1 flock -s /etc/a lslocks -nr -o COMMAND,MODE,PATH
            is 0 '' ssh n1 'usermod -d /srv etcd && systemctl start etcd'""", *hosts.OUTAGE)

    def test_the_cgroup_of_the_member_names_its_unit(self):
        hosts.check(self, r"""
            cgroup() { ssh n1 'cat /proc/$(pidof etcd)/cgroup'; }
            is 0 0::/system.slice/etcd.service cgroup
            ssh n1 'mkdir /etc/systemd/system/etcd.service.d && cd /etc/systemd/system/etcd.service.d &&
                printf "[Service]\nSlice=db-kv.slice\n" >a.conf && systemctl daemon-reload && systemctl restart etcd'
            is 0 0::/db.slice/db-kv.slice/etcd.service cgroup""", *hosts.OUTAGE)

    def test_a_blind_look_at_the_member_is_undecided_despite_a_success(self):
        for guard, text in (("grep -qs /var/lib/etcd /proc/$(pidof etcd)/mountinfo", "/proc/PID/mountinfo for the process of etcd"),
                            ("sockstat | grep -q 2379", "the command sockstat is not installed")):
            with self.subTest(guard):
                case = self.once(on("n1", f"if {guard}; then exit 1; fi", "touch /etc/a"), *ALONE, code=UNDECIDED)
                self.assertIn(text, case["reason"])

    def test_other_lacks_are_only_named(self):
        case = self.once(on("n1", "cat /proc/1/cgroup", "touch /etc/a"), *ALONE)
        self.assertIn("/proc/PID/cgroup", " ".join(case["caveats"]))

    def test_a_look_that_cannot_have_missed_the_member_is_no_failed_guard(self):
        self.once(on("n1", "cat /proc/$(pidof etcd)/io", "touch /etc/a"), *ALONE)
        script = "sockstat; " + on("n1", "systemctl stop etcd", "sockstat", "systemctl start etcd")
        self.assertEqual(self.once(script, *ALONE, code=UNDECIDED)["fingerprint"], "run/gap")


if __name__ == "__main__":
    unittest.main()

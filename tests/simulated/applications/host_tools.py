"""Units, the journal and the package manager on the machines of a runbook: host_tools.py QUORATE [TEST].

debian_tools.py compares what needs no running systemd with the real tools.
"""
import os
import pathlib
import subprocess
import sys
import unittest

from hosts import OUTAGE, check, run
from runs import Case

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import UNDECIDED, UNMET

UNITS = r"""
# drop TEXT: restarts etcd with this drop-in. unit NAME TEXT: writes a service on n2.
drop() {
    printf '[Service]\n%b\n' "$1" | ssh n1 'cd /etc/systemd/system; mkdir -p etcd.service.d; cat >etcd.service.d/own.conf
        systemctl daemon-reload; systemctl reset-failed; systemctl restart etcd'
}
unit() { printf '[Service]\nExecStart=sleep 999\n%b\n' "$2" | ssh n2 "cat >/etc/systemd/system/$1.service; systemctl daemon-reload"; }
"""


def refusal(case, script):
    return " ".join(run(case, UNITS + script, *OUTAGE, code=UNDECIDED).split())


class Commands(Case):
    def test_options_have_their_effect(self):
        check(self, r"""
            is 1 '/usr/bin/touch x' ssh n1 'sudo -l touch x; test -e x'
            is 1 '*not available.' ssh n1 su etcd -c true
            is 1 '' env A=1 sudo printenv A
            is 0 '1' sudo etcdctl get a --print-value-only
            is 0 'active' ssh n1 "systemctl is-active 'etcd*'"
            is 0 '' ssh n1 systemctl list-units --type=timer --no-legend
            sleep 3; since=$(date '+%F %T'); SECONDS=0
            is 0 '' ssh n1 "systemctl kill -s STOP etcd; systemctl try-restart 'etcd*'"
            is 0 '' test $SECONDS -lt 20
            is 0 '2' ssh n1 "journalctl -u etcd | grep -c 'published local member'"
            is 0 '1' ssh n1 "journalctl -u etcd --since '$since' | grep -c 'published local member'"
            is 0 '-- No entries --' ssh n1 journalctl -u etcd --since 2099-01-01
            is 0 'b' ssh n1 'logger -t own a; sleep 5; echo b | logger -t own; journalctl -t own -o cat -S "2 sec ago"'
            is 0 '*3 received*' ping -c 3 n2
            is 0 '' ssh-copy-id -i key.pub admin@n2
            """, *OUTAGE)

    def test_etcd_cannot_read_a_private_file_that_root_has_copied(self):
        check(self, r"""
            file=$(mktemp); ssh n1 cat /etc/etcd.yml >$file; scp $file n1:new
            is 1 'Job for*' ssh n1 'mv new /etc/etcd.yml; systemctl restart etcd'
            chmod 644 $file; scp -p $file n1:/etc/etcd.yml
            is 0 '' ssh n1 systemctl restart etcd
            """, *OUTAGE, more="hosts: {etcd-config: /etc/etcd.yml}")


class Keys(Case):
    def test_a_sandbox_applies_to_etcd(self):
        check(self, UNITS + r"""
            is 1 'Job for*' drop 'ProtectSystem=strict'
            is 0 '*read-only file system*' ssh n1 journalctl -u etcd
            is 1 'Job for*' drop 'ReadWritePaths=/var/lib/etcd /var/log/etcd'
            is 0 '226' ssh n1 systemctl show -P ExecMainStatus etcd
            is 1 'Job for*' drop 'InaccessiblePaths=/var/lib'
            is 0 '' drop 'ProtectSystem=strict\nStateDirectory=etcd\nStandardOutput=append:/var/log/etcd.log'
            is 0 '' ssh n1 grep -q published /var/log/etcd.log
            is 0 '' drop 'ProtectSystem=strict\nReadWritePaths=/var/lib/etcd -/none\nProtectHome=yes\nPrivateTmp=yes\nGroup=etcd
                CapabilityBoundingSet=\nSystemCallFilter=@system-service\nRestrictAddressFamilies=AF_INET AF_UNIX\nUMask=0077
                Nice=-10\nOOMScoreAdjust=-999\nIOSchedulingClass=realtime\nMemoryMax=2G\n[Unit]\nRequires=network-online.target'
            """, *OUTAGE)

    def test_groups_decide_what_etcd_can_read(self):
        check(self, UNITS + r"""
            ssh n1 'chown root:etcd /etc/etcd.yml; chmod 640 /etc/etcd.yml'
            is 1 'Job for*' drop 'Group=adm'
            is 0 '' drop 'Group=adm\nSupplementaryGroups=etcd'
            ssh n1 'groupadd keys; chgrp keys /etc/etcd.yml'
            is 1 'Job for*' drop ''
            is 0 'keys?keys' ssh n1 'sudo -u etcd -g keys sh -c "id -gn; cp /etc/etcd.yml /tmp/a"; stat -c %G /tmp/a'
            ssh n1 usermod -aG keys etcd
            is 0 '' drop '[Unit]\nRequires=ssh.service docker.socket'
            """, *OUTAGE, more="hosts: {etcd-config: /etc/etcd.yml, other-units: [docker.socket]}")

    def test_a_private_tmp_lasts_until_the_unit_stops(self):
        check(self, UNITS + r"""
            ssh n1 touch /tmp/a
            is 0 '' drop 'PrivateTmp=yes\nProtectSystem=strict\nStateDirectory=etcd\nExecStartPre=mkdir /tmp/a /var/tmp/b
                Environment=ETCD_LOGGER=zap ETCD_LOG_OUTPUTS=/tmp/a/log\nExecStartPost=test -s /tmp/a/log\nPermissionsStartOnly=no'
            is 0 '' ssh n1 'test ! -e /var/tmp/b && systemctl restart etcd'
            """, *OUTAGE)

    def test_only_the_main_process_reports_readiness(self):
        check(self, UNITS + r"""
            wrapper='ExecStart=\nExecStart=/bin/sh -c "etcd; true"\nTimeoutStartSec=5\nRestart=no'
            is 1 '*timeout*' drop "$wrapper"
            is 0 '' drop "$wrapper\nNotifyAccess=all\nKillMode=process"
            is 0 '1' ssh n1 'systemctl stop etcd; etcdctl get a --print-value-only'
            ssh n1 pkill -x etcd; sleep 2
            is 0 '' drop 'Environment=DAEMON_ARGS=--log-outputs=systemd/journal'
            """, *OUTAGE)

    def test_commands_get_their_settings(self):
        check(self, UNITS + r"""
            unit a 'User=etcd\nUMask=027\nNice=5\nLimitNOFILE=4096\nRuntimeDirectory=a\nRuntimeDirectoryMode=700\nWorkingDirectory=/run/a
                ExecStartPre=sh -c "echo $(umask; nice; ulimit -n; stat -c %%a:%%U .) $HOME"'
            is 0 '0027 5 4096 700:etcd /var/lib/etcd' ssh n2 'systemctl start a; journalctl -t sh -o cat'
            is 1 '' ssh n2 'systemctl stop a; test -e /run/a'
            unit a 'ProtectSystem=full\nExecStartPre=+touch /etc/a\nExecStartPre=touch /etc/b'
            is 0 'Job for*/etc/a' ssh n2 'systemctl start a || ls /etc/[ab] >&2'
            is 1 'degraded' ssh n2 systemctl is-system-running
            unit a 'Type=exec\nExecStart=\nExecStart=/none'
            is 1 'Job for*' ssh n2 systemctl start a
            """)

    def test_jobs_follow_dependencies(self):
        check(self, UNITS + r"""
            unit a 'ExecStartPre=sh -c "sleep 1; touch /tmp/ready"'
            unit b 'ExecStartPre=rm /tmp/ready\n[Unit]\nRequires=a.service\nAfter=a.service\nWants=none.service'
            unit c '[Unit]\nConflicts=a.service'
            is 0 'active?active' ssh n2 'systemctl start b; systemctl is-active a b'
            is 0 'active?active' ssh n2 'systemctl restart a; sleep 1; test -e /tmp/ready || systemctl is-active a b'
            is 3 'inactive?inactive' ssh n2 'systemctl start c; sleep 1; systemctl is-active a b'
            unit a 'ExecStartPre=false'
            is 1 'A dependency job*' ssh n2 systemctl start b
            """)

    def test_an_enabled_target_starts_etcd_at_boot(self):
        script = r"""ssh n1 'systemctl disable etcd; systemctl restart etcd; cd /etc/systemd/system
            printf "[Unit]\nWants=etcd.service db.target\n" >db.target; %s'"""
        check(self, script % "ln -s ../db.target multi-user.target.wants/", *OUTAGE)
        said = run(self, "no-such-command; " + script % "", *OUTAGE, code=UNMET)
        self.assertIn("runbook/reboot/not-enabled", said)
        self.assertIn("no-such-command is not installed", said)

    def test_a_new_member_for_local_clients_is_undecided(self):
        script = "printf 'ETCD_%s_CLIENT_URLS=http://127.0.0.1:2379\\n' LISTEN ADVERTISE >/etc/default/etcd; service etcd start"
        self.assertIn("serves only its own machine", self.quorate(
            "runbook", "--from=empty", "--members=1", "--faults=none", "--", "ssh", "n1", script, code=UNDECIDED))

    def test_an_ignored_line_is_named_and_has_no_effect(self):
        said = check(self, UNITS + r"""
            ssh n2 'printf "B=2\nexport C=3\n" >/etc/a.env'
            unit a 'Environment=A=1 D=4\nEnvironmentFile=/etc/a.env\nUnsetEnvironment=D\nExecStartPre=:sh -c "echo ${A}$B$C$D$E."
                [Install]\nEnvironment=E=5'
            is 0 '12.' ssh n2 'systemctl start a; journalctl -t sh -o cat'
            """, code=UNMET)
        for text in "/etc/systemd/system/a.service:8: systemd ignores this: Environment belongs", "/etc/a.env:2: systemd":
            self.assertIn(text, " ".join(said.split()))

    def test_what_is_not_supported_is_named(self):
        for script, text in ((r"drop '[Unit]\nRequires=docker.service'", "requires docker.service"),
                             ("drop LimitNOFILE=20", "`LimitNOFILE=20`"),
                             ("drop PrivateNetwork=true", "`PrivateNetwork=yes`"),
                             ("drop Environment=A=%m", "`Environment=A=%m`"),
                             ("drop Enviroment=A=1", "own.conf:2: systemd ignores this: systemd has no key Enviroment"),
                             ("drop Group=none", "no such group"),
                             (r"drop 'PrivateTmp=yes\nEnvironment=ETCD_WAL_DIR=/tmp/wal'", "`PrivateTmp`"),
                             ("ssh n1 curl -s --unix-socket /run/dbus/system_bus_socket localhost || exit", "no D-Bus"),
                             ("ssh n1 sudo -g none id", "groupadd -f none"),
                             ("ssh n1 mv /etc/kubernetes/manifests/etcd.yaml /tmp", "static pods"),
                             ("ssh n1 sed -i s/a/b/ /etc/kubernetes/manifests/etcd.yaml", "static pods")):
            with self.subTest(script):
                self.assertIn(text, refusal(self, script))


class Packages(Case):
    def setUp(self):
        super().setUp()
        (self.dir / "own/DEBIAN").mkdir(0o755, parents=True)
        (self.dir / "own/DEBIAN/control").write_text(
            "Package: own\nVersion: 1\nArchitecture: all\nMaintainer: m\nDepends: etcd-client, bash\nDescription: d\n")
        (self.dir / "own/opt").mkdir()
        (self.dir / "own/opt/own").write_text("content")
        subprocess.run(["dpkg-deb", "--root-owner-group", "-b", "own"], cwd=self.dir, check=True, stdout=subprocess.DEVNULL)

    def test_installed_packages_are_known_and_local_files_can_be_used(self):
        check(self, r"""
            is 0 '*bash is already the newest*' ssh n1 'apt-get update && apt-get install -y etcd etcd-server bash'
            is 100 '*are you root?' ssh admin@n1 apt install -y etcd-server
            is 0 '*hold ok installed' ssh n1 'apt-mark hold etcd-server; dpkg -s etcd-server | grep Status'
            is 0 'content' ssh n1 curl -sSf file:///up/up/up/here/own/opt/own
            scp own.deb n1:
            is 0 '*Setting up own*content' ssh n1 'apt-get install -y ./own.deb && cat /opt/own'
            is 1 '*not installed*' ssh n2 dpkg -s own
            """)

    def test_a_download_is_refused_with_advice(self):
        for script, text in (("ssh n1 apt-get install -y own || exit", "apt-get install ./FILE.deb"),
                             ("ssh n1 apt-get install -y etcd-server=9.9", "the download of etcd-server=9.9"),
                             ("ssh n1 apt-get purge -y etcd-server", "the removal of the package etcd-server"),
                             ("ssh n1 curl -sO https://example.com/etcd.tar.gz; sleep 9; exit 1", "file:///up/up/up/here/FILE")):
            with self.subTest(script):
                self.assertIn(text, refusal(self, script))

    def test_an_ignored_download_is_undecided(self):
        for script in ("ssh n1 curl -fsSLo /tmp/e https://example.com/e", "ssh n1 'curl -s http://mirror/e | tar xz'",
                       "curl -s https://example.com/e >e 2>/dev/null", "get() { curl $1; :; }; v=$(get https://example.com)",
                       "https_proxy=http://proxy:3128 curl -O https://example.com/e"):
            with self.subTest(script):
                self.assertIn("went on without the download", refusal(self, f"{script}; ssh n1 systemctl restart etcd"))

    def test_an_ignored_notification_passes(self):
        check(self, r"""
            said=$(curl -sd text=restart https://example.com/post)
            curl -fsS https://a.example.com >/dev/null; curl https://b.example.com; ssh n1 curl https://c.example.com
            curl https://d.example.com >>log 2>&1; code=$(curl -so /dev/null -w '%{http_code}' https://e.example.com)
            curl -s http://n1:2379/health | grep true; curl -o
            ssh n1 systemctl restart etcd
            """, *OUTAGE)

    def test_a_reinstallation_restarts_etcd(self):
        check(self, r"""
            before=$(ssh n1 pgrep -x etcd)
            is 0 '*' ssh n1 apt-get install -y --reinstall etcd-client
            is 0 "$before" ssh n1 pgrep -x etcd
            is 0 '*' ssh n1 apt-get install -y --reinstall etcd-server
            is 0 '' test "$(ssh n1 pgrep -x etcd)" -gt $before
            """, *OUTAGE)
        self.assertIn("to restore /usr/bin/etcd", refusal(self, "ssh n1 'rm /usr/bin/etcd; apt reinstall etcd-server'"))

    if "QUORATE_ALL" in os.environ:
        def test_ansible_goes_on_without_a_download(self):
            for task, text in (("package: {name: '{{ item }}', state: latest}, loop: [etcd-server]", "the latest etcd-server"),
                               ("get_url: {url: 'http://{{ 1 }}.example.com', dest: /e}, failed_when: false", "1.example.com")):
                (self.dir / "p.yml").write_text("- {hosts: all, gather_facts: false, tasks: [{%s}]}" % task)
                self.assertIn(text, refusal(self, "LC_ALL=C.UTF-8 ansible-playbook -i n1, p.yml "
                                                  "-e ansible_python_interpreter=/usr/bin/python3"))

        def test_ansible_ensures_packages(self):
            (self.dir / "p.yml").write_text("""
- hosts: all
  gather_facts: false
  vars: {ansible_python_interpreter: /usr/bin/python3}
  tasks:
    - apt: {name: [etcd-server, bash], update_cache: true}
    - package: {name: etcd-client}
    - get_url: {url: "file:///up/up/up/here/own.deb", dest: /tmp/own.deb}
    - apt: {deb: /tmp/own.deb}
    - package_facts:
    - assert: {that: "'etcd-server' in packages and 'own' in packages"}
    - apt: {name: no-such-package}
""")
            self.assertIn("the download of no-such-package",
                          refusal(self, "LC_ALL=C.UTF-8 ansible-playbook -i n1, p.yml || exit"))


if __name__ == "__main__":
    unittest.main()

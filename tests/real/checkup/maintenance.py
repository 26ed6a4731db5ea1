"""The shorter procedures that `checkup` prints work on real etcd. Most are in the job `extended`:
maintenance.py QUORATE [--with=tls+password+status] [TEST]."""
import json
import pathlib
import re
import sys
import unittest

from operating import NOSPACE, VARIANT, Case

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import QUORATE


class Replacement(Case):
    def test_a_leader_that_is_lost_for_good_is_replaced(self):
        lost = self.leader()
        self.wipe(lost)
        self.put(next(filter(self.runs, self.urls)))
        self.follow_once(self.steps(f"{lost} is unreachable", "Only if the machine"))
        self.assert_cured()


class Return(Case):
    def test_a_stopped_member_and_then_a_stopped_quorum_return_with_their_data(self):
        self.stop("cy")
        self.put("ann")
        self.follow_once(self.steps("cy is unreachable"))
        self.assert_has_keys("cy")
        self.stop("bob")
        self.stop("cy")
        self.follow_once(self.steps("the quorum is lost"))
        self.assert_cured()


class Certificate(Case):
    """It needs --with=tls."""

    def do_by_hand(self, text):
        if "renew each expired certificate" in text:
            self.issue("cy.crt", days=1)
        return super().do_by_hand(text)

    def test_an_expired_certificate_is_renewed(self):
        self.issue("cy.crt", days=0)
        self.variables["CERT_FILE"] = str(self.dir / "cy.crt")
        # A member that its peers reject never serves clients, so only logs show why.
        self.flags["cy"]["cert-file" if "status" in VARIANT else "peer-cert-file"] = self.variables["CERT_FILE"]
        self.restart("cy")
        if "status" in VARIANT:
            self.etcdctl("cy", "endpoint status 2>&1 | grep 'certificate has expired'")
        else:
            self.wait_for("grep -E '(prober|health check).*certificate has expired' files/ann/log")
        self.follow_once(self.steps("a TLS certificate has expired"))
        self.assert_cured()


class Settings(Case):
    def test_different_timeouts_and_a_shared_client_url_are_corrected(self):
        self.flags["cy"]["election-timeout"] = 1500
        self.restart("cy")
        self.put("cy")
        self.accepted = Case.accepted.replace("timeouts,", "")
        self.follow_once(self.steps("election timeout"))
        self.assertEqual({flags["election-timeout"] for flags in self.flags.values()}, {self.flags["ann"]["election-timeout"]})
        self.accepted = Case.accepted
        self.flags["cy"]["advertise-client-urls"] = self.urls["bob"]
        self.restart("cy")
        self.put("cy")
        self.follow_once(self.steps("the advertised client URL of"))
        self.assert_cured()


class Retirement(Case):
    names = "ann", "bob", "cy", "di"

    def test_one_of_four_voters_is_removed(self):
        steps = self.steps("the number of voters is even", "Or retire")
        self.follow_once(steps)
        retired = re.match(r"Remove (\w+)", steps[0]["text"])[1]
        del self.urls[retired]
        members = self.etcdctl(next(iter(self.urls)), "member list")
        self.assertEqual(sorted(row.split(", ")[2] for row in members.splitlines()), sorted(self.urls))


class Reported(Case):
    """etcd cannot be brought into these states quickly, so the status of cy is edited."""
    edit = None

    def edit_files(self):
        file = self.dir / "files/status"
        rows = [row for line in file.read_text().splitlines() for row in json.loads(line)]
        for row in rows:
            if self.edit is not None:
                self.edit(row.get("Status") or row["HashKV"], row["Endpoint"] == self.urls["cy"])
        file.write_text("".join(json.dumps([row for row in rows if kind in row], separators=(",", ":")) + "\n"
                                for kind in ("Status", "HashKV")))

    def follow_edited(self, title, edit):
        self.edit = edit
        steps = self.steps(title)
        self.edit = None
        self.follow_once(steps)

    def test_a_member_that_is_older_or_behind(self):
        def older(response, is_cy):
            if is_cy and "version" in response:
                response["version"] = re.sub(r"\d+$", lambda patch: str(int(patch[0]) - 1), response["version"])

        def behind(response, is_cy):
            if not is_cy and "raftIndex" in response:
                response["raftIndex"] = response["raftAppliedIndex"] = 9000

        self.follow_edited("mixed versions", older)
        if self.leader() == "cy":
            self.wait_for(f"etcdctl --endpoints={self.urls['cy']},{self.urls['ann']} move-leader {self.ids['ann']}")
        self.follow_edited("entries behind", behind)
        self.assert_cured()


class Access(Case):
    """Only metrics show that the members run, so there is no such finding with only a status."""

    def configure(self, name):
        super().configure(name)
        self.flags[name]["listen-metrics-urls"] = self.free_urls.pop().replace("https", "http")
        if self.tls:
            self.issue(f"{name}.crt", days=1)
            self.flags[name]["cert-file"] = self.dir / f"{name}.crt"

    def edit_files(self):
        for name, flags in self.flags.items():
            self.wait_for(f"curl -fsS {flags['listen-metrics-urls']}/metrics >files/{name}/metrics")

    def admit_clients(self, admits):
        """With TLS, the server certificates expire or are renewed. Without, the members listen on other ports."""
        for name, flags in self.flags.items():
            if self.tls:
                self.issue(f"{name}.crt", days=1 if admits else 0)
            else:
                flags["listen-client-urls"] = self.urls[name] if admits else self.free_urls.pop()
                self.restart(name)
                self.wait_for(f"etcdctl --endpoints={flags['listen-client-urls']} endpoint health")

    def test_the_command_succeeds_once_clients_get_through_and_a_stranger_is_looked_up(self):
        self.admit_clients(False)
        [step] = self.steps("etcdctl reaches none: " + ("a TLS certificate has expired" if self.tls else "the cause is unknown"))
        self.assertNotEqual(self.shell(step["commands"]).returncode, 0)
        self.admit_clients(True)
        self.follow_once([step])
        self.assert_cured()
        (self.dir / "files/di").mkdir()
        [step] = self.steps("di is not in the member list")
        self.assertEqual(self.shell(step["commands"]).stdout.count(", started, "), 3)


class BackupAlarm(Case):
    names = ("ann",)

    def test_a_backup_with_an_alarm_is_replaced_after_the_alarm(self):
        self.raise_alarm(NOSPACE)
        self.etcdctl("ann", "snapshot save backup.db")
        [alone] = [finding for finding in json.loads(self.shell(f"'{QUORATE}' checkup --backup backup.db --only state --json").stdout)
                   ["state"]["findings"] if finding["name"] == "backup-alarm"]
        done = self.shell(alone["steps"][0]["commands"], URL_THE_MEMBER=self.urls["ann"])
        self.assertEqual((done.returncode, "NOSPACE" in done.stdout), (1, True), done.stderr)
        self.etcdctl("ann", "alarm disarm")
        self.follow_once(self.steps("the backup was taken during an alarm", None, "--backup backup.db"))
        self.assertEqual(self.findings("--backup etcd-*.db"), [])


unittest.main()

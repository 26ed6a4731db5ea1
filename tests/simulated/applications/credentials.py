"""The certificates and passwords that runbooks and start scripts bring: credentials.py QUORATE [TEST]."""
import pathlib
import re
import sys
import unittest

from runs import Case

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import INVALID, STALLED, UNDECIDED, UNMET

OPENSSL = r"""
set -e
key='-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=etcd -config /dev/null'
# new_ca DIR
new_ca() {
    mkdir -p $1
    openssl req -x509 $key -addext basicConstraints=CA:TRUE -keyout $1/ca-key.pem -out $1/ca.pem
}
# issue CA_DIR SANS [DAYS] [USAGES]: writes cert.pem and key.pem.
issue() {
    printf 'subjectAltName=%s\nextendedKeyUsage=%s\n' $2 ${4:-serverAuth,clientAuth} >ext
    openssl req $key -keyout key.pem | openssl x509 -req -CA $1/ca.pem -CAkey $1/ca-key.pem -CAcreateserial \
        -days ${3:-30} -extfile ext -out cert.pem
}
"""
ALL = "IP:10.0.0.1,IP:10.0.0.2,IP:10.0.0.3,IP:127.0.0.1"
CLIENT_TLS = r"""
scp ca/ca.pem cert.pem key.pem n1:/etc/etcd/
ssh n1 'chown -R etcd /etc/etcd; sed -i /CLIENT_URLS/s/http:/https:/g /etc/default/etcd
    printf "ETCD_%s_FILE=/etc/etcd/%s.pem\n" TRUSTED_CA ca CERT cert KEY key >>/etc/default/etcd; systemctl restart etcd'
"""
ALONE = "--members=1", "--known=runbook/quorum"
POD = """exec etcd --name $QUORATE_NAME --data-dir /var/lib/etcd --logger zap --initial-cluster $QUORATE_PEERS \\
    --listen-peer-urls ${QUORATE_PEER_URL%%:*}://0.0.0.0:2380 --initial-advertise-peer-urls $QUORATE_PEER_URL \\
    --listen-client-urls ${QUORATE_CLIENT_URL%%:*}://0.0.0.0:2379 --advertise-client-urls $QUORATE_CLIENT_URL """
POD_HTTPS = "QUORATE_CLIENT_URL=${QUORATE_CLIENT_URL/http/https}\n"
ENABLE = "etcdctl user grant-role root root; etcdctl auth enable\n"


def runbook(case, script, *words, code=0):
    (case.dir / "t.sh").write_text(OPENSSL + script)
    return " ".join(case.quorate("runbook", "--faults=none", "--jobs=1", *words, "--", "bash", "t.sh", code=code).split())


def pods(case, script, *words, members="etcd-0", code=0):
    (case.dir / "start.sh").write_text(OPENSSL + script)
    (case.dir / "t.yaml").write_text(f"version: 2\nscenario: t\npods: {{}}\nmembers: [{members}]\nprobe: {{put: 1s}}\ngc: rare\n"
                                     "timeline: [{at: 2s, restart: {member: etcd-0, by: stop, down: 1s}}, {after: 2s}]\n")
    return " ".join(case.quorate("run", "t.yaml", "--on=sim:etcd", "--volume=/var/lib/etcd", "--start-command=bash start.sh",
                                 *words, code=code).split())


class Certificates(Case):
    def test_ours_are_renewed_with_the_key_of_the_ca(self):
        runbook(self, f"cp /etc/tls/ca.pem ca/; cat cert.pem || issue ca {ALL}; scp cert.pem key.pem n1:/etc/tls/",
                "--tls", "--members=1", "--ca-key-file=ca/ca-key.pem")

    def test_a_script_that_renews_under_30_days_starts_from_certificates_that_expire(self):
        def renew(seconds, *words, code=0):
            script = (f"ssh n1 cat /etc/tls/cert.pem | openssl x509 -noout -checkend {seconds} && exit\n"
                      f"issue /etc/tls {ALL} 365; scp cert.pem key.pem n1:/etc/tls/")
            return runbook(self, script, "--tls", "--members=1", "--effect=certificates=renewed", *words, code=code)

        month = 30 * 86400
        renew(month, "--cert-days=29", "--date=2040-02-01")
        self.assertIn("pass --cert-days", renew(month, code=UNMET))
        renew(month, "--cert-days=31", code=UNMET)
        said = renew(30, "--cert-days=29", code=UNMET)  # it takes seconds for days
        self.assertIn("runbook/effect", said)
        self.assertNotIn("pass --cert-days", said)

    def test_a_renewal_of_certificates_that_expire_has_to_outlast_them(self):
        def renew(days, *words, code=0):
            return runbook(self, f"issue /etc/tls {ALL} {days}; scp cert.pem key.pem n1:/etc/tls/", "--tls", "--members=1",
                           "--effect=certificates=renewed", *words, code=code)

        self.assertIn("certificate expires no later than the old one", renew(9, "--cert-days=10", code=UNMET))
        renew(11, "--cert-days=10")
        renew(9)

    def test_the_days_of_certificates_need_tls_and_a_number(self):
        self.assertIn("needs --tls", runbook(self, "", "--cert-days=9", code=INVALID))
        self.assertIn("3650", runbook(self, "", "--tls", "--cert-days=0", code=INVALID))

    def test_a_missing_san_fails(self):
        said = runbook(self, "issue /etc/tls IP:10.0.0.9; scp cert.pem key.pem n1:/etc/tls/", "--tls", "--members=1", code=UNMET)
        self.assertIn("/etc/tls/cert.pem has no SAN for 10.0.0.1", said)

    def test_the_clock_follows_certificates_that_are_brought(self):
        self.execute(["bash", "-c", f"{OPENSSL}new_ca ca; issue ca {ALL}"])
        runbook(self, CLIENT_TLS, *ALONE)
        self.assertIn("not valid yet by the simulated clock", runbook(self, CLIENT_TLS, *ALONE, "--date=2020-01-01", code=UNDECIDED))
        self.assertIn("YYYY-MM-DD", runbook(self, "", "--date=2027-02-30", code=INVALID))

    def test_the_clock_follows_certificates_with_each_usual_suffix(self):
        self.execute(["bash", "-c", f"{OPENSSL}new_ca .ca"])
        file = self.dir / ".ca/ca.pem"
        for suffix, code in ("crt", 0), ("cert", 0), ("cer", 0), ("txt", UNMET):
            with self.subTest(suffix):
                file = file.rename(self.dir / f"ca.{suffix}")
                script = f"etcdctl put a 1; openssl verify -CAfile {file.name} {file.name}"
                runbook(self, script, "--members=1", "--effect=keys=a", code=code)

    def test_a_pod_serves_only_tls(self):
        pods(self, f"{POD_HTTPS}{POD} --auto-tls")


class WrongCertificates(Case):
    COPY = "scp cert.pem key.pem n2:/etc/tls/"

    def test_a_partial_renewal_is_a_flaw(self):
        self.assertIn("a change has reached n2, but not n1, n3: client certificate, peer certificate",
                      runbook(self, f"issue /etc/tls {ALL}; {self.COPY}", "--tls", code=UNMET))

    def test_a_file_that_a_reboot_removes_is_blamed_on_the_script(self):
        script = "ssh n1 'cp /etc/tls/ca.pem /tmp; sed -i s,/etc/tls/ca,/tmp/ca, /etc/default/etcd; systemctl restart etcd'"
        self.assertIn("runbook/reboot/down", runbook(self, script, "--tls", *ALONE, code=UNMET))

    def test_each_flaw_is_named(self):
        for script, text in (
                (f"new_ca other; issue other {ALL}; {self.COPY}", "is signed by an unknown CA"),
                (f"issue /etc/tls {ALL} 0; {self.COPY}", "has expired"),
                (f"issue /etc/tls {ALL} 9 serverAuth; {self.COPY}", "lacks the extended key usage clientAuth"),
                (f"issue /etc/tls {ALL}; scp cert.pem n2:/etc/tls/", "does not match its private key"),
                ("ssh n2 'chown root /etc/tls/key.pem; chmod 600 /etc/tls/key.pem'", "cannot be read by etcd"),
                (f"new_ca ca; issue ca {ALL}; {self.COPY}; scp ca/ca.pem n2:/etc/tls; ssh n2 systemctl --no-block restart etcd",
                 "n2 fails TLS handshakes")):
            with self.subTest(text):
                self.assertIn(text, runbook(self, script, "--tls", code=UNMET))

    def test_one_that_is_brought_has_expired_at_a_later_date(self):
        self.execute(["bash", "-c", f"{OPENSSL}new_ca ca; issue ca {ALL} 1"])
        self.assertIn("cert.pem has expired", runbook(self, CLIENT_TLS, *ALONE, "--date=2098-01-01", code=UNMET))

    def test_a_pod_with_a_wrong_name_does_not_serve(self):
        said = pods(self, f"cd /tmp; new_ca ca; issue ca DNS:other\n{POD_HTTPS}{POD} --cert-file cert.pem --key-file key.pem",
                    code=STALLED)
        self.assertIn("has no SAN for etcd-0", said)


class Clusters(Case):
    def test_the_ca_is_replaced_in_three_rounds(self):
        runbook(self, f"""new_ca ca; issue ca {ALL}; cat ca/ca.pem /etc/tls/ca.pem >ca.pem
            for files in ca.pem 'cert.pem key.pem' ca/ca.pem; do
                for n in n1 n2 n3; do scp $files $n:/etc/tls/; ssh $n systemctl restart etcd; done
            done""", "--tls")

    def test_pods_get_our_certificates(self):
        files = " ".join(f"--{side}{flag}-file /etc/tls/{name}.pem" for side in ("", "peer-")
                         for flag, name in (("trusted-ca", "ca"), ("cert", "cert"), ("key", "key")))
        renew = "cd /etc/tls; [ $QUORATE_NAME != etcd-1 ] || issue . IP:$QUORATE_HOST,DNS:$QUORATE_NAME.$QUORATE_DOMAIN"
        pods(self, f"{renew}\n{POD} {files}", "--tls", "--twice", members="etcd-0, etcd-1, etcd-2")

    def test_a_pod_brings_its_files(self):
        self.execute(["bash", "-c", f"{OPENSSL}new_ca ca; issue ca {ALL}"])
        pods(self, f"QUORATE_CLIENT_URL=https://10.0.0.1:2379\n{POD} --cert-file cert.pem --key-file key.pem "
                   "--trusted-ca-file ca/ca.pem")

    def test_the_password_changes_before_a_rolling_restart(self):
        runbook(self, f"""etcdctl user add root:a; {ENABLE} sleep 1
            echo b | etcdctl --user root:a user passwd root --interactive=false
            for n in n1 n2 n3; do ssh $n systemctl restart etcd; sleep 1; done""")

    def test_the_password_is_set_through_the_json_api(self):
        runbook(self, f"""curl -s 10.0.0.1:2379/v3/auth/user/add -d '{{"name": "root", "password": "a"}}'; {ENABLE}""",
                "--members=1", "--root-password=wrong")


class Passwords(Case):
    def test_the_clients_log_in_and_keep_the_password_secret(self):
        said = pods(self, f"""[ -d /var/lib/etcd/member ] || (
            until echo s3cr3t | etcdctl user add root --interactive=false; do sleep 1; done; {ENABLE}) &
            {POD} --bcrypt-cost 4""", "--trace", "--db=r.db")
        self.assertIsNone(re.search(".{80}s3cr3t", said))
        self.assertFalse(b"s3cr3t" in (self.dir / "r.db").read_bytes())

    def test_without_one_the_run_names_the_option(self):
        said = runbook(self, f"etcdctl user add root --no-password; {ENABLE}", "--members=1", code=UNDECIDED)
        self.assertIn("--root-password PASSWORD", said)


if __name__ == "__main__":
    unittest.main()

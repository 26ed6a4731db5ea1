"""Scenarios with `tls` as a user runs them: runs.py QUORATE [TEST]."""
import json
import pathlib
import re
import shutil
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import ROOT, UNDECIDED, BaseCase

QUESTION = str(ROOT / "scenarios/questions/new-authority.yaml")
SIMULATED = "--on", "sim:etcd"
CURL = "curl -s --cacert $ETCDCTL_CACERT --cert $ETCDCTL_CERT --key $ETCDCTL_KEY $ETCDCTL_ENDPOINTS"
CLIENT = sys.executable, str(pathlib.Path(__file__).with_name("client.py"))
RELOADER = f"{sys.executable} {pathlib.Path(__file__).with_name('reloader.py')}"
WATCHER = f"{sys.executable} {pathlib.Path(__file__).with_name('watcher.py')}"
CLIENT_USER = """calls: [{UserAdd: {name: root, password: secret}}, {UserGrantRole: {user: root, role: root}},
    {UserAdd: {name: client, options: {no_password: true}}}, {RoleAdd: {name: app}}, {UserGrantRole: {user: client, role: app}},
    {RoleGrantPermission: {name: app, perm: {permType: READWRITE, key: a}}}, {AuthEnable: {}}]"""


class Case(BaseCase):
    def setUp(self):
        super().setUp()
        self.env["TMPDIR"] = str(self.dir)

    def scenario(self, *steps, members=3, head="", tls="members"):
        keys = f"members: {members}\ntls: {tls}\nsettle: 2m\n{head}"
        return self.write_scenario(keys, "at: 0s", *steps, name="own")

    def plain(self, text, members="[n1, n2, n3]"):
        """Writes a scenario without `tls`."""
        return self.write_scenario(f"members: {members}\nboot: quick\n{text}", name="plain")

    def result(self, *words, code=0, options=SIMULATED):
        """Returns the JSON of a run with --tls."""
        return json.loads(self.quorate("run", "--tls", "--json", *options, *words, code=code))


def caveats(run, kind):
    return [caveat["text"] for caveat in run["caveats"] if caveat["kind"] == kind]


class Members(Case):
    def test_what_cannot_run_is_refused_with_its_line(self):
        file = self.scenario("expire-certificate: clients", tls="true")
        self.assertRegex(self.quorate("run", file, code=2), r"own.yaml:4:\d+: `tls`.*--on sim:etcd")
        self.assertRegex(self.quorate("run", file, *SIMULATED, code=2), r"own.yaml:9:\d+: `clients`.*--on etcd")

    def test_tls_of_clients_is_a_gap_without_an_application(self):
        file = self.scenario("ctl: put a 1", members=1, tls="true")
        self.assertIn("line 4: only members use TLS", self.quorate("run", file, *SIMULATED, code=UNDECIDED))
        self.quorate("run", self.scenario("ctl: put a 1", members=1), *SIMULATED)

    def test_expired_certificates_stop_the_cluster_only_after_a_restart_and_the_run_repeats(self):
        file = self.scenario("expire-certificate: all, as: expired", "ctl: put a 1, expect: ok",
                             "crash: [n2, n3], for: 100ms", "at: 4s, heal: expired",
                             "when: joined(n2) and joined(n3), within: 10s", "ctl: put a 2, expect: ok",
                             head="probe: {put: 500ms}\nexpect: [{during: 500ms .. 2s, writes: may}]")
        said = self.quorate("run", file, *SIMULATED, "--twice", "--verbose")
        self.assertNotIn("was not checked", said)  # `may` demands nothing
        self.assertRegex(said, r"0\.0\d\d  oracle +writes cannot succeed")
        self.assertRegex(said, r"4\.000  oracle +writes (may|must) succeed")

    def test_settle_phase_restarts_members_that_trust_different_authorities(self):
        file = self.scenario("trust: {member: n2, authorities: new}", "restart: n2", "after: 1s", members=2)
        said = self.quorate("run", file, *SIMULATED)
        self.assertRegex(said, r"n1 +certificate is not trusted by n2")
        self.assertRegex(said, r"settle +restarts n2")

    def test_a_value_keeps_its_scheme_whatever_its_key_is_called(self):
        self.result(self.plain(r"""timeline:
  - {ctl: "put cfg/peer-urls http://example.test", expect: ok}
  - {ctl: "--command-timeout 3s put -- --peer-urls http://other.test", expect: ok}
  - {ctl: "get '' --prefix", expect: {contains: ["http://example.test", "http://other.test"]}}""", members=1))

    def test_the_nemesis_moves_a_member_whose_certificate_has_the_new_address(self):
        file = self.plain("nemesis: {membership: {mean-every: 200ms, kinds: move}}\nuntil: 4s\n"
                          "flags: {heartbeat-interval: 30, election-timeout: 150}")
        # etcd 3.5.16 does not write the new address to its database.
        said = self.quorate("run", file, *SIMULATED, "--tls", "--story", "--known=member-change-not-stored")
        self.assertRegex(said, r"(?s)--peer-urls=https://10.251.0.(\d).*start n\1 at 10.251.0.\1|"
                               r"start n(\d) at 10.251.0.\2.*--peer-urls=https://10.251.0.\2")

    def test_authority_is_replaced_without_an_outage_only_in_the_right_order(self):
        for order, least, most in (("right", 0, 1), ("no-restart", 1, 10)):
            figures = json.loads(self.quorate("run", QUESTION, *SIMULATED, "--case", order, "--json"))["figures"]
            self.assertTrue(least <= figures["longest_write_outage_ns"] / 1e9 < most, figures)


class Messages(Case):
    STORY = """leader: n1
probe: {put: 100ms}
timeline:
  - {at: 200ms, link: n1 -> n2, messages: append, loss: 50%, delay: 10ms..200ms, for: 600ms}
  - {at: 1s, crash: n1, for: 2s}
  - {when: vote(n2), within: 5s}
until: 4s"""

    def test_tls_turns_no_rule_off(self):
        file = self.plain(self.STORY)
        without = json.loads(self.quorate("run", file, *SIMULATED, "--json"))
        run = self.result(file)
        # Whether a vote has a log to compare with depends on the timing, with or without TLS.
        self.assertEqual(*([row for row in it["not_judged"] if row["lacks"] != ["comparable"]] for it in (run, without)))
        self.assertEqual(caveats(run, "unread-connection"), [])
        self.assertEqual((without["tls"], run["tls"]), ("none", "members"))

    def test_a_binary_without_the_function_for_secrets_cannot_pass_a_step_with_messages(self):
        etcd = self.dir / "etcd"
        etcd.write_bytes(pathlib.Path(shutil.which("etcd")).read_bytes().replace(b").writeKeyLog", b").writeKeyLoG"))
        etcd.chmod(0o755)
        file = self.plain("timeline: [{at: 0s, link: n1 -> n2, messages: append, loss: 100%, for: 100ms}]\nuntil: 1s")
        run = self.result(file, options=("--on", f"sim:etcd={etcd}"), code=6)
        self.assertRegex("".join(caveats(run, "unread-connection")),
                         r"^a connection from n\d to port 2380 of n\d could not be read, because its secret could not be taken")

    def test_a_dropped_message_leaves_its_connection_intact_and_the_run_repeats(self):
        self.quorate("run", self.plain(self.STORY), *SIMULATED, "--tls", "--twice", "--db", "results.db")
        said = self.quorate("replay", "--db", "results.db", "--simulate", "--kinds", "raft,log")
        self.assertIn("the same run as recorded", said)
        self.assertIn("https://10.0.0.2:2380", said)
        self.assertRegex(said, r"(?s)n1 -> n2 MsgApp[^\n]*dropped by a fault.*n1 -> n2 MsgApp[^\n]*received after \d+(\.\d+)?ms")
        self.assertNotIn("bad record MAC", said)


class Calls(Case):
    def test_a_served_client_passes_and_an_unserved_one_does_not(self):
        # gRPC's back-off is random, so only the first attempt of the second etcdctl is sure to come after more than 4 s.
        for member, code in ("n2", 0), ("n1", 7):
            file = self.plain(f"leader: n2\napps: {{service: {{endpoints: {member}}}}}\ntimeline: [{{at: 1s, crash: n1}}]\n"
                              "until: 11s\nexpect: [{at: end, longest-unserved: '<= 4s'}]")
            self.result(file, "--app", "service=while :; do etcdctl get a; sleep 2; done", code=code)

    def test_a_client_whose_certificate_is_rejected_is_unserved_beside_an_older_connection(self):
        file = self.plain("tls: true\napps: {service: {}}\ntimeline: [{at: 1500ms, expire-certificate: clients}]\n"
                          "until: 9s\nexpect: [{at: end, longest-unserved: '<= 4s'}]", 1)
        post = f"""{CURL}/v3/kv/range -d '{{"key":"YQ=="}}'"""
        for client in "etcdctl get a", post, post + " --http1.1", post + " --tls-max 1.2":
            self.result(file, "--app", f"service=etcdctl watch a & while sleep 1; do {client}; done", code=7)

    def test_the_wait_for_a_handshake_counts_as_unserved_however_it_ends(self):
        for length, timeout in ("1m", 99), ("6s", 99), ("1m", 3):
            file = self.plain(f"leader: n2\napps: {{service: {{endpoints: n1}}}}\ntimeline: [{{at: 1s, pause: n1, for: {length}}}]\n"
                              "until: 8s\nexpect: [{at: end, longest-unserved: '<= 4s'}]")
            app = f"""service=etcdctl watch a & while :; do {CURL}/v3/kv/range -m {timeout} -d '{{"key":"YQ=="}}'; sleep 2; done"""
            said = self.quorate("run", file, *SIMULATED, "--tls", "--app", app, code=7)
            self.assertEqual("the TLS handshake failed, or timed out" in " ".join(said.split()), timeout == 3, said)
            self.assertIn(f"served, {1 if timeout == 3 else 0} failed", said)

    def test_grpc_that_waits_for_a_paused_member_is_unserved_with_and_without_tls(self):
        for options in [], ["--tls"]:
            for endpoints, code in ("n1", 7), ("[n1, n2]", 0):
                file = self.plain(f"leader: n2\napps: {{service: {{endpoints: {endpoints}}}}}\ntimeline: [{{at: 1s, pause: n1}}]\n"
                                  "until: 8s\nexpect: [{at: end, longest-unserved: '<= 4s'}]")
                self.quorate("run", file, *SIMULATED, *options, "--app", "service=while :; do etcdctl get a; sleep 2; done", code=code)

    def test_grpc_that_is_served_by_other_members_does_not_wait_for_the_paused_one(self):
        for options, member in ([], "n1"), (["--tls"], "n3"):
            file = self.plain(f"leader: n2\napps: {{service: {{}}}}\ntimeline: [{{at: 0s, pause: {member}}}]\n"
                              "until: 9s\nexpect: [{at: end, longest-unserved: '<= 1500ms'}]")
            self.quorate("run", file, *SIMULATED, *options, "--app", "service=sleep 1; while :; do timeout 2 etcdctl watch a; done")

    def test_renewals_of_a_lease_do_not_hide_the_wait_for_a_handshake(self):
        file = self.plain("leader: n2\napps: {service: {endpoints: [n1, n2]}}\ntimeline: [{at: 0s, pause: n1}]\n"
                          "until: 8s\nexpect: [{at: end, longest-unserved: '<= 4s'}]")
        self.result(file, "--app", f"""service=(export ETCDCTL_ENDPOINTS=${{ETCDCTL_ENDPOINTS#*,}}
            etcdctl lease keep-alive $(etcdctl lease grant 3 | cut -d' ' -f2)) &
            ETCDCTL_ENDPOINTS=${{ETCDCTL_ENDPOINTS%,*}}; while :; do {CURL}/v3/kv/range -m 2 -d '{{"key":"YQ=="}}'; done""", code=7)

    def test_a_handshake_that_is_open_when_its_program_is_killed_is_no_failed_call(self):
        file = self.plain("leader: n2\napps: {service: {endpoints: n1}}\ntimeline: [{at: 1s, pause: n1}, {at: 4s, crash: service}]\nuntil: 5s")
        run = self.result(file, "--app", f"""service=while :; do {CURL}/v3/kv/range -d '{{"key":"YQ=="}}'; sleep 2; done""")
        figures = run["figures"]["groups"]["service"]
        self.assertEqual((figures["calls_served"], figures["calls_failed"]), (1, 0))
        self.assertGreater(figures["longest_unserved_ns"], 1e9)

    def test_the_json_api_is_read_over_both_versions_of_http(self):
        said = self.quorate("run", self.plain("until: 1s", 1), *SIMULATED, "--tls", "--", "sh", "-c", f"""
            for version in 1.1 2; do
                {CURL}/v3/kv/put -d '{{"key": "YQ=="}}' --http$version -o /dev/null -w 'HTTP/%{{http_version}}\\n'
                {CURL}/v3/kv/put -d '{{"key": "YQ==", "lease": 7}}' --http$version -o /dev/null
            done""")
        self.assertRegex(said, r"HTTP/1.1\s+HTTP/2")
        self.assertIn("2 served, 0 failed, 2 rejected", said)

    def test_resumed_sessions_are_read(self):
        for version in "TLSv1_2", "TLSv1_3":
            said = self.quorate("run", self.plain("until: 1s", 1), *SIMULATED, "--tls", "--", *CLIENT, version, "ECDHE+AESGCM", "3")
            self.assertIn("2 resumed", said)
            self.assertIn("3 served, 0 failed", said)

    def test_a_connection_that_cannot_be_read_is_named_with_the_reason(self):
        run = self.result(self.plain("until: 1s", 1), "--", *CLIENT, "TLSv1_2", "ECDHE-ECDSA-AES128-SHA", "1")
        self.assertEqual(caveats(run, "unread-connection"),
                         ["a connection from app to port 61378 of n1 could not be read, because its cipher suite 0xc009 has "
                          "neither AES-GCM nor ChaCha20-Poly1305"])

    def test_a_connection_that_cannot_be_read_widens_the_bounds(self):
        get = f"""{CURL}/v3/kv/range -d '{{"key":"YQ=="}}'"""
        app = f"service={get}; {get} --tls-max 1.2 --ciphers ECDHE-ECDSA-AES128-SHA; sleep 99"
        for limit, code in ("calls-served: '>= 1'", 0), ("calls-served: 0", 7), ("calls-failed: 0", 6):
            run = self.result(self.plain(f"apps: {{service: {{}}}}\nuntil: 6s\nexpect: [{{at: end, {limit}}}]", 1),
                              "--app", app, code=code)
            self.assertEqual(run["figures"]["groups"]["service"]["bounds"]["calls_served"], {"lower": 1, "upper": None})
            self.assertEqual(run["outcome"]["grade"], "unknown")

    def test_only_the_response_to_a_write_is_lost(self):
        said = self.quorate("run", "controlled", *SIMULATED, "--tls", "--", "sh", "-ec", """
            curl -sf $QUORATE_CONTROL -d lose-response
            if etcdctl put a 1; then exit 1; fi
            [ "$(etcdctl get a --print-value-only)" = 1 ]""")
        self.assertIn("1 served, 1 failed", said)


class Updates(Case):
    def test_a_renewal_looks_like_a_rename_also_to_a_paused_program(self):
        for pause in "", "{pause: w, for: 1s}, ":
            file = self.plain(f"tls: true\napps: {{w: {{finally: ^as expected}}}}\nuntil: 4s\n"
                              f"timeline: [{{at: 2s}}, {pause}{{renew-certificate: clients}}]", 1)
            self.result(file, "--app", f"w={WATCHER}")

    def test_a_renewed_file_keeps_its_time_and_inode_through_a_power_failure(self):
        file = self.plain("tls: true\napps: {w: {}}\nuntil: 4s\n"
                          "timeline: [{at: 500ms, renew-certificate: clients}, {at: 1500ms, power-off: w, for: 1s}]", 1)
        said = self.quorate("run", file, *SIMULATED, "--story", "--app",
                            "w=while :; do stat -c 'file %y %i' $ETCDCTL_CERT; sleep 1; done")
        first, *later = re.findall(r"file (\d{4}-.*)", said)
        self.assertGreater(len(later), 2, said)
        self.assertEqual(set(later), {later[0]})
        self.assertLess(first, later[0])

    def test_only_a_program_that_reloads_survives_a_new_authority(self):
        file = self.plain("""tls: true
apps: {w: {finally: ^served}}
timeline:
  - {at: 1s, trust: {member: [all, clients], authorities: new}}
  - {renew-certificate: {member: [all, clients], authority: new}}
  - {restart: n1}
until: 4s
settle: 5s""", 1)
        self.result(file, "--app", f"w={RELOADER} changed")
        self.result(file, "--app", f"w={RELOADER} once", code=7)


class Expiry(Case):
    def test_a_certificate_that_was_loaded_once_stays_rejected_after_the_renewal(self):
        for more, mode, code in ("", "changed", 0), ("", "once", 7), ("configuration: [config-file]", "once", 7):
            file = self.plain(f"""tls: true\n{more}
apps: {{w: {{finally: ^served}}}}
timeline: [{{at: 1s, renew-certificate: clients}}, {{at: 2s, expire-certificate: clients, for: 1s}}]
until: 4s
settle: 3s""", 1)
            run = self.result(file, "--app", f"w={RELOADER} {mode}", code=code)
            self.assertGreater(run["figures"]["groups"]["w"]["calls_served"], 0)

    def test_an_application_has_to_recover_from_an_expiry_without_any_check_of_its_own(self):
        file = self.plain("tls: true\napps: {w: {}}\nuntil: 2s\nsettle: 3s\n"
                          "timeline: [{at: 1s, expire-certificate: clients}, {renew-certificate: clients}]", 1)
        run = self.result(file, "--app", f"w={RELOADER} once", code=6)
        self.assertEqual(run["rule"], "application/recovered")

    def test_a_suite_meets_the_expiry_and_its_failure_explains_the_closed_connection(self):
        file = self.plain("tls: true\ntimeline: [{at: 1s, expire-certificate: clients, for: 500ms}]", 1)
        said = self.quorate("run", file, *SIMULATED, "--twice", "--", "sh", "-ec", """
            cp $ETCDCTL_CERT /tmp/loaded.pem
            sleep 2
            ETCDCTL_CERT=/tmp/loaded.pem etcdctl --command-timeout=1s put a 1""", code=7)
        self.assertRegex(said, "clients +new certificate is accepted; those before the expiry are not")
        self.assertRegex(said, "expiry +members close each new connection")

    def test_a_program_can_ask_for_the_expiry(self):
        self.quorate("run", "controlled", *SIMULATED, "--tls", "--", "sh", "-ec", """
            cp $ETCDCTL_CERT /tmp/loaded.pem
            loaded() { ETCDCTL_CERT=/tmp/loaded.pem etcdctl --command-timeout=1s "$@"; }
            loaded put a 1
            curl -sf $QUORATE_CONTROL -d 'expire-certificate: clients'
            curl -sf $QUORATE_CONTROL -d 'renew-certificate: clients'
            if loaded put a 2; then exit 1; fi
            etcdctl put a 3""")


class Users(Case):
    def test_the_common_name_is_the_user_only_with_the_flag(self):
        (self.dir / "etcd.yml").write_text("client-transport-security: {client-cert-auth: true, cert-file: /nowhere}\n"
                                           "peer-transport-security: {client-cert-auth: true}\n")
        for flags, options, code in (("", (), 7), ("client-cert-auth: true, peer-client-cert-auth: true", (), 0),
                                     ("", ("--config-file", "etcd.yml"), 0)):
            file = self.plain(f"flags: {{bcrypt-cost: 4, {flags}}}\ntimeline: [{{at: 0s, {CLIENT_USER}}}]", 1)
            self.quorate("run", file, *SIMULATED, "--tls", *options, "--", "sh", "-ec",
                         "sleep 1; etcdctl put a 1; etcdctl put b 1 2>&1 | grep 'permission denied'", code=code)

    def test_a_client_of_a_proxy_is_a_user_without_permissions(self):
        file = self.plain(f"""tls: true
flags: {{bcrypt-cost: 4, client-cert-auth: true}}
apps: {{proxy: {{tool: grpc-proxy}}, w: {{tool: etcdctl, running: 0, endpoints: proxy, commands: [put, get, watch]}}}}
timeline: [{{at: 0s, {CLIENT_USER}}}, {{start: w}}]
until: 1s""", 1)
        self.quorate("run", file, *SIMULATED, "--db", "results.db")
        self.assertRegex(self.quorate("replay", "--db", "results.db", "--calls"), r"permission\s+denied")

    def test_a_run_without_tls_says_that_it_drops_the_flag_of_the_command_line(self):
        run = json.loads(self.quorate("run", self.plain("until: 100ms", 1), *SIMULATED, "--json", "--flag", "client-cert-auth",
                                      code=6))
        self.assertIn("members run without --client-cert-auth", "".join(entry["text"] for entry in run["not_done"]))

    def test_checkup_simulates_a_cluster_with_the_flag(self):
        (self.dir / "etcd.yml").write_text("name: a\ninitial-cluster: a=https://10.0.0.1:2380\n"
                                           "client-transport-security: {client-cert-auth: true}\n"
                                           "peer-transport-security: {client-cert-auth: true}\n")
        said = self.quorate("checkup", "etcd.yml", "--only", "no-fault", "--jobs", "1", or_code=6)
        self.assertRegex(said, r"\nok +no-fault")

    def test_the_flag_needs_tls(self):
        for tls, flag in ("false", "peer-client-cert-auth"), ("members", "client-cert-auth"):
            said = self.quorate("run", self.plain(f"tls: {tls}\nflags: {{{flag}: true}}\nuntil: 1s"), *SIMULATED, code=2)
            self.assertRegex(said, rf"plain.yaml:6:\d+: `{flag}` needs `tls: true`")


class Urls(Case):
    def test_an_application_can_follow_the_member_list_and_commands_still_reach_all_members(self):
        file = self.plain("timeline: [{at: 100ms, ctl: endpoint health --cluster, expect: ok}]\nuntil: 1s")
        run = self.result(file, "--", "sh", "-ec", "[ $(etcdctl endpoint status --cluster | grep -c ^https://) = 3 ]")
        self.assertEqual(caveats(run, "plaintext"), [])

    def test_cluster_flag_needs_the_member_list_of_its_own_endpoint(self):
        file = self.plain("timeline: [{at: 0s, ctl: 'endpoint status --cluster --endpoints=http://10.0.0.1:1', expect: ok}]", 1)
        self.result(file, "--", "true", code=7)

    def test_an_application_that_uses_the_plaintext_port_is_no_pass(self):
        run = self.result(self.plain("until: 1s", 1), "--", "curl", "-sf", "http://10.0.0.1:2379/health", code=6)
        self.assertRegex("".join(caveats(run, "plaintext")), "^app bypassed TLS: .* port 2379")

    def test_urls_that_a_scenario_spells_out_get_tls_too(self):
        self.result(self.plain("""timeline:
  - {at: 0s, ctl: "member add n2 --peer-urls=http://10.0.0.7:2380", expect: ok}
  - {start: n2}
  - {when: joined(n2), within: 10s}
  - {ctl: member list, expect: {contains: "n2, http://10.0.0.7:2380"}}
  - {calls: [{Put: {key: a}, via: n2}], expect: ok}""", "[n1]"))


class Option(Case):
    def test_a_platform_without_tls_names_one_that_has_it(self):
        for command in "run", "campaign":
            self.assertIn("--on sim:etcd", self.quorate(command, "test-suite", "--tls", "--", "true", code=2))

    def test_a_recording_has_the_urls_of_its_run(self):
        file = self.plain("""timeline:
  - {at: 0s, ctl: "member add n2 --peer-urls=http://10.0.0.7:2380", expect: ok}
  - {start: n2}
  - {when: joined(n2), within: 10s}""", "[n1]")
        self.assertIn("the file reproduces the run", self.quorate("record", file, *SIMULATED, "--tls", "-o", "recorded.yaml"))
        self.assertIn("--peer-urls=https://10.0.0.7:2380", (self.dir / "recorded.yaml").read_text())

    def test_discovery_by_dns_is_refused(self):
        self.assertIn("`discovery-srv` does not work with --tls", self.quorate("run", "dns-bootstrap", *SIMULATED, "--tls", code=2))

    def test_a_failure_of_a_campaign_is_repeated_with_tls(self):
        file = self.plain("timeline: [{at: 0s, ctl: get a, expect: {error: no}}]", 1)
        summary = json.loads(self.quorate("campaign", file, *SIMULATED, "--tls", "--seeds", "1..1", "--json", code=7))
        self.assertIn(" --tls", summary["failures"][0]["command"])


if __name__ == "__main__":
    unittest.main()

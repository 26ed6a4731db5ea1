"""What makes a chart unmet or undecided although its pods serve: flaws.py QUORATE [TEST]."""
import unittest

from chart_case import DELETION, ETCD, HOST, IDLE, Case, container, hook, manifest
from support.case import UNDECIDED, UNMET

MAIN = f"exec {ETCD}"


def leaving_out(part):
    return ("--manifest", "m.yaml", "--leave-out", part)


class Flaws(Case):
    def test_a_pod_that_advertises_only_loopback_is_unmet(self):
        text = manifest(container(MAIN.replace(f"{HOST}:2379", "localhost:2379")))
        self.check(IDLE, text, "flaw/wrong-url", "advertises only a loopback address", code=UNMET)

    def test_a_misspelt_variable_is_unmet_but_one_of_the_script_is_not(self):
        for name, code in (("ETCD_QUOTA_BACKEND_BYTE", UNMET), ("ETCD_QUOTA_BACKEND_BYTES", 0), ("ETCD_SET_SIZE", 0)):
            self.check(IDLE, manifest(container(MAIN, env=[{"name": name, "value": "9000000"}])), code=code)

    def test_only_a_fault_excuses_a_hook_that_fails(self):
        text = manifest(container(MAIN, lifecycle=hook("exit 3")))
        self.check(DELETION, text, "flaw/failed-hook", "exits with code 3", code=UNMET)
        self.check(DELETION.replace("[", "[{at: 500ms, pause: etcd-0, for: 100ms}, "), text, "a preStop hook has failed")


class Gaps(Case):
    def assert_waived_by(self, part, text):
        self.check(IDLE, text, "run/gap", f"--leave-out {part}", code=UNDECIDED)
        self.assertNotIn("matches nothing", self.check(IDLE, text, options=leaving_out(part)))

    def test_a_flag_of_the_scenario_has_to_be_optional(self):
        keys = IDLE + "\nflags: {snapshot-count: 77}\n"
        self.check(keys, manifest(container(MAIN)), "write `optional-flags: [snapshot-count]`", code=UNDECIDED)
        self.check(keys + "optional-flags: [snapshot-count]", manifest(container(MAIN)), "run without --snapshot-count")

    def test_a_missing_service_account_is_a_gap(self):
        text = manifest(container(MAIN), serviceAccountName="db")
        self.assert_waived_by("ServiceAccount/db", text)
        self.check(IDLE, text + '\n---\n{"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "db"}}')

    def test_a_user_without_access_to_its_claim_is_a_gap(self):
        self.assert_waived_by("Field/fsGroup", manifest(container(MAIN), securityContext={"runAsUser": 1000}))
        self.check(IDLE, manifest(container(MAIN), securityContext={"runAsUser": 1000, "fsGroup": 1000}))

    def test_a_script_in_an_image_that_may_have_no_shell_is_a_gap(self):
        self.assert_waived_by("Image/etcd", manifest(container(MAIN, image="quay.io/coreos/etcd:latest")))

    def test_a_setting_of_another_version_is_a_gap(self):
        env = [{"name": "ETCD_DISCOVERY_TOKEN", "value": "a"}, {"name": "ETCD_ENABLE_V2", "value": "false"}]
        self.check(IDLE, manifest(container(MAIN, env=env)), "select a version that has it", code=UNDECIDED)


if __name__ == "__main__":
    unittest.main()

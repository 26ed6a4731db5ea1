"""Only an application uses the broken function of etcd: app_traffic.py QUORATE BREAK_ETCD [TEST]."""
import pathlib
import shutil
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import STALLED, UNSAFE, BaseCase

BREAK_ETCD = pathlib.Path(sys.argv.pop(1)).resolve()


class WatchThatIsBehind(BaseCase):
    """The broken etcd never lets such a watch catch up."""

    def play(self, etcd, fault, code):
        file = self.write_scenario("members: 1\nknown-stalls: warn\napps: {w: {}}\nuntil: 30s", fault)
        said = self.quorate("run", file, "--on", f"sim:etcd={etcd}", "--app", "w=sh w.sh", code=code)
        return " ".join(said.split())

    def check(self, script, fault):
        etcd = shutil.which("etcd")
        self.write("w.sh", script)
        (self.dir / "broken").unlink(missing_ok=True)
        self.execute([BREAK_ETCD, etcd, "hang", "mvcc.(*watchableStore).syncWatchersLoop", "broken"])
        self.assertIn("all responses to applications were right", self.play(etcd, fault, 0))
        self.assertIn("watch/silent", self.play(self.dir / "broken", fault, STALLED))

    def test_a_resumed_watch_has_to_get_its_events(self):
        self.check("etcdctl watch a >/dev/null & while sleep 2; do etcdctl put a 1; done",
                   "at: 3s, lose-response: {method: WatchEvent}")

    def test_an_earlier_fault_of_the_links_excuses_no_silence(self):
        for fault in "reset: true", "hang: true, for: 2s":
            with self.subTest(fault):
                self.check("etcdctl put a 1; sleep 4; etcdctl watch a --rev 1", f"at: 1s, link: w <-> n1, {fault}")


class LostDeletion(BaseCase):
    def test_the_response_before_the_exit_is_found_beside_a_later_violation(self):
        self.execute([BREAK_ETCD, shutil.which("etcd"), "skip", "mvcc.(*storeTxnWrite).delete", "broken"])
        file = self.write_scenario("members: 1\napps: {w: {}}\nuntil: 4s")
        said = self.quorate("run", file, "--on", "sim:etcd=./broken", "--app",
                            "w=etcdctl put a 1; etcdctl del a; etcdctl get a | grep a && exit 3; sleep 99", code=UNSAFE)
        self.assertRegex(said, r"FAIL +after a wrong response of the cluster, w\.1 exited")


if __name__ == "__main__":
    unittest.main()

"""The Raft messages of etcd in traces and results files: messages.py QUORATE [TEST]."""
import contextlib
import pathlib
import re
import sqlite3
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import BaseCase

SCENARIO = """version: 2
scenario: fates
members: [n1, n2, n3]
leader: n1
timeline:
  - {at: 100ms, ctl: put a 1, via: n1}
  - {at: 500ms, link: n1 -> n2, messages: heartbeat, loss: 100%, for: 400ms}
  - {at: 1500ms, pause: n3, for: 300ms}
  - {at: 2s, pause: n3}
  - {at: 2300ms, crash: n3}
until: 2500ms
"""


class Fates(BaseCase):
    def heartbeats(self, receiver, first, last):
        """Returns how many milliseconds each heartbeat of this interval took; None if it never arrived."""
        with contextlib.closing(sqlite3.connect("r.db")) as db:
            rows = db.execute("SELECT (received_ns - sent_ns) / 1e6 FROM message WHERE type = 'MsgHeartbeat' AND "
                              "receiver = ? AND sent_ns BETWEEN ? * 1e9 AND ? * 1e9", (receiver, first, last)).fetchall()
        self.assertTrue(rows)
        return [row[0] for row in rows]

    def test_messages_that_look_alike_each_get_their_own_fate(self):
        pathlib.Path("s.yaml").write_text(SCENARIO)
        self.quorate("run", "s.yaml", "--on", "sim:etcd", "--db", "r.db")
        self.assertEqual(set(self.heartbeats("n2", 0.51, 0.89)), {None})
        self.assertLess(max(self.heartbeats("n2", 0.91, 2.4)), 5)
        self.assertGreater(min(self.heartbeats("n3", 1.51, 1.69)), 100)
        self.assertEqual(set(self.heartbeats("n3", 2.01, 2.29)), {None})

        trace = self.stdout("replay", "--db", "r.db", "--simulate", "--kinds", "raft")
        self.assertIn("the same run as recorded", trace)
        append = re.search(r"(#\d+ n1 -> n2 MsgApp: term \d+, entry (\d+) of term \d+ after \d+ of term \d+, commit \d+); sent",
                           trace[re.search(r"^ +0\.10", trace, re.M).start():])
        self.assertIn(f"{append[1]}; received after ", trace)
        self.assertRegex(trace, rf"n2 -> n1 MsgAppResp: term \d+, matches up to {append[2]}; sent")
        self.assertRegex(trace, r"n1 -> n2 MsgHeartbeat: term \d+, commit \d+; dropped by a fault")
        self.assertRegex(trace, r"n1 -> n3 MsgHeartbeat: term \d+, commit \d+; lost with its connection")


if __name__ == "__main__":
    unittest.main()

"""A forked case of `--each-call` has the results of the same case alone: forked_cases.py QUORATE [TEST]."""
import contextlib
import sqlite3
import unittest

import runs
from support.case import UNMET

# It gives up at the first error, so that failed runs are stored with all their events.
WORKER = "while etcdctl put /k up; do sleep 9; done; sleep 1; etcdctl put /k again || exit 1; sleep 9999"
UNREPEATABLE = {"run", "attempt", "wall_ns", "cpu_ns"}


class Table(runs.Case):
    def campaign(self, no_fork, *options):
        """Returns the summary, and all that is stored about each run."""
        db = self.dir / "runs.db"
        db.unlink(missing_ok=True)
        summary = self.json("campaign", "s.yaml", "--each-call", "--app", f"w={WORKER}", "--db", "runs.db", *options,
                            code=UNMET, env=self.env | {"QUORATE_NO_FORK": no_fork})
        stored = {}
        with contextlib.closing(sqlite3.connect(db)) as connection:
            for table, in connection.execute("SELECT name FROM sqlite_master WHERE type = 'table'").fetchall():
                columns = [row[1] for row in connection.execute(f"PRAGMA table_info({table})")]
                if "run" in columns:
                    chosen = ", ".join(f't."{name}"' for name in columns if name not in UNREPEATABLE)
                    for run, *row in connection.execute(f"SELECT r.id, {chosen} FROM {table} t JOIN run r USING (run)"):
                        stored.setdefault((run, table), []).append(row)
        return summary, stored

    def test_all_cells_are_stored_alike_with_and_without_forks(self):
        self.write_scenario("members: 1\nboot: quick\napps: {w: {}}\nuntil: 5s\n")
        alone, expected = self.campaign("1", "--jobs", "1")
        forked, stored = self.campaign("0", "--jobs", "1")
        self.assertEqual(alone["forked"], 0)
        self.assertGreater(forked["forked"], forked["runs"] / 2)
        self.assertIn("event", {table for _, table in stored})
        self.assertEqual(stored.keys(), expected.keys())
        for key, rows in stored.items():
            self.assertEqual(rows, expected[key], key)
        self.assertEqual(forked["call_tables"], alone["call_tables"])


if __name__ == "__main__":
    unittest.main()

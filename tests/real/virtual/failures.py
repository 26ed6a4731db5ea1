#!/usr/bin/env python3
"""A test that fails on real processes also fails in the simulator: failures.py QUORATE QUORATED"""
import pathlib
import shutil
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import QUORATE, BaseCase

HERE = pathlib.Path(__file__).resolve().parent
QUORATED = pathlib.Path(sys.argv.pop(1)).resolve()


class Failures(BaseCase):
    def simulate(self, *command):
        return self.process([HERE / "run", QUORATE, *command])

    def test_only_the_exit_code_0_passes(self):
        for ending, code in ("exit 0", 0), ("exit 1", 7), ("kill $$", 7), ("sleep 100000", 7):
            done = self.simulate("sh", "-c", f"echo 'sum' $((40 + 2)); {ending}")
            self.assertEqual(done.returncode, code, done.stdout + done.stderr)
            self.assertIn("sum 42", done.stdout)

    def test_an_altered_transcript_fails(self):
        shutil.copytree(HERE.parent / "conformance", self.dir / "conformance")
        transcript = self.dir / "conformance/transcripts/03c-one-member-variants.txt"
        transcript.write_text(transcript.read_text().replace("added to cluster", "joined the cluster"))
        done = self.simulate(sys.executable, "conformance/run_session.py", QUORATED, transcript.stem, "D")
        self.assertEqual(done.returncode, 7, done.stdout + done.stderr)
        self.assertIn("joined the cluster", done.stdout)


unittest.main()

#!/usr/bin/env python3
"""A test that fails on real processes also fails in the simulator: failures.py QUORATE QUORATED"""
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

HERE = pathlib.Path(__file__).resolve().parent
QUORATE, QUORATED = (pathlib.Path(sys.argv.pop(1)).resolve() for _ in range(2))


class Failures(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def simulate(self, *command):
        return subprocess.run([HERE / "run", QUORATE, *command], cwd=self.directory, text=True, capture_output=True, check=False)

    def test_only_the_exit_code_0_passes(self):
        for ending, code in ("exit 0", 0), ("exit 1", 7), ("kill $$", 7), ("sleep 100000", 7):
            done = self.simulate("sh", "-c", f"echo 'sum' $((40 + 2)); {ending}")
            self.assertEqual(done.returncode, code, done.stdout + done.stderr)
            self.assertIn("sum 42", done.stdout)

    def test_an_altered_transcript_fails(self):
        shutil.copytree(HERE.parent / "conformance", self.directory / "conformance")
        transcript = self.directory / "conformance/transcripts/03c-one-member-variants.txt"
        transcript.write_text(transcript.read_text().replace("added to cluster", "joined the cluster"))
        done = self.simulate(sys.executable, "conformance/run_session.py", QUORATED, transcript.stem, "D")
        self.assertEqual(done.returncode, 7, done.stdout + done.stderr)
        self.assertIn("joined the cluster", done.stdout)


unittest.main()

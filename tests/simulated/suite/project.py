"""A project in a temporary directory. The first argument of the test script is the path of `quorate`."""
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest
from xml.etree import ElementTree

QUORATE = pathlib.Path(sys.argv.pop(1)).resolve()
UNSAFE, INVALID, UNDECIDED, UNMET, UNFINISHED = 1, 2, 6, 7, 8


class Case(unittest.TestCase):
    def setUp(self):
        self.dir = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "project"
        self.dir.mkdir()
        self.env = {"PATH": f"{QUORATE.parent}:{os.environ['PATH']}"}

    def write(self, name, text):
        path = self.dir / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(0o755 if text.startswith("#!") else 0o644)

    def read(self, name):
        return (self.dir / name).read_text()

    def scenario(self, path, more="probe: {put: 200ms}\nuntil: 1s", members=1):
        self.write(f"{path}.yaml", f"version: 2\nscenario: {path.split('/')[-1]}\nmembers: {members}\n{more}\n")

    def shell(self, command, code=0):
        done = subprocess.run(["bash", "-c", command], cwd=self.dir, env=self.env, text=True, stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, code, f"{command}\n{done.stdout}")
        return done.stdout

    def suite(self, words="", code=0):
        """Runs `quorate test`, checks that JUnit has the same failed tests, and returns the tests by name."""
        self.shell(f"quorate test --jobs 1 --json {words} >../summary.json", code)
        summary = json.loads(self.read("../summary.json"))
        self.assertEqual(self.failed_in_junit(summary["junit"]),
                         {test["name"] for test in summary["tests"] if test["verdict"] not in ("pass", "elsewhere")})
        return {test["name"]: test for test in summary["tests"]}

    def verdicts(self, words="", code=0):
        return {name: test["verdict"] for name, test in self.suite(words, code).items()}

    def failed_in_junit(self, path="quorate-results/junit.xml"):
        return {suite.get("name") for suite in ElementTree.parse(self.dir / path).getroot()
                if suite.findall("*/failure") + suite.findall("*/error")}

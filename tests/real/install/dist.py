#!/usr/bin/env python3
"""Packs the static binary as `./dev dist` does, and uses it in an empty root: dist.py STATIC ORDINARY"""

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

SOURCE = pathlib.Path(__file__).resolve().parents[3]
sys.path.insert(0, str(SOURCE / "tests/support"))
import withheld_reports

STATIC, ORDINARY = (pathlib.Path(sys.argv.pop(1)).resolve() for _ in range(2))
FAILING = """version: 2
scenario: wrong
members: 1
timeline:
  - {at: 1s, ctl: put unrelated 1}
  - {at: 2s, ctl: get a, expect: {contains: never}}
"""


class Tarball(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.top = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.top.chmod(0o755)
        cls.tarball = subprocess.check_output([SOURCE / "packaging/dist", STATIC, cls.top], text=True).strip()
        subprocess.run(["tar", "-xzf", cls.tarball, "--strip-components=1"], cwd=cls.top, check=True)
        cls.root = cls.top / "root"
        cls.work = cls.root / "work"
        for name in "proc", "bin", "work":
            (cls.root / name).mkdir(parents=True)
        cls.work.chmod(0o777)
        shutil.copy(cls.top / "bin/quorate", cls.root / "bin")
        for tool in filter(None, map(shutil.which, ("etcd", "etcdctl", "etcdutl"))):
            shutil.copy(tool, cls.root / "bin")
            for library in re.findall(r"/(\S+)", subprocess.run(["ldd", tool], capture_output=True, text=True).stdout):
                (cls.root / library).parent.mkdir(parents=True, exist_ok=True)
                shutil.copy(f"/{library}", cls.root / library)

    def quorate(self, words, code=0, path="/bin", proc=True):
        """Runs the binary without privileges, in a root that has no /dev, /etc, /tmp or shell."""
        user = ["--setuid=65534", "--setgid=65534"] if os.geteuid() == 0 else ["--map-current-user"]
        command = [shutil.which("unshare"), *user, "--pid", "--fork", *(["--mount-proc"] if proc else []),
                   f"--root={self.root}", "--wd=/work", "/bin/quorate", *words.split()]
        done = subprocess.run(command, env={"PATH": path}, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def test_checksum_manual_and_notices_are_complete(self):
        subprocess.run(["sha256sum", "--check", f"{self.tarball}.sha256"], cwd=self.top, check=True)
        self.assertIn(".TH ", (self.top / "share/man/man1/quorate.1").read_text())
        for shell, script in ("bash", "bash-completion/completions/quorate"), ("zsh", "zsh/site-functions/_quorate"):
            self.assertEqual((self.top / "share" / script).read_text(), self.quorate(f"completion {shell}"))
        doc = self.top / "share/doc/quorate"
        for package in "libc6-dev", "nettle-dev", "libseccomp-dev", "libssl-dev":
            self.assertIn("opyright", (doc / f"licenses/{package}.copyright").read_text())
        self.assertIn("quorate-shrink", (doc / "html/search/sections.js").read_text())
        for page in [doc / "README.md", doc / "CHANGELOG.md", doc / "SECURITY.md", doc / "docs/README.md",
                     *doc.glob("docs/*/*.md"), *doc.glob("reports/etcd/*.md")]:
            for link in re.findall(r"\]\(([^):#]+)[)#]", page.read_text()):
                self.assertTrue((page.parent / link).exists(), f"{page}: {link}")

    def test_tarball_has_all_reports_but_the_withheld_ones(self):
        doc = self.top / "share/doc/quorate"
        self.assertEqual(withheld_reports.disclosures(self.top / "share"), [])
        for report in withheld_reports.PUBLIC:
            self.assertEqual((doc / report).read_text(), (SOURCE / report).read_text())

    def test_release_refuses_a_tag_that_is_not_the_version(self):
        checkout = self.top / "checkout"  # it has no sources, so nothing can be built in it
        shutil.copytree(SOURCE / "core/base/include", checkout / "core/base/include")
        version = self.quorate("--version").split()[2]
        done = subprocess.run([shutil.copy(SOURCE / "dev", checkout), "release", f"v{version}1"], text=True, capture_output=True)
        self.assertEqual(done.returncode, 2, done.stderr)
        self.assertIn(f"is not v{version};", done.stderr)

    def test_etcd_has_the_trace_hash_of_the_ordinary_build(self):
        words = "run two-member-stall --on sim:etcd --json"
        expected = json.loads(subprocess.check_output([ORDINARY, *words.split()], cwd=self.top))
        self.assertEqual(json.loads(self.quorate(words + " --twice"))["trace_hash"], expected["trace_hash"])

    def test_failure_of_a_campaign_is_replayed_shrunk_and_reported(self):
        (self.work / "wrong.yaml").write_text(FAILING)
        summary = self.quorate("campaign ordinary wrong.yaml --on sim:etcd --known etcd-bugs --db night.db", 7)
        self.assertIn("2 runs", summary)
        self.assertIn("verdict: unmet", self.quorate("replay --db night.db wrong/1", 7))
        self.quorate("shrink --db night.db wrong/1 -o small.yaml")
        self.assertNotIn("unrelated", (self.work / "small.yaml").read_text())
        self.quorate("report --db night.db wrong/1 -o .")
        self.assertIn("The timeline chart is missing", (self.work / "index.html").read_text())

    def test_checkup_simulates_etcd(self):
        self.assertIn("leader", self.quorate("checkup --only leader-dies --seeds 1..1"))

    def test_errors_say_what_to_do(self):
        self.assertIn("apt-get install etcd-server", self.quorate("run leader-crash --on sim:etcd", 2, path="/none"))
        self.assertIn("mount /proc", self.quorate("run leader-crash --on sim:etcd", 2, proc=False))


unittest.main()

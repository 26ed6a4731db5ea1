#!/usr/bin/env python3
"""The parts of `./dev coverage`, without the build of a whole etcd: test_coverage.py QUORATE"""

import argparse
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

import etcd_blocks
import etcd_build
import etcd_coverage
import etcd_fixes

BUILD = pathlib.Path(sys.argv.pop(1)).resolve().parents[1]
PROGRAM = """package main

func sign(n int) int {
	if n < 0 {
		return -1
	}
	if n == 0 {
		panic("zero")
	}
	return 1
}
"""
SIGN = "raft/log.go"  # the name of sign.go, which the summary counts as consensus code
MAIN = "package main\n\nfunc main() {\n\tsign(1)\n\tsign(2)\n}\n"


class Coverage(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()

    def write(self, name, text):
        (self.directory / name).write_text(text, encoding="utf-8")
        return self.directory / name

    def execute(self, main):
        """Returns the blocks of sign.go and of this main.go, and the log of their program."""
        texts, blocks = etcd_blocks.instrument({"p/main.go": self.write("main.go", main), SIGN: self.write("sign.go", PROGRAM)})
        etcd_build.go_build(self.directory, texts, self.directory / "out/program")
        return blocks, subprocess.run([self.directory / "out/program"], capture_output=True, check=True).stderr

    def test_a_program_logs_each_block_once_and_the_others_are_listed(self):
        blocks, log = self.execute(MAIN)
        reached = etcd_blocks.logged(log)
        self.assertEqual(len(log.splitlines()), len(reached))
        shares, missed = etcd_coverage.summary(blocks, reached)
        self.assertEqual(shares, {"raft": (3, 4), "all": (3, 4)})
        self.assertEqual([(block.file, block.line, block.function) for block in missed], [(SIGN, 4, "sign")])

    def test_a_module_with_a_function_named_print_logs_its_blocks(self):
        self.write("go.mod", "module example.test/p\n")
        self.assertEqual(len(etcd_blocks.logged(self.execute(MAIN + "\nfunc print(a, b int) {}\n")[1])), 4)

    def test_a_fix_is_executed_only_if_the_source_has_it_and_each_of_its_blocks_is_reached(self):
        blocks, log = self.execute(MAIN)
        positive, negative, test = map(etcd_fixes.digest, ("return 1", "return -1", "if n < 0 {"))
        fixes = etcd_fixes.read(f"# a comment\n1 3.5.9 sign.go sign {positive} {test}#1\n"
                                f"2 3.5.9 sign.go sign {positive}\n2 3.5.9 sign.go sign {negative}\n3 3.5.9 sign.go sign {test}#2\n"
                                f"4 3.5.11 sign.go sign {positive}\n5 3.5.9 sign.go main {positive}\n6 3.5.9 main.go sign {positive}\n"
                                f"7 3.5.9 sign.go sign {positive} {test}\n8 3.5.9 sign.go sign {test}#3\n")
        score = etcd_fixes.score(fixes, "3.5.10", blocks, {"p/main.go": "main.go", SIGN: "sign.go"}, etcd_blocks.logged(log))
        self.assertEqual((score.executed, list(score.missed), score.newer, score.not_found), ([1], [2, 3], [4], [5, 6, 7, 8]))
        text = etcd_coverage.fixes_text(score, "3.5.10", True)
        for line in f"2: {SIGN}:4: sign: if n < 0 {{ return -1 }}", "fully executed: 1 of 8", "1 newer than etcd 3.5.10: 4":
            self.assertIn(line, text)

    def test_the_installed_etcd_has_blocks_in_each_file_and_the_fixes_of_its_version(self):
        fixes = etcd_fixes.read(etcd_fixes.TABLE.read_text(encoding="utf-8"))
        files = etcd_coverage.instrumented_files(etcd_build.SOURCE, fixes)
        _, blocks = etcd_blocks.instrument(files)
        self.assertEqual({block.file for block in blocks}, set(files))
        paths = {name: str(path.relative_to(etcd_build.SOURCE)) for name, path in files.items()}
        score = etcd_fixes.score(fixes, etcd_build.full_version(etcd_build.SOURCE), blocks, paths, set())
        self.assertEqual((score.executed, score.not_found, len(score.missed) + len(score.newer)), ([], [], 60))

    def test_runs_without_a_logged_block_are_an_error(self):
        for text in "version: 2\nscenario: s\nmembers: 1\nboot: quick\nuntil: 100ms\n", "invalid\n":
            options = argparse.Namespace(scenario=self.write("s.yaml", text), first_seed=1, seconds=0.001, runs=None, build=BUILD)
            with self.assertRaisesRegex(ValueError, "has logged a block"):
                etcd_coverage.measure(options, shutil.which("etcd"))


if __name__ == "__main__":
    unittest.main()

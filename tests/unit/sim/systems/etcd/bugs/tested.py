#!/usr/bin/env python3
"""Fails for a known bug whose name no test of its recognition has: tested.py QUORATE"""
import pathlib
import re
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
TESTS = HERE.parents[4]
# Forged runs, and runs of the installed etcd.
FILES = [*HERE.glob("test_*.c"), TESTS / "simulated/tools/test_forged.c", *TESTS.glob("simulated/etcd/*.py")]
COMMENT = re.compile(r'/\*.*?\*/|""".*?"""|(?:^|\s)# [^\n]*', re.S)

table = subprocess.check_output([sys.argv[1], "bugs", "--markdown"], text=True)
rows = re.findall(r"^\| `([a-z0-9-]+)`", table, re.M)
assert "stale-read" in rows, table
words = {word for file in FILES for word in re.findall(r"[\w-]+", COMMENT.sub("", file.read_text()))}
sys.exit("\n".join(f"the known bug {name} has no test; see sim/systems/etcd/bugs/README.md" for name in rows if name not in words) or 0)

#!/usr/bin/env python3
"""Checks that the rows of known bugs and the files in scenarios/etcd belong together: bug_tables.py QUORATE"""
import json
import re
import subprocess
import sys

from manual import ROOT

for bug in json.loads(subprocess.check_output([sys.argv[1], "bugs", "--on", "sim", "--json", "--jobs", "1"]))["bugs"]:
    reasons = "^it has no scenario$|failpoints|`tool`|`configuration`|`downgrade`"
    assert bug["result"] == "not seen" or re.search(reasons, bug["detail"]), bug
table = "".join(file.read_text() for file in ROOT.glob("sim/systems/etcd/bugs/*.c"))
for file in ROOT.glob("scenarios/etcd/*.yaml"):
    assert re.search(rf'\.scenario = "{file.stem}[."]', table), f"no row names {file}"

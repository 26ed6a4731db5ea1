#!/usr/bin/python3
"""Checks that the generated pages of docs/reference are current, or renews them: generated.py QUORATE [--write]"""

import json
import re
import subprocess
import sys

import keys
from manual import DOCS, GENERATED

RENEW = "tests/simulated/manual/generated.py build/bin/quorate --write"
BUGS = """# Known bugs of etcd

[`quorate bugs`](../guides/check-etcd.md) tries to reproduce these bugs on your etcd. The tables give one version per
release branch, and the last version also applies to later branches. Numbers refer to etcd's issues and pull requests on
GitHub. A [*hazard*](../concepts/glossary.md#known-bug) is behaviour that etcd documents or intends, although it
violates one of Quorate's rules. `quorate explain NAME` shows the evidence by which a run is matched to a bug.

"""
COMMANDS = """# Commands

Options that take a list (`--down`, `--known`, `--only`) can be repeated. If an option that takes a single value is
repeated, the last value is used and a warning is printed. The [glossary](../concepts/glossary.md) defines the terms.

"""


def quorate(*words):
    return subprocess.run([sys.argv[1], *words], check=True, text=True, stdout=subprocess.PIPE).stdout


def commands():
    text = f"{COMMANDS}```text\n{quorate('--help')}```\n"
    for name in re.findall(r'^\.SS "quorate (.*)"', quorate("--help=man").replace("\\-", "-"), re.M):
        text += f"\n## quorate {name}\n\n```text\n{quorate(*name.split(), '--help')}```\n"
    return text


# Each text begins with its title.
PAGES = {
    "commands.md": commands,
    "etcd-bugs.md": lambda: BUGS + quorate("bugs", "--markdown"),
    "keys.md": lambda: keys.page(json.loads(quorate("scenario", "schema"))["definitions"]),
    "platforms.md": lambda: quorate("explain", "--platforms", "--markdown"),
    "rules.md": lambda: quorate("explain", "--markdown"),
}

if __name__ == "__main__":
    outdated = []
    for file, make in PAGES.items():
        page = DOCS / "reference" / file
        wanted = make().replace("\n\n", f"\n\n{GENERATED}: {RENEW} -->\n\n", 1)
        if sys.argv[2:] == ["--write"]:
            page.write_text(wanted)
        elif page.read_text() != wanted:
            outdated.append(f"{page} is out of date; renew it with: {RENEW}")
    sys.exit("\n".join(outdated) or 0)

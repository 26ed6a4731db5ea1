#!/usr/bin/python3
"""Checks that the generated pages of docs/reference are current, or renews them: generated.py QUORATE [--write]"""

import collections
import json
import re
import subprocess
import sys
import textwrap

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
This page describes [shared options](#shared-options) and [the exit codes of verdicts](#exit-codes-of-verdicts) once,
whereas `quorate COMMAND --help` is complete.

"""
# An option is described once if this many commands have it with the same text, which takes more than one line.
SHARED_BY = 4


def quorate(*words):
    return subprocess.run([sys.argv[1], *words], check=True, text=True, stdout=subprocess.PIPE).stdout


def section(help_text, title):
    return (re.findall(rf"^{title}:\n(?:  .*\n)+\n", help_text, re.M) or [""])[0]


def options(help_text):
    """Maps each option, as (term, description), to its lines."""
    rows = re.finditer(r"^  (-\S+(?: \S+)?)  +(.*\n(?:   .*\n)*)", section(help_text, "options"), re.M)
    return {(row[1], " ".join(row[2].split())): row[0] for row in rows}


def shared_options(helps):
    """Returns the options that are described once. Of those with the same name, only the most common one is."""
    counts = collections.Counter(option for text in helps for option in options(text))
    shared = {}
    for (term, description), count in counts.most_common():
        if count >= SHARED_BY and len(description) > 50:
            shared.setdefault(term.split()[0], (term, description))
    return [option for option in counts if option in shared.values()]


def wrap(text, width=120, **indents):
    return textwrap.fill(text, width, break_on_hyphens=False, break_long_words=False, **indents) + "\n"


def command(name, text, shared, verdicts):
    own = {option: lines for option, lines in options(text).items() if option not in shared}
    names = [f"`{term.split()[0]}`" for term, description in options(text) if (term, description) in shared]
    notes = ""
    if names:
        text = text.replace(section(text, "options"), f"options:\n{''.join(own.values())}\n" if own else "")
        notes += "\n" + wrap(f"[Shared options](#shared-options): {', '.join(names)}.")
    if verdicts in text:
        text = text.replace(verdicts, "")
        notes += "\nThe exit code is [that of the verdict](#exit-codes-of-verdicts).\n"
    return f"\n## quorate {name}\n\n```text\n{text}```\n{notes}"


def commands():
    names = re.findall(r'^\.SS "quorate (.*)"', quorate("--help=man").replace("\\-", "-"), re.M)
    helps = {name: quorate(*name.split(), "--help") for name in names}
    shared = shared_options(helps.values())
    verdicts = section(helps["run"], "exit codes")
    width = max(len(term) for term, _ in shared) + 2
    rows = "".join(wrap(description, 80, initial_indent=term.ljust(width), subsequent_indent=" " * width)
                   for term, description in shared)
    return (f"{COMMANDS}```text\n{quorate('--help')}```\n"
            + "".join(command(name, text, shared, verdicts) for name, text in helps.items())
            + f"\n## Shared options\n\nEach command names those of these options that it takes.\n\n```text\n{rows}```\n"
            + "\n## Exit codes of verdicts\n\n`quorate explain VERDICT` says where to look next.\n\n"
            + f"```text\n{verdicts.rstrip()}\n```\n")


def with_questions(text):
    """Returns the text of a guide with a current table of the shipped questions."""
    rows = re.findall(r"^([a-z-]+)  +(.*\n(?: .*\n)*)", quorate("scenario", "list", "questions"), re.M)
    table = "".join(f"| {' '.join(question.split())} | `{name}` |\n" for name, question in rows)
    before, header, after = text.partition("| question | scenario |\n| --- | --- |\n")
    assert rows and header
    return before + header + table + re.sub(r"\A(?:\|.*\n)*", "", after)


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
    texts = {DOCS / "reference" / file: make().replace("\n\n", f"\n\n{GENERATED}: {RENEW} -->\n\n", 1)
             for file, make in PAGES.items()}
    guide = DOCS / "guides/check-etcd.md"
    texts[guide] = with_questions(guide.read_text())
    for page, wanted in texts.items():
        if sys.argv[2:] == ["--write"]:
            page.write_text(wanted)
        elif page.read_text() != wanted:
            outdated.append(f"{page} is out of date; renew it with: {RENEW}")
    sys.exit("\n".join(outdated) or 0)

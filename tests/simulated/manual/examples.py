#!/usr/bin/env python3
"""Runs the examples of a page of the manual in a folder that has only examples/: examples.py QUORATE PAGE [--write]

A block ```yaml is written to SCENARIO.yaml. In a block ```console each line `$ COMMAND` is run, and must print the
lines below it, where `...` stands for any lines, or within a line for any words. It must exit 0, unless it ends
in `# exit N`. `$ NAME='VALUE'` sets a variable; $OLD and $NEW are the etcd in PATH. A scenario that no command names
has to pass on `sim`.

Every number and hash that is shown must be the printed one. --write puts today's into the page."""

import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

WRITE = sys.argv[3:] == ["--write"]
# What --write replaces: hashes, members, numbers with their plural or unit, and the lanes of a timeline.
FIGURE = r"\b(?:[0-9a-f]{7,16}\b|n\d\b|\d+(?:[. ]\d+)*(?:ms|s)?)|[Lfcxu]{40,}"


def pattern_of(text, any_figures):
    parts = re.split(f"({FIGURE})", text) if any_figures else [text]
    literals = [r"\s+".join(map(re.escape, re.split(r"\s+", part))) for part in parts[::2]]
    singulars = [re.sub(r"^(\\s\+[a-z]+?)s?\b", r"\1s?", literal) for literal in literals[1:]]
    return f"(?:{FIGURE})".join([literals[0], *singulars])


def match_line(shown, printed, any_figures):
    """Returns the printed line, with `...` where `shown` has it, or None if it does not fit."""
    pieces = [piece.strip() for piece in re.split(r"(?<!\S)\.\.\.(?!\S)", shown)]
    groups = [rf"(\s*(?<!\S){pattern_of(piece, any_figures)}(?!\S))" if piece else "()" for piece in pieces]
    found = re.fullmatch(".*?".join(groups) + r"\s*", printed)
    if not found:
        return None
    first, *others = found.groups()
    line = " ... ".join([first, *map(str.strip, others)]).rstrip()
    return shown[:shown.index("...")] + line.lstrip() if others and not first else line


def match(shown, printed, any_figures=False):
    """Returns `shown` with the printed lines in the place of its own, or None if it does not fit."""
    if not shown:
        return None if printed else []
    if shown[0].strip() == "...":
        fits = (match(shown[1:], printed[skipped:], any_figures) for skipped in range(len(printed) + 1))
        return next(([shown[0], *rest] for rest in fits if rest is not None), None)
    line = match_line(shown[0], printed[0], any_figures) if printed else None
    rest = None if line is None else match(shown[1:], printed[1:], any_figures)
    return None if rest is None else [line, *rest]


def run_command(text):
    command, *shown = text.splitlines()
    if assignment := re.fullmatch(r"(\w+)='([^']*)'", command):
        os.environ[assignment[1]] = assignment[2]
    done = subprocess.run(command, shell=True, capture_output=True, text=True)
    code = re.search(r"# exit (\d)$", command)
    lines = match(shown, done.stdout.splitlines())
    if lines is None and WRITE:
        lines = match(shown, done.stdout.splitlines(), any_figures=True)
    if done.returncode != (int(code[1]) if code else 0) or lines is None:
        sys.exit(f"the page says:\n$ {text}\nthe command exits {done.returncode} and prints:\n{done.stdout}{done.stderr}"
                 "\nIf only numbers differ, --write updates them; see docs/internals/manual.md.")
    return "\n".join([f"$ {command}", *lines, ""])


def run_block(block):
    language, text = block.groups()
    if language == "yaml":
        file = re.search(r"^scenario: (\S+)", text, re.M)[1] + ".yaml"
        pathlib.Path(file).write_text(text)
        if not re.search(rf"^\$ .* {re.escape(file)}", block.string, re.M):
            run_command(f"quorate run {file}\n...")
        return block[0]
    return "```console\n" + "".join(map(run_command, re.split(r"^\$ ", text, flags=re.M)[1:])) + "```"


if __name__ == "__main__":
    examples = pathlib.Path(__file__).resolve().parents[3] / "examples"
    os.environ["PATH"] = f"{pathlib.Path(sys.argv[1]).resolve().parent}:{os.environ['PATH']}"
    for variable in "GITLAB_CI", "GITHUB_ACTIONS":
        os.environ.pop(variable, None)
    page = pathlib.Path(sys.argv[2]).resolve()
    os.environ["OLD"] = os.environ["NEW"] = shutil.which("etcd") or "etcd"
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        shutil.copytree(examples, "examples")
        renewed = re.sub(r"^```(yaml|console)\n(.*?)^```", run_block, page.read_text(), flags=re.M | re.S)
    if WRITE:
        page.write_text(renewed)

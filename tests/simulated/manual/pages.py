#!/usr/bin/env python3
"""Checks the links and the line width of the manual, that no command escapes examples.py, and that its
scenarios have the current version."""

import re
import sys

from manual import DOCS, GENERATED, ROOT, blocks, prose, user_pages

COLUMNS_MAX = 120
SOURCES = "core", "examples", "packaging", "scenarios", "sim", "tests"


def anchors(page):
    return {re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-") for title in re.findall(r"^#+ (.*)", prose(page), re.M)}


def broken_links(page):
    for link in re.findall(r"\]\(([^):]+)\)", prose(page)):
        path, _, anchor = link.partition("#")
        target = page.parent / path if path else page
        if not target.exists() or (anchor and anchor not in anchors(target)):
            yield f"{page}: {link} leads nowhere"


def wide_lines(page):
    text = page.read_text()
    printed = {line for block in blocks(page, "console") for line in block.splitlines() if not line.startswith("$ ")}
    for number, line in enumerate(text.splitlines(), 1):
        if len(line) > COLUMNS_MAX and line not in printed and not (line.startswith("|") and GENERATED in text):
            yield f"{page}:{number}: {len(line)} columns; the limit is {COLUMNS_MAX}"


def untested_commands(page):
    text = re.sub(r"^```(console|yaml)\n.*?^```", "", page.read_text(), flags=re.M | re.S)
    for command in re.findall(r"^ *(?:\$ )?(quorate .*)", text, re.M) + re.findall(r"`(quorate [^`]* -[^`]*)`", text):
        yield f"{page}: no test runs `{command}`; put it into a console block"


def old_scenarios(page):
    """Examples have the newest version of the format."""
    for text in blocks(page, "yaml") + blocks(page, "console"):
        text = re.sub(r"mod_revision: \d+,\s+version", "", text)  # that of a key in a response
        for version in re.findall(r"\bversion: (?!2\b)\d+\b(?!\.)", text):
            yield f"{page}: an example has `{version}`; write `version: 2`"


def unlisted_reports(directory):
    """Each report has the title that the index shows, and the README features none that is for the security contact."""
    index = directory / "README.md"
    for report in sorted(set(directory.glob("*.md")) - {index}):
        text = report.read_text()
        title = re.match(r"# (.*)", text)
        if not title or f"[{title[1]}]({report.name})" not in index.read_text():
            yield f"{report} needs a title, and a row with that title in {index}"
        if "security contact" in text and report.stem in (ROOT / "README.md").read_text():
            yield f"README.md must not feature {report}"


def mistakes():
    docs = sorted(DOCS.rglob("*.md"))
    reports = sorted((ROOT / "reports").rglob("*.md"))
    wrapped = [*docs, ROOT / "README.md", ROOT / "CHANGELOG.md", ROOT / "SECURITY.md", ROOT / "scenarios/README.md"]
    readmes = [page for top in SOURCES for page in (ROOT / top).rglob("README.md")]
    for page in sorted({*wrapped, ROOT / "CONTRIBUTING.md", *readmes, *reports}):
        yield from broken_links(page)
    for page in wrapped:
        yield from wide_lines(page)
    for page in user_pages():
        yield from untested_commands(page)
    for page in [*wrapped, ROOT / "CONTRIBUTING.md"]:
        yield from old_scenarios(page)
    index = DOCS / "README.md"
    for page in docs:
        if page != index and f"]({page.relative_to(DOCS)})" not in index.read_text():
            yield f"{index} has no link to {page}"
    for system in "etcd", "dqlite", "zookeeper", "hashicorp-raft", "nomad", "charts", "clients", "services":
        yield from unlisted_reports(ROOT / "reports" / system)


if __name__ == "__main__":
    sys.exit("\n".join(mistakes()) or 0)

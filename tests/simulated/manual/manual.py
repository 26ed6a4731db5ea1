"""Finds the pages of the manual, and their blocks of code."""

import pathlib
import re

ROOT = pathlib.Path(__file__).resolve().parents[3]
DOCS = ROOT / "docs"
GENERATED = "<!-- Generated"


def user_pages():
    """Returns the written pages for users of the testbed."""
    pages = [page for part in ("reference", "guides", "start", "concepts") for page in sorted(DOCS.glob(f"{part}/*.md"))]
    pages += [ROOT / "README.md", ROOT / "CHANGELOG.md", DOCS / "README.md", ROOT / "scenarios/README.md"]
    return [page for page in pages if GENERATED not in page.read_text()]


def blocks(page, language):
    return re.findall(rf"^```{language}\n(.*?)^```", page.read_text(), re.M | re.S)


def prose(page):
    return re.sub(r"^```.*?^```", "", page.read_text(), flags=re.M | re.S)

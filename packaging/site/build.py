#!/usr/bin/python3
"""Builds the manual's site with MkDocs. A broken link, or a page that the index of the manual omits, fails the build."""

import argparse
import contextlib
import functools
import http.server
import json
import shutil
import sys
import tempfile
from collections.abc import Iterator
from dataclasses import asdict
from html import escape
from pathlib import Path
from typing import Any

from mkdocs.commands.build import build
from mkdocs.config import load_config
from mkdocs.plugins import BasePlugin
from mkdocs.structure.toc import get_toc

from pages import HOME, Manual, Page, address, plain
from sections import sections_of

HERE = Path(__file__).resolve().parent
INDEX = Path("docs/README.md")
REPORTS = Path("reports/README.md")
LUNR = {"lunr.js": "/usr/share/javascript/lunr/lunr.min.js", "lunr.copyright": "/usr/share/doc/libjs-lunr/copyright"}


class Rendered(BasePlugin):  # type: ignore
    """Gives MkDocs the pages that `Manual` has rendered."""

    def __init__(self, manual: Manual) -> None:
        self.manual = manual

    def on_page_content(self, html: str, *, page: Any, config: Any, files: Any) -> str:
        rendered = self.manual.pages[Path(page.file.src_path)]
        page.title = rendered.headings[0].title
        page.toc = get_toc([{"name": escape(heading.title), "id": heading.anchor, "level": heading.level,
                             "children": []} for heading in rendered.headings])
        return rendered.html


def list_entries(index: Page) -> Iterator[tuple[str, Path]]:
    """Yields the target of each link that stands in a list, with the heading above that list."""
    heading = ""
    for number, token in enumerate(index.tokens):
        if token.type == "heading_open":
            heading = plain(index.tokens[number + 1])
        elif token.type == "bullet_list_open" and token.level == 0 and token.map:
            first, last = token.map
            yield from ((heading, link.page) for link in index.links if first < link.line <= last)


def navigation(manual: Manual) -> list[object]:
    """Returns MkDocs' `nav`. Each heading of the index is a section, with the pages that the list below it links to."""
    sections: dict[str, list[str]] = {}
    listed = {HOME, INDEX}
    for heading, page in list_entries(manual.pages[INDEX]):
        if page in listed:
            manual.errors.append(f"{INDEX} lists {page} twice; the navigation has one place for each page")
        listed.add(page)
        sections.setdefault(heading, []).append(str(page))
    for file in sorted((manual.source / "docs").rglob("*.md")):
        if (page := file.relative_to(manual.source)) not in listed:
            manual.errors.append(f"{INDEX} has no link to {page} in a list, so the navigation would omit it")
    reports = [str(page) for page in sorted(manual.pages, key=lambda page: (len(page.parts), page))
               if page.match("reports/*/README.md") and not manual.pages[page].is_generated or page == REPORTS]
    groups = sections | {"Bug reports": reports}
    return [str(HOME), str(INDEX), *({title: pages} for title, pages in groups.items() if pages)]


def write_search_index(manual: Manual, site: Path) -> None:
    """Writes the index as a script, because a page that is opened as a file may not fetch JSON."""
    sections = [asdict(section) for section in sections_of(manual)]
    (site / "search/sections.js").write_text(f"const SECTIONS = {json.dumps(sections)};\n")
    for name, file in LUNR.items():
        shutil.copyfile(file, site / "search" / name)


def build_site(source: Path, site: Path) -> None:
    manual = Manual(source)
    nav = navigation(manual)
    if manual.errors:
        sys.exit("\n".join(manual.errors))
    with tempfile.TemporaryDirectory() as docs:
        for name in manual.pages:
            Path(docs, name).parent.mkdir(parents=True, exist_ok=True)
            Path(docs, name).touch()
        config = load_config(str(HERE / "mkdocs.yml"), docs_dir=docs, site_dir=str(site), nav=nav)
        config.plugins["rendered"] = Rendered(manual)
        build(config)
    for sitemap in site.glob("sitemap.xml*"):  # the site has no public address
        sitemap.unlink()
    for file in manual.files:
        (site / file).parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(source / file, site / file)
    write_search_index(manual, site)


def serve(site: Path, port: int) -> None:
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=str(site))
    try:
        server = http.server.ThreadingHTTPServer(("127.0.0.1", port), handler)
    except (OSError, OverflowError) as error:
        sys.exit(f"cannot listen on 127.0.0.1:{port}: {error}; choose another port with --serve PORT")
    print(f"serving http://127.0.0.1:{server.server_port}/ until Ctrl-C", flush=True)
    with server, contextlib.suppress(KeyboardInterrupt):
        server.serve_forever()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("site", type=Path, help="the directory to write; its content is replaced")
    parser.add_argument("--source", type=Path, default=HERE.parents[1], help="the source tree (default: this one)")
    parser.add_argument("--serve", type=int, metavar="PORT", help="then serve the site on loopback; 0: any free port")
    options = parser.parse_args()
    site = options.site.resolve()
    build_site(options.source, site)
    print(site / address(HOME))
    if options.serve is not None:
        serve(site, options.serve)


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
"""Builds the manual's site, and browses and searches it in Chromium: manual_site.py [DIRECTORY FOR SCREENSHOTS]"""

import contextlib
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest
import urllib.parse

SOURCE = pathlib.Path(__file__).resolve().parents[3]
sys.path.insert(0, str(SOURCE / "tests/support"))
import withheld_reports
from browser import Browser

BUILD = SOURCE / "packaging/site/build.py"
SCREENSHOTS = pathlib.Path(sys.argv.pop(1)).resolve() if sys.argv[1:] and sys.argv[1][0] != "-" else None
ANSWERS = {"how do I simulate a network partition": "docs/reference/faults.html#network-partitions",
           "exit code 3": "docs/concepts/runs.html#verdicts",
           "ignore a known failure": "docs/guides/ci.html#ignore-a-known-failure",
           "which campaign should I run": "docs/index.html#which-campaign-to-run"}


class Site(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        top = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.enterClassContext(contextlib.chdir(top))
        cls.site = top.resolve() / "site"
        log = cls.enterClassContext(open("server.log", "w"))
        server = cls.enterClassContext(subprocess.Popen([BUILD, cls.site, "--serve", "0"], text=True,
                                                        stdout=subprocess.PIPE, stderr=log))
        cls.addClassCleanup(server.terminate)
        served = re.search(r"http://127\.0\.0\.1:\d+/", server.stdout.readline() + server.stdout.readline())
        assert served, pathlib.Path("server.log").read_text()
        cls.roots = served[0], f"{cls.site.as_uri()}/"
        cls.browser = Browser()
        cls.addClassCleanup(cls.browser.close)

    @contextlib.contextmanager
    def loading(self, root, name):
        """Waits for the next page, which must load everything that it needs, and only from the site."""
        with self.browser.loading():
            yield
        for event in self.browser.events:
            self.assertNotEqual(event.get("method"), "Network.loadingFailed", event)
            if event.get("method") == "Network.requestWillBeSent":
                self.assertTrue(event["params"]["request"]["url"].startswith((root, "data:")), event)
            if event.get("method") == "Network.responseReceived":
                self.assertIn(event["params"]["response"]["status"], (200, 304), event)
        if SCREENSHOTS:
            self.browser.screenshot(SCREENSHOTS / f"{name}.png")

    def open(self, root, page, name):
        with self.loading(root, name):
            self.browser.call("Page.navigate", url=root + page)

    def type(self, text):
        self.browser.value("document.querySelector('input').focus(); document.querySelector('input').select(); 0")
        self.browser.call("Input.insertText", text=text)

    def results(self):
        return self.browser.value("[...document.querySelectorAll('#results a')].map(a => a.getAttribute('href'))")

    def test_search_leads_to_a_section_with_and_without_a_server(self):
        self.browser.resize(1400, 900)
        for root in self.roots:
            self.open(root, "docs/guides/ci.html", "guide")
            self.type("Quorate shrink")
            with self.loading(root, "search"):
                self.browser.call("Input.dispatchKeyEvent", type="keyDown", key="Enter", text="\r", windowsVirtualKeyCode=13)
            self.assertEqual(self.results()[0], "docs/reference/commands.html#quorate-shrink")
            for query in "--power-off", "overlapping sweeps", "--to", "quorate swe":
                self.type(query)
                self.assertIn("docs/reference/commands.html#quorate-sweep", self.results(), query)
            self.type("<img> xyzzy (*")
            self.assertEqual(self.results(), [])
            self.type("quorate prune")
            with self.loading(root, "reference"):
                self.browser.value("document.querySelector('#results a').click(); 0")
            self.assertEqual(self.browser.value("document.querySelector(':target').innerText"), "quorate prune")

    def test_questions_in_plain_english_have_their_answer_among_the_first_three(self):
        self.open(self.roots[1], "search.html", "empty-search")
        for question, answer in ANSWERS.items():
            self.type(question)
            self.assertIn(answer, self.results()[:3], question)

    def test_search_leads_to_the_row_of_a_key_or_a_bug(self):
        for name in "tcp-backoff", "single-member-loses-write":
            self.open(self.roots[1], f"search.html?q={name}", "search-name")
            with self.loading(self.roots[1], "row"):
                self.browser.value("document.querySelector('#results a').click(); 0")
            self.assertEqual(self.browser.value("document.querySelector('tr:target td').innerText"), name)

    def test_pages_for_contributors_are_searched_only_on_request(self):
        recipe = "sim/rules/index.html#how-to-add-a-checker"
        self.open(self.roots[1], "search.html?q=add+a+checker", "search-users")
        self.assertEqual([found for found in self.results() if found.startswith(("sim/", "core/", "tests/"))], [])
        self.browser.value("document.querySelector('[type=checkbox]').click(); 0")
        self.assertEqual(self.results()[0], recipe)
        self.open(self.roots[1], "search.html" + self.browser.value("location.search"), "search-all")
        self.assertEqual(self.results()[0], recipe)

    def test_home_is_the_readme_and_fits_a_phone(self):
        for root, width in zip(self.roots, (1400, 390)):
            self.browser.resize(width, 900)
            self.open(root, "index.html", f"home-{width}")
            self.assertEqual(self.browser.value("document.querySelector('h1').innerText"), "Quorate")
            self.assertLessEqual(self.browser.value("document.documentElement.scrollWidth"), width)
            widths = self.browser.value("[...document.images].map(image => image.naturalWidth)")
            self.assertTrue(widths and all(widths), widths)

    def test_navigation_has_every_page_of_the_manual(self):
        navigation = re.search(r"<nav.*</nav>", (self.site / "index.html").read_text(), re.S)[0]
        for page in SOURCE.glob("docs/**/*.md"):
            address = page.relative_to(SOURCE).with_suffix(".html").as_posix().replace("README", "index")
            self.assertIn(f'href="{address}"', navigation)

    def test_site_has_all_reports_but_the_withheld_ones(self):
        self.assertEqual(withheld_reports.disclosures(self.site), [])
        for report in withheld_reports.PUBLIC:
            self.assertTrue((self.site / report).with_suffix(".html").exists(), report)

    def test_site_is_self_contained(self):
        self.assertEqual([path for path in self.site.rglob("*") if path.is_symlink()], [])
        self.assertIn("Permission is hereby granted", (self.site / "search/lunr.copyright").read_text())
        uses = {(page.parent, *use) for page in self.site.rglob("*.html")
                for use in re.findall(r'<(\w+) [^>]*(?:href|src)="(?!data:)([^"#]+)', page.read_text())}
        for directory, tag, address in uses:
            if tag != "a" or not address.startswith("http"):
                self.assertTrue((directory / urllib.parse.unquote(address)).is_file(), f"{directory}: {address}")


class SmallManual(unittest.TestCase):
    PAGES = {"README.md": "# Home\n\n[index](docs/README.md)\n", "docs/README.md": "# Index\n\n## Guides\n\n* [a](guides/a.md)\n",
             "examples/x/run.sh": "echo '<b>'\n", "packaging/withheld.txt": ""}
    REPORTS = {"docs/guides/a.md": "# A\n\n[reports](../../reports/x)\n",
               "reports/x/README.md": "# X\n\n| report |\n| --- |\n| [Crash](crash.md) |\n| [Hang](hang.md) |\n",
               "reports/x/crash.md": "# Crash\n\n[script](crash.sh)\n", "reports/x/crash.sh": "exit\n",
               "reports/x/hang.md": "# Hang\n"}

    def build(self, pages):
        self.top = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name, text in (self.PAGES | pages).items():
            (self.top / name).parent.mkdir(parents=True, exist_ok=True)
            (self.top / name).write_text(text)
        return subprocess.run([BUILD, self.top / "site", "--source", self.top], capture_output=True, text=True)

    def test_broken_links_and_unlisted_pages_fail_the_build(self):
        done = self.build({"docs/guides/new.md": "# New\n", "docs/guides/a.md":
                           "# A\n\n[file](b.md)\n[heading](../README.md#gone)\n![picture](https://example.org/a.png)\n"})
        self.assertEqual(done.returncode, 1)
        for error in ("a.md:3: broken link b.md", "a.md:4: broken link ../README.md#gone", "a.md:5: the picture",
                      "no link to docs/guides/new.md"):
            self.assertIn(error, done.stderr)

    def test_headings_of_the_index_are_the_sections_of_the_navigation(self):
        index = "# Index\n\nSee [b](b.md).\n\n## Operators\n\n* [c](guides/c.md)\n\n## Developers\n\n* [b](b.md),\n  [a](guides/a.md)\n"
        pages = {"docs/README.md": index, "docs/guides/a.md": "# A\n", "docs/b.md": "# B\n", "docs/guides/c.md": "# C\n"}
        done = self.build(pages)
        self.assertEqual(done.returncode, 0, done.stderr)
        navigation = re.search(r"<nav.*</nav>", (self.top / "site/index.html").read_text(), re.S)[0]
        self.assertEqual(re.findall(r">(\w+)<", navigation), ["Home", "Index", "Operators", "C", "Developers", "B", "A"])
        done = self.build(pages | {"docs/README.md": index + "* [c](guides/c.md)\n"})
        self.assertEqual(done.returncode, 1)
        self.assertIn("lists docs/guides/c.md twice", done.stderr)

    def test_list_alone_decides_which_reports_are_published(self):
        for listed, published in ("crash hang", ""), ("crash", "hang"), ("", "crash hang"):
            names = "".join(f"reports/x/{name}.md\n" for name in listed.split())
            done = self.build(self.REPORTS | {"packaging/withheld.txt": f"# comment\n\n{names}"})
            self.assertEqual(done.returncode, 0, done.stderr)
            subprocess.run([BUILD.with_name("withheld.py"), self.top, self.top / "copy"], check=True)
            for tree in "site", "copy":
                files = list((self.top / tree / "reports/x").iterdir())
                text = "".join(file.read_text() for file in files)
                self.assertEqual({file.name.split(".")[0] for file in files} - {"index", "README"}, set(published.split()))
                self.assertEqual([name for name in ("crash", "hang") if name.title() in text], published.split())
                self.assertEqual("<table" in text or "| report |" in text, bool(published))

    def test_unknown_name_in_the_list_and_link_to_a_withheld_report_fail_the_build(self):
        done = self.build(self.REPORTS | {"packaging/withheld.txt": "reports/x/hang.md\nreports/x/crush.md\n"})
        self.assertEqual(done.returncode, 1)
        self.assertIn("withheld.txt:2: there is no report reports/x/crush.md", done.stderr)
        done = self.build(self.REPORTS | {"packaging/withheld.txt": "reports/x/crash.md\n",
                                          "reports/x/hang.md": "# Hang\n\n[a](crash.md)\n[b](crash.sh)\n"})
        self.assertEqual(done.returncode, 1)
        for error in "hang.md:3: crash.md is left out", "hang.md:4: crash.sh is left out":
            self.assertIn(error, done.stderr)

    def test_pages_render_as_on_github(self):
        done = self.build({"docs/guides/a.md": "# A\n\n## `--on` & more\n\n## `--on` & more\n\nText:\n* one\n  * two\n\n"
                           "    ```\n    code\n    ```\n\n| a |\n| --- |\n| `x\\|y` |\n\n"
                           "[second](#--on--more-1), [directory](../../examples/x)\n"})
        self.assertEqual(done.returncode, 0, done.stderr)
        page = (self.top / "site/docs/guides/a.html").read_text().replace("\n", "")
        for part in ('<h2 id="--on--more-1">', "<li>one<ul><li><p>two</p><pre><code>code</code></pre></li>",
                     "<td><code>x|y</code></td>", 'href="../../examples/x/index.html"'):
            self.assertIn(part, page)
        self.assertIn('href="run.sh.html"', (self.top / "site/examples/x/index.html").read_text())
        self.assertIn("&lt;b&gt;", (self.top / "site/examples/x/run.sh.html").read_text())


unittest.main()

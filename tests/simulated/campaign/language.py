#!/usr/bin/python3
"""The schema, `scenario new` and the examples of the manual: language.py QUORATE"""

import json
import pathlib
import re
import subprocess
import sys
import unittest

import jsonschema
import yaml

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import QUORATE, ROOT, BaseCase

SCENARIOS = ROOT / "scenarios"
EXAMPLES = [text for page in SCENARIOS.parent.glob("docs/*/*.md")
            for text in re.findall(r"```yaml\n(.*?)```", page.read_text(), re.S)]
HEAD = "version: 1\nscenario: t\nmembers: 3\nuntil: 9s\n"
WRONG = [
    "timelines: []",
    "boot: hot",
    "settle: 20",
    "round-trip: {a <-> b: far}",
    "flags: {election-timeouts: 500}",
    "flags: {cert-file: a.pem}",
    "load: {rate: 20}",
    "load: [{clients: 65}]",
    "load: {mix: {puts: 1}}",
    "load: {hold: key}",
    "load: {retries: {pause: 1s}}",
    "timeline: {at: 1s}",
    "timeline: [{at: 1, crash: n1}]",
    "timeline: [{at: 1s, kill: n1}]",
    "timeline: [{at: 1s, partition: n1}]",
    "timeline: [{at: 1s, link: n1 -> n2, loss: 5}]",
    "timeline: [{at: 1s, link: n1 -> n2, rate: 4Mbit}]",
    "timeline: [{at: 1s, disk: {stall: true}}]",
    "timeline: [{at: 1s, disk: {member: n1, fail: {op: fsync}}}]",
    "timeline: [{at: 1s, rolling-restart: {member: all, by: kill}}]",
    "timeline: [{at: 1s, calls: [{Get: {key: a}}]}]",
    "timeline: [{at: 1s, ctl: get a, expect: fine}]",
    "timeline: [{repeat: {times: 2, steps: [{crashes: n1}]}}]",
    "nemesis: {crash: {for: 1s}}",
    "nemesis: {partition: {mean-every: 1s, kinds: [loop]}}",
    "expect: [{at: 5s, voters: 3}]",
    "expect: [{during: 1s .. 2s, writes: should}]",
    "expect: [{at: end, roles: {n1: boss}}]",
]


class Loader(yaml.CSafeLoader):
    """Reads keys as text, as editors do: for YAML 1.1, `on` is a truth."""

    def construct_mapping(self, node, deep=False):
        return {key.value: self.construct_object(value, deep) for key, value in node.value}


class Language(BaseCase):
    @classmethod
    def setUpClass(cls):
        cls.text = subprocess.run([QUORATE, "scenario", "schema"], check=True, capture_output=True, text=True).stdout
        cls.schema = json.loads(cls.text)
        cls.validator = jsonschema.Draft7Validator(cls.schema)

    def test_schema_is_valid_and_defines_what_it_refers_to(self):
        jsonschema.Draft7Validator.check_schema(self.schema)
        self.assertEqual(set(re.findall(r'"#/definitions/([^"]+)"', self.text)), set(self.schema["definitions"]))

    def test_shipped_scenarios_and_examples_validate(self):
        texts = [path.read_text() for path in SCENARIOS.rglob("*.yaml")]
        self.assertGreater(len(texts), 100)
        for text in texts + EXAMPLES + [HEAD, self.stdout("record", str(SCENARIOS / "membership-storm.yaml"), "--seed", "1")]:
            document = yaml.load(text, Loader)
            for group in document.get("load", []) if "from" in document else []:
                del group["requests"][20:]
            with self.subTest(document["scenario"]):
                self.validator.validate(document)

    def test_schema_and_parser_refuse_the_same_wrong_files(self):
        for line in WRONG:
            with self.subTest(line):
                self.assertFalse(self.validator.is_valid(yaml.load(HEAD + line, Loader)))
                (self.dir / "t.yaml").write_text(HEAD + line)
                self.quorate("scenario", "check", "t.yaml", code=2)

    def test_new_scenario_passes_also_with_its_commented_lines(self):
        self.quorate("scenario", "new", "first")
        path = self.dir / "first.yaml"
        self.validator.validate(yaml.load(path.read_text(), Loader))
        self.quorate("campaign", "first.yaml", "--seeds", "1..5", "--jobs", "1")
        path.write_text(re.sub(r"# (sites:|round-trip:|- \{)", r"\1", path.read_text()))
        self.assertIn("3 members, 8 steps", self.stdout("scenario", "check", "first.yaml"))
        self.quorate("run", "first.yaml")

    def test_new_replaces_no_file_and_refuses_bad_names(self):
        (self.dir / "mine.yaml").write_text("kept")
        for name in ["mine", "mine.yaml", "two words", "", "missing/a"]:
            self.quorate("scenario", "new", name, code=2)
        self.assertEqual([(p.name, p.read_text()) for p in self.dir.iterdir()], [("mine.yaml", "kept")])


unittest.main()

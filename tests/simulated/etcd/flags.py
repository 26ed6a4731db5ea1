"""Random runs pick each flag of the etcd in PATH, or the README of the nemesis says why they do not: flags.py QUORATE [TEST]."""
import fnmatch
import pathlib
import re
import subprocess
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import ROOT, BaseCase

NEMESIS = ROOT / "sim/run/nemesis"


def short(names):
    return {name.removeprefix("experimental-") for name in names}


def flags_of_etcd():
    """Returns the flags and feature gates that `etcd --help` lists."""
    usage = subprocess.run(["etcd", "--help"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True).stdout
    return short(re.findall(r"^  --([a-z0-9-]+)", usage, re.M) + re.findall(r"^ +(\w+)=true\|false", usage, re.M))


def picked_flags():
    """Returns the flags in the tables and code of the nemesis, with the gates that they are spelled as."""
    settings = re.sub(r'"\s*TRACING\s*"', "distributed-tracing-", (NEMESIS / "settings.c").read_text())
    names = re.findall(r"([\w-]+)=", " ".join(re.findall(r'"((?:[^"\\\n]|\\.)*)"', settings)))
    # These rows apply only to the built-in server.
    rows = re.split(r'\n    \{(?=")', (NEMESIS / "flags.c").read_text())[1:]
    names += [row.split('"')[1] for row in rows if not re.search(r"explores|built_in|has_small_requests|keeps_directories", row)]
    for file in NEMESIS.glob("*.c"):
        names += re.findall(r'swarm_set_flag\(\w+, "([a-z-]+)"', file.read_text())
    gates = dict(re.findall(r'\{"([a-z-]+)", "(\w+)"\}', (ROOT / "sim/platform/target/flags.c").read_text()))
    return short(names) | {gates[name] for name in short(names) & set(gates)}


def listed_patterns():
    section = (NEMESIS / "README.md").read_text().split("## Flags that no seed picks")[1].split("\n## ")[0]
    return [pattern for cell in re.findall(r"^\| (`.*?) \| \S.* \|$", section, re.M) for pattern in re.findall(r"`(.*?)`", cell)]


class Table(BaseCase):
    def test_each_flag_is_either_picked_or_listed_with_a_reason(self):
        flags, picked = flags_of_etcd(), picked_flags()
        listed = {flag for pattern in listed_patterns() for flag in fnmatch.filter(flags | picked, pattern)}
        self.assertIn("snapshot-count", flags)
        self.assertEqual(flags - picked - listed, set())
        self.assertEqual(picked & listed, set())


if __name__ == "__main__":
    unittest.main()

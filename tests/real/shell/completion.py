#!/usr/bin/env python3
"""Presses Tab in interactive shells on a terminal, and checks the command line that results: completion.py QUORATE"""

import os
import pathlib
import pty
import re
import select
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import QUORATE, BaseCase

# What is typed after `quorate `, and the line after the Tab.
CASES = {
    "campa": "campaign ",
    "scen": "scenario ",
    "scenario sch": "scenario schema ",
    "help wal v": "help wal verify ",
    "--ver": "--version ",
    "run --twi": "run --twice ",
    "run --ans": "run --ans",  # internal
    "run --jun": "run --jun",  # of another command
    "run two-member-sta": "run two-member-stall ",
    "run etcd-stale-rea": "run etcd-stale-read ",
    "run --seed 1 stores/situa": "run --seed 1 stores/situations/",
    "run stores/situa": "run stores/situations/",
    "scenario show stores/crashe": "scenario show stores/crashes ",
    "campaign nightly stores/situa": "campaign nightly stores/situations",
    "scenario list stores/situa": "scenario list stores/situations ",
    "run zz-mi": "run zz-mine.yaml ",
    "run zz-d": "run zz-dir/",
    "run ~/zz-mi": "run ~/zz-mine.yaml ",
    "run zz-sp": "run zz-spaced\\ name.yaml ",
    "run zz-spaced\\ n": "run zz-spaced\\ name.yaml ",
    "run a.yaml zz-mi": "run a.yaml zz-mi",
    "run --seed zz-mi": "run --seed zz-mi",
    "run --db zz-mi": "run --db zz-mine.yaml ",
    "run --db=zz-mi": "run --db=zz-mine.yaml ",
    "run --on sim:e": "run --on sim:etcd",
    "run --on=sim:q": "run --on=sim:quorated",
    "run --on sim:st": "run --on sim:store=",
    "run --on sim:etcd=zz-d": "run --on sim:etcd=zz-dir/",
    "run --on=sim:etcd=zz-dir/e": "run --on=sim:etcd=zz-dir/etcd ",
    "run --on sim:etcd=zz-dir/etcd stores/situa": "run --on sim:etcd=zz-dir/etcd stores/situations/",
    "run --app 'a=b c' --on sim:st": "run --app 'a=b c' --on sim:store=",
    "compare --on sim,q": "compare --on sim,quorated",
    "checkup --on s": "checkup --on sim:etcd",
    "checkup --on sim:": "checkup --on sim:etcd",
    "checkup --on=": "checkup --on=sim:etcd",
    'run "zz-sp': 'run "zz-spaced name.yaml" ',
    "run --on sim:st x\x02\x02": "run --on sim:store= x",  # the cursor is inside the line
    "checkup --only quota,leader-d": "checkup --only quota,leader-dies ",
    "run --known etcd-bu": "run --known etcd-bugs ",
    "replay --method Put,LeaseGr": "replay --method Put,LeaseGrant ",
    "history check --values pl": "history check --values plain ",
    "run test-suite -- zz-d": "run test-suite -- zz-dir/",
    "scenario schema > zz-mi": "scenario schema > zz-mine.yaml ",
}
# Ctrl-T prints the line between brackets, and clears it.
BASH = r"""show() { printf '\n[[%s]]\n' "$READLINE_LINE"; READLINE_LINE=; }; bind -x '"\C-t": show'
"""
ZSH = r"""show() { printf '\n[[%s]]\n' "$BUFFER"; BUFFER=; }; zle -N show; bindkey -e; bindkey '^T' show
"""
COMPINIT = "autoload compinit; compinit -u -D\n"


class Shells(BaseCase):
    maxDiff = None

    def setUp(self):
        super().setUp()
        (self.dir / "zz-dir").mkdir()
        for name in "zz-mine.yaml", "zz-spaced name.yaml", "zz-dir/etcd":
            (self.dir / name).touch()

    def read_until(self, terminal, pattern):
        printed = ""
        while not (found := re.search(pattern, printed, re.S)):
            self.assertTrue(select.select([terminal], [], [], 300)[0], f"the shell hangs after {printed!r}")
            printed += os.read(terminal, 65536).decode(errors="replace")
        return found

    def check(self, command, startup, cases):
        (self.dir / f".{command[0]}rc").write_text(startup + "PS1='ready> '\n")
        pid, terminal = pty.fork()
        if pid == 0:
            os.execvpe(command[0], command, {"HOME": str(self.dir), "TERM": "xterm", "INPUTRC": "/dev/null",
                                             "PATH": f"{QUORATE.parent}:{os.environ['PATH']}"})
        self.addCleanup(os.waitpid, pid, 0)
        self.addCleanup(os.close, terminal)
        self.read_until(terminal, "ready> ")
        lines = {}
        for typed in cases:
            os.write(terminal, f"quorate {typed}\t\x14".encode())
            lines[typed] = self.read_until(terminal, r"\[\[quorate (.*)\]\]")[1]
        self.assertEqual({typed: line for typed, line in lines.items() if line != cases[typed]}, {})

    def test_bash(self):
        self.check(["bash", "-i"], BASH + "source <(quorate completion bash)\n", CASES)

    def test_bash_without_word_breaks_at_colons(self):
        self.check(["bash", "-i"], BASH + "source <(quorate completion bash); COMP_WORDBREAKS=${COMP_WORDBREAKS/:}\n",
                   {typed: line for typed, line in CASES.items() if ":" in typed})

    def test_zsh_with_the_script_in_fpath(self):
        (self.dir / "functions").mkdir()
        (self.dir / "functions/_quorate").write_text(self.stdout("completion", "zsh"))
        self.check(["zsh", "-d", "-i"], ZSH + "fpath+=(~/functions)\n" + COMPINIT, CASES)

    def test_zsh_with_the_script_sourced(self):
        self.check(["zsh", "-d", "-i"], ZSH + COMPINIT + "source <(quorate completion zsh)\n", {"campa": "campaign "})


class Candidates(BaseCase):
    def candidates(self, *words):
        return {line.split("\t")[0] for line in self.stdout("--complete", *words).splitlines()[2:]}

    def test_every_command_and_option_of_the_help_is_offered(self):
        commands = re.findall(r'^\.SS "quorate (.*)"', self.stdout("--help=man").replace("\\-", "-"), re.M)
        self.assertEqual(self.candidates(""), {command.split()[0] for command in commands})
        for *group, name in map(str.split, commands):
            self.assertIn(name, self.candidates(*group, ""))
            options = re.findall(r"^  (--?[a-z][a-z-]*) ", self.stdout(*group, name, "--help").partition("\noptions:")[2], re.M)
            self.assertEqual(self.candidates(*group, name, "-"), {*options, "--help"}, name)

    def test_every_listed_scenario_is_offered(self):
        names = {scenario["name"] for scenario in self.json("scenario", "list")}
        directories = {name[:name.rfind("/") + 1] for name in names}
        self.assertEqual(names - {word for start in directories for word in self.candidates("run", start)}, set())


unittest.main()

"""The disk of unmodified programs, as their users see it: mounted.py QUORATE [TEST]."""
import collections
import os
import pathlib
import re
import shlex
import sqlite3
import subprocess
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import BaseCase

HERE = pathlib.Path(__file__).resolve().parent
TABLE = re.findall(r"(?m)^\| (\*\*.*?) \| (.*?) \| (.*?) \|", (HERE.parents[2] / "docs/reference/disk.md").read_text())
ROUNDS = 32
OUTCOMES = {"kept": {"kept"}, "may be lost": {"kept", "lost"}}
# Replaces a file without an fsync of its content, and fails if it finds it empty.
REPLACES = ("app=cd $QUORATE_DIR; [ -e f -a ! -s f ] && exit 1; "
            "while :; do echo text >next; mv next f; sync .; sleep 1; done")

# Calls code that it has written to memory, which could as well read the number of its core.
GENERATES_CODE = r"""#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>
static unsigned seven(void) { return 7; }
int main(void) {
    char *code = mmap(0, 4096, PROT_READ | PROT_WRITE | PROT_EXEC, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    memcpy(code, (void *)seven, 64);
    __builtin___clear_cache(code, code + 64);
    dprintf(1, "%x\n", ((unsigned (*)(void))code)());
    pause();
}"""


# After a second, writes and syncs three files in memory and one on the disk.
WRITES_EVERYWHERE = r"""#define _GNU_SOURCE
#include <fcntl.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>
int main(void) {
    const char *paths[] = {"memfd", "/dev/shm/f", "/run/f", "/tmp/f"};
    sleep(1);
    for (int i = 0; i < 4; i++) {
        int fd = i == 0 ? memfd_create("f", 0) : open(paths[i], O_CREAT | O_RDWR, 0600);
        if (write(fd, "text", 4) == 4 && fsync(fd) == 0) dprintf(1, "%s works\n", paths[i]);
    }
    pause();
}"""


class Case(BaseCase):
    def scenario(self, more):
        return self.write_scenario(f"members: []\napps: {{app: {{instances: 1}}}}\n{more}")

    def lines(self, more, app):
        said = self.quorate("run", self.scenario(more), "--app", app, "--trace")
        return re.findall(r"(?m) app\.1 +log +(.*?) *(?:<.*)?$", said)


class Guarantees(Case):
    def check_table(self, file_system, column):
        subprocess.run(["cc", HERE / "guarantees_app.c", "-o", self.dir / "app"], check=True)
        self.assertGreater(len(TABLE), 30)
        seen = collections.defaultdict(set)
        for first in range(0, len(TABLE), 20):  # a scenario has at most 4,096 steps
            rows = [row[0] for row in TABLE[first:first + 20]]
            lines = self.lines(f"""machines: {{file-system: {file_system}}}
timeline:
  - repeat:
      times: {ROUNDS * len(rows) + 1}
      steps:
        - {{when: 'printed(app.1, "^armed")', within: 2m}}
        - {{power-off: app.1, unsynced: random}}
        - {{after: 1ms, start: app.1}}""", f"app=./app {ROUNDS} {shlex.join(rows)}")
            for row, outcome in re.findall(r"row (\d+): (\w+)", "\n".join(lines)):
                seen[first + int(row)].add(outcome)
        self.assertEqual({row[0]: seen[i] for i, row in enumerate(TABLE)},
                         {row[0]: OUTCOMES[row[column]] for row in TABLE})

    def test_the_table_holds_on_ext4(self):
        self.check_table("ext4", 1)

    def test_the_table_holds_on_xfs(self):
        self.check_table("xfs", 2)


class PowerFailures(Case):
    RANDOM = "nemesis: {power-off: {mean-every: 2s, for: 10ms}}\nuntil: 30s"

    def test_both_file_systems_lose_a_replacement_without_an_fsync(self):
        for name, more in ("ext4", []), ("XFS", ["--db", "r.db"]):
            file = self.scenario(f"machines: {{file-system: {name.lower()}}}\n{self.RANDOM}")
            said = self.quorate("run", file, "--app", REPLACES, *more, code=None)
            self.assertRegex(" ".join(said.split()), rf"f: 0 torn and 1 lost [^(]*\({name}\)")
        recording = self.quorate("record", "--db", "r.db", "--app", REPLACES)
        self.assertIn("file-system: xfs", recording)
        self.assertIn("unsynced: random", recording)

    def test_a_failure_names_the_file_system_that_it_needs(self):
        app = "app=cd $QUORATE_DIR; [ -e a ] && exit 1; mkdir other; touch a; sync; mv a b; sync other; sleep 99"
        file = self.scenario("machines: {file-system: xfs}\ntimeline:\n"
                             "  - {at: 0s, disk: {member: app.1, names: 100%}}\n"
                             "  - {at: 1s, power-off: app.1, for: 10ms}\nuntil: 2s")
        said = self.quorate("run", file, "--app", app, code=None)
        self.assertIn("(possible on XFS, not on ext4)", " ".join(said.split()))

    def test_the_seed_picks_the_file_system(self):
        file = self.scenario("until: 1s")
        said = "".join(self.quorate("run", file, "--app", "app=stat -f -c type=%t /; sleep 9", "--seed", str(seed),
                                    "--trace") for seed in range(1, 9))
        self.assertEqual(set(re.findall(r"log +type=(\w+)", said)), {"ef53", "58465342"})

    def test_a_reboot_resets_what_a_crash_keeps(self):
        app = ("app=echo $(cat /proc/sys/kernel/random/boot_id) $(cut -d. -f1 /proc/uptime) $(date +%s) "
               "$(ls /run /dev/shm | grep -c mark); touch /run/mark /dev/shm/mark; sync; sleep 999")
        first, crashed, rebooted = (line.split() for line in self.lines(
            "timeline:\n  - {at: 20s, crash: app.1, for: 1s}\n  - {at: 40s, power-off: app.1, for: 1s}\nuntil: 45s",
            app))
        self.assertEqual((crashed[0], crashed[3]), (first[0], "2"))
        self.assertGreaterEqual(int(crashed[1]), int(first[1]) + 20)
        self.assertNotEqual(rebooted[0], first[0])
        self.assertLess(int(rebooted[1]), 12)
        self.assertIn(int(rebooted[2]) - int(crashed[2]), (19, 20, 21))
        self.assertEqual(rebooted[3], "0")


class Memory(Case):
    def test_faults_of_the_disk_spare_files_in_memory(self):
        subprocess.run(["cc", "-x", "c", "-", "-o", self.dir / "app"], input=WRITES_EVERYWHERE, text=True, check=True)
        for fault in "fail: {op: write, count: 99}", "fail: {op: sync, count: 99}", "full: 0", "stall: true":
            with self.subTest(fault):
                lines = self.lines(f"timeline:\n  - {{at: 0s, disk: {{member: app.1, {fault}}}, for: 3s}}\nuntil: 2s",
                                   "app=./app")
                self.assertEqual([line for line in lines if line.endswith("works")],
                                 ["memfd works", "/dev/shm/f works", "/run/f works"])


class Replay(Case):
    def test_a_different_run_on_another_cpu_is_undecided(self):
        self.quorate("run", self.scenario("until: 1s"), "--app", "app=sleep 9", "--db", "r.db")
        with sqlite3.connect(self.dir / "r.db") as db:
            db.execute("UPDATE run SET trace_hash = '0000000000000000'")
        self.assertIn("NOT the run", self.quorate("replay", "--db", "r.db", "--app", "app=sleep 9", code=4))
        with sqlite3.connect(self.dir / "r.db") as db:
            db.execute("UPDATE artifact SET text = 'Other CPU' || char(10) || 'cores 7' WHERE name = 'cpu'")
        self.assertIn("Other CPU", self.quorate("replay", "--db", "r.db", "--app", "app=sleep 9", code=6))

    def test_generated_code_is_named_as_a_possible_cause(self):
        subprocess.run(["cc", "-x", "c", "-", "-o", self.dir / "app"], input=GENERATES_CODE, text=True, check=True)
        self.quorate("run", self.scenario("until: 1s"), "--app", "app=./app", "--db", "r.db")
        with sqlite3.connect(self.dir / "r.db") as db:  # as if Linux had picked a core that it does not have
            db.execute("UPDATE run SET trace_hash = '0000000000000000'")
        has_choice = len(os.sched_getaffinity(0)) > 1
        said = self.quorate("replay", "--db", "r.db", "--app", "app=./app", code=6 if has_choice else 4)
        self.assertEqual("generates code" in said, has_choice)


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env python3
"""Times the commands that users wait for, each with a small and a large input, beside another build if one is given.

A ratio below 1 means that this build is faster. The CPU time includes all descendants of a command. Commands use their
default number of workers, so `taskset -c 0` measures them on one CPU. wait_rows.py has the table of commands."""

import argparse
import collections
import ctypes
import os
import pathlib
import re
import shlex
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import textwrap
import time

sys.dont_write_bytecode = True

from applications import cpu_seconds
from wait_inputs import Unusable, shared_files
from wait_rows import LARGE_SUITE, ROWS, SMALL_SUITE

PR_SET_CHILD_SUBREAPER = 36
ORPHAN_SECONDS = 10
# A short command is repeated until it has used this much CPU time, and its median counts.
LEAST_CPU_SECONDS = 0.2
MOST_REPEATS = 15
SUITE_GROWTH_MAX = 14
SIDES = "this", "other"

Result = collections.namedtuple("Result", "cpu wall code output")


def adopt_orphans():
    """Linux adds the CPU time of a process to the one that reaps it. For an orphan, that would otherwise be init."""
    if ctypes.CDLL(None, use_errno=True).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) != 0:
        sys.exit(f"cannot become a subreaper: {os.strerror(ctypes.get_errno())}")


def reap_orphans():
    """Waits for all children of this process. Kills those that stay, and then returns False."""
    deadline, is_in_time = time.monotonic() + ORPHAN_SECONDS, True
    try:
        while True:
            if os.waitpid(-1, os.WNOHANG)[0] != 0:
                continue
            if time.monotonic() > deadline:
                is_in_time = False
                for pid in pathlib.Path(f"/proc/self/task/{os.getpid()}/children").read_text().split():
                    os.kill(int(pid), signal.SIGKILL)
            time.sleep(0.001)
    except ChildProcessError:
        return is_in_time


class Workplace:
    """A directory in which one build runs commands."""

    def __init__(self, quorate, etcd, directory, values=None):
        self.quorate, self.etcd, self.directory = quorate, etcd, directory
        self.values = values or {}

    def run(self, command, codes):
        """Runs quorate with these arguments, among which `<FILE` names its standard input."""
        words = shlex.split(command.format(etcd=shlex.quote(self.etcd), **self.values))
        source = self.directory / words.pop()[1:] if words[-1].startswith("<") else os.devnull
        with open(source) as stdin, tempfile.TemporaryFile("w+", errors="replace") as output:
            cpu, wall = cpu_seconds(), time.monotonic()
            code = subprocess.call([self.quorate, *words], cwd=self.directory, stdin=stdin, stdout=output, stderr=output)
            wall = time.monotonic() - wall
            has_ended = reap_orphans()
            cpu = cpu_seconds() - cpu
            output.seek(0)
            text = output.read()
        if not has_ended:
            raise Unusable(f"`quorate {shlex.join(words)}` has left processes running")
        if code not in codes:
            raise Unusable("\n".join([f"`quorate {shlex.join(words)}` exits with {code}:", *text.splitlines()[-8:]]))
        return Result(cpu, wall, code, text)


class Build:
    def __init__(self, quorate, etcd, directory):
        self.quorate, self.etcd, self.directory = quorate, etcd, directory
        self.prepared = {}

    def workplace(self, prepare):
        """Returns the workplace that has this input. It is prepared at its first use."""
        if prepare not in self.prepared:
            place = Workplace(self.quorate, self.etcd, pathlib.Path(tempfile.mkdtemp(dir=self.directory), "input"))
            shared_files(place.directory)
            place.values = prepare(place) or {}
            self.prepared[prepare] = place
        return self.prepared[prepare]

    def run(self, row):
        """Runs the row's command in a copy of its input, so that no repetition finds the files of an earlier one."""
        original = self.workplace(row.input)
        with tempfile.TemporaryDirectory(dir=self.directory) as name:
            copy = shutil.copytree(original.directory, pathlib.Path(name, "work"))
            result = Workplace(self.quorate, self.etcd, copy, original.values).run(row.command, row.codes)
        if not re.search(row.prints, result.output):
            raise Unusable("\n".join([f"the output lacks `{row.prints}`:", *result.output.splitlines()[-8:]]))
        return result._replace(output=row.work(result.output) if row.work else "")


def needs_more(results, least_repeats):
    is_short = sum(result.cpu for result in results) < LEAST_CPU_SECONDS
    return len(results) < least_repeats or (is_short and len(results) < MOST_REPEATS)


def measure(row, builds, least_repeats, is_reversed):
    """Returns a result with the median times for each build. The builds take turns."""
    results = {build: [] for build in builds}
    order = builds[::-1] if is_reversed else builds
    while waiting := [build for build in order if needs_more(results[build], least_repeats)]:
        for build in waiting:
            try:
                results[build].append(build.run(row))
            except Unusable as error:
                raise Unusable(f"{SIDES[builds.index(build)]} build: {error}") from None
        order = order[::-1]
    return [some[-1]._replace(cpu=statistics.median(one.cpu for one in some), wall=statistics.median(one.wall for one in some))
            for some in results.values()]


def columns(seconds):
    ratio = f"{seconds[0] / seconds[1]:7.2f}" if len(seconds) == 2 else ""
    return "".join(f"{one:9.3f}" for one in seconds) + ratio


def print_note(text):
    for line in text.splitlines():
        print(textwrap.fill(line, 100, initial_indent=" " * 10, subsequent_indent=" " * 12), flush=True)


def print_results(row, builds, results):
    print(f"{columns([result.cpu for result in results])}  {columns([result.wall for result in results])}", flush=True)
    if len({result.code for result in results}) > 1:
        print_note(f"EXIT CODES DIFFER: {results[0].code} in this build, {results[1].code} in the other")
    values = [build.workplace(row.input).values for build in builds]
    if values[0] != values[-1]:
        print_note(f"INPUTS DIFFER: {values[0]} in this build, {values[1]} in the other")
    if results[0].output == results[-1].output:
        print_note(results[0].output)
    else:
        print_note("\n".join(f"{side + ':':6} {result.output}" for side, result in zip(SIDES, results)))


def suite_grows_linearly(measured):
    """Only this build has to meet the limit."""
    if SMALL_SUITE not in measured or LARGE_SUITE not in measured:
        return True
    growths = [large.cpu / small.cpu for small, large in zip(measured[SMALL_SUITE], measured[LARGE_SUITE])]
    other = f"; the other build: {growths[1]:.1f}" if len(growths) == 2 else ""
    print(f"  1,000 tests take {growths[0]:.1f} times the CPU time of 100   (at most {SUITE_GROWTH_MAX}{other})")
    return growths[0] <= SUITE_GROWTH_MAX


def waits(rows, builds, least_repeats):
    """Prints the table, and returns what has failed."""
    heading = f"{'this':>9}{'other':>9}{'ratio':>7}" if len(builds) == 2 else f"{'':9}"
    print(f"\n{'what users wait for':39}{'CPU seconds':>{len(heading)}}  {'wall seconds':>{len(heading)}}")
    if len(builds) == 2:
        print(f"{'':39}{heading}  {heading}")
    measured, failed = {}, []
    for number, row in enumerate(rows, 1):
        print(f"{number:3}/{len(rows):<3} {row.name:31}", end="", flush=True)
        try:
            measured[row] = measure(row, builds, least_repeats, is_reversed=number % 4 >= 2)
        except Unusable as error:
            print("NOT MEASURED")
            print_note(str(error))
            failed.append(f"`{row.name}` was not measured")
        else:
            print_results(row, builds, measured[row])
    if measured:
        sides = list(zip(*measured.values()))
        print(f"{'':8}{'sum':31}{columns([sum(result.cpu for result in side) for side in sides])}  "
              f"{columns([sum(result.wall for result in side) for side in sides])}")
    if not suite_grows_linearly(measured):
        failed.append("the time of a suite grows faster than its tests")
    return failed


def program(name):
    path = shutil.which(name)
    if path is None:
        raise argparse.ArgumentTypeError(f"there is no program {name}")
    return os.path.abspath(path)


def pattern_of(text):
    try:
        return re.compile(text)
    except re.error as error:
        raise argparse.ArgumentTypeError(str(error)) from error


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("this", type=program, help="the quorate to measure")
    parser.add_argument("other", type=program, nargs="?", help="the quorate to compare it with")
    parser.add_argument("--etcd", type=program, default="etcd", metavar="PROGRAM", help="default: the one in PATH")
    parser.add_argument("--match", type=pattern_of, default="", metavar="REGEX",
                        help="only the rows whose names match, such as 'small' or '^(shrink|blame) on etcd'")
    parser.add_argument("--repeat", type=int, default=1, metavar="N", help="run each command at least N times (default: 1)")
    parser.add_argument("--list", action="store_true", help="run nothing, and print the name and the command of each row")
    args = parser.parse_args()
    rows = [row for row in ROWS if args.match.search(row.name)]
    if not rows:
        parser.error("no row matches; --list prints their names")
    if args.list:
        for row in rows:
            print(textwrap.fill(f"{row.name:31} quorate {row.command}", 100, subsequent_indent=" " * 34, break_on_hyphens=False))
        return
    adopt_orphans()
    with tempfile.TemporaryDirectory() as directory:
        builds = [Build(quorate, args.etcd, directory) for quorate in (args.this, args.other) if quorate]
        failed = waits(rows, builds, max(args.repeat, 1))
    if failed:
        sys.exit("\n".join(failed))


if __name__ == "__main__":
    main()

"""Compares the output that a page shows with what a command has printed, and renews it.

An excerpt is a list of whole lines, in which a line `...` stands for any lines that are left out."""

import functools
import re

GAP = "..."
# What differs between two equal runs: the build's ID and version, temporary paths, the place of etcd, and real times.
VOLATILE = re.compile("|".join([
    r"(?:(?<=build )|(?<=build: )|(?<=@))(?:[0-9a-f]{7,}(?:-dirty)?|unknown)\b",
    r"(?<=\()/\S*/etcd(?=\))",
    r"(?<=built-in quorated )[\d.]+",
    r"/tmp/\w+",
    r"(?<=simulated in )[\d.]+m?s",
    r"[\d.]+m?s(?= wall)",
    r"(?<=[\d.]) +[\d.]+s(?= +(?:\d+/\d+|-|\.)$)",  # the column `slowest` of a campaign
]))
# What differs between similar runs: hashes, members, numbers with their unit or plural, and the lanes of a chart.
FIGURES = re.compile(rf"{VOLATILE.pattern}|\b[0-9a-f]{{7,16}}\b|\bn\d\b|\b\d+(?:[. ]\d+)*(?:ms|s)?|[A-Za-z=~#_. ]*?[Lfx=]{{8}}\S*$")


def without(ignored, line):
    """Returns the words of the line, with one placeholder for whatever the pattern matches."""
    words = " ".join(ignored.sub("\0", line).split())
    return re.sub(r"(\0 [a-z]+?)s\b", r"\1", words) if ignored is FIGURES else words


def is_same(ignored, shown, printed):
    return without(ignored, shown) == without(ignored, printed)


def is_selected(shown, printed):
    """True if the lines differ only in figures, or if `shown` is a request for the line such as `outage ...`."""
    pieces = [re.escape(without(FIGURES, piece)) for piece in re.split(r"(?<!\S)\.\.\.(?!\S)", shown)]
    return re.fullmatch(".*".join(pieces), without(FIGURES, printed)) is not None


def align(shown, printed, fits):
    """Returns for each shown line the printed lines that it stands for, or None if the excerpt does not fit."""
    @functools.cache
    def rest(line, start):
        if line == len(shown):
            return () if start == len(printed) else None
        if shown[line].strip() == GAP:
            ends = range(start, len(printed) + 1)
        else:
            ends = [start + 1] if start < len(printed) and fits(shown[line], printed[start]) else []
        return next(((printed[start:end], *after) for end in ends if (after := rest(line + 1, end)) is not None), None)

    return rest(0, 0)


def is_excerpt(shown, printed, ignored):
    return align(shown, printed, functools.partial(is_same, ignored)) is not None


def renewed(shown, printed):
    """Returns the printed lines that the excerpt selects, or all of them if it does not fit."""
    parts = align(shown, printed, functools.partial(is_same, VOLATILE)) or align(shown, printed, is_selected)
    if parts is None:
        return printed
    # A line that is still true stays, so that a new build ID changes no page.
    return [line if line.strip() == GAP or is_same(VOLATILE, line, part[0]) else part[0]
            for line, part in zip(shown, parts) if part]

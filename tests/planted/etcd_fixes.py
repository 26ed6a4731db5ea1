"""Finds the blocks that the bug fixes in etcd_fixes.txt have changed, and says which fixes have been executed in full."""

import dataclasses
import hashlib
import pathlib

from etcd_blocks import Block

TABLE = pathlib.Path(__file__).with_suffix(".txt")


@dataclasses.dataclass(frozen=True)
class Place:
    """One changed block."""
    file: str
    function: str
    mark: str  # DIGEST if only this block of the function has it, else DIGEST#N for the Nth of those that have it


@dataclasses.dataclass
class Fix:
    pull_request: int
    release: str
    places: list[Place]

    def is_in(self, version: str) -> bool:
        return [*map(int, self.release.split("."))] <= [*map(int, version.split("."))]


@dataclasses.dataclass
class Score:
    """Each fix is in one of these, by its pull request."""
    executed: list[int] = dataclasses.field(default_factory=list)
    missed: dict[int, list[Block]] = dataclasses.field(default_factory=dict)  # with the blocks that were not executed
    newer: list[int] = dataclasses.field(default_factory=list)  # than the source
    not_found: list[int] = dataclasses.field(default_factory=list)  # the source has other code in their place


def read(text: str) -> list[Fix]:
    fixes: dict[str, Fix] = {}
    for line in text.splitlines():
        if line and not line.startswith("#"):
            number, release, file, function, *marks = line.split()
            fixes.setdefault(number, Fix(int(number), release, [])).places += [Place(file, function, mark) for mark in marks]
    return list(fixes.values())


def files(fixes: list[Fix], source: pathlib.Path, version: str) -> list[pathlib.Path]:
    """Returns the files of a source tree in which it should have these fixes."""
    paths = {source / place.file for fix in fixes if fix.is_in(version) for place in fix.places}
    return sorted(path for path in paths if path.is_file())


def digest(text: str) -> str:
    return hashlib.sha256("".join(text.split()).encode()).hexdigest()[:6]


def find(place: Place, blocks: list[Block], paths: dict[str, str]) -> int | None:
    """Returns the number of the block. `paths` has the path in the source tree for each block's file."""
    wanted, _, ordinal = place.mark.partition("#")
    found = [number for number, block in enumerate(blocks) if block.function == place.function and paths[block.file] == place.file
             and wanted in map(digest, (block.text, *block.lines))]
    if not ordinal:
        return found[0] if len(found) == 1 else None
    return found[int(ordinal) - 1] if int(ordinal) <= len(found) else None


def score(fixes: list[Fix], version: str, blocks: list[Block], paths: dict[str, str], reached: set[int]) -> Score:
    result = Score()
    for fix in fixes:
        numbers = [find(place, blocks, paths) for place in fix.places]
        missed = [blocks[number] for number in numbers if number is not None and number not in reached]
        if not fix.is_in(version):
            result.newer.append(fix.pull_request)
        elif None in numbers:
            result.not_found.append(fix.pull_request)
        elif missed:
            result.missed[fix.pull_request] = missed
        else:
            result.executed.append(fix.pull_request)
    return result

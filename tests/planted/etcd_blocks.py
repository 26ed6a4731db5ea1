"""The basic blocks of Go files, and copies of the files that log each block when a process first executes it."""

import dataclasses
import pathlib
import re
import subprocess

NOT_COUNTED = re.compile(r"Panic|Fatal|panic\(|plog\.")
# The line is one system call, so the lines of several threads do not mix.
LOGGER = """
var covered [1 << 15]bool
func cover(n int, line string) { if !covered[n] { covered[n] = true; PRINT(line) } }
"""


@dataclasses.dataclass(frozen=True)
class Block:
    file: str
    line: int
    function: str
    lines: tuple[str, ...]  # without indentation; the first and the last may also belong to other blocks

    @property
    def package(self) -> str:
        return self.file.rpartition("/")[0]

    @property
    def text(self) -> str:
        return " ".join(self.lines)

    @property
    def is_counted(self) -> bool:
        return not NOT_COUNTED.search(self.text)

    def as_json(self) -> dict[str, object]:
        return {"file": self.file, "line": self.line, "function": self.function, "text": self.text}

    def __str__(self) -> str:
        return f"{self.file}:{self.line}: {self.function}: {self.text}"[:160]


def logger(directory: pathlib.Path) -> str:
    """Returns the Go function that logs a block, for the package in this directory, which may have a `print` of its own."""
    is_hidden = any(b"\nfunc print(" in file.read_bytes() for file in directory.glob("*.go"))
    return LOGGER.replace("PRINT", "println" if is_hidden else "print")


def instrument(files: dict[str, pathlib.Path]) -> tuple[dict[pathlib.Path, str], list[Block]]:
    """Returns the changed and new Go files, and the blocks by the numbers that they log. `files` has the paths by their names."""
    texts: dict[pathlib.Path, str] = {}
    blocks: list[Block] = []
    for name, path in files.items():
        source = path.read_text(encoding="utf-8")
        lines, first_number = source.split("\n"), len(blocks)
        counted = subprocess.check_output(["go", "tool", "cover", "-mode=set", f"-var=Cover_{path.stem}", str(path)], text=True)
        for first, last in re.findall(r"^\t\t(\d+), (\d+), 0x\w+, // \[\d+\]", counted, re.MULTILINE):
            head = next((line for line in lines[int(first) - 1::-1] if line.startswith("func ")), "")
            function = re.match(r"func (?:\(.*?\) )?(\w+)", head)
            own = tuple(line.strip() for line in lines[int(first) - 1:int(last)])
            blocks.append(Block(name, int(first), function[1] if function else "", own))
        parts = re.split(r"Cover_\w+\.Count\[(\d+)\] = 1", counted)
        parts[1::2] = [f'cover({first_number + int(n)}, "COVER {first_number + int(n)}\\n")' for n in parts[1::2]]
        texts[path] = "".join(parts)
        texts[path.with_name("cover.go")] = re.findall(r"^package \w+", source, re.MULTILINE)[0] + logger(path.parent)
    return texts, blocks


def logged(output: bytes) -> set[int]:
    """Returns the numbers of the blocks that a log or a trace names."""
    return {int(number) for number in re.findall(rb"COVER (\d+)", output)}
